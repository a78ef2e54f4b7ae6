# SPDX-License-Identifier: GPL-3.0-or-later
---
namespace: kaiwudb
name: kubernetes
version: 1.6.0
readme: README.md
authors:
  - kaiwudb.kubernetes contributors
description: >-
  Runs KaiwuDB (KWDB) clusters on Kubernetes for their whole life: local volumes, StatefulSet, initialisation, SQL,
  growing, shrinking with decommission, rolling upgrade, deletion
license:
  - GPL-3.0-or-later
  - Apache-2.0
tags:
  - database
  - kubernetes
  - k8s
  - kaiwudb
  - kwdb
  - sql
  - statefulset
# Nothing else is needed at run time: no other collection, no kubectl.
dependencies: {}
# Galaxy requires an address. Whoever publishes the collection writes their own here.
repository: https://git.example.com/databases/kaiwudb.kubernetes
build_ignore:
  - .ci
  - .git
  - .github
  - .gitignore
  - .ansible
  - .cache
  - .hypothesis
  - .lab
  - .mypy_cache
  - .nox
  - .pytest_cache
  - .ruff_cache
  - .venv
  - collections
  - "*.tar.gz"
  - "*.egg-info"
  - __pycache__
  - Makefile
  - antsibull-nox.toml
  - noxfile.py
  - changelogs/.plugin-cache.yaml
  - tests
