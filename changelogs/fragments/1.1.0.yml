# SPDX-License-Identifier: GPL-3.0-or-later
---
release_summary: >-
  Scheduled backups that store only changes, and a live page. Inventories, playbooks and clusters of 1.0.0 keep working; the porting guide has the exceptions.
breaking_changes:
  - >-
    backup - a bucket must not delete old files by a rule of its own, because new backups need files of older ones. ``kaiwudb_backup_keep_for`` deletes unused
    files.
  - >-
    backup - the CronJob of ``examples/backup`` ends with the reason ``format`` once this release has made a backup in the same place. Delete it, and use
    ``kaiwudb_backup_schedule``.
  - >-
    deploy - on an insecure cluster it creates the Secret ``NAME-app``, too. An account from ``examples/rbac`` needs the newer role for that.
  - >-
    modules - ``slice``, ``run_id`` and ``carry``, which only the action plugins set, are gone.
  - >-
    playbooks - if a group ``kaiwudb`` has only some of the clusters, they run over that group, and a warning names the others.
  - >-
    steps - those that replace a node are ``decommission_lost``, ``release_volume``, ``clean_directory``, ``join`` and ``drained``; commit 9442649 called them
    ``leave``, ``detach``, ``clear``, ``rejoin`` and ``empty``, and ``record`` ``stamp``.
  - >-
    variables - numbers and ``yes`` in ``kaiwudb_env``, passwords and names need quotes in new clusters and for new values.
  - >-
    variables - without ``kaiwudb_resources`` a new cluster requests 4 cores and 8Gi for each node where every Kubernetes node has that free; commit 9442649
    requested nothing, as ``{}`` does.
  - >-
    variables - without ``kaiwudb_storage`` a new cluster gets volumes of the default storage class where there is one, and local ones elsewhere; commit
    9442649 always made local ones. Existing clusters keep theirs.
major_changes:
  - >-
    backup - ``kaiwudb_backup_schedule`` makes backups by a CronJob, to a bucket or a PersistentVolumeClaim.
  - >-
    ui - in a terminal it serves a live page of all clusters of the inventory. In jobs, and with ``kaiwudb_ui_forward_seconds``, ``kaiwudb_ui`` or
    ``kaiwudb_ui_node_port``, it opens the HTTP port as before.
deprecated_features:
  - >-
    scale - removing nodes without ``kaiwudb_confirm`` gives a warning. It is refused with ``kaiwudb_strict``, and always from 2.0.0 on.
minor_changes:
  - >-
    all modules - they read kubeconfigs, proxies and impersonation as ``kubectl`` does, and renew tokens during long runs.
  - >-
    account - with ``kaiwudb_account_lasting=true`` one kubeconfig serves all clusters of the inventory, and ``kaiwudb_account_state=renewed`` replaces its
    tokens.
  - >-
    backup - a backup stores only what has changed, and includes functions, procedures, triggers, audits, streams and schedules. Older releases of the
    collection refuse such backups.
  - >-
    backup - it works with Aliyun OSS, Tencent COS, Huawei OBS, Backblaze B2, and buckets with object lock.
  - >-
    playbooks - they print plain text and tables instead of JSON, and warn of mistyped variables. Options take durations such as ``5m``.
  - >-
    restore - the next run continues an interrupted one, and tables get their names only when they are complete.
  - >-
    upgrade, restart - the gate ``place_kept`` refuses a restart if the pod could not come back to its Kubernetes node.
security_fixes:
  - >-
    kaiwudb_env - values that may be secrets are neither in the cluster's journal nor in the output of ``-vvv``.
  - >-
    all modules - tokens with a line end, and passwords in the URL of a proxy, no longer appear in messages.
bugfixes:
  - >-
    backup - a backup of time series that was interrupted and continued could lack rows. Make a new one.
  - >-
    backup - ``kaiwudb_backup_keep_for`` kept all backups. Now it removes the older ones.
  - >-
    restore - after an interrupted restore, the next one dropped what had been written since. Now nothing is dropped.
  - >-
    restore - materialized views, sequences, defaults with special characters, tables in other schemas, and FLOAT4 columns of 3.1 come back as they were.
  - >-
    deploy, scale, upgrade - quotas, a missing storage class and IPv6-only networks are reported before anything is changed.
  - >-
    upgrade - the way back to 3.0 or 3.1 is refused if tables have types that these releases cannot read.
  - >-
    upgrade - with Kubernetes 1.37, and 1.35.0 to 1.35.3, it no longer waits for ever while a pod is down.
  - >-
    volumes - ``volumes=wipe`` erases everything also where a service mesh adds containers to pods.
