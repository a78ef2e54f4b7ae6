# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Plans the steps that add and remove database nodes. Pure."""

from __future__ import annotations

import typing as t

from ..._common.errors import Reason, Refusal
from ..._common.remedy import Remedy, build_confirmation
from ..._common.types import Object
from ..._common.wording import pluralize, user_option_name
from ..._engine.parse import NodeRow
from ..spec.names import CLUSTER_ID, annotations_of, ordinal_in_name
from ..spec.operation_names import OperationName
from ..spec.pod_template import build_database_pod_template
from ..spec.spec import Spec
from ..state import volumes
from ..state.kube_nodes import find_new_pod_obstacle
from ..state.observed import Observed, ordinals_to_add
from ..state.store_identity import identity_from_annotations
from .machines import may_get_more_machines
from .step import Changes, NodeStep, ScaleOutStep, Step
from .step_kinds import Kind, Trait
from .volumes import old_stores


def refuse_fewer_replicas_than_pods_or_volumes(spec: Spec, observed: Observed) -> None:
    """Raise Refusal if a new StatefulSet would have fewer replicas than there are running pods or kept volumes.

    The StatefulSet controller would delete the surplus pods. Nodes whose volumes no pod uses would count as dead. In
    both cases, replicas of the data would be missing.
    """
    needed_replicas = max(volumes.ordinals_of(observed.pods), default=-1) + 1
    if needed_replicas > spec.replicas:
        last_pod = observed.names.pod_name(needed_replicas - 1)
        raise Refusal(
            f"StatefulSet {spec.name} does not exist, but pods up to {last_pod} run. With {spec.replicas} nodes, "
            "Kubernetes would delete the surplus pods before their data has moved",
            Reason.ORPHANED_PODS,
            f"Set {user_option_name('replicas')} to {needed_replicas}, then scale in.",
            remedies=[Remedy("", {"replicas": needed_replicas}, changes_inventory=True)],
            resumable=False,
        )
    kept_volumes = [
        ((ordinal_in_name(name) or 0) + 1, name)
        for name, claim_or_volume in (*observed.claims.items(), *observed.volumes.items())
        if CLUSTER_ID in annotations_of(claim_or_volume) and not volumes.is_retired(claim_or_volume)
    ]
    needed_replicas, volume = max(kept_volumes, default=(0, ""))
    if needed_replicas > spec.replicas:
        raise Refusal(
            f"{volume} still has the data of a node that was never decommissioned. With {spec.replicas} nodes this "
            "data would be missing",
            Reason.ORPHANED_VOLUMES,
            f"Set {user_option_name('replicas')} to {needed_replicas}, then scale in. Or delete the volume, if nobody "
            "needs its data.",
            remedies=[Remedy("", {"replicas": needed_replicas}, changes_inventory=True)],
            resumable=False,
        )


def refuse_too_few_nodes_for_anti_affinity(
    spec: Spec, observed: Observed, kube_nodes: t.Sequence[Object] | None
) -> None:
    """Raise Refusal (reason `no_node`) if each new pod needs its own Kubernetes node and there are too few."""
    if kube_nodes is None or spec.anti_affinity != "required" or spec.replicas <= observed.replicas:
        return
    if may_get_more_machines(spec, kube_nodes):
        return
    pod = build_database_pod_template(spec)
    obstacles = {node["metadata"]["name"]: find_new_pod_obstacle(node, pod) for node in kube_nodes}
    reasons = [f"{name} {explanation}" for name, explanation in obstacles.items() if explanation]
    usable = len(obstacles) - len(reasons)
    if usable < spec.replicas:
        option, details = user_option_name("anti_affinity"), f" ({'; '.join(reasons)})" if reasons else ""
        need = f"{spec.replicas} database nodes need as many Kubernetes nodes with {option}=required"
        remedy = f"Add Kubernetes nodes, lower {user_option_name('replicas')}, or set {option} to preferred."
        raise Refusal(f"{need}, but only {usable} can be used{details}", Reason.NO_NODE, remedy)


def plan_recommissioning(spec: Spec, observed: Observed) -> list[Step]:
    """Return the steps that cancel the decommissioning of nodes which the cluster should keep.

    This includes nodes of which a lost journal no longer says why they leave, but not those that the user has removed
    with playbook decommission, and not those that are gone.
    """
    requested, journal = "replicas" in spec.requested, observed.journal
    is_statefulset_missing = observed.statefulset is None
    pods = observed.expected_pods()[: spec.replicas]
    if is_statefulset_missing:
        pods = [pod for pod in map(observed.names.pod_name, range(spec.replicas)) if pod in observed.pods]
    steps: list[Step] = []
    for pod in pods:
        node, was_scaled_in = observed.database_node_of(pod), pod in journal.leaving_pods
        if was_scaled_in:
            stays = requested or not is_statefulset_missing
        else:
            stays = requested and pod not in journal.replacing and not journal.was_decommissioned(pod)
        if node is not None and node.is_decommissioning and stays and (was_scaled_in or _can_run(observed, pod, node)):
            title = f"node {node.id} was leaving and now stays"
            operation = OperationName.CREATE if is_statefulset_missing else OperationName.SCALE_IN
            is_requested = requested and was_scaled_in
            steps.append(
                NodeStep(
                    Kind.RECOMMISSION,
                    pod,
                    title=title,
                    operation=operation,
                    requested=is_requested,
                    pod=pod,
                    node_id=node.id,
                )
            )
    return steps


