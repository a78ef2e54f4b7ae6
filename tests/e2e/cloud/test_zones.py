# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Clusters on zonal volumes know their zones, and survive the loss of one."""

from collections import Counter

import pytest

from tests.e2e.cloud.machines import power_on
from tests.support.background import output_of
from tests.support.kind.kindlab import INFO, kubectl, read, until
from tests.support.workload import Options, Workload

pytestmark = [
    pytest.mark.thorough,
    pytest.mark.subjects("providers", "zones"),
    pytest.mark.part("cloud-zones"),
    pytest.mark.needs("cloud", "local-path-provisioner"),
]

NAME = "orders"


def await_status(place, words):
    def read_matching_status():
        text = "\n".join(place.good(NAME, module=INFO).data["status"])
        return words in text and text

    print(until(f"the status says {words}", read_matching_status, 600, 5))


def read_known_zones(place, machines):
    """Return the zone of each pod, after a check that its database node reports the same."""
    zones = {name: machines.zones[pod["spec"]["nodeName"]] for name, pod in place.pods(NAME).items()}
    known = {row["address"].split(".")[0]: row["locality"] for row in place.node_rows(NAME) if row["is_live"] == "true"}
    assert known == {name: f"region=lab,zone={zone},region={name}" for name, zone in zones.items()}
    return zones


def test_six_nodes_go_on_writing_without_a_zone_and_lose_no_row(place, machines):
    made = place.good(NAME, replicas=6, service_type="NodePort", seconds=600)
    assert "zones  will survive the loss of a zone" in "".join(made.data["plan_lines"])
    zones = read_known_zones(place, machines)
    assert Counter(zones.values()) == {"a": 2, "b": 2, "c": 2}
    place.assert_settled(NAME)
    entrance = read("/api/v1/nodes")["items"][0]["status"]["addresses"][0]["address"]  # the control plane
    port = place.get("service", f"{NAME}-public")["spec"]["ports"][0]["nodePort"]
    load = Workload(Options([f"{entrance}:{port}"], tables=6, rate=20, setup_seconds=300, verify_seconds=180))
    load.start()
    lost = [name for name, zone in machines.zones.items() if zone == zones[f"{NAME}-0"]]
    try:
        assert load.await_rows(200, 120)
        await_status(place, "zones    survives the loss of a zone")
        load.phase("a zone fails")
        output_of("docker", "kill", *lost)
        await_status(place, "are down. Every range still has a majority")
        load.phase("without a zone")
        assert load.await_rows(500, 300), load.status()
    finally:
        summary = load.finish()  # while the zone is still away
        power_on(*lost)
    print(*summary.lines(), sep="\n")
    assert summary.rows.lost == 0
    await_status(place, "zones    survives the loss of a zone")
    before = place.uids(NAME)
    restart = place.good(NAME, restart_id="1", restart_together="zone", seconds=600)
    assert len(restart.steps) == 3
    assert not before.items() & place.uids(NAME).items()
    assert read_known_zones(place, machines) == zones


def test_existing_cluster_learns_its_zones_by_one_restart_and_keeps_them_without_a_run(place, machines):
    place.good(NAME, locality="none")
    place.assert_settled(NAME)
    done = place.good(NAME, locality="node", seconds=600)
    assert done.steps == [f"create/ConfigMap/{NAME}-topology", *(f"reconfigure/{NAME}-{n}" for n in (2, 1, 0))]
    zones = read_known_zones(place, machines)
    home = place.pods(NAME)[f"{NAME}-1"]["spec"]["nodeName"]
    kubectl("cordon", home)
    try:
        place.kubectl("delete", "pod", f"{NAME}-1", seconds=180)
        until("the pod serves on the other machine of its zone", lambda: place.ready(NAME, 3), 100)
    finally:
        kubectl("uncordon", home)
    place.assert_settled(NAME)
    assert read_known_zones(place, machines) == zones


def test_pods_of_a_killed_run_wait_for_their_zones(place, machines):
    assert place.kill_when(NAME, "the StatefulSet exists", lambda: place.get("statefulset", NAME))
    until("a pod waits", lambda: "tells this pod its zone" in place.kubectl("logs", f"{NAME}-0", check=False), 120)
    place.good(NAME)
    assert sorted(read_known_zones(place, machines).values()) == ["a", "b", "c"]
