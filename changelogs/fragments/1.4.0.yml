# SPDX-License-Identifier: GPL-3.0-or-later
---
release_summary: >-
  After the update, install ``requirements.txt`` again and run ``deploy``. It restarts no pod.
bugfixes:
  - >-
    status - right after a scale-in, the removed node is no longer a problem that fails ``kaiwudb_alert``.
  - >-
    start and stop - they no longer succeed for a cluster whose StatefulSet another tool has scaled to 0, but say how to bring it back.
  - >-
    status, verify_backup and recover_table - ``kaiwudb_max_fail_percentage`` also ends the run if only some clusters of a batch have failed.
  - >-
    adopt - clusters that name the same ``kaiwudb_adopt_file`` each get their own, instead of overwriting it.
  - >-
    account - it warns if the account lacks the rights for its namespace's local volumes, or its token replaces that of another namespace.
  - >-
    kaiwudb_sql - it refuses ``COPY``, and a transaction that changes something and is never committed, before the first statement. A failure says which
    statements stay. Results are streamed. ``src`` is also looked for in ``files``, and control characters in values no longer reach the terminal.
  - >-
    status - after a killed change of the CA was completed, it no longer reports the run as interrupted until ``finalize``.
  - >-
    report - an operation that follows a cancelled scale-in is no longer listed as undone, and the scale-in no longer as done.
  - >-
    kaiwudb_cluster - after an interrupted replacement of a volume, its node goes on leaving, and is not recommissioned first.
  - >-
    AWX - plans, tables and refusals are no longer cut, and advice names job templates instead of commands.
    ``backup``, ``report`` and ``support_bundle`` refuse a directory that ends with the job's container.
  - >-
    examples/awx - an empty answer no longer means all clusters. ``configure.yml`` works in several organisations, and keeps what was set by hand. Copy the
    example again, and delete ``collections/requirements.yml`` and ``ansible.cfg`` from your project.
  - >-
    monitoring - ``KaiwuDBRangesUnavailable`` and its panel also notice a lost majority. Run ``deploy``, or import the examples again.
  - >-
    status and report - they work with Services that have further ports, and no longer show an operation as interrupted that was completed, or the
    collection's own statements as failed or slow.
  - >-
    kaiwudb_cluster - declared users get passwords when an insecure cluster becomes secure.
  - >-
    all playbooks and roles - an empty ``kaiwudb_context`` gets a warning that names the context in use.
  - >-
    upgrade - the warning that an upgrade cannot be undone comes before its first step.
  - >-
    restore and rebuild - altered tables come back, also from existing backups - with a later primary key, a later column with a default, a foreign key
    that is ``NOT VALID``, a newer interleave parent, partitions and a hash-sharded index, a default that no longer works, and in other states that
    only ``ALTER`` reaches.
  - >-
    backup - it saves privileges on tables outside schema ``public``, empty schemas, the owners of sequences and the indexes of materialized views.
    **Earlier backups lack these, so make a new one.** It warns of materialized views, of unknown kinds of routines, and of views, triggers,
    procedures, schedules and defaults that no longer work.
  - >-
    backup - a table that no query can read still fails the run, but all other tables are saved. A procedure whose schema was dropped no
    longer stops all backups.
  - >-
    kaiwudb_privs and ``kaiwudb_grants`` - ``objs`` can name a table outside schema ``public``.
  - >-
    backup - a time series that is dropped or altered meanwhile no longer stops later backups. A backup that waits for a transaction names it, and so
    does ``status``.
  - >-
    backup and backups - archived files count as missing, and a backup that needs one is not listed as good. Listings that the store cuts are continued.
    Buckets may forbid overwriting and deleting. Backup pods trust their image's authorities.
  - >-
    rebuild - a damaged table no longer keeps the cluster closed. The run loads everything else, and then fails with its name.
  - >-
    restore - without users and settings, it does not need the key with which the backup was made.
  - >-
    kaiwudb_stream - the database decides which options exist, so ``low_latency`` is accepted.
  - >-
    size and status - they count expired rows, which stay on disk until their whole partition has expired. ``size`` proposes a ``partition_interval``.
    Its earlier disks were too small for retentions of a month or less: run it again.
  - >-
    scale, decommission and size - a missing variable fails with the reason ``invalid_option``.
  - >-
    all modules - on macOS they run in a process of their own, because access to S3 could kill Ansible's worker. ``requirements.txt`` has ``bcrypt``,
    without which macOS cannot compare passwords.
  - >-
    kaiwudb_cluster - if CRI-O refuses an image, the run ends at once, and names the full name and KWDB's mirrors. The advice to set ``run_as`` also
    appears if the image's program may not be run.
  - >-
    roles - ``local_pv``, ``statefulset``, ``init``, ``scale`` and ``upgrade`` warn of a wanted change that no role of the play makes, and name the role
    and the playbook for it.
  - >-
    drift and status - what only an update of the collection changes, such as the program of scheduled backups or new keys in Secrets, is no longer drift,
    and does not fail with ``kaiwudb_fail_on_drift``. The report lists these objects as ``updates``; ``deploy`` brings them up to date.
  - >-
    all playbooks and roles - a variable without the prefix ``kaiwudb_``, such as ``kwdb_host``, no longer stops a run. At most it gets a warning.
  - >-
    all modules - port-forward and exec send a WebSocket ping every 5 seconds, so a load balancer before the API server no longer cuts long statements.
  - >-
    kaiwudb_cluster - if volumes have outlived the cluster's claims, as after a deleted namespace, the plan names them and the way back to their data.
    A real run says so before its first change.
  - >-
    kaiwudb_cluster - pods of a new cluster do not start in a copy of their namespace, as Velero makes one, because they would join the original.
    Runs in the copy fail with the reason ``namespace_copied``. Existing clusters keep their pod template, and their copies get a warning.
  - >-
    scale, decommission and replace_node - the limit for a stall follows the largest range, so the transfer of a large one is no longer a failure.
    Progress and time left count bytes. Gate ``space`` no longer counts rows that have moved away.
  - >-
    status and ui - with thousands of tables they ask those in ``kaiwudb_max_silence`` first, and ``status`` says how many it did not reach. The size
    of a table with more than 200 million rows is estimated.
  - >-
    kaiwudb_cluster - after it has renewed expired certificates, it restarts the pods that had started with them. They never became ready.
