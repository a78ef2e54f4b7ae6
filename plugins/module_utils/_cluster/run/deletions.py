# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Tells the user what a run may delete."""

from __future__ import annotations

from dataclasses import replace

from ..context.context import Context
from ..plan.deletions import list_deletions
from ..plan.plan import Plan
from ..state.ownership import is_own


def add_deletions_to_plan(ctx: Context, plan: Plan) -> Plan:
    named = dict.fromkeys(name for step in plan.steps for name in list_deletions(ctx.spec, ctx.observed, step))
    return replace(plan, deletes=tuple(name for name in named if not _is_missing_or_foreign(ctx, name)))


def _is_missing_or_foreign(ctx: Context, deletion: str) -> bool:
    """Look up the claims and Leases that a step names although they were not observed."""
    kind, _slash, name = deletion.partition("/")
    if kind not in ("PersistentVolumeClaim", "Lease") or name in ctx.observed.claims:
        return False
    live = None if ctx.observed.namespace is None else ctx.read_object(kind, name)
    return live is None or not is_own(ctx.names, live)
