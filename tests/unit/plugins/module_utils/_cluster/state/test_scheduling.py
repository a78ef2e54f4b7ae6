# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Kubernetes' scheduling rules, as they decide where local volumes are created: taints, affinity, spread, resources."""

from decimal import Decimal

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan.volumes.placement import (
    choose_kube_nodes,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state import scheduling

from tests.support.cluster.factories import LABELS, kube_node, spec
from tests.support.cluster.runs import failure

TAINT = {"key": "dedicated", "value": "db", "effect": "NoSchedule"}
NODES = [
    kube_node("w1", pool="web", rack="r1"), kube_node("w2", pool="db", rack="r1", taints=[TAINT]), kube_node("w3", pool="web", rack="r1"),
    kube_node("w4", pool="db", rack="r2", taints=[TAINT]), kube_node("w5", pool="db", rack="r3", taints=[TAINT]),
]  # fmt: skip
MASTER = {"key": "node-role.kubernetes.io/control-plane", "effect": "NoSchedule"}
TOLERATED = {"tolerations": [{"key": "dedicated", "operator": "Exists"}]}


def required_affinity(kind, rules):
    return {"affinity": {kind: {"requiredDuringSchedulingIgnoredDuringExecution": rules}}}


def required_node_affinity(*expressions):
    return required_affinity("nodeAffinity", {"nodeSelectorTerms": [{"matchExpressions": list(expressions)}]})


def expression(key, operator, *values):
    return {"key": key, "operator": operator, **({"values": list(values)} if values else {})}


def chosen_nodes(replicas=3, **overrides):
    options = spec(replicas=max(3, replicas), pod_overrides={"spec": overrides})
    return [choice.node for choice in choose_kube_nodes(options, range(replicas), {}, NODES).values()]


@pytest.mark.parametrize(
    "where",
    [
        {"nodeSelector": {"pool": "db"}},
        required_node_affinity(expression("pool", "In", "db")),
        required_node_affinity(expression("pool", "NotIn", "web", "cache")),
        required_node_affinity(expression("pool", "Exists"), expression("pool", "NotIn", "web")),
        required_node_affinity(expression("kubernetes.io/os", "DoesNotExist"), expression("pool", "In", "db")),
    ],
)
def test_node_rules_in_pod_overrides_restrict_the_placement_of_volumes(where):
    assert chosen_nodes(**where, **TOLERATED) == ["w2", "w4", "w5"]


@pytest.mark.parametrize("removed", [{"spec": None}, {"metadata": None}, {"spec": {"containers": None}}])
def test_scheduling_rules_do_not_crash_if_pod_overrides_remove_required_fields(removed):
    """Its dry run refuses them with a better message than a plan could."""
    assert choose_kube_nodes(spec(pod_overrides=removed), [0], {}, NODES)[0].node == "w1"


def test_scheduling_refusal_names_the_affinity_or_taint_that_excludes_each_node():
    error = failure(chosen_nodes, **required_node_affinity(expression("pool", "In", "db")))
    assert "pool In db" in error.msg and "taint dedicated" in error.msg


@pytest.mark.parametrize(("operator", "limit", "fits"), [("Gt", "9", "w9"), ("Lt", "10", "w8")])
def test_affinity_operators_gt_and_lt_compare_labels_as_numbers(operator, limit, fits):
    nodes = [kube_node("w7"), kube_node("w8", disks="9"), kube_node("w9", disks="10")]
    affinity = {"spec": required_node_affinity(expression("disks", operator, limit))}
    fitting = [node["metadata"]["name"] for node in nodes if not scheduling.find_scheduling_obstacle(node, affinity)]
    assert fitting == [fits]


def test_match_fields_selects_a_node_by_name_and_an_empty_term_selects_none():
    terms = [{"matchFields": [expression("metadata.name", "In", "w3")]}, {}]
    assert chosen_nodes(replicas=1, **required_affinity("nodeAffinity", {"nodeSelectorTerms": terms})) == ["w3"]


def test_hard_topology_spread_places_volumes_in_different_racks():
    """Without the constraint, the first nodes by name are chosen: w1, w2 and w3, which share a rack."""
    rule = {"topologyKey": "rack", "labelSelector": {"matchLabels": LABELS}}
    assert chosen_nodes(**TOLERATED) == ["w1", "w2", "w3"]
    assert chosen_nodes(topologySpreadConstraints=[rule], **TOLERATED) == ["w1", "w4", "w5"]
    about_others = {"labelSelector": {"matchLabels": {"app": "web"}}}
    for change in ({"whenUnsatisfiable": "ScheduleAnyway"}, about_others):
        assert chosen_nodes(topologySpreadConstraints=[rule | change], **TOLERATED) == ["w1", "w2", "w3"]


def test_pod_anti_affinity_by_rack_allows_one_volume_per_rack():
    ours = {"matchExpressions": [expression("app.kubernetes.io/name", "In", "kaiwudb")]}
    apart = required_affinity("podAntiAffinity", [{"topologyKey": "rack", "labelSelector": ours}])
    assert chosen_nodes(**apart, **TOLERATED) == ["w1", "w4", "w5"]
    assert "same rack" in failure(chosen_nodes, replicas=4, **apart, **TOLERATED).msg


def test_scheduling_rules_keep_a_volume_off_a_node_with_too_little_memory():
    small, large = kube_node("w1"), kube_node("w2")
    small["status"]["allocatable"], large["status"]["allocatable"] = {"memory": "7Gi"}, {"memory": "16Gi"}
    assert choose_kube_nodes(spec(memory="8Gi"), [0], {}, [small, large])[0].node == "w2"


@pytest.mark.parametrize(
    ("requests", "used", "obstacle"),
    [
        ({"cpu": "2", "memory": "1Gi"}, {}, None),
        ({"cpu": "2"}, {"cpu": 1}, "has 2 cpu for pods (other pods request 1), but this pod requests 2"),
        ({"cpu": "2000"}, {}, "has 2 cpu for pods, but this pod requests 2000"),
        ({"memory": "2Gi"}, {}, "has 1.0 GiB memory for pods, but this pod requests 2.0 GiB"),
        ({"gpu": "1"}, {}, "has 0 gpu for pods, but this pod requests 1"),
    ],
)
def test_resource_shortage_names_what_the_node_has_and_what_is_requested(requests, used, obstacle):
    node, pod = kube_node("w1"), {"spec": {"containers": [{"resources": {"requests": requests}}]}}
    node["status"]["allocatable"] = {"cpu": "2", "memory": "1Gi"}
    assert scheduling.find_scheduling_obstacle(node, pod, {name: Decimal(used[name]) for name in used}) == obstacle


def test_pod_request_is_the_sum_of_its_containers_or_a_larger_init_container():
    def container(memory, **more):
        return {"resources": {"requests": {"memory": memory}}, **more}

    beside = container("1Gi", restartPolicy="Always")
    limited = {"resources": {"limits": {"memory": "2Gi"}}}
    made = {"spec": {"containers": [container("3Gi"), limited], "initContainers": [container("4Gi"), beside]}}
    assert scheduling.requested_resources(made) == {"memory": 6 * 1024**3}
    made["spec"]["initContainers"][0] = container("9Gi")
    assert scheduling.requested_resources(made) == {"memory": 9 * 1024**3}


def test_runtime_overhead_counts_towards_the_resources_of_a_pod_to_be_scheduled():
    """Resource quotas count the overhead of sandboxed pods too."""
    container = {"resources": {"requests": {"memory": "1Gi", "cpu": "1"}, "limits": {"memory": "2Gi"}}}
    made = {"spec": {"containers": [container], "overhead": {"memory": "1Gi", "cpu": "1"}}}
    assert scheduling.requested_resources(made) == {"memory": 2 * 1024**3, "cpu": 2}
    assert scheduling.resource_limits(made) == {"memory": 3 * 1024**3}


def test_unquoted_true_in_selector_or_toleration_matches_the_string_true():
    taint = {"key": "database", "value": "true", "effect": "NoSchedule"}
    node = kube_node("w1", database="true", taints=[taint])
    wanted = spec(node_selector={"database": True}, tolerations=[{"key": "database", "value": True}])
    assert choose_kube_nodes(wanted, [0], {}, [node])[0].node == "w1"


def test_node_without_the_spread_label_cannot_get_a_pod():
    nodes = {node["metadata"]["name"]: node for node in [*NODES, kube_node("w6")]}
    rules = scheduling.SpreadRules((), (("rack", 1),))
    found = rules.find_unusable_nodes(["w1"], list(nodes), nodes)
    assert ["rack" in found[name] and "lacks" in found[name] for name in found] == [False, False, False, True]
    assert list(found) == ["w1", "w2", "w3", "w6"]
    assert list(rules.find_unusable_nodes(["w1", "w4", "w5"], list(nodes), nodes)) == ["w6"], "all racks are equal"
    assert rules.find_unusable_nodes(["w1"], ["w1"], {}) == {}, "their labels are not known"


@pytest.mark.parametrize(
    ("taints", "tolerations", "why"),
    [
        ([], [], None),
        ([MASTER], [], "has the taint node-role.kubernetes.io/control-plane:NoSchedule"),
        ([{"key": "k", "effect": "NoExecute"}], [], "has the taint k:NoExecute"),
        ([{"key": "k", "effect": "PreferNoSchedule"}], [], None),
        ([MASTER], [{"operator": "Exists"}], None),
        ([MASTER], [{"key": MASTER["key"], "operator": "Exists"}], None),
        ([MASTER], [{"key": MASTER["key"], "operator": "Exists", "effect": "NoSchedule"}], None),
        ([MASTER], [{"key": MASTER["key"], "operator": "Exists", "effect": "NoExecute"}], "has the taint"),
        ([MASTER], [{"key": MASTER["key"]}], None),
        ([MASTER], [{"key": "other", "operator": "Exists"}], "has the taint"),
        ([TAINT], [{"key": "dedicated", "value": "db"}], None),
        ([TAINT], [{"key": "dedicated", "operator": "Equal", "value": "x"}], "has the taint"),
        ([TAINT], [{"key": "dedicated"}], "has the taint"),
        ([TAINT], [{"operator": "Equal", "value": "db"}], "has the taint"),
        ([MASTER, {"key": "k", "effect": "NoSchedule"}], [{"key": MASTER["key"]}], "has the taint k:NoSchedule"),
    ],
)
def test_taint_that_a_pod_does_not_tolerate_is_a_scheduling_obstacle(taints, tolerations, why):
    found = scheduling.find_scheduling_obstacle(kube_node("w", taints=taints), {"spec": {"tolerations": tolerations}})
    assert found == why if why is None else found is not None and found.startswith(why)
