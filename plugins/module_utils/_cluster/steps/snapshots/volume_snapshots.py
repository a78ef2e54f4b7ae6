# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Takes a VolumeSnapshot of each claim, and gives the pods volumes that are restored from them.

The volumes are restored and mounted as probes while the database serves. The replaced ones stay until the snapshot is
deleted: they have the newer rows, and with some drivers the snapshots.
"""

from __future__ import annotations

import json
import typing as t
from dataclasses import replace

from ...._common.errors import Reason, Refusal, TaskError
from ...._common.quantities import parse_quantity
from ...._common.stored_format import parse_json_dict
from ...._common.types import Object
from ...._kube.errors import KubeError, suppress_http_status
from ...._kube.resources import KINDS
from ...context.context import Context
from ...context.deletion import delete_by_name, delete_object
from ...context.live_snapshot import judge_volume_snapshots
from ...context.waiting import wait_until_done
from ...plan.deletions import name_volume_snapshots
from ...plan.snapshot import warn_of_snapshot_class
from ...plan.step import Step
from ...plan.step_kinds import VOLUME_SNAPSHOT_PERMISSIONS
from ...spec import volume_manifests
from ...spec.names import MANAGER, Manifest, annotations_of
from ...state.pods import is_being_deleted
from ...state.snapshot import Method
from ...state.verdict import Verdict
from ...state.volumes import DRIVER, actual_size, claim_template_size, is_smaller, requested_size, storage_class_of
from ..rollout.full_restart import NO_ROLLBACK_REASONS
from ..volumes import probes
from ..volumes.binding import read_claim
from ..volumes.resize import expand_claims_to
from . import claim_swaps, file_copies
from .record import get_snapshot, update_snapshot

_KIND = "VolumeSnapshot"
_CLAIM_KIND = "PersistentVolumeClaim"
_CLAIM = f"{MANAGER}/claim"  # on a VolumeSnapshot: size, class and annotations of its claim
# Seconds for which a failed upgrade waits, because nothing else would bring the database up.
_LONGEST_UPLOAD = 6 * 3600.0


def list_snapshot_classes(ctx: Context) -> list[Object]:
    """Return the VolumeSnapshotClasses for the cluster's claims; [] if this account lacks a right to use them."""
    drivers = {annotations_of(ctx.observed.claim(ordinal)).get(DRIVER) for ordinal in range(ctx.observed.replicas)}
    classes: list[Object] = []
    with suppress_http_status(403, 404):
        if ctx.spec.storage == "dynamic":
            classes = [item for item in ctx.client.list("VolumeSnapshotClass")[0] if {item["driver"]} == drivers]
    rights = (
        ctx.client.can_i(verb, resource, group, ctx.names.namespace if is_namespaced else None)
        for verb, resource, group, is_namespaced in VOLUME_SNAPSHOT_PERMISSIONS
    )
    return classes if classes and all(rights) else []


def _list_names(ctx: Context) -> list[str]:
    return name_volume_snapshots(ctx.names, get_snapshot(ctx))


def wait_for_status(ctx: Context, names: t.Sequence[str], field: str, step_id: str, may_last: float = 0) -> None:
    def judge() -> Verdict:
        return replace(judge_volume_snapshots(ctx, names, field), may_last=may_last)

    wait_until_done(ctx, judge, step_id, poll_seconds=2.0 if may_last else 0.5)


def build_snapshot(ctx: Context, ordinal: int, name: str, snapshot_class: str) -> Manifest:
    claim = read_claim(ctx, ordinal)
    noted = {"size": requested_size(claim), "class": storage_class_of(claim), "annotations": _own_annotations(claim)}
    source = {"persistentVolumeClaimName": ctx.names.claim_name(ordinal)}
    body = {"volumeSnapshotClassName": snapshot_class, "source": source}
    return ctx.names.build_manifest(_KIND, name, annotations={_CLAIM: json.dumps(noted)}, spec=body)


def _own_annotations(claim: Object | None) -> dict[str, str]:
    return {key: value for key, value in annotations_of(claim).items() if key.startswith(MANAGER)}


def _build_claim(ctx: Context, ordinal: int, source: Object | None) -> Manifest:
    """Return the claim of the StatefulSet's template, with the annotations that this VolumeSnapshot has noted."""
    name = ctx.names.claim_name(ordinal)
    claim = volume_manifests.build_claim_from_template(ctx.observed.statefulset_or_raise, ctx.names, name)
    noted = parse_json_dict(annotations_of(source).get(_CLAIM))
    own = noted.get("annotations", {}) if source else _own_annotations(read_claim(ctx, ordinal))
    claim["metadata"]["annotations"] = {**annotations_of(claim), **own}
    return claim


