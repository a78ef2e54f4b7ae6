# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Module `kaiwudb_zone` sets number and places of replicas, and garbage collection, for a database, table or range."""

from __future__ import annotations

from .._sql.objects import zones
from .._sql.objects.declared import DeclaredObjects
from .sql_objects import STATE, build_sql_object_module

MODULE = build_sql_object_module(
    {
        "database": {"type": "str"},
        "table": {"type": "str"},
        "range": {"type": "str", "choices": list(zones.RANGES)},
        "num_replicas": {"type": "int"},
        "gc_ttlseconds": {"type": "int"},
        "range_min_bytes": {"type": "int"},
        "range_max_bytes": {"type": "int"},
        "constraints": {"type": "raw"},
        "state": STATE,
    },
    lambda given: DeclaredObjects(zones=(zones.parse_zone(given),)),
    mutually_exclusive=[("database", "table", "range")],
    required_one_of=[("database", "table", "range")],
)
