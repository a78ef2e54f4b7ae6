# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Gives a pod's claim another volume. A claim cannot change its volume, so it is created again.

While a volume has no claim, its reclaim policy is Retain, and the record of the snapshot has the former one.
"""

from __future__ import annotations

import typing as t

from ...._common.types import Object
from ...context.context import Context
from ...context.pending_claims import describe_pending_claim
from ...context.waiting import wait_until_done
from ...spec.names import Manifest, annotations_of
from ...state.pods import is_being_deleted
from ...state.verdict import DONE, Verdict
from ...state.volumes import DRIVER, is_bound, is_smaller, requested_size, storage_class_of
from ..additions import remember_additions, restore_additions
from ..volumes.binding import read_claim
from ..volumes.claims import delete_claims
from ..volumes.probes import set_reclaim_policy
from .record import get_snapshot, update_snapshot

_PROVISIONED_BY = "pv.kubernetes.io/provisioned-by"


def retain_volume(ctx: Context, claim: Object, field: t.Literal["old_volumes", "restored_volumes"]) -> None:
    """Let the claim's volume outlive it, and note the volume in this field of the record."""
    name = claim["spec"].get("volumeName")
    if name and (volume := ctx.read_object("PersistentVolume", name)):
        policies = {name: volume["spec"]["persistentVolumeReclaimPolicy"], **getattr(get_snapshot(ctx), field)}
        update_snapshot(ctx, **{str(field): policies})
        set_reclaim_policy(ctx, name, "Retain")


def is_volume_of(ctx: Context, volume: Object, ordinal: int) -> bool:
    owner = volume["spec"].get("claimRef") or {}
    names = (ctx.names.claim_name(ordinal), ctx.names.probe_name(ordinal))
    return owner.get("namespace") == ctx.names.namespace and owner.get("name") in names


def find_volume(ctx: Context, names: t.Iterable[str], ordinal: int) -> Object | None:
    """Return which of these volumes belongs to the ordinal.

    There are two if somebody has scaled the StatefulSet while a claim was missing. The later one is empty.
    """
    volumes = (ctx.read_object("PersistentVolume", name) for name in names)
    found = [volume for volume in volumes if volume and is_volume_of(ctx, volume, ordinal)]
    return min(found, key=lambda volume: volume["metadata"].get("creationTimestamp", ""), default=None)


def replace_claim(ctx: Context, ordinal: int, manifest: Manifest) -> Object:
    if claim := read_claim(ctx, ordinal):
        remember_additions(ctx, claim)
        delete_claims(ctx, [ordinal], ctx.run_progress.step)
    created = ctx.client.create(manifest)
    restore_additions(ctx)  # the step of a failed upgrade ends with an error
    return created


def bind_volume(ctx: Context, ordinal: int, manifest: Manifest, volume: Object, policy: str) -> None:
    """Let the ordinal have a claim of this retained volume, and then give the volume its reclaim policy back."""
    name = volume["metadata"]["name"]
    claim = read_claim(ctx, ordinal)
    if claim is None or is_being_deleted(claim) or claim["spec"].get("volumeName") != name:
        body = {**manifest["spec"], "volumeName": name, "storageClassName": storage_class_of(volume)}
        if is_smaller(volume["spec"]["capacity"]["storage"], requested_size(manifest) or "0"):
            body["resources"] = {"requests": volume["spec"]["capacity"]}
        claim = replace_claim(ctx, ordinal, {**manifest, "spec": body})
    owner = {"name": claim["metadata"]["name"], "uid": claim["metadata"]["uid"], "resourceVersion": None}
    ctx.client.patch("PersistentVolume", name, None, {"spec": {"claimRef": owner}})
    # The next upgrade reads the driver there. The change also makes Kubernetes look at the claim before its next resync.
    driver = {"metadata": {"annotations": {DRIVER: annotations_of(volume).get(_PROVISIONED_BY)}}}
    ctx.client.patch("PersistentVolumeClaim", owner["name"], ctx.names.namespace, driver)

    def check_bound() -> Verdict:
        live = read_claim(ctx, ordinal) or manifest
        return DONE if is_bound(live) else Verdict.not_yet(describe_pending_claim(ctx, live), kind=name)

    wait_until_done(ctx, check_bound, ctx.run_progress.step, poll_seconds=0.5)
    set_reclaim_policy(ctx, name, policy)
