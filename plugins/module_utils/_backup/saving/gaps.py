# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Limits the rows that one backup reads, so that even a first one of terabytes ends, and keeps what it has read.

The newest rows come first. What is left becomes a gap, and each following backup fills the newest end of it.
"""

from __future__ import annotations

import math
import typing as t
from dataclasses import replace

from ..._common.times import format_utc
from ..format import series_rows, table_csv
from ..format.backup_files import Backup
from ..format.parts import Part, pair_with_starts
from ..reconnecting_session import REFUSAL_REASONS, RetryingSession
from ..refusals import ignore_failures
from ..schema import tags
from ..schema.items import Item
from . import series

MOST_NEW_PARTS = 1000  # that a backup reads of new rows, and again of gaps; 100 million rows take about an hour


class _Window(t.NamedTuple):
    """Rows of a time series that no backup has."""

    table: Item
    after: tuple[str, ...] | None
    part: Part  # a gap, or the last part of the previous backup
    rows: int


def choose_rows_to_read(session: RetryingSession, backup: Backup) -> Backup:
    """Return the backup with gaps for the rows that it leaves to later ones, and without those that it fills."""
    tables = [tags.remove_secondary_tags(table) for table in backup.catalogue.tables if table.series]
    roots = {table.id: backup.before.get(table.id, (Part.without_files(None),)) for table in tables}
    windows = [
        _Window(table, after, part, _count_rows(session, table, after, part.last))
        for table in tables
        for after, part in pair_with_starts(roots[table.id])
        if part.gap or part.last is None
    ]
    before = dict(backup.before)
    for are_gaps in (False, True):
        chosen = [window for window in windows if window.part.gap == are_gaps]
        parts = sum(window.rows / table_csv.count_rows_per_slice(window.table) for window in chosen)
        share = MOST_NEW_PARTS / max(parts, MOST_NEW_PARTS)
        for window in chosen:
            wanted = max(window.rows * share, table_csv.count_rows_per_slice(window.table))
            start = _find_start(session, window, wanted) if window.rows > wanted else None
            if start or window.part.gap:
                gap = [Part.without_files(start, gap=True)] if start else []
                root = list(roots[window.table.id])
                position = root.index(window.part)
                root[position : position + 1] = [*gap, Part.without_files(window.part.last)]
                before[window.table.id] = roots[window.table.id] = tuple(root)
        if share < 1:
            break
    return replace(backup, before=before)


def _count_rows(
    session: RetryingSession, table: Item, after: tuple[str, ...] | None, last: tuple[str, ...] | None
) -> int:
    with ignore_failures(*REFUSAL_REASONS):  # the table was dropped just now, which the reading will report
        return series_rows.count_rows(session, table, table.sql_name, after, last)
    return 0


def _find_start(session: RetryingSession, window: _Window, wanted_rows: float) -> tuple[str, ...] | None:
    """Return a time from which the window has about so many rows; None if only the whole window has enough."""
    table = window.table
    times_only = replace(table, columns=(table.columns[0], *tags.parse_tag_columns(table).primary))
    bounds = series.query_aggregates(session, times_only, window.after, window.part.last)
    if not bounds.rows:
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
