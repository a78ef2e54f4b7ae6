bugfixes:
  - kaiwudb_cluster - a node that was emptied with playbook ``decommission`` stays decommissioned. A later run that gave ``replicas`` and was allowed to
    scale in, such as playbook ``scale``, made it active again, because the journal did not name its pod.
