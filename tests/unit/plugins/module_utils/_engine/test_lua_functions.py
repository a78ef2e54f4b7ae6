# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Lua functions that KWDB 3.2.2 refuses or cannot run."""

import json

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._engine.lua_functions import list_restricted_functions


@pytest.mark.parametrize(
    ("code", "is_named"),
    [
        ("return math.floor(a)", True),
        ("return a * math.pi", True),
        ("return a:upper()", True),
        ("return tonumber '1'", True),
        ("return a * f(a - 1)", True),
        ("if (a > 1) and not (a > 2) then return (a + 1) * (a - 1) end return 'x' .. a", False),
        ("-- math.floor(a)\nreturn 'f(a)' --[[ g(a)\n ]]", False),
    ],
)
def test_function_is_named_only_if_it_makes_a_call_or_uses_a_library(code, is_named):
    about = json.dumps({"functionBody": f"function f(a)\n{code}\nend"})
    assert list_restricted_functions([{"name": "f", "about": about}]) == ["f"] * is_named
