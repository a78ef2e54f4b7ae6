# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Defines the plan of a run. Check mode, diff and the real run use the same plan. Pure."""

from __future__ import annotations

import typing as t
from dataclasses import dataclass, field, replace
from functools import partial

from ..._common.errors import Reason, Refusal
from ..._common.remedy import Remedy
from ..._common.tables import UNLIMITED_WIDTH, format_table
from ..._common.wording import user_option_name
from ..gates.gate import Gate, format_gate_lines
from ..spec.operation_names import OperationName
from ..spec.spec import Spec
from ..state.observed import Observed
from ..state.pause import build_pause_refusal
from . import kept_options
from .step import Changes, RestartStep, Step, VolumeStep, name_changed_object, select_changes_of_objects
from .step_kinds import Kind, Trait

if t.TYPE_CHECKING:
    from ..state.lost_node import Replacement

Rows = tuple[t.Mapping[str, t.Any], ...]  # of a table: each has the values by column


@dataclass(frozen=True)
class Plan:
    """The steps of a run, and what they change."""

    headline: str
    steps: tuple[Step, ...]
    remaining: tuple[Step, ...] = ()
    changes: Changes = field(default_factory=dict)
    gates: tuple[Gate, ...] = ()
    deletes: tuple[str, ...] = ()  # all that the steps may delete, in the notation of `deletions.py`
    updates: frozenset[str] = frozenset()  # the keys of `changes` that only another release of the collection causes
    held: bool = False  # whether `pause_after` ends the plan here
    paused: bool = False  # whether the remaining steps wait for the end of a pause
    # The Kubernetes node for each new volume, and why it was chosen.
    placement: Rows = ()
    # Kubernetes node and directory of volumes that have no data yet and whose pod is not ready: the directory may be missing.
    waiting: Rows = ()
    # Options of a new cluster that were derived from the Kubernetes cluster, with the reasons.
    decided: Rows = ()
    warnings: tuple[str, ...] = ()  # for the user
    notices: tuple[str, ...] = ()  # shown above the steps, and before the first write of a real run
    kept: Rows = ()  # options in force that this run does not ask for
    zones: str = ""  # whether the cluster will survive the loss of a zone, if the plan may change that
    lost_node: Replacement | None = None  # the data and node ids that the replacement of a node gives up

    @property
    def has_writing_steps(self) -> bool:
        """Whether the plan changes anything. Steps that only wait do not."""
        return any(not step.has(Trait.ONLY_WAITS) for step in self.steps)

    def with_warnings(self, *warnings: str) -> Plan:
        return replace(self, warnings=(*self.warnings, *warnings))

    def with_notices(self, *notices: str) -> Plan:
        return replace(self, notices=(*self.notices, *notices))

    def with_early_warnings(self, warnings: t.Sequence[str]) -> Plan:
        """Return a copy with warnings that are also notices. Ansible shows other warnings only when the task ends."""
        return replace(self, notices=(*self.notices, *warnings), warnings=(*self.warnings, *warnings))

    def to_module_result(self) -> dict[str, t.Any]:
        return {
            "headline": self.headline,
            "steps": [step.to_module_result() for step in self.steps],
            "new_volumes": self.directories_of_new_volumes(),
            "waiting_volumes": [*self.waiting],
            "remaining": [step.to_module_result() for step in self.remaining],
            "gates": [gate.to_module_result() for gate in self.gates],
            "deletes": [*self.deletes],
            "held": self.held,
            "placement": [*self.placement],
            "decided": [*self.decided],
            "kept": [*self.kept],
        }

    def directories_of_new_volumes(self) -> list[dict[str, str]]:
        """Return the directories that must exist and be empty before the plan runs, if `local_pv_prepare` is `ssh` or `none`."""
        return [
            {"node": step.node, "directory": step.directory}
            for step in self.steps
            if isinstance(step, VolumeStep) and not step.directory_exists
        ]

    def format_plan_lines(self) -> list[str]:
        """Return the plan as lines of text for the user."""
        rows = [(index, step.id, step.title) for index, step in enumerate(self.steps, 1)]
        lines = format_table((), rows, max_width=UNLIMITED_WIDTH, right_aligned=(0,))
        lines += [f"{row['option']} {row['value']}: {row['why']}" for row in self.decided]
        lines += format_volume_table(self.placement)
        lines += [f"may delete  {name}" for name in self.deletes]
        if self.zones:
            lines.append(f"zones  {self.zones}")
        lines += kept_options.format_options_kept_from_earlier_runs(self.kept)
        if self.gates:
            lines += ["gates:", *(f"  {line}" for line in format_gate_lines(self.gates))]
        lines += self._format_remaining_steps()
        return [self.headline, *(f"  {line}" for line in (*self.notices, *lines))]

    def _format_remaining_steps(self) -> list[str]:
        ids_by_run: dict[str, list[str]] = {}
        for step in self.remaining:
            run = "a later run" if self.held or self.paused else f"playbook {playbook_for_operation(step.operation)}"
            ids_by_run.setdefault(run, []).append(step.id)
        return [f"left for {run}: {', '.join(ids)}" for run, ids in ids_by_run.items()]

    def build_ansible_diff(self) -> dict[str, str]:
        """Return the changes in the format of Ansible's diff, one line per field."""
        changes = sorted(self.changes.items())
        return {
            "before": "".join(f"{path}: {old}\n" for path, (old, _new) in changes if old is not None),
            "after": "".join(f"{path}: {new}\n" for path, (_old, new) in changes if new is not None),
        }


