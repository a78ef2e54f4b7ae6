# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Enlarges volumes, or replaces them."""

from __future__ import annotations

from dataclasses import replace
from functools import partial

from ...._common import types
from ...._common.quantities import parse_quantity
from ...._common.remedy import Remedy
from ...._common.wording import user_option_name
from ...context.context import Context
from ...context.deletion import delete_object
from ...context.objects import refuse_foreign_name
from ...context.waiting import wait_until_done
from ...gates.gate import Gate
from ...gates.scale import check_data_fits_volumes
from ...plan.step import Step
from ...plan.step_kinds import Kind
from ...plan.volumes import migration, resize
from ...plan.volumes.claims import refuse_terminating_volume
from ...spec.names import drop_empty_fields
from ...state import revisions, volumes
from ...state.verdict import Verdict, worst_verdict
from .. import adopt, decommission, moves, scale
from ..additions import remember_additions
from ..part import Part
from ..rollout import pod_places, statefulset
from . import claims, identity, probes
from .binding import read_claim, read_volume, request_larger_size
from .claims import gates_before_claim_replacement, give_volume_to_new_claim


def resize_claim_template(ctx: Context, step: Step) -> None:
    """Recreate the StatefulSet with another size or class in its claim template, while its pods keep running.

    The new StatefulSet is saved in the journal before the old one is deleted, so that a later run can still create it.
    """
    names, size = ctx.names, ctx.spec.storage_size
    if revisions.revision_of_adopted_pods(ctx.observed.journal):  # a run was killed while it adopted the cluster
        adopt.complete_adoption(ctx, step.id)
    refuse_foreign_name(ctx, "StatefulSet", names.name)
    live = ctx.client.get("StatefulSet", names.name, names.namespace)
    if live is None or ctx.observed.journal.recreate:
        live = _recreate_statefulset(ctx, live)
    current = ctx.observed.with_replaced_objects(StatefulSet={names.name: live})
    new_class = migration.find_requested_other_class(ctx.spec, current)
    if new_class or resize.needs_other_claim_template(ctx.spec, live):
        annotation = resize.build_options_annotation_with_size(ctx.observed, size, new_class)
        desired = resize.build_recreated_statefulset(live, size, annotation, new_class)
        desired["metadata"] |= drop_empty_fields(managedFields=live["metadata"].get("managedFields"))
        entry = migration.build_journal_entry(ctx.spec) if _has_claims_to_migrate(ctx) else {}
        ctx.write_journal(replace(ctx.observed.journal, recreate=desired, migration=entry))
        statefulset.delete_statefulset_but_keep_pods(ctx, live, step.id)
        _recreate_statefulset(ctx, None)
    statefulset.wait_until_template_processed(ctx, step.id)
    _end_migration_if_complete(ctx)
    statefulset.complete_statefulset_recreation(ctx)
    ctx.report_progress(
        f"new claims request {size}{f' of class {new_class}' if new_class else ''}; no pod was restarted"
    )


def _recreate_statefulset(ctx: Context, live: types.Object | None) -> types.Object:
    """Create the StatefulSet of the journal unless it exists, and give its fields back to their former managers.

    Otherwise the collection would own what others have added, and its next apply would remove that.
    """
    desired = ctx.observed.journal.recreate
    metadata = dict(desired["metadata"])
    managers = metadata.pop("managedFields", None)
    live = live or ctx.client.apply({**desired, "metadata": metadata})
    return statefulset.patch_statefulset(ctx, {"metadata": {"managedFields": managers}}) if managers else live


def _has_claims_to_migrate(ctx: Context) -> bool:
    ordinals = range(min(ctx.observed.replicas, ctx.spec.replicas))
    return any(migration.must_migrate(ctx.spec, ctx.observed, ctx.observed.claim(ordinal)) for ordinal in ordinals)


