# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Runs the parts of a step, and checks the gates right before each part, so that no step can skip them. PRIVATE to the collection.

C(plan/step_kinds.py) lists the parts and gates of each kind of step.
"""

from __future__ import annotations

import typing as t
from functools import partial

from ..._common.errors import Refusal
from ..context.gate_checks import wait_for_gates
from ..plan.step_kinds import STEP_KINDS

if t.TYPE_CHECKING:
    from ..context.context import Context
    from ..gates.gate import Gate
    from ..plan.step import Step


class StepFiles:
    """The files with the functions that do the parts of steps and evaluate their gates."""

    from . import (  # noqa: I001
        adopt, backup_schedule, cert_manager, certificates, close, decommission, durability, health, initialize,
        login_secrets, maintenance, node_port, objects, remove, replace, scale, security, sleep, spread, sql_objects,
        streams,
    )  # fmt: skip
    from .rollout import cluster_version, pre_pull, release_gates, restart, restart_gates
    from .volumes import claims, identity, lost_volumes, make, old_stores, resize


PARTS = {name: kind.parts(StepFiles) for name, kind in STEP_KINDS.items()}


def evaluate_step_gates(ctx: Context, step: Step) -> list[Gate]:
    """Evaluate and return the first gates of the step; [] if it has none. Ignore the gates of its later parts."""
    return next((part.gates(ctx, step) for part in PARTS[step.kind] if part.gates), [])


def run_step_parts(ctx: Context, batch: t.Sequence[Step]) -> None:
    """Run the parts of a step in order, each as soon as its gates hold.

    C(batch) is one step, or several steps of the same kind that run together.
    """
    step, handover = batch[0], ctx.handover
    for part in PARTS[step.kind]:
        if part.gates:
            wait_for_gates(ctx, partial(part.gates, ctx, step), step)
        if step.kind_properties.stops_streams and part is PARTS[step.kind][-1]:
            StepFiles.streams.stop_streams(ctx)
        changes = part.changes_cluster and step.kind_properties.writes
        try:
            part.run(ctx, batch if step.kind_properties.all_at_once else step)
        except Refusal:  # a Refusal means that this part has changed nothing
            changes = False
            raise
        finally:
            handover.changed = handover.changed or changes
