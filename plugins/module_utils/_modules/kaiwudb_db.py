# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Module `kaiwudb_db` creates, changes or drops a database."""

from __future__ import annotations

from .._sql.objects import databases
from .._sql.objects.declared import DeclaredObjects
from .sql_objects import STATE, build_sql_object_module

MODULE = build_sql_object_module(
    {
        "db": {"type": "str", "required": True},
        "state": STATE,
        "engine": {"type": "str", "choices": ["relational", "time_series"], "default": "relational"},
        "retentions": {"type": "str"},
        "partition_interval": {"type": "str"},
        "comment": {"type": "str"},
        "drop_tables": {"type": "bool", "default": False},
        "confirm": {"type": "str"},
    },
    lambda given: DeclaredObjects(databases=(databases.parse_database(given, name_option="db"),)),
)
