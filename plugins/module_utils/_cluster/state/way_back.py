# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""What to do if a database node is down or leaving. Pure."""

from __future__ import annotations

from ..._common.errors import Reason
from ..._common.remedy import Remedy
from ..._common.types import Object
from ..._common.wording import user_option_name
from ..._engine.parse import NodeRow
from ..spec import names
from ..spec.operation_names import OperationName
from .drained_pods import check_pod_not_drained
from .not_serving import explain_pod_outage, find_kube_node_and_problem
from .observed import Observed
from .pods import find_start_failure, is_crashing
from .revisions import has_newest_template
from .scheduling import CORDONED, GONE, NOT_READY, Tainted
from .unfinished_change import PLACEMENT_OPTIONS, build_undoing_remedy, find_earlier_values
from .verdict import Cause
from .volumes import is_retired

_MIN_NODES = 3


def describe_kube_node_remedy(observed: Observed, pod: str) -> str:
    """Return what to do about the Kubernetes node of a pod, as sentences; "" if nothing is wrong with it."""
    node, problem = find_kube_node_and_problem(observed, pod) or ("", "")
    if not problem:
        return ""
    if remedies := _list_ways_without_replacement(observed, pod, node, problem):
        return " ".join(remedy.first for remedy in remedies)
    playbook = f"playbook replace_node, kaiwudb_node={pod}"
    if problem == GONE:
        return f"Replace the database node ({playbook})."
    if problem == NOT_READY:
        return f"Bring {node} back. If it is lost for good, replace the database node ({playbook}, kaiwudb_lost=true)."
    return (
        f"{describe_how_to_make_node_schedulable(node, problem)}. If {node} will not run this pod any more, "
        f"replace the database node and give up its data on {node} ({playbook}, kaiwudb_lost=true)."
    )


def list_remedies_for_kube_node(observed: Observed, pod: str) -> list[Remedy]:
    """Return the remedies for what is wrong with the Kubernetes node of a pod; [] if nothing is."""
    node, problem = find_kube_node_and_problem(observed, pod) or ("", "")
    if not problem:
        # The volume of a storage class may be tied to the Kubernetes node in maintenance.
        drained = observed.journal.window.get("node")
        is_unplaced = pod in observed.pods and not observed.kube_node_of(pod)
        return [build_end_of_maintenance(drained)] if drained and is_unplaced else []
    if remedies := _list_ways_without_replacement(observed, pod, node, problem):
        return remedies
    if problem == GONE:
        return [Remedy("replace_node", {"node": pod}, is_decision=True)]
    replacement = Remedy("replace_node", {"node": pod, "lost": True}, is_decision=True)
    if problem == CORDONED and (observed.journal.window.get("node") == node or _is_cordoned_by_us(observed, node)):
        return [build_end_of_maintenance(node), replacement]
    first = f"Bring {node} back" if problem == NOT_READY else describe_how_to_make_node_schedulable(node, problem)
    return [Remedy(first=f"{first}."), replacement]


def _list_ways_without_replacement(observed: Observed, pod: str, node: str, problem: str) -> list[Remedy]:
    """Return the remedies for a pod that replace_node refuses: one that has to end, or that clears a former volume."""
    comeback = Remedy(first=f"Bring {node} back.")
    if pod in observed.pods and (pod not in observed.expected_pods() or observed.stopped_since):
        if problem != NOT_READY:
            return [Remedy(first="Wait until Kubernetes has removed the pod.")]
        deletion = f"If it is switched off for good, delete its Node (kubectl delete node {node})."
        return [comeback, Remedy(first=deletion, is_decision=True)]
    ordinal = names.ordinal_in_name(pod) or 0
    if pod == observed.names.pod_name(ordinal):
        return []
    volume = observed.volume(ordinal)
    if volume is None or not is_retired(volume):
        return [comeback]
    commands = f"kubectl delete persistentvolume {volume['metadata']['name']}"
    if observed.claim(ordinal):
        claim = f"persistentvolumeclaim {observed.names.claim_name(ordinal)} -n {observed.names.namespace}"
        commands = f"kubectl delete {claim}; {commands}"
    return [comeback, Remedy(first=f"If it is lost for good, delete the former volume ({commands}).", is_decision=True)]


def _is_cordoned_by_us(observed: Observed, node: str) -> bool:
    return names.CORDONED in names.annotations_of(observed.kube_nodes.get(node))


def build_end_of_maintenance(kube_node: str) -> Remedy:
    return Remedy("maintain_node", {"kubernetes_node": kube_node, "maintenance_state": "ready"})


def build_wait_for_pods(observed: Observed) -> Remedy:
    """Return the run that updates and awaits the pods, or tells why they are down. Another size or image has to wait."""
    return Remedy("deploy", {"image": observed.image, "replicas": observed.replicas} if observed.initialized else {})


