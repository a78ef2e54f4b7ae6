# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""SQL over the engine's command line in a pod (transport exec)."""

from types import SimpleNamespace
from unittest.mock import Mock

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._engine.errors import EngineError
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._sql.command_line_session import CommandLineSession
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._sql.session import Login
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._sql.statements import Statement

from tests.support.failures import fails_with

INSERT = Statement(1, "INSERT INTO t VALUES (1)")
OPTIONS = {"database": "bank", "user": "root", "timeout": 9, "repeatable": True}


def build_session(answer):
    """Return a session whose engine returns this output, or raises this error."""
    engine = SimpleNamespace(run_sql_in_pod=Mock(side_effect=[answer]))
    return CommandLineSession(engine, Login(database="bank"), statement_timeout=9)


def test_sql_over_exec_returns_rows_and_counts():
    for output, rows in (("a,b\n1,NULL\n", [{"a": "1", "b": None}]), ("a,b\n", [])):
        session = build_session(output)
        found = session.run(Statement(1, "SELECT 1"), None)
        assert (found.rows, found.columns) == (rows, [("a", "text"), ("b", "text")])
        session.engine.run_sql_in_pod.assert_called_with("SELECT 1", **OPTIONS)
    assert [build_session(tag).run(INSERT, None).count for tag in ("INSERT 3\n", "OK\n")] == [3, 0]


def test_sql_over_exec_checks_a_statement_in_a_read_only_transaction():
    session = build_session("a\n1\n")
    session.run_read_only(Statement(1, "SELECT 1 -- one"), None)
    session.engine.run_sql_in_pod.assert_called_with("BEGIN READ ONLY; SELECT 1 -- one\n; ROLLBACK", **OPTIONS)


@pytest.mark.parametrize(
    ("error", "reason", "may_have_run"),
    [
        (EngineError("sql", "exists", "kw-0", "sql", "42710"), "exists", False),
        (EngineError("unreachable", "cannot dial server.", "kw-0", "sql"), "connection", False),
        (EngineError("timeout", "no answer", "kw-0", "sql"), "statement_timeout", True),
        (EngineError("cut", "cut", "kw-0", "sql"), "connection", True),
    ],
)
def test_sql_over_exec_has_the_reasons_of_sql_errors(error, reason, may_have_run):
    with fails_with(reason, may_have_run=may_have_run, pod="kw-0", statement=1):
        build_session(error).run(INSERT, None)


@pytest.mark.parametrize(
    "use_session", [lambda s: s.begin(), lambda s: s.commit(), lambda s: s.rollback(), lambda s: s.run(INSERT, [1])]
)
def test_sql_over_exec_refuses_transactions_and_arguments(use_session):
    with fails_with("unsupported"):
        use_session(build_session(""))
