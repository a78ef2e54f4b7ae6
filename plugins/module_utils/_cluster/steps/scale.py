# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Adds pods to a cluster, and removes pods whose database nodes have left."""

from __future__ import annotations

import time

from ..._common.errors import Reason, Refusal, TaskError
from ..._common.log import suppress
from ..._common.remedy import RUN_AGAIN, Remedy
from ..._common.wording import user_option_name
from ..._engine.errors import EngineError
from ..context.context import Context
from ..context.replica_check import check_replicas_once
from ..context.waiting import wait_until_done
from ..gates import replicas as replicas_gate
from ..gates.gate import Gate
from ..plan.step import ScaleOutStep, Step
from ..plan.step_kinds import Kind
from ..state import pods
from ..state.look import read_store_capacities
from ..state.not_serving import describe_decommissioned_store
from ..state.transfers import describe_rebalancing
from ..state.verdict import DONE, Verdict
from . import decommission, health, moves
from .decommission import gates_before_pod_deletion
from .part import Part
from .rollout import statefulset
from .rollout.release_gates import check_releases_before_step
from .volumes import identity, old_stores


def await_pods_that_are_down(ctx: Context, step: Step) -> None:
    """Wait for pods that are down, if there are time series. One may return and send wrong values to the new node."""
    if not ctx.observed.unready_pods or replicas_gate.NAME in ctx.spec.waive:
        return
    if not (moves.needs_check_before(ctx, step) and check_replicas_once(ctx)):
        return
    try:
        health.wait_until_pods_serve(ctx, step)
    except TaskError as error:
        error.add_remedy(
            f"{step.pod} was not added, because the replicas of a pod that is down cannot be checked. To add it "
            f"anyway, set {user_option_name('waive')}={replicas_gate.NAME}."
        )
        raise


def add_pod(ctx: Context, step: ScaleOutStep) -> None:
    """Scale the StatefulSet out if necessary, and wait until the new pod is ready and its database node is live."""
    if ctx.observed.replicas <= step.ordinal:
        set_replicas(ctx, step.replicas or step.ordinal + 1)
    pod = ctx.names.pod_name(step.ordinal)
    wait_until_done(ctx, lambda: check_pod_joined(ctx, pod), step.id)
    identity.record_identities_and_report_join(ctx, pod)
    if step.ordinal + 1 == ctx.observed.replicas and ctx.spec.is_replicated:
        with suppress(EngineError):
            if rebalancing := describe_rebalancing(read_store_capacities(ctx.engine), ctx.observed.replicas):
                ctx.report_progress(rebalancing)


def check_pod_joined(ctx: Context, pod: str) -> Verdict:
    """Check whether every pod serves, and whether this pod has not started with a decommissioned node's store."""
    serving = health.check_pods_serve(ctx)
    node = ctx.observed.database_node_of(pod)
    if serving.done and node is not None and node.is_decommissioning:
        return Verdict.stuck(
            describe_decommissioned_store(pod, node.id), reason=Reason.STORE_RETIRED, patience=10.0, pod=pod
        )
    return serving


def set_replicas(ctx: Context, replicas: int) -> None:
    """Set the StatefulSet's number of replicas. Raise KubeError if somebody has changed it since it was last read."""
    change = [
        {"op": "test", "path": "/metadata/uid", "value": ctx.observed.statefulset_or_raise["metadata"]["uid"]},
        {"op": "test", "path": "/spec/replicas", "value": ctx.observed.replicas},
        {"op": "replace", "path": "/spec/replicas", "value": replicas},
    ]
    retention = ctx.observed.statefulset_or_raise["spec"].get("persistentVolumeClaimRetentionPolicy") or {}
    if replicas < ctx.observed.replicas and retention.get("whenScaled") == "Delete":
        # Otherwise Kubernetes would delete the claim, whatever option `volumes` says.
        change.append(
            {"op": "replace", "path": "/spec/persistentVolumeClaimRetentionPolicy/whenScaled", "value": "Retain"}
        )
    statefulset.patch_statefulset(ctx, change, type="json")
    ctx.refresh_observed_state()


