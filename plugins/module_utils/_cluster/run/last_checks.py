# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""The checks of pods, volumes and replicas after the last step of a run.

The journal keeps the steps of finished operations, and a wait for pods, until the replicas have passed. So if a run is
killed before that, or finds damage, the next one checks them again.
"""

from __future__ import annotations

from dataclasses import replace

from ..._common.errors import Reason, TaskError
from ..context.context import Context
from ..context.gate_checks import end_with_replica_check
from ..context.replica_check import end_unchecked_wait
from ..plan.plan import Plan
from ..plan.step_kinds import Kind, Trait, parse_step_id
from ..state.records import Rollback
from ..steps import durability, moves
from ..steps.health import raise_if_pods_are_down
from .task import Effect, Task


def judge_run(task: Task, ctx: Context, plan: Plan, rollback_cause: Rollback) -> None:
    """Raise TaskError after a rollback, if a restarted pod is down, or if a volume or replica is not as it must be."""
    if rollback_cause:
        raise _build_rollback_error(ctx, rollback_cause)
    if any(step.has(Trait.RESTARTS_PODS) for step in plan.steps):
        raise_if_pods_are_down(ctx)
    # Only a run with the lock may write the journal.
    missed = task.list_unchecked_steps(ctx.observed) if ctx.handover.locked else ()
    step_ids = (*missed, *ctx.handover.steps)
    steps = list(map(parse_step_id, step_ids))
    if task.effect is Effect.CHANGES_CLUSTER:
        end_with_replica_check(ctx, moves.check_replicas_after(ctx, steps), "all steps are done", ctx.spec.waive)
        if any(step.kind is Kind.SETTLE for step in steps) and not ctx.observed.unready_pods:
            end_unchecked_wait(ctx)
    try:
        durability.check_volumes_after_run(ctx, [step.kind for step in steps])
    except TaskError as error:
        if error.reason == Reason.DURABILITY:  # later runs warn of it
            _record_checked_steps(task, ctx, step_ids)
        raise
    _record_checked_steps(task, ctx, step_ids)


def _build_rollback_error(ctx: Context, cause: Rollback) -> TaskError:
    failure = cause["msg"]
    down_pods = ", ".join(ctx.observed.unready_pods)
    state_of_pods = f"{down_pods} is still down; all other pods run" if down_pods else "All pods run"
    return TaskError(
        f"{failure} The change was rolled back to {ctx.spec.image}. {state_of_pods}.",
        cause["reason"],
        step=cause["step"],
        node=cause.get("node"),
        rolled_back=True,
    )


def _record_checked_steps(task: Task, ctx: Context, step_ids: tuple[str, ...]) -> None:
    journal = ctx.observed.journal
    unchecked = tuple(step for step in journal.unchecked if step not in step_ids)
    if task.effect is Effect.CHANGES_CLUSTER and ctx.handover.locked and unchecked != journal.unchecked:
        ctx.write_journal(replace(journal, unchecked=unchecked))
