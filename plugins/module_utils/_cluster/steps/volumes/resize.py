# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Enlarges volumes."""

from __future__ import annotations

from dataclasses import replace
from functools import partial

from ...._common import types
from ...context.context import Context
from ...context.waiting import wait_until_done
from ...gates.gate import Gate
from ...plan.step import Step
from ...plan.step_kinds import Kind
from ...plan.volumes import resize
from ...plan.volumes.claims import refuse_terminating_volume
from ...state import revisions, volumes
from ...state.verdict import Verdict, worst_verdict
from .. import adopt, decommission, scale
from ..objects import delete_object_by_uid
from ..part import Part
from ..rollout import pod_places, statefulset
from . import claims, identity
from .binding import read_claim, read_volume
from .claims import gates_before_claim_replacement, give_volume_to_new_claim


def resize_claim_template(ctx: Context, step: Step) -> None:
    """Recreate the StatefulSet with another size in its claim template, while its pods keep running.

    The new StatefulSet is saved in the journal before the old one is deleted, so that a later run can still create it.
    """
    names, size = ctx.names, ctx.spec.storage_size
    if revisions.revision_of_adopted_pods(ctx.observed.journal):  # a run was killed while it adopted the cluster
        adopt.complete_adoption(ctx, step.id)
    live = ctx.client.get("StatefulSet", names.name, names.namespace)
    if live is None:
        live = ctx.client.apply(dict(ctx.observed.journal.recreate))
    if resize.needs_other_claim_template(ctx.spec, live):
        desired = resize.build_recreated_statefulset(
            live, size, resize.build_options_annotation_with_size(ctx.observed, size)
        )
        ctx.write_journal(replace(ctx.observed.journal, recreate=desired))
        statefulset.delete_statefulset_but_keep_pods(ctx, live, step.id)
        ctx.client.apply(desired)
    statefulset.wait_until_template_processed(ctx, step.id)
    statefulset.complete_statefulset_recreation(ctx)
    ctx.report_progress(f"new claims request {ctx.spec.storage_size}; no pod was restarted")


def request_larger_size(ctx: Context, ordinal: int, *, dry_run: bool = False) -> None:
    """Let the claim of this pod request the size of the spec."""
    patch = {"spec": {"resources": {"requests": {"storage": ctx.spec.storage_size}}}}
    ctx.client.patch(
        "PersistentVolumeClaim", ctx.names.claim_name(ordinal), ctx.names.namespace, patch, dry_run=dry_run
    )


def expand_claims(ctx: Context, step: Step) -> None:
    """Request more storage for all claims at once, and wait until their storage class has enlarged the volumes."""
    desired = ctx.spec.storage_size
    bound_claims: dict[int, types.Object | None] = {}
    for ordinal in range(min(ctx.observed.replicas, ctx.spec.replicas)):
        claim = read_claim(ctx, ordinal)
        if claim is None or not claim["spec"].get("volumeName"):
            continue  # the claim is not bound yet, so the API server would refuse this
        bound_claims[ordinal] = claim
        if claims.is_claim_too_small(ctx, claim):
            request_larger_size(ctx, ordinal)

    def check_claims_expanded() -> Verdict:
        verdicts = []
        for ordinal in bound_claims:
            bound_claims[ordinal] = read_claim(ctx, ordinal)
            pending_seconds = partial(ctx.handover.timers.resizing.count_seconds_true, ctx.names.claim_name(ordinal))
            verdicts.append(resize.check_claim_expanded(bound_claims[ordinal], desired, pending_seconds))
        grown = sum(item.done for item in verdicts)
        return replace(worst_verdict(verdicts), progress=f"{grown} of {len(bound_claims)} claims have grown")

    wait_until_done(ctx, check_claims_expanded, step.id, poll_seconds=1.0)
    pending = [
        ctx.names.claim_name(ordinal)
        for ordinal, claim in bound_claims.items()
        if volumes.is_smaller(volumes.actual_size(claim), desired)
    ]
    if pending:
        ctx.report_progress(f"{', '.join(pending)}: the file system grows when the pod restarts (playbook restart)")
    ctx.report_progress(f"{len(bound_claims)} claims expanded to {desired}")


