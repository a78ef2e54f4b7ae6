# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""The sequence of every run.

1. Read the cluster, and combine the given options with those in force. Only a rollback changes them later.
2. Make a plan. Its preflight checks refuse what must not be done, while nothing is changed. Check mode ends here.
3. Take the cluster's lock.
4. Read and plan again, because another run may have ended meanwhile. Return here after a temporary error.
5. For each step: write it into the journal, check its gates, do it, and wait until it has taken effect.
6. Write into the journal how the operation ended.
"""

from __future__ import annotations

import contextlib
import itertools
import time
import typing as t
from dataclasses import replace

from ..._common.call import ModuleCall
from ..._common.errors import Reason, Refusal, TaskError
from ..._common.log import LOGGER, log_retry
from ..._common.times import format_rounded_duration, format_utc
from ..._common.wording import user_option_name
from ..._engine.release_pairs import parse_release_in_tag
from ..._kube.client import Client
from ..context.context import POLL_SECONDS, CallTimeOver, Context
from ..context.deletion import delete_by_name
from ..context.guard import Guard
from ..plan import kept_options
from ..plan.deferred import build_result_without_cluster
from ..plan.plan import Plan, add_warning_of_pause, refuse_steps_during_pause
from ..plan.rollout import list_outdated_pods, restart_id_to_continue
from ..plan.snapshot import add_warning_of_outdated_snapshot
from ..plan.step import PullImageStep, RestartStep, Step
from ..plan.step_kinds import Kind, Trait, kind_of_step
from ..plan.volumes.claims import list_terminating_volume_warnings
from ..spec.spec import resolve_spec
from ..state import copied_namespace, look
from ..state.no_cluster import build_missing_cluster_error
from ..state.rebuild import omit_options_that_wait
from ..state.records import Rollback
from ..state.releases import find_release_of_image
from ..state.revisions import is_processed_by_controller
from ..state.run_progress import RunProgress
from ..steps import objects
from ..steps.health import raise_if_pods_are_down
from ..steps.rollout import rollback
from . import journal_entries
from .foreign_objects import check_names_of_plan
from .preflight import add_deletions_to_plan
from .reading import is_namespace_usable
from .result import (
    build_plan_result,
    build_run_result,
    classify_replication_state,
    format_current_operation,
    list_standing_warnings,
)
from .task import Effect, Result, Task
from .transient_errors import BUSY_DATABASE_REASONS, convert_client_errors, is_temporary_error

# How many temporary errors in a row a run tolerates.
MAX_TEMPORARY_ERRORS = 2


def run_task(task: Task, client: Client, call: ModuleCall) -> Result:
    """Run the task and return the module's result. Raise TaskError if the module fails.

    If another call is to continue the run, the result has `handover`, which that call needs.
    """
    handover = call.handover
    result = {}
    if call.only_releases_lock:
        Guard(client, task.names, call).release_kept_lock()
        return {}
    try:
        with convert_client_errors(), contextlib.closing(_prepare_context_with_retries(task, client, call)) as ctx:
            plan = _make_first_plan(task, ctx)
            is_no_op = call.check or not plan.steps
            outcome = _build_no_op_result(task, ctx, plan) if is_no_op else _apply_plan_with_lock(task, ctx, plan)
            if not task.is_removal:
                outcome = {**outcome, "warnings": [*outcome["warnings"], *list_standing_warnings(ctx)]}
            result = task.add_own_return_values(ctx, outcome)
            return result
    except TaskError as error:
        if call.check and error.reason == Reason.NO_CLUSTER and task.requested.get("defer"):
            return build_result_without_cluster(task.names.name, task.names.namespace)
        if handover.changed:
            error.facts["changed"] = True
        if handover.first:
            error.facts.update(plan=handover.first["plan"], warnings=handover.first["warnings"])
            error.facts.update(steps=handover.steps, progress=handover.lines)
        raise
    finally:
        # An earlier call has kept the lock, but this one has ended before it took it again: it was refused, or had
        # nothing to do.
        if handover.locked and "handover" not in result:
            Guard(client, task.names, call).release_kept_lock()


# ---- 1. read the cluster and determine the options


def _prepare_context_with_retries(task: Task, client: Client, call: ModuleCall) -> Context:
    """Read the cluster and return the context. Retry after a temporary error, except in the run's first call."""
    for _attempt in range(MAX_TEMPORARY_ERRORS if call.handover.first else 0):
        try:
            with convert_client_errors():
                return _read_cluster_and_build_context(task, client, call)
        except TaskError as error:
            if not is_temporary_error(error):
                raise
            log_retry()
    return _read_cluster_and_build_context(task, client, call)


