# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Waits until a condition holds, and errors that end them early."""

import contextlib
import re
from dataclasses import replace
from unittest.mock import Mock, call

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.context.context import CallTimeOver
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.context.waiting import (
    SECONDS_BEFORE_REPORT,
    wait_until_done,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.journal import Journal, Operation
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.pods import find_start_failure
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.verdict import DONE, Cause, Verdict
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.call import Timers
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._engine.errors import EngineError
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube.errors import KubeError

from tests.support.cluster.factories import ID, kube_node, live, pod, uninitialized, unready_pods, without_engine
from tests.support.cluster.runs import failure, refused
from tests.support.cluster.single_steps import NOT_YET, context, in_turn, wait

PULL = Verdict.stuck(
    "pod kw-2 cannot start: ImagePullBackOff", reason="image_pull", patience=3.0, pod="kw-2", container="kaiwudb"
)
CRASH = replace(PULL, never="container_crash", patience=0.0)
SILENT = Verdict.stuck("its Kubernetes node does not answer", reason="pod_stays", patience=60.0, pod="kw-2")


@pytest.fixture
def ctx(clock):
    return context(clock, wait_timeout=60)[0]


def next_call(clock, handover, seconds=5):
    """Return the context of a call with this time limit that continues the run of the handover."""
    return context(clock, handover=handover, seconds=seconds, wait_timeout=60)[0]


def test_wait_returns_when_its_condition_holds(ctx, clock):
    wait(ctx, DONE)
    assert clock.now == 1000.0 and ctx.client.sent == []
    wait(ctx, NOT_YET, NOT_YET, DONE, poll_seconds=3.0)
    assert clock.now == 1006.0 and [verb for verb, _kind, _name in ctx.client.sent] == ["list", "watch"] * 2
    assert ctx.handover.lines == [], "quiet while it is short"


def test_long_wait_reports_its_cause_once(ctx):
    wait(ctx, *[NOT_YET] * 12, Verdict.not_yet("another"), DONE)
    assert ctx.handover.lines == ["upgrade/kw-2   pod kw-2 is Pending"]


@pytest.mark.parametrize(("is_stopping", "queries"), [(True, 1), (False, 0)])
def test_long_wait_renews_the_leases_once_if_its_pod_is_stopping(ctx, is_stopping, queries):
    ctx.engine = Mock()
    ctx.engine.run_query.side_effect = EngineError("hung", "no answer")
    if is_stopping:
        ctx.observed.pods["kw-2"]["metadata"]["deletionTimestamp"] = "2099-01-01T00:00:00Z"
    wait(ctx, *[NOT_YET] * 30, DONE)
    assert (
        ctx.engine.run_query.call_args_list == [call("SELECT count(lease_holder) FROM kwdb_internal.ranges")] * queries
    )


def test_wait_notices_within_a_minute_that_the_kubernetes_node_of_its_pod_has_failed(clock):
    ctx, client = context(clock)
    failed = clock.now + 40.0

    def check_and_fail_node_later():
        if clock.now > failed:
            client.put(kube_node("w3", ready=False))
        return DONE if any("w3 is not ready" in line for line in ctx.handover.lines) else NOT_YET

    wait_until_done(ctx, check_and_fail_node_later, "upgrade/kw-2")
    assert clock.now - failed < 30.0


def test_wait_for_a_pod_that_cannot_start_ends_soon_with_its_events_and_log(ctx, clock):
    ctx.client.event_list = [{"reason": f"Failed{number}", "message": "said"} for number in range(10)]
    ctx.client.log_text = {True: "old line\nlast line\n", False: "never read"}
    evidence = {"events": [f"Failed{number}: said" for number in range(2, 10)], "log": ["old line", "last line"]}
    message = r"ImagePullBackOff.* Last log: last line\.$"
    with refused("image_pull", message, step="upgrade/kw-2", node="kw-2", waited=3, evidence=evidence):
        wait(ctx, PULL)
    assert clock.now == 1003.0


UNSCHEDULABLE = Verdict.stuck("4 untolerated taints", reason="unschedulable", patience=8.0, pod="kw-2")
BAD_PORT = '* ERROR: ERROR: x\n*\nERROR: port not specified\nFailed running "start"\n'


@pytest.mark.parametrize(
    ("verdict", "log", "requested", "advice"),
    [
        (replace(UNSCHEDULABLE, cause=Cause.FEW_RESOURCES), "", {}, "memory=64Gi. .* forget=memory"),
        (UNSCHEDULABLE, "", {}, "anti_affinity"),
        (CRASH, BAD_PORT, {}, ": port not specified[.]$"),
        (CRASH, "ERROR: permission denied", {}, "run_as"),
        (CRASH, "ERROR: cluster start mode file does not exist", {}, "word start, .*/db.kw-2/kwbase.start_mode on w3"),
        (CRASH, "sh: 1: exec: /kaiwudb/bin/kwbase: Permission denied", {}, "run_as"),
        (replace(PULL, reported="ImageInspectError"), "", {}, "CRI-O .* docker.io/kwdb/kwdb:3.2.1"),
        (PULL, "", {}, "aliyuncs.com/kwdb/kwdb:3.2.1.*ghcr.io/kwdb/kwdb:3.2.1"),
        (PULL, "", {"image": "registry.example/kwdb:3.2.1"}, "back to the old value.$"),
        (CRASH, "ERROR: permission denied", {"container_security_context": {"runAsUser": 7}}, "log line"),
    ],
)
def test_remedy_for_a_permanent_pod_failure_names_the_log_error_or_the_option(clock, verdict, log, requested, advice):
    ctx, client = context(clock, memory="64Gi", **requested)
    client.log_text[True] = log
    assert re.search(advice, failure(wait, ctx, verdict).remedy)


@pytest.mark.parametrize(("storage", "until"), [("local", 46.0), ("dynamic", 14.0)])
def test_run_waits_longer_for_an_unbound_claim_of_a_local_volume(clock, storage, until):
    """If the volume controller has missed the claim, its next resync binds it."""
    ctx, _client = context(clock, storage=storage)
    text = "0/5 nodes are available: pod has unbound immediate PersistentVolumeClaims"
    error = failure(wait, ctx, find_start_failure(pod(2, phase="Pending", unschedulable=text)))
    assert error.reason == "unschedulable" and until - 1 <= clock.now - 1000.0 <= until


def test_wait_starts_its_time_before_giving_up_again_if_the_error_disappears(ctx):
    """For example, ErrImagePull disappears for a moment and returns."""
    wait(ctx, PULL, PULL, PULL, NOT_YET, PULL, PULL, DONE)
    assert ctx.handover.lines == []


def test_permanent_error_ends_the_wait_at_once(ctx, clock):
    ctx.client.fail["events", "Event"] = KubeError(403, "Forbidden", "may not list events")
    error = failure(wait, ctx, Verdict.stuck("gone for good", reason="of_a_new_kind", pod="kw-1"))
    assert clock.now == 1000.0 and "cause" in error.remedy
    assert "may not list events" in error.facts["evidence"]["events"][0]


def test_wait_continues_after_a_crash_on_a_store_that_the_old_process_still_locks(ctx):
    """After a pod was deleted by force, the new one crashes until the old process has ended."""
    busy = "could not lock temporary directory /data, may still be in use: IO error: lock: Resource temporarily unavailable"
    ctx.client.log_text[True] = f"start\n{busy}\nFailed running start\n"
    wait(ctx, CRASH, CRASH, NOT_YET, CRASH, DONE)
    assert failure(wait, ctx, CRASH).reason == "timeout", "but not for ever"
    ctx.client.log_text[True] = "unknown flag"
    assert failure(wait, ctx, CRASH).reason == "container_crash"


GONE = 'MountVolume.NewMounter initialization failed for volume "db.kw-2": path "/data/db.kw-2" does not exist'
MOUNT_ERROR = {"reason": "FailedMount", "message": GONE}


@pytest.mark.parametrize("event", [{"involvedObject": {"uid": "pod-2"}}, {}])
def test_missing_volume_directory_ends_the_wait_with_its_event(ctx, clock, event):
    ctx.client.event_list = [{"reason": "Scheduled", "message": "x"}, {**MOUNT_ERROR, **event}]
    with refused("volume_mount", f"{GONE}.*/var/lib/kaiwudb/db.kw-2 on w3 "):
        wait(ctx, NOT_YET)
    assert SECONDS_BEFORE_REPORT < clock.now - 1000 <= SECONDS_BEFORE_REPORT + 6


@pytest.mark.parametrize("event", [{"message": "timed out"}, {"involvedObject": {"uid": "old"}}, {"reason": "Other"}])
def test_other_event_or_that_of_an_earlier_pod_does_not_end_the_wait(ctx, event):
    ctx.client.event_list = [{**MOUNT_ERROR, **event}]
    assert failure(wait, ctx, NOT_YET).reason == "timeout"


def test_earlier_mount_error_of_a_pod_that_is_ending_does_not_end_the_wait(ctx):
    ctx.observed.pods["kw-2"]["metadata"]["deletionTimestamp"] = "2026-01-01T00:00:00Z"
    ctx.client.event_list = [MOUNT_ERROR]
    assert failure(wait, ctx, NOT_YET).reason == "timeout"


def test_wait_ends_early_with_the_mount_error_of_the_awaited_pod(ctx):
    """Here, a file may have the name of the directory."""
    ctx.client.put({"kind": "Pod", "metadata": {"name": "kw.volume-2", "uid": "helper"}, "spec": {"nodeName": "w1"}})
    for message in (GONE, "hostPath type check failed: /data/a is not a directory", "mkdir /data: not a directory"):
        ctx.client.event_list = [{"reason": "FailedMount", "message": message, "involvedObject": {"uid": "helper"}}]
        with refused("volume_mount", message):
            wait(ctx, Verdict.not_yet("it is Pending", pod="kw.volume-2"))


def test_wait_that_is_not_about_one_pod_reads_no_events(ctx):
    wait(ctx, *[Verdict.not_yet("3 pods are ending")] * 12, DONE)
    assert ("events", "Event", "") not in ctx.client.sent and ctx.handover.lines == ["upgrade/kw-2   3 pods are ending"]


def test_wait_without_progress_ends_after_wait_timeout(ctx):
    with refused("timeout", waited=62, node="kw-2"):
        wait(ctx, NOT_YET)


@pytest.mark.parametrize(
    ("state", "hint"),
    [
        pytest.param(without_engine(live(pods=unready_pods())), ID, id="no-pod-is-ready"),
        pytest.param(without_engine(live(pods=unready_pods()[:1])), "2 of 3", id="majority-is-down"),
        pytest.param(uninitialized(), "", id="not-initialized"),
        pytest.param(live(pods=unready_pods()), "", id="database-answers"),
        pytest.param(without_engine(live()), "", id="pods-are-ready"),
    ],
)
def test_timeout_of_a_wait_explains_why_no_pod_of_an_initialized_cluster_serves(ctx, state, hint):
    ctx.observed = state
    more = failure(wait, ctx, Verdict.not_yet("no answer")).remedy.partition("continue.")[2]
    assert hint in more and bool(more) is bool(hint)


def test_wait_shows_its_cause_or_progress_to_other_users_until_it_ends(ctx):
    """It also works for an account that may not read Kubernetes nodes."""
    shown = []
    ctx.client.on_watch = lambda: shown.append(ctx.run_progress.waits)
    ctx.client.forbid("get", "Node")
    wait(ctx, NOT_YET, replace(NOT_YET, progress="1 of 3 pods ready"), replace(DONE, why="ready"), poll_seconds=11.0)
    assert [*shown, ctx.run_progress.waits] == [NOT_YET.why, "1 of 3 pods ready", ""]


def test_wait_that_times_out_names_the_ports_to_allow_if_the_node_reaches_no_peers(ctx):
    """For example, a NetworkPolicy blocks all outgoing connections. The pod has no other visible problem."""
    ctx.client.log_text[False] = "* WARNING: The server appears to be unable to contact the other nodes in the\n" * 9
    assert "26257 and 27257" in failure(wait, ctx, NOT_YET).msg


def test_progress_resets_the_wait_timeout(ctx, clock):
    moving = [Verdict.not_yet(f"{number} left") for number in range(40) for _again in range(20)]
    wait(ctx, *moving, DONE)
    assert clock.now == 1000.0 + 2 * len(moving)


def test_alternating_errors_do_not_reset_the_wait_timeout(ctx):
    """Neither does an error whose text changes at each read, for example because it contains a port."""
    silent_again = [Verdict.not_yet("SQL does not answer"), Verdict.not_yet("a gate refuses", kind="gate 3")]
    ports = [Verdict.not_yet(f"no node answers: read 10.0.0.7:{port}", kind="silence") for port in range(40000, 40500)]
    for verdicts in (silent_again * 250, ports):
        error = failure(wait, ctx, *verdicts)
        assert error.reason == "timeout" and error.facts["waited"] <= 64


def test_next_call_continues_wait_timeout_of_the_same_step(clock):
    working = Journal(cluster_id="id", operation=Operation("upgrade"))
    ctx, client = context(clock, journal=working, seconds=5, wait_timeout=60)
    with pytest.raises(CallTimeOver):
        wait(ctx, NOT_YET)
    assert clock.now == 1005.0, "never beyond the call's end"
    known = {"step": "upgrade/kw-2", "troubles": ["pod kw-2 is Pending"], "since": 1.7e9 + 1000.0, "said": False}
    assert ctx.handover.waiting == known
    assert "apply" not in [verb for verb, _kind, _name in client.sent], "it dies with the run, so it is written nowhere"
    clock.now += 58
    with refused("timeout", waited=63):
        wait(next_call(clock, ctx.handover), NOT_YET)
    other = next_call(clock, ctx.handover)
    wait(other, DONE)
    assert other.handover.waiting == known, "an earlier wait of the step, which is done, leaves the timers alone"
    with pytest.raises(CallTimeOver):
        wait_until_done(other, in_turn(NOT_YET), "upgrade/kw-1")
    assert other.handover.waiting["step"] == "upgrade/kw-1" and other.handover.waiting["since"] == 1.7e9 + 1063.0


def test_time_before_a_wait_gives_up_is_counted_over_several_calls(clock):
    ctx = next_call(clock, None, seconds=20)
    with refused("pod_stays"):
        for _call in range(20):
            with contextlib.suppress(CallTimeOver):
                wait(ctx, SILENT)
            ctx = next_call(clock, ctx.handover, seconds=20)
    assert 1060 <= clock.now < 1070


def test_time_before_giving_up_starts_again_in_the_next_wait(ctx):
    for _wait in range(2):
        wait(ctx, *[SILENT] * 40, DONE)
    assert ctx.handover.timers == Timers()


def test_second_wait_of_the_same_step_gets_the_full_timeout(clock):
    """An upgrade that is rolled back restarts a pod twice in one run: the same step waits for the same cause."""
    ctx, _client = context(clock, seconds=50, wait_timeout=60)
    with pytest.raises(CallTimeOver):
        wait(ctx, NOT_YET)
    following, _client = context(clock, handover=ctx.handover, wait_timeout=60)
    wait(following, NOT_YET, DONE)
    began = clock.now
    error = failure(wait, following, NOT_YET)
    assert clock.now - began > 60 and error.facts["waited"] < 65


def test_wait_reports_the_progress_of_several_pods_when_it_changes(ctx):
    def progress(done):
        return Verdict.not_yet(f"pod kw-{done} is Pending", progress=f"{done} of 5 pods ready")

    wait(ctx, *map(progress, (1, 1, 2, 3, 3, 3, 4)), DONE, poll_seconds=2.0)
    wait(ctx, progress(4), *[NOT_YET] * 4, DONE, poll_seconds=1.0)
    # Not reported: 1, where the wait began, 3, which came within five seconds of 2, and verdicts without a count.
    assert ctx.handover.lines == [f"upgrade/kw-2   {done} of 5 pods ready" for done in (2, 4)]


@pytest.mark.parametrize("status", ["ImagePullBackOff", "ErrImagePull: not found"])
def test_missing_image_is_explained_once(ctx, status):
    failed = 'Failed to pull image "kwdb/kwdb:9": rpc error: code = NotFound: docker.io/kwdb/kwdb:9: not found'
    ctx.client.event_list = [{"reason": "Failed", "message": text} for text in (failed, "Error: ErrImagePull", failed)]
    reason, _colon, detail = status.partition(": ")
    stuck = pod(2, ready=False)
    stuck["status"]["containerStatuses"][0] |= {
        "image": "kwdb/kwdb:9",
        "state": {"waiting": {"reason": reason, "message": detail}},
    }
    message = failure(wait, ctx, find_start_failure(stuck)).msg
    assert message.count("not found") == 1
    assert not re.search("CRI-O|rpc error|Failed", message)


def test_events_that_repeat_the_cause_or_each_other_are_left_out(ctx):
    ctx.client.event_list = [{"reason": "Failed", "message": text} for text in (UNSCHEDULABLE.why, "more", "more")]
    assert "Last events: Failed: more." in failure(wait, ctx, UNSCHEDULABLE).msg
