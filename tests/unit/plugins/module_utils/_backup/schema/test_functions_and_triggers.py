# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""How functions, procedures, triggers, streams and pipes are read for a backup.

tests/integration/backup/test_programs.py checks that the database accepts the statements.
"""

import json
from dataclasses import asdict

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.schema import functions_and_triggers
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.schema.items import Item
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._sql.errors import SqlError

AUDIT_COLUMNS = ("audit_name", "target_type", "target_id", "operations", "operators", "enable")
FUNCTION = {
    "argumentTypes": [10, 3],
    "returnType": [5],
    "typesLength": [20, 0, 0],
    "functionBody": """function shout(a, n) return a .. "'!" end""",
}
STREAM = {"name": "cpu", "target": 7, "query": "SELECT 1 FROM raw.public.cpu, loads"}
TRIGGER = "CREATE TRIGGER first BEFORE INSERT ON shop.public.orders FOR EACH ROW {}\nBEGIN\nDELETE FROM seen;\nEND;"
TRIGGER_NAMES = {"schema_name": "public", "table_name": "orders", "trigger_name": "first"}
ORDERS = Item("shop", "public", "orders", "table", 7, "CREATE TABLE orders (id INT8)")
ANSWERS = {
    "information_schema.tables": [{"table_name": "kwdb_procedures"}],
    "routine_type = 2": [{"name": "shout", "about": json.dumps(FUNCTION)}],
    "system.comments": [{"object_id": 9, "comment": "pays"}],
    "information_schema.procedure_privileges": [
        {"procedure_schema": "crm", "procedure_name": "pay", "grantee": user, "privilege_type": "EXECUTE"}
        for user in ("root", "ben")
    ],
    "kwdb_internal.kwdb_procedures": [
        {"procedure_id": 9, "schema_name": "crm", "procedure_name": "pay", "procedure_body": "CREATE PROCEDURE pay"}
    ],
    "kwdb_internal.kwdb_triggers": [TRIGGER_NAMES | {"create_statement": TRIGGER.format('PRECEDES "my trigger"')}],
    "kwdb_internal.kwdb_streams": [STREAM | {"options": '{"enable":"off","max_delay":"24h"}'}],
    "kwdb_internal.audit_policies": [
        dict(zip(AUDIT_COLUMNS, values, strict=True))
        for values in (
            ("a", "TABLE", 7, "SELECT, INSERT", "root, app", True),
            ("b", "ALL", 0, "ALL", "ALL", False),
            ("of another database", "TABLE", 8, "ALL", "ALL", False),
        )
    ],
    "system.scheduled_jobs": [
        {
            "name": name,
            "times": "@hourly",
            "paused": name == "s1",
            "runs": json.dumps({"args": {"statement": f"DELETE FROM {database}.t1"}}),
            "rules": '{"onError": "PAUSE_SCHED", "wait": "NO_WAIT"}',
        }
        for name, database in (("s1", "shop"), ("s2", "other"))
    ],
    "SHOW DATABASES": [{"database_name": "shop"}, {"database_name": "other"}],
}


def read_programs(answers):
    """Return the programs by name, and the names of those that are left out. `answers` are by system table."""

    def run_query(statement):
        return next((rows for table, rows in answers.items() if table in statement), [])

    left_out = {}
    programs = functions_and_triggers.read_stored_programs(run_query, ["shop"], [ORDERS], left_out)
    return {program.display_name: program for program in programs}, list(left_out)


def test_create_statements_of_functions_procedures_triggers_and_streams_are_built_from_system_tables():
    programs, left_out = read_programs(ANSWERS)
    assert {name: (program.create, *program.then) for name, program in programs.items()} == {
        "function shout": (
            'CREATE FUNCTION "shout" (a1 VARCHAR(20), a2 INT8) RETURNS FLOAT8 LANGUAGE LUA BEGIN'
            " 'function shout(a, n) return a .. \"''!\" end' END",
        ),
        "procedure shop.crm.pay": ("CREATE PROCEDURE pay", "COMMENT ON PROCEDURE \"pay\" IS 'pays'"),
        "trigger shop.orders.first": (TRIGGER.format(""),),
        "stream shop.cpu": (
            f"CREATE STREAM \"cpu\" INTO {ORDERS.sql_name} WITH OPTIONS (enable = 'off', max_delay = '24h')"
            " AS SELECT 1 FROM raw.public.cpu, loads",
        ),
        "audit shop.a": (
            f'CREATE AUDIT "a" ON TABLE {ORDERS.sql_name} FOR SELECT, INSERT TO "root", "app"',
            'ALTER AUDIT "a" ENABLE',
        ),
        "audit b": ('CREATE AUDIT "b" ON ALL FOR ALL TO ALL',),
        "schedule shop.s1": ("DELETE FROM shop.t1", 'PAUSE SCHEDULE "s1"'),
    }
    assert programs["procedure shop.crm.pay"].grants == (("ben", "EXECUTE"),) and not left_out
    assert programs["stream shop.cpu"].databases == ("shop", "raw")
    assert programs["schedule shop.s1"].rest.endswith("on_execution_failure = 'pause', on_previous_running = 'start'")
    assert functions_and_triggers.parse_stored_programs(map(asdict, programs.values())) == tuple(programs.values())


def test_backup_of_a_running_stream_creates_it_stopped_and_starts_it_afterwards():
    """KWDB 3.2.1 refuses the option process_history if the target table has rows, and a restored table has rows."""
    running = STREAM | {"options": '{"enable":"on","process_history":"on","sync_time":"1m"}'}
    stream = read_programs(ANSWERS | {"kwdb_internal.kwdb_streams": [running]})[0]["stream shop.cpu"]
    assert "WITH OPTIONS (enable = 'off', process_history = 'off', sync_time = '1m')" in stream.create
    switch_on = "ALTER STREAM \"cpu\" SET OPTIONS ({} = 'on')"
    assert stream.then == (switch_on.format("process_history"), switch_on.format("enable"))


@pytest.mark.parametrize("view", ["kwdb_functions", "kwdb_procedures"])
def test_function_of_an_old_database_release_or_with_an_unknown_type_is_listed_as_left_out(view):
    answers = {
        "information_schema.tables": [{"table_name": view}],
        "kwdb_internal.kwdb_functions": [{"function_name": "shout"}],
        "routine_type = 2": [{"name": "shout", "about": json.dumps(FUNCTION | {"returnType": [12]})}],
    }
    assert read_programs(answers) == ({}, ["function shout"])


def test_routine_of_an_unknown_kind_is_listed_as_left_out():
    answers = {"information_schema.tables": [{"table_name": "kwdb_procedures"}], "NOT IN (1, 2)": [{"name": "in_sql"}]}
    assert read_programs(answers) == ({}, ["routine in_sql"])


def test_pipes_are_listed_even_if_the_database_does_not_know_publications():
    """Only commercial releases know these statements."""

    def run_query(statement):
        if statement == "SHOW PIPES":
            return [{"name": "ts_table_a_pipe_a"}]
        raise SqlError("syntax", 'at or near "publications": syntax error')

    assert list(functions_and_triggers.read_unsaved_pipes_and_publications(run_query)) == ["pipe ts_table_a_pipe_a"]


def test_database_without_pipes_gets_no_statement_that_fails():
    answers = {"SELECT word FROM pg_get_keywords()": [{"word": "streams"}]}
    assert functions_and_triggers.read_unsaved_pipes_and_publications(answers.__getitem__) == {}
