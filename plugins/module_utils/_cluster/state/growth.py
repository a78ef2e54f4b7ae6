# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""How full the disks are, and when they will be full at the present growth of time series. Pure.

A table that keeps its rows for a month grows for a month and one partition. After that, it loses a partition at a time,
and grows back to the same peak. The forecast takes every table to stay at its peak.
"""

from __future__ import annotations

import typing as t
from dataclasses import dataclass, replace

from ..._common.times import format_utc
from ..._engine import partitions
from .engine_health import Store
from .series import DAY, SeriesTable

MAX_FORECAST = 10 * 365 * DAY  # seconds; a later time is not reported
# Rows are taken to expire if they cover this share of the retention, because the rate of one minute is not exact.
_EXPIRING_SHARE = 0.9


@dataclass(frozen=True)
class DiskForecast:
    """How full the disks of all live nodes are, and when the fullest one will be full."""

    capacity: int  # bytes, of all disks together
    available: int
    used_percent: int  # used part of the fullest disk, by any program
    growth_per_day: int | None = None  # bytes that time series add each day, on all disks; None: not known
    written_per_day: int = 0  # the same without what expires
    seconds_until_full: float | None = None  # of the fullest disk; None: it will not be full, or not for years
    seconds_until_stable: float | None = None  # until all tables have reached their peak; None: they have none
    stable_percent: int | None = None  # per cent of the fullest disk that are used then
    is_partial: bool = False  # whether the growth of some tables is not known, so that the disks may fill sooner

    def to_dict(self, now: float) -> dict[str, t.Any]:
        """Return the key `disks` of the result of `kaiwudb_cluster_info`."""
        return {
            "capacity": self.capacity,
            "available": self.available,
            "percent": self.used_percent,
            "growth_a_day": self.growth_per_day,
            "full_at": None if self.seconds_until_full is None else format_utc(now + self.seconds_until_full),
            "days_left": None if self.seconds_until_full is None else int(self.seconds_until_full // DAY),
            "levels_at": None if self.seconds_until_stable is None else format_utc(now + self.seconds_until_stable),
            "levels_at_percent": self.stable_percent,
        }


def forecast_disk_usage(
    stores: t.Iterable[Store], live_node_ids: t.Collection[int], series: t.Sequence[SeriesTable]
) -> DiskForecast | None:
    """Return how full the disks are, and when they will be full; None if no store has reported its disk.

    `live_node_ids` are the ids of the live nodes that stay in the cluster.
    """
    live_stores = [store for store in stores if store.node in live_node_ids and store.capacity]
    if not live_stores:
        return None
    fullest = min(live_stores, key=lambda store: store.available / store.capacity)
    used = fullest.capacity - fullest.available
    capacity, available = sum(store.capacity for store in live_stores), sum(store.available for store in live_stores)
    forecast = DiskForecast(capacity, available, _calculate_percentage(used, fullest.capacity))
    growing = _estimate_table_growth(series)
    if growing is None:
        return forecast
    forecast = replace(forecast, written_per_day=round(sum(speed for speed, _left in growing) * DAY))
    # For each growing table: bytes per second on one disk, and the seconds until it stops growing.
    growth_per_disk = [(speed / len(live_stores), left) for speed, left in growing if left > 0]
    total_speed = sum(speed for speed, _left in growth_per_disk) * len(live_stores)
    is_partial = any(item.rate is None for item in series)
    if is_partial and not growth_per_disk:
        return forecast
    forecast = replace(forecast, growth_per_day=round(total_speed * DAY), is_partial=is_partial)
    if not growth_per_disk:
        return forecast
    grown, elapsed = 0.0, 0.0
    for end in sorted({left for _speed, left in growth_per_disk}):
        speed = sum(speed for speed, left in growth_per_disk if left >= end)
        if grown + speed * (end - elapsed) >= fullest.available:
            until_full = elapsed + (fullest.available - grown) / speed
            return replace(forecast, seconds_until_full=until_full if until_full < MAX_FORECAST else None)
        grown, elapsed = grown + speed * (end - elapsed), end
    if is_partial:
        return forecast
    return replace(
        forecast, seconds_until_stable=elapsed, stable_percent=_calculate_percentage(used + grown, fullest.capacity)
    )


def estimate_added_bytes(series: t.Sequence[SeriesTable], seconds: float) -> float:
    """Return by how much the measured tables grow at most within this time, on all disks together."""
    return sum(speed * min(left, seconds) for speed, left in _estimate_table_growth(series) or () if left > 0)


def _calculate_percentage(used: float, capacity: int) -> int:
    return round(100 * used / capacity)


def _estimate_table_growth(series: t.Sequence[SeriesTable]) -> list[tuple[float, float]] | None:
    """Return bytes per second and seconds of remaining growth for each table that receives rows.

    The growth ends at the table's peak; without retention the seconds are infinite. Return None if it
    is not known which tables receive rows, or how large a row is.
    """
    written = [(item, item.rate) for item in series if item.rate]
    measured = [(item.size, _estimate_rows_on_disk(item, rate)) for item, rate in written if item.size and item.rows]
    if not written:
        return [] if series and all(item.rate is not None for item in series) else None
    if not measured:
        return None
    mean_row_size = sum(size for size, _rows in measured) / sum(rows for _size, rows in measured)
    estimates = []
    for item, rate in written:
        rows = _estimate_rows_on_disk(item, rate)
        row_size = item.size / rows if item.size and rows else mean_row_size
        peak = partitions.calculate_peak_seconds(item.kept, item.partition_interval or partitions.DEFAULT_INTERVAL)
        estimates.append((rate * row_size, peak - rows / rate if item.kept else float("inf")))
    return estimates


def _estimate_rows_on_disk(item: SeriesTable, rate: float) -> float:
    """Return the rows with the expired ones: those are not counted, but are part of the table's size."""
    rows = item.rows or 0
    if not item.kept or item.newest is None or rows < _EXPIRING_SHARE * item.kept * rate:
        return rows
    interval = item.partition_interval or partitions.DEFAULT_INTERVAL
    return rows + rate * partitions.calculate_expired_seconds(item.kept, interval, item.newest)
