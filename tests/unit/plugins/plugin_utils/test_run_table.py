# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""The table at the end of a run, and the hints below it: how to continue, how to connect, and extra vars for the
inventory.
"""

import re

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.plugin_utils import unsaved_extra_vars
from ansible_collections.kaiwudb.kubernetes.plugins.plugin_utils.run_table import format_run_summary

from tests import REPO
from tests.support.ansible_playbook import run_playbook

CLUSTER = {"nodes_live": 3, "ready": 3, "replicas": 3, "ranges": "whole"}
DONE = {"did": "upgrade ×3", "took": "41 s", "cluster": CLUSTER}
IMAGE = {"kaiwudb_image": {"wanted": "kwdb/kwdb:3.2.2", "inventory": "kwdb/kwdb:3.2.1"}}


@pytest.mark.parametrize(
    ("replicas", "ready", "nodes_and_ranges"),
    [
        (0, 4, ["3/4", "whole"]),  # without a StatefulSet
        (3, 2, ["2/3"]),  # after a drain
        (0, 0, []),  # after a removal
    ],
)
def test_run_table_counts_ready_pods_without_a_statefulset_or_if_the_database_lags(replicas, ready, nodes_and_ranges):
    result = {"did": "create", "cluster": CLUSTER | {"replicas": replicas, "ready": ready}}
    assert format_run_summary({"orders": result}, "deploy")[1].split()[3:] == nodes_and_ranges


def test_table_of_a_run_has_a_line_for_each_reached_cluster():
    results = {"orders": DONE, "billing": {"failed": True, "reason": "image_pull"}, "later": {}}
    assert format_run_summary(results, "upgrade") == [
        "cluster  asked    did         nodes  ranges  took  note",
        "orders   upgrade  upgrade ×3  3/3    whole   41 s",
        "billing  upgrade  failed                           image_pull",
        "",
        "The run ended before 1 cluster. Go on with --limit later",
    ]


def test_location_of_a_new_backup_is_shown_but_not_in_check_mode():
    written = {
        "backup": {"finished": True},
        "continued": False,
        "location": "/backups/orders-1c2d3e4f/20261219T080000Z-5a2b",
    }
    assert format_run_summary({"orders": written}, "backup")[-1] == f"orders: {written['location']}"
    assert len(format_run_summary({"orders": written | {"backup": {"finished": False}}}, "backup")) == 2


def test_messages_of_failures_are_repeated_below_a_table_of_several_clusters():
    broken = {"failed": True, "reason": "image_pull", "msg": "pod billing-2 cannot start"}
    several = format_run_summary({"orders": DONE, "billing": broken}, "upgrade")
    assert several[-1] == "billing: pod billing-2 cannot start"
    assert len(format_run_summary({"billing": broken}, "upgrade")) == 2
    last_lines = [format_run_summary(dict.fromkeys(hosts, broken), "upgrade")[-1] for hosts in ("abcde", "abcdef")]
    assert last_lines == ["e: pod billing-2 cannot start", "and 1 more"]


def test_hint_below_the_run_table_says_how_to_continue_a_paused_change():
    (line,) = format_run_summary({"orders": DONE | {"held": True, "inventory": IMAGE}, "other": DONE}, "upgrade")[4:]
    assert "without kaiwudb_pause_after" in line


def test_new_cluster_is_shown_with_a_command_to_connect():
    new = DONE | {"steps": ["create/Service/orders", "initialize"], "sql_shell": "kubectl exec -it orders-0 -- sql"}
    assert "    kubectl exec -it orders-0 -- sql" in format_run_summary({"orders": new}, "deploy")
    several = format_run_summary({"orders": new, "billing": new}, "deploy")
    assert several[-1].startswith("New: orders, billing.") and not [line for line in several if "exec" in line]


def test_advice_for_the_inventory_is_given_once_for_all_clusters():
    unsaved = DONE | {"inventory": IMAGE}
    summary = format_run_summary({"orders": unsaved, "billing": unsaved}, "upgrade")
    assert summary[-1] == "    kaiwudb_image: kwdb/kwdb:3.2.2  # instead of kwdb/kwdb:3.2.1"
    assert sum("inventory" in line for line in summary) == 1
    assert "of orders" in format_run_summary({"orders": unsaved, "billing": DONE}, "upgrade")[-2]


def test_hint_after_a_run_suggests_only_extra_vars_of_the_cluster_that_differ_from_the_inventory():
    typed = {name: f"kaiwudb_{name}" for name in ("image", "replicas", "confirm", "memory", "namespace")}
    given = {"kaiwudb_image": "a:2", "kaiwudb_replicas": "4", "kaiwudb_confirm": "orders"}
    given |= {"kaiwudb_memory": "8Gi", "kaiwudb_namespace": "x"}
    in_inventory = {"kaiwudb_image": "a:1", "kaiwudb_replicas": 4, "kaiwudb_confirm": "no", "kaiwudb_namespace": "y"}
    diff = unsaved_extra_vars.diff_extra_vars_with_inventory
    assert diff(given, in_inventory, typed) == {"kaiwudb_image": {"wanted": "a:2", "inventory": "a:1"}}
    assert diff({"kaiwudb_replicas": "5"}, in_inventory, typed) == {"kaiwudb_replicas": {"wanted": 5, "inventory": 4}}


def test_inventory_hint_after_a_run_shows_each_value_as_plain_yaml_on_one_line():
    class Unsafe(str):
        """The type of variables in ansible-core before 2.19."""

    in_inventory = {"kaiwudb_ui": {"wanted": Unsafe("nodeport"), "inventory": Unsafe("none")}}
    in_inventory["kaiwudb_labels"] = {"wanted": {"team": "订单 " * 50 + "x"}, "inventory": {"team": "账单"}}
    assert unsaved_extra_vars.format_inventory_lines(in_inventory) == [
        "    kaiwudb_ui: nodeport  # instead of none",
        f'    kaiwudb_labels: {{team: {"订单 " * 50}x}}  # instead of {{"team": "账单"}}',
    ]


PLAY = """
- hosts: all
  connection: local
  gather_facts: false
  serial: 2
  vars_files: [PLAYBOOKS/vars/controller.yml, PLAYBOOKS/vars/batches.yml]
  tasks:
    - block:
        - ansible.builtin.set_fact:
            kaiwudb_result: {did: "done by {{ inventory_hostname }}"}
        - kaiwudb.kubernetes.kaiwudb_show:
            failure: "{{ 'broken' if inventory_hostname == 'a' else '' }}"
      always:
        - ansible.builtin.import_tasks: PLAYBOOKS/tasks/summary.yml
          vars: {kaiwudb_asked: deploy}
