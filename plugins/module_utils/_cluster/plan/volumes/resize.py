# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Plans the steps that enlarge or replace volumes. Pure.

The claim template of a StatefulSet cannot be changed. So step `template` deletes the StatefulSet without its pods and
creates it again with a larger size. Then the existing claims grow, in one of three ways:

- `expand`: the storage class expands the volumes.
- `rebind`: a local volume gets a new claim that requests more. Its data stays, because the size of a local volume is only a
  number: the directory can use the whole disk.
- `renew`: if the storage class cannot expand volumes, one pod after the other gets a larger, empty volume. Its database node
  is decommissioned first and joins again as a new one. A `migration` to another class or size uses this step, too.
"""

from __future__ import annotations

import copy
import json
import typing as t

from ...._common import quantities
from ...._common.errors import Reason
from ...._common.types import Object
from ...spec.names import OPTIONS, annotations_of, drop_empty_fields
from ...spec.operation_names import OperationName
from ...spec.spec import Spec
from ...state.observed import Observed
from ...state.pods import find_condition, is_being_deleted
from ...state.verdict import DONE, Verdict
from ...state.volumes import actual_size, claim_template_size, is_smaller, requested_size, storage_class_of
from ..additions import find_added_metadata
from ..step import Changes, Step
from ..step_kinds import Kind
from . import migration

_EMPTY_VOLUME = "an empty volume: the node leaves first and joins again"


def needs_other_claim_template(spec: Spec, statefulset: Object | None) -> bool:
    """Return whether the claim template is too small, or has a larger size than the user asks for now.

    The second happens after a run whose claims were not enlarged.
    """
    size = claim_template_size(statefulset)
    is_taken_back = size is not None and "storage_size" in spec.requested and is_smaller(spec.storage_size, size)
    return is_smaller(size, spec.storage_size) or is_taken_back


def plan_claim_template(spec: Spec, observed: Observed, changes: Changes) -> list[Step]:
    """Return a step that recreates the StatefulSet with another size or class in its claim template, if that is needed.

    The step is also planned if an earlier recreation was interrupted.
    """
    size = claim_template_size(observed.statefulset)
    has_other_size = needs_other_claim_template(spec, observed.statefulset)
    has_other_class = migration.asks_for_other_class(spec, observed)
    if not (has_other_size or has_other_class or observed.journal.recreate):
        return []
    if has_other_size:
        changes[f"StatefulSet/{spec.name} storage_size"] = (size, spec.storage_size)
    desired, former = spec.storage_size, size
    if has_other_class:
        former_class = migration.find_class_of_new_claims(observed)
        changes[f"StatefulSet/{spec.name} storage_class"] = (former_class, spec.storage_class)
        desired, former = f"{desired} in class {spec.storage_class}", f"{former} in {former_class}"
    title = (
        f"claims of {desired} in its template, was {former}: the StatefulSet is created again, its pods keep running"
    )
    is_requested = has_other_class or "storage_size" in spec.requested
    return [Step(Kind.TEMPLATE, spec.name, title=title, operation=OperationName.RECONFIGURE, requested=is_requested)]


def ordinals_with_too_small_claims(spec: Spec, observed: Observed) -> list[int]:
    """Return the ordinals whose claim requests less than option `storage_size`, from the highest down."""
    return [
        ordinal
        for ordinal in reversed(range(min(observed.replicas, spec.replicas)))
        if is_smaller(requested_size(observed.claim(ordinal)), spec.storage_size)
    ]


def _is_expansion_unfinished(claim: Object | None, desired_size: str) -> bool:
    """Return whether the storage driver is still expanding the claim; False if only a pod restart is missing."""
    return is_smaller(actual_size(claim), desired_size) and not _is_file_system_pending(claim)


def _is_file_system_pending(claim: Object | None) -> bool:
    return bool(find_condition(claim or {}, "FileSystemResizePending").get("status") == "True")


def warn_of_small_file_systems(observed: Observed) -> list[str]:
    """Return a warning for each running pod whose volume has grown, but not the file system on it."""
    return [
        f"{pod}: its file system still has {actual_size(claim)} of the volume's {requested_size(claim)}. If it has not "
        "grown in two minutes, this storage enlarges it only when the pod starts: run playbook restart."
        for ordinal, pod in enumerate(observed.expected_pods())
        if pod in observed.pods and _is_file_system_pending(claim := observed.claim(ordinal))
    ]


def plan_migration(spec: Spec, observed: Observed, changes: Changes) -> list[Step]:
    """Return the steps that replace the claims of a migration. A pod whose replacement has begun comes first."""
    steps = []
    is_requested = not {"storage_size", "storage_class"}.isdisjoint(spec.requested)
    for ordinal in reversed(range(min(observed.replicas, spec.replicas))):
        pod, claim = observed.names.pod_name(ordinal), observed.claim(ordinal)
        if migration.must_migrate(spec, observed, claim):
            former = f"{requested_size(claim)} in {storage_class_of(claim)}"
            desired = f"{spec.storage_size} in {spec.storage_class or 'the default class'}"
            changes[f"PersistentVolumeClaim/{observed.names.claim_name(ordinal)} storage"] = (former, desired)
            title = f"{former} → {desired}, with {_EMPTY_VOLUME}"
            steps.append(
                Step(Kind.RENEW, pod, title=title, operation=OperationName.RECONFIGURE, requested=is_requested, pod=pod)
            )
    return sorted(steps, key=lambda step: _is_staying(observed, step.pod))


def _is_staying(observed: Observed, pod: str) -> bool:
    node = observed.database_node_of(pod)
    return node is not None and not node.is_decommissioning


def plan_larger_claims(spec: Spec, observed: Observed, can_expand_volumes: bool, changes: Changes) -> list[Step]:
    """Return the steps that enlarge the existing claims. `can_expand_volumes` is a property of their storage class."""
    steps, small_sizes, unfinished, local = [], [], 0, spec.storage == "local"
    is_requested = "storage_size" in spec.requested
    for ordinal in reversed(range(min(observed.replicas, spec.replicas))):
        pod, claim = observed.names.pod_name(ordinal), observed.claim(ordinal)
        former_size = requested_size(claim)
        if migration.must_migrate(spec, observed, claim):
            continue
        if claim is None or former_size is None or not is_smaller(former_size, spec.storage_size):
            unfinished += not local and _is_expansion_unfinished(claim, spec.storage_size)
            continue
        if local and is_being_deleted(claim):
            continue  # step reclaim already replaces this claim
        changes[f"PersistentVolumeClaim/{claim['metadata']['name']} storage"] = (former_size, spec.storage_size)
        if can_expand_volumes and not local:
            small_sizes.append(former_size)
            continue
        kind = Kind.REBIND if local else Kind.RENEW
        summary = "a new claim for the same volume and data" if local else _EMPTY_VOLUME
        title = f"{former_size} → {spec.storage_size}, with {summary}"
        steps.append(
            Step(
                kind,
                pod,
                title=title,
                operation=OperationName.RECONFIGURE,
                requested=is_requested,
                pod=pod,
                local=local,
            )
        )
    # One step for all claims: they grow at the same time, and the plan stays the same when some of them are ready.
    if small_sizes or unfinished:
        former_sizes = ", ".join(sorted(set(small_sizes), key=quantities.parse_quantity))
        growth = f"{former_sizes} → {spec.storage_size}, " if small_sizes else ""
        title = f"{growth}{len(small_sizes) + unfinished} claims, expanded by their storage class"
        steps.append(
            Step(
                Kind.EXPAND,
                spec.name,
                title=title,
                operation=OperationName.RECONFIGURE,
                requested=is_requested and bool(small_sizes),
            )
        )
    return steps


def build_options_annotation_with_size(observed: Observed, size: str, storage_class: str | None = None) -> str:
    """Return the annotation with the cluster's stored options, in which only size and class of the claims are changed."""
    changed = {"storage_size": size, **({"storage_class": storage_class} if storage_class else {})}
    return json.dumps({**observed.stored_options, **changed}, sort_keys=True)