def gates_before_scale_in(ctx: Context, step: Step) -> list[Gate]:
    """Return the gates that must hold before the node leaves. They also consider the nodes that leave after it."""
    leaving_pods = set(ctx.observed.expected_pods()[ctx.spec.replicas :])
    others = filter(None, map(ctx.observed.database_node_of, leaving_pods - {step.pod}))
    return decommission.gates_for_leaving_pod(ctx, step, {node.id for node in others})


def decommission_last_node(ctx: Context, step: Step) -> None:
    """Decommission the node of the highest ordinal, so that its replicas move to other nodes."""
    _refuse_if_pods_were_added(ctx, step)
    decommission.decommission_node_of_pod(ctx, step)


def remove_last_pod(ctx: Context, step: Step) -> None:
    """Delete the pod with the highest ordinal, and keep, archive or erase its volume as option `volumes` says."""
    pod, ordinal = step.pod, step.ordinal
    ctx.refresh_objects()
    if ctx.observed.replicas > ordinal:  # otherwise the pod has been removed already
        _refuse_if_pods_were_added(ctx, step)
        decommission.refuse_pod_with_data_but_no_node(ctx, step)
        set_replicas(ctx, ordinal)
        ctx.reset_range_health_timers()
    wait_until_done(ctx, lambda: _check_pod_gone(ctx, pod), step.id, poll_seconds=5.0)
    ctx.report_progress(f"pod {pod} gone   {old_stores.keep_archive_or_erase_volume(ctx, ordinal, step.id)}")
    ctx.write_journal(ctx.observed.journal.remove_from_leaving_pods(pod))


def _refuse_if_pods_were_added(ctx: Context, step: Step) -> None:
    """Raise a Refusal if somebody has added pods with higher ordinals than the pod to remove.

    The smaller StatefulSet would delete them, although their data has not moved to other nodes.
    """
    added_pods = ctx.observed.expected_pods()[step.ordinal + 1 :]
    if not added_pods:
        return
    scaled = f"somebody scaled StatefulSet {ctx.names.name} to {ctx.observed.replicas} during this run"
    cause = f"{scaled}. Removing {step.pod} now would also delete {', '.join(added_pods)}, before their data has moved"
    node = ctx.observed.database_node_of(step.pod)
    remedy = "Run again: the run then removes the correct pods, from the highest ordinal down."
    next_run = RUN_AGAIN
    if node is not None and node.is_decommissioning:
        next_run = Remedy("decommission", {"node": f"id={node.id}", "node_state": "active"})
        remedy = (
            f"Node {node.id} ({step.pod}) is still leaving. Keep it (playbook decommission, "
            f"kaiwudb_node=id={node.id}, kaiwudb_node_state=active), then run again."
        )
    raise Refusal(cause, Reason.SCALED_MEANWHILE, remedy, remedies=[next_run], node=step.pod)


def _check_pod_gone(ctx: Context, pod: str) -> Verdict:
    """Check whether the pod is gone. If it should have ended long ago, the verdict names its Kubernetes node."""
    live_pod = ctx.refresh_pods().get(pod)
    if live_pod is None:
        return DONE
    return Verdict.not_yet(
        pods.describe_pod_stuck_terminating([live_pod], time.time()) or f"pod {pod} is draining", pod=pod
    )


PARTS = {
    Kind.SCALE_OUT: [
        Part(await_pods_that_are_down, changes_cluster=False),
        moves.BEFORE,
        Part(add_pod, gates=check_releases_before_step),
    ],
    Kind.SCALE_IN: [
        moves.BEFORE,
        Part(decommission_last_node, gates=gates_before_scale_in),
        moves.AFTER,
        Part(remove_last_pod, gates=gates_before_pod_deletion),
    ],
}