def _read_cluster_and_build_context(task: Task, client: Client, call: ModuleCall) -> Context:
    """Read the cluster, determine the options for this run, and return the context."""
    requested = {"operations": ("remove",), **task.requested} if task.is_removal else task.requested
    # A new cluster may get dynamic storage. Then the account need not have the right to read PersistentVolumes.
    may_choose_storage = "storage" not in requested and not task.is_removal
    needs_volumes = None if may_choose_storage else requested.get("storage") != "dynamic"
    observed = look.read_cluster_objects(
        client, task.names, requested, needs_volumes=needs_volumes, needs_schedule="backup_schedule" in requested
    )
    copied_namespace.refuse_guarded_copy(observed)
    if task.needs_existing_cluster() and observed.has_no_cluster:
        raise build_missing_cluster_error(client, task.names)
    requested = omit_options_that_wait(requested, observed.rebuild)
    remembered = task.options_in_force(observed)
    if remembered and not observed.initialized:  # until then, these options can take any value
        corrected = {name: value for name, value in requested.items() if name in ("cluster_domain", "durability")}
        remembered = {**remembered, **corrected}
    continued_restart_id = restart_id_to_continue(requested, observed)
    if continued_restart_id:
        requested = {**requested, "restart_id": continued_restart_id}
    spec = resolve_spec(requested, remembered, task.required_options)
    ctx = task.build_context(client, spec, observed, call)
    if continued_restart_id and continued_restart_id != task.requested["restart_id"]:
        ctx.report_progress(
            f"This run continues the interrupted restart of {continued_restart_id}. To restart all pods again, set "
            f"{user_option_name('restart_id')} to a new value."
        )
    return task.read_database(ctx)


# ---- 2. plan


def _plan_with_preflight(task: Task, ctx: Context) -> Plan:
    return _check_pause(ctx, task.plan(ctx).run_preflight(ctx))


def _plan_again(task: Task, ctx: Context) -> Plan:
    return _check_pause(ctx, task.plan(ctx).run_recheck(ctx))


def _check_pause(ctx: Context, plan: Plan) -> Plan:
    refuse_steps_during_pause(ctx.observed, plan.steps)
    return add_warning_of_pause(ctx.spec, ctx.observed, plan)


def _make_first_plan(task: Task, ctx: Context) -> Plan:
    """Return the first plan of this call. If this is the run's first call, keep the plan for the run's result."""
    if ctx.handover.first:
        plan = replace(_plan_again(task, ctx), notices=())  # or each call would end after showing them
    else:
        plan = add_warning_of_outdated_snapshot(_plan_with_preflight(task, ctx), ctx.observed)
        plan = add_deletions_to_plan(ctx, check_names_of_plan(ctx, plan))
        ctx.handover.first = build_plan_result(plan)
    _mark_interrupted_step_done_if_unplanned(ctx, plan)
    return plan


def _build_no_op_result(task: Task, ctx: Context, plan: Plan) -> Result:
    """Return the result of a run that does no step, because it is in check mode or its plan is empty."""
    if plan.has_writing_steps:
        ctx.guard.check_lock_is_own()
    for line in list_terminating_volume_warnings(ctx.observed):
        ctx.report_progress(line)
    result = build_run_result(ctx, plan)
    return result | task.describe_plan(ctx, plan) if ctx.call.check else result


# ---- 3. lock


def _apply_plan_with_lock(task: Task, ctx: Context, plan: Plan) -> Result:
    """Make the planned changes while holding the cluster's lock. A plan that only waits needs no lock."""
    handover = ctx.handover
    for notice in plan.notices:
        ctx.report_progress(notice)
    if plan.notices and ctx.call.again and ctx.call.seconds:  # a remote module's lines appear when its call ends
        return _build_unfinished_result(ctx, plan, plan.steps[0])
    if not plan.has_writing_steps:
        return _run_planned_steps(task, ctx, plan)
    if ctx.observed.namespace is None and not task.is_removal:
        # The lock needs the namespace, so this step comes first, without the lock.
        handover.record_step_start(plan.steps[0].id)
        objects.create_object(ctx, plan.steps[0])
        handover.record_completed_steps([plan.steps[0].id], format_utc)
        handover.changed = True
        ctx.refresh_observed_state()
        # Now also check what needs the namespace: rights in it, and dry runs.
        _plan_with_preflight(task, ctx)
    if ctx.observed.namespace is None or (task.is_removal and not is_namespace_usable(ctx.observed.namespace)):
        return _replan_and_apply_with_retries(task, ctx)  # there is no namespace for a lock, or it is being deleted
    with hold_lock(ctx):
        result = _replan_and_apply_with_retries(task, ctx)
    if task.effect is Effect.REMOVES_CLUSTER and not result["in_progress"]:
        delete_by_name(ctx, "Lease", ctx.names.lock)
    return result


