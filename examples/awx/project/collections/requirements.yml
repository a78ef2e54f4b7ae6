# SPDX-License-Identifier: GPL-3.0-or-later
# The source of the collection, for the image of the jobs. If the organisation has a Galaxy credential, AWX also installs the collection with every update of
# the project.
---
collections:
  - name: https://github.com/kaiwudb/kaiwudb.kubernetes.git
    type: git
    version: main

  # Without a way to it:
  # - {name: collections/kaiwudb-kubernetes-1.3.0.tar.gz, type: file} # next to this file, from ansible-galaxy collection build
