# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Plans the completion of the step in which an earlier run was interrupted. Pure."""

from __future__ import annotations

import typing as t

from ..spec.names import ordinal_in_name
from ..spec.spec import Spec
from ..state.observed import Observed
from .step import Step, rebuild_interrupted_step
from .step_kinds import STEP_KINDS, Resume


def plan_interrupted_step(spec: Spec, observed: Observed, steps: t.Sequence[Step]) -> list[Step]:
    """Return the step that an earlier run did not complete, unless it is planned anyway."""
    step_id = find_interrupted_step_id(spec, observed)
    if observed.statefulset is None or not step_id or step_id in [step.id for step in steps]:
        return []
    kind, _slash, subject = step_id.partition("/")
    operation = observed.journal.operation.name or kind
    pod = "" if STEP_KINDS[kind].resumes is Resume.FOR_CLUSTER else subject
    return [rebuild_interrupted_step(step_id, "was interrupted, and is completed now", operation, pod)]


def find_interrupted_step_id(spec: Spec, observed: Observed) -> str:
    """Return the id of the step in which the last run was interrupted, if it still has to be completed; otherwise "".

    The step may have had its effect already, such as a new pod, but no run has waited until the pod was ready.
    """
    step = observed.journal.operation.step
    kind, _slash, subject = step.partition("/")
    ordinal = ordinal_in_name(subject)
    kind_of_step = STEP_KINDS.get(kind)
    if kind_of_step is None:  # another release of the collection may have other kinds of steps
        return ""
    if kind_of_step.resumes is Resume.FOR_CLUSTER:
        created = f"StatefulSet/{spec.name}" if observed.statefulset is not None else ""
        return step if subject in ("", spec.name, created) else ""
    if ordinal is None or kind_of_step.resumes is None:
        return ""
    # No pod becomes ready before the initialisation, so the step would never end.
    if kind_of_step.resumes is Resume.WHILE_POD_STAYS and not observed.initialized:
        return ""
    still_needed = {
        Resume.WHILE_POD_STAYS: ordinal < min(spec.replicas, observed.replicas),
        Resume.ONCE_POD_IS_GONE: ordinal >= observed.replicas,
        Resume.WITH_SAME_IMAGE: ordinal < spec.replicas and observed.journal.operation.image == spec.image,
    }
    return step if still_needed[kind_of_step.resumes] else ""
