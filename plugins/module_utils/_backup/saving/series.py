# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Reads time series for a backup, one window of time after another. Unchanged windows are reused from the previous backup.

Time series cannot be read as of one moment. A backup has all rows that existed when it began, and perhaps some that
were inserted or changed meanwhile.

The database stores aggregates of each column beside its blocks of rows, and returns them at once. A backup queries them
before it reads a window. The next backup queries them again, and reads only windows whose aggregates have changed. So
it also finds what has changed during the reading.
"""

from __future__ import annotations

import itertools
import math
import typing as t
import zlib
from decimal import Decimal

from ..._common.times import format_utc, parse_time
from ..format import backup_files, table_csv
from ..format.parts import Part
from ..format.series_rows import SeriesRows, read_rows_of_time_window
from ..format.slices import RowEstimate, Slice
from ..reconnecting_session import RetryingSession
from ..schema.items import Item

# Devices send most values within this time. So the newest rows get a separate window, which the next backup reads again.
LATE_ROWS_SECONDS = 300
_ATTEMPTS = 5  # to read as many rows as the database counts
_MOST_COMPARED_SLICES = 32  # most windows per comparison; the sum of too many would hide a small change
# A sum with a larger value no longer shows changes of ordinary ones. Many instruments send 9.9e37 for an overload.
_LARGEST_SUMMED_FLOAT = 1e15
# The ends of windows are compared as texts, so their years need four digits. The first window has all earlier rows.
_YEAR_1000 = -30_610_224_000.0
_NOT_FINITE = frozenset(("inf", "-inf", "nan"))  # as a session returns such floats
Key = tuple[str, ...]
AggregateValue = t.Any  # of an aggregate: a number, a decimal number or a time as text, or None


class WindowAggregates(t.NamedTuple):
    """The aggregates of a time window, which the database returns without reading its rows."""

    rows: int
    first: float  # its first and last timestamp, as Unix times
    last: float
    values: tuple[AggregateValue, ...]  # in the order of `table_csv.list_aggregates_to_compare`
    filled: int = 0  # see `Part.filled`


def query_aggregates(session: RetryingSession, table: Item, after: Key | None, until: Key | None) -> WindowAggregates:
    """Query the row count, and sum, minimum and maximum of the columns, in a time window of a time series."""
    [row] = session.run_sql(table_csv.build_aggregates_query(table, after, until))
    filled = int(row.pop("filled") or 0)
    values = tuple(row.values())
    first, last = map(_parse_bound, values[1:3])
    return WindowAggregates(values[0], first, last, values, filled)


def _parse_bound(time: str | None) -> float:
    if not time:
        return math.inf
    if time.endswith("BC"):
        return _YEAR_1000
    return max(parse_time(time).timestamp(), _YEAR_1000)


def find_unchanged_slices(session: RetryingSession, adjacent_slices: t.Sequence[Slice]) -> t.Iterator[Slice]:
    """Yield the slices of a time series whose aggregates are still the same as in the older backup.

    Compare all slices together. If something has changed, compare each half.
    """
    table = adjacent_slices[0].table
    current = query_aggregates(session, table, adjacent_slices[0].after, adjacent_slices[-1].until)
    functions = [function for function, _column in table_csv.list_aggregates_to_compare(table)]
    of_new_columns = [0 if function == "count" else None for function in functions]  # they are NULL in older rows
    seen = (slice.older.seen for slice in adjacent_slices if slice.older)
    saved = [(*values, *of_new_columns[len(values) :])[: len(functions)] for values in seen]
    # Parts of format 4 lack this count until they are due to be read again.
    filled = [slice.older.filled for slice in adjacent_slices if slice.older and slice.older.filled is not None]
    has_same_nulls = not filled or sum(filled) == current.filled
    if has_same_nulls and all(map(_matches_saved_aggregates, functions, current.values, zip(*saved, strict=True))):
        yield from adjacent_slices
    elif adjacent_slices[1:]:
        for half in (adjacent_slices[: len(adjacent_slices) // 2], adjacent_slices[len(adjacent_slices) // 2 :]):
            yield from find_unchanged_slices(session, half)


def _matches_saved_aggregates(function: str, current: AggregateValue, saved_values: t.Sequence[AggregateValue]) -> bool:
    """Return whether the current aggregate of several slices equals the combination of their saved aggregates.

    Allow a small difference between sums: their last digits depend on the order of the rows, and the engine rearranges
    its files.
    """
    known: list[t.Any] = [value for value in saved_values if value is not None]
    if current is None or not known:
        return current is None and not known
    if function in ("min", "max"):
        return bool(current == (min if function == "min" else max)(known))
    if not isinstance(current, float):
        return Decimal(current) == sum(map(Decimal, known))
    return abs(current - math.fsum(known)) <= 1e-12 * math.fsum(map(abs, known))


def group_adjacent_series_slices(slices: t.Iterable[Slice], backup_start: float, most_reread: int) -> list[list[Slice]]:
    """Group adjacent slices of time series, so that one query can compare each group with the older backup.

    Omit the newest rows, because others have certainly been inserted since, slices whose aggregates prove nothing, and
    up to `most_reread` of those that are due to be read again.
    """
    comparable = [(each, each.older) for each in slices if each.until and each.older and each.older.seen]
    due = sorted(
        (part.read, number)
        for number, (_slice, part) in enumerate(comparable)
        if _is_due_for_rereading(part, backup_start)
    )
    reread = {number for _read, number in due[:most_reread]}
    groups: list[list[Slice]] = []
    for number, (slice, older) in enumerate(comparable):
        if number in reread or table_csv.is_too_wide_for_aggregates(slice.table) or _has_huge_float(slice.table, older):
            continue
        group = groups[-1] if groups else []
        if 0 < len(group) < _MOST_COMPARED_SLICES and _can_be_compared_together(group[-1], slice):
            group.append(slice)
        else:
            groups.append([slice])
    return groups


def _can_be_compared_together(first: Slice, second: Slice) -> bool:
    formats = {each.older.filled is None for each in (first, second) if each.older}
    return (first.table, first.until) == (second.table, second.after) and len(formats) == 1


def _has_huge_float(table: Item, part: Part) -> bool:
    aggregates = zip(table_csv.list_aggregates_to_compare(table), part.seen, strict=False)
    extremes = [value for (function, _column), value in aggregates if function in ("min", "max")]
    is_finite = _NOT_FINITE.isdisjoint(part.seen)
    return not is_finite or any(isinstance(value, float) and abs(value) > _LARGEST_SUMMED_FLOAT for value in extremes)


def _is_due_for_rereading(part: Part, backup_start: float) -> bool:
    """Return whether to read a time window again although its aggregates are the same.

    Aggregates do not show every change, for example from one text to another. So each window is due again after 7 to
    14 days, but not all windows in the same backup.
    """
    days = 7 + zlib.crc32(repr(part.last).encode()) % 7
    return backup_start - backup_files.parse_backup_time(part.read) > days * 86400


class WindowEnd(t.NamedTuple):
    """The end of a time window."""

    key: Key | None  # None: the window has all rows that follow
    aggregates: WindowAggregates | None = None  # aggregates of the window, if they were queried
    remaining_rows: RowEstimate | None = None  # estimate of the rows after the window, if there is one


def choose_time_window_end(
    session: RetryingSession,
    table: Item,
    after: Key | None,
    until: Key | None,
    backup_start: float,
    remaining_rows: RowEstimate | None = None,
) -> WindowEnd:
    """Choose where the time window that begins with `after` ends, so that it has about as many rows as a slice.

    Args:
        until: The end of the window in the previous backup.
        remaining_rows: The estimate that this function returned for the window before.
    """
    slice_rows = table_csv.count_rows_per_slice(table)
    aggregates, max_rows, previous_end = None, (2 if until else 1) * slice_rows, until
    if remaining_rows is None or remaining_rows.rows <= 2 * max_rows:
        aggregates = query_aggregates(session, table, after, until)
        # A device with a wrong clock must not stretch the estimate.
        newest = min(aggregates.last, backup_start) if aggregates.first < backup_start else aggregates.last
        seconds = (newest - aggregates.first) * slice_rows / max(1, aggregates.rows)
        remaining_rows = RowEstimate(aggregates.rows, aggregates.first, aggregates.last, seconds)
    if until is None and remaining_rows.rows:
        # All windows end at a whole second. Otherwise one could end where it begins.
        settled = math.floor(min(remaining_rows.last, backup_start)) - LATE_ROWS_SECONDS
        until = (format_utc(settled),) if remaining_rows.first < settled else None
    if remaining_rows.rows <= max_rows:
        return WindowEnd(until, aggregates if until == previous_end else None)
    seconds = remaining_rows.seconds
    while True:  # rows may be distributed unevenly
        end_time = math.floor(remaining_rows.first) + max(1, math.ceil(seconds))
        if until and (format_utc(end_time),) >= until:
            window = query_aggregates(session, table, after, until)
            length = parse_time(until[0]).timestamp() - math.floor(remaining_rows.first)
            if length <= 1 or window.rows <= 2 * slice_rows:
                return WindowEnd(until, window)
            seconds = length / 2
            continue
        window = query_aggregates(session, table, after, (format_utc(end_time),))
        if not window.rows and aggregates is None:  # a gap in the data: the estimate is not usable
            return choose_time_window_end(session, table, after, previous_end, backup_start)
        if seconds <= 1 or window.rows <= 2 * slice_rows:
            seconds *= min(4, slice_rows / max(1, window.rows))
            return WindowEnd(
                (format_utc(end_time),),
                window,
                RowEstimate(remaining_rows.rows - window.rows, end_time, remaining_rows.last, seconds),
            )
        seconds /= 2


class WindowContent(t.NamedTuple):
    """All rows of a time window."""

    rows: SeriesRows
    aggregates: tuple[AggregateValue, ...]  # its aggregates; empty if rows came or went while it was read
    filled: int | None  # see `Part.filled`
    missing: int  # number of rows that the database counts but does not return


def read_time_window_with_retries(
    session: RetryingSession,
    table: Item,
    after: Key | None,
    last: Key | None,
    aggregates: WindowAggregates | None,
    on_progress: t.Callable[[int, int], None],
    file: t.BinaryIO,
) -> WindowContent:
    """Read a time window into a file, and retry a few times if it returns fewer rows than the database counts.

    `aggregates` are those of the window if they were just queried.
    """
    before = aggregates or query_aggregates(session, table, after, last)
    for attempt in itertools.count(1):
        rows = read_rows_of_time_window(session, table, table.sql_name, after, last, on_progress, file=file)
        if rows.number == before.rows:
            return WindowContent(rows, before.values, before.filled, 0)
        current = query_aggregates(session, table, after, last)
        missing = max(0, min(before.rows, current.rows) - rows.number)
        if not missing or attempt == _ATTEMPTS:
            break
        before = current
    return WindowContent(rows, (), None, missing)
