# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Finds the crashes after which equal counts prove nothing, because all replicas may lack the same write. Pure.

With durability `sync`, a crashed node of an early release loses its last write. In any mode, a node may discard its
write-ahead log. Counts show that only while the range has a replica that has neither crashed nor been copied since.
"""

from __future__ import annotations

import math
import typing as t

from ..._engine.durability import SAFE_AT_LEVEL_1, Mode
from ..._engine.release_pairs import parse_build
from ..._engine.replica_counts import Layout, SeriesRange
from ..._engine.series_log import NodeLog
from .observed import Observed
from .power_failure import resolve_mode
from .replica_findings import read_stored_crashes, read_time_of_settled_crashes


def find_lossy_crashes(observed: Observed, logs: t.Mapping[int, NodeLog]) -> dict[int, list[float]]:
    """Return by node when it has started after crashes that lose rows, without those that are settled."""
    is_sync = resolve_mode(observed.stored_options.get("durability"), observed.journal) is Mode.SYNC
    releases = {node.id: parse_build(node.build) for node in observed.nodes or ()}
    settled = read_time_of_settled_crashes(observed)
    crashes = {}
    for node, log in logs.items():
        is_early_release = (releases.get(node) or SAFE_AT_LEVEL_1) < SAFE_AT_LEVEL_1
        restarts = [
            kill.restarted_at
            for kill in log.kills
            if (is_early_release or kill.is_early_release) and (is_sync or kill.is_level_known)
        ]
        starts = {math.floor(start) for start in (*restarts, *log.wal_discarded_at)}  # as they are stored
        crashes[node] = sorted(float(start) for start in starts if start > settled)
    return {node: starts for node, starts in crashes.items() if starts}


def list_doubtful_crashes(observed: Observed, layout: Layout, logs: t.Mapping[int, NodeLog]) -> list[float]:
    """Return the crashes that no count can disprove, with those that earlier checks have stored, the oldest first."""
    crashes = find_lossy_crashes(observed, logs)
    starts = [start for own in crashes.values() for start in own]
    since = min(starts, default=math.inf)
    copies = {
        (node, event.span.table_id, event.span.first)
        for node, log in logs.items()
        for event in log.received
        if event.at >= since
    }

    def may_lack_write(item: SeriesRange) -> bool:
        return all(node in crashes or (node, item.span.table_id, item.span.first) in copies for node in item.nodes)

    new = starts if any(map(may_lack_write, layout.ranges)) else ()
    return sorted({*read_stored_crashes(observed), *new})
