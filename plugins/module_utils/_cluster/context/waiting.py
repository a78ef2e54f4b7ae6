# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Waits until something is done, reports the cause of a delay, and stops early if waiting cannot help."""

from __future__ import annotations

import time
import typing as t
from dataclasses import replace

from ..._common.errors import Reason, TaskError
from ..._common.log import suppress
from ..._common.times import format_rounded_duration
from ..._common.wording import user_option_name
from ..._engine.errors import NO_SPACE, NO_START_MODE, STORE_IN_USE, UNREACHABLE, find_crash_cause
from ..._engine.profiles import START_MODE_FILE
from ..._kube.errors import KubeError, suppress_http_status
from ..plan.volumes import growth, missing_directories
from ..spec.images import suggest_other_names
from ..spec.names import ordinal_in_name
from ..spec.ports import list_ports_between_nodes
from ..state.damaged_stores import shows_damaged_store
from ..state.lost_majority import describe_majority_loss_remedy, explain_lost_majority
from ..state.not_serving import describe_kube_node_problem, find_kube_node_and_problem
from ..state.pods import extract_cause_from_kubelet_message
from ..state.releases import explain_stuck_upgrade, is_upgrade_stuck
from ..state.verdict import Cause, Verdict
from ..state.way_back import describe_kube_node_remedy
from . import autoscaler, locality, pending_claims, pod_remedies, stalled_drain, stuck_pods
from .context import POLL_SECONDS, CallTimeOver, Context
from .countdown import REPORT_INTERVAL

# Seconds after which the wait for an unbound claim of a local volume ends. The volume controller may notice the volume
# only at its next resync (every 15 s by default).
BINDING_PATIENCE = 45.0
MAX_REMEMBERED_CAUSES = 50  # number of earlier causes that are remembered, to recognise alternating ones
SECONDS_BEFORE_REPORT = 10.0  # seconds before a wait reports its cause


def wait_until_done(
    ctx: Context,
    check: t.Callable[[], Verdict],
    step_id: str,
    *,
    poll_seconds: float = POLL_SECONDS,
    stall_limit: float | None = None,
) -> None:
    """Wait until `check` returns a verdict that is done.

    Raise TaskError with the pod's events and log if the failure is permanent, or if nothing has changed for
    `stall_limit` seconds (by default the option `wait_timeout`). Only a new cause of the delay counts as a change, so
    two alternating causes time out, too.

    The run's next call continues the wait with the same timers. A step may wait for several things in turn, so a wait
    that is done at its first check does not touch the timers of a later one.
    """
    saved = ctx.handover.waiting if ctx.handover.waiting.get("step") == step_id else {}
    unchanged_since, seen_causes = float(saved.get("since") or time.time()), list(saved.get("troubles") or ())
    is_reported, has_waited = bool(saved.get("said")), False
    shown_progress, progress_shown_at, kube_node_read_at = "", 0.0, time.time()
    try:
        while True:
            verdict = autoscaler.judge_unschedulable_pod(ctx, pending_claims.judge_pod_without_volume(ctx, check()))
            locality.tell_pods_their_zones(ctx)
            now = time.time()
            ctx.record_wait_cause("" if verdict.done else verdict.progress or verdict.why)
            if verdict.progress and verdict.progress != shown_progress:
                if shown_progress and now - progress_shown_at > REPORT_INTERVAL:
                    ctx.report_progress(f"{step_id}   {verdict.progress}")
                    progress_shown_at = now
                shown_progress = verdict.progress
            if verdict.done:
                if has_waited:
                    ctx.handover.waiting = {}
                    ctx.handover.timers.hopeless.clear()
                return
            has_waited = True
            if verdict.pod and now - kube_node_read_at > SECONDS_BEFORE_REPORT:
                kube_node_read_at = now
                _reread_kube_node_of_pod(ctx, verdict.pod)
            cause_key = " ".join((verdict.cause_id, *find_kube_node_and_problem(ctx.observed, verdict.pod)))
            if cause_key not in seen_causes:
                unchanged_since, is_reported = now, False
                seen_causes = [*seen_causes, cause_key][-MAX_REMEMBERED_CAUSES:]
            elif (
                not is_reported
                and now - unchanged_since > SECONDS_BEFORE_REPORT
                and not stuck_pods.make_controller_retry_pod_creation(ctx, verdict.pod)
            ):
                is_reported = True
                verdict = _add_creation_error_to_verdict(ctx, verdict)
                ctx.report_progress(f"{step_id}   {verdict.why}{_explain_kube_node_problem(ctx, verdict.pod)}")
                stalled_drain.renew_leases_if_stopping(ctx, verdict.pod)
            if is_reported and not verdict.never and verdict.pod:
                verdict = _add_mount_error_to_verdict(ctx, verdict)
            _raise_if_failure_is_permanent(ctx, verdict, step_id)
            if now - unchanged_since > max(stall_limit or ctx.spec.wait_timeout, verdict.may_last):
                raise _build_timeout_error(ctx, verdict, step_id, now - unchanged_since)
            ctx.wait_for_pod_change(min(poll_seconds, 1.0) if verdict.never else poll_seconds)
    except CallTimeOver:
        if has_waited:
            saved = {"step": step_id, "troubles": seen_causes, "since": unchanged_since, "said": is_reported}
            ctx.handover.waiting = saved
        raise


