# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""What a run writes into the journal before a step, after its last one, and after a refusal."""

from dataclasses import replace

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan.plan import Plan
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan.step import RestartStep, Step
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.run import journal_entries
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.journal import Operation
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._modules.kaiwudb_cluster import (
    ClusterTask,
    RemovalTask,
)

from .factories import JOURNAL, NEW, OLD, journal_during, live, row, spec
from .fakes import Client, Clock
from .runs import KW, context
from .single_steps import context_and_server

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
def test_refused_operation_is_removed_from_the_journal_with_its_leaving_and_replaced_pods(
    name, rows, leaving, replacing
):
    outer = Operation("maintain_node", "ann", "09:00")
    begun = journal_during(name, pod="kw-2", within=outer)
    journal = replace(begun, leaving=LEAVING, replacing=REPLACING)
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


STEP = RestartStep("upgrade/kw-2", "x", "upgrade", True, "kw-2")


def upgrade_context(state, **requested):
    return context(Client(Clock()), state, spec(image=NEW, **requested))


CLUSTER = ClusterTask(KW)


def record_step(ctx, steps, step, task=CLUSTER):
    """Write the journal as a run does before one of these steps."""
    journal_entries.record_step_start_in_journal(task, ctx, Plan("kw", tuple(steps)), step)


def operation_recorded_for(ctx, step=STEP):
    """Return the operation in the journal before the step."""
    record_step(ctx, [step], step)
    return ctx.observed.journal.operation


def test_journal_keeps_image_and_replicas_from_before_an_operation():
    ctx = upgrade_context(live(5, options=spec(replicas=5)), replicas=3)
    first = Step("scale_in/kw-4", "x", "scale_in", pod="kw-4")
    assert operation_recorded_for(ctx, first).was == {"image": OLD, "replicas": 5}
    ctx.observed = replace(live(4, options=spec(replicas=4)), journal=ctx.observed.journal)  # one has left since
    assert operation_recorded_for(ctx, replace(first, id="scale_in/kw-3", pod="kw-3")).was["replicas"] == 5
    done = ctx.observed.journal.end_operation("10:00", "done").history[-1]
    assert (done.was["replicas"], done.replicas) == (5, 3)


@pytest.mark.parametrize(("name", "pod"), [("decommission", "kw-2"), ("recommission", "kw-2"), ("scale_out", "")])
def test_only_an_operation_on_one_node_is_recorded_with_its_pod(name, pod):
    assert operation_recorded_for(upgrade_context(live()), Step(f"{name}/3", "", name, pod="kw-2")).pod == pod


def test_times_of_steps_are_written_to_the_journal_with_the_next_step():
    ctx = upgrade_context(live())
    operation_recorded_for(ctx)
    done = {"step": "upgrade/kw-2", "at": "10:00", "seconds": 4.0}
    ctx.handover.times = [done]
    assert operation_recorded_for(ctx, replace(STEP, id="upgrade/kw-1", pod="kw-1")).steps == (done,)
    assert ctx.handover.times == []


def test_nodes_that_will_leave_are_recorded_before_a_scale_in():
    ctx = upgrade_context(live(5, options=spec(replicas=5)), replicas=3)
    steps = tuple(Step(f"scale_in/kw-{number}", "x", "scale_in", pod=f"kw-{number}") for number in (4, 3))
    record_step(ctx, steps, steps[0])
    assert ctx.observed.journal.leaving == {"pods": ["kw-3", "kw-4"], "replicas": 3}
    operation_recorded_for(ctx, Step("recommission/kw-3", "x", "scale_in", pod="kw-3"))
    assert ctx.observed.journal.leaving_pods == ["kw-3", "kw-4"], "putting one back adds nobody"


@pytest.mark.parametrize(
    ("step", "task"),
    [
        (Step("settle", "x"), CLUSTER),
        (Step("close", "x"), CLUSTER),
        (Step("pause", "x"), CLUSTER),
        (Step("remove/pods", "x", "remove"), RemovalTask(KW)),
        (Step("volume/kw-3", "x", "create"), ClusterTask(KW, volumes_only=True)),
    ],
)
def test_step_without_an_operation_is_not_recorded(step, task):
    ctx = upgrade_context(live())
    record_step(ctx, [step], step, task)
    assert ctx.client.sent == [] and ctx.observed.journal == JOURNAL


def test_plan_that_only_waits_writes_no_journal_entry():
    ctx = upgrade_context(live())
    record_step(ctx, [Step("settle", "x")], STEP)
    assert ctx.client.sent == []


@pytest.mark.parametrize(
    ("operation", "steps", "outcome", "leaving"),
    [
        ("scale_in", ["recommission/kw-3", "settle"], "undone", []),
        ("scale_in", ["settle"], "done", []),
        ("decommission", ["decommission/2"], "done", ["kw-3"]),  # it does not know how many nodes are wanted
    ],
)
def test_end_of_an_operation_records_its_outcome_and_forgets_pods_that_stay(operation, steps, outcome, leaving):
    journal = replace(journal_during(operation), leaving={"pods": ["kw-3"], "replicas": 3})
    ctx = upgrade_context(live(4, journal=journal), replicas=4)
    journal_entries.write_operation_end(ctx, Plan("kw", tuple(Step(name, "") for name in steps)), operation, {})
    assert (ctx.observed.journal.history[-1].outcome, ctx.observed.journal.leaving_pods) == (outcome, leaving)


def test_upgrade_resumed_after_a_killed_decommission_keeps_the_image_for_its_rollback(clock):
    """The decommission was killed, and the node returned by itself."""
    half = journal_during("upgrade", "upgrade/kw-1", since="09:00", origin={"image": "kwdb/kwdb:3.2.0"})
    ctx, _client = context_and_server(
        live(journal=half.begin_operation("decommission", "bob", "10:00", step="decommission/5")), clock
    )
    step = Step("upgrade/kw-0", "", "upgrade", pod="kw-0")
    journal_entries.record_step_start_in_journal(ClusterTask(KW), ctx, Plan("x", (step,)), step)
    known = ctx.observed.journal
    assert (known.operation.origin, known.operation.since) == (half.operation.origin, "09:00")
    assert [item.name for item in known.history] == ["decommission"]
