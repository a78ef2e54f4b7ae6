# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""An extra variable that narrows another playbook is never ignored in silence."""

import json
import re

import pytest
import yaml
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.errors import Refusal
from ansible_collections.kaiwudb.kubernetes.plugins.plugin_utils.foreign_variables import (
    PLAYBOOK,
    Command,
    Run,
    check_extra_vars,
    read_run,
)
from ansible_collections.kaiwudb.kubernetes.plugins.plugin_utils.known_variables import READ_BY, SELECTS

from tests import REPO

AWX = yaml.safe_load((REPO / "examples/awx/job-templates.yml").read_text(encoding="utf-8"))
TEMPLATES = {template["name"]: template for template in AWX["kaiwudb_awx_job_templates"]}


def check(playbook, extra_vars, *, run=None, is_typed=True, inventory=None, is_strict=False):
    """Return "refused", "warned" or "silent", and the message."""
    arguments = [json.dumps(extra_vars) if is_typed else "@vars.yml"]
    command = Command(run or [f"kaiwudb.kubernetes.{playbook}"], extra_vars, arguments)
    try:
        warnings = check_extra_vars(
            {PLAYBOOK: playbook, **(inventory or {}), **extra_vars}, command, is_strict=is_strict
        )
    except Refusal as refusal:
        return "refused", refusal.result()["msg"]
    return "warned" if warnings else "silent", " ".join(warnings)


@pytest.mark.parametrize(
    ("playbook", "typed", "outcome", "named"),
    [
        ("stop", "node=db-2", "refused", "playbook decommission or replace_node"),
        ("remove", "node=db-2", "refused", "playbook decommission"),
        ("remove", "database=shop", "refused", "playbook sql"),
        ("remove", "state=stopped", "refused", "playbooks stop"),
        ("restart", "kubernetes_node=w3", "refused", "playbook maintain_node"),
        ("scale", "node=db-1", "refused", "playbook decommission"),
        ("restore", "as_of=-2h", "refused", "Use kaiwudb_restore_backup"),
        ("restore", "table=shop.t", "refused", "Use kaiwudb_restore_tables"),
        ("decommission", "state=active", "refused", "Use kaiwudb_node_state"),
        ("decommission", "state=active node_state=active", "warned", "Use kaiwudb_node_state"),
        ("backup", "as_of=-2h", "warned", "Use kaiwudb_backup_as_of"),
        ("status", "node=db-2", "warned", "playbook decommission"),
        ("upgrade", "waves=1,50%", "warned", "Use kaiwudb_serial"),
        ("report", "report_file=out", "warned", "Use kaiwudb_report_dest"),
        ("restore", "new_name=shop.old", "warned", "playbook recover_table"),
        ("stop", "state=stopped", "silent", ""),
        ("remove", "state=absent", "silent", ""),
        ("backup", "state=present image=kwdb:2", "silent", ""),
        ("stop", "node= table=", "silent", ""),
    ],
)
def test_variable_of_another_playbook_is_named_and_refused_where_it_does_harm(playbook, typed, outcome, named):
    extra_vars = dict(f"kaiwudb_{word}".split("=") for word in typed.split())
    found, message = check(playbook, extra_vars)
    assert found == outcome
    assert named in message


@pytest.mark.parametrize("playbook", READ_BY)
def test_playbook_is_silent_about_exactly_the_selectors_that_it_reads(playbook):
    silent = {name for name in SELECTS if check(playbook, {name: "x"})[0] == "silent"}
    assert silent == SELECTS.keys() & READ_BY[playbook]


