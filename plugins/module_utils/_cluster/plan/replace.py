# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Plans the replacement of a database node whose Kubernetes node, disk or volume is lost. Pure.

The plan decommissions the lost node first, but waits for the end of that last. If enough nodes remain, the database creates new
replicas there at once. If not, it can only do so after the pod has come back with an empty volume, as a new node.

A damaged node is stopped before it is decommissioned, or it would send copies of its own replicas.
"""

from __future__ import annotations

import typing as t
from dataclasses import replace

from ..._common.errors import Reason, Refusal, TaskError
from ..._common.remedy import Remedy
from ..._common.types import Object
from ..._common.wording import user_option_name
from ..spec import volume_manifests
from ..spec.names import ordinal_in_name
from ..spec.operation_names import OperationName
from ..spec.spec import Spec
from ..state.engine_health import EngineHealth, may_hold_replicas
from ..state.kube_nodes import obstacles_by_kube_node, zones_by_kube_node
from ..state.lost_majority import check_majority
from ..state.lost_node import (
    LOST_WITH_MACHINE,
    Loss,
    PodDiagnosis,
    Replacement,
    build_replacement,
    find_replacement_in_journal,
    find_replacement_to_continue,
    is_old_storage_deleted,
    serves_with_new_store,
)
from ..state.observed import Observed
from ..state.records import DirectoryCleanup
from ..state.volumes import has_lost_volume, is_retired, kube_node_of
from .locality import plan_topology_configmap
from .plan import Plan
from .step import Changes, KubeNodeChoice, ReplaceStep, Step
from .step_kinds import Kind
from .volumes import missing_directories, placement
from .volumes.make import build_volume_step
from .volumes.placement import build_volume_table

OPERATION = OperationName.REPLACE_NODE


def plan_replacement(
    spec: Spec,
    observed: Observed,
    health: EngineHealth | None,
    ordinal: int,
    kube_nodes: t.Sequence[Object] | None,
    *,
    loss: PodDiagnosis,
    target_kube_node: str = "",
    keeps_volume: bool = True,
    drained_pods: tuple[str, ...] = (),
) -> Plan:
    """Return the plan that brings a pod back with an empty volume and decommissions its lost node.

    Raise Refusal if that is not allowed, or if no Kubernetes node can take the new volume.

    Args:
        loss: why the pod's present node does not serve.
        target_kube_node: the Kubernetes node for the new volume; "" to choose one.
        keeps_volume: whether a volume from a storage class still exists after its claim is deleted.
        drained_pods: other damaged pods that must give up their leases first.
    """
    pod, claim, local = observed.names.pod_name(ordinal), observed.claim(ordinal), spec.storage == "local"
    continued = find_replacement_to_continue(observed, ordinal, loss, target_kube_node)
    if local and claim is not None and has_lost_volume(claim) and not (continued or loss.is_confirmed_lost):
        explanation = f"somebody deleted the PersistentVolume of {pod}, but its data is still on its disk"
        remedy = (
            "Playbook deploy creates the volume again and keeps the data. If the disk is lost, too, confirm "
            f"this with {user_option_name('lost')}=true."
        )
        remedies = [Remedy("deploy"), Remedy("", {"lost": True}, is_decision=True)]
        raise Refusal(explanation, Reason.VOLUME_LOST, remedy, remedies=remedies, node=pod, resumable=False)
    lost_node = continued or _merge_earlier_replacement(
        build_replacement(observed, health, ordinal, loss), find_replacement_in_journal(observed, pod)
    )
    rows_by_id = {row.id: row for row in observed.nodes or ()}
    lost_rows = [rows_by_id[node_id] for node_id in lost_node.ids if node_id in rows_by_id]
    ids_to_decommission = tuple(row.id for row in lost_rows if not row.is_decommissioning)

    def build_step(kind: Kind, title: str, **fields: t.Any) -> ReplaceStep:
        return ReplaceStep(
            kind, pod, title=title, operation=OPERATION, pod=pod, local=local, lost_node=lost_node, loss=loss, **fields
        )

    if loss.kind == Loss.NONE and target_kube_node not in ("", loss.kube_node) and continued is None:
        # The node is not lost, so this step's gate refuses the plan and says what to do first.
        refused_step = build_step(Kind.DECOMMISSION_LOST, loss.explanation)
        return Plan(f"{spec.name}: replace {pod}", (refused_step,), lost_node=lost_node)
    is_repair = lost_node.kind == Loss.DAMAGED
    has_new_node = serves_with_new_store(observed, lost_node)
    releases_volume = not has_new_node and not is_old_storage_deleted(observed, lost_node)
    # If a gate refuses the plan anyway, do not look for a place: an error about that would hide the gate's reason.
    may_release = (loss.is_old_process_ended or bool(target_kube_node)) and not check_majority(observed).never
    lacks_volume = observed.volume(ordinal) is None and not has_new_node
    choice = None
    if local and (may_release if releases_volume else lacks_volume):
        place = target_kube_node or (lost_node.on if is_repair and loss.kind not in LOST_WITH_MACHINE else "")
        choice = _choose_node_for_volume(spec, observed, ordinal, kube_nodes, loss, place, lost_node.away)
    # The first step checks the new directory for old data, before the lost node gives up anything.
    node_to_check = choice.node if choice and releases_volume and spec.local_pv_prepare == "pod" else ""
    giving_up: list[ReplaceStep] = []
    changes: Changes = {}
    volume_table: list[dict[str, t.Any]] = []
    if ids_to_decommission:
        cause = "the other nodes copy its ranges" if is_repair else loss.explanation
        title = f"decommission node {', '.join(map(str, ids_to_decommission))}: {cause}"
        giving_up.append(build_step(Kind.DECOMMISSION_LOST, title, ids=ids_to_decommission))
    if releases_volume:
        title = f"delete claim {observed.names.claim_name(ordinal)} and pod {pod}"
        title += " by force" if loss.needs_forced_deletion else ""
        title += _describe_what_happens_to_old_volume(spec, observed, ordinal, keeps_volume=keeps_volume)
        policy = "archive" if not local and spec.volumes == "archive" else ""  # it needs the right to patch volumes
        giving_up.insert(0 if is_repair else len(giving_up), build_step(Kind.RELEASE_VOLUME, title, policy=policy))
    steps: list[Step] = []
    if giving_up:
        first, *others = giving_up
        drain = f"drain {', '.join(drained_pods)}, which is damaged too; " if drained_pods else ""
        steps = [replace(first, title=drain + first.title, kube_node=node_to_check, drained_pods=drained_pods), *others]
    if choice:
        is_cleaned = continued and _was_new_directory_cleaned(spec, observed, ordinal, choice.node)
        if spec.volumes in ("archive", "wipe") and not is_cleaned:
            title = f"{spec.volumes} old data of this pod on {choice.node}"
            steps.append(build_step(Kind.CLEAN_DIRECTORY, title, kube_node=choice.node))
        volume_steps, volume_table = _plan_new_volume(spec, observed, ordinal, choice, kube_nodes, changes)
        steps += volume_steps
    if not has_new_node:
        steps.append(build_step(Kind.JOIN, f"{pod} comes back empty, as a new node"))
    lost_ids = ", ".join(map(str, lost_node.ids))
    # This step is also needed after an earlier run that came this far, to check and record the end.
    if steps or continued or any(may_hold_replicas(health, row.id) for row in lost_rows):
        is_empty = f"node {lost_ids} has no replicas and " if lost_ids else ""
        steps.append(build_step(Kind.DRAINED, f"wait until {is_empty}all ranges are whole"))
    waiting = tuple(missing_directories.list_possibly_missing_directories(spec, observed))
    if not steps:
        return Plan(f"{spec.name}: nothing to replace, {pod} serves: {loss.explanation}", (), waiting=waiting)
    if lost_ids:
        changes[f"node/{lost_ids}"] = (pod, "decommissioned")
    headline = f"{spec.name}: replace {pod}: {lost_node.why or loss.explanation}"
    return Plan(
        headline, tuple(steps), changes=changes, placement=tuple(volume_table), waiting=waiting, lost_node=lost_node
    )


def _merge_earlier_replacement(lost_node: Replacement, earlier: Replacement | None) -> Replacement:
    """Return `lost_node` plus the node ids and lost Kubernetes nodes of an earlier, unfinished replacement."""
    if earlier is None:
        return lost_node
    return replace(
        lost_node,
        ids=tuple(dict.fromkeys(earlier.ids + lost_node.ids)),
        before=tuple(dict.fromkeys(earlier.before + lost_node.before)),
        away=tuple(dict.fromkeys(earlier.away + lost_node.away)),
    )


def _was_new_directory_cleaned(spec: Spec, observed: Observed, ordinal: int, kube_node: str) -> bool:
    """Return whether an earlier run has already removed old data from the directory of the new volume."""
    entry = observed.journal.replacing.get(observed.names.pod_name(ordinal), {})
    path = volume_manifests.default_volume_directory(spec, ordinal)
    return entry.get("clearing") == DirectoryCleanup(node=kube_node, path=path, done=True)


def _plan_new_volume(
    spec: Spec,
    observed: Observed,
    ordinal: int,
    choice: KubeNodeChoice,
    kube_nodes: t.Sequence[Object] | None,
    changes: Changes,
) -> tuple[list[Step], list[dict[str, t.Any]]]:
    """Return the steps that create the pod's new volume, and the resulting table of all volumes. Update `changes`."""
    volume, size = observed.volume(ordinal), f"{spec.storage_size} on {choice.node}"
    previous_volume = volume if spec.volumes in ("archive", "wipe") else None
    created_step = build_volume_step(spec, ordinal, choice, kube_nodes, previous_volume, OPERATION)
    volume_step = replace(created_step, pod=observed.names.pod_name(ordinal), local=True)
    rows = build_volume_table(spec, observed, [volume_step], zones_by_kube_node(kube_nodes))
    # This comes before the volume: the pod starts as soon as that exists, and reads its zone.
    topology = plan_topology_configmap(spec, observed, rows, kube_nodes, changes)
    former_location = f"on {kube_node_of(volume)}" if volume else None
    changes[f"PersistentVolume/{observed.names.volume_name(ordinal)}"] = (former_location, size)
    return [*(replace(item, operation=OPERATION) for item in topology), volume_step], rows


