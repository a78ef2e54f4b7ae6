# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Decommissions a database node, whose replicas then move to other nodes, or makes it active again."""

from __future__ import annotations

import time
import typing as t
from dataclasses import replace

from ..._common.errors import Reason, Refusal, TaskError
from ..._common.times import format_rounded_duration, format_utc
from ..._common.wording import user_option_name
from ..._engine.errors import EngineError
from ..context.context import POLL_SECONDS, Context
from ..context.countdown import Countdown
from ..context.gate_checks import refuse_failed_gates
from ..gates import disruption, scale
from ..gates.gate import Gate
from ..plan.maintenance import STORE_DEAD_SETTING
from ..plan.step import NodeStep, Step
from ..plan.step_kinds import Kind, Trait
from ..spec.names import ordinal_in_name
from ..state import store_identity, transfers
from ..state.journal import Outcome
from ..state.look import read_range_sizes
from ..state.ranges import Range, format_ranges_by_table
from ..state.records import Progress
from ..state.stuck_ranges import find_stuck_ranges
from . import moves
from .part import Part
from .volumes import old_stores
from .volumes.identity import decommissioned_node_ids

_LARGE_POLL_SECONDS = 15.0  # while so much is left that its transfer takes longer
_DROPPED_DATABASE = (
    "Some belong to a dropped database. New nodes refuse its time series until the database has deleted them, by "
    "default after 25 hours. To shorten that, see docs/en/known-issues.md, Ranges of a dropped database."
)
_UNKNOWN_STORE = (
    f"A node that has started since this one went down may leave them alone until {STORE_DEAD_SETTING} has passed "
    "since that start, by default 30 minutes."
)


def recommission_node(ctx: Context, step: NodeStep) -> None:
    """Make a leaving node active again, and remove the annotation `retired` from its claim and volume."""
    ordinal = ordinal_in_name(step.pod)
    if ordinal is not None and step.pod not in ctx.observed.journal.replacing:
        old_stores.remove_retired_annotation(ctx, ordinal)
    ctx.engine.recommission([step.node_id])
    ctx.report_progress(f"node {step.node_id}{f' ({step.pod})' if step.pod else ''} is active again")
    ctx.write_journal(ctx.observed.journal.cancel_pod_removal(step.pod))


def gates_for_leaving_node(
    ctx: Context, node_id: int | None, pod: str, leaving_later: t.Collection[int] = ()
) -> list[Gate]:
    """Return the gates that must hold before a node is decommissioned; [] if it is leaving already.

    `leaving_later` has the ids of the nodes that the same run removes after this one.
    """
    if node_id in decommissioned_node_ids(ctx):
        return []
    return scale.check_before_scale_in(ctx.observed, ctx.read_health(), node_id, pod, leaving_later)


def gates_before_decommission(ctx: Context, step: NodeStep) -> list[Gate]:
    return gates_for_leaving_node(ctx, step.node_id, step.pod)


def gates_for_leaving_pod(ctx: Context, step: Step, leaving_later: t.Collection[int] = ()) -> list[Gate]:
    """Return the gates that must hold before the pod's node is decommissioned."""
    if not ctx.observed.initialized:
        return []
    node = ctx.observed.database_node_of(step.pod)
    return gates_for_leaving_node(ctx, node.id if node else None, step.pod, leaving_later)


def decommission_node_of_pod(ctx: Context, step: Step) -> None:
    """Decommission the pod's node, so that its replicas move to other nodes. A pod that never joined has no node."""
    node = ctx.observed.database_node_of(step.pod)
    if node is not None:
        decommission_node(ctx, step, node.id)


def gates_before_pod_deletion(ctx: Context, step: Step) -> list[Gate]:
    """Return the gates that must hold before the pod of a decommissioned node is deleted: the node has no replicas left."""
    if not ctx.observed.initialized:
        return []
    node, health = ctx.observed.database_node_of(step.pod), ctx.read_health()
    # If there is no node, the pod never joined, or the database has forgotten its address in a full restart.
    if node is None:
        return disruption.check_before_disruption(ctx.observed, health, None, step.pod)
    return scale.check_node_is_empty(health, node.id)


