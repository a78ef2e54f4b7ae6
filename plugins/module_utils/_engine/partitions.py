# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""How long rows of time series stay on disk. Pure.

Queries hide a row when it expires, but its space is freed only when its whole partition has expired. Partitions begin at
multiples of their interval since 1970 (GetPartitionStartTime and NeedVacuumEntitySegment in KWDB's ts_version.cpp).
"""

from __future__ import annotations

DAY = 86400
DEFAULT_INTERVAL = 10 * DAY
# The vacuum merges a partition's files after a day without a write, and then waits for another such day (TsVGroup::Vacuum).
_MIN_AGE = 2 * DAY


def calculate_peak_seconds(retention: int, interval: int) -> int:
    """Return how many seconds of rows are on disk just before a partition is freed."""
    return max(retention, _MIN_AGE) + interval


def calculate_expired_seconds(retention: int, interval: int, now: float) -> float:
    """Return how many seconds of expired rows an old table has on disk at this Unix time."""
    oldest_start = (now - max(retention, _MIN_AGE)) // interval * interval
    return now - retention - oldest_start


def propose_interval(retention: int) -> int:
    """Return whole days up to the default, so that expired rows are at most a tenth of all, if that is possible."""
    return min(DEFAULT_INTERVAL, max(1, retention // (9 * DAY)) * DAY)
