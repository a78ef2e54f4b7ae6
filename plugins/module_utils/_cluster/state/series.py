# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Tables of time series: their newest values, rows per second and sizes.

`last_row` and `count` take the database a few milliseconds, however large the table is. Its size is only asked for while
it is small, because that reads the header of every block. All queries together have a time limit. What was not queried
in time is None, and the next report begins with other tables.
"""

from __future__ import annotations

import functools
import random
import time
import typing as t
from dataclasses import dataclass, field, replace
from fnmatch import fnmatchcase

from ..._common.errors import InputError
from ..._common.log import log_ignored_error, suppress
from ..._common.times import format_utc, parse_duration
from ..._engine.engine import Engine
from ..._engine.errors import EngineError
from ..._engine.parse import Row
from ..._sql.objects.change import quote_identifier
from ..._sql.objects.databases import find_duration_in_create_statement
from .look import read_store_capacities

QUERY_TIME_LIMIT = 5.0  # seconds for all queries together
HOUR, DAY = 3600, 86400
_MEASURE_AGAIN_AFTER = 600.0  # seconds after which a table's rows and size are asked again
_RECENT_SECONDS = 120.0  # seconds; a table whose newest value is older receives nothing at present
# Rows are counted from 70 s to 10 s ago. Clients send them in batches, so the newest may not have arrived.
_COUNT_FROM, _COUNT_TO = 70, 10
_MOST_MEASURED_ROWS = 200_000_000  # the size of a larger table is estimated; asking would cost each node 0.1 s and more

SilenceLimits = t.Mapping[str, float]

# All existing tables. For time series also the first column, which is the time, and how long rows are kept.
TABLES_QUERY = (
    'SELECT t.database_name, t.name, c.column_name, r.lifetime FROM "".{0}.tables AS t '
    "LEFT JOIN {0}.kwdb_retention AS r ON r.table_id = t.table_id "
    'LEFT JOIN "".{0}.table_columns AS c ON c.descriptor_id = t.table_id AND c.column_id = 1 '
    "WHERE t.drop_time IS NULL AND t.database_name != 'system'"
)


@dataclass(frozen=True)
class SeriesTable:
    """A table of time series. None means that a value was not queried, or that the database did not answer."""

    database: str
    table: str
    kept: int = 0  # seconds after which its rows are deleted; 0: never
    newest: float | None = None  # the time of its newest value, in seconds since 1970
    empty: bool = False
    rate: float | None = None  # rows per second, during the last minute
    rows: int | None = None
    size: int | None = None  # bytes on the disks of all nodes
    steady: bool | None = False  # whether it received rows throughout the day before its newest value
    time_column: str = field(default="", compare=False)
    partition_interval: int | None = None  # seconds; only queried if it receives rows that expire
    is_size_estimated: bool = False

    @property
    def was_asked(self) -> bool:
        """Whether the database has told its newest value in time."""
        return self.empty or self.newest is not None

    @property
    def name(self) -> str:
        return f"{self.database}.{self.table}"

    def to_dict(self) -> dict[str, t.Any]:
        """Return the table in the format of `kaiwudb_cluster_info`."""
        return {
            "database": self.database,
            "table": self.table,
            "newest": None if self.newest is None else format_utc(self.newest),
            "asked": self.was_asked,
            "rows": self.rows,
            "rows_a_second": self.rate,
            "size": self.size,
            "kept_for": self.kept or None,
        }


class SeriesReport(t.NamedTuple):
    """The result of querying all tables of time series."""

    queried_at: float = 0.0  # Unix time of the queries
    series: tuple[SeriesTable, ...] = ()
    tables: frozenset[tuple[str, str]] | None = None  # all tables, also relational ones; None if they are not known
    measured_at: float = 0.0  # when rows and sizes were last queried for all tables, which costs most

    @property
    def knows_rates_of_all_tables(self) -> bool:
        return all(item.rate is not None and item.steady is not None for item in self.series)


_NOTHING_MEASURED = SeriesReport()
# pylint: disable-next=unsupported-binary-operation
QueryNumbers = t.Callable[[str, str, float], list[float] | None]  # `query_numbers` in `query_series_tables`


def query_series_tables(
    engine: Engine,
    time_limit: float = QUERY_TIME_LIMIT,
    previous: SeriesReport = _NOTHING_MEASURED,
    silence_limits: SilenceLimits | None = None,
) -> SeriesReport:
    """Query the newest values, rows per second and sizes of all time series tables, within `time_limit` seconds.

    Figures that change slowly, or that the database does not return in time, are taken from the `previous` report.
    Tables that `silence_limits` watches are asked first.
    """
    now = time.time()
    try:
        tables = engine.run_queries(TABLES_QUERY.format(engine.profile.virtual_schema))[0]
    except EngineError:
        log_ignored_error()
        return SeriesReport(now)
    began = time.monotonic()

    def query_numbers(query: str, column: str, time_share: float) -> list[float] | None:
        """Return the numbers in one column; None if the query fails, or if this share of the time limit has passed."""
        if time.monotonic() - began >= time_limit * time_share:
            return None
        try:
            rows = engine.run_queries(query)[0]
        except EngineError:
            log_ignored_error()
            return None  # the table was dropped a moment ago, or this release cannot tell it
        return [float(text or 0) for row in rows if (text := row.get(column)) is not None]

    @functools.cache
    def query_interval(database: str) -> int | None:
        return _query_partition_interval(engine, database) if time.monotonic() - began < time_limit else None

    names = frozenset((row.get("database_name") or "", row.get("name") or "") for row in tables)
    series = []
    for item in _order_by_urgency(_parse_series_tables(tables), previous, silence_limits or {}):
        last_row = f"extract(epoch FROM last_row({quote_identifier(item.time_column)}))"
        newest = query_numbers(f"SELECT {last_row} AS newest FROM {_quote_table_name(item)}", "newest", 0.5)  # noqa: S608
        series.append(replace(item, newest=newest[0] if newest else None, empty=newest == []))
    # Tables that may have stopped receiving rows come first, because a slow database answers only some queries.
    series.sort(key=lambda item: (not HOUR < now - (item.newest or 0.0) < DAY, -(item.newest or 0.0), item.name))
    steady = {(item.name, item.newest) for item in previous.series if item.steady}
    series = [
        replace(item, rate=0.0, steady=True)
        if (item.name, item.newest) in steady
        else _query_row_rate(item, query_numbers, now)
        for item in series
    ]
    series.sort(key=lambda item: -(item.rate or 0))  # growing tables first, in case the time runs out
    previous_tables = {item.name: item for item in previous.series}
    must_measure = now - previous.measured_at > _MEASURE_AGAIN_AFTER
    completed = []
    for item in series:
        last = previous_tables.get(item.name)
        if must_measure or last is None or last.rows is None or last.size is None:
            item = _query_rows_and_size(item, query_numbers)
        if item.rate and item.kept and (must_measure or last is None or last.partition_interval is None):
            item = replace(item, partition_interval=query_interval(item.database))
        completed.append(_fill_gaps_from_previous(item, last))
    completed = _estimate_sizes_of_large_tables(engine, completed)
    return SeriesReport(now, tuple(completed), names, now if must_measure else previous.measured_at)


def _parse_series_tables(rows: t.Iterable[Row]) -> list[SeriesTable]:
    return [
        SeriesTable(row["database_name"] or "", row["name"] or "", int(float(row["lifetime"] or 0)), time_column=column)
        for row in rows
        if (column := row.get("column_name")) and row.get("lifetime") is not None
    ]


def _order_by_urgency(
    tables: t.Sequence[SeriesTable], previous: SeriesReport, limits: SilenceLimits
) -> list[SeriesTable]:
    """Return silent tables first, then watched ones by how exactly they are named, then those left out last time.

    Equal ones come in random order, so that no table is left out by every run.
    """
    silent = {item.name for item in find_silent_tables(previous.series, limits, previous.queried_at)}
    asked = {item.name for item in previous.series if item.was_asked}

    def rank(item: SeriesTable) -> tuple[bool, int, bool]:
        pattern = _find_longest_matching_pattern(item, limits)
        return item.name not in silent, -len(pattern) if limits.get(pattern) else 0, item.name in asked

    return sorted(random.sample(tables, len(tables)), key=rank)


def _estimate_sizes_of_large_tables(engine: Engine, tables: list[SeriesTable]) -> list[SeriesTable]:
    """Share out what the other tables leave of the stores' size among the large tables, by their rows."""
    large = {item.name: item.rows for item in tables if item.rows and item.rows > _MOST_MEASURED_ROWS}
    if not large or any(item.rows is None for item in tables):
        return tables
    unexplained = -sum(item.size or 0 for item in tables if item.name not in large)
    with suppress(EngineError):
        stores = [store.series or store.used for store in read_store_capacities(engine)]
        unexplained += sum(stores) if all(stores) else 0  # a store that has just started reports 0
    if unexplained <= 0:
        return tables
    row_size = unexplained / sum(large.values())
    return [
        replace(item, size=round(large[item.name] * row_size), is_size_estimated=True) if item.name in large else item
        for item in tables
    ]