@pytest.mark.parametrize(
    ("extra_vars", "how", "outcome"),
    [
        ({}, {"inventory": {"kaiwudb_node": 2}}, "silent"),
        ({"kaiwudb_node": 0}, {}, "refused"),
        ({"kaiwudb_node": 2}, {"is_typed": False}, "refused"),
        ({"kaiwudb_database": "shop"}, {"is_typed": False}, "warned"),
        ({"kaiwudb_as_of": "-2h"}, {}, "warned"),
        ({"kaiwudb_as_of": "-2h"}, {"is_strict": True}, "refused"),
        ({"kaiwudb_node": 2, "awx_workflow_job_id": 7}, {"is_strict": True}, "warned"),
        ({"kaiwudb_waves": 1}, {"is_typed": False}, "silent"),
        ({"kaiwudb_waves": 1}, {"run": ["other.collection.site"]}, "silent"),
        ({"kaiwudb_node": 2, "awx_workflow_job_id": 7}, {}, "warned"),
        ({"kaiwudb_node": 2}, {"run": ["kaiwudb.kubernetes.replace_node", "kaiwudb.kubernetes.stop"]}, "silent"),
        ({"kaiwudb_node": 2}, {"run": ["kaiwudb.kubernetes.stop", "kaiwudb.kubernetes.start"]}, "refused"),
        ({"kaiwudb_node": 2}, {"run": ["other.collection.site"]}, "warned"),
        ({"kaiwudb_node": "db-2"}, {"inventory": {"kaiwudb_name": "{{ kaiwudb_node[:-2] }}"}}, "silent"),
    ],
)
def test_selector_is_only_refused_if_nothing_else_can_read_it(extra_vars, how, outcome):
    assert check("stop", extra_vars, **how)[0] == outcome


def test_imports_are_followed(tmp_path):
    (tmp_path / "parts").mkdir()
    (tmp_path / "site.yml").write_text("- import_playbook: parts/first.yml\n")
    (tmp_path / "parts/first.yml").write_text(
        "- {ansible.builtin.import_playbook: kaiwudb.kubernetes.backup, vars: {key: !vault x}}\n"
        f"- import_playbook: {REPO}/playbooks/stop.yml\n"
    )
    assert read_run(["site.yml"], tmp_path) == Run({"backup", "stop"})


@pytest.mark.parametrize(
    ("play", "outcome"),
    [
        ({"roles": ["kaiwudb.kubernetes.replace_node"]}, "silent"),
        ({"tasks": [{"debug": {"var": "kaiwudb_node"}}]}, "silent"),
        ({"roles": ["kaiwudb.kubernetes.scale"]}, "warned"),
        ({"roles": ["own"]}, "warned"),
    ],
)
def test_selector_may_be_for_a_play_of_the_user(tmp_path, play, outcome):
    site = tmp_path / "site.yml"
    site.write_text(json.dumps([{"hosts": "all", **play}, {"import_playbook": "kaiwudb.kubernetes.stop"}]))
    assert check("stop", {"kaiwudb_node": 2}, run=[str(site)])[0] == outcome


def list_variables(job):
    return {*job.get("extra_vars", ()), *(question["variable"] for question in job.get("survey", ()))}


@pytest.mark.parametrize("template", TEMPLATES.values(), ids=TEMPLATES)
def test_shipped_job_asks_only_for_what_its_playbook_reads(template):
    [playbook] = read_run([template["playbook"]], REPO / "examples/awx/project").playbooks
    assert list_variables(template) <= READ_BY[playbook]


def test_shipped_workflows_give_their_jobs_no_selector():
    for workflow in AWX["kaiwudb_awx_workflows"]:
        given = list_variables(workflow).union(*(node.get("extra_data", ()) for node in workflow["nodes"]))
        assert given.isdisjoint(SELECTS)


@pytest.mark.parametrize("folder", ["docs/en", "docs/zh"])
def test_commands_of_the_manual_get_no_warning(folder):
    text = "\n".join(page.read_text(encoding="utf-8") for page in (REPO / folder).rglob("*.md")).replace("\\\n", " ")
    for command in re.findall(r"ansible-playbook [^\n`#]*", text):
        playbooks = re.findall(r"kaiwudb\.kubernetes\.\w+", command)
        extra_vars = dict(re.findall(r"(kaiwudb_\w+)\W?[=:] ?(\w*)", command))
        for playbook in read_run(playbooks).playbooks:
            extra_vars = {name: value or "x" for name, value in extra_vars.items()}
            assert check(playbook, extra_vars, run=playbooks) == ("silent", ""), command