def build_replacement_of_store(observed: Observed, pod: str) -> Remedy:
    """Return the remedy that puts a pod's store aside, and gives it an empty one on the same Kubernetes node."""
    variables = {"node": pod, "volumes": "archive"}
    kube_node = observed.kube_node_of(pod)
    is_in_maintenance = kube_node == observed.journal.window.get("node")
    if observed.stored_options.get("storage") == "local" and kube_node and not is_in_maintenance:
        variables["kubernetes_node"] = kube_node
    return Remedy("replace_node", variables, is_decision=True)


def list_remedies_for_down_pod(observed: Observed, pod: str) -> list[Remedy]:
    """Return the remedies for a pod that does not serve, as far as its objects and the journal tell the cause."""
    if remedies := list_remedies_for_kube_node(observed, pod):
        return remedies
    if pod in observed.journal.replacing:
        return [Remedy("replace_node", {"node": pod})]
    if ways_out_of_drain := check_pod_not_drained(observed, pod).remedies:
        return list(ways_out_of_drain)
    if undoing := list_remedies_for_failed_change(observed, pod) or list_scale_back(observed, pod):
        return undoing
    are_most_down = len(observed.unready_pods) * 2 > observed.replicas
    if pod not in observed.pods or (are_most_down and not has_newest_template(observed, observed.pods[pod])):
        return [build_wait_for_pods(observed)]
    failure = find_start_failure(observed.pods[pod])
    is_store_innocent = failure and (failure.never == Reason.IMAGE_PULL or Cause.FEW_RESOURCES in failure.cause)
    if is_store_innocent or observed.nodes is None:  # no pod can be replaced without a majority
        correction = Remedy("deploy", first=f"Correct the cause: {explain_pod_outage(observed, pod)}.")
        earlier_values = find_earlier_values(observed)
        return [correction, build_undoing_remedy(earlier_values)] if earlier_values else [correction]
    return [Remedy(first=f"Bring {pod} back."), build_replacement_of_store(observed, pod)]


def list_remedies_for_failed_change(observed: Observed, pod: str) -> list[Remedy]:
    """Return the run that undoes an unfinished rollout; [] if there is none, or if it cannot be the cause."""
    live_pod = observed.pods.get(pod)
    earlier_values = find_earlier_values(observed)
    was_down_before = len(observed.journal.operation.down) * 2 > observed.replicas
    if not earlier_values or was_down_before or (live_pod and not has_newest_template(observed, live_pod)):
        return []
    failing_pods = [each for each in observed.pods.values() if is_crashing(each) or find_start_failure(each)]
    are_only_places_missing = live_pod in failing_pods and all(map(_has_no_place, failing_pods))
    if are_only_places_missing and PLACEMENT_OPTIONS.isdisjoint(earlier_values):
        return []
    return [build_undoing_remedy(earlier_values)]


def _has_no_place(pod: Object) -> bool:
    """Return whether a pod cannot be scheduled, for another reason than its processors or memory."""
    failure = find_start_failure(pod)
    return bool(failure and failure.never == Reason.UNSCHEDULABLE and Cause.FEW_RESOURCES not in failure.cause)


def list_scale_back(observed: Observed, pod: str) -> list[Remedy]:
    """Return the run that calls off a scale out, if the pod is the last one, and has not joined the cluster."""
    ordinal = names.ordinal_in_name(pod) or 0
    has_never_joined = observed.nodes is not None and ordinal >= _MIN_NODES and not observed.database_node_of(pod)
    is_new = has_never_joined or observed.journal.operation.name == OperationName.SCALE_OUT
    if not is_new or pod not in observed.expected_pods()[-1:]:
        return []
    return [Remedy("scale", {"replicas": ordinal, "confirm": 1}, is_decision=True, changes_inventory=True)]


def list_remedies_for_leaving_node(observed: Observed, node: NodeRow) -> list[Remedy]:
    """Return the ways to end the departure of a node whose pod still runs: remove the pod, renew it, or keep the node."""
    pod = observed.pod_of_database_node(node)
    if pod in observed.journal.replacing:
        return [Remedy("replace_node", {"node": pod})]
    remedies = [Remedy("decommission", {"node": pod or f"id={node.id}", "node_state": "active"}, is_decision=True)]
    if pod in observed.expected_pods()[_MIN_NODES:][-1:]:
        scale_in = {"replicas": observed.replicas - 1, "confirm": 1}
        remedies.insert(0, Remedy("scale", scale_in, is_decision=True, changes_inventory=True))
    elif pod and pod not in observed.journal.leaving_pods:
        remedies.append(build_replacement_of_store(observed, pod))
    return remedies


def describe_how_to_make_node_schedulable(node: str, problem: str) -> str:
    """Return how to make a ready Kubernetes node accept the pod again, as the beginning of a sentence."""
    if problem == CORDONED:
        return f"Uncordon it (kubectl uncordon {node})"
    if isinstance(problem, Tainted):
        option = user_option_name("tolerations")
        return f"Remove the taint (kubectl taint node {node} {problem.key}-), or tolerate it ({option})"
    return f"Correct this on Kubernetes node {node}"
