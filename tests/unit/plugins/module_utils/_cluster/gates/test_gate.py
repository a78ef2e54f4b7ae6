# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""What all gates have in common (catalog, text, which are waived), and gate protected before a removal."""

from dataclasses import replace

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.gates import remove as removal
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.gates.gate import (
    Gate,
    format_gate_lines,
    mark_waived_gates,
    select_failed_gates,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec import gate_catalog

from tests.support.cluster.factories import gate, gate_names


def test_only_failed_and_waivable_gates_are_waived():
    names = [rule.name for rule in gate_catalog.GATE_RULES]
    found = [Gate(name, "0", "1", False, "no") for name in names]
    judged = mark_waived_gates(found, names)
    assert [item.name for item in judged if item.waived] == list(gate_catalog.WAIVABLE)
    assert gate_names(select_failed_gates(judged)) == [rule.name for rule in gate_catalog.GATE_RULES if rule.why_not]
    assert [item.name for item in mark_waived_gates(found, ["space"]) if item.waived] == ["space"]
    passed = Gate("space", "0", "1", True, "fine")
    assert mark_waived_gates([passed], ["space"]) == [passed]


def test_plan_shows_each_gate_once_and_only_the_limits_that_are_missed():
    holds = Gate("nodes_live", "3 of 3", "all", True)
    jobs = Gate("jobs_running", "1", "≤ 0", False)
    space = Gate("space", "3", "≤ 2", False)
    gates = [holds, holds, jobs, replace(jobs, waived=True), space, replace(space, value="unknown")]
    assert format_gate_lines(gates) == [
        "ok       nodes_live    3 of 3",
        "waits    jobs_running  1 (required: ≤ 0)",
        "waived   jobs_running  1 (required: ≤ 0)",
        "REFUSES  space         3 (required: ≤ 2)",
        "waits    space         unknown",
    ]


def test_long_value_of_a_gate_continues_in_its_column():
    first, second = format_gate_lines([Gate("space", "word " * 20, "", True)])
    assert len(first) <= 76
    assert second.index("word") == first.index("word")


def test_gate_is_formatted_for_the_module_result():
    found = Gate("space", "3", "≤ 2", False, "too little")
    fields = {"name": "space", "value": "3", "limit": "≤ 2", "holds": False, "sentence": "too little", "waived": False}
    assert found.to_module_result() == {**fields, "waits": False}
    assert found.to_progress_entry() == {"name": "space", "holds": False, "text": "too little"}
    assert replace(found, waived=True).to_progress_entry() == {"name": "space", "holds": True, "text": "3 (≤ 2)"}


def test_every_gate_rule_has_a_unique_name_steps_and_a_description():
    assert len(gate_catalog.BY_NAME) == len(gate_catalog.GATE_RULES)
    for rule in gate_catalog.GATE_RULES:
        assert rule.before and rule.text and not rule.text.endswith("."), rule.name
        assert rule.name.replace("_", "").isalpha(), rule.name


@pytest.mark.parametrize(
    ("confirm", "value", "holds"), [("kw", "kw", True), (None, "nothing", False), ("", "nothing", False), ("kw-1", "kw-1", False), ("KW", "KW", False)]
)  # fmt: skip
def test_gate_before_a_removal_holds_only_if_the_cluster_name_is_confirmed(confirm, value, holds):
    found = removal.check_removal_confirmed("kw", confirm)
    assert gate([found], "confirmed") == (value, "kw", holds) and "'kw'" in found.sentence


@pytest.mark.parametrize(
    ("tables", "value", "listed"),
    [
        ([], "0 tables", ""),
        (["bank.accounts"], "1 table", "(bank.accounts)"),
        (["a.a", "a.b", "a.c"], "3 tables", "(a.a, a.b, a.c)"),
        (["a.a", "a.b", "a.c", "a.d"], "4 tables", "(a.a, a.b, a.c …)"),
        (None, "unknown", ""),
    ],
)
def test_gate_protected_fails_before_the_removal_of_a_cluster_with_tables(tables, value, listed):
    found = removal.check_deletion_protection(tables, is_enabled=True)
    assert gate([found], "protected") == (value, "no tables, or off", tables == [])
    assert listed in found.sentence and "deletion_protection" in found.sentence
    off = removal.check_deletion_protection(tables, is_enabled=False)
    assert gate([off], "protected") == ("off", "no tables, or off", True)
