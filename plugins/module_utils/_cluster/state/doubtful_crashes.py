# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Finds the crashes after which equal counts prove nothing, because all replicas may lack the same write. Pure.

With durability `sync`, a crashed node of an early release loses its last write. Counts show that only while the range
has a replica that has neither crashed nor been copied since.
"""

from __future__ import annotations

import typing as t

from ..._common.times import to_unix_time
from ..._engine.durability import SAFE_AT_LEVEL_1, Mode
from ..._engine.replica_counts import Layout, SeriesRange
from ..._engine.series_log import NodeLog
from .observed import Observed
from .pods import container_start_time, is_being_deleted, last_container_end_time, restart_count_of
from .power_failure import resolve_mode
from .releases import find_release_of_image, images_by_pod
from .replica_findings import read_accepted_time, read_stored_crashes


def list_doubtful_crashes(observed: Observed, layout: Layout, logs: t.Mapping[int, NodeLog]) -> list[float]:
    """Return the Unix times of such crashes, with those that earlier checks have stored, the oldest first."""
    by_pod = find_lossy_crashes(observed)
    crashes = {node.id: crash for pod, crash in by_pod.items() if (node := observed.database_node_of(pod))}
    since = min(crashes.values(), default=float("inf"))
    copies = {
        (node, event.span.table_id, event.span.first)
        for node, log in logs.items()
        for event in log.received
        if event.at >= since
    }
    older_pods = (name for name, pod in observed.pods.items() if (container_start_time(pod) or since) < since)
    survivors = {node.id for name in older_pods if (node := observed.database_node_of(name))}

    def may_lack_write(item: SeriesRange) -> bool:
        witnesses = {node for node in item.nodes if (node, item.span.table_id, item.span.first) not in copies}
        if len(item.nodes & crashes.keys()) > 1:  # the same cause may have hit a pod that was deleted since
            witnesses &= survivors
        return witnesses <= crashes.keys()

    new = crashes.values() if any(map(may_lack_write, layout.ranges)) else ()
    return sorted({*read_stored_crashes(observed), *new})


def find_lossy_crashes(observed: Observed) -> dict[str, float]:
    """Return when each pod that loses its last write has last crashed, unless a user has accepted that.

    This needs no answer from the database.
    """
    if resolve_mode(observed.stored_options.get("durability"), observed.journal) is not Mode.SYNC:
        return {}
    crashes = {}
    for name, image in images_by_pod(observed).items():
        pod = observed.pods[name]
        release = find_release_of_image(observed, image)
        ended = to_unix_time(last_container_end_time(pod))
        if release and release < SAFE_AT_LEVEL_1 and (ended or restart_count_of(pod)) and not is_being_deleted(pod):
            crashes[name] = ended or container_start_time(pod) or 0.0
    accepted = read_accepted_time(observed)
    return {name: crash for name, crash in crashes.items() if crash > accepted}
