# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Decides which claims are replaced to reach another storage class or a smaller size, and whether that is allowed. Pure.

The steps are those of `resize`. A claim that differs for another reason, such as one that was enlarged by hand, stays. So
the journal notes a migration from when the claim template changes until the last claim is replaced.
"""

from __future__ import annotations

import typing as t

from ...._common.errors import InputError, Reason, Refusal
from ...._common.quantities import parse_quantity
from ...._common.remedy import build_confirmation
from ...._common.types import Object
from ...._common.wording import user_option_name
from ...spec.spec import NEW_CLUSTER_ADVICE, Spec
from ...state.observed import Observed
from ...state.records import VolumeMigration
from ...state.volumes import claim_template_of, claim_template_size, is_smaller, requested_size, storage_class_of
from ..step import Step
from ..step_kinds import Trait


def find_smallest_claim_size(observed: Observed) -> str | None:
    """Return the size that all volumes have reached; that of the claim template if the pods have no claims."""
    sizes = [size for ordinal in range(observed.replicas) if (size := requested_size(observed.claim(ordinal)))]
    return min(sizes, key=parse_quantity, default=claim_template_size(observed.statefulset))


def find_class_of_new_claims(observed: Observed) -> str | None:
    """Return the class in the claim template, or else the one that Kubernetes gave the first claim."""
    return storage_class_of(claim_template_of(observed.statefulset)) or storage_class_of(observed.claim(0))


def asks_for_other_class(spec: Spec, observed: Observed) -> bool:
    is_given = spec.storage == "dynamic" and "storage_class" in spec.requested and bool(spec.storage_class)
    has_template = claim_template_of(observed.statefulset) is not None
    return is_given and has_template and spec.storage_class != find_class_of_new_claims(observed)


def find_requested_other_class(spec: Spec, observed: Observed) -> str | None:
    return spec.storage_class if asks_for_other_class(spec, observed) else None


def asks_for_smaller_volumes(spec: Spec, observed: Observed) -> bool:
    # Claims of an adopted cluster may be larger than its template, and those of an interrupted growth smaller.
    sizes = (claim_template_size(observed.statefulset), find_smallest_claim_size(observed))
    return "storage_size" in spec.requested and all(size and is_smaller(spec.storage_size, size) for size in sizes)


def is_migrating(spec: Spec, observed: Observed) -> bool:
    """Return whether this run begins a migration, or continues one."""
    is_asked_for = asks_for_other_class(spec, observed) or asks_for_smaller_volumes(spec, observed)
    return spec.storage == "dynamic" and (is_asked_for or bool(observed.journal.migration))


def must_migrate(spec: Spec, observed: Observed, claim: Object | None) -> bool:
    """Return whether a migration replaces this claim, because it has another class or is too large."""
    size = requested_size(claim)
    if size is None or not is_migrating(spec, observed):
        return False
    return is_smaller(spec.storage_size, size) or spec.storage_class not in (None, storage_class_of(claim))


def build_journal_entry(spec: Spec) -> VolumeMigration:
    return {"class": spec.storage_class, "size": spec.storage_size}


def refuse_impossible_migration(spec: Spec, observed: Observed) -> None:
    """Raise InputError if the volumes of this cluster cannot be replaced one by one."""
    if asks_for_smaller_volumes(spec, observed):
        option, size = "storage_size", find_smallest_claim_size(observed)
        problem = f"{spec.storage_size} would shrink the volumes from {size}"
        if spec.storage == "local":
            way = "To move a node to another disk, run playbooks decommission and replace_node"
            problem += f", but a local volume can use its whole disk anyway. Keep {size}. {way}"
            raise InputError(option, problem, right_value=size)
    elif asks_for_other_class(spec, observed):
        option = "storage_class"
        problem = f"{spec.storage_class} would replace the volumes of class {find_class_of_new_claims(observed)}"
    else:
        return
    if not spec.is_replicated:
        raise InputError(option, f"{problem}, but they have the only copy of the data. {NEW_CLUSTER_ADVICE}")
    if not observed.initialized:
        raise InputError(option, f"{problem}, but the cluster is not initialised. Run playbook remove, then deploy")


def refuse_unconfirmed_migration(spec: Spec, observed: Observed, steps: t.Sequence[Step]) -> None:
    """Raise Refusal if the steps begin a migration, or change its target, without the cluster's name as confirmation."""
    pods = [
        step.pod
        for step in steps
        if step.has(Trait.DISCARDS_VOLUME) and must_migrate(spec, observed, observed.claim(step.ordinal))
    ]
    if not pods or spec.confirm == spec.name or observed.journal.migration == build_journal_entry(spec):
        return
    target = f"{spec.storage_size} of {f'class {spec.storage_class}' if spec.storage_class else 'the default class'}"
    explanation = (
        f"{user_option_name('confirm')}: {', '.join(pods)} would each move its data to the other nodes, lose its "
        f"volume, and get an empty one with {target}"
    )
    remedy = f"To confirm this, give {spec.name!r}"
    raise Refusal(
        explanation,
        Reason.INVALID_OPTION,
        remedy,
        remedies=[build_confirmation(spec.name)],
        option="confirm",
        resumable=False,
    )
