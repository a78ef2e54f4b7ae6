# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""The checks of pods, volumes and replicas after the last step of a run.

The journal keeps the steps of finished operations until these checks have answered. So if a run is killed before
that, the next one makes them.
"""

from __future__ import annotations

from dataclasses import replace

from ..._common.errors import TaskError
from ..context.context import Context
from ..context.gate_checks import end_with_replica_check
from ..plan.plan import Plan
from ..plan.step_kinds import Trait, parse_step_id
from ..state.records import Rollback
from ..state.replica_check import ReplicaCheck
from ..steps import durability, moves
from ..steps.health import raise_if_pods_are_down
from .task import Effect, Task
from .transient_errors import is_temporary_error


def judge_run(task: Task, ctx: Context, plan: Plan, rollback_cause: Rollback) -> None:
    """Raise TaskError after a rollback, if a restarted pod is down, or if a volume or replica is not as it must be."""
    if rollback_cause:
        raise _build_rollback_error(ctx, rollback_cause)
    if any(step.has(Trait.RESTARTS_PODS) for step in plan.steps):
        raise_if_pods_are_down(ctx)
    # Only a run with the lock may write the journal, and a stopped cluster is checked when it starts.
    may_check = task.effect is Effect.CHANGES_CLUSTER and ctx.handover.locked and not ctx.observed.stopped_since
    unchecked = ctx.observed.journal.unchecked if may_check else ()
    try:
        _check_replicas_and_volumes(task, ctx, (*unchecked, *ctx.handover.steps))
    except TaskError as error:
        if unchecked and not is_temporary_error(error):
            _record_answer(ctx)
        raise
    if unchecked:
        _record_answer(ctx)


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


def _check_replicas_and_volumes(task: Task, ctx: Context, step_ids: tuple[str, ...]) -> None:
    """Check the replicas first, so that their findings are stored even if a volume fails the run."""
    steps = list(map(parse_step_id, step_ids))
    check = moves.check_replicas_after(ctx, steps) if task.effect is Effect.CHANGES_CLUSTER else ReplicaCheck()
    durability.check_volumes_after_run(ctx, [step.kind for step in steps])
    end_with_replica_check(ctx, check, "all steps are done", ctx.spec.waive)


def _record_answer(ctx: Context) -> None:
    ctx.write_journal(replace(ctx.observed.journal, unchecked=()))
