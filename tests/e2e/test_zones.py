# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Volumes are spread over zones, the plan gives the reason, and the database knows the zones. An additional node restarts no pod.
All pods of a zone can restart together.

The test changes the workers' zone labels. Run it alone, because clusters of other tests would use these zones, too.
"""

import pytest

from tests.support.kind.kindlab import INFO, kubectl, node_of, read, until, workers
from tests.support.workload import Options, Workload

NAME = "kw"
ZONE = "topology.kubernetes.io/zone"

pytestmark = [pytest.mark.subjects("zones"), pytest.mark.part("nodes"), pytest.mark.needs("alone")]


@pytest.fixture(scope="module")
def zones(place):
    """Label the workers with three zones, two workers in the first, and yield the zones by worker.

    Restore the labels afterwards.
    """
    found = dict(zip(sorted(workers()), ["a", "a", "b", "c"], strict=False))
    before = {node: read(f"/api/v1/nodes/{node}")["metadata"]["labels"].get(ZONE) for node in found}
    try:
        for node, zone in found.items():
            kubectl("label", "--overwrite", "node", node, f"{ZONE}={zone}")
        yield found
    finally:
        for node, zone in before.items():
            kubectl("label", "--overwrite", "node", node, f"{ZONE}={zone}" if zone else f"{ZONE}-", check=False)


def read_localities(place):
    """Return the locality of each pod's node, from the database."""
    return {row["address"].split(".")[0]: row["locality"] for row in place.node_rows(NAME)}


def test_each_zone_gets_a_volume_and_the_database_knows_the_zones(zones, place):
    foreseen = place.good(NAME, check=True, replicas="3")
    rows = foreseen.data["plan"]["placement"]
    assert [row["ordinal"] for row in rows] == [0, 1, 2] and sorted(row["zone"] for row in rows) == ["a", "b", "c"]
    assert all(row["why"].startswith("fewest volumes so far") for row in rows) and foreseen.writes == []
    assert any("ordinal" in line and "zone" in line for line in foreseen.data["plan_lines"])
    place.good(NAME, replicas="3")
    for row in rows:
        volume = place.volume(NAME, row["ordinal"])
        assert [node_of(volume), volume["spec"]["local"]["path"]] == [row["kubernetes_node"], row["directory"]]
    pods = {f"{NAME}-{row['ordinal']}": row["zone"] for row in rows}
    assert read_localities(place) == {pod: f"zone={zone},region={pod}" for pod, zone in pods.items()}
    assert place.good(NAME, replicas="3").writes == []


def test_scale_out_with_zones_restarts_no_pod(zones, place):
    before = place.uids(NAME)
    done = place.good(NAME, replicas="4", operations=["scale_out"])
    assert done.steps == [f"volume/{NAME}-3", f"repair/ConfigMap/{NAME}-topology", f"scale_out/{NAME}-3"]
    assert {pod: uid for pod, uid in place.uids(NAME).items() if pod in before} == before
    assert read_localities(place)[f"{NAME}-3"] == f"zone=a,region={NAME}-3", "the only zone with a node left"
    rows = place.good(NAME, module=INFO).data["placement"]
    assert [(row["ordinal"], row["why"]) for row in rows] == [(number, "kept") for number in range(4)]
    assert [row["zone"] for row in rows].count("a") == 2


def test_restarted_pod_reports_its_zone_again(zones, place):
    before = read_localities(place)
    place.kubectl("delete", "pod", f"{NAME}-1", "--grace-period=5")
    place.good(NAME, replicas="4")  # waits until the new node serves
    assert read_localities(place) == before


@pytest.mark.needs("simulated")  # the product needs minutes to spread its replicas
def test_pods_of_a_zone_restart_together_and_no_row_is_lost(zones, place):
    place.good(NAME, replicas="4", service_type="NodePort")
    load = Workload(Options(place.addresses(f"{NAME}-public"), connections=2, tables=3, rate=10, verify_seconds=60))
    load.start()
    try:
        both = " AND ".join(f"{place.node_id(NAME, ordinal)} = ANY (replicas)" for ordinal in (0, 3))
        moving = f"SELECT count(*) FROM kwdb_internal.ranges_no_leases WHERE {both} OR array_length(replicas, 1) <> 3"
        until("every range has one replica in each zone", lambda: place.sql(NAME, moving).split()[1] == "0")
        before = place.uids(NAME)
        done = place.good(NAME, replicas="4", restart_id="1", restart_together="zone")
        assert len(done.steps) == 3 and f"{NAME}-3, {NAME}-0 run " in str(done.data["progress"]), done.data["progress"]
        assert not before.items() & place.uids(NAME).items(), "every pod has restarted"
        assert place.get("statefulset", NAME)["spec"]["updateStrategy"]["type"] == "RollingUpdate"
    finally:
        rows = load.finish().rows
    assert rows.acknowledged and not rows.lost, rows.as_dict()


@pytest.mark.thorough
def test_deleted_topology_configmap_is_created_again(zones, place):
    """Without this ConfigMap, pods would start without a zone and without an error."""
    before = place.get("configmap", f"{NAME}-topology")["data"]
    place.kubectl("delete", "configmap", f"{NAME}-topology")
    assert place.good(NAME, replicas="4").steps == [f"create/ConfigMap/{NAME}-topology"]
    assert place.get("configmap", f"{NAME}-topology")["data"] == before
    assert place.good(NAME, replicas="4").writes == []
