---
bugfixes:
  - upgrade - with time series, a rolling upgrade and the way back are refused unless the pair of releases is proven to handle them. From 3.2.1 to 3.2.2, the
    first made the old nodes crash, and the second lost acknowledged rows. For an unknown pair, waive ``rolling_proven`` or ``series_readable``.
  - upgrade - if the old pods crash in the middle of an upgrade, ``status`` says so, and ``upgrade`` completes it.
  - upgrade - the cluster version ``3.2-2`` counts as later than ``20.1-3``.
  - stop - this playbook, offline upgrades and every other stop of all pods keep acknowledged rows also if the write-ahead log is turned off.
  - kaiwudb_cluster - streams run on all nodes again after a restart, upgrade, scale out, scale in, replacement or maintenance, and catch up.
minor_changes:
  - status - it reports streams that have stopped or miss a node, also in its alert and as ``streams`` of ``kaiwudb_cluster_info``. ``start`` starts them again.
  - kaiwudb_cluster - new clusters send no reports to the database's vendor. ``docs/en/day-to-day.md`` says how to turn them off in existing clusters.
