# SPDX-License-Identifier: GPL-3.0-or-later
---
release_summary: >-
  Operations that move time series compare the replicas, and a damaged replica is found and repaired. ``docs/en/update.md`` says what to check.
minor_changes:
  - >-
    kaiwudb_cluster, kaiwudb_node_decommission, kaiwudb_node_replace - the gate ``replicas_equal`` compares the row counts in the replicas of time series, and
    reads the nodes' logs, before and after data moves. On releases of KWDB after 3.2.1, checkpoints are frequent while a run moves ranges.
  - kaiwudb_cluster_info - the new return value ``replica_check`` has the same check. The status, its alert, the report and the live page show damaged replicas.
  - kaiwudb_node_replace - a live node with damaged or suspect replicas is stopped and replaced, and its store is kept.
bugfixes:
  - A scale in could succeed and wipe the leaving node although a replica of a time series had arrived empty.
  - A backup could take an empty replica for deleted rows, and then delete the backups that had them.
  - The gate ``space`` counts the temporary copy of a range, and watches the receivers during the move.
  - A full disk and a store that is still in use are recognised in the messages of a database with RocksDB.
  - The example writer for devices retries an INSERT that fails with ``failed to send RPC``.
