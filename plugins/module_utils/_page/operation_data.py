# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""The operation under way as data, from the journal and from the progress that its run reports. Pure."""

from __future__ import annotations

import typing as t

from .._cluster.plan.step_kinds import parse_step_id
from .._cluster.run.result import format_replicas_left_to_move
from .._cluster.state.journal import Operation
from .._cluster.state.run_progress import RunProgress
from .._cluster.status.status_lines import format_operation_change
from .._common.times import to_unix_time
from .model import CurrentOperation, StepProgress

Data = t.Mapping[str, t.Any]


def build_current_operation(
    journal: Data | None, nodes: t.Sequence[Data], progress: RunProgress | None = None, *, now: float
) -> CurrentOperation | None:
    """Return the operation under way with its finished, current and coming steps; None if there is none.

    `journal` and `nodes` are from the result of kaiwudb_cluster_info, `progress` is what the run wrote to its Lease.
    """
    journal = journal or {}
    operation = Operation.from_dict(journal.get("operation"))
    if not operation:
        return None
    ids = {str(node["pod"]): node.get("id") for node in nodes if node["pod"]}
    steps: list[StepProgress] = []

    def add_step(
        step_id: str,
        state: t.Literal["done", "now", "next"],
        seconds: float | None = None,
        waits: str = "",
        gates: t.Iterable[t.Any] = (),
    ) -> None:
        node = ids.get(parse_step_id(step_id).subject)
        steps.append(
            {"id": step_id, "node": node, "state": state, "seconds": seconds, "waits": waits, "gates": list(gates)}
        )

    for step in operation.steps:
        gates = [{"name": name, "holds": True, "text": str(text)} for name, text in (step.get("gates") or {}).items()]
        add_step(str(step["step"]), "done", duration_of_step(step), gates=gates)
    # A run updates the journal at once but its progress only every few seconds. If they disagree, the journal is right.
    last_report = progress or RunProgress()
    current = last_report if last_report.step == operation.step else RunProgress()
    if operation.step:
        began = to_unix_time(current.since) or _find_current_step_start(operation) or now
        waits = current.waits or format_replicas_left_to_move(operation)
        add_step(operation.step, "now", max(0.0, round(now - began, 1)), waits, current.gates)
    order = [last_report.step, *last_report.later]
    if operation.step in order:
        for step_id in order[order.index(operation.step) + 1 :]:
            add_step(step_id, "next")
    return {
        "name": operation.name,
        "change": format_operation_change(operation),
        "who": operation.who,
        "since": operation.since,
        "stopped": bool(journal.get("interrupted")),
        "pods": current.pods,
        "steps": steps,
    }


def _find_current_step_start(operation: Operation) -> float | None:
    """Return when the current step began: at the end of the step before it, or at the start of the operation."""
    if not operation.steps:
        return to_unix_time(operation.since)
    last = operation.steps[-1]
    at = to_unix_time(last.get("at"))
    return None if at is None else at + duration_of_step(last)


def duration_of_step(step: Data) -> float:
    """Return the seconds that a step took; 0 if its journal entry has no valid number."""
    value = step.get("seconds")
    return max(0.0, float(value)) if isinstance(value, (int, float)) else 0.0
