# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Backups and restores where they need Kubernetes, which `_backup` does not know. Each run gets a `task`.

- `restoration` restores into an existing cluster, and `drill` into one that it creates and removes.
- `preparation` checks and plans the rebuild of a lost cluster, and `run` does its phases.
- `rollback` carries time series over the return to a snapshot.
- `workers` moves the rows with an Indexed Job (`job`).
"""
