# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""The parts of a restore as one numbered list, of which only the indexes on the way to one part are in memory."""

from __future__ import annotations

import math
import typing as t
from dataclasses import replace

from ..._common.times import parse_time
from ..format import periods
from ..format.backup_files import Backup
from ..format.parts import Part, pair_with_starts
from ..schema import tags
from ..schema.items import Item
from ..storage.destination import Destination
from .restore_plan import RestoredItem


class TablePart(t.NamedTuple):
    """A part of a backup, and the table that it belongs to."""

    table: RestoredItem
    part: Part
    after: tuple[str, ...] | None  # the last key before its first row

    @property
    def without_secondary_tags(self) -> Item:
        """The table with only the columns that the backup saves for each row."""
        return tags.remove_secondary_tags(self.table.item)

    @property
    def start(self) -> float:
        """The beginning of a time window, as a Unix time."""
        return parse_time(self.after[0]).timestamp() if self.after else -math.inf

    @property
    def end(self) -> float:
        """The end of a time window, as a Unix time."""
        return parse_time(self.part.last[0]).timestamp() if self.part.last else math.inf


def list_table_parts(backup: Backup, tables: t.Iterable[RestoredItem]) -> list[TablePart]:
    """Return the manifest's parts and indexes with the rows of these tables, but none with tags or without files."""
    return [
        TablePart(table, part, after)
        for table in tables
        for after, part in pair_with_starts(backup.parts[table.item.id])
        if part.has_files
    ]


class NumberedParts:
    """Parts of a manifest in a given order. An index stands for its entries, the newest first.

    The numbers follow from the manifest alone, so they are the same in every run, whichever indexes can be read.
    """

    def __init__(self, destination: Destination, backup: Backup, root: t.Sequence[TablePart]) -> None:
        self._destination, self._backup, self._root = destination, backup, root
        self.count = sum(each.part.part_count for each in root)
        self.rows = sum(each.part.rows for each in root)

    def walk(self, numbers: range | None = None) -> t.Iterator[tuple[int, TablePart]]:
        """Yield the parts with these numbers. A damaged index is yielded for each of its parts, once with its rows."""
        return self._walk(self._root, 0, range(self.count) if numbers is None else numbers, opens_all=True)

    def walk_chosen(self, is_chosen: t.Callable[[TablePart], bool]) -> t.Iterator[tuple[int, TablePart]]:
        """Yield the chosen parts. An index that is not chosen stays closed."""
        return self._walk(self._root, 0, range(self.count), opens_all=True, is_chosen=is_chosen)

    def count_rows(self, numbers: range) -> int:
        return sum(each.part.rows for _number, each in self._walk(self._root, 0, numbers, opens_all=False))

    def find_newest_end(self, numbers: range) -> float:
        """Return the latest end of these time windows; minus infinity if there is none."""
        return max(
            (each.end for _number, each in self._walk(self._root, 0, numbers, opens_all=False)), default=-math.inf
        )

    def _walk(
        self,
        parts: t.Iterable[TablePart],
        first: int,
        wanted: range,
        *,
        opens_all: bool,
        is_chosen: t.Callable[[TablePart], bool] = lambda _part: True,
    ) -> t.Iterator[tuple[int, TablePart]]:
        for table_part in parts:
            table, part, after = table_part
            numbers = range(max(first, wanted.start), min(first + part.part_count, wanted.stop))
            if not numbers or not is_chosen(table_part):
                pass
            elif part.period is None or (len(numbers) == part.part_count and not opens_all):
                yield first, table_part
            elif entries := periods.read_index(self._destination, self._backup, part):
                below = [TablePart(table, entry, start) for start, entry in pair_with_starts(entries, after)]
                yield from self._walk(reversed(below), first, wanted, opens_all=opens_all, is_chosen=is_chosen)
            else:
                rowless = table_part._replace(part=replace(part, rows=0))
                yield from ((number, table_part if number == first else rowless) for number in numbers)
            first += part.part_count
