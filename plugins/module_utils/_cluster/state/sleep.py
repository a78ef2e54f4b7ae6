# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""What is known about a cluster that playbook stop has stopped. Pure."""

from __future__ import annotations

from ..._common.errors import Reason, Refusal
from ..._common.quantities import format_bytes, parse_quantity
from ..._common.remedy import Remedy
from ..._common.wording import pluralize
from .observed import Observed
from .volumes import actual_size, kube_node_of, requested_size


def build_stopped_refusal(observed: Observed) -> Refusal:
    """Return the error for a task that needs the database of a stopped cluster. It says how to start the cluster."""
    explanation = f"{observed.names.name} was stopped at {observed.stopped_since}"
    return Refusal(
        explanation, Reason.STOPPED, "To start it, run playbook start.", remedies=[Remedy("start")], resumable=False
    )


def describe_costs_of_stopped_cluster(observed: Observed) -> str:
    """Return what a stopped cluster still needs and costs, as sentences."""
    sizes = [actual_size(claim) or requested_size(claim) for claim in observed.claims.values()]
    total = float(sum(parse_quantity(size) for size in sizes if size))
    services = observed.objects["Service"]
    balancers = [name for name, service in services.items() if service["spec"].get("type") == "LoadBalancer"]
    costs = [
        pluralize(len(sizes), "volume") + (f" ({format_bytes(total)})" if total else ""),
        *(f"the load balancer of Service {name}" for name in balancers),
        "any backups",
    ]
    warning = ""
    if kube_nodes := sorted({node for volume in observed.volumes.values() if (node := kube_node_of(volume))}):
        costs.append(f"Kubernetes nodes {', '.join(kube_nodes)}")
        warning = " Do not delete these nodes: their disks have the data."
    return f"Still costs money: {', '.join(costs)}.{warning}"
