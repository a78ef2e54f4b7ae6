---
minor_changes:
  - size - the proposal names the space and the downtime of an upgrade's snapshot. With durability ``journal``, the proposed disks have room for it, and are
    therefore about half as large again.
