# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""All playbooks work the same with every ansible_become and strategy of their users, and without PWD."""

import json
import re

import pytest
import yaml

from tests import REPO
from tests.support.ansible_playbook import run_playbook

PLAYBOOKS = sorted((REPO / "playbooks").glob("*.yml"))


def test_local_plays_ignore_ansible_become_of_the_inventory():
    """Inventories often set `ansible_become` for all hosts, but mean only remote machines."""
    plays = [play for path in PLAYBOOKS for play in yaml.safe_load(path.read_text(encoding="utf-8"))]
    assert {play["vars_files"][0] for play in plays if play.get("connection") == "local"} == {"vars/controller.yml"}
    shared = yaml.safe_load((REPO / "playbooks/vars/controller.yml").read_text(encoding="utf-8"))
    assert shared["ansible_become"].startswith("{{ ansible_connection")


def test_plays_keep_their_brakes_whatever_strategy_the_user_has_configured():
    """The strategy `free` ignores `max_fail_percentage` and `run_once`."""
    plays = [play for path in PLAYBOOKS for play in yaml.safe_load(path.read_text(encoding="utf-8"))]
    assert {play.get("strategy") for play in plays} == {"linear"}


@pytest.mark.parametrize("path", PLAYBOOKS, ids=lambda path: path.stem)
def test_playbook_with_a_part_always_counts_its_failures_itself(path):
    """Ansible does not count a host towards `max_fail_percentage` while that part is before it."""
    text = path.read_text(encoding="utf-8")
    assert "always:" not in text or re.search("summary.yml|end_batch.yml|__kaiwudb_why_it_stops", text)


def test_playbook_writes_to_the_current_directory_if_pwd_is_not_set():
    """Services and `env -i` start playbooks without PWD. An empty path would be invalid."""
    texts = [path.read_text(encoding="utf-8") for path in (REPO / "playbooks").rglob("*.yml")]
    places = [found for text in texts for found in re.findall(r"'PWD'\)([^,]{0,40})", text)]
    assert len(places) == 5 and all("".join(place.split()).startswith("|default('.'") for place in places)


@pytest.mark.parametrize("playbook", ["status", "drift", "rollout"])
@pytest.mark.exhaustive
def test_artifact_names_the_clusters_that_cannot_be_read(tmp_path, playbook):
    arguments = ("-i", "a,b", "-e", f"kaiwudb_namespace=db kaiwudb_kubeconfig={tmp_path}/missing")
    done = run_playbook(
        tmp_path,
        *arguments,
        f"kaiwudb.kubernetes.{playbook}",
        JOB_ID="1",
        INVENTORY_ID="1",
        ANSIBLE_SHOW_CUSTOM_STATS="1",
    )
    assert json.loads(done.stdout.partition("RUN:")[2])["kaiwudb_job"]["failed"] == ["a", "b"]


@pytest.mark.exhaustive
def test_empty_context_gets_a_warning_that_names_the_current_one(tmp_path):
    (tmp_path / "config").write_text("current-context: production\ncontexts: []\n")
    variables = f"kaiwudb_namespace=db kaiwudb_kubeconfig={tmp_path}/config kaiwudb_context="
    done = run_playbook(tmp_path, "-i", "a,", "-e", variables, "kaiwudb.kubernetes.status")
    assert "kaiwudb_context of a is empty, so this run uses context production" in " ".join(done.stderr.split())


@pytest.mark.exhaustive
def test_scale_names_a_misspelt_number_of_nodes(tmp_path):
    done = run_playbook(
        tmp_path, "-i", "a,", "-e", "kaiwudb_namespace=db kaiwudb_replica=4", "kaiwudb.kubernetes.scale"
    )
    assert "did you mean kaiwudb_replicas" in " ".join(done.stderr.split())
