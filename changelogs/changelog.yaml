ancestor: null
releases:
  1.0.0:
    changes:
      known_issues:
      - Time series in a backup have no moment that all their rows share.
      major_changes:
      - adopt - takes over clusters that were made by hand or with Helm, without a
        restart.
      - backup, restore, verify_backup, recover_table - backups go to a directory
        or to S3 while applications write.
      - deploy, scale, upgrade, remove - one inventory host is one cluster, on local
        disks or a storage class. ``--check --diff`` shows the plan, gates protect
        the data, and the next run continues an interrupted one.
      - many clusters - an inventory plugin, the playbooks ``rollout`` and ``drift``,
        and examples for AWX, GitOps and ansible-rulebook.
      - replace_node, maintain_node - a database node whose machine or disk is lost
        comes back elsewhere. A Kubernetes node is drained for its maintenance.
      - security - TLS with generated certificates, your own, or those of cert-manager.
        They are renewed without a restart. Pods are unprivileged, behind a NetworkPolicy.
      - status, report, support_bundle, monitoring - the state of a cluster as text,
        as HTML, in one file without secrets, and in Prometheus and Grafana.
      - users and databases - the inventory declares users, databases, grants, settings
        and zones. The Secret ``NAME-app`` has all that applications need.
      release_summary: 'The first release. KaiwuDB clusters on Kubernetes for their
        whole life, from a laptop''s ``ansible-playbook`` or from AWX: deploy, connect,
        grow, shrink, upgrade, replace a lost node, remove.'
    fragments:
    - 1.0.0.yml
    modules:
    - description: An account for Ansible with the rights that this collection needs
      name: kaiwudb_account
      namespace: ''
    - description: Back up a KaiwuDB cluster in Kubernetes
      name: kaiwudb_backup
      namespace: ''
    - description: List the backups of KaiwuDB clusters, and check their age
      name: kaiwudb_backup_info
      namespace: ''
    - description: Run a KaiwuDB cluster on Kubernetes
      name: kaiwudb_cluster
      namespace: ''
    - description: Take over a KaiwuDB cluster that was made without this collection
      name: kaiwudb_cluster_adopt
      namespace: ''
    - description: Show the state of a KaiwuDB cluster on Kubernetes
      name: kaiwudb_cluster_info
      namespace: ''
    - description: Create, change or drop a database of a KaiwuDB cluster in Kubernetes
      name: kaiwudb_db
      namespace: ''
    - description: Prepare a Kubernetes node's disk for the local volumes of KaiwuDB
        clusters
      name: kaiwudb_host_storage
      namespace: ''
    - description: Create or remove the local volumes of a KaiwuDB cluster
      name: kaiwudb_local_volume
      namespace: ''
    - description: Decommission a node of a KaiwuDB cluster, or take it back
      name: kaiwudb_node_decommission
      namespace: ''
    - description: Drain a Kubernetes node for maintenance without harm to a KaiwuDB
        cluster, and take it back
      name: kaiwudb_node_maintenance
      namespace: ''
    - description: Replace a node of a KaiwuDB cluster whose Kubernetes node or disk
        is lost
      name: kaiwudb_node_replace
      namespace: ''
    - description: Open a port of a KaiwuDB cluster on this machine for some time
      name: kaiwudb_port_forward
      namespace: ''
    - description: Grant or revoke privileges in a KaiwuDB cluster in Kubernetes
      name: kaiwudb_privs
      namespace: ''
    - description: Restore a backup into a KaiwuDB cluster in Kubernetes
      name: kaiwudb_restore
      namespace: ''
    - description: Change a cluster setting of a KaiwuDB cluster in Kubernetes
      name: kaiwudb_setting
      namespace: ''
    - description: Run SQL on a KaiwuDB cluster in Kubernetes
      name: kaiwudb_sql
      namespace: ''
    - description: Collect all information about a KaiwuDB cluster in one file, without
        secrets
      name: kaiwudb_support_bundle
      namespace: ''
    - description: Create, change or drop a user or role of a KaiwuDB cluster in Kubernetes
      name: kaiwudb_user
      namespace: ''
    - description: Set the number and location of replicas in a KaiwuDB cluster in
        Kubernetes
      name: kaiwudb_zone
      namespace: ''
    plugins:
      filter:
      - description: List the differences between an inventory and its KaiwuDB clusters
        name: drift
        namespace: null
      - description: Return the end of the present freeze window
        name: frozen
        namespace: null
      - description: Check the answer of a Prometheus query for problems
        name: objection
        namespace: null
      - description: Show a rollout in waves as a table
        name: rollout
        namespace: null
      inventory:
      - description: Find the KaiwuDB clusters in your Kubernetes clusters
        name: clusters
        namespace: null
      lookup:
      - description: Return the hosts of the inventory that are KaiwuDB clusters
        name: clusters
        namespace: null
      - description: Return the sizes of the waves of a rollout
        name: waves
        namespace: null
    release_date: '2026-12-20'
  1.1.0:
    changes:
      breaking_changes:
      - backup - a bucket must not delete old files by a rule of its own, because
        new backups need files of older ones. ``kaiwudb_backup_keep_for`` deletes
        unused files.
      - backup - the CronJob of ``examples/backup`` ends with the reason ``format``
        once this release has made a backup in the same place. Delete it, and use
        ``kaiwudb_backup_schedule``.
      - deploy - on an insecure cluster it creates the Secret ``NAME-app``, too. An
        account from ``examples/rbac`` needs the newer role for that.
      - modules - ``slice``, ``run_id`` and ``carry``, which only the action plugins
        set, are gone.
      - playbooks - if a group ``kaiwudb`` has only some of the clusters, they run
        over that group, and a warning names the others.
      - steps - those that replace a node are ``decommission_lost``, ``release_volume``,
        ``clean_directory``, ``join`` and ``drained``; commit 9442649 called them
        ``leave``, ``detach``, ``clear``, ``rejoin`` and ``empty``, and ``record``
        ``stamp``.
      - variables - numbers and ``yes`` in ``kaiwudb_env``, passwords and names need
        quotes in new clusters and for new values.
      - variables - without ``kaiwudb_resources`` a new cluster requests 4 cores and
        8Gi for each node where every Kubernetes node has that free; commit 9442649
        requested nothing, as ``{}`` does.
      - variables - without ``kaiwudb_storage`` a new cluster gets volumes of the
        default storage class where there is one, and local ones elsewhere; commit
        9442649 always made local ones. Existing clusters keep theirs.
      bugfixes:
      - backup - ``kaiwudb_backup_keep_for`` kept all backups. Now it removes the
        older ones.
      - backup - a backup of time series that was interrupted and continued could
        lack rows. Make a new one.
      - deploy, scale, upgrade - quotas, a missing storage class and IPv6-only networks
        are reported before anything is changed.
      - restore - after an interrupted restore, the next one dropped what had been
        written since. Now nothing is dropped.
      - restore - materialized views, sequences, defaults with special characters,
        tables in other schemas, and FLOAT4 columns of 3.1 come back as they were.
      - upgrade - the way back to 3.0 or 3.1 is refused if tables have types that
        these releases cannot read.
      - upgrade - with Kubernetes 1.37, and 1.35.0 to 1.35.3, it no longer waits for
        ever while a pod is down.
      - volumes - ``volumes=wipe`` erases everything also where a service mesh adds
        containers to pods.
      deprecated_features:
      - scale - removing nodes without ``kaiwudb_confirm`` gives a warning. It is
        refused with ``kaiwudb_strict``, and always from 2.0.0 on.
      major_changes:
      - backup - ``kaiwudb_backup_schedule`` makes backups by a CronJob, to a bucket
        or a PersistentVolumeClaim.
      - ui - in a terminal it serves a live page of all clusters of the inventory.
        In jobs, and with ``kaiwudb_ui_forward_seconds``, ``kaiwudb_ui`` or ``kaiwudb_ui_node_port``,
        it opens the HTTP port as before.
      minor_changes:
      - account - with ``kaiwudb_account_lasting=true`` one kubeconfig serves all
        clusters of the inventory, and ``kaiwudb_account_state=renewed`` replaces
        its tokens.
      - all modules - they read kubeconfigs, proxies and impersonation as ``kubectl``
        does, and renew tokens during long runs.
      - backup - a backup stores only what has changed, and includes functions, procedures,
        triggers, audits, streams and schedules. Older releases of the collection
        refuse such backups.
      - backup - it works with Aliyun OSS, Tencent COS, Huawei OBS, Backblaze B2,
        and buckets with object lock.
      - playbooks - they print plain text and tables instead of JSON, and warn of
        mistyped variables. Options take durations such as ``5m``.
      - restore - the next run continues an interrupted one, and tables get their
        names only when they are complete.
      - upgrade, restart - the gate ``place_kept`` refuses a restart if the pod could
        not come back to its Kubernetes node.
      release_summary: Scheduled backups that store only changes, and a live page.
        Inventories, playbooks and clusters of 1.0.0 keep working; the porting guide
        has the exceptions.
      security_fixes:
      - all modules - tokens with a line end, and passwords in the URL of a proxy,
        no longer appear in messages.
      - kaiwudb_env - values that may be secrets are neither in the cluster's journal
        nor in the output of ``-vvv``.
    fragments:
    - 1.1.0.yml
    modules:
    - description: Show the present state of KaiwuDB clusters on a web page
      name: kaiwudb_live_page
      namespace: ''
    - description: Print lines of text as they are (for the collection's own playbooks)
      name: kaiwudb_show
      namespace: ''
    plugins:
      callback:
      - description: Ansible's usual output, with each failure printed once
        name: plain
        namespace: null
      filter:
      - description: List the clusters at which a rollout would fail
        name: obstacles
        namespace: null
      - description: Show the results of SQL statements as tables
        name: sql_answer
        namespace: null
      - description: Show the state of KaiwuDB clusters as lines to read
        name: status
        namespace: null
      - description: Show the results of a run as a table
        name: summary
        namespace: null
    release_date: '2026-12-22'
  1.2.0:
    changes:
      bugfixes:
      - all playbooks - if most nodes or a machine are lost, they say so within about
        a minute instead of ten.
      - backup - with the setting ``sql.auto_limit.quantity``, a backup had only that
        many rows of each table. Make a new one.
      - backup, restore - tags, indexes and partitions of time series come back, also
        between KWDB 3.1 and 3.2.
      - databases - a changed ``retentions`` also reaches existing tables. A shorter
        one deletes values, and needs ``kaiwudb_confirm``.
      - deploy - a mistyped ``kaiwudb_storage_class`` is refused. The data went to
        the Kubernetes nodes' own disks.
      - kaiwudb_cluster - restarts that could start pods without their data, on host
        directories without node affinity, are refused.
      - replace_node - with a storage class, ``kaiwudb_volumes=retain`` keeps the
        old volume. The storage class erased it.
      - scale - a node that playbook ``decommission`` has emptied stays decommissioned.
      - time series - tables ``WITH HASH(1)`` to ``WITH HASH(19)``, and all tables
        created after them, had a single copy. The next ``deploy`` corrects this without
        a restart.
      - upgrade - with time series, going back to a release that cannot read them
        is refused.
      minor_changes:
      - backup - backups of time series store only what is new or changed. The first
        one after the update reads all time series; older releases of the collection
        refuse such backups.
      - backup - new variables set encryption, storage class and session tokens of
        a bucket, and resources, environment and cloud role of scheduled backups.
      - certificates - ``deploy`` replaces an expiring CA by itself, without playbook
        ``finalize``.
      - examples/argocd-flux - Argo CD or Flux run ``deploy`` for each change of the
        inventory.
      - kaiwudb_cluster - ``outside`` opens SQL to clients outside Kubernetes, ``secret``
        of a user creates a Secret for its login, and ``streams`` declares summaries
        of time series.
      - kaiwudb_cluster - ``storage_limit`` lets volumes grow by themselves, and ``single_replica``
        creates clusters with one copy of everything.
      - pods - they get a ``/tmp`` for large joins, and delete old logs of the time
        series engine. Existing clusters get this with playbook ``restart``.
      - size, stop, start - new playbooks propose a size for devices, and stop and
        start a cluster.
      - status, live page - they show disks and when they will be full, each time
        series, failed statements, and ranges that cannot be copied. With ``kaiwudb_alert``,
        ``status`` fails on a problem.
      - upgrade - ``kaiwudb_upgrade_offline=true`` stops all nodes first. ``kaiwudb_restart_together=zone``
        restarts a whole zone at once.
      release_summary: 'Time series are as safe as relational data. New pages: ``docs/en/devices.md``
        and ``docs/en/in-trouble.md``.'
    fragments:
    - 1.2.0.yml
    modules:
    - description: Keep a summary of a time series in another table of a KaiwuDB cluster
        in Kubernetes
      name: kaiwudb_stream
      namespace: ''
    plugins:
      filter:
      - description: Propose the size of a cluster for devices that write measurements
        name: sizing
        namespace: null
    release_date: '2026-12-25'
  1.3.0:
    changes:
      bugfixes:
      - all modules - with ansible-core 2.22, SQL arguments, user names and the words
        of a kubeconfig are no longer blanked out in all later output.
      - all modules - with urllib3 1, commands in pods failed if a proxy led to an
        API server with an IPv6 address and without TLS.
      - all playbooks - ``strategy = free`` no longer lets ``rollout`` go on after
        a failed wave. A run that ends early names the clusters that are left.
      - all playbooks - with a number in ``kaiwudb_serial`` and ``kaiwudb_max_fail_percentage=100``,
        a failed cluster no longer ends the run. With ``-e kaiwudb_state=stopped``,
        ``deploy`` and others no longer stop the cluster.
      - all playbooks and roles - a variable whose template is undefined no longer
        counts as "not given" in silence, which could send a run to the wrong Kubernetes.
        If it, or a misspelt variable, concerns the target, security, backups, SQL
        objects or waves, the run stops; otherwise it warns. Write ``default(omit)``
        to leave an option out, and give variables of your own, such as ``kaiwudb_user``,
        another prefix.
      - backup - it shows where it wrote, and refuses a location inside an installed
        collection, whose update would delete the backup.
      - backup and restore - texts with NUL are saved and restored, a refused row
        takes no other with it, and a value such as 9.9e37 no longer hides corrections.
        ``restore`` counts the rows that ``retentions`` hides. ``verify_backup`` removes
        its test cluster reliably, also that of an earlier run. A table with thousands
        of columns no longer ends a node.
      - examples - those for GitOps also run daily, so that certificates are renewed
        and volumes grow without a commit.
      - kaiwudb_cluster - a ``storage_size`` that a quota or the storage class refuses
        changes nothing, and a size that the volumes have not reached can be taken
        back. ``start`` checks the quota first, and so do every restart, an upgrade,
        a change of volumes and a scale in that erases data.
      - kaiwudb_cluster - a new cluster no longer takes local disks unasked if a storage
        class provisions volumes, as on EKS. Give ``storage_class``, or ``storage=local``.
        ``locality`` alone no longer chooses local disks.
      - kaiwudb_cluster - a run that brings the database back also creates the declared
        users and other SQL objects. It needed a second run.
      - kaiwudb_cluster - it refuses more than 500 ``replicas``, and a ``cache`` or
        ``max_sql_memory`` with which the database would not start. ``adopt`` no longer
        copies shell expressions into these two.
      - kaiwudb_cluster - it warns if options of backups do not reach the schedule,
        because ``backup_schedule`` is left out.
      - kaiwudb_cluster - overlapping ``grants`` are merged first. An excepted table
        was granted and revoked again in every run.
      - kaiwudb_cluster - pods start with a ``pod_security_context`` that has no ``fsGroup``,
        and after a ``container_security_context`` that ran them as root.
      - kaiwudb_cluster - runs wait for the machines of an autoscaler. They warn of
        a file system that has not grown, and of a session token in scheduled backups.
      - kaiwudb_cluster - scheduled backups get their program also if the module runs
        on a jump host or with ``async``, and take larger libraries. The next ``deploy``
        changes their CronJob, and starts one backup.
      - kaiwudb_cluster - scheduled backups no longer need ``six`` or ``typing_extensions``
        if the installed libraries do without them.
      - kaiwudb_cluster - streams run on all nodes again after a restart, upgrade,
        scale out, scale in, replacement or maintenance, and catch up.
      - kaiwudb_cluster - the Secrets of users follow a new CA, and are checked before
        the first change. They are deleted with their user or the cluster, and a dropped
        user's password is not used again. ``account`` grants the rights for those
        in other namespaces. A new name in ``outside_hosts`` no longer switches to
        a new CA before ``finalize``.
      - kaiwudb_cluster - what you take out of an option now leaves the cluster, such
        as an annotation, ``sql_clients``, a name in ``outside_hosts``, or the NetworkPolicy.
        Scheduled backups and the Secrets of users follow a change of ``security``.
      - kaiwudb_stream - a stream is tried before the old one is dropped, also in
        check mode. Streams into relational tables get options that they allow.
      - modules for SQL objects - in check mode, a role, database or table that an
        earlier task would create gives a warning instead of a failure.
      - replace_node - while most pods are down, it refuses at once. It waited until
        ``kaiwudb_wait_timeout``.
      - scale - after ``kubectl scale`` had added a pod again, the node that once
        left from it was made a member again. It was dead, and blocked later changes.
      - settings and zones - the database checks new values before anything changes,
        also in check mode. A boolean given as ``0`` or ``1`` is no longer set in
        every run. A login Secret that names a missing database gets a warning.
      - stop - this playbook, offline upgrades and every other stop of all pods keep
        acknowledged rows also if the write-ahead log is turned off.
      - upgrade - after ``kubectl set image``, a run could succeed although Kubernetes
        had meanwhile given that image to further pods.
      - upgrade - if the old pods crash in the middle of an upgrade, ``status`` says
        so, and ``upgrade`` completes it.
      - upgrade - the cluster version ``3.2-2`` counts as later than ``20.1-3``.
      - upgrade - with time series, a rolling upgrade and the way back are refused
        unless the pair of releases is proven to handle them. From 3.2.1 to 3.2.2,
        the first made the old nodes crash, and the second lost acknowledged rows.
        For an unknown pair, waive ``rolling_proven`` or ``series_readable``.
      minor_changes:
      - all modules - they no longer write their arguments to the system log.
      - all playbooks - the advice to save a value of ``-e`` in the inventory is no
        longer given for hosts from inventory plugins.
      - all playbooks - they no longer change Ansible's default callback. With that
        callback a failure has only ``msg`` and ``reason``; ``-v``, other callbacks,
        AWX and your own plays get the whole result. In AWX, the artifact ``kaiwudb_job``
        tells the next job which clusters changed or failed.
      - backup - with ``kaiwudb_backup_key``, backups have the CA and the passwords,
        encrypted. ``status`` says what a loss would cost, and ``verify_backup`` opens
        them and estimates the time of a rebuild.
      - deploy - it changes the options of the pods of a stopped cluster. With a node
        down, ``stop`` needs only the gate ``nodes_live`` waived.
      - kaiwudb_cluster - all pods run under OpenShift's ``restricted-v2`` (``run_as=openshift``,
        which a new cluster finds by itself).
      - kaiwudb_cluster - new clusters know their zones also on volumes of a storage
        class; existing ones after a run with ``locality=node``. The plan and ``status``
        say whether a cluster survives the loss of a zone (``docs/en/cloud.md``).
      - kaiwudb_cluster - new clusters send no reports to the database's vendor. ``docs/en/day-to-day.md``
        says how to turn them off in existing clusters.
      - kaiwudb_cluster - the next ``deploy`` adds the keys ``username``, ``fqdn-uri``
        and ``fqdn-jdbc-uri`` to login Secrets.
      - rebuild - this new playbook makes a lost cluster again from its backups. Clients
        write before the history of time series is back.
      - restore - time series load faster. It names each existing user who keeps another
        password than the saved one.
      - roles - ``local_pv``, ``statefulset``, ``init``, ``scale`` and ``upgrade``
        work in one play, also twice and in check mode (``examples/site.yml``). Each
        leaves the work of the others as ``remaining`` instead of refusing it (option
        ``defer``). A new cluster takes the options of its local volumes.
      - status - it reports streams that have stopped or miss a node, also in its
        alert and as ``streams`` of ``kaiwudb_cluster_info``. ``start`` starts them
        again.
      - ui and report - the page needs ``jinja2``. Ansible's own Python has it; on
        a jump host, install ``requirements.txt`` again.
      release_summary: 'An upgrade does only what is proven for its two releases.
        Clusters with time series need ``kaiwudb_upgrade_offline=true``: read ``docs/en/upgrade.md``
        first.'
      security_fixes:
      - kaiwudb_cluster - opening an insecure cluster with ``outside`` or a load balancer
        needs ``confirm``. One that is open stays so, with a warning in every run.
        ``outside_sources`` limits the clients' addresses.
    fragments:
    - 1.3.0.yml
    modules:
    - description: Make a lost KaiwuDB cluster again from its backups
      name: kaiwudb_rebuild
      namespace: ''
    release_date: '2026-12-28'
  1.4.0:
    changes:
      breaking_changes:
      - roles - with ``kaiwudb_strict``, a role fails on a wanted change that it leaves
        undone, unless the play has the role for it under ``roles`` or in ``import_role``.
        If you combine them with ``include_role``, use ``import_role``.
      bugfixes:
      - AWX - plans, tables and refusals are no longer cut, and advice names job templates
        instead of commands. ``backup``, ``report`` and ``support_bundle`` refuse
        a directory that ends with the job's container.
      - account - it warns if the account lacks the rights for its namespace's local
        volumes, or its token replaces that of another namespace.
      - adopt - clusters that name the same ``kaiwudb_adopt_file`` each get their
        own, instead of overwriting it.
      - all modules - on macOS they run in a process of their own, because access
        to S3 could kill Ansible's worker. ``requirements.txt`` has ``bcrypt``, without
        which macOS cannot compare passwords.
      - all modules - port-forward and exec send a WebSocket ping every 5 seconds,
        so a load balancer before the API server no longer cuts long statements.
      - all playbooks and roles - a variable without the prefix ``kaiwudb_``, such
        as ``kwdb_host``, no longer stops a run. At most it gets a warning.
      - all playbooks and roles - an empty ``kaiwudb_context`` gets a warning that
        names the context in use.
      - backup - a table that no query can read still fails the run, but all other
        tables are saved. A procedure whose schema was dropped no longer stops all
        backups.
      - backup - a time series that is dropped or altered meanwhile no longer stops
        later backups. A backup that waits for a transaction names it, and so does
        ``status``.
      - backup - it saves privileges on tables outside schema ``public``, empty schemas,
        the owners of sequences and the indexes of materialized views. **Earlier backups
        lack these, so make a new one.** It warns of materialized views, of unknown
        kinds of routines, and of views, triggers, procedures, schedules and defaults
        that no longer work.
      - backup and backups - archived files count as missing, and a backup that needs
        one is not listed as good. Listings that the store cuts are continued. Buckets
        may forbid overwriting and deleting. Backup pods trust their image's authorities.
      - drift and status - what only an update of the collection changes, such as
        the program of scheduled backups or new keys in Secrets, is no longer drift,
        and does not fail with ``kaiwudb_fail_on_drift``. The report lists these objects
        as ``updates``; ``deploy`` brings them up to date.
      - examples/awx - an empty answer no longer means all clusters. ``configure.yml``
        works in several organisations, and keeps what was set by hand. Copy the example
        again, and delete ``collections/requirements.yml`` and ``ansible.cfg`` from
        your project.
      - kaiwudb_cluster - after an interrupted replacement of a volume, its node goes
        on leaving, and is not recommissioned first.
      - kaiwudb_cluster - after it has renewed expired certificates, it restarts the
        pods that had started with them. They never became ready.
      - kaiwudb_cluster - declared users get passwords when an insecure cluster becomes
        secure.
      - kaiwudb_cluster - if CRI-O refuses an image, the run ends at once, and names
        the full name and KWDB's mirrors. The advice to set ``run_as`` also appears
        if the image's program may not be run.
      - kaiwudb_cluster - if volumes have outlived the cluster's claims, as after
        a deleted namespace, the plan names them and the way back to their data. A
        real run says so before its first change.
      - kaiwudb_cluster - pods of a new cluster do not start in a copy of their namespace,
        as Velero makes one, because they would join the original. Runs in the copy
        fail with the reason ``namespace_copied``. Existing clusters keep their pod
        template, and their copies get a warning.
      - kaiwudb_privs and ``kaiwudb_grants`` - ``objs`` can name a table outside schema
        ``public``.
      - kaiwudb_sql - it refuses ``COPY``, and a transaction that changes something
        and is never committed, before the first statement. A failure says which statements
        stay. Results are streamed. ``src`` is also looked for in ``files``, and control
        characters in values no longer reach the terminal.
      - kaiwudb_stream - the database decides which options exist, so ``low_latency``
        is accepted.
      - monitoring - ``KaiwuDBRangesUnavailable`` and its panel also notice a lost
        majority. Run ``deploy``, or import the examples again.
      - rebuild - a damaged table no longer keeps the cluster closed. The run loads
        everything else, and then fails with its name.
      - report - an operation that follows a cancelled scale-in is no longer listed
        as undone, and the scale-in no longer as done.
      - restore - without users and settings, it does not need the key with which
        the backup was made.
      - restore and rebuild - altered tables come back, also from existing backups
        - with a later primary key, a later column with a default, a foreign key that
        is ``NOT VALID``, a newer interleave parent, partitions and a hash-sharded
        index, a default that no longer works, and in other states that only ``ALTER``
        reaches.
      - roles - ``local_pv``, ``statefulset``, ``init``, ``scale`` and ``upgrade``
        warn of a wanted change that no role of the play makes, and name the role
        and the playbook for it.
      - scale, decommission and replace_node - the limit for a stall follows the largest
        range, so the transfer of a large one is no longer a failure. Progress and
        time left count bytes. Gate ``space`` no longer counts rows that have moved
        away.
      - scale, decommission and size - a missing variable fails with the reason ``invalid_option``.
      - 'size and status - they count expired rows, which stay on disk until their
        whole partition has expired. ``size`` proposes a ``partition_interval``. Its
        earlier disks were too small for retentions of a month or less: run it again.'
      - start and stop - they no longer succeed for a cluster whose StatefulSet another
        tool has scaled to 0, but say how to bring it back.
      - status - after a killed change of the CA was completed, it no longer reports
        the run as interrupted until ``finalize``.
      - status - right after a scale-in, the removed node is no longer a problem that
        fails ``kaiwudb_alert``.
      - status and report - they work with Services that have further ports, and no
        longer show an operation as interrupted that was completed, or the collection's
        own statements as failed or slow.
      - status and ui - with thousands of tables they ask those in ``kaiwudb_max_silence``
        first, and ``status`` says how many it did not reach. The size of a table
        with more than 200 million rows is estimated.
      - status, verify_backup and recover_table - ``kaiwudb_max_fail_percentage``
        also ends the run if only some clusters of a batch have failed.
      - upgrade - the warning that an upgrade cannot be undone comes before its first
        step.
      deprecated_features:
      - ui - without a terminal it opens each cluster's HTTP port unasked. This ends
        in 2.0.0; set ``kaiwudb_ui=nodeport`` to keep it.
      major_changes:
      - backup - in format 4, a backup costs by what is new, and a new column of a
        time series no longer makes it read old rows. A first backup saves the newest
        values first, and keeps its work. Existing files are reused. Earlier releases
        cannot read the new backups, so update all machines.
      - backup, restore, rebuild and verify_backup - large time series are moved by
        an Indexed Job (``kaiwudb_backup_workers``, ``kaiwudb_restore_workers``),
        which goes on without the playbook.
      - 'kaiwudb_cluster - the option ``durability`` says whether time series reach
        the disk before they are acknowledged. New production clusters get ``sync``,
        also from ``rebuild``. They survive power failures, but write up to ten times
        slower: set ``fast`` for the former behaviour. Existing clusters stay as they
        are. Use ``sync`` with KWDB 3.2.2 or later. ``size`` counts the price, and
        ``status`` says what a power failure would do.'
      - migrate - this new playbook applies a folder of schema migrations to each
        cluster once. ``kaiwudb_sql`` has the option ``migrations``.
      - upgrade - ``kaiwudb_upgrade_snapshot=true`` takes a snapshot of all stores.
        A failed upgrade then returns by itself, and a later upgrade to the old image
        is a rollback that keeps the rows of time series. For VolumeSnapshots, run
        ``account`` again or apply ``examples/rbac``.
      - verify_backup - with ``kaiwudb_verify_time_limit`` it verifies a sample of
        the time series. It always leaves a part of its disk free, which may be one
        of the live cluster. The module ``kaiwudb_backup_verify`` does the same in
        your own plays.
      minor_changes:
      - examples/awx - a workflow upgrades with a backup and a snapshot. There are
        templates for migrations, health and certificates, and options for teams,
        notifications, instance groups, and Vault and registry credentials. The artifact
        ``kaiwudb_job`` has ``unfinished`` and ``files``.
      - kaiwudb_cluster - a cluster that is created before its machines gets ``locality=node``,
        and requests 4 cores and 8Gi. If your autoscaler has no machine with room
        for that, set ``resources``. Runs also wait for machines of ACK's node instant
        scaling.
      - kaiwudb_cluster - adding ``docker.io/`` to the image of a running cluster
        is no drift and restarts no pod. Playbook ``upgrade`` writes the new name.
      - kaiwudb_cluster - another ``storage_class`` or a smaller ``storage_size``
        replaces the volumes of a storage class one by one, after a confirmation.
      - kaiwudb_cluster - new production clusters get ``auto`` for ``cache`` and ``max_sql_memory``,
        which follows the pod's memory request if it has no limit. Existing clusters
        keep a quarter of the machine until you set ``auto``. Earlier releases of
        the collection refuse a cluster with this value.
      - kaiwudb_cluster - the default of ``backup_image`` is ``docker.io/library/python:3.13``,
        which CRI-O accepts. The next ``deploy`` changes the CronJob, and starts one
        backup. If your nodes find short names in another registry, set ``backup_image``.
      - kaiwudb_cluster - the plan warns if a new cluster's storage class is a network
        file system such as NFS, and if local volumes exceed their disk.
      - restore and rebuild - rows of time series are inserted by device.
      - size - it calculates the size of backups, and the time for the first one and
        for a restore.
      - sql - it can write a result as CSV (``kaiwudb_sql_csv_file``), and has ``kaiwudb_sql_single_transaction``
        and ``kaiwudb_sql_statement_timeout``.
      - status - it recognises nodes that crash on damaged stores, and prints the
        commands for the cure.
      - upgrade, restart and maintain_node - gate ``nodes_caught_up`` waits until
        a node that was away has the writes that it missed.
      release_summary: After the update, install ``requirements.txt`` again and run
        ``deploy``. It restarts no pod.
      security_fixes:
      - all modules - with ansible-core 2.22, a registered result contained the passwords
        and keys of its task in clear text. If your plays have saved whole results,
        delete those files and change the secrets.
    fragments:
    - 1.4.0.yml
    modules:
    - description: Verify a backup of a KaiwuDB cluster in a temporary cluster
      name: kaiwudb_backup_verify
      namespace: ''
    plugins:
      filter:
      - description: Sum up the results of a run for the next job of an AWX workflow
        name: artifact
        namespace: null
    release_date: '2026-12-31'
  1.5.0:
    changes:
      bugfixes:
      - The environment variable ``JOB_ID`` of another scheduler no longer makes messages
        name job templates of AWX instead of commands.
      - The table at the end of a run no longer cuts a step's name in the middle.
      - adopt - it leaves disruption budgets and Services of other pods alone, and
        keeps annotations.
      - backup - a device with a wrong clock, or a burst of rows, no longer fills
        the memory.
      - backup - after a rollback, a backup could have rows of another table in a
        time series that was created after the upgrade. If you have rolled back with
        1.4.0, make a new backup, which reads these tables again.
      - backup - frequent backups of a large database no longer each check and read
        an hour's share of its old rows.
      - backup - it works with MinIO before 2023-09-27, and names older backups that
        stay because they have other databases.
      - deploy - a volume may take as long as ``kaiwudb_wait_timeout`` allows. A move
        to another storage class tries that class before it empties a node.
      - deploy - after ``remove``, an older release that is known to damage time series
        no longer starts on the kept volumes (``series_readable``).
      - deploy - it no longer ends green while an interrupted upgrade with a snapshot
        keeps clients out. It prints the commands that complete the upgrade.
      - deploy - the daily job of the manual and of the examples no longer replaces
        a lost cluster by an empty one. In AWX, 1.4.0 added that job as "renew certificates".
        Give daily jobs of your own ``kaiwudb_operations=reconfigure,scale_out``.
      - drift - the defaults of Kubernetes are no drift in a StatefulSet that was
        created from an export, and ``deploy`` removes dropped options from it.
      - examples - Telegraf and ``write.py`` send several rows of a device together.
        Two pods of Telegraf no longer run at once.
      - kaiwudb_backup - in ``keep_for``, ``M`` is a month. Up to 1.4.0, ``1M`` and
        ``1m`` deleted the backups that were older than a minute. An ambiguous ``m``,
        ``0d`` and ``keep=yes`` now warn and delete nothing. Check your backups, and
        run ``deploy`` to update scheduled ones.
      - kaiwudb_backup - the deletion of old backups spares the files of others, renamed
        copies, the backups of a copy of the cluster in another namespace, and for
        a week the backup of a rollback. A clock that runs ahead on the controller
        deletes nothing. A backup with ``as_of``, which has no time series, no longer
        replaces those that have them.
      - kaiwudb_backup, kaiwudb_restore - they no longer keep a processor core busy
        while their sessions close.
      - kaiwudb_cluster - a durability that is not in force is drift, and ``deploy``
        corrects it. ``rebuild``, and ``deploy`` on kept volumes, keep the former
        mode. ``restore`` and a rollback no longer change it. A change of the WAL
        level no longer fails if its checkpoint takes more than ten seconds.
      - kaiwudb_cluster - a plan's notices are shown once. Repeating them could keep
        a run that is made of short calls from ending.
      - kaiwudb_cluster - after the database has refused the trial of a zone or stream,
        the later queries of the run no longer fail.
      - kaiwudb_cluster - in 1.2.0 to 1.4.0, an offline upgrade or another full restart
        of an insecure cluster deleted the NetworkPolicy ``NAME`` and the Secrets
        ``NAME-ca`` and ``NAME-certificates``, whoever owned them. 1.0.0 and 1.1.0
        did so after a change of security. If you had such objects, check that they
        exist.
      - kaiwudb_cluster - what others have added to the cluster's objects survives
        repairs, snapshots, and the resizing or replacement of volumes. A scale in
        keeps the claim despite ``whenScaled=Delete``.
      - kaiwudb_cluster - with ``durability=fast``, a power failure soon after a start
        could delete all time series. The next ``deploy`` sets ``ts.force_sync_file.enabled``
        without a restart. That makes the first row of a new device slower.
      - kaiwudb_cluster and kaiwudb_account - an object of others that has a needed
        name is refused with ``foreign_object`` instead of being overwritten or deleted.
      - kaiwudb_port_forward - the printed address of a secure cluster begins with
        ``https``.
      - kaiwudb_rebuild - ``backup_options`` may be a text, as in ``kaiwudb_cluster``.
        This made a rebuild with workers crash.
      - kaiwudb_restore, kaiwudb_rebuild - a zone configuration with constraints or
        lease preferences is restored. The database refused it, so it was left out.
      - kaiwudb_sql - ``FLOAT8`` keeps all its digits in results, exports and casts
        to text. It was rounded to 15.
      - kaiwudb_sql - ``sql.auto_limit.quantity`` no longer cuts off ``result_file``.
      - kaiwudb_sql - ``transport=exec`` returns columns of the same name, values
        of more than 131 kB, and the rows of statements such as ``ALTER TABLE SPLIT
        AT``. It warns if it omits rows of a procedure, and masks a password in a
        syntax error.
      - kaiwudb_sql - a ``single_transaction`` that has written to a time series is
        no longer repeated after a conflict or a lost connection. Its rows stay after
        a rollback, so rows with the time ``now()`` were stored twice.
      - kaiwudb_sql - a bare percent sign beside arguments gets the advice to write
        ``%%``. A text that is not valid UTF-8 no longer crashes the module.
      - kaiwudb_sql - in all releases up to 1.4.0, check mode and ``unless`` really
        ran ``INSERT``, ``UPDATE`` and ``DELETE`` on time series. If you have tried
        such a statement that way, compare the table with a backup. Now only statements
        that are known to read are run. Check mode parses the others, also changes
        of a time series' schema, and lists them in ``unjudged``. ``unless`` refuses
        them.
      - "kaiwudb_sql - such writes count as a change, as do ``EXECUTE`` and ``nextval``.
        A failed ``CALL`` or ``IMPORT`` is not repeated. ``SELECT \u2026 INTO @name``
        works again, and a word in a string no longer makes an export hold all rows
        in memory."
      - kaiwudb_sql - with ``transport=exec``, ``USE`` and ``SET`` hold for the next
        statements. They were ignored, so tables could land in another database.
      - kaiwudb_stream - further statements after a semicolon in ``query`` are refused
        instead of run.
      - migrate - a first run that would drop or empty an existing table is refused
        until a baseline is given.
      - migrate - after a rollback, a file whose changes of time series have stayed
        is not applied again.
      - migrate - in 1.4.0, a failed file could be applied twice if it had written
        inside ``WITH``, square brackets, ``EXPLAIN ANALYZE`` or a procedure.
      - pause - ``restore``, ``recover_table``, ``rebuild`` and ``adopt`` refuse a
        paused cluster. A pause or a lost lock also stops a run that has begun. The
        pause of a stopped cluster can be ended, and a run that ends a pause starts
        the streams that it has stopped.
      - rebuild - after a finished rebuild, a run that names another backup is refused
        instead of having "nothing to do".
      - rebuild - it reads each row back once, also with thousands of devices.
      - rebuild, restore - a sequence with ``OWNED BY`` keeps the ``START`` of its
        definition.
      - rebuild, restore - the backup of a single node no longer leaves a larger cluster
        with one replica of its data.
      - rebuild, restore, backup - a worker on a dead machine is replaced, and workers
        that cannot start are noticed within a minute.
      - rebuild, restore, verify_backup - a backup is protected from pruning for as
        long as it is read, or the run warns.
      - remove - it no longer deletes a namespace with Secrets or other objects of
        others. If the account cannot list every kind, as with ``examples/rbac``,
        the namespace stays. Copies of the cluster's objects stay, and so does a directory
        with the store of another cluster.
      - remove - on a single node, ``deletion_protection`` overlooked relational tables
        that were created after a time series. If that was dropped, the cluster was
        not protected. It also overlooked databases with a name such as ``system.prod``.
      - remove playbook - no longer advises writing the values of ``-e`` into the
        inventory.
      - restore - a row that a time series refuses is reported with the database's
        own reason.
      - restore - names its backup and the time of that backup before it begins.
      - rollout - it asks the Prometheus of every cluster in a wave. ``drift``, ``ui``,
        ``kaiwudb_max_fail_percentage`` and the table of results no longer follow
        the variables of the first cluster alone.
      - size - it no longer adds cores for ``sync``. It takes the time of a sync (``kaiwudb_size_sync_time``),
        also for the time of a restore.
      - status, upgrade - ``status`` and ``--check`` no longer promise a rollback
        whose snapshot is gone.
      - ui and pause playbooks - the plan no longer advises writing options into the
        inventory that are there already.
      - upgrade - a rollback matches time series and their columns by id. Renames,
        dropped columns, the order of columns, defaults, tag indexes and a longer
        retention carry over before clients write. Sparse tables that the old release
        cannot have are refused before a pod stops.
      - upgrade - a rollback restores volumes at the size of their snapshots, and
        expands them afterwards. Its helper pods follow the database's placement.
      - upgrade - a successful upgrade no longer waits for the upload of its snapshots,
        and a passing error of the storage no longer ends the way back.
      - upgrade - after a run that was killed before its first restart, a run with
        the old image takes the new one out of the StatefulSet. An offline upgrade
        leaves no annotation ``stopped``, and a killed rollback is not recorded as
        a second upgrade.
      - upgrade - an upgrade with a snapshot and a rollback close the Services for
        clients, end their sessions and block their logins, because the read-only
        mode lets some relational writes through. A failed upgrade keeps the new stores
        if it finds such writes in them.
      - upgrade - storage that could not take or restore VolumeSnapshots left the
        database down. Both are now tried while it serves.
      - upgrade - the backup of a rollback has the passwords and the CA if ``kaiwudb_backup_key``
        is set.
      - verify_backup - it no longer uses and wipes the kept volumes of another cluster
        called ``NAME-verify``, and works in namespaces of more than 56 characters.
      minor_changes:
      - A plan shows one gate on each line, and names the playbook for the steps that
        it leaves. Programs should read ``plan.gates``, which has not changed.
      - In a loop over clusters, progress lines begin with the inventory host and
        the cluster's name.
      - The manual has a production checklist, a glossary, and pages on restores and
        benchmarks.
      - With ``-vvv``, a run prints each request, command and kind of SQL statement
        with its outcome and duration, each retry and each ignored error, without
        values or secrets. Backup pods do so with ``KAIWUDB_LOG=1``.
      - backup, rebuild - ``kaiwudb_source`` migrates a KWDB from outside Kubernetes,
        and reports writes after its last backup.
      - backup, restore, rebuild - the default image needs much less processor time
        for each row. Run ``deploy`` to update scheduled backups.
      - deploy - it warns before it creates a cluster beside backups of that name.
        ``status`` and ``backups`` alert while an empty cluster hides them, and ``rebuild``
        prints the way on. For that, ``kaiwudb_cluster_info`` takes ``backup_options``.
      - deploy, upgrade - the plan names an untested release of KWDB, and proposes
        a snapshot for an unknown pair of releases.
      - kaiwudb_cluster - ``durability=journal`` keeps time series through power failures
        at nearly full speed, on ext4 with ``data=journal``. New production clusters
        have ``auto``, which chooses it where it is proven. The first ``deploy`` prints
        the mode and the time of a sync.
      - kaiwudb_cluster - if a pod cannot start, the message gives the cause once.
        ``evidence`` still has the events.
      - kaiwudb_cluster and kaiwudb_backup - check mode names each object, directory
        and backup that the run may delete, in ``plan.deletes`` and ``removed``.
      - kaiwudb_node_decommission, kaiwudb_node_replace - warn before the first step
        if a bare number in ``node``, which is an ordinal, is also the id of another
        node. A pod's name gives no warning.
      - kaiwudb_sql - ``unless`` can use ``named_args``, and an ``INSERT`` accepts
        milliseconds since 1970 as the argument for a time.
      - kaiwudb_sql - a large file needs much less memory. Of more than 100,000 ``results``,
        only the first 1,000 are returned, the last, and the last with rows; ``omitted_results``
        counts the others. ``unjudged`` lists at most 100,000 statements.
      - kaiwudb_sql - an error names the file and its line, also in the return value
        ``line``. Notices of the database become warnings.
      - kaiwudb_sql - takes ``login_user`` and ``login_password`` like the other SQL
        modules; ``user`` and ``password`` stay as aliases.
      - kaiwudb_sql and the modules for SQL objects - they warn when they change a
        paused cluster. ``retentions`` and ``gc_ttlseconds`` warn that ``12M`` and
        ``12m`` mean minutes.
      - migrate - is faster with many short statements. After a kill, the record of
        a file tells how many of them have run at least.
      - migrate - names its database, the files that do not run and the missing ones
        before the first statement, and warns of another ``kaiwudb_database``.
      - migrate - runs baseline files, repeatable files and endings in any case, and
        fills in ``kaiwudb_migrations_placeholders`` and Flyway's built-in ones.
      - migrate - takes over what ``flyway_schema_history`` records, and begins in
        other existing databases at ``kaiwudb_migrations_baseline``.
      - status and the alert ``KaiwuDBWritesWaitForDisk`` name writes that wait for
        the disk. Pods log why their WAL level does not come into force, from the
        next ``restart`` or change of their options on.
      - status playbook - the column ``node`` is now called ``id``. The first line
        counts leaving nodes, and a warning says when a run has gone silent.
      - upgrade - ``kaiwudb_upgrade_snapshot_method`` and ``kaiwudb_upgrade_snapshot_class``
        choose the snapshot. Reflinks now come before VolumeSnapshots.
      - upgrade - the newer image gives up an unfinished rollback without a loss,
        until clients can write to the old release.
      - verify_backup - without a live cluster, it takes image and storage from the
        inventory.
      release_summary: Earlier releases could delete rows, backups and Kubernetes
        objects without being asked to. ``docs/en/update.md`` says what to check.
        After the update, run ``deploy``, which restarts no pod. Backups and restores
        are several times faster, and a KWDB outside Kubernetes can be migrated.
      security_fixes:
      - migrate - a placeholder without a value no longer becomes a password. Change
        the passwords that 1.4.0 has set in this way.
    fragments:
    - 1.5.0-backups.yml
    - 1.5.0-migrations.yml
    - 1.5.0-output.yml
    - 1.5.0-rollback-schema.yml
    - 1.5.0-sql.yml
    - 1.5.0.yml
    release_date: '2027-01-02'
  1.6.0:
    changes:
      bugfixes:
      - A ``VARBYTES`` value that fills half of its width, minus infinity in a time
        series, and Unicode spaces at the ends of an array's elements can be restored.
      - A ``stop`` or ``start`` that takes minutes no longer raises ``KaiwuDBRangesUnavailable``.
      - A backup could take an empty replica for deleted rows, and then delete the
        backups that had them.
      - A backup of a time series with a suspect replica now fails, and deletes no
        older backup. The module reads the nodes' logs for that, and the pods of scheduled
        backups mount the journal.
      - A backup or restore could fail if a node died that served a part of its query.
        The query is now repeated.
      - A backup waits only seconds for the estimate of its size.
      - A backup with ``as_of`` that lacks the time series no longer meets ``max_age``
        or ``max_verified_age``, and the status does not count it.
      - A cluster whose first ``deploy`` asked for more nodes than Kubernetes can
        place can be scaled in before it is initialised.
      - A crash during or right after a restore, rebuild or rollback could lose loaded
        rows of time series, although the run succeeded. These runs now wait for a
        checkpoint, which takes up to a minute, and load the missing rows after a
        crash. A rebuild ends with a check of the replicas.
      - A failure beside a failed Kubernetes node, a maintenance or a damaged store
        prints the command for that cause.
      - A full disk and a store that is still in use are recognised in the messages
        of a database with RocksDB.
      - A pod that joined after its replacement had stopped could fail to start again
        after ``upgrade`` or ``stop``. These runs now write its start mode first.
      - A pod that never joined can be scaled in during an unfinished rollout.
      - A rebuild, migration or rollback succeeded although a device had lost its
        tags. They now compare the devices, as a restore does.
      - A restart no longer fails because of a mount error that the old pod has overcome.
      - A restore leaves out settings that void the durability, unless that is ``fast``.
        It sets ``ts.dedup.rule`` before it loads rows, and so does ``verify_backup``.
      - A row of a time series in the year 0 no longer stops all backups.
      - A run fails if a node that it has started crashes before its last check, although
        its pod was ready.
      - A run no longer accepts an empty database that has taken the place of the
        recorded one. It fails with the reason ``cluster_id``, and so does the alert
        of ``status``. To accept the new database, give its id as ``confirm``.
      - A run no longer recreates a crashing pod of a paused cluster.
      - A run that completed an interrupted backup succeeded without the rows that
        were written since. It now adds a current backup.
      - A run that continues an interrupted change of an option which the inventory
        no longer has warns of it, and prints the command that undoes the change.
      - A scale in could succeed and wipe the leaving node although a replica of a
        time series had arrived empty.
      - A second mount of the data volume in ``kaiwudb_pod_overrides`` no longer replaces
        the mount of the store. Mounts are merged by their ``mountPath``.
      - A text that is not UTF-8 no longer stops all backups, and keeps its bytes.
      - After a scale in or a crash, a restart no longer waits until Kubernetes kills
        each pod at the end of its grace period.
      - After a scale out failed beside pods that a wrong option keeps down, ``deploy``
        with the corrected option restarts them, instead of waiting for them.
      - After an interrupted restart, ``deploy`` completes it before it replaces volumes,
        instead of refusing both.
      - After the StatefulSet was deleted, ``deploy`` keeps the cluster's options,
        and refuses a release that would damage its time series.
      - An empty extra variable, such as a blank answer of a survey, hid the inventory's
        value in silence. Options of the cluster and the waves of a rollout now take
        the inventory's value. For others, such as ``kaiwudb_volumes`` and ``kaiwudb_confirm``,
        the run warns.
      - An unfinished rollout that another operation follows is recorded as interrupted,
        and a change of a stopped cluster as held until it has started. Failures can
        then print the way back.
      - An upgrade that began while no node answered, and that has not reached every
        pod, can be undone.
      - Dry runs and helper pods use the cluster's ServiceAccount instead of ``default``.
        ``serviceAccountName`` in ``kaiwudb_pod_overrides`` no longer trips the gate
        ``template_expected``.
      - Helper pods that mount a directory of a Kubernetes node get the SELinux type
        ``spc_t``.
      - If all pods are down because of a wrong option, ``deploy`` with the corrected
        option no longer times out after the first pods.
      - If an interrupted change of the volumes has deleted the StatefulSet, ``deploy``
        creates it again also while a node is down.
      - If the pods serve another database than the recorded one, ``backup``, ``restore``
        and ``migrate`` warn.
      - Incremental backups notice numbers that were corrected to or from NULL, and
        corrections beside an infinite value.
      - Just after a node had died, ``replace_node`` could refuse because another,
        healthy node counted as dead. It now waits for that node.
      - Nodes that are still opening their stores are no longer reported as running
        without their data.
      - Options that an ext4 has as its own defaults (``tune2fs -o``) count for durability
        ``journal``. That holds for ``data=journal`` and for ``nobarrier``.
      - Overrides and arguments that would take the store away, or open it twice,
        are refused before a pod restarts.
      - Playbooks ignored the variables of other playbooks in silence, so ``stop -e
        kaiwudb_node=db-2`` stopped the whole cluster. An extra variable that selects
        a node, table, database, time or state now gets a warning if no playbook of
        the run reads it, and is refused where ignoring it would do harm. Other variables
        of another playbook, such as ``kaiwudb_waves`` for ``upgrade``, get a warning
        if they are typed on the command line.
      - Retention keeps a backup from before the start of a node that may have mixed
        up devices, until a check has read its log. A removal marks the suspect backups.
      - The alert of ``status`` fails for a deleted claim, while its pod still has
        the data.
      - The alert of ``status`` fails for a node that keeps crashing, also if it is
        ready at that moment.
      - The example writer for devices retries an INSERT that fails with ``failed
        to send RPC``.
      - The gate ``space`` counts the temporary copy of a range, and watches the receivers
        during the move.
      - The live page lists tables that share a range with another table, and no longer
        calls one copy of the data replicated.
      - The log of a complete scheduled backup no longer says that it has 0 databases
        and 0 tables.
      - The playbook ``recover_table`` refuses a paused cluster in check mode, too.
      - The playbook ``start`` warns of a changed ``kaiwudb_durability``, and ``state=started``
        of every changed option, because they do not apply it.
      - The tiles of the dashboard no longer stay green on the last values before
        an outage.
      - Two hosts of a run that are the same cluster overwrote each other's changes
        in silence. The playbooks now warn of them.
      - When a node was replaced, its new claim could take any free volume of the
        same class. The claims of new clusters select the cluster's own local volumes.
        For older clusters, the run refuses if that would happen.
      - When all nodes were down, no critical alert fired. The new alert ``KaiwuDBDown``
        now fires instead of ``KaiwuDBNodeDown``, also if the pods are gone. It needs
        kube-state-metrics to tell a stopped cluster from an outage.
      - While a decommissioned node still has its pod, ``stop`` and rolling changes
        waited for the whole time limit, and then advised to wait. They now refuse
        at once and print the commands that lead on.
      - While a new CA was not yet in use, the report and the live page advised ``finalize``,
        which locks out clients that lack the new ``ca.crt``. They now show the day
        from which it is used, and name this condition in both phases.
      - With fewer nodes and another image in the inventory, ``scale`` and ``upgrade``
        named each other. Both now name ``rollout``.
      - With time series, a scale out waits for a pod that is down before it adds
        a node, instead of afterwards. ``kaiwudb_waive=replicas_equal`` adds it at
        once.
      - '``kaiwudb_durability=auto`` chooses ``sync`` if ``ts.txn.atomicity.enabled``
        is set, which excludes ``journal``.'
      - kaiwudb_backup_info - with ``max_age``, a recent backup of one database hid
        that the last backup of all databases was overdue. The module now warns of
        that.
      - kaiwudb_cluster - a cluster whose image has a company's own version as its
        tag can be restarted. Runs that change it warn of the tag.
      - kaiwudb_cluster - a new ``ca_certificate`` without ``ca_key`` changes nothing
        and gets a warning. Without the key, a run no longer returns to the CA that
        the collection had created earlier.
      - kaiwudb_rebuild - ``latest`` no longer means a backup with ``as_of`` that
        lacks the time series, if an earlier one has them.
      - kaiwudb_restore - ``latest`` is refused for a time series that may have had
        wrong values during that backup, also after the repair. The message names
        the last complete backup.
      - kaiwudb_sql - YAML changes values without quotes, such as ``012`` and ``NO``.
        Such a placeholder is now refused if a pending file uses it; only the numbers
        0 to 7 need no quotes. Such a baseline is refused if it may stand for another
        file's version, and otherwise gets a warning.
      - kaiwudb_sql - if Flyway's history is in another schema than ``public``, pending
        files that name neither this schema nor a ``search_path`` are refused. They
        created their tables in ``public``.
      - "kaiwudb_sql - the body of ``CREATE FUNCTION \u2026 BEGIN \u2026; END`` stays
        one statement."
      minor_changes:
      - Before Linux 5.10, ext4 with ``data=journal`` may not mount after a crash.
        There ``kaiwudb_durability=auto`` chooses ``sync``, and ``prepare_nodes``,
        ``deploy`` and ``status`` warn of that mount.
      - Failures return ``remedies``, each with a playbook, its variables, what you
        must do first, and the command to paste.
      - If the claim of a storage class is deleted while its pod runs, ``deploy``
        binds the volume to a new claim without a restart. Without the rights for
        that, it prints the commands for an administrator.
      - If the namespace and the PersistentVolumes are gone, ``deploy`` uses the local
        directories again when ``confirm`` is the cluster's id.
      - Local volumes and claims record the release that runs on them. The first ``deploy``
        adds that to existing clusters, without a restart.
      - On releases of KWDB after 3.2.1, ``stop``, ``remove`` and offline upgrades
        wait up to a minute for frequent checkpoints. Before, the killed nodes could
        mix up devices if some had just been deleted or moved. A start, upgrade or
        rollback now checks the replicas at its end.
      - Runs that archive a local directory print where its data is.
      - Runs warn and the alert fails if a crash may have lost the last writes in
        all replicas. Retention keeps the backups that may have these rows until you
        accept the values.
      - The dashboard shows processors, memory and the age of the last backup.
      - The report and the live page show damaged stores and a shortage of memory
        maps, and advise the same commands as ``status``.
      - The start script of the pods has one command on a line. Existing pods keep
        theirs until a changed option restarts them.
      - The variable reference names the playbooks that read each variable. The warning
        about ``kaiwudb_version`` names ``kaiwudb_image``.
      - '``account`` tries the kubeconfig that it has written, and warns if a proxy
        such as Rancher''s refuses the token.'
      - '``ansible-doc`` shows an example for each role, and the release that added
        an option.'
      - '``deploy`` and ``status`` warn of a store on ``overlay`` or ``tmpfs``, which
        a restart of its Kubernetes node may erase.'
      - '``prepare_nodes`` warns of mount options that are not in force, and tells
        how to get ``data=journal`` without a spare disk.'
      - kaiwudb_backup - if a table cannot be read, all others are saved, the run
        fails, and no complete backup is deleted. Backups have format 5, which 1.5
        cannot read.
      - kaiwudb_cluster - a changed value that leaves an existing cluster as it is
        gets a warning, for example ``outside_port`` without ``outside``, ``cpu``
        beside ``resources``, or another ``local_path`` or ``profile``.
      - kaiwudb_cluster - the new option ``service_labels`` adds labels to all Services,
        for policies that demand them.
      - kaiwudb_cluster - the plan of an upgrade to KWDB 3.2.2 names the Lua functions
        that it breaks. A declared setting that voids the durability gets a warning.
      - kaiwudb_cluster, kaiwudb_cluster_info - the new return value ``cluster.single_replica``
        says whether several nodes keep only one copy of the data.
      - kaiwudb_cluster, kaiwudb_node_decommission, kaiwudb_node_replace - the gate
        ``replicas_equal`` compares the row counts in the replicas of time series,
        and reads the nodes' logs, before and after data moves. On releases of KWDB
        after 3.2.1, checkpoints are frequent while a run moves ranges.
      - kaiwudb_cluster_info - returns ``findings``, the problems and hints of a cluster
        with their severity, facts and remedies.
      - kaiwudb_cluster_info - the new return value ``replica_check`` has the same
        check. The status, its alert, the report and the live page show damaged replicas.
      - kaiwudb_node_replace - a live node with damaged or suspect replicas is stopped
        and replaced, and its store is kept.
      - kaiwudb_sql and the modules for users, databases, grants, settings, zones
        and streams - in check mode, a missing cluster is only a warning, because
        an earlier task may create it. The playbooks ``sql`` and ``migrate`` still
        fail.
      - size - the proposal names the space and the downtime of an upgrade's snapshot.
        With durability ``journal``, the proposed disks have room for it, and are
        therefore about half as large again.
      release_summary: Operations that move time series compare the replicas, and
        a damaged replica is found and repaired. Backups keep every byte of texts
        and tags. Runs notice a database that has lost its data, and rescue a deleted
        claim. Failures and the status return their remedies as data. ``docs/en/update.md``
        says what to check.
    fragments:
    - 1.6.0-accidents.yml
    - 1.6.0-advice.yml
    - 1.6.0-alerts.yml
    - 1.6.0-findings.yml
    - 1.6.0-hosts.yml
    - 1.6.0-manual.yml
    - 1.6.0-release.yml
    - 1.6.0-values.yml
    - 1.6.0-variables.yml
    - 1.6.0.yml
    release_date: '2027-01-10'
