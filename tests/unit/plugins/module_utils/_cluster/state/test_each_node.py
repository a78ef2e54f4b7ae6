# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Queries that go to each database node separately."""

from typing import Any

from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.each_node import NodeSessions
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._engine.errors import EngineError, NoSession
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._sql.engine_queries import QueryRunner


def test_query_to_each_node_asks_one_that_does_not_answer_again_after_a_minute(monkeypatch, clock):
    requested, closed = [], []
    errors = {"kw-1": NoSession("no pod serves"), "kw-2": EngineError("sql", "no such table", "kw-2", "sql")}

    def answer(session, _statement):
        requested.append(session._pods()[0]["metadata"]["name"])
        clock.now += 1.0
        if error := errors.get(requested[-1]):
            raise error
        return [requested[-1]]

    def query(*names, **limit):
        requested.clear()
        rows = sessions.query_each_node("SELECT 1", {name: {"metadata": {"name": name}} for name in names}, **limit)
        return list(requested), rows, sessions.last_error

    monkeypatch.setattr(QueryRunner, "__call__", answer)
    monkeypatch.setattr(QueryRunner, "close", lambda session: closed.append(session))  # pylint: disable=unnecessary-lambda
    sessions, first = NodeSessions(Any, "db", dict), {"kw-0": ["kw-0"]}  # type: ignore[arg-type]
    assert query("kw-0", "kw-2", "kw-1") == (["kw-0", "kw-2", "kw-1"], first, "no pod serves")
    assert query("kw-0", "kw-1") == (["kw-0"], first, "no pod serves") and len(closed) == 1
    assert query("kw-0", "kw-2") == (["kw-0", "kw-2"], first, str(errors["kw-2"])), "another query may succeed"
    clock.now += 57.0
    del errors["kw-1"]
    assert query("kw-1", "kw-0", time_limit=1.0) == (["kw-1"], {"kw-1": ["kw-1"]}, ""), "no time is left for kw-0"
    closed.clear()
    sessions.close()
    sessions.close()
    assert len(closed) == 2
