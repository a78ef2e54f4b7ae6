# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Reads the definitions of databases, tables, programs and users, as statements that create them again.

1. `catalogue` reads the engine's own statements as of one moment.
2. `descriptors` and `table_statements` add what these omit.
3. `broken_definitions` names what no longer works.
4. Before a restore, `altered_tables` and `hidden_columns` rewrite states that only ALTER reaches.
"""
