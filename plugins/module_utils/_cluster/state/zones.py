# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""How many replicas each range should have, according to the database's zones. Pure."""

from __future__ import annotations

import re
import typing as t

from ..._engine.parse import Row

# Zones of ranges that belong to no table, by the beginning of the range's first key. The first match counts.
_SYSTEM_ZONES = {
    "/System/tsd": "timeseries",
    "/System/NodeLivenessMax": "system",
    "/System/NodeLiveness": "liveness",
    "/System": "system",
    "/Meta": "meta",
    "/Min": "meta",
}
_DEFAULT_REPLICAS = 3  # replicas if not even the default zone sets a number


def parse_zone_field(zone: Row, field: str) -> int:
    """Parse a number from a zone configuration, such as 3 for `num_replicas = 3`; 0 if the field is inherited."""
    match = re.search(rf"{field} = (\d+)", zone["raw_config_sql"] or "")
    return int(match[1]) if match else 0


def has_partition_replica_counts(zones: t.Iterable[Row]) -> bool:
    """Return whether the zone configuration of any table partition sets its own number of replicas."""
    return any(zone.get("partition_name") and parse_zone_field(zone, "num_replicas") for zone in zones)


def build_desired_replicas_lookup(zones: t.Iterable[Row], partitions: t.Iterable[Row] = ()) -> t.Callable[[Row], int]:
    """Return a function that returns how many replicas a range should have.

    A zone configuration without a number inherits it from the next wider one: partition, index, table, database,
    default. `partitions` are the rows of `kwdb_internal.partitions`.
    """
    zone_counts: dict[tuple[str, ...], int] = {}
    partition_counts: dict[tuple[str, ...], dict[str, int]] = {}  # by database and table
    for zone in zones:
        place = tuple(zone.get(key) or "" for key in ("range_name", "database_name", "table_name", "index_name"))
        count, partition = parse_zone_field(zone, "num_replicas"), zone.get("partition_name")
        if count and partition:
            partition_counts.setdefault(place[1:3], {})[partition] = count
        elif count:
            zone_counts[place] = count
    default = zone_counts.get(("default", "", "", ""), _DEFAULT_REPLICAS)
    find_partition = _build_partition_lookup(partitions)

    def count_desired_replicas(row: Row) -> int:
        start = row["start_pretty"] or "/Min"
        database, table = row["database_name"] or "", row["table_name"] or ""
        if not database and not table:
            zone = next((zone for beginning, zone in _SYSTEM_ZONES.items() if start.startswith(beginning)), "")
            return zone_counts.get((zone, "", "", ""), default)
        places = (("", database, table, row.get("index_name") or ""), ("", database, table, ""), ("", database, "", ""))
        count = next((zone_counts[place] for place in places if place in zone_counts), default)
        counts = partition_counts.get((database, table), {})
        partition = find_partition(start) if counts else ""
        # It is not known where partitions of a relational table begin. So the smallest number counts, which reports no
        # replica as missing that nobody wants.
        return min(count, *counts.values()) if partition is None else counts.get(partition, count)

    return count_desired_replicas


def _build_partition_lookup(partitions: t.Iterable[Row]) -> t.Callable[[str], str | None]:
    """Return a function that returns the partition in which a range begins, by the range's first key.

    The result is "" for no partition, and None if the key does not tell it. A range of a time series begins at a hash
    point, such as /Table/79/400, or /Table/79 for the first one. Its partitions are lists of hash points: (7), (9), or
    (0) TO (400).
    """
    spans: dict[str, list[tuple[int, int, str]]] = {}
    for row in partitions:
        text = row["hash_value"] or ""
        points = [int(point) for point in re.findall(r"\d+", text)]
        bounds = [(points[0], points[1])] if " TO " in text else [(point, point + 1) for point in points]
        spans.setdefault(row["table_id"] or "", []).extend((low, high, row["name"] or "") for low, high in bounds)

    def find_partition(start: str) -> str | None:
        match = re.fullmatch(r"/Table/(\d+)(?:/(\d+))?", start)
        if not match or not spans.get(match[1]):
            return None
        point = int(match[2] or 0)
        return next((name for low, high, name in spans[match[1]] if low <= point < high), "")

    return find_partition
