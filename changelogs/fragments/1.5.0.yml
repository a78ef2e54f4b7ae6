# SPDX-License-Identifier: GPL-3.0-or-later
---
release_summary: >-
  Earlier releases could delete rows, backups and Kubernetes objects without being asked to. ``docs/en/update.md`` says what to check.
  After the update, run ``deploy``, which restarts no pod. Backups and restores are several times faster, and a KWDB outside Kubernetes can be migrated.
bugfixes:
  - remove - on a single node, ``deletion_protection`` overlooked relational tables that were created after a time series. If that was dropped, the cluster was not protected. It also overlooked databases with a name such as ``system.prod``.
  - upgrade - storage that could not take or restore VolumeSnapshots left the database down. Both are now tried while it serves.
  - upgrade - a successful upgrade no longer waits for the upload of its snapshots, and a passing error of the storage no longer ends the way back.
  - upgrade - a rollback restores volumes at the size of their snapshots, and expands them afterwards. Its helper pods follow the database's placement.
  - status, upgrade - ``status`` and ``--check`` no longer promise a rollback whose snapshot is gone.
  - deploy - a volume may take as long as ``kaiwudb_wait_timeout`` allows. A move to another storage class tries that class before it empties a node.
  - >-
    kaiwudb_sql - in all releases up to 1.4.0, check mode and ``unless`` really ran ``INSERT``, ``UPDATE`` and ``DELETE`` on time series. If you have tried
    such a statement that way, compare the table with a backup. Now only statements that are known to read are run. Check mode parses the others, also
    changes of a time series' schema, and lists them in ``unjudged``. ``unless`` refuses them.
  - >-
    kaiwudb_cluster - in 1.2.0 to 1.4.0, an offline upgrade or another full restart of an insecure cluster deleted the NetworkPolicy ``NAME`` and the Secrets
    ``NAME-ca`` and ``NAME-certificates``, whoever owned them. 1.0.0 and 1.1.0 did so after a change of security.
    If you had such objects, check that they exist.
  - >-
    kaiwudb_backup - in ``keep_for``, ``M`` is a month. Up to 1.4.0, ``1M`` and ``1m`` deleted the backups that were older than a minute. An ambiguous ``m``,
    ``0d`` and ``keep=yes`` now warn and delete nothing. Check your backups, and run ``deploy`` to update scheduled ones.
  - >-
    deploy - the daily job of the manual and of the examples no longer replaces a lost cluster by an empty one. In AWX, 1.4.0 added that job as "renew
    certificates". Give daily jobs of your own ``kaiwudb_operations=reconfigure,scale_out``.
  - >-
    migrate - in 1.4.0, a failed file could be applied twice if it had written inside ``WITH``, square brackets, ``EXPLAIN ANALYZE`` or a procedure.
  - >-
    kaiwudb_sql - such writes count as a change, as do ``EXECUTE`` and ``nextval``. A failed ``CALL`` or ``IMPORT`` is not repeated. ``SELECT … INTO @name``
    works again, and a word in a string no longer makes an export hold all rows in memory.
  - >-
    kaiwudb_stream - further statements after a semicolon in ``query`` are refused instead of run.
  - >-
    kaiwudb_backup - the deletion of old backups spares the files of others, renamed copies, the backups of a copy of the cluster in another namespace,
    and for a week the backup of a rollback. A clock that runs ahead on the controller deletes nothing. A backup with ``as_of``, which has no
    time series, no longer replaces those that have them.
  - >-
    rebuild - after a finished rebuild, a run that names another backup is refused instead of having "nothing to do".
  - >-
    verify_backup - it no longer uses and wipes the kept volumes of another cluster called ``NAME-verify``, and works in namespaces of more than 56 characters.
  - >-
    remove - it no longer deletes a namespace with Secrets or other objects of others. If the account cannot list every kind, as with ``examples/rbac``,
    the namespace stays. Copies of the cluster's objects stay, and so does a directory with the store of another cluster.
  - >-
    kaiwudb_cluster and kaiwudb_account - an object of others that has a needed name is refused with ``foreign_object`` instead of being overwritten or deleted.
  - >-
    kaiwudb_cluster - what others have added to the cluster's objects survives repairs, snapshots, and the resizing or replacement of volumes. A scale in
    keeps the claim despite ``whenScaled=Delete``.
  - >-
    adopt - it leaves disruption budgets and Services of other pods alone, and keeps annotations.
  - >-
    pause - ``restore``, ``recover_table``, ``rebuild`` and ``adopt`` refuse a paused cluster. A pause or a lost lock also stops a run that has begun.
    The pause of a stopped cluster can be ended, and a run that ends a pause starts the streams that it has stopped.
  - >-
    rollout - it asks the Prometheus of every cluster in a wave. ``drift``, ``ui``, ``kaiwudb_max_fail_percentage`` and the table of results no longer
    follow the variables of the first cluster alone.
  - >-
    drift - the defaults of Kubernetes are no drift in a StatefulSet that was created from an export, and ``deploy`` removes dropped options from it.
  - >-
    upgrade - after a run that was killed before its first restart, a run with the old image takes the new one out of the StatefulSet. An offline upgrade
    leaves no annotation ``stopped``, and a killed rollback is not recorded as a second upgrade.
  - >-
    kaiwudb_sql - a ``single_transaction`` that has written to a time series is no longer repeated after a conflict or a lost connection. Its rows stay after a
    rollback, so rows with the time ``now()`` were stored twice.
  - kaiwudb_restore, kaiwudb_rebuild - a zone configuration with constraints or lease preferences is restored. The database refused it, so it was left out.
  - kaiwudb_cluster - after the database has refused the trial of a zone or stream, the later queries of the run no longer fail.
  - kaiwudb_backup, kaiwudb_restore - they no longer keep a processor core busy while their sessions close.
  - >-
    kaiwudb_cluster - with ``durability=fast``, a power failure soon after a start could delete all time series. The next ``deploy`` sets
    ``ts.force_sync_file.enabled`` without a restart. That makes the first row of a new device slower.
  - >-
    kaiwudb_cluster - a durability that is not in force is drift, and ``deploy`` corrects it. ``rebuild``, and ``deploy`` on kept volumes, keep the former mode.
    ``restore`` and a rollback no longer change it. A change of the WAL level no longer fails if its checkpoint takes more than ten seconds.
  - size - it no longer adds cores for ``sync``. It takes the time of a sync (``kaiwudb_size_sync_time``), also for the time of a restore.
  - examples - Telegraf and ``write.py`` send several rows of a device together. Two pods of Telegraf no longer run at once.
