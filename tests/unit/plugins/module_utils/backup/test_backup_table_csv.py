# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Conversion of rows to CSV and back, and the queries that read and insert them."""

from __future__ import annotations

import csv
import io
from dataclasses import replace
from typing import Any

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup import table_csv
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.items import Column, Item
from ansible_collections.kaiwudb.kubernetes.tests.unit.plugins.module_utils.backup.factories import TABLE, build_table

NASTY = ["a,b", 'say "hi"', "line\nbreak\r\nand more", "", "密码", '"', '""', ",", "\n"]


def format_rows(item: Item, values: list[Any]) -> list[str]:
    return table_csv.format_csv_lines(item, table_csv.convert_rows_to_text(item, values))


def test_csv_keeps_special_characters_and_distinguishes_empty_text_from_null() -> None:
    values = [*((str(number), value) for number, value in enumerate(NASTY)), ("9", None)]
    text = "".join(f"{line}\n" for line in format_rows(build_table(), values))
    found = list(table_csv.parse_csv_rows(io.StringIO(text, newline="\n")))
    assert found == [[str(number), value] for number, value in enumerate(NASTY)] + [["9", None]]
    assert [row[1] or None for row in csv.reader(io.StringIO(text, newline=""))] == [
        value or None for value in NASTY
    ] + [None]


def test_values_are_written_in_the_text_form_of_the_database() -> None:
    kinds = ("BOOL", "TIMESTAMP", "TIMESTAMPTZ(3)", "TIMESTAMP[]", "INTERVAL")
    several = replace(build_table(), columns=tuple(Column(f"c{number}", kind) for number, kind in enumerate(kinds)))
    values = [
        ("t", "2026-12-19 01:02:03.5", "0044-03-15 12:00:00+00:00 BC", "{2026-12-19}", "01:00:00"),
        ("f", *[None] * 4),
        (None,) * 5,
    ]
    assert format_rows(several, values) == [
        'true,2026-12-19 01:02:03.5+00:00,-0043-03-15 12:00:00+00:00,"{2026-12-19}",01:00:00',
        "false,,,,",
        ",,,,",
    ]


def test_csv_value_with_many_lines_is_parsed_in_linear_time() -> None:
    class Counted(str):
        """A line that tells how often its characters are looked at."""

        looks = 0

        def count(self, *what: Any) -> int:
            Counted.looks += 1
            return super().count(*what)

    lines = [Counted(line) for line in ('1,"begins\n', *["goes on\n"] * 1000, 'ends"\n')]
    [row] = table_csv.parse_csv_rows(lines)
    assert row == ["1", "begins\n" + "goes on\n" * 1000 + "ends"]
    assert Counted.looks == len(lines)


def test_csv_that_ends_within_a_quoted_value_is_refused() -> None:
    with pytest.raises(ValueError, match="within a value"):
        list(table_csv.parse_csv_rows(['1,"open\n']))
    assert list(table_csv.parse_csv_rows(["1,a"])) == [["1", "a"]]  # a file may end without a line break


def test_neighbouring_slices_have_neither_gap_nor_overlap() -> None:
    first = table_csv.build_slice_query(build_table(), "1.0", None, ("100",))
    second = table_csv.build_slice_query(build_table(), "1.0", ("100",), None)
    table = 'FROM "shop"."public"."orders" AS OF SYSTEM TIME \'1.0\''
    assert first.endswith(f"""{table} WHERE "id" <= '100':::INT8 ORDER BY "id\"""")
    assert second.endswith(f"""{table} WHERE "id" > '100':::INT8 ORDER BY "id\"""")


def test_insert_statement_has_at_most_500_rows() -> None:
    found = list(
        table_csv.build_insert_statements(
            build_table(), '"shop"."orders"', ([str(number), None] for number in range(1200))
        )
    )
    assert [len(rows) for _text, rows in found] == [500, 500, 200]
    assert found[0][0].startswith(
        'INSERT INTO "shop"."orders" ("id", "text") SELECT c0::INT8, c1::STRING FROM (VALUES (\'0\', NULL)'
    )


def test_many_scattered_changes_are_selected_by_group_and_not_by_range() -> None:
    """The database takes longer to plan a query with thousands of ranges than to read the slice."""
    assert (
        table_csv.build_condition_for_row_groups(TABLE, [2, 3, 9], 4)
        == '(("id" >= 32 AND "id" <= 63) OR ("id" >= 144 AND "id" <= 159))'
    )
    scattered = table_csv.build_condition_for_row_groups(TABLE, range(0, 6000, 2), 4)
    assert scattered.startswith('"id" >> 4 IN (0, 2, 4, ') and " OR " not in scattered
