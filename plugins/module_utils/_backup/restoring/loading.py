# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Inserts the rows of a backup into new tables, and compares them, part by part, so that no statement takes long."""

from __future__ import annotations

import itertools
import threading
import time
import typing as t
from collections import Counter, defaultdict
from dataclasses import dataclass, field, replace
from functools import partial

from ..._common.errors import Reason, TaskError
from ..._common.parallel import TaskQueue
from ..._common.times import format_rounded_duration
from ..._common.wording import pluralize
from ..format import changed_rows, inserts, part_files, saved_rows, series_rows, table_csv
from ..format.backup_files import Backup
from ..pace import Progress, ProgressReporter
from ..reconnecting_session import REFUSAL_REASONS, OpenSession, RetryingSession, TextRows, run_in_parallel_sessions
from ..refusals import catch_and_record_refusal, ignore_failures
from ..schema import tags
from ..schema.items import Item
from ..storage.destination import Destination
from . import check_constraints, comparison, samples
from .comparison import Differences, Row
from .limits import NO_LIMITS, Limits, raise_if_disk_is_full
from .restore_plan import RestoredItem
from .shares import RunWorkers, Work, WorkOrder, list_remaining_parts
from .table_parts import NumberedParts, TablePart, list_table_parts

T = t.TypeVar("T")
Devices = dict[Row, Row]  # all tags of each device, by its primary tags


@dataclass(frozen=True)
class TableComparison:
    """The result of comparing a table with its backup."""

    table: str
    rows: int  # number of rows in the backup, or in the sample
    found: int  # number of rows in the cluster
    same: bool  # whether all values are equal, and the cluster has no additional rows
    whole: bool  # whether the cluster has every row of the backup with the same values
    differences: str  # for messages: `shop.items has 1 row that the backup does not have`


def has_same_rows_as_backup(session: RetryingSession, table_part: TablePart) -> bool:
    """Return whether the cluster has exactly the rows of a part of the backup, by their checksums.

    The result can be False for equal rows if two releases of the database format their values differently.
    """
    table, part, after = table_part
    name = table.temporary_sql_name
    if part.period:
        return series_rows.count_rows(session, table.item, name, after, part.last) == part.rows
    if part.mark and table.item.series:
        rows = series_rows.read_rows_of_time_window(session, table_part.without_secondary_tags, name, after, part.last)
        return rows.checksum == part.mark
    if part.mark:
        query = table_csv.build_group_checksums_query(table.item, name, after, part.last)
        loaded = session.stream_query_result(query, changed_rows.parse_group_checksums)
        return (loaded.rows, loaded.checksum_of_all_rows) == (part.rows, part.mark)
    [row] = session.run_sql(table_csv.build_checksum_query(table.item, name, after, part.last))
    return (row["rows"], int(row["sum"])) == (part.rows, part.sum)


