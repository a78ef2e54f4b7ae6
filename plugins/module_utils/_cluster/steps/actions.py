# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Runs the parts of a step, and checks the gates right before each part, so that no step can skip them."""

from __future__ import annotations

import typing as t
from functools import partial

from ..._common.errors import Refusal
from ..context.context import Context
from ..context.gate_checks import wait_for_gates
from ..gates.gate import Gate
from ..plan.step import Step
from ..plan.step_kinds import Trait
from ..spec.operation_names import OperationName
from . import (
    adopt,
    backup_schedule,
    cert_manager,
    certificates,
    close,
    decommission,
    durability,
    hardening,
    health,
    initialize,
    login_secrets,
    maintenance,
    node_port,
    objects,
    remove,
    replace,
    scale,
    security,
    sleep,
    spread,
    sql_objects,
    streams,
)
from .additions import restore_additions
from .rollout import cluster_version, full_restart, pre_pull, restart
from .snapshots import rollback, upgrade
from .volumes import claims, identity, lost_volumes, make, old_stores, rescue, resize

PARTS = {
    **adopt.PARTS,
    **backup_schedule.PARTS,
    **cert_manager.PARTS,
    **certificates.PARTS,
    **claims.PARTS,
    **close.PARTS,
    **cluster_version.PARTS,
    **decommission.PARTS,
    **hardening.PARTS,
    **full_restart.PARTS,
    **health.PARTS,
    **identity.PARTS,
    **initialize.PARTS,
    **login_secrets.PARTS,
    **lost_volumes.PARTS,
    **maintenance.PARTS,
    **make.PARTS,
    **node_port.PARTS,
    **objects.PARTS,
    **old_stores.PARTS,
    **pre_pull.PARTS,
    **remove.PARTS,
    **replace.PARTS,
    **rescue.PARTS,
    **resize.PARTS,
    **restart.PARTS,
    **rollback.PARTS,
    **scale.PARTS,
    **security.PARTS,
    **sleep.PARTS,
    **spread.PARTS,
    **sql_objects.PARTS,
    **streams.PARTS,
    **durability.PARTS,
    **upgrade.PARTS,
}


def evaluate_step_gates(ctx: Context, step: Step) -> list[Gate]:
    """Evaluate and return the first gates of the step; [] if it has none. Ignore the gates of its later parts."""
    return next((part.gates(ctx, step) for part in PARTS[step.kind] if part.gates), [])


def run_step_parts(ctx: Context, batch: t.Sequence[Step]) -> None:
    """Run the parts of a step in order, each as soon as its gates hold.

    `batch` is one step, or several steps of the same kind that run together.
    """
    step = batch[0]
    handover = ctx.handover
    ctx.current_steps = batch
    for part in PARTS[step.kind]:
        if part.gates:
            wait_for_gates(ctx, partial(part.gates, ctx, step), step)
        if step.has(Trait.STOPS_STREAMS) and part is PARTS[step.kind][-1]:
            streams.stop_streams(ctx)
        changes = part.changes_cluster and not step.has(Trait.ONLY_WAITS)
        try:
            part.run(ctx, batch if step.has(Trait.ALL_AT_ONCE) else step)
        except Refusal:  # a Refusal means that this part has changed nothing
            changes = False
            raise
        finally:
            handover.changed = handover.changed or changes
    if not step.has(Trait.ONLY_WAITS) and step.operation != OperationName.REMOVE:
        restore_additions(ctx)
