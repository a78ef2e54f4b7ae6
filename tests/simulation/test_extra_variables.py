# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Playbooks do what was typed: with empty extra variables, those of other playbooks, and two hosts for a cluster."""

import json
import re

import pytest
import yaml

from tests import REPO
from tests.support.ansible_playbook import run_playbook
from tests.support.cluster.fakes import Clock
from tests.support.cluster.living_world import LivingWorld
from tests.support.cluster.stories import NEWER
from tests.support.project import Project

pytestmark = pytest.mark.exhaustive


def make_project(folder, hosts=("eu",), **options):
    project = Project(folder)
    for host in hosts:
        variables = {f"kaiwudb_{name}": value for name, value in options.items()}
        project.add_host(host, variables, LivingWorld(Clock()).state())
    return project


def test_stop_of_one_node_is_refused_also_through_an_import(tmp_path):
    project = make_project(tmp_path)
    project.write("stop.yml", [{"import_playbook": "kaiwudb.kubernetes.stop"}])
    assert project.run("stop.yml", "-e", "kaiwudb_node=kw-2")
    assert project.failures("reason") == {"eu": "invalid_option"}
    assert "kaiwudb_node is for playbook decommission or replace_node" in project.output
    assert len(project.world_of("eu").uids()) == 3


def test_blank_answers_of_a_rollout_mean_the_inventory_unless_that_is_dangerous(tmp_path):
    inventory = {"image": "{{ '" + NEWER + "' }}", "waves": [2, 1], "wave_soak": 1, "volumes": "wipe"}
    project = make_project(tmp_path, ("eu", "us", "cn"), **inventory)
    blank = {f"kaiwudb_{name}": "" for name in inventory} | {"kaiwudb_confirm": None}
    assert project.run("kaiwudb.kubernetes.rollout", "-e", json.dumps(blank)) == 0, project.output
    assert project.world_of("cn").images() == {NEWER}
    assert re.search("1 eu .* 1 us .* 2 cn ", project.output), project.output
    assert project.output.count("PLAY [Roll out") == 2
    assert set(re.findall(r"extra variable (\w+) is empty", project.output)) == {"kaiwudb_volumes"}


def test_blank_answer_does_not_lift_the_inventorys_limit_of_operations(tmp_path):
    project = make_project(tmp_path, replicas=4, operations=["reconfigure"])
    project.run("kaiwudb.kubernetes.deploy", "-e", "kaiwudb_operations={{nothing|default('')}}")
    assert project.failures("reason") == {"eu": "operation_not_allowed"}


@pytest.mark.parametrize(
    ("play_vars", "twins"), [({}, ["a and b"]), ({"kaiwudb_context": "{{ inventory_hostname }}"}, [])]
)
def test_only_hosts_that_are_the_same_cluster_get_a_warning(tmp_path, play_vars, twins):
    hosts = {
        "a": {},
        "b": {"kaiwudb_name": "{{ 'a' }}"},
        "c": {"kaiwudb_name": "a", "kaiwudb_context": "other"},
        "d": {"kaiwudb_name": "a", "kaiwudb_context": "{{ nowhere }}"},
        "e": {"kaiwudb_name": "a", "kaiwudb_context": "{{ 1 / 0 }}"},
    }
    shared = {"kaiwudb_namespace": "db", "kaiwudb_kubeconfig": "missing"}
    (tmp_path / "hosts.yml").write_text(json.dumps({"kaiwudb": {"hosts": hosts, "vars": shared}}))
    (tmp_path / "site.yml").write_text(
        json.dumps([{"import_playbook": "kaiwudb.kubernetes.deploy", "vars": play_vars}])
    )
    done = run_playbook(tmp_path, "-i", "hosts.yml", "site.yml")
    assert re.findall("The hosts (.*) are the same cluster", done.stderr) == twins
    assert re.search(r"(?m)^ *a +deploy .*api_configinvalid", done.stdout), done.stdout


def test_blank_answers_of_the_upgrade_survey_keep_the_inventorys_snapshot_without_a_warning(tmp_path):
    project = make_project(tmp_path, upgrade_snapshot=True)
    awx = yaml.safe_load((REPO / "examples/awx/job-templates.yml").read_text(encoding="utf-8"))
    [job] = [each for each in awx["kaiwudb_awx_job_templates"] if each["playbook"] == "upgrade.yml"]
    answers = {question["variable"]: "" for question in job["survey"]}
    project.write("answers.json", answers | {"kaiwudb_image": NEWER, "awx_workflow_job_id": 7})
    playbook = str(REPO / "examples/awx/project/upgrade.yml")
    project.run(playbook, "--check", "-e", "@answers.json")
    assert project.failures("reason") == {"eu": "snapshot_possible"}  # the simulated release cannot take one
    assert "extra variable" not in project.output
    assert "does not read" not in project.output
