# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""SQL over the engine's command line in a pod (transport exec)."""


import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._engine.errors import EngineError
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._sql.command_line_session import CommandLineSession
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._sql.session import Login
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._sql.statements import Statement
from ansible_collections.kaiwudb.kubernetes.tests.unit.failures import fails_with


class FakeEngine:
    def __init__(self, answer):
        self.answer = answer
        self.sent = []

    def run_sql_in_pod(self, text, **options):
        self.sent.append((text, options))
        if isinstance(self.answer, EngineError):
            raise self.answer
        return self.answer


def build_session(engine):
    return CommandLineSession(engine, Login(database="bank"), statement_timeout=9)  # type: ignore[arg-type]


def test_sql_over_exec_returns_rows_and_counts():
    engine = FakeEngine("a,b\n1,NULL\n")
    found = build_session(engine).run(Statement(1, "SELECT 1"), None)
    assert found.rows == [{"a": "1", "b": None}] and found.columns == [("a", "text"), ("b", "text")]
    assert engine.sent[0][1] == {"database": "bank", "user": "root", "timeout": 9.0, "repeatable": True}
    empty = build_session(FakeEngine("a,b\n")).run(Statement(1, "SELECT a, b FROM t"), None)
    assert empty.rows == [] and empty.columns == found.columns
    changed = [
        build_session(FakeEngine(tag)).run(Statement(1, "INSERT INTO t VALUES (1)"), None).count
        for tag in ("INSERT 3\n", "OK\n")
    ]
    assert changed == [3, 0]


def test_sql_over_exec_checks_a_statement_in_a_read_only_transaction():
    engine = FakeEngine("a\n1\n")
    build_session(engine).run_read_only(Statement(1, "SELECT 1 -- one"), None)
    assert engine.sent[0][0] == "BEGIN READ ONLY; SELECT 1 -- one\n; ROLLBACK" and engine.sent[0][1]["repeatable"]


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
        build_session(FakeEngine(error)).run(Statement(1, "INSERT INTO t VALUES (1)"), None)


@pytest.mark.parametrize(
    "use_session",
    [lambda s: s.begin(), lambda s: s.commit(), lambda s: s.rollback(), lambda s: s.run(Statement(1, "SELECT 1"), [1])],
)
def test_sql_over_exec_refuses_transactions_and_arguments(use_session):
    with fails_with("unsupported"):
        use_session(build_session(FakeEngine("")))
