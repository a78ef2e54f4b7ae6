# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Later runs make the last check of replicas that a killed or failed run has not passed."""

import re

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.call import Handover
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._modules.kaiwudb_node_decommission import (
    DecommissionTask,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._modules.kaiwudb_node_maintenance import (
    MaintenanceTask,
)

from tests.support.cluster.runs import failure, killed, run_once
from tests.support.cluster.series_runs import (
    GATE,
    OFFLINE_UPGRADE,
    PROOF,
    SCALE_IN,
    START,
    STOP,
    follow_repair,
    pod_down,
    repair,
    with_empty_replica,
)
from tests.support.cluster.series_world import SeriesWorld

LAST_CHECKS = {
    "scale_out": {"options": {"replicas": 5}},
    "scale_in": {"options": SCALE_IN},
    "restart": {"options": {"restart_id": "now"}},
    "upgrade": OFFLINE_UPGRADE,
    "decommission": {"task_class": DecommissionTask, "node": "kw-3", "state": "decommissioned"},
}


def kill_before_last_check(world, task):
    """Kill the run as soon as its operation has ended in the journal. Then let a replica be empty."""
    with killed(world, after=lambda: world.journal.history and not world.journal.operation):
        run_once(world, **task)
    world.empty.add((1, min(world.ranges[1])))


@pytest.mark.parametrize("task", LAST_CHECKS.values(), ids=LAST_CHECKS)
def test_repeated_run_makes_the_last_check_of_a_killed_one(clock, task):
    world = SeriesWorld(clock, replicas=4, release="3.2.1")
    kill_before_last_check(world, task)
    assert run_once(world, check=True, **task)["steps"] == ["recheck"]
    error = failure(run_once, world, **task)
    assert re.search("all steps are done, but kw-. .* is damaged", error.msg)
    follow_repair(world, error.msg)
    assert world.is_sound()


@pytest.mark.parametrize("options", [{}, {"deletion_protection": False}])
def test_any_later_run_makes_the_missed_check_until_it_passes(clock, options):
    world = SeriesWorld(clock, replicas=4)
    kill_before_last_check(world, LAST_CHECKS["scale_out"])
    assert failure(run_once, world, options=options).reason == GATE
    follow_repair(world, failure(run_once, world).msg)
    counted = world.counted
    assert not run_once(world)["changed"]
    assert world.counted == counted


def test_waived_check_is_not_repeated(clock):
    world = SeriesWorld(clock, replicas=4)
    kill_before_last_check(world, LAST_CHECKS["scale_out"])
    run_once(world, options={"waive": [GATE]})
    result = run_once(world)
    assert not result["changed"]
    assert any("were found damaged" in warning for warning in result["warnings"])


def test_missed_check_waits_for_the_end_of_a_pause(clock):
    world = SeriesWorld(clock, replicas=4)
    kill_before_last_check(world, LAST_CHECKS["restart"])
    run_once(world, options={"paused": True})
    assert not run_once(world)["changed"]
    assert failure(run_once, world, options={"paused": False}).reason == GATE
    assert "recheck" in run_once(world, check=True)["steps"]


def test_missed_check_does_not_hold_up_the_maintenance_of_a_machine(clock):
    world = SeriesWorld(clock, replicas=4)
    kill_before_last_check(world, LAST_CHECKS["restart"])
    machine = world["Pod/kw-3"]["spec"]["nodeName"]
    for state in ("drained", "ready"):
        assert run_once(world, MaintenanceTask, kubernetes_node=machine, state=state, window=600)["changed"]
    assert failure(run_once, world).reason == GATE


def test_repeated_repair_makes_the_last_check_of_a_killed_one(clock):
    world = with_empty_replica(clock, replicas=4)
    with killed(world, after=lambda: world.journal.history and not world.journal.operation):
        repair(world, "kw-1")
    world.empty.add((1, min(world.ranges[1])))
    assert "all steps are done, but" in failure(repair, world, "kw-1").msg


def test_deploy_makes_the_check_of_one_that_has_waited_for_a_pod_in_vain(clock):
    world = with_empty_replica(clock)
    run_once(world)
    with pod_down(world):
        assert failure(run_once, world).reason == "timeout"
    assert run_once(world, check=True)["steps"] == ["settle"]
    assert failure(run_once, world).reason == GATE
    follow_repair(world, failure(run_once, world).msg)
    assert run_once(world)["did"] == "nothing to do"


def test_start_and_check_mode_know_of_the_check_that_a_wait_has_left(clock):
    world = with_empty_replica(clock)
    run_once(world)
    with pod_down(world):
        failure(run_once, world)
    assert any("not passed its last check" in warning for warning in run_once(world, check=True)["warnings"])
    assert failure(run_once, world, **START).reason == GATE


def test_check_stays_due_while_the_pod_is_down(clock):
    world = SeriesWorld(clock)
    run_once(world)
    with pod_down(world):
        failure(run_once, world)
        assert run_once(world, DecommissionTask, node="kw-0", state="active")["steps"] == ["recheck"]
    assert run_once(world)["steps"] == ["settle"]


def test_check_after_an_abandoned_wait_changes_nothing_and_is_made_once(clock):
    world = SeriesWorld(clock)
    run_once(world)
    with pod_down(world):
        assert run_once(world, seconds=5)["in_progress"]
    result = run_once(world)
    assert not result["changed"]
    assert result["progress"][-1].startswith(PROOF)
    assert run_once(world)["did"] == "nothing to do"


def test_pod_that_returns_between_two_calls_of_a_run_is_checked(clock):
    world = with_empty_replica(clock)
    run_once(world)
    call = {"seconds": 5, "again": True, "run_id": "one"}
    with pod_down(world):
        handover = Handover.from_dict(run_once(world, **call)["handover"])
    assert failure(run_once, world, handover=handover, **call).reason == GATE


def test_missed_check_does_not_hold_up_a_stop(clock):
    world = SeriesWorld(clock, replicas=4)
    kill_before_last_check(world, LAST_CHECKS["scale_out"])
    run_once(world, **STOP)
    assert not run_once(world, **STOP)["changed"]
    assert failure(run_once, world, **START).reason == GATE


@pytest.mark.parametrize("before", [False, True])
@pytest.mark.parametrize("name", ["scale_out", "restart"])
@pytest.mark.exhaustive
def test_replicas_are_counted_after_the_last_step_wherever_the_run_is_killed(clock, kill_at_each_write, name, before):
    def run(world):
        return run_once(world, **LAST_CHECKS[name])

    for at, world in kill_at_each_write(lambda: SeriesWorld(clock, replicas=4), run, before=before):
        was_complete = world.counted and world.journal.history and not world.journal.unchecked
        assert any(line.startswith(PROOF) for line in run(world)["progress"]) or was_complete, at
        assert not run(world)["changed"]