def refuse_pod_with_data_but_no_node(ctx: Context, step: Step) -> None:
    """Raise a Refusal (node_unknown) if the pod may hold data, but no database node has its address.

    Once a pod has joined, its claim and volume have a note with the id of its node.
    """
    if not ctx.observed.initialized or ctx.observed.database_node_of(step.pod) is not None:
        return
    claim_and_volume = (ctx.observed.claim(step.ordinal), ctx.observed.volume(step.ordinal))
    identities = filter(None, map(store_identity.identity_from_annotations, claim_and_volume))
    if step.pod in ctx.observed.ready_pods or any(identity.node_id is not None for identity in identities):
        address = ctx.names.pod_address(step.ordinal, ctx.spec.sql_port)
        cause = f"no node has the address of {step.pod} ({address}), so the run cannot move the pod's data away"
        raise Refusal(cause, Reason.NODE_UNKNOWN, "Wait until the pod has joined the cluster.", node=step.pod)


def decommission_node_of_step(ctx: Context, step: NodeStep) -> None:
    decommission_node(ctx, step, step.node_id)


def decommission_node(ctx: Context, step: Step, node_id: int) -> None:
    """Mark the node as decommissioning, and wait until two readings in a row say that it has no replicas left.

    Pauses are normal. If no replica moves for too long, raise TaskError (stalled), which names the ranges that do not
    move. The node then stays marked, so that the next run continues. With `on_failure=rollback` it becomes active
    again.
    """
    operation = ctx.observed.journal.operation
    saved_progress = operation.moving if operation.moving.get("node") == node_id else None
    countdown = Countdown("replicas", ctx.call.run_id, saved_progress)
    health = ctx.read_health()
    if health is None:  # without the sizes, a healthy transfer could be taken for a stall
        raise EngineError("timeout", "the database did not tell the sizes of its ranges", command="sql")
    stall_limit = ctx.spec.stall_timeout or transfers.calculate_stall_timeout(health)
    range_sizes = read_range_sizes(ctx.engine, health)
    ctx.raise_if_lock_lost()  # some time has passed since the last check
    try:
        _wait_until_node_is_empty(ctx, step, node_id, countdown, stall_limit, range_sizes)
    finally:
        journal = ctx.observed.journal
        # Not if the operation has ended because a stalled node became active again.
        if operation and journal.operation.name == operation.name:
            moving: Progress = {"node": node_id, **countdown.state_for_journal()}
            ctx.write_journal(replace(journal, operation=replace(journal.operation, moving=moving)))


def _wait_until_node_is_empty(
    ctx: Context, step: Step, node_id: int, countdown: Countdown, limit: float, range_sizes: t.Mapping[int, int]
) -> None:
    # `wait_until_done` polls at a fixed rate, and its timers end with the run. Here the rate depends on the replicas
    # that are left, and a stall counts over several runs.
    node_text, handover, next_stall_report = f"node {node_id} ({step.pod or 'no pod'})", ctx.handover, 40.0
    while True:
        is_marked, range_ids = ctx.engine.read_decommission_state(node_id)
        remaining = len(range_ids) if is_marked and range_ids else _mark_leaving_and_count_replicas(ctx, step, node_id)
        remaining_bytes = sum(range_sizes.get(range_id, 0) for range_id in range_ids)
        if progress := countdown.record_count_and_format_progress(remaining, time.time(), remaining_bytes):
            next_stall_report = 40.0
            if remaining:  # 0 is only shown once it is confirmed
                ctx.report_progress(f"{node_text}   {progress}")
        ctx.record_wait_cause(countdown.progress_text if remaining else "")
        ctx.measurements = {"node": node_id, **countdown.to_module_result()}
        handover.confirmed = 0 if remaining else handover.confirmed + 1
        if handover.confirmed == 2:
            handover.confirmed = 0
            ctx.report_progress(f"{node_text}   no replicas left (checked twice)")
            return
        if remaining:
            _halt_move_if_gate_fails(ctx, step, node_id)
        stalled_seconds = countdown.seconds_without_progress(time.time())
        if stalled_seconds > limit:
            countdown.reset_stall_time_for_next_run()
            _fail_stalled_decommission(ctx, step, node_id, remaining, limit)
        if stalled_seconds > next_stall_report:
            is_overdue = stalled_seconds > transfers.MIN_STALL_SECONDS and not ctx.spec.stall_timeout
            if (
                is_overdue and _find_causes_of_stall(ctx, node_id)[1]
            ):  # a large range may take hours, but these never move
                countdown.reset_stall_time_for_next_run()
                _fail_stalled_decommission(ctx, step, node_id, remaining, stalled_seconds)
            pause, normal_pause = format_rounded_duration(stalled_seconds), format_rounded_duration(limit)
            stall_text = f"no change for {pause} (normal below {normal_pause})"
            ctx.report_progress(f"{node_text}   {countdown.progress_text}   {stall_text}")
            next_stall_report *= 2
        if remaining_bytes > transfers.LARGE_BYTES:
            ctx.wait_for_pod_change(_LARGE_POLL_SECONDS)
        else:  # the last replicas move quickly
            ctx.wait_for_pod_change(0.5 if remaining < 5 and stalled_seconds < 10 else POLL_SECONDS)


