# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Decommission and recommission of nodes, also over several calls and after a stall."""

import re
from dataclasses import replace

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.context.context import CallTimeOver
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan.step import NodeStep, Step
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan.step_kinds import Kind
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.run import execution
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.operation_names import OperationName
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.engine_health import Store
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.journal import Operation
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.ranges import Range
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.steps import decommission
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.call import Handover
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.errors import TaskError
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._modules.kaiwudb_node_decommission import (
    DecommissionTask,
)

from tests.support.cluster.factories import (
    JOURNAL,
    RETIRED,
    claim,
    engine_health,
    ids,
    journal_during,
    live,
    observed,
    plan,
    ranges,
    row,
    volume,
)
from tests.support.cluster.fakes import Client
from tests.support.cluster.runs import KW, context, failure, lose_lock, refused, run_in_calls, run_once
from tests.support.cluster.single_steps import (
    FIVE_TO_THREE,
    THREE_ROWS,
    Engine,
    context_and_server,
    context_with_settings,
)
from tests.support.cluster.world import World


@pytest.mark.parametrize(("marked", "step"), [(True, "recommission/5"), (False, "close")])
def test_recommissioned_node_is_not_removed_by_the_next_run(clock, marked, step):
    """This also holds if the run that recommissioned it was killed before it updated the journal."""
    world = World(clock, 5, workers=5)
    world["ConfigMap/kw-journal"]["data"], world.engine[5]["leaving"] = FIVE_TO_THREE.to_configmap_data(), marked
    assert run_once(world, DecommissionTask, node="kw-4", state="active")["steps"] == [step]
    assert world.journal.leaving == {} and world.journal.operation == Operation()
    assert not [step for step in run_once(world, check=True)["steps"] if step.startswith("scale_in")]


@pytest.mark.parametrize("replaced", [False, True])
def test_recommission_removes_the_retired_annotation_from_claim_and_volume(clock, replaced):
    """A marked store could be given up when its pod restarts. A replacement under way removes the mark itself."""
    journal = replace(JOURNAL, replacing={"kw-3": {"who": "ann"}} if replaced else {})
    kept = [claim(3, **RETIRED), volume(3, uid="claim-3", **RETIRED)]
    ctx, client = context_and_server(live(4, extra=kept, journal=journal), clock)
    ctx.engine = engine = Engine()
    decommission.recommission_node(
        ctx,
        NodeStep(
            Kind.RECOMMISSION,
            "4",
            title="",
            operation=OperationName.RECOMMISSION,
            requested=True,
            pod="kw-3",
            node_id=4,
        ),
    )
    for key in (("PersistentVolumeClaim", "datadir-kw-3"), ("PersistentVolume", "db.kw-3")):
        assert bool(client.objects[key]["metadata"]["annotations"]) is replaced
    (line,) = ctx.handover.lines
    assert engine.recommissioned == [4] and "node 4 (kw-3)" in line
    decommission.recommission_node(ctx, NodeStep(Kind.RECOMMISSION, "4", title="", node_id=4))  # a node without a pod


FIVE = live(5, nodes=[*THREE_ROWS, row(4, 3), row(5, 4, is_decommissioning=True)], journal=FIVE_TO_THREE)
LAST = Step(Kind.SCALE_IN, "kw-4", title="", operation=OperationName.SCALE_IN, pod="kw-4")


class DrainingEngine(Engine):
    """An engine whose leaving node has this number of replicas from each second on. `reads` has the time of each read."""

    def __init__(self, clock, replicas_by_second):
        super().__init__()
        self.clock, self.replicas_by_second, self.reads = clock, replicas_by_second, list[float]()

    def read_decommission_state(self, node_id):
        self.reads.append(self.clock.now - 1000)
        self.left = [count for second, count in self.replicas_by_second.items() if second <= self.reads[-1]][-1]
        return super().read_decommission_state(node_id)

    def decommission(self, ids, **how):
        assert how["pods"] == ["kw-0", "kw-1", "kw-2", "kw-3"], "the leaving node may stop answering"
        return super().decommission(ids)