def _query_partition_interval(engine: Engine, database: str) -> int | None:
    try:
        rows = engine.run_queries(f"SHOW CREATE DATABASE {quote_identifier(database)}")[0]
    except EngineError:
        log_ignored_error()
        return None
    statement = "".join(row.get("create_statement") or "" for row in rows)
    return find_duration_in_create_statement(statement, "partition interval") or None


def _fill_gaps_from_previous(item: SeriesTable, previous: SeriesTable | None) -> SeriesTable:
    """Return the table with its missing figures taken from the previous report.

    The newest value is not taken from there, because an old one would look as if the table received nothing.
    """
    if previous is None or item.newest is None:
        return item
    figures = ("rate", "rows", "size", "partition_interval")
    missing = {name: getattr(previous, name) for name in figures if getattr(item, name) is None}
    return replace(item, **missing)


def _quote_table_name(item: SeriesTable) -> str:
    return quote_identifier(item.database, "public", item.table)


def _query_row_rate(item: SeriesTable, query_numbers: QueryNumbers, now: float) -> SeriesTable:
    """Query the rows per second of a table, and return a copy of it with this rate.

    If its rows stopped within the last day, also query whether they had arrived steadily during the day before.
    """
    column, table = quote_identifier(item.time_column), _quote_table_name(item)
    if item.newest is None:
        return replace(item, rate=0.0) if item.empty else item
    silence = now - item.newest
    if silence < _RECENT_SECONDS:
        last_minute = f"{column} > now() - '{_COUNT_FROM}s'::INTERVAL AND {column} <= now() - '{_COUNT_TO}s'::INTERVAL"
        count = query_numbers(f"SELECT count(*) AS count FROM {table} WHERE {last_minute}", "count", 0.8)  # noqa: S608
        return replace(item, rate=round(count[0] / (_COUNT_FROM - _COUNT_TO), 2) if count else None)
    if not HOUR < silence < DAY:
        return replace(item, rate=0.0, steady=False)
    for hour in range(0, 24, 4):  # every fourth hour, to notice a pause of one shift
        end = item.newest - hour * HOUR
        span = f"{column} > '{format_utc(end - HOUR)}' AND {column} <= '{format_utc(end)}'"
        any_row = f"SELECT count(*) AS count FROM (SELECT 1 AS one FROM {table} WHERE {span} LIMIT 1)"  # noqa: S608
        count = query_numbers(any_row, "count", 0.8)
        if not count or not count[0]:
            return replace(item, rate=0.0, steady=False if count else None)
    return replace(item, rate=0.0, steady=True)