def _halt_move_if_gate_fails(ctx: Context, step: Step, node_id: int) -> None:
    """Raise Refusal if a replica has become suspect, or a receiver has too little room. Keep the node then.

    The database would otherwise go on to copy the damage, and to delete the sound replicas on the leaving node.
    """
    if failed := moves.find_failed_gates_during_move(ctx, step, node_id):
        ctx.handover.changed = True
        ctx.engine.recommission([node_id])
        ctx.report_progress(f"node {node_id} ({step.pod or 'no pod'}) is active again, and keeps its other replicas")
        refuse_failed_gates(ctx, failed, step)


def _mark_leaving_and_count_replicas(ctx: Context, step: Step, node_id: int) -> int:
    """Mark the node as decommissioning. Return its replicas; at least 1 until the database confirms 0."""
    # Only the report of this command can prove that no replica is left.
    other_pods = [pod for pod in ctx.observed.ready_pods if pod != step.pod]
    report = ctx.engine.decommission([node_id], pods=other_pods or None)
    return report.replicas or int(not report.done)


def _find_causes_of_stall(ctx: Context, node_id: int) -> tuple[list[Range], list[str]]:
    """Return the ranges that are still on the node, and what is known to keep them there."""
    health = ctx.read_health()
    if health is None:
        return [], []
    unmoved_ranges = [item for item in health.ranges if node_id in item.replicas]
    return unmoved_ranges, [item.message for item in find_stuck_ranges(health, ctx.observed, unmoved_ranges)]


def _fail_stalled_decommission(ctx: Context, step: Step, node_id: int, remaining: int, limit: float) -> t.NoReturn:
    """Raise TaskError for a node whose replicas do not move. With `on_failure=rollback`, recommission it first."""
    unmoved_ranges, known_causes = _find_causes_of_stall(ctx, node_id)
    is_rollback = ctx.spec.on_failure == "rollback"
    remedy = "The node is still leaving. Correct the cause and run again."
    if is_rollback:
        ctx.engine.recommission([node_id])
        ctx.write_journal(ctx.observed.journal.cancel_pod_removal(step.pod).end_operation(format_utc(), Outcome.UNDONE))
        ctx.report_progress(f"node {node_id} is active again, because its replicas did not move")
        remedy = "The node accepts replicas again. Correct the cause and run again."
    elif step.has(Trait.REMOVES_NODE):
        remedy += f" To keep the node, set {user_option_name('replicas')} to the old value."
    details = " ".join(known_causes) or f"These ranges do not move: {format_ranges_by_table(unmoved_ranges)}"
    if not known_causes and any(item.is_of_dropped_database for item in unmoved_ranges):
        details += f". {_DROPPED_DATABASE}"
    elif not known_causes and not any(node.id == node_id and node.is_live for node in ctx.observed.nodes or ()):
        details += f". {_UNKNOWN_STORE}"
    cause = (
        f"node {node_id} ({step.pod or 'no pod'}) still has {remaining} replicas, and none has moved for "
        f"{format_rounded_duration(limit)}. {details}"
    )
    facts: dict[str, t.Any] = {
        "waited": round(limit),
        "ranges": [item.id for item in unmoved_ranges],
        "undone": is_rollback,
    }
    raise TaskError(cause, Reason.STALLED, remedy, node=step.pod, **facts)


PARTS = {
    Kind.DECOMMISSION: [moves.BEFORE, Part(decommission_node_of_step, gates=gates_before_decommission)],
    Kind.RECOMMISSION: [Part(recommission_node)],
}
