# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Calculates how large a cluster must be for devices that write measurements. Pure.

docs/en/benchmarks.md says how the constants were measured.
"""

from __future__ import annotations

import math
import typing as t
from dataclasses import dataclass, replace

from ..._common import values
from ..._common.errors import InputError
from ..._common.quantities import format_bytes
from ..._common.times import format_exact_duration, format_rounded_duration
from ..._common.wording import pluralize
from ..._engine import partitions
from ..._engine.durability import AUTO, Mode, calculate_synced_rows_per_second, format_rate
from .snapshot import COPY_SPEED, FULLEST_DISK

GIB = 1024**3
REPLICAS = 3
# Measured on KWDB 3.2.1.
BYTES_PER_VALUE = 5.0  # bytes on disk for a value with two decimals, including its share of the row's timestamp
# Rows per second for each core of the cluster, all copies included, if each row of a statement is of another device.
ROWS_PER_CORE = 8_000
SYNCED_ROWS_PER_CORE = 800  # in mode `sync`
# Of backups, for rows of ten values (docs/en/benchmarks.md).
BACKUP_BYTES_PER_VALUE = 3.2
BACKUP_ROWS_PER_SECOND = 100_000  # of one pod
LOADED_ROWS_PER_SECOND = 4 * 45_000  # of the usual four workers
LOADED_ROWS_PER_CORE = 35_000  # of a single node; each further copy is assumed to cost the same
LOADED_ROWS_AT_A_TIME = 100_000  # of these, all that belong to one device are synced together
# Assumptions.
ORDINARY_SYNC = "2ms"
SYNC_SHARE = 0.5  # share of the possible syncs that writes use; the rest is for catching up
WRITE_SHARE = 0.25  # share of the cores for writes; the rest is for queries, and for the work of a node that is down
DATA_SHARE = 2 / 3  # share of a disk for data; the rest is for the data of a node that leaves
DATA_SHARE_WITH_COPY = FULLEST_DISK / 2  # if the snapshot of an upgrade is a copy on the same disk
MIN_NODE_SIZE = (4, 8)  # minimum of cores and GiB of memory per node, as KaiwuDB recommends
MAX_NODE_SIZE = (16, 4096)  # maximum of cores and GiB of disk per node; larger clusters get more nodes
MAX_NODES = 1000  # maximum of nodes per cluster


@dataclass(frozen=True)
class Load:
    """How much devices are expected to write. The size of the cluster is calculated from this."""

    devices: int
    interval: float  # seconds between two rows of a device
    columns: int  # values in a row
    retention: int  # seconds for which rows are kept
    partition_interval: int  # seconds
    durability: Mode | None  # None if the user leaves the choice to the proposal
    sync_seconds: float

    @property
    def rows_per_second(self) -> float:
        return self.devices / self.interval

    @property
    def disk_bytes_per_data_copy(self) -> float:
        """The bytes on disk for one copy of the data, just before its oldest partition is freed."""
        seconds = partitions.calculate_peak_seconds(self.retention, self.partition_interval)
        return self.rows_per_second * seconds * self.columns * BYTES_PER_VALUE


@dataclass(frozen=True)
class Size:
    """The size of a cluster: the number of nodes, and the resources of each node."""

    nodes: int
    cores: int
    memory: int  # GiB
    disk: int  # GiB


def parse_load(
    devices: t.Any,
    interval: t.Any = "1s",
    columns: t.Any = 1,
    retention: t.Any = "365d",
    durability: t.Any = "",
    sync_time: t.Any = ORDINARY_SYNC,
) -> Load:
    """Parse the options that say how much devices write. Raise InputError for an invalid value."""
    device_count, column_count = _parse_count("size_devices", devices), _parse_count("size_values", columns)
    seconds, retention_seconds = _parse_duration("size_every", interval), _parse_duration("size_retention", retention)
    if values.parse_integer(retention) is not None:
        raise InputError("size_retention", f"{retention!r} has no unit; write {retention}d for days")
    kept = int(retention_seconds)
    if durability and durability not in (*Mode, AUTO):
        raise InputError("durability", f"{durability!r} is not allowed. Use journal, sync, fast or auto")
    sync_seconds = values.parse_seconds(sync_time)
    if not sync_seconds or sync_seconds >= 1:
        raise InputError(
            "size_sync_time", f"{sync_time!r} is not allowed. Use less than a second, such as 2ms or 0.3ms"
        )
    mode = Mode(durability) if durability and durability != AUTO else None
    return Load(device_count, seconds, column_count, kept, partitions.propose_interval(kept), mode, sync_seconds)


def _parse_count(option: str, value: t.Any) -> int:
    if (number := values.parse_integer(value)) is None or number < 1:
        problem = "is required" if value in ("", None) else f"{value!r} is not allowed"
        raise InputError(option, f"{problem}. Use a whole number, 1 or more")
    return number


def _parse_duration(option: str, value: t.Any) -> float:
    if not (seconds := values.parse_seconds(value)):
        raise InputError(option, f"{value!r} is not allowed. Use a duration such as 100ms, 1s, 5m or 365d")
    return seconds


def calculate_cluster_size(load: Load) -> Size:
    """Return the smallest cluster for this load. Raise InputError if no cluster is large enough."""
    # Durability journal needs ext4, which has no reflinks.
    data_share = DATA_SHARE_WITH_COPY if load.durability is Mode.JOURNAL else DATA_SHARE
    disk = load.disk_bytes_per_data_copy * REPLICAS / data_share / GIB  # of all nodes
    cores = load.rows_per_second / ROWS_PER_CORE / WRITE_SHARE
    nodes = max(3, math.ceil(disk / MAX_NODE_SIZE[1]), math.ceil(cores / MAX_NODE_SIZE[0]))
    if nodes > MAX_NODES:
        remedy = "Keep the rows for a shorter time, or use several clusters"
        raise InputError("size_devices", f"this load needs {nodes:,} database nodes, which is too many. {remedy}")
    cores_per_node = max(MIN_NODE_SIZE[0], _round_up_to_even(cores / nodes))
    disk_per_node = _calculate_disk_size(load, nodes, data_share)
    return Size(nodes, cores_per_node, max(MIN_NODE_SIZE[1], 2 * cores_per_node), disk_per_node)


def _calculate_store_bytes(load: Load, nodes: int) -> float:
    return load.disk_bytes_per_data_copy * REPLICAS / nodes


def _calculate_disk_size(load: Load, nodes: int, data_share: float) -> int:
    """Return the GiB of a disk that the store of one node fills to this share."""
    return max(10, _round_up_to_two_significant_digits(_calculate_store_bytes(load, nodes) / data_share / GIB))


def _round_up_to_even(number: float) -> int:
    return 2 * math.ceil(number / 2)


def _round_up_to_two_significant_digits(number: float) -> int:
    step = 10 ** max(0, len(str(math.ceil(number))) - 2)
    return int(math.ceil(number / step) * step)


def format_size_proposal(load: Load) -> list[str]:
    """Return the proposed cluster size as inventory variables, after comment lines that describe the load."""
    is_sync_enough = _count_rows_to_send_together(load, calculate_cluster_size(load)) == 1
    load = replace(load, durability=load.durability or (Mode.SYNC if is_sync_enough else Mode.JOURNAL))
    cluster_size = calculate_cluster_size(load)
    rate = f"{load.rows_per_second:,.0f}" if load.rows_per_second >= 10 else f"{load.rows_per_second:.2g}"
    interval = format_exact_duration(int(load.interval)) if load.interval >= 1 else f"{load.interval:g} s"
    values_each = f"{pluralize(load.columns, 'value')} every {interval}"
    return [
        f"# {load.devices:,} devices, {values_each}, kept for {format_exact_duration(load.retention)}:",
        f"# {rate} rows a second, {load.rows_per_second * load.retention:,.0f} rows, "
        f"up to {format_bytes(load.disk_bytes_per_data_copy)} of disk for each of {REPLICAS} copies.",
        *_format_partition_advice(load),
        *_format_price_of_durability(load, cluster_size),
        *_format_snapshot_costs(load, cluster_size),
        *_format_backup_costs(load, cluster_size),
        f"kaiwudb_durability: {load.durability}",
        f"kaiwudb_replicas: {cluster_size.nodes}",
        f"kaiwudb_storage_size: {cluster_size.disk}Gi",
        f'kaiwudb_cpu: "{cluster_size.cores}"',
        f"kaiwudb_memory: {cluster_size.memory}Gi",
    ]


def _calculate_sync_limit(load: Load, cluster_size: Size) -> float:
    """Return the rows a second in mode `sync`, if each row of a statement is of another device."""
    by_disks = calculate_synced_rows_per_second(load.sync_seconds) * cluster_size.nodes / REPLICAS
    return min(by_disks, SYNCED_ROWS_PER_CORE * cluster_size.nodes * cluster_size.cores)


def _count_rows_to_send_together(load: Load, cluster_size: Size) -> int:
    """Return how many rows of a device a statement needs in mode `sync`."""
    return math.ceil(load.rows_per_second / (SYNC_SHARE * _calculate_sync_limit(load, cluster_size)))


def _format_price_of_durability(load: Load, cluster_size: Size) -> list[str]:
    if load.durability is Mode.FAST:
        return ["# With durability fast, a power failure can lose the last minute of rows, and damage the stores."]
    limit = format_rate(_calculate_sync_limit(load, cluster_size))
    lines = [
        f"# At {1000 * load.sync_seconds:g} ms for a sync, durability sync stores about {limit} single rows a second."
    ]
    if (together := _count_rows_to_send_together(load, cluster_size)) > 1:
        delay = format_rounded_duration(max(1.0, together * load.interval))
        lines.append(
            f"# That is too few, unless writers send {together:,} rows of a device together, which delays them by {delay}."
        )
    if together > 1 or load.durability is Mode.JOURNAL:
        lines.append(
            "# Durability journal has no such limit. It needs ext4 with data=journal, and Linux 5.10 or later."
        )
    return lines


def _format_snapshot_costs(load: Load, cluster_size: Size) -> list[str]:
    downtime = format_rounded_duration(max(1.0, _calculate_store_bytes(load, cluster_size.nodes) / COPY_SPEED))
    cost = f"# On ext4, the snapshot of an upgrade is a copy, which adds about {downtime} of downtime."
    with_copy = _calculate_disk_size(load, cluster_size.nodes, DATA_SHARE_WITH_COPY)
    without_copy = _calculate_disk_size(load, cluster_size.nodes, DATA_SHARE)
    if cluster_size.disk < with_copy:
        return [cost, f"# It needs disks of {with_copy}Gi. The size below is for XFS or VolumeSnapshots."]
    if cluster_size.disk > without_copy:
        return [cost, f"# The disks have room for it. With VolumeSnapshots, {without_copy}Gi are enough."]
    return [cost]


def _format_backup_costs(load: Load, cluster_size: Size) -> list[str]:
    rows = load.rows_per_second * load.retention
    work = rows * (load.columns + 2) / 12  # as rows of ten values; time and device count as values
    bucket = format_bytes(work * 10 * BACKUP_BYTES_PER_VALUE)
    backup = format_rounded_duration(work / BACKUP_ROWS_PER_SECOND)
    cores = cluster_size.nodes * cluster_size.cores * (1 - WRITE_SHARE)
    restore_seconds = work / min(LOADED_ROWS_PER_SECOND, cores * LOADED_ROWS_PER_CORE / REPLICAS)
    if load.durability is Mode.SYNC:
        syncs = rows / max(1, LOADED_ROWS_AT_A_TIME / load.devices)
        restore_seconds = max(restore_seconds, syncs / _calculate_sync_limit(load, cluster_size))
    restore = format_rounded_duration(restore_seconds)
    return [f"# Backups need about {bucket}. The first takes {backup}, a restore {restore} (calculated)."]


def _format_partition_advice(load: Load) -> list[str]:
    """Return comment lines, because a variable `kaiwudb_databases` would replace the one in the inventory."""
    if load.partition_interval == partitions.DEFAULT_INTERVAL:
        return []
    days = load.partition_interval // partitions.DAY
    default_bytes = replace(load, partition_interval=partitions.DEFAULT_INTERVAL).disk_bytes_per_data_copy
    return [
        f"# Create the database with partition_interval: {days}d in kaiwudb_databases. It cannot change later.",
        f"# With the default interval, each copy needs up to {format_bytes(default_bytes)}.",
    ]