minor_changes:
  - The manual has a production checklist, a glossary, and pages on restores and benchmarks.
  - upgrade - ``kaiwudb_upgrade_snapshot_method`` and ``kaiwudb_upgrade_snapshot_class`` choose the snapshot. Reflinks now come before VolumeSnapshots.
  - upgrade - the newer image gives up an unfinished rollback without a loss, until clients can write to the old release.
  - deploy, upgrade - the plan names an untested release of KWDB, and proposes a snapshot for an unknown pair of releases.
  - >-
    kaiwudb_cluster - ``durability=journal`` keeps time series through power failures at nearly full speed, on ext4 with ``data=journal``. New production
    clusters have ``auto``, which chooses it where it is proven. The first ``deploy`` prints the mode and the time of a sync.
  - >-
    status and the alert ``KaiwuDBWritesWaitForDisk`` name writes that wait for the disk. Pods log why their WAL level does not come into force, from the next
    ``restart`` or change of their options on.
  - >-
    With ``-vvv``, a run prints each request, command and kind of SQL statement with its outcome and duration, each retry and each ignored error, without values
    or secrets. Backup pods do so with ``KAIWUDB_LOG=1``.
  - >-
    kaiwudb_cluster and kaiwudb_backup - check mode names each object, directory and backup that the run may delete, in ``plan.deletes`` and ``removed``.
  - >-
    deploy - it warns before it creates a cluster beside backups of that name. ``status`` and ``backups`` alert while an empty cluster hides them,
    and ``rebuild`` prints the way on. For that, ``kaiwudb_cluster_info`` takes ``backup_options``.
  - >-
    kaiwudb_sql and the modules for SQL objects - they warn when they change a paused cluster. ``retentions`` and ``gc_ttlseconds`` warn that ``12M`` and
    ``12m`` mean minutes.
