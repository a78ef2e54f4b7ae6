# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Failed or unscheduled pods that a wait recreates, pods that the StatefulSet cannot create, and reading the log of
a stuck pod.
"""

from dataclasses import replace

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.context.stuck_pods import (
    make_controller_retry_pod_creation,
    read_container_log_tail,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.names import REMINDER
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.pods import (
    check_database_container_running,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.verdict import DONE, Verdict
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.times import format_utc
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube.errors import KubeError

from tests.support.cluster.factories import live, pod
from tests.support.cluster.runs import failure
from tests.support.cluster.single_steps import NOT_YET, context, wait

PULL = Verdict.stuck(
    "pod kw-2 cannot start: ImagePullBackOff", reason="image_pull", patience=3.0, pod="kw-2", container="kaiwudb"
)
CRASH = replace(PULL, never="container_crash", patience=0.0)


@pytest.mark.parametrize("made", [1, -30])  # seconds after the run began, by a clock that may be behind
@pytest.mark.parametrize("mended", [True, False])
def test_pod_that_failed_before_this_run_is_recreated_once(clock, mended, made):
    """The cause may be corrected, but the kubelet would only retry after minutes."""
    ctx, client = context(clock)
    old, new = pod(2, ready=False), pod(2, ready=False)
    old["metadata"]["creationTimestamp"] = format_utc(clock.time() - 60)
    new["metadata"] |= {"uid": "new", "creationTimestamp": format_utc(clock.time() + made)}
    client.put(old)
    ended = []

    def delete(_kind, _name, _namespace, uid, **_options):
        ended.append(uid)
        client.put(new)
        return True

    client.delete = delete
    if mended:
        wait(ctx, CRASH, NOT_YET, DONE)
    else:
        assert failure(wait, ctx, CRASH).reason == "container_crash"
    assert ended == ["pod-2"]
    (line,) = ctx.handover.lines
    assert "kw-2" in line and "container_crash" in line


@pytest.mark.parametrize(
    ("verdict", "age", "status", "is_recreated"),
    [
        pytest.param(PULL, 60, 0, True, id="older-than-the-run"),
        pytest.param(PULL, 60, 409, True, id="already-replaced"),
        pytest.param(PULL, 60, 403, False, id="may-not-delete-pods"),
        pytest.param(PULL, 0, 0, False, id="created-as-the-run-began"),
        pytest.param(replace(PULL, never="container_config"), 60, 0, False, id="kubelet-retries-soon"),
        pytest.param(replace(PULL, pod="kw-3"), 60, 0, False, id="not-of-the-statefulset"),
    ],
)
def test_failed_pod_is_recreated_only_if_that_can_help(clock, verdict, age, status, is_recreated):
    ctx, client = context(clock)
    ctx.handover.began, failed = clock.time(), pod(int(verdict.pod[-1]), ready=False)
    failed["metadata"]["creationTimestamp"] = format_utc(clock.time() - age)
    client.put(failed)
    client.fail = {("delete", "Pod"): KubeError(status, "Refused", "no")} if status else {}
    new = {**failed, "metadata": {**failed["metadata"], "uid": "new"}}
    client.on_watch = lambda: client.put(new) if ctx.handover.lines else None
    error = failure(wait, ctx, verdict)
    assert (error.reason, len(ctx.handover.lines)) == (verdict.never, is_recreated)
    assert clock.now - 1000 == (7 if is_recreated else 3), "a new pod gets the whole time again"


def test_wait_for_a_pod_that_the_statefulset_cannot_create_reports_the_creation_error(clock):
    """Only events of the StatefulSet contain this error. Events about another pod or a removed cluster do not count."""
    ctx, client = context(clock, wait_timeout=60)
    ctx.observed = live(pods=[pod(0), pod(1)])
    client.put({"kind": "StatefulSet", "metadata": {"name": "kw"}})
    full = 'pods "kw-2" is forbidden: exceeded quota: team, requested: pods=1, used: pods=2, limited: pods=2'
    client.event_list = [
        {"reason": "FailedCreate", "message": f"create Pod {name} in StatefulSet kw failed error: {why}"}
        for name, why in (("kw-2", full), ("kw-1", "another"), ("kw-2", "of the one before"))
    ]
    client.event_list[-1]["involvedObject"] = {"uid": "of the one before"}
    error = failure(wait, ctx, Verdict.not_yet("pod kw-2 does not exist yet", pod="kw-2"))
    (line,) = ctx.handover.lines
    assert line.endswith(full) and client.sent[-1] == ("events", "Event", "kw")
    # An annotation made the controller try again, because the quota may have room by now. Then it was removed.
    assert [verb for verb, kind, _name in client.sent if kind == "StatefulSet"].count("patch") == 2
    assert not client.objects["StatefulSet", "kw"]["metadata"].get("annotations", {}).get(REMINDER)
    assert error.reason == "timeout" and full in error.msg


UNBOUND = "0/5 nodes are available: pod has unbound immediate PersistentVolumeClaims"


@pytest.mark.parametrize(
    ("message", "phase", "kube_node", "is_recreated"),
    [
        (UNBOUND, "Bound", None, True),
        (UNBOUND, "Pending", None, False),
        (UNBOUND, "Bound", "w2", False),
        ("0/5 nodes are available: 5 had untolerated taints", "Bound", None, False),
    ],
)
def test_unscheduled_pod_is_recreated_every_ten_seconds_once_all_its_claims_are_bound(
    clock, message, phase, kube_node, is_recreated
):
    """The cause is over, but the scheduler would only retry after five minutes."""
    ctx, client = context(clock, wait_timeout=25, storage="dynamic")
    waiting, phases = pod(2, phase="Pending", unschedulable=message), {"logs": "Bound", "datadir-kw-2": phase}
    volumes = [{"persistentVolumeClaim": {"claimName": name}} for name in phases]
    waiting["spec"].update(nodeName=kube_node, volumes=volumes)
    for name in phases:
        client.put({"kind": "PersistentVolumeClaim", "metadata": {"name": name}, "status": {"phase": phases[name]}})
    client.put(waiting)
    deleted_at = []
    client.delete = lambda *_what, **_how: deleted_at.append(clock.now - 1000)
    error = failure(wait, ctx, check_database_container_running(waiting, "kw-2"))
    assert (error.reason, deleted_at) == (("timeout", [10, 21]) if is_recreated else ("unschedulable", []))


@pytest.mark.parametrize(("status", "is_retried"), [(0, True), (403, False), (404, False), (409, False)])
def test_controller_is_made_to_retry_the_creation_of_a_pod_once(clock, status, is_retried):
    ctx, client = context(clock)
    ctx.observed = live(pods=[pod(0), pod(1)])
    client.put({"kind": "StatefulSet", "metadata": {"name": "kw"}})
    client.event_list = [{"reason": "FailedCreate", "message": "create Pod kw-2 failed error: exceeded quota"}]
    client.fail = {("patch", "StatefulSet"): KubeError(status, "Forbidden", "no")} if status else {}
    assert [make_controller_retry_pod_creation(ctx, "kw-2") for _turn in range(2)] == [is_retried, False]


@pytest.mark.parametrize(("container", "expected"), [("", "kaiwudb"), ("mesh-proxy", "mesh-proxy")])
def test_log_of_a_stuck_pod_is_read_from_the_database_container_by_default(clock, container, expected):
    ctx, client = context(clock)
    client.logs = lambda _namespace, _pod, name, **_how: f"log of {name}"
    assert read_container_log_tail(ctx, "kw-2", container) == f"log of {expected}"
