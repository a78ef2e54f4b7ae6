bugfixes:
  - kaiwudb_cluster_info - ``healthy_for`` no longer crashes on a cluster that still lists several dead database nodes without a pod.
  - kaiwudb_live_page - the message about a ``port`` above 65535 names the upper limit.
