# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Plans the completion of the step in which an earlier run was interrupted. Pure."""

from __future__ import annotations

import typing as t

from ..spec.names import ordinal_in_name
from ..spec.operation_names import OperationName, parse_operation_name
from ..spec.spec import Spec
from ..state.observed import Observed
from .step import RestartStep, Step, rebuild_interrupted_step
from .step_kinds import STEP_KINDS, Kind, Resume, parse_step_id


def plan_interrupted_step(spec: Spec, observed: Observed, steps: t.Sequence[Step]) -> list[Step]:
    """Return the step that an earlier run did not complete, unless it is planned anyway."""
    step = find_interrupted_step(spec, observed)
    if observed.statefulset is None or step is None:
        return []
    is_planned = any((other.kind, other.subject) == (step.kind, step.subject) for other in steps)
    return [] if is_planned else [step]


def join_with_interrupted_step(observed: Observed, resumed: t.Sequence[Step], steps: t.Sequence[Step]) -> list[Step]:
    """Return the interrupted step and then the others. A scale out waits for every pod, so restarts of down ones precede it."""
    restarts = [index for index, step in enumerate(steps) if isinstance(step, RestartStep)]
    is_blocked = any(step.kind is Kind.SCALE_OUT and set(observed.unready_pods) - {step.pod} for step in resumed)
    position = restarts[-1] + 1 if restarts and is_blocked else 0
    return [*steps[:position], *resumed, *steps[position:]]


def find_interrupted_step(spec: Spec, observed: Observed) -> Step | None:
    """Return the step in which the last run was interrupted, if it still has to be completed.

    The step may have had its effect already, such as a new pod, but no run has waited until the pod was ready.
    """
    kind, subject = parse_step_id(observed.journal.operation.step)
    if kind is None or not _is_still_needed(spec, observed, STEP_KINDS[kind].resumes, subject):
        return None
    operation = parse_operation_name(observed.journal.operation.name or kind, OperationName.RECONFIGURE)
    pod = "" if STEP_KINDS[kind].resumes is Resume.FOR_CLUSTER else subject
    title = "was interrupted, and is completed now"
    return rebuild_interrupted_step(kind, subject, title=title, operation=operation, pod=pod)


def _is_still_needed(spec: Spec, observed: Observed, resumes: Resume | None, subject: str) -> bool:
    ordinal = ordinal_in_name(subject)
    if resumes is Resume.FOR_CLUSTER:
        created = f"StatefulSet/{spec.name}" if observed.statefulset is not None else ""
        return subject in ("", spec.name, created)
    if ordinal is None or resumes is None:
        return False
    # No pod becomes ready before the initialisation, so the step would never end.
    if resumes is Resume.WHILE_POD_STAYS and not observed.initialized:
        return False
    still_needed = {
        Resume.WHILE_POD_STAYS: ordinal < min(spec.replicas, observed.replicas),
        Resume.ONCE_POD_IS_GONE: ordinal >= observed.replicas,
        Resume.WITH_SAME_IMAGE: ordinal < spec.replicas and observed.journal.operation.image == spec.image,
    }
    return still_needed[resumes]
