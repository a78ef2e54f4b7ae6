# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Option values that users type as text or JSON and that become lists, dictionaries or seconds."""

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common import values

from tests.support.failures import refuses_option


@pytest.mark.parametrize(
    ("typed", "entries"),
    [
        ("shop, crm ,", ["shop", "crm"]),
        ('["shop", "a,b"]', ["shop", "a,b"]),
        ("[shop, crm]", ["shop", "crm"]),
        (["shop"], ["shop"]),
        ("--vmodule=raft=1,store=2, --x", ["--vmodule=raft=1,store=2", "--x"]),
        ("--vmodule,raft=1,store=2 , -x", ["--vmodule", "raft=1,store=2", "-x"]),
        ("", []),
    ],
)
def test_list_is_parsed_from_text_and_json(typed, entries):
    assert values.parse_list("x", typed) == entries == list(values.parse_text_list("x", typed))


def test_duration_value_typed_as_a_number_or_with_units_is_parsed_to_seconds():
    assert [values.parse_seconds(text) for text in ("180", 180, " 3m\n", "3 min", "00:03:00")] == [180.0] * 5
    assert [values.parse_seconds(text) for text in ("-1", "x", None, True, "3 x")] == [None] * 5
    assert values.parse_seconds("0") == 0


def test_typed_value_that_is_no_list_or_dictionary_is_refused_with_the_accepted_formats():
    with refuses_option("x", "JSON or YAML"):
        values.parse_list_or_dict("x", "{a", dict)
