# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Chooses the Kubernetes node for each new local volume. Pure."""

from __future__ import annotations

import typing as t

from ...._common.errors import Reason, Refusal
from ...._common.types import Object
from ...._common.wording import user_option_name
from ...spec.names import ordinal_in_name
from ...spec.pod_template import build_database_pod_template
from ...spec.spec import Spec
from ...state.kube_nodes import obstacles_by_kube_node, zones_by_kube_node
from ...state.observed import Observed
from ...state.scheduling import SpreadRules
from ...state.volumes import is_retired, kube_node_of
from ..plan import VOLUME_COLUMNS
from ..step import KubeNodeChoice, Step, VolumeStep


def choose_kube_nodes(
    spec: Spec, ordinals: t.Iterable[int], volumes: t.Iterable[Object], kube_nodes: t.Sequence[Object] | None
) -> dict[int, KubeNodeChoice]:
    """Choose a Kubernetes node for the new volume of each ordinal. `volumes` are the cluster's existing volumes.

    Prefer the zone with the fewest volumes of this cluster, then the node with the fewest, then the first name.
    `kube_nodes` is None if they may not be listed. Then the nodes in option `local_nodes` are used unchecked.
    Raise Refusal (reason `no_node`) if no node can be used.
    """
    used_nodes = [kube_node_of(volume) for volume in volumes]
    obstacles, all_zones = obstacles_by_kube_node(spec, kube_nodes), zones_by_kube_node(kube_nodes)
    zones = {name: all_zones.get(name, "") for name, reason in obstacles.items() if not reason}
    spread_rules = SpreadRules.from_pod(build_database_pod_template(spec))
    nodes_by_name = {node["metadata"]["name"]: node for node in kube_nodes or ()}
    choices: dict[int, KubeNodeChoice] = {}
    for ordinal in ordinals:
        excluded_nodes = spread_rules.find_unusable_nodes(
            [name for name in used_nodes if name], list(zones), nodes_by_name
        )
        usable_nodes = [name for name in zones if name not in excluded_nodes]
        if not usable_nodes:
            pod, unusable = spec.names.pod_name(ordinal), [*sorted(obstacles.items()), *sorted(excluded_nodes.items())]
            reason_for_each_node = "; ".join(f"{name} {reason}" for name, reason in unusable if reason)
            explanation = f"no Kubernetes node can take volume {pod}: {reason_for_each_node or 'there are no nodes'}"
            fewer = f"lower {user_option_name('replicas')}, " if ordinal >= 3 and "replicas" in spec.requested else ""
            remedy = (
                f"Add a Kubernetes node, allow more of them with {user_option_name('local_nodes')}, "
                f"{user_option_name('node_selector')} or tolerations, {fewer}or set "
                f"{user_option_name('anti_affinity')} to preferred."
            )
            raise Refusal(explanation, Reason.NO_NODE, remedy, node=pod)
        used_zones = [zones.get(name or "") for name in used_nodes]
        node = min(usable_nodes, key=lambda name: (used_zones.count(zones[name]), used_nodes.count(name), name))
        zone = zones[node]
        counts = [f"{used_zones.count(zone)} in zone {zone}"] if zone else []
        counts.append(f"{used_nodes.count(node)} on {node}")
        explanation = "the only node left" if len(usable_nodes) == 1 else f"fewest volumes so far: {', '.join(counts)}"
        choices[ordinal] = KubeNodeChoice(node, zone, explanation)
        used_nodes.append(node)
    return choices


def build_volume_table(
    spec: Spec, observed: Observed, steps: t.Sequence[Step], zones: t.Mapping[str, str]
) -> list[dict[str, t.Any]]:
    """Return a table of all local volumes, one row per ordinal: existing ones, and those that the steps create.

    `zones` has the zone of each Kubernetes node.
    """
    rows: dict[int, tuple[t.Any, ...]] = {}
    for name, volume in observed.volumes.items():
        node, ordinal = kube_node_of(volume), ordinal_in_name(name)
        if ordinal is not None:
            path, size = volume["spec"].get("local", {}).get("path"), volume["spec"]["capacity"]["storage"]
            explanation = "kept, but its database node has left" if is_retired(volume) else "kept"
            rows[ordinal] = node, zones.get(node or "") or None, path, size, explanation
    for step in steps:
        if isinstance(step, VolumeStep):
            choice = step.choice
            rows[step.ordinal] = choice.node, choice.zone or None, step.directory, spec.storage_size, choice.explanation
    return [dict(zip(VOLUME_COLUMNS, (ordinal, *row), strict=True)) for ordinal, row in sorted(rows.items())]