def _query_rows_and_size(item: SeriesTable, query_numbers: QueryNumbers) -> SeriesTable:
    """Query the number of rows and the size of a table, and return a copy of it with these; None for no answer."""
    rows = query_numbers(f"SELECT count(*) AS count FROM {_quote_table_name(item)}", "count", 1.0)  # noqa: S608
    if not rows or rows[0] > _MOST_MEASURED_ROWS:
        return replace(item, rows=int(rows[0]) if rows else None)
    totals = f"[SHOW DISTRIBUTION FROM TABLE {_quote_table_name(item)}] WHERE level = 'total'"
    sizes = query_numbers(f"SELECT sum(block_size) AS size FROM {totals}", "size", 1.0)  # noqa: S608
    return replace(item, rows=int(rows[0]), size=int(sizes[0]) if sizes else None)


# ---- tables that have stopped receiving rows


def parse_silence_limits(value: t.Any) -> dict[str, float]:
    """Parse the option `max_silence` into the seconds that tables may be without new rows, by pattern of names.

    The option is one duration for all tables, such as `10m`, or a dictionary such as `{"lab.*": never}`.
    `never` becomes 0.
    """
    if value in (None, ""):
        return {}
    given = value if isinstance(value, dict) else {"*": value}
    limits = {}
    for name, text in given.items():
        seconds = 0.0 if str(text).strip().lower() in ("never", "none", "off", "false", "0") else parse_duration(text)
        if seconds is None:
            raise InputError("max_silence", f"{text!r} is not a duration. Write for example 10m, 2h, 1d or never")
        limits[str(name)] = seconds
    return limits


def find_silent_tables(series: t.Iterable[SeriesTable], silence_limits: SilenceLimits, now: float) -> list[SeriesTable]:
    """Return the tables that have received no rows for too long, the longest silence first.

    `silence_limits` has seconds by pattern of table names; 0 means no limit, and the longest matching pattern counts.
    A table that no pattern matches is silent if it received rows steadily and then none for one to 24 hours.
    """

    def is_silent(item: SeriesTable) -> bool:
        limit = silence_limits.get(_find_longest_matching_pattern(item, silence_limits))
        if limit is None:
            return bool(item.steady) and item.newest is not None and HOUR < now - item.newest < DAY
        return limit > 0 and (item.empty or (item.newest is not None and now - item.newest > limit))

    return sorted(filter(is_silent, series), key=lambda item: item.newest or 0.0)


def _find_longest_matching_pattern(item: SeriesTable, patterns: t.Iterable[str]) -> str:
    return max((pattern for pattern in patterns if fnmatchcase(item.name, pattern)), key=len, default="")
