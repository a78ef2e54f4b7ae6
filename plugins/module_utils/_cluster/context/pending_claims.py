# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Tells a pod that waits for its storage driver from one that can never be placed."""

from __future__ import annotations

from dataclasses import replace

from ..._common.types import Object
from ..._kube.errors import fallback_if_forbidden
from ..spec.names import annotations_of
from ..state.pods import claim_names_of
from ..state.verdict import Cause, Verdict
from ..state.volumes import DRIVER, is_bound
from .context import Context
from .stuck_pods import read_events


def judge_pod_without_volume(ctx: Context, verdict: Verdict) -> Verdict:
    """Return the verdict as a mere delay if a driver has been asked for the pod's volume, which can take minutes."""
    if not verdict.pod or not verdict.cause & (Cause.CLAIM | Cause.PENDING):
        return verdict
    pod = ctx.observed.pods.get(verdict.pod) or ctx.read_object("Pod", verdict.pod)
    if pod is None or pod["spec"].get("nodeName"):
        return verdict
    for name in claim_names_of(pod):
        claim = ctx.read_object("PersistentVolumeClaim", name)
        if claim and not is_bound(claim) and DRIVER in annotations_of(claim):
            return replace(
                verdict, why=describe_pending_claim(ctx, claim), never="", kind=f"volume for {name}", cause=Cause.OTHER
            )
    return verdict


def describe_pending_claim(ctx: Context, claim: Object) -> str:
    """Return a clause with the claim's last warning, or else its last event."""
    name = claim["metadata"]["name"]
    events = fallback_if_forbidden(lambda: read_events(ctx, name, claim), list[Object]())
    events = [event for event in events if event.get("type") == "Warning"] or events
    detail = f" ({events[-1].get('reason')}: {events[-1].get('message')})" if events else ""
    return f"claim {name} has no volume yet{detail}"
