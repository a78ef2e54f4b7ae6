# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Creates local volumes, and gives kept ones to new claims."""

from __future__ import annotations

import typing as t

from ...._common.errors import Reason, Refusal, TaskError
from ...._common.remedy import Remedy
from ...._common.types import Object
from ...._common.wording import user_option_name
from ...context.context import Context
from ...plan.step import ReuseVolumeStep, VolumeStep
from ...plan.step_kinds import Kind
from ...spec import volume_manifests
from ...spec.operation_names import OperationName
from ...state import store_identity
from ...state.pods import is_being_deleted
from ..objects import wait_until_deleted
from ..part import Part
from .claims import release_volume_from_old_claim, wait_until_claims_bind_and_pods_serve
from .directories import UNTOUCHED, DataDirectory, run_script_in_directories
from .identity import decommissioned_node_ids, find_reuse_obstacle


def _describe_remedy_for_unusable_store(reason: str) -> str:
    if reason == Reason.STORE_MISSING:
        return (
            "Bring the data back. If the other nodes have all of it, you can delete the PersistentVolume "
            "instead, and the node starts empty."
        )
    if reason == Reason.STORE_FOREIGN:
        return f"Move the directory away, or give this cluster another {user_option_name('local_path')}."
    return f"Set {user_option_name('volumes')} to archive (keep it under another name) or wipe (erase it)."


def create_volumes(ctx: Context, steps: t.Sequence[VolumeStep]) -> None:
    """Create the PersistentVolumes. With `local_pv_prepare=pod`, helper pods first create their directories."""
    if ctx.spec.local_pv_prepare == "pod":
        _create_directories(ctx, steps)
    for step in steps:
        cluster_id = ctx.observed.cluster_id
        manifest = volume_manifests.build_local_volume(ctx.spec, step.ordinal, step.node, cluster_id, step.hostname)
        volumes = {**ctx.observed.volumes, manifest["metadata"]["name"]: ctx.client.apply(manifest)}
        ctx.observed = ctx.observed.with_replaced_objects(PersistentVolume=volumes)
    # Existing pods may be waiting for these volumes.
    if ctx.observed.initialized and any(step.operation == OperationName.RECONFIGURE for step in steps):
        wait_until_claims_bind_and_pods_serve(ctx, steps[0].id)


def _create_directories(ctx: Context, steps: t.Sequence[VolumeStep]) -> None:
    """Create the directories of these steps. Raise Refusal if one has data, unless it is the store of an existing pod.

    Such a store is used again: only its PersistentVolume was deleted.
    """
    pending_steps = {ctx.names.volume_preparer_pod_name(step.ordinal): step for step in steps}
    while pending_steps:
        directories = [DataDirectory(step.ordinal, step.node, step.directory) for step in pending_steps.values()]
        try:
            run_script_in_directories(ctx, directories, "make", steps[0].id)
            return
        except TaskError as error:
            if error.reason != Reason.VOLUME_NOT_EMPTY:
                raise
            step = pending_steps.pop(error.facts["node"])
            identity = store_identity.find_identity_in_output(error.facts["evidence"]["log"])
            if step.operation == OperationName.SCALE_OUT or not _is_store_of_this_pod(ctx, step.ordinal, identity):
                _offer_store_of_lost_cluster(ctx, step.ordinal, identity, error)
                raise
            pod = ctx.names.pod_name(step.ordinal)
            ctx.report_progress(f"{step.directory} on {step.node} has the data of {pod}, which is used again")


def _is_store_of_this_pod(ctx: Context, ordinal: int, identity: store_identity.StoreIdentity | None) -> bool:
    """Return whether this is the store of the ordinal's pod, and its node is still a member.

    If no object records the cluster's id any more, the user has to confirm it.
    """
    return (
        identity is not None
        and (identity.cluster_id, identity.ordinal) == (ctx.observed.cluster_id or ctx.spec.confirm, ordinal)
        and identity.node_id not in (None, *decommissioned_node_ids(ctx))
    )


def _offer_store_of_lost_cluster(
    ctx: Context, ordinal: int, identity: store_identity.StoreIdentity | None, error: TaskError
) -> None:
    """Add the run that uses the data again, if it belonged to this pod before all objects of the cluster were deleted."""
    if identity is None or identity.node_id is None or ctx.observed.cluster_id:
        return
    if (identity.cluster, identity.ordinal) != (f"{ctx.spec.namespace}/{ctx.spec.name}", ordinal):
        return
    first = f"Check that {user_option_name('image')} is the release that ran last, or a later one."
    reuse = Remedy("deploy", {"confirm": identity.cluster_id}, first=first, is_decision=True)
    error.add_remedy(
        f"Or use the data again: run playbook deploy with the cluster's id as {user_option_name('confirm')}. {first}"
    )
    error.remedies += (reuse,)


def reuse_kept_volumes(ctx: Context, steps: t.Sequence[ReuseVolumeStep]) -> None:
    """Give kept volumes to new claims. With `local_pv_prepare=pod`, pods first check what is in their directories."""
    volumes = {step.ordinal: ctx.observed.volumes[ctx.names.volume_name(step.ordinal)] for step in steps}
    # First wait for claims that are being deleted. Their pods may still write, and a volume that is made available too
    # early would bind to its old claim again.
    deleted = [name for name in map(ctx.names.claim_name, volumes) if is_being_deleted(ctx.observed.claims.get(name))]
    wait_until_deleted(ctx, "PersistentVolumeClaim", deleted, steps[0].id)
    if ctx.spec.local_pv_prepare == "pod":
        checked = {}
        for step in steps:
            directory = DataDirectory.from_volume(step.ordinal, volumes[step.ordinal])
            if step.can_check_directory:
                checked[directory] = volumes[step.ordinal]
            else:
                ctx.report_progress(f"{directory.path} was not checked: Kubernetes node {directory.node} is not ready")
        _refuse_unusable_stores(ctx, checked, steps[0].id)
    for ordinal in volumes:
        release_volume_from_old_claim(ctx, ordinal)


def _refuse_unusable_stores(ctx: Context, volumes: t.Mapping[DataDirectory, Object], step_id: str) -> None:
    """Look into the directories of kept volumes. Raise Refusal if data is missing, foreign or of a decommissioned node."""
    contents = run_script_in_directories(ctx, volumes, "look", step_id) if volumes else {}
    for directory, content in contents.items():
        recorded = store_identity.identity_from_annotations(volumes[directory])
        reason, problem = find_reuse_obstacle(ctx, content, recorded)
        if reason:
            cause = f"directory {directory.path} on {directory.node} {problem}"
            pod, remedy = ctx.names.pod_name(directory.ordinal), _describe_remedy_for_unusable_store(reason)
            raise Refusal(cause, reason, remedy, untouched=UNTOUCHED, node=pod, resumable=False)


PARTS = {
    Kind.VOLUME: [Part(create_volumes)],
    Kind.FREE: [Part(reuse_kept_volumes)],
}
