# SPDX-License-Identifier: GPL-3.0-or-later
---
release_summary: >-
  Operations that move time series compare the replicas, and a damaged replica is found and repaired. Backups keep every byte of texts and tags.
  Runs notice a database that has lost its data, and rescue a deleted claim. Failures and the status return their remedies as data.
  ``docs/en/update.md`` says what to check.
minor_changes:
  - >-
    kaiwudb_cluster, kaiwudb_node_decommission, kaiwudb_node_replace - the gate ``replicas_equal`` compares the row counts in the replicas of time series, and
    reads the nodes' logs, before and after data moves. On releases of KWDB after 3.2.1, checkpoints are frequent while a run moves ranges.
  - >-
    On releases of KWDB after 3.2.1, ``stop``, ``remove`` and offline upgrades wait up to a minute for frequent checkpoints. Before, the killed nodes
    could mix up devices if some had just been deleted or moved. A start, upgrade or rollback now checks the replicas at its end.
  - kaiwudb_cluster_info - the new return value ``replica_check`` has the same check. The status, its alert, the report and the live page show damaged replicas.
  - kaiwudb_node_replace - a live node with damaged or suspect replicas is stopped and replaced, and its store is kept.
  - kaiwudb_backup - if a table cannot be read, all others are saved, the run fails, and no complete backup is deleted. Backups have format 5, which 1.5 cannot read.
  - kaiwudb_cluster - the plan of an upgrade to KWDB 3.2.2 names the Lua functions that it breaks. A declared setting that voids the durability gets a warning.
bugfixes:
  - A rebuild, migration or rollback succeeded although a device had lost its tags. They now compare the devices, as a restore does.
  - A ``VARBYTES`` value that fills half of its width, minus infinity in a time series, and Unicode spaces at the ends of an array's elements can be restored.
  - A text that is not UTF-8 no longer stops all backups, and keeps its bytes.
  - Incremental backups notice numbers that were corrected to or from NULL, and corrections beside an infinite value.
  - A restore leaves out settings that void the durability, unless that is ``fast``. It sets ``ts.dedup.rule`` before it loads rows, and so does ``verify_backup``.
  - A run that completed an interrupted backup succeeded without the rows that were written since. It now adds a current backup.
  - A row of a time series in the year 0 no longer stops all backups.
  - A backup waits only seconds for the estimate of its size.
  - A backup or restore could fail if a node died that served a part of its query. The query is now repeated.
  - A scale in could succeed and wipe the leaving node although a replica of a time series had arrived empty.
  - A backup could take an empty replica for deleted rows, and then delete the backups that had them.
  - A backup of a time series with a suspect replica now fails, and deletes no older backup. The module reads the nodes' logs for that, and the pods of scheduled backups mount the journal.
  - kaiwudb_restore - ``latest`` is refused for a time series that may have had wrong values during that backup, also after the repair. The message names the last complete backup.
  - Retention keeps a backup from before the start of a node that may have mixed up devices, until a check has read its log. A removal marks the suspect backups.
  - A backup with ``as_of`` that lacks the time series no longer meets ``max_age`` or ``max_verified_age``, and the status does not count it.
  - kaiwudb_rebuild - ``latest`` no longer means a backup with ``as_of`` that lacks the time series, if an earlier one has them.
  - The gate ``space`` counts the temporary copy of a range, and watches the receivers during the move.
  - When a node was replaced, its new claim could take any free volume of the same class. The claims of new clusters select the cluster's own local volumes.
    For older clusters, the run refuses if that would happen.
  - Just after a node had died, ``replace_node`` could refuse because another, healthy node counted as dead. It now waits for that node.
  - A full disk and a store that is still in use are recognised in the messages of a database with RocksDB.
  - The example writer for devices retries an INSERT that fails with ``failed to send RPC``.
  - After a scale in or a crash, a restart no longer waits until Kubernetes kills each pod at the end of its grace period.
  - A restart no longer fails because of a mount error that the old pod has overcome.
