# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Pods that a wait recreates, because Kubernetes itself would retry only after minutes."""

from __future__ import annotations

from dataclasses import replace
from typing import Any

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.context.context import Context
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.context.waiting import (
    wait_until_done,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.names import REMINDER
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.pods import (
    check_database_container_running,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.verdict import DONE, Verdict
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.errors import TaskError
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.times import format_utc
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube.errors import KubeError
from ansible_collections.kaiwudb.kubernetes.tests.unit.plugins.module_utils.cluster.factories import (
    live,
    pod,
)
from ansible_collections.kaiwudb.kubernetes.tests.unit.plugins.module_utils.cluster.fakes import Clock
from ansible_collections.kaiwudb.kubernetes.tests.unit.plugins.module_utils.cluster.runs import failure
from ansible_collections.kaiwudb.kubernetes.tests.unit.plugins.module_utils.cluster.single_steps import (
    LATER,
    context,
    judge,
)

PULL = Verdict(False, "pod kw-2 cannot start: ImagePullBackOff", "image_pull", 3.0, "kw-2", "kaiwudb")
CRASH = replace(PULL, never="container_crash", patience=0.0)


def wait(ctx: Context, *verdicts: Verdict, **how: Any) -> None:
    """Wait with a check that returns these verdicts one after the other. The last one repeats."""
    wait_until_done(ctx, judge(*verdicts), "upgrade/kw-2", **how)


@pytest.mark.parametrize("made", [1, -30])  # seconds after the run began, by a clock that may be behind
@pytest.mark.parametrize("mended", [True, False])
def test_pod_that_failed_before_this_run_is_recreated_once(clock: Clock, mended: bool, made: float) -> None:
    """The cause may be corrected, but the kubelet would only retry after minutes."""
    ctx, client = context(clock)
    old, new = pod(2, ready=False), pod(2, ready=False)
    old["metadata"]["creationTimestamp"] = format_utc(clock.time() - 60)
    new["metadata"] |= {"uid": "new", "creationTimestamp": format_utc(clock.time() + made)}
    client.put(old)
    ended: list[str] = []

    def delete(_kind: str, _name: str, _namespace: str, uid: str) -> bool:
        ended.append(uid)
        client.put(new)
        return True

    client.delete = delete  # type: ignore[method-assign, assignment]
    if mended:
        wait(ctx, CRASH, LATER, DONE)
    else:
        error = failure(wait, ctx, CRASH)
        assert error.reason == "container_crash"
    assert ended == ["pod-2"]
    (line,) = ctx.handover.lines
    assert "kw-2" in line and "container_crash" in line


def test_crash_is_reported_if_the_run_may_not_delete_the_pod(clock: Clock) -> None:
    ctx, client = context(clock)
    old = pod(2, ready=False)
    old["metadata"]["creationTimestamp"] = format_utc(clock.time() - 60)
    client.put(old)
    client.fail["delete", "Pod"] = KubeError(403, "Forbidden", "cannot delete pods")
    with pytest.raises(TaskError, match="cannot start"):
        wait(ctx, replace(PULL, patience=0.0))


def test_missing_pod_is_reported_with_its_creation_error(clock: Clock) -> None:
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
    error = failure(wait, ctx, Verdict(False, "pod kw-2 does not exist yet", pod="kw-2"))
    (line,) = ctx.handover.lines
    assert line.endswith(full)
    # An annotation made the controller try again, because the quota may have room by now. Then it was removed.
    assert [verb for verb, kind, _name in client.sent if kind == "StatefulSet"].count("patch") == 2
    assert not client.objects["StatefulSet", "kw"]["metadata"].get("annotations", {}).get(REMINDER)
    assert error.reason == "timeout" and full in error.msg


UNBOUND = "0/5 nodes are available: pod has unbound immediate PersistentVolumeClaims"


@pytest.mark.parametrize(
    ("phase", "place", "again"), [("Bound", None, True), ("Pending", None, False), ("Bound", "w2", False)]
)
def test_unscheduled_pod_is_recreated_if_its_claim_is_bound(
    clock: Clock, phase: str, place: str | None, again: bool
) -> None:
    """The cause is over, but the scheduler would only retry after five minutes."""
    ctx, client = context(clock)
    waiting = pod(2, ready=False, phase="Pending", unschedulable=UNBOUND)
    waiting["spec"].update(nodeName=place, volumes=[{"persistentVolumeClaim": {"claimName": "datadir-kw-2"}}])
    client.put({"kind": "Pod", **waiting})
    claim = {"name": "datadir-kw-2", "namespace": "db"}
    client.put({"kind": "PersistentVolumeClaim", "metadata": claim, "status": {"phase": phase}})

    def check_pod() -> Verdict:
        return (
            check_database_container_running(client.get("Pod", "kw-2", "db"), "kw-2")
            if ("Pod", "kw-2") in client.objects
            else DONE
        )

    if again:
        wait_until_done(ctx, check_pod, "create/StatefulSet/kw")
        assert 10 <= clock.now - 1000.0 <= 12
    else:
        with pytest.raises(TaskError, match="unbound immediate"):
            wait_until_done(ctx, check_pod, "create/StatefulSet/kw")
    assert (("delete", "Pod", "kw-2") in client.sent) == again
