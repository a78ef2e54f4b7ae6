# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""How long the database may take to copy ranges between nodes. Pure.

A table of time series has 160 ranges at most, so one range can have tens of GiB. Nothing shows how far its transfer is.
"""

from __future__ import annotations

import typing as t

from ..._common.log import suppress
from ..._common.quantities import format_bytes, parse_quantity
from ..._common.times import format_rounded_duration
from .engine_health import EngineHealth, Store
from .observed import Observed

RATE_SETTINGS = ("kv.snapshot_rebalance.max_rate", "kv.snapshot_recovery.max_rate")
MIN_STALL_SECONDS = 300.0  # pauses of up to 8 s were seen on small ranges
LARGE_BYTES = 256 * 2**20  # below this, the number of ranges decides how long a move takes, not their size
# The default of both settings. They do not limit time series, so a higher value does not make those faster.
_USUAL_RATE = 16 * 2**20
_SLOWEST_FACTOR = 10  # the database itself gives a transfer up after ten times as long as its rate allows (queue.go)
_SCAN_SECONDS = 600  # a store looks at one range a second, and at all of them within this time (server/config.go)


def find_largest_range_bytes(stores: t.Iterable[Store]) -> int:
    return max((store.largest_range for store in stores), default=0)


def calculate_stall_timeout(health: EngineHealth) -> float:
    """Return after how many seconds without a completed transfer the copying of replicas counts as stalled."""
    rates = [float(_USUAL_RATE)]
    for name in RATE_SETTINGS:
        with suppress(ValueError):  # a rate is a text such as `16 MiB`
            rates.append(float(parse_quantity(health.snapshot_rates.get(name, "").replace(" ", "").removesuffix("B"))))
    transfer_seconds = _SLOWEST_FACTOR * find_largest_range_bytes(health.stores) / min(filter(None, rates))
    return max(MIN_STALL_SECONDS, transfer_seconds + min(_SCAN_SECONDS, len(health.ranges)))


def calculate_long_wait_seconds(health: EngineHealth, observed: Observed) -> float:
    """Return how long a wait for replicas may show no progress; 0 if ranges are small or a node is down."""
    seconds = calculate_stall_timeout(health)
    return seconds if seconds > MIN_STALL_SECONDS and all(node.is_up for node in observed.member_nodes()) else 0.0


def describe_rebalancing(stores: t.Sequence[Store], node_count: int) -> str:
    """Return what goes on in the background after a node has joined; "" if it is little."""
    share = sum(store.logical for store in stores) / node_count
    if share < LARGE_BYTES:
        return ""
    return (
        f"about {format_bytes(share)} now move to each new node in the background: {format_rounded_duration(share / _USUAL_RATE)} "
        f"at {format_bytes(_USUAL_RATE)}/s. The other nodes free their disks a day later, at the earliest"
    )