def build_recreated_statefulset(
    existing: Object, size: str, options_annotation: str, storage_class: str | None = None
) -> dict[str, t.Any]:
    """Return the manifest with which the StatefulSet is created again with claims of another size or class.

    It has the live pod template, so that the running pods still match the newest revision. The partition prevents restarts
    until a run has verified this.
    """
    spec = copy.deepcopy(dict(existing["spec"]))
    claim = spec["volumeClaimTemplates"][0]
    metadata = {key: value for key, value in claim["metadata"].items() if key in ("name", "labels", "annotations")}
    claim["spec"]["resources"]["requests"]["storage"] = size
    if storage_class:
        claim["spec"]["storageClassName"] = storage_class
    spec["volumeClaimTemplates"][0] = {"metadata": metadata, "spec": claim["spec"]}
    spec["template"].get("metadata", {}).pop("creationTimestamp", None)  # always null
    spec["updateStrategy"] = {"type": "RollingUpdate", "rollingUpdate": {"partition": spec["replicas"]}}
    metadata = {key: existing["metadata"][key] for key in ("name", "namespace")}
    metadata |= {
        "labels": dict(existing["metadata"].get("labels") or {}),
        "annotations": {**annotations_of(existing), OPTIONS: options_annotation},
    }
    metadata |= drop_empty_fields(
        finalizers=find_added_metadata(existing).get("finalizers"),
        ownerReferences=existing["metadata"].get("ownerReferences"),
    )
    return {"apiVersion": "apps/v1", "kind": "StatefulSet", "metadata": metadata, "spec": spec}


