# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Lets volumes grow before they are full (option `storage_limit`)."""

from __future__ import annotations

import typing as t
from dataclasses import replace

from ..._common import quantities
from ..._common.log import suppress
from ..._common.times import to_unix_time
from ..._common.types import Object
from ..._common.wording import user_option_name
from ..._engine.errors import NO_SPACE, EngineError
from ..._kube.errors import KubeError
from ..context import stuck_pods
from ..context.context import Context
from ..plan.volumes import growth
from ..plan.volumes.growth import VolumeUsage
from ..spec.operation_names import OperationName
from ..spec.spec import Spec
from ..state import look, pods, volumes
from ..state.engine_health import Store
from . import claim_sizes, storage_class

_MAX_QUERY_SECONDS = 5.0  # time limit of queries for the growth of time series


def increase_storage_size_if_nearly_full(ctx: Context) -> Spec:
    """Return the spec, with a larger `storage_size` if a volume is nearly full, and a warning if it cannot grow.

    Without option `storage_limit`, volumes never grow by themselves. With larger volumes, the plan has the same steps
    as if the user had given a larger `storage_size`.
    """
    spec, observed = ctx.spec, ctx.observed
    size = volumes.claim_template_size(observed.statefulset)
    if (
        not spec.storage_limit
        or size is None
        or not observed.initialized
        or OperationName.RECONFIGURE not in spec.operations
    ):
        return spec
    if spec.storage == "local":
        warning = f"{spec.name}: {user_option_name('storage_limit')} has no effect: {growth.LOCAL_VOLUME_ADVICE}"
        return replace(spec, warnings=(warning,))
    if volumes.is_smaller(size, spec.storage_size):  # they grow already
        return spec
    stores = read_database_stores(ctx)
    fullest = growth.find_nearly_full_volume(_measure_volume_use(ctx, size, stores))
    if fullest is None:
        return spec
    growth_plan = growth.calculate_volume_growth(fullest, spec.storage_limit, _estimate_daily_growth_bytes(ctx, stores))
    obstacle = (
        growth_plan.obstacle
        or storage_class.find_expansion_obstacle(ctx.client, observed)
        or claim_sizes.explain_exceeded_quota(ctx, claim_sizes.quota_needed_for_size(ctx, growth_plan.size))
    )
    if obstacle:
        warning = f"{fullest.pod}: its volume is {fullest.used_percent} % full and cannot grow: {obstacle}"
        if len(observed.ready_pods) < observed.replicas:  # the run may fail, and a failure has no warnings
            ctx.report_progress(warning)
        return replace(spec, warnings=(warning,))
    new_size = growth_plan.size
    ctx.report_progress(
        f"{fullest.pod}: its volume is {fullest.used_percent} % full. All volumes grow from {size} to {new_size}"
    )
    return growth.copy_spec_with_volume_size(spec, new_size)


def read_database_stores(ctx: Context) -> tuple[Store, ...]:
    """Return the stores of all database nodes, also of those that are down; () if the database does not answer."""
    if ctx.observed.nodes is not None:
        with suppress(EngineError):
            return look.read_store_capacities(ctx.engine)
    return ()


def _measure_volume_use(ctx: Context, requested_size: str, stores: t.Iterable[Store]) -> t.Iterator[VolumeUsage]:
    """Yield how full each volume is, if that is known. `requested_size` is what their claims request."""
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
    with suppress(KubeError):
        return bool(NO_SPACE.search(stuck_pods.read_container_log_tail(ctx, pod_name)))
    return False


def _estimate_daily_growth_bytes(ctx: Context, stores: t.Sequence[Store]) -> float | None:
    """Return how many bytes time series add to each volume on an average day of the next weeks; None without nodes."""
    from ..state import growth as forecast
    from ..state import series

    live = {node.id for node in ctx.observed.live_nodes()}
    if not live or not stores:
        return None
    tables = series.query_series_tables(ctx.engine, _MAX_QUERY_SECONDS).series
    return forecast.estimate_added_bytes(tables, growth.GROWTH_DAYS * series.DAY) / growth.GROWTH_DAYS / len(live)
