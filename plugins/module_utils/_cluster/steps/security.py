# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Makes a cluster secure or insecure, which needs a restart of all pods at once."""

from __future__ import annotations

from ..context.context import Context
from ..gates import disruption
from ..gates.gate import Gate
from ..plan.step import RestartStep
from ..plan.step_kinds import Kind
from .part import Part
from .rollout import full_restart, restart_gates


def gates_before_security_change(ctx: Context, step: RestartStep) -> list[Gate]:
    """Return the gates that must hold before all nodes stop to become secure or insecure; [] once that has begun."""
    if ctx.observed.journal.switching:
        return []
    gates = disruption.check_before_stopping_cluster(ctx.observed, ctx.read_health())
    if not gates[0].holds:  # no database node answers
        return gates
    return [
        *gates,
        *restart_gates.check_all_pods_can_restart(ctx, step),
        *restart_gates.check_no_unrequested_template_changes(ctx, step),
    ]


PARTS = {Kind.SECURITY: [Part(full_restart.restart_all_pods_or_roll_back, gates=gates_before_security_change)]}
