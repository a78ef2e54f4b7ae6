# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Conversion of rows to CSV and back, and the SQL that reads rows, inserts them and calculates their checksums."""

import csv
import io
from dataclasses import replace

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.format import table_csv
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.schema.items import Column

from tests.support.backup.factories import TABLE, build_table

SPECIAL_TEXTS = ["a,b", 'say "hi"', "line\nbreak\r\nand more", "", "密码", '"', '""', ",", "\n"]
AS_OF = "AS OF SYSTEM TIME '1.0'"


def format_rows(item, values):
    return table_csv.format_csv_lines(item, table_csv.convert_rows_to_text(item, values))


def test_csv_keeps_special_characters_and_distinguishes_empty_text_from_null():
    rows = [[str(number), value] for number, value in enumerate([*SPECIAL_TEXTS, None])]
    text = "".join(f"{line}\n" for line in format_rows(build_table(), rows))
    assert list(table_csv.parse_csv_rows(io.StringIO(text, newline="\n"))) == rows
    assert [row[1] for row in csv.reader(io.StringIO(text, newline=""))] == [*SPECIAL_TEXTS, ""]


def test_values_are_written_in_the_text_form_of_the_database():
    kinds = ("BOOL", "TIMESTAMP", "TIMESTAMPTZ(3)", "TIMESTAMP[]", "INTERVAL")
    table = replace(build_table(), columns=tuple(Column(f"c{number}", kind) for number, kind in enumerate(kinds)))
    values = [
        ("t", "2026-12-19 01:02:03.5", "0044-03-15 12:00:00+00:00 BC", "{2026-12-19}", "01:00:00"),
        ("f", *[None] * 4),
        (None,) * 5,
    ]
    assert format_rows(table, values[:1]) == format_rows(table, values)[:1]
    assert format_rows(table, values) == [
        'true,2026-12-19 01:02:03.5+00:00,-0043-03-15 12:00:00+00:00,"{2026-12-19}",01:00:00',
        "false,,,,",
        ",,,,",
    ]


def test_csv_row_of_a_backup_with_a_value_of_many_lines_is_parsed_in_linear_time():
    class Counted(str):
        """A line that tells how often its characters are looked at."""

        looks = 0

        def __contains__(self, what):
            Counted.looks += 1
            return super().__contains__(what)

    lines = [Counted(line) for line in ('1,"begins\n', *["goes on\n"] * 1000, 'ends"\n')]
    [row] = table_csv.parse_csv_rows(lines)
    assert row == ["1", "begins\n" + "goes on\n" * 1000 + "ends"]
    assert Counted.looks == len(lines)


def test_csv_that_ends_within_a_quoted_value_is_refused():
    with pytest.raises(ValueError):
        list(table_csv.parse_csv_rows(['1,"open\n']))
    assert list(table_csv.parse_csv_rows(["1,a"])) == [["1", "a"]]  # a file may end without a line break


@pytest.mark.parametrize(
    ("changes", "bounds", "rest"),
    [
        ({}, (None, ("9",)), f"""{AS_OF} WHERE "id" <= '9':::INT8 AND true ORDER BY "id\""""),
        ({}, (("9",), None), f"""{AS_OF} WHERE "id" > '9':::INT8 AND true ORDER BY "id\""""),
        ({"key": ()}, (None, None), f"{AS_OF} WHERE true"),
        ({"series": True}, (("1",), ("9",)), """WHERE "id" >= '1':::INT8 AND "id" < '9':::INT8 AND true"""),
        (
            {"key": ("id", "x")},
            (("9", "1.5"), None),
            f"""{AS_OF} WHERE ("id", "x") > ('9':::INT8, '1.5':::FLOAT4) AND true ORDER BY "id", "x\"""",
        ),
    ],
)
def test_query_that_reads_rows_selects_a_key_range_without_gap_or_overlap(changes, bounds, rest):
    table = replace(TABLE, columns=(Column("id", "INT8"), Column("x", "FLOAT4")), **changes)
    query = table_csv.build_slice_query(table, "1.0", *bounds, "true")
    assert query == f'SELECT "id", "x"::STRING FROM "shop"."public"."orders" {rest}'


@pytest.mark.parametrize(
    "convert", [table_csv.convert_rows_to_text, table_csv.format_csv_lines, table_csv.compute_row_checksums]
)
@pytest.mark.parametrize("values", [[["1"]], [["1", "2"], ["a", "b", "c"]]])
def test_csv_conversion_refuses_a_wrong_number_of_columns_or_values_instead_of_cutting_them_off(convert, values):
    with pytest.raises(ValueError):
        convert(build_table(), values)


def test_row_checksum_distinguishes_empty_text_from_null():
    assert len(set(table_csv.compute_row_checksums(build_table(), [["1", "1"], ["", None]]))) == 2


def test_query_that_reads_rows_selects_few_groups_by_key_range_and_many_by_group_number():
    """The database takes longer to plan a query with thousands of ranges than to read the slice."""
    few = table_csv.build_condition_for_row_groups(TABLE, [2, 3, 9], 4)
    assert few == '(("id" >= 32 AND "id" <= 63) OR ("id" >= 144 AND "id" <= 159))'
    assert table_csv.build_condition_for_row_groups(TABLE, [2], 4) == '(("id" >= 32 AND "id" <= 47))'
    scattered = table_csv.build_condition_for_row_groups(TABLE, range(0, 6000, 2), 4)
    assert scattered.startswith('"id" >> 4 IN (0, 2, 4, ') and " OR " not in scattered


@pytest.mark.parametrize(("key", "group"), [("id", '"id"'), ("text", 'crc32ieee(concat("text"::STRING))')])
def test_query_for_group_checksums_reads_as_of_the_backup_and_marks_null_in_texts(key, group):
    query = table_csv.build_group_checksums_query(replace(build_table(), key=(key,)), "t", None, None, 4, "1.0")
    assert query == (
        f"""SELECT {group} >> 4, count(*), xor_agg(md5("id"::STRING, '|Qm5vX2kd|', """
        f"""COALESCE("text"::STRING, '|N8hZt4wc|'))::BYTES) FROM t {AS_OF} GROUP BY 1"""
    )


def test_database_quotes_only_texts_in_the_csv_lines_of_its_checksum():
    query = table_csv.build_checksum_query(build_table(), "t", None, None)
    assert """concat(COALESCE("id"::STRING, ''), ',', COALESCE('"' || replace("text"::STRING,""" in query
