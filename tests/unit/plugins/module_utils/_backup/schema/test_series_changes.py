# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The statements that give an older time series its newer columns."""

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.schema import series_changes
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.schema.items import Column, Item


def build_table(text):
    """Return a table for a text such as `a:2! b:3`: names and ids, with a mark for NOT NULL."""
    columns = {Column(word.split(":")[0], "INT4", id=int(word.split(":")[1][0])): "!" in word for word in text.split()}
    lines = [f"\t{column.name} INT4 {'NOT ' * is_required}NULL" for column, is_required in columns.items()]
    return Item(
        "p", "public", "t", "table", 80, "CREATE TABLE t (\n" + ",\n".join(lines) + "\n)", columns=tuple(columns)
    )


def plan(present, saved, pair):
    tables = build_table(present), build_table(saved)
    text = "; ".join(series_changes.plan_column_changes(*tables, pair(*tables))).replace('"', "")
    return text.replace("ALTER TABLE p.public.t ", "").replace(" COLUMN", "").replace("before_upgrade", "")


@pytest.mark.parametrize(("present", "saved", "statements"), [
    ("a:2 b:3", "c:2 b:3", "RENAME a TO c"),
    ("a:2 b:3", "b:2 a:3", "RENAME a TO _2; RENAME b TO _3; RENAME _2 TO b; RENAME _3 TO a"),
    ("before_upgrade_2:2 b:3", "b:2 a:3", "RENAME b TO _3; RENAME _2 TO b; RENAME _3 TO a"),
    ("a:2 b:3", "b:3 a:4", "RENAME a TO _2; ADD a INT4; DROP _2"),
    ("a:2 x:4 y:5", "a:2 x:5 y:6 z:7", "ADD z INT4"),  # an interrupted run has added two under other ids
    ("a:2 x:4 y:5", "a:2 z:5 y:6", "RENAME y TO _5; ADD z INT4; ADD y INT4; DROP x; DROP _5"),  # and was given up
])  # fmt: skip
def test_old_columns_are_matched_by_id(present, saved, statements):
    assert plan(present, saved, lambda *tables: series_changes.pair_columns(*tables, 3)) == statements


@pytest.mark.parametrize(("present", "saved", "statements"), [
    ("a:2 b:3", "c:2", "RENAME a TO c"),
    ("a:2 c:4", "c:2", ""),
    ("a:2! c:4", "c:2!", "RENAME c TO _4; RENAME a TO c; DROP _4"),
    ("a:2! b:3", "b:3", "DROP a"),
])  # fmt: skip
def test_table_in_use_loses_only_columns_that_keep_rows_out(present, saved, statements):
    assert plan(present, saved, series_changes.pair_columns_in_use) == statements


@pytest.mark.parametrize(
    ("present", "saved", "longer"), [("30d", "1y", "1y"), ("1y", "2mon", ""), ("1d", "0s", "0s"), ("0s", "1d", "")]
)
def test_retention_only_grows(present, saved, longer):
    assert series_changes.find_longer_retention(f"retentions {present}", f"retentions {saved}") == longer
