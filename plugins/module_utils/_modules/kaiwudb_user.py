# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Module `kaiwudb_user` creates, changes or drops a user or role."""

from __future__ import annotations

from .._sql.objects import users
from .._sql.objects.declared import DeclaredObjects
from .sql_objects import STATE, build_sql_object_module

MODULE = build_sql_object_module(
    {
        "user": {"type": "str", "required": True},
        "state": STATE,
        "role": {"type": "bool", "default": False},
        "password": {"type": "str", "no_log": True},
        "role_attr_flags": {"type": "list", "elements": "str"},
        "expires": {"type": "str"},
        "member_of": {"type": "list", "elements": "str"},
        "exclusive": {"type": "bool", "default": False},
    },
    lambda given: DeclaredObjects(users=(users.parse_user(given, name_option="user"),)),
)
