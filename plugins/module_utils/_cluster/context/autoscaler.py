# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Tells a pod that waits for a new machine from one that can never be placed.

The events are those of the Cluster Autoscaler (kubernetes/autoscaler, cluster-autoscaler/FAQ.md), of Karpenter, and of
ACK's node instant scaling.
"""

from __future__ import annotations

from dataclasses import replace

from ..._common.errors import Reason
from ..._kube.errors import fallback_if_forbidden
from ..state.verdict import Cause, Verdict
from .context import Context
from .stuck_pods import read_events

_MACHINE_COMES = ("TriggeredScaleUp", "Nominated", "ProvisionNode")
_NO_MACHINE_FITS = "NotTriggerScaleUp"
ANSWER_SECONDS = 30.0  # the Cluster Autoscaler looks at waiting pods every 10 s
_MAX_PODS_ASKED = 10


def judge_unschedulable_pod(ctx: Context, verdict: Verdict) -> Verdict:
    """Return the verdict as a mere delay if a machine is on its way; else with enough patience for an autoscaler."""
    if verdict.never != Reason.UNSCHEDULABLE or ctx.spec.storage != "dynamic":
        return verdict
    if Cause.CLAIM in verdict.cause:  # no machine helps a claim without a volume
        return verdict
    event = fallback_if_forbidden(lambda: _read_scale_up_event(ctx, verdict.pod), "")
    if not event:
        return replace(verdict, patience=min(ANSWER_SECONDS, ctx.spec.wait_timeout - 1))
    why = f"pod {verdict.pod} waits for a new Kubernetes node: {event}"
    return replace(verdict, why=why, progress=why, never="", kind=f"machine for {verdict.pod}")


def _read_scale_up_event(ctx: Context, pod: str) -> str:
    """Return the message that announces a machine for the pod; "" if there is none.

    A pod gets no event of its own if it fits on a machine that was ordered for another one.
    """
    pods = ctx.observed.pods
    others = [name for name, other in pods.items() if name != pod and not other["spec"].get("nodeName")]
    for name in [pod, *others][:_MAX_PODS_ASKED]:
        events = read_events(ctx, name, pods.get(name) or ctx.client.get("Pod", name, ctx.spec.namespace))
        if announcements := [event for event in events if event.get("reason") in _MACHINE_COMES]:
            return str(announcements[-1].get("message"))
        if any(event.get("reason") == _NO_MACHINE_FITS for event in events):
            break
    return ""
