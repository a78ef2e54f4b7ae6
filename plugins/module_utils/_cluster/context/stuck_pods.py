# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Recreates pods that Kubernetes itself would retry only after minutes."""

from __future__ import annotations

from ..._common.errors import Reason
from ..._common.log import log_ignored_error
from ..._common.times import format_utc
from ..._common.types import Object
from ..._kube.errors import KubeError
from ..spec.names import REMINDER
from ..state.pods import claim_names_of
from ..state.verdict import Cause, Verdict
from ..state.volumes import is_bound
from .context import Context
from .deletion import delete_object

SCHEDULER_PATIENCE = 10.0  # seconds a pod may wait after its claims were bound; the scheduler usually needs one or two


def recreate_pod_that_failed_before_run(ctx: Context, verdict: Verdict) -> bool:
    """Delete a pod that cannot start, so that it is created again. Return whether this was done.

    This happens once for each pod, and only if the pod is older than the run: the user has probably corrected the cause
    since, but the kubelet retries only after up to five minutes. The pods of a paused cluster stay as they are.
    """
    if (
        verdict.never not in (Reason.CONTAINER_CRASH, Reason.IMAGE_PULL)
        or verdict.pod not in ctx.observed.expected_pods()
        or ctx.observed.paused_by
    ):
        return False
    pod = ctx.client.get("Pod", verdict.pod, ctx.spec.namespace)
    if pod is None or pod["metadata"].get("creationTimestamp", "later") >= format_utc(ctx.handover.began):
        return False
    uid = pod["metadata"]["uid"]
    # A pod with another uid is already the new one. It seems older than the run if this machine's clock is ahead.
    if ctx.handover.replaced.setdefault(f"{verdict.pod}/retry", uid) != uid or not _delete_pod_if_allowed(ctx, pod):
        return False
    reason = verdict.never
    ctx.report_progress(f"pod {verdict.pod} cannot start ({reason}); recreating it, in case the cause has been fixed")
    return True


def recreate_pod_overlooked_by_scheduler(ctx: Context, verdict: Verdict) -> bool:
    """Recreate a pod that the scheduler has overlooked. Return whether the pod waits only for the scheduler.

    The scheduler may miss that a claim was bound, and then retries only after five minutes (seen on Kubernetes 1.34).
    The pod has never run on a Kubernetes node, so nothing is lost.
    """
    if verdict.never != Reason.UNSCHEDULABLE or Cause.CLAIM not in verdict.cause:
        return False
    pod = ctx.client.get("Pod", verdict.pod, ctx.spec.namespace)
    if pod is None or pod["spec"].get("nodeName"):
        return False
    claims = [ctx.client.get("PersistentVolumeClaim", name, ctx.spec.namespace) or {} for name in claim_names_of(pod)]
    are_bound = all(map(is_bound, claims))
    if ctx.handover.timers.unscheduled.count_seconds_true(verdict.pod, are_bound) >= SCHEDULER_PATIENCE:
        ctx.handover.timers.unscheduled.clear()
        _delete_pod_if_allowed(ctx, pod)  # without the right to delete pods, the run waits for the scheduler
    return are_bound


def is_pod_missing(ctx: Context, pod: str) -> bool:
    """Return whether this pod belongs to the StatefulSet but does not exist."""
    return pod in ctx.observed.expected_pods() and pod not in ctx.observed.pods


def read_pod_creation_error(ctx: Context, pod: str) -> str:
    """Read from the StatefulSet's events why the API server refused to create a missing pod. Return "" if it did not."""
    if not is_pod_missing(ctx, pod):
        return ""
    failures = read_event_messages(ctx, ctx.names.name, "FailedCreate", ctx.observed.statefulset)
    reasons = [text.partition("error: ")[2] for text in failures if f"create Pod {pod} " in text]
    return reasons[-1] if reasons else ""


def read_events(ctx: Context, name: str, current_object: Object | None) -> list[Object]:
    """Return an object's events. They outlive it, so those of an earlier object with the same name are left out."""
    uids = (None, (current_object or {}).get("metadata", {}).get("uid"))
    events = ctx.client.events(ctx.spec.namespace, name)
    return [event for event in events if (event.get("involvedObject") or {}).get("uid") in uids]


def read_event_messages(ctx: Context, name: str, reason: str, current_object: Object | None) -> list[str]:
    """Return the messages of an object's events that have this reason."""
    events = read_events(ctx, name, current_object)
    return [str(event.get("message", "")) for event in events if event.get("reason") == reason]


def read_container_log_tail(ctx: Context, pod: str, container_name: str = "") -> str:
    """Return the last log lines from before a container's last restart, or its current ones if there are none.

    Without `container_name`, read those of the database container.
    """
    name = container_name or ctx.get_database_container_name(pod)
    logs = (ctx.client.logs(ctx.names.namespace, pod, name, tail=2000, previous=before) for before in (True, False))
    # The kubelet answers with this text for a container that it has just cleaned up.
    return next((log for log in logs if log.strip() and not log.startswith("unable to retrieve container logs")), "")


def make_controller_retry_pod_creation(ctx: Context, pod: str) -> bool:
    """Make the StatefulSet controller retry, once, to create a missing pod. Return whether this was done.

    By itself it retries after growing delays of up to 16 minutes, although the quota that prevented the pod may have
    room by now. Every change of the StatefulSet triggers the controller, so an annotation is added and removed.
    """
    if not read_pod_creation_error(ctx, pod) or f"{pod}/made" in ctx.handover.replaced:
        return False
    ctx.handover.replaced[f"{pod}/made"] = ctx.call.run_id
    try:
        for value in (ctx.call.run_id, None):
            reminder = {"metadata": {"annotations": {REMINDER: value}}}
            ctx.client.patch("StatefulSet", ctx.names.name, ctx.names.namespace, reminder)
    except KubeError as error:
        if error.status not in (403, 404, 409):
            raise
        log_ignored_error()
        return False
    return True


def _delete_pod_if_allowed(ctx: Context, pod: Object) -> bool:
    """Delete this pod, so that the StatefulSet controller creates it again. Return False if this account may not do so."""
    try:
        delete_object(ctx, pod)
    except KubeError as error:
        if error.status not in (403, 409):
            raise
        log_ignored_error()
        return error.status == 409
    return True
