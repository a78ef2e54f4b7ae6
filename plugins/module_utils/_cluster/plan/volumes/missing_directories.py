# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Finds directories of local volumes that do not exist on their Kubernetes nodes, and says what to do. Pure."""

from __future__ import annotations

from ...spec.names import ordinal_in_name
from ...spec.spec import Spec
from ...state import store_identity
from ...state.observed import Observed
from ...state.volumes import is_retired, kube_node_of


def _describe_expected_data(observed: Observed, ordinal: int) -> str:
    """Return a text such as `the data of node 4` for the ordinal's volume; "" if the volume has never had data."""
    identity = store_identity.identity_from_annotations(observed.volume(ordinal))
    if identity is not None and identity.node_id is not None:
        return str(identity)
    row = observed.database_node_of(observed.names.pod_name(ordinal))
    # A decommissioning node had its data on the pod's previous volume.
    return f"the data of node {row.id}" if row is not None and not row.is_decommissioning else ""


def list_possibly_missing_directories(spec: Spec, observed: Observed) -> list[dict[str, str]]:
    """Return the directories of local volumes that may not exist yet: they never had data, and their pod is not ready.

    A directory that had data is never listed. If it is missing, its disk is missing, and an empty one would hide that.
    """
    # Without an answer from the database, it is unknown which volumes have data.
    if spec.storage != "local" or (observed.initialized and observed.nodes is None):
        return []
    missing = []
    for ordinal in range(max(observed.replicas, spec.replicas)):
        volume, is_ready = observed.volume(ordinal), observed.names.pod_name(ordinal) in observed.ready_pods
        if volume and not (is_ready or is_retired(volume) or _describe_expected_data(observed, ordinal)):
            missing.append({"node": kube_node_of(volume) or "", "directory": volume["spec"]["local"]["path"]})
    return missing


def describe_missing_directory_remedy(spec: Spec, observed: Observed, pod: str) -> str:
    """Return what the user can do if the directory of a pod's volume is missing."""
    ordinal = ordinal_in_name(pod)
    volume = None if ordinal is None else observed.volume(ordinal)
    if spec.storage != "local" or ordinal is None or volume is None or pod != observed.names.pod_name(ordinal):
        return "Look on the Kubernetes node for the cause, correct it and run again."
    location = f"{volume['spec']['local']['path']} on {kube_node_of(volume)}"
    expected_data = _describe_expected_data(observed, ordinal)
    if expected_data:
        hint = f" If it is lost, replace the node (playbook replace_node, kaiwudb_node={pod})."
        return (
            f"{location} had {expected_data}. Mount its disk again, or bring the directory back, and run again. Do not "
            f"create an empty directory: the node would come back without its data.{'' if spec.single_node else hint}"
        )
    hint = " (playbook prepare_nodes does this)" if spec.local_pv_prepare == "ssh" else ""
    return f"Create the directory {location}{hint}, and run again. Kubernetes needs up to two minutes to notice it."
