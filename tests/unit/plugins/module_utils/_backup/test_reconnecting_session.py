# SPDX-License-Identifier: GPL-3.0-or-later
"""Failures after which a session repeats a statement, and those that it reports at once."""

from contextlib import closing, nullcontext

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup import reconnecting_session
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.reconnecting_session import (
    SESSION_STATEMENTS,
    RetryingSession,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.errors import TaskError
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._recovery.task import _GuardedSession
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._sql.errors import SqlError, classify_sql_error
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._sql.session import Outcome

from tests.support.backup.factories import FakeDatabase


class FailingNode:
    """A session that fails once with this SQLSTATE."""

    def __init__(self, sqlstate, message="no"):
        self.failures = [SqlError(classify_sql_error(sqlstate), message, sqlstate=sqlstate)]
        self.opened = []
        self.closed = 0

    def open(self, number, _address):
        self.opened.append(number)
        return closing(self)

    def close(self):
        self.closed += 1

    def run(self, statement, _arguments):
        if statement.keyword == "INSERT" and self.failures:
            raise self.failures.pop()
        return Outcome(statement.number, statement.keyword, 0, [], [])


@pytest.mark.parametrize(
    ("sqlstate", "message"),
    [
        *((sqlstate, "no") for sqlstate in ("40001", "40003", "57P01", "08006", "58C00")),
        ("58C01", "communication error: rpc error: code = Canceled desc = context canceled"),
        ("XXUUU", "no inbound stream connection"),
        ("XXUUU", "failed to connect to n3 at db-1:26257: initial connection heartbeat failed: rpc error"),
        ("XXUUU", "unable to dial n2: breaker open"),
        ("XXUUU", "insert failed, fail reason: failed to send RPC: sending to all 2 replicas failed"),
    ],
)
def test_retrying_session_repeats_a_statement_on_the_next_node_after_a_transient_error(sqlstate, message, monkeypatch):
    monkeypatch.setattr(reconnecting_session, "_RETRY_PAUSE_SECONDS", 0)
    node = FailingNode(sqlstate, message)
    with reconnecting_session.RetryingSession(node.open) as session:
        assert session.run_sql("INSERT INTO t VALUES (1)") == []
    assert (node.opened, node.closed) == ([0, 1], 2)


def test_retrying_session_reports_a_permanent_sql_error_at_once():
    node = FailingNode("23505", "duplicate key value (text)=('failed to send RPC')")
    with reconnecting_session.RetryingSession(node.open) as session, pytest.raises(TaskError) as error:
        session.run_sql("INSERT INTO t VALUES (1)")
    assert error.value.reason == "constraint" and (node.opened, node.closed) == ([0], 1)


def test_retrying_session_reconnects_only_if_it_is_switched_to_another_node():
    database = FakeDatabase()
    with reconnecting_session.RetryingSession(database.open_session) as session:
        for address in (None, "a", "a", None, "b"):
            session.switch_to_node(address)
            session.run_sql("SELECT 1")
    assert database.addresses == [None, "a", "b"]
    assert database.statements[:5] == [*SESSION_STATEMENTS, "SELECT 1"]


def test_query_is_repeated_for_raw_text_also_through_the_guard_of_a_restore():
    class Session(FakeDatabase):
        errors = "strict"

        def expect_raw_text(self):
            self.errors = "surrogateescape"

        def answer(self, sql):
            return [(b"\xd6".decode(errors=self.errors),)] if sql.startswith("SELECT") else []

    with RetryingSession(lambda *_node: nullcontext(_GuardedSession(Session(), lambda: None))) as session:
        assert session.stream_query_result("SELECT v", list) == [("\udcd6",)]
