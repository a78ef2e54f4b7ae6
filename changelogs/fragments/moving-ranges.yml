minor_changes:
  - backups - on KWDB 3.0 and 3.1 a backup of time series waits up to 10 minutes while ranges move between nodes, and warns if ranges moved while it read.
  - playbook pause - ``-e kaiwudb_paused=false`` ends the pause, like ``-e kaiwudb_pause=false``. The inventory's ``kaiwudb_paused`` is still ignored.
bugfixes:
  - kaiwudb_port_forward - ``address`` can be an IPv6 address.
