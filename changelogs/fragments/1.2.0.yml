# SPDX-License-Identifier: GPL-3.0-or-later
---
release_summary: >-
  Time series are as safe as relational data. New pages: ``docs/en/devices.md`` and ``docs/en/in-trouble.md``.
minor_changes:
  - >-
    backup - backups of time series store only what is new or changed. The first one after the update reads all time series; older releases of the collection
    refuse such backups.
  - >-
    backup - new variables set encryption, storage class and session tokens of a bucket, and resources, environment and cloud role of scheduled backups.
  - >-
    certificates - ``deploy`` replaces an expiring CA by itself, without playbook ``finalize``.
  - >-
    examples/argocd-flux - Argo CD or Flux run ``deploy`` for each change of the inventory.
  - >-
    kaiwudb_cluster - ``outside`` opens SQL to clients outside Kubernetes, ``secret`` of a user creates a Secret for its login, and ``streams`` declares
    summaries of time series.
  - >-
    kaiwudb_cluster - ``storage_limit`` lets volumes grow by themselves, and ``single_replica`` creates clusters with one copy of everything.
  - >-
    pods - they get a ``/tmp`` for large joins, and delete old logs of the time series engine. Existing clusters get this with playbook ``restart``.
  - >-
    size, stop, start - new playbooks propose a size for devices, and stop and start a cluster.
  - >-
    status, live page - they show disks and when they will be full, each time series, failed statements, and ranges that cannot be copied. With
    ``kaiwudb_alert``, ``status`` fails on a problem.
  - >-
    upgrade - ``kaiwudb_upgrade_offline=true`` stops all nodes first. ``kaiwudb_restart_together=zone`` restarts a whole zone at once.
bugfixes:
  - >-
    time series - tables ``WITH HASH(1)`` to ``WITH HASH(19)``, and all tables created after them, had a single copy. The next ``deploy`` corrects this
    without a restart.
  - >-
    backup - with the setting ``sql.auto_limit.quantity``, a backup had only that many rows of each table. Make a new one.
  - >-
    backup, restore - tags, indexes and partitions of time series come back, also between KWDB 3.1 and 3.2.
  - >-
    databases - a changed ``retentions`` also reaches existing tables. A shorter one deletes values, and needs ``kaiwudb_confirm``.
  - >-
    deploy - a mistyped ``kaiwudb_storage_class`` is refused. The data went to the Kubernetes nodes' own disks.
  - >-
    kaiwudb_cluster - restarts that could start pods without their data, on host directories without node affinity, are refused.
  - >-
    replace_node - with a storage class, ``kaiwudb_volumes=retain`` keeps the old volume. The storage class erased it.
  - >-
    scale - a node that playbook ``decommission`` has emptied stays decommissioned.
  - >-
    upgrade - with time series, going back to a release that cannot read them is refused.
  - >-
    all playbooks - if most nodes or a machine are lost, they say so within about a minute instead of ten.
