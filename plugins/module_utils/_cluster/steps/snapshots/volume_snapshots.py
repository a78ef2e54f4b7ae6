# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Takes a VolumeSnapshot of each claim, and replaces the claims by new ones that are made of them.

The replaced volumes stay until the snapshot is deleted. They have the newer rows, and with some drivers the snapshots.
"""

from __future__ import annotations

import json
import typing as t

from ...._common.errors import Reason, TaskError
from ...._common.quantities import parse_quantity
from ...._common.stored_format import parse_json_dict
from ...._common.types import Object
from ...._kube.errors import suppress_http_status
from ...._kube.resources import KINDS
from ...context.context import Context
from ...context.deletion import delete_by_name
from ...context.waiting import wait_until_done
from ...plan.deletions import name_volume_snapshots
from ...plan.step_kinds import VOLUME_SNAPSHOT_PERMISSIONS
from ...spec import volume_manifests
from ...spec.names import MANAGER, Manifest, annotations_of
from ...state.ownership import is_reserved_for_cluster
from ...state.pods import is_being_deleted
from ...state.verdict import DONE, Verdict, worst_verdict
from ...state.volumes import requested_size
from ..additions import remember_additions, restore_additions
from ..volumes.binding import read_claim
from ..volumes.claims import delete_claims
from . import file_copies
from .record import get_snapshot, update_snapshot

_KIND = "VolumeSnapshot"
_DRIVER = "volume.kubernetes.io/storage-provisioner"  # on claims
_IS_DEFAULT = "snapshot.storage.kubernetes.io/is-default-class"
_CLAIM = f"{MANAGER}/claim"  # on a VolumeSnapshot: size and annotations of its claim
_ERROR_PATIENCE = 60.0  # seconds; the controller reports errors that it mends itself


def find_snapshot_class(ctx: Context) -> str:
    """Return the VolumeSnapshotClass for the cluster's claims; "" if there is none, or this account lacks a right."""
    drivers = {annotations_of(ctx.observed.claim(ordinal)).get(_DRIVER) for ordinal in range(ctx.observed.replicas)}
    classes: list[Object] = []
    with suppress_http_status(403, 404):
        if ctx.spec.storage == "dynamic":
            classes = [item for item in ctx.client.list("VolumeSnapshotClass")[0] if {item["driver"]} == drivers]
    if not classes or not all(
        ctx.client.can_i(verb, resource, group, ctx.names.namespace if is_namespaced else None)
        for verb, resource, group, is_namespaced in VOLUME_SNAPSHOT_PERMISSIONS
    ):
        return ""
    return str(max(classes, key=lambda item: annotations_of(item).get(_IS_DEFAULT) == "true")["metadata"]["name"])


def _list_names(ctx: Context) -> list[str]:
    return name_volume_snapshots(ctx.names, get_snapshot(ctx))


def _read(ctx: Context, name: str) -> Object | None:
    return ctx.client.get(_KIND, name, ctx.names.namespace)


def take(ctx: Context, step_id: str) -> None:
    """Flush the file systems, and wait until the storage has cut all snapshots. It may complete them later."""
    missing = {ordinal: name for ordinal, name in enumerate(_list_names(ctx)) if _read(ctx, name) is None}
    if missing:
        file_copies.run_script(ctx, "flush", step_id, missing)
    for ordinal, name in missing.items():
        claim = read_claim(ctx, ordinal) or {}
        own = {key: value for key, value in annotations_of(claim).items() if key.startswith(MANAGER)}
        noted = json.dumps({"size": requested_size(claim), "annotations": own})
        body = {
            "volumeSnapshotClassName": get_snapshot(ctx).snapshot_class,
            "source": {"persistentVolumeClaimName": ctx.names.claim_name(ordinal)},
        }
        ctx.client.create(ctx.names.build_manifest(_KIND, name, annotations={_CLAIM: noted}, spec=body))
    _wait_for_status(ctx, "creationTime", step_id)


