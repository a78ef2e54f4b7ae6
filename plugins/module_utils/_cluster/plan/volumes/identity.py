# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Plans the steps that record on volumes and claims which database node their data belongs to. Pure."""

from __future__ import annotations

import typing as t
from dataclasses import replace

from ...._common.types import Object
from ...._engine.profiles import PROFILES
from ...spec.names import LAST_RELEASE, annotations_of
from ...spec.operation_names import OperationName
from ...spec.spec import Spec
from ...state import store_identity
from ...state.observed import Observed
from ...state.other_database import is_other_database_accepted
from ...state.releases import format_version, reported_release_of
from ...state.volumes import is_retired
from ..step import Step
from ..step_kinds import Kind, Trait


def plan_store_identity_corrections(spec: Spec, observed: Observed) -> list[Step]:
    """Return a step that corrects the store identity on volumes where it is missing or wrong; [] if there are none.

    That happens when a volume was emptied, or when somebody else scaled the StatefulSet out.
    """
    wrong_records = []
    for ordinal, pod in enumerate(observed.expected_pods() if observed.cluster_id else ()):
        node, store = observed.database_node_of(pod), find_local_volume_or_claim(spec, observed, ordinal)
        if node is None or store is None or is_retired(store) or _awaits_new_store(observed, pod):
            continue
        # A pod that is not ready may have a new volume and may not have joined yet. Its address then still belongs to the
        # previous node.
        if not node.is_live or pod not in observed.ready_pods:
            continue
        identity = store_identity.identity_from_annotations(store)
        recorded_id = identity.node_id if identity else None
        if recorded_id != node.id:
            summary = "nothing is recorded" if recorded_id is None else f"but node {recorded_id} is recorded"
            wrong_records.append(f"{pod} has the data of node {node.id}, {summary}")
    steps = _plan_record_step(spec, wrong_records)
    if observed.journal.replacing:  # every run has to do this for a replaced pod, whatever operations it allows
        return [replace(step, operation=OperationName.NONE) for step in steps]
    return steps


def _awaits_new_store(observed: Observed, pod: str) -> bool:
    """Return whether the pod is being replaced, and has not joined yet. Once it has, it may not restart without the record."""
    if pod not in observed.journal.replacing:
        return False
    from ...state import lost_node  # a settled run does not need it

    replacement = lost_node.find_replacement_in_journal(observed, pod)
    return not (replacement and lost_node.serves_with_new_store(observed, replacement))


def plan_recording_releases(spec: Spec, observed: Observed, steps: t.Sequence[Step]) -> list[Step]:
    """Return a step that notes the running release on the volumes, unless one of `steps` does that anyway."""
    outdated = find_unrecorded_releases(spec, observed)
    if not outdated or any(step.kind is Kind.RECORD or may_change_release_notes(step) for step in steps):
        return []
    title = f"the volumes note that release {', '.join(sorted({release for _store, release in outdated}))} uses them"
    is_update = all(LAST_RELEASE not in annotations_of(store) for store, _release in outdated)  # before 1.6.0
    # Every run may correct a note, because a killed upgrade can leave the old one.
    operation = OperationName.RECONFIGURE if is_update else OperationName.NONE
    return [replace(step, operation=operation, is_update=is_update) for step in _plan_record_step(spec, [title])]


def may_change_release_notes(step: Step) -> bool:
    """Return whether other pods, releases, volumes or claims may serve after the step."""
    traits = (Trait.STARTS_PODS, Trait.STOPS_ALL_PODS, Trait.REFRESHES_STATE)
    return step.operation != OperationName.REMOVE and (step.kind is Kind.SETTLE or any(map(step.has, traits)))


def find_unrecorded_releases(spec: Spec, observed: Observed) -> list[tuple[Object, str]]:
    """Return the local volumes or claims that do not note the release of their serving pod, each with that release."""
    found = []
    for ordinal, pod in enumerate(observed.expected_pods() if PROFILES[spec.engine].has_time_series else ()):
        store = find_local_volume_or_claim(spec, observed, ordinal)
        release = format_version(reported_release_of(observed, pod))
        if store and release and not is_retired(store) and annotations_of(store).get(LAST_RELEASE) != release:
            found.append((store, release))
    return found


def plan_acceptance_of_other_database(spec: Spec, observed: Observed) -> list[Step]:
    """Return the step that records the id of a new database. It comes last, so that an interrupted run continues."""
    if not (observed.journal.initialized and is_other_database_accepted(spec, observed)):
        return []
    title = f"from now on this is database {observed.served_id}, not {observed.cluster_id}"
    return [Step(Kind.REMEMBER, title=title, operation=OperationName.INITIALIZE, requested=True)]


def plan_recording_identities_after_join(spec: Spec, observed: Observed) -> list[Step]:
    """Return a step that records the store identities of pods that have none yet, to run after these pods have joined."""
    joining = []
    for ordinal, pod in enumerate(observed.expected_pods() if observed.cluster_id else ()):
        store = find_local_volume_or_claim(spec, observed, ordinal)
        identity = store_identity.identity_from_annotations(store)
        if store is None or is_retired(store) or identity is None or identity.node_id is None:
            joining.append(pod)
    return _plan_record_step(spec, [f"when {', '.join(joining)} has joined"] if joining else [])


def find_local_volume_or_claim(spec: Spec, observed: Observed, ordinal: int) -> Object | None:
    """Return the object that carries the store identity of a pod: its local volume, or with a storage class its claim."""
    return observed.volume(ordinal) if spec.storage == "local" else observed.claim(ordinal)


def _plan_record_step(spec: Spec, reasons: t.Sequence[str]) -> list[Step]:
    if not reasons:
        return []
    is_local = spec.storage == "local"
    return [Step(Kind.RECORD, title="; ".join(reasons), operation=OperationName.RECONFIGURE, local=is_local)]
