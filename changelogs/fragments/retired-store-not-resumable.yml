bugfixes:
  - kaiwudb_cluster - if a new pod starts with the data of a decommissioned node, the failure (``store_retired``) has ``resumable=false``, like the
    refusals with this reason.