def _end_migration_if_complete(ctx: Context) -> None:
    if ctx.observed.journal.migration:
        ctx.refresh_objects()
        if not _has_claims_to_migrate(ctx):
            ctx.write_journal(replace(ctx.observed.journal, migration={}))


def _is_claim_outdated(ctx: Context, claim: types.Object | None) -> bool:
    return claims.is_claim_too_small(ctx, claim) or migration.must_migrate(ctx.spec, ctx.observed, claim)


def expand_claims(ctx: Context, step: Step) -> None:
    expand_claims_to(ctx, ctx.spec.storage_size, step.id)


def expand_claims_to(ctx: Context, desired: str, step_id: str) -> None:
    """Request more storage for all claims at once, and wait until their storage class has enlarged the volumes."""
    bound_claims: dict[int, types.Object | None] = {}
    for ordinal in range(min(ctx.observed.replicas, ctx.spec.replicas)):
        claim = read_claim(ctx, ordinal)
        if claim is None or not claim["spec"].get("volumeName"):
            continue  # the claim is not bound yet, so the API server would refuse this
        bound_claims[ordinal] = claim
        if volumes.is_smaller(volumes.requested_size(claim), desired):
            request_larger_size(ctx, ordinal, desired)

    def check_claims_expanded() -> Verdict:
        verdicts = []
        for ordinal in bound_claims:
            bound_claims[ordinal] = read_claim(ctx, ordinal)
            pending_seconds = partial(ctx.handover.timers.resizing.count_seconds_true, ctx.names.claim_name(ordinal))
            verdicts.append(resize.check_claim_expanded(bound_claims[ordinal], desired, pending_seconds))
        grown = sum(item.done for item in verdicts)
        return replace(worst_verdict(verdicts), progress=f"{grown} of {len(bound_claims)} claims have grown")

    wait_until_done(ctx, check_claims_expanded, step_id, poll_seconds=1.0)
    pending = [
        ctx.names.claim_name(ordinal)
        for ordinal, claim in bound_claims.items()
        if volumes.is_smaller(volumes.actual_size(claim), desired)
    ]
    if pending:
        ctx.report_progress(
            f"{', '.join(pending)}: the file system grows soon, or when the pod restarts (playbook restart)"
        )
    ctx.report_progress(f"{len(bound_claims)} claims expanded to {desired}")


def delete_small_claim(ctx: Context, step: Step) -> None:
    """Delete a claim that is too small. The larger claim that replaces it gets the same local volume with its data."""
    if _was_claim_outdated(ctx, step):
        refuse_terminating_volume(read_volume(ctx, step.ordinal), step.pod, f"Pod {step.pod} was not touched.")
        patch = {"spec": {"capacity": {"storage": ctx.spec.storage_size}}}
        ctx.client.patch("PersistentVolume", ctx.observed.volume_name(step.ordinal), None, patch)
        _delete_claim_if_outdated(ctx, step.ordinal)


def _was_claim_outdated(ctx: Context, step: Step) -> bool:
    """Return whether the step's claim had the wrong size or class when the cluster was last observed."""
    return _is_claim_outdated(ctx, ctx.observed.claim(step.ordinal))


def _delete_claim_if_outdated(ctx: Context, ordinal: int) -> bool:
    """Delete the claim if it still has the wrong size or class. Return whether it was deleted."""
    claim = read_claim(ctx, ordinal)
    if claim is None or not _is_claim_outdated(ctx, claim):
        return False
    if ctx.spec.storage == "dynamic" and ctx.spec.volumes == "archive":
        claims.retain_provisioned_volume(ctx, ordinal)
    remember_additions(ctx, claim)
    delete_object(ctx, claim)
    return True