# ---- 4. plan again


def _replan_and_apply_with_retries(task: Task, ctx: Context) -> Result:
    """Read the cluster, make a new plan and do its steps. Begin again after a temporary error."""
    from ..steps.volumes.probes import delete_abandoned_probes

    error_times: list[float] = []  # of the errors since a step was last completed
    completed_steps = set(ctx.handover.steps)  # a set, because a repeated step is no progress
    while True:
        try:
            with convert_client_errors():
                if task.is_removal:
                    ctx.refresh_objects()
                else:
                    ctx.refresh_observed_state()
                plan = _plan_again(task, ctx)
                _mark_interrupted_step_done_if_unplanned(ctx, plan)  # another run may have ended it meanwhile
                delete_abandoned_probes(ctx, plan.steps)
                if ctx.call.again and ctx.call.seconds:
                    # The call's time begins now. Otherwise a slow look at the cluster would leave none for the work.
                    ctx.deadline = time.monotonic() + ctx.call.seconds
                return _run_planned_steps(task, ctx, plan)
        except TaskError as error:
            if completed_steps != set(ctx.handover.steps):
                completed_steps = set(ctx.handover.steps)
                error_times = []
            error_times.append(time.monotonic())
            is_busy = error.reason in BUSY_DATABASE_REASONS and error_times[-1] - error_times[0] < ctx.spec.wait_timeout
            if not is_temporary_error(error) or (len(error_times) > MAX_TEMPORARY_ERRORS and not is_busy):
                raise
            log_retry()
            if is_busy:
                time.sleep(POLL_SECONDS)  # a busy database refuses at once, so wait before asking again
            step = error.facts.get("step") or "reading the cluster"
            ctx.report_progress(
                f"{step}: temporary error {error.reason}. The run reads the cluster again and continues."
            )


def _mark_interrupted_step_done_if_unplanned(ctx: Context, plan: Plan) -> None:
    """Count an interrupted step as done if it is not planned any more."""
    handover = ctx.handover
    planned = [step.id for step in (*plan.steps, *plan.remaining)]
    if handover.at and handover.at["id"] not in (*planned, *handover.steps):
        handover.record_completed_steps([handover.at["id"]], format_utc)


# ---- 5. do the steps


def _run_planned_steps(task: Task, ctx: Context, plan: Plan) -> Result:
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
            return _build_unfinished_result(ctx, plan, step)
        except TaskError as error:
            earlier_spec = rollback.begin_rollback_if_possible(ctx, step, error)
            if earlier_spec is None:
                if task.effect is Effect.CHANGES_CLUSTER and isinstance(error, Refusal):
                    journal_entries.remove_unstarted_operation_from_journal(ctx)
                task.on_failure(ctx, step, error)
                _add_advice(ctx, plan, step, error)
                raise
            ctx.turn_back_to(earlier_spec)
            needs_new_plan = True
            has_restarted_pod = False
        if needs_new_plan:
            plan = _plan_again(task, ctx)
            if has_restarted_pod and step.pod not in list_outdated_pods(ctx.spec, ctx.observed):
                # The journal still names this step, so the plan has it once more.
                plan = replace(plan, steps=tuple(item for item in plan.steps if item.id != step.id))
            queue = list(plan.steps)
            rollback_cause = rollback.find_rollback_of_this_run(ctx)
        if has_restarted_pod:
            _report_restart_progress(ctx, step, [*queue, *(plan.remaining if plan.held else ())])
    return _end_operation_and_build_result(task, ctx, plan, rollback_cause)


