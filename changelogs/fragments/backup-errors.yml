---
bugfixes:
  - kaiwudb_restore - if one of several ``tables`` already existed and another was to go into a missing database, the module crashed with a KeyError instead of
    refusing the restore.
  - scheduled backups - a very long error message with many Chinese characters did not fit into the pod's termination message, so its reason was lost.
