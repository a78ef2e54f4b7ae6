minor_changes:
  - kaiwudb_cluster_info - returns ``findings``, the problems and hints of a cluster with their severity, facts and remedies.
  - The report and the live page show damaged stores and a shortage of memory maps, and advise the same commands as ``status``.
  - Runs warn and the alert fails if a crash may have lost the last writes in all replicas.
    Retention keeps the backups that may have these rows until you accept the values.
bugfixes:
  - A crash during or right after a restore, rebuild or rollback could lose loaded rows of time series, although the run succeeded.
    These runs now wait for a checkpoint, which takes up to a minute, and load the missing rows after a crash. A rebuild ends with a check of the replicas.
  - While a new CA was not yet in use, the report and the live page advised ``finalize``, which locks out clients that lack the new
    ``ca.crt``. They now show the day from which it is used, and name this condition in both phases.
