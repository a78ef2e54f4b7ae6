# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Ends all pods of a cluster and keeps its data, and brings them back.

How all nodes end:

1. The run deletes every pod with a short grace period. The kubelet ignores a shorter one later, and the last nodes never end by
   themselves, because nobody can take their leases.
2. At once, the StatefulSet gets 0 replicas, and in the same request a note with the former number. If the run is killed before, the
   controller creates the pods again, so the cluster is always either running or stopped.
3. Every node refuses new clients, completes its statements, and tries to hand over its leases until the grace period ends.
"""

from __future__ import annotations

import json
import time
import typing as t

from ..._common.errors import Reason, TaskError
from ..._common.times import format_utc
from ..._common.wording import pluralize
from ..context.context import Context
from ..context.replica_check import check_logs_briefly
from ..context.waiting import wait_until_done
from ..gates import disruption
from ..gates.gate import UNKNOWN, Gate, mark_waived_gates, select_failed_gates
from ..plan.step import RestartStep, Step
from ..plan.step_kinds import Kind
from ..spec.names import STOPPED
from ..spec.operation_names import OperationName
from ..state import pods, sleep, verdict
from ..state.not_serving import find_kube_node_and_problem
from ..state.observed import Observed
from ..state.other_database import refuse_other_database
from ..state.replica_findings import warn_of_stored_findings
from . import hardening, health
from .objects import record_image_if_webhook_rewrote_it
from .part import Part
from .remove import check_no_backup_runs
from .rollout import restart_gates, statefulset
from .rollout.restart_gates import check_no_unrequested_template_changes
from .wait_for_replicas import wait_for_replicas

# Seconds in which a node completes its statements (server.shutdown.query_wait, 10 s) and begins to hand over its leases (5 s).
DRAIN_SECONDS = 15


def gates_before_stop(ctx: Context, step: RestartStep) -> list[Gate]:
    """Return the gates that must hold before all nodes stop; [] if they are ending already."""
    if not ctx.observed.statefulset_or_raise["spec"]["replicas"]:
        return []
    if ctx.observed.keeps_single_copy:
        gates = disruption.check_before_single_replica_restart(ctx.observed, ctx.read_health())
    else:
        gates = disruption.check_before_stopping_cluster(ctx.observed, ctx.read_health())
    failed = {gate.name for gate in select_failed_gates(mark_waived_gates(gates, ctx.spec.waive))}
    if "engine_answers" in failed:
        return gates
    if "nodes_live" in failed and _are_pods_returning_from_killed_stop(ctx.observed):
        # A run that was killed before it had set the number of replicas has restarted pods.
        cause = "An interrupted stop has restarted the pods, and not all of them serve yet. Wait until they do."
        return [Gate("engine_answers", UNKNOWN, "yes", False, cause)]
    gates = disruption.fold_gates_of_down_nodes(ctx.observed, gates)
    backup = check_no_backup_runs(ctx)
    if not backup.holds:
        gates = [backup if gate.name == backup.name else gate for gate in gates]
    return [*gates, *restart_gates.check_all_pods_can_restart(ctx, step)]


def _are_pods_returning_from_killed_stop(observed: Observed) -> bool:
    cannot_return = any(
        find_kube_node_and_problem(observed, name) or (name in observed.pods and pods.is_crashing(observed.pods[name]))
        for name in observed.unready_pods
    )
    return observed.journal.operation.name == OperationName.STOP and not cannot_return


def stop_cluster(ctx: Context, step: RestartStep) -> None:
    """End all pods, and tell the user what the stopped cluster still needs and costs."""
    check_logs_briefly(ctx, stores_findings=True)  # a removal or a restore could not read them afterwards
    for warning in warn_of_stored_findings(ctx.observed):
        ctx.warn(warning)
    hardening.make_rows_durable(ctx)
    scale_to_zero_and_wait(ctx, step.id)
    costs = sleep.describe_costs_of_stopped_cluster(ctx.observed)
    ctx.report_progress(f"The cluster is stopped. Run playbook start to start it again. {costs}")


def scale_to_zero_and_wait(ctx: Context, step_id: str) -> None:
    """Set the number of replicas to 0, and wait until every pod has ended."""
    live = ctx.observed.statefulset_or_raise
    if live["spec"]["replicas"]:
        note = json.dumps({"replicas": ctx.observed.replicas, "since": format_utc(), "who": ctx.call.who})
        # With another retention policy, Kubernetes would delete the claims, and the data with them.
        spec = {"replicas": 0, "persistentVolumeClaimRetentionPolicy": None}
        change = {"metadata": {"uid": live["metadata"]["uid"], "annotations": {STOPPED: note}}, "spec": spec}
        statefulset.patch_statefulset(ctx, change, dry_run=True)  # may be refused, such as by an admission webhook
        for pod in ctx.refresh_pods().values():
            statefulset.delete_pod(ctx, pod, grace=ctx.spec.pre_stop_seconds + DRAIN_SECONDS)
        statefulset.patch_statefulset(ctx, change)
    ctx.sql_session.close()
    wait_until_done(ctx, lambda: _check_all_pods_ended(ctx), step_id, poll_seconds=1.0)


def _check_all_pods_ended(ctx: Context) -> verdict.Verdict:
    """Check whether all pods have ended. Raise TaskError if somebody lets them start again."""
    left = ctx.refresh_pods()
    if not left or not all(map(pods.is_being_deleted, left.values())):
        ctx.refresh_objects()
        if replicas := ctx.observed.statefulset_or_raise["spec"]["replicas"]:
            raise TaskError(
                f"somebody scaled StatefulSet {ctx.names.name} to {replicas} meanwhile, so its pods start again",
                Reason.SCALED_MEANWHILE,
                "If Argo CD, Flux or another controller sets its replicas, suspend it first. Then run again.",
            )
    overdue = pods.describe_pod_stuck_terminating(left.values(), time.time())
    return verdict.Verdict.not_yet(overdue or f"{pluralize(len(left), 'pod')} still stopping") if left else verdict.DONE


def write_template(ctx: Context, _step: RestartStep) -> None:
    """Write the pod template of a stopped cluster, for all pods that start later."""
    desired = statefulset.build_updated_statefulset(ctx)
    desired["spec"].update(replicas=0, updateStrategy=statefulset.build_rolling_strategy(0))
    record_image_if_webhook_rewrote_it(ctx, statefulset.apply_template(ctx, desired))
    ctx.refresh_objects()


def gates_before_start(ctx: Context, step: Step) -> list[Gate]:
    """Return the gate that must hold before all pods start; [] if they are starting already."""
    if ctx.observed.statefulset_or_raise["spec"]["replicas"]:
        return []
    return [disruption.check_volumes_before_start(ctx.observed)]


def start_cluster(ctx: Context, step: Step) -> None:
    """Start all pods again, and wait until they serve with their old data and every range has all its replicas.

    Do not wait for a pod without data, if the user has waived the gate for it.
    """
    live, without_data = ctx.observed.statefulset_or_raise, list[str]()
    if not live["spec"]["replicas"]:
        without_data = disruption.list_pods_that_would_start_without_data(ctx.observed)
        meta = {"uid": live["metadata"]["uid"], "annotations": {STOPPED: None}}
        statefulset.patch_statefulset(ctx, {"metadata": meta, "spec": {"replicas": ctx.observed.replicas}})
        ctx.refresh_objects()
    wait_until_done(ctx, lambda: health.check_pods_serve(ctx, without_data), step.id, poll_seconds=0.5)
    raise_if_pod_has_other_cluster_id(ctx, without_data)
    hardening.restore_settings(ctx)
    wait_for_replicas(ctx, step.id, include_down_nodes=not without_data)


def raise_if_pod_has_other_cluster_id(ctx: Context, ignored: t.Collection[str] = ()) -> None:
    """Raise TaskError if a pod, except those in `ignored`, has the data of another cluster."""
    refuse_other_database(ctx.spec, ctx.observed)
    noted_id = ctx.observed.cluster_id
    pods_to_check = [pod for pod in ctx.observed.expected_pods() if noted_id and pod not in ignored]
    if foreign_pods := [pod for pod in pods_to_check if ctx.engine.read_cluster_id(pod) != noted_id]:
        cause = f"{', '.join(foreign_pods)} came back with the data of another cluster than {noted_id}"
        raise TaskError(cause, Reason.CLUSTER_ID, "Check whether the right disks are mounted.")


PARTS = {
    Kind.STOP: [Part(stop_cluster, gates=gates_before_stop)],
    Kind.START: [Part(start_cluster, gates=gates_before_start)],
    Kind.AMEND: [Part(write_template, gates=check_no_unrequested_template_changes)],
}
