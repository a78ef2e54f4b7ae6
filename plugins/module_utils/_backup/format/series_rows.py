# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Reads and counts the rows of a time window, in the form in which backups save and compare them."""

from __future__ import annotations

import gzip
import itertools
import typing as t
from hashlib import sha256

from ..reconnecting_session import RetryingSession, TextRows
from ..schema.items import Item
from . import table_csv

_ROWS_AT_A_TIME = 1000  # rows that are converted to text at a time
Key = tuple[str, ...]


class SeriesRows(t.NamedTuple):
    """The number of rows that were read, and the rows as CSV: either measurements or the tags of the devices."""

    number: int
    text: bytes  # CSV, sorted because the engine returns rows in any order, and equal rows must result in equal texts

    @property
    def checksum(self) -> str:
        return sha256(self.text).hexdigest()

    @property
    def compressed_csv(self) -> bytes:
        return gzip.compress(self.text, 1, mtime=0)


def read_rows_of_time_window(
    session: RetryingSession,
    table: Item,
    table_name: str,
    after: Key | None,
    last: Key | None,
    on_progress: t.Callable[[int, int], None] = lambda _rows, _size: None,
) -> SeriesRows:
    """Read the rows of a time window as CSV. Call `on_progress` with the rows and bytes of each batch."""

    def read_csv_lines(result_rows: TextRows) -> list[str]:
        lines: list[str] = []
        while rows := list(itertools.islice(result_rows, _ROWS_AT_A_TIME)):
            lines += table_csv.format_csv_lines(table, table_csv.convert_rows_to_text(table, rows))
            on_progress(len(rows), len(rows) * len(lines[-1]))
        return lines

    query = table_csv.build_slice_query(table, "", after, last, table_name=table_name)
    lines = sorted(session.stream_query_result(query, read_csv_lines))
    return SeriesRows(len(lines), "\n".join((table_csv.format_csv_header(table), *lines, "")).encode())


def count_rows(session: RetryingSession, table: Item, table_name: str, after: Key | None, last: Key | None) -> int:
    [row] = session.run_sql(table_csv.build_count_query(table, table_name, after, last))
    return int(row["rows"])
