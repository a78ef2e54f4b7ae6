# SPDX-License-Identifier: GPL-3.0-or-later
---
bugfixes:
  - deploy - after ``remove``, an older release that is known to damage time series no longer starts on the kept volumes (``series_readable``).
  - >-
    upgrade - a rollback matches time series and their columns by id. Renames, dropped columns, the order of columns, defaults, tag indexes and a longer
    retention carry over before clients write. Sparse tables that the old release cannot have are refused before a pod stops.
  - >-
    upgrade - an upgrade with a snapshot and a rollback close the Services for clients, end their sessions and block their logins, because the read-only mode
    lets some relational writes through. A failed upgrade keeps the new stores if it finds such writes in them.
  - deploy - it no longer ends green while an interrupted upgrade with a snapshot keeps clients out. It prints the commands that complete the upgrade.
  - upgrade - the backup of a rollback has the passwords and the CA if ``kaiwudb_backup_key`` is set.
  - >-
    backup - after a rollback, a backup could have rows of another table in a time series that was created after the upgrade. If you have rolled back with
    1.4.0, make a new backup, which reads these tables again.
  - migrate - after a rollback, a file whose changes of time series have stayed is not applied again.
  - restore - a row that a time series refuses is reported with the database's own reason.
