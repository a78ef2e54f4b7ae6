# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - backup, rebuild - ``kaiwudb_source`` migrates a KWDB from outside Kubernetes, and reports writes after its last backup.
  - backup, restore, rebuild - the default image needs much less processor time for each row. Run ``deploy`` to update scheduled backups.
  - verify_backup - without a live cluster, it takes image and storage from the inventory.
bugfixes:
  - kaiwudb_rebuild - ``backup_options`` may be a text, as in ``kaiwudb_cluster``. This made a rebuild with workers crash.
  - rebuild, restore - a sequence with ``OWNED BY`` keeps the ``START`` of its definition.
  - backup - a device with a wrong clock, or a burst of rows, no longer fills the memory.
  - backup - frequent backups of a large database no longer each check and read an hour's share of its old rows.
  - backup - it works with MinIO before 2023-09-27, and names older backups that stay because they have other databases.
  - rebuild - it reads each row back once, also with thousands of devices.
  - rebuild, restore - the backup of a single node no longer leaves a larger cluster with one replica of its data.
  - rebuild, restore, verify_backup - a backup is protected from pruning for as long as it is read, or the run warns.
  - rebuild, restore, backup - a worker on a dead machine is replaced, and workers that cannot start are noticed within a minute.
