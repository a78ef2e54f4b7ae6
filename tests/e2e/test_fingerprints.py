# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""A kept volume is used again only by its own cluster, even if the new claim has another uid. The data in its directory is checked, too.

Each test continues where the last one ended: a cluster is removed, keeps its volumes, is created again, and finds
changed directories.
"""

import pytest

from tests.support.kind.kindlab import FINGERPRINT, kubectl, on_node, store_identity_of, until

NAME = "kw"
FILE = "kaiwudb.kubernetes.json"
OTHER = "00000000-0000-4000-8000-000000000000"

pytestmark = [pytest.mark.subjects("volumes", "removal"), pytest.mark.part("volumes"), pytest.mark.needs("docker")]


def locate_volume(place, ordinal):
    """Return the Kubernetes node and the directory of a volume."""
    return place.kube_node_of_volume(NAME, ordinal), place.directory(NAME, ordinal)


@pytest.fixture(scope="module")
def removed_cluster_id(place):
    """Create a cluster with a row, remove it with its volumes kept, and return its cluster ID."""
    place.good(NAME, replicas="3")
    place.sql(NAME, "CREATE DATABASE bank; CREATE TABLE bank.accounts (id INT PRIMARY KEY)")
    place.sql(NAME, "INSERT INTO bank.accounts VALUES (7)")
    cluster_id = place.journal(NAME)["cluster_id"]
    place.remove(NAME, volumes="retain")
    for ordinal in range(3):
        assert store_identity_of(place.volume(NAME, ordinal))["cluster_id"] == cluster_id
    return cluster_id


def test_kept_volume_is_not_bound_to_another_claim(removed_cluster_id, place):
    """The volume is free, but other claims get it neither by its name nor by chance. They get an unreserved volume."""
    kept = f"{place.namespace}.{NAME}-0"
    asks = {"accessModes": ["ReadWriteOnce"], "storageClassName": "kaiwudb-local"}
    size = {"storage": "1Gi"}
    for name, more in (("named", {"volumeName": kept}), ("any", {})):
        claim = {"kind": "PersistentVolumeClaim", "apiVersion": "v1", "metadata": {"name": name}}
        place.create({**claim, "spec": {**asks, "resources": {"requests": size}, **more}})
    refusal = "already bound to a different claim"
    until("the claim is refused", lambda: any(refusal in event["message"] for event in place.get("events")), 60)
    volume = place.volume(NAME, 0)
    free = {**volume, "metadata": {"name": f"{kept}-free", "labels": volume["metadata"]["labels"]}}
    free["spec"] = {key: value for key, value in volume["spec"].items() if key != "claimRef"}
    place.create(free)
    until("the other one has a volume", lambda: place.get("persistentvolumeclaim", "any")["spec"].get("volumeName"), 60)
    assert place.get("persistentvolumeclaim", "any")["spec"]["volumeName"] == f"{kept}-free"
    place.kubectl("delete", "persistentvolumeclaim", "any", "named")
    kubectl("delete", "persistentvolume", f"{kept}-free")


@pytest.mark.thorough
def test_volume_of_another_cluster_is_refused_with_its_cluster_id(removed_cluster_id, place):
    name = f"{place.namespace}.{NAME}-1"
    mine = place.volume(NAME, 1)["metadata"]["annotations"][FINGERPRINT]
    foreign = mine.replace(removed_cluster_id, OTHER)
    kubectl("annotate", "--overwrite", "persistentvolume", name, f"{FINGERPRINT}={foreign}")
    refused = place.refused(NAME, "store_foreign", replicas="3")
    assert refused.writes == [] and OTHER in refused.msg and removed_cluster_id in refused.msg
    kubectl("annotate", "--overwrite", "persistentvolume", name, f"{FINGERPRINT}={mine}")


def test_volume_directory_with_data_of_another_cluster_is_refused(removed_cluster_id, place):
    node, path = locate_volume(place, 2)
    mine = on_node(node, "cat", f"{path}/{FILE}")
    inside = on_node(node, "ls", "-A", path)
    on_node(node, "sed", "-i", f"s/{removed_cluster_id}/{OTHER}/", f"{path}/{FILE}")
    refused = place.refused(NAME, "store_foreign", replicas="3")
    assert path in refused.msg and node in refused.msg and OTHER in refused.msg
    assert place.get("statefulset", NAME) is None and on_node(node, "ls", "-A", path) == inside
    on_node(node, "sed", "-i", f"s/{OTHER}/{removed_cluster_id}/", f"{path}/{FILE}")
    assert on_node(node, "cat", f"{path}/{FILE}") == mine


def test_empty_or_missing_directory_of_a_kept_volume_is_refused(removed_cluster_id, place):
    node, path = locate_volume(place, 2)
    on_node(node, "mv", path, f"{path}-aside")
    on_node(node, "mkdir", path)
    refused = place.refused(NAME, "store_missing", replicas="3")
    assert f"{path} on {node} is empty" in refused.msg
    on_node(node, "rmdir", path)
    assert "is missing" in place.refused(NAME, "store_missing", replicas="3").msg
    on_node(node, "mv", f"{path}-aside", path)


def test_cluster_is_created_again_from_kept_volumes_with_its_rows(removed_cluster_id, place):
    place.good(NAME, replicas="3")
    assert place.journal(NAME)["cluster_id"] == removed_cluster_id
    assert place.sql(NAME, "SELECT id FROM bank.accounts").split() == ["id", "7"]
    assert place.good(NAME, replicas="3").writes == []
    assert place.get("pods", selector="app.kubernetes.io/component=volume") == []
