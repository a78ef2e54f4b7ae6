# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Gives the volumes of deleted claims to new claims."""

from __future__ import annotations

import math
import typing as t
from dataclasses import replace

from ...._common.errors import Reason
from ...._common.times import format_utc
from ...._common.types import Object
from ...context.context import Context
from ...context.deletion import delete_by_name, delete_object
from ...context.waiting import wait_until_done
from ...gates import disruption
from ...gates.gate import Gate
from ...plan.step import Step
from ...plan.step_kinds import Kind
from ...plan.volumes.claims import refuse_terminating_volume
from ...spec.names import ARCHIVED, STORE_IDENTITY, Manifest
from ...state import store_identity, volumes
from ...state.not_serving import describe_pods_that_lost_their_data
from ...state.pods import is_being_deleted
from ...state.verdict import DONE, Cause, Verdict
from .. import health
from ..additions import remember_additions
from ..objects import wait_until_deleted
from ..part import Part
from ..rollout import pod_places
from .binding import read_claim, read_volume
from .identity import record_store_identities


def delete_claims(ctx: Context, ordinals: t.Iterable[int], step_id: str) -> None:
    """Delete the claims of these ordinals, and wait until they are gone."""
    names = [ctx.names.claim_name(ordinal) for ordinal in ordinals]
    deleted = [name for name in names if delete_by_name(ctx, "PersistentVolumeClaim", name)]
    wait_until_deleted(ctx, "PersistentVolumeClaim", deleted, step_id)


def release_volume_from_old_claim(ctx: Context, ordinal: int) -> None:
    """Let a kept volume bind to its new claim: remove the uid of the old claim, and raise its capacity if necessary."""
    change: Manifest = {"claimRef": {"uid": None, "resourceVersion": None}}
    size = (ctx.observed.volume(ordinal) or {}).get("spec", {}).get("capacity", {}).get("storage")
    if volumes.is_smaller(size, ctx.spec.storage_size):
        change["capacity"] = {"storage": ctx.spec.storage_size}
    ctx.client.patch("PersistentVolume", ctx.observed.volume_name(ordinal), None, {"spec": change})


def is_claim_too_small(ctx: Context, claim: Object | None) -> bool:
    """Return whether the claim requests less than option `storage_size`."""
    return volumes.is_smaller(volumes.requested_size(claim), ctx.spec.storage_size)


def is_reserved_for_old_claim(volume: Object | None, claim: Object) -> bool:
    """Return whether the volume's claimRef still has the uid of an earlier claim with the same name."""
    claim_uid = (volume or {}).get("spec", {}).get("claimRef", {}).get("uid")
    return claim_uid not in (None, claim["metadata"].get("uid"))


def gates_before_claim_replacement(ctx: Context, step: Step) -> list[Gate]:
    """Return the gates before a pod is restarted to get a new claim; [] if it is down or has that claim already."""
    claim = read_claim(ctx, step.ordinal)
    replaced = claim is not None and not is_being_deleted(claim) and not is_claim_too_small(ctx, claim)
    if replaced or is_being_deleted(ctx.observed.pods.get(step.pod)) or ctx.observed.is_certainly_down(step.pod):
        return []
    # If the StatefulSet is missing, the present pod shows what its successor will request.
    next_pod = ctx.observed.statefulset["spec"]["template"] if ctx.observed.statefulset else ctx.observed.pods[step.pod]
    can_restart = pod_places.check_pods_could_be_rescheduled(ctx, [step.pod], next_pod, {})
    engine_health = ctx.read_health()
    caught_up = disruption.check_nodes_caught_up(ctx.observed, engine_health)
    return [*disruption.check_before_disruption(ctx.observed, engine_health, None), *caught_up, can_restart]


def give_volume_to_new_claim(ctx: Context, step: Step) -> None:
    """Restart the pod whose claim was deleted, and bind its volume to the new claim that the StatefulSet creates."""
    pod, claim, volume = step.pod, ctx.names.claim_name(step.ordinal), ctx.observed.volume_name(step.ordinal)

    def check_claim_replaced() -> Verdict:
        live = read_claim(ctx, step.ordinal)
        if live is None or is_being_deleted(live):
            return Verdict.not_yet(f"claim {claim} is not replaced yet", pod=pod)
        return DONE

    if not check_claim_replaced().done and (live_pod := ctx.observed.pods.get(pod)) is not None:
        refuse_terminating_volume(read_volume(ctx, step.ordinal), pod, f"Pod {pod} was not touched.")
        remember_additions(ctx, read_claim(ctx, step.ordinal))
        delete_object(ctx, live_pod)
        ctx.reset_range_health_timers()
    wait_until_done(ctx, check_claim_replaced, step.id, poll_seconds=0.5)
    if is_reserved_for_old_claim(read_volume(ctx, step.ordinal), read_claim(ctx, step.ordinal) or {"metadata": {}}):
        release_volume_from_old_claim(ctx, step.ordinal)
    if ctx.observed.initialized:  # before the cluster is initialised, no pod can serve
        wait_until_claims_bind_and_pods_serve(ctx, step.id)
        record_store_identities(ctx)
    lost_stores = describe_pods_that_lost_their_data(ctx.observed)
    serves = "serves again" if pod in lost_stores else "serves again with its data"
    state = serves if ctx.observed.initialized else "starts again"
    ctx.report_progress(f"{pod} {state}   volume {volume} is bound to its new claim")
    if pod in lost_stores:
        ctx.report_progress(lost_stores[pod])


def wait_until_claims_bind_and_pods_serve(ctx: Context, step_id: str) -> None:
    """Wait until every pod serves. Do not give up on a pod that only waits until its claim is bound."""

    def check_pods_serve() -> Verdict:
        verdict = health.check_pods_serve(ctx)
        is_unbound = verdict.never == Reason.UNSCHEDULABLE and Cause.CLAIM in verdict.cause
        return replace(verdict, patience=math.inf) if is_unbound else verdict

    wait_until_done(ctx, check_pods_serve, step_id)


def retain_provisioned_volume(ctx: Context, ordinal: int) -> str:
    """Set the reclaim policy of the claim's volume to Retain, so that it survives the claim, and mark it as archived.

    Return the volume's name; "" if there is none.
    """
    claim = read_claim(ctx, ordinal)
    name = str((claim or {}).get("spec", {}).get("volumeName") or "")
    if name:
        identity = store_identity.identity_from_annotations(claim)
        annotations = {ARCHIVED: format_utc(), **({STORE_IDENTITY: identity.to_json()} if identity else {})}
        desired = {"metadata": {"annotations": annotations}, "spec": {"persistentVolumeReclaimPolicy": "Retain"}}
        ctx.client.patch("PersistentVolume", name, None, desired)
    return name


PARTS = {
    Kind.RECLAIM: [Part(give_volume_to_new_claim, gates=gates_before_claim_replacement)],
}