def _can_run(observed: Observed, pod: str, node: NodeRow) -> bool:
    """Return whether the node is live, or its pod still has its data. A pod that kubectl has added again has none."""
    identity = identity_from_annotations(observed.claim(ordinal_in_name(pod) or 0))
    return node.is_live or (identity is not None and identity.node_id == node.id)


def plan_scale_in(spec: Spec, observed: Observed, changes: Changes) -> list[Step]:
    """Return the steps that remove nodes, from the highest ordinal down, and clean up claims left without pods."""
    steps, local = [], spec.storage == "local"
    requested = "replicas" in spec.requested  # otherwise this run only completes an earlier scale in, or cleans up
    usable_claims = {name: claim for name, claim in observed.claims.items() if not volumes.is_retired(claim)}
    ordinals = volumes.ordinals_of(usable_claims).union(range(observed.replicas))
    for ordinal in sorted(ordinals.difference(range(spec.replicas)), reverse=True):
        pod = observed.names.pod_name(ordinal)
        node = observed.database_node_of(pod)
        storage_name = f"volume {observed.names.volume_name(ordinal)}" if local else "claim"
        title = f"node {node.id if node else 'unknown'} leaves, {storage_name}: {spec.volumes}"
        steps.append(
            Step(
                Kind.SCALE_IN,
                pod,
                title=title,
                operation=OperationName.SCALE_IN,
                requested=requested,
                pod=pod,
                local=local,
                policy=spec.volumes,
            )
        )
    if spec.replicas < observed.replicas:
        changes[f"StatefulSet/{spec.name} spec.replicas"] = (observed.replicas, spec.replicas)
    return steps


def refuse_or_warn_of_unconfirmed_scale_in(spec: Spec, observed: Observed, steps: t.Sequence[Step]) -> tuple[str, ...]:
    """Check that the user has confirmed how many nodes leave, because a mistyped number must not shrink a cluster.

    Raise Refusal if the confirmation is wrong. If it is missing, return a warning, or raise Refusal with option
    `strict`. From 2.0.0 on, it must never be missing. Nodes that are already leaving need no confirmation.
    """
    leaving = {step.pod for step in steps if step.has(Trait.REMOVES_NODE)}
    pods = [pod for pod in observed.expected_pods() if pod in leaving and pod not in observed.journal.leaving_pods]
    count = len(pods)
    if not pods or spec.confirm in (str(count), spec.name):
        return ()
    if spec.confirm is None and not spec.strict:
        return (
            f"{pluralize(count, 'node')} of {spec.name} will leave ({', '.join(pods)}) without a confirmation. From "
            f"2.0.0 this needs kaiwudb_confirm={count}, the number of nodes that leave. With kaiwudb_strict=true it "
            "is needed now.",
        )
    explanation = (
        f"{user_option_name('confirm')}: {pluralize(count, 'node')} would leave {spec.name} "
        f"({', '.join(pods)}), after their data has moved to the others"
    )
    remedy = f"To confirm this, give {count}, the number of nodes that leave, or {spec.name!r}"
    raise Refusal(
        explanation,
        Reason.INVALID_OPTION,
        remedy,
        remedies=[build_confirmation(count)],
        option="confirm",
        resumable=False,
    )


def plan_scale_out(spec: Spec, observed: Observed, changes: Changes) -> list[Step]:
    """Return the steps that add nodes, one after the other, because only one node can join at a time.

    Pods whose claims still have data were removed by somebody else, for example with `kubectl scale`. They come back
    together, because they may have no quorum without each other.
    """
    new_ordinals = ordinals_to_add(spec, observed)
    returning_ordinals = [
        ordinal
        for ordinal in new_ordinals
        if (claim := old_stores.find_reusable_claim(observed, ordinal)) is not None
        and not volumes.is_retired(claim)
        and old_stores.find_decommissioned_owner_of_data(spec, observed, ordinal) is None
    ]
    steps: list[Step] = []
    for ordinal in new_ordinals:
        pod, size, remark = observed.names.pod_name(ordinal), ordinal + 1, ""
        if ordinal in returning_ordinals:
            size, remark = returning_ordinals[-1] + 1, ", with the data that is still there"
        elif spec.single_replica:
            remark = ", for new tables only"
        title = f"replicas {ordinal} → {size}{remark}"
        steps.append(
            ScaleOutStep(
                Kind.SCALE_OUT,
                pod,
                title=title,
                operation=OperationName.SCALE_OUT,
                requested=True,
                pod=pod,
                replicas=size,
            )
        )
    if steps:
        changes[f"StatefulSet/{spec.name} spec.replicas"] = (observed.replicas, spec.replicas)
    return steps
