# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Restores backups.

1. Choose a backup (`choice`), and the new names (`restore_plan`). Refuse if they are taken (`restore_obstacles`), or if
   a file is damaged (`damaged_files`).
2. Create the tables under temporary names (`creation`), insert their rows, and compare them (`loading`).
3. Give them their names. Add foreign keys, views, users and settings (`restore`, `users_and_settings`).

A rebuild loads the rows of time series last, the newest first, while clients write (`history`). A drill
loads as many as its limits allow (`limits`, `samples`). The pods of a Job can share the loading (`shares`, `worker`).
"""
