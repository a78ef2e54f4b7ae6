# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Backups and restores. Each package imports only those before it.

1. `storage`: directories and buckets.
2. `schema`: the definitions of a cluster's objects.
3. `format`: the files of a backup.
4. `restoring`, `saving`.
5. `rollback`: carries time series over to the stores of a snapshot.

`scheduled` is the program of the backup pods, and `packing` puts it into ConfigMaps.
"""
