# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Computes the values of the page's charts from the metrics of the nodes. Pure.

Counters and histograms start at 0 whenever a node starts. The engine's metrics have the same names from version 2.2 to
3.2 (KWDB/KWDB, kwbase/pkg).
"""

from __future__ import annotations

import re
import typing as t
from bisect import bisect_right
from collections import defaultdict
from dataclasses import dataclass, field

from .._common.log import log_ignored_error
from .._page.model import MetricLines

_STATEMENTS, _ERRORS, _CONNECTIONS = "sql_query_count", "sql_failure_count", "sql_conns"
_RANGES = ("ranges", "ranges_unavailable", "ranges_underreplicated")  # of the ranges whose leaseholder is on the node
_CLOCK, _UPTIME, _LATENCY = "clock_offset_meannanos", "sys_uptime", "sql_service_latency_bucket"
# One search over the whole text is faster than a loop: of its thousands of lines only a hundred are needed.
_LINE = re.compile(
    rf'^({"|".join((_STATEMENTS, _ERRORS, _CONNECTIONS, _CLOCK, _UPTIME, _LATENCY, *_RANGES))})(?:{{(?:le|store)="([^"]+)"}})? (\S+)',
    re.M,
)
_PERCENTILE = 0.99  # the percentile that the page shows as latency


@dataclass(frozen=True)
class Sample:
    """The metrics of one node at one moment."""

    at: float  # seconds since 1970
    uptime: float = 0.0  # seconds
    statements: float = 0.0
    errors: float = 0.0
    connections: float = 0.0
    clock: float = 0.0  # milliseconds
    # Ranges that the node leads: all, those without a majority, and those with too few replicas.
    ranges: tuple[float, ...] = (0.0, 0.0, 0.0)
    # The latency histogram: an upper bound in nanoseconds, and the number of statements within it.
    latency: t.Mapping[float, float] = field(default_factory=dict, hash=False)
    # All errors that the node sent to clients; None if not known. `errors` does not include failed writes of time series.
    client_errors: float | None = None


# The metrics of all nodes at one moment: the time, and the samples of the nodes that answered, by pod.
MetricsRound = tuple[float, t.Mapping[str, Sample]]


def parse_metrics(text: str, read_at: float) -> Sample | None:
    """Parse a node's metrics from the Prometheus text format. Return None for any other text."""
    counters: defaultdict[str, float] = defaultdict(float)
    latency: dict[float, float] = {}
    try:
        for name, bound, value in _LINE.findall(text):
            if name == _LATENCY:
                latency[float(bound)] = float(value)
            else:
                counters[name] += float(value)  # a node may have several stores
    except ValueError:
        log_ignored_error()
        return None
    if _STATEMENTS not in counters:
        return None
    return Sample(
        read_at,
        counters[_UPTIME],
        counters[_STATEMENTS],
        counters[_ERRORS],
        counters[_CONNECTIONS],
        abs(counters[_CLOCK]) / 1e6,
        tuple(counters[name] for name in _RANGES),
        latency,
    )


class Point(t.NamedTuple):
    """The values of all charts at one moment, named like the fields of MetricLines.

    Only these six numbers are kept for each moment, so that a page can stay open for days.
    """

    at: float
    statements: float | None
    errors: float | None
    latency: float | None
    connections: float | None
    clock: float | None


def compute_chart_point(before: MetricsRound, now: MetricsRound) -> Point:
    """Compute the newest value of each chart from two successive readings of all nodes' metrics."""
    samples = now[1].values()
    knows_client_errors = all(sample.client_errors is not None for sample in (*before[1].values(), *samples))
    return Point(
        round(now[0], 1),
        _compute_rate_per_second(before, now, "statements"),
        _compute_rate_per_second(before, now, "client_errors" if knows_client_errors else "errors"),
        _compute_slowest_node_latency(before, now),
        sum(sample.connections for sample in samples) if samples else None,
        round(max(sample.clock for sample in samples), 3) if samples else None,
    )


def group_points_by_chart(points: t.Sequence[Point]) -> MetricLines:
    return t.cast("MetricLines", {name: [getattr(item, name) for item in points] for name in Point._fields})


def sum_range_counts(newest_round: MetricsRound) -> tuple[float, ...]:
    """Return three sums over the nodes that answered: all ranges, unavailable and under-replicated ones.

    Return () if no node answered.
    """
    return tuple(map(sum, zip(*(item.ranges for item in newest_round[1].values()), strict=True)))


def _compute_rate_per_second(before: MetricsRound, now: MetricsRound, counter: str) -> float | None:
    """Return the growth of a counter per second, summed over all nodes. Return None if no node answered both times."""
    rates = []
    for pod, sample in now[1].items():
        if (last := before[1].get(pod)) is None or sample.at <= last.at:
            continue
        now_count, before_count = getattr(sample, counter), getattr(last, counter)
        was_reset = _has_restarted(last, sample) or now_count < before_count  # some counters are reset every hour
        rates.append((now_count - (0.0 if was_reset else before_count)) / (sample.at - last.at))
    return round(sum(rates), 2) if rates else None


def _compute_slowest_node_latency(before: MetricsRound, now: MetricsRound) -> float | None:
    """Return the latency of the slowest node in milliseconds, or None if no statement ended."""
    latencies = [
        _compute_p99_latency(sample.latency, {} if _has_restarted(last, sample) else last.latency)
        for pod, sample in now[1].items()
        if (last := before[1].get(pod)) is not None
    ]
    return max((value for value in latencies if value is not None), default=None)


def _has_restarted(before: Sample, now: Sample) -> bool:
    """Return whether the node was restarted between two samples.

    The uptime alone is not enough, because a node may be back within a second.
    """
    return now.uptime < before.uptime or now.statements < before.statements


def _compute_p99_latency(now: t.Mapping[float, float], before: t.Mapping[float, float]) -> float | None:
    """Return the 99th percentile of the latency between two histograms, in milliseconds; None if no statement ended.

    The histograms may have different buckets, because nodes omit empty ones.
    """
    total = max(now.values(), default=0.0) - max(before.values(), default=0.0)
    if total <= 0:
        return None
    earlier_bounds, highest_finite = sorted(before), 0.0
    for bound, count in sorted(now.items()):
        index = bisect_right(earlier_bounds, bound)
        earlier_count = before[earlier_bounds[index - 1]] if index else 0.0
        highest_finite = bound if bound != float("inf") else highest_finite
        if count - earlier_count >= _PERCENTILE * total:
            return round(highest_finite / 1e6, 3)
    return None
