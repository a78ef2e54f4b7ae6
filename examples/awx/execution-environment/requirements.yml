# SPDX-License-Identifier: GPL-3.0-or-later
# The source of the collection, for the image of the jobs. If the organisation has a Galaxy credential, AWX also installs the collection with every update of
# the project.
---
collections:
  - {name: https://git.example.com/databases/kaiwudb.kubernetes.git, type: git, version: main} # your clone of the collection

  # Or a file next to this one, from ansible-galaxy collection build:
  # - {name: collections/kaiwudb-kubernetes-1.4.0.tar.gz, type: file}
