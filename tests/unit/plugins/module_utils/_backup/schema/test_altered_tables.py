# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Statements that KWDB 3.2.2 shows for altered tables, and refuses to run."""

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.schema.altered_tables import make_creatable
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.schema.items import Column, Item
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._sql.statements import split_statements

COLUMNS = tuple(Column(name, "INT4") for name in ("k", "n, m", "x", "y"))
KEY = 'CONSTRAINT "primary" PRIMARY KEY (k ASC, "n, m" DESC)'


def build_create(*lines, end=""):
    return "CREATE TABLE t (\n\t" + ",\n\t".join(lines) + f"\n){end}"


def rewrite(create, *alter):
    table = make_creatable(Item("shop", "side", "t", "table", 78, create, alter, columns=COLUMNS))
    return [*(statement.text.strip() for statement in split_statements(table.create)), *table.alter]


@pytest.mark.parametrize("parent", ["t", "shop.t", '"shop"."side"."t"'])
def test_table_that_is_interleaved_in_itself_has_no_parent(parent):
    assert rewrite(build_create(KEY, end=f" INTERLEAVE IN PARENT {parent} (k)")) == [build_create(KEY)]


def test_parent_with_the_same_name_in_another_schema_stays():
    create = build_create(KEY, end=' INTERLEAVE IN PARENT "shop"."public"."t" (k)')
    assert rewrite(create) == [create]


def test_indexes_do_not_store_dropped_columns_or_those_of_the_primary_key():
    create = build_create(KEY, 'INDEX a (x ASC) STORING ("n, m", y)', "INDEX b (x DESC) STORING (k, gone)")
    assert rewrite(create, "CREATE INDEX c ON t (x ASC) STORING (k) INTERLEAVE IN PARENT p (x)") == [
        build_create(KEY, "INDEX a (x ASC) STORING (y)", "INDEX b (x DESC)"),
        "CREATE INDEX c ON t (x ASC) INTERLEAVE IN PARENT p (x)",
    ]


@pytest.mark.parametrize(
    ("column", "kept"),
    [
        ("n INT4 NULL", " ON DELETE SET NULL ON UPDATE SET DEFAULT"),
        ("n INT4 NOT NULL DEFAULT 1", " ON UPDATE SET DEFAULT"),
        ("n INT4 NOT NULL", ""),
    ],
)
def test_foreign_key_keeps_only_the_actions_that_its_column_allows(column, kept):
    key = "ALTER TABLE t ADD CONSTRAINT f FOREIGN KEY (n) REFERENCES p(k)"
    create = build_create("k INT4 NOT NULL", column)
    assert rewrite(create, f"{key} ON DELETE SET NULL ON UPDATE SET DEFAULT") == [create, key + kept]


def test_computed_column_gets_its_default_afterwards():
    create = build_create("k INT4 NULL DEFAULT 1", "n INT4 NULL DEFAULT '5' AS (k * 2) STORED")
    assert rewrite(create) == [
        build_create("k INT4 NULL DEFAULT 1", "n INT4 NULL AS (k * 2) STORED"),
        "ALTER TABLE \"t\" ALTER COLUMN n SET DEFAULT '5'",
    ]


def test_table_with_a_hash_sharded_index_gets_its_partitions_afterwards():
    lines, partitions = (KEY, "INDEX i (n ASC) USING HASH WITH BUCKET_COUNT = 4"), " PARTITION BY LIST (k) (…)"
    assert rewrite(build_create(*lines, end=partitions)) == [build_create(*lines), f'ALTER TABLE "t"{partitions}']


def test_table_without_columns_begins_without_a_comma():
    assert rewrite('CREATE TABLE t (,\n\tFAMILY "primary" (rowid)\n)') == [build_create('FAMILY "primary" (rowid)')]