def check(ctx: Context, step_id: str) -> str:
    """Wait until the storage has completed all snapshots. Return why it cannot; "" if it has."""
    try:
        _wait_for_status(ctx, "readyToUse", step_id, get_snapshot(ctx).longest_copy_seconds)
    except TaskError as error:
        if error.reason != Reason.SNAPSHOT:
            raise
        return error.why
    return ""


def _wait_for_status(ctx: Context, field: str, step_id: str, may_last: float = 0) -> None:
    def judge(name: str) -> Verdict:
        live = _read(ctx, name)
        if live is None or is_being_deleted(live):
            return Verdict.stuck(f"{_KIND} {name} was deleted", reason=Reason.SNAPSHOT)
        status = live.get("status") or {}
        if status.get(field):
            return DONE
        if error := (status.get("error") or {}).get("message"):
            return Verdict.stuck(
                f"{_KIND} {name} has failed: {error}", reason=Reason.SNAPSHOT, patience=_ERROR_PATIENCE
            )
        return Verdict.not_yet(f"{_KIND} {name} is not ready yet", may_last=may_last)

    wait_until_done(ctx, lambda: worst_verdict(map(judge, _list_names(ctx))), step_id, poll_seconds=0.5)


def put_back(ctx: Context, step_id: str) -> None:
    for ordinal, name in enumerate(_list_names(ctx)):
        claim = read_claim(ctx, ordinal)
        if claim and not is_being_deleted(claim) and (claim["spec"].get("dataSource") or {}).get("name") == name:
            continue
        replacement = _build_claim(ctx, ordinal, name)
        if claim:
            _retain_volume(ctx, claim["spec"].get("volumeName"))
            remember_additions(ctx, claim)
            delete_claims(ctx, [ordinal], step_id)
        ctx.client.create(replacement)
    restore_additions(ctx)  # the step of a failed upgrade ends with an error


def _retain_volume(ctx: Context, name: str | None) -> None:
    if name and (volume := ctx.client.get("PersistentVolume", name)):
        policy = volume["spec"]["persistentVolumeReclaimPolicy"]
        update_snapshot(ctx, old_volumes={name: policy, **get_snapshot(ctx).old_volumes})
        _set_reclaim_policy(ctx, name, "Retain")


def _set_reclaim_policy(ctx: Context, name: str, policy: str) -> None:
    ctx.client.patch("PersistentVolume", name, None, {"spec": {"persistentVolumeReclaimPolicy": policy}})


def _build_claim(ctx: Context, ordinal: int, source: str) -> Manifest:
    if (live := _read(ctx, source)) is None:
        raise TaskError(f"{_KIND} {source} was deleted during the rollback", Reason.SNAPSHOT, "Run playbook rebuild.")
    noted: t.Mapping[str, t.Any] = parse_json_dict(annotations_of(live).get(_CLAIM))
    name = ctx.names.claim_name(ordinal)
    claim = volume_manifests.build_claim_from_template(ctx.observed.statefulset_or_raise, ctx.names, name)
    sizes = (requested_size(claim), noted.get("size"), (live.get("status") or {}).get("restoreSize"))
    claim["metadata"]["annotations"] = {**annotations_of(claim), **noted.get("annotations", {})}
    claim["spec"]["resources"] = {"requests": {"storage": max(filter(None, sizes), key=parse_quantity)}}
    claim["spec"]["dataSource"] = {"apiGroup": KINDS[_KIND].group, "kind": _KIND, "name": source}
    return claim


def delete(ctx: Context, _step_id: str) -> None:
    """Delete the VolumeSnapshots, and leave the replaced volumes to their own reclaim policies."""
    for name in _list_names(ctx):
        delete_by_name(ctx, _KIND, name)
    for name, policy in get_snapshot(ctx).old_volumes.items():
        volume = ctx.read_object("PersistentVolume", name)
        if volume is not None and not is_reserved_for_cluster(ctx.names, volume):
            ctx.warn(f"the replaced PersistentVolume {name} stays, because somebody has given it to another claim.")
            continue
        with suppress_http_status(404):
            _set_reclaim_policy(ctx, name, policy)
        if policy == "Retain":
            ctx.warn(f"the replaced PersistentVolume {name} stays, because of its reclaim policy.")
