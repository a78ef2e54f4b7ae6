# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""After the loss of all objects of its namespace, a cluster names its kept volumes, and the printed way back works."""

import re
import shlex

import pytest

from tests.support.kind.kindlab import SQL, bind_to_node, kubectl, on_node, until, workers

pytestmark = [pytest.mark.thorough, pytest.mark.subjects("volumes"), pytest.mark.needs("docker")]
NAME = "kw"


def provision(place, generation):
    """Create three volumes as a storage class with the policy Retain would, and return their names."""
    nodes = {f"{place.namespace}-{generation}-{number}": node for number, node in enumerate(sorted(workers())[:3])}
    for name, node in nodes.items():
        path = f"{place.local_path}/{name}"
        on_node(node, "mkdir", "-p", path)
        metadata = {"name": name, "labels": {"kaiwudb.kubernetes/namespace": place.namespace}}  # for the cleanup
        body = {
            "capacity": {"storage": "1Gi"},
            "accessModes": ["ReadWriteOnce"],
            "storageClassName": place.namespace,
            "persistentVolumeReclaimPolicy": "Retain",
            "local": {"path": path},
            "nodeAffinity": bind_to_node(node),
        }
        place.create({"apiVersion": "v1", "kind": "PersistentVolume", "metadata": metadata, "spec": body})
    await_phase(place, nodes, "Available")
    return list(nodes)


def await_phase(place, volumes, phase):
    until(phase, lambda: all(place.get("persistentvolume", name)["status"]["phase"] == phase for name in volumes))


def test_kept_volumes_are_named_first_and_bring_the_rows_back(place):
    place.defaults |= {
        "storage": "dynamic",
        "storage_class": place.namespace,
        "local_path": None,
        "security": "generated",
    }
    old = provision(place, "old")
    place.good(NAME)
    for query in (
        "CREATE DATABASE shop",
        "CREATE TABLE shop.t (a INT PRIMARY KEY)",
        "INSERT INTO shop.t VALUES (4711)",
    ):
        place.good(NAME, module=SQL, query=query)
    cluster_id = place.journal(NAME)["cluster_id"]

    # The namespace itself stays, because the test's account is in it.
    place.kubectl("delete", "statefulset", NAME, "--cascade=orphan")
    place.kubectl("delete", "pods", "--all", "--grace-period=1")
    kinds = "pvc,configmap,secret,service,serviceaccount,pdb,networkpolicy,lease,controllerrevision"
    place.kubectl("delete", kinds, f"--selector=app.kubernetes.io/instance={NAME}")
    await_phase(place, old, "Released")
    provision(place, "new")

    notice = place.good(NAME, check=True).data["plan_lines"][1].strip()
    assert all(name in notice for name in old)
    assert place.good(NAME).data["progress"][0] == notice
    assert place.journal(NAME)["cluster_id"] != cluster_id

    place.remove(NAME, volumes="archive")
    (command,) = re.findall(r"kubectl (patch .*?}')", notice)
    for name in old:
        kubectl(*shlex.split(command.replace("VOLUME", name)))
    await_phase(place, old, "Available")
    assert "kept volumes" not in place.good(NAME).output
    assert place.journal(NAME)["cluster_id"] == cluster_id
    assert place.good(NAME, module=SQL, query="SELECT a FROM shop.t").data["rows"] == [{"a": 4711}]
    place.assert_settled(NAME)
