# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""The step that restarts one pod: its waits, the soak time, time limits, and pods that were down before.

The clock is a stand-in.
"""

import json
import re
from dataclasses import replace
from datetime import datetime, timedelta, timezone

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.context.context import CallTimeOver, Context
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan.step import RestartStep
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan.step_kinds import Kind
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.operation_names import OperationName
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state import revisions
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.steps.rollout import (
    statefulset as statefulset_step,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.steps.rollout.restart import (
    restart_pods,
    return_pod_to_old_template,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.call import Handover, ModuleCall
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._engine.profiles import PROFILES
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube.errors import KubeError

from tests.support.cluster.factories import (
    NEW,
    NEXT_MINOR,
    OLD,
    engine_health,
    index_by_name,
    journal_during,
    live,
    mid_upgrade,
    pod,
    ranges,
    row,
    spec,
    spec_for,
    statefulset,
    updated_statefulset,
    with_managed_fields,
)
from tests.support.cluster.fakes import Client
from tests.support.cluster.living_world import LivingWorld
from tests.support.cluster.runs import context, do_step, refused
from tests.support.cluster.single_steps import context_and_server

STEP = RestartStep(Kind.UPGRADE, "kw-2", title="x", operation=OperationName.UPGRADE, pod="kw-2")


class FakeCluster:
    """The state of a cluster as a function of the time since the restart began (`started`)."""

    def __init__(self, clock):
        self.clock, self.started = clock, clock.now
        self.third_pod = restarted_pod  # the pod that the step restarts
        self.pods = lambda: [pod(0), pod(1), self.third_pod()]
        self.live = lambda: {1, 2, 3}
        self.ranges = ranges()
        self.set = updated_statefulset(2, image=NEW)
        self.journal = journal_during("upgrade", "upgrade/kw-2", image=NEW)
        self.ended = []  # names of the pods that the run deleted
        self.events = []

    @property
    def past(self):
        return self.clock.now - self.started

    def list_nodes(self):
        def node_row(number):
            alive, ended = number in self.live(), f"kw-{number - 1}" in self.ended
            build = "V3.2.2" if number == 3 or ended else "V3.2.1"
            return row(number, number - 1, build=build, is_live=alive, is_available=alive)

        return tuple(map(node_row, (1, 2, 3)))

    def seen(self):
        rows = self.list_nodes()
        return live(options=spec(image=NEW), sts=self.set, pods=list(self.pods()), nodes=rows, journal=self.journal)


class FakeContext(Context):
    """A context that reads the state of its FakeCluster `world`."""

    def refresh_pods(self):
        pods = index_by_name(*self.world.pods())
        self.observed = self.observed.with_replaced_objects(Pod=pods, StatefulSet={"kw": self.world.set})
        return self.observed.pods

    def refresh_database_nodes(self):
        self.refresh_pods()
        self.observed = replace(self.observed, nodes=self.world.list_nodes())
        return self.observed

    refresh_observed_state = refresh_database_nodes

    def read_health(self):
        found = engine_health(self.world.ranges, apart=15.0)
        is_complete = found.assess_replication(self.observed).is_complete
        lasted = self.handover.timers.ranges_whole.count_seconds_true(is_true_now=is_complete)
        restarted = any(statefulset_step.is_pod_up_to_date(self, name) for name in self.observed.pods)
        return replace(found, whole_for=lasted if restarted else 99.0)


@pytest.fixture
def world(clock):
    return FakeCluster(clock)


def run_step(world, step=STEP, **requested):
    """Do a step to its end in as many calls as necessary. Return its progress lines and the seconds that it took."""
    handover = {}
    for seconds in (5, 10, 20, *[30] * 100):
        client = Client(world.clock, world.set)
        client.event_list = world.events
        client.delete = lambda _kind, name, *_where, **_how: world.ended.append(name)
        call = ModuleCall("ann", "r1", seconds=seconds, handover=Handover.from_dict(json.loads(json.dumps(handover))))
        ctx = FakeContext(client, spec_for(world.seen(), **{"image": NEW, **requested}), PROFILES["kwdb"], call)
        ctx.world, ctx.observed = world, world.seen()
        try:
            do_step(ctx, step)
            return ctx.handover.lines, world.past
        except CallTimeOver:
            handover = ctx.handover.to_dict()
        finally:
            world.journal = ctx.observed.journal
    raise AssertionError(f"still under way after {world.past:.0f} s")


def terminating_pod():
    """Return the old pod, which is being deleted and whose grace period is not over."""
    made = pod(2, ready=False, deleting=True)
    later = datetime.now(timezone.utc) + timedelta(minutes=5)
    made["metadata"]["deletionTimestamp"] = later.strftime("%Y-%m-%dT%H:%M:%SZ")
    return made


def restarted_pod(**how):
    """Return the pod after its restart."""
    return pod(2, image=NEW, revision="r2", **how)


SKIPPED = " down "
STARTING = ("ContainerCreating", "")
RESTARTED_ROWS = [row(1, 0), row(2, 1), row(3, 2, build="V3.2.2")]


@pytest.mark.parametrize("soak", [0, 20, 40, 200])
def test_restart_waits_for_the_whole_soak_time_over_many_calls(world, soak):
    lines, took = run_step(world, soak=soak)
    assert soak <= took < soak + 1 and re.fullmatch(r"kw-2 \(node 3\) runs V3.2.2 .* \d\d? s", lines[-1])


def test_outage_after_a_pod_restart_begins_a_long_soak_time_again_but_causes_no_timeout(world):
    """Health that lasts longer than wait_timeout counts as progress, even if an outage follows."""
    world.live = lambda: {2, 3} if any(begin <= world.past < begin + 20 for begin in (650, 1400)) else {1, 2, 3}
    _lines, took = run_step(world, soak=900, wait_timeout=600)
    assert 1420 + 900 <= took <= 1420 + 940


def test_restart_times_out_if_the_cluster_never_stays_healthy_for_the_soak_time(world):
    world.live = lambda: {2, 3} if world.past % 100 < 20 else {1, 2, 3}
    with refused("timeout", "unchanged for"):
        run_step(world, soak=300, wait_timeout=600)


def test_restart_times_out_if_ranges_stay_underreplicated(world):
    world.ranges = ranges((1, 2))
    with refused("timeout", "under-replicated"):
        run_step(world, wait_timeout=120)
    assert 120 <= world.past <= 180


@pytest.mark.parametrize(
    ("third_pod", "live_before"),
    [
        (lambda _past: restarted_pod(ready=False), {1, 2}),
        (lambda _past: terminating_pod(), {1, 2, 3}),
        (lambda past: pod(2, ready=False) if past <= 2 else terminating_pod(), {1, 2}),
    ],
    ids=["it-starts-slowly", "it-stops-slowly", "it-hangs"],
)
def test_restart_waits_for_a_pod_that_is_slow(world, third_pod, live_before):
    """It is not skipped like a pod that was down before the run. The parameters apply to the first 100 seconds."""
    world.third_pod = lambda: third_pod(world.past) if world.past < 100 else restarted_pod()
    world.live = lambda: live_before if world.past < 100 else {1, 2, 3}
    lines, took = run_step(world)
    assert took >= 100 and SKIPPED not in str(lines)


def keep_third_pod_down(world, waiting=None):
    """Let kw-2 be down before its restart and after it. `waiting` is why its new container waits."""
    old, new = pod(2, ready=False, waiting=STARTING), restarted_pod(ready=False, waiting=waiting)
    world.third_pod = lambda: old if world.past < 8 else new
    world.live = lambda: {1, 2}


def test_pod_that_was_down_before_does_not_stop_the_rollout(world):
    """The journal has its name, so that later calls know it, too."""
    keep_third_pod_down(world)
    lines, took = run_step(world)
    assert took < 60 and re.match(f"kw-2 .*{SKIPPED}", lines[-1])
    assert world.journal.operation.down == ("kw-2",)


def test_pod_that_was_down_before_is_skipped_after_a_volume_error(world):
    keep_third_pod_down(world, STARTING)
    world.events = [{"reason": "FailedMount", "message": 'path "/data/kw-2" does not exist'}]
    lines, took = run_step(world)
    assert took < 60 and "kw-2" in lines[-1] and "volume" in lines[-1]


@pytest.mark.parametrize(
    ("why", "reason"), [("CrashLoopBackOff", "container_crash"), ("ImagePullBackOff", "image_pull")]
)
def test_pod_that_was_down_before_is_not_skipped_after_a_crash_or_pull_error(world, why, reason):
    """The new template could be the reason, and would then stop the other pods, too."""
    keep_third_pod_down(world, (why, ""))
    with refused(reason):
        run_step(world)


def test_restart_of_a_pod_skips_a_higher_one_that_was_down_before_on_the_new_template(world):
    """An earlier run has skipped it, and its operation is closed. The controller waits for it for ever, so the collection ends the next pod itself."""
    stuck = restarted_pod(ready=False, waiting=STARTING)
    world.pods = lambda: [pod(0), pod(1, image=NEW, revision="r2") if "kw-1" in world.ended else pod(1), stuck]
    world.live, world.ranges = lambda: {1, 2}, ranges((1, 2), wanted=2)
    step = RestartStep(Kind.UPGRADE, "kw-1", title="x", operation=OperationName.UPGRADE, pod="kw-1")
    _lines, took = run_step(world, step, waive=["nodes_live"])
    assert took < 60 and set(world.ended) == {"kw-1"} and world.journal.operation.down == ("kw-2",)


@pytest.mark.parametrize("number", [0, 1])
def test_pod_with_a_lower_ordinal_that_is_down_does_not_stop_the_restart(world, number):
    """Kubernetes 1.37 restarts no pod while another one is unavailable, so the collection ends the old pod itself."""
    stuck = pod(number, ready=False, waiting=STARTING)
    world.pods = lambda: [pod(1 - number), stuck, restarted_pod() if "kw-2" in world.ended else pod(2)]
    up = {1, 2, 3} - {number + 1}
    world.live, world.ranges = lambda: up, ranges(tuple(up), wanted=2)
    _lines, took = run_step(world, waive=["nodes_live"])
    assert took < 60 and set(world.ended) == {"kw-2"}


@pytest.mark.parametrize(("fields", "deletes"), [(True, 0), (False, 1)])
def test_pod_whose_image_a_webhook_rewrites_is_restarted_at_most_once(world, fields, deletes):
    """It is restarted only if managedFields do not show who changed the image."""

    def third_pod():
        fresh = pod(2, image="mirror/kwdb:3.2.2", revision="r2")
        fresh["metadata"]["uid"] = f"pod-2-{len(world.ended)}"
        return with_managed_fields(fresh) if fields else fresh

    world.third_pod = third_pod
    run_step(world)
    assert len(world.ended) == deletes


@pytest.mark.parametrize("noted", [(), ("kw-2",)])
def test_pod_that_served_until_its_restart_is_not_skipped_if_it_stays_down(world, noted):
    """Neither the state in Kubernetes nor the state at the start of the operation matters. While this pod is down, no other one may stop."""
    world.journal = journal_during("upgrade", "upgrade/kw-2", image=NEW, down=noted)
    world.third_pod = lambda: pod(2, ready=False) if world.past < 8 else restarted_pod(ready=False)
    world.live = lambda: {1, 2, 3} if world.past < 8 else {1, 2}
    with refused("timeout"):
        run_step(world, wait_timeout=120, waive=["ranges_steady"])
    assert world.past > 120


def test_restart_waits_until_the_controller_has_seen_the_template(world):
    """Until then, its status has the revisions of the previous template, and every pod would seem to be new."""
    after, world.set = world.set, statefulset(spec(image=NEW), partition=3, is_observed=False)
    world.third_pod = lambda: restarted_pod() if world.past > 30 else pod(2)

    def live_nodes_and_let_controller_catch_up():
        if world.past > 12:
            world.set = after
        return {1, 2, 3}

    world.live = live_nodes_and_let_controller_catch_up
    _lines, took = run_step(world, waive=["ranges_steady"])
    assert took > 30, "the pod's own turn, not only the template's"


def test_restart_waits_while_sql_does_not_answer(clock):
    ctx, _client = context_and_server(mid_upgrade(), clock, wait_timeout=10)
    ctx.rows = RESTARTED_ROWS
    with refused("timeout", "SQL"):
        restart_pods(ctx, STEP)


def test_restart_accepts_that_the_controller_has_replaced_the_old_pod_first(clock):
    ctx, client = context_and_server(live(sts=updated_statefulset(2, image=NEW)), clock)
    ctx.fixed_health, ctx.rows = engine_health(), RESTARTED_ROWS
    client.fail["delete", "Pod"] = KubeError(409, "Conflict", "another pod has this name")
    client.on_watch = lambda: client.put(restarted_pod())
    restart_pods(ctx, replace(STEP, batch=("kw-2",)))
    assert "delete Pod/kw-2" not in client.writes and ("delete", "Pod", "kw-2") in client.sent


def test_restart_resets_the_time_of_health(clock):
    """Otherwise the time before the restart would count towards the soak time."""
    world = LivingWorld(clock)
    ctx = context(world, options=spec(image=NEW, soak=30))
    ctx.refresh_observed_state()
    ctx.handover.timers.ranges_whole[""] = clock.time() - 600
    restart_pods(ctx, STEP)
    assert clock.now == 1030.0


class WorldWithCrashingSecondPod(LivingWorld):
    """A cluster in which kw-2 serves with the new image, and kw-1 crashes with it."""

    def __init__(self, clock):
        super().__init__(clock)
        self.container["image"] = NEW
        self["StatefulSet/kw"]["spec"]["updateStrategy"]["rollingUpdate"]["partition"] = 1
        for _restart in range(3):
            self.settle()

    def _cannot_serve(self, pod, directory):
        return (pod["metadata"]["name"], pod["spec"]["containers"][0]["image"]) == ("kw-1", NEW)


@pytest.mark.parametrize("image", [OLD, NEW], ids=["template-is-not-written-yet", "template-is-written"])
def test_restart_returns_a_crashing_pod_to_the_previous_template_and_ends_no_other_pod(clock, image):
    world = WorldWithCrashingSecondPod(clock)
    ctx, before = context(world, options=spec(image=image)), world.uids()
    ctx.refresh_observed_state()
    return_pod_to_old_template(
        ctx, RestartStep(Kind.REVERT, "kw-1", title="x", operation=OperationName.UPGRADE, pod="kw-1")
    )
    assert [name for name, uid in world.uids().items() if uid != before[name]] == ["kw-1"]
    assert ctx.observed.is_serving("kw-1") and ctx.handover.lines[-1] == f"kw-1 runs {OLD} again"
    assert ctx.observed.image == image and revisions.rolling_update_partition(world["StatefulSet/kw"]) == 3


@pytest.mark.parametrize(
    ("old_pod", "is_deleted"),
    [
        (pod(2, ready=False, waiting=("CrashLoopBackOff", "")), True),
        (pod(2, unschedulable="no room"), False),
        (pod(2), False),
    ],
)
def test_restart_deletes_an_old_pod_itself_only_if_its_container_cannot_start(world, old_pod, is_deleted):
    """The StatefulSet controller would wait for such a pod for ever. It replaces the others by itself."""
    world.third_pod = lambda: pod(2) if world.past < 1 else old_pod if world.past < 5 else restarted_pod()
    _lines, took = run_step(world)
    assert set(world.ended) == ({"kw-2"} if is_deleted else set()) and took >= 5


def test_restart_fails_if_the_node_reports_another_build_than_the_image(world):
    world.set["spec"]["template"]["spec"]["containers"][0]["image"] = NEXT_MINOR
    world.third_pod = lambda: pod(2, image=NEXT_MINOR, revision="r2")
    with refused("build", "V3.2.2", node="kw-2"):
        run_step(world, image=NEXT_MINOR)
