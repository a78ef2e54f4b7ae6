# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Carries the time series of a newer release over to older stores, in a backup.

1. `last_writes` shuts out clients, and checks that the backup has all that they have written.
2. `survey` compares the older stores with the backup. Its result is recorded before they change.
3. While the old release is still read-only, `older_tables` repeats the changes of columns, `names` those of names, and
   `migrations` notes the files that have run since the upgrade.
4. While clients write, `newer_tables` creates tables and devices, and `newer_rows` loads the rows.
"""
