# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Plans the volumes of new pods: which are created, used again, or bound to a new claim. Pure."""

from __future__ import annotations

import typing as t

from ...._common.errors import InputError
from ...._common.types import Object
from ...spec import volume_manifests
from ...spec.names import ordinal_in_name
from ...spec.operation_names import OperationName
from ...spec.spec import Spec
from ...state import store_identity, volumes
from ...state.kube_nodes import find_hostname_label
from ...state.observed import Observed, ordinals_to_add
from ...state.scheduling import is_kube_node_ready
from ...state.volumes import is_being_wiped, is_retired, kube_node_of
from ..step import Changes, KubeNodeChoice, ReuseVolumeStep, Step, VolumeStep
from ..step_kinds import Kind
from . import claims, placement
from .old_stores import (
    decommissioned_owners_by_ordinal,
    find_reusable_claim,
    ordinals_with_foreign_data,
    plan_old_claim_removal,
    plan_old_data_removal,
    refuse_pods_with_decommissioned_data,
)


def refuse_switch_to_local_storage(spec: Spec, observed: Observed) -> None:
    """Raise InputError if local volumes are requested, but the claims of the removed cluster come from a storage class.

    If these claims were treated as local ones, the next removal would delete them with their data.
    """
    if spec.storage != "dynamic" and observed.statefulset is None and observed.options_from_claims:
        problem = f"the existing volumes come from a storage class ({', '.join(sorted(observed.claims))})"
        raise InputError("storage", f"{spec.storage!r} is not allowed: {problem}; allowed is 'dynamic'")


def ordinals_without_volume(spec: Spec, observed: Observed) -> list[int]:
    """Return the ordinals that need a new volume: the pods to add, and existing pods whose claim is still Pending."""
    new_ordinals = ordinals_to_add(spec, observed)
    if spec.storage != "local":
        return list(new_ordinals)

    def is_waiting_for_volume(ordinal: int) -> bool:
        if observed.names.pod_name(ordinal) in observed.journal.replacing:
            return False  # the replacement creates its volume
        volume, claim = observed.volume(ordinal), observed.claim(ordinal) or {}
        return (volume is None or is_retired(volume)) and claim.get("status", {}).get("phase") == "Pending"

    return [ordinal for ordinal in range(spec.replicas) if ordinal in new_ordinals or is_waiting_for_volume(ordinal)]


def plan_volumes_for_new_pods(
    spec: Spec, observed: Observed, kube_nodes: t.Sequence[Object] | None, changes: Changes
) -> list[Step]:
    """Return the steps that create or reuse local volumes for new pods, and that first remove old data in their way.

    With a storage class, Kubernetes creates the volumes, so the steps only remove old claims.
    """
    ordinals = ordinals_without_volume(spec, observed)
    refuse_pods_with_decommissioned_data(spec, observed, ordinals)
    foreign_ordinals = ordinals_with_foreign_data(spec, observed, ordinals)
    if spec.storage != "local":
        return plan_old_claim_removal(spec, observed, foreign_ordinals)
    existing_volumes = {
        ordinal: volume for name, volume in observed.volumes.items() if (ordinal := ordinal_in_name(name)) is not None
    }
    wiped_ordinals = {ordinal for ordinal in ordinals if is_being_wiped(observed.claim(ordinal) or {})}
    unusable_ordinals = foreign_ordinals | wiped_ordinals | decommissioned_owners_by_ordinal(spec, observed).keys()
    usable_volumes = {
        ordinal: volume
        for ordinal, volume in existing_volumes.items()
        if not is_retired(volume) and ordinal not in unusable_ordinals
    }
    missing = [ordinal for ordinal in ordinals if ordinal not in usable_volumes]
    steps: list[Step] = []
    for ordinal, choice in placement.choose_kube_nodes(spec, missing, usable_volumes.values(), kube_nodes).items():
        previous_volume = existing_volumes.get(ordinal)
        operation = OperationName.SCALE_OUT if ordinal >= observed.replicas else OperationName.RECONFIGURE
        if observed.statefulset is None:
            operation = OperationName.CREATE
        if previous_volume is not None:
            is_foreign = ordinal in foreign_ordinals
            steps.append(plan_old_data_removal(spec, observed, ordinal, previous_volume, operation, is_foreign))
        steps.append(build_volume_step(spec, ordinal, choice, kube_nodes, previous_volume, operation))
        volume_name = observed.names.volume_name(ordinal)
        changes[f"PersistentVolume/{volume_name}"] = (None, f"{spec.storage_size} on {choice.node}")
    # No helper pod can check a directory on a Kubernetes node that is not ready.
    ready_nodes = {node["metadata"]["name"] for node in kube_nodes or () if is_kube_node_ready(node)}
    for ordinal in ordinals:
        volume = usable_volumes.get(ordinal)
        if volume is None or find_reusable_claim(observed, ordinal):
            continue
        if volume["spec"].get("claimRef", {}).get("uid") or _is_volume_too_small(spec, volume):
            can_check = kube_nodes is None or kube_node_of(volume) in ready_nodes
            steps.append(plan_volume_reuse(spec, observed, ordinal, volume, can_check_directory=can_check))
    return steps


def plan_volume_reuse(
    spec: Spec, observed: Observed, ordinal: int, volume: Object, *, can_check_directory: bool
) -> Step:
    """Return the step that binds a kept volume to a new claim. Raise Refusal if the volume is being deleted.

    `can_check_directory` says whether a helper pod can check the volume's directory first.
    """
    pod = observed.names.pod_name(ordinal)
    remedy = (
        f"To get its data back, save the volume now (kubectl get pv {volume['metadata']['name']} -o "
        "yaml), and create it again without its resourceVersion when it is deleted. Or decommission its "
        "node first (playbook decommission)."
    )
    claims.refuse_terminating_volume(volume, pod, remedy=remedy)
    title = f"kept, with {store_identity.identity_from_annotations(volume) or 'no data yet'}; gets a new claim"
    title += f", now with {spec.storage_size}" if _is_volume_too_small(spec, volume) else ""
    operation = OperationName.CREATE if observed.statefulset is None else OperationName.SCALE_OUT
    return ReuseVolumeStep(Kind.FREE, pod, title=title, operation=operation, can_check_directory=can_check_directory)


def build_volume_step(
    spec: Spec,
    ordinal: int,
    choice: KubeNodeChoice,
    kube_nodes: t.Sequence[Object] | None,
    previous_volume: Object | None,
    operation: OperationName,
) -> VolumeStep:
    """Return the step that creates a local volume. `previous_volume` is the one that it replaces, if any."""
    path = volume_manifests.default_volume_directory(spec, ordinal)
    return VolumeStep(
        Kind.VOLUME,
        spec.names.pod_name(ordinal),
        title=f"{spec.storage_size} on {choice.node}, {path}",
        operation=operation,
        node=choice.node,
        hostname=find_hostname_label(choice.node, kube_nodes),
        choice=choice,
        directory=path,
        created_by_pod=spec.local_pv_prepare == "pod",
        directory_exists=previous_volume is not None
        and (kube_node_of(previous_volume), previous_volume["spec"]["local"]["path"]) == (choice.node, path),
    )


def _is_volume_too_small(spec: Spec, volume: Object) -> bool:
    return volumes.is_smaller(volume["spec"]["capacity"]["storage"], spec.storage_size)
