# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Queries about tables, slow statements and jobs, and their answers as data for the page."""

from __future__ import annotations

import typing as t
from collections import defaultdict

from .._cluster.state.engine_health import EngineHealth
from .._cluster.state.observed import Observed
from .._cluster.state.ranges import Range
from .._cluster.status.figures import Figures
from .._common.times import format_utc
from .._engine.parse import Row
from .._page.model import DatabaseJob, SlowStatement, Table

_MAX_TABLES = 50
_MAX_STATEMENTS = 10
_MAX_TEXT_LENGTH = 500  # characters of a statement or description that are kept

# {0} is the name of the engine's virtual schema. This query costs most: the engine asks each range for its size.
TABLE_SIZES_QUERY = (
    "SELECT database_name, table_name, sum(range_size) AS size FROM {0}.ranges "
    "WHERE database_name != 'system' AND table_name != '' GROUP BY database_name, table_name"
)
# Statements of applications on the queried node, of the last hour or two. The engine removes their constants.
SLOW_STATEMENTS_QUERY = (
    "SELECT key, database, count, service_lat_avg FROM {0}.node_statement_statistics "
    "WHERE application_name NOT LIKE '$ %' AND application_name NOT LIKE '%kaiwudb.kubernetes%' "
    "AND key NOT LIKE '%{0}%' ORDER BY service_lat_avg DESC LIMIT 40"
)
# Every cluster has a job TS TXN that never ends.
JOBS_QUERY = (
    "SELECT job_id, job_type, description, status, created, fraction_completed FROM {0}.jobs "
    "WHERE status IN ('running', 'pending', 'reverting', 'paused') AND job_type != 'TS TXN'"
)


def build_table_summaries(
    sizes: t.Sequence[Row] | None,
    health: EngineHealth | None,
    observed: Observed,
    figures: Figures,
    with_bad_replicas: t.Collection[str] = (),
) -> tuple[list[Table], int]:
    """Return the database's most important tables for the page, and the number of those that are left out.

    Tables with missing replicas or without new rows come first, then the largest. Dropped tables are ignored, although
    their ranges remain for a day. `sizes` is None if the database did not return them.
    """
    size_by_table = {
        (row["database_name"] or "", row["table_name"] or ""): int(float(row["size"] or 0)) for row in sizes or ()
    }
    table_by_name = {f"{database}.{name}": (database, name) for database, name in size_by_table}
    ranges_by_table: defaultdict[tuple[str, str], list[Range]] = defaultdict(list)
    if health:
        for item in health.ranges:
            database, dot, name = item.name.partition(".")
            key = table_by_name.get(item.name, (database, name))  # names can contain dots
            if dot and key[0] != "system":
                ranges_by_table[key].append(item)
    replication = health.assess_replication(observed) if health is not None and observed.nodes is not None else None
    unavailable = {item.id for item in replication.unavailable} if replication else set()
    underreplicated = {item.id for item in replication.underreplicated} if replication else set()
    report, silent = figures.series_report, {item.name for item in figures.tables_without_new_rows}
    series_by_table = {(item.database, item.table): item for item in report.series}
    tables: list[Table] = []
    # Only the catalogue has all tables, because several can share a range.
    names = {*size_by_table, *ranges_by_table, *series_by_table} if report.tables is None else report.tables
    for key in names:
        size, ranges, series = size_by_table.get(key), ranges_by_table.get(key, []), series_by_table.get(key)
        newest = series.newest if series else None
        newest_text = None if newest is None else format_utc(newest)
        if series and series.size is not None:  # ranges only tell the size before compression
            size = series.size // max([1, *(len(item.replicas) for item in ranges)])
        tables.append(
            {
                "database": key[0],
                "name": key[1],
                "size": size,
                "ranges": len(ranges),
                "underreplicated": sum(item.id in underreplicated for item in ranges),
                "unavailable": sum(item.id in unavailable for item in ranges),
                "bad_replicas": ".".join(key) in with_bad_replicas,
                "newest": "" if series and series.empty else newest_text,
                "age": None if newest is None else max(0.0, report.queried_at - newest),
                "rate": series.rate if series else None,
                "silent": series is not None and series.name in silent,
            }
        )

    def sort_key_by_urgency_then_size(item: Table) -> tuple[t.Any, ...]:
        problems = -item["unavailable"], not item["bad_replicas"], -item["underreplicated"], not item["silent"]
        return *problems, -(item["size"] or 0), item["database"], item["name"]

    return sorted(tables, key=sort_key_by_urgency_then_size)[:_MAX_TABLES], max(0, len(tables) - _MAX_TABLES)


def list_slowest_statements(rows: t.Sequence[Row], mask_secrets: t.Callable[[str], str]) -> list[SlowStatement]:
    """Return the slowest statements. A statement that several applications or users ran is listed once."""
    totals: dict[tuple[str, str], tuple[int, float]] = {}
    for row in rows:
        key = mask_secrets(row["key"] or "")[:_MAX_TEXT_LENGTH], row["database"] or ""
        count, mean = int(float(row["count"] or 0)), 1000 * float(row["service_lat_avg"] or 0)
        earlier_count, total_time = totals.get(key, (0, 0.0))
        totals[key] = earlier_count + count, total_time + count * mean
    statements: list[SlowStatement] = [
        {"text": text, "database": database, "count": count, "mean": round(total_time / max(count, 1), 2)}
        for (text, database), (count, total_time) in totals.items()
    ]
    return sorted(statements, key=lambda item: -item["mean"])[:_MAX_STATEMENTS]


def build_job_entries(rows: t.Sequence[Row], mask_secrets: t.Callable[[str], str]) -> list[DatabaseJob]:
    return [
        {
            "id": int(row["job_id"] or 0),
            "type": row["job_type"] or "",
            "description": mask_secrets(row["description"] or "")[:_MAX_TEXT_LENGTH],
            "state": row["status"] or "",
            "done": float(row["fraction_completed"]) if row["fraction_completed"] not in (None, "", "NULL") else None,
            "since": f"{created[:19].replace(' ', 'T')}Z" if (created := row["created"]) else "",
        }
        for row in rows
    ]
