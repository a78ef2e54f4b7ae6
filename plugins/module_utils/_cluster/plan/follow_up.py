# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Plans the steps that follow a change: they resume streams and settings, or make up for missed checks. Pure."""

from __future__ import annotations

import typing as t
from dataclasses import replace

from ..._common.wording import pluralize
from ..._engine.series_log import CHECKPOINT_INTERVAL, REBALANCING
from ..spec.operation_names import OperationName
from ..state.observed import Observed
from ..state.snapshot import Stage
from ..state.streams import StreamState, can_streams_start
from .plan import Plan, stays_paused
from .step import Step
from .step_kinds import Kind, Trait


def add_follow_up_steps(plan: Plan, observed: Observed, streams: t.Sequence[StreamState] | None) -> Plan:
    """Return the plan with the steps that resume what this run or an interrupted one suspends.

    `streams` are those to start again; None if the database does not tell which it has.
    """
    if stays_paused(observed, plan.steps) or plan.paused:
        return plan
    snapshot = observed.snapshot
    if (
        snapshot
        and snapshot.is_rolling_back
        and not any(step.operation == OperationName.UPGRADE for step in plan.steps)
    ):
        return plan  # a stream would pass over the rows that are still missing
    if (
        snapshot
        and snapshot.sealed
        and (snapshot.stage is Stage.KEPT or snapshot.is_useless)
        and observed.nodes is not None
    ):
        plan = _insert_steps(
            plan, observed, 0, [Step(Kind.OPEN, title="an interrupted run has left the database read-only")]
        )
    steps: list[Step] = []
    hardened = dict(observed.journal.hardened)
    if any(step.has(Trait.MOVES_DATA) for step in plan.steps):  # such a run restores them at its end
        hardened.pop(CHECKPOINT_INTERVAL, None)
        hardened.pop(REBALANCING, None)
    if hardened and observed.nodes is not None and not observed.journal.switching:
        steps.append(Step(Kind.RELAX, title=", ".join(f"{name} is {old} again" for name, old in hardened.items())))
    names = ", ".join(sorted({*observed.journal.streams, *(stream.name for stream in streams or ())}))
    stops_streams = any(step.has(Trait.STOPS_STREAMS) for step in plan.steps)
    if names and stops_streams:
        steps.append(Step(Kind.STREAMS, title=f"{names}: stopped while nodes change, then started again on all nodes"))
    elif names and (plan.steps or can_streams_start(observed)):
        steps.append(Step(Kind.STREAMS, title=f"{names}: started again on all nodes"))
    elif streams is None and any(step.has(Trait.STOPS_ALL_PODS) for step in plan.steps):
        steps.append(Step(Kind.STREAMS, title="started again on all nodes, if there are any"))
    if not steps:
        return plan
    # Streams and settings that the inventory declares come later, and so have the last word.
    end = next((index for index, step in enumerate(plan.steps) if step.kind is Kind.SQL), len(plan.steps))
    return replace(_insert_steps(plan, observed, end, steps), warnings=(*plan.warnings, *_warn_of_gaps(streams or ())))


def add_step_for_missed_checks(plan: Plan, observed: Observed, unchecked: t.Iterable[str]) -> Plan:
    """Return the plan with the step `recheck`, unless it has a writing step or repeats all unchecked steps."""
    if plan.has_writing_steps or {step.id for step in plan.steps}.issuperset(unchecked):
        return plan
    step = Step(Kind.RECHECK, title="an earlier run has missed or failed its last check of replicas and volumes")
    return _insert_steps(plan, observed, len(plan.steps), [step])


def _insert_steps(plan: Plan, observed: Observed, position: int, added: t.Sequence[Step]) -> Plan:
    """Return the plan with these steps, and with a headline that counts them."""
    steps = (*plan.steps[:position], *added, *plan.steps[position:])
    if not plan.steps:
        return replace(plan, steps=steps, headline=f"{observed.names.name}: {', '.join(step.id for step in added)}")
    old_count, new_count = (f", {pluralize(len(each), 'step')}" for each in (plan.steps, steps))
    return replace(plan, steps=steps, headline=plan.headline.replace(old_count, new_count))


def _warn_of_gaps(streams: t.Iterable[StreamState]) -> list[str]:
    return [
        f"stream {stream.name} has process_history off, so its table will lack the rows from while it is stopped."
        for stream in streams
        if not stream.catches_up
    ]