security_fixes:
  - >-
    all modules - with ansible-core 2.22, a registered result contained the passwords and keys of its task in clear text. If your plays have saved whole
    results, delete those files and change the secrets.
breaking_changes:
  - >-
    roles - with ``kaiwudb_strict``, a role fails on a wanted change that it leaves undone, unless the play has the role for it under ``roles`` or in
    ``import_role``. If you combine them with ``include_role``, use ``import_role``.
major_changes:
  - >-
    migrate - this new playbook applies a folder of schema migrations to each cluster once. ``kaiwudb_sql`` has the option ``migrations``.
  - >-
    upgrade - ``kaiwudb_upgrade_snapshot=true`` takes a snapshot of all stores. A failed upgrade then returns by itself, and a later upgrade to the old
    image is a rollback that keeps the rows of time series. For VolumeSnapshots, run ``account`` again or apply ``examples/rbac``.
  - >-
    backup - in format 4, a backup costs by what is new, and a new column of a time series no longer makes it read old rows. A first backup saves the
    newest values first, and keeps its work. Existing files are reused. Earlier releases cannot read the new backups, so update all machines.
  - >-
    backup, restore, rebuild and verify_backup - large time series are moved by an Indexed Job (``kaiwudb_backup_workers``, ``kaiwudb_restore_workers``),
    which goes on without the playbook.
  - >-
    verify_backup - with ``kaiwudb_verify_time_limit`` it verifies a sample of the time series. It always leaves a part of its disk free, which may be one of
    the live cluster. The module ``kaiwudb_backup_verify`` does the same in your own plays.
  - >-
    kaiwudb_cluster - the option ``durability`` says whether time series reach the disk before they are acknowledged. New production clusters get
    ``sync``, also from ``rebuild``. They survive power failures, but write up to ten times slower: set ``fast`` for the former behaviour. Existing
    clusters stay as they are. Use ``sync`` with KWDB 3.2.2 or later. ``size`` counts the price, and ``status`` says what a power failure would do.
deprecated_features:
  - >-
    ui - without a terminal it opens each cluster's HTTP port unasked. This ends in 2.0.0; set ``kaiwudb_ui=nodeport`` to keep it.
minor_changes:
  - >-
    sql - it can write a result as CSV (``kaiwudb_sql_csv_file``), and has ``kaiwudb_sql_single_transaction`` and ``kaiwudb_sql_statement_timeout``.
  - >-
    examples/awx - a workflow upgrades with a backup and a snapshot. There are templates for migrations, health and certificates, and options for teams,
    notifications, instance groups, and Vault and registry credentials. The artifact ``kaiwudb_job`` has ``unfinished`` and ``files``.
  - >-
    size - it calculates the size of backups, and the time for the first one and for a restore.
  - >-
    status - it recognises nodes that crash on damaged stores, and prints the commands for the cure.
  - >-
    kaiwudb_cluster - another ``storage_class`` or a smaller ``storage_size`` replaces the volumes of a storage class one by one, after a confirmation.
  - >-
    upgrade, restart and maintain_node - gate ``nodes_caught_up`` waits until a node that was away has the writes that it missed.
  - >-
    restore and rebuild - rows of time series are inserted by device.
  - >-
    kaiwudb_cluster - a cluster that is created before its machines gets ``locality=node``, and requests 4 cores and 8Gi. If your autoscaler has no machine
    with room for that, set ``resources``. Runs also wait for machines of ACK's node instant scaling.
  - >-
    kaiwudb_cluster - the plan warns if a new cluster's storage class is a network file system such as NFS, and if local volumes exceed their disk.
  - >-
    kaiwudb_cluster - new production clusters get ``auto`` for ``cache`` and ``max_sql_memory``, which follows the pod's memory request if it has no limit.
    Existing clusters keep a quarter of the machine until you set ``auto``. Earlier releases of the collection refuse a cluster with this value.
  - >-
    kaiwudb_cluster - the default of ``backup_image`` is ``docker.io/library/python:3.13``, which CRI-O accepts. The next ``deploy`` changes the CronJob,
    and starts one backup. If your nodes find short names in another registry, set ``backup_image``.
  - >-
    kaiwudb_cluster - adding ``docker.io/`` to the image of a running cluster is no drift and restarts no pod. Playbook ``upgrade`` writes the new name.