def _reread_kube_node_of_pod(ctx: Context, pod: str) -> None:
    """Read a pod's Kubernetes node again, because it may have failed since the run was planned."""
    if node_name := ctx.observed.kube_node_of(pod):
        with suppress_http_status(403):
            fresh_node = {node_name: ctx.client.get("Node", node_name)}
            ctx.observed = replace(ctx.observed, kube_nodes={**ctx.observed.kube_nodes, **fresh_node})


def _explain_kube_node_problem(ctx: Context, pod: str) -> str:
    """Return what is wrong with this pod's Kubernetes node, and what to do; "" if nothing is wrong."""
    problem = describe_kube_node_problem(ctx.observed, pod)
    return f"; {problem}. {describe_kube_node_remedy(ctx.observed, pod).rstrip('.')}" if problem else ""


def _build_timeout_error(ctx: Context, verdict: Verdict, step_id: str, seconds: float) -> TaskError:
    cause = _add_creation_error_to_verdict(ctx, verdict).why
    kube_node_problem = _explain_kube_node_problem(ctx, verdict.pod)
    hints = _explain_why_no_pod_serves(ctx) + _explain_unreachable_peers(ctx, verdict.pod)
    hints += _explain_split_gossip(ctx)
    return TaskError(
        f"{cause}, unchanged for {format_rounded_duration(seconds)}{kube_node_problem}",
        Reason.TIMEOUT,
        f"The run has stopped. Run it again to continue.{hints}",
        remedies=verdict.remedies or pod_remedies.list_remedies_after_timeout(ctx, verdict),
        step=step_id,
        node=verdict.pod,
        waited=round(seconds),
        evidence=_read_events_and_log(ctx, verdict),
    )


def _explain_why_no_pod_serves(ctx: Context) -> str:
    """Return advice for an initialised cluster in which no pod is ready; "" for any other cluster."""
    observed = ctx.observed
    if not observed.initialized or observed.nodes is not None or observed.ready_pods:
        return ""
    if observed.snapshot and observed.journal.switching:  # the run has stopped them
        return ""
    if lost_majority := explain_lost_majority(observed):
        return f" {lost_majority}"
    return (
        f" No pod serves. The cluster was initialised before ({observed.cluster_id or 'the journal says so'}), so it "
        "is never initialised again: bring back the volumes of more than half of its nodes."
    )


