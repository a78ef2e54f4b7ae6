# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Why a pod does not serve, and what is wrong with its Kubernetes node. Pure."""

from __future__ import annotations

from ..._common.errors import Reason
from ..._common.wording import pluralize, user_option_name
from ..._engine.parse import NodeRow
from ..spec.names import ordinal_in_name
from . import pods
from .drained_pods import check_pod_not_drained
from .observed import Observed
from .scheduling import GONE, NOT_READY, find_scheduling_obstacle, is_kube_node_ready


def describe_kube_node_problem(observed: Observed, pod: str) -> str:
    """Return what is wrong with a pod's Kubernetes node, such as `w2 is cordoned`; "" if nothing is, or if it is not known."""
    return " ".join(find_kube_node_and_problem(observed, pod))


def find_kube_node_and_problem(observed: Observed, pod: str) -> tuple[str, str] | tuple[()]:
    """Return the name of a pod's Kubernetes node and what is wrong with it; () if nothing is, or if it is not known."""
    live_pod, kube_node = observed.pods.get(pod), observed.kube_node_of(pod)
    if kube_node is None or kube_node not in observed.kube_nodes:
        return ()
    node = observed.kube_nodes[kube_node]
    is_running = live_pod is not None and bool(live_pod["spec"].get("nodeName"))
    # A pod that does not exist will be created from the template.
    template = observed.statefulset["spec"]["template"] if observed.statefulset else {}
    if node is None:
        problem: str | None = GONE
    elif is_running and not is_kube_node_ready(node):
        problem = NOT_READY
    elif is_running and not pods.is_being_deleted(live_pod):
        problem = None  # taints and labels do not affect a running pod, but the one that will replace it
    else:
        problem = find_scheduling_obstacle(node, live_pod or template)
    return (kube_node, problem) if problem else ()


def explain_pod_outage(observed: Observed, pod: str) -> str:
    """Return why a pod does not serve, as a clause that begins with the pod's name."""
    live_pod, kube_node = observed.pods.get(pod), observed.kube_node_of(pod)
    if node_and_problem := find_kube_node_and_problem(observed, pod):
        return f"{pod} belongs on Kubernetes node {', which '.join(node_and_problem)}"
    on_node = f" on Kubernetes node {kube_node}" if kube_node else ""
    if live_pod is None:
        return f"{pod} does not exist"
    if drained := check_pod_not_drained(observed, pod).why:
        return drained
    if pods.is_pod_ready(live_pod):
        return f"{pod} is ready{on_node}, but no other node reaches it"
    start_failure = pods.find_start_failure(live_pod)
    if start_failure and (claim := _describe_unbound_claim(observed, pod)):
        return f"{pod} has no volume, because {claim}"
    return f"{pod} {start_failure.predicate}" if start_failure else f"{pod} is not ready{on_node}"


def _describe_unbound_claim(observed: Observed, pod: str) -> str:
    """Return a clause such as `claim datadir-kw-0 is Pending` if the pod's claim has no volume; "" otherwise."""
    claim = observed.claim(ordinal_in_name(pod) or 0) or {}
    phase = claim.get("status", {}).get("phase", "Bound")
    return "" if phase == "Bound" else f"claim {claim['metadata']['name']} is {phase}"


def describe_start_failure_and_restarts(observed: Observed, pod: str, other_findings: str = "") -> str:
    """Return why a pod does not start, and how often it was restarted; "" if nothing is known.

    Problems of its Kubernetes node are left out, because `describe_kube_node_problem` returns them. `other_findings`
    is appended: a text from the pod's log or from the StatefulSet's events.
    """
    live_pod, claim = observed.pods.get(pod), _describe_unbound_claim(observed, pod)
    if observed.stopped_since and not claim:
        return ""
    if drained := check_pod_not_drained(observed, pod).predicate:
        return drained
    start_failure = pods.find_start_failure(live_pod) if live_pod else None
    has_own_cause = start_failure is not None and start_failure.never != Reason.UNSCHEDULABLE
    cause = "" if live_pod else "does not exist"
    if start_failure:
        cause = start_failure.predicate
    if not has_own_cause and (claim or find_kube_node_and_problem(observed, pod)):
        cause = ""  # the node or the claim explains it better than the scheduler does
    restarts = ""
    if live_pod and (count := pods.restart_count_of(live_pod)):
        last = pods.describe_last_termination(live_pod)
        restarts = f"restarted {pluralize(count, 'time')}{f', last after: {last}' if last else ''}"
        if "OOMKilled" in last:
            restarts += f" (deploy with a larger {user_option_name('memory')})"
    return "; ".join(filter(None, (cause, claim, restarts, other_findings)))


def format_node_with_pod(observed: Observed, node: NodeRow) -> str:
    """Return the id of a database node with the name of its pod, such as `2 (kw-1)`."""
    pod = observed.pod_of_database_node(node)
    return f"{node.id} ({pod})" if pod else str(node.id)


def find_pod_that_lost_its_data(observed: Observed, node: NodeRow) -> str:
    """Return the pod of this dead database node if the pod lost its data and now serves as a new node; else ""."""
    if node.is_live or node.is_decommissioning:
        return ""
    same_address = [pod for pod in observed.expected_pods() if node in observed.all_database_nodes_of(pod)]
    return next((pod for pod in same_address if observed.is_serving(pod)), "")


def describe_pods_that_lost_their_data(observed: Observed) -> dict[str, str]:
    """Return the pods that have lost their data and serve as new database nodes, each with a message for the user."""
    return {
        pod: f"{pod} has lost its data and now serves as a new database node. To remove the old node {node.id}, run "
        f"playbook replace_node with kaiwudb_node={pod}"
        for node in observed.nodes or ()
        if (pod := find_pod_that_lost_its_data(observed, node))
    }


def describe_decommissioned_store(pod: str, node_id: int) -> str:
    return (
        f"pod {pod} came back with the data of node {node_id}, which was decommissioned, so it never accepts replicas"
    )
