# SPDX-License-Identifier: GPL-3.0-or-later
---
bugfixes:
  - >-
    all modules - with ansible-core 2.22, SQL arguments, user names and the words of a kubeconfig are no longer blanked out in all later output.
  - >-
    all modules - with urllib3 1, commands in pods failed if a proxy led to an API server with an IPv6 address and without TLS.
  - >-
    kaiwudb_cluster - scheduled backups no longer need ``six`` or ``typing_extensions`` if the installed libraries do without them.
  - >-
    kaiwudb_cluster - streams run on all nodes again after a restart, upgrade, scale out, scale in, replacement or maintenance, and catch up.
  - >-
    stop - this playbook, offline upgrades and every other stop of all pods keep acknowledged rows also if the write-ahead log is turned off.
  - >-
    upgrade - if the old pods crash in the middle of an upgrade, ``status`` says so, and ``upgrade`` completes it.
  - >-
    upgrade - the cluster version ``3.2-2`` counts as later than ``20.1-3``.
  - >-
    upgrade - with time series, a rolling upgrade and the way back are refused unless the pair of releases is proven to handle them. From 3.2.1 to 3.2.2, the
    first made the old nodes crash, and the second lost acknowledged rows. For an unknown pair, waive ``rolling_proven`` or ``series_readable``.
  - >-
    replace_node - while most pods are down, it refuses at once. It waited until ``kaiwudb_wait_timeout``.
  - >-
    scale - after ``kubectl scale`` had added a pod again, the node that once left from it was made a member again. It was dead, and blocked later changes.
  - >-
    upgrade - after ``kubectl set image``, a run could succeed although Kubernetes had meanwhile given that image to further pods.
  - >-
    all playbooks and roles - a variable whose template is undefined no longer counts as "not given" in silence, which could send a run to the wrong Kubernetes.
    If it, or a misspelt variable, concerns the target, security, backups, SQL objects or waves, the run stops; otherwise it warns. Write ``default(omit)`` to
    leave an option out, and give variables of your own, such as ``kaiwudb_user``, another prefix.
  - >-
    all playbooks - ``strategy = free`` no longer lets ``rollout`` go on after a failed wave. A run that ends early names the clusters that are left.
  - >-
    backup - it shows where it wrote, and refuses a location inside an installed collection, whose update would delete the backup.
  - >-
    kaiwudb_cluster - overlapping ``grants`` are merged first. An excepted table was granted and revoked again in every run.
  - >-
    kaiwudb_cluster - it refuses more than 500 ``replicas``, and a ``cache`` or ``max_sql_memory`` with which the database would not start. ``adopt`` no
    longer copies shell expressions into these two.
  - >-
    kaiwudb_cluster - the Secrets of users follow a new CA, and are checked before the first change. They are deleted with their user or the cluster, and a
    dropped user's password is not used again. ``account`` grants the rights for those in other namespaces. A new name in ``outside_hosts`` no longer
    switches to a new CA before ``finalize``.
  - >-
    kaiwudb_cluster - a ``storage_size`` that a quota or the storage class refuses changes nothing, and a size that the volumes have not reached can be taken
    back. ``start`` checks the quota first, and so do every restart, an upgrade, a change of volumes and a scale in that erases data.
  - >-
    kaiwudb_cluster - what you take out of an option now leaves the cluster, such as an annotation, ``sql_clients``, a name in ``outside_hosts``, or the
    NetworkPolicy. Scheduled backups and the Secrets of users follow a change of ``security``.
  - >-
    kaiwudb_cluster - a run that brings the database back also creates the declared users and other SQL objects. It needed a second run.
  - >-
    kaiwudb_stream - a stream is tried before the old one is dropped, also in check mode. Streams into relational tables get options that they allow.
  - >-
    kaiwudb_cluster - pods start with a ``pod_security_context`` that has no ``fsGroup``, and after a ``container_security_context`` that ran them as root.
  - >-
    settings and zones - the database checks new values before anything changes, also in check mode. A boolean given as ``0`` or ``1`` is no longer set in
    every run. A login Secret that names a missing database gets a warning.
  - >-
    all playbooks - with a number in ``kaiwudb_serial`` and ``kaiwudb_max_fail_percentage=100``, a failed cluster no longer ends the run. With
    ``-e kaiwudb_state=stopped``, ``deploy`` and others no longer stop the cluster.
  - >-
    kaiwudb_cluster - a new cluster no longer takes local disks unasked if a storage class provisions volumes, as on EKS. Give ``storage_class``, or
    ``storage=local``. ``locality`` alone no longer chooses local disks.
  - >-
    kaiwudb_cluster - runs wait for the machines of an autoscaler. They warn of a file system that has not grown, and of a session token in scheduled backups.
  - >-
    examples - those for GitOps also run daily, so that certificates are renewed and volumes grow without a commit.
  - >-
    backup and restore - texts with NUL are saved and restored, a refused row takes no other with it, and a value such as 9.9e37 no longer hides corrections.
    ``restore`` counts the rows that ``retentions`` hides. ``verify_backup`` removes its test cluster reliably, also that of an earlier run.
    A table with thousands of columns no longer ends a node.
  - >-
    kaiwudb_cluster - it warns if options of backups do not reach the schedule, because ``backup_schedule`` is left out.
  - >-
    kaiwudb_cluster - scheduled backups get their program also if the module runs on a jump host or with ``async``, and take larger libraries. The next ``deploy``
    changes their CronJob, and starts one backup.
  - >-
    modules for SQL objects - in check mode, a role, database or table that an earlier task would create gives a warning instead of a failure.
