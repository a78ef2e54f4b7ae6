# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""What a run writes into the journal before a step, after its last one, and after a refusal."""

from dataclasses import replace

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan.plan import Plan
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan.step import RestartStep, Step
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan.step_kinds import Kind
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.run import journal_entries
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.operation_names import OperationName
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.journal import Operation
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._modules.kaiwudb_cluster import (
    ClusterTask,
    RemovalTask,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._modules.kaiwudb_local_volume import VolumesTask

from tests.support.cluster.factories import JOURNAL, NEW, OLD, journal_during, live, row, spec
from tests.support.cluster.fakes import Client, Clock
from tests.support.cluster.runs import KW, context, plan_of_steps

LEAVING, REPLACING = {"pods": ["kw-1", "kw-2"], "replicas": 1}, {"kw-1": {"who": "ann"}, "kw-2": {"who": "ben"}}


@pytest.mark.parametrize(
    ("name", "rows", "leaving", "replacing"),
    [
        ("replace_node", [row(3, 2)], LEAVING, {"kw-1": {"who": "ann"}}),
        ("scale_in", [row(3, 2)], {}, REPLACING),
        ("scale_in", [row(3, 2, is_decommissioning=True)], LEAVING, REPLACING),
        ("scale_in", [], LEAVING, REPLACING),  # the node has left already
        ("upgrade", [row(3, 2)], LEAVING, REPLACING),
    ],
)
def test_refused_operation_is_removed_from_the_journal_with_its_pods(name, rows, leaving, replacing):
    outer = Operation("maintain_node", "ann", "09:00")
    journal = replace(journal_during(name, pod="kw-2", within=outer), leaving=LEAVING, replacing=REPLACING)
    state = live(journal=journal, nodes=[row(1, 0), row(2, 1), *rows])
    for begins, steps, changed, expected in (
        (False, [], False, journal),  # an earlier run began it
        (True, ["settle"], False, journal),
        (True, [], True, journal),  # the plan after a transient error was refused
        (True, [], False, replace(journal, operation=outer, leaving=leaving, replacing=replacing)),
    ):
        ctx = context(Client(Clock()), state)
        ctx.handover.notes["begins"], ctx.handover.steps, ctx.handover.changed = begins, steps, changed
        journal_entries.remove_unstarted_operation_from_journal(ctx)
        assert replace(ctx.observed.journal, options={}) == expected


STEP = RestartStep(Kind.UPGRADE, "kw-2", title="x", operation=OperationName.UPGRADE, requested=True, pod="kw-2")
CLUSTER = ClusterTask(KW)


def upgrade_context(state, **requested):
    return context(Client(Clock()), state, spec(image=NEW, **requested))


def record_step(ctx, step=STEP, planned=(), task=CLUSTER):
    """Write the journal as a run does before this step, and return its operation."""
    journal_entries.record_step_start_in_journal(task, ctx, Plan("kw", planned or (step,)), step)
    return ctx.observed.journal.operation


def test_journal_keeps_image_and_replicas_from_before_an_operation():
    ctx = upgrade_context(live(5), replicas=3)
    first = Step(Kind.SCALE_IN, "kw-4", title="x", operation=OperationName.SCALE_IN, pod="kw-4")
    assert record_step(ctx, first).was == {"image": OLD, "replicas": 5}
    ctx.observed = live(4, journal=ctx.observed.journal)  # one has left since
    assert record_step(ctx, replace(first, kind=Kind.SCALE_IN, subject="kw-3", pod="kw-3")).was["replicas"] == 5
    done = ctx.observed.journal.end_operation("10:00", "done").history[-1]
    assert (done.was["replicas"], done.replicas) == (5, 3)


@pytest.mark.parametrize(("name", "pod"), [("decommission", "kw-2"), ("recommission", "kw-2"), ("scale_out", "")])
def test_only_an_operation_on_one_node_is_recorded_with_its_pod(name, pod):
    assert record_step(upgrade_context(live()), Step(Kind(name), "3", title="", operation=name, pod="kw-2")).pod == pod


def test_times_of_steps_are_written_to_the_journal_with_the_next_step():
    ctx = upgrade_context(live())
    record_step(ctx)
    done = {"step": "upgrade/kw-2", "at": "10:00", "seconds": 4.0}
    ctx.handover.times = [done]
    assert record_step(ctx, replace(STEP, kind=Kind.UPGRADE, subject="kw-1", pod="kw-1")).steps == (done,)
    assert ctx.handover.times == []


def test_nodes_that_will_leave_are_recorded_before_a_scale_in():
    ctx = upgrade_context(live(5), replicas=3)
    steps = tuple(
        Step(Kind.SCALE_IN, f"kw-{number}", title="x", operation=OperationName.SCALE_IN, pod=f"kw-{number}")
        for number in (4, 3)
    )
    record_step(ctx, steps[0], planned=steps)
    assert ctx.observed.journal.leaving == {"pods": ["kw-3", "kw-4"], "replicas": 3}
    record_step(ctx, Step(Kind.RECOMMISSION, "kw-3", title="x", operation=OperationName.SCALE_IN, pod="kw-3"))
    assert ctx.observed.journal.leaving_pods == ["kw-3", "kw-4"], "putting one back adds nobody"


@pytest.mark.parametrize(
    ("step", "task"),
    [
        (Step(Kind.SETTLE, title="x", operation=OperationName.UPGRADE), CLUSTER),
        (Step(Kind.CLOSE, title="x"), CLUSTER),
        (Step(Kind.PAUSE, title="x"), CLUSTER),
        (Step(Kind.REMOVE, "pods", title="x", operation=OperationName.REMOVE), RemovalTask(KW)),
        (Step(Kind.VOLUME, "kw-3", title="x", operation=OperationName.CREATE), VolumesTask(KW)),
    ],
)
def test_step_without_an_operation_or_in_a_plan_that_only_waits_is_not_recorded(step, task):
    ctx = upgrade_context(live())
    record_step(ctx, step, task=task)
    assert ctx.client.sent == [] and ctx.observed.journal == JOURNAL


@pytest.mark.parametrize(
    ("operation", "steps", "outcome", "leaving"),
    [
        ("scale_in", ["recommission/kw-3", "settle"], "undone", []),
        ("scale_in", ["settle"], "done", []),
        ("recommission", ["recommission/4"], "done", ["kw-3"]),
        ("decommission", ["decommission/2"], "done", ["kw-3"]),  # it does not know how many nodes are wanted
    ],
)
def test_end_of_an_operation_records_its_outcome_and_forgets_pods_that_stay(operation, steps, outcome, leaving):
    journal = replace(journal_during(operation), leaving={"pods": ["kw-3"], "replicas": 3})
    ctx = upgrade_context(live(4, journal=journal), replicas=4)
    journal_entries.write_operation_end(ctx, plan_of_steps(*steps), operation, {})
    assert (ctx.observed.journal.history[-1].outcome, ctx.observed.journal.leaving_pods) == (outcome, leaving)


def test_only_the_scale_in_is_undone_if_another_operation_follows_the_recommissioning():
    ctx = upgrade_context(live(4, journal=journal_during("scale_in")), replicas=5)
    steps = (
        Step(Kind.RECOMMISSION, "kw-3", title="", operation=OperationName.SCALE_IN),
        Step(Kind.SCALE_OUT, "kw-4", title="", operation=OperationName.SCALE_OUT),
    )
    record_step(ctx, steps[1], steps)
    journal_entries.write_operation_end(ctx, Plan("kw", steps), "scale_in", {})
    outcomes = [(item.name, item.outcome) for item in ctx.observed.journal.history]
    assert outcomes == [("scale_in", "undone"), ("scale_out", "done")]


def test_upgrade_resumed_after_a_killed_decommission_keeps_the_image_for_its_rollback():
    """The decommission was killed, and the node returned by itself."""
    half = journal_during("upgrade", "upgrade/kw-1", since="09:00", origin={"image": "kwdb/kwdb:3.2.0"})
    journal = half.begin_operation("decommission", "bob", "10:00", step="decommission/5")
    ctx = context(Client(Clock()), live(journal=journal))
    resumed = record_step(ctx, Step(Kind.UPGRADE, "kw-0", title="", operation=OperationName.UPGRADE, pod="kw-0"))
    assert (resumed.origin, resumed.since) == (half.operation.origin, "09:00")
    assert [item.name for item in ctx.observed.journal.history] == ["decommission"]
