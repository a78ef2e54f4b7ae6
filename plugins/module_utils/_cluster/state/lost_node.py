# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Why a database node does not serve, and what is given up if it is replaced. Pure."""

from __future__ import annotations

import typing as t
from dataclasses import asdict, dataclass

from ..._common.errors import Reason, Refusal
from ..._common.log import suppress
from ..._common.remedy import Remedy
from ..._common.types import Object, StrEnum
from ..._engine.parse import NodeRow
from ..spec.names import annotations_of, ordinal_in_name
from . import pods, store_identity, volumes
from .engine_health import EngineHealth, may_hold_replicas
from .observed import Observed
from .pods import is_being_deleted
from .revisions import differs_from_statefulset_image
from .scheduling import find_scheduling_obstacle, is_kube_node_ready

# Annotation of a claim: the Kubernetes node that the scheduler chose for its volume.
SELECTED_NODE = "volume.kubernetes.io/selected-node"
OUT_OF_SERVICE = "node.kubernetes.io/out-of-service"  # taint of a Kubernetes node that is shut down for good


class Loss(StrEnum):
    """Why a pod does not serve with its data."""

    NONE = "none"  # the pod serves
    EMPTIED = "emptied"  # it serves with a new store, and the old one is still listed
    LEFT = "left"  # its database node was decommissioned
    DAMAGED = "damaged"  # its replicas of time series are damaged or suspect, so it is stopped first
    STORE = "store"  # its Kubernetes node answers, but the database does not run there
    UNSTARTED = "unstarted"  # image or configuration prevents the start
    UNPLACED = "unplaced"  # neither pod nor volume has a Kubernetes node
    NODE_GONE = "node_gone"  # its Kubernetes node does not exist any more
    OUT_OF_SERVICE = "out_of_service"  # the node has the taint of this name
    NODE_SILENT = "node_silent"  # the node is not ready
    UNKNOWN = "unknown"  # nodes may not be read
    CORDONED = "cordoned"  # the node is cordoned
    KEPT_OFF = "kept_off"  # a taint, a label or its size keeps the pod off the node
    UNSCHEDULABLE = "unschedulable"  # the scheduler has another reason


# Kinds of loss that the user must confirm before the pod is given up, because its data may come back.
_NEEDS_CONFIRMATION = (Loss.NODE_SILENT, Loss.UNKNOWN, Loss.CORDONED, Loss.KEPT_OFF, Loss.UNSTARTED)
# Kinds of loss in which no kubelet answers, so that none can end the pod.
LOST_WITH_MACHINE = (Loss.NODE_GONE, Loss.OUT_OF_SERVICE, Loss.NODE_SILENT, Loss.UNKNOWN)


@dataclass(frozen=True)
class PodDiagnosis:
    """The diagnosis of one pod: whether it serves, and if not, why."""

    kind: Loss
    explanation: str
    kube_node: str = ""  # its Kubernetes node; "" when none is known
    is_confirmed_lost: bool = False  # whether the user has confirmed that it is lost
    is_kube_node_ready: bool = False  # whether its Kubernetes node is ready, so that helper pods can run there

    @property
    def is_old_process_ended(self) -> bool:
        """Whether it is certain that the pod's old database process has ended and will not start again."""
        return self.is_confirmed_lost or self.kind not in _NEEDS_CONFIRMATION

    @property
    def needs_forced_deletion(self) -> bool:
        """Whether the pod is deleted without waiting for an answer from its kubelet."""
        return self.is_old_process_ended and self.kind in LOST_WITH_MACHINE


@dataclass(frozen=True)
class Replacement:
    """The claim, volume and database nodes that the replacement of a pod removes. The journal keeps them between runs."""

    pod: str  # its name
    ids: tuple[int, ...] = ()  # ids of database nodes that must leave the cluster
    before: tuple[int, ...] = ()  # all earlier node ids at the pod's address; the new node gets another one
    claim: str = ""  # uid of the claim to delete; "" for none
    volume: str = ""  # uid of the volume to delete; "" for none
    away: tuple[str, ...] = ()  # Kubernetes nodes where it was lost, which are not chosen again
    kind: str = ""  # a value of `Loss`, at the first diagnosis
    why: str = ""  # the reason as text, at the first diagnosis
    on: str = ""  # its Kubernetes node at that time

    @classmethod
    def from_dict(cls, entry: t.Mapping[str, t.Any]) -> Replacement | None:
        """Return the replacement that an entry of the journal describes; None if the entry is invalid."""
        with suppress(KeyError, TypeError, ValueError):
            return cls(
                str(entry["pod"]),
                tuple(map(int, entry["ids"])),
                tuple(map(int, entry["before"])),
                str(entry["claim"]),
                str(entry["volume"]),
                tuple(map(str, entry["away"])),
                *(str(entry.get(key) or "") for key in ("kind", "why", "on")),
            )
        return None

    def to_dict(self) -> dict[str, t.Any]:
        """Return the entry for the journal."""
        return {**asdict(self), "ids": list(self.ids), "before": list(self.before), "away": list(self.away)}


