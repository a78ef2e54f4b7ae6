# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Finds the free PersistentVolumes that a claim without a selector would take. Pure."""

from __future__ import annotations

import typing as t

from ...._common.types import Object
from ...state.observed import Observed
from ...state.scheduling import SpreadRules, can_use_volume, find_scheduling_obstacle
from ...state.volumes import claim_template_of, claim_template_size, is_smaller, storage_class_of


def list_free_volumes_for_pod(
    observed: Observed, pod: str, volumes: t.Iterable[Object], kube_nodes: t.Sequence[Object] | None
) -> list[str]:
    """Return the names of the unreserved volumes that suit a new claim of this pod, at a place where it could run.

    `kube_nodes` is None if they may not be listed. Then every place counts.
    """
    class_name = storage_class_of(claim_template_of(observed.statefulset)) or ""
    size = claim_template_size(observed.statefulset) or "0"
    places = _list_places_for_pod(observed, pod, kube_nodes or ())
    return [
        volume["metadata"]["name"]
        for volume in volumes
        if not volume["spec"].get("claimRef")
        and (storage_class_of(volume) or "") == class_name
        and not is_smaller(volume["spec"]["capacity"]["storage"], size)
        and (kube_nodes is None or any(can_use_volume(node, volume) for node in places))
    ]


def _list_places_for_pod(observed: Observed, pod: str, kube_nodes: t.Iterable[Object]) -> list[Object]:
    template = observed.statefulset_or_raise["spec"]["template"]
    nodes = {node["metadata"]["name"]: node for node in kube_nodes}
    candidates = [name for name, node in nodes.items() if not find_scheduling_obstacle(node, template)]
    occupied = [other["spec"].get("nodeName") or "" for name, other in observed.pods.items() if name != pod]
    unusable = SpreadRules.from_pod(template).find_unusable_nodes(occupied, candidates, nodes)
    return [nodes[name] for name in candidates if name not in unusable]
