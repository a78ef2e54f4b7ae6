# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Conversion of SQL values to JSON and to text, and of arguments from JSON."""

import json

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._sql import json_values


@pytest.mark.parametrize(("value", "expected"), [
    (None, None), ("NULL", "NULL"), (2**70, 2**70), (1.5, 1.5), (float("nan"), "nan"), (b"\x00\xff", "AP8="),
    ([1, None, [b"a"]], [1, None, ["YQ=="]]), ({"k": (1, 2)}, {"k": [1, 2]}),
])  # fmt: skip
def test_values_are_converted_to_json_types(value, expected):
    assert json_values.to_json_value(value) == expected
    json.dumps(json_values.to_json_value(value), allow_nan=False)


@pytest.mark.parametrize(("value", "expected"), [
    (None, None), ("it's", "it's"), (True, "true"), (5, "5"), (1.25, "1.25"), ([1, None, 'a,"b\\'], '{"1",NULL,"a,\\"b\\\\"}'),
    ([[1, 2], [3, 4]], '{{"1","2"},{"3","4"}}'), ({"a": [1]}, '{"a": [1]}'), (b"\x00\xff", "\\x00ff"),
])  # fmt: skip
def test_arguments_of_sql_statements_are_converted_from_json_values_to_text(value, expected):
    assert json_values.format_argument(value) == expected


def test_sql_times_are_converted_to_iso_8601_for_json():
    assert json_values.to_iso_time("2026-01-01 19:04:05.678+00:00") == "2026-01-01T19:04:05.678+00:00"
    assert json_values.to_iso_time("2026-01-01 19:04:05+08") == "2026-01-01T19:04:05+08:00"
    assert json_values.to_iso_time("2026-01-01") == "2026-01-01" and json_values.to_iso_time("infinity") == "infinity"


@pytest.mark.parametrize(
    ("sent", "expected"),
    [
        ("2026-12-19 01:02:03.5", "2026-12-19 01:02:03.5+00:00"),
        ("2026-12-19 01:02:03+00:00", "2026-12-19 01:02:03+00:00"),
        ("0044-03-15 12:00:00 BC", "-0043-03-15 12:00:00+00:00"),
        ("0001-12-31 00:00:00+00:00 BC", "0000-12-31 00:00:00+00:00"),
        ("4714-11-24 00:00:00 BC", "-4713-11-24 00:00:00+00:00"),
    ],
)
def test_sql_time_value_is_converted_to_the_text_of_a_cast_to_string(sent, expected):
    assert json_values.format_time_like_string_cast(sent) == expected


def test_duplicate_column_names_get_a_number():
    assert json_values.make_names_unique(["a", "b", "a", "a_2", "a"]) == ["a", "b", "a_2", "a_2_", "a_3"]


@pytest.mark.parametrize(
    ("value", "text"),
    [
        (None, None), ("x", "x"), ("", ""), (True, "true"), (False, "false"), (7, "7"), (1.5, "1.5"),
        ([1, 2, 3], "{1,2,3}"), ([], "{}"), ([1, None], "{1,NULL}"),
        ("2026-11-23T03:11:55.563748", "2026-11-23 03:11:55.563748"), ("2026-11-23Today", "2026-11-23Today"),
    ],
)  # fmt: skip
def test_sql_values_are_converted_to_the_text_that_the_command_line_prints(value, text):
    assert json_values.format_csv_value(value) == text
