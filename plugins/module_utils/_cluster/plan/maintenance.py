# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Plans the maintenance of a Kubernetes node: evict the cluster's pods from it, and later take it back into service. Pure.

While the node is away, the database must not replace the replicas on it. So the time after which it counts a node as dead is
raised. The journal keeps the former value, so that any later run can restore it.
"""

from __future__ import annotations

import typing as t
from functools import partial

from ..._common.errors import Reason, Refusal
from ..._common.remedy import Remedy
from ..._common.times import parse_duration
from ..._common.types import Object
from ..._common.wording import user_option_name
from ..spec.names import CORDONED, annotations_of
from ..spec.operation_names import OperationName
from ..spec.spec import Spec
from ..state.observed import Observed, are_all_pods_serving
from ..state.scheduling import CORDON_TAINT, tolerates_cordon
from ..state.volumes import kube_node_of
from .plan import Plan
from .step import Changes, MaintenanceStep, Step
from .step_kinds import Kind
from .volumes.claims import refuse_loss_of_terminating_volumes

OPERATION = OperationName.MAINTAIN_NODE
STORE_DEAD_SETTING = "server.time_until_store_dead"
MIN_STORE_DEAD_SECONDS = 75  # the database refuses smaller values


class CordonedStep(MaintenanceStep):
    """A step of a drain that runs while the Kubernetes node is cordoned."""


class UndoStep(MaintenanceStep):
    """A step that undoes a change of the drain: the cordon, or the longer timeout for dead nodes."""


def _pods_on_kube_node(observed: Observed, kube_node: str) -> list[str]:
    """Return the cluster's pods on this Kubernetes node, including those that are being deleted."""
    return sorted(name for name, pod in observed.pods.items() if pod["spec"].get("nodeName") == kube_node)


def _pods_with_volume_on(observed: Observed, kube_node: str) -> list[str]:
    """Return the pods whose local volume is on this Kubernetes node, whether they run at the moment or not."""
    return [
        pod
        for ordinal, pod in enumerate(observed.expected_pods())
        if (volume := observed.volume(ordinal)) is not None and kube_node_of(volume) == kube_node
    ]


def is_cordoned_by_collection(kube_node: Object) -> bool:
    """Return whether the collection has cordoned the Kubernetes node, for this cluster or for another one."""
    return CORDONED in annotations_of(kube_node)


def _is_dead_node_timeout_extended(window: Object, kube_node: str, needed_seconds: int) -> bool:
    """Return whether an earlier drain of this Kubernetes node has set the timeout to at least `needed_seconds`."""
    raised = parse_duration(str(window.get("raised") or "")) or 0.0
    return bool(window.get("node") == kube_node and window.get("set")) and raised >= needed_seconds


def _build_maintenance_step(
    kube_node: str, kind: Kind, title: str, step_class: type[MaintenanceStep] = MaintenanceStep, **fields: t.Any
) -> Step:
    subject = fields.get("pod") or kube_node
    return step_class(kind, subject, title=title, operation=OPERATION, kube_node=kube_node, **fields)


