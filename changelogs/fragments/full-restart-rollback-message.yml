bugfixes:
  - kaiwudb_cluster - after an offline upgrade, or a restart of a cluster with ``single_replica``, was rolled back, the message names the image that the
    pods run again. It named the option ``security``, which had not changed.
