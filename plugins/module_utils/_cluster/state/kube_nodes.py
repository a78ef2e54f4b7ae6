# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Kubernetes nodes: whether a database pod could run there, and their zones. Pure."""

from __future__ import annotations

import typing as t

from ..._common.types import Object
from ..spec.names import ZONE_LABEL
from ..spec.pod_template import build_database_pod_template
from ..spec.spec import Spec
from . import scheduling
from .scheduling import HOSTNAME_LABEL

REGION_LABEL = "topology.kubernetes.io/region"


def find_hostname_label(node: str, nodes: t.Iterable[Object] | None) -> str | None:
    """Return the hostname label of a Kubernetes node; None if it has none, or if nodes may not be listed."""
    labels = {item["metadata"]["name"]: item["metadata"].get("labels") or {} for item in nodes or ()}
    return labels.get(node, {}).get(HOSTNAME_LABEL)


def os_and_architecture(node: Object) -> tuple[str, str]:
    """Return the operating system and CPU architecture of a Kubernetes node, such as `linux` and `amd64`."""
    info = node.get("status", {}).get("nodeInfo") or {}
    return str(info.get("operatingSystem", "")).lower(), str(info.get("architecture", ""))  # virtual nodes write Linux


def runs_linux(node: Object) -> bool:
    """Return whether the Kubernetes node runs Linux. An unknown system counts as Linux."""
    return os_and_architecture(node)[0] in ("", "linux")


def find_new_pod_obstacle(node: Object, pod: Object) -> str | None:
    """Return why a new database pod must not be placed on this Kubernetes node; None if it can be."""
    if not runs_linux(node):
        return f"runs {os_and_architecture(node)[0].capitalize()}, but the database needs Linux"
    if node["spec"].get("unschedulable"):  # a cordoned node gets no new data, even if the pod tolerates it
        return scheduling.CORDONED
    return scheduling.find_scheduling_obstacle(node, pod)


def obstacles_by_kube_node(spec: Spec, nodes: t.Iterable[Object] | None) -> dict[str, str | None]:
    """Return for each Kubernetes node why no new database pod can run there; None for a suitable node.

    With local volumes and option `local_nodes`, the result has only the nodes in that option. They all count as
    suitable if `nodes` is None, which means that nodes may not be listed.
    """
    allowed_names = set(spec.local_nodes) if spec.storage == "local" else set()
    if nodes is None:
        return dict.fromkeys(allowed_names)
    pod = build_database_pod_template(spec)
    obstacles = {
        name: find_new_pod_obstacle(node, pod)
        for node in nodes
        if (name := node["metadata"]["name"]) in allowed_names or not allowed_names
    }
    return obstacles | dict.fromkeys(allowed_names - set(obstacles), "does not exist")


def zones_by_kube_node(nodes: t.Iterable[Object] | None) -> dict[str, str]:
    """Return the zone of each Kubernetes node by name; "" for a node without this label."""
    return {
        node["metadata"]["name"]: (node["metadata"].get("labels") or {}).get(ZONE_LABEL, "") for node in nodes or ()
    }


def localities_by_kube_node(nodes: t.Iterable[Object] | None) -> dict[str, str]:
    """Return the database's locality for each Kubernetes node that has a zone, such as `region=eu-1,zone=eu-1a`."""
    by_node = {}
    for node in nodes or ():
        labels = node["metadata"].get("labels") or {}
        if labels.get(ZONE_LABEL):
            tiers = [("region", labels.get(REGION_LABEL)), ("zone", labels[ZONE_LABEL])]
            by_node[node["metadata"]["name"]] = ",".join(f"{tier}={value}" for tier, value in tiers if value)
    return by_node
