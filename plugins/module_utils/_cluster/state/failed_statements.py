# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Counts the statements that ended with an error, by cause. Pure.

The metric `sql_failure_count` leaves out writes of time series. But each node counts all errors that it sends to
clients, by SQLSTATE (KWDB/KWDB, kwbase/pkg/server/telemetry/features.go). Its view contains only its own counts, so
each node must be asked. The counts return to 0 when the node starts, and when it reports its diagnostics to the
vendor (kwbase/pkg/server/updates.go).
"""

from __future__ import annotations

import typing as t
from collections import Counter

# {0} is the name of the engine's virtual schema.
ERROR_COUNTS_QUERY = "SELECT feature_name, usage_count FROM {0}.feature_usage WHERE feature_name LIKE 'errorcodes.%'"

ErrorCounts = t.Mapping[str, int]  # by SQLSTATE

# Names of the most frequent errors of clients that write, in English and Chinese. Other errors are shown by their code.
ERROR_LABELS = {
    "22001": ("text too long", "文本过长"),
    "22003": ("number out of range", "数值超出范围"),
    "22007": ("invalid time", "不是有效时间"),
    "22P02": ("value of the wrong type", "值的类型不符"),
    "23502": ("value missing", "缺少必填值"),
    "23505": ("duplicate key", "主键重复"),
    "40001": ("conflict, retry needed", "冲突，需重试"),
    "42501": ("permission denied", "没有权限"),
    "42601": ("syntax error", "语法错误"),
    "42703": ("no such column", "列不存在"),
    "42804": ("value of the wrong type", "值的类型不符"),
    "42P01": ("no such table", "表不存在"),
    "57014": ("timed out", "执行超时"),
    "XXUUU": ("cause not recorded", "未记录原因"),
    "XX000": ("internal error", "内部错误"),
}


def parse_error_counts(rows: t.Iterable[t.Mapping[str, str | None]]) -> ErrorCounts:
    """Return one node's error counts by SQLSTATE, from the rows of `ERROR_COUNTS_QUERY`."""
    counts = {
        (row.get("feature_name") or "").partition(".")[2]: int(float(row.get("usage_count") or 0)) for row in rows
    }
    return {code: count for code, count in counts.items() if code and count}


def sum_error_counts(counts_by_node: t.Mapping[str, ErrorCounts]) -> tuple[tuple[str, int], ...]:
    """Add up the error counts of all nodes. Return pairs of SQLSTATE and count, the most frequent error first."""
    counts: Counter[str] = Counter()
    for codes in counts_by_node.values():
        counts.update(codes)
    return tuple(sorted(counts.items(), key=lambda item: (-item[1], item[0])))


def compute_failures_per_second(
    previous: t.Mapping[str, ErrorCounts], current: t.Mapping[str, ErrorCounts], seconds: float
) -> float | None:
    """Return the failed statements per second between two readings; None if no node answered both times.

    A node whose counts were reset in between adds nothing.
    """
    answered_twice = previous.keys() & current.keys()
    if not answered_twice or seconds <= 0:
        return None
    increases = (sum(current[name].values()) - sum(previous[name].values()) for name in answered_twice)
    return round(sum(max(0, count) for count in increases) / seconds, 2)
