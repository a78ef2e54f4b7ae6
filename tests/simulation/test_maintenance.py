# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Maintenance of a Kubernetes node: the plan, the maintenance window, other runs meanwhile, and runs that are killed at any write."""

import contextlib
import re
from dataclasses import replace
from functools import partial
from unittest.mock import Mock, call

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan import maintenance
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan.step import MaintenanceStep, Step
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan.step_kinds import Kind, Trait
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.names import CORDONED
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.journal import Operation
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.steps import maintenance as steps
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.errors import InputError, TaskError
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._engine.errors import EngineError
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube.errors import KubeError
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._modules.kaiwudb_node_maintenance import (
    MaintenanceTask,
    parse_maintenance_window,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._modules.kaiwudb_node_replace import ReplaceTask

from tests.support.cluster.factories import (
    JOURNAL,
    claim,
    engine_health,
    ids,
    journal_during,
    kube_node,
    live,
    observed,
    plan,
    pod,
    row,
    spec,
    spec_for,
    volume,
)
from tests.support.cluster.runs import KW, failure, killed, refused, run_in_calls, run_once
from tests.support.cluster.single_steps import THREE_ROWS, Settings, context_and_server
from tests.support.cluster.volume_factories import DYNAMIC, being_deleted, unscheduled_pod, with_metadata
from tests.support.cluster.world import STORE_DEAD, World

DRAIN_STEPS = ["extend/w3", "cordon/w3", "evict/kw-2"]
READY_STEPS = ["uncordon/w3", "return/w3", "restore/w3", "whole/w3"]
WINDOW = {"node": "w3", "was": "00:30:00", "raised": "10800s", "since": "09:00", "who": "ann", "set": True}
IN_MAINTENANCE = replace(JOURNAL, window=WINDOW)
INTERRUPTED = replace(IN_MAINTENANCE, operation=journal_during("maintain_node").operation)
PENDING = unscheduled_pod(2, "somebody else cordoned w3")
ONE_ENDING = [pod(0), pod(1), pod(2, deleting=True)]
CORDON_ANNOTATION = {CORDONED: "2026-11-23T09:00:00Z by eve"}  # the drain of any cluster counts


def state_with_evicted_pod(journal=IN_MAINTENANCE):
    """Return a state in which the third pod waits for the Kubernetes node w3."""
    rows = [row(1, 0), row(2, 1), row(3, 2, is_live=False, is_available=False)]
    return live(pods=[pod(0), pod(1), PENDING], nodes=rows, journal=journal)


def plan_drain(snapshot, *, cordoned=False, name="w3", seconds=10800):
    node = kube_node(name, cordoned=cordoned)
    return maintenance.plan_kube_node_drain(spec_for(snapshot), snapshot, name, node, seconds)


def plan_end(snapshot, *, cordoned=True, name="w3", ours=True):
    node = kube_node(name, cordoned=cordoned)
    node = with_metadata(node, annotations=CORDON_ANNOTATION) if cordoned and ours else node
    return maintenance.plan_end_of_maintenance(spec_for(snapshot), snapshot, name, node)


# ---- the plan


def test_drain_raises_dead_node_timeout_cordons_and_evicts():
    found = plan_drain(live())
    assert ids(found) == DRAIN_STEPS and found.headline == "kw: drain w3 of kw-2"
    extend, _cordon, evict = found.steps
    assert (extend.kube_node, extend.seconds, extend.pods) == ("w3", 10800, ("kw-2",))
    assert evict.has(Trait.DISRUPTIVE) and (evict.kube_node, evict.uid) == ("w3", "pod-2")
    assert found.changes == {"Node/w3 spec.unschedulable": (None, True), "Pod/kw-2 on w3": ("runs", None)}
    assert "stays Pending" in evict.title and "moves" in plan_drain(live(options=spec(**DYNAMIC))).steps[2].title


@pytest.mark.parametrize(
    ("snapshot", "how", "steps"),
    [
        (live(), {"cordoned": True}, ["extend/w3", "evict/kw-2"]),
        (live(journal=IN_MAINTENANCE), {"cordoned": True}, ["evict/kw-2"]),
        (live(journal=replace(JOURNAL, window={**WINDOW, "set": False})), {}, DRAIN_STEPS),  # perhaps not raised yet
        (state_with_evicted_pod(), {"cordoned": True}, []),
        pytest.param(state_with_evicted_pod(JOURNAL), {"cordoned": True}, ["extend/w3"], id="evicted-by-others"),
        pytest.param(state_with_evicted_pod(), {"cordoned": True, "seconds": 5400}, [], id="shorter-window"),
        (state_with_evicted_pod(), {"cordoned": True, "seconds": 21600}, ["extend/w3"]),
        pytest.param(state_with_evicted_pod(INTERRUPTED), {"cordoned": True}, ["kept/w3"], id="ranges-not-checked-yet"),
        pytest.param(live(), {"name": "w5"}, ["cordon/w5"], id="node-without-pod"),
        (live(pods=ONE_ENDING), {"cordoned": True}, ["extend/w3", "evict/kw-2"]),
        (live(pods=ONE_ENDING, journal=IN_MAINTENANCE), {"cordoned": True}, ["evict/kw-2"]),
        (live(1, options=spec(single_node=True)), {"name": "w1"}, ["cordon/w1", "evict/kw-0"]),  # it needs no window
    ],
)
def test_drain_plans_only_missing_steps(snapshot, how, steps):
    assert ids(plan_drain(snapshot, **how)) == steps


def test_drain_refuses_pod_whose_volume_and_claim_are_being_deleted():
    items = [being_deleted(claim(2)), being_deleted(volume(2, uid="claim-2"))]
    with refused("volume_going", "PersistentVolume db.kw-2 "):
        plan_drain(live(extra=items))
    assert ids(plan_drain(live(extra=items[1:]))) == DRAIN_STEPS


def test_node_with_two_pods_is_drained_only_if_their_volumes_are_not_local():
    both = pod(1)
    both["spec"]["nodeName"] = "w3"
    with refused("several_pods", "kw-1 and kw-2 .*w3", node="kw-1"):
        plan_drain(live(pods=[pod(0), both, pod(2)]))
    found = plan_drain(live(pods=[pod(0), both, pod(2)], options=spec(**DYNAMIC)))
    assert ids(found) == ["extend/w3", "cordon/w3", "evict/kw-1", "return/w3", "evict/kw-2"]
    assert found.steps[3].ignored_pods == ("kw-2",)
    moving = live(pods=[pod(0), pod(1, ready=False), pod(2)], options=spec(storage="dynamic"), journal=IN_MAINTENANCE)
    assert ids(plan_drain(moving, cordoned=True)) == ["return/w3", "evict/kw-2"]


@pytest.mark.parametrize(
    ("toleration", "stays"),
    [
        ({"operator": "Exists"}, True),
        ({"key": "node.kubernetes.io/unschedulable", "operator": "Exists", "effect": "NoSchedule"}, True),
        ({"operator": "Exists", "effect": "NoExecute"}, False),
        ({"key": "node.kubernetes.io/not-ready", "operator": "Exists"}, False),
    ],
)
def test_drain_refuses_pod_that_tolerates_cordon(toleration, stays):
    third = pod(2)
    third["spec"]["tolerations"] = [toleration]
    with refused("tolerates_cordon", resumable=False) if stays else contextlib.nullcontext():
        assert ids(plan_drain(live(pods=[pod(0), pod(1), third]))) == DRAIN_STEPS


def test_missing_node_cannot_be_drained_but_its_dead_node_timeout_is_restored():
    snapshot = state_with_evicted_pod()
    with refused("unknown_node", "w9"):
        maintenance.plan_kube_node_drain(spec_for(snapshot), snapshot, "w9", None, 10800)
    assert ids(maintenance.plan_end_of_maintenance(spec_for(snapshot), snapshot, "w3", None)) == READY_STEPS[1:]


def test_end_of_maintenance_uncordons_node_and_restores_dead_node_timeout():
    found = plan_end(state_with_evicted_pod())
    assert ids(found) == READY_STEPS and found.changes == {"Node/w3 spec.unschedulable": (True, None)}
    assert found.steps[2].title == f"{STORE_DEAD} back to 00:30:00"


@pytest.mark.parametrize(
    ("snapshot", "how", "steps"),
    [
        (live(journal=IN_MAINTENANCE), {"cordoned": False}, READY_STEPS[2:]),
        (live(), {"cordoned": False}, []),
        (live(journal=journal_during("maintain_node")), {"cordoned": False}, ["whole/w3"]),
        pytest.param(live(journal=IN_MAINTENANCE), {"ours": False}, READY_STEPS[2:], id="no-pod-waits"),
        # The maintenance belongs to another node, so its window stays open.
        (state_with_evicted_pod(), {"name": "w5"}, ["uncordon/w5"]),
        (state_with_evicted_pod(INTERRUPTED), {"name": "w1", "cordoned": False}, []),
    ],
)
def test_end_of_maintenance_plans_only_missing_steps(snapshot, how, steps):
    assert ids(plan_end(snapshot, **how)) == steps


def test_end_of_maintenance_refuses_node_cordoned_by_others():
    with refused("cordoned_by_others", "kubectl uncordon w3"):
        plan_end(state_with_evicted_pod(), ours=False)
    emptied = live(pods=[pod(0), pod(1), PENDING], options=spec(**DYNAMIC), without=["PersistentVolume/db.kw-2"])
    assert "uncordon/w3" not in ids(plan_end(emptied, ours=False))


def test_end_of_maintenance_removes_annotation_left_by_manual_uncordon():
    snapshot, node = live(), with_metadata(kube_node("w3"), annotations=CORDON_ANNOTATION)
    found = maintenance.plan_end_of_maintenance(spec_for(snapshot), snapshot, "w3", node)
    assert ids(found)[0] == "uncordon/w3" and found.changes == {}


# ---- deploy during and after a maintenance


def test_deploy_refuses_during_maintenance_and_names_who_began_it():
    with refused("maintenance", r"w3 .*09:00 \(ann\)"):
        plan(state_with_evicted_pod())


def test_deploy_restores_dead_node_timeout_left_raised_by_maintenance():
    assert ids(plan(live(journal=IN_MAINTENANCE))) == ["restore/window"]
    killed = replace(IN_MAINTENANCE, operation=journal_during("maintain_node", "evict/kw-2").operation)
    assert ids(plan(live(journal=killed))) == ["restore/window", "close"]


# ---- options


def test_maintenance_window_accepts_durations_and_refuses_invalid_ones():
    assert {parse_maintenance_window(value) for value in (None, "", "3h")} == {10800}
    assert {parse_maintenance_window(value) for value in ("90m", "5400", 5400)} == {5400}
    assert parse_maintenance_window("75") == 75
    for wrong in ("soon", "74", "-5", "1 moon"):
        with pytest.raises(InputError, match="window: "):
            parse_maintenance_window(wrong)


# ---- whole runs


def maintain(world, state, waive=(), **how):
    requested = {"waive": list(waive)} if waive else {}
    return run_once(world, MaintenanceTask, requested, state=state, **{"kubernetes_node": "w3", "window": 10800, **how})


def drained_world(clock):
    """Return a world in which the Kubernetes node of kw-2 is in maintenance."""
    world = World(clock)
    maintain(world, "drained")
    return world


def check_restored(world):
    """Check that the cluster is as before the maintenance: all nodes serve, and no run has any steps."""
    assert world.ranges_whole() and [world.node_id_on(ordinal) for ordinal in range(3)] == [1, 2, 3]
    assert (world.settings[STORE_DEAD], world.journal.window, world.journal.operation) == ("00:30:00", {}, Operation())
    world.writes.clear()
    assert maintain(world, "ready")["steps"] == [] and run_once(world)["steps"] == [] and world.writes == []


def test_drain_and_end_of_maintenance_leave_the_cluster_as_it_was(world):
    assert maintain(world, "drained", check=True)["steps"] == DRAIN_STEPS and world.writes == []
    result = maintain(world, "drained")
    assert result["steps"] == DRAIN_STEPS and result["kubernetes_node"] == "w3"
    assert world.settings[STORE_DEAD] == "03:00:00" and world["Node/w3"]["spec"]["unschedulable"]
    assert world.node_id_on(2) is None and world.has("Pod/kw-2")
    assert re.search(f"{STORE_DEAD} .*00:30:00 .*10800.*w3 .*cordoned.*kw-2 .*left w3", str(result["progress"]))
    world.writes.clear()
    assert maintain(world, "drained")["steps"] == [] and world.writes == []
    result = maintain(world, "ready")
    assert result["steps"] == READY_STEPS and not world["Node/w3"]["metadata"]["annotations"]
    assert re.search("w3 .*uncordoned.*3 pods.*00:30:00.*replicas", str(result["progress"]))
    check_restored(world)


def test_maintenance_completes_if_the_run_is_split_into_short_module_calls(world):
    how = {"seconds": 1.0, "kubernetes_node": "w3", "window": 10800}
    result, calls = run_in_calls(world, MaintenanceTask, state="drained", **how)
    assert result["steps"] == DRAIN_STEPS and calls > 1
    assert run_in_calls(world, MaintenanceTask, state="ready", **how)[0]["steps"] == READY_STEPS
    check_restored(world)


def test_deploy_restores_dead_node_timeout_after_drained_node_is_replaced(world):
    maintain(world, "drained")
    world.node_dies("w3", gone=True)
    run_once(world, ReplaceTask, node="2")
    assert world.ranges_whole() and world.settings[STORE_DEAD] == "03:00:00"
    assert run_once(world)["steps"] == ["restore/window"] and world.settings[STORE_DEAD] == "00:30:00"
    assert run_once(world)["steps"] == []


def test_drain_does_not_evict_an_unready_but_live_pod_while_another_pod_is_down(world):
    """kw-0 is down. kw-2 is not Ready, but its database serves, so its eviction would stop a second node."""
    world.disk_dies(0)
    unready = [{"type": "Ready", "status": "False"}]
    world._authorize = lambda *_request: world["Pod/kw-2"]["status"].update(conditions=unready)
    with refused("nodes_live"):
        maintain(world, "drained")
    assert world.node_id_on(2) == 3 and "evict" not in str(world.writes)


def test_drain_waits_for_disruption_budget(world):
    world.after_request = lambda: setattr(world, "budget", int(world.clock.now > 1060))
    result = maintain(world, "drained")
    assert result["steps"] == DRAIN_STEPS and "disruption budget kw-budget" in str(result["progress"])


def test_drain_restores_dead_node_timeout_when_disruption_budget_allows_no_eviction(world):
    world.budget = 0
    with refused("timeout", "kw-budget.*would violate.*w3 stays cordoned"):
        maintain(world, "drained")
    assert world.settings[STORE_DEAD] == "00:30:00" and world.journal.window == {} and world.ranges_whole()
    maintain(world, "ready")
    check_restored(world)


def test_end_of_maintenance_restores_dead_node_timeout_when_node_does_not_return(world):
    """With the old timeout, the engine declares the node dead and moves its replicas to the others."""
    maintain(world, "drained")
    world.node_dies("w3")
    assert failure(maintain, world, "ready").reason == "timeout"
    assert world.settings[STORE_DEAD] == "00:30:00" and world.journal.window == {}
    assert run_once(world, ReplaceTask, node="2", lost=True)["steps"]
    assert world.ranges_whole() and run_once(world)["steps"] == ["close"]
    assert run_once(world)["steps"] == []


def test_deploy_reports_cordon_left_by_killed_drain(world):
    with killed(world, after="patch Node/"):
        maintain(world, "drained")
    result = run_once(world)
    assert result["steps"] == ["restore/window", "close"]
    assert "kaiwudb_kubernetes_node=w3, kaiwudb_maintenance_state=ready" in str(result["progress"])
    assert maintain(world, "ready")["steps"][0] == "uncordon/w3"
    check_restored(world)


def test_drain_is_refused_if_the_current_dead_node_timeout_is_not_a_duration(world):
    world.settings[STORE_DEAD] = "for ever"
    with refused("setting_unknown", "'for ever'(?!.*cordoned)"):
        maintain(world, "drained")
    assert world.settings[STORE_DEAD] == "for ever"
    assert world.journal.window == {} and not world["Node/w3"]["spec"].get("unschedulable")


def test_drain_that_would_lose_the_majority_is_refused_even_with_waived_gates(world):
    """One of three nodes is dead. Without a second one, nothing could be read or written for the whole window."""
    world.node_dies("w1")
    waive = ["nodes_live", "ranges_steady", "ranges_underreplicated"]
    with refused("majority_kept", r"\d \(bank.accounts\)", untouched=world):
        maintain(world, "drained", waive=waive)
    with refused("ranges_underreplicated"):
        maintain(world, "drained", waive=waive[:2])
    assert not world["Node/w3"]["spec"].get("unschedulable") and world.settings[STORE_DEAD] == "00:30:00"


def test_dead_node_timeout_stays_raised_if_uncordon_fails(world):
    maintain(world, "drained")
    world.forbid("patch", "Node")
    assert "stays raised" in failure(maintain, world, "ready").msg
    assert world.settings[STORE_DEAD] == "03:00:00" and world.journal.window


@pytest.mark.parametrize(
    ("state", "name", "restores"), [("ready", "w3", True), ("ready", "w4", False), ("drained", "w3", False)]
)
def test_failed_run_keeps_the_longer_timeout_while_an_evicted_pod_must_stay_away(clock, state, name, restores):
    ctx, _client = context_and_server(state_with_evicted_pod(), clock)
    ctx.engine = Settings({STORE_DEAD: "03:00:00"})
    error = TaskError("the wait takes too long", "timeout")
    MaintenanceTask(KW, state=state, kubernetes_node=name, window=10800).on_failure(
        ctx, Step(Kind.WHOLE, "w4", title=""), error
    )
    assert (ctx.observed.journal.window == {}) is restores and ("stays raised" not in error.msg) is restores


def test_maintenance_of_a_missing_cluster_is_refused(clock):
    ctx, _client = context_and_server(observed(), clock)
    with refused("no_cluster"):
        MaintenanceTask(KW, state="drained", kubernetes_node="w3", window=10800).plan(ctx)


def test_journal_says_that_the_timeout_is_not_set_yet_if_the_statement_fails(clock):
    ctx, _client = context_and_server(live(), clock)
    ctx.engine = Settings({STORE_DEAD: "00:30:00"}, past="broken")
    with pytest.raises(EngineError):
        steps.extend_dead_node_timeout(ctx, MaintenanceStep(Kind.EXTEND, "w3", title="", kube_node="w3", seconds=10800))
    expected = {"node": "w3", "was": "00:30:00", "raised": "10800s", "told": "0s", "set": False}
    assert expected.items() <= ctx.observed.journal.window.items()


def test_end_of_maintenance_keeps_dead_node_timeout_that_somebody_changed(world):
    maintain(world, "drained")
    world.settings[STORE_DEAD] = "00:45:00"
    result = maintain(world, "ready")
    assert world.settings[STORE_DEAD] == "00:45:00" and world.journal.window == {}
    assert any(STORE_DEAD in line and "00:45:00" in line for line in result["progress"])


def test_drain_never_shortens_dead_node_timeout(world):
    world.settings[STORE_DEAD] = "05:00:00"
    for state in ("drained", "ready"):
        maintain(world, state)
    assert world.journal.window == {} and "SET CLUSTER" not in str(world.writes)


@pytest.mark.parametrize("before", [True, False], ids=["before", "after"])
def test_dead_node_timeout_is_restored_after_killed_drain_and_shorter_window(clock, before, kill_at_each_write):
    for at, world in kill_at_each_write(lambda: World(clock), lambda world: maintain(world, "drained"), before=before):
        was_raised = any(item.startswith("SET") for item in world.writes)
        maintain(world, "drained", window=3600)
        assert world.settings[STORE_DEAD] == ("03:00:00" if was_raised else "01:00:00"), at
        maintain(world, "ready")
        check_restored(world)


@pytest.mark.parametrize("before", [True, False], ids=["before", "after"])
@pytest.mark.parametrize("window", [None, 3600, 32400])
def test_dead_node_timeout_is_restored_after_killed_extension_of_window(clock, before, window, kill_at_each_write):
    make, extend = partial(drained_world, clock), partial(maintain, state="drained", window=21600)
    for _at, world in kill_at_each_write(make, extend, before=before):
        if window:
            maintain(world, "drained", window=window)
        assert (world.settings[STORE_DEAD] == "09:00:00") is (window == 32400)
        maintain(world, "ready")
        check_restored(world)


@pytest.mark.parametrize("between", [True, False], ids=["plain run between", "at once"])
@pytest.mark.parametrize("before", [True, False], ids=["before", "after"])
@pytest.mark.parametrize("state", ["drained", "ready"])
def test_maintenance_killed_at_any_write_can_be_finished(clock, state, before, between, kill_at_each_write):
    """The same run continues. A deploy in between restores the timeout if nobody needs it, or refuses because of the maintenance."""
    make = partial(drained_world if state == "ready" else World, clock)
    for at, world in kill_at_each_write(make, lambda world: maintain(world, state), before=before):
        if between:
            try:
                run_once(world)
                assert world.node_id_on(2) == 3 and world.settings[STORE_DEAD] == "00:30:00", at
            except TaskError as error:
                assert error.reason in ("maintenance", "unschedulable", "timeout"), at
        if state == "drained":
            maintain(world, "drained")
            assert world.node_id_on(2) is None and world.settings[STORE_DEAD] == "03:00:00", at
        maintain(world, "ready")
        check_restored(world)


@pytest.mark.parametrize(
    ("third", "status", "sent", "why"),
    [
        ({}, 0, True, "kw-2 is draining"),
        ({}, 404, True, "kw-2 is draining"),
        ({}, 409, True, "kw-2 is draining"),
        ({}, 429, True, "(down: kw-0)"),
        ({}, 403, True, None),
        ({"deleting": True}, 403, False, "kw-2 is draining"),
    ],
)
def test_unfinished_eviction_reports_why_the_pod_is_still_there(clock, third, status, sent, why):
    ctx, client = context_and_server(live(pods=[pod(0, ready=False), pod(1), pod(2, **third)]), clock)
    client.evict = Mock(side_effect=KubeError(status, "Refused", "no") if status else None)
    step = MaintenanceStep(Kind.EVICT, "kw-2", title="", pod="kw-2", uid="pod-2")
    with pytest.raises(KubeError) if why is None else contextlib.nullcontext():
        found = steps._evict_and_check_pod_gone(ctx, step)
        assert (found.done, found.pod) == (False, "kw-2") and why in found.why
    assert client.evict.call_args_list == ([call("kw-2", "db", uid="pod-2")] if sent else [])
    assert steps._evict_and_check_pod_gone(ctx, replace(step, uid="the one before")).done


EVICT = MaintenanceStep(Kind.EVICT, "kw-2", title="", pod="kw-2", uid="evicted already")


@pytest.mark.parametrize(
    ("third_pod", "nodes", "health", "gates"),
    [
        pytest.param(pod(2, deleting=True), THREE_ROWS, engine_health(), False, id="being-deleted"),
        pytest.param(pod(2, ready=False), THREE_ROWS[:2], engine_health(), False, id="down"),
        pytest.param(pod(2), THREE_ROWS[:2], engine_health(), True, id="its-node-is-unknown"),
        pytest.param(pod(2), THREE_ROWS, None, True, id="ranges-are-unknown"),
    ],
)
def test_eviction_has_gates_unless_the_pod_is_down_or_being_deleted(clock, third_pod, nodes, health, gates):
    ctx, _client = context_and_server(live(pods=[pod(0), pod(1), third_pod], nodes=nodes), clock)
    ctx.fixed_health = health
    assert bool(steps.gates_before_eviction(ctx, EVICT)) is gates


@pytest.mark.parametrize(
    ("nodes", "health"), [(THREE_ROWS[:1], engine_health()), (None, engine_health()), (THREE_ROWS, None)]
)
def test_eviction_ends_only_when_the_database_shows_a_live_majority_for_every_range(clock, nodes, health):
    ctx, client = context_and_server(live(), clock)
    ctx.rows, ctx.fixed_health = nodes, health
    client.on_watch = lambda: vars(ctx).update(rows=THREE_ROWS[:2], fixed_health=engine_health())
    ctx.handover.timers.ranges_whole.count_seconds_true()
    steps.evict_pod(ctx, EVICT)
    assert ctx.observed.nodes == THREE_ROWS[:2]
    assert not ctx.handover.timers.ranges_whole, "the ranges must prove steady again"


def test_end_of_maintenance_gives_up_waiting_for_an_unschedulable_pod_after_a_minute(clock):
    stuck = pod(2, phase="Pending", unschedulable="Insufficient cpu")
    ctx, _client = context_and_server(live(pods=[pod(0), pod(1), stuck]), clock)
    began = clock.now
    with refused("unschedulable"):
        steps.wait_until_pods_return(ctx, MaintenanceStep(Kind.RETURN, "w3", title=""))
    assert 60 <= clock.now - began < 90
    steps.wait_until_pods_return(ctx, MaintenanceStep(Kind.RETURN, "w3", title="", ignored_pods=("kw-2",)))
    assert ctx.handover.lines[-1] == "2 pods serve"
