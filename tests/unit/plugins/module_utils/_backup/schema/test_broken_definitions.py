# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Definitions that name a function or table which is gone."""

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.schema import broken_definitions
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.schema.catalogue import Catalogue
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.schema.functions_and_triggers import (
    StoredProgram,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.schema.items import Item
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.errors import TaskError

COLUMNS = """\ta INT8 NULL DEFAULT 1,\n\t"B" INT8 NOT NULL{},\n\tc TIMESTAMPTZ NULL DEFAULT now()"""
TABLE = Item("shop", "public", "t", "table", 78, f"CREATE TABLE t (\n{COLUMNS.format(' DEFAULT twice(1)')}\n)")
VIEW = Item("shop", "side", "v", "view", 79, "CREATE VIEW v (n) AS SELECT twice(1)")
PROGRAMS = (
    StoredProgram("procedure", "p", ("shop",), "CREATE PROCEDURE shop.public.p() BEGIN SELECT twice(1); END"),
    StoredProgram("trigger", "t.good", ("shop",), "CREATE TRIGGER good AFTER INSERT ON t FOR EACH ROW SELECT 1"),
    StoredProgram("schedule", "s", (), "SELECT twice(1)"),
)


class SessionWithoutFunction:
    def __init__(self, reason="not_found", message="unknown function: twice()"):
        self.reason, self.message, self.statements = reason, message, []

    def run_in_database(self, _database, _schemas, statement):
        self.statements.append(statement)
        if "shop.public.p(" in statement:
            raise TaskError('procedure "p" already exists', "exists")
        if "twice" in statement:
            raise TaskError(self.message, self.reason)


def find_broken(session):
    return broken_definitions.find_broken_definitions(session, Catalogue(items=(TABLE, VIEW), programs=PROGRAMS))


def test_everything_that_uses_a_dropped_function_is_named_by_explain_alone():
    session = SessionWithoutFunction()
    names = ("default of column B of shop.t", "view shop.side.v", "procedure shop.p", "schedule s")
    assert find_broken(session) == dict.fromkeys(names, "it no longer works: unknown function: twice()")
    assert all(statement.startswith("EXPLAIN ") for statement in session.statements)


def test_nothing_is_named_if_the_engine_cannot_explain_it():
    assert find_broken(SessionWithoutFunction("unsupported")) == {}
    assert find_broken(SessionWithoutFunction("syntax", 'at or near "procedure": syntax error')) == {}


def test_failure_of_the_cluster_is_not_taken_for_a_broken_definition():
    with pytest.raises(TaskError):
        find_broken(SessionWithoutFunction("timeout"))


def test_default_is_removed_if_its_sequence_is_neither_saved_nor_in_the_cluster():
    session = SessionWithoutFunction(message="relation does not exist")
    session.run_in_database = lambda *call, run=session.run_in_database: "nextval" in call[2] or run(*call)
    table = Item(
        "shop", "side", "t", "table", 78, "CREATE TABLE t (\n\tn INT8 NULL DEFAULT nextval('twice':::STRING)\n)"
    )
    saved = Catalogue(items=(Item("shop", "public", "twice", "sequence", 77, ""),))
    assert broken_definitions.remove_broken_defaults(session, [table], saved) == ([table], {})
    assert list(broken_definitions.remove_broken_defaults(session, [table], Catalogue())[1]) == [
        "default of column n of shop.side.t"
    ]


def test_only_the_broken_default_is_removed_and_each_is_tried_once_for_many_tables():
    session = SessionWithoutFunction()
    tables, _broken = broken_definitions.remove_broken_defaults(session, [TABLE] * 100, Catalogue())
    assert {table.create for table in tables} == {f"CREATE TABLE t (\n{COLUMNS.format('')}\n)"}
    assert session.statements == ["EXPLAIN SELECT (twice(1)):::INT8", "EXPLAIN SELECT (now()):::TIMESTAMPTZ"]
