# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Proves that the storage gives volumes, with temporary claims beside those of the running pods."""

from __future__ import annotations

import typing as t

from ...._common.errors import Reason, Refusal, TaskError
from ...._common.types import Object
from ...._common.wording import user_option_name
from ...._kube.errors import KubeError, suppress_http_status
from ...context.context import Context
from ...context.deletion import delete_object
from ...plan.new_cluster import NO_PROVISIONER
from ...plan.step import Step
from ...plan.step_kinds import Kind, parse_step_id
from ...plan.volumes import migration
from ...spec.names import INSTANCE, MANAGER, Manifest, annotations_of
from ...spec.volume_manifests import build_claim_from_template
from ...state.look import list_objects_if_allowed
from ...state.ownership import is_probe
from ...state.pods import check_volume_pod_succeeded, is_being_deleted
from ...state.volumes import storage_class_of
from .. import helper_pods
from ..objects import wait_until_deleted

_CLAIM = "PersistentVolumeClaim"
_PURPOSE = f"{MANAGER}/purpose"  # a later run takes over a probe that has the same one
_MOUNTED = f"{MANAGER}/mounted"


def read_probe(ctx: Context, kind: str, ordinal: int) -> Object | None:
    live = ctx.read_object(kind, ctx.names.probe_name(ordinal))
    return live if live and is_probe(ctx.names, live) else None


def read_mounted_probe(ctx: Context, ordinal: int, purpose: str) -> Object | None:
    claim = read_probe(ctx, _CLAIM, ordinal)
    return claim if _serves(claim, purpose) and _MOUNTED in annotations_of(claim) else None


def _serves(probe: Object | None, purpose: str) -> bool:
    return annotations_of(probe).get(_PURPOSE) == purpose and not is_being_deleted(probe)


def create_probe(ctx: Context, ordinal: int, manifest: Manifest, purpose: str) -> None:
    """Create a claim or VolumeSnapshot under the name of the ordinal's probe, unless it exists for this purpose."""
    kind = manifest["kind"]
    name = ctx.names.probe_name(ordinal)
    if live := ctx.read_object(kind, name):
        if not is_probe(ctx.names, live):
            cause = f"{kind} {name} exists, but does not belong to KaiwuDB cluster {ctx.spec.name}"
            raise TaskError(cause, Reason.FOREIGN_OBJECT, "It was not touched.")
        if _serves(live, purpose):
            return
        if kind != _CLAIM:
            delete_probes(ctx, _CLAIM)  # a pending claim would keep its source from being deleted
        _delete_probe(ctx, live)
        wait_until_deleted(ctx, kind, [name], ctx.run_progress.step)
    # With this owner, what a killed run leaves goes with the cluster at the latest.
    journal = ctx.read_object("ConfigMap", ctx.names.journal) or {"metadata": {}}
    owner = {"apiVersion": "v1", "kind": "ConfigMap", "name": ctx.names.journal, "uid": journal["metadata"].get("uid")}
    metadata = {
        "name": name,
        "namespace": ctx.names.namespace,
        "labels": {**manifest["metadata"]["labels"], INSTANCE: ctx.names.probe_instance},
        "annotations": {**annotations_of(manifest), _PURPOSE: purpose},
        "ownerReferences": [owner],
    }
    ctx.client.create({**manifest, "metadata": metadata})


def mount_probes(ctx: Context, claims: t.Mapping[int, Manifest], purpose: str, image: str) -> bool:
    """Create a probe of each ordinal's claim, and mount it beside the database pod. Raise TaskError if that fails.

    Warn and return False if a quota or the account's rights do not allow the attempt.
    """
    unproven = [ordinal for ordinal in claims if not read_mounted_probe(ctx, ordinal, purpose)]
    pods = [helper_pods.build_claim_pod(ctx, each, ctx.names.probe_name(each), image, ["true"]) for each in unproven]
    try:
        for ordinal in unproven:
            create_probe(ctx, ordinal, claims[ordinal], purpose)
        manifests = {pod["metadata"]["name"]: pod for pod in pods}
        helper_pods.run_helper_pods(ctx, manifests, check_volume_pod_succeeded, ctx.run_progress.step, str)
    except KubeError as error:
        if error.status != 403:
            raise
        delete_probes(ctx, _CLAIM)
        ctx.warn(f"{ctx.spec.name}: the new volumes could not be tried in advance: {error.message}")
        return False
    for name in map(ctx.names.probe_name, unproven):
        ctx.client.patch(_CLAIM, name, ctx.names.namespace, {"metadata": {"annotations": {_MOUNTED: "true"}}})
    return True


