# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Plans with Kubernetes nodes that an autoscaler has yet to add. Pure."""

from __future__ import annotations

import typing as t

from ..._common.types import Object
from ..._common.wording import pluralize, user_option_name
from ..spec.spec import Spec
from ..state.kube_nodes import localities_by_kube_node, obstacles_by_kube_node
from ..state.observed import Observed

_NO_CLOUDS = ("", "kind", "k3s", "rke2")  # schemes of a node's providerID


def may_get_more_machines(spec: Spec, kube_nodes: t.Sequence[Object] | None) -> bool:
    """Return whether new pods may run on other Kubernetes nodes than these.

    An autoscaler cannot be seen before a pod waits for it. So every cloud is taken to have one, and no laptop.
    """
    if spec.storage != "dynamic":
        return False
    if not kube_nodes or localities_by_kube_node(kube_nodes):
        return True
    return any(node["spec"].get("providerID", "").partition(":")[0] not in _NO_CLOUDS for node in kube_nodes)


def awaits_first_machine(spec: Spec, kube_nodes: t.Sequence[Object] | None) -> bool:
    """Return whether it is known that every pod needs a machine that an autoscaler has yet to add."""
    if kube_nodes is None or not may_get_more_machines(spec, kube_nodes):
        return False
    return all(obstacles_by_kube_node(spec, kube_nodes).values())


def warn_of_too_few_kube_nodes(spec: Spec, observed: Observed, kube_nodes: t.Sequence[Object] | None) -> list[str]:
    """Return a warning if new pods can only start when an autoscaler adds machines."""
    if kube_nodes is None or spec.replicas <= observed.replicas or not may_get_more_machines(spec, kube_nodes):
        return []
    usable = sum(not obstacle for obstacle in obstacles_by_kube_node(spec, kube_nodes).values())
    needed = spec.replicas if spec.anti_affinity == "required" else 1
    if usable >= needed:
        return []
    return [
        f"{spec.name} needs {pluralize(needed, 'Kubernetes node')}, and {usable} can be used now. The run waits up to "
        f"{user_option_name('wait_timeout')} for an autoscaler to add the others, and fails if none begins to."
    ]
