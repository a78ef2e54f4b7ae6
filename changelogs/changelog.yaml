---
ancestor: null
releases:
  1.0.0:
    changes:
      known_issues:
      - Time series in a backup have no moment that all their rows share.
      major_changes:
      - AWX - a playbook makes project, inventory, credential, job templates with
        surveys, and an upgrade workflow with approval.
      - applications - a Secret ``NAME-app`` holds all that they need to connect;
        programs in Python, Java and Go show how to live with restarts.
      - backup - ``kaiwudb.kubernetes.backup`` keeps all rows of one moment, to a
        directory or to S3, while applications write; a run that was ended is continued.
        ``restore`` brings them back beside what there is, and ``verify_backup`` proves
        them in a cluster made for it. Time series are read in windows, and only what
        is new.
      - deploy - one inventory host is one cluster; ``--check --diff`` shows the plan
        that the run follows, and a second run on a settled cluster writes nothing.
      - documentation - by task, in English and Chinese, as a site that opens without
        a server (``make docs``).
      - gates - before a node is restarted, emptied or taken away, the engine's own
        tables must say that the data is whole elsewhere.
      - least rights - pods of a secure cluster run as an ordinary user without rights,
        and a NetworkPolicy closes their ports to all who need none.
      - lost nodes and maintenance - a node whose machine or disk is lost comes back
        elsewhere; a Kubernetes node is emptied for its maintenance and taken back.
      - messages - each says what, why and what to do, in the user's own variables,
        and has a reason that the documentation explains.
      - monitoring - one variable brings alerts for Prometheus and a dashboard for
        Grafana.
      - runs - one that was killed at any moment is continued by the next; two at
        once cannot meet; asking for what was is the undo.
      - scale - nodes join with a volume of their own, and leave after their data
        has moved; the number of leaving nodes is confirmed.
      - security - ``kaiwudb_security=cert_manager`` takes certificates that cert-manager
        issues and renews, from a CA of the cluster's own or from ``kaiwudb_issuer``.
      - security - ``kaiwudb_security=generated`` makes a cluster with TLS, and a
        user with a password for applications; ``provided`` takes certificates of
        your own. ``deploy`` renews them, and replaces certificates and CA on request;
        no pod restarts.
      - security - a living cluster changes between ``insecure`` and the others. All
        nodes stop together for about half a minute, so it needs ``kaiwudb_confirm``;
        what does not come up is undone.
      - small clusters - ``kaiwudb_profile=trial`` fits a laptop; what a Kubernetes
        cluster cannot bear is said before anything is made.
      - undo - ``kaiwudb.kubernetes.recover_table`` brings an emptied or dropped table
        back without any backup, as long as the cluster has its old rows.
      - upgrade - pod by pod, with an image pulled beforehand, a canary on request,
        and a way back until it is finalised.
      - users and databases - ``kaiwudb_users``, ``kaiwudb_databases``, ``kaiwudb_grants``,
        ``kaiwudb_settings`` and ``kaiwudb_zones`` declare them in the inventory;
        ``deploy`` writes only what differs. Modules do the same one by one.
      - volumes - local disks with one volume pinned to each node, or a storage class;
        they grow, are kept, archived or erased, and an old store never comes back
        by itself.
      minor_changes:
      - account - the playbook ``kaiwudb.kubernetes.account`` and the module ``kaiwudb_account``
        make an account for Ansible with exactly the rights that the collection needs,
        and write its kubeconfig.
      - adopt - the playbook ``kaiwudb.kubernetes.adopt`` and the module ``kaiwudb_cluster_adopt``
        take over clusters that were made by hand, from manifests or with Helm, without
        a restart of any pod, and write down the inventory variables that describe
        them.
      - drift - the playbook ``kaiwudb.kubernetes.drift`` tells what differs between
        an inventory and its clusters, by kind, and who changed it.
      - examples - ``examples/eda`` is a rulebook for ansible-rulebook, in which alerts
        bring their remedy, once a day and behind all gates.
      - examples - ``examples/gitops`` is a repository for GitLab and GitHub in which
        pull requests show the plan of the clusters that they change, and merges are
        rolled out in waves.
      - inventory - the plugin ``kaiwudb.kubernetes.clusters`` finds the clusters
        that Kubernetes has, in all contexts of your kubeconfigs at once, with their
        health, version and what is under way as groups and variables.
      - kaiwudb_cluster - in check mode ``differences`` has a row for each thing that
        differs.
      - kaiwudb_cluster_info - ``healthy_for`` watches that a cluster stays healthy.
      - kaiwudb_cluster_info - returns ``stores``, how full each node's disk is.
      - report - the playbook ``kaiwudb.kubernetes.report`` writes how a cluster stands
        and what was done to it as an HTML file that needs nothing else.
      - rollout - the playbook ``kaiwudb.kubernetes.rollout`` brings what the inventory
        says to its clusters in waves, with gates between them and windows in which
        nothing begins.
      - support bundle - the playbook ``kaiwudb.kubernetes.support_bundle`` and the
        module ``kaiwudb_support_bundle`` put a cluster's objects, events, logs and
        state into one file without secrets, also while half of the cluster is down.
      release_summary: 'The first release. KaiwuDB clusters on Kubernetes for their
        whole life, from a laptop''s ``ansible-playbook`` or from AWX: deploy, connect,
        grow, shrink, upgrade, replace a lost node, remove.'
    fragments:
    - 1.0.0.yml
    - account.yml
    - adopt.yml
    - backup.yml
    - cert-manager.yml
    - drift-and-rollout.yml
    - examples.yml
    - inventory.yml
    - security.yml
    - support-bundle.yml
    - users-and-databases.yml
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
      - modules - ``slice``, ``run_id`` and ``carry``, which the action plugins of
        the first state of 1.0.0 set for themselves, are gone.
      - playbooks - if a group ``kaiwudb`` has only some of the clusters, they run
        over that group, and a warning names the others.
      - steps - those that replace a node are ``decommission_lost``, ``release_volume``,
        ``clean_directory``, ``join`` and ``drained``; the first state of 1.0.0 called
        them ``leave``, ``detach``, ``clear``, ``rejoin`` and ``empty``, and ``record``
        ``stamp``.
      - variables - numbers and ``yes`` in ``kaiwudb_env``, passwords and names need
        quotes in new clusters and for new values.
      - variables - without ``kaiwudb_resources`` a new cluster requests 4 cores and
        8Gi for each node where every Kubernetes node has that free; the first state
        of 1.0.0 requested nothing, as ``{}`` does.
      - variables - without ``kaiwudb_storage`` a new cluster gets volumes of the
        default storage class where there is one, and local ones elsewhere; the first
        of the two states called 1.0.0 always made local ones. Clusters that live
        keep theirs.
      bugfixes:
      - Adopted clusters whose pods say ``--insecure=true``, or have quotes in their
        start command, are reached by SQL.
      - All modules - ``NO_PROXY`` is understood as ``kubectl`` does, also with blanks
        after its commas, and a proxy may be given without ``http://``.
      - All modules - ``exec``, port-forwards and SQL go to the same server as requests,
        with the same TLS options and the same proxy, where ``host`` is given beside
        a kubeconfig. They went to the kubeconfig's server.
      - All modules - a line end around a token no longer ends a task with an error
        that shows the token.
      - All modules - before a run the rights to ``pods/exec`` and ``pods/portforward``
        are asked for by the verbs that the API server's version needs, ``get``, and
        from Kubernetes 1.35 on ``create`` too.
      - All modules - passwords in the URL of a proxy, and secrets among the arguments
        of a kubeconfig's login program, are masked in the output of ``-vvv``.
      - All modules - with several files in ``KUBECONFIG`` the first one that sets
        ``current-context`` wins, as for ``kubectl``. The last one did, which could
        lead to another Kubernetes cluster.
      - IPv6 - a Kubernetes cluster whose pods find each other by IPv6 is refused
        before anything is made; the database listens on IPv4 alone.
      - Messages name the variables that were typed (``kaiwudb_replicas``) also in
        the results of asynchronous tasks.
      - SQL - a commit whose outcome nobody knows (SQLSTATE 40003) has a reason of
        its own, ``outcome_unknown``, and ``may_have_run``; backup and restore go
        on after it.
      - SQL - files in ``~/.postgresql`` and variables such as ``PGSERVICE`` of the
        machine that runs Ansible no longer decide how the collection logs in.
      - Text files, certificates, keys, tokens and passwords in Secrets may begin
        with a byte order mark or be UTF-16 with its mark. What is none of it, such
        as a certificate in DER form, is named with what it is and what to do.
      - What the database or the API server says is quoted as it is. Names in it that
        are also the collection's options, such as a column C(api_key), were replaced
        by variables.
      - all playbooks - ``kaiwudb_wait_timeout`` ends a wait also where two troubles
        take turns, or an error is worded anew at each look.
      - all playbooks - a kubeconfig's user with both a token and a password is refused
        for servers without TLS, too, and programs that log in are told the server's
        URL as kubectl tells it.
      - all playbooks - a wait for a pod that a quota or policy refuses says so, in
        the API server's words, and has Kubernetes try again at once; by itself it
        does so after up to 16 minutes.
      - backup - ``kaiwudb_backup_keep_for`` removes older backups. It took days for
        seconds, and kept all of them.
      - backup - one as of a moment before the cluster was made says since when it
        is there, instead of the engine's ``"" is not a table``; of several tables
        the one is named that was missing.
      - backup - temporary tables of other sessions are left alone.
      - backup, restore - materialized views, sequences that were never used, tables
        whose defaults or conditions call a function, grants on schemas and procedures,
        and zones of partitions come back. So does ``include=zones``, which the database
        refused.
      - backups - AWS with another region than us-east-1, as in China; the region
        is found as AWS's own tools find it.
      - backups - a location that names another place, such as ``s3:/bucket`` or ``D:\backup``,
        made a folder where the playbook was started. It is refused, and so for other
        files that are written.
      - backups in a bucket - a store whose answer is cut in the middle of its first
        line no longer holds up a backup for ever.
      - backups, recover_table - an error of the database no longer brings a warning
        of certificates that do not exist, and is told five seconds sooner.
      - deploy - 4 cores and 8Gi are only requested where they are free, not where
        other pods have them.
      - deploy - a default storage class that is marked by the older annotation (``storageclass.beta.kubernetes.io/is-default-class``)
        counts as one.
      - deploy - a pod that came back without its data, for somebody deleted its directory
        and claim, is told as that, with what to do. The run said that it served with
        its store, and later runs said nothing.
      - deploy - a volume whose PersistentVolume was deleted is found again where
        an adopted cluster had it, and nobody looks for it on Kubernetes nodes of
        another operating system or CPU. New volumes are not put on Windows nodes
        either.
      - deploy - the first run of a new release writes nothing down that is in force
        anyway, and leaves the target ports of Services as they are named.
      - deploy - what pods request is asked of the Kubernetes nodes that count, where
        they are few, and not of all pods of the Kubernetes cluster.
      - deploy - where somebody deleted both StatefulSet and journal of running pods,
        zones and resources stay as the pods have them, and a warning speaks of the
        other options. They were lost without a word, and the next run restarted all
        pods.
      - deploy, scale, replace_node - a storage class that is gone is told before
        anything is changed (``storage_class_missing``).
      - deploy, scale, restart - a quota must have room for what all pods request
        that a run adds or restarts. It was asked about one, so a run could begin
        that no quota let end. What a LimitRange gives to pods that request nothing
        counts too.
      - deploy, upgrade, restart - before each pod is ended, quotas are asked whether
        they have room for it again, not only before the first.
      - gate ``space`` - a node with little data may leave although other programs
        have filled the disks of the others beyond 85 %.
      - kaiwudb_backup - ``left_out`` names pipes and publications, which no backup
        holds.
      - kaiwudb_backup - a backup of time series that was ended in the middle and
        then continued could lack rows between two of its files, or have them twice.
      - kaiwudb_backup - a backup that is just being restored is no longer removed
        for its age.
      - kaiwudb_backup - a run never removes the backup that it has just made, though
        another one ended before with a later moment.
      - kaiwudb_backup - two backups as of the same moment, such as one of each database,
        have a folder each; the second one took the place of the first.
      - kaiwudb_backup, kaiwudb_backup_info, kaiwudb_restore - a damaged manifest
        of one backup, as after a copy that broke off, no longer stops the work with
        all others.
      - kaiwudb_backup_schedule - on a live cluster, a ``kaiwudb_backup_claim`` that
        does not exist is refused with the names of those that do. The run said that
        a backup had begun.
      - kaiwudb_backup_schedule - scheduled backups of chosen databases or tables
        (``kaiwudb_backup_databases``, ``kaiwudb_backup_tables``) were refused.
      - kaiwudb_ca_certificate - may hold the root before the CA that signs.
      - kaiwudb_cluster_domain - a DNS domain other than ``cluster.local`` is found
        out when a cluster is made, at the latest before it is initialised.
      - kaiwudb_env - values arrive in the pods as they are written, also ``$$`` and
        ``$(NAME)``, and an empty one is empty. Living clusters keep what they have
        until another value is asked for.
      - kaiwudb_env, kaiwudb_users, kaiwudb_databases - where a text belongs, a number
        or ``yes`` that YAML made of it is refused before anything is made of it,
        for ``00123456`` became ``42798``. What is there already goes on.
      - kaiwudb_extra_args - commas inside of a value stay, as in ``--vmodule=raft=1,store=2``;
        before, each of them began another argument.
      - kaiwudb_host_storage - an ``/etc/fstab`` in UTF-16 is refused and left as
        it is; it was misread. Line ends of Windows in its other lines stay.
      - kaiwudb_local_volume - ``changed`` is false where a directory was refused
        and nothing was made.
      - kaiwudb_pod_labels, kaiwudb_pod_annotations, kaiwudb_service_annotations,
        kaiwudb_monitoring_labels - a value without quotes of which YAML has made
        a number is refused by its name.
      - kaiwudb_settings - a duration without a unit is compared as seconds, and no
        longer changed by every run.
      - kaiwudb_sql - a ``result_file`` that cannot be written is refused before the
        statements run.
      - kaiwudb_sql - a character that looks like a blank or a semicolon and is none
        is named with its line and column.
      - kaiwudb_sql - a procedure's rows are returned, one entry of ``results`` for
        each of its results; they were lost.
      - kaiwudb_sql - a script of many statements is read in a time that grows with
        its length.
      - kaiwudb_sql - after ``DELIMITER $$`` a procedure may end with ``END$$``, without
        a blank between them.
      - kaiwudb_sql - files that begin with a byte order mark, and UTF-16 with its
        mark, are read. What is no UTF-8 is named with its encoding and the place.
      - kaiwudb_sql - line ends inside of a text constant of a file stay as they are
        written.
      - kaiwudb_ui_forward_seconds - a duration such as ``10m`` opened a NodePort
        instead of a port-forward.
      - kaiwudb_user and others - a password or a name without quotes of which YAML
        has made a number is told.
      - kaiwudb_users - a password in a Secret that was made from a file ends before
        the file's line end. Users who log in with it since an earlier release go
        on doing so.
      - kubeconfig - one that is not saved as UTF-8 is refused with its encoding and
        the place.
      - lists - blanks behind the commas of a list that was typed as text, ``"shop,
        crm"``, belonged to the names.
      - moments - ``-1h30m`` was read as 30 minutes ago.
      - moments - ``kaiwudb_as_of`` and ``kaiwudb_backup_as_of`` with a time zone
        were read as UTC; all moments may now name theirs, as ``+08:00``, ``Z`` or
        ``Asia/Shanghai``.
      - names - clusters ``a`` and ``a-volume`` or ``a-pull`` no longer get in each
        other's way.
      - pause - ``deploy`` on a paused cluster for which nobody asked anything new
        has nothing to do.
      - playbook ui - ``--check`` no longer shows the address of a port that it did
        not open.
      - playbooks - With ``kaiwudb_serial``, ``kaiwudb_max_fail_percentage`` now ends
        the run after a batch in which more clusters failed. Before, the next batch
        began.
      - playbooks - ``kaiwudb_hosts`` with a name that the inventory does not have
        ends with an error. It was a success that had done nothing.
      - playbooks - ``kaiwudb_paused`` given to ``pause``, and ``kaiwudb_pause`` to
        the others, is told instead of overlooked.
      - playbooks - hosts that a play added, and a namespace that only the play has,
        make clusters again. Hosts that are left out are named.
      - playbooks - the table at the end counts no node whose pod the run has just
        ended.
      - playbooks recover_table and verify_backup - ``--check`` comes to its end,
        instead of failing at what was not written.
      - pods - a database pod with finished init containers or sidecars counts as
        running; ``deploy`` waited for it until its time was over.
      - policies - one that rewrites images in StatefulSets is no difference for ever;
        the second ``deploy`` failed, and ``upgrade`` never came to its end.
      - prepare_nodes - a ``kaiwudb_local_path`` with a slash or a blank at its end
        no longer leaves out the directories of new volumes.
      - quotas - a new cluster or node is refused before the first change where a
        ResourceQuota has no room for the number of its pods or claims, or for their
        storage, or where a LimitRange refuses the claims. The run noticed it only
        while it waited.
      - quotas - a pod that a LimitRange refuses for one amount is no longer blamed
        on the option of another one. Where no option is at fault, the message says
        which to set.
      - quotas - a restart for which a ResourceQuota has no room is refused before
        it begins; the first pod was ended, and could not come back.
      - quotas - where a LimitRange limits whole pods, short-lived pods ask for as
        much as the database's do; they were refused.
      - quotas, meshes and policies - the short-lived pods that make or erase volumes
        and try an image have labels, annotations, security context and a share of
        the resources of the database's pods.
      - recover_table - the playbook ``status`` no longer calls the newest backup
        proved because a single table was recovered.
      - recover_table and others - blanks and line ends around a name, a time or a
        choice, as surveys and vaults leave them, no longer end a run.
      - remove - passwords that were made for declared users stay in the Secret ``NAME-users``
        as long as the data stays. ``deploy`` brought the users back, and nobody knew
        their passwords.
      - restart, upgrade - a database whose pods are all late for their probes, as
        on a busy machine, no longer ends a run half-way; it is waited for.
      - restore - a run that is ended leaves no user without password and roles; the
        next one makes whoever is missing.
      - restore - a table that is missing costs a table of the same name in another
        schema neither grants nor zones.
      - restore - a table that the database refuses, or some of its rows, costs the
        others nothing; the run fails and tells which, and why.
      - restore - a table with rows that are older than one of its CHECK constraints
        (``NOT VALID``), or with a hash-sharded index, comes back; it stopped the
        restore of all.
      - restore - a text of many lines is read in a time that grows with its length,
        no longer with the square of it.
      - restore - default texts of columns keep their capitals, umlauts, backslashes
        and quotes. The database's own ``SHOW CREATE TABLE`` changes them.
      - restore - names users who were there without the password that the backup
        has.
      - restore - of a new name without quotes, such as ``0123`` or ``on``, YAML makes
        another one; it is refused instead of used.
      - restore - one that followed an interrupted one dropped what had been written
        since; now nothing is ever dropped.
      - restore - rows are compared by their values, so backups of release 3.1 with
        FLOAT4 columns come back on 3.2, and ``verify_backup`` proves them.
      - restore - under another name only names change; text constants, comments and
        conditions that hold the old name stay as they are.
      - restore - who may administer a role (``WITH ADMIN OPTION``) still may.
      - restore, recover_table - a single table of another schema than ``public``
        comes back under its own name; the schema was added to it once more.
      - restore, recover_table - tables of one name in several schemas of a database,
        and foreign keys from one schema into another, come back.
      - rights - an account with the rights of an earlier ``examples/rbac`` deploys,
        restarts and removes insecure clusters again; it is told what it cannot have.
      - rollout - ``kaiwudb_soak`` and ``kaiwudb_wave_soak`` take durations such as
        ``5m`` there, too; ``kaiwudb_freeze`` takes whole names of weekdays.
      - rollouts - with Kubernetes 1.37 (and 1.35.0 to 1.35.3) they no longer wait
        for ever while a pod is down.
      - runs - a database that is busy for minutes ends no run; ``kaiwudb_wait_timeout``
        is the one limit, also for gates that mend themselves.
      - scale - a cluster that was never initialised is refused. It was made larger
        all the same, and ``deploy`` could no longer initialise it.
      - scale - the way back from a scale in that was killed works without the journal,
        and after its StatefulSet was deleted from over its pods.
      - small clusters - ``status`` and ``deploy`` work again on a cluster whose volumes
        are smaller than a new one's may be.
      - status - a cluster whose nodes run two releases says so in its first line.
      - status - commands to paste have quotes around a context whose name needs them.
      - status, alerts - a backup of single databases by hand no longer stands in
        for one of everything, so the alert for the next one comes in time.
      - ui, report - beside how full a node's disk is stands the size of that disk.
        It was that of the volume, which may share its disk with others.
      - upgrade - one that an earlier release began, and that failed, was killed or
        is held, goes back to the image before it, not to the one that fails.
      - upgrade - the way back to 3.0 or 3.1 is also refused for arrays of a type
        that they cannot read, for views and checks that use it, and while a dropped
        table with it is not cleaned away.
      - upgrade - the way back to 3.0 or 3.1 is refused where a table has a column
        of a type that they cannot read. They would no longer list any table.
      - upgrade, restart - a quota is compared with all that a pod takes of it, also
        what its runtime class adds.
      - upgrade, restart - after an interrupted run the plan has the gates of the
        next pod again, and the time that is left no longer counts a pod that was
        only waited for.
      - variables - ``-e "kaiwudb_as_of=2026-12-21 14:30"`` was midnight, for Ansible
        ends such a value at the blank. The task fails and says how to write it; so
        for every variable.
      - verify_backup - proves backups of clusters whose names have 34 to 40 characters,
        too.
      - volumes - ``volumes=wipe`` erases everything also where a mesh or a policy
        adds containers to pods; it said so before the files were gone.
      - volumes - local volumes lie where the pods may run, also when ``kaiwudb_pod_overrides``
        says so (nodeAffinity, nodeSelector, tolerations, topology).
      major_changes:
      - backup - ``kaiwudb_backup_schedule`` makes backups by a CronJob, to a bucket
        or a PersistentVolumeClaim. No image is built, and its pods have no rights.
        ``status``, the report, ``backups`` and an alert tell how they go. Where it
        is for some databases or tables only, ``status`` and the live page say so.
      - playbook ui - for databases without an Admin UI of their own it now serves
        a page of all clusters of the inventory that renews itself, on this machine
        only; with ``kaiwudb_ui_forward_seconds``, ``kaiwudb_ui`` or ``kaiwudb_ui_node_port``
        it opens the HTTP port as before, and so it does in jobs, where nobody sits
        at a terminal.
      minor_changes:
      - All modules - ``proxy-url`` and impersonation (``as``, ``as-groups``, ``as-uid``,
        ``as-user-extra``) in a kubeconfig are kept, and ``kubeconfig`` may name several
        files with colons between them, as for ``kubernetes.core``.
      - All modules - a ``tokenFile`` is read again before its token ends, and a program
        that fetches credentials (``exec``) is asked again when the API server refuses
        them, so that long runs go on.
      - All modules - exec, port-forwards and SQL work behind SOCKS proxies (with
        PySocks) and proxies that speak TLS.
      - All modules - tokens, passwords and login programs of a kubeconfig count only
        for a server that is reached by TLS, as for ``kubectl``. A token in ``api_key``
        is sent to any server.
      - An error no longer brings lines of the collection's own source. The new callback
        ``kaiwudb.kubernetes.plain`` says it once, without Ansible's JSON.
      - Options take every form of a value that has one meaning, such as blanks and
        line ends around names, ``5m`` for seconds, and lists as JSON or with blanks
        behind commas.
      - account - with ``kaiwudb_account_lasting=true`` one kubeconfig serves all
        clusters of the inventory, with a context for each Kubernetes cluster and
        tokens that last; it can be stored as it is, such as in AWX. ``kaiwudb_account_state=renewed``
        replaces tokens that are older than ``kaiwudb_account_renew_after``.
      - backup, restore - functions, procedures, triggers, audits, streams and schedules
        are in a backup, and come back after the rows. What cannot be made is named
        in the result; a backup of release 1.0 says that it has none of them.
      - backups - Aliyun OSS, Tencent COS, Huawei OBS, Backblaze B2 and buckets with
        object lock take them, too; ``kaiwudb_s3_addressing_style`` serves stores
        that are not known by their name.
      - backups - ``kaiwudb.kubernetes.backups`` prints a table of them, and ``restore``
        takes any name of it, whole or as far as no other one begins so.
      - backups - the place of a single backup, as results print it, may be given
        as the location; ``restore`` then takes this one.
      - backups - the table, and the result ``only``, name the databases or tables
        of a backup that has not everything.
      - examples/awx - the way from nothing to a backup every night, with job templates
        for rollout, drift, backups, restore, report and support bundle, with schedules,
        with keys of a bucket as a credential of AWX, and with new tokens for the
        account of the jobs.
      - gates - ``place_kept`` refuses a restart, an upgrade and other options, in
        check mode too, when a pod could not come back to its Kubernetes node, which
        is cordoned, tainted or too small for what is asked.
      - kaiwudb_backup - a backup reads and keeps only what has changed since the
        one before, and is whole all the same. Older releases of the collection refuse
        such backups; older backups restore as before.
      - kaiwudb_cluster - New return values ``sql_shell`` and ``inventory``.
      - kaiwudb_live_page - the same page from a play of your own.
      - kaiwudb_restore - ``databases`` may be a text such as ``shop=shop_old``, as
        people answer a survey.
      - kaiwudb_sql - a script of 100,000 statements is read in seconds, and a literal
        takes no more memory than it has characters. Scripts of more than 134 MB are
        refused.
      - kaiwudb_sql - procedures and triggers with ``BEGIN`` and ``END`` are one statement,
        and ``DELIMITER`` lines are understood, as the database's own command line
        does it.
      - kaiwudb_support_bundle - options ``inventory`` and ``inventory_host`` for
        the commands that the report shows.
      - kaiwudb_support_bundle - the report shows an operation under way with its
        steps, as the page of clusters does.
      - kaiwudb_ui_seconds, kaiwudb_account_hours - take durations such as ``10m``
        and ``2d``.
      - kaiwudb_users, kaiwudb_databases - a name alone stands for an entry that says
        nothing else.
      - kaiwudb_zones, kaiwudb_zone - ``gc_ttlseconds`` takes durations such as ``25h``,
        the sizes of ranges take quantities such as ``512Mi``, and ``constraints``
        a text.
      - messages, documentation - shorter sentences that say what is wrong, then what
        to do. Reason codes, options and return values are as before.
      - playbook drift - Its task is called a comparison, and no longer tells that
        it changed something. ``--diff`` shows every field whole.
      - playbook report - the file is the page of playbook ``ui``, frozen; in English
        and Chinese, with the command for whatever needs attention.
      - playbook rollout - Looks at all clusters before the first wave, and stops
        where one is dead or broken; ``kaiwudb_max_fail_percentage`` goes on without
        it.
      - playbook sql - Rows are a table; ``NULL`` is told from an empty text.
      - playbook status - Several clusters have a line each, those with problems first.
        ``-e kaiwudb_details=true`` shows all of them in full. A cluster that cannot
        be reached is a line with its reason.
      - playbooks - After the work they say what is next, such as the value given
        by ``-e`` that the inventory has otherwise, or how to connect to a new cluster.
      - playbooks - What they print for a person is plain text that can be copied,
        no longer JSON, also in AWX. Programs find the same data in the results.
      - playbooks - a file in ``group_vars`` or ``host_vars`` that has variables of
        the collection and is read for nobody, because of its place or name, brings
        a warning.
      - playbooks - a variable with a mistake in its prefix, such as ``kaiwdb_replicas``
        or ``kaiwudb-replicas``, brings a warning.
      - playbooks - an inventory file that does not exist, or that is not saved as
        UTF-8, is named where no host could be read.
      - recover_table - where a table cannot be read as of the moment that was typed,
        the message says from when to when it was there, in the same time zone.
      - releases - what was written against 1.0.0 goes on working, and what it stored
        opens whole, without a restart of any pod; ``make test`` proves both from
        now on.
      - report, support_bundle - ``kaiwudb_report_dest`` and ``kaiwudb_support_bundle_dest``
        may be in a bucket, such as ``s3://backups/reports``, for jobs whose files
        go with them.
      - restore - ``kaiwudb_restore_accept_differences`` takes a table as it is that
        is not as the backup has it. Without it such a table waits under another name,
        and costs the others neither foreign keys nor views.
      - restore - if the latest backup has only some databases, a warning names the
        latest one that has all. If a database is not in the backup, the message names
        one that has it. If there are no backups of the cluster, it names the clusters
        that have some.
      - restore - one that was ended is gone on with by the next run. Tables get their
        names when they are whole, so no application meets one that is half full.
      - runs - what a step waits for and what comes after it is noted in the cluster's
        Lease, for whoever looks on.
      - scale - who scales in without ``kaiwudb_confirm`` is warned; from 2.0.0 on
        that is refused, with ``kaiwudb_strict`` already now.
      - stored formats - the journal and the marks of stores have a number. One that
        a later release wrote is refused with the way to update.
      - ui - a NodePort is shown with the address of a Kubernetes node, and once it
        answers there.
      - ui - where another program has port 8080, a free port is taken; a line says
        which as soon as it is open.
      - upgrade - the setting that the way from 3.0 or 3.1 to 3.2 needs is a step
        of the run; before, a person had to make it and come back.
      - volumes - ``deploy`` makes a PersistentVolume again that somebody deleted,
        round the store that lies on the disk; no pod is restarted for it.
      release_summary: 'Updates without surprises: what was written against 1.0.0,
        and what it left in clusters, goes on working. The porting guide says what
        changes for whom.'
      security_fixes:
      - kaiwudb_env - values that may be secrets are neither in the cluster's journal
        nor in what ``-vvv`` shows of a task.
    fragments:
    - 1.1.0.yml
    - awx-to-the-end.yml
    - backup-claims.yml
    - backup-programs.yml
    - backups-at-once.yml
    - batches.yml
    - connections-like-kubectl.yml
    - crowded-clusters.yml
    - default-class.yml
    - disk-sizes.yml
    - dry-runs.yml
    - first-run.yml
    - forgotten-options.yml
    - fstab-of-other-editors.yml
    - hourly_backups.yml
    - interrupted-rollouts.yml
    - inventories-of-windows.yml
    - limits-of-pods.yml
    - live-page.yml
    - lost-stores.yml
    - mistyped-prefix.yml
    - mistyped-targets.yml
    - nearly-full-disks.yml
    - other-peoples-kubernetes.yml
    - plain-words.yml
    - plain_messages.yml
    - quotas-of-objects.yml
    - released.yml
    - report-page.yml
    - restore-where-to-look.yml
    - restored.yml
    - restores-of-any-table.yml
    - room-for-all.yml
    - schedule.yml
    - screens.yml
    - sql-result-file.yml
    - sql-scripts.yml
    - stores.yml
    - text-files.yml
    - text-where-it-lands.yml
    - typed-values.yml
    - upgrade_path.yml
    - values-as-meant.yml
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
      - A cluster with a single copy of its data - a restart or a drain is refused
        (``claims_kept``) if the pod could start on another Kubernetes node, where
        its volume is empty. Storage classes that provide host directories without
        node affinity do that, such as the default one of kind.
      - All modules - a query whose output was lost on its way from the pod is sent
        again. The run failed with ``1 results of 1 statements``.
      - All modules - a run that fails also shows the warnings of its plan. The next
        run may not have them, because the cluster exists by then.
      - Gates - They see schema changes of time series, ``num_replicas`` of a single
        partition or index, and all ranges if ``sql.auto_limit.quantity`` is set.
        They wait until a node that has just started has reported its disk.
      - SQL sessions - if the connection is lost right after the login, its port-forward
        is closed at once, and no longer stays open until the module ends.
      - The progress of a wait for replicas (``N of M under-replicated ranges left``)
        counted each unavailable range twice.
      - Time series - Tables ``WITH HASH(1)`` to ``WITH HASH(19)``, and all tables
        that were created after them, had a single copy, so that one lost disk lost
        them. New clusters copy them, and the next ``deploy`` corrects existing clusters
        without a restart (step ``spread``).
      - all playbooks - advice about a node that is down names what works in its state,
        namely to remove a taint, to uncordon, or to replace the node.
      - all playbooks - an operation that is refused before it did anything leaves
        no note behind. The next ``deploy`` asked to complete such a replacement,
        and removed a node after such a scale in.
      - all playbooks - when a machine fails while a run waits for its pod, the run
        names the machine after about a minute. It said "is stopping" for ten minutes.
      - all playbooks - when more than half of the nodes are down or lost, ``status``
        and every run say so, and how to go on. ``deploy`` ends within seconds where
        the data cannot come back. It waited for ten minutes.
      - backup - ``deploy`` and ``status`` say what keeps a scheduled backup from
        beginning, such as a quota. It looked as if there were none yet.
      - backup - each part of a time series is compared with the number of rows that
        the database counts. If the database does not send all of them, the result
        says so.
      - backup - pods of scheduled backups have placement, priority, labels, annotations,
        limits and security context of the database's pods. They ran where the database
        may not run, and a LimitRange could refuse them.
      - backup - the backup of a time series table contains its tag indexes, hash
        points and partitions, and ``ENCODE 'bit-packing'`` can be restored.
      - backup - the proxy of a service mesh no longer holds up all later backups,
        and the first backup of a schedule no longer runs beside the next one.
      - backup, restore - a device of a time series has one value for each of its
        tags, also if they have changed since an earlier backup. Devices without values
        come back.
      - backup, restore - they work on clusters whose default isolation is READ COMMITTED.
      - backup, restore - with the cluster setting ``sql.auto_limit.quantity`` a backup
        had only so many rows of each table, and was called complete. Now it has all.
      - backups, verify_backup, restore - if several clusters with the same name share
        a location, each uses its own backups. A new cluster without any uses those
        of the lost one.
      - databases - a changed ``retentions`` also reaches the tables that have the
        database's old value. Before, the database went on deleting their values by
        the old one.
      - databases - a shorter ``retentions`` deletes values, and now needs ``kaiwudb_confirm``
        (``confirm`` in ``kaiwudb_db``). Every plan says in words which values are
        kept, so that ``12m`` is not taken for months.
      - deploy - a mistyped ``kaiwudb_storage_class`` is refused, and an unknown one
        gives a warning. The data of a new cluster went to the Kubernetes nodes' own
        disks without a word.
      - deploy - where a NetworkPolicy closes outgoing connections, the message names
        the ports that the database needs.
      - drain - two database pods that are not ready no longer keep their Kubernetes
        nodes from being drained.
      - grants, users, zones and settings - a name that exists nowhere is refused
        before anything is changed, also with ``--check``. If the database refuses
        a change, the failure names that change.
      - kaiwudb_backup_schedule - a sidecar that never ends holds up hourly backups
        for six hours at most. It was a day.
      - kaiwudb_cluster - a change of ``security`` on volumes of a storage class for
        tests (``kubernetes.io/host-path``) could start all pods without their data,
        on other Kubernetes nodes. It is refused now.
      - kaiwudb_cluster - a continued run that a gate refuses before it did anything
        reports ``changed=false``.
      - kaiwudb_cluster - a node that was emptied with playbook ``decommission`` stays
        decommissioned. A later run that gave ``replicas`` and was allowed to scale
        in, such as playbook ``scale``, made it active again, because the journal
        did not name its pod.
      - kaiwudb_cluster - after an offline upgrade, or a restart of a cluster with
        ``single_replica``, was rolled back, the message names the image that the
        pods run again. It named the option ``security``, which had not changed.
      - kaiwudb_cluster - if a new pod starts with the data of a decommissioned node,
        the failure (``store_retired``) has ``resumable=false``, like the refusals
        with this reason.
      - kaiwudb_cluster - if somebody removed the pod of a scale in by hand, the run
        now also asks the ranges whether the node is empty, before it archives or
        erases the volume.
      - kaiwudb_cluster - on Kubernetes nodes with 4 cores and 8 GB, the plan of a
        new cluster says why its pods request no CPU and memory. It gave no reason.
      - kaiwudb_cluster_info - ``healthy_for`` no longer crashes on a cluster that
        still lists several dead database nodes without a pod.
      - kaiwudb_extra_args - a text with several arguments and only blanks between
        them is refused. The database got it as one argument.
      - kaiwudb_host_storage - the documentation names Python 3.10, which the module
        has always needed on the node. It said 3.8.
      - kaiwudb_live_page - if no node answers queries about slow statements, the
        page keeps showing why.
      - kaiwudb_live_page - the message about a ``port`` above 65535 names the upper
        limit.
      - kaiwudb_port_forward - ``address`` can be an IPv6 address.
      - kaiwudb_restore - if one of several ``tables`` already existed and another
        was to go into a missing database, the module crashed with a KeyError instead
        of refusing the restore.
      - kaiwudb_restore - running streams with ``process_history`` were left out.
      - kaiwudb_sql - if a statement has a typing error, the failure no longer repeats
        it, because a password in it could not be told from other words.
      - live page - a dropped table was listed as whole, a list that could not be
        read was called empty, and backups of an earlier cluster were denied.
      - live page - errors now include failed writes of time series.
      - live page, report - warnings of Kubernetes about operations of this collection
        that ended well are left out.
      - monitoring - alerts and the dashboard tell clusters of the same name in several
        Kubernetes clusters apart, by the label ``cluster``.
      - paused clusters - the advice is now playbook ``pause`` with ``-e kaiwudb_pause=false``.
        ``kaiwudb_paused=false`` in an inventory ended every later pause.
      - playbooks - ``ansible_become`` for all hosts of an inventory no longer makes
        them ask for a password, or read the kubeconfig of root.
      - playbooks - an inventory that cannot be read is named with file, line and
        character. The message was that no host is a KaiwuDB cluster.
      - remove - a Kubernetes node that does not exist any more does not keep ``kaiwudb_volumes=archive``
        from ending.
      - remove - a backup or restore by hand holds it up also while it reads time
        series. A container that goes on after a scheduled backup does not.
      - remove - the namespace stays as long as local volumes with data, because erasing
        them later needs it.
      - remove - the plan and a warning name the data that a storage class erases
        with ``kaiwudb_volumes=delete``.
      - replace_node - on the same machine, old data in the way is found before the
        node gives anything up.
      - replace_node - with a storage class, ``kaiwudb_volumes=retain`` (the default)
        keeps the old volume. The storage class erased it.
      - report, support_bundle, drift and adopt - they write into the current directory
        also where the environment has no ``PWD``.
      - restart - an interrupted restart, run again, continues. It restarted all nodes
        from the beginning.
      - restore - a setting, zone, index, comment or privilege that the database refuses
        is listed in ``left_out`` with the reason, and no longer ends the restore.
      - restore - partitioned relational tables can be restored if a column or partition
        has capitals in its name.
      - restore - time series tables of KWDB 3.0 and 3.1 can be restored on 3.2, and
        the reverse. Columns whose names have become reserved words, such as ``fill``
        and ``comment``, are quoted.
      - scheduled backups - a very long error message with many Chinese characters
        did not fit into the pod's termination message, so its reason was lost.
      - sql - without a query the message names ``kaiwudb_query`` and ``kaiwudb_sql_file``.
      - status - It says that the plan could not be made, where it said that nothing
        differs.
      - status - a pod that cannot mount its volume says so, also after the loss of
        a majority. It was only "not ready".
      - status - a pod that does not start has the cause in a few words, and the image
        that cannot be pulled instead of the one before. A pod that a taint ends names
        the taint.
      - status - the address for clients outside Kubernetes keeps a host name that
        contains the word ``require``.
      - status - without an answer of the database, it also says how to bring pods
        back whose Kubernetes nodes keep them from running.
      - upgrade - a held canary says how to continue and how to undo it. It advised
        to write the new image into the inventory.
      - upgrade - where tables hold time series, going back is refused from 3.2.1
        to earlier releases, from 3.2 to 3.1, and from 3.1 to 3.0, also for ``kaiwudb_on_failure=rollback``.
        The older releases cannot read what the newer ones have written. The plan
        of such an upgrade says that there is no way back.
      - users - a password of ``app`` that somebody writes into the Secret ``NAME-app``
        is set in the database. Before, only the addresses in the Secret changed,
        and the old password stayed valid. If you changed it so with an earlier release,
        change it once more.
      - volumes - if the account lacks the right to read PersistentVolumes while a
        run waits for their deletion, the message asks for a ClusterRole, no longer
        for a Role.
      minor_changes:
      - Argo CD - new objects tell it to keep them. Up to 2.14 it took a cluster that
        is called like an application for a part of it.
      - Monitoring - New alerts ``KaiwuDBRangesDoNotMove`` and ``KaiwuDBNodeRestarts``.
      - Ranges that cannot be copied - ``status``, the live page, gates and stalled
        runs name them with their tables, the cause, and the command that corrects
        it. The new gate ``ranges_can_move`` refuses to empty or replace a node whose
        data could not move.
      - Roles and playbooks - a run over many clusters needs less processor time,
        because variables that are not set cost nothing.
      - backup - ``kaiwudb_backup_resources`` sets requests and limits of scheduled
        backups, ``kaiwudb_backup_env`` their environment variables.
      - backup - ``kaiwudb_s3_encryption``, ``kaiwudb_s3_kms_key`` and ``kaiwudb_s3_storage_class``
        set the headers that a bucket demands.
      - backup - ``kaiwudb_s3_session_token`` is for short-lived keys of a role; ``AWS_SESSION_TOKEN``
        works as well.
      - backup - backups of time series store only what is new, and values that arrived
        late, were replaced or deleted. They read several times as fast. The first
        backup after an update reads all time series once; older releases of the collection
        refuse such backups.
      - backup - it reads the statements of tables, views and sequences only if one
        of them has changed since the last backup.
      - backup - with ``kaiwudb_backup_account_annotations`` the pods of scheduled
        backups use a role of the cloud instead of keys.
      - backups - on KWDB 3.0 and 3.1 a backup of time series waits up to 10 minutes
        while ranges move between nodes, and warns if ranges moved while it read.
      - certificates - ``deploy`` creates a new CA when a fifth of the old one's life
        is left, and drops an expired one.
      - certificates - certificates of a new CA come into force by themselves, when
        the old ones would be renewed and at least a week after all pods trust both
        CAs. That needed playbook ``finalize``, and without it the old ones expired.
        ``status`` names the date.
      - deploy - pods delete old log files of the time series engine, which it never
        deletes itself. Existing pods begin with it at their next restart.
      - examples/argocd-flux - Argo CD or Flux start a Job for each change of the
        inventory in Git. It runs ``deploy``, and a failed run turns the application
        red.
      - kaiwudb_cluster - ``outside`` opens SQL to clients outside Kubernetes, by
        a NodePort or a load balancer, without the HTTP port. ``outside_hosts`` adds
        their names for the cluster to its certificates, without a restart.
      - kaiwudb_cluster - ``secret`` of an entry in ``users`` creates a Secret from
        which programs read how to log in as this user, also in another namespace.
      - kaiwudb_cluster - ``single_replica`` creates clusters that keep one copy of
        everything (``start-single-replica``). All their pods restart together, and
        steps that need copies are refused. Playbook ``adopt`` takes over existing
        ones.
      - kaiwudb_cluster - ``state=stopped`` and ``state=started`` do the same.
      - kaiwudb_cluster - ``storage_limit`` lets volumes of a storage class grow by
        themselves, when more than 75 % of one is used. A node that has stopped because
        its volume is full starts again in the same run.
      - kaiwudb_cluster - ``streams`` declares streams, which keep a summary of a
        time series in another table.
      - kaiwudb_cluster - a plan warns if clients can reach the database's HTTP port,
        and says what is at risk.
      - kaiwudb_cluster - with ``locality=node``, the default of new clusters on Kubernetes
        nodes with zones, each database node is also a region of its own, as ``CONFIGURE
        ZONE USING REBALANCE`` needs it. Existing clusters stay as they are.
      - live page - how full each disk is and when it will be full, newest values,
        rows a second and real sizes of time series, and why statements fail.
      - options that are lists or dictionaries also take YAML in a text, as surveys
        of AWX give it.
      - playbook pause - ``-e kaiwudb_paused=false`` ends the pause, like ``-e kaiwudb_pause=false``.
        The inventory's ``kaiwudb_paused`` is still ignored.
      - playbooks - a failure of the collection is printed as one sentence, without
        the result as JSON. ``-v`` shows all of it. After a run over several clusters
        the causes stand below the table.
      - pods - where the root file system is read-only, the database gets a ``/tmp``
        for joins of time series with many relational rows, and the kubelet no longer
        changes the owner of every file at each start. Existing clusters get both
        with the next change of options or playbook ``restart``.
      - prepare_nodes - ``kaiwudb_local_max_map_count`` raises ``vm.max_map_count``
        of Kubernetes nodes. ``status`` says when a database comes near that limit.
      - remove - is refused while a backup of the cluster is running (gate ``jobs_running``).
      - remove - the output says how many volumes were deleted, and by which value
        of ``kaiwudb_volumes``.
      - replace_node - a database node whose Kubernetes node has a new taint, or too
        little room, is only given up with ``kaiwudb_lost=true``, as with a cordoned
        one. Its data is intact.
      - size - the new playbook proposes nodes, disks, cores and memory for devices
        that write measurements.
      - status - It says why a pod does not start, how often it was restarted and
        how it ended last.
      - status - with ``kaiwudb_alert`` it fails if a cluster has a problem, for example
        if devices have fallen silent; ``kaiwudb_max_silence`` sets limits for tables.
      - status, kaiwudb_cluster_info - for each table of time series its newest value,
        rows a second, rows, size on the disks and retention; and the statements that
        failed, with writes of time series among them.
      - status, kaiwudb_cluster_info - how full the disks are, what time series add
        each day, and when a disk is full or retention ends the growth.
      - status, the table of all clusters, the live page, ``rollout`` and its soak
        judge the health of a cluster alike.
      - stop, start - new playbooks. ``stop`` ends all pods of a cluster and keeps
        volumes, certificates and addresses; ``start`` brings it back with the same
        data.
      - upgrade - if ``ts.compress.stage`` was set to ``2`` before 3.2, the plan says
        that the same compression is ``3`` afterwards.
      - upgrade - with ``kaiwudb_upgrade_offline=true`` all nodes stop before the
        new image starts.
      - upgrades and restarts - ``kaiwudb_restart_together=zone`` restarts all pods
        of a zone at the same time, so an upgrade of 30 nodes in 3 zones takes about
        as long as one of 3 nodes. Every range keeps a majority of its replicas; where
        ranges do not allow it, fewer pods restart together, and the plan says why.
      release_summary: 'Time series are as safe as everything else, and data from
        devices has a page of its own. Trouble is explained where people look: ``docs/en/in-trouble.md``.'
    fragments:
    - 1.2.0.yml
    - argocd-flux.yml
    - backup-errors.yml
    - backups-of-time-series.yml
    - company-buckets.yml
    - decommissioned-node-stays-out.yml
    - figures.yml
    - full-restart-rollback-message.yml
    - gates_by_the_run.yml
    - host-storage-python.yml
    - in-trouble.yml
    - lost_answers.yml
    - masked-statements.yml
    - missing-cluster-role.yml
    - moving-ranges.yml
    - names-and-passwords.yml
    - namesakes.yml
    - outside.yml
    - pods.yml
    - range-countdown.yml
    - ranges-that-do-not-move.yml
    - read_variables.yml
    - removal-volumes.yml
    - remove_during_backup.yml
    - requests-on-advised-nodes.yml
    - restart-together.yml
    - retentions.yml
    - retired-store-not-resumable.yml
    - series-schema.yml
    - short_causes.yml
    - single-node-volume.yml
    - single-replica.yml
    - sleep.yml
    - soak-with-dead-nodes.yml
    - sql-session-setup.yml
    - status-details.yml
    - storage-limit.yml
    - typed-structures.yml
    - warnings-of-failed-runs.yml
    - way-back.yml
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
      - kaiwudb_cluster - scheduled backups no longer need ``six`` or ``typing_extensions``
        if the installed libraries do without them.
      - kaiwudb_cluster - streams run on all nodes again after a restart, upgrade,
        scale out, scale in, replacement or maintenance, and catch up.
      - stop - this playbook, offline upgrades and every other stop of all pods keep
        acknowledged rows also if the write-ahead log is turned off.
      - upgrade - if the old pods crash in the middle of an upgrade, ``status`` says
        so, and ``upgrade`` completes it.
      - upgrade - the cluster version ``3.2-2`` counts as later than ``20.1-3``.
      - upgrade - with time series, a rolling upgrade and the way back are refused
        unless the pair of releases is proven to handle them. From 3.2.1 to 3.2.2,
        the first made the old nodes crash, and the second lost acknowledged rows.
        For an unknown pair, waive ``rolling_proven`` or ``series_readable``.
      minor_changes:
      - all modules - they no longer write their arguments to the system log.
      - kaiwudb_cluster - new clusters send no reports to the database's vendor. ``docs/en/day-to-day.md``
        says how to turn them off in existing clusters.
      - status - it reports streams that have stopped or miss a node, also in its
        alert and as ``streams`` of ``kaiwudb_cluster_info``. ``start`` starts them
        again.
      release_summary: 'An upgrade does only what is proven for its two releases.
        Clusters with time series need ``kaiwudb_upgrade_offline=true``: read ``docs/en/upgrade.md``
        first.'
    fragments:
    - 1.3.0.yml
    - newest-libraries.yml
    - proven-pairs.yml
    release_date: '2026-12-26'
