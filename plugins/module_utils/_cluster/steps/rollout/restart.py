# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""The rolling restart: pods get a new image or new options, from the highest ordinal down.

They restart one by one, or with the option `restart_together` several pods of a zone at a time
(`plan/restart_batches.py`).

Before an upgrade begins, the new image has run on every Kubernetes node that needs it. The database keeps its cluster
version until somebody finalises the upgrade, so the upgrade can be undone until then.
"""

from __future__ import annotations

import time
import typing as t
from dataclasses import replace

from ...._common.errors import Reason, TaskError
from ...._common.wording import user_option_name
from ...._engine import profiles
from ...._kube.errors import suppress_http_status
from ...context.context import Context
from ...context.countdown import Countdown
from ...context.waiting import wait_until_done
from ...plan.restart_batches import choose_pods_to_restart_together
from ...plan.step import RestartStep
from ...plan.step_kinds import Kind
from ...state import pods, releases, revisions, verdict
from ...state.damaged_stores import shows_damaged_store
from ...state.pods import find_database_container, is_pod_ready, is_within_grace_period
from .. import health
from ..part import Part
from ..wait_for_replicas import check_missing_replicas
from . import statefulset
from .restart_gates import gates_before_restart

# Seconds to wait for a pod that was down before the run. It must not delay the others for long.
DOWN_POD_PATIENCE = 30.0
# Reasons that point to the pod's Kubernetes node or volume, not to the new image or options.
NODE_OR_VOLUME_REASONS = ("timeout", "unschedulable", "volume_mount")


def restart_pods(ctx: Context, step: RestartStep) -> None:
    """Restart one pod, or the pods of a batch.

    1. Write the new template, unless this was done for an earlier pod.
    2. Lower the partition to this pod's ordinal. The StatefulSet controller then replaces the pod. The pods of a batch are
       deleted instead, because the controller would replace them one after the other. They can drain at the same
       time, because the database gives no lease to a draining node (KWDB 3.2.1, kvserver/allocator.go, TransferLeaseTarget).
    3. Wait until each pod is ready, live in the database, and runs the new build.
    4. Wait until every range has all its replicas, and has had them for `soak` seconds.

    If the pod was down before the run, wait only for a short time and then continue with the others.
    """
    if statefulset.needs_new_template(ctx, step):
        statefulset.write_template_without_restart(ctx, step)
    batch = _choose_restartable_pods(ctx, step)
    step = replace(step, pod=batch[0])
    down = _record_pods_down_before_restart(ctx, step.pod)
    outdated = [pod for pod in batch if not statefulset.is_pod_up_to_date(ctx, pod)]
    if outdated:
        ctx.reset_range_health_timers()
    if step.batch or statefulset.has_on_delete_strategy(ctx):
        # A partition would also replace the pods with higher ordinals.
        if outdated:
            statefulset.set_on_delete_strategy(ctx)
            _delete_old_pods(ctx, step, outdated)
    elif outdated or revisions.rolling_update_partition(ctx.observed.statefulset_or_raise) > step.ordinal:
        statefulset.set_rolling_update_partition(ctx, step.ordinal)
        if down and outdated:
            _delete_old_pods(ctx, step, outdated)
    limit = _timeout_for_down_pod(ctx, step.pod) if step.pod in down else None
    others_wait = any(pod not in batch and not statefulset.is_pod_up_to_date(ctx, pod) for pod in down)
    try:
        wait_until_done(ctx, lambda: _check_batch_and_delete_outdated_pods(ctx, batch), step.id, stall_limit=limit)
    except TaskError as error:
        is_its_own_fault = error.reason in NODE_OR_VOLUME_REASONS or (others_wait and _has_damaged_store(ctx, error))
        if step.pod not in down or not is_its_own_fault:
            raise
        pod = next((pod for pod in batch if not ctx.observed.is_serving(pod)), step.pod)
        ctx.report_progress(f"{pod} was down before and is still down ({error.why}); the run continues with the others")
        statefulset.restore_rolling_strategy(ctx)
        return
    statefulset.restore_rolling_strategy(ctx)
    if step.pod in down and others_wait:
        return  # the ranges cannot be whole before the other pods that are down have got the new template, too
    began = time.monotonic()
    _wait_for_pods_and_ranges(ctx, step, [pod for pod in down if pod not in batch])
    node, seconds = ctx.observed.database_node_of(step.pod), time.monotonic() - began
    node_id, build = (node.id, node.build) if node else ("?", ctx.spec.image)
    restarted = f"{step.pod} (node {node_id}) runs" if len(batch) == 1 else f"{', '.join(batch)} run"
    ctx.report_progress(f"{restarted} {build}   every range has all its replicas after {seconds:.0f} s")


def _has_damaged_store(ctx: Context, error: TaskError) -> bool:
    log = error.facts.get("evidence", {}).get("log", ())
    return error.reason == Reason.CONTAINER_CRASH and shows_damaged_store(ctx.observed, "\n".join(log))


def _choose_restartable_pods(ctx: Context, step: RestartStep) -> list[str]:
    """Return the pods of the step that can restart together now without making a range unavailable; at least one.

    Replicas may have moved since the plan was made. The run plans the others again.
    """
    if len(step.batch) <= 1:
        return [step.pod]
    if all(statefulset.is_pod_up_to_date(ctx, pod) or ctx.observed.is_certainly_down(pod) for pod in step.batch):
        return list(step.batch)
    engine_health = ctx.read_health()
    if engine_health is None:
        return [step.pod]
    chosen = choose_pods_to_restart_together(ctx.spec, ctx.observed, engine_health, step.batch) or [step.pod]
    if later_pods := ", ".join(pod for pod in step.batch if pod not in chosen):
        ctx.report_progress(f"{later_pods} will restart later, because replicas have moved since the plan was made")
    return chosen


def _check_batch_and_delete_outdated_pods(ctx: Context, batch: t.Sequence[str]) -> verdict.Verdict:
    """Check whether each of these pods serves with the new template. Delete pods that differ from it."""
    verdicts = (_check_pod_and_delete_if_outdated(ctx, pod) for pod in batch)
    return next((item for item in verdicts if not item.done), verdict.DONE)


def _wait_for_pods_and_ranges(ctx: Context, step: RestartStep, ignored_pods: t.Sequence[str]) -> None:
    """Wait until all pods serve, and every range has had all its replicas for `soak` seconds.

    Pods in `ignored_pods` need not serve.
    """
    countdown = Countdown("under-replicated ranges", ctx.call.run_id)

    def check_healthy_for_soak_time() -> verdict.Verdict:
        serving = health.check_pods_serve(ctx, ignored=ignored_pods)
        if not serving.done:
            ctx.reset_range_health_timers()
            return serving
        engine_health = ctx.read_health()
        if engine_health is None or ctx.observed.nodes is None:
            return verdict.Verdict.not_yet("SQL does not answer yet")
        if not engine_health.assess_replication(ctx.observed).is_complete:
            return check_missing_replicas(engine_health, ctx.observed, countdown)
        healthy_seconds = engine_health.whole_for
        if healthy_seconds >= ctx.spec.soak:
            return verdict.DONE
        # A new `kind` restarts the timeout of `wait_until_done`. Without it, a long soak that is interrupted by short
        # problems would time out.
        kind = f"whole since {time.time() - healthy_seconds:.0f}" if healthy_seconds >= ctx.spec.wait_timeout else ""
        cause = f"healthy; waiting for {ctx.spec.soak} s before the next pod ({user_option_name('soak')})"
        return verdict.Verdict.not_yet(cause, kind=kind)

    limit = ctx.spec.soak + ctx.spec.wait_timeout
    wait_until_done(ctx, check_healthy_for_soak_time, step.id, poll_seconds=1.0, stall_limit=limit)


def _timeout_for_down_pod(ctx: Context, pod: str) -> float:
    """Return how many seconds to wait for a pod that was down before the run.

    A process that hangs gets its whole grace period in addition, because it only ends after that.
    """
    live_pod = ctx.observed.pods.get(pod)
    may_hang = (
        live_pod is not None
        and not statefulset.is_pod_up_to_date(ctx, pod)
        and (pods.check_database_container_running(live_pod, pod).done or is_within_grace_period(live_pod, time.time()))
    )
    return DOWN_POD_PATIENCE + (ctx.spec.termination_grace_period if may_hang else 0)


def _record_pods_down_before_restart(ctx: Context, restarting_pod: str) -> list[str]:
    """Find the pods that were down before this operation restarted them. Note them in the journal, and return them.

    `restarting_pod` is the pod to restart now. Once it runs on the new template, pods on that template are no longer
    added to the list: the restart itself may have stopped them.
    """
    journal = ctx.observed.journal
    noted = journal.operation.down
    has_restarted = statefulset.is_pod_up_to_date(ctx, restarting_pod)

    def was_down_before(pod: str) -> bool:
        live_pod = ctx.observed.pods.get(pod)
        if live_pod is None:
            return pod in noted
        is_down, is_new = ctx.observed.is_certainly_down(pod), statefulset.is_pod_up_to_date(ctx, pod)
        if pod in noted and not is_pod_ready(live_pod) and (is_new or is_down):
            return True
        return is_down and not (has_restarted and is_new) and not is_within_grace_period(live_pod, time.time())

    down = list(filter(was_down_before, ctx.observed.expected_pods()))
    if set(down) != set(noted):
        ctx.write_journal(replace(journal, operation=replace(journal.operation, down=tuple(sorted(down)))))
    return down


def return_pod_to_old_template(ctx: Context, step: RestartStep) -> None:
    """Recreate a pod that is down after a failed rollout from the previous template, and wait until it serves.

    The StatefulSet controller creates pods below the partition from the earlier revision (status.currentRevision). So
    the template and the partition are corrected first, and then the pod is deleted.
    """
    if statefulset.needs_new_template(ctx, step):
        statefulset.write_template_without_restart(ctx, step)
    elif revisions.rolling_update_partition(ctx.observed.statefulset_or_raise) <= step.ordinal:
        statefulset.set_rolling_update_partition(ctx, ctx.observed.replicas)
        statefulset.wait_until_template_processed(ctx, step.id)
    earlier_revision = ctx.observed.statefulset_or_raise["status"].get("currentRevision")

    def check_pod_runs_old_template() -> verdict.Verdict:
        live_pod = ctx.refresh_pods().get(step.pod)
        if live_pod is not None and statefulset.revision_of(live_pod) != earlier_revision:
            statefulset.delete_pod(ctx, live_pod)
            return verdict.Verdict.not_yet(f"pod {step.pod} is ending", pod=step.pod)
        readiness = pods.check_pod_ready(live_pod, step.pod)
        return health.check_nodes_live(ctx, [step.pod]) if readiness.done else readiness

    wait_until_done(ctx, check_pod_runs_old_template, step.id)
    ctx.report_progress(f"{step.pod} runs {find_database_container(ctx.observed.pods[step.pod])['image']} again")


def _delete_old_pods(ctx: Context, step: RestartStep, outdated: t.Sequence[str]) -> None:
    """Delete these old pods, after the controller has seen the new template.

    The controller alone is not enough: while a pod is down, it may wait for that pod and replace no other one. All
    Kubernetes releases do so if the pod that is down has a higher ordinal, 1.37 and 1.35.0 to 1.35.3 for any pod.
    """
    statefulset.wait_until_template_processed(ctx, step.id)
    for pod in outdated:
        live_pod = ctx.observed.pods.get(pod)
        if live_pod is not None and not statefulset.is_pod_up_to_date(ctx, pod):
            with suppress_http_status(409):  # the controller has deleted it already
                statefulset.delete_pod(ctx, live_pod)


def _check_pod_and_delete_if_outdated(ctx: Context, pod: str) -> verdict.Verdict:
    """Check whether the pod is ready with the new template, live in the database, and runs the build of the image.

    A pod that differs from the template is deleted, so that the controller replaces it.
    """
    newest = ctx.observed.statefulset_or_raise["status"].get("updateRevision")
    live_pod = ctx.refresh_pods().get(pod)
    readiness = pods.check_pod_ready(live_pod, pod, newest)
    if live_pod is not None and not statefulset.is_pod_up_to_date(ctx, pod):
        uid, is_edited = live_pod["metadata"]["uid"], statefulset.revision_of(live_pod) == newest
        # If its replacement differs in the same way, something in this Kubernetes cluster changes every new pod, and
        # deleting it again is useless.
        is_second_time = is_edited and ctx.handover.replaced.setdefault(f"{pod}/{newest}", uid) != uid
        if not is_second_time and (is_edited or readiness.never not in ("", Reason.UNSCHEDULABLE)):
            # Delete the old pod here, whatever is wrong with it. The controller would wait for a broken pod for ever,
            # and does not notice that somebody edited a pod.
            statefulset.delete_pod(ctx, live_pod)
            return verdict.Verdict.not_yet(f"pod {pod} differs from the template and is replaced", pod=pod)
    serving = health.check_nodes_live(ctx, [pod]) if readiness.done else readiness
    if not serving.done and releases.is_upgrade_stuck(ctx.observed):  # it cannot serve while the old pods crash
        crashing = releases.list_pods_crashing_beside_new_release(ctx.observed)
        verdicts = (pods.check_pod_ready(ctx.observed.pods[name], name) for name in crashing)
        return next((item for item in verdicts if not item.done), serving)
    if not serving.done:
        return serving
    if ctx.observed.journal.operation.origin.get("image") == ctx.spec.image:
        return verdict.DONE  # the cluster has run with this image before, whatever its tag says
    node, image_version = ctx.observed.database_node_of(pod), profiles.parse_image_version(ctx.spec.image)
    node_version = profiles.parse_version(node.build) if node else None
    if node and image_version and node_version and not profiles.is_same_release(image_version, node_version):
        cause = f"{pod} reports build {node.build}, but the image is {ctx.spec.image}"
        return verdict.Verdict.stuck(cause, reason=Reason.BUILD, patience=ctx.profile.liveness_seconds, pod=pod)
    return verdict.DONE


PARTS = {
    Kind.UPGRADE: [Part(restart_pods, gates=gates_before_restart)],
    Kind.RECONFIGURE: [Part(restart_pods, gates=gates_before_restart)],
    Kind.REVERT: [Part(return_pod_to_old_template, gates=gates_before_restart)],
}
