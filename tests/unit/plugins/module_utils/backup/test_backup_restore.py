# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Restores into a cluster that refuses some rows, names or statements, and the lock against other runs."""

from __future__ import annotations

import re
from contextlib import nullcontext
from dataclasses import dataclass
from types import SimpleNamespace
from typing import Any, cast

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup import (
    loading,
    restore,
    restore_obstacles,
    table_csv,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.catalogue import Catalogue
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.items import Column, Item
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.restore_plan import RestoredItem, RestorePlan
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.errors import TaskError
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._modules.kaiwudb_restore import (
    add_lock_check_to_progress,
)
from ansible_collections.kaiwudb.kubernetes.tests.unit.failures import fails_with


def test_restore_stops_if_another_run_has_taken_the_lock() -> None:
    takers, reported = ["", "ben/2"], list[str]()
    lock: Any = SimpleNamespace(read_new_holder=lambda: takers.pop(0))
    say = add_lock_check_to_progress(lock, "orders", reported.append)
    say("half loaded")
    with fails_with("lock_lost", "ben/2"):
        say("more")
    assert reported == ["half loaded"]


class DatabaseThatRefusesRows:
    """A session with a database that refuses each statement with one of these keys."""

    def __init__(self, bad: set[int]) -> None:
        self.bad, self.kept, self.asked = bad, list[int](), 0

    def run_sql(self, statement: str) -> list[dict[str, Any]]:
        self.asked += 1
        keys = [int(key) for key in re.findall(r"\('(\d+)'\)", statement)]
        if found := self.bad.intersection(keys):
            raise TaskError(f"value {min(found)} is too large", "value")
        self.kept += keys
        return []


@pytest.mark.parametrize("bad", [{3, 250}, set(range(500))])
def test_refused_row_does_not_prevent_the_restore_of_other_rows(bad: set[int]) -> None:
    """If the database refuses all rows, the restore does not try each of them."""
    item = Item("shop", "public", "orders", "table", 54, "", columns=(Column("id", "INT8"),), key=("id",))
    table, database, nothing = (
        RestoredItem(item, "shop", "orders", "orders 2026"),
        DatabaseThatRefusesRows(bad),
        cast("Any", None),
    )
    rows_of_it = loading.TableLoader(nothing, nothing, nothing, [], 1, print)
    for statement, rows in table_csv.build_insert_statements(
        item, table.temporary_sql_name, ([str(key)] for key in range(1000))
    ):
        rows_of_it._insert_rows_skipping_refused(database, table, statement, rows)  # type: ignore[arg-type]
    assert sorted(database.kept) == sorted(set(range(1000)) - bad)
    assert rows_of_it.refused[54][0] == f"value {min(bad)} is too large" and database.asked < 300


def test_restored_tables_with_the_same_name_in_two_schemas_are_not_confused() -> None:
    """This also holds while only one of them has its final name."""
    own, public = (
        RestoredItem(Item("shop", schema, "items", "table", number, ""), "copy", new, f"{new} 2026")
        for schema, number, new in (("crm", 54, "a"), ("public", 55, "b"))
    )
    backup: Any = None
    plan = RestorePlan(backup, {"shop": "copy"}, (own, public), {})
    create = "CREATE TABLE items (id INT8)"
    assert plan.replace_database_and_table_names(create, own, ()) == 'CREATE TABLE "a 2026" (id INT8)'
    assert plan.replace_database_and_table_names(create, public, ()) == 'CREATE TABLE "b 2026" (id INT8)'
    key = "ALTER TABLE items ADD CONSTRAINT f FOREIGN KEY (id) REFERENCES shop.{}.items (id)"
    assert '"a" ADD' in plan.replace_database_and_table_names(
        key.format("public"), own, {54}
    ) and '"b 2026" (id)' in plan.replace_database_and_table_names(key.format("public"), own, {54})
    assert '"b 2026" ADD' in plan.replace_database_and_table_names(
        key.format("crm"), public, {54}
    ) and '"a" (id)' in plan.replace_database_and_table_names(key.format("crm"), public, {54})


def test_table_name_that_exists_in_schema_public_is_refused_before_any_row_is_loaded() -> None:
    """KWDB 3.2.1 does not rename a table to such a name, so its rows would stay under the temporary name."""
    item = Item("shop", "old", "orders", "table", 54, "")
    answers = {
        "SHOW": [{"database_name": "shop", "comment": None}],
        "SELECT": [{"table_schema": "public", "table_name": "orders"}],
    }
    session: Any = SimpleNamespace(run_sql=lambda statement: answers[statement.split()[0]])
    backup: Any = None

    def plan(name: str) -> RestorePlan:
        return RestorePlan(backup, {}, (RestoredItem(item, "shop", name, f"{name} 2026"),), {})

    with fails_with("exists", "shop.old.orders"):
        restore_obstacles.check_target_and_find_leftovers(session, plan("orders"))
    assert restore_obstacles.check_target_and_find_leftovers(session, plan("before")) == restore_obstacles.Leftovers()
    answers["SHOW"] = []
    with fails_with("not_found", "shop"):
        restore_obstacles.check_target_and_find_leftovers(session, plan("before"))


@pytest.mark.parametrize(("state", "continues"), [("loading", True), ("renaming", True), ("other", False)])
def test_restore_continues_only_in_a_database_that_an_earlier_run_of_it_has_created(
    state: str, continues: bool
) -> None:
    table = RestoredItem(Item("shop", "public", "orders", "table", 54, ""), "copy", "orders", "orders 2026")
    backup: Any = SimpleNamespace(folder="kw-1/a")
    plan = RestorePlan(backup, {"shop": "copy"}, (table,), {})
    comments = {"loading": plan.comment_while_loading, "renaming": plan.comment_while_renaming, "other": None}
    name = "orders" if state == "renaming" else "orders 2026"
    answers = {
        "SHOW": [{"database_name": "copy", "comment": comments[state]}],
        "SELECT": [{"table_schema": "public", "table_name": name}],
    }
    session: Any = SimpleNamespace(run_sql=lambda statement: answers[statement.split()[0]])
    with nullcontext() if continues else fails_with("exists", "copy"):
        found = restore_obstacles.check_target_and_find_leftovers(session, plan)
        assert (found.partly_loaded, found.completed) == (({54}, set()) if state == "loading" else (set(), {54}))


@dataclass(frozen=True)
class Saved:
    """A backup that has only a catalogue."""

    catalogue: Catalogue


def test_missing_table_keeps_grants_and_zones_of_the_same_table_name_in_another_schema() -> None:
    missing, there = (
        RestoredItem(Item("shop", schema, "items", "table", 5, ""), "shop", "items", "") for schema in ("crm", "public")
    )
    grants = [
        {"grantee": "ann", "database": "shop", "schema": schema, "table": "items"} for schema in ("crm", "public")
    ]
    zones = [{"target": "TABLE shop.public.items", "sql": ""}, {"target": "INDEX shop.public.items@x", "sql": ""}]
    backup: Any = Saved(Catalogue((), (), grants=grants, zones=zones))
    plan = RestorePlan(backup, {"shop": "shop"}, (missing, there), {})
    left = restore._omit_grants_and_zones_of_missing_tables(plan, {missing.saved_name}).backup.catalogue
    assert (left.grants, left.zones) == (grants[1:], zones)
    left = restore._omit_grants_and_zones_of_missing_tables(plan, {there.saved_name}).backup.catalogue
    assert (left.grants, left.zones) == (grants[:1], [])


def test_refused_index_is_listed_as_left_out_and_the_restore_continues() -> None:
    """The rows are already restored. An index that an interrupted run has created is no error."""
    done = list[str]()

    def inside(_database: str, _schemas: tuple[str, ...], *statements: str) -> None:
        for statement in statements:
            if "by_text" in statement:
                raise TaskError("tag place has type varchar", "unsupported")
            if statement in done:
                raise TaskError("duplicate index name", "exists")
            done.append(statement)

    create = "CREATE TABLE meters (v INT8);\nCREATE INDEX {} ON meters (kw);\nCREATE INDEX by_text ON meters (place);\nCOMMENT ON TABLE meters IS 'x'"
    item = Item("plant", "public", "meters", "table", 54, create.format("by_kw"), series=True)
    session: Any = SimpleNamespace(run_in_database=inside)
    for _run in range(2):
        left_out = restore._add_indexes_partitions_and_comments(session, RestoredItem(item, "copy", "old", "old 2026"))
        assert left_out == {'copy.old: CREATE INDEX by_text ON "old" (place)': "tag place has type varchar"}
    assert done == ['CREATE INDEX by_kw ON "old" (kw)', "COMMENT ON TABLE \"old\" IS 'x'"]
