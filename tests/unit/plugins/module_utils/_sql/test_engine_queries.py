# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Queries over one SQL session: when it is opened, reopened at another pod, and given up."""

import copy

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._engine.errors import NoSession
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube.errors import KubeError
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._sql import engine_queries
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._sql.engine_queries import QueryRunner
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._sql.errors import SqlError
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._sql.session import Outcome

from tests.support.answers import take_next_answer
from tests.support.failures import fails_with
from tests.support.sql.pods import pod

LOST = SqlError("connection", "the connection to kw-0 was lost")


class Server:
    """A stand-in for sessions. `opening` and `answers` have the answers of each pod in order; the last one repeats, and errors are raised."""

    def __init__(self):
        self.opening, self.answers = {}, {}
        self.log, self.pod = [], ""
        self.logins = []  # TLS mode and statement timeout of each session

    def open_session(self, _client, namespace, target, login, *, statement_timeout):
        assert (namespace, login.database, login.user) == ("db", "system", "root")
        self.log.append(f"open {target.pod}")
        self.logins.append((login.tls_mode, statement_timeout))
        take_next_answer(self.opening.get(target.pod, [None]))
        session = copy.copy(self)  # shares the answers and the log
        session.pod = target.pod
        return session

    def __enter__(self):
        return self

    def __exit__(self, *_exc):
        self.log.append(f"close {self.pod}")

    def rollback(self):
        self.log.append("rollback")

    def run_internal_sql(self, text, _arguments):
        self.log.append(f"{self.pod} {text}")
        rows = take_next_answer(self.answers.get(self.pod, [[{"a": 1}]]))
        return Outcome(0, "SELECT", len(rows), [], rows)


@pytest.fixture
def server(monkeypatch):
    made = Server()
    monkeypatch.setattr(engine_queries, "WireSession", made.open_session)
    return made


def build_runner(pods, **container):
    """Return a QueryRunner for this number of pods. `container` overrides fields of their containers."""
    return QueryRunner(None, "db", lambda: [pod(f"kw-{ordinal}", **container) for ordinal in range(pods)])


def test_all_queries_use_one_session(server):
    query = build_runner(2)
    assert server.log == []
    assert query("SELECT 1") == query("SELECT 2") == [{"a": "1"}]
    query.close()
    query.close()
    assert server.log == ["open kw-0", "kw-0 SELECT 1", "kw-0 SELECT 2", "close kw-0"]


@pytest.mark.parametrize("reason", ["connection", "draining", "timeout", "statement_timeout"])
def test_lost_session_is_reopened_at_another_pod(server, reason):
    server.answers["kw-0"] = [SqlError(reason, "no")]
    assert build_runner(2)("SELECT 1") == [{"a": "1"}]
    assert server.log == ["open kw-0", "kw-0 SELECT 1", "close kw-0", "open kw-1", "kw-1 SELECT 1"]


def test_lost_session_is_reopened_at_the_only_pod(server):
    server.answers["kw-0"] = [LOST, [{"a": 2}]]
    assert build_runner(1)("SELECT 1") == [{"a": "2"}]


def test_statement_timeout_doubles_after_a_timeout_and_resets_after_a_quick_answer(server):
    server.answers = {"kw-0": [SqlError("statement_timeout", "too long"), []], "kw-1": [[], LOST]}
    query = build_runner(2)
    assert query("SELECT 1") == query("SELECT 2") == []
    first = engine_queries.STATEMENT_TIMEOUT
    assert [timeout for _mode, timeout in server.logins] == [first, 2 * first, first]


def test_session_for_engine_queries_verifies_the_server_of_a_secure_cluster(server):
    secure = pod("kw-0", command=["kwbase", "start", "--certs-dir=/certs"])
    query = QueryRunner(None, "db", lambda: [secure], lambda: {"ca.crt": "CA"})
    assert query("SELECT 1") and server.logins == [("verify-full", engine_queries.STATEMENT_TIMEOUT)]


@pytest.mark.parametrize(
    ("failure", "reason"), [(LOST, "cut"), (SqlError("statement_timeout", "too long", sqlstate="57014"), "timeout")]
)
def test_query_over_the_sql_session_that_fails_at_two_pods_raises_an_engine_error(server, failure, reason):
    server.answers = {"kw-0": [failure], "kw-1": [failure]}
    with fails_with(reason, pod="kw-1", command="sql"):
        build_runner(3)("SELECT 1")


def test_query_with_a_syntax_error_keeps_its_session_and_is_not_sent_to_another_pod(server):
    server.answers["kw-0"] = [SqlError("syntax", "at or near", sqlstate="42601"), [{"a": 1}]]
    query = build_runner(2)
    with fails_with("sql", sqlstate="42601"):
        query("selec 1")
    assert query("SELECT 1") and server.log == ["open kw-0", "kw-0 selec 1", "rollback", "kw-0 SELECT 1"]


def test_no_session_is_raised_without_pods_or_certificates_or_if_two_pods_refuse(server):
    with pytest.raises(NoSession, match="no pod serves"):
        build_runner(0)("SELECT 1")
    with pytest.raises(NoSession, match="certificate"):
        build_runner(1, command=["kwbase", "start", "--certs-dir=/certs"])("SELECT 1")
    assert server.log == []
    for failure in (SqlError("library_missing", "psycopg"), SqlError("login", "no"), KubeError(403, "Forbidden", "no")):
        server.opening = {"kw-0": [failure], "kw-1": [failure]}
        with pytest.raises(NoSession) as caught:
            build_runner(3)("SELECT 1")
        assert str(caught.value) == str(failure)
    assert server.log == ["open kw-0", "open kw-1"] * 3
