# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Limits the rows that one backup reads, so that even a first one of terabytes ends, and keeps what it has read.

The newest rows come first. What is left becomes a gap, and each following backup fills the newest end of it.
For several workers, the chosen rows are also divided into shares.
"""

from __future__ import annotations

import math
import typing as t
from dataclasses import replace

from ..._common.times import format_utc
from ..format import series_rows, table_csv
from ..format.backup_files import Backup
from ..format.parts import Part, pair_with_starts
from ..reconnecting_session import RetryingSession
from ..refusals import ignore_failures
from ..schema import tags
from ..schema.items import Item
from . import series
from .faults import REASONS_OF_ONE_TABLE

MOST_NEW_PARTS = 1000  # that a backup reads of new rows, and again of gaps; 100 million rows take about an hour
ChooseShareCount = t.Callable[[int], int]  # gets the number of values to read; 0 leaves them undivided
_SMALLEST_SHARED_PART = 0.01  # for smaller ones, `part_files` leaves no description that another worker could find
_ALL_ROWS = Part.without_files(None)
_Roots = dict[int, tuple[Part, ...]]  # by table id


class _Window(t.NamedTuple):
    """Rows of a time series that no backup has."""

    table: Item
    after: tuple[str, ...] | None
    part: Part  # a gap, or the last part of the previous backup
    rows: int

    @property
    def size(self) -> float:
        """The number of parts that its rows fill."""
        return self.rows / table_csv.count_rows_per_slice(self.table)


def choose_rows_to_read(
    session: RetryingSession, backup: Backup, choose_share_count: ChooseShareCount | None = None
) -> Backup:
    """Return the backup with gaps for the rows that it leaves to later ones, and without those that it fills."""
    tables = [tags.remove_secondary_tags(table) for table in backup.catalogue.tables if table.series]
    windows = [
        _Window(table, after, part, _count_rows(session, table, after, part.last))
        for table in tables
        for after, part in pair_with_starts(backup.before.get(table.id, (_ALL_ROWS,)))
        if part.gap or part.last is None
    ]
    before, to_read = dict(backup.before), []
    for are_gaps in (False, True):
        chosen = [window for window in windows if window.part.gap == are_gaps]
        fraction = MOST_NEW_PARTS / max(sum(window.size for window in chosen), MOST_NEW_PARTS)
        to_read += [_leave_gap(session, before, window, fraction) for window in chosen]
        if fraction < 1:
            break
    values = sum(window.rows * len(window.table.columns) for window in to_read)
    if choose_share_count and (share_count := choose_share_count(values)):
        _divide_into_shares(session, before, to_read, share_count)
    return replace(backup, before=before)


def _leave_gap(session: RetryingSession, roots: _Roots, window: _Window, fraction: float) -> _Window:
    """Return the newest fraction of a window. Its older rows become a gap in the table's root."""
    wanted = max(round(window.rows * fraction), table_csv.count_rows_per_slice(window.table))
    start = _find_start(session, window, wanted) if window.rows > wanted else None
    if not (start or window.part.gap):
        return window
    newest = Part.without_files(window.part.last)
    if not start:
        _replace_part(roots, window, [newest])
        return window._replace(part=newest)
    _replace_part(roots, window, [Part.without_files(start, gap=True), newest])
    return _Window(window.table, start, newest, wanted)


def _divide_into_shares(session: RetryingSession, roots: _Roots, windows: t.Sequence[_Window], count: int) -> None:
    """Cut large windows into pieces, and give each piece to the share that has the least so far."""
    share_size = sum(window.size for window in windows) / count
    sizes = [0.0] * count
    for window in sorted(windows, key=lambda window: window.size, reverse=True):
        if window.size < _SMALLEST_SHARED_PART:
            break
        ends = _find_ends_of_pieces(session, window, math.ceil(round(window.size / share_size, 1)))
        pieces = []
        for end in ends:
            share = sizes.index(min(sizes))
            sizes[share] += window.size / len(ends)
            pieces.append(replace(Part.without_files(end), share=share))
        _replace_part(roots, window, pieces[::-1])


def _find_ends_of_pieces(session: RetryingSession, window: _Window, count: int) -> list[tuple[str, ...] | None]:
    """Return the ends of up to so many pieces with equal numbers of rows, the newest first."""
    ends = [window.part.last]
    while len(ends) < count and (start := _find_start(session, window, window.rows / (count - len(ends) + 1))):
        ends.append(start)
        rows = _count_rows(session, window.table, window.after, start)
        window = window._replace(part=Part.without_files(start), rows=rows)
    return ends


def _replace_part(roots: _Roots, window: _Window, parts: t.Sequence[Part]) -> None:
    root = roots.get(window.table.id, (_ALL_ROWS,))
    position = root.index(window.part)
    roots[window.table.id] = (*root[:position], *parts, *root[position + 1 :])


def _count_rows(
    session: RetryingSession, table: Item, after: tuple[str, ...] | None, last: tuple[str, ...] | None
) -> int:
    with ignore_failures(*REASONS_OF_ONE_TABLE):  # the reading will report it
        return series_rows.count_rows(session, table, table.sql_name, after, last)
    return 0


def _find_start(session: RetryingSession, window: _Window, wanted_rows: float) -> tuple[str, ...] | None:
    """Return a time from which the window has about so many rows; None if only the whole window has enough."""
    table = window.table
    times_only = replace(table, columns=(table.columns[0], *tags.parse_tag_columns(table).primary))
    bounds = None
    with ignore_failures(*REASONS_OF_ONE_TABLE):
        bounds = series.query_aggregates(session, times_only, window.after, window.part.last)
    if bounds is None or not bounds.rows:
        return None
    first = early = math.floor(bounds.first)  # from here on, there are too many rows
    late = math.floor(bounds.last) + 1
    start = math.floor(late - (late - early) * wanted_rows / window.rows)
    while late - early > 1:
        start = min(max(start, early + 1), late - 1)
        rows = _count_rows(session, table, (format_utc(start),), window.part.last)
        if 0.8 * wanted_rows <= rows <= 1.25 * wanted_rows:
            return (format_utc(start),)
        early, late = (start, late) if rows > wanted_rows else (early, start)
        start = (early + late) // 2
    return (format_utc(early),) if early > first else None
