# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Module `kaiwudb_stream` creates, changes or drops a stream."""

from __future__ import annotations

from .._sql.objects import streams
from .._sql.objects.declared import DeclaredObjects
from .sql_objects import STATE, build_sql_object_module

MODULE = build_sql_object_module(
    {
        "stream": {"type": "str", "required": True},
        "state": STATE,
        "table": {"type": "str"},
        "query": {"type": "str"},
        "options": {"type": "dict"},
    },
    lambda given: DeclaredObjects(streams=(streams.parse_stream(given, name_option="stream"),)),
    required_if=[("state", "present", ("table", "query"))],
)
