# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Foresees in which zones the pods will run, and whether that survives the loss of one. Pure."""

from __future__ import annotations

import typing as t
from collections import Counter

from ..._common.types import Object
from ..spec.spec import Spec
from ..state import zone_loss
from ..state.kube_nodes import obstacles_by_kube_node, zones_by_kube_node
from ..state.observed import Observed


def may_change_zones(spec: Spec, observed: Observed) -> bool:
    """Return whether the run changes the number of nodes, or what they know about their zones."""
    return spec.replicas != observed.replicas or spec.locality != observed.stored_options.get("locality")


def foresee_zone_loss(
    spec: Spec,
    observed: Observed,
    volume_rows: t.Sequence[t.Mapping[str, t.Any]],
    kube_nodes: t.Sequence[Object] | None,
) -> str:
    """Return whether the cluster will survive the loss of a zone; "" if the run does not change that."""
    if not may_change_zones(spec, observed):
        return ""
    if kube_nodes is None:
        return zone_loss.describe_unknown("this account may not list Kubernetes nodes")
    if spec.storage == "local":
        homes = [row["kubernetes_node"] for row in volume_rows if row["ordinal"] < spec.replicas]
    else:
        homes = _foresee_scheduler(spec, observed, kube_nodes)
    if len(homes) < spec.replicas and spec.is_replicated:
        return zone_loss.describe_unknown("it depends on the zones of Kubernetes nodes that do not exist yet")
    zones = zones_by_kube_node(kube_nodes)
    return zone_loss.judge_planned_cluster(spec, [zones.get(home, "") for home in homes])


def _foresee_scheduler(spec: Spec, observed: Observed, kube_nodes: t.Sequence[Object]) -> list[str]:
    """Return the Kubernetes nodes of the pods that stay, and likely ones for as many new pods as fit."""
    homes = [home for pod in observed.expected_pods()[: spec.replicas] if (home := observed.kube_node_of(pod))]
    zones = zones_by_kube_node(kube_nodes)
    usable = {name for name, obstacle in obstacles_by_kube_node(spec, kube_nodes).items() if not obstacle}
    pods_by_zone = Counter(map(zones.get, homes))
    while len(homes) < spec.replicas:
        if spec.anti_affinity == "required":
            usable.difference_update(homes)
        if not usable:
            break
        homes.append(min(usable, key=lambda name: (pods_by_zone[zones[name]], name)))
        pods_by_zone[zones[homes[-1]]] += 1
    return homes
