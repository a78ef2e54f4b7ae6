# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Divides the rows of a table into slices. Pure.

The slices keep the bounds that they had in the previous backup, so that a new row changes only one slice and not all
that follow.
"""

from __future__ import annotations

import typing as t
from dataclasses import dataclass, replace

from ..schema import tags
from ..schema.items import Item
from . import table_csv
from .parts import Part, format_time_key

TAGS = (0, 0)  # number of the slice with a time series' tags, which comes before all rows
_FEWEST_COMBINED = 10  # combine small adjacent slices only if there are at least so many


class RowEstimate(t.NamedTuple):
    """An estimate of the rows that follow in a time series.

    It saves queries: asking the database before each window would take longer than reading the rows of a large table.
    """

    rows: int
    first: float  # the first and last timestamp, as Unix times
    last: float
    seconds: float  # a period that has about as many rows as a slice


@dataclass(frozen=True)
class Slice:
    """A range of a table's rows, which one session reads at a time."""

    table: Item
    number: tuple[int, int] = (1, 0)  # its position in the table, and within a slice that had to be divided
    after: tuple[str, ...] | None = None  # the last key before its first row
    until: tuple[str, ...] | None = None  # its last key; None: it ends with the table, or is divided later
    older: Part | None = None  # the part of the same slice in the previous backup
    near: str | None = None  # address of the node that probably stores its rows
    ahead: RowEstimate | None = None  # of a time series: an estimate of its rows
    share: int | None = None  # see `Part.share`

    @property
    def file_name_prefix(self) -> str:
        slot, piece = self.number
        if self.number == TAGS:
            return "tags"
        if self.table.series:
            return format_time_key(self.after)
        return f"{slot:06d}-{piece}" if piece else f"{slot:06d}"

    def build_slice_after_key(self, last_saved_key: tuple[str, ...], node_address: str | None) -> Slice:
        """Return a new slice with the rows of this one that follow the key."""
        slot, piece = self.number
        number = (slot, piece + 1) if self.until else (slot + 1, 0)
        return replace(self, number=number, after=last_saved_key, older=None, near=node_address)


def divide_into_slices(table: Item, previous_parts: t.Sequence[Part]) -> list[Slice]:
    """Divide a table into the same slices as in the previous backup; a new table is one slice.

    Long slices are divided further when they are read.
    """
    slices: list[Slice] = []
    after = None
    for group in _combine_small_parts(previous_parts, table_csv.count_rows_per_slice(table)) or [[]]:
        until = group[-1].last if group else None
        part = group[0] if len(group) == 1 and (group[0].has_files or group[0].gap) else None
        slices.append(Slice(table, (len(slices) + 1, 0), after, until, part, share=group[0].share if group else None))
        after = until
    return slices


def build_device_tags_slice(table: Item, previous_parts: t.Sequence[Part]) -> Slice:
    part = next((part for part in previous_parts if part.devices is not None and part.has_files), None)
    return Slice(tags.build_device_table(table), TAGS, older=part)


def _combine_small_parts(parts: t.Sequence[Part], most_rows: int) -> list[list[Part]]:
    """Return lists of parts that become one slice each: many small adjacent parts together, all others alone."""
    groups: list[list[Part]] = []
    for part in (part for part in parts if part.devices is None):
        is_alone = not groups or any(
            each.period or each.gap or each.share is not None for each in (part, groups[-1][0])
        )
        if is_alone or sum(other.rows for other in groups[-1]) + part.rows > most_rows:
            groups.append([])
        groups[-1].append(part)
    combined: list[list[Part]] = []
    for group in groups:
        combined += [group] if len(group) >= _FEWEST_COMBINED else [[part] for part in group]
    return combined
