# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Volumes from a storage class: each policy for volumes applies to the claims, and an old store is never used again, except after `retain`.

The tests follow one cluster of four nodes. Some classes do not record on which Kubernetes node a volume is (the lab's
own uses hostPath). The tests add this, as provisioners of local disks do; otherwise a pod could start on another node
with an empty directory.
"""

import json
from contextlib import contextmanager

import pytest

from tests.support.kind.kindlab import (
    REPLACE,
    bind_to_node,
    default_class,
    kubectl,
    node_of,
    on_node,
    store_identity_of,
    until,
)

NAME, LAST = "kw", 3
ROWS = 100
OUT = {"replicas": "4", "operations": ["scale_out"]}
# Kubernetes node and directory of every volume that a test has read, for the cleanup.
LEFT = set()

pytestmark = [
    pytest.mark.subjects("volumes", "removal", "replacement"),
    pytest.mark.part("volumes"),
    pytest.mark.needs("docker"),
]


@pytest.fixture(scope="module")
def four_nodes(place):
    """Create a cluster of four nodes with rows, on the default storage class."""
    if default_class() is None:
        pytest.skip("this Kubernetes cluster has no default storage class")
    place.defaults["storage"] = "dynamic"
    del place.defaults["local_path"]
    made = place.good(NAME, replicas="4")
    assert not [step for step in made.steps if step.startswith("volume/")]
    place.sql(NAME, "CREATE DATABASE bank; CREATE TABLE bank.accounts (id INT PRIMARY KEY)")
    place.sql(NAME, f"INSERT INTO bank.accounts VALUES {', '.join(f'({number})' for number in range(ROWS))}")
    try:
        yield
    finally:  # the lab's provisioner deletes directories only on the control plane, where they never were
        for node, path in LEFT:
            on_node(node, "rm", "-rf", path, check=False)


def read_claim(place, ordinal=LAST):
    return place.claim(NAME, ordinal)


def volumes_of(place):
    """Return the volumes of all pods, by ordinal. If a volume is not bound to its Kubernetes node, bind it."""
    found = {}
    for ordinal, (_name, pod) in enumerate(sorted(place.pods(NAME).items())):
        name, runs_on = read_claim(place, ordinal)["spec"]["volumeName"], pod["spec"]["nodeName"]
        volume = place.get("persistentvolume", name)
        if not volume["spec"].get("nodeAffinity"):
            place.patch("persistentvolume", name, {"spec": {"nodeAffinity": bind_to_node(runs_on)}})
        assert node_of(place.get("persistentvolume", name)) == runs_on
        found[name] = runs_on, (volume["spec"].get("local") or volume["spec"]["hostPath"])["path"]
    LEFT.update(found.values())
    return found


def await_deleted_volumes(place, volumes):
    """Wait until the storage class has deleted the volumes."""
    until("the volumes are gone", lambda: not any(place.get("persistentvolume", name) for name in volumes))


def assert_policy_applied(place, volumes, policy, cluster_id):
    """Check that volumes and data were treated as the policy says."""
    inside = {name: on_node(node, "ls", "-A", path, check=False) for name, (node, path) in volumes.items()}
    if policy != "archive":
        await_deleted_volumes(place, volumes)
        assert policy == "delete" or not any(inside.values())
        return
    for name in volumes:
        volume = place.get("persistentvolume", name)
        assert volume["spec"]["persistentVolumeReclaimPolicy"] == "Retain" and inside[name]
        assert volume["metadata"]["annotations"]["kaiwudb.kubernetes/archived"]
        assert store_identity_of(volume)["cluster_id"] == cluster_id


@contextmanager
def delete_volumes_afterwards(volumes):
    """Let the storage class delete the volumes at the end, whatever a policy has changed."""
    try:
        yield
    finally:
        for name in volumes:
            delete = '--patch={"spec": {"persistentVolumeReclaimPolicy": "Delete"}}'
            kubectl("patch", "persistentvolume", name, delete, check=False)


def assert_all_rows_exist(place):
    assert place.first_row(NAME, "SELECT count(*), sum(id) FROM bank.accounts") == f"{ROWS},{sum(range(ROWS))}"


def scale_in(place, policy):
    how = {"replicas": "3", "operations": ["scale_in"], "volumes": policy}
    place.await_gates(NAME, **how)
    assert place.good(NAME, **how).steps == [f"scale_in/{NAME}-{LAST}"]


def remove_cluster(place, policy):
    place.remove(NAME, volumes=policy)
    assert place.get("statefulset", NAME) is None and place.pods(NAME) == {}


@contextmanager
def broken_disk(node, path):
    """Simulate a failed disk: the directory is read-only and empty."""
    on_node(node, "mount", "-t", "tmpfs", "-o", "ro", "tmpfs", path)
    try:
        yield
    finally:
        on_node(node, "umount", "--lazy", path)


def test_run_without_changes_writes_nothing(four_nodes, place):
    assert place.good(NAME).writes == []


def test_scale_in_with_policy_retain_keeps_the_claim_and_blocks_the_next_scale_out(four_nodes, place):
    scale_in(place, "retain")
    assert read_claim(place)["metadata"]["annotations"]["kaiwudb.kubernetes/retired"]
    assert store_identity_of(read_claim(place))["node_id"] == place.node_id(NAME, LAST)
    assert place.refused(NAME, "store_retired", **OUT).writes == []


@pytest.mark.thorough
def test_scale_out_with_policy_wipe_replaces_a_retained_claim(four_nodes, place):
    old, before = place.node_id(NAME, LAST), read_claim(place)["metadata"]["uid"]
    assert place.good(NAME, **OUT, volumes="wipe").steps == [f"drop/{NAME}-{LAST}", f"scale_out/{NAME}-{LAST}"]
    assert read_claim(place)["metadata"]["uid"] != before and place.node_id(NAME, LAST) > old


@pytest.mark.thorough
@pytest.mark.parametrize("policy", ["archive", "wipe", "delete"])
def test_scale_in_applies_the_volume_policy_and_scale_out_uses_a_new_volume(four_nodes, place, policy):
    old, (name, where) = place.node_id(NAME, LAST), list(volumes_of(place).items())[LAST]
    with delete_volumes_afterwards([name]):
        scale_in(place, policy)
        assert read_claim(place) is None
        assert_policy_applied(place, {name: where}, policy, place.journal(NAME)["cluster_id"])
        assert_all_rows_exist(place)
        place.good(NAME, **OUT)
        assert read_claim(place)["spec"]["volumeName"] != name and place.node_id(NAME, LAST) > old


@pytest.mark.thorough
def test_node_with_a_lost_disk_gets_a_new_volume(four_nodes, place):
    before, (name, (node, path)) = place.node_id(NAME, 2), list(volumes_of(place).items())[2]
    with broken_disk(node, path):
        place.kubectl("delete", "pod", f"{NAME}-2", "--grace-period=1", "--wait=false")
        place.await_dead(NAME, 2)
        result = place.good(NAME, module=REPLACE, node="2")
    assert result.steps == [f"{kind}/{NAME}-2" for kind in ("decommission_lost", "release_volume", "join", "drained")]
    assert result.data["loss"]["kind"] == "store" and result.data["loss"]["kubernetes_node"] == node
    assert read_claim(place, 2)["spec"]["volumeName"] != name and place.node_id(NAME, 2) > before
    assert store_identity_of(read_claim(place, 2))["node_id"] == place.node_id(NAME, 2)
    with delete_volumes_afterwards([name]):
        policy = place.get("persistentvolume", name)["spec"]["persistentVolumeReclaimPolicy"]
        assert policy == "Retain", "by default the old volume is kept"
    assert place.run(NAME, module=REPLACE, node="2").writes == [] and place.good(NAME).writes == []
    assert_all_rows_exist(place)


@pytest.mark.thorough
def test_larger_storage_size_replaces_the_volumes_if_the_storage_class_cannot_expand_them(four_nodes, place):
    """Each node moves its data away and comes back on a larger, empty volume. This needs four nodes."""
    name = read_claim(place)["spec"]["storageClassName"]
    if json.loads(kubectl("get", "storageclass", name, "--output=json")).get("allowVolumeExpansion"):
        pytest.skip(f"storage class {name} expands volumes")
    how = {"storage_size": "2Gi", "operations": ["reconfigure"]}
    renewed = [f"renew/{NAME}-{ordinal}" for ordinal in (3, 2, 1, 0)]
    assert place.await_gates(NAME, **how).steps == [f"template/{NAME}", *renewed]
    place.good(NAME, seconds=900, **how)
    for ordinal in range(4):
        found = read_claim(place, ordinal)
        assert found["spec"]["resources"]["requests"]["storage"] == "2Gi" and found["status"]["phase"] == "Bound"
    assert_all_rows_exist(place)
    place.defaults["storage_size"] = "2Gi"
    assert place.good(NAME).writes == []


@pytest.mark.thorough
def test_move_to_a_class_that_gives_no_volumes_empties_no_node(four_nodes, place):
    name = f"{place.namespace}-idle"
    uids = place.uids(NAME)
    place.create({"apiVersion": "storage.k8s.io/v1", "kind": "StorageClass", "metadata": {"name": name}, "provisioner": name})  # fmt: skip
    try:
        place.await_gates(NAME, storage_class=name)
        result = place.refused(NAME, "timeout", storage_class=name, wait_timeout="30")
    finally:
        kubectl("delete", "storageclass", name)
    assert f"external provisioner '{name}'" in result.msg  # the event of the claim
    assert place.uids(NAME) == uids
    assert [place.row_of(NAME, ordinal)["is_decommissioning"] for ordinal in range(4)] == ["false"] * 4
    assert_all_rows_exist(place)
    assert place.good(NAME).steps == []
    until("the temporary claim is deleted", lambda: len(place.get("persistentvolumeclaims")) == 4)


@pytest.fixture(scope="module")  # the later tests go on with this class
def other_class(place):
    other = {key: value for key, value in default_class().items() if key != "metadata"}
    kubectl("create", "--filename=-", stdin={**other, "metadata": {"name": place.namespace}})
    yield place.namespace
    kubectl("delete", "storageclass", place.namespace)


@pytest.mark.thorough
def test_killed_move_to_another_class_and_a_smaller_size_is_completed_by_a_plain_run(four_nodes, place, other_class):
    how = {"storage_class": other_class, "storage_size": "1Gi"}
    assert place.refused(NAME, "invalid_option", confirm=None, **how).writes == []
    place.await_gates(NAME, **how)
    assert place.kill_when(NAME, "a node leaves", lambda: "renew" in str(place.journal(NAME)["operation"]), **how)
    place.defaults["storage_size"] = None
    place.good(NAME, seconds=900, confirm=None)
    claims = [read_claim(place, ordinal)["spec"] for ordinal in range(4)]
    moved = {(claim["storageClassName"], claim["resources"]["requests"]["storage"]) for claim in claims}
    assert moved == {(other_class, "1Gi")}
    assert_all_rows_exist(place)
    place.defaults |= how
    place.assert_settled(NAME)


@pytest.mark.thorough
def test_cluster_is_created_again_from_retained_volumes_with_all_rows(four_nodes, place):
    volumes, cluster_id = volumes_of(place), place.journal(NAME)["cluster_id"]
    ids = [place.node_id(NAME, ordinal) for ordinal in range(len(volumes))]
    remove_cluster(place, "retain")
    # Run it again, as if the job was launched twice. Without the StatefulSet, the run does not know that a storage class created the volumes.
    place.assert_settled(NAME, state="absent", confirm=NAME, deletion_protection="false", volumes=None, storage=None)
    assert [read_claim(place, ordinal)["spec"]["volumeName"] for ordinal in range(len(volumes))] == list(volumes)
    back = place.good(NAME, replicas=str(len(volumes)))
    assert not [step for step in back.steps if step.startswith(("init", "drop"))], back.steps
    assert place.journal(NAME)["cluster_id"] == cluster_id and list(volumes_of(place)) == list(volumes)
    assert [place.node_id(NAME, ordinal) for ordinal in range(len(volumes))] == ids
    assert_all_rows_exist(place)
    assert place.good(NAME).writes == []


@pytest.mark.thorough
@pytest.mark.parametrize("policy", ["archive", "wipe", "delete"])
def test_cluster_removal_keeps_or_deletes_volumes_as_the_policy_says(four_nodes, place, policy):
    place.good(NAME)
    cluster_id, volumes = place.journal(NAME)["cluster_id"], volumes_of(place)
    with delete_volumes_afterwards(volumes):
        remove_cluster(place, policy)
        assert place.get("persistentvolumeclaims") == []
        assert_policy_applied(place, volumes, policy, cluster_id)
