# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Figures for the status and the live page: what devices write, which statements fail, and how long the disks last."""

from __future__ import annotations

import time
import typing as t
from contextlib import closing
from dataclasses import dataclass, field

from ..._common.log import suppress
from ..._common.quantities import format_bytes
from ..._common.tables import UNLIMITED_WIDTH, format_table
from ..._common.times import format_exact_duration, format_rounded_duration, format_utc
from ..._common.types import Object
from ..._common.wording import pluralize, user_option_name
from ..._engine.durability import Mode, find_mode_of_level
from ..._engine.errors import EngineError
from ..._sql import open_transactions
from ..context.context import Context
from ..context.disks import measure_waiting_shares, read_mounts_for_journal
from ..state import failed_statements, growth, power_failure, series
from ..state.each_node import NodeSessions
from ..state.engine_health import EngineHealth
from ..state.failed_statements import ERROR_LABELS
from ..state.observed import Observed
from ..state.series import SilenceLimits
from ..state.streams import StreamState, read_streams_if_possible

# Seconds for the queries about errors, and again for those about time series. The user only waits once, and tables that
# receive nothing must be found even if the database is slow.
_MAX_READ_SECONDS = 10.0
_MAX_TABLES = 10  # tables in the text; the result has all of them
_MAX_CAUSES = 3
_LONG_TRANSACTION = 60  # seconds


@dataclass(frozen=True)
class Figures:
    """The database's statistics about time series and failed statements."""

    series_report: series.SeriesReport = field(default_factory=series.SeriesReport)
    error_counts: tuple[tuple[str, int], ...] = ()  # statements that have failed lately, by SQLSTATE
    failures_per_second: float | None = None
    silence_limits: SilenceLimits = field(default_factory=dict)
    streams: t.Sequence[StreamState] = ()
    power_risk: power_failure.PowerFailureRisk | None = None
    transactions: t.Sequence[open_transactions.OpenTransaction] = ()
    waiting_writes: str = ""

    @property
    def tables_without_new_rows(self) -> list[series.SeriesTable]:
        report = self.series_report
        return series.find_silent_tables(report.series, self.silence_limits, report.queried_at)


def read_series_and_error_statistics(
    ctx: Context, health: EngineHealth | None, silence_limits: SilenceLimits
) -> Figures:
    """Read failed statements and the growth of time series from the database. This takes at least a second.

    If some ranges have no majority, nothing is queried, because the answer might never come.
    """
    if health is None or ctx.observed.nodes is None or health.assess_replication(ctx.observed).unavailable:
        return Figures()
    pods = {name: ctx.observed.pods[name] for name in ctx.observed.ready_pods}
    query = failed_statements.ERROR_COUNTS_QUERY.format(ctx.engine.profile.virtual_schema)

    def read_error_counts() -> dict[str, failed_statements.ErrorCounts]:
        answers = sessions.query_each_node(query, pods, _MAX_READ_SECONDS)
        return {pod: failed_statements.parse_error_counts(rows) for pod, rows in answers.items()}

    with closing(NodeSessions(ctx.client, ctx.names.namespace, ctx.get_certificate_files)) as sessions:
        before, began = read_error_counts(), time.monotonic()
        report = series.query_series_tables(ctx.engine, _MAX_READ_SECONDS, silence_limits=silence_limits)
        if before:  # the rate of failures is measured over at least a second
            time.sleep(max(0.0, began + 1.0 - time.monotonic()))
        after, seconds = read_error_counts(), time.monotonic() - began
        settings = _read_sync_settings(ctx)
        levels = _read_levels(sessions, pods) if settings else {}
    syncing = power_failure.Syncing(settings, read_mounts_for_journal(ctx))
    power_risk = power_failure.judge_power_failure(ctx.observed, syncing, levels)
    syncs_each_device = report.series and Mode.SYNC in map(find_mode_of_level, levels.values())
    waits = power_failure.describe_waiting_writes(measure_waiting_shares(ctx)) if syncs_each_device else ""
    total = failed_statements.sum_error_counts({**before, **after})
    rate = failed_statements.compute_failures_per_second(before, after, seconds)
    streams = read_streams_if_possible(ctx.engine, ctx.observed) or ()
    return Figures(report, total, rate, silence_limits, streams, power_risk, _read_open_transactions(ctx), waits)


def _read_open_transactions(ctx: Context) -> t.Sequence[open_transactions.OpenTransaction]:
    if not ctx.profile.has_time_series:  # older releases do not list transactions
        return ()
    with suppress(EngineError):
        return tuple(open_transactions.read_open_transactions(ctx.engine.run_query, _LONG_TRANSACTION))
    return ()


def _read_sync_settings(ctx: Context) -> dict[str, str]:
    with suppress(EngineError):
        return ctx.engine.read_settings(power_failure.SETTING_NAMES) if ctx.profile.has_time_series else {}
    return {}


def _read_levels(sessions: NodeSessions, pods: t.Mapping[str, Object]) -> dict[str, str]:
    answers = sessions.query_each_node(power_failure.NODE_LEVEL_QUERY, pods)
    return {pod: str(row["wal_level"]) for pod, rows in answers.items() for row in rows}


def forecast_disks_of_live_nodes(
    figures: Figures, health: EngineHealth | None, observed: Observed
) -> growth.DiskForecast | None:
    live = {node.id for node in observed.live_nodes()}
    return None if health is None else growth.forecast_disk_usage(health.stores, live, figures.series_report.series)


