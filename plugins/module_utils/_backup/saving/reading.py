# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Reads one slice of a table for a backup.

Nothing is read if the slice has not changed since an older backup, and only the changed rows if they are few.
"""

from __future__ import annotations

import gzip
import threading
import typing as t
import zlib
from collections import Counter
from dataclasses import dataclass, field, replace
from tempfile import SpooledTemporaryFile

from ..._common.parallel import TaskQueue
from ..._sql import raw_text
from ..format import changed_rows, part_files, table_csv
from ..format.backup_files import Backup
from ..format.changed_rows import SliceChecksums
from ..format.parts import UNKNOWN, ChangedRows, Part
from ..format.series_rows import SeriesRows, read_rows_of_time_window
from ..format.slices import Slice
from ..reconnecting_session import OpenSession, RetryingSession, TextRows, run_in_parallel_sessions
from ..schema.items import Item
from ..storage.destination import Destination
from . import series
from .faults import reading_table
from .nearest_node import find_node_storing_rows

Key = tuple[str, ...]

_MAX_BYTES_IN_MEMORY = 8 << 20  # a larger compressed part is written to a temporary file
_MOST_CHANGED_GROUPS = 0.25  # fraction of a slice's groups; if more have changed, the whole slice is read
# Files with changes for one slice; with more, the whole slice is read again. The limit varies by slice up to twice this
# number, so that not all slices are read in the same backup.
_MOST_CHANGE_FILES = 24


class CompressedRows(t.NamedTuple):
    """Rows that were read, as compressed CSV."""

    content: t.BinaryIO
    rows: int
    sum: int  # see `Part.sum`
    checksums: SliceChecksums
    bits: int | None  # see `Part.bits`


@dataclass
class SliceReader:
    """A reader that saves the slices of a backup. All sessions share it."""

    destination: Destination
    backup: Backup
    node_addresses: t.Mapping[str, str]  # SQL addresses by node id
    # Finished parts, by table id and slice number.
    parts: dict[int, dict[tuple[int, int], Part]] = field(default_factory=dict)
    rows: int = 0  # number of rows read so far
    size: int = 0  # their size in bytes
    series_rows: int = 0  # the same for time series only
    series_size: int = 0
    missing: Counter[str] = field(default_factory=Counter)  # by time series: rows counted but not returned
    lock: threading.Lock = field(default_factory=threading.Lock)
    queue: TaskQueue[Slice] = field(default_factory=lambda: TaskQueue([]))

    def save_slices(
        self,
        open_session: OpenSession,
        slices: t.Iterable[Slice],
        session_count: int,
        report_progress: t.Callable[[], None],
    ) -> None:
        self.queue = TaskQueue(slices)
        run_in_parallel_sessions(open_session, self.queue, session_count, self.save_slice, report_progress)

    def save_slice(self, session: RetryingSession, slice: Slice) -> None:
        """Save one slice, or reuse files that have its rows.

        If it is too long, add the rest of it to the queue as another slice.
        """
        with reading_table(slice.table):
            self._save_slice(session, slice)

    def _save_slice(self, session: RetryingSession, slice: Slice) -> None:
        session.switch_to_node(slice.near)
        part = part_files.read_part_of_interrupted_run(self.destination, self.backup, slice)
        if part and part.last != slice.until:
            self._queue_remaining_rows(session, slice, part.last)
        current_checksums = None
        if part is None and slice.older and not slice.table.series:
            part, current_checksums = self._reuse_part_or_save_changes(session, slice, slice.older)
        if part is None and current_checksums and slice.until and not current_checksums.rows:
            return  # all its rows were deleted, and the next slice now begins where this one did
        if part is None and slice.table.series:
            part = self._save_all_series_rows(session, slice)
        self._record_finished_part(slice, part or self._save_all_rows(session, slice, current_checksums))

    def _record_finished_part(self, slice: Slice, part: Part) -> None:
        with self.lock:
            self.parts.setdefault(slice.table.id, {})[slice.number] = part

    def _reuse_part_or_save_changes(
        self, session: RetryingSession, slice: Slice, older: Part
    ) -> tuple[Part | None, SliceChecksums | None]:
        """Reuse the files of the older backup, and save only the rows that have changed since.

        Return the new part (None: read the whole slice), and the slice's current checksums (None: not queried).
        """
        if older.busy or not older.mark or (slice.until is None and self._query_key_of_nth_row(session, slice)):
            # Most rows change anyway, the old checksum is unknown, or there are enough new rows for another slice.
            return None, None
        current_checksums = self._query_group_checksums(session, slice, older.bits)
        if (current_checksums.rows, current_checksums.checksum_of_all_rows) == (older.rows, older.mark):
            return older, current_checksums
        return self._save_changed_groups(session, slice, older, current_checksums), current_checksums

    def _save_changed_groups(
        self, session: RetryingSession, slice: Slice, older: Part, current_checksums: SliceChecksums
    ) -> Part | None:
        """Save only those groups of rows in a slice that have changed since the older backup.

        Return the description of the slice's files, or None if the slice should be read completely.
        """
        max_files = _MOST_CHANGE_FILES + zlib.crc32(repr(slice.after).encode()) % _MOST_CHANGE_FILES
        if older.bits is None or len(older.changes) >= max_files:
            return None
        older_checksums = part_files.read_group_checksums(self.destination, self.backup, older)
        if older_checksums is None:
            return None
        groups = current_checksums.find_changed_groups(older_checksums)
        if _have_too_many_groups_changed(groups, older_checksums):
            return None
        condition = table_csv.build_condition_for_row_groups(slice.table, groups, older.bits)
        lines = self._read_rows(session, slice, slice.until, condition)
        with lines.content:
            saved = part_files.save_data_file(self.destination, self.backup, slice, lines.content)
        change = ChangedRows(*saved, changed_rows.encode_group_numbers(groups))
        part = replace(
            older,
            rows=current_checksums.rows,
            sum=UNKNOWN,
            mark=current_checksums.checksum_of_all_rows,
            changes=(*older.changes, change),
        )
        return part_files.write_part_metadata(self.destination, self.backup, slice, part, current_checksums.groups)

    def _save_all_rows(self, session: RetryingSession, slice: Slice, current_checksums: SliceChecksums | None) -> Part:
        """Save all rows of a slice, unless the older backup has the same ones.

        If it is too long, save only its beginning, and queue the rest.
        """
        last = self._choose_last_key_of_slice(session, slice, current_checksums)
        if last != slice.until:
            self._queue_remaining_rows(session, slice, last)
        lines, older = self._read_rows(session, slice, last), slice.older
        checksum = lines.checksums.checksum_of_all_rows
        with lines.content:
            if older and (last, lines.rows, checksum) == (older.last, older.rows, older.mark):
                return replace(older, busy=False)
            saved = part_files.save_data_file(self.destination, self.backup, slice, lines.content)
        is_busy = older is not None and self._have_too_many_rows_changed(older, lines)
        part = Part(saved.file, lines.rows, lines.sum, saved.size, saved.sha256, last)
        part = replace(part, mark=checksum, bits=lines.bits, busy=is_busy)
        return part_files.write_part_metadata(self.destination, self.backup, slice, part, lines.checksums.groups)

    def _save_all_series_rows(self, session: RetryingSession, slice: Slice) -> Part:
        """Save all rows of a slice of a time series. If it is too long, save only its beginning, and queue the rest."""
        last, aggregates, estimate = series.choose_time_window_end(
            session, slice.table, slice.after, slice.until, self.backup.seconds, slice.ahead
        )
        if last != slice.until:
            self._queue_remaining_rows(session, replace(slice, ahead=estimate), last)
        with _open_temporary_file() as file:
            window = series.read_time_window_with_retries(
                session, slice.table, slice.after, last, aggregates, self._add_series_rows_to_progress, file
            )
            part = self._save_series_rows(slice, window.rows, file)
        part = replace(part, last=last, seen=window.aggregates, filled=window.filled, read=self.backup.name)
        if window.missing:
            with self.lock:
                self.missing[slice.table.display_name] += window.missing
            return part  # the run that finishes the backup has to notice this itself
        return part_files.write_part_metadata(self.destination, self.backup, slice, part, {})

    def reuse_unchanged_series_parts(self, session: RetryingSession, adjacent_slices: list[Slice]) -> None:
        """Reuse the older backup's files for those slices of a time series that have not changed since."""
        with reading_table(adjacent_slices[0].table):
            for slice in series.find_unchanged_slices(session, adjacent_slices):
                if slice.older:
                    self._record_finished_part(slice, slice.older)

    def save_device_tags(self, session: RetryingSession, slice: Slice) -> None:
        """Save the tags of each device of a time series. Call it last, so that no saved row lacks its device's tags."""
        with reading_table(slice.table), _open_temporary_file() as file:
            rows = read_rows_of_time_window(session, slice.table, slice.table.sql_name, None, None, file=file)
            part = self._save_series_rows(slice, rows, file)
        self._record_finished_part(slice, replace(part, rows=0, devices=rows.number))

    def _save_series_rows(self, slice: Slice, rows: SeriesRows, file: t.BinaryIO) -> Part:
        """Write rows of a time series to a file, unless the older backup has the same rows. Return their part."""
        checksum, older = rows.checksum, slice.older
        if older and older.has_files and older.mark == checksum:
            return older
        file.seek(0)
        saved = part_files.save_data_file(self.destination, self.backup, slice, file)
        return Part(saved.file, rows.number, UNKNOWN, saved.size, saved.sha256, mark=checksum)

    def _add_series_rows_to_progress(self, row_count: int, byte_count: int) -> None:
        with self.lock:
            self.rows += row_count
            self.size += byte_count
            self.series_rows += row_count
            self.series_size += byte_count

    def estimate_series_size(self, row_count: int) -> int:
        """Estimate the size in bytes of `row_count` time series rows from those read so far; 0 if none were read."""
        with self.lock:
            return row_count * self.series_size // self.series_rows if self.series_rows else 0

    def _have_too_many_rows_changed(self, older: Part, current_rows: CompressedRows) -> bool:
        """Return whether so many rows have changed that the next backup should read the slice without comparing it."""
        if older.bits is None or current_rows.bits is None:
            return bool(older.mark)
        if older.bits != current_rows.bits:
            return False
        older_checksums = part_files.read_group_checksums(self.destination, self.backup, older)
        return older_checksums is not None and _have_too_many_groups_changed(
            current_rows.checksums.find_changed_groups(older_checksums), older_checksums
        )

    def _queue_remaining_rows(self, session: RetryingSession, slice: Slice, last_saved_key: Key | None) -> None:
        """Queue the rows after a key as another slice, and connect to the node that stores the rows before it."""
        if last_saved_key is None:
            raise AssertionError("only a part that ends within its slice leaves something")
        node_address = None
        if not slice.table.series:
            query = table_csv.build_checksum_query(slice.table, slice.table.sql_name, slice.after, last_saved_key)
            node_address = find_node_storing_rows(session, query, self.node_addresses)
        self.queue.add_first(slice.build_slice_after_key(last_saved_key, node_address))
        session.switch_to_node(node_address)

    def _choose_last_key_of_slice(
        self, session: RetryingSession, slice: Slice, current_checksums: SliceChecksums | None
    ) -> Key | None:
        """Return the key at which to end a slice; None to end it with the table.

        It stays the same as in the previous backup, unless the slice now has more than twice the usual number of rows.
        """
        max_rows = 2 * table_csv.ROWS_PER_SLICE
        if slice.until and (
            current_checksums.rows <= max_rows
            if current_checksums
            else not self._query_key_of_nth_row(session, slice, max_rows)
        ):
            return slice.until
        return self._query_key_of_nth_row(session, slice)

    def _query_key_of_nth_row(self, session: RetryingSession, slice: Slice, row_count: int | None = None) -> Key | None:
        """Return the key of the slice's row number `row_count`; None if it has fewer rows or no usable key.

        The default of `row_count` is `table_csv.ROWS_PER_SLICE`.
        """
        if not slice.table.key:
            return None
        query = table_csv.build_nth_key_query(slice.table, self.backup.moment, slice.after, slice.until, row_count)
        keys = session.stream_query_result(query, list)
        return t.cast(Key, keys[0]) if keys else None

    def _query_group_checksums(self, session: RetryingSession, slice: Slice, shift_bits: int | None) -> SliceChecksums:
        query = table_csv.build_group_checksums_query(
            slice.table, slice.table.sql_name, slice.after, slice.until, shift_bits, self.backup.moment
        )
        return session.stream_query_result(query, changed_rows.parse_group_checksums)

    def _read_rows(
        self, session: RetryingSession, slice: Slice, last: Key | None, condition: str = ""
    ) -> CompressedRows:
        """Read the rows of a slice that come before or at the key `last` and satisfy the SQL `condition`."""
        query = table_csv.build_slice_query(slice.table, self.backup.moment, slice.after, last, condition)
        return session.stream_query_result(query, lambda rows: self._compress_rows_as_csv(slice.table, rows))

    def _compress_rows_as_csv(self, table: Item, result_rows: TextRows) -> CompressedRows:
        """Write the rows of a query to a temporary file as compressed CSV, and compute their checksums."""
        content = _open_temporary_file()  # the caller closes it
        rows = crc_sum = size = 0
        collector = changed_rows.ChecksumCollector()
        try:
            # Omit file name and time, so that equal rows result in equal files.
            with gzip.GzipFile("", "wb", 1, content, mtime=0) as gzip_file:
                gzip_file.write(table_csv.format_csv_header(table).encode() + b"\n")
                for values in table_csv.split_into_batches(table, result_rows):
                    texts = table_csv.convert_rows_to_text(table, values)
                    lines = list(map(raw_text.encode, table_csv.format_csv_lines(table, texts)))
                    chunk = b"\n".join(lines) + b"\n"
                    gzip_file.write(chunk)
                    crc_sum += sum(map(zlib.crc32, lines))
                    rows += len(lines)
                    size += len(chunk)
                    collector.add_rows(
                        changed_rows.convert_keys_to_numbers(table, texts),
                        table_csv.compute_row_checksums(table, texts),
                    )
                    with self.lock:
                        self.rows += len(lines)
                        self.size += len(chunk)
        except BaseException:
            content.close()
            with self.lock:
                self.rows -= rows
                self.size -= size
            raise
        content.seek(0)
        return CompressedRows(content, rows, crc_sum, *collector.compute_group_checksums())


def _open_temporary_file() -> t.BinaryIO:
    return t.cast(t.BinaryIO, SpooledTemporaryFile(_MAX_BYTES_IN_MEMORY))


def _have_too_many_groups_changed(changed_groups: t.Sized, all_groups: t.Sized) -> bool:
    """Return whether so many groups of rows have changed that the whole slice should be read."""
    return len(changed_groups) > _MOST_CHANGED_GROUPS * len(all_groups)