def delete_probes(ctx: Context, kind: str) -> None:
    for ordinal in range(ctx.observed.replicas):
        if live := read_probe(ctx, kind, ordinal):
            _delete_probe(ctx, live)


def delete_abandoned_probes(ctx: Context, steps: t.Iterable[Step]) -> None:
    """Delete what a killed run has left of its attempt, unless these steps continue it."""
    interrupted = parse_step_id(ctx.observed.journal.operation.step).kind
    if ctx.spec.storage != "dynamic" or interrupted not in (Kind.TEMPLATE, Kind.PROBE):
        return
    if any(step.kind is Kind.PROBE for step in steps) or _find_unproven_class(ctx):
        return
    with suppress_http_status(403):  # this account may have fewer rights
        for ordinal in range(ctx.observed.replicas):
            if read_probe(ctx, _CLAIM, ordinal):
                delete_object(ctx, ctx.read_object("Pod", ctx.names.volume_preparer_pod_name(ordinal)), grace=0)
        delete_probes(ctx, _CLAIM)
        if interrupted == Kind.PROBE:
            delete_probes(ctx, "VolumeSnapshot")


def _delete_probe(ctx: Context, live: Object) -> None:
    """Delete a probe, and also a volume that was made for it, even if its class retains volumes."""
    volume = live["spec"].get("volumeName", "")
    if live["metadata"]["uid"] in volume and not is_being_deleted(live):  # provisioners name volumes like this
        with suppress_http_status(403, 404):
            set_reclaim_policy(ctx, volume, "Delete")
    delete_object(ctx, live)


def set_reclaim_policy(ctx: Context, volume: str, policy: str) -> None:
    ctx.client.patch("PersistentVolume", volume, None, {"spec": {"persistentVolumeReclaimPolicy": policy}})


def _find_unproven_class(ctx: Context) -> str | None:
    """Return the class to which this run begins to move the cluster, unless a pod has it already."""
    name = migration.find_requested_other_class(ctx.spec, ctx.observed)
    is_in_use = name in map(storage_class_of, ctx.observed.claims.values())
    return None if is_in_use or ctx.observed.journal.recreate else name


def probe_other_storage_class(ctx: Context, _step: Step) -> None:
    """Raise Refusal if the cluster is to move to a class that gives no volume."""
    if (name := _find_unproven_class(ctx)) is None:
        return
    former = f"{user_option_name('storage_class')} back to {migration.find_class_of_new_claims(ctx.observed)}"
    remedy = f"Repair the class, raise {user_option_name('wait_timeout')}, or set {former}."
    if _has_available_volume(ctx, name):  # a probe would use it up
        return
    claim = build_claim_from_template(ctx.observed.statefulset_or_raise, ctx.names, "")
    claim["spec"].update(storageClassName=name, resources={"requests": {"storage": ctx.spec.storage_size}})
    try:
        mount_probes(ctx, {0: claim}, f"{ctx.spec.storage_size} of {name}", str(ctx.observed.image))
    except TaskError as error:
        delete_probes(ctx, _CLAIM)
        cause = f"storage class {name} gives no volume: {error.why}"
        raise Refusal(cause, error.reason, remedy, untouched="No node was emptied.") from error
    delete_probes(ctx, _CLAIM)


def _has_available_volume(ctx: Context, class_name: str) -> bool:
    """Return whether somebody has made a volume of this class in advance, or may have if volumes cannot be listed."""
    volumes = list_objects_if_allowed(ctx.client, "PersistentVolume")
    if volumes is not None:
        available = (volume for volume in volumes if volume.get("status", {}).get("phase") == "Available")
        return class_name in map(storage_class_of, available)
    classes = list_objects_if_allowed(ctx.client, "StorageClass") or ()
    return not any(each["metadata"]["name"] == class_name and each["provisioner"] != NO_PROVISIONER for each in classes)
