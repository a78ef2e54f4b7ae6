# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Erases stores through the claims of their volumes."""

from __future__ import annotations

import typing as t

from ...._common.errors import Reason, TaskError
from ...._common.times import format_utc
from ...._common.types import Object
from ...._common.wording import user_option_name
from ...context.context import Context
from ...context.waiting import wait_until_done
from ...spec import volume_manifests
from ...spec.names import RETIRED, WIPING
from ...state import pods
from ...state.ownership import is_own
from ...state.pods import is_being_deleted
from ...state.verdict import DONE, Verdict
from ...state.volumes import is_being_wiped, is_retired
from .. import helper_pods
from ..objects import set_annotations
from .binding import list_unbound_claims, read_claim, read_volume
from .claims import delete_claims, is_reserved_for_old_claim, release_volume_from_old_claim
from .directories import (
    UNTOUCHED,
    DataDirectory,
    build_wipe_pod,
    refuse_missing_helper_image,
    run_script_in_directories,
)


def _refuse_claim_mismatch(ctx: Context, ordinal: int, claim: Object | None, local_volume: Object) -> None:
    """Raise TaskError if volume and claim do not refer to each other, because the wrong data could be erased."""
    claim_name, volume_name = ctx.names.claim_name(ordinal), ctx.observed.volume_name(ordinal)
    claim_ref = local_volume["spec"].get("claimRef") or {}
    is_claim_named = (claim_ref.get("namespace"), claim_ref.get("name")) == (ctx.names.namespace, claim_name)
    if not is_claim_named or ((claim or {}).get("spec", {}).get("volumeName") or volume_name) != volume_name:
        cause = f"volume {volume_name} and claim {claim_name} do not refer to each other"
        remedy = "Nothing was erased. Look at both, and delete the wrong one."
        raise TaskError(cause, Reason.CLAIM_MISMATCH, remedy, node=ctx.names.pod_name(ordinal), resumable=False)


def erase_data_of_claims(ctx: Context, ordinals: t.Sequence[int], step_id: str) -> None:
    """Erase the data on the volumes of these ordinals. The claims stay.

    Helper pods erase it through the mounted claims, so that they cannot reach other data. Claims and volumes are
    annotated first, so that no database pod starts with a half-erased store.
    """
    refuse_missing_helper_image(ctx, "wipe")
    pod = min(ctx.refresh_pods().keys() & set(map(ctx.names.pod_name, ordinals)), default=None)
    if pod:
        cause = f"pod {pod} uses the volume that would be erased, or waits for it"
        remedy = f"{UNTOUCHED} Set {user_option_name('volumes')} to archive, or scale in first."
        raise TaskError(cause, Reason.VOLUME_IN_USE, remedy, node=pod)
    directories = _prepare_claims_for_wiping(ctx, ordinals, step_id)
    pending = {ctx.names.volume_preparer_pod_name(ordinal): ordinal for ordinal in directories}
    while pending:
        manifests = {name: build_wipe_pod(ctx.spec, ordinal, directories[ordinal]) for name, ordinal in pending.items()}
        try:
            helper_pods.run_helper_pods(ctx, manifests, pods.check_volume_pod_succeeded, step_id, lambda _name: None)
            return
        except TaskError as error:
            if error.reason != Reason.VOLUME_MOUNT or ctx.spec.local_pv_prepare != "pod":
                raise
            # The directory is gone, perhaps because a run was killed before it could delete the volume. Let a pod on
            # the node confirm this.
            directory = directories[pending.pop(error.facts["node"])]
            if directory is None:
                raise
            run_script_in_directories(ctx, [directory], "gone", step_id)


def _prepare_claims_for_wiping(
    ctx: Context, ordinals: t.Sequence[int], step_id: str
) -> dict[int, DataDirectory | None]:
    """Annotate the claims of these ordinals as being wiped, create missing ones, and wait until all are bound.

    Return the ordinals that have data to erase, each with its local directory; with None for a storage class.
    """
    local = ctx.spec.storage == "local"
    marked: dict[int, DataDirectory | None] = {}
    for ordinal in ordinals:
        claim = read_claim(ctx, ordinal)
        volume = read_volume(ctx, ordinal) if local else None
        if volume is not None:
            _refuse_claim_mismatch(ctx, ordinal, claim, volume)
        elif local:
            continue
        if claim is not None and not is_own(ctx.names, claim):
            cause = f"claim {claim['metadata']['name']} does not belong to KaiwuDB cluster {ctx.names.name}"
            remedy = f"{UNTOUCHED} Delete it, or choose another value of {user_option_name('volumes')}."
            raise TaskError(cause, Reason.FOREIGN_OBJECT, remedy, resumable=False)
        if claim is not None and (is_being_deleted(claim) or not claim["spec"].get("volumeName")):
            # This claim is being deleted or was never bound, so a pod could not reach the data through it.
            delete_claims(ctx, [ordinal], step_id)
            claim = None
        if claim is None and volume is not None:
            claim = ctx.client.create(
                volume_manifests.build_claim_for_wiping_volume(ctx.names, ordinal, volume, format_utc())
            )
        if claim is None:
            continue
        if not is_being_wiped(claim):
            set_annotations(ctx, claim, {WIPING: format_utc()})
        if volume is not None and not is_retired(volume):
            set_annotations(ctx, volume, {RETIRED: format_utc()})
        if is_reserved_for_old_claim(volume, claim):
            release_volume_from_old_claim(ctx, ordinal)
        marked[ordinal] = DataDirectory.from_volume(ordinal, volume) if volume else None

    def check_claims_bound() -> Verdict:
        waiting = list_unbound_claims(ctx, marked)
        return Verdict.not_yet(f"claim {waiting[0]} is not bound yet") if waiting else DONE

    wait_until_done(ctx, check_claims_bound, step_id, poll_seconds=0.5)
    return marked