@dataclass(frozen=True)
class TableLoader:
    """A loader that inserts parts of a backup into the cluster, and compares them with it."""

    open_session: OpenSession
    destination: Destination
    backup: Backup
    session_count: int  # number of parallel sessions
    say: t.Callable[[str], None]
    limits: Limits = NO_LIMITS
    refused: dict[int, str] = field(default_factory=dict)  # by table id: why the database first refused a row
    required_tags: dict[int, Devices] = field(default_factory=dict)  # by table id: tags that are NOT NULL

    def insert_device_tags(self, time_series: t.Sequence[RestoredItem]) -> None:
        """Insert the tags of all devices. Do so before the rows, because a device keeps the tags of its first INSERT."""

        def insert_tags_of_table(session: RetryingSession, table: RestoredItem) -> None:
            devices = replace(table, item=tags.build_device_table(table.item))
            self.insert_rows(session, devices, self._read_device_tags(table))
            progress.add_to_done_count()

        progress = Progress(self.say, len(time_series), "table", "with their devices")
        self._process_in_parallel(time_series, insert_tags_of_table, progress)

    def load_and_compare(
        self,
        tables: t.Sequence[RestoredItem],
        partly_loaded_tables: t.Container[int],
        run_workers: RunWorkers | None = None,
    ) -> dict[int, TableComparison]:
        """Insert the rows of new tables, and compare them with the backup. Return the results by table id.

        Args:
            partly_loaded_tables: The ids of tables that may have some rows already, from an interrupted restore.
            run_workers: For time series, whose files need not be checked before.
        """
        parts = NumberedParts(self.destination, self.backup, list_table_parts(self.backup, tables))
        rows = Counter({table.item.id: self.backup.count_rows_of(table.item.id) for table in tables})
        if self.limits.deadline is not None and any(table.item.series for table in tables):
            differences, rows = self._load_sample(tables, self.limits.deadline)
        elif run_workers and parts.count:
            differences = self._load_with_workers(tables, parts, run_workers)
        else:
            differences = self.load_parts(parts, [range(parts.count)], partly_loaded_tables)
        of_devices = self._compare_devices([table for table in tables if table.item.series])
        for table_id, found in of_devices.items():
            differences[table_id] += found
        return {
            table.item.id: self._build_table_comparison(table, rows[table.item.id], differences[table.item.id])
            for table in tables
        }

    def find_differing_devices(self, time_series: t.Sequence[RestoredItem]) -> dict[int, TableComparison]:
        """Compare only the devices of tables to which clients may add others. Return those that differ, by id."""
        differences = self._compare_devices(time_series, may_have_others=True)
        return {
            table.item.id: self._build_table_comparison(table, 0, differences[table.item.id])
            for table in time_series
            if differences[table.item.id].tags
        }

    def _compare_devices(
        self, time_series: t.Sequence[RestoredItem], *, may_have_others: bool = False
    ) -> dict[int, Differences]:
        differences = {}

        def compare_devices_of_table(session: RetryingSession, table: RestoredItem) -> None:
            read_saved = partial(self._read_device_tags, table)
            devices = None
            with catch_and_record_refusal(self.refused, table.item.id):
                item = tags.build_device_table(table.item)
                devices = self._compare_rows_in_key_range(session, table, item, None, None, read_saved)
            devices = devices or Differences(missing=sum(1 for _device in read_saved()))
            others = 0 if may_have_others else devices.added
            differences[table.item.id] = Differences(tags=devices.missing + devices.changed + others, keys=devices.keys)
            progress.add_to_done_count()

        progress = Progress(self.say, len(time_series), "table", "compared with their devices")
        self._process_in_parallel(time_series, compare_devices_of_table, progress)
        return differences

    def _load_sample(
        self, tables: t.Sequence[RestoredItem], deadline: float
    ) -> tuple[dict[int, Differences], Counter[int]]:
        """Load and compare some parts, and more until time or space runs out. Return differences and rows by table id."""
        differences, rows = defaultdict[int, Differences](Differences), Counter[int]()
        sample, reporter = samples.walk_sample(self.destination, self.backup, tables), ProgressReporter(self.say)
        quiet = replace(self, say=lambda _line: None)
        while batch := list(itertools.islice(sample, self.session_count)):
            parts = NumberedParts(self.destination, self.backup, batch)
            try:
                compared = quiet.load_parts(parts, [range(parts.count)], (), are_files_checked=False)
            except TaskError as error:
                if error.reason != Reason.DISK_FULL or not rows:
                    raise
                self.say(f"the sample ends here: {error.why}")
                break
            for table_id, found in compared.items():
                differences[table_id] += found
            for each in batch:
                rows[each.table.item.id] += each.part.rows
            if time.monotonic() >= deadline:
                break
            left = format_rounded_duration(deadline - time.monotonic())
            reporter.report_if_due(f"{pluralize(rows.total(), 'row')} of the sample compared, {left} left", 0, 0)
        return differences, rows

    def _load_with_workers(
        self, tables: t.Sequence[RestoredItem], parts: NumberedParts, run_workers: RunWorkers
    ) -> dict[int, Differences]:
        progress, loaded = Progress(self.say, parts.rows, "row", "loaded by workers"), []

        def record_share(numbers: range) -> None:
            loaded.append(numbers)
            progress.add_to_done_count(parts.count_rows(numbers))

        everything, ids = range(parts.count), {table.item.id for table in tables}
        order = WorkOrder.for_tables(self.backup, Work.RESTORE, tables, everything)
        run_workers(replace(order, reserved_bytes=self.limits.reserved_bytes), record_share, progress.report_progress)
        differences = self.load_parts(parts, list_remaining_parts(everything, loaded), ids, are_files_checked=False)
        with RetryingSession(self.open_session) as session:  # somebody may have emptied a table that no run has watched
            if all(differences[table.item.id].description or self._has_all_rows(session, table) for table in tables):
                return differences
        return self.load_parts(parts, [everything], ids, are_files_checked=False)

    def _has_all_rows(self, session: RetryingSession, table: RestoredItem) -> bool:
        rows = series_rows.count_rows(session, table.item, table.temporary_sql_name, None, None)
        return rows == self.backup.count_rows_of(table.item.id)

    def load_parts(
        self,
        parts: NumberedParts,
        ranges: t.Sequence[range],
        partly_loaded_tables: t.Container[int],
        *,
        are_files_checked: bool = True,
    ) -> dict[int, Differences]:
        """Insert the parts with these numbers, then compare them. Return the differences by table id."""
        progress = Progress(self.say, sum(map(parts.count_rows, ranges)), "row", "loaded")

        def walk_parts() -> t.Iterator[TablePart]:
            return (part for numbers in ranges for _number, part in parts.walk(numbers))

        def insert_rows_of_part(session: RetryingSession, table_part: TablePart) -> None:
            with ignore_failures(*REFUSAL_REASONS):  # the comparison reports it
                if table_part.table.item.id in partly_loaded_tables and has_same_rows_as_backup(session, table_part):
                    progress.add_to_done_count(table_part.part.rows)
                    return
            raise_if_disk_is_full(session, self.limits)
            if not are_files_checked:
                self._raise_if_damaged(table_part)
            item, saved = self.read_rows_to_insert(table_part)
            self.insert_rows(session, replace(table_part.table, item=item), saved, progress.add_to_done_count)

        self._process_in_parallel(walk_parts(), insert_rows_of_part, progress)
        return self._compare_parts(walk_parts(), sum(map(len, ranges)))

    def _raise_if_damaged(self, table_part: TablePart) -> None:
        if damage := part_files.describe_damaged_files(self.destination, self.backup, table_part.part):
            remedy = "Repair this file and run again, or drop what is loaded and restore another backup."
            raise TaskError(f"backup {self.backup.folder} is damaged: {damage}", Reason.DAMAGED, remedy)

    def _process_in_parallel(
        self, tasks: t.Iterable[T], process: t.Callable[[RetryingSession, T], None], progress: Progress
    ) -> None:
        run_in_parallel_sessions(
            self.open_session, TaskQueue(tasks), self.session_count, process, progress.report_progress
        )

    def read_rows_to_insert(self, table_part: TablePart) -> tuple[Item, t.Iterator[Row]]:
        """Return the columns and the rows of a part. Those of a time series come by device, with its NOT NULL tags."""
        item = table_part.without_secondary_tags
        rows = saved_rows.read_rows_of_part(self.destination, self.backup, item, table_part.part, by_device=item.series)
        primary, _secondary, required = tags.parse_tag_columns(table_part.table.item)
        if not item.series:
            return item, rows
        positions = [item.columns.index(column) for column in primary]
        if not required:
            return item, rows
        if item.id not in self.required_tags:
            self.required_tags[item.id] = self._read_required_tags(table_part.table)
        devices = self.required_tags[item.id]
        unknown: list[str | None] = [None] * len(required)
        return replace(item, columns=item.columns + required), (
            [*row, *devices.get(tuple(row[position] for position in positions), unknown)] for row in rows
        )

    def _read_required_tags(self, table: RestoredItem) -> Devices:
        primary, secondary, required = tags.parse_tag_columns(table.item)
        positions = [len(primary) + secondary.index(column) for column in required]
        return {
            tuple(row[: len(primary)]): [row[position] for position in positions]
            for row in self._read_device_tags(table)
        }

    def insert_rows(
        self,
        session: RetryingSession,
        table: RestoredItem,
        rows: t.Iterable[Row],
        count_rows: t.Callable[[int], None] = lambda _count: None,
    ) -> None:
        """Insert rows. If the database refuses some of them, insert the others, and record the reason in refused."""
        for insert in inserts.build_insert_statements(table.item, table.temporary_sql_name, rows):
            self._insert_or_halve(session, table, insert)
            count_rows(len(insert.rows))

    def _insert_or_halve(self, session: RetryingSession, table: RestoredItem, insert: inserts.Insert) -> None:
        error_message = _insert_or_return_error(session, table, insert.sql)
        if error_message and len(insert.rows) == 1:
            self.refused.setdefault(table.item.id, error_message)
        elif error_message:
            for half in insert.halve():
                self._insert_or_halve(session, table, half)

    def _compare_parts(self, parts: t.Iterable[TablePart], count: int) -> dict[int, Differences]:
        progress = Progress(self.say, count, "part", "compared")
        differences = defaultdict[int, Differences](Differences)
        lock = threading.Lock()

        def compare_rows_of_part(session: RetryingSession, table_part: TablePart) -> None:
            table, part, after = table_part
            part_differences = Differences(missing=part.rows)
            with catch_and_record_refusal(self.refused, table.item.id):
                # Equal rows may have different checksums, because these depend on the text format of values, which
                # differs between releases. So compare the rows before reporting a difference.
                if has_same_rows_as_backup(session, table_part):
                    part_differences = Differences()
                else:
                    item, saved = table_part.without_secondary_tags, partial(self._read_saved_rows, table_part)
                    part_differences = self._compare_rows_in_key_range(session, table, item, after, part.last, saved)
            with lock:
                differences[table.item.id] += part_differences
            progress.add_to_done_count()

        self._process_in_parallel(parts, compare_rows_of_part, progress)
        return differences

    def _build_table_comparison(self, table: RestoredItem, rows: int, differences: Differences) -> TableComparison:
        description = differences.description
        if description and (refused := self.refused.get(table.item.id)):
            description += f": the database refuses them ({refused})"
        rows_in_cluster = rows - differences.missing + differences.added
        sentence = f"{table.display_name} {description}" if description else ""
        return TableComparison(
            table.display_name, rows, rows_in_cluster, not description, differences.has_all_saved_rows, sentence
        )

    def _compare_rows_in_key_range(
        self,
        session: RetryingSession,
        table: RestoredItem,
        item: Item,
        after: tuple[str, ...] | None,
        last: tuple[str, ...] | None,
        read_saved_rows: t.Callable[[], t.Iterable[Row]],
    ) -> Differences:
        """Compare the rows of the backup in a range of keys with those in the cluster, in the columns of `item`."""
        item = replace(item, database=table.database, name=table.temporary_name)
        [now] = session.run_sql("SELECT cluster_logical_timestamp()::STRING AS moment")
        return session.stream_query_result(
            table_csv.build_slice_query(item, now["moment"], after, last),
            lambda rows: comparison.compare_rows(item, read_saved_rows(), convert_rows_to_backup_format(item, rows)),
        )

    def _read_saved_rows(self, table_part: TablePart) -> t.Iterator[Row]:
        return saved_rows.read_rows_of_part(
            self.destination, self.backup, table_part.without_secondary_tags, table_part.part
        )

    def _read_device_tags(self, table: RestoredItem) -> t.Iterator[Row]:
        return saved_rows.read_device_tags(self.destination, self.backup, table.item)


