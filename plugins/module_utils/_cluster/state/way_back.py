# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""What to do if a database node is down because of its Kubernetes node. Pure."""

from __future__ import annotations

from ..._common.wording import user_option_name
from .not_serving import find_kube_node_and_problem
from .observed import Observed
from .scheduling import CORDONED, GONE, NOT_READY, Tainted


def describe_kube_node_remedy(observed: Observed, pod: str) -> str:
    """Return what to do about the Kubernetes node of a pod, as sentences; "" if nothing is wrong with it."""
    node, problem = find_kube_node_and_problem(observed, pod) or ("", "")
    if not problem:
        return ""
    playbook = f"playbook replace_node, kaiwudb_node={pod}"
    if problem == GONE:
        return f"Replace the database node ({playbook})."
    if problem == NOT_READY:
        return f"Bring {node} back. If it is lost for good, replace the database node ({playbook}, kaiwudb_lost=true)."
    return (
        f"{describe_how_to_make_node_schedulable(node, problem)}. If {node} will not run this pod any more, "
        f"replace the database node and give up its data on {node} ({playbook}, kaiwudb_lost=true)."
    )


def describe_how_to_make_node_schedulable(node: str, problem: str) -> str:
    """Return how to make a ready Kubernetes node accept the pod again, as the beginning of a sentence."""
    if problem == CORDONED:
        return f"Uncordon it (kubectl uncordon {node})"
    if isinstance(problem, Tainted):
        option = user_option_name("tolerations")
        return f"Remove the taint (kubectl taint node {node} {problem.key}-), or tolerate it ({option})"
    return f"Correct this on Kubernetes node {node}"