def draining_context(clock, replicas_by_second, **requested):
    ctx, _client = context_and_server(FIVE, clock, **requested)
    ctx.engine, ctx.fixed_health = DrainingEngine(clock, replicas_by_second), engine_health()
    return ctx


@pytest.mark.parametrize(
    ("replicas_by_second", "reads"),
    [
        pytest.param({0: 5, 4: 4, 5: 0}, [0, 2, 4, 4.5, 5, 5.5], id="only-the-last-replicas-are-polled-quickly"),
        pytest.param({0: 1, 14: 0}, [*(half / 2 for half in range(21)), 12, 14, 14.5], id="not-during-a-long-pause"),
        pytest.param({0: 0, 0.5: 1, 1: 0}, [0, 0.5, 1, 1.5], id="a-replica-appears-again"),
    ],
)
def test_decommission_polls_until_two_readings_in_a_row_find_no_replica(clock, replicas_by_second, reads):
    ctx = draining_context(clock, replicas_by_second)
    decommission.decommission_node(ctx, LAST, 5)
    assert ctx.engine.reads == reads and ctx.handover.confirmed == 0


def test_decommission_reports_its_progress_and_pauses_at_growing_intervals(clock):
    ctx, shown_to_others = draining_context(clock, {0: 9, 50: 8, 220: 0}), set()
    ctx.client.on_watch = lambda: shown_to_others.add(ctx.run_progress.waits[:6])
    decommission.decommission_node(ctx, LAST, 5)
    lines = [re.findall(r"\d of 9|\d+ \w+(?= \()|no replicas", line) for line in ctx.handover.lines]
    at_eight = [["8 of 9", pause] for pause in ("42 s", "82 s", "3 min")]
    assert lines == [["9 of 9"], ["9 of 9", "42 s"], ["8 of 9"], *at_eight, ["no replicas"]]
    assert shown_to_others == {"9 of 9", "8 of 9", ""}


@pytest.mark.parametrize(("requested", "seconds"), [({}, 1280 + 6), ({"stall_timeout": 20}, 20)])
def test_decommission_stalls_after_stall_timeout_or_a_time_from_range_size_and_snapshot_rate(clock, requested, seconds):
    ctx = draining_context(clock, {0: 7}, **requested)
    stores, rates = (Store(5, 1, 1, 1, largest_range=128 * 2**20),), {"kv.snapshot_recovery.max_rate": "1 MiB"}
    ctx.fixed_health = replace(engine_health(ranges(count=6)), stores=stores, snapshot_rates=rates)
    with refused("stalled", waited=seconds):
        decommission.decommission_node(ctx, LAST, 5)
    assert ctx.engine.reads[-1] == seconds + 2


def test_decommission_sends_no_command_after_it_has_lost_the_lock(clock):
    ctx = draining_context(clock, {0: 7})
    lose_lock(ctx, lambda: "bob/2")
    with refused("lock_lost"):
        decommission.decommission_node(ctx, LAST, 5)
    assert ctx.engine.decommissioned == []


def test_manual_decommission_is_not_undone_by_a_deploy_with_the_same_replicas(clock):
    world = World(clock, 4)
    run_once(world, DecommissionTask, node="kw-1", state="decommissioned")
    assert run_once(world, options={"replicas": 4})["steps"] == [] and world.engine[2]["leaving"]


@pytest.mark.parametrize(("name", "is_named"), [("meters", True), ("plant.meters", False), ("", False)])
def test_stalled_decommission_names_a_dropped_database(clock, name, is_named):
    ctx = draining_context(clock, {0: 7})
    ctx.fixed_health = engine_health([Range(9, name, frozenset({1, 2, 5}), 3)])
    assert ("dropped database" in failure(decommission.decommission_node, ctx, LAST, 5).msg) is is_named


