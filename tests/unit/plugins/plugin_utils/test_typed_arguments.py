# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Conversion of a task's arguments as users type them, and messages about invalid and unquoted values."""

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.plugin_utils.typed_arguments import (
    explain_doubtful_lifetimes,
    explain_invalid_values,
    explain_unquoted_values,
    normalize_arguments,
)


def test_arguments_are_converted_from_texts_with_blanks_and_units():
    """Ansible's own checks accept neither. Comments and passwords must not change."""
    names, text, number = {"type": "list", "elements": "str"}, {"type": "str"}, {"type": "int"}
    secret, state = {"type": "str", "no_log": True}, {"type": "str", "choices": ["present"]}
    for option, kind, typed, meant in (
        ("databases", names, "shop, crm ", ["shop", "crm"]),
        ("tables", names, '["a.b", "c.d"]', ["a.b", "c.d"]),
        ("include", names, ["users "], ["users"]),
        ("as_of", text, " a, b\n", "a, b"),
        ("comment", text, " a ", " a "),
        ("locality", text, "a ", "a "),  # pods would restart for another text
        ("login_password", secret, "a ", "a "),
        ("state", state, "present ", "present"),
        ("seconds", number, "10 min", "600"),
        ("seconds", number, "10 x", "10 x"),
        ("hours", number, "2d", "48"),
        ("hours", number, "90m", "90m"),
        ("gc_ttlseconds", number, "25h", "90000"),
        ("range_max_bytes", number, "512Mi", str(512 << 20)),
        ("range_max_bytes", number, "1.5", "1.5"),
        ("keep", number, "3 ", "3 "),
    ):
        assert normalize_arguments({option: kind}, {option: typed}) == {option: meant}
    tables = {"tables": {"type": "dict"}}
    for typed, meant in (
        ("a.b=a.c, a.d ", {"a.b": "a.c", "a.d": ""}),
        (["a.b"], {"a.b": ""}),
        ('["a.b", "c.d=e.f"]', {"a.b": "", "c.d": "e.f"}),
        ("[a.b=a.c]", {"a.b": "a.c"}),
        ("a.b = a.c", {"a.b": "a.c"}),
        ("a.b=a.c d.e=d.f", "a.b=a.c d.e=d.f"),  # Ansible's own form
        ('{"a.b": "a.c"}', '{"a.b": "a.c"}'),
        ({"a.b": "a.c"}, {"a.b": "a.c"}),
        (["a.b", {"c.d": "e.f"}], ["a.b", {"c.d": "e.f"}]),  # Ansible refuses it
    ):
        assert normalize_arguments(tables, {"tables": typed}) == {"tables": meant}


@pytest.mark.parametrize(
    ("kind", "value", "named"),
    [
        ({"type": "int"}, "three", "'three'"),
        ({"type": "int"}, 2.5, "'2.5'"),
        ({"type": "bool"}, "ja", "'ja'"),
        ({"type": "str", "choices": ["drained", "ready"]}, "drain", "drained, ready"),
        ({"type": "list", "choices": ["users"]}, ["users", "user"], "'user'"),
        ({"type": "dict", "options": {"mode": {}}}, True, "mode"),
        ({"type": "dict", "options": {"mode": {}}}, "fast", "mode"),
        ({"type": "str"}, "a\0b", "NUL"),
        ({"type": "list"}, ["a", "\0"], "NUL"),
    ],
)
def test_task_argument_with_an_invalid_value_is_reported_with_its_variable(kind, value, named):
    [message] = explain_invalid_values({"a": kind}, {"a": value}, {"a": "kaiwudb_a"})
    assert message.startswith("kaiwudb_a: ") and named in message


def test_task_arguments_with_valid_values_are_not_reported():
    kinds = {
        "n": {"type": "int"},
        "b": {"type": "bool"},
        "c": {"type": "list", "choices": ["x"]},
        "d": {"type": "dict", "options": {"m": {}}},
    }
    for given in (
        {"n": "3", "b": "Yes", "c": ["x"], "d": {"m": 1}},
        {"n": 3.0, "b": 0, "c": [], "d": "m=1"},
        {"n": "3.0", "b": True, "d": '{"m": 1}'},
        dict.fromkeys(kinds),
        dict.fromkeys(kinds, ""),
    ):
        assert explain_invalid_values(kinds, given, {}) == []


def test_task_argument_with_an_unquoted_password_is_reported_without_its_value():
    arguments = {"password": {"type": "str", "no_log": True}, "database": {"type": "str"}, "replicas": {"type": "str"}}
    given = {"password": 42798, "database": True, "replicas": 30}
    messages = explain_unquoted_values(arguments, given, {"password": "kaiwudb_password"})
    assert [line.partition(":")[0] for line in messages] == ["kaiwudb_password", "database"]
    assert "42798" not in messages[0] and "quotes" in messages[0]
    assert explain_unquoted_values(arguments, {"password": "00123456", "database": "shop", "replicas": 3}, {}) == []


@pytest.mark.parametrize(
    "given",
    [
        {"retentions": "6M"},
        {"gc_ttlseconds": "6m"},
        {"databases": ["shop", {"retentions": "6m"}, {"retentions": "1h6m"}]},
        {"zones": '[{"gc_ttlseconds": "6M"}, {"gc_ttlseconds": 600}]'},
    ],
)
def test_lifetime_that_may_be_meant_as_months_is_explained_with_both_spellings(given):
    [message] = explain_doubtful_lifetimes(given)
    assert "6min or 6mon" in message
