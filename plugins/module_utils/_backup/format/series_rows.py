# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Reads and counts the rows of a time window, in the form in which backups save and compare them."""

from __future__ import annotations

import gzip
import itertools
import typing as t
from contextlib import ExitStack
from hashlib import sha256

from ..._sql import raw_text
from ..reconnecting_session import RetryingSession, TextRows
from ..schema.items import Item
from . import table_csv
from .sorted_lines import sort_lines

Key = tuple[str, ...]


class SeriesRows(t.NamedTuple):
    """The rows that were read: either measurements or the tags of the devices."""

    number: int
    checksum: str  # of their CSV, which is sorted because the engine returns rows in any order


def read_rows_of_time_window(
    session: RetryingSession,
    table: Item,
    table_name: str,
    after: Key | None,
    last: Key | None,
    on_progress: t.Callable[[int, int], None] = lambda _rows, _size: None,
    *,
    file: t.BinaryIO | None = None,
) -> SeriesRows:
    """Read the rows of a time window.

    Args:
        on_progress: Gets the rows and bytes of each batch.
        file: Its content is replaced by the rows as compressed CSV.
    """

    def format_lines(result_rows: TextRows) -> t.Iterator[list[str]]:
        for rows in table_csv.split_into_batches(table, result_rows):
            lines = table_csv.format_csv_lines(table, table_csv.convert_rows_to_text(table, rows))
            on_progress(len(lines), len(lines) * len(lines[-1]))
            yield lines

    def sort_and_write(result_rows: TextRows) -> SeriesRows:
        digest = sha256()
        line_count = 0
        with ExitStack() as stack:
            if file:
                file.seek(0)
                file.truncate()
            packed = stack.enter_context(gzip.GzipFile("", "wb", 1, file, mtime=0)) if file else None
            for lines in itertools.chain([[table_csv.format_csv_header(table)]], sort_lines(format_lines(result_rows))):
                text = raw_text.encode("\n".join((*lines, "")))
                digest.update(text)
                line_count += len(lines)
                if packed:
                    packed.write(text)
        return SeriesRows(line_count - 1, digest.hexdigest())

    query = table_csv.build_slice_query(table, "", after, last, table_name=table_name)
    return session.stream_query_result(query, sort_and_write)


def count_rows(session: RetryingSession, table: Item, table_name: str, after: Key | None, last: Key | None) -> int:
    [row] = session.run_sql(table_csv.build_count_query(table, table_name, after, last))
    return int(row["rows"])