def _describe_what_happens_to_old_volume(spec: Spec, observed: Observed, ordinal: int, *, keeps_volume: bool) -> str:
    """Return what happens to the pod's old volume, as the end of a step's title."""
    volume, claim = observed.volume(ordinal), observed.claim(ordinal)
    if spec.storage != "local":
        if claim is None or not claim["spec"].get("volumeName"):
            return ""
        return " (its volume is kept)" if keeps_volume else " (the storage class then erases its data)"
    if volume is None:
        return ""
    fate = f"{spec.volumes} its directory" if spec.volumes in ("archive", "wipe") else "its directory is left as it is"
    return f", delete its volume on {kube_node_of(volume)} ({fate})"


def _choose_node_for_volume(
    spec: Spec,
    observed: Observed,
    ordinal: int,
    kube_nodes: t.Sequence[Object] | None,
    loss: PodDiagnosis,
    target_kube_node: str,
    lost_nodes: t.Collection[str],
) -> KubeNodeChoice:
    """Choose the Kubernetes node for the new volume: `target_kube_node` if given, else one not in `lost_nodes`."""
    other_volumes = [
        volume
        for name, volume in observed.volumes.items()
        if ordinal_in_name(name) != ordinal and not is_retired(volume)
    ]
    allowed_nodes: tuple[str, ...] = (target_kube_node,)
    nodes = kube_nodes
    if not target_kube_node:
        allowed_nodes = tuple(name for name in spec.local_nodes if name not in lost_nodes)
        if kube_nodes is None and not allowed_nodes:
            pod = observed.names.pod_name(ordinal)
            explanation = (
                f"no Kubernetes node can be chosen for the new volume of {pod}: this account may not list nodes, "
                f"and {user_option_name('local_nodes')} names none except the lost ones"
            )
            remedy = f"Name a node in {user_option_name('kubernetes_node')}."
            raise Refusal(explanation, Reason.NO_NODE, remedy, node=pod)
        if spec.local_nodes and not allowed_nodes:  # an empty list would mean all of them
            nodes = []
        elif kube_nodes is not None:
            nodes = [node for node in kube_nodes if node["metadata"]["name"] not in lost_nodes]
    narrowed_spec = replace(spec, values={**spec.values, "local_nodes": allowed_nodes})
    try:
        return placement.choose_kube_nodes(narrowed_spec, [ordinal], other_volumes, nodes)[ordinal]
    except TaskError as error:
        obstacle = obstacles_by_kube_node(spec, kube_nodes).get(loss.kube_node)
        if loss.is_kube_node_ready and not obstacle and not target_kube_node:
            option = user_option_name("kubernetes_node")
            error.add_remedy(f"Or give {loss.kube_node} itself as {option}, when it has another disk.")
            error.remedies += (Remedy("", {"kubernetes_node": loss.kube_node, "volumes": "archive"}, is_decision=True),)
        raise
