minor_changes:
  - If the claim of a storage class is deleted while its pod runs, ``deploy`` binds the volume to a new claim without a restart.
    Without the rights for that, it prints the commands for an administrator.
  - Local volumes and claims record the release that runs on them. The first ``deploy`` adds that to existing clusters, without a restart.
  - If the namespace and the PersistentVolumes are gone, ``deploy`` uses the local directories again when ``confirm`` is the cluster's id.
  - Runs that archive a local directory print where its data is.
bugfixes:
  - A run no longer recreates a crashing pod of a paused cluster.
  - With time series, a scale out waits for a pod that is down before it adds a node, instead of afterwards. ``kaiwudb_waive=replicas_equal`` adds it at once.
  - If the pods serve another database than the recorded one, ``backup``, ``restore`` and ``migrate`` warn.
  - A run no longer accepts an empty database that has taken the place of the recorded one. It fails with the reason ``cluster_id``,
    and so does the alert of ``status``. To accept the new database, give its id as ``confirm``.
  - The alert of ``status`` fails for a deleted claim, while its pod still has the data.
  - The alert of ``status`` fails for a node that keeps crashing, also if it is ready at that moment.
  - Nodes that are still opening their stores are no longer reported as running without their data.
  - A run fails if a node that it has started crashes before its last check, although its pod was ready.
  - After the StatefulSet was deleted, ``deploy`` keeps the cluster's options, and refuses a release that would damage its time series.
