# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Tables that the database refuses at first."""

from dataclasses import replace

from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.restoring import creation, restore_plan
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.restoring.restore_obstacles import Leftovers
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.errors import TaskError

from tests.support.backup.factories import build_backup, build_table


class Database:
    """It has no function twice() and no type MONEY, and its EXPLAIN refuses everything."""

    def __init__(self):
        self.created = []

    def run_sql(self, statement):
        return [{"version": "KaiwuDB 3.2.2"}] if "version()" in statement else []

    def run_in_database(self, _database, _schemas, statement):
        if statement.startswith("EXPLAIN") or "twice" in statement or "MONEY" in statement:
            raise TaskError("unknown", "not_found")
        self.created.append(statement.splitlines()[1].strip())


def test_only_a_refused_table_loses_a_default_and_one_that_stays_refused_is_returned():
    columns = {"a": "INT8 NULL DEFAULT unique_rowid()", "b": "INT8 NULL DEFAULT twice(1)", "c": "MONEY NULL"}
    tables = [
        replace(build_table(name), id=number, create=f"CREATE TABLE {name} (\n\t{name} {column}\n)")
        for number, (name, column) in enumerate(columns.items())
    ]
    plan = restore_plan.plan_restore(build_backup(*tables), None, None, ())
    refused, broken = creation.create_databases_and_tables(database := Database(), plan, Leftovers())
    assert database.created == ["a INT8 NULL DEFAULT unique_rowid()", "b INT8 NULL"]
    assert (refused, list(broken)) == ({2: "unknown"}, ["default of column b of shop.b"])
