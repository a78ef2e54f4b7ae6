# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Lists, durations and texts in the forms in which users type them."""

from __future__ import annotations

from typing import Any

import pytest
import yaml
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common import values
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.unquoted_texts import (
    parse_text,
    refuse_unquoted_number,
)
from ansible_collections.kaiwudb.kubernetes.tests.unit.failures import refuses_option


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
def test_list_is_parsed_from_text_and_json(typed: Any, entries: list[str]) -> None:
    assert values.parse_list("x", typed) == entries == list(values.parse_text_list("x", typed))


def test_seconds_are_parsed_from_numbers_and_durations() -> None:
    assert [values.parse_seconds(text) for text in ("180", 180, " 3m\n", "3 min", "00:03:00")] == [180.0] * 5
    assert [values.parse_seconds(text) for text in ("-1", "x", None, True, "3 x")] == [None] * 5


@pytest.mark.parametrize("typed", ["on", "yes", "false"])
def test_unquoted_yaml_boolean_is_refused_as_a_text(typed: str) -> None:
    with refuses_option("x", "in quotes"):
        parse_text("x", yaml.safe_load(typed))


def test_unquoted_number_is_refused_as_a_text() -> None:
    for typed in ("00123456", "123456", "1.10", "12:34:56"):
        with refuses_option("x", "in quotes"):
            refuse_unquoted_number("x", yaml.safe_load(typed))
    assert refuse_unquoted_number("x", "00123456") == "00123456"