def _build_restored_claim(ctx: Context, ordinal: int, name: str, source: Object | None) -> Manifest:
    """Return a claim that is made of this VolumeSnapshot. It has the former size, because some drivers allow no other."""
    claim = _build_claim(ctx, ordinal, source)
    noted = parse_json_dict(annotations_of(source).get(_CLAIM))
    sizes = (noted.get("size") or requested_size(claim), ((source or {}).get("status") or {}).get("restoreSize"))
    claim["spec"]["resources"] = {"requests": {"storage": max(filter(None, sizes), key=parse_quantity)}}
    claim["spec"]["dataSource"] = {"apiGroup": KINDS[_KIND].group, "kind": _KIND, "name": name}
    if noted.get("class"):
        claim["spec"]["storageClassName"] = noted["class"]
    return claim


def restore_as_probes(ctx: Context, names: t.Sequence[str], purpose: str, image: str) -> bool:
    claims = {
        ordinal: _build_restored_claim(ctx, ordinal, name, ctx.read_object(_KIND, name))
        for ordinal, name in enumerate(names)
    }
    return probes.mount_probes(ctx, claims, purpose, image)


# ---- the upgrade


def convert_refusal_of_storage(error: TaskError | KubeError) -> TaskError:
    """Return the error as a TaskError. Raise it instead if it says nothing about the storage."""
    if isinstance(error, KubeError) and error.status in (400, 403, 404, 422):
        return TaskError(error.message, "api_refused")
    if isinstance(error, KubeError) or error.reason in NO_ROLLBACK_REASONS:
        raise error
    return error


def take(ctx: Context, step_id: str) -> None:
    """Flush the file systems, and wait until the storage has cut all snapshots. It may complete them later."""
    names = _list_names(ctx)
    missing = {ordinal: name for ordinal, name in enumerate(names) if ctx.read_object(_KIND, name) is None}
    if missing:
        file_copies.run_script(ctx, "flush", step_id, missing)
    for ordinal, name in missing.items():
        ctx.client.create(build_snapshot(ctx, ordinal, name, get_snapshot(ctx).snapshot_class))
    wait_for_status(ctx, names, "creationTime", step_id)


# ---- the way back


def check(ctx: Context, step_id: str) -> str:
    """Restore and mount all snapshots. Return why they are lost, or else "". Raise TaskError after other failures."""
    snapshot = get_snapshot(ctx)
    upload_seconds = max(snapshot.longest_copy_seconds, _LONGEST_UPLOAD if snapshot.failure else 0)
    try:
        wait_for_status(ctx, _list_names(ctx), "readyToUse", step_id, upload_seconds)
        restore_as_probes(ctx, _list_names(ctx), snapshot.id, file_copies.choose_image(ctx, "check"))
    except TaskError as error:
        if convert_refusal_of_storage(error).reason == Reason.SNAPSHOT:
            return error.why
        cause = f"the storage has not restored the snapshot: {error.why}"
        remedy = "When the storage is ready or repaired, run the rollback again."
        raise Refusal(cause, error.reason, remedy, untouched="No store was replaced.") from error
    return ""


def _is_made_of(claim: Object, name: str) -> bool:
    return bool((claim["spec"].get("dataSource") or {}).get("name") == name)


def put_back(ctx: Context, _step_id: str) -> None:
    for ordinal, name in enumerate(_list_names(ctx)):
        source = ctx.read_object(_KIND, name)  # a volume that is restored already does not need it
        desired = _build_restored_claim(ctx, ordinal, name, source)
        if probe := probes.read_mounted_probe(ctx, ordinal, get_snapshot(ctx).id):
            claim_swaps.retain_volume(ctx, probe, "restored_volumes")
            delete_object(ctx, probe)
        claim = read_claim(ctx, ordinal)
        is_restored = claim is not None and _is_made_of(claim, name)
        if claim and not is_restored:
            claim_swaps.retain_volume(ctx, claim, "old_volumes")
        policies = get_snapshot(ctx).restored_volumes
        if volume := claim_swaps.find_volume(ctx, policies, ordinal):
            claim_swaps.bind_volume(ctx, ordinal, desired, volume, policies[volume["metadata"]["name"]])
        elif not is_restored or is_being_deleted(claim):  # a quota had no room for probes, or release 1.4 has begun
            if source is None:
                update_snapshot(ctx, failure={})  # the return of a failed upgrade could not be given up otherwise
                remedy = f"Give the rollback up: {get_snapshot(ctx).format_upgrade_command(ctx.spec.name)}"
                raise TaskError(f"{_KIND} {name} was deleted", Reason.SNAPSHOT, remedy)
            claim_swaps.replace_claim(ctx, ordinal, desired)


