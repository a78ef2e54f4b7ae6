# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - migrate - takes over what ``flyway_schema_history`` records, and begins in other existing databases at ``kaiwudb_migrations_baseline``.
  - migrate - runs baseline files, repeatable files and endings in any case, and fills in ``kaiwudb_migrations_placeholders`` and Flyway's built-in ones.
  - migrate - names its database, the files that do not run and the missing ones before the first statement, and warns of another ``kaiwudb_database``.
  - migrate - is faster with many short statements. After a kill, the record of a file tells how many of them have run at least.
bugfixes:
  - migrate - a first run that would drop or empty an existing table is refused until a baseline is given.
security_fixes:
  - migrate - a placeholder without a value no longer becomes a password. Change the passwords that 1.4.0 has set in this way.
