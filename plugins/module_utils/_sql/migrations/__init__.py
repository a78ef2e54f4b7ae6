# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Schema migrations: a folder of SQL files, each of which a database gets once.

1. `files` reads the folder.
2. `plan` compares it with the records in the database.
3. `history` inserts a file's record, runs its statements, and completes the record. The record's primary key lets only
   one run have the file, and a record that is not complete stops all later runs.

`run` does these steps.
"""