VOLUME_COLUMNS = ("ordinal", "kubernetes_node", "zone", "directory", "size", "why")  # columns of the table of volumes


def format_volume_table(rows: t.Sequence[t.Mapping[str, t.Any]]) -> list[str]:
    """Return the table of volumes as lines of text; [] if it has no rows."""
    cells = [["-" if row[name] is None else row[name] for name in VOLUME_COLUMNS] for row in rows]
    return format_table([name.replace("_", " ") for name in VOLUME_COLUMNS], cells, max_width=UNLIMITED_WIDTH)


def add_resume_step(spec: Spec, observed: Observed, plan: Plan) -> Plan:
    """Return the plan with a first step that ends the cluster's pause, if the user asks for that."""
    if not (observed.paused_by and "paused" in spec.requested and spec.paused is False):
        return plan
    changes = {**plan.changes, f"StatefulSet/{spec.name} paused": ("paused", None)}
    return replace(plan, steps=(Step(Kind.RESUME, title=f"paused {observed.paused_by}"), *plan.steps), changes=changes)


def stays_paused(observed: Observed, steps: t.Sequence[Step]) -> bool:
    """Return whether the cluster is paused, and none of the steps ends the pause."""
    return bool(observed.paused_by) and all(step.kind != Kind.RESUME for step in steps)


def refuse_steps_during_pause(observed: Observed, steps: t.Sequence[Step]) -> None:
    """Raise Refusal if the steps would change a paused cluster.

    The run asks this of every plan. A planner may ask earlier, so that the user hears of the pause before any gate.
    """
    if stays_paused(observed, steps) and any(not step.has(Trait.ONLY_WAITS) for step in steps):
        raise build_pause_refusal(observed.names.name, observed.paused_by, *(step.id for step in steps))


def add_warning_of_pause(spec: Spec, observed: Observed, plan: Plan) -> Plan:
    """Return the plan with a warning if the cluster is paused, because "nothing to do" may then hide waiting work."""
    if not observed.paused_by or "paused" in spec.requested:
        return plan
    warning = f"{spec.name} is paused ({observed.paused_by}), so any change waits until the pause has ended."
    return plan.with_warnings(warning)


_DEPLOYMENT = (OperationName.CREATE, OperationName.INITIALIZE, OperationName.RECONFIGURE, OperationName.SCALE_OUT)
# What each playbook allows by default. Advice names the first one that fits.
OPERATIONS_BY_PLAYBOOK = {
    "deploy": _DEPLOYMENT,
    "scale": (OperationName.SCALE_OUT, OperationName.SCALE_IN),
    "upgrade": (OperationName.UPGRADE,),
    "finalize": (OperationName.FINALIZE,),
    "remove": (OperationName.REMOVE,),
    "rollout": (*_DEPLOYMENT, OperationName.SCALE_IN, OperationName.UPGRADE),
}


def playbook_for_operation(operation: OperationName) -> str:
    return next((name for name, allowed in OPERATIONS_BY_PLAYBOOK.items() if operation in allowed), "deploy")


