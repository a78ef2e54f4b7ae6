# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""What damaged or suspect replicas mean for the replacement of a pod's node."""

from __future__ import annotations

from dataclasses import replace

from ..._common.errors import Reason, Refusal
from ..context.context import Context
from ..context.replica_check import check_replicas_once
from ..state import lost_node
from ..state.drained_pods import check_pod_not_drained
from ..state.lost_node import Loss, PodDiagnosis
from ..state.replica_check import ReplicaCheck, describe_node
from ..state.replica_findings import find_pod_of_node, has_stored_findings


def check_replicas_before_replacement(ctx: Context, pod: str) -> ReplicaCheck:
    """Check the replicas, unless the pod's old store has been given up already, and its new one has no finding."""
    earlier = lost_node.find_replacement_in_journal(ctx.observed, pod)
    node = ctx.observed.database_node_of(pod)
    if earlier and lost_node.is_old_storage_deleted(ctx.observed, earlier):
        has_new_findings = node and node.id not in earlier.before and has_stored_findings(ctx.observed, node.id)
        if not has_new_findings:
            return ReplicaCheck()
    return check_replicas_once(ctx)


def keep_old_store(ctx: Context, pod: str) -> Context:
    """Return the context, with a policy that keeps the pod's old store if replicas are damaged or suspect.

    Only a damaged store is erased on request, because its disk may have no room for two.
    """
    earlier = lost_node.find_replacement_in_journal(ctx.observed, pod)
    is_local = ctx.spec.storage == "local"
    if _describe_damage(ctx, pod) or (earlier and earlier.kind == Loss.DAMAGED):
        needs_other_policy = is_local and ctx.spec.volumes != "wipe"
    else:
        has_findings = bool(check_replicas_before_replacement(ctx, pod).findings)
        needs_other_policy = has_findings and ctx.spec.volumes in ("wipe", "delete")
    if not needs_other_policy:
        return ctx
    values = {**ctx.spec.values, "volumes": "archive" if is_local else "retain"}
    return ctx.with_spec(replace(ctx.spec, values=values))


def add_damage_to_diagnosis(ctx: Context, pod: str, diagnosis: PodDiagnosis) -> PodDiagnosis:
    """Return the diagnosis `damaged` if the pod's node has findings, and its Kubernetes node can stop it.

    Raise Refusal if it has none, and is only drained.
    """
    damage = _describe_damage(ctx, pod)
    if damage and diagnosis.kind in (Loss.NONE, Loss.LEFT, Loss.STORE):
        return replace(diagnosis, kind=Loss.DAMAGED, explanation=damage)
    drained = check_pod_not_drained(ctx.observed, pod)
    if diagnosis.kind is Loss.STORE and not drained.done:
        remedy = "Its node has no finding, and needs no replacement."
        raise Refusal(drained.why, Reason.POD_DRAINED, remedy, remedies=drained.remedies, node=pod)
    return diagnosis


def list_pods_to_drain(ctx: Context, pod: str) -> tuple[str, ...]:
    """Return the other pods that could send bad copies while this one is replaced."""
    observed = ctx.observed
    check = check_replicas_before_replacement(ctx, pod)
    nodes = {other for row in observed.all_database_nodes_of(pod) for other in check.risk_of(row.id).drained}
    serving = (row for row in observed.live_nodes() if row.id in nodes and not row.is_draining)
    return tuple(name for row in serving if (name := find_pod_of_node(observed, row.id)) not in ("", pod))


def _describe_damage(ctx: Context, pod: str) -> str:
    node = ctx.observed.database_node_of(pod)
    check = check_replicas_before_replacement(ctx, pod)
    return describe_node(check, ctx.observed, node.id) if node and node.id in check.nodes else ""