def _add_advice(ctx: Context, plan: Plan, step: Step, error: TaskError) -> None:
    """Let the error of a step say in which state it leaves the cluster, and which commands lead on."""
    if stopped := ", ".join(ctx.observed.journal.streams):
        error.add_remedy(f"Streams stay stopped until a run succeeds, or playbook start: {stopped}.")
    kept_options.add_kept_options_to_crash_error(error, plan.kept)
    if (snapshot := ctx.observed.snapshot) and step.operation == "upgrade":
        names_only_way = error.reason == Reason.SNAPSHOT and snapshot.is_rolling_back
        if not names_only_way:
            error.add_remedy(snapshot.describe_ways_on(ctx.spec.name))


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
    restarted = {step_id.partition("/")[2] for step_id in ctx.handover.steps}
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
    from ..steps.actions import run_step_parts

    step = batch[0]
    handover = ctx.handover
    ctx.raise_if_time_over_or_lock_lost()
    # A pause prevents the next disruption, but no step that ends one, or returns to a release that works.
    if step.has(Trait.DISRUPTIVE) and step.kind != Kind.ROLLBACK and not rollback.find_rollback_of_this_run(ctx):
        ctx.guard.check()
    journal_entries.record_step_start_in_journal(task, ctx, plan, step)
    handover.record_step_start(step.id)
    LOGGER.debug("step %s begins", step.id)
    run_step_parts(ctx, batch)
    handover.record_completed_steps([item.id for item in batch], format_utc)
    if step.has(Trait.REFRESHES_STATE):
        ctx.refresh_observed_state()


def _report_restart_progress(ctx: Context, step: Step, remaining_steps: t.Sequence[Step]) -> None:
    """Report progress after a pod restart: how many pods are done, and about how long the others will take."""
    remaining_restarts = [item for item in remaining_steps if item.kind == step.kind]
    pods_left = sum(len(item.batch) or 1 for item in remaining_restarts if isinstance(item, RestartStep))
    if not step.has(Trait.RESTARTS_PODS) or not pods_left:
        return
    completed = [*ctx.observed.journal.operation.steps, *ctx.handover.times]
    # A step without gates only waited for a pod that an interrupted run had restarted, so its time does not count.
    seconds = [item["seconds"] for item in completed if kind_of_step(item["step"]) == step.kind and item.get("gates")]
    if any(kind_of_step(item["step"]) == Kind.SETTING for item in completed):
        # The first restart also waited until a new setting had been in force for long enough.
        seconds = seconds[1:]
    total = min(ctx.observed.replicas, ctx.spec.replicas)
    done = total - pods_left
    time_left = format_rounded_duration(len(remaining_restarts) * sum(seconds) / len(seconds)) if seconds else ""
    ctx.report_progress(f"{done} of {total} pods done" + (f"   about {time_left} left" if time_left else ""))


# ---- 6. end


def _build_unfinished_result(ctx: Context, plan: Plan, step: Step) -> Result:
    """Return the result of a call that ends before its run is complete."""
    ctx.has_next_call = ctx.call.again
    result = build_run_result(ctx, plan, current_step=step)
    if ctx.has_next_call:
        ctx.handover.requests = result["requests"]
        result["handover"] = ctx.handover.to_dict()
    return result


def _end_operation_and_build_result(task: Task, ctx: Context, plan: Plan, rollback_cause: Rollback) -> Result:
    """End the operation in the journal, and return the result with the cluster's state.

    Raise TaskError after a rollback, or if a restarted pod is down.
    """
    operation = next((step.operation for step in plan.steps if step.operation), "")
    if operation and task.effect is Effect.CHANGES_CLUSTER:
        journal_entries.write_operation_end(ctx, plan, operation, rollback_cause)
    range_state = None
    if not task.is_removal:
        # If the last step has just read the cluster, only the journal was written since.
        if not (plan.steps and plan.steps[-1].has(Trait.REFRESHES_STATE)):
            ctx.refresh_observed_state()
        range_state = classify_replication_state(ctx.read_health() if ctx.observed.nodes else None, ctx.observed)
    if rollback_cause:
        failure = rollback_cause["msg"]
        down_pods = ", ".join(ctx.observed.unready_pods)
        state_of_pods = f"{down_pods} is still down; all other pods run" if down_pods else "All pods run"
        raise TaskError(
            f"{failure} The change was rolled back to {ctx.spec.image}. {state_of_pods}.",
            rollback_cause["reason"],
            step=rollback_cause["step"],
            node=rollback_cause.get("node"),
            rolled_back=True,
        )
    if any(step.has(Trait.RESTARTS_PODS) for step in plan.steps):
        raise_if_pods_are_down(ctx)
    if not task.is_removal:
        from ..steps.durability import check_volumes_after_run

        check_volumes_after_run(ctx, map(kind_of_step, ctx.handover.steps))
    return build_run_result(ctx, plan, range_state=range_state)


def hold_lock(ctx: Context) -> t.ContextManager[None]:
    """Let the guard hold the lock, and tell others through it what this run is doing."""
    return ctx.guard.hold(
        show=ctx.report_progress,
        describe_operation=lambda: format_current_operation(ctx.observed),
        describe_progress=lambda: ctx.run_progress.to_json(),  # pylint: disable=unnecessary-lambda
        has_next_call=lambda: ctx.has_next_call,
    )
