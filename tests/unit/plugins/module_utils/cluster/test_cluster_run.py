# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Whole runs: changes by others before the lock, history, refusals after earlier changes, and a busy database."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import replace
from typing import Any

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.context.context import Context
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.context.waiting import wait_until_done
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.gates.gate import Gate
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan.plan import Plan
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan.step import Step
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan.step_kinds import Part
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.run import journal_entries, lock, run
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.steps.actions import PARTS
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.call import Handover
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.errors import Refusal
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube.errors import ExecResult, KubeError
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._modules.kaiwudb_cluster import ClusterTask
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._modules.kaiwudb_node_decommission import (
    DecommissionTask,
)
from ansible_collections.kaiwudb.kubernetes.tests.unit.plugins.module_utils.cluster.factories import (
    JOURNAL,
    REQUIRED,
    during,
    live,
)
from ansible_collections.kaiwudb.kubernetes.tests.unit.plugins.module_utils.cluster.fakes import Client, Clock
from ansible_collections.kaiwudb.kubernetes.tests.unit.plugins.module_utils.cluster.runs import (
    KW,
    Planned,
    failure,
    go,
    refused,
)
from ansible_collections.kaiwudb.kubernetes.tests.unit.plugins.module_utils.cluster.single_steps import (
    LATER,
    context_and_server,
    judge,
)
from ansible_collections.kaiwudb.kubernetes.tests.unit.plugins.module_utils.cluster.world import World


def plan_of_steps(*ids: str) -> Plan:
    return Plan("", tuple(Step(step_id, "") for step_id in ids))


@pytest.mark.parametrize(
    ("step", "gate_holds", "changed"),
    [("upgrade/kw-2", True, True), ("upgrade/kw-2", False, False), ("settle", True, False)],
)
def test_refusal_in_a_later_call_mentions_earlier_changes_of_the_run(
    clock: Clock, monkeypatch: pytest.MonkeyPatch, step: str, gate_holds: bool, changed: bool
) -> None:
    """A call that ended while it waited for the gates has changed nothing."""
    gate = Gate("jobs_running", "1", "0", gate_holds, "It is not so.")
    part = Part(lambda ctx, step: wait_until_done(ctx, judge(LATER), step.id), lambda _ctx, _step: [gate])
    monkeypatch.setitem(PARTS, step.partition("/")[0], [part])
    client = Client(clock, {"kind": "Namespace", "metadata": {"name": "db"}})
    ended = go(client, Planned, REQUIRED, run_id="r1", seconds=5, again=True, made=lambda: plan_of_steps(step))
    assert ended["in_progress"] and ended["at"] == step and ended["changed"] is changed
    says = "Earlier changes of this run remain." if changed else "Nothing was changed."
    for resumable, again in ((True, " Run it again to continue." if changed else ""), (False, "")):
        refusal = Refusal("kw is paused", "locked", "Set it.", resumable=resumable)
        how = {"run_id": "r1", "handover": Handover.from_dict(ended["handover"]), "made": lambda error=refusal: error}
        error = failure(go, client, Planned, REQUIRED, **how)
        assert str(error) == error.msg == f"kw is paused. {says}{again} Set it."


@pytest.mark.parametrize(
    ("before", "says"),
    [(0, "Nothing was changed."), (1, "Earlier changes of this run remain. Run it again to continue.")],
)
def test_refused_step_mentions_only_changes_of_earlier_steps(
    clock: Clock, monkeypatch: pytest.MonkeyPatch, before: int, says: str
) -> None:
    done: list[str] = []

    def act(_ctx: Context, step: Step) -> None:
        if len(done) == before:
            raise Refusal("no database node answers", "engine_answers")
        done.append(step.id)

    monkeypatch.setitem(PARTS, "close", [Part(act)])
    client = Client(clock, {"kind": "Namespace", "metadata": {"name": "db"}})
    error = failure(go, client, Planned, REQUIRED, made=lambda: plan_of_steps("close", "close"))
    assert error.msg == f"no database node answers. {says}"
    assert error.result().get("changed", False) is bool(before)


def test_upgrade_resumed_after_a_killed_decommission_keeps_the_image_for_its_rollback(clock: Clock) -> None:
    """The decommission was killed, and the node returned by itself."""
    half = during("upgrade", "upgrade/kw-1", since="09:00", origin={"image": "kwdb/kwdb:3.2.0"})
    ctx, _client = context_and_server(
        live(journal=half.begin_operation("decommission", "bob", "10:00", step="decommission/5")), clock
    )
    step = Step("upgrade/kw-0", "", "upgrade", pod="kw-0")
    journal_entries.write_step(ClusterTask(KW), ctx, Plan("x", (step,)), step)
    known = ctx.observed.journal
    assert (known.operation.origin, known.operation.since) == (half.operation.origin, "09:00")
    assert [item.name for item in known.history] == ["decommission"]


@pytest.fixture
def marked(clock: Clock) -> World:
    """Create a cluster of four nodes, of which the last one is being decommissioned."""
    world = World(clock, 4)
    world.engine[4]["leaving"] = True
    return world


