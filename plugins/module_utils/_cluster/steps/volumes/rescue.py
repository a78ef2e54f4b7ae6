# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Saves the volume of a storage class whose claim was deleted while its pod runs. The pod does not restart.

Kubernetes keeps such a claim only until the pod ends, and the storage class then erases the volume. A deletion cannot
be undone, so the claim is replaced:

1. The journal gets the new claim and the volume's reclaim policy, so that a later run can continue.
2. The volume gets the reclaim policy Retain. From here on the data survives everything.
3. The old claim loses its finalizer and disappears. The StatefulSet controller creates no claim for a running pod.
4. The new claim is created with the volume's name, and the volume is reserved for it.
5. When the claim is bound, the volume gets its reclaim policy back.
"""

from __future__ import annotations

import json
from dataclasses import replace
from shlex import quote

from ...._common.errors import Reason, Refusal, TaskError
from ...._common.types import Object
from ...._kube.errors import suppress_http_status
from ...context.context import Context
from ...context.waiting import wait_until_done
from ...plan.step import Step
from ...plan.step_kinds import Kind
from ...spec.names import annotations_of
from ...state.pods import is_being_deleted
from ...state.records import ClaimRescue
from ...state.verdict import DONE, Verdict
from ...state.volumes import is_bound
from ..part import Part
from .binding import read_claim

_PROTECTION = "kubernetes.io/pvc-protection"
_BINDING_NOTES = ("pv.kubernetes.io/bind-completed", "pv.kubernetes.io/bound-by-controller")
_POLICY = "persistentVolumeReclaimPolicy"
_RETAIN = {"spec": {_POLICY: "Retain"}}


def _build_successor(claim: Object) -> Object:
    """Return a claim with the name, the records and the volume of a deleted one."""
    metadata = {key: claim["metadata"][key] for key in ("name", "namespace", "labels") if key in claim["metadata"]}
    metadata["annotations"] = {key: text for key, text in annotations_of(claim).items() if key not in _BINDING_NOTES}
    spec = {key: value for key, value in claim["spec"].items() if not key.startswith("dataSource")}
    return {"apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": metadata, "spec": spec}


def _find_successor(ctx: Context, step: Step) -> Object:
    begun = ctx.observed.journal.rescues.get(step.pod, {})
    return begun.get("claim") or _build_successor(ctx.observed.claims[ctx.names.claim_name(step.ordinal)])


def _format_patch_command(target: str, patch: Object) -> str:
    return f"kubectl patch {target} -p {quote(json.dumps(patch, separators=(',', ':')))}"


def refuse_impossible_rescue(ctx: Context, step: Step) -> None:
    """Raise Refusal, with the commands for an administrator, if rights are missing or the volume is deleted too."""
    claim = _find_successor(ctx, step)
    name = claim["metadata"]["name"]
    volume_name = claim["spec"]["volumeName"]
    retain = _format_patch_command(f"pv {volume_name}", _RETAIN)
    danger = f"claim {name} was deleted, so {step.pod} LOSES ITS DATA when it restarts"
    missing = [
        f"{verb} {resource}"
        for verb, resource, group, is_namespaced in step.kind_properties.permissions
        if not ctx.client.can_i(verb, resource, group, ctx.names.namespace if is_namespaced else None)
    ]
    if missing:
        commands = (
            retain,
            _format_patch_command(f"pvc {name} -n {ctx.names.namespace}", {"metadata": {"finalizers": None}}),
            f"printf %s {quote(json.dumps(claim, separators=(',', ':')))} | kubectl create -f -",
            _format_patch_command(f"pv {volume_name}", {"spec": {"claimRef": {"uid": None, "resourceVersion": None}}}),
        )
        raise Refusal(
            f"{danger}. To save it, these rights are missing: {', '.join(missing)}",
            Reason.FORBIDDEN,
            "Keep the pod running, and let an administrator check that its PersistentVolume is not Terminating, and "
            f"run: {' && '.join(commands)}",
            missing=missing,
            commands=list(commands),
            node=step.pod,
            resumable=False,
        )
    volume = ctx.client.get("PersistentVolume", volume_name)
    if volume is None or is_being_deleted(volume):
        raise Refusal(
            f"{danger}. Its PersistentVolume {volume_name} was deleted too, which cannot be undone",
            Reason.VOLUME_GOING,
            "Keep the pod running, and make a backup now. In a cluster with replicas, then run playbook decommission "
            f"and playbook replace_node for {step.pod}. To keep the disk at your storage provider, run: {retain}",
            node=step.pod,
            resumable=False,
        )


def _note_rescue(ctx: Context, pod: str, rescue: ClaimRescue | None) -> None:
    rescues = {name: item for name, item in ctx.observed.journal.rescues.items() if name != pod}
    if rescue:
        rescues[pod] = rescue
    ctx.write_journal(replace(ctx.observed.journal, rescues=rescues))


def rescue_volume(ctx: Context, step: Step) -> None:
    """Bind the volume of the pod's deleted claim to a new claim."""
    successor = _find_successor(ctx, step)
    volume_name = successor["spec"]["volumeName"]
    if step.pod not in ctx.observed.journal.rescues:
        volume = ctx.client.get("PersistentVolume", volume_name) or {"spec": {}}
        _note_rescue(ctx, step.pod, {"claim": successor, "policy": volume["spec"].get(_POLICY, "Retain")})
    policy = ctx.observed.journal.rescues[step.pod].get("policy", "Retain")
    ctx.client.patch("PersistentVolume", volume_name, None, _RETAIN)
    claim = _replace_claim(ctx, step, successor)
    if claim["spec"].get("volumeName") != volume_name:
        _note_rescue(ctx, step.pod, None)
        raise TaskError(
            f"{step.pod} restarted before its claim was replaced, and got a new, empty volume. Its data is kept on "
            f"PersistentVolume {volume_name}",
            Reason.VOLUME_LOST,
            "Playbook status shows the way on.",
            node=step.pod,
            resumable=False,
        )
    reservation = {"claimRef": {"uid": claim["metadata"]["uid"], "resourceVersion": None}}
    ctx.client.patch("PersistentVolume", volume_name, None, {"spec": reservation})

    def check_claim_bound() -> Verdict:
        is_done = is_bound(read_claim(ctx, step.ordinal) or {})
        return DONE if is_done else Verdict.not_yet(f"volume {volume_name} is not bound to its new claim yet")

    wait_until_done(ctx, check_claim_bound, step.id, poll_seconds=0.5)
    ctx.client.patch("PersistentVolume", volume_name, None, {"spec": {_POLICY: policy}})
    _note_rescue(ctx, step.pod, None)
    ctx.report_progress(f"{step.pod} keeps its data   volume {volume_name} is bound to a new claim")


def _replace_claim(ctx: Context, step: Step, successor: Object) -> Object:
    """Let the deleted claim go, create its successor unless a claim exists by then, and return the claim."""
    old = read_claim(ctx, step.ordinal)
    if old is not None and not is_being_deleted(old):
        return old
    if old is not None:
        meta = old["metadata"]
        finalizers = [name for name in meta.get("finalizers") or () if name != _PROTECTION]
        with suppress_http_status(404):
            patch = {"metadata": {"uid": meta["uid"], "finalizers": finalizers}}
            ctx.client.patch("PersistentVolumeClaim", meta["name"], ctx.names.namespace, patch)

    def check_old_claim_gone() -> Verdict:
        is_there = is_being_deleted(read_claim(ctx, step.ordinal))
        return Verdict.not_yet("a finalizer keeps the deleted claim") if is_there else DONE

    wait_until_done(ctx, check_old_claim_gone, step.id, poll_seconds=0.5)
    return read_claim(ctx, step.ordinal) or ctx.client.create(successor)


PARTS = {
    Kind.RESCUE: [Part(rescue_volume)],
}
