# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Plans the ConfigMap that tells each pod the zone of its volume. Pure."""

from __future__ import annotations

import typing as t

from ..._common.errors import Reason, Refusal
from ..._common.types import Object
from ..._common.wording import user_option_name
from ..spec import diff, manifests
from ..spec.names import ordinal_in_name
from ..spec.operation_names import OperationName
from ..spec.spec import Spec
from ..state.kube_nodes import localities_by_kube_node
from ..state.observed import Observed, ordinals_to_add
from .step import Changes, ObjectStep, Step
from .step_kinds import Kind


class Place(t.NamedTuple):
    """The entry of a pod in the ConfigMap, if the scheduler chooses the zones."""

    locality: str
    kube_node: str

    def to_text(self) -> str:
        return f"{self.locality}\n{self.kube_node}\n"


def read_recorded_place(observed: Observed, pod: str) -> Place:
    """Return the pod's entry in the ConfigMap, with empty texts if it has none."""
    entries = observed.objects["ConfigMap"].get(observed.names.topology, {}).get("data") or {}
    locality, _newline, kube_node = entries.get(pod, "").partition("\n")
    return Place(locality, kube_node.strip())


def plan_topology_configmap(
    spec: Spec,
    observed: Observed,
    volume_rows: t.Sequence[t.Mapping[str, t.Any]],
    kube_nodes: t.Sequence[Object] | None,
    changes: Changes,
) -> list[Step]:
    """Return the step that creates or updates the ConfigMap with each pod's zone. No pod restarts for it.

    `volume_rows` says on which Kubernetes node each pod's volume is (see `placement.build_volume_table`).
    """
    if spec.scheduler_chooses_zones:
        return _plan_places_of_running_pods(spec, observed, kube_nodes, changes)
    if not spec.passes_zone_to_pods or kube_nodes is None:
        return []
    name = observed.names.topology
    existing = observed.objects["ConfigMap"].get(name)
    recorded = {
        pod: text.strip()
        for pod, text in ((existing or {}).get("data") or {}).items()
        if (ordinal_in_name(pod) or 0) < max(spec.replicas, observed.replicas)
    }
    # Nodes without a zone have "". Kubernetes nodes that are missing at the moment are left out, so their pods keep their zones.
    zone_by_node = {node["metadata"]["name"]: "" for node in kube_nodes} | localities_by_kube_node(kube_nodes)
    zones = {
        observed.names.pod_name(row["ordinal"]): zone_by_node[row["kubernetes_node"]]
        for row in volume_rows
        if row["kubernetes_node"] in zone_by_node and row["ordinal"] < spec.replicas
    }
    new_zones = {pod: zone for pod, zone in zones.items() if zone and recorded.get(pod) != zone}
    desired = manifests.build_topology_configmap(spec, {pod: zone for pod, zone in (recorded | zones).items() if zone})
    operation = _choose_operation(spec, observed)
    title = ", ".join(f"{pod} {zone}" for pod, zone in sorted(new_zones.items()))
    changes.update({f"ConfigMap/{name} {pod}": (recorded.get(pod), zone) for pod, zone in new_zones.items()})
    if existing is None:
        if not new_zones:
            return []
        return [ObjectStep(Kind.CREATE, f"ConfigMap/{name}", title=title, operation=operation, desired=desired)]
    if not diff.find_differences(desired["data"], existing.get("data"), "data"):
        return []
    patch = diff.build_merge_patch(desired, existing)
    return [
        ObjectStep(
            Kind.REPAIR,
            f"ConfigMap/{name}",
            title=title or "pods that no longer exist",
            operation=operation,
            patch=patch,
        )
    ]


def _choose_operation(spec: Spec, observed: Observed) -> OperationName:
    """Return an operation that this run allows, because the pods that it creates or restarts read the ConfigMap."""
    if observed.statefulset is None:
        return OperationName.CREATE
    if ordinals_to_add(spec, observed):
        return OperationName.SCALE_OUT
    return OperationName.UPGRADE if observed.image != spec.image else OperationName.RECONFIGURE


def _plan_places_of_running_pods(
    spec: Spec, observed: Observed, kube_nodes: t.Sequence[Object] | None, changes: Changes
) -> list[Step]:
    """Return the step that records the zones of the ready pods. The others learn theirs while a run waits for them."""
    if kube_nodes is None and (observed.options_in_force or {}).get("locality") not in ("zone", "node"):
        cause = f"{user_option_name('locality')}={spec.locality} needs the right to list Kubernetes nodes"
        raise Refusal(cause, Reason.API_FORBIDDEN, "Grant it (examples/rbac/clusterrole.yml), or use none.", status=403)
    name = observed.names.topology
    localities = localities_by_kube_node(kube_nodes)
    moved = {}
    for pod in observed.ready_pods:
        kube_node = observed.kube_node_of(pod) or ""
        recorded = read_recorded_place(observed, pod)
        place = Place(localities.get(kube_node, recorded.locality), kube_node)
        if place.locality != recorded.locality or not recorded.kube_node:
            moved[pod] = place
            changes[f"ConfigMap/{name} {pod}"] = (recorded.locality or None, place.locality)
    data = {pod: place.to_text() for pod, place in moved.items()}
    title = ", ".join(f"{pod} {place.locality or 'without a zone'}" for pod, place in moved.items())
    operation = _choose_operation(spec, observed)
    if name not in observed.objects["ConfigMap"]:
        desired = spec.names.build_manifest("ConfigMap", name, data=data)
        return [
            ObjectStep(
                Kind.CREATE,
                f"ConfigMap/{name}",
                title=title or "it tells pods their zones",
                operation=operation,
                desired=desired,
            )
        ]
    if not moved:
        return []
    return [ObjectStep(Kind.REPAIR, f"ConfigMap/{name}", title=title, operation=operation, patch={"data": data})]
