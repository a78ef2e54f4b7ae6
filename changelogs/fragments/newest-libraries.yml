---
bugfixes:
  - all modules - with ansible-core 2.22, SQL arguments, user names and the words of a kubeconfig are no longer blanked out in all later output.
  - kaiwudb_cluster - scheduled backups no longer need ``six`` or ``typing_extensions`` if the installed libraries do without them.
minor_changes:
  - all modules - they no longer write their arguments to the system log.