"""


@pytest.mark.parametrize(("may_fail", "begun"), [("0", "ab"), ("49%", "ab"), ("50", "abcdef"), ("", "abcdef")])
@pytest.mark.exhaustive
def test_run_shows_its_table_and_stops_before_the_next_cluster_above_max_fail_percentage(tmp_path, may_fail, begun):
    playbooks = REPO / "playbooks"
    (tmp_path / "play.yml").write_text(PLAY.replace("PLAYBOOKS", str(playbooks)))
    hosts, limit = "a,b,c,d,e,f,", f"kaiwudb_max_fail_percentage={may_fail}"
    done = run_playbook(tmp_path, "-i", hosts, "-e", limit, "play.yml")
    assert re.findall(r"(?m)^(\w) +deploy +done by", done.stdout) == list(begun), done.stdout + done.stderr
    stopped = "The run stops before the next cluster: 1 of 2 failed" in done.stdout + done.stderr
    assert done.returncode == 2 and stopped is (begun == "ab")


def test_long_list_of_steps_is_shortened_between_steps():
    did = "namespace, certificates, create ×7, start, initialize, account, durability"
    row = format_run_summary({"orders": DONE | {"did": did}}, "deploy")[1]
    assert "  namespace, certificates, create ×7, start and 3 more  " in row
