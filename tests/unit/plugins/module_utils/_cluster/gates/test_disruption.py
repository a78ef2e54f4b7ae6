# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Gates before a restart or drain: engine_answers, nodes_live, nodes_settled, ranges_unavailable,
ranges_underreplicated, ranges_steady, jobs_running, majority_kept, claims_kept and place_kept.
"""

import re

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.gates import disruption
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec import gate_catalog
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.engine_health import Job

from tests.support.cluster.factories import (
    claim,
    engine_health,
    kube_node,
    live,
    pod,
    ranges,
    removed_row,
    row,
    spec,
    without_engine,
)


def gates_of(state, health=None, **own_node):
    """Return the gates before a disruption by name. `own_node` has id and pod of the node that the step is about."""
    found = disruption.check_before_disruption(state, health or engine_health(), **own_node)
    return {gate.name: gate for gate in found}


def summary(gate):
    return gate.value, gate.limit, gate.holds


def cluster_whose_third_node_has(**fields):
    """Return a cluster of four nodes, in which the third has these fields."""
    return live(4, nodes=[row(1, 0), row(2, 1), row(3, 2, **fields), row(4, 3)])


def test_healthy_cluster_passes_all_gates_before_a_disruption():
    """Decommissioned nodes do not count."""
    gates = gates_of(live(nodes=[row(1, 0), row(2, 1), row(3, 2), removed_row(4, 3), removed_row(5)]))
    of_ranges = ["ranges_unavailable", "ranges_underreplicated", "ranges_steady"]
    assert list(gates) == ["engine_answers", "nodes_live", "nodes_settled", *of_ranges, "jobs_running"]
    assert all(gate.holds and not gate.waived for gate in gates.values())
    assert summary(gates["nodes_live"]) == ("3 of 3", "all", True)


UNREADY = [pod(number, ready=False) for number in range(3)]
CRASHED = pod(0, ready=False, waiting=("CrashLoopBackOff", "back-off 5m0s"))


@pytest.mark.parametrize(
    ("state", "health", "value", "why"),
    [
        (without_engine(live(), "timed out"), engine_health(), "unknown", "timed out"),
        (live(), None, "unknown", "SQL"),
        (without_engine(live(pods=UNREADY), "timed out"), engine_health(), "unknown", "timed out"),
        (without_engine(live(pods=[CRASHED, *UNREADY[1:]]), "late"), None, "unknown", "late"),
        (without_engine(live(pods=[CRASHED]), "no pod"), None, "no", "CrashLoopBackOff"),
    ],
    ids=["database-is-busy", "sql-does-not-answer", "probes-fail-too", "one-pod-crashes", "pods-crash"],
)
def test_only_gate_engine_answers_is_checked_before_a_disruption_if_no_database_node_answers(state, health, value, why):
    (gate,) = disruption.check_before_disruption(state, health)
    assert (gate.name, *summary(gate)) == ("engine_answers", value, "yes", False) and why in gate.sentence
    assert gate.makes_run_wait is (value == "unknown")


@pytest.mark.parametrize("fields", [{"is_live": False}, {"is_available": False}, {"is_live": None}], ids=str)
def test_gate_nodes_live_fails_if_a_node_is_not_live(fields):
    state = cluster_whose_third_node_has(**fields)
    gate = gates_of(state)["nodes_live"]
    assert summary(gate) == ("3 of 4", "all", False)
    assert gate.sentence.startswith("Node 3 is not live: kw-2 ") and "kaiwudb_node=kw-2" in gate.sentence
    assert summary(gates_of(state, node_id=3)["nodes_live"]) == ("3 of 3 others", "all", True)


@pytest.mark.parametrize(
    ("node", "remedy"),
    [
        (None, "kaiwudb_node=kw-2)."),
        (kube_node("w3", ready=False), "Bring w3 back"),
        (kube_node("w3", cordoned=True), "kubectl uncordon w3"),
        (kube_node("w3", taints=[{"key": "gpu", "effect": "NoExecute"}]), "kubectl taint node w3 gpu-"),
    ],
)
def test_remedy_of_gate_nodes_live_for_a_dead_node_depends_on_its_kubernetes_node(node, remedy):
    waiting = pod(2, phase="Pending", unschedulable="0/4 nodes are available")
    del waiting["spec"]["nodeName"]
    rows = [row(1, 0), row(2, 1), row(3, 2, is_live=False)]
    state = live(nodes=rows, pods=[pod(0), pod(1), waiting], kube_nodes={"w3": node})
    assert remedy in gates_of(state)["nodes_live"].sentence


def test_gate_nodes_live_names_split_gossip_if_the_pod_of_a_dead_node_is_ready():
    state = live(nodes=[row(1, 0), row(2, 1, is_live=False), row(3, 2)])
    assert "exchange no gossip. Then delete pod kw-1" in gates_of(state)["nodes_live"].sentence


def test_gate_nodes_live_advises_to_replace_a_pod_that_lost_its_data():
    """Its claim was deleted, so no pod can bring the dead node back."""
    state = live(nodes=[row(1, 0), row(2, 1, is_live=False), row(3, 2), row(4, 1)])
    text = gates_of(state)["nodes_live"].sentence
    assert "kw-1 has lost" in text and "kaiwudb_node=kw-1" in text


@pytest.mark.parametrize(
    ("state", "subject"),
    [
        pytest.param(cluster_whose_third_node_has(is_decommissioning=True), "node 3 (kw-2)", id="decommissioning"),
        pytest.param(cluster_whose_third_node_has(is_draining=True), "node 3 (kw-2)", id="draining"),
        pytest.param(live(4, pods=[pod(0), pod(1), pod(3)]), "kw-2", id="pod-missing"),
    ],
)
def test_gate_nodes_settled_fails_while_a_node_leaves_or_starts(state, subject):
    gate = gates_of(state)["nodes_settled"]
    assert summary(gate) == ("1", "≤ 0", False) and f": {subject}." in gate.sentence
    assert summary(gates_of(state, node_id=3, pod="kw-2")["nodes_settled"]) == ("0", "≤ 0", True)


@pytest.mark.parametrize("replicas", [0, 20])
def test_removal_of_a_pod_is_advised_only_once_its_node_is_empty(replicas):
    state = cluster_whose_third_node_has(is_decommissioning=True, gossiped_replicas=replicas)
    assert ("Remove or replace the pod" in gates_of(state)["nodes_settled"].sentence) == (replicas == 0)


def test_gate_ranges_unavailable_fails_if_a_range_has_no_live_majority():
    state = live(nodes=[row(1, 0), row(2, 1, is_live=False), row(3, 2, is_live=False)])
    gate = gates_of(state, engine_health(ranges(count=6)))["ranges_unavailable"]
    shown = ", ".join(f"{number} (bank.accounts)" for number in range(1, 6))
    assert summary(gate) == ("6", "≤ 0", False) and f"{shown} and 1 more" in gate.sentence


def test_gate_ranges_underreplicated_fails_if_a_range_lacks_a_replica():
    gates = gates_of(live(), engine_health([*ranges(count=2)[1:], *ranges((1, 2), count=1, name="")]))
    assert summary(gates["ranges_unavailable"]) == ("0", "≤ 0", True)
    assert summary(gates["ranges_underreplicated"]) == ("1", "≤ 0", False)
    assert "1 (system)" in gates["ranges_underreplicated"].sentence


@pytest.mark.parametrize(
    ("whole_for", "value", "holds"),
    [(0.0, "0 s", False), (14.4, "14 s", False), (15.0, "15 s", True), (40.2, "40 s", True)],
)
def test_gate_ranges_steady_passes_once_ranges_were_fully_replicated_for_long_enough(whole_for, value, holds):
    """One reading is not enough: a node that has just died may still count as live."""
    gate = gates_of(live(), engine_health(whole_for=whole_for, apart=15.0))["ranges_steady"]
    assert summary(gate) == (value, "≥ 15 s", holds) and "15 s" in gate.sentence
    lacking = gates_of(live(), engine_health(ranges((1, 2)), apart=15.0))["ranges_steady"]
    assert summary(lacking) == ("0 s", "≥ 15 s", False) and "15 s" not in lacking.sentence


@pytest.mark.parametrize(
    ("kind", "user", "blocks"),
    [("SCHEMA CHANGE", "app", True), ("IMPORT", "app", True), ("RESTORE", "app", True), ("BACKUP", "app", True), ("REPLICA REBALANCE", "app", True),
     ("SYNC META CACHE", "app", True), ("SYNC META CACHE", "node", False),  # ALTER TABLE of a time series table; cleanup by the engine itself
     ("TS TXN", "root", False), ("RESTART HISTORY", "root", False), ("SCHEMA CHANGE GC", "root", False), ("AUTO CREATE STATS", "root", False)],
)  # fmt: skip
def test_gate_jobs_running_counts_jobs_of_users_but_no_background_jobs(kind, user, blocks):
    gate = gates_of(live(), engine_health(jobs=[Job("77", kind, user), Job("1", "TS TXN")]))["jobs_running"]
    assert summary(gate) == ("1" if blocks else "0", "≤ 0", not blocks)
    assert (f"{kind} 77" in gate.sentence) is blocks


@pytest.mark.parametrize(
    ("replicas", "waive", "short"),
    [
        ((1, 2, 3), (), "0"),  # a replica is missing, but another gate waits for it
        ((1, 2, 3), ("nodes_live", "ranges_steady"), "0"),
        ((1, 2, 3), ("nodes_live", "ranges_steady", "ranges_underreplicated"), "4"),
        ((1, 2, 4), ("ranges_underreplicated",), "0"),
        ((2,), (), "4"), ((2,), ("ranges_underreplicated",), "4"),
    ],
)  # fmt: skip
def test_gate_majority_kept_still_fails_if_other_gates_are_waived(replicas, waive, short):
    """One of four nodes is dead, and node 2 is about to stop too."""
    state = cluster_whose_third_node_has(is_live=False, is_available=False)
    health = engine_health(ranges(replicas, wanted=len(replicas)))
    found = disruption.check_majority_without_node(state, health, 2, waive)
    assert (found.value, found.holds) == (short, short == "0")
    assert found.name not in gate_catalog.WAIVABLE


LOST = {**claim(1), "status": {"phase": "Lost"}}


def test_gate_claims_kept_fails_if_a_claim_is_missing_deleted_or_lost():
    found = disruption.check_pods_have_volumes(live(extra=[claim(3)]))  # claim 3 belongs to no pod of the cluster
    assert (found.name, found.value, found.limit, found.holds) == ("claims_kept", "0", "≤ 0", True)
    going = claim(2)
    going["metadata"]["deletionTimestamp"] = "2026-11-24T10:00:00Z"
    found = disruption.check_pods_have_volumes(live(without=["PersistentVolumeClaim/datadir-kw-0"], extra=[going]))
    assert (found.value, found.holds) == ("2", False) and "datadir-kw-0, datadir-kw-2" in found.sentence
    found = disruption.check_pods_have_volumes(live(extra=[LOST]))
    assert found.value == "1" and "playbook deploy" in found.sentence


def test_disruption_gate_claims_kept_advises_decommission_and_replacement_for_a_lost_dynamic_volume():
    text = disruption.check_pods_have_volumes(live(options=spec(storage="dynamic"), extra=[LOST])).sentence
    assert "datadir-kw-1" in text and re.search("playbook decommission.* replace_node", text)
    assert "playbook deploy" not in text


@pytest.mark.parametrize(("obstacle", "waits"), [("is not ready", True), ("is cordoned", False)])
def test_disruption_gate_place_kept_is_waited_for_only_if_all_obstacles_are_unready_nodes(obstacle, waits):
    found = disruption.build_gate_from_restart_obstacles({"kw-0": ("w1", "is not ready"), "kw-1": ("w2", obstacle)})
    assert (found.holds, found.makes_run_wait) == (False, waits)