def exclude_disallowed_steps(plan: Plan, spec: Spec, *, is_degraded: bool = False, frozen_size: int = 0) -> Plan:
    """Return the plan without the steps that option `operations` does not allow. These are listed as remaining steps.

    Raise Refusal if the user asked for one of them in this run, or for a step that depends on one. With the option
    `defer`, nothing counts as asked for. `is_degraded` says whether a node is down or leaving. `frozen_size` is
    the number of nodes if none can leave because a staying one is down; otherwise 0.
    """
    disallowed_steps = [step for step in plan.steps if step.operation and step.operation not in spec.operations]
    if not disallowed_steps:
        return plan
    requested_steps = [] if spec.defer else [step for step in plan.steps if step.requested]
    build_remedy = partial(_build_remedy_for_steps, spec, is_degraded=is_degraded)
    if requested_step := next((step for step in disallowed_steps if step in requested_steps), None):
        restarts = [step for step in requested_steps if isinstance(step, RestartStep)]
        if frozen_size > spec.replicas and restarts:  # they may bring the pod back
            repair = build_remedy(restarts)
            repair = replace(repair, variables={**repair.variables, "replicas": frozen_size})
            raise _build_disallowed_step_refusal(spec, requested_step, repair, is_preparation=True)
        raise _build_disallowed_step_refusal(spec, requested_step, build_remedy(requested_steps))
    for step in plan.steps:
        # An example is the end of an interrupted scale in: without it, the new pod would use the old node's data.
        prerequisite = next((item for item in disallowed_steps if item.pod and item.pod == step.pod), None)
        if step.has(Trait.ADDS_NODE) and step not in disallowed_steps and prerequisite:
            raise _build_prerequisite_refusal(
                spec, step, prerequisite, build_remedy([*requested_steps, prerequisite]), node=step.pod
            )
    # All steps after the initialisation need it. Other steps do not depend on each other.
    initialization = next((step for step in disallowed_steps if step.kind is Kind.INITIALIZE), None)
    end = plan.steps.index(initialization) if initialization else len(plan.steps)
    if initialization and (
        requested_step := next((step for step in plan.steps[end:] if step in requested_steps), None)
    ):
        raise _build_prerequisite_refusal(
            spec, requested_step, initialization, build_remedy([*requested_steps, initialization])
        )
    allowed = tuple(step for step in plan.steps[:end] if step not in disallowed_steps)
    excluded = [step for step in plan.steps if step not in allowed]
    untouched = {name_changed_object(step, spec.names) for step in excluded}
    untouched -= {name_changed_object(step, spec.names) for step in allowed}
    untouched.discard(f"StatefulSet/{spec.name}")  # steps for pods change it, too
    omitted = select_changes_of_objects(plan.changes, untouched)
    changes = {path: change for path, change in plan.changes.items() if path not in omitted}
    return replace(plan, steps=allowed, changes=changes, remaining=(*excluded, *plan.remaining))


def _build_remedy_for_steps(spec: Spec, steps: t.Sequence[Step], *, is_degraded: bool) -> Remedy:
    """Return the run that may do all of these steps. Playbook rollout leaves out a degraded cluster."""
    operations = list(dict.fromkeys(step.operation for step in steps if step.operation))
    # These may come from the command line of the refused run.
    variables: dict[str, t.Any] = {"forget": ",".join(spec.forget)} if spec.forget else {}
    if OperationName.UPGRADE in operations:
        variables["image"] = spec.image
    if OperationName.SCALE_IN in operations or OperationName.SCALE_OUT in operations:
        variables["replicas"] = spec.replicas
    if spec.confirm:
        variables["confirm"] = spec.confirm
    playbook = next((name for name, allowed in OPERATIONS_BY_PLAYBOOK.items() if set(operations) <= set(allowed)), "")
    if not playbook or (playbook == "rollout" and is_degraded):
        playbook = "deploy"
        variables["operations"] = ",".join(dict.fromkeys([*_DEPLOYMENT, *operations]))
    return Remedy(
        playbook, variables, is_decision=OperationName.SCALE_IN in operations or OperationName.UPGRADE in operations
    )


def _build_disallowed_step_refusal(spec: Spec, step: Step, remedy: Remedy, *, is_preparation: bool = False) -> Refusal:
    explanation = f"{step.id} is needed, but this run is limited to the operations {', '.join(spec.operations)}"
    playbook = remedy.playbook
    if operations := remedy.variables.get("operations"):
        playbook += f" with kaiwudb_operations={operations}"
    if is_preparation:
        playbook += f" with kaiwudb_replicas={remedy.variables['replicas']} first: no node can leave while one is down"
    advice = (
        f"If you want this change, run playbook {playbook}. If not, correct the inventory ({step.title}). In your own "
        f"play, use the role cluster, with {step.operation} in {user_option_name('operations')}."
    )
    return Refusal(explanation, Reason.OPERATION_NOT_ALLOWED, advice, remedies=[remedy], step=step.id, resumable=False)


def _build_prerequisite_refusal(spec: Spec, step: Step, prerequisite: Step, remedy: Remedy, **facts: t.Any) -> Refusal:
    """Return the refusal of an allowed step that depends on a step which option `operations` does not allow."""
    step_id = step.id
    operations = ", ".join(spec.operations)
    condition = f"{prerequisite.id} of an earlier run must be completed first"
    if prerequisite.kind is Kind.INITIALIZE:
        condition = "the cluster must be initialised first"
    explanation = f"{step_id} is needed, but {condition}, and this run is limited to the operations {operations}"
    advice = f"Run playbook {remedy.playbook}, or add {prerequisite.operation} to {user_option_name('operations')}."
    return Refusal(
        explanation, Reason.OPERATION_NOT_ALLOWED, advice, remedies=[remedy], step=step_id, resumable=False, **facts
    )
