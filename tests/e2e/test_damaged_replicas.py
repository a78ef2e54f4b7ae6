# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""A node that cannot write a range gets an empty replica. The scale in stops, and the printed command repairs the node."""

import re

import pytest

from tests.support.kind.kindlab import INFO, REPLACE, STANDIN, kubectl, on_node, until

pytestmark = [
    pytest.mark.subjects("scaling", "replacement", "series"),
    pytest.mark.skipif(not STANDIN, reason="tests/e2e/replicas provokes the fault on the real database"),
]
NAME = "plant"
TABLE = "plant.meters (ts TIMESTAMPTZ NOT NULL, reading INT8) TAGS (device INT NOT NULL) PRIMARY TAGS (device)"
SCALE_IN = {"replicas": 3, "volumes": "wipe"}


def read_check(place):
    return place.good(NAME, module=INFO).data["replica_check"]


def find_receiver(place):
    """Return the id of a node that must receive a range of the time series when the last node leaves."""
    nodes = [place.node_id(NAME, ordinal) for ordinal in range(4)]
    rows = place.sql(NAME, "SELECT replicas FROM kwdb_internal.ranges_no_leases WHERE range_type = 'TS_RANGE'")
    holders = [set(map(int, re.findall(r"\d+", row))) for row in rows.splitlines()[1:]]
    return next(node for each in holders if nodes[-1] in each for node in nodes if node not in each)


def test_status_compares_the_replicas(place):
    place.good(
        NAME,
        replicas=4,
        storage="local",
        storage_class=place.namespace,
        databases=[{"name": NAME, "engine": "time_series"}],
    )
    place.sql(NAME, f"CREATE TABLE {TABLE}")
    place.sql(NAME, f"INSERT INTO plant.meters VALUES {', '.join(f'(now(), {n}, {n})' for n in range(100))}")
    place.await_full_replication(NAME)
    check = until("the replicas are equal", lambda: (found := read_check(place))["answer"] == "equal" and found)
    assert (check["rows"], check["logs"]) == (100, 4)


def test_scale_in_stops_and_keeps_the_volume_if_a_copy_arrives_empty(place):
    place.await_gates(NAME, **SCALE_IN)
    place.sql(NAME, f"SET CLUSTER SETTING lab.failing_receivers = '{find_receiver(place)}'")
    result = place.refused(NAME, "replicas_equal", **SCALE_IN)
    place.sql(NAME, "SET CLUSTER SETTING lab.failing_receivers = ''")
    assert f"replace_node -e kaiwudb_node={read_check(place)['replace']}" in result.msg
    assert on_node(place.kube_node_of_volume(NAME, 3), "ls", place.directory(NAME, 3))
    assert any(key.startswith("findings-of-node-") for key in place.get("configmap", f"{NAME}-journal")["data"])


@pytest.fixture
def free_volume(place):
    """Return the name of somebody else's volume, which has the cluster's class and is reserved for no claim."""
    name = f"{place.namespace}.free"
    body = {key: value for key, value in place.volume(NAME, 0)["spec"].items() if key != "claimRef"}
    place.create({"apiVersion": "v1", "kind": "PersistentVolume", "metadata": {"name": name}, "spec": body})
    yield name
    kubectl("delete", "persistentvolume", name, "--wait=false")


def test_scale_in_is_proven_after_the_repair(place, free_volume):
    while pod := read_check(place)["replace"]:
        assert place.run(NAME, module=REPLACE, node=pod).data.get("reason") in (None, "replicas_equal")
    assert place.get("persistentvolume", free_volume)["status"]["phase"] == "Available"
    result = place.good(NAME, **SCALE_IN)
    assert result.data["progress"][-1].startswith("replicas equal: equal row counts in all")
    assert place.first_row(NAME, "SELECT count(*) FROM plant.meters") == "100"
    assert place.first_row(NAME, "SHOW CLUSTER SETTING ts.wal.checkpoint_interval") == "00:01:00"
