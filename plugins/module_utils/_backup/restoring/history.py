# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Loads the rows of time series into tables that devices already write to, from the newest values to the oldest.

In a time series, a row replaces one with the same time and device, and INSERT has no ON CONFLICT. So each batch of rows
is inserted without those that the table has a moment before. As long as the period has only the rows that were just
inserted, a count is enough to know that.

Queries select by time alone, because IN on primary tags misses rows (KWDB 3.2.1).
"""

from __future__ import annotations

import itertools
import math
import threading
import typing as t
from dataclasses import replace
from operator import itemgetter

from ..._common.errors import Reason, TaskError
from ..._common.parallel import TaskQueue
from ..._common.times import format_utc, to_unix_time
from ..._common.wording import pluralize
from ..._sql.objects.change import quote_identifier, quote_literal
from ..format import inserts, part_files, series_rows, table_csv
from ..reconnecting_session import REFUSAL_REASONS, RetryingSession, TextRows, run_in_parallel_sessions
from ..schema import tags
from ..schema.items import Item
from ..storage.destination import Destination
from . import comparison, loading
from .comparison import Row
from .loading import TableLoader
from .restore_plan import RestoredItem, RestorePlan
from .shares import RunWorkers, Work, WorkOrder, list_remaining_parts
from .table_parts import NumberedParts, TablePart, list_table_parts

_MOST_EXPLAINED_FAILURES = 10  # the record of a rebuild has to fit into a ConfigMap


class Position(t.NamedTuple):
    """How much of the history is loaded."""

    parts: int  # all parts before this number were tried
    failed: dict[int, str]  # the parts that are not whole, the first ones with the reason
    rows: int  # in the others
    reaches: str  # the time from which all values are back; "" if there is none yet


def list_newest_parts_first(destination: Destination, plan: RestorePlan) -> NumberedParts:
    """Return the parts of all time series, for the tables' final names. Records of rebuilds rely on this order."""
    parts = [part for part in list_table_parts(plan.backup, _list_time_series(plan)) if part.part.rows]
    return NumberedParts(destination, plan.backup, sorted(parts, key=lambda part: part.end, reverse=True))


def _list_time_series(plan: RestorePlan) -> list[RestoredItem]:
    return [replace(table, temporary_name=table.name) for table in plan.tables if table.item.series]


class History:
    """The rows of a backup's time series, and which of them are in the cluster.

    Args:
        tried: The number of parts that earlier runs have tried.
        failed: Those of them that are to be tried again.
    """

    def __init__(self, loader: TableLoader, plan: RestorePlan, tried: int = 0, failed: t.Iterable[int] = ()) -> None:
        self._loader = loader
        self._parts = list_newest_parts_first(loader.destination, plan)
        self._tables = _list_time_series(plan)
        self._tried = tried
        self._tried_ahead: dict[int, range] = {}  # by their first number; while an earlier part is still being loaded
        self._failed = dict.fromkeys(sorted(failed), "")
        self._missing = dict(self._walk(self._failed))  # the parts that have failed
        self._loaded_rows = self._parts.count_rows(range(tried)) - sum(
            each.part.rows for each in self._missing.values()
        )
        self._lock = threading.Lock()
        self.rows = self._parts.rows

    @property
    def position(self) -> Position:
        with self._lock:
            tried, rows = self._tried, self._loaded_rows
            failed = {number: why for number, why in self._failed.items() if number < tried}
            ends = [each.end for each in self._missing.values()]
        end = max([*ends, self._parts.find_newest_end(range(tried, self._parts.count))])
        return Position(tried, failed, rows, format_utc(end) if math.isfinite(end) else "")

    def let_workers_load(self, run_workers: RunWorkers, report_progress: t.Callable[[], None]) -> None:
        def record_share(share: range) -> None:
            if numbers := range(max(share.start, self._tried), share.stop):
                self._loaded_rows += self._parts.count_rows(numbers)
                self._mark_as_tried(numbers)

        if untried := range(self._tried, self._parts.count):
            order = WorkOrder.for_tables(self._loader.backup, Work.REBUILD, self._tables, untried)
            run_workers(order, record_share, report_progress)

    def _mark_as_tried(self, numbers: range) -> None:
        if numbers.start >= self._tried:
            self._tried_ahead[numbers.start] = numbers
        while self._tried in self._tried_ahead:
            self._tried = self._tried_ahead.pop(self._tried).stop

    def load(self, report_progress: t.Callable[[], None], end: int | None = None) -> None:
        """Try every missing part, or those before number `end`. A damaged or refused one does not stop the others."""
        ranges = list_remaining_parts(range(self._tried, end or self._parts.count), self._tried_ahead.values())
        untried = itertools.chain.from_iterable(map(self._parts.walk, ranges))
        queue = TaskQueue(itertools.chain(list(self._missing.items()), untried))
        loader = self._loader
        run_in_parallel_sessions(loader.open_session, queue, loader.session_count, self._try_part, report_progress)

    def _walk(self, numbers: t.Iterable[int]) -> t.Iterator[tuple[int, TablePart]]:
        """Yield the parts with these sorted numbers. Adjacent ones are walked together, because they share indexes."""
        for _distance, adjacent in itertools.groupby(enumerate(numbers), lambda pair: pair[1] - pair[0]):
            run = [number for _position, number in adjacent]
            yield from self._parts.walk(range(run[0], run[-1] + 1))

    def _try_part(self, session: RetryingSession, numbered_part: tuple[int, TablePart]) -> None:
        number, table_part = numbered_part
        try:
            problem = load_missing_rows(self._loader, session, table_part)
        except TaskError as error:
            if error.reason not in (*REFUSAL_REASONS, Reason.DAMAGED):
                raise
            problem = error.msg  # for example, a user has dropped the table
        with self._lock:
            self._mark_as_tried(range(number, number + 1))
            self._failed.pop(number, None)
            self._missing.pop(number, None)
            if not problem:
                self._loaded_rows += table_part.part.rows
            else:
                self._missing[number] = table_part
                has_room = sum(map(bool, self._failed.values())) < _MOST_EXPLAINED_FAILURES
                self._failed[number] = f"{table_part.table.display_name}: {problem}" if has_room else ""


