# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Module `kaiwudb_setting` sets or resets a cluster setting."""

from __future__ import annotations

import typing as t

from .._common.errors import InputError
from .._sql.objects import settings
from .._sql.objects.declared import DeclaredObjects
from .sql_objects import build_sql_object_module


def _parse_setting_options(given: dict[str, t.Any]) -> DeclaredObjects:
    if given["value"] is None and not given["reset"]:
        raise InputError("value", "must be given; to go back to the default use reset=true")
    return DeclaredObjects(settings=(settings.parse_setting(given["setting"], given["value"]),))


MODULE = build_sql_object_module(
    {
        "setting": {"type": "str", "required": True},
        "value": {"type": "str"},
        "reset": {"type": "bool", "default": False},
    },
    _parse_setting_options,
    mutually_exclusive=[("value", "reset")],
)
