# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Lets volumes grow before they are full (option C(storage_limit)), and refuses a size that they cannot reach. PRIVATE to the collection."""

from __future__ import annotations

import contextlib
import typing as t

from ..._common import quantities
from ..._common.errors import Refusal
from ..._common.times import to_unix_time
from ..._common.wording import user_option_name
from ..._engine.errors import NO_SPACE, EngineError
from ..._kube.errors import KubeError
from ..context import stuck_pods
from ..plan.volumes import growth, resize
from ..plan.volumes.growth import VolumeUsage
from ..state import growth as forecast
from ..state import look, pods, quota, series, volumes
from ..steps.volumes.resize import request_larger_size
from . import storage_class

if t.TYPE_CHECKING:
    from decimal import Decimal

    from ..._common.types import Object
    from ..context.context import Context
    from ..plan.plan import Plan
    from ..spec.spec import Spec
    from ..state.engine_health import Store

_MAX_QUERY_SECONDS = 5.0  # time limit of queries for the growth of time series


def increase_storage_size_if_nearly_full(ctx: Context) -> tuple[Spec, tuple[str, ...]]:
    """Return the spec, with a larger C(storage_size) if a volume is nearly full, and a warning if it cannot grow.

    Without option C(storage_limit), volumes never grow by themselves. With larger volumes, the plan has the same steps
    as if the user had given a larger C(storage_size).
    """
    spec, observed = ctx.spec, ctx.observed
    size = volumes.claim_template_size(observed.statefulset)
    if not spec.storage_limit or size is None or not observed.initialized or "reconfigure" not in spec.operations:
        return spec, ()
    if spec.storage == "local":
        return spec, (f"{spec.name}: {growth.LOCAL_VOLUME_ADVICE}",)
    if volumes.is_smaller(size, spec.storage_size):  # they grow already
        return spec, ()
    stores = _read_database_stores(ctx)
    fullest = growth.find_nearly_full_volume(_measure_volume_use(ctx, size, stores))
    if fullest is None:
        return spec, ()
    growth_plan = growth.calculate_volume_growth(fullest, spec.storage_limit, _estimate_daily_growth_bytes(ctx, stores))
    obstacle = (
        growth_plan.obstacle
        or storage_class.find_expansion_obstacle(ctx.client, observed)
        or explain_exceeded_quota(ctx, _quota_needed_for_size(ctx, growth_plan.size))
    )
    if obstacle:
        warning = f"{fullest.pod}: its volume is {fullest.used_percent} % full and cannot grow: {obstacle}"
        if len(observed.ready_pods) < observed.replicas:  # the run may fail, and a failure has no warnings
            ctx.report_progress(warning)
        return spec, (warning,)
    new_size = growth_plan.size
    ctx.report_progress(
        f"{fullest.pod}: its volume is {fullest.used_percent} % full. All volumes grow from {size} to {new_size}"
    )
    return growth.copy_spec_with_volume_size(spec, new_size), ()


def _read_database_stores(ctx: Context) -> tuple[Store, ...]:
    """Return the stores of all database nodes, also of those that are down; () if the database does not answer."""
    if ctx.observed.nodes is not None:
        with contextlib.suppress(EngineError):
            return look.read_store_capacities(ctx.engine)
    return ()


def _measure_volume_use(ctx: Context, requested_size: str, stores: t.Iterable[Store]) -> t.Iterator[VolumeUsage]:
    """Yield how full each volume is, if that is known. C(requested_size) is what their claims request."""
    by_node = {store.node: store for store in stores if store.capacity}
    for ordinal, name in enumerate(ctx.observed.expected_pods()):
        claim = ctx.observed.claim(ordinal)
        sizes = [requested_size, volumes.actual_size(claim) or requested_size]
        volume_bytes = int(max(map(quantities.parse_quantity, sizes)))
        node = ctx.observed.database_node_of(name)
        store = by_node.get(node.id) if node else None
        if _has_crashed_on_full_volume(ctx, name, claim, requested_size):
            yield VolumeUsage(name, volume_bytes, volume_bytes)
        elif store:
            yield VolumeUsage(name, volume_bytes, store.capacity - store.available, store.capacity)


def _has_crashed_on_full_volume(ctx: Context, pod_name: str, claim: Object | None, requested_size: str) -> bool:
    """Return whether the pod's database has stopped because its volume was full, and the volume has not grown since."""
    pod = ctx.observed.pods.get(pod_name)
    if pod is None or pods.is_pod_ready(pod) or volumes.is_smaller(volumes.actual_size(claim), requested_size):
        return False
    ended, changed = to_unix_time(pods.last_container_end_time(pod)), volumes.last_change_time(claim)
    if ended is None or ended <= changed:
        return False
    with contextlib.suppress(KubeError):
        return NO_SPACE in stuck_pods.read_container_log_tail(ctx, pod_name)
    return False


def _estimate_daily_growth_bytes(ctx: Context, stores: t.Sequence[Store]) -> float | None:
    """Return how many bytes time series add to each volume in a day; None if it is not known."""
    live = {node.id for node in ctx.observed.live_nodes()}
    if not live or not stores:
        return None
    disks = forecast.forecast_disk_usage(
        stores, live, series.query_series_tables(ctx.engine, _MAX_QUERY_SECONDS).series
    )
    return None if disks is None or disks.growth_per_day is None else disks.growth_per_day / len(live)


def _quota_needed_for_size(ctx: Context, size: str) -> dict[str, Decimal]:
    claims = map(ctx.observed.claim, range(min(ctx.observed.replicas, ctx.spec.replicas)))
    return quota.quota_needed_for_larger_claims(
        [claim for claim in claims if claim and volumes.requested_size(claim)], size
    )


def quota_needed_by_plan(ctx: Context, plan: Plan) -> dict[str, Decimal]:
    """Return the additional quota for the claims that the plan enlarges, by resource."""
    enlarges_claims = any(step.kind_properties.enlarges_claims for step in plan.steps)
    needed = _quota_needed_for_size(ctx, ctx.spec.storage_size) if enlarges_claims else {}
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
    if not cause and any(step.kind_properties.enlarges_claims and not step.pod for step in plan.steps):
        cause = _find_expansion_error(ctx)
    if cause:
        is_automatic = spec.storage_limit and "storage_size" not in spec.requested
        option = user_option_name("storage_limit" if is_automatic else "storage_size")
        remedy = f"Remove this obstacle, or set {option} to {resize.find_smallest_claim_size(ctx.observed)}."
        raise Refusal(f"the volumes cannot grow to {spec.storage_size}: {cause}", "api_refused", remedy)


def _find_expansion_error(ctx: Context) -> str:
    """Request the larger size for the bound claims in dry runs. Return why the API server refuses one, or ""."""
    for ordinal in resize.ordinals_with_too_small_claims(ctx.spec, ctx.observed):
        try:
            if (ctx.observed.claim(ordinal) or {})["spec"].get("volumeName"):
                request_larger_size(ctx, ordinal, dry_run=True)
        except KubeError as error:
            if error.status not in (403, 422):
                raise
            return error.message
    return ""
