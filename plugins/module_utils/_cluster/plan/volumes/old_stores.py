# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Handles volumes and claims that still have data of decommissioned nodes or of other clusters. Pure."""

from __future__ import annotations

import typing as t

from ...._common.errors import Reason, Refusal
from ...._common.remedy import Remedy
from ...._common.types import Object
from ...._common.wording import user_option_name
from ...._engine.parse import NodeRow
from ...spec.names import RETIRED, annotations_of
from ...spec.operation_names import OperationName
from ...spec.spec import Spec
from ...state import store_identity
from ...state.observed import Observed, ordinals_to_add
from ...state.pods import is_being_deleted
from ...state.volumes import is_being_wiped, is_retired, kube_node_of
from ..step import OldStoreStep, Step
from ..step_kinds import Kind, parse_step_id
from .identity import find_local_volume_or_claim


def plan_old_claim_removal(spec: Spec, observed: Observed, foreign_ordinals: t.Collection[int]) -> list[Step]:
    """Return the steps that remove kept claims with old data, because new pods would otherwise use them.

    This is only for claims of a storage class. For local volumes see `make.plan_volumes_for_new_pods`.
    """
    operation = OperationName.CREATE if observed.statefulset is None else OperationName.SCALE_OUT
    unusable_ordinals = {*foreign_ordinals, *decommissioned_owners_by_ordinal(spec, observed)}
    return [
        plan_old_data_removal(spec, observed, ordinal, claim, operation, ordinal in foreign_ordinals)
        for ordinal in ordinals_to_add(spec, observed)
        if (claim := find_reusable_claim(observed, ordinal))
        and (is_retired(claim) or is_being_wiped(claim) or ordinal in unusable_ordinals)
    ]


def plan_old_data_removal(
    spec: Spec, observed: Observed, ordinal: int, volume_or_claim: Object, operation: OperationName, is_foreign: bool
) -> Step:
    """Return the step that removes old data, so that a new pod can have an empty volume.

    Option `volumes` decides whether the data is archived, erased or deleted. Raise Refusal if it says to keep it.
    `is_foreign` says that the data belongs to another cluster, and not to a decommissioned node of this one.
    """
    pod, local = observed.names.pod_name(ordinal), spec.storage == "local"
    former_node = decommissioned_owners_by_ordinal(spec, observed).get(ordinal)
    is_wipe_unfinished = is_being_wiped(observed.claim(ordinal) or {})
    policy = "wipe" if is_wipe_unfinished else spec.volumes
    if policy == "retain" or (local and policy == "delete"):
        raise _build_old_data_refusal(volume_or_claim, pod, is_foreign, former_node)
    identity = store_identity.identity_from_annotations(volume_or_claim)
    if local:
        kind = Kind.REUSE
        title = f"{policy} {identity or 'the old store'} on {kube_node_of(volume_or_claim)}"
        title += ", as was begun" if is_wipe_unfinished else ""
    else:
        claim_name = volume_or_claim["metadata"]["name"]
        kind = Kind.DROP
        title = f"{policy} claim {claim_name}, {identity or 'the data of a node that left'}"
    node_id = former_node.id if former_node else None
    return OldStoreStep(kind, pod, title=title, operation=operation, policy=policy, decommissioned_id=node_id)


def decommissioned_owners_by_ordinal(spec: Spec, observed: Observed) -> dict[int, NodeRow]:
    """Return the decommissioned nodes whose data is on the volumes of pods that are to be added, by ordinal."""
    rows = {
        ordinal: find_decommissioned_owner_of_data(spec, observed, ordinal)
        for ordinal in ordinals_to_add(spec, observed)
    }
    return {ordinal: row for ordinal, row in rows.items() if row is not None}


def find_decommissioned_owner_of_data(spec: Spec, observed: Observed, ordinal: int) -> NodeRow | None:
    """Return the decommissioned node whose data is on the ordinal's volume; None if that node is active or unknown.

    The store identity on the volume or claim names the node. Without one, it is the node with the pod's address,
    provided that the pod has a claim. During an interrupted scale in of this pod, the result is None.
    """
    pod, store = observed.names.pod_name(ordinal), find_local_volume_or_claim(spec, observed, ordinal)
    is_scale_in_unfinished = parse_step_id(observed.journal.operation.step) == (Kind.SCALE_IN, pod)
    # Without a StatefulSet, pods keep running and the new StatefulSet adopts them with their data.
    if store is None or observed.statefulset is None or is_scale_in_unfinished:
        return None
    claim = find_reusable_claim(observed, ordinal)
    identities = map(store_identity.identity_from_annotations, (store, claim))
    owner = next((identity for identity in identities if identity and identity.node_id is not None), None)
    if owner is None:
        row = observed.database_node_of(pod) if claim is not None else None
    elif owner.cluster_id == observed.cluster_id:
        row = next((node for node in observed.nodes or () if node.id == owner.node_id), None)
    else:
        return None
    return row if row is not None and row.is_decommissioning else None


def find_reusable_claim(observed: Observed, ordinal: int) -> Object | None:
    """Return the existing claim that a new pod would use; None if it is being deleted.

    Without a StatefulSet, a claim that is being deleted still counts as long as its pod exists.
    """
    claim = observed.claim(ordinal)
    is_used_by_pod = observed.statefulset is None and observed.names.pod_name(ordinal) in observed.pods
    return None if is_being_deleted(claim) and not is_used_by_pod else claim


