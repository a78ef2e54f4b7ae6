# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Finds the ranges whose equal counts prove nothing, because all their replicas may lack the same write. Pure.

With durability `sync`, a crashed node of an early release loses its last write. Counts show that only while the range
has a replica that has neither crashed nor been copied since.
"""

from __future__ import annotations

import typing as t

from ..._common.times import format_utc
from ..._common.wording import pluralize
from ..._engine.durability import SAFE_AT_LEVEL_1, Mode
from ..._engine.release_pairs import parse_build
from ..._engine.replica_counts import Layout, SeriesRange
from ..._engine.series_log import NodeLog
from .observed import Observed
from .pods import container_start_time, restart_count_of
from .power_failure import resolve_mode
from .replica_findings import read_accepted_time


def list_gaps_of_lost_writes(
    observed: Observed, durability: str | None, layout: Layout, logs: t.Mapping[int, NodeLog]
) -> list[str]:
    """Return what a check of replicas cannot tell for this reason; [] if there is no such range."""
    restarts = _find_restarts(observed) if resolve_mode(durability, observed.journal) is Mode.SYNC else {}
    if not restarts:
        return []
    since = min(restarts.values())
    copies = {
        (node, event.span.table_id, event.span.first)
        for node, log in logs.items()
        for event in log.received
        if event.at >= since
    }

    def may_lack_write(item: SeriesRange) -> bool:
        return all(node in restarts or (node, item.span.table_id, item.span.first) in copies for node in item.nodes)

    count = sum(map(may_lack_write, layout.ranges))
    if not count:
        return []
    return [
        f"a crash before {format_utc(since)} may have lost the last write in all replicas of "
        f"{pluralize(count, 'range')} (docs/en/known-issues.md)"
    ]


def _find_restarts(observed: Observed) -> dict[int, float]:
    """Return when each node of such a release has started after a crash, unless a user has accepted its values since."""
    accepted = read_accepted_time(observed)
    restarts = {}
    for name, pod in observed.pods.items():
        node = observed.database_node_of(name)
        release = parse_build(node.build) if node else None
        start = container_start_time(pod) or 0.0
        if node and release and release < SAFE_AT_LEVEL_1 and restart_count_of(pod) and start > accepted:
            restarts[node.id] = start
    return restarts
