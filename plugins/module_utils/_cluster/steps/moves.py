# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Guards the moves of time series: checks the replicas before and after, and watches the nodes meanwhile."""

from __future__ import annotations

import time
import typing as t

from ..context import replica_check
from ..context.context import Context
from ..context.gate_checks import wait_for_gates
from ..gates import replicas, scale
from ..gates.gate import Gate, mark_waived_gates, select_failed_gates
from ..plan.step import OldStoreStep, ReplaceStep, Step
from ..plan.step_kinds import Kind, StepId, Trait
from ..state import lost_node
from ..state.lost_node import Loss
from ..state.replica_check import ReplicaCheck
from . import checkpoints, rebalancing
from .part import Part

_WATCH_SECONDS = 10.0
_RESTARTING = {Trait.RESTARTS_PODS, Trait.STOPS_ALL_PODS, Trait.WAKES_PODS}
_AWAITING_OLD_STORES = {Kind.REMEMBER, Kind.SETTLE}  # such as after a removal, or the deletion of the StatefulSet


def needs_check_before(ctx: Context, step: Step) -> bool:
    """Return whether the step moves or gives up data, and can still be refused."""
    observed = ctx.observed
    if not step.has(Trait.MOVES_DATA) or not observed.initialized:
        return False
    if isinstance(step, ReplaceStep):
        return step.kind != Kind.DRAINED and not lost_node.has_begun_storage_deletion(observed, step.lost_node)
    if isinstance(step, OldStoreStep):
        return step.decommissioned_id is not None
    node = observed.database_node_of(step.pod)
    if step.has(Trait.ADDS_NODE):  # a pod that returns with its data may be what the cluster needs to serve
        is_new_node = observed.nodes is not None and (node is None or bool(node.is_decommissioning))
        return is_new_node and step.ordinal >= observed.replicas
    return True


def evaluate_replica_gates(ctx: Context, step: Step) -> list[Gate]:
    """Check the replicas, and return the gate for this step; [] if there are no time series."""
    check = replica_check.check_replicas_once(ctx)
    if not check:
        return []
    if isinstance(step, ReplaceStep) and step.loss.kind != Loss.LEFT:
        return [replicas.check_sound_replica_remains(check, ctx.observed, step.lost_node.ids)]
    return [replicas.check_replicas_are_equal(check, ctx.observed)]


def require_equal_replicas(ctx: Context, step: Step) -> None:
    """Raise Refusal if a replica is damaged or suspect."""
    if ctx.profile.has_time_series and ctx.observed.initialized:
        wait_for_gates(ctx, lambda: evaluate_replica_gates(ctx, step), step)


def prepare_move(ctx: Context, step: Step) -> None:
    """Let the nodes write checkpoints often, and check the replicas. A repair beside other findings pauses rebalancing."""
    if not needs_check_before(ctx, step):
        return
    node = ctx.observed.database_node_of(step.pod)
    is_emptied = step.has(Trait.EMPTIES_NODE)
    if not isinstance(step, OldStoreStep):
        checkpoints.make_frequent(ctx, "while ranges move")
    if is_emptied and node and node.is_decommissioning:  # it is watched while it has replicas, and checked afterwards
        return
    if is_emptied and node and node.is_live:
        checkpoints.wait_until_frequent(ctx, [step.pod])
    require_equal_replicas(ctx, step)
    if isinstance(step, ReplaceStep) and set(replica_check.check_replicas_once(ctx).nodes) - set(step.lost_node.ids):
        rebalancing.pause(ctx)


def find_failed_gates_during_move(ctx: Context, step: Step, leaving_id: int) -> list[Gate]:
    """Return the gates that a move has broken: a node has logged a fault, or a receiver runs out of room.

    This looks only every ten seconds, and counts no rows. The replicas of a dead node are replaced in any case.
    """
    notes = ctx.handover.notes
    replica_check.forget_last_check(ctx)
    is_due = time.time() - notes.get("move_watched_at", 0.0) >= _WATCH_SECONDS
    if not (is_due and ctx.profile.has_time_series and step.has(Trait.EMPTIES_NODE)):
        return []
    notes["move_watched_at"] = time.time()
    if not any(node.id == leaving_id and node.is_live for node in ctx.refresh_database_nodes().nodes or ()):
        return []
    check = replica_check.check_replicas(ctx, 0, is_repeated=True)
    health = ctx.read_health() if check.coverage.ranges else None
    gates = [replicas.check_replicas_are_equal(check, ctx.observed)] if check.findings else []
    gates += [scale.check_receivers_have_room(ctx.observed, health, {leaving_id}, copies=1)] if health else []
    return select_failed_gates(mark_waived_gates(gates, ctx.spec.waive))


def check_replicas_after(ctx: Context, steps: t.Sequence[StepId]) -> ReplicaCheck:
    """Check the replicas if these steps have moved them or restarted their nodes."""
    traits = {trait for step in steps for trait in Trait if step.has(trait)}
    has_started_nodes = traits & _RESTARTING or any(step.kind in _AWAITING_OLD_STORES for step in steps)
    if Trait.MOVES_DATA not in traits and not has_started_nodes:
        return ReplicaCheck()
    return replica_check.check_replicas_once(ctx, None if Trait.MOVES_DATA in traits else replica_check.STATUS_SECONDS)


BEFORE = Part(prepare_move, changes_cluster=False)  # the run restores the interval of checkpoints when it ends
AFTER = Part(require_equal_replicas, changes_cluster=False)
