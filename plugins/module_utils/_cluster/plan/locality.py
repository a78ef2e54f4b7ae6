# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Plans the ConfigMap that tells each pod the zone of its volume. Pure. PRIVATE to the collection."""

from __future__ import annotations

import typing as t

from ..spec import diff, manifests
from ..spec.names import ordinal_in_name
from ..state.kube_nodes import localities_by_kube_node
from ..state.observed import ordinals_to_add
from .step import ObjectStep, Step

if t.TYPE_CHECKING:
    from ..._common.types import Object
    from ..spec.spec import Spec
    from ..state.observed import Observed
    from .plan import Changes


def plan_topology_configmap(
    spec: Spec,
    observed: Observed,
    volume_rows: t.Sequence[t.Mapping[str, t.Any]],
    kube_nodes: t.Sequence[Object] | None,
    changes: Changes,
) -> list[Step]:
    """Return the step that creates or updates the ConfigMap with each pod's zone. No pod restarts for it.

    C(volume_rows) says on which Kubernetes node each pod's volume is (see C(placement.build_volume_table)).
    """
    if not spec.passes_zone_to_pods or kube_nodes is None:
        return []
    name = observed.names.topology
    existing = observed.objects["ConfigMap"].get(name)
    recorded = {
        pod: text.strip()
        for pod, text in ((existing or {}).get("data") or {}).items()
        if (ordinal_in_name(pod) or 0) < spec.replicas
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
    # Choose an operation that this run allows, because the pods that it creates or restarts read the ConfigMap.
    if observed.statefulset is None:
        operation = "create"
    elif ordinals_to_add(spec, observed):
        operation = "scale_out"
    else:
        operation = "upgrade" if observed.image != spec.image else "reconfigure"
    title = ", ".join(f"{pod} {zone}" for pod, zone in sorted(new_zones.items()))
    changes.update({f"ConfigMap/{name} {pod}": (recorded.get(pod), zone) for pod, zone in new_zones.items()})
    if existing is None:
        return [ObjectStep(f"create/ConfigMap/{name}", title, operation, desired=desired)] if new_zones else []
    if not diff.find_differences(desired["data"], existing.get("data"), "data"):
        return []
    patch = diff.build_merge_patch(desired, existing)
    return [ObjectStep(f"repair/ConfigMap/{name}", title or "pods that no longer exist", operation, patch=patch)]
