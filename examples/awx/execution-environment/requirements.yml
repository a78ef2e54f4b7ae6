# SPDX-License-Identifier: GPL-3.0-or-later
# The source of the collection, for the image of the jobs. Keep this file out of the project: there AWX would install the collection before every job.
---
collections:
  - {name: https://git.example.com/databases/kaiwudb.kubernetes.git, type: git, version: main} # your clone of the collection

  # Or a file next to this one, from ansible-galaxy collection build:
  # - {name: collections/kaiwudb-kubernetes-1.6.0.tar.gz, type: file}
