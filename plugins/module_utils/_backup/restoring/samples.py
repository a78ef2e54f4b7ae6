# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Orders the parts of time series so that every beginning of the order is a fair sample."""

from __future__ import annotations

import bisect
import itertools
import typing as t

from ..format.backup_files import Backup
from ..storage.destination import Destination
from .restore_plan import RestoredItem
from .table_parts import NumberedParts, TablePart, list_table_parts


def walk_sample(destination: Destination, backup: Backup, tables: t.Iterable[RestoredItem]) -> t.Iterator[TablePart]:
    """Yield every part with rows once: the newest one of each table, then the others, spread over all tables and times."""
    roots = ([each for each in list_table_parts(backup, [table]) if each.part.rows] for table in tables)
    by_table = [NumberedParts(destination, backup, root[::-1]) for root in roots if root]
    starts = [0, *itertools.accumulate(parts.count for parts in by_table)]
    newest = set(starts)
    for number in itertools.chain(starts[:-1], (each for each in spread_numbers(starts[-1]) if each not in newest)):
        table = bisect.bisect_right(starts, number) - 1
        position = number - starts[table]
        yield from (part for _number, part in by_table[table].walk(range(position, position + 1)))


def spread_numbers(count: int) -> t.Iterator[int]:
    """Yield the numbers below `count`, from the last one on, so that each halves one of the largest remaining gaps."""
    bits = count.bit_length()
    mirrored = (int(f"{number:0{bits}b}"[::-1], 2) for number in range(2**bits))
    return (count - 1 - number for number in mirrored if number < count)