def _build_spare_node(ctx: Context, step: Step) -> Remedy:
    """Return the run that adds a node. It names the present volumes, because scale may not begin their replacement."""
    claim = ctx.observed.claim(step.ordinal)
    replicas = ctx.observed.replicas + 1
    variables = {"replicas": replicas, "storage_size": volumes.requested_size(claim)}
    if storage_class := ctx.observed.stored_options.get("storage_class"):
        variables["storage_class"] = storage_class
    first = f"Set {user_option_name('replicas')} to {replicas} in the inventory."
    has_new_template = volumes.claim_template_size(ctx.observed.statefulset) != variables["storage_size"]
    return Remedy("deploy" if has_new_template else "scale", variables, first=first, is_decision=True)


def gates_before_decommission_for_resize(ctx: Context, step: Step) -> list[Gate]:
    """Return the gates before a node is decommissioned to get another volume; [] if it has one already."""
    if not _was_claim_outdated(ctx, step):
        return []
    advice = (
        "A node must be spare while its volume is replaced: first add one (playbook scale), and remove it afterwards."
    )
    gates = [
        replace(
            gate, sentence=f"{gate.sentence.partition('. ')[0]}. {advice}", remedies=(_build_spare_node(ctx, step),)
        )
        if gate.name == "nodes_needed"
        else gate
        for gate in decommission.gates_for_leaving_pod(ctx, step)
    ]
    is_shrinking = volumes.is_smaller(
        ctx.spec.storage_size, volumes.requested_size(ctx.observed.claim(step.ordinal)) or "0"
    )
    if gates and is_shrinking and (health := ctx.read_health()):
        gates.append(check_data_fits_volumes(ctx.observed, health, int(parse_quantity(ctx.spec.storage_size))))
    return [*gates, pod_places.check_quota_admits_pod_again(ctx, step.pod)]


def decommission_node_for_resize(ctx: Context, step: Step) -> None:
    """Decommission the node if its claim is outdated, so that its data moves to other nodes."""
    if _was_claim_outdated(ctx, step):
        decommission.decommission_node_of_pod(ctx, step)


def gates_before_volume_replacement(ctx: Context, step: Step) -> list[Gate]:
    """Return the gates before the old claim of a decommissioned node is deleted; [] if it has been replaced already."""
    return decommission.gates_before_pod_deletion(ctx, step) if _was_claim_outdated(ctx, step) else []


def replace_volume(ctx: Context, step: Step) -> None:
    """Delete the claim and pod of the decommissioned node, and wait until it joins again with a new volume."""
    ordinal, pod = step.ordinal, step.pod
    if _was_claim_outdated(ctx, step):
        decommission.refuse_pod_with_data_but_no_node(ctx, step)
        live_pod = ctx.observed.pods.get(pod)
        if _delete_claim_if_outdated(ctx, ordinal) and live_pod is not None:
            delete_object(ctx, live_pod)
        ctx.reset_range_health_timers()

    def check_volume_renewed() -> Verdict:
        live = read_claim(ctx, ordinal)
        if live is None or _is_claim_outdated(ctx, live):
            return Verdict.not_yet(f"claim {ctx.names.claim_name(ordinal)} is not replaced yet", pod=pod)
        return scale.check_pod_joined(ctx, pod)

    wait_until_done(ctx, check_volume_renewed, step.id)
    identity.record_identities_and_report_join(ctx, pod, f" with a volume of {ctx.spec.storage_size}")
    _end_migration_if_complete(ctx)


PARTS = {
    Kind.TEMPLATE: [Part(probes.probe_other_storage_class, changes_cluster=False), Part(resize_claim_template)],
    Kind.EXPAND: [Part(expand_claims)],
    Kind.REBIND: [
        Part(delete_small_claim, gates=gates_before_claim_replacement),
        Part(give_volume_to_new_claim, gates=gates_before_claim_replacement),
    ],
    Kind.RENEW: [
        moves.BEFORE,
        Part(decommission_node_for_resize, gates=gates_before_decommission_for_resize),
        moves.AFTER,
        Part(replace_volume, gates=gates_before_volume_replacement),
    ],
}
