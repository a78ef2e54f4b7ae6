# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""What a run writes into the cluster's journal: each step before it is done, and how the operation ended."""

from __future__ import annotations

from dataclasses import replace

from ..._common.times import format_utc
from ..context.context import Context
from ..plan.plan import Plan
from ..plan.snapshot import outdates_snapshot
from ..plan.step import Step
from ..plan.step_kinds import Kind, Trait, parse_step_id
from ..spec.operation_names import OperationName
from ..state.journal import INTERRUPTING_OPERATIONS, NODE_OPERATIONS, Journal, Operation, Outcome
from ..state.observed import Observed
from ..state.records import OperationDetails, Rollback
from ..state.revisions import has_newest_template
from ..steps.close import build_journal_without_stale_pods
from ..steps.rollout import release_gates, rollback
from .task import Effect, Task


def record_step_start_in_journal(task: Task, ctx: Context, plan: Plan, step: Step) -> None:
    """Record in the journal that this step and its operation are under way. Do nothing if the plan changes nothing."""
    if task.effect is not Effect.CHANGES_CLUSTER or not plan.has_writing_steps or not step.operation:
        return
    name, who = step.operation, ctx.call.who
    journal = _move_completed_steps_into_journal(ctx, ctx.observed.journal)
    if step.has(Trait.REMOVES_NODE):
        pods = {item.pod for item in plan.steps if item.has(Trait.REMOVES_NODE)} | set(journal.leaving_pods)
        journal = replace(journal, leaving={"pods": sorted(pods), "replicas": ctx.spec.replicas})
    if (snapshot := ctx.observed.snapshot) and not snapshot.outdated and outdates_snapshot(step):
        journal = replace(journal, snapshot=replace(snapshot, outdated=f"{step.id} has followed it").to_journal())
    details: OperationDetails = {"step": step.id, "image": ctx.spec.image, "replicas": ctx.spec.replicas}
    if name in (OperationName.DECOMMISSION, OperationName.RECOMMISSION):
        details["pod"] = step.pod
    if plan.lost_node is not None:
        journal = journal.begin_pod_replacement(plan.lost_node.to_dict(), who, format_utc())
        details.update({"pod": plan.lost_node.pod, "why": plan.lost_node.why})
    while (current := journal.operation) and current.name != name and not _suspends_current_operation(name, current):
        # Repairs of a node, and operations with more steps in this plan, continue later. Any other operation has ended.
        later_steps = plan.steps[plan.steps.index(step) :]
        resumes = current.name in INTERRUPTING_OPERATIONS or any(item.operation == current.name for item in later_steps)
        is_unfinished = resumes or _has_left_pods_behind(ctx, current)
        outcome = Outcome.INTERRUPTED if is_unfinished else _classify_completed_operation(plan, current)
        journal = journal.end_operation(format_utc(), outcome)
    begins = journal.operation.name != name
    ctx.handover.notes.setdefault("begins", begins)  # whether this run began the operation, or an earlier one did
    if not begins and journal.operation.undoing:
        details["undoing"] = rollback.find_rollback_of_this_run(ctx)
    if name in (OperationName.UPGRADE, OperationName.RECONFIGURE):
        details["origin"] = rollback.find_image_and_options_for_rollback(ctx.observed, journal, name, ctx.spec)
    if (
        name == OperationName.UPGRADE
        and ctx.profile.has_time_series
        and (tables := release_gates.find_time_series(ctx)) is not None
    ):
        details["has_series"] = bool(tables)  # for a rollback, when the database may no longer answer
    if begins:
        origin = details.get("origin") or {"image": ctx.observed.image}
        details["was"] = {"image": origin.get("image"), "replicas": ctx.observed.replicas}
    ctx.write_journal(journal.begin_operation(name, who, format_utc(), **details))


def _has_left_pods_behind(ctx: Context, operation: Operation) -> bool:
    """Return whether this is a rollout of an earlier run, whose template does not serve in all pods yet."""
    step = parse_step_id(operation.step)
    has_changed_template = step.has(Trait.RESTARTS_PODS) or step.kind is Kind.AMEND
    return has_changed_template and operation.step not in ctx.handover.steps and not _is_rolled_out(ctx.observed)


