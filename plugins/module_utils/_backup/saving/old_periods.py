# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Finds the parts of the previous backup that a new one looks at, and opens the indexes that list them.

1. It is the turn of a few periods, as many as the budget allows. A small database has its turn in every backup.
2. The database counts the rows of all others. This finds late, deleted and expired rows.
3. If a file of these parts is lost, all files are checked, because a rule of the bucket may have taken many.
"""

from __future__ import annotations

import itertools
import typing as t
from dataclasses import replace

from ..format import backup_files, budget, lost_files, periods, series_rows
from ..format.backup_files import Backup
from ..format.parts import UNKNOWN, ChangedRows, Part, format_time_key
from ..reconnecting_session import RetryingSession
from ..schema.items import Item
from ..storage.destination import Destination
from . import gaps
from .faults import reading_table

Key = tuple[str, ...]


class OldParts:
    """The parts that a backup may reuse. One whose file is lost has only its bounds, and its rows are read again."""

    def __init__(self, destination: Destination, backup: Backup, *, is_read_only: bool = False) -> None:
        self._destination, self._backup = destination, backup
        self.by_table = {
            table.id: list(backup.before[table.id]) for table in backup.catalogue.tables if table.id in backup.before
        }
        self.opened: dict[int, periods.Indexes] = {table.id: {} for table in backup.catalogue.tables}
        self.outdated: dict[int, Key] = {}  # by table id: the end of the newest changed period that stays closed
        self._closed_parts = sum(part.part_count for parts in self.by_table.values() for part in parts if part.period)
        self.budget = budget.calculate_budget(
            backup.seconds, backup.follows, self._closed_parts, is_read_only=is_read_only
        )
        self.checked = backup.checked
        self.warning = ""
        self._parts_left = 0  # that may still be opened
        self._lost: list[Part | ChangedRows] = []

    def open_and_check(self, session: RetryingSession) -> None:
        if self._is_previous_backup_removed():
            self.by_table = {table_id: list(map(_invalidate, parts)) for table_id, parts in self.by_table.items()}
            return
        self._open_periods_in_turn()
        self._parts_left = gaps.MOST_NEW_PARTS
        for table in self._backup.catalogue.tables:
            if table.id in self.by_table:
                self.by_table[table.id] = self._open_changed_periods(session, table, None, self.by_table[table.id])
        self._invalidate_lost_parts()

    def _is_previous_backup_removed(self) -> bool:
        """Return whether another run began to remove the previous backup before `begun.json` protected its parts."""
        folder = self._backup.folder_of_other_backup(self._backup.follows)
        marker, manifest = f"{folder}/{backup_files.REMOVAL_MARKER}", f"{folder}/manifest.json"
        return bool(self._backup.follows) and set(self._destination.read_file_sizes({marker, manifest})) != {manifest}

    def _open(self, table_id: int, index: Part) -> list[Part]:
        entries = periods.read_index(self._destination, self._backup, index)
        if entries is None:
            self._lost.append(index)
            return [_invalidate(index)]
        self.opened[table_id][entries] = index
        self._parts_left -= len(entries) if index.level == 1 else 0
        return list(entries)

    def _open_periods_in_turn(self) -> None:
        self._parts_left = self.budget.checked
        done = self.checked if self.checked and self._closed_parts > self._parts_left else (0, "")

        def open_in_turn(table_id: int, parts: t.Iterable[Part]) -> t.Iterator[Part]:
            for part in parts:
                position = (table_id, format_time_key(part.last))
                if part.period and self._parts_left > 0 and position > done:
                    self.checked = position
                    yield from open_in_turn(table_id, self._open(table_id, part))
                else:
                    yield part

        for table_id in sorted(self.by_table):
            self.by_table[table_id] = list(open_in_turn(table_id, self.by_table[table_id]))
        if self._parts_left > 0:
            self.checked = None

    def _open_changed_periods(
        self, session: RetryingSession, table: Item, after: Key | None, parts: list[Part]
    ) -> list[Part]:
        result: list[Part] = []
        for are_closed, group in itertools.groupby(parts, lambda part: part.period is not None):
            adjacent = list(group)
            if are_closed:
                adjacent = self._compare_periods(session, table, result[-1].last if result else after, adjacent)
            result += adjacent
        return result

    def _compare_periods(
        self, session: RetryingSession, table: Item, after: Key | None, indexes: list[Part]
    ) -> list[Part]:
        """Count the rows of adjacent periods together. If they have changed, compare each half, the newer one first."""
        last = t.cast(Key, indexes[-1].last)
        with reading_table(table):
            rows = series_rows.count_rows(session, table, table.sql_name, after, last)
        if not rows:
            return [Part.without_files(last)]
        if rows == sum(index.rows for index in indexes):
            return indexes
        if self._parts_left <= 0:
            self.outdated[table.id] = max(last, self.outdated.get(table.id, last))
            return indexes
        if len(indexes) == 1:
            return self._open_changed_periods(session, table, after, self._open(table.id, indexes[0]))
        older, newer = indexes[: len(indexes) // 2], indexes[len(indexes) // 2 :]
        compared = self._compare_periods(session, table, older[-1].last, newer)
        return self._compare_periods(session, table, after, older) + compared

    def _invalidate_lost_parts(self) -> None:
        all_parts = itertools.chain.from_iterable(self.by_table.values())
        sizes = lost_files.read_sizes_of_parts(self._destination, self._backup, all_parts)
        for parts in self.by_table.values():
            for position, part in enumerate(parts):
                if lost := lost_files.list_lost_files(self._backup, part.files, sizes):
                    self._lost += lost
                    parts[position] = _invalidate(part)
        if self._lost:
            problem = "older backups can no longer be restored completely, so this run reads some rows again."
            sizes = self._destination.read_file_sizes([min(map(self._backup.path_of_data_file, self._lost))])
            self.warning = f"{problem} {lost_files.explain_lost_files(self._backup, self._lost, sizes)}"
            self.by_table = {
                table_id: list(self._invalidate_damaged_periods(parts)) for table_id, parts in self.by_table.items()
            }

    def _invalidate_damaged_periods(self, parts: t.Iterable[Part]) -> t.Iterator[Part]:
        for part in parts:
            entries = periods.read_index(self._destination, self._backup, part) if part.period else ()
            if entries is None or (part.level == 1 and self._has_lost_files(entries)):
                yield _invalidate(part)
            elif part.level > 1 and (checked := tuple(self._invalidate_damaged_periods(entries))) != entries:
                yield from checked
            else:
                yield part

    def _has_lost_files(self, parts: t.Sequence[Part]) -> bool:
        sizes = lost_files.read_sizes_of_parts(self._destination, self._backup, parts)
        return bool(lost_files.list_lost_files(self._backup, parts, sizes))


def _invalidate(part: Part) -> Part:
    """Return a part without its files. A whole period may be too much for this backup, so it becomes a gap."""
    return Part.without_files(part.last, gap=True) if part.period else replace(part, size=UNKNOWN)
