# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""The sequence of every run.

1. Read the cluster, and combine the given options with those in force. Only a rollback changes them later.
2. Make a plan. Its preflight checks refuse what must not be done, while nothing is changed. Check mode ends here.
3. Take the cluster's lock.
4. Read and plan again, because another run may have ended meanwhile. Return here after a temporary error.
5. For each step: write it into the journal, check its gates, do it, and wait until it has taken effect.
6. Write into the journal how the operation ended, and make the last checks.

The last two are in `execution.py`, which a run without steps does not import.
"""

from __future__ import annotations

import contextlib
import time
import typing as t
from dataclasses import replace

from ..._common.call import ModuleCall
from ..._common.errors import Reason, TaskError
from ..._common.log import log_retry
from ..._common.times import format_utc
from ..._common.wording import user_option_name
from ..._kube.client import Client
from ..context.context import POLL_SECONDS, Context
from ..context.deletion import delete_by_name
from ..context.guard import Guard
from ..plan.deferred import build_result_without_cluster
from ..plan.plan import Plan
from ..plan.rollout import restart_id_to_continue
from ..plan.snapshot import add_warning_of_outdated_snapshot
from ..plan.step_kinds import Trait
from ..plan.volumes.claims import list_terminating_volume_warnings
from ..spec.spec import resolve_spec
from ..state import copied_namespace, look
from ..state.no_cluster import build_missing_cluster_error
from ..state.rebuild import omit_options_that_wait
from ..state.replica_findings import warn_before_restart
from ..state.unfinished_change import PLACEMENT_OPTIONS, build_undoing_remedy, find_earlier_values
from .foreign_objects import check_names_of_plan
from .preflight import add_deletions_to_plan
from .reading import is_namespace_usable
from .result import (
    build_plan_result,
    build_run_result,
    format_current_operation,
    list_standing_warnings,
    warn_of_replicas,
)
from .task import Effect, Result, Task, plan_again, plan_with_preflight
from .transient_errors import BUSY_DATABASE_REASONS, convert_client_errors, is_temporary_error

# How many temporary errors in a row a run tolerates.
MAX_TEMPORARY_ERRORS = 2
_WITHOUT_PLACE = (Reason.NO_NODE, "place_kept")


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
        with (
            convert_client_errors(),
            contextlib.closing(_prepare_context_with_retries(task, client, call)) as ctx,
            _offering_way_back(ctx),
        ):
            plan = _make_first_plan(task, ctx)
            is_no_op = call.check or not plan.steps
            outcome = _build_no_op_result(task, ctx, plan) if is_no_op else _apply_plan_with_lock(task, ctx, plan)
            if not task.is_removal:
                outcome = {
                    **outcome,
                    "warnings": [*outcome["warnings"], *list_standing_warnings(ctx), *warn_of_replicas(ctx)],
                }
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


@contextlib.contextmanager
def _offering_way_back(ctx: Context) -> t.Iterator[None]:
    """If pods find no place during an unfinished change of their placement, add the run that undoes it to the error."""
    try:
        yield
    except TaskError as error:
        earlier_values = find_earlier_values(ctx.observed) if error.reason in _WITHOUT_PLACE else {}
        if PLACEMENT_OPTIONS.intersection(earlier_values):
            error.remedies = tuple(dict.fromkeys((*error.remedies, build_undoing_remedy(earlier_values))))
        raise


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


def _make_first_plan(task: Task, ctx: Context) -> Plan:
    """Return the first plan of this call. If this is the run's first call, keep the plan for the run's result."""
    if ctx.handover.first:
        plan = replace(plan_again(task, ctx), notices=())  # or each call would end after showing them
    else:
        plan = add_warning_of_outdated_snapshot(plan_with_preflight(task, ctx), ctx.observed)
        plan = add_deletions_to_plan(ctx, check_names_of_plan(ctx, plan))
        if any(step.has(Trait.RESTARTS_PODS) or step.has(Trait.STOPS_ALL_PODS) for step in plan.steps):
            plan = plan.with_notices(*warn_before_restart(ctx.observed))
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
    if task.list_unchecked_steps(ctx.observed):  # only in check mode, because other runs have a step for that
        result["warnings"].append(
            "an earlier run has not passed its last check of replicas. Playbook deploy repeats it."
        )
    return result | task.describe_plan(ctx, plan) if ctx.call.check else result


# ---- 3. lock


def _apply_plan_with_lock(task: Task, ctx: Context, plan: Plan) -> Result:
    """Make the planned changes while holding the cluster's lock. A plan that only waits needs no lock."""
    from ..steps import objects
    from .execution import build_unfinished_result, run_planned_steps

    handover = ctx.handover
    for notice in plan.notices:
        ctx.report_progress(notice)
    if plan.notices and ctx.call.again and ctx.call.seconds:  # a remote module's lines appear when its call ends
        return build_unfinished_result(ctx, plan, plan.steps[0])
    if not plan.has_writing_steps:
        return run_planned_steps(task, ctx, plan)
    if ctx.observed.namespace is None and not task.is_removal:
        # The lock needs the namespace, so this step comes first, without the lock.
        handover.record_step_start(plan.steps[0].id)
        objects.create_object(ctx, plan.steps[0])
        handover.record_completed_steps([plan.steps[0].id], format_utc)
        handover.changed = True
        ctx.refresh_observed_state()
        # Now also check what needs the namespace: rights in it, and dry runs.
        plan_with_preflight(task, ctx)
    if ctx.observed.namespace is None or (task.is_removal and not is_namespace_usable(ctx.observed.namespace)):
        return _replan_and_apply_with_retries(task, ctx)  # there is no namespace for a lock, or it is being deleted
    with hold_lock(ctx):
        result = _replan_and_apply_with_retries(task, ctx)
    if task.effect is Effect.REMOVES_CLUSTER and not result["in_progress"]:
        delete_by_name(ctx, "Lease", ctx.names.lock)
    return result


def hold_lock(ctx: Context) -> t.ContextManager[None]:
    """Let the guard hold the lock, and tell others through it what this run is doing."""
    return ctx.guard.hold(
        show=ctx.report_progress,
        describe_operation=lambda: format_current_operation(ctx.observed),
        describe_progress=lambda: ctx.run_progress.to_json(),  # pylint: disable=unnecessary-lambda
        has_next_call=lambda: ctx.has_next_call,
    )


# ---- 4. plan again


def _replan_and_apply_with_retries(task: Task, ctx: Context) -> Result:
    """Read the cluster, make a new plan and do its steps. Begin again after a temporary error."""
    from ..steps.volumes.probes import delete_abandoned_probes
    from .execution import run_planned_steps

    error_times: list[float] = []  # of the errors since a step was last completed
    completed_steps = set(ctx.handover.steps)  # a set, because a repeated step is no progress
    while True:
        try:
            with convert_client_errors():
                if task.is_removal:
                    ctx.refresh_objects()
                else:
                    ctx.refresh_observed_state()
                plan = plan_again(task, ctx)
                _mark_interrupted_step_done_if_unplanned(ctx, plan)  # another run may have ended it meanwhile
                delete_abandoned_probes(ctx, plan.steps)
                if ctx.call.again and ctx.call.seconds:
                    # The call's time begins now. Otherwise a slow look at the cluster would leave none for the work.
                    ctx.deadline = time.monotonic() + ctx.call.seconds
                return run_planned_steps(task, ctx, plan)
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
