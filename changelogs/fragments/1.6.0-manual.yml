---
minor_changes:
  - size - the proposal names the space and the downtime of an upgrade's snapshot. With durability ``journal``, the proposed disks have room for it, and are
    therefore about half as large again.
bugfixes:
  - kaiwudb_backup_info - with ``max_age``, a recent backup of one database hid that the last backup of all databases was overdue. The module now warns of that.