def _explain_split_gossip(ctx: Context) -> str:
    """Return what to do if the database takes the nodes of ready pods for dead; else ""."""
    nodes = {pod: ctx.observed.database_node_of(pod) for pod in ctx.observed.ready_pods}
    unheard = [pod for pod, node in nodes.items() if node and not node.is_live and not node.is_decommissioning]
    if not unheard:
        return ""
    return (
        f" The database takes {', '.join(unheard)} for dead, although Kubernetes reports them ready. If they do run, the "
        "nodes have split into groups that exchange no gossip. Then delete one ready pod first (docs/en/known-issues.md)."
    )


def _explain_unreachable_peers(ctx: Context, pod: str) -> str:
    """Return what to do if the pod's log says that its database reaches no other node; else ""."""
    log = ""
    if pod in ctx.observed.pods:
        with suppress(KubeError):
            log = ctx.client.logs(
                ctx.spec.namespace, pod, ctx.get_database_container_name(pod), tail=2000, previous=False
            )
    if UNREACHABLE not in log:
        return ""
    ports = " and ".join(map(str, list_ports_between_nodes(ctx.spec.values, ctx.profile)))
    return (
        f" The database in {pod} reaches no other node. If a NetworkPolicy restricts outgoing connections (egress), "
        f"allow the pods to reach DNS, and each other on ports {ports}."
    )


def _add_creation_error_to_verdict(ctx: Context, verdict: Verdict) -> Verdict:
    """Return the verdict with the API server's error as its cause, if the API server refused to create the pod."""
    cause = stuck_pods.read_pod_creation_error(ctx, verdict.pod)
    return replace(verdict, why=f"pod {verdict.pod} cannot be created: {cause}") if cause else verdict


def _add_mount_error_to_verdict(ctx: Context, verdict: Verdict) -> Verdict:
    """Turn the verdict into a permanent failure if the pod's events say that a directory to mount does not exist."""
    pod = ctx.observed.pods.get(verdict.pod) or ctx.client.get("Pod", verdict.pod, ctx.spec.namespace)
    if pod and pod["metadata"].get("deletionTimestamp"):
        return verdict  # its events tell of a mount that has succeeded since, or no longer matters
    # "not a directory": a helper pod mounts a directory, but a file has its name.
    permanent_errors = ("does not exist", "no such file", "not a directory")
    failures = stuck_pods.read_event_messages(ctx, verdict.pod, "FailedMount", pod)
    missing = [text for text in failures if any(words in text for words in permanent_errors)]
    if not missing:
        return verdict
    cause = f"pod {verdict.pod} cannot mount its volume: {missing[-1]}"
    return replace(verdict, why=cause, never=Reason.VOLUME_MOUNT, patience=2.0)


def _raise_if_failure_is_permanent(ctx: Context, verdict: Verdict, step_id: str) -> None:
    """Raise TaskError if the verdict is a permanent failure that has lasted long enough, and a new pod has not helped.

    Do not raise if the database crashes because an earlier process still uses its store.
    """
    if not verdict.never or stuck_pods.recreate_pod_overlooked_by_scheduler(ctx, verdict):
        ctx.handover.timers.hopeless.clear()
        return
    lasted = ctx.handover.timers.hopeless.count_seconds_true(f"{step_id}/{verdict.never}/{verdict.pod}")
    may_bind_late = ctx.spec.storage == "local" and Cause.UNBOUND_CLAIM in verdict.cause
    if lasted < max(verdict.patience, BINDING_PATIENCE if may_bind_late else 0.0):
        return
    if stuck_pods.recreate_pod_that_failed_before_run(ctx, verdict):
        ctx.handover.timers.hopeless.clear()
        return
    evidence = _read_events_and_log(ctx, verdict)
    if verdict.never == Reason.CONTAINER_CRASH and any(map(STORE_IN_USE.search, evidence["log"])):
        return
    raise _build_permanent_failure_error(ctx, verdict, step_id, lasted, evidence)


