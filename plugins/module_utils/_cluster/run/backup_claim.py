# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Checks that the claim exists in which scheduled backups are stored."""

from __future__ import annotations

from ..._common.errors import InputError
from ..context.context import Context
from ..plan.plan import Plan
from ..state.look import list_objects_if_allowed


def refuse_missing_backup_claim(ctx: Context, plan: Plan) -> None:
    """Raise InputError if a new or changed backup schedule needs a claim that does not exist.

    This does not apply to a new cluster, which may be created before its claim.
    """
    name = ctx.spec.backup_claim
    writes_cronjob = any(step.id.startswith(("create/CronJob/", "repair/CronJob/")) for step in plan.steps)
    if not name or not writes_cronjob or ctx.observed.statefulset is None:
        return
    claims = list_objects_if_allowed(ctx.client, "PersistentVolumeClaim", ctx.names.namespace)
    existing = {item["metadata"]["name"] for item in claims or ()}
    if claims is None or name in existing:
        return
    other_claims = ", ".join(sorted(existing - ctx.observed.claims.keys()))
    remedy = "Create it first" + (f", or use one of {other_claims}" if other_claims else "")
    raise InputError("backup_claim", f"namespace {ctx.names.namespace} has no PersistentVolumeClaim {name}. {remedy}")
