# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Playbooks stop and start, what a stopped cluster refuses, and whole offline upgrades, also killed at any write."""

import contextlib
import json
import re
from dataclasses import replace
from functools import partial
from types import SimpleNamespace

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.gates.gate import select_failed_gates
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan.sleep import (
    plan_cluster_start,
    plan_cluster_stop,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan.step import RestartStep, Step
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan.step_kinds import Kind
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.names import PAUSED, STOPPED
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.operation_names import OperationName
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.sleep import (
    describe_costs_of_stopped_cluster,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.status import status
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.steps.sleep import (
    gates_before_stop,
    raise_if_pod_has_other_cluster_id,
    scale_to_zero_and_wait,
    start_cluster,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.call import ModuleCall
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.errors import TaskError
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._engine.profiles import PROFILES
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube.errors import KubeError
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._modules.kaiwudb_cluster import RemovalTask, SleepTask
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._modules.kaiwudb_sql import list_running_pods_or_fail

from tests.support.cluster.factories import (
    ID,
    JOURNAL,
    NAMES,
    OLD,
    THIRD_NODE_DEAD,
    claim,
    engine_health,
    gate_names,
    ids,
    journal_during,
    live,
    pod,
    row,
    spec,
    statefulset,
    step_of,
    without_engine,
)
from tests.support.cluster.living_world import BROKEN, LivingWorld
from tests.support.cluster.runs import KW, context, refused, run_once
from tests.support.cluster.single_steps import context_and_server, context_with_settings
from tests.support.cluster.stories import NEWER

DEPLOY = {"image": OLD, "security": "insecure"}


def set_state(world, state, **how):
    return run_once(world, SleepTask, state=state, **how)


def pod_names(world):
    return sorted(name for kind, name in world.objects if kind == "Pod")


def assert_runs_with_nothing_to_do(world, options=None):
    assert pod_names(world) == ["kw-0", "kw-1", "kw-2"] and world.ranges_whole()
    assert run_once(world, options=options or DEPLOY)["steps"] == []


def stop(world):
    set_state(world, "stopped")
    world.writes.clear()
    return world


@pytest.fixture
def stopped(world):
    return stop(world)


def read_status(world):
    return status.read_cluster_info(world, KW, ModuleCall(who="ann", run_id="r"))


def test_stop_ends_all_pods_and_keeps_everything_else(world):
    before = {key for key in world.objects if key[0] not in ("Pod", "Lease")}
    result = set_state(world, "stopped")
    assert result["steps"] == ["stop/kw"] and pod_names(world) == []
    assert before <= set(world.objects)
    assert any("3 volumes" in line for line in result["progress"])
    assert set_state(world, "stopped")["steps"] == []


@pytest.mark.parametrize("state", ["started", "stopped"])
def test_cluster_that_another_tool_has_scaled_to_zero_is_refused_and_deploy_brings_it_back(world, state):
    world.patch("StatefulSet", "kw", "db", {"spec": {"replicas": 0}})
    with pytest.raises(TaskError, match="scaled StatefulSet kw to 0") as raised:
        set_state(world, state)
    assert "it has 3 volumes" in raised.value.result()["msg"]
    run_once(world, options={**DEPLOY, "replicas": 3})
    assert_runs_with_nothing_to_do(world)


def test_stop_keeps_claims_and_lets_each_node_drain(world, monkeypatch):
    """A retention policy would delete the claims. A webhook that forbids the change is asked before any pod ends."""
    live_set, graces, delete = world["StatefulSet/kw"]["spec"], [], world.delete
    live_set["persistentVolumeClaimRetentionPolicy"] = {"whenScaled": "Delete"}

    def record_grace_period(kind, name, namespace=None, **how):
        graces.extend([(name, how.get("grace"), live_set["replicas"])] if kind == "Pod" else [])
        return delete(kind, name, namespace, **how)

    def forbid_stop(obj):
        raise KubeError(403, "Forbidden", "no cluster may stop")

    monkeypatch.setattr(world, "delete", record_grace_period)
    monkeypatch.setattr(world, "validate", forbid_stop)
    with pytest.raises(TaskError, match="no cluster may stop"):
        set_state(world, "stopped")
    assert graces == [] and world.ranges_whole()
    monkeypatch.setattr(world, "validate", lambda _obj: None)
    set_state(world, "stopped")
    seconds = spec().pre_stop_seconds + 15
    assert graces == [(f"kw-{ordinal}", seconds, 3) for ordinal in range(3)]
    assert "persistentVolumeClaimRetentionPolicy" not in world["StatefulSet/kw"]["spec"]


@pytest.mark.parametrize(
    ("noted", "ignored", "named"), [(ID, [], "kw-1"), (ID, ["kw-1"], ""), ("another", [], "kw-0, kw-2"), (None, [], "")]
)
def test_start_of_a_stopped_cluster_refuses_a_pod_with_data_of_another_cluster(clock, noted, ignored, named):
    ctx, _client = context_and_server(live(journal=replace(JOURNAL, cluster_id=noted)), clock)
    ctx.engine = SimpleNamespace(read_cluster_id=lambda pod: "another" if pod == "kw-1" else ID)
    with refused("cluster_id", f"^{named} came") if named else contextlib.nullcontext():
        raise_if_pod_has_other_cluster_id(ctx, ignored)


def test_remaining_costs_of_a_stopped_cluster_are_volumes_load_balancer_backups_and_nodes():
    sized = {**claim(0), "spec": {}, "status": {"capacity": {"storage": "20Gi"}}}
    requested = {**claim(1), "spec": {"resources": {"requests": {"storage": "10Gi"}}}}
    snapshot = live(options=spec(outside="loadbalancer"), extra=[sized, requested, {**claim(2), "spec": {}}])
    costs = r": 3 volumes \(30.0 GiB\), [^,]* kw-outside, [^,]*backups, [^,]* w1, w2, w3\. "
    assert re.search(costs, describe_costs_of_stopped_cluster(snapshot))


def test_start_brings_back_the_same_data(world):
    before = dict(world.stores)
    stop(world)
    assert set_state(world, "started", check=True)["changed"]
    assert set_state(world, "started")["steps"] == ["start/kw"] and world.stores == before
    assert set_state(world, "started")["steps"] == []
    assert_runs_with_nothing_to_do(world)


def test_start_repairs_the_headless_service_before_it_starts_pods(world):
    """No pod becomes ready before it has found the others, and DNS usually leaves out pods that are not ready."""
    world["Service/kw"]["spec"]["publishNotReadyAddresses"] = False
    assert set_state(stop(world), "started")["steps"] == ["repair/Service/kw", "start/kw"]
    assert world["Service/kw"]["spec"]["publishNotReadyAddresses"] is True


def test_start_of_a_stopped_cluster_first_recreates_the_missing_claim_of_a_local_volume(stopped):
    before = dict(stopped.stores)
    del stopped.objects["PersistentVolumeClaim", NAMES.claim_name(1)]
    assert set_state(stopped, "started")["steps"] == ["free/kw-1", "start/kw"]
    assert stopped.ranges_whole() and stopped.stores == before


@pytest.mark.parametrize(
    ("lost", "gate", "advice"),
    [([1], "nodes_live", "kaiwudb_node=kw-1"), ([0, 1], "claims_kept", "restore")],
)
def test_start_is_refused_if_a_pod_would_have_no_data(stopped, lost, gate, advice):
    for ordinal in lost:
        del stopped.objects["PersistentVolumeClaim", NAMES.claim_name(ordinal)]
        del stopped.objects["PersistentVolume", NAMES.volume_name(ordinal)]
    with refused(gate, advice, untouched=stopped):
        set_state(stopped, "started")


@pytest.mark.parametrize("before", [True, False])
@pytest.mark.parametrize("then", ["stopped", "started"])
def test_killed_stop_can_be_completed_or_undone(clock, before, then, kill_at_each_write):
    for _at, world in kill_at_each_write(lambda: LivingWorld(clock), stop, before=before):
        set_state(world, then)
        assert len(pod_names(world)) == (3 if then == "started" else 0)
        assert read_status(world)["journal"]["operation"] is None
        set_state(world, "started")
        assert_runs_with_nothing_to_do(world)


@pytest.mark.parametrize("before", [True, False])
def test_killed_start_is_completed_by_the_next_one(clock, before, kill_at_each_write):
    start = partial(set_state, state="started")
    for _at, world in kill_at_each_write(lambda: stop(LivingWorld(clock)), start, before=before):
        start(world)
        assert_runs_with_nothing_to_do(world)


def test_stop_fails_if_a_controller_starts_the_pods_again(world):
    def scale_up_again():
        live = world.objects["StatefulSet", "kw"]
        live["spec"]["replicas"] = live["spec"]["replicas"] or 3

    world.after_request = scale_up_again
    with refused("scaled_meanwhile", "Argo CD"):
        set_state(world, "stopped")
    world.after_request = lambda: None
    set_state(world, "started")
    assert_runs_with_nothing_to_do(world)


def test_paused_cluster_is_not_stopped(world):
    run_once(world, options={"paused": True})
    world.writes.clear()
    with refused("paused", untouched=world):
        set_state(world, "stopped")


@pytest.mark.parametrize(("options", "steps"), [({}, ["resume"]), ({"cache": "1GiB"}, ["resume", "amend/kw"])])
def test_pause_of_a_stopped_cluster_can_be_ended(clock, options, steps):
    stopped = LivingWorld(clock)
    set_state(stopped, "stopped")
    stopped["StatefulSet/kw"]["metadata"]["annotations"][PAUSED] = "20:00 by ann"
    assert run_once(stopped, options={"paused": False, **options})["steps"] == steps
    assert set_state(stopped, "started")["changed"]


def test_paused_cluster_is_not_started(stopped):
    """A deployment refuses a stopped cluster, so the mark is set by hand."""
    stopped["StatefulSet/kw"]["metadata"]["annotations"][PAUSED] = "20:00 by ann"
    with refused("paused", step="start/kw", untouched=stopped):
        set_state(stopped, "started")


def test_deploy_removal_and_sql_on_a_stopped_cluster_say_how_to_start_it(stopped):
    for options in (DEPLOY, {}):
        with refused("stopped", r"^kw .* at \S+ by ann.*playbook .*start", untouched=stopped):
            run_once(stopped, options=options)
    with refused("stopped", untouched=stopped):
        run_once(stopped, RemovalTask)
    with refused("stopped", "playbook .*start"):
        list_running_pods_or_fail(stopped, NAMES)


def test_stopped_cluster_can_be_removed_without_deletion_protection(stopped):
    run_once(stopped, RemovalTask, {"deletion_protection": False})
    assert not stopped.has("StatefulSet/kw")


def test_status_of_a_stopped_cluster_shows_no_fault(stopped):
    found = read_status(stopped)
    assert "stopped since" in found["status"][0] and found["drift"] == []
    assert found["cluster"]["replicas"] == 3 and found["cluster"]["stopped"].endswith(" by ann")
    text = "\n".join(found["status"])
    assert "does not exist" not in text and "majority" not in text and "playbook start" in text


OFFLINE = {"image": NEWER, "upgrade_offline": True}


def test_offline_upgrade_ends_every_old_pod_before_a_new_one_starts(clock):
    world = LivingWorld(clock)
    together = set()
    world.after_request = lambda: together.add(frozenset(world.images()))
    result = run_once(world, options=OFFLINE)
    assert result["steps"] == ["prepull", "full_stop/kw"] and f"with {NEWER}" in str(result["progress"])
    assert world.images() == {NEWER} and frozenset() in together and frozenset({OLD, NEWER}) not in together
    assert_runs_with_nothing_to_do(world, {"image": NEWER})


def test_killed_offline_upgrade_is_completed_by_running_it_again(clock, kill_at_each_write):
    for _at, world in kill_at_each_write(lambda: LivingWorld(clock), lambda world: run_once(world, options=OFFLINE)):
        run_once(world, options=OFFLINE)
        assert world.images() == {NEWER}
        assert_runs_with_nothing_to_do(world, {"image": NEWER})


def test_failed_offline_upgrade_returns_to_the_old_image(clock):
    world = LivingWorld(clock)
    with refused("container_crash"):
        run_once(world, options={**OFFLINE, "image": BROKEN})
    assert world.images() == {OLD} and world.ranges_whole()


def stopped_cluster(**more):
    manifest = statefulset(spec(), replicas=0)
    manifest["metadata"]["annotations"][STOPPED] = json.dumps({"replicas": 3, "since": "20:00", "who": "ann"})
    return live(sts=manifest, pods=[], **more)


def test_diff_of_stop_and_start_shows_the_replicas():
    assert plan_cluster_stop(spec(), live()).changes == {"StatefulSet/kw spec.replicas": (3, 0)}
    started = plan_cluster_start(spec(), stopped_cluster(), PROFILES["kwdb"])
    assert started.changes == {"StatefulSet/kw spec.replicas": (0, 3)}


def test_start_first_repairs_deleted_volumes_and_claims():
    lost = {**claim(0), "status": {"phase": "Lost"}}
    snapshot = stopped_cluster(extra=[lost], without=["PersistentVolume/db.kw-0", "PersistentVolumeClaim/datadir-kw-1"])
    found = plan_cluster_start(spec(), snapshot, PROFILES["kwdb"])
    assert ids(found) == ["recover/kw-0", "free/kw-1", "start/kw"] and step_of(found, "free/kw-1").can_check_directory


def test_stop_and_start_are_refused_after_an_interrupted_restart_of_all_nodes():
    snapshot = live(journal=replace(JOURNAL, switching={"operation": "upgrade"}))
    with refused("interrupted", "playbook upgrade"):
        plan_cluster_stop(spec(), snapshot)
    with refused("interrupted"):
        plan_cluster_start(spec(), snapshot, PROFILES["kwdb"])


STOP, STOPPING = RestartStep(Kind.STOP, "kw", title="", operation=OperationName.STOP), journal_during("stop")


@pytest.mark.parametrize(
    ("snapshot", "failed", "checks_pods"),
    [
        pytest.param(live(journal=STOPPING), [], True, id="healthy"),
        pytest.param(without_engine(live()), ["engine_answers"], False, id="no-answer"),
        pytest.param(live(nodes=THIRD_NODE_DEAD), ["nodes_live"], True, id="node-is-down"),
        pytest.param(live(nodes=THIRD_NODE_DEAD, journal=STOPPING), ["engine_answers"], False, id="killed-stop"),
    ],
)
def test_stop_waits_for_a_dead_node_only_after_an_interrupted_stop(snapshot, failed, checks_pods):
    gates = gates_before_stop(context_with_settings(snapshot, health=engine_health([]), setting_age="default"), STOP)
    assert (gate_names(select_failed_gates(gates)), "place_kept" in gate_names(gates)) == (failed, checks_pods)


def test_stop_waits_for_a_running_backup():
    ctx = context_with_settings(live())
    ctx.engine.run_query = lambda _statement: [{"user_name": "ann", "session_start": "10:00"}]
    assert gate_names(select_failed_gates(gates_before_stop(ctx, STOP))) == ["jobs_running"]


def test_stop_closes_its_sql_session_and_waits_until_the_last_pod_has_ended(world):
    world.stuck.add("kw-1")
    ctx, closed = context(world, options=spec(wait_timeout=10)), []
    ctx.refresh_observed_state()
    ctx.sql_session.close = lambda: closed.append(True)
    with refused("timeout", "1 pod "):
        scale_to_zero_and_wait(ctx, STOP.id)
    assert closed


def test_stop_notices_new_pods_while_an_old_one_is_still_terminating(clock):
    ctx, client = context_and_server(stopped_cluster(), clock, pod(0, deleting=True), pod(1))
    client.objects["StatefulSet", "kw"]["spec"]["replicas"] = 3
    with refused("scaled_meanwhile"):
        scale_to_zero_and_wait(ctx, STOP.id)


@pytest.mark.parametrize(
    ("lost_pod", "foreign_pod", "reason"), [("", "", "timeout"), ("", "kw-1", "cluster_id"), ("kw-2", "kw-2", "")]
)
def test_start_waits_for_pods_then_checks_their_data_and_waits_for_replicas(clock, lost_pod, foreign_pod, reason):
    """Node 3 is down, so ranges lack a replica. That only ends the wait if its pod was known to have lost its data."""
    missing = [f"PersistentVolumeClaim/datadir-{lost_pod}", f"PersistentVolume/db.{lost_pod}"]
    ctx = context_and_server(stopped_cluster(without=missing), clock, wait_timeout=10)[0]
    ctx.rows, ctx.fixed_health = [*THIRD_NODE_DEAD, *([] if lost_pod else [row(4, 2)])], engine_health()
    ctx.client.on_watch = lambda: [ctx.client.put(pod(number)) for number in range(3)]

    def cluster_id(name):
        assert ctx.observed.is_serving(name)
        return "other" if name == foreign_pod else ID

    ctx.engine = SimpleNamespace(read_cluster_id=cluster_id)
    with refused(reason) if reason else contextlib.nullcontext():
        start_cluster(ctx, Step(Kind.START, "kw", title=""))
    assert ctx.observed.stopped_since == ""


def test_stop_with_a_node_down_needs_only_one_waived_gate(clock):
    world = LivingWorld(clock)
    world.disk_dies(2)
    with refused("nodes_live", "stop anyway with waive=nodes_live", untouched=world):
        set_state(world, "stopped")
    run_once(world, SleepTask, {"waive": ("nodes_live",)}, state="stopped")
    assert pod_names(world) == []


@pytest.mark.parametrize(("image", "started"), [("mirror.example.com/kwdb:3.2.1",) * 2, (NEWER, OLD)])
def test_stopped_cluster_takes_options_of_its_pods_and_only_an_image_of_the_same_release(clock, image, started):
    world = stop(LivingWorld(clock))
    result = run_once(world, options={"cache": "1GiB", "image": image, "replicas": 4, "service_type": "NodePort"})
    assert (result["steps"], pod_names(world)) == (["amend/kw"], [])
    assert "stays stopped" in result["warnings"][0]
    set_state(world, "started")
    assert world.images() == {started}
    assert_runs_with_nothing_to_do(world, {"cache": "1GiB", "service_type": "ClusterIP"})