def _build_permanent_failure_error(
    ctx: Context, verdict: Verdict, step_id: str, lasted: float, evidence: dict[str, list[str]]
) -> TaskError:
    """Return the error for a permanent failure of a pod, with a remedy. `lasted` is its duration in seconds."""
    is_unschedulable = verdict.never == Reason.UNSCHEDULABLE
    node_problem = describe_kube_node_problem(ctx.refresh_objects(), verdict.pod) if is_unschedulable else ""
    crash_cause = find_crash_cause("\n".join(evidence["log"]))[0]
    if NO_SPACE.search(crash_cause) and verdict.pod in ctx.observed.expected_pods():
        remedy = f"The pod cannot start, because {growth.explain_full_volume(ctx.spec, ctx.observed)}."
    elif "permission denied" in crash_cause.lower() and not ctx.spec.container_security_context:
        remedy = (
            "If only root can write into volumes of this storage class, or run the image's program, set "
            f"{user_option_name('run_as')} to image and run again."
        )
    elif NO_START_MODE in crash_cause and not (ctx.spec.single_node or ctx.spec.single_replica):
        remedy = _advise_on_start_mode(ctx, verdict.pod)
    elif verdict.never == Reason.CONTAINER_CRASH and is_upgrade_stuck(ctx.refresh_database_nodes()):
        remedy = f"{explain_stuck_upgrade(ctx.observed)}."
    elif verdict.never == Reason.CONTAINER_CRASH and shows_damaged_store(ctx.observed, "\n".join(evidence["log"])):
        remedy = "Its store is probably damaged. Playbook status shows what to do once it has crashed three times."
    elif verdict.never == Reason.IMAGE_PULL:
        verdict = _add_pull_error_to_verdict(verdict, evidence["events"])
        remedy = _advise_on_image(ctx, verdict.reported)
    elif verdict.never == Reason.VOLUME_MOUNT:
        remedy = missing_directories.describe_missing_directory_remedy(ctx.spec, ctx.observed, verdict.pod)
    elif Cause.FEW_RESOURCES in verdict.cause:
        remedy = _advise_less_cpu_or_memory(ctx) or _describe_remedy_for_reason(verdict.never)
    elif node_problem:
        remedy = describe_kube_node_remedy(ctx.observed, verdict.pod)
    else:
        remedy = _describe_remedy_for_reason(verdict.never)
    remedies = verdict.remedies or pod_remedies.list_remedies_for_stuck_pod(ctx, verdict, remedy, evidence["log"])
    if verdict.never != Reason.IMAGE_PULL:
        remedy += _format_new_events(verdict, evidence["events"])
    remedy += f" Last log: {crash_cause.rstrip('.')}." if evidence["log"] else ""
    what_is_stuck = "; its Kubernetes node ".join(filter(None, (verdict.why, node_problem)))
    facts: dict[str, t.Any] = {"step": step_id, "node": verdict.pod, "waited": round(lasted), "evidence": evidence}
    if verdict.never == Reason.STORE_RETIRED:  # as where the plan refuses such a store
        facts["resumable"] = False
    return TaskError(f"{what_is_stuck} (for {lasted:.0f} s)", verdict.never, remedy, remedies=remedies, **facts)


def _format_new_events(verdict: Verdict, events: t.Sequence[str]) -> str:
    """Return a sentence with the last events, without those that repeat the verdict or each other."""
    new_events = [event for event in dict.fromkeys(events[-3:]) if event.partition(": ")[2] not in verdict.why]
    return f" Last events: {'; '.join(new_events)}." if new_events else ""


def _add_pull_error_to_verdict(verdict: Verdict, events: t.Sequence[str]) -> Verdict:
    """Add the registry's answer from the events if the pod's status has only the back-off."""
    failures = [event.removeprefix("Failed: ") for event in events if event.startswith("Failed: Failed to pull")]
    if not failures or Cause.PULL_BACK_OFF not in verdict.cause:
        return verdict
    answer = extract_cause_from_kubelet_message(failures[-1])
    return replace(verdict, why=f"{verdict.why}: {answer}", reported=answer)


