# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Handles PersistentVolumes and claims that were deleted while pods still use them. Pure."""

from __future__ import annotations

import typing as t

from ...._common.errors import Reason, Refusal
from ...._common.remedy import Remedy
from ...._common.types import Object
from ...spec.names import ordinal_in_name
from ...spec.operation_names import OperationName
from ...spec.spec import Spec
from ...state.observed import Observed
from ...state.pods import is_being_deleted
from ...state.volumes import is_retired, kube_node_of, ordinals_of
from ..step import Step
from ..step_kinds import Kind, Trait, parse_step_id


def plan_replacement_of_deleted_claims(spec: Spec, observed: Observed) -> list[Step]:
    """Return a step for each local volume whose claim was deleted. The step binds the volume to a new claim."""
    if spec.storage != "local":
        return []
    steps, has_statefulset = [], observed.statefulset is not None
    for ordinal in range(min(observed.replicas, spec.replicas) if has_statefulset else spec.replicas):
        pod, volume, claim = observed.names.pod_name(ordinal), observed.volume(ordinal), observed.claim(ordinal)
        claim_uid = (volume or {}).get("spec", {}).get("claimRef", {}).get("uid")
        if volume is None or is_retired(volume) or not claim_uid:
            continue
        # Without a StatefulSet, only running pods use a claim. A volume that is being deleted has to wait, because the
        # remedy (decommission, then replace_node) needs a StatefulSet.
        if not has_statefulset and (pod not in observed.pods or is_being_deleted(volume)):
            continue
        if claim is None or is_being_deleted(claim) or claim["metadata"].get("uid") not in (None, claim_uid):
            fate = "is being deleted" if is_being_deleted(claim) else "was deleted"
            title = f"claim {observed.names.claim_name(ordinal)} {fate}: its volume gets a new one"
            steps.append(Step(Kind.RECLAIM, pod, title=title, operation=OperationName.RECONFIGURE, pod=pod))
    return steps


def plan_rescue_of_deleted_claims(spec: Spec, observed: Observed) -> list[Step]:
    """Return a step for each pod whose claim of a storage class was deleted. The step saves its volume."""
    pods = {*observed.journal.rescues, *(list_pods_with_deleted_claim(observed) if spec.storage != "local" else ())}
    title = "its claim was deleted: its volume gets a new one, without a restart"
    return [Step(Kind.RESCUE, pod, title=title, operation=OperationName.RECONFIGURE, pod=pod) for pod in sorted(pods)]


def list_pods_with_deleted_claim(observed: Observed) -> list[str]:
    """Return the pods that use a claim which somebody else has deleted. It exists only as long as the pod."""
    journal = observed.journal
    interrupted, subject = parse_step_id(journal.operation.step)
    given_up = {*journal.replacing, *journal.leaving_pods, *([subject] if interrupted == Kind.RENEW else ())}
    if journal.operation.name == OperationName.REMOVE or (observed.snapshot and observed.snapshot.is_rolling_back):
        return []
    claims = {
        observed.names.pod_name(ordinal): observed.claim(ordinal) for ordinal in sorted(ordinals_of(observed.pods))
    }
    return [
        pod
        for pod, claim in claims.items()
        if claim and is_being_deleted(claim) and claim["spec"].get("volumeName") and pod not in given_up
    ]


def describe_deleted_claims(observed: Observed) -> dict[str, str]:
    """Return a warning for each pod whose claim was deleted, by pod."""
    warnings = {}
    for pod in sorted({*observed.journal.rescues, *list_pods_with_deleted_claim(observed)}):
        ordinal = ordinal_in_name(pod) or 0
        danger = "LOSES ITS DATA when it restarts" if observed.volume(ordinal) is None else "cannot restart"
        warnings[pod] = (
            f"claim {observed.names.claim_name(ordinal)} was deleted, so {pod} {danger}. Keep the pod running, and "
            "run playbook deploy, which gives its volume a new claim."
        )
    return warnings


def refuse_loss_of_terminating_volumes(observed: Observed, steps: t.Iterable[Step]) -> None:
    """Raise Refusal if a step would restart a pod whose volume is being deleted, so that the pod would lose its data.

    Steps that scale in are exempt: they move the node's data away first.
    """
    for step in steps:
        ordinal = ordinal_in_name(step.pod)
        if ordinal is None or not step.has(Trait.DISRUPTIVE) or step.has(Trait.REMOVES_NODE):
            continue
        if step.has(Trait.REPLACES_CLAIM) or is_being_deleted(observed.claim(ordinal)):
            refuse_terminating_volume(observed.volume(ordinal), step.pod)


def refuse_terminating_volume(volume: Object | None, pod: str, untouched: str = "", remedy: str = "") -> None:
    """Raise Refusal (reason `volume_going`) if the pod's volume is being deleted.

    `untouched` replaces the sentence "Nothing was changed.", and `remedy` the default remedy.
    """
    if volume is None or not is_being_deleted(volume):
        return
    remedies = [] if remedy else [Remedy("decommission", {"node": pod}, is_decision=True)]
    remedy = remedy or (
        "Move its data away and give it another volume: playbook decommission, then replace_node for "
        f"{pod}. If too few nodes would remain, scale out first (playbook scale)."
    )
    explanation = _describe_terminating_volume(volume, pod)
    raise Refusal(
        explanation, Reason.VOLUME_GOING, remedy, remedies=remedies, untouched=untouched, node=pod, resumable=False
    )


def _describe_terminating_volume(volume: Object, pod: str) -> str:
    name, path, kube_node = (
        volume["metadata"]["name"],
        volume["spec"].get("local", {}).get("path"),
        kube_node_of(volume),
    )
    return (
        f"PersistentVolume {name} of {pod} is being deleted, which cannot be undone. It disappears together with its "
        f"claim. Its data is in {path} on {kube_node}."
    )


def list_terminating_volume_warnings(observed: Observed) -> list[str]:
    """Return a warning for each pod whose volume is being deleted."""
    return [
        f"{_describe_terminating_volume(volume, pod)} While the pod and its claim still exist, run playbook "
        f"decommission for {pod}, then playbook replace_node."
        for ordinal, pod in enumerate(observed.expected_pods())
        if (volume := observed.volume(ordinal)) and is_being_deleted(volume)
    ]
