# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Schema migrations: a folder of SQL files, each of which a database gets once.

1. `files` reads the folder, and `placeholders` fills in their values.
2. `history` reads the records of the database. `flyway` adds those of Flyway's table, and `first_run` a baseline.
3. `plan` compares files and records. `existing_tables` tells what a file may destroy, and `namespaces` whether it may
   have left something after a rollback.
4. `history` inserts a file's record, runs its statements, and completes the record. The record's primary key lets only
   one run have the file, and a record that is not complete stops all later runs.

`run` does these steps.
"""
