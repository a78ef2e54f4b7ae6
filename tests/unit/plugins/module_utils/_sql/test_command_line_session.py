# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""SQL over the engine's command line in a pod (transport exec)."""

from types import SimpleNamespace
from unittest.mock import Mock

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._engine.errors import EngineError
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._engine.parse import NEXT
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube.errors import ExecResult
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._sql.command_line_session import CommandLineSession
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._sql.session import Login
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._sql.statements import Statement

from tests.support.failures import fails_with

INSERT = Statement(1, "INSERT INTO t VALUES (1)")
OPTIONS = {"database": "bank", "user": "root", "timeout": 9, "repeatable": True}


def build_session(*answers):
    """Return a session whose engine returns these outputs, or raises these errors."""
    results = [ExecResult(0, answer, "") if isinstance(answer, str) else answer for answer in answers]
    engine = SimpleNamespace(run_sql_in_pod=Mock(side_effect=results))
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
        (EngineError("unknown_node", "stream doesn't exist", "kw-0", "sql"), "sql", False),
        (EngineError("unreachable", "'connection refused' is no int", "kw-0", "sql", "42804"), "sql", False),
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


@pytest.mark.parametrize(("text", "output", "rows"), [
    ("SELECT max(a), max(b) FROM t", "max,max\n1,2\n", [{"max": "1", "max_2": "2"}]),
    ('SELECT a AS "OK" FROM t', "OK\n", []),
    ("ALTER TABLE t SPLIT AT VALUES (1)", "pretty\n/1\n", [{"pretty": "/1"}]),
    pytest.param("TABLE t", "a\n" + "x" * 200_000, [{"a": "x" * 200_000}], id="long"),
])  # fmt: skip
def test_sql_over_exec_loses_no_value(text, output, rows):
    assert build_session(output).run(Statement(1, text), None).rows == rows


def test_database_and_settings_hold_until_they_are_discarded():
    mark = "kaiwudb_kubernetes_next\n1\n"
    zone = "SET TIME ZONE 8"
    for method in (CommandLineSession.run, CommandLineSession.run_read_only):
        outputs = {
            "-- first\nuse Shop": f"SET\n{mark}database\nshop\n",
            "SET @a = now()": "SET\n",
            "SET client_encoding = GBK": "SET\n",
            zone: "SET\n",
            "TABLE t": f"SET\n{mark}a\n1\n",
            "DISCARD ALL": f"DISCARD\n{mark}database\nbank\n",
            "TABLE u": "a\n",
        }
        session = build_session(*outputs.values())
        assert [method(session, Statement(1, text), None).count for text in outputs] == [0, 0, 0, 0, 1, 0, 0]
        queries = session.engine.run_sql_in_pod.call_args_list[4::2]
        assert [(call.args[:-1], call.kwargs["database"]) for call in queries] == [((zone, NEXT), "shop"), ((), "bank")]


def test_comments_do_not_hide_a_setting():
    session = build_session("set_config\nAsia/Tokyo\n", "kaiwudb_kubernetes_next\n1\nINSERT 1\n")
    session.run(Statement(1, "SELECT/* a */set_config('timezone', 'Asia/Tokyo', false) -- b"), None)
    session.run(INSERT, None)
    assert session.engine.run_sql_in_pod.call_args.args[0] == "SELECT set_config('timezone', 'Asia/Tokyo', false)"


@pytest.mark.parametrize(
    ("value", "count"), [("set_config('timezone', upper('utc'), false)", 1), ("'set_config()'", 0)]
)
def test_setting_that_is_forgotten_gets_a_notice(value, count):
    assert len(build_session("a\nUTC\n").run(Statement(1, f"SELECT {value} AS a"), None).notices) == count


def test_notices_and_dropped_rows_of_a_procedure_are_reported():
    session = build_session(ExecResult(0, "INSERT 1\n", "NOTICE: slow\n"), "a\nROOM 5\n")
    assert session.run(INSERT, None).notices == ("slow",)
    outcome = session.run(Statement(2, "CALL p()"), None)
    assert (outcome.tag, outcome.count, len(outcome.notices)) == (None, 0, 1)


def test_statement_that_is_too_long_for_a_command_line_is_not_sent():
    with fails_with("unsupported", statement=1):
        build_session().run(Statement(1, f"SELECT '{'表' * 50_000}'"), None)


def test_syntax_error_does_not_repeat_a_password():
    session = build_session(EngineError("sql", 'at or near "hunter2": syntax error', sqlstate="42601"))
    with fails_with("syntax", "(masked)"):
        session.run(Statement(1, "CREATE USER a PASSWORT hunter2"), None)