@pytest.mark.parametrize("is_live", [False, True])
def test_stalled_decommission_of_a_dead_node_names_the_setting_that_ends_the_stall(clock, is_live):
    ctx = draining_context(clock, {0: 7})
    ctx.rows = [*THREE_ROWS, row(5, 4, is_live=is_live)]
    assert ("time_until_store_dead" in failure(decommission.decommission_node, ctx, LAST, 5).msg) is not is_live


def test_stalled_scale_in_with_rollback_recommissions_the_node_and_ends(clock):
    ctx = draining_context(clock, {0: 7}, on_failure="rollback")
    with refused("stalled", undone=True):
        decommission.decommission_node(ctx, LAST, 5)
    assert ctx.engine.recommissioned == [5] and re.match("node 5 .*active", ctx.handover.lines[-1])
    assert ctx.observed.journal.leaving == {} and ids(plan(live(5, journal=ctx.observed.journal))) == []


@pytest.mark.parametrize(("operation", "offered"), [("scale_in", True), ("decommission", False)])
def test_only_a_stalled_scale_in_advises_to_set_replicas_back(clock, operation, offered):
    step = Step(Kind(operation), "kw-4", title="", operation=operation, pod="kw-4")
    error = failure(decommission.decommission_node, draining_context(clock, {0: 7}), step, 5)
    assert ("replicas" in error.remedy) is offered and error.reason == "stalled"


@pytest.mark.parametrize("seconds", [None, 5.0])
def test_decommission_completes_over_a_slow_connection(clock, seconds):
    """A read takes longer than the interval between two reads, and a call may end after each."""
    world = World(clock, 4)
    world.latency = 0.4
    done, _calls = run_in_calls(world, DecommissionTask, seconds=seconds, node="kw-3", state="decommissioned")
    assert done["steps"][0] == "decommission/4" and world.engine[4]["leaving"]
    assert not [item for item in world.ranges.values() if 4 in item]


def test_decommission_over_several_calls_has_one_duration_in_the_history(clock):
    """Each call reads the cluster again. The last one finds the step complete, and only closes the operation."""
    world = World(clock, 4)
    world.ranges[1] = {1, 2, 3, 4}  # so one replica has no other node to move to
    how = {"node": "kw-3", "state": "decommissioned", "run_id": "r1", "again": True}
    first = run_once(world, DecommissionTask, seconds=20, **how)
    assert first["in_progress"]
    world.ranges[1].remove(4)
    clock.now += 10
    last = run_once(world, DecommissionTask, handover=Handover.from_dict(first["handover"]), **how)
    assert last["steps"] == ["decommission/4", "close"] and not last["in_progress"]
    (ended,) = world.journal.history
    (step,) = ended.steps
    assert step["step"] == "decommission/4" and 30 <= step["seconds"] <= 32
    assert ended.outcome == "done" and ended.took is not None and 30 <= ended.took <= 32


def test_completed_decommission_succeeds_if_the_database_does_not_answer_afterwards(clock, monkeypatch):
    finish = execution._end_operation_and_build_result

    def silent(task, ctx, *more):
        found = finish(task, ctx, *more)
        ctx.observed = replace(ctx.observed, nodes=None, engine_silence="no pod serves")
        return found

    monkeypatch.setattr(execution, "_end_operation_and_build_result", silent)
    assert run_once(World(clock, 4), DecommissionTask, node="kw-3", state="decommissioned")["node"]["id"] == 4


def test_decommission_reports_a_stall_even_if_each_run_is_shorter_than_the_limit(clock):
    """The journal keeps the time without progress. After the report, a new run has the whole limit again."""
    state, outcomes = FIVE, []
    for number in range(6):
        ctx, _client = context_and_server(state, clock)
        ctx.call.run_id, ctx.deadline = f"r{number}", clock.now + 90
        ctx.engine, ctx.fixed_health = Engine(), engine_health()
        with pytest.raises((CallTimeOver, TaskError)) as ended:
            decommission.decommission_node(ctx, LAST, 5)
        outcomes.append("paused" if ended.type is CallTimeOver else ended.value.reason)
        state = ctx.observed
        clock.now += 1e5  # no run is active meanwhile
    assert outcomes == ["paused", "paused", "paused", "stalled", "paused", "paused"]


