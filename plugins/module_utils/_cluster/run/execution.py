# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Does the steps of a plan, and writes into the journal how the operation ended."""

from __future__ import annotations

import itertools
import typing as t
from dataclasses import replace

from ..._common.errors import Reason, Refusal, TaskError
from ..._common.log import LOGGER, suppress
from ..._common.times import format_rounded_duration, format_utc
from ..._engine.errors import EngineError
from ..._engine.release_pairs import parse_release_in_tag
from ..._kube.errors import KubeError
from ..context.context import CallTimeOver, Context
from ..plan import kept_options
from ..plan.plan import Plan
from ..plan.rollout import list_outdated_pods
from ..plan.step import PullImageStep, RestartStep, Step
from ..plan.step_kinds import Kind, Trait, parse_step_id
from ..plan.volumes.identity import may_change_release_notes
from ..spec.operation_names import OperationName
from ..state.other_database import refuse_other_database
from ..state.records import Rollback
from ..state.releases import find_release_of_image
from ..state.revisions import is_processed_by_controller
from ..state.run_progress import RunProgress
from ..steps import actions, checkpoints, rebalancing
from ..steps.rollout import rollback
from ..steps.volumes import last_release
from . import journal_entries, last_checks
from .result import build_run_result, classify_replication_state
from .task import Effect, Result, Task, plan_again
from .transient_errors import convert_client_errors


def run_planned_steps(task: Task, ctx: Context, plan: Plan) -> Result:
    """Run the plan's steps in order, and return the module's result. Plan again after a step that requires it.

    If a pod does not start and the operation can be rolled back, continue with the earlier image and options.
    """
    queue = list(plan.steps)
    rollback_cause = rollback.find_rollback_of_this_run(ctx)
    while queue:
        batch = _select_next_step_batch(queue)
        step = batch[0]
        queue = queue[len(batch) :]
        later = tuple(item.id for item in queue if not item.has(Trait.ONLY_RECORDS))
        pods = ", ".join(step.batch) if isinstance(step, RestartStep) else ""
        ctx.run_progress = RunProgress(step.id, format_utc(), later=later, pods=pods)
        try:
            with convert_client_errors(step.id, step.pod):
                _run_step_batch(task, ctx, plan, batch)
            needs_new_plan = _needs_new_plan(ctx, step, queue)
            has_restarted_pod = isinstance(step, RestartStep)
        except CallTimeOver:
            # Write this step, or the journal would still name the previous one, which the next run would then repeat.
            journal_entries.record_step_start_in_journal(task, ctx, plan, step)
            if rollback_cause:
                rollback.record_rollback_ran_out_of_time(ctx)
            return build_unfinished_result(ctx, plan, step)
        except TaskError as error:
            earlier_spec = rollback.begin_rollback_if_possible(ctx, step, error)
            if earlier_spec is None:
                if task.effect is Effect.CHANGES_CLUSTER and isinstance(error, Refusal):
                    journal_entries.remove_unstarted_operation_from_journal(ctx)
                task.on_failure(ctx, step, error)
                _restore_settings_of_moves(ctx, plan)
                _add_advice(ctx, plan, step, error)
                raise
            ctx.turn_back_to(earlier_spec)
            needs_new_plan = True
            has_restarted_pod = False
        if needs_new_plan:
            plan = plan_again(task, ctx)
            if has_restarted_pod and step.pod not in list_outdated_pods(ctx.spec, ctx.observed):
                # The journal still names this step, so the plan has it once more.
                plan = replace(
                    plan,
                    steps=tuple(item for item in plan.steps if (item.kind, item.subject) != (step.kind, step.subject)),
                )
            queue = list(plan.steps)
            rollback_cause = rollback.find_rollback_of_this_run(ctx)
        if has_restarted_pod:
            _report_restart_progress(ctx, step, [*queue, *(plan.remaining if plan.held else ())])
    return _end_operation_and_build_result(task, ctx, plan, rollback_cause)


def _restore_settings_of_moves(ctx: Context, plan: Plan) -> None:
    """Restore checkpoints and rebalancing if the database answers. Otherwise the journal keeps them for a later run."""
    if plan.has_writing_steps:  # other runs do not have the lock
        with suppress(EngineError, KubeError, TaskError):
            checkpoints.restore_interval(ctx)
            rebalancing.resume(ctx)


def _add_advice(ctx: Context, plan: Plan, step: Step, error: TaskError) -> None:
    """Let the error of a step say in which state it leaves the cluster, and which commands lead on."""
    if stopped := ", ".join(ctx.observed.journal.streams):
        error.add_remedy(f"Streams stay stopped until a run succeeds, or playbook start: {stopped}.")
    kept_options.add_kept_options_to_crash_error(error, plan.kept)
    if (snapshot := ctx.observed.snapshot) and step.operation == OperationName.UPGRADE:
        names_only_way = error.reason == Reason.SNAPSHOT and snapshot.is_rolling_back
        if not names_only_way:
            error.add_remedy(snapshot.describe_ways_on(ctx.spec.name))
            error.remedies = tuple(snapshot.list_ways_on(ctx.spec.name)) or error.remedies


