# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""The steps that add a pod in a scale-out and remove one in a scale-in: what they refuse, and what they leave after
they were killed.
"""

import contextlib
import itertools
from unittest.mock import Mock

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.gates import scale as gates_of_scale
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.gates.gate import select_failed_gates
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan.step import NodeStep, ScaleOutStep, Step
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan.step_kinds import Kind
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.operation_names import OperationName
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.engine_health import EngineHealth
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.ranges import Constraint
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.steps import decommission, remove, scale
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.errors import Refusal, TaskError
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube.errors import KubeError

from tests.support.cluster import runs
from tests.support.cluster.factories import (
    ID,
    NAMES,
    claim,
    engine_health,
    journal_during,
    live,
    pod,
    ranges,
    row,
    store,
    volume,
)
from tests.support.cluster.runs import killed, lose_lock, refused, run_once
from tests.support.cluster.single_steps import STORE, THREE_ROWS, ContextWithFixedEngine, Engine, context_and_server
from tests.support.cluster.world import World, csv_of

OLD_STORE = {"kaiwudb.kubernetes/cluster-id": ID, "kaiwudb.kubernetes/store": "node 4"}  # as earlier versions wrote it
LAST = Step(Kind.SCALE_IN, "kw-3", title="", operation=OperationName.SCALE_IN, pod="kw-3")
HEALTHY = engine_health(whole_for=20, apart=15, stores=[store(number) for number in range(1, 8)])


def replicas_of(client):
    return client.objects["StatefulSet", "kw"]["spec"]["replicas"]


def remove_last_pod(ctx, client):
    """Run the step that removes the last of four pods, until it ends or is refused."""

    def delete_pod_like_controller():
        if replicas_of(client) <= 3:
            client.objects.pop(("Pod", "kw-3"), None)

    client.on_watch = delete_pod_like_controller
    runs.do_step(ctx, LAST)


def scale_in_from_four_pods(clock, *last_pod, nodes=THREE_ROWS, extra=()):
    """Remove the last of four pods. By default no database node runs in it."""
    state = live(4, pods=[pod(0), pod(1), pod(2), *last_pod], nodes=nodes, extra=extra)
    ctx, client = context_and_server(state, clock, volumes="delete")
    ctx.fixed_health = HEALTHY
    remove_last_pod(ctx, client)
    return client


NEVER = pod(3, ready=False, unschedulable="0/4 nodes are available")


@pytest.mark.parametrize("pods", [[NEVER], [pod(3, ready=False, waiting=("CrashLoopBackOff", ""))], []])
def test_scale_in_removes_a_pod_that_never_joined(clock, pods):
    """Otherwise, a scale-out that cannot succeed could not be undone."""
    client = scale_in_from_four_pods(clock, *pods)
    assert replicas_of(client) == 3
    assert {"delete PersistentVolumeClaim/datadir-kw-3", "delete PersistentVolume/db.kw-3"} <= set(client.writes)


@pytest.mark.parametrize(
    ("last", "extra", "nodes", "reason"),
    [
        (NEVER, [claim(3, **STORE)], THREE_ROWS, "node_unknown"),
        (NEVER, [volume(3, uid="claim-3", **STORE)], THREE_ROWS, "node_unknown"),
        (NEVER, [volume(3, uid="claim-3", **OLD_STORE)], THREE_ROWS, "node_unknown"),
        (pod(3), [], THREE_ROWS, "node_unknown"),
        (NEVER, [], [row(1, 0), row(2, 1, is_live=False), row(3, 2)], "nodes_live"),  # another node is not live
    ],
)
def test_scale_in_step_refuses_a_pod_that_may_have_data_if_its_node_is_unknown(clock, last, extra, nodes, reason):
    with refused(reason):
        scale_in_from_four_pods(clock, last, nodes=nodes, extra=extra)


def test_pod_that_joins_while_its_gates_are_checked_is_decommissioned(clock, monkeypatch):
    def refresh_with_joined_pod(ctx):
        ctx.rows = [*THREE_ROWS, row(4, 3)]
        return look(ctx)

    look, leave = ContextWithFixedEngine.refresh_database_nodes, Mock(side_effect=Refusal("it leaves", "leaves"))
    monkeypatch.setattr(ContextWithFixedEngine, "refresh_database_nodes", refresh_with_joined_pod)
    monkeypatch.setattr(decommission, "decommission_node", leave)
    with refused("leaves"):
        scale_in_from_four_pods(clock, NEVER)
    assert leave.call_args.args[2] == 4


@pytest.mark.parametrize("late", [False, True])
def test_scale_in_and_removal_name_the_kubernetes_node_of_a_pod_that_does_not_end(clock, monkeypatch, late):
    """If that machine is off, the pod stays Terminating until a person deletes it by force."""
    ctx, _client = context_and_server(live(4, pods=[pod(3, ready=False, deleting=True)]), clock)
    clock.now += 2e8 if late else 0  # long after the pod's deletionTimestamp
    said = [scale._check_pod_gone(ctx, "kw-3")]
    monkeypatch.setattr(remove, "_delete_database_pods", lambda _ctx: None)
    monkeypatch.setattr(remove, "wait_until_done", lambda _ctx, judge, *_rest, **_how: said.append(judge()))
    remove.delete_pods_and_wait(ctx, Step(Kind.REMOVE, "pods", title=""))
    assert [("Kubernetes node w4" in item.why, item.done) for item in said] == [(late, False)] * 2


@pytest.mark.parametrize("is_leaving", [False, True])
def test_scale_in_is_refused_if_somebody_has_added_pods_meanwhile(clock, is_leaving):
    """A scale-in from five to three nodes has removed kw-4. Then somebody scales to seven, and kw-3 is next."""
    nodes = [row(number + 1, number, is_decommissioning=is_leaving and number == 3) for number in range(7)]
    ctx, client = context_and_server(live(7, nodes=nodes), clock, replicas=3)
    ctx.fixed_health = HEALTHY
    error = runs.failure(runs.do_step, ctx, LAST)
    assert error.reason == "scaled_meanwhile" and "kw-4, kw-5, kw-6" in error.why
    assert ("kaiwudb_node=id=4" in error.remedy) is is_leaving
    assert client.writes == []


@pytest.mark.parametrize(("size", "after"), [(7, 7), (2, 2), (4, 3)])
def test_scale_in_reads_replicas_again_after_the_decommission(clock, monkeypatch, size, after):
    """A decommission takes long enough for somebody to scale the StatefulSet meanwhile."""
    ctx, client = context_and_server(live(4), clock, volumes="delete")
    scaled = client.objects["StatefulSet", "kw"]["spec"]
    monkeypatch.setattr(decommission, "decommission_node", lambda *_args: scaled.update(replicas=size))
    monkeypatch.setattr(gates_of_scale, "check_before_scale_in", lambda *_args: [])
    monkeypatch.setattr(gates_of_scale, "check_node_is_empty", lambda *_args: [])
    with refused("scaled_meanwhile") if size == 7 else contextlib.nullcontext():
        remove_last_pod(ctx, client)
    assert replicas_of(client) == after


def test_scale_in_does_not_overwrite_a_concurrent_change_of_replicas(clock):
    """Otherwise, pods that were added since the last read would be deleted with their data."""
    world = World(clock, 4)
    ctx = runs.context(world)
    ctx.refresh_objects()
    world["StatefulSet/kw"]["spec"]["replicas"] = 6
    with pytest.raises(KubeError, match="during this run"):
        scale.set_replicas(ctx, 3)
    assert world["StatefulSet/kw"]["spec"]["replicas"] == 6


@pytest.mark.parametrize(("when", "before"), [("while replicas move", [[4]]), ("while gates are checked", [])])
def test_scale_in_that_lost_its_lock_sends_no_more_commands_and_writes(clock, when, before, monkeypatch):
    """Its machine was suspended. Meanwhile, another run has recommissioned the node."""
    ctx, client = context_and_server(live(4, journal=journal_during("scale_in", "scale_in/kw-3")), clock)
    ctx.fixed_health = HEALTHY
    judged = decommission.gates_for_leaving_node

    def take_lock_away(*args):
        lose_lock(ctx, lambda: "bob/2")
        return judged(*args) if args else None

    ctx.engine = engine = Engine()
    if before:
        client.on_watch = take_lock_away
    else:
        monkeypatch.setattr(decommission, "gates_for_leaving_node", take_lock_away)
    with refused("lock_lost", untouched=client):
        runs.do_step(ctx, LAST)
    assert engine.decommissioned == before


STORES = tuple(store(number) for number in range(1, 6))
ON_KW_3 = EngineHealth(ranges(), (), STORES, (Constraint("TABLE t", ("region=d",), 1),), whole_for=15.0, apart=15.0)
REGIONS = live(5, nodes=[row(number + 1, number, locality=f"region={'abcde'[number]}") for number in range(5)])


@pytest.mark.parametrize(("replicas", "ordinal", "holds"), [(3, 4, False), (3, 3, False), (4, 4, True)])
def test_first_step_of_a_scale_in_of_two_nodes_is_refused_if_the_second_cannot_leave(clock, replicas, ordinal, holds):
    """A zone needs kw-3, so a scale-in from five to three nodes keeps kw-4 too. A scale-in to four nodes is allowed."""
    ctx, client = context_and_server(REGIONS, clock, replicas=replicas)
    ctx.fixed_health, ctx.engine = ON_KW_3, Engine()
    step = Step(Kind.SCALE_IN, f"kw-{ordinal}", title="", operation=OperationName.SCALE_IN, pod=f"kw-{ordinal}")
    gates = [gate.name for gate in select_failed_gates(scale.gates_before_scale_in(ctx, step))]
    assert gates == ([] if holds else ["zone_constraints"])
    if not holds and ordinal == 4:  # kw-3 leaves only after kw-4
        with refused("zone_constraints", untouched=client):
            runs.do_step(ctx, step)
    other = NodeStep(Kind.DECOMMISSION, "5", title="", operation=OperationName.SCALE_IN, pod="kw-4", node_id=5)
    assert select_failed_gates(decommission.gates_before_decommission(ctx, other)) == [], "it asks for one node alone"


def scale_to(world, replicas, **requested):
    return run_once(world, options={"replicas": replicas, **requested})


def test_killed_scale_in_is_completed_once_if_the_next_run_wants_the_pod_again(clock, kill_at_each_write):
    """Kill it at every write. A new plan after the pod is gone must not contain the interrupted step again."""
    for at, world in kill_at_each_write(lambda: World(clock, 4), lambda world: scale_to(world, 3, volumes="wipe")):
        steps = scale_to(world, 4, volumes="wipe")["steps"]
        assert len(steps) == len(set(steps)) and world["StatefulSet/kw"]["spec"]["replicas"] == 4, (at, steps)
        assert world.ranges_whole()


def test_refused_scale_in_is_not_resumed_by_the_next_run(clock, monkeypatch):
    """The run waited for the gate, so the journal already contained the step."""
    world = World(clock, 5, workers=6)
    ask, busy = world._answer_sql, csv_of("job_id job_type", [(7, "BACKUP")])
    monkeypatch.setattr(world, "_answer_sql", lambda text, number: busy if ".jobs" in text else ask(text, number))
    with refused("jobs_running"):
        scale_to(world, 4)
    assert world.journal.leaving == {} and not world.journal.operation
    monkeypatch.undo()
    assert run_once(world)["steps"] == []


def test_scale_in_does_not_wipe_a_volume_while_its_pod_is_still_ending(clock):
    """The database process may still write to it."""
    world = World(clock, 4)
    world.stuck.add("kw-3")
    there = dict(world.stores)
    with refused("timeout"):
        scale_to(world, 3, volumes="wipe")
    assert world.stores == there and world.has("PersistentVolume/db.kw-3")


@pytest.mark.exhaustive
@pytest.mark.parametrize("lost", ["journal", "set"])
def test_killed_scale_in_can_be_reversed_without_journal_or_statefulset(clock, lost):
    """Kill the scale-in at each write before the pod is deleted, and then delete the journal or the StatefulSet."""
    made = ["create", "initialize", "reconfigure", "scale_out"]
    ends = 0
    for at in itertools.count(1):
        world = World(clock, 4)
        with killed(world, at):
            scale_to(world, 3)
        if world.replicas < 4:
            break
        if not world.journal.options:
            continue  # only the StatefulSet has the options yet
        del world.objects[("ConfigMap", NAMES.journal) if lost == "journal" else ("StatefulSet", "kw")]
        scale_to(world, 4, operations=["scale_out", "scale_in"] if lost == "journal" else made)
        assert world["StatefulSet/kw"]["spec"]["replicas"] == 4 and not world.engine[4]["leaving"], at
        assert world.ranges_whole()
        ends = at
    assert ends > 4, "the node was told to leave"


def test_scale_in_with_wipe_in_a_service_mesh_waits_until_the_store_is_erased(clock):
    """A container of the mesh ends first, long before the files of the store are deleted."""
    world = World(clock, 4)
    world.mesh, world.helper_seconds = True, 30.0
    there = set(world.stores)
    scale_to(world, 3, volumes="wipe")
    assert len(there - set(world.stores)) == 1 and len(world.stores) == 3


@pytest.mark.parametrize(("planned", "replicas"), [(0, 4), (5, 5)], ids=["interrupted-step", "pods-return-together"])
def test_scale_out_step_sets_the_replicas_and_waits_until_the_pods_serve(clock, planned, replicas):
    ctx, client = context_and_server(live(), clock)
    ctx.engine, ctx.rows = Engine(), [*THREE_ROWS, row(4, 3), row(5, 4)]
    client.on_watch = lambda: [client.put(pod(number)) for number in range(3, replicas)]
    scale.add_pod(ctx, ScaleOutStep(Kind.SCALE_OUT, "kw-3", title="", replicas=planned))
    assert replicas_of(client) == replicas and ctx.observed.is_serving("kw-3")


def test_step_that_adds_a_pod_fails_if_the_pod_has_the_store_of_a_decommissioned_node(clock):
    ctx, _client = context_and_server(live(4, nodes=[*THREE_ROWS, row(4, 3, is_decommissioning=True)]), clock)
    with pytest.raises(TaskError, match="node 4") as error:
        scale.add_pod(ctx, ScaleOutStep(Kind.SCALE_OUT, "kw-3", title=""))
    result = error.value.result()
    assert (result["reason"], result["node"], result["resumable"]) == ("store_retired", "kw-3", False)


@pytest.mark.parametrize("replicas", [4, 3])
def test_removal_of_a_pod_writes_the_replicas_once_and_resets_the_time_of_health(clock, replicas):
    ctx, client = context_and_server(live(replicas, pods=[pod(0), pod(1), pod(2)]), clock, volumes="delete")
    ctx.handover.timers.ranges_whole.count_seconds_true()
    scale.remove_last_pod(ctx, LAST)
    assert client.writes.count("patch StatefulSet/kw") == replicas - 3
    assert bool(ctx.handover.timers.ranges_whole) is (replicas == 3)