def delete_small_claim(ctx: Context, step: Step) -> None:
    """Delete a claim that is too small. The larger claim that replaces it gets the same local volume with its data."""
    if _was_claim_too_small(ctx, step):
        refuse_terminating_volume(read_volume(ctx, step.ordinal), step.pod, f"Pod {step.pod} was not touched.")
        patch = {"spec": {"capacity": {"storage": ctx.spec.storage_size}}}
        ctx.client.patch("PersistentVolume", ctx.observed.volume_name(step.ordinal), None, patch)
        _delete_claim_if_small(ctx, step.ordinal)


def _was_claim_too_small(ctx: Context, step: Step) -> bool:
    """Return whether the step's claim requested less than option `storage_size` when the cluster was last observed."""
    return claims.is_claim_too_small(ctx, ctx.observed.claim(step.ordinal))


def _delete_claim_if_small(ctx: Context, ordinal: int) -> bool:
    """Delete the claim if it still requests too little storage. Return whether it was deleted."""
    claim = read_claim(ctx, ordinal)
    if claim is None or not claims.is_claim_too_small(ctx, claim):
        return False
    if ctx.spec.storage == "dynamic" and ctx.spec.volumes == "archive":
        claims.retain_provisioned_volume(ctx, ordinal)
    delete_object_by_uid(ctx, claim)
    return True


def gates_before_decommission_for_resize(ctx: Context, step: Step) -> list[Gate]:
    """Return the gates before a node is decommissioned to get a larger volume; [] if it has one already."""
    if not _was_claim_too_small(ctx, step):
        return []
    return [*decommission.gates_for_leaving_pod(ctx, step), pod_places.check_quota_admits_pod_again(ctx, step.pod)]


def decommission_node_for_resize(ctx: Context, step: Step) -> None:
    """Decommission the node if its claim is too small, so that its data moves to other nodes."""
    if _was_claim_too_small(ctx, step):
        decommission.decommission_node_of_pod(ctx, step)


def gates_before_small_volume_replacement(ctx: Context, step: Step) -> list[Gate]:
    """Return the gates before the small claim of a decommissioned node is deleted; [] if it has been replaced already."""
    return decommission.gates_before_pod_deletion(ctx, step) if _was_claim_too_small(ctx, step) else []


def replace_small_volume(ctx: Context, step: Step) -> None:
    """Delete the claim and pod of the decommissioned node, and wait until it joins again with a new, larger volume."""
    ordinal, pod = step.ordinal, step.pod
    if _was_claim_too_small(ctx, step):
        decommission.refuse_pod_with_data_but_no_node(ctx, step)
        live_pod = ctx.observed.pods.get(pod)
        if _delete_claim_if_small(ctx, ordinal) and live_pod is not None:
            delete_object_by_uid(ctx, live_pod)
        ctx.reset_range_health_timers()

    def check_volume_renewed() -> Verdict:
        live = read_claim(ctx, ordinal)
        if live is None or claims.is_claim_too_small(ctx, live):
            return Verdict(False, f"claim {ctx.names.claim_name(ordinal)} is not replaced yet", pod=pod)
        return scale.check_pod_joined(ctx, pod)

    wait_until_done(ctx, check_volume_renewed, step.id)
    identity.record_identities_and_report_join(ctx, pod, f" with a volume of {ctx.spec.storage_size}")


PARTS = {
    Kind.TEMPLATE: [Part(resize_claim_template)],
    Kind.EXPAND: [Part(expand_claims)],
    Kind.REBIND: [
        Part(delete_small_claim, gates=gates_before_claim_replacement),
        Part(give_volume_to_new_claim, gates=gates_before_claim_replacement),
    ],
    Kind.RENEW: [
        Part(decommission_node_for_resize, gates=gates_before_decommission_for_resize),
        Part(replace_small_volume, gates=gates_before_small_volume_replacement),
    ],
}
