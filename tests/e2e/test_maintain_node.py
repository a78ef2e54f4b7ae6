# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Kubernetes nodes are drained and taken back. Gates and the disruption budget are respected, and the setting that is
raised for maintenance is always restored.

Each test continues where the last one ended, on a cluster of three nodes. At the end every worker is uncordoned,
whatever has failed.
"""

import pytest

from tests.support.kind.kindlab import REPLACE, kubectl, read, until, workers
from tests.support.kind.lostnodes import NAME
from tests.support.workload import Options, Workload

MAINTENANCE = "kaiwudb.kubernetes.kaiwudb_node_maintenance"
SETTING = "server.time_until_store_dead"

pytestmark = [pytest.mark.subjects("maintenance"), pytest.mark.part("nodes"), pytest.mark.needs("alone")]


@pytest.fixture(scope="module")
def place(bank):
    yield bank
    for worker in workers():
        kubectl("uncordon", worker, check=False)


def draining(worker):
    """Return the options of a run that drains the worker."""
    return {"module": MAINTENANCE, "kubernetes_node": worker, "state": "drained", "waive": ["ranges_steady"]}


def drain(place, worker, **how):
    return place.good(NAME, **draining(worker), **how)


def end_maintenance(place, worker):
    return place.good(NAME, module=MAINTENANCE, kubernetes_node=worker, state="ready")


def is_cordoned(worker):
    return bool(read(f"/api/v1/nodes/{worker}")["spec"].get("unschedulable"))


def read_store_dead_setting(place, ordinal=0):
    return place.sql(NAME, f"SHOW CLUSTER SETTING {SETTING}", ordinal).split()[-1]


def pods_on(place, worker):
    return [name for name, pod in place.pods(NAME).items() if pod["spec"].get("nodeName") == worker]


def assert_maintenance_is_over(place):
    """Check that all pods are ready, no setting is raised, no worker is cordoned, and a plain run has nothing to do."""
    assert place.ready(NAME, 3) and read_store_dead_setting(place) == "00:30:00"
    assert not [worker for worker in workers() if is_cordoned(worker)]
    assert place.journal(NAME)["window"] == {} and place.journal(NAME)["operation"] == {}
    assert place.good(NAME).writes == []


def test_kubernetes_node_is_drained_and_made_ready_again(place):
    worker = place.kube_node_of_volume(NAME, 2)
    planned = place.run(NAME, check=True, **draining(worker))
    assert planned.writes == [] and planned.steps == [f"extend/{worker}", f"cordon/{worker}", f"evict/{NAME}-2"]
    result = drain(place, worker, window="90m")
    assert result.steps == planned.steps and any("eviction" in write for write in result.writes)
    assert is_cordoned(worker) and pods_on(place, worker) == [] and read_store_dead_setting(place) == "01:30:00"
    assert place.journal(NAME)["window"]["was"] == "00:30:00"
    assert drain(place, worker, window="90m").writes == [], "the second run finds it drained"
    told = place.refused(NAME, "maintenance")
    assert told.writes == [] and worker in told.msg
    cordoned_is_not_lost = place.refused(NAME, "process_ended", module=REPLACE, node="2")
    assert cordoned_is_not_lost.writes == []
    ended = end_maintenance(place, worker)
    assert ended.steps == [f"{kind}/{worker}" for kind in ("uncordon", "return", "restore", "whole")]
    assert end_maintenance(place, worker).writes == []
    assert_maintenance_is_over(place)


@pytest.mark.thorough
def test_all_kubernetes_nodes_are_drained_in_turn_without_lost_rows(place):
    """A workload runs meanwhile. No statement may fail twice, and no row may be lost."""
    before = [node_id["id"] for node_id in place.node_rows(NAME)]
    load = Workload(Options(place.addresses(f"{NAME}-public")))
    load.start()
    for worker in workers():
        drain(place, worker)
        assert pods_on(place, worker) == []
        end_maintenance(place, worker)
    assert load.await_rows(500, 60)
    summary = load.finish()
    retries = sum(phase.retries_failed for phase in summary.phases)
    assert (summary.exit_code, retries) == (0, 0), summary.lines()
    assert [node_id["id"] for node_id in place.node_rows(NAME)] == before, "every pod came back with its store"
    assert_maintenance_is_over(place)


@pytest.mark.thorough
def test_second_kubernetes_node_cannot_be_drained_at_the_same_time(place):
    first, second = place.kube_node_of_volume(NAME, 2), place.kube_node_of_volume(NAME, 1)
    drain(place, first)
    until("the engine sees that it is away", lambda: place.row_of(NAME, 2)["is_live"] == "false")
    found = place.refused(NAME, "nodes_live", **draining(second))
    assert found.writes == [] and not is_cordoned(second)
    end_maintenance(place, first)
    assert_maintenance_is_over(place)


@pytest.mark.thorough
def test_drain_waits_for_the_pod_disruption_budget(place):
    """A second budget for the same pods would be an error, so the cluster's own budget is set to 0 for a while."""
    worker, budget = place.kube_node_of_volume(NAME, 2), f"{NAME}-budget"

    def set_max_unavailable(count):
        place.patch("poddisruptionbudget", budget, {"spec": {"maxUnavailable": count}})

    def count_allowed_disruptions():
        return int(place.get("poddisruptionbudget", budget)["status"]["disruptionsAllowed"])

    set_max_unavailable(0)
    until("the budget lets nobody go", lambda: count_allowed_disruptions() == 0, 30)
    running = place.start(NAME, **draining(worker))
    until("the run says for what it waits", lambda: f"budget {budget} allows" in running.output, 90)
    assert pods_on(place, worker) == [f"{NAME}-2"]
    set_max_unavailable(1)
    result = running.wait(120)
    assert not result.failed, result.msg
    end_maintenance(place, worker)
    assert_maintenance_is_over(place)


@pytest.mark.thorough
def test_kubernetes_node_cordoned_by_somebody_else_is_not_uncordoned(place):
    worker = place.kube_node_of_volume(NAME, 2)
    kubectl("cordon", worker)
    assert drain(place, worker).steps == [f"extend/{worker}", f"evict/{NAME}-2"]
    told = place.refused(NAME, "cordoned_by_others", module=MAINTENANCE, kubernetes_node=worker, state="ready")
    assert told.writes == [] and is_cordoned(worker)
    kubectl("uncordon", worker)
    end_maintenance(place, worker)
    assert_maintenance_is_over(place)


@pytest.mark.thorough
def test_time_until_store_dead_is_restored_after_a_killed_drain(place):
    worker = place.kube_node_of_volume(NAME, 2)
    place.kill_when(NAME, "the window is open", lambda: place.journal(NAME).get("window"), **draining(worker))
    end_maintenance(place, worker)
    assert_maintenance_is_over(place)


@pytest.mark.thorough
def test_deploy_restores_time_until_store_dead_after_a_manual_uncordon(place):
    """Simulates a run that was killed before it restored the setting: the worker is uncordoned by hand."""
    worker = place.kube_node_of_volume(NAME, 2)
    drain(place, worker)
    kubectl("uncordon", worker)
    until("the pod is back", lambda: place.ready(NAME, 3), 90)
    assert read_store_dead_setting(place) == "03:00:00"
    assert place.good(NAME).steps == ["restore/window"]
    end_maintenance(place, worker)  # removes the collection's mark, which kubectl has left
    assert_maintenance_is_over(place)
