# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Decommission and recommission of nodes, also over several calls and after a stall."""

from __future__ import annotations

from dataclasses import replace
from typing import Any

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.context.context import CallTimeOver, Context
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan.step import NodeStep, Step
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.run import run
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.journal import Journal, Operation
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.observed import Observed
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.steps import decommission
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.call import Handover
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.errors import TaskError
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._modules.kaiwudb_node_decommission import (
    DecommissionTask,
)
from ansible_collections.kaiwudb.kubernetes.tests.unit.plugins.module_utils.cluster.factories import (
    JOURNAL,
    RETIRED,
    claim,
    deep,
    ids,
    live,
    plan,
    row,
    volume,
)
from ansible_collections.kaiwudb.kubernetes.tests.unit.plugins.module_utils.cluster.fakes import Clock
from ansible_collections.kaiwudb.kubernetes.tests.unit.plugins.module_utils.cluster.runs import failure, go, go_in_calls
from ansible_collections.kaiwudb.kubernetes.tests.unit.plugins.module_utils.cluster.single_steps import (
    FIVE_TO_THREE,
    THREE,
    Engine,
    context_and_server,
)
from ansible_collections.kaiwudb.kubernetes.tests.unit.plugins.module_utils.cluster.world import World


@pytest.mark.parametrize(("marked", "step"), [(True, "recommission/5"), (False, "close")])
def test_recommissioned_node_is_not_removed_by_the_next_run(clock: Clock, marked: bool, step: str) -> None:
    """This also holds if the run that recommissioned it was killed before it updated the journal."""
    world = World(clock, 5, workers=5)
    world["ConfigMap/kw-journal"]["data"], world.engine[5]["leaving"] = FIVE_TO_THREE.to_configmap_data(), marked
    assert go(world, DecommissionTask, node="kw-4", state="active")["steps"] == [step]
    assert world.journal.leaving == {} and world.journal.operation == Operation()
    assert not [step for step in go(world, check=True)["steps"] if step.startswith("scale_in")]


@pytest.mark.parametrize("replaced", [False, True])
def test_recommission_removes_the_retired_annotation_from_claim_and_volume(clock: Clock, replaced: bool) -> None:
    """A marked store of an active node could be given up when its pod restarts.

    A replacement that is under way removes the mark itself.
    """
    journal = replace(JOURNAL, replacing={"kw-3": {"who": "ann"}} if replaced else {})
    kept = [claim(3, **RETIRED), volume(3, uid="claim-3", **RETIRED)]
    ctx, client = context_and_server(live(4, extra=kept, journal=journal), clock)
    ctx.engine = engine = Engine()  # type: ignore[assignment]
    decommission.recommission_node(ctx, NodeStep("recommission/4", "", "recommission", True, "kw-3", node_id=4))
    for key in (("PersistentVolumeClaim", "datadir-kw-3"), ("PersistentVolume", "db.kw-3")):
        assert bool(client.objects[key]["metadata"]["annotations"]) is replaced
    assert engine.back == [4]
    decommission.recommission_node(
        ctx, NodeStep("recommission/4", "", "recommission", True, node_id=4)
    )  # one without a pod


FIVE = live(5, nodes=[*THREE, row(4, 3), row(5, 4, is_decommissioning=True)], journal=FIVE_TO_THREE)


def test_stalled_scale_in_with_rollback_recommissions_the_node_and_ends(clock: Clock) -> None:
    ctx, client = context_and_server(FIVE, clock, on_failure="rollback")
    engine = Engine()
    ctx.engine, ctx.known = engine, deep()  # type: ignore[assignment]
    error = failure(decommission._fail_stalled_decommission, ctx, Step("scale_in/kw-4", "", pod="kw-4"), 5, 7, 60.0)
    assert error.facts["undone"] and engine.back == [5] and ctx.observed.journal.leaving == {}
    after = replace(live(5), journal=Journal.read(client.objects["ConfigMap", "kw-journal"]))
    assert ids(plan(after)) == []