def _needs_new_plan(ctx: Context, step: Step, later_steps: t.Sequence[Step]) -> bool:
    """Return whether the remaining steps must be planned again.

    This is so after certificates were issued (now it is known which pods need them), after a pod was removed that a
    later step adds again (it needs another volume), after several pods restarted together (ranges may have moved), after
    an image has told a release that its name does not, and if pods got another template since the plan was made.
    """
    if isinstance(step, PullImageStep):
        return find_release_of_image(ctx.observed, ctx.spec.image) != parse_release_in_tag(ctx.spec.image)
    if isinstance(step, RestartStep) and len(step.batch) > 1:
        # If a pod stays down, another plan would begin with it again.
        return all(map(ctx.observed.is_serving, step.batch)) and bool(list_outdated_pods(ctx.spec, ctx.observed))
    if step.has(Trait.RESTARTS_PODS) and _is_outdated_pod_unplanned(ctx, later_steps):
        return True
    return step.has(Trait.CHANGES_PLAN) or (
        step.has(Trait.REMOVES_NODE) and any(item.has(Trait.ADDS_NODE) for item in later_steps)
    )


def _is_outdated_pod_unplanned(ctx: Context, later_steps: t.Sequence[Step]) -> bool:
    """Return whether the run has no step for a pod that serves with another template.

    After a change by `kubectl`, the StatefulSet controller goes on replacing pods until the run stops it.
    """
    observed = ctx.observed
    if ctx.spec.pause_after or any(step.has(Trait.RESTARTS_PODS) for step in later_steps):
        return False
    restarted = {parse_step_id(step_id).subject for step_id in ctx.handover.steps}
    return is_processed_by_controller(observed.statefulset_or_raise) and any(
        pod not in restarted and observed.is_serving(pod) for pod in list_outdated_pods(ctx.spec, observed)
    )


def _select_next_step_batch(steps: t.Sequence[Step]) -> t.Sequence[Step]:
    """Return the first step of the queue, and those after it that are done at the same time."""
    if steps[0].has(Trait.ALL_AT_ONCE):
        return list(itertools.takewhile(lambda step: step.kind == steps[0].kind, steps))
    return steps[:1]


def _run_step_batch(task: Task, ctx: Context, plan: Plan, batch: t.Sequence[Step]) -> None:
    """Run one step, or several of the same kind at once, and record them in the journal and the handover."""
    step = batch[0]
    handover = ctx.handover
    ctx.raise_if_time_over_or_lock_lost()
    # A pause prevents the next disruption, but no step that ends one, or returns to a release that works.
    if step.has(Trait.DISRUPTIVE) and step.kind != Kind.ROLLBACK and not rollback.find_rollback_of_this_run(ctx):
        ctx.guard.check()
    journal_entries.record_step_start_in_journal(task, ctx, plan, step)
    handover.record_step_start(step.id)
    LOGGER.debug("step %s begins", step.id)
    actions.run_step_parts(ctx, batch)
    handover.record_completed_steps([item.id for item in batch], format_utc)
    if step.has(Trait.REFRESHES_STATE):
        ctx.refresh_observed_state()
    refuse_other_database(ctx.spec, ctx.observed)
    if may_change_release_notes(step):
        last_release.record_running_releases(ctx)


def _report_restart_progress(ctx: Context, step: Step, remaining_steps: t.Sequence[Step]) -> None:
    """Report progress after a pod restart: how many pods are done, and about how long the others will take."""
    remaining_restarts = [item for item in remaining_steps if item.kind == step.kind]
    pods_left = sum(len(item.batch) or 1 for item in remaining_restarts if isinstance(item, RestartStep))
    if not step.has(Trait.RESTARTS_PODS) or not pods_left:
        return
    completed = [*ctx.observed.journal.operation.steps, *ctx.handover.times]
    # A step without gates only waited for a pod that an interrupted run had restarted, so its time does not count.
    seconds = [
        item["seconds"] for item in completed if parse_step_id(item["step"]).kind is step.kind and item.get("gates")
    ]
    if any(parse_step_id(item["step"]).kind is Kind.SETTING for item in completed):
        # The first restart also waited until a new setting had been in force for long enough.
        seconds = seconds[1:]
    total = min(ctx.observed.replicas, ctx.spec.replicas)
    done = total - pods_left
    time_left = format_rounded_duration(len(remaining_restarts) * sum(seconds) / len(seconds)) if seconds else ""
    ctx.report_progress(f"{done} of {total} pods done" + (f"   about {time_left} left" if time_left else ""))


# ---- the end


def build_unfinished_result(ctx: Context, plan: Plan, step: Step) -> Result:
    """Return the result of a call that ends before its run is complete."""
    ctx.has_next_call = ctx.call.again
    result = build_run_result(ctx, plan, current_step=step)
    if ctx.has_next_call:
        ctx.handover.requests = result["requests"]
        result["handover"] = ctx.handover.to_dict()
    return result


def _end_operation_and_build_result(task: Task, ctx: Context, plan: Plan, rollback_cause: Rollback) -> Result:
    """End the operation in the journal, and return the result with the cluster's state.

    Raise TaskError after a rollback, or if one of the last checks fails.
    """
    # A plan that was made again lacks the steps that are done.
    current = ctx.observed.journal.operation
    completed_operation = current.name if current.step in ctx.handover.steps else ""
    operation = next((step.operation for step in plan.steps if step.operation), completed_operation)
    if operation and task.effect is Effect.CHANGES_CLUSTER:
        journal_entries.write_operation_end(ctx, plan, operation, rollback_cause)
    range_state = None
    if not task.is_removal:
        _restore_settings_of_moves(ctx, plan)
        # If the last step has just read the cluster, only the journal was written since.
        if not (plan.steps and plan.steps[-1].has(Trait.REFRESHES_STATE)):
            ctx.refresh_observed_state()
            if operation and task.effect is Effect.CHANGES_CLUSTER:  # a killed run may not have got that far
                last_release.record_running_releases(ctx)
        range_state = classify_replication_state(ctx.read_health() if ctx.observed.nodes else None, ctx.observed)
        last_checks.judge_run(task, ctx, plan, rollback_cause)
    return build_run_result(ctx, plan, range_state=range_state)
