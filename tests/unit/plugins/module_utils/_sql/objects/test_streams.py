# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Declared streams, compared with recorded answers of KWDB 3.2.1."""

import json

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._sql.errors import SqlError
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._sql.objects import declared, streams

from tests.support.failures import fails_with, refuses_option

QUERY = "select FIRST(ts) as ts, last(ts) as until, avg(power) as power, device as device from plant.m group by device, time_bucket(ts, '1h')"
# As SHOW SYNTAX writes it, and as the stream has it stored.
SYNTAX = "SELECT first(ts) AS ts, last(ts) AS until, avg(power) AS power, device AS device FROM plant.m GROUP BY device, time_bucket(ts, '1h')"
STORED = SYNTAX.replace("plant.m ", "plant.public.m WHERE 1 = 1 ")
OPTIONS = {"enable": "on", "sync_time": "1m", "process_history": "on", "ignore_expired": "off", "max_delay": "24h"}
HOURLY = {"name": "hourly", "table": "history.hourly", "query": QUERY}
TABLES = (("plant", "m"), ("history", "hourly"), ("history", "daily"))


def build_stream_row(query=STORED, table="history.public.hourly", status="Enable", **options):
    stored = json.dumps({**OPTIONS, **options})
    return {"name": "hourly", "target_table_name": table, "options": stored, "query": query, "status": status}


def plan_statements(given=None, *live, tables=TABLES, syntax=SYNTAX, error="", engine="TIME SERIES", refusal=None):
    """Return the statements that change the existing streams to the declared one."""

    def run_query(statement):
        if "kwdb_streams" in statement:
            return list(live)
        if statement == "SHOW DATABASES":
            return [{"database_name": "history", "engine_type": engine}]
        if refusal and statement.startswith("BEGIN; CREATE STREAM") and statement.endswith("; ROLLBACK"):
            raise refusal
        if statement.startswith("SHOW SYNTAX"):
            return [{"field": "error", "message": error}] if error else [{"field": "sql", "message": syntax}]
        return [{"database_name": database, "schema_name": "public", "name": name} for database, name in tables]

    wanted = declared.parse_declared_objects({"streams": [{**HOURLY, **(given or {})}]})
    return [change.statement for change in wanted.plan_changes(run_query)]


START = "ALTER STREAM \"hourly\" SET OPTIONS (enable = 'on')"
PROCESS_HISTORY = "ALTER STREAM \"hourly\" SET OPTIONS (process_history = 'on')"


def test_new_stream_also_processes_existing_rows():
    create, history, start = plan_statements()
    assert create.startswith('CREATE STREAM "hourly" INTO "history"."public"."hourly" WITH OPTIONS (')
    assert "process_history = 'off'" in create and "enable = 'off'" in create and create.endswith(f") AS {QUERY}")
    assert (history, start) == (PROCESS_HISTORY, START)


def test_equivalent_stream_query_and_options_change_nothing():
    assert plan_statements(None, build_stream_row()) == []
    assert plan_statements({"options": {"sync_time": "1M", "enable": True}}, build_stream_row()) == []


@pytest.mark.parametrize(
    "given", [{"table": "history.daily"}, {"options": {"sync_time": "5m"}}, {"query": QUERY.replace("avg", "max")}]
)
def test_changed_stream_is_dropped_and_created_again(given):
    syntax = SYNTAX.replace("avg", "max") if "query" in given else SYNTAX
    drop, create, *_more, start = plan_statements(given, build_stream_row(), syntax=syntax)
    assert (drop, start) == ('DROP STREAM "hourly"', START) and create.startswith("CREATE STREAM")


def test_stream_that_failed_or_was_left_by_a_killed_run_is_enabled_again():
    """After max_retries the engine stops a stream: its status says so, its options do not."""
    assert plan_statements(None, build_stream_row(status="Disable")) == [START]
    half_created = build_stream_row(status="Disable", process_history="off", enable="off")
    assert plan_statements(None, half_created) == [PROCESS_HISTORY, START]
    assert plan_statements({"options": {"enable": False}}, build_stream_row()) == [START.replace("'on'", "'off'")]


def test_only_an_existing_stream_is_dropped():
    gone = {"state": "absent", "table": None, "query": None}
    assert plan_statements(gone, build_stream_row()) == ['DROP STREAM "hourly"'] and plan_statements(gone) == []


def test_stream_with_a_missing_table_is_refused():
    with fails_with("not_found", "history.hourly", resumable=False):
        plan_statements(tables=TABLES[:1])


def test_declared_streams_whose_tables_are_missing_are_left_out():
    wanted = declared.parse_declared_objects({"streams": [HOURLY]})
    missing = streams.find_missing_tables_by_stream(wanted.streams, declared.answer_query_as_new_cluster)
    assert missing == {"hourly": "history.hourly, plant.m"}
    assert wanted.without_streams_that_lack_tables(declared.answer_query_as_new_cluster).streams == ()


@pytest.mark.parametrize(("given", "option"), [
    ({"query": "DROP TABLE a.b"}, "query"), ({"query": "SELECT 1 FROM m"}, "query"), ({"query": "SELECT 1 FROM a.b, c.d"}, "query"),
    ({"query": "SELECT 1 FROM a.b; DROP DATABASE a; SELECT 1"}, "query"),
    ({"table": "hourly"}, "table"), ({"options": {"sync time": "1m"}}, "options"), ({"options": ["enable"]}, "options"), ({"every": "1h"}, "every"),
])  # fmt: skip
def test_invalid_stream_option_is_refused(given, option):
    with refuses_option(f"streams[0].{option}"):
        declared.parse_declared_objects({"streams": [{**HOURLY, **given}]})


def test_syntax_error_in_a_stream_query_is_found_before_any_change():
    with refuses_option("query", "syntax error"):
        plan_statements(error='at or near "from": syntax error')


@pytest.mark.parametrize("live", [[], [build_stream_row()]])
def test_stream_that_the_database_refuses_in_a_trial_is_refused_before_the_old_one_is_dropped(live):
    refusal = SqlError("syntax", "no other columns can follow grouped window function", sqlstate="42601")
    with fails_with("invalid_option", "hourly: no other columns", resumable=False):
        plan_statements({"options": {"sync_time": "5m"}}, *live, refusal=refusal)


def test_lost_connection_in_the_trial_of_a_stream_is_not_blamed_on_its_query():
    with pytest.raises(SqlError):
        plan_statements(refusal=SqlError("connection", "lost", sqlstate="08006"))


def test_stream_into_a_relational_table_gets_the_only_options_that_it_allows():
    create, start = plan_statements(engine="RELATIONAL")
    assert "ignore_expired = 'on'" in create and start == START
    with refuses_option("options", "relational"):
        plan_statements({"options": {"process_history": True}}, engine="RELATIONAL")