def _advise_on_start_mode(ctx: Context, pod: str) -> str:
    volume = ctx.observed.volume(ordinal_in_name(pod) or 0) if ctx.spec.storage == "local" else None
    if volume is None:
        place = (
            f"{START_MODE_FILE} on the pod's volume, or replace the node (playbook replace_node, kaiwudb_node={pod})"
        )
    else:
        place = f"{volume['spec']['local']['path']}/{START_MODE_FILE} on {ctx.observed.kube_node_of(pod)}"
    return f"This is a bug of KWDB. Write the word start, without a newline, into the file {place}. Then run again."


def _advise_on_image(ctx: Context, error: str) -> str:
    option = user_option_name("image")
    remedy = f"Correct {option}, the registry or {user_option_name('image_pull_secrets')}, and run again."
    undo = f" To undo the change, set {option} back to the old value." if ctx.observed.initialized else ""
    other_names = suggest_other_names(ctx.spec.image or "", error)
    return f"{remedy}{undo} {other_names}" if other_names else f"{remedy}{undo}"


def _describe_remedy_for_reason(reason_code: str) -> str:
    clear_volume = f"set {user_option_name('volumes')} to archive or wipe"
    return {
        "unschedulable": "Provide a Kubernetes node for the pod (volume, taints, resources), or correct "
        f"{user_option_name('node_selector')}. If there are too few, lower {user_option_name('replicas')}, or set "
        f"{user_option_name('anti_affinity')} to preferred. Then run again.",
        "container_crash": "Correct the error that the last log line shows, and run again.",
        "container_config": f"Correct the pod's configuration (env, {user_option_name('pod_overrides')}, secrets) and "
        "run again.",
        "majority_lost": describe_majority_loss_remedy(),
        "not_issued": "Correct the cause, or choose another issuer, and run again. The certificates are then requested "
        "again.",
        "pod_drained": "Do that, and run again.",
        "resize_failed": "The pod keeps running with the old size. Correct the cause (a quota, or the largest volume "
        "of the storage driver) and run again.",
        "snapshot": "Look at the events of the VolumeSnapshot, and at the log of the storage driver.",
        "store_returned": f"Nothing in it was touched. Move the directory away, or {clear_volume}, and run again.",
        "store_retired": "Scale in to the old number of nodes, or keep the node (playbook decommission, "
        "kaiwudb_node_state=active).",
        "volume_not_empty": "Nothing in it was touched. Move the data away, choose another "
        f"{user_option_name('local_path')}, or {clear_volume}.",
    }.get(reason_code, "Correct the cause and run again.")


def _advise_less_cpu_or_memory(ctx: Context) -> str:
    """Return the advice to request less CPU or memory; "" if the options request none."""
    names = [name for name in ("resources", "memory", "cpu") if ctx.spec.values.get(name)]
    if not names:
        return ""
    requested = " and ".join(f"{user_option_name(name)}={ctx.spec.values[name]}" for name in names)
    return (
        f"Request less than {requested}. If the value came from an earlier command line, remove it with "
        f"{user_option_name('forget')}={','.join(names)}."
    )


def _read_events_and_log(ctx: Context, verdict: Verdict) -> dict[str, list[str]]:
    """Return the pod's last events and the end of its log, as far as they may be read."""
    if not verdict.pod or verdict.never == Reason.POD_DRAINED:
        return {"events": [], "log": []}
    events, log = list[str](), list[str]()
    # The reason why a pod cannot be created is in the events of its StatefulSet.
    is_missing = stuck_pods.is_pod_missing(ctx, verdict.pod)
    try:
        if verdict.never != Reason.VOLUME_NOT_EMPTY:
            pod_events = ctx.client.events(ctx.spec.namespace, ctx.names.name if is_missing else verdict.pod)
            events = [f"{event.get('reason')}: {event.get('message')}" for event in pod_events]
        if not is_missing:
            # The reason may be followed by a stack trace of a thousand lines.
            log = find_crash_cause(stuck_pods.read_container_log_tail(ctx, verdict.pod, verdict.container))[1]
    except KubeError as error:
        events.append(f"could not be read: {error}")
    return {"events": events[-8:], "log": log}