def build_comparison_of_refused_table(backup: Backup, table: RestoredItem, explanation: str) -> TableComparison:
    rows = backup.count_rows_of(table.item.id)
    return TableComparison(
        table.display_name, rows, 0, False, False, f"{table.display_name} cannot be created ({explanation})"
    )


def build_comparison_of_damaged_table(backup: Backup, table: RestoredItem, damage: str) -> TableComparison:
    parts = backup.parts[table.item.id]
    rows, lost = sum(part.rows for part in parts), sum(part.rows for part in parts if not part.has_files)
    lack = f"{lost:,} of {pluralize(rows, 'row')}" if lost else "the tags of its devices"
    sentence = f"{table.display_name} lacks {lack} ({damage})"
    return TableComparison(table.display_name, rows, rows - lost, False, False, sentence)


def _insert_or_return_error(session: RetryingSession, table: RestoredItem, statement: str) -> str:
    """Insert rows. Return the reason if the database refuses them, otherwise an empty text.

    This may drop the table's CHECK constraints, which `check_constraints.restore_check_constraints` adds again.
    """
    if table.item.series:
        return _insert_into_series(session, statement)
    # Some rows may exist already: an earlier run was interrupted here, a response was lost, or somebody inserted them.
    tolerant_insert = f"{statement} ON CONFLICT DO NOTHING"
    for text, drops_checks in ((statement, False), (tolerant_insert, False), (tolerant_insert, True)):
        try:
            if drops_checks:  # some rows may be older than a CHECK constraint that they violate
                check_constraints.drop_check_constraints(session, table)
            session.run_sql(text)
            return ""
        except TaskError as error:
            if error.reason not in REFUSAL_REASONS:
                raise
            error_message = error.msg
            if error.reason != Reason.CONSTRAINT:
                break
    return error_message


def _insert_into_series(session: RetryingSession, statement: str) -> str:
    refused: dict[str, str] = {}
    with catch_and_record_refusal(refused, "insert"):
        session.run_sql(statement)
        return ""
    with ignore_failures(*REFUSAL_REASONS):
        # Only this way of inserting takes NaN and infinity. A cluster setting may have turned it off.
        if session.query_as_text("SHOW tsinsert_direct") == [{"tsinsert_direct": "off"}]:
            session.run_sql("SET tsinsert_direct = on")
            session.run_sql(statement)
            return ""
    return refused["insert"]


def convert_rows_to_backup_format(item: Item, values: TextRows) -> t.Iterator[Row]:
    for rows in table_csv.split_into_batches(item, values):
        yield from zip(*table_csv.convert_rows_to_text(item, rows), strict=True)
