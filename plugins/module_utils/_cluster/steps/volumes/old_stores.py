# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Keeps, archives or erases the volume of a node that has left, as option `volumes` says."""

from __future__ import annotations

import typing as t

from ...._common.times import format_utc
from ...._common.wording import user_option_name
from ...context.context import Context
from ...context.deletion import delete_by_name
from ...gates import scale
from ...gates.gate import Gate
from ...plan.step import OldStoreStep
from ...plan.step_kinds import Kind
from ...spec.names import RETIRED
from ...state.volumes import is_retired
from .. import moves
from ..objects import set_annotations, wait_until_deleted
from ..part import Part
from .binding import read_claim, read_volume
from .claims import delete_claims, retain_provisioned_volume
from .directories import DataDirectory, describe_archive, run_script_in_directories
from .wipe import erase_data_of_claims


def gates_before_store_deletion(ctx: Context, step: OldStoreStep) -> list[Gate]:
    """Return the gate that holds if the decommissioned owner of a store has no replicas left; [] if it is not listed."""
    return (
        [] if step.decommissioned_id is None else scale.check_node_is_empty(ctx.read_health(), step.decommissioned_id)
    )


def delete_old_volume(ctx: Context, step: OldStoreStep) -> None:
    """Archive or erase an old store and delete its volume, to make room for a new one."""
    volume = ctx.observed.volume(step.ordinal)
    if volume is not None:  # it may be gone since the plan was made
        directory = DataDirectory.from_volume(step.ordinal, volume)
        delete_local_volumes(ctx, [directory], step.policy, step.id, pods_may_wait=True)


def delete_old_claim(ctx: Context, step: OldStoreStep) -> None:
    """Delete the claim of a node that has left. The next pod gets a new one from the storage class."""
    ctx.report_progress(apply_policy_to_provisioned_claims(ctx, [step.ordinal], step.policy, step.id))


def delete_local_volumes(
    ctx: Context, directories: t.Sequence[DataDirectory], policy: str, step_id: str, *, pods_may_wait: bool = False
) -> None:
    """Delete the PersistentVolumes and the claims of these directories.

    Args:
        policy: `wipe` also erases the data, and `archive` renames its directory. Other values leave it in place.
        pods_may_wait: whether to keep claims that are not bound to the old volumes: their pods wait for new volumes.
    """
    if not directories:
        return
    ordinals = [directory.ordinal for directory in directories]
    if policy == "wipe":
        erase_data_of_claims(ctx, ordinals, step_id)
    bound = [ordinal for ordinal in ordinals if not pods_may_wait or _is_claim_bound_to_old_volume(ctx, ordinal)]
    delete_claims(ctx, bound, step_id)
    if policy == "archive":
        run_script_in_directories(ctx, directories, policy, step_id)
        for directory in directories:
            ctx.report_progress(describe_archive(ctx, directory))
    names = [ctx.observed.volume_name(ordinal) for ordinal in ordinals]
    deleted = [name for name in names if delete_by_name(ctx, "PersistentVolume", name)]
    wait_until_deleted(ctx, "PersistentVolume", deleted, step_id)  # a new volume may get the same name


def _is_claim_bound_to_old_volume(ctx: Context, ordinal: int) -> bool:
    claim = read_claim(ctx, ordinal)
    return claim is not None and claim["spec"].get("volumeName") == ctx.observed.volume_name(ordinal)


def apply_policy_to_provisioned_claims(ctx: Context, ordinals: t.Sequence[int], policy: str, step_id: str) -> str:
    """Handle claims of a storage class as `policy` says, and return a line for the progress report.

    `retain` only annotates the claims as retired. The others delete them: `archive` keeps their volumes, and
    `wipe` erases the data first.
    """
    names, result = ", ".join(map(ctx.names.claim_name, ordinals)), "deleted"
    if policy == "retain":
        existing = [claim for ordinal in ordinals if (claim := read_claim(ctx, ordinal))]
        if not existing:
            return f"claim {names} was already deleted"
        for claim in existing:
            set_annotations(ctx, claim, {RETIRED: format_utc()})
        kept = ", ".join(claim["metadata"]["name"] for claim in existing)
        return f"claim {kept} kept ({user_option_name('volumes')}=retain)"
    if policy == "archive":
        kept = ", ".join(filter(None, [retain_provisioned_volume(ctx, ordinal) for ordinal in ordinals]))
        result = f"deleted, volume {kept} kept"
    if policy == "wipe":
        erase_data_of_claims(ctx, ordinals, step_id)
        result = "erased and deleted"
    delete_claims(ctx, ordinals, step_id)
    return f"claim {names} {result}"


def remove_retired_annotation(ctx: Context, ordinal: int) -> None:
    """Remove the annotation `retired` from the ordinal's claim and volume, so that they may be used again."""
    for obj in (ctx.observed.claim(ordinal), ctx.observed.volume(ordinal)):
        if obj is not None and is_retired(obj):
            set_annotations(ctx, obj, {RETIRED: None})


def keep_archive_or_erase_volume(ctx: Context, ordinal: int, step_id: str) -> str:
    """Keep, archive or erase the volume of a removed node, as option `volumes` says. Return a line for the progress report.

    The volume is first annotated as retired, so that no new pod uses its data.
    """
    policy, name = ctx.spec.volumes, ctx.observed.volume_name(ordinal)
    if ctx.spec.storage != "local":
        return apply_policy_to_provisioned_claims(ctx, [ordinal], policy, step_id)
    volume = read_volume(ctx, ordinal)
    if volume is not None and not is_retired(volume):
        volume = set_annotations(ctx, volume, {RETIRED: format_utc()})
    if volume is None or policy == "retain":
        delete_claims(ctx, [ordinal], step_id)
        return f"volume {name} " + (f"kept ({user_option_name('volumes')}=retain)" if volume else "was already deleted")
    delete_local_volumes(ctx, [DataDirectory.from_volume(ordinal, volume)], policy, step_id)
    return f"volume {name}: {policy}"


PARTS = {
    Kind.REUSE: [moves.BEFORE, Part(delete_old_volume, gates=gates_before_store_deletion)],
    Kind.DROP: [moves.BEFORE, Part(delete_old_claim, gates=gates_before_store_deletion)],
}
