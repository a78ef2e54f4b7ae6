# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Defaults and warnings for a new cluster: local or dynamic storage, resources, locality, too few Kubernetes nodes,
the same name in another namespace, and options restored from running pods.
"""

import re
from unittest.mock import Mock

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan.new_cluster import (
    choose_default_locality,
    choose_default_resource_requests,
    choose_local_or_dynamic_storage,
    refuse_too_few_kube_nodes,
    restore_options_from_pods,
    warn_of_ignored_storage_class,
    warn_of_low_memory_limit,
    warn_of_small_nodes,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.no_cluster import (
    warn_of_same_name_in_other_namespace,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._modules.kaiwudb_local_volume import VolumesTask

from tests.support.cluster.factories import (
    NAMES,
    REQUIRED,
    WORKERS,
    ZONED,
    claim,
    kube_node,
    observed,
    pod,
    spec,
    statefulset,
    storage_class,
    volume,
)
from tests.support.cluster.fakes import NAMESPACE, Client, Clock
from tests.support.cluster.runs import failure, refused, run_once


def sized_node(name, cpu, memory):
    node = kube_node(name)
    amounts = {"cpu": cpu, "memory": memory}
    return {**node, "kind": "Node", "status": {**node["status"], "allocatable": amounts, "capacity": amounts}}


def server(*objects, nodes=WORKERS):
    return Client(Clock(), NAMESPACE, *objects, *nodes)


def plan_new_cluster(client, **requested):
    """Return the result of playbook deploy in check mode, for a new cluster."""
    return run_once(client, options={**REQUIRED, **requested}, check=True)


def choose_storage(classes, *objects, read_nodes=lambda: pytest.fail("asked"), **requested):
    """Return the spec of a new cluster in a Kubernetes cluster with these storage classes and objects."""
    return choose_local_or_dynamic_storage(spec(**requested), observed(*objects), lambda: classes, read_nodes)


STANDARD, FAST = storage_class("standard", default=True), storage_class("fast")
WITHOUT_PROVISIONER = storage_class("by-hand", "kubernetes.io/no-provisioner", default=True)


@pytest.mark.parametrize(
    ("requested", "classes", "storage", "own_class", "why"),
    [
        ({}, [FAST, STANDARD], "dynamic", None, "storage class standard "),
        ({}, [], "local", "kaiwudb-local", "default"),
        ({}, [WITHOUT_PROVISIONER], "local", "kaiwudb-local", "default"),
        ({}, None, "local", "kaiwudb-local", "may not list"),
        ({"storage_class": "fast"}, [FAST, STANDARD], "dynamic", "fast", "storage class fast "),
        ({"storage_class": "kaiwudb-local"}, [STANDARD], "local", "kaiwudb-local", "class kaiwudb-local "),
        ({"local_path": "/data"}, [STANDARD], "local", "kaiwudb-local", "local_path is given"),
        ({"local_nodes": "w1,w2,w3"}, [STANDARD], "local", "kaiwudb-local", "local_nodes is given"),
        ({"local_pv_prepare": "ssh"}, [STANDARD], "local", "kaiwudb-local", "local_pv_prepare is given"),
        ({"locality": "zone"}, [STANDARD], "dynamic", None, "storage class standard "),
    ],
)  # fmt: skip
def test_storage_default_depends_on_storage_class_and_local_options(requested, classes, storage, own_class, why):
    made = choose_storage(classes, **requested)
    assert (made.storage, made.storage_class) == (storage, own_class)
    assert why in made.decided["storage"] and "storage" not in made.requested
    assert choose_local_or_dynamic_storage(made, observed(), list, list) is made


@pytest.mark.parametrize(
    ("provisioner", "nodes", "storage"),
    [
        ("k8s.io/minikube-hostpath", WORKERS[:2], "local"),
        ("k8s.io/minikube-hostpath", WORKERS[:1], "dynamic"),
        ("k8s.io/minikube-hostpath", None, "local"),
        ("kubernetes.io/host-path", WORKERS[:1], "local"),
    ],
)
def test_minikube_storage_class_is_used_only_with_one_node(provisioner, nodes, storage):
    made = choose_storage([storage_class("standard", provisioner, default=True)], read_nodes=lambda: nodes)
    assert made.storage == storage
    assert storage == "dynamic" or "do not stay" in made.decided["storage"]


def test_new_cluster_with_dynamic_storage_warns_if_volumes_do_not_stay_with_their_node():
    client = server(storage_class("standard", "kubernetes.io/host-path", default=True))

    def storage_warnings(client, **requested):
        return [item for item in plan_new_cluster(client, **requested)["warnings"] if "storage class" in item]

    (warning,) = storage_warnings(client, storage="dynamic")
    assert "storage class standard" in warning and "storage to local" in warning
    assert storage_warnings(client, storage="local", storage_class="standard") == []
    assert storage_warnings(client) == storage_warnings(server(STANDARD), storage="dynamic") == []


@pytest.mark.parametrize("storage", ["local", "dynamic"])
def test_explicit_storage_option_is_kept_without_reading_storage_classes(storage):
    requested = spec(storage=storage)
    assert choose_local_or_dynamic_storage(requested, observed(), lambda: pytest.fail("asked"), list) is requested


def test_storage_default_follows_the_kind_of_existing_volumes():
    assert choose_storage([STANDARD], volume(0)).storage == "local"
    assert choose_storage(None, {**claim(0), "spec": {"volumeName": "pvc-1"}}).storage == "dynamic"


def test_plan_shows_the_chosen_storage_and_the_reason():
    found = plan_new_cluster(server(STANDARD))
    decision, _durability = found["plan"]["decided"]
    assert (decision["option"], decision["value"]) == ("storage", "dynamic")
    assert f"  storage dynamic: {decision['why']}" in found["plan_lines"]
    assert not [step for step in found["steps"] if step.startswith("volume/")]


def test_run_that_only_creates_volumes_chooses_local_storage():
    only = run_once(server(STANDARD), VolumesTask, REQUIRED, check=True)
    assert only["steps"] == ["volume/kw-0", "volume/kw-1", "volume/kw-2"]
    assert "create 3 volumes" in only["plan_lines"][0]
    assert {line.partition("/")[0] for line in only["diff"]["after"].splitlines()} == {"PersistentVolume"}


def test_new_cluster_chooses_dynamic_storage_without_the_right_to_list_volumes():
    client = server(STANDARD)
    client.forbid("list", "PersistentVolume")
    assert plan_new_cluster(client)["plan"]["decided"][0]["value"] == "dynamic"
    client.forbid("list", "StorageClass")
    with refused("api_forbidden", "storage to dynamic"):
        plan_new_cluster(client)


@pytest.mark.parametrize(
    ("requested", "nodes", "value"),
    [
        ({}, ZONED, "node"), ({}, WORKERS, None), ({}, None, None), ({"locality": "none"}, ZONED, "none"), ({"storage": "dynamic"}, ZONED, "node"),
        ({"single_node": True}, ZONED, None), ({"single_replica": True}, ZONED, None), ({"locality": "zone"}, WORKERS, "zone"),
    ],
)  # fmt: skip
def test_new_cluster_gets_a_locality_if_its_nodes_have_zones(requested, nodes, value):
    assert choose_default_locality(spec(**requested), nodes).locality == value


# ---- few Kubernetes nodes


@pytest.mark.parametrize("check", [True, False])
@pytest.mark.parametrize("storage", ["local", "dynamic"])
def test_one_kubernetes_node_is_refused_for_three_database_nodes(storage, check):
    client = server(nodes=[kube_node("minikube")])
    error = failure(run_once, client, options={**REQUIRED, "storage": storage}, check=check)
    assert error.reason == "no_node" and re.search(r" 1 [^(]*\(minikube\)", error.msg)
    assert "profile to trial" in error.msg and "single_node to true" in error.msg
    assert not [verb for verb, _kind, _name in client.sent if verb in ("create", "apply", "patch", "delete")]


@pytest.mark.parametrize("way", [{"profile": "trial"}, {"single_node": True}])
@pytest.mark.parametrize("storage", ["local", "dynamic"])
def test_trial_profile_or_single_node_fits_one_kubernetes_node(way, storage):
    found = plan_new_cluster(server(nodes=[kube_node("minikube")]), storage=storage, **way)
    assert "create/StatefulSet/kw" in found["steps"]


def test_size_check_of_a_new_cluster_counts_only_local_nodes_without_the_right_to_list_nodes():
    refuse_too_few_kube_nodes(spec(storage="dynamic"), None)
    with refused("no_node", r" 2 [^(]*\(a, b\).*profile to trial"):
        refuse_too_few_kube_nodes(spec(local_nodes="a,b"), None)


def test_new_cluster_with_more_replicas_than_kubernetes_nodes_is_refused_with_advice_on_anti_affinity():
    error = failure(refuse_too_few_kube_nodes, spec(replicas=6), WORKERS)
    assert error.reason == "no_node" and "anti_affinity to preferred" in error.msg and "trial" not in error.msg
    with refused("no_node", "w1 is cordoned"):
        refuse_too_few_kube_nodes(spec(profile="trial"), [kube_node("w1", cordoned=True)])


# ---- default resource requests


LARGE = [sized_node(f"w{number}", "8", "32Gi") for number in range(3)]


def choose_requests(wanted, nodes, other_pods=()):
    return choose_default_resource_requests(wanted, nodes, lambda _names: other_pods)


@pytest.mark.parametrize(
    "requested",
    [{}, {"locality": "zone"}, {"locality": "node"}, {"single_replica": True}, {"durability": "auto"},
     {"resources": {"requests": {"cpu": "1"}}}],
)  # fmt: skip
def test_lost_locality_start_mode_and_resources_are_restored_from_a_running_pod(requested):
    """Otherwise the new StatefulSet would restart them without zones or replicas."""
    running = observed({**pod(0), "spec": statefulset(spec(**requested))["spec"]["template"]["spec"]})
    found = restore_options_from_pods(spec(), running)
    assert {name: found.values[name] for name in found.decided} == requested
    given = spec(locality="node", resources={"limits": {"cpu": "2"}})
    kept = restore_options_from_pods(given, running)
    assert (kept.locality, kept.resources) == (given.locality, given.resources)


@pytest.mark.parametrize(("count", "fields"), [(3, [{"spec.nodeName": f"w{i}"} for i in range(3)]), (11, [None])])
def test_plan_of_a_new_cluster_lists_pods_per_kubernetes_node_only_if_there_are_few_nodes(count, fields):
    client = server(nodes=[sized_node(f"w{number}", "8", "32Gi") for number in range(count)])
    client.list = Mock(wraps=client.list)
    plan_new_cluster(client, storage="dynamic")
    in_all_namespaces = [call for call in client.list.mock_calls if call.args in [("Pod",), ("Pod", None)]]
    assert [call.kwargs.get("fields") for call in in_all_namespaces] == fields


def pod_on(node, phase="Running", **requests):
    containers = [{"resources": {"requests": requests}}, {"resources": {}}, {}]
    return {"spec": {"nodeName": node, "containers": containers}, "status": {"phase": phase}}


def test_recommended_resources_are_requested_only_if_nodes_have_room():
    busy, over = pod_on("w1", cpu="4500m"), pod_on("w1", "Succeeded", cpu="4", memory="16Gi")
    made = choose_requests(spec(), LARGE, [busy, pod_on("w2", memory="1Gi")])
    assert made.resources == {} and re.match("w1 .* 4 cores .* 8Gi", made.decided["resources"])
    free = choose_requests(spec(), LARGE, [over, {**busy, "spec": {}}])
    assert free.resources == {"requests": {"cpu": "4", "memory": "8Gi"}} and free.decided["resources"]
    unseen = choose_requests(spec(), LARGE, None)
    assert unseen.resources == {} and "may not see" in unseen.decided["resources"]


@pytest.mark.parametrize("requested", [{"cpu": "1"}, {"memory": "1Gi"}, {"resources": {}}, {"profile": "trial"}])
def test_explicit_resources_are_neither_changed_nor_warned_about(requested):
    wanted, small = spec(**requested), [*LARGE, sized_node("w9", "2", "4Gi")]
    assert choose_requests(wanted, LARGE) is wanted
    assert warn_of_small_nodes(wanted, small) == ()


def test_small_kubernetes_nodes_give_a_warning_and_pods_request_nothing():
    nodes = [*LARGE, sized_node("small", "2", "4Gi")]
    assert choose_requests(spec(), nodes).resources is None
    (warning,) = warn_of_small_nodes(spec(), nodes)
    assert re.search("4 cores .* 8 GB", warning) and re.search(r"small .* 2 cores .* 4\.3 GB\.", warning)
    (of_two,) = warn_of_small_nodes(spec(), [sized_node("medium", "3", "4Gi"), *nodes])
    assert re.search(r"small .* 2 cores .* 4\.3 GB \(2 ", of_two)
    assert plan_new_cluster(server(nodes=nodes), storage="dynamic")["warnings"] == [warning]


def test_nodes_of_unknown_size_give_no_warning_and_pods_request_nothing():
    assert choose_requests(spec(), None).resources is None
    assert warn_of_small_nodes(spec(), None) == ()


def test_plan_says_why_pods_request_nothing_on_nodes_of_exactly_the_advised_size():
    nodes = [*LARGE, sized_node("exact", "4", "7900Mi")]
    found = plan_new_cluster(server(nodes=nodes), storage="dynamic")
    _durability, row = found["plan"]["decided"]
    assert (row["option"], row["value"]) == ("resources", {}) and row["why"].endswith(" on exact")
    assert not found.get("warnings")
    assert statefulset(choose_requests(spec(), nodes)) == statefulset(spec())


def test_unusable_nodes_do_not_influence_default_requests():
    small = sized_node("small", "1", "1Gi")
    away = {**small, "spec": {"unschedulable": True}}
    for wanted, node in ((spec(), away), (spec(local_nodes="w0,w1,w2"), small)):
        assert choose_requests(wanted, [*LARGE, node]).resources
        assert warn_of_small_nodes(wanted, [*LARGE, node]) == ()


SYSTEM_POOL = {
    **sized_node("system", "2", "4Gi"),
    "spec": {"providerID": "aws:///i-1", "taints": [{"key": "CriticalAddonsOnly", "effect": "NoSchedule"}]},
}


@pytest.mark.parametrize("nodes", [[], [SYSTEM_POOL]])
@pytest.mark.parametrize(
    ("requested", "chosen"),
    [
        ({}, ["durability", "locality", "resources"]),
        ({"profile": "trial"}, ["locality"]),
        ({"single_node": True}, ["durability", "resources"]),
        ({"locality": "none", "memory": "8Gi", "durability": "fast"}, []),
    ],
)
def test_cluster_that_is_created_before_its_machines_gets_zones_and_requests(nodes, requested, chosen):
    expected = {"durability": "auto", "locality": "node", "resources": {"requests": {"cpu": "4", "memory": "8Gi"}}}
    rows = plan_new_cluster(server(STANDARD, nodes=nodes), storage="dynamic", **requested)["plan"]["decided"]
    assert {row["option"]: row["value"] for row in rows} == {name: expected[name] for name in chosen}


def test_machines_that_may_not_be_listed_are_not_taken_for_missing():
    wanted = spec(storage="dynamic")
    assert choose_requests(choose_default_locality(wanted, None), None) is wanted


# ---- warnings


def test_new_cluster_warns_if_its_name_exists_in_another_namespace():
    other = {"kind": "StatefulSet", "metadata": {"name": "kw", "namespace": "orders", "labels": NAMES.labels}}
    (warning,) = warn_of_same_name_in_other_namespace(Client(Clock(), other), NAMES)
    assert "namespace orders" in warning and "namespace db" in warning
    other["metadata"]["namespace"] = "db"
    assert warn_of_same_name_in_other_namespace(Client(Clock(), other), NAMES) == ()


def test_new_cluster_refuses_a_misspelt_storage_class_but_not_an_existing_one():
    with refused("invalid_option", "'fats'.*'fast'", option="storage_class"):
        choose_storage([STANDARD, FAST], storage_class="fats")
    assert choose_storage([WITHOUT_PROVISIONER, storage_class("by-hands")], storage_class="by-hand").storage == "local"


@pytest.mark.parametrize("name", [None, "ceph"])
def test_new_cluster_never_takes_local_disks_unasked_if_a_class_provisions_volumes(name):
    with refused("invalid_option", "Set it to fast. ", option="storage_class"):
        choose_storage([FAST, WITHOUT_PROVISIONER], storage_class=name)


@pytest.mark.parametrize(
    ("classes", "name", "count"), [([], "ceph", 1), (None, None, 1), ([FAST], "fast", 0), ([FAST], "kaiwudb-local", 0)]
)
def test_new_cluster_warns_of_an_unknown_storage_class(classes, name, count):
    warnings = warn_of_ignored_storage_class(choose_storage(classes, storage_class=name))
    assert len(warnings) == count and all("/var/lib/kaiwudb" in warning for warning in warnings)


@pytest.mark.parametrize(
    ("requested", "warns"),
    [
        ({}, False), ({"memory": "4Gi"}, True), ({"resources": {"limits": {"memory": "4Gi"}}}, True), ({"memory": "8Gi"}, False),
        ({"memory": "4Gi", "engine": "kwdb2"}, False), ({"memory": "4Gi", "settings": {"ts.mem_segment_size.max_limit": "64MiB"}}, False),
    ],
)  # fmt: skip
def test_memory_limit_of_a_new_cluster_that_is_too_low_for_time_series_caches_gives_a_warning(requested, warns):
    assert bool(warn_of_low_memory_limit(spec(**requested))) is warns


@pytest.mark.parametrize(
    ("provisioner", "parameters", "warns"),
    [
        ("cluster.local/nfs-subdir-external-provisioner", {}, True), ("nfs.csi.k8s.io", {}, True), ("efs.csi.aws.com", {}, True),
        ("file.csi.azure.com", {}, True), ("smb.csi.k8s.io", {}, True), ("rook-ceph.cephfs.csi.ceph.com", {}, True),
        ("nasplugin.csi.alibabacloud.com", {}, True), ("filestore.csi.storage.gke.io", {}, True),
        ("csi.trident.netapp.io", {"backendType": "ontap-nas"}, True), ("csi.trident.netapp.io", {"backendType": "ontap-san"}, False),
        ("ebs.csi.aws.com", {"fsType": "xfs"}, False), ("rook-ceph.rbd.csi.ceph.com", {}, False), ("rancher.io/local-path", {}, False),
        ("disk.csi.azure.com", {}, False), ("truenas-iscsi", {}, False), ("driver.longhorn.io", {"nfsOptions": "nfsvers=4.2"}, False),
    ],
)  # fmt: skip
def test_new_cluster_warns_of_a_network_file_system_that_it_would_use(provisioner, parameters, warns):
    client = server(FAST, {**storage_class("shared", provisioner, default=True), "parameters": parameters})
    for requested in ({}, {"storage": "dynamic"}, {"storage_class": "shared"}):
        assert ("shared is a network file" in str(plan_new_cluster(client, **requested)["warnings"])) is warns
    for requested in ({"storage": "local"}, {"storage_class": "fast"}):
        assert not plan_new_cluster(client, **requested)["warnings"]


@pytest.mark.parametrize(
    ("requested", "warns"),
    [({}, True), ({"storage_size": "256Gi"}, False), ({"local_path": "/data"}, False), ({"local_pv_prepare": "ssh"}, False), ({"storage": "dynamic"}, False)],
)  # fmt: skip
def test_new_cluster_warns_of_local_volumes_beyond_the_system_disk(requested, warns):
    nodes = [sized_node(f"w{number}", "8", "32Gi") for number in range(3)]
    nodes[1]["status"]["capacity"]["ephemeral-storage"] = "252Gi"
    found = plan_new_cluster(server(nodes=nodes), **{"storage_size": "999999Ti", **requested})
    assert ("w1 has only 252.0 GiB" in str(found["warnings"])) is warns
