# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Which Kubernetes node gets which volume, and why others do not."""

import re

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan.volumes.placement import (
    choose_kube_nodes,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.pod_template import (
    build_database_pod_template,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.volume_manifests import (
    build_local_volume as volume_of,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.kube_nodes import (
    HOSTNAME_LABEL,
    find_hostname_label,
    find_new_pod_obstacle,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.volumes import kube_node_of, ordinals_of

from tests.support.cluster.factories import WORKERS, ZONED, kube_node, spec, volume
from tests.support.cluster.runs import failure, refused

MASTER = {"key": "node-role.kubernetes.io/control-plane", "effect": "NoSchedule"}


def chosen_nodes(*requested):
    """Return only the chosen nodes, by ordinal."""
    return {ordinal: choice.node for ordinal, choice in choose_kube_nodes(*requested).items()}


def find_obstacle(node, **requested):
    """Return why a new database pod with these options cannot run on a Kubernetes node."""
    return find_new_pod_obstacle(node, build_database_pod_template(spec(**requested)))


def test_kubernetes_node_of_a_volume_comes_from_its_node_affinity():
    assert kube_node_of(volume(0, "w7")) == "w7"
    for other in ({}, {"nodeAffinity": {}}, {"nodeAffinity": {"required": {"nodeSelectorTerms": None}}}):
        assert kube_node_of({"spec": other}) is None
    zoned = {"matchExpressions": [{"key": "topology.kubernetes.io/zone", "operator": "In", "values": ["a"]}]}
    terms = {"nodeSelectorTerms": [zoned, {"matchFields": []}]}
    assert kube_node_of({"spec": {"nodeAffinity": {"required": terms}}}) is None
    assert ordinals_of({"db.kw-0": {}, "db.kw-12": {}, "odd": {}}) == {0, 12}


@pytest.mark.parametrize(
    ("node", "why"),
    [
        (kube_node("w", disk="ssd", rack="7"), None),
        (kube_node("w", disk="ssd", rack="7", cordoned=True), "is cordoned"),
        (kube_node("w", ready=False), "is not ready"),
        ({"metadata": {"name": "w"}, "spec": {}}, "is not ready"),
        (kube_node("w", disk="hdd", rack="7"), "lacks the label disk=ssd"),
        (kube_node("w", disk="ssd"), "lacks the label rack=7"),
    ],
)
def test_node_gets_no_new_pod_if_it_is_cordoned_not_ready_or_lacks_a_selector_label(node, why):
    assert find_obstacle(node, node_selector={"disk": "ssd", "rack": 7}, tolerations=[{"operator": "Exists"}]) == why


@pytest.mark.parametrize(
    ("system", "why"), [("Linux", None), ("windows", "runs Windows, but the database needs Linux")]
)
def test_windows_node_gets_no_database_pod(system, why):
    node = kube_node("w1")
    node["status"]["nodeInfo"] = {"operatingSystem": system}
    assert find_obstacle(node) == why


def test_volumes_are_spread_over_zones_and_then_over_nodes():
    assert chosen_nodes(spec(), range(3), (), list(reversed(WORKERS))) == {0: "w1", 1: "w2", 2: "w3"}
    nodes = [kube_node(name, zone=name[0]) for name in ("a1", "a2", "b1", "b2", "c1")]
    assert chosen_nodes(spec(), range(5), (), nodes) == {0: "a1", 1: "b1", 2: "c1", 3: "a2", 4: "b2"}
    crowded = spec(anti_affinity="preferred")
    assert chosen_nodes(crowded, range(4), (), nodes[:3]) == {0: "a1", 1: "b1", 2: "a2", 3: "b1"}
    assert list(chosen_nodes(crowded, range(5), (), WORKERS[:2]).values()) == ["w1", "w2", "w1", "w2", "w1"]


def test_new_volumes_avoid_the_nodes_and_zones_of_existing_ones():
    there = [volume(0, "w2"), volume(1, "w4")]
    assert chosen_nodes(spec(), [2], there, WORKERS) == {2: "w1"}
    nodes = [kube_node("w1", zone="a"), kube_node("w2", zone="a"), kube_node("w3", zone="b")]
    assert chosen_nodes(spec(), [1], [volume(0, "w2")], nodes) == {1: "w3"}
    more = [*nodes, kube_node("a0", zone="a")]
    assert chosen_nodes(spec(), [1], [volume(0, "w2")], more) == {1: "w3"}, "a node more moves nothing"
    assert chosen_nodes(spec(), [], there, WORKERS) == {}
    assert chosen_nodes(spec(), [1], [volume(0, "vanished")], WORKERS) == {1: "w1"}, "that node was deleted"


def test_local_nodes_limit_the_placement_of_volumes():
    assert chosen_nodes(spec(local_nodes="w5,w3,w4"), range(3), (), WORKERS) == {0: "w3", 1: "w4", 2: "w5"}


def test_local_nodes_are_used_unchecked_if_nodes_cannot_be_listed():
    assert chosen_nodes(spec(local_nodes="x,y,z"), range(3), (), None) == {0: "x", 1: "y", 2: "z"}
    with refused("no_node", "kw-1: x "):
        chosen_nodes(spec(local_nodes="x"), [0, 1], (), None)


def test_refused_placement_says_why_each_kubernetes_node_is_unsuitable():
    nodes = [kube_node("cp", taints=[MASTER]), kube_node("w1"), kube_node("w2", cordoned=True)]
    nodes += [kube_node("w3", ready=False), kube_node("w4")]
    error = failure(chosen_nodes, spec(local_nodes="cp,w1,w2,w3,ghost"), range(2), (), nodes)
    assert re.findall(r"(?:: |; )(\w+) ", error.msg) == ["cp", "ghost", "w2", "w3", "w1"]
    assert all(option in error.msg for option in ("local_nodes", "tolerations", "anti_affinity"))
    assert (error.reason, error.facts) == ("no_node", {"node": "kw-1"})
    with refused("no_node", "kw-0: .*no nodes"):
        chosen_nodes(spec(), [0], (), [])


def test_placed_volume_is_tied_to_the_hostname_label_of_its_node_if_that_differs_from_the_node_name():
    """The scheduler matches the label, but the pods that create the directory are bound by name. The volume keeps both."""
    nodes = [{"metadata": {"name": "n1.cloud", "labels": {HOSTNAME_LABEL: "ip-10-0-0-1"}}}]
    assert find_hostname_label("n1.cloud", nodes) == "ip-10-0-0-1"
    assert find_hostname_label("n1.cloud", None) is None
    made = volume_of(spec(), 0, "n1.cloud", hostname="ip-10-0-0-1")
    term = made["spec"]["nodeAffinity"]["required"]["nodeSelectorTerms"][0]["matchExpressions"][0]
    assert term["values"] == ["ip-10-0-0-1"]
    assert kube_node_of(made) == "n1.cloud"


def test_volume_placement_gives_a_reason_for_each_kubernetes_node():
    found = choose_kube_nodes(spec(), range(4), (), ZONED)
    places = [(choice.node, choice.zone) for choice in found.values()]
    assert places == [("a1", "a"), ("b1", "b"), ("c1", "c"), ("a2", "a")]
    assert found[0].explanation.endswith("0 in zone a, 0 on a1") and "only node" in found[3].explanation
    crowded = choose_kube_nodes(spec(anti_affinity="preferred"), range(3), (), WORKERS[:2])[2]
    assert (crowded.node, crowded.zone) == ("w1", "") and crowded.explanation.endswith("1 on w1")