def _is_rolled_out(observed: Observed) -> bool:
    """Return whether all pods are ready with the newest template."""
    return all(
        pod in observed.ready_pods and has_newest_template(observed, observed.pods[pod])
        for pod in observed.expected_pods()
    )


def _suspends_current_operation(name: str, current: Operation) -> bool:
    """Return whether the operation `name` suspends the current operation, instead of ending it.

    Only operations on single nodes do so, and a decommission and a recommission do not suspend each other.
    """
    outer = current.within
    while outer and outer.name != name:
        outer = outer.within
    return (
        name in INTERRUPTING_OPERATIONS
        and not outer
        and {name, current.name} != {OperationName.DECOMMISSION, OperationName.RECOMMISSION}
    )


def _classify_completed_operation(plan: Plan, operation: Operation) -> Outcome:
    """Return UNDONE for a scale in whose nodes the plan keeps, otherwise DONE."""
    is_undone = operation.name == OperationName.SCALE_IN and any(step.has(Trait.KEEPS_NODE) for step in plan.steps)
    return Outcome.UNDONE if is_undone else Outcome.DONE


def write_operation_end(ctx: Context, plan: Plan, operation: str, rollback_cause: Rollback) -> None:
    """Write into the journal how the operation has ended.

    `rollback_cause` says why it was rolled back; {} if it was not.
    """
    recommissions = any(step.has(Trait.KEEPS_NODE) for step in plan.steps)
    outcome = _classify_completed_operation(plan, ctx.observed.journal.operation)
    if rollback_cause:
        outcome = Outcome.ROLLED_BACK
    elif plan.held or any(step.kind is Kind.AMEND for step in plan.steps):  # no pod has tried the amendment
        outcome = Outcome.HELD
    elif any(step.has(Trait.RESTARTS_PODS) for step in plan.steps) and not ctx.observed.ready_pods:
        outcome = Outcome.INTERRUPTED
    journal = ctx.observed.journal if operation in NODE_OPERATIONS else build_journal_without_stale_pods(ctx)
    journal = _move_completed_steps_into_journal(ctx, journal)
    if operation == OperationName.REPLACE_NODE:
        journal = journal.end_pod_replacement(journal.operation.pod)
    if _is_rolled_out(ctx.observed):
        journal = replace(journal, history=tuple(map(_complete_rollout, journal.history)))
    journal = journal.end_operation(format_utc(), outcome)
    if recommissions and journal.operation.name == OperationName.SCALE_IN and not journal.leaving_pods:
        journal = journal.end_operation(format_utc(), Outcome.UNDONE)  # no other pod was leaving
    ctx.write_journal(journal)


def _complete_rollout(operation: Operation) -> Operation:
    """Return an earlier operation without its way back, because all pods have started with its change."""
    is_amendment = any(parse_step_id(item["step"]).kind is Kind.AMEND for item in operation.steps)
    return replace(operation, outcome=Outcome.DONE if is_amendment else operation.outcome, origin={})


def remove_unstarted_operation_from_journal(ctx: Context) -> None:
    """Remove an operation from the journal that this run has begun, if it was refused before it changed anything.

    Otherwise later runs would complete it.
    """
    journal, operation, handover = ctx.observed.journal, ctx.observed.journal.operation, ctx.handover
    if not operation or handover.changed or handover.steps or not handover.notes.get("begins"):
        return
    if (snapshot := ctx.observed.snapshot) and snapshot.outdated.startswith(f"{operation.step} "):
        journal = replace(journal, snapshot=replace(snapshot, outdated="").to_journal())
    if operation.name == OperationName.REPLACE_NODE:
        journal = journal.end_pod_replacement(operation.pod)
    nodes = map(ctx.observed.database_node_of, journal.leaving_pods)
    if operation.name == OperationName.SCALE_IN and not any(node is None or node.is_decommissioning for node in nodes):
        journal = replace(journal, leaving={})
    ctx.write_journal(replace(journal, operation=operation.within or Operation()))


def _move_completed_steps_into_journal(ctx: Context, journal: Journal) -> Journal:
    """Move the times of this run's completed steps from the handover into the journal, and return the journal."""
    times, ctx.handover.times = ctx.handover.times, []
    return journal.add_completed_steps(times)