def load_missing_rows(
    loader: TableLoader,
    session: RetryingSession,
    table_part: TablePart,
    *,
    replaces_until: float | None = None,
    expired_until: float | None = None,
) -> str:
    """Insert the rows of a part, and read them again. Return why some are not back; "" if all are.

    Args:
        replaces_until: Up to this Unix time, a saved row replaces one with other values.
        expired_until: Rows up to this Unix time are left out.
    """
    if table_part.part.period:
        return f"the index {loader.backup.path_of_data_file(table_part.part)} is missing, archived or changed"
    if damage := part_files.describe_damaged_files(loader.destination, loader.backup, table_part.part):
        return damage

    def count_rows() -> int:
        return series_rows.count_rows(session, table.item, table.final_sql_name, table_part.after, table_part.part.last)

    def read_saved_rows() -> tuple[Item, t.Iterator[Row]]:
        item, rows = loader.read_rows_to_insert(table_part)
        return item, rows if expired_until is None else (row for row in rows if not _is_until(row, expired_until))

    item, saved = read_saved_rows()
    table = replace(table_part.table, item=item)
    if count_rows() == table_part.part.rows and loading.has_same_rows_as_backup(session, table_part):
        return ""
    primary_tags = tags.parse_tag_columns(item).primary
    key_of = itemgetter(0, *map(item.columns.index, primary_tags))  # the time is always the first column
    inserted: set[Row] = set()  # with ts.dedup.rule keep, the next batch can have the same keys again
    is_alone = True  # whether nobody else has written into this period
    unread = missing = 0
    while batch := list(itertools.islice(saved, inserts.count_rows_per_insert(item))):
        if is_alone := is_alone and count_rows() == unread:
            loader.insert_rows(session, table, batch)
            inserted = {key_of(batch[-1])}
            unread += len(batch)
            continue
        found = _read_rows_with_keys_of(session, table, batch, key_of)
        existing = set(map(key_of, found)) - inserted
        new_rows = [row for row in batch if key_of(row) not in existing]
        if replaces_until is not None:
            same = set(found)
            changed = (row for row in batch if key_of(row) in existing and tuple(row) not in same)
            new_rows += [row for row in changed if _is_until(row, replaces_until)]
        inserted = set(map(key_of, new_rows))
        if new_rows:
            loader.insert_rows(session, table, new_rows)
            missing += _count_missing(item, new_rows, _read_rows_with_keys_of(session, table, new_rows, key_of))
    if unread and not (is_alone and loading.has_same_rows_as_backup(session, table_part)):
        missing += _count_missing_in_period(session, table_part, lambda: itertools.islice(read_saved_rows()[1], unread))
    if not missing:
        return ""
    return f"{pluralize(missing, 'row')} not as saved ({loader.refused.get(item.id, 'a client may have changed them')})"


def _is_until(row: Row, seconds: float) -> bool:
    return (to_unix_time(row[0]) or 0.0) <= seconds


def _read_rows_with_keys_of(
    session: RetryingSession, table: RestoredItem, rows: t.Sequence[Row], key_of: t.Callable[[Row], object]
) -> list[Row]:
    """Return the table's rows with the times and devices of these rows."""
    item = table.item
    keys = set(map(key_of, rows))
    times = {row[0] or "" for row in rows}
    until = f"{quote_identifier(item.key[0])} <= {quote_literal(max(times))}:::{item.columns[0].type}"
    query = table_csv.build_slice_query(item, "", (min(times),), None, until, table.final_sql_name)

    def select(found: TextRows) -> list[Row]:
        return [row for row in loading.convert_rows_to_backup_format(item, found) if key_of(row) in keys]

    return session.stream_query_result(query, select)


def _count_missing_in_period(
    session: RetryingSession, table_part: TablePart, read_saved_rows: t.Callable[[], t.Iterable[Row]]
) -> int:
    item = table_part.without_secondary_tags
    query = table_csv.build_slice_query(
        item, "", table_part.after, table_part.part.last, "", table_part.table.final_sql_name
    )

    def compare(found: TextRows) -> int:
        saved = (row[: len(item.columns)] for row in read_saved_rows())
        return comparison.compare_rows(item, saved, loading.convert_rows_to_backup_format(item, found)).missing

    return session.stream_query_result(query, compare)


def _count_missing(item: Item, saved: t.Sequence[Row], found: t.Sequence[Row]) -> int:
    """Return how many saved rows the table lacks. Secondary tags do not count, because clients may change them."""
    if set(found).issuperset(map(tuple, saved)):
        return 0
    compared = tags.remove_secondary_tags(item)
    width = len(compared.columns)
    return comparison.compare_rows(compared, (row[:width] for row in saved), (row[:width] for row in found)).missing
