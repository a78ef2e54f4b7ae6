# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Loads the rows of time series into tables that devices already write to, from the newest values to the oldest.

In a time series, a row replaces one with the same time and device, and INSERT has no ON CONFLICT. So each batch of rows
is inserted without those that the table has a moment before.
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
from ..._common.times import format_utc, parse_time
from ..._common.wording import pluralize
from ..._sql.objects.change import quote_identifier, quote_literal
from ..format import backup_files, table_csv
from ..reconnecting_session import REFUSAL_REASONS, RetryingSession, run_in_parallel_sessions
from ..schema import tags
from ..schema.items import Item
from . import comparison, loading
from .comparison import Row
from .loading import TableLoader, TablePart
from .restore_plan import RestoredItem, RestorePlan

_MOST_EXPLAINED_FAILURES = 10  # the record of a rebuild has to fit into a ConfigMap


class Position(t.NamedTuple):
    """How much of the history is loaded."""

    parts: int  # all parts before this number were tried
    failed: dict[int, str]  # the parts that are not whole, the first ones with the reason
    rows: int  # in the others
    reaches: str  # the time from which all values are back; "" if there is none yet


def list_newest_parts_first(plan: RestorePlan) -> list[TablePart]:
    """Return the parts of all time series, for the tables' final names. Records of rebuilds rely on this order."""
    tables = [replace(table, temporary_name=table.name) for table in plan.tables if table.item.series]
    parts = [part for part in loading.list_table_parts(plan.backup, tables) if part.part.rows]
    return sorted(parts, key=_end_of, reverse=True)


def _end_of(table_part: TablePart) -> float:
    last = table_part.part.last
    return parse_time(last[0]).timestamp() if last else math.inf


class History:
    """The rows of a backup's time series, and which of them are in the cluster.

    Args:
        tried: The number of parts that earlier runs have tried.
        failed: Those of them that are to be tried again.
    """

    def __init__(self, loader: TableLoader, plan: RestorePlan, tried: int = 0, failed: t.Iterable[int] = ()) -> None:
        self._loader = loader
        self._parts = list_newest_parts_first(plan)
        self._untried = set(range(tried, len(self._parts)))
        self._failed = dict.fromkeys(sorted(failed), "")
        self._lock = threading.Lock()
        self.rows = sum(part.part.rows for part in self._parts)

    @property
    def position(self) -> Position:
        with self._lock:
            tried = min(self._untried, default=len(self._parts))
            failed = {number: why for number, why in self._failed.items() if number < tried}
            missing = [self._parts[number] for number in sorted({*self._untried, *self._failed})]
        reaches = format_utc(_end_of(missing[0])) if missing and missing[0].part.last else ""
        return Position(tried, failed, self.rows - sum(part.part.rows for part in missing), reaches)

    def load(self, report_progress: t.Callable[[], None]) -> None:
        """Try every missing part. A damaged or refused one does not stop the others."""
        queue = TaskQueue(sorted({*self._failed, *self._untried}))
        loader = self._loader
        run_in_parallel_sessions(loader.open_session, queue, loader.session_count, self._try_part, report_progress)

    def _try_part(self, session: RetryingSession, number: int) -> None:
        table_part = self._parts[number]
        try:
            problem = self._load_part(session, table_part)
        except TaskError as error:
            if error.reason not in (*REFUSAL_REASONS, Reason.DAMAGED):
                raise
            problem = error.msg  # for example, a user has dropped the table
        with self._lock:
            self._untried.discard(number)
            self._failed.pop(number, None)
            if problem:
                has_room = sum(map(bool, self._failed.values())) < _MOST_EXPLAINED_FAILURES
                self._failed[number] = f"{table_part.table.display_name}: {problem}" if has_room else ""

    def _load_part(self, session: RetryingSession, table_part: TablePart) -> str:
        """Insert the rows of a part, and read them again. Return why some are not back; "" if all are."""
        loader = self._loader
        if damage := backup_files.describe_damaged_files(loader.destination, loader.backup, table_part.part):
            return damage
        item, saved = loader.read_rows_to_insert(table_part)
        table = replace(table_part.table, item=item)
        primary_tags = tags.parse_tag_columns(item).primary
        key_of = itemgetter(0, *map(item.columns.index, primary_tags))  # the time is always the first column
        inserted: set[Row] = set()  # with ts.dedup.rule keep, the next batch can have the same keys again
        missing = 0
        while batch := list(itertools.islice(saved, table_csv.count_rows_per_insert(item))):
            existing = set(map(key_of, _read_rows_in_period_of(session, table, batch))) - inserted
            new_rows = [row for row in batch if key_of(row) not in existing]
            inserted = set(map(key_of, new_rows))
            if new_rows:
                loader.insert_rows(session, table, new_rows)
                missing += _count_missing(item, new_rows, _read_rows_in_period_of(session, table, new_rows))
        if not missing:
            return ""
        return f"{pluralize(missing, 'row')} not as saved ({loader.refused.get(item.id, 'a client may have changed them')})"


def _read_rows_in_period_of(session: RetryingSession, table: RestoredItem, rows: t.Sequence[Row]) -> list[Row]:
    """Return the table's rows from the earliest to the latest time of these rows."""
    item = table.item
    times = sorted({row[0] or "" for row in rows})
    until = f"{quote_identifier(item.key[0])} <= {quote_literal(times[-1])}:::{item.columns[0].type}"
    query = table_csv.build_slice_query(item, "", (times[0],), None, until, table.final_sql_name)
    return session.stream_query_result(query, lambda found: list(loading.convert_rows_to_backup_format(item, found)))


def _count_missing(item: Item, saved: t.Sequence[Row], found: t.Sequence[Row]) -> int:
    """Return how many saved rows the table lacks. Secondary tags do not count, because clients may change them."""
    if set(found).issuperset(map(tuple, saved)):
        return 0
    compared = tags.remove_secondary_tags(item)
    width = len(compared.columns)
    return comparison.compare_rows(compared, (row[:width] for row in saved), (row[:width] for row in found)).missing