security_fixes:
  - >-
    kaiwudb_cluster - opening an insecure cluster with ``outside`` or a load balancer needs ``confirm``. One that is open stays so, with a warning in every
    run. ``outside_sources`` limits the clients' addresses.
minor_changes:
  - >-
    rebuild - this new playbook makes a lost cluster again from its backups. Clients write before the history of time series is back.
  - >-
    backup - with ``kaiwudb_backup_key``, backups have the CA and the passwords, encrypted. ``status`` says what a loss would cost, and ``verify_backup``
    opens them and estimates the time of a rebuild.
  - >-
    restore - time series load faster. It names each existing user who keeps another password than the saved one.
  - >-
    kaiwudb_cluster - new clusters know their zones also on volumes of a storage class; existing ones after a run with ``locality=node``. The plan and
    ``status`` say whether a cluster survives the loss of a zone (``docs/en/cloud.md``).
  - >-
    kaiwudb_cluster - all pods run under OpenShift's ``restricted-v2`` (``run_as=openshift``, which a new cluster finds by itself).
  - >-
    kaiwudb_cluster - the next ``deploy`` adds the keys ``username``, ``fqdn-uri`` and ``fqdn-jdbc-uri`` to login Secrets.
  - >-
    roles - ``local_pv``, ``statefulset``, ``init``, ``scale`` and ``upgrade`` work in one play, also twice and in check mode (``examples/site.yml``). Each
    leaves the work of the others as ``remaining`` instead of refusing it (option ``defer``). A new cluster takes the options of its local volumes.
  - >-
    deploy - it changes the options of the pods of a stopped cluster. With a node down, ``stop`` needs only the gate ``nodes_live`` waived.
  - >-
    all modules - they no longer write their arguments to the system log.
  - >-
    kaiwudb_cluster - new clusters send no reports to the database's vendor. ``docs/en/day-to-day.md`` says how to turn them off in existing clusters.
  - >-
    status - it reports streams that have stopped or miss a node, also in its alert and as ``streams`` of ``kaiwudb_cluster_info``. ``start`` starts them
    again.
  - >-
    all playbooks - they no longer change Ansible's default callback. With that callback a failure has only ``msg`` and ``reason``; ``-v``, other callbacks, AWX
    and your own plays get the whole result. In AWX, the artifact ``kaiwudb_job`` tells the next job which clusters changed or failed.
  - >-
    ui and report - the page needs ``jinja2``. Ansible's own Python has it; on a jump host, install ``requirements.txt`` again.
  - >-
    all playbooks - the advice to save a value of ``-e`` in the inventory is no longer given for hosts from inventory plugins.
release_summary: >-
  An upgrade does only what is proven for its two releases. Clusters with time series need ``kaiwudb_upgrade_offline=true``: read ``docs/en/upgrade.md``
  first.
