# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Checks before the first write that claims can grow to the planned size."""

from __future__ import annotations

import typing as t
from decimal import Decimal

from ..._common.errors import Reason, Refusal
from ..._common.wording import user_option_name
from ..._kube.errors import KubeError
from ..context.context import Context
from ..plan.plan import Plan
from ..plan.step_kinds import Trait
from ..plan.volumes import migration, resize
from ..state import look, quota, volumes
from ..steps.volumes.binding import request_larger_size


def quota_needed_for_size(ctx: Context, size: str) -> dict[str, Decimal]:
    """Return the additional quota for all claims that stay, if they had this size."""
    claims = map(ctx.observed.claim, range(min(ctx.observed.replicas, ctx.spec.replicas)))
    new_class = ctx.spec.storage_class if migration.is_migrating(ctx.spec, ctx.observed) else None
    return quota.quota_needed_for_larger_claims(
        [claim for claim in claims if claim and volumes.requested_size(claim)], size, new_class
    )


def quota_needed_by_plan(ctx: Context, plan: Plan) -> dict[str, Decimal]:
    """Return the additional quota for the claims that the plan enlarges, by resource."""
    enlarges_claims = any(step.has(Trait.ENLARGES_CLAIMS) for step in plan.steps)
    needed = quota_needed_for_size(ctx, ctx.spec.storage_size) if enlarges_claims else {}
    return {name: amount for name, amount in needed.items() if amount}


def explain_exceeded_quota(ctx: Context, needed: t.Mapping[str, Decimal]) -> str:
    """Return a text about a ResourceQuota that lacks these amounts; "" if there is none, or none may be read."""
    quotas = look.list_objects_if_allowed(ctx.client, "ResourceQuota", ctx.names.namespace) or ()
    return quota.describe_exceeded_quota(quotas, needed)


def refuse_claims_that_cannot_grow(ctx: Context, plan: Plan) -> None:
    """Raise a Refusal if a quota, a LimitRange or the storage class does not allow the size of the plan."""
    needed, spec = quota_needed_by_plan(ctx, plan), ctx.spec
    if not needed:
        return
    cause = explain_exceeded_quota(ctx, needed)
    # A step for one pod replaces its claim. The step for all pods changes them.
    if not cause and any(step.has(Trait.ENLARGES_CLAIMS) and not step.pod for step in plan.steps):
        cause = _find_expansion_error(ctx)
    if cause and migration.is_migrating(spec, ctx.observed):
        raise Refusal(f"the volumes cannot be replaced: {cause}", Reason.API_REFUSED, "Raise the quota, and run again.")
    if cause:
        is_automatic = spec.storage_limit and "storage_size" not in spec.requested
        option = user_option_name("storage_limit" if is_automatic else "storage_size")
        remedy = f"Remove this obstacle, or set {option} to {migration.find_smallest_claim_size(ctx.observed)}."
        raise Refusal(f"the volumes cannot grow to {spec.storage_size}: {cause}", Reason.API_REFUSED, remedy)


def _find_expansion_error(ctx: Context) -> str:
    """Request the larger size for the bound claims in dry runs. Return why the API server refuses one, or ""."""
    for ordinal in resize.ordinals_with_too_small_claims(ctx.spec, ctx.observed):
        try:
            if (ctx.observed.claim(ordinal) or {})["spec"].get("volumeName"):
                request_larger_size(ctx, ordinal, ctx.spec.storage_size, dry_run=True)
        except KubeError as error:
            if error.status not in (403, 422):
                raise
            return error.message
    return ""
