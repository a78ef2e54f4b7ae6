# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Makes backups.

1. Choose a moment, read the schema, and write `begun.json` (`planning`). If there are too many rows for one backup,
   choose the newest ones (`gaps`).
2. Open those indexes of the last backup whose rows have changed, and a few others in turn (`old_periods`).
3. Reuse its parts if they are intact and unchanged (`unchanged_slices`, `series`), and read the others (`reading`).
4. Write new indexes and the manifest (`take`), and remove old backups. Begin again if rows were left over (`run`).

The pods of a Job can share the reading (`worker`).
"""