def ordinals_with_foreign_data(spec: Spec, observed: Observed, ordinals: t.Collection[int]) -> set[int]:
    """Return the ordinals whose volume or claim has data of another cluster.

    Raise Refusal if the volumes have data of several clusters and it is not known which of them is this one.
    """
    identities = {
        ordinal: identity
        for ordinal in ordinals
        if (store := find_local_volume_or_claim(spec, observed, ordinal)) is not None
        and not is_retired(store)
        and (identity := store_identity.identity_from_annotations(store)) is not None
    }
    own_cluster_id = observed.journal.cluster_id or _cluster_id_of_existing_volumes(observed)
    if own_cluster_id is None and len({identity.cluster_id for identity in identities.values()}) > 1:
        owners = "; ".join(f"{observed.names.pod_name(key)}: {value}" for key, value in sorted(identities.items()))
        explanation = f"the volumes that were kept for {observed.names.name} have data of different clusters: {owners}"
        remedy = "Keep the volumes of one cluster. Save the data of the others, then delete their volumes or claims."
        raise Refusal(explanation, Reason.STORE_FOREIGN, remedy, resumable=False)
    return {ordinal for ordinal, identity in identities.items() if own_cluster_id not in (None, identity.cluster_id)}


def _cluster_id_of_existing_volumes(observed: Observed) -> str | None:
    """Return the cluster id that is recorded on claims and volumes of existing pods; None if there is no record."""
    identities = [
        store_identity.identity_from_annotations(observed.claim(ordinal))
        or store_identity.identity_from_annotations(observed.volume(ordinal))
        for ordinal in range(observed.replicas)
    ]
    return next((identity.cluster_id for identity in identities if identity is not None), None)


def refuse_pods_with_decommissioned_data(spec: Spec, observed: Observed, exempt_ordinals: t.Collection[int]) -> None:
    """Raise Refusal (reason `store_retired`) if an existing pod uses the data of a decommissioned node.

    That happens after a scale out with kubectl. Pods that are leaving, are being replaced or get a new volume are exempt.
    """
    returned_nodes: dict[int, tuple[Object, NodeRow]] = {}
    for ordinal, pod in enumerate(observed.expected_pods()):
        if ordinal in exempt_ordinals or pod in observed.journal.leaving_pods or pod in observed.journal.replacing:
            continue
        store = find_local_volume_or_claim(spec, observed, ordinal)
        if store and is_retired(store) and (row := find_decommissioned_owner_of_data(spec, observed, ordinal)):
            returned_nodes[ordinal] = store, row
    if not returned_nodes or min(returned_nodes) >= spec.replicas:
        return
    ordinal, (store, row) = min(returned_nodes.items())
    pod, left_at = observed.names.pod_name(ordinal), annotations_of(store)[RETIRED]
    explanation = (
        f"pod {pod} came back with {_format_kind_and_name(store)}, which has the data of node {row.id}. That node was "
        f"decommissioned ({left_at}), so it never accepts replicas"
    )
    how_to_keep = f"playbook decommission, kaiwudb_node={pod}, kaiwudb_node_state=active"
    remedy = f"Keep the node ({how_to_keep})."
    remedies = [Remedy("decommission", {"node": pod, "node_state": "active"}, is_decision=True)]
    # A scale in removes the highest ordinals first and keeps at least three pods.
    if ordinal >= 3 and returned_nodes.keys() >= set(range(ordinal, observed.replicas)):
        remedy = f"Scale in again ({user_option_name('replicas')}={ordinal}), or keep the node ({how_to_keep})."
        remedies.insert(0, Remedy("scale", {"replicas": ordinal}, is_decision=True, changes_inventory=True))
    raise Refusal(explanation, Reason.STORE_RETIRED, remedy, remedies=remedies, node=pod, resumable=False)


def _format_kind_and_name(volume_or_claim: Object) -> str:
    kind = "claim" if volume_or_claim["kind"] == "PersistentVolumeClaim" else "volume"
    return f"{kind} {volume_or_claim['metadata']['name']}"


def _build_old_data_refusal(obj: Object, pod: str, is_foreign: bool, former_node: NodeRow | None) -> Refusal:
    """Return the Refusal for a claim or volume that has data of another cluster or of a decommissioned node."""
    identity, volume_or_claim = store_identity.identity_from_annotations(obj), _format_kind_and_name(obj)
    choices = "archive (keep its volume), delete"
    if obj["kind"] == "PersistentVolume":
        choices = "archive (keep it under another name)"
    remedy = f"Save what you need, then set {user_option_name('volumes')} to {choices} or wipe (erase it)."
    remedies = [Remedy("", {"volumes": "archive"}, is_decision=True)]
    if is_foreign:
        explanation = f"{volume_or_claim} still has data of another cluster: {identity}"
        return Refusal(explanation, Reason.STORE_FOREIGN, remedy, remedies=remedies, node=pod, resumable=False)
    if is_retired(obj) or former_node is None:
        left_at = annotations_of(obj).get(RETIRED)
        data = f"{identity}, which left ({left_at})" if identity else f"the data of a node that left ({left_at})"
    else:
        owner = identity or f"the data of node {former_node.id}"
        data = f"{owner}, which was decommissioned"
    explanation = f"{volume_or_claim} still has {data}. With this data the node would never accept replicas"
    return Refusal(explanation, Reason.STORE_RETIRED, remedy, remedies=remedies, node=pod, resumable=False)
