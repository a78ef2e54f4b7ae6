# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Tells pods on volumes of a storage class their zones, while a run waits for them.

This is no step of the plan, because the scheduler chooses the zone in the middle of any step that starts a pod.
"""

from __future__ import annotations

from ..._kube.errors import fallback_if_forbidden, suppress_http_status
from ..plan.locality import Place, read_recorded_place
from ..spec.names import LOCALITY
from ..state.kube_nodes import localities_by_kube_node
from ..state.pods import is_being_deleted
from .context import Context


def tell_pods_their_zones(ctx: Context) -> None:
    """Write the zone of each pod that is on another Kubernetes node than before into the ConfigMap."""
    if not ctx.spec.scheduler_chooses_zones:
        return
    if ctx.observed.paused_by and ctx.spec.paused is not False:  # a paused cluster gets no write
        return
    for name, pod in ctx.observed.pods.items():
        kube_node = pod["spec"].get("nodeName")
        is_placed = kube_node and not is_being_deleted(pod)
        if is_placed and read_recorded_place(ctx.observed, name).kube_node != kube_node:
            with suppress_http_status(404):  # the pod or the cluster has just been removed
                _record_place(ctx, name, Place(_read_locality(ctx, name, kube_node), kube_node))


def _read_locality(ctx: Context, pod: str, kube_node: str) -> str:
    """Return the locality of the Kubernetes node. If it cannot be read, warn, and return the pod's last one."""
    if node := fallback_if_forbidden(lambda: ctx.client.get("Node", kube_node), None):
        return localities_by_kube_node([node]).get(kube_node, "")
    ctx.warn(
        f"{pod} may not know its zone, because this account cannot read Kubernetes node {kube_node}. Grant the right "
        "(examples/rbac/clusterrole.yml), and look at playbook status."
    )
    return read_recorded_place(ctx.observed, pod).locality


def _record_place(ctx: Context, pod: str, place: Place) -> None:
    names = ctx.names
    ctx.raise_if_lock_lost()
    written = ctx.client.patch("ConfigMap", names.topology, names.namespace, {"data": {pod: place.to_text()}})
    configmaps = {**ctx.observed.objects["ConfigMap"], names.topology: written}
    ctx.observed = ctx.observed.with_replaced_objects(ConfigMap=configmaps)
    ctx.handover.changed = True
    with suppress_http_status(403):  # then the kubelet updates the file a minute later
        ctx.client.patch("Pod", pod, names.namespace, {"metadata": {"annotations": {LOCALITY: place.locality}}})
