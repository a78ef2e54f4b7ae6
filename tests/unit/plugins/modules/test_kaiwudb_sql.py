# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Module kaiwudb_sql: its options and its result."""

from __future__ import annotations

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._modules.kaiwudb_sql import build_statement_request
from ansible_collections.kaiwudb.kubernetes.tests.unit.failures import fails_with


def test_missing_query_is_refused_with_the_names_of_its_variables(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("KAIWUDB_OPTION_VARIABLES", '{"query": "kaiwudb_query", "src": "kaiwudb_sql_file"}')
    with fails_with("input", "kaiwudb_query") as error:
        build_statement_request({"query": None, "src": None}, check_mode=False)
    assert "kaiwudb_sql_file" in str(error.value)
