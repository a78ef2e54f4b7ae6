# SPDX-License-Identifier: GPL-3.0-or-later
---
collections:
  - {name: https://git.example.com/databases/kaiwudb.kubernetes.git, type: git, version: main} # your clone of the collection
