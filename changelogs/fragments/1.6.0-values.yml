minor_changes:
  - kaiwudb_cluster - the new option ``service_labels`` adds labels to all Services, for policies that demand them.
  - kaiwudb_cluster - a changed value that leaves an existing cluster as it is gets a warning, for example ``outside_port`` without ``outside``,
    ``cpu`` beside ``resources``, or another ``local_path`` or ``profile``.
  - kaiwudb_sql and the modules for users, databases, grants, settings, zones and streams - in check mode, a missing cluster is only a warning,
    because an earlier task may create it. The playbooks ``sql`` and ``migrate`` still fail.
  - The start script of the pods has one command on a line. Existing pods keep theirs until a changed option restarts them.
bugfixes:
  - kaiwudb_cluster - a new ``ca_certificate`` without ``ca_key`` changes nothing and gets a warning. Without the key, a run no longer returns to
    the CA that the collection had created earlier.
  - kaiwudb_cluster - a cluster whose image has a company's own version as its tag can be restarted. Runs that change it warn of the tag.
  - kaiwudb_sql - YAML changes values without quotes, such as ``012`` and ``NO``. Such a placeholder is now refused if a pending file uses it;
    only the numbers 0 to 7 need no quotes. Such a baseline is refused if it may stand for another file's version, and otherwise gets a warning.
  - kaiwudb_sql - if Flyway's history is in another schema than ``public``, pending files that name neither this schema nor a ``search_path`` are
    refused. They created their tables in ``public``.
  - kaiwudb_sql - the body of ``CREATE FUNCTION … BEGIN …; END`` stays one statement.
  - The playbook ``start`` warns of a changed ``kaiwudb_durability``, and ``state=started`` of every changed option, because they do not apply it.
  - The playbook ``recover_table`` refuses a paused cluster in check mode, too.
  - The log of a complete scheduled backup no longer says that it has 0 databases and 0 tables.
