# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The names of options in messages."""

import ast
import json
from pathlib import Path

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common import wording
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.errors import InputError


def test_message_contains_the_variable_that_sets_the_option(monkeypatch):
    assert wording.user_option_name("replicas") == "replicas"
    monkeypatch.setenv(wording.OPTION_VARIABLES, json.dumps({"paused": "kaiwudb_pause", "users": "kaiwudb_users"}))
    names = {"paused": "kaiwudb_pause", "users[0].name": "kaiwudb_users[0].name", "cpu": "cpu", "": ""}
    assert {name: wording.user_option_name(name) for name in names} == names
    error = InputError("paused", "must be true or false")
    assert error.msg == "kaiwudb_pause: must be true or false" and error.facts["option"] == "paused"


@pytest.mark.exhaustive
def test_user_option_name_is_never_called_at_import_time():
    """A constant would keep the option's name instead of the user's variable."""
    for path in Path(wording.__file__).parents[1].rglob("*.py"):
        tree = ast.parse(path.read_text(encoding="utf-8"))
        functions = (node for node in ast.walk(tree) if isinstance(node, (ast.FunctionDef, ast.Lambda)))
        within = {id(node) for function in functions for node in ast.walk(function)}
        outside = {node.id for node in ast.walk(tree) if isinstance(node, ast.Name) and id(node) not in within}
        assert wording.user_option_name.__name__ not in outside, path
