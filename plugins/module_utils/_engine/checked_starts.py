# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Tells the starts of nodes that no check has looked at.

A node that starts after a crash may mix up devices or lack its last write, and only its log shows that. A
scheduled backup cannot read logs, but SQL tells it when each node has started. So the journal's ConfigMap notes up to
which start all logs have been read.
"""

from __future__ import annotations

import typing as t

from .._common.times import format_utc, to_unix_time
from .release_pairs import parse_build
from .replica_counts import RunSql

_KEY = "starts-checked-until"
_FIRST_RISKY_RELEASE = (3, 2, 1)
_STARTS = "SELECT build_tag, started_at FROM kwdb_internal.gossip_nodes LIMIT ALL"


def read_checked_time(entries: t.Mapping[str, str]) -> float:
    """Return the Unix time before which all starts have been checked."""
    return to_unix_time(entries.get(_KEY)) or 0.0


def build_changed_entry(entries: t.Mapping[str, str], starts: t.Iterable[float]) -> dict[str, str]:
    """Return the entry of the ConfigMap that notes these starts as checked; {} if they are already."""
    latest = max(starts, default=-1.0)
    return {_KEY: format_utc(latest + 1)} if latest >= read_checked_time(entries) else {}


def select_risky_starts(nodes: t.Iterable[tuple[str | None, object]]) -> list[float]:
    """Return the Unix times of the starts of releases with these faults. Each node is its build and its start."""
    starts = ((parse_build(build), to_unix_time(started_at)) for build, started_at in nodes)
    return [start for release, start in starts if start and (release is None or release >= _FIRST_RISKY_RELEASE)]


def query_unchecked_starts(run_sql: RunSql, checked_time: float) -> list[float]:
    starts = select_risky_starts((row["build_tag"], row["started_at"]) for row in run_sql(_STARTS))
    return [start for start in starts if start >= checked_time]
