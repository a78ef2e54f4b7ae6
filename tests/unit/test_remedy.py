# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Remedies and their commands. These tests need Ansible's controller, which ansible-test hides from those of module_utils."""

import json
import shlex

import pytest
from ansible.parsing.splitter import parse_kv
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.errors import InputError, Refusal, TaskError
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.remedy import INVENTORY_ARGUMENTS, Remedy
from ansible_collections.kaiwudb.kubernetes.plugins.plugin_utils.short_failures import shorten_for_terminal

REPLACE = Remedy("replace_node", {"node": "kw-2"}, first="Add a machine.", is_decision=True)


def test_command_chooses_the_cluster_of_the_run(monkeypatch):
    monkeypatch.setenv(INVENTORY_ARGUMENTS, "--limit kw")
    assert (
        REPLACE.format_command() == "ansible-playbook --limit kw kaiwudb.kubernetes.replace_node -e kaiwudb_node=kw-2"
    )


def test_awx_gets_a_job_template_but_its_report_a_command(monkeypatch):
    monkeypatch.setenv("AWX_JOB_ID", "7")
    assert REPLACE.format_command() == "the job template of replace_node.yml, with kaiwudb_node=kw-2"
    assert REPLACE.format_command("-i hosts").startswith("ansible-playbook -i hosts ")


@pytest.mark.parametrize(
    ("value", "read"),
    [
        ("SET a.b = 0", "SET a.b = 0"),
        ("it's so", "it's so"),
        (False, "false"),
        (4, "4"),
        ("daily 02:30", "daily 02:30"),
        (["--a=b"], ["--a=b"]),
        ({"A": "b"}, {"A": "b"}),
    ],
)
def test_ansible_reads_the_value_from_the_command(value, read):
    argument = shlex.split(Remedy("deploy", {"x": value}).format_command())[-1]
    assert (json.loads if argument.startswith("{") else parse_kv)(argument) == {"kaiwudb_x": read}


def test_failure_returns_its_remedies():
    [returned] = Refusal("no", "node_gone", remedies=[REPLACE]).result()["remedies"]
    assert Remedy.from_result(returned) == REPLACE


@pytest.mark.parametrize("advice", ["Replace it.", f"Replace it: {REPLACE.format_command()}"])
def test_terminal_prints_the_command_once(advice):
    shown = shorten_for_terminal(Refusal("no", "node_gone", advice, remedies=[REPLACE]).result())
    assert shown["msg"].count(REPLACE.format_command()) == 1


@pytest.mark.parametrize(
    ("error", "first"),
    [
        (Refusal("it is full", "space", "Add a disk."), "Add a disk."),
        (TaskError("it is full", "space"), "Correct the cause: it is full"),
        (InputError("replicas", "too few"), "Correct replicas."),
    ],
)
def test_failure_without_a_playbook_says_what_to_do_before_the_same_run(error, first):
    assert error.remedies == (Remedy(first=first),)


def test_terminal_prints_the_conditions_of_a_command():
    fewer = Remedy("scale", {"replicas": 3}, first="Save its rows.", is_decision=True, changes_inventory=True)
    shown = shorten_for_terminal(TaskError("no", "space", remedies=[Remedy(first="Wait."), fewer]).result())
    conditions = "Or, if you decide so: Save its rows. Keep its values in the inventory."
    assert shown["msg"] == f"no   {conditions} {fewer.format_command()}"
