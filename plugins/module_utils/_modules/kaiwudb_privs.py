# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Module `kaiwudb_privs` grants and revokes privileges of users and roles in a database."""

from __future__ import annotations

from .._sql.objects import grants
from .._sql.objects.declared import DeclaredObjects
from .sql_objects import STATE, build_sql_object_module

MODULE = build_sql_object_module(
    {
        "roles": {"type": "list", "elements": "str", "required": True},
        "database": {"type": "str", "required": True},
        "privs": {"type": "list", "elements": "str", "required": True},
        "type": {"type": "str", "choices": ["both", "database", "table"], "default": "both"},
        "objs": {"type": "list", "elements": "str"},
        "state": STATE,
        "exclusive": {"type": "bool", "default": False},
    },
    lambda given: DeclaredObjects(grants=(grants.parse_grant(given),)),
)