def diagnose_pod(observed: Observed, ordinal: int, kube_nodes: t.Sequence[Object] | None) -> PodDiagnosis:
    """Return whether the pod with this ordinal serves, and if not, why. `kube_nodes` is None if they may not be read."""
    name = observed.names.pod_name(ordinal)
    pod, row = observed.pods.get(name), observed.database_node_of(name)
    node_name = observed.kube_node_of(name) or _kube_node_of_volume_or_claim(observed, ordinal)
    node = next((item for item in kube_nodes or () if item["metadata"]["name"] == node_name), None)
    where = f"Kubernetes node {node_name}" if node_name else "no Kubernetes node"
    start_failure = pods.find_start_failure(pod) if pod is not None else None

    def build_diagnosis(kind: Loss, text: str) -> PodDiagnosis:
        return PodDiagnosis(kind, text, node_name, is_kube_node_ready=node is not None and is_kube_node_ready(node))

    if node_name and kube_nodes is not None and node is None:
        return build_diagnosis(Loss.NODE_GONE, f"{where} does not exist any more")
    if pod is not None and pods.is_pod_ready(pod) and row is not None and row.is_live:
        if row.is_decommissioning:
            return build_diagnosis(Loss.LEFT, f"node {row.id} on {where} was decommissioned")
        former_ids = [
            str(item.id)
            for item in observed.all_database_nodes_of(name)
            if item.id != row.id and not item.is_decommissioning
        ]
        if former_ids:
            before = f"was node {', '.join(former_ids)} before it lost its data"
            return build_diagnosis(Loss.EMPTIED, f"it serves as node {row.id}, but {before}")
        return build_diagnosis(Loss.NONE, f"it serves as node {row.id} on {where}")
    if not node_name:
        return build_diagnosis(Loss.UNPLACED, "neither the pod nor its volume has a Kubernetes node")
    if node is None:
        return build_diagnosis(Loss.UNKNOWN, f"it is not known whether {where} exists")
    if any(taint["key"] == OUT_OF_SERVICE for taint in node["spec"].get("taints") or ()):
        return build_diagnosis(Loss.OUT_OF_SERVICE, f"{where} is out of service")
    if not is_kube_node_ready(node):
        return build_diagnosis(Loss.NODE_SILENT, f"{where} does not answer, but the pod may still run there")
    if node["spec"].get("unschedulable"):
        return build_diagnosis(Loss.CORDONED, f"{where} is cordoned; if you uncordon it, its data may come back")
    if pod is not None and not pod["spec"].get("nodeName"):
        if why := find_scheduling_obstacle(node, pod):
            return build_diagnosis(Loss.KEPT_OFF, f"{where} {why}; once that is corrected, its data comes back")
        fallback = f"pod {name} cannot be scheduled, because its volume is on {node_name}"
        return build_diagnosis(Loss.UNSCHEDULABLE, start_failure.why if start_failure else fallback)
    data_hint = f"its data on {node_name} may be intact"
    if pod is not None and differs_from_statefulset_image(observed, pod):  # it may crash, or fail to be pulled
        why = f"somebody edited the image of {name}, which playbook deploy corrects"
        return build_diagnosis(Loss.UNSTARTED, f"{why}; {data_hint}")
    # Another Kubernetes node would not help with these.
    if start_failure and start_failure.never in (Reason.IMAGE_PULL, Reason.CONTAINER_CONFIG):
        return build_diagnosis(Loss.UNSTARTED, f"{start_failure.why}; {data_hint}")
    why = f"{where} answers, but the database does not run there"
    return build_diagnosis(Loss.STORE, f"{why}: {start_failure.why}" if start_failure else why)


def _kube_node_of_volume_or_claim(observed: Observed, ordinal: int) -> str:
    """Return the Kubernetes node that has the pod's volume; "" if it is not known.

    For a volume from a storage class, this is the Kubernetes node that the scheduler chose for the claim.
    """
    volume, claim = observed.volume(ordinal), observed.claim(ordinal)
    return volumes.kube_node_of(volume) or annotations_of(claim).get(SELECTED_NODE) or ""


def _list_former_database_nodes(observed: Observed, ordinal: int, current_node: NodeRow | None) -> list[NodeRow]:
    """Return the database nodes that have run in this pod, except `current_node`.

    After a restart of the whole cluster, the database does not know the address of a node that was down. Such a node
    is found by the id in the store identity on its volume.
    """
    rows = [
        row
        for row in observed.all_database_nodes_of(observed.names.pod_name(ordinal))
        if current_node is None or row.id != current_node.id
    ]
    if rows or current_node is not None:
        return rows
    recorded_id = _recorded_node_id(observed, ordinal)
    return [row for row in observed.nodes or () if row.id == recorded_id and row.address is None]


def _recorded_node_id(observed: Observed, ordinal: int) -> int | None:
    """Return the node id in the store identity of the pod's volume or claim. Ignore identities of other clusters."""
    for identity in map(store_identity.identity_from_annotations, (observed.volume(ordinal), observed.claim(ordinal))):
        if identity and identity.node_id and identity.cluster_id == observed.cluster_id:
            return identity.node_id
    return None