def plan_kube_node_drain(
    spec: Spec, observed: Observed, node_name: str, kube_node: Object | None, dead_after_seconds: int
) -> Plan:
    """Return the plan that cordons a Kubernetes node and evicts the cluster's pods from it.

    `dead_after_seconds` is how long the database should wait for an evicted pod before it counts its node as dead.
    """
    if kube_node is None:
        remedy = "Check its name (kubectl get nodes)."
        raise Refusal(f"there is no Kubernetes node {node_name}", Reason.UNKNOWN_NODE, remedy, resumable=False)
    pods, window = _pods_on_kube_node(observed, node_name), observed.journal.window
    _refuse_pods_that_cannot_be_evicted(spec, observed, node_name, pods)
    build_step, steps = partial(_build_maintenance_step, node_name), []
    changes: Changes = {f"Pod/{pod} on {node_name}": ("runs", None) for pod in pods}
    # Somebody else may have evicted the pods already.
    is_affected = pods or _pods_with_volume_on(observed, node_name)
    if is_affected and spec.is_replicated and not _is_dead_node_timeout_extended(window, node_name, dead_after_seconds):
        title = f"{STORE_DEAD_SETTING} is raised until the node is back"
        steps.append(build_step(Kind.EXTEND, title, seconds=dead_after_seconds, pods=tuple(pods)))
    if not kube_node["spec"].get("unschedulable"):
        steps.append(build_step(Kind.CORDON, "no new pods"))
        changes[f"Node/{node_name} spec.unschedulable"] = (None, True)
    effect = "stays Pending until it is uncordoned" if spec.storage == "local" else "moves to where its volume can go"
    if spec.single_replica:
        effect += ". Until it serves again, inserts fail and queries hang: stop the applications first"
    # Evict the next pod only after the previous one is ready again elsewhere. An earlier run may have evicted that one.
    must_wait = window.get("node") == node_name and any(
        pod not in pods and not observed.is_serving(pod) for pod in observed.expected_pods()
    )
    for index, pod in enumerate(pods):
        if must_wait or index:
            title = "until every other pod serves"
            steps.append(build_step(Kind.RETURN, title, CordonedStep, ignored_pods=tuple(pods[index:])))
        uid = observed.pods[pod]["metadata"]["uid"]
        steps.append(build_step(Kind.EVICT, f"within its disruption budget; {effect}", CordonedStep, pod=pod, uid=uid))
    refuse_loss_of_terminating_volumes(observed, steps)
    # An earlier run may have been killed after the last eviction, before it checked the ranges.
    if not steps and observed.journal.operation.name == OPERATION:
        last_check = build_step(Kind.KEPT, "every range has its majority", CordonedStep)
        steps = [last_check if spec.is_replicated else Step(Kind.CLOSE, title="completes an earlier run")]
    summary = f"drain {node_name} of {', '.join(pods)}" if pods else f"drain {node_name}"
    return Plan(f"{spec.name}: {summary if steps else 'nothing to do'}", tuple(steps), changes=changes)


def _refuse_pods_that_cannot_be_evicted(spec: Spec, observed: Observed, node_name: str, pods: list[str]) -> None:
    if spec.storage == "local" and len(pods) > 1:
        explanation = (
            f"{' and '.join(pods)} both run on {node_name}, and their volumes cannot move, so they would be down "
            "at the same time"
        )
        remedy = "Move one of them first (playbook decommission, then replace_node)."
        raise Refusal(
            explanation,
            Reason.SEVERAL_PODS,
            remedy,
            remedies=[Remedy("decommission", {"node": pods[0]}, is_decision=True)],
            node=pods[0],
            resumable=False,
        )
    for pod in pods:
        if tolerates_cordon(observed.pods[pod]):
            explanation = f"{pod} tolerates {CORDON_TAINT}, so it would return to {node_name} at once"
            remedy = f"Remove this toleration first (tolerations, or {user_option_name('pod_overrides')})."
            raise Refusal(explanation, Reason.TOLERATES_CORDON, remedy, node=pod, resumable=False)


def plan_end_of_maintenance(spec: Spec, observed: Observed, node_name: str, kube_node: Object | None) -> Plan:
    """Return the plan that uncordons a Kubernetes node, waits for its pods, and restores the timeout for dead nodes.

    If the node no longer exists, the timeout is still restored. A node that somebody else has cordoned stays cordoned.
    """
    window = observed.journal.window
    build_step, steps = partial(_build_maintenance_step, node_name), []
    changes: Changes = {}
    is_cordoned = kube_node is not None and kube_node["spec"].get("unschedulable")
    # This step also removes the annotation, if somebody has uncordoned the node by hand.
    if kube_node is not None and is_cordoned_by_collection(kube_node):
        steps.append(build_step(Kind.UNCORDON, "allow pods again", UndoStep))
        changes = {f"Node/{node_name} spec.unschedulable": (True, None)} if is_cordoned else {}
    elif is_cordoned:
        for pod in _pods_with_volume_on(observed, node_name):
            if not observed.is_serving(pod):
                explanation = f"somebody else cordoned {node_name}, and {pod} can only run there"
                remedy = f"Uncordon it (kubectl uncordon {node_name}), then run again."
                raise Refusal(explanation, Reason.CORDONED_BY_OTHERS, remedy, node=pod)
    if not window or window.get("node") == node_name:  # pods on another node in maintenance do not come back now
        if not are_all_pods_serving(observed):
            steps.append(build_step(Kind.RETURN, "until every pod is ready and live"))
        if window:
            steps.append(build_step(Kind.RESTORE, f"{STORE_DEAD_SETTING} back to {window.get('was')}", UndoStep))
        if steps or observed.journal.operation.name == OPERATION:
            steps.append(build_step(Kind.WHOLE, "until all ranges are whole"))
    summary = f"take {node_name} back" if steps else "nothing to do"
    return Plan(f"{spec.name}: {summary}", tuple(steps), changes=changes)
