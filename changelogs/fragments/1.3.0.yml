---
release_summary: >-
  An upgrade does only what is proven for its two releases. Clusters with time series need ``kaiwudb_upgrade_offline=true``: read ``docs/en/upgrade.md`` first.