def build_replacement(
    observed: Observed, health: EngineHealth | None, ordinal: int, diagnosis: PodDiagnosis
) -> Replacement:
    """Return the claim, volume and database nodes that the replacement of this pod removes if it begins now."""
    name = observed.names.pod_name(ordinal)
    serving_node = observed.database_node_of(name) if diagnosis.kind in (Loss.NONE, Loss.EMPTIED) else None
    rows = _list_former_database_nodes(observed, ordinal, serving_node)
    return Replacement(
        name,
        ids=tuple(row.id for row in rows if not row.is_decommissioning or may_hold_replicas(health, row.id)),
        before=tuple(row.id for row in rows),
        claim="" if serving_node else _uid_of(observed.claim(ordinal)),
        volume="" if serving_node else _uid_of(observed.volume(ordinal)),
        away=(diagnosis.kube_node,) if diagnosis.kube_node and not serving_node else (),
        kind=diagnosis.kind,
        why=diagnosis.explanation,
        on=diagnosis.kube_node,
    )


def _uid_of(obj: Object | None) -> str:
    return str((obj or {}).get("metadata", {}).get("uid") or "")


def find_replacement_in_journal(observed: Observed, pod: str) -> Replacement | None:
    """Return the unfinished replacement of this pod from the journal; None if there is none."""
    return Replacement.from_dict(observed.journal.replacing.get(pod, {}))


def find_replacement_to_continue(
    observed: Observed, ordinal: int, diagnosis: PodDiagnosis, target_kube_node: str
) -> Replacement | None:
    """Return the interrupted replacement of this pod; None if there is none, or if its new store was lost as well.

    `target_kube_node` is the Kubernetes node that the user has chosen for the pod; "" for none.
    Raise Refusal (reason `replace_interrupted`) if the replacement of another pod must be completed first.
    """
    name = observed.names.pod_name(ordinal)
    for pod in observed.journal.replacing:
        # If the other pod serves, its replacement has nothing left to do but to wait, perhaps for this very pod.
        is_other = pod != name and pod in observed.expected_pods() and not _serves_and_accepts_replicas(observed, pod)
        if is_other and find_replacement_in_journal(observed, pod):
            why = f"the replacement of {pod} is incomplete"
            remedy = f"Run playbook replace_node for {pod} first."
            raise Refusal(
                why, Reason.REPLACE_INTERRUPTED, remedy, remedies=[Remedy("replace_node", {"node": pod})], node=pod
            )
    lost = find_replacement_in_journal(observed, name)
    if lost is None or diagnosis.kind == Loss.NONE or not is_old_storage_deleted(observed, lost):
        return lost
    if diagnosis.kind in (Loss.LEFT, Loss.DAMAGED):  # the new place had a decommissioned store, or has been damaged
        return None
    has_joined_and_died = any(
        row.id not in lost.before and not row.is_live for row in _list_former_database_nodes(observed, ordinal, None)
    )
    if diagnosis.kind == Loss.EMPTIED:
        return None if has_joined_and_died else lost
    new_kube_node, row = _kube_node_of_volume_or_claim(observed, ordinal), observed.database_node_of(lost.pod)
    if new_kube_node and (
        (diagnosis.needs_forced_deletion and diagnosis.kube_node == new_kube_node)
        or target_kube_node not in ("", new_kube_node)
    ):
        return None
    is_dead = has_joined_and_died and not (row is not None and row.is_live)
    return None if is_dead and (diagnosis.is_old_process_ended or target_kube_node) else lost


def _serves_and_accepts_replicas(observed: Observed, pod: str) -> bool:
    """Return whether the pod is ready, and its database node is live and not decommissioning."""
    live_pod, row = observed.pods.get(pod), observed.database_node_of(pod)
    return bool(live_pod and pods.is_pod_ready(live_pod) and row and row.is_live and not row.is_decommissioning)


def serves_with_new_store(observed: Observed, replacement: Replacement) -> bool:
    """Return whether the pod serves as a new database node, and not as one of those that are replaced."""
    row = observed.database_node_of(replacement.pod)
    return (
        _serves_and_accepts_replicas(observed, replacement.pod) and row is not None and row.id not in replacement.before
    )


def is_old_storage_deleted(observed: Observed, replacement: Replacement) -> bool:
    """Return whether the old claim and volume are gone."""
    ordinal = ordinal_in_name(replacement.pod) or 0
    claim, volume = observed.claim(ordinal), observed.volume(ordinal)
    return not (
        (replacement.claim and _uid_of(claim) == replacement.claim)
        or (replacement.volume and _uid_of(volume) == replacement.volume)
    )


def has_begun_storage_deletion(observed: Observed, replacement: Replacement) -> bool:
    """Return whether a run has passed the gates and begun to delete the old claim and volume.

    The journal must say so. A deleted claim alone proves nothing, because anybody may delete it.
    """
    is_marked = observed.journal.replacing.get(replacement.pod, {}).get("detaching") is True
    if not is_marked or find_replacement_in_journal(observed, replacement.pod) != replacement:
        return False
    claim = observed.claim(ordinal_in_name(replacement.pod) or 0)
    return claim is None or _uid_of(claim) != replacement.claim or is_being_deleted(claim)