def build_statistics_result(figures: Figures, disks: growth.DiskForecast | None, now: float) -> dict[str, t.Any]:
    """Return those keys of the result of `kaiwudb_cluster_info` that have these figures."""
    silent = {item.name for item in figures.tables_without_new_rows}
    return {
        "disks": None if disks is None else disks.to_dict(now),
        "time_series": [{**item.to_dict(), "silent": item.name in silent} for item in figures.series_report.series],
        "power_failure": figures.power_risk._asdict() if figures.power_risk else None,
        "open_transactions": [transaction._asdict() for transaction in figures.transactions],
        "errors": {"by_sqlstate": dict(figures.error_counts), "a_second": figures.failures_per_second},
    }


def build_stream_entries(figures: Figures, observed: Observed) -> list[dict[str, t.Any]]:
    """Return the key `streams` of the result of `kaiwudb_cluster_info`."""
    return [
        {"name": item.name, "enabled": item.should_run(observed), "trouble": item.describe_trouble(observed) or None}
        for item in figures.streams
    ]


def format_stream_lines(entries: t.Sequence[t.Mapping[str, t.Any]]) -> list[str]:
    """Return the status line that names the streams that run."""
    running = [item["name"] for item in entries if item["enabled"] and not item["trouble"]]
    return [f"  streams  running: {', '.join(running)}"] if running else []


def format_statistics_lines(figures: Figures, disks: growth.DiskForecast | None, now: float) -> list[str]:
    """Return the status lines about power failures, disks, time series, failed statements and locks."""
    return [
        *([f"  power    {figures.power_risk.why}"] if figures.power_risk and figures.series_report.series else []),
        *([f"  writes   {figures.waiting_writes}"] if figures.waiting_writes else []),
        *_format_disk_forecast(disks, now),
        *_format_time_series(figures),
        *_format_failed_statements(figures),
        *(f"  locks    {transaction.describe()}" for transaction in figures.transactions),
    ]


def _format_disk_forecast(disks: growth.DiskForecast | None, now: float) -> list[str]:
    if disks is None:
        return []
    text = f"  disks    {disks.used_percent} % used"
    if disks.growth_per_day is None:
        return [text]
    if not disks.growth_per_day:
        return [f"{text}, time series do not grow"]
    text += f", time series add {'at least ' if disks.is_partial else ''}{format_bytes(disks.growth_per_day)} a day"
    if disks.seconds_until_full is not None:
        day = format_utc(now + disks.seconds_until_full)[:10]
        return [f"{text}: full on {day} {'at the latest' if disks.is_partial else 'at this pace'}"]
    if disks.is_partial:
        return [text]
    if disks.seconds_until_stable is not None:
        day = format_utc(now + disks.seconds_until_stable)[:10]
        return [
            f"{text} until {day}. From then on as much is deleted as comes, with up to {disks.stable_percent} % used"
        ]
    return [f"{text}: full in more than 10 years"]


def _format_time_series(figures: Figures) -> list[str]:
    tables, queried_at = figures.series_report.series, figures.series_report.queried_at
    if not tables:
        return []
    silent = figures.tables_without_new_rows
    others = sorted(
        (item for item in tables if item not in silent),
        key=lambda item: (-(item.rate or 0), -(item.newest or 0), item.name),
    )
    rows = [
        (
            item.name,
            "none yet" if item.empty else _format_newest_value_age(item, queried_at),
            "?" if item.rate is None else f"{item.rate:,.{1 if 0 < item.rate < 10 else 0}f}",
            "?" if item.rows is None else f"{item.rows:,}",
            "?" if item.size is None else f"{'about ' if item.is_size_estimated else ''}{format_bytes(item.size)}",
            format_exact_duration(item.kept) if item.kept else "for ever",
            "RECEIVES NOTHING" if item in silent else "",
        )
        for item in (*silent, *others)[:_MAX_TABLES]
    ]
    head = ("time series", "newest value", "rows/s", "rows", "on all disks", "kept", "")
    lines = format_table(head, rows, max_width=UNLIMITED_WIDTH, right_aligned=(2, 3, 4))
    if more := len(tables) - len(rows):
        rate = sum(item.rate or 0 for item in tables)
        at_least = "at least " if any(item.rate is None for item in tables) else ""
        lines.append(f"and {pluralize(more, 'more table')}; {at_least}{rate:,.0f} rows/s in all")
    if skipped := sum(not item.was_asked for item in tables):
        lines.append(
            f"NOT LOOKED AT in time: {skipped:,} of {pluralize(len(tables), 'table')}, which may receive nothing. "
            f"Those named in {user_option_name('max_silence')} come first"
        )
    return [f"  {line}" for line in lines]


def _format_newest_value_age(item: series.SeriesTable, now: float) -> str:
    return "?" if item.newest is None else f"{format_rounded_duration(now - item.newest)} ago"


def _format_failed_statements(figures: Figures) -> list[str]:
    counts, rate = figures.error_counts, figures.failures_per_second
    if not counts:
        return []
    causes = [f"{ERROR_LABELS.get(code, ('SQLSTATE',))[0]} ({code}) {count:,}" for code, count in counts]
    listed = ", ".join(causes[:_MAX_CAUSES]) + (", …" if causes[_MAX_CAUSES:] else "")
    total, now = sum(count for _code, count in counts), f", {rate:,.1f} A SECOND NOW" if rate else ""
    return [f"  errors   {total:,} statement{'s' * (total != 1)} failed lately{now}: {listed}"]
