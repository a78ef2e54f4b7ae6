# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Summarises the plan of a deployment in one line. Pure."""

from __future__ import annotations

import typing as t

from ..._common.wording import pluralize
from ..spec.operation_names import OperationName
from ..spec.spec import Spec
from ..state.observed import Observed
from .step import Step
from .step_kinds import Trait


def format_headline(spec: Spec, observed: Observed, steps: t.Sequence[Step], held_steps: t.Sequence[Step]) -> str:
    """Return a summary of the plan in one line. `held_steps` has the steps that `pause_after` leaves for a later run."""
    held_pods = pluralize(len(held_steps), "pod")
    if not steps:
        return f"{spec.name}: " + (f"stopped, {held_pods} left" if held_steps else "nothing to do")
    if observed.statefulset is None:
        existing_pods = len(observed.pods)
        new_pods = spec.replicas - len(observed.pods)
        parts = [f"take over {pluralize(existing_pods, 'pod')}"] if existing_pods else []
        parts += [f"create {pluralize(new_pods, 'node')} of {spec.image} in {spec.namespace}"] if new_pods else []
        return f"{spec.name}: {', '.join(parts)}"
    parts = list(dict.fromkeys(_describe_step_for_headline(step, spec, observed) for step in steps))
    held_suffix = f", then stops with {held_pods} left" if held_steps else ""
    return f"{spec.name}: {', '.join(parts)}, {pluralize(len(steps), 'step')}{held_suffix}"


def _describe_step_for_headline(step: Step, spec: Spec, observed: Observed) -> str:
    if step.has(Trait.KEEPS_NODE):
        return f"{step.pod} stays"
    if step.operation == OperationName.UPGRADE:
        is_new_image = observed.image != spec.image
        return f"upgrade {observed.image} → {spec.image}" if is_new_image else f"upgrade to {spec.image}"
    size = f"{observed.replicas}→{spec.replicas}"
    if step.operation == OperationName.SCALE_IN:
        return f"scale in {size}" if observed.replicas > spec.replicas else "complete a scale in"
    if step.operation == OperationName.SCALE_OUT:
        return f"scale out {size}" if observed.replicas < spec.replicas else "complete a scale out"
    return step.operation or step.id