def check_claim_expanded(
    claim: Object | None, desired_size: str, file_system_pending_seconds: t.Callable[[bool], float]
) -> Verdict:
    """Return the verdict on whether a claim has grown to the desired size.

    Some drivers grow the file system only when the pod restarts. So a claim also counts as done after 30 seconds in
    condition FileSystemResizePending. `file_system_pending_seconds` gets whether the claim has this condition, and
    returns for how long it has had it.
    Source: https://kubernetes.io/docs/concepts/storage/persistent-volumes/#resizing-an-in-use-persistentvolumeclaim
    """
    if not is_smaller(actual_size(claim) or "0", desired_size):
        return DONE
    status = (claim or {}).get("status") or {}
    name = (claim or {}).get("metadata", {}).get("name", "")
    conditions = {item["type"]: item for item in status.get("conditions") or () if item.get("status") == "True"}
    errors = [item.get("message") or kind for kind, item in conditions.items() if kind.endswith("ResizeError")]
    phase = (status.get("allocatedResourceStatuses") or {}).get("storage", "")
    # The driver cannot expand the volume; the condition says why. The status of an earlier attempt disappears within seconds.
    if phase.endswith("Infeasible"):
        cause = errors[0] if errors else "the storage driver gives no reason"
        return Verdict.stuck(
            f"claim {name} can never grow to {desired_size} ({phase}): {cause}",
            reason=Reason.RESIZE_FAILED,
            patience=5.0,
        )
    if errors:  # the driver keeps trying
        return Verdict.stuck(f"claim {name} cannot be resized: {errors[0]}", reason=Reason.RESIZE_FAILED, patience=30.0)
    pending = "FileSystemResizePending" in conditions
    if file_system_pending_seconds(pending) >= 30.0:
        return DONE
    if pending:
        return Verdict.not_yet(f"claim {name}: its file system grows soon, or when the pod restarts")
    if phase or "Resizing" in conditions:
        return Verdict.not_yet(f"claim {name}: is being resized")
    return Verdict.not_yet(
        f"claim {name}: the driver of its storage class has not begun to expand it to {desired_size}"
    )