def change_before_lock(monkeypatch: pytest.MonkeyPatch, change: Callable[[], None]) -> None:
    """Apply a change after the first read of a run and before it takes the lock."""
    monkeypatch.setattr(lock.Lock, "take", lambda *_what: change())


def test_journal_entry_written_before_the_lock_is_not_overwritten(
    marked: World, monkeypatch: pytest.MonkeyPatch
) -> None:
    newer = replace(JOURNAL, unfinalized={"version": "20.1-3", "image": "x", "since": "10:00", "who": "bob"})
    change_before_lock(monkeypatch, lambda: marked["ConfigMap/kw-journal"].update(data=newer.to_configmap_data()))
    assert go(marked, DecommissionTask, node="kw-3", state="active")["steps"] == ["recommission/4"]
    assert marked.journal.unfinalized == newer.unfinalized


def test_step_that_another_run_did_before_the_lock_is_not_repeated(
    marked: World, monkeypatch: pytest.MonkeyPatch
) -> None:
    change_before_lock(monkeypatch, lambda: marked.engine[4].update(leaving=False))
    found = go(marked, DecommissionTask, node="kw-3", state="active")
    assert found["steps"] == [] and not found["changed"] and marked.writes == []


def test_run_is_refused_if_the_cluster_was_paused_before_the_lock(
    marked: World, monkeypatch: pytest.MonkeyPatch
) -> None:
    notes = marked["StatefulSet/kw"]["metadata"]["annotations"]
    change_before_lock(monkeypatch, lambda: notes.update({"kaiwudb.kubernetes/paused": "by bob"}))
    with refused("paused"):
        go(marked, DecommissionTask, node="kw-3", state="active")
    assert marked.writes == []


def test_later_call_retries_its_first_read_after_a_transient_error(
    clock: Clock, monkeypatch: pytest.MonkeyPatch
) -> None:
    world, look = World(clock, 4), run.look.read_cluster_objects
    how: dict[str, Any] = {"node": "kw-3", "state": "decommissioned", "run_id": "r1", "again": True}
    first = go(world, DecommissionTask, seconds=1, **how)
    away = iter([KubeError(503, "ServiceUnavailable", "away")])

    def looks(*args: Any, **more: Any) -> Any:
        for trouble in away:
            raise trouble
        return look(*args, **more)

    monkeypatch.setattr(run.look, "read_cluster_objects", looks)
    assert not go(world, DecommissionTask, handover=Handover.from_dict(first["handover"]), **how)["in_progress"]


def test_recommission_is_recorded_in_the_history(marked: World) -> None:
    go(marked, DecommissionTask, node="kw-3", state="active")
    (ended,) = marked.journal.history
    assert [item["step"] for item in ended.steps] == ["recommission/4"] and ended.outcome == "done"


def test_history_contains_the_gate_results_of_each_step(clock: Clock) -> None:
    world = World(clock, 4)
    go(world, asked={"replicas": 3})
    steps = {step["step"]: step.get("gates", {}) for step in world.journal.history[-1].steps}
    assert steps["scale_in/kw-3"]["nodes_live"] == "3 of 3 others", steps


def test_run_does_not_read_the_cluster_again_after_its_last_step(clock: Clock, monkeypatch: pytest.MonkeyPatch) -> None:
    found, looks = World(clock, replicas=4), []
    listed = found.list

    def listing(kind: str, *which: Any, **how: Any) -> Any:
        if kind == "StatefulSet":
            looks.append(len(found.writes))
        return listed(kind, *which, **how)

    monkeypatch.setattr(found, "list", listing)
    result = go(found, asked={"replicas": 3})
    assert "scale_in/kw-3" in result["steps"]
    end = max(number for number, what in enumerate(found.writes, 1) if "ConfigMap" in what)
    assert looks and max(looks) < end, (looks, found.writes)


def test_result_summarizes_the_operations_that_were_done_or_planned(clock: Clock) -> None:
    world = World(clock, 4)
    go(world)
    asked = {"replicas": 3}
    did = [go(world, asked=asked, check=check)["did"] for check in (True, False, True, False)]
    assert did == ["would: scale_in", "scale_in", "nothing to do", "nothing to do"]


@pytest.mark.parametrize(("minutes", "ends"), [(5, True), (30, False)])
def test_run_waits_for_a_busy_database_until_wait_timeout(
    clock: Clock, monkeypatch: pytest.MonkeyPatch, minutes: int, ends: bool
) -> None:
    """The default of wait_timeout is ten minutes."""
    world = World(clock, 4)
    until, answer = clock.now + 60 * minutes, world.exec

    def busy(*what: Any, timeout: float) -> Any:
        if world.writes and clock.now < until:
            clock.now += timeout
            return ExecResult(137, "", "")
        return answer(*what, timeout=timeout)

    monkeypatch.setattr(world, "exec", busy)
    if not ends:
        assert failure(go, world, asked={"replicas": 3}).reason in ("engine_answers", "engine_timeout", "timeout")
        assert clock.now < until
        return
    go(world, asked={"replicas": 3})
    assert world["StatefulSet/kw"]["spec"]["replicas"] == 3 and world.whole()
