# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Plans the recovery of local PersistentVolumes that were deleted while their data is still on disk. Pure."""

from __future__ import annotations

from ...spec.operation_names import OperationName
from ...spec.spec import Spec
from ...state.observed import Observed
from ...state.pods import is_being_deleted
from ...state.volumes import has_lost_volume
from ..step import Step
from ..step_kinds import Kind


def plan_recreation_of_deleted_volumes(spec: Spec, observed: Observed) -> list[Step]:
    """Return steps that create deleted PersistentVolumes again. Running pods keep their disks, so no pod restarts."""
    if spec.storage != "local":
        return []
    steps = []
    for ordinal, pod in enumerate(observed.expected_pods()[: spec.replicas]):
        claim = observed.claim(ordinal)
        if claim is None or is_being_deleted(claim) or not has_lost_volume(claim):
            continue
        if observed.volume(ordinal) is not None or pod in observed.journal.replacing:
            continue
        kube_node = (observed.pods.get(pod) or {}).get("spec", {}).get("nodeName")
        where = f"on {kube_node}" if kube_node else "which is searched for on the Kubernetes nodes"
        volume = claim["spec"].get("volumeName")
        title = f"PersistentVolume {volume} was deleted; it is created again, for the data {where}"
        steps.append(Step(Kind.RECOVER, pod, title=title, operation=OperationName.RECONFIGURE, pod=pod, local=True))
    return steps
