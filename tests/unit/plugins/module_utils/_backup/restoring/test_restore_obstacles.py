# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Existing databases and tables that prevent a restore, and those that an interrupted restore has left."""

from contextlib import nullcontext
from dataclasses import replace
from types import SimpleNamespace

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.restoring import (
    restore_obstacles,
    restore_plan,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.restoring.restore_obstacles import Leftovers

from tests.support.backup.factories import TABLE, build_backup
from tests.support.failures import fails_with

NAME, OTHER_NAME = "20261219T080000Z-5a2b", "20261218T080000Z-0001"
ITEMS, VIEW = replace(TABLE, name="items", id=55), replace(TABLE, name="recent", id=56, kind="view")
BACKUP = replace(build_backup(TABLE, ITEMS, VIEW, parts_of={54: (), 55: ()}), folder=f"kw-1/{NAME}")
LOADING, RENAMING = restore_plan.LOADING_COMMENT + BACKUP.folder, restore_plan.RENAMING_COMMENT + BACKUP.folder


def check_database_copy(comment, existing, tables=None):
    """Check a restore of the whole database shop, or of some tables, into a database `copy` with these tables."""
    answers = {
        "SHOW": [{"database_name": "copy", "comment": comment}],
        "SELECT": [{"table_schema": "public", "table_name": name} for name in existing],
    }
    session = SimpleNamespace(run_sql=lambda statement: answers[statement.split()[0]])
    plan = restore_plan.plan_restore(BACKUP, {"shop": "copy"}, tables, ())
    return restore_obstacles.check_target_and_find_leftovers(session, plan)


@pytest.mark.parametrize(
    ("comment", "existing", "leftovers"),
    [
        (None, [], Leftovers()),
        (LOADING, [f"orders {NAME}", f"orders {OTHER_NAME}"], Leftovers(partly_loaded={54})),
        (RENAMING, ["orders", f"items {NAME}", "recent"], Leftovers(partly_loaded={55}, completed={54, 56})),
    ],
)
def test_restore_continues_in_a_database_that_is_empty_or_from_its_interrupted_run(comment, existing, leftovers):
    assert check_database_copy(comment, existing) == leftovers


@pytest.mark.parametrize(
    ("comment", "existing", "named"),
    [
        (None, [f"orders {NAME}"], "shop=shop_restored"),
        (f"{restore_plan.LOADING_COMMENT}kw-1/{OTHER_NAME}", ["orders"], f"backup={OTHER_NAME}"),
        (LOADING, ["orders"], "drop database copy"),
        (RENAMING, ["orders", f"orders {NAME}"], "copy.orders"),
    ],
)
def test_restore_is_refused_in_a_database_with_tables_that_it_has_not_created(comment, existing, named):
    with fails_with("exists", named, resumable=False):
        check_database_copy(comment, existing)


def test_restore_of_single_tables_continues_and_lists_temporary_tables_of_other_backups():
    existing = ["orders", f"items {NAME}", f"items {OTHER_NAME}", f"people {OTHER_NAME}"]
    leftovers = check_database_copy(None, existing, {"shop.orders": "copy.orders", "shop.items": "copy.items"})
    assert leftovers == Leftovers({55}, {54}, (f'"copy"."public"."items {OTHER_NAME}"',))


@pytest.mark.parametrize(
    ("tables", "reason", "named"),
    [
        ({"shop.orders": "copy.orders"}, "exists", "copy.orders"),
        ({"shop.orders": "copy.orders", "shop.items": "nosuch.items"}, "exists", "copy.orders"),
        ({"shop.orders": "copy.old.orders"}, "exists", "copy.old.orders"),  # KWDB 3.2.1 would refuse to rename it
        ({"shop.orders": "nosuch.orders"}, "not_found", "nosuch"),
    ],
)
def test_single_table_is_refused_if_its_name_is_taken_or_its_database_is_missing(tables, reason, named):
    with fails_with(reason, named, resumable=False):
        check_database_copy(None, ["orders"], tables)
    assert check_database_copy(None, ["orders"], {"shop.orders": "copy.old.before"}) == Leftovers()


@pytest.mark.parametrize(("are_same", "completed"), [([True, True], {54}), ([True, False], None)])
def test_existing_single_table_counts_as_restored_only_with_all_rows_of_the_backup(monkeypatch, are_same, completed):
    monkeypatch.setattr(restore_obstacles, "list_table_parts", lambda _backup, _tables: are_same)
    monkeypatch.setattr(restore_obstacles, "has_same_rows_as_backup", lambda _session, is_same: is_same)
    tables = {"shop.orders": "copy.orders", "shop.items": "copy.items"}
    with nullcontext() if completed else fails_with("exists", "copy.orders"):
        assert check_database_copy(None, ["orders", f"items {NAME}"], tables).completed == completed
