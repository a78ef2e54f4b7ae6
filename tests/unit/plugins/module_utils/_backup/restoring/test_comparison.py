# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Differences between a table and its backup, and their description for users."""

from dataclasses import replace

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.restoring.comparison import (
    Differences,
    compare_rows,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.schema.items import Column, Item

COLUMNS = (Column("id", "INT8"), Column("x", "FLOAT4"), Column("y", "FLOAT8"), Column("z", "FLOAT4[]"))
KINDS = Item("shop", "public", "kinds", "table", 54, "", columns=COLUMNS, key=("id",))
SAVED = [["1", "1.1", "1.1", "ARRAY[0.1,NULL]"], ["2", None, None, None], ["3", "NaN", "Infinity", None]]


def test_comparison_with_a_backup_ignores_further_digits_only_of_float4_values():
    """Backups of 3.1.0 have the short form. 3.2.1 returns more digits for the same value."""
    now = [["1", "1.100000023841858", "1.1", "ARRAY[0.10000000149011612,NULL]"], *SAVED[1:]]
    assert compare_rows(KINDS, SAVED, now) == Differences() and not Differences().description
    now[0][2] = "1.100000023841858"
    assert compare_rows(KINDS, SAVED, now).changed == 1


def test_differences_from_a_backup_are_described_with_examples_of_rows():
    now = [["1", "1.2", "1.1", "ARRAY[0.1,NULL]"], SAVED[1], ["4", None, None, None]]
    differences = compare_rows(KINDS, SAVED, now)
    assert differences == Differences(1, 1, 1, ("id 1", "id 3")) and not differences.has_all_saved_rows
    assert differences.description.endswith("(such as id 1; id 3)")
    assert compare_rows(KINDS, SAVED, [*SAVED, ["5", None, None, None]]).has_all_saved_rows


def test_changed_row_of_a_time_series_counts_as_missing_and_added():
    """Its key is only the timestamp, which several devices share. The tags of a device do have a key."""
    series, changed = replace(KINDS, series=True), [["1", "1.2", None, None], *SAVED[1:]]
    assert compare_rows(series, SAVED, changed) == Differences(missing=1, added=1)
    assert compare_rows(replace(series, kind="tags"), SAVED, changed) == Differences(changed=1, keys=("id 1",))
    assert "2 devices" in Differences(tags=2).description


@pytest.mark.parametrize(
    ("kind", "filled_in", "inserted", "another"),
    [
        ("TIMESTAMPTZ", "2026-12-29 22:05:41.297096439+00:00", "2026-12-29 22:05:41.297096+00:00", "2026-12-29 22:05:41.297097+00:00"),
        ("TIMESTAMP", "2026-12-31 23:59:59.9999995+00:00", "2027-01-01 00:00:00+00:00", "2027-01-01 00:00:10+00:00"),
        ("TIMESTAMP(0)", "2026-12-29 22:05:39.73+00:00", "2026-12-29 22:05:40+00:00", "2026-12-29 22:05:04+00:00"),
        ("TIME(2)", "01:02:03.456789", "01:02:03.46", "01:02:03.45"),
        ("DECIMAL(8,2)", "1.235", "1.24", "1.23"),
        ("DECIMAL(40,2)", "3", "3.00", "NaN"),
    ],
)  # fmt: skip
def test_default_of_a_later_column_equals_the_value_that_insert_makes_of_it(kind, filled_in, inserted, another):
    table = replace(KINDS, columns=(Column("id", "INT8"), Column("x", kind)))
    assert compare_rows(table, [["1", filled_in]], [["1", inserted]]) == Differences()
    assert compare_rows(table, [["1", filled_in]], [["1", another]]).changed == 1