def explain_lost_newer_volume(ctx: Context) -> str:
    """Return which replaced volume somebody has deleted or given away; "" if the rollback can be given up."""
    snapshot = get_snapshot(ctx)
    if snapshot.method is not Method.VOLUME_SNAPSHOTS:
        return ""
    for ordinal, name in enumerate(_list_names(ctx)):
        claim = read_claim(ctx, ordinal)
        is_replaced = claim is None or _is_made_of(claim, name)
        if is_replaced and not claim_swaps.find_volume(ctx, snapshot.old_volumes, ordinal):
            return f"the PersistentVolume that {ctx.names.pod_name(ordinal)} had before the rollback is gone"
    return ""


def undo_put_back(ctx: Context, _step_id: str) -> None:
    """Give the pods the replaced volumes again, and delete the restored ones."""
    policies = get_snapshot(ctx).old_volumes
    for ordinal, name in enumerate(_list_names(ctx)):
        claim = read_claim(ctx, ordinal)
        if volume := claim_swaps.find_volume(ctx, policies, ordinal):
            if claim and _is_made_of(claim, name):
                claim_swaps.retain_volume(ctx, claim, "restored_volumes")
            desired = _build_claim(ctx, ordinal, ctx.read_object(_KIND, name))
            claim_swaps.bind_volume(ctx, ordinal, desired, volume, policies[volume["metadata"]["name"]])
    if problem := explain_lost_newer_volume(ctx):
        remedy = f"Complete the rollback: {get_snapshot(ctx).format_rollback_command(ctx.spec.name)}"
        raise TaskError(problem, Reason.SNAPSHOT, remedy)
    _release_volumes(ctx)


def enlarge_restored_claims(ctx: Context, step: Step) -> TaskError | None:
    """Repeat an expansion that has followed the snapshot. Return a failure, in spite of which the rows may fit."""
    size = claim_template_size(ctx.observed.statefulset)
    claims = map(ctx.observed.claim, range(ctx.observed.replicas))
    if not size or not get_snapshot(ctx).old_volumes or not any(is_smaller(actual_size(each), size) for each in claims):
        return None
    notes = ctx.handover.notes
    if "not_enlarged" not in notes:  # the later calls of this run do not wait again
        try:
            expand_claims_to(ctx, size, step.id)
        except (TaskError, KubeError) as error:
            failure = convert_refusal_of_storage(error)
            notes["not_enlarged"] = (f"the restored volumes are smaller than {size}: {failure.why}", failure.reason)
    return TaskError(*notes["not_enlarged"]) if "not_enlarged" in notes else None


def delete(ctx: Context, _step_id: str) -> None:
    """Delete the VolumeSnapshots, and leave the replaced volumes to their own reclaim policies."""
    for name in _list_names(ctx):
        delete_by_name(ctx, _KIND, name)
    _release_volumes(ctx)
    for each in list_snapshot_classes(ctx):
        if (each["metadata"]["name"], each.get("deletionPolicy")) == (get_snapshot(ctx).snapshot_class, "Retain"):
            ctx.warn(warn_of_snapshot_class(each)[0])


def _release_volumes(ctx: Context) -> None:
    """Give each retained volume that no pod has its reclaim policy back. Restored ones are only copies, so they go."""
    probes.delete_probes(ctx, _CLAIM_KIND)
    snapshot = get_snapshot(ctx)
    ordinals = range(snapshot.replicas)
    in_use = {claim["spec"].get("volumeName") for ordinal in ordinals if (claim := read_claim(ctx, ordinal))}
    for name, policy in {**snapshot.old_volumes, **dict.fromkeys(snapshot.restored_volumes, "Delete")}.items():
        if name in in_use or (volume := ctx.read_object("PersistentVolume", name)) is None:
            continue
        if not any(claim_swaps.is_volume_of(ctx, volume, ordinal) for ordinal in ordinals):
            ctx.warn(f"the replaced PersistentVolume {name} stays, because somebody has given it to another claim.")
            continue
        with suppress_http_status(404):
            probes.set_reclaim_policy(ctx, name, policy)
        if policy == "Retain":
            ctx.warn(f"the replaced PersistentVolume {name} stays, because of its reclaim policy.")
    update_snapshot(ctx, old_volumes={}, restored_volumes={})
