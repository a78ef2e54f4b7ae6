# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Tables with aligned columns in any script."""

from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common import tables
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.tables import format_table


def test_columns_of_a_table_align_with_chinese_characters_and_accents():
    lines = format_table(("name", "rows"), [("订单", 1), ("cafe\u0301", 20), ("orders", 300)], right_aligned=(1,))
    assert lines == ["name    rows", "订单       1", "cafe\u0301      20", "orders   300"]
    assert {tables.measure_display_width(line) for line in lines} == {12}


def test_empty_column_of_a_table_is_omitted():
    lines = format_table(("cluster", "zone", "note"), [("a", None, ""), ("b", "", "held")])
    assert lines == ["cluster  note", "a", "b        held"]


def test_table_without_a_header_has_only_rows():
    lines = format_table((), [(9, "x", "one"), (10, "longer", "two")], right_aligned=(0,))
    assert lines == [" 9  x       one", "10  longer  two"]
    assert format_table((), []) == []


def test_long_cells_are_cut_off_except_the_last_column():
    assert [tables.shorten_text(text, 4) for text in ("abcd", "abcde", "单单单")] == ["abcd", "abc…", "单…"]
    long = "单" * 50
    assert format_table((), [(long, long)]) == [f"{'单' * 29}…  {long}"]
    assert format_table((), [(long, "x")], max_width=tables.UNLIMITED_WIDTH) == [f"{long}  x"]