@pytest.mark.parametrize(("operation", "offered"), [("scale_in", True), ("decommission", False)])
def test_only_a_stalled_scale_in_advises_to_set_replicas_back(clock: Clock, operation: str, offered: bool) -> None:
    ctx, _client = context_and_server(FIVE, clock)
    ctx.known = deep()
    step = Step(f"{operation}/kw-4", "", operation, pod="kw-4")
    error = failure(decommission._fail_stalled_decommission, ctx, step, 5, 7, 60.0)
    assert ("replicas" in error.remedy) is offered and error.reason == "stalled"


@pytest.mark.parametrize("cut", [None, 5.0])
def test_decommission_completes_over_a_slow_connection(clock: Clock, cut: float | None) -> None:
    """A read takes longer than the interval between two reads, and a call may end after each.

    The node is still found to be empty.
    """
    world = World(clock, 4)
    world.away = 0.4
    how: dict[str, Any] = {"node": "kw-3", "state": "decommissioned"}
    done = go_in_calls(world, DecommissionTask, seconds=cut, **how)[0] if cut else go(world, DecommissionTask, **how)
    assert done["steps"][0] == "decommission/4" and world.engine[4]["leaving"]
    assert not [item for item in world.ranges.values() if 4 in item]


def test_decommission_over_several_calls_has_one_duration_in_the_history(clock: Clock) -> None:
    """Each call reads the cluster again. The last one finds the step complete, and only closes the operation."""
    world = World(clock, 4)
    world.ranges[1] = {1, 2, 3, 4}  # so one replica has no other node to move to
    how: dict[str, Any] = {"node": "kw-3", "state": "decommissioned", "run_id": "r1", "again": True}
    first = go(world, DecommissionTask, seconds=20, **how)
    assert first["in_progress"]
    world.ranges[1].remove(4)
    clock.now += 10
    last = go(world, DecommissionTask, handover=Handover.from_dict(first["handover"]), **how)
    assert last["steps"] == ["decommission/4", "close"] and not last["in_progress"]
    (ended,) = world.journal.history
    (step,) = ended.steps
    assert step["step"] == "decommission/4" and 30 <= step["seconds"] <= 32
    assert ended.outcome == "done" and ended.took is not None and 30 <= ended.took <= 32


def test_completed_decommission_succeeds_if_the_database_does_not_answer_afterwards(
    clock: Clock, monkeypatch: pytest.MonkeyPatch
) -> None:
    finish = run._finish_run

    def silent(task: Any, ctx: Context, *more: Any) -> Any:
        found = finish(task, ctx, *more)
        ctx.observed = replace(ctx.observed, nodes=None, engine_silence="no pod serves")
        return found

    monkeypatch.setattr(run, "_finish_run", silent)
    assert go(World(clock, 4), DecommissionTask, node="kw-3", state="decommissioned")["node"]["id"] == 4


def test_decommission_reports_a_stall_even_if_each_run_is_shorter_than_the_limit(
    clock: Clock, monkeypatch: pytest.MonkeyPatch
) -> None:
    """The journal keeps the time without progress. After the report, a new run has the whole limit again."""
    monkeypatch.setattr(decommission, "_read_stall_timeout", lambda _ctx: 300.0)
    seen = FIVE
    step = Step("scale_in/kw-4", "", "scale_in", pod="kw-4")

    def run_for_90_seconds(number: int, seen: Observed) -> tuple[str, Observed]:
        ctx, _client = context_and_server(seen, clock)
        ctx.call.run_id, ctx.deadline = f"r{number}", clock.now + 90
        ctx.engine, ctx.known = Engine(), deep()  # type: ignore[assignment]
        try:
            decommission.decommission_node(ctx, step, 5)
        except CallTimeOver:
            return "paused", ctx.observed
        except TaskError as error:
            return error.reason, ctx.observed
        raise AssertionError("it ended")

    told = []
    for number in range(6):
        reason, seen = run_for_90_seconds(number, seen)
        told.append(reason)
        clock.now += 1e5  # no run is active meanwhile
    assert told == ["paused", "paused", "paused", "stalled", "paused", "paused"]