@pytest.mark.parametrize("node", ["kw-9-3", "id=x", "-1", "other-1"])
def test_decommission_refuses_an_invalid_option_node(node):
    with refused("invalid_option", node, option="node"):
        DecommissionTask(KW, node=node, state="active")


def test_decommission_in_a_missing_cluster_is_refused(clock):
    with refused("no_cluster"):
        DecommissionTask(KW, node="1", state="active").plan(context(Client(clock), observed()))


EMPTY = {"is_decommissioning": True, "gossiped_replicas": 0}


@pytest.mark.parametrize(
    ("state", "fields", "holders", "last_step", "steps"),
    [
        ("decommissioned", {"gossiped_replicas": 0}, (1, 2, 3), "", ["decommission/4"]),
        ("decommissioned", EMPTY, (1, 2, 4), "", ["decommission/4"]),  # gossip is outdated
        ("decommissioned", EMPTY, (1, 2, 3), "", []),
        ("decommissioned", EMPTY, (1, 2, 3), "decommission/4", ["close"]),
        ("decommissioned", EMPTY, (1, 2, 3), "decommission/14", []),
        ("active", EMPTY, (1, 2, 3), "", ["recommission/4"]),
        ("active", {}, (1, 2, 3), "", []),
    ],
)
def test_decommission_and_recommission_plan_only_what_is_left_to_do(state, fields, holders, last_step, steps):
    journal = journal_during("decommission", last_step) if last_step else JOURNAL
    cluster = live(4, nodes=[*THREE_ROWS, row(4, 3, **fields)], journal=journal)
    ctx = context_with_settings(cluster, health=engine_health(ranges(holders)))
    found = DecommissionTask(KW, node="3", state=state)._plan_decommission_or_recommission(ctx, row(4, 3, **fields))
    assert [(step.id, step.requested) for step in found.steps] == [(name, name != "close") for name in steps]


@pytest.mark.parametrize(
    ("node", "state", "advice"),
    [("3", "decommissioned", "scale in by one"), ("2", "decommissioned", "replace_node"), ("id=5", "decommissioned", "no pod"), ("3", "active", "^$")],
)  # fmt: skip
def test_result_of_a_decommission_says_what_to_do_with_the_pod_of_the_node(clock, node, state, advice):
    world = World(clock, 4)
    world.engine[5] = {"ordinal": 4, "leaving": True, "live": False}
    assert re.search(advice, run_once(world, DecommissionTask, node=node, state=state, check=True)["follows"])


@pytest.mark.parametrize(
    ("node", "warnings"),
    [
        ("2", ("node: 2 is an ordinal, so it chooses pod kw-2 (node id 3). For node id 2, set node to kw-1.",)),
        ("0", ()),
        ("kw-2", ()),
        ("id=2", ()),
    ],
)
def test_ordinal_that_is_the_id_of_another_node_gives_a_warning_before_the_first_step(clock, node, warnings):
    ctx, _client = context_and_server(live(), clock)
    draft = DecommissionTask(KW, node=node, state="active").plan(ctx)
    first = draft.run_preflight(ctx)
    assert first.notices == first.warnings == warnings
    assert not draft.run_recheck(ctx).notices


@pytest.mark.parametrize(
    ("node", "message"),
    [("3", "no node in a pod kw-3.* For node id 3, set node to kw-2"), ("id=9", r"with id 9.* id=1 \(kw-0\)")],
)
def test_unknown_node_is_refused_with_what_to_write_instead(clock, node, message):
    ctx, _client = context_and_server(live(), clock)
    with refused("unknown_node", message):
        DecommissionTask(KW, node=node, state="active").plan(ctx)
