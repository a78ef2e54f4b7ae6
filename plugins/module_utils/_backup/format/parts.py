# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Descriptions of the files that a backup has for one slice of a table. Pure."""

from __future__ import annotations

import re
import typing as t
from dataclasses import dataclass, replace

from . import changed_rows

UNKNOWN = -1  # instead of a checksum or a size


@dataclass(frozen=True)
class ChangedRows:
    """A file with the rows of a slice that have changed since an earlier file."""

    file: str  # path in the folder of its backup
    size: int
    sha256: str
    groups: str  # groups whose earlier rows it replaces, encoded by `changed_rows.encode_group_numbers`
    backup: str = ""  # name of the older backup whose folder has the file; empty: this backup


@dataclass(frozen=True)
class Period:
    """The totals of the adjacent parts of a time series that an index lists."""

    level: int  # 1 if it lists parts with rows, 2 if it lists indexes of level 1, and so on
    parts: int  # number of parts with rows, on all levels below
    size: int  # bytes of all files below
    added: int  # bytes of those that were written by the same backup as the index


@dataclass(frozen=True)
class Part:
    """The saved rows of one slice: a file with all of them, and files with later changes. Or an index of such parts."""

    file: str  # path in the folder of its backup
    rows: int  # number of rows in the slice, including all changes
    sum: int  # sum of the CRC-32 of all CSV lines; UNKNOWN if some rows have changed since
    size: int  # of the file
    sha256: str  # of the file
    last: tuple[str, ...] | None = None  # key of its last row; None: the slice ends with the table
    backup: str = ""  # name of the older backup whose folder has the file; empty: this backup
    mark: str = ""  # checksum of all rows; empty: not known
    bits: int | None = None  # how many last bits of a row's number the groups ignore; None: there are no groups
    changes: tuple[ChangedRows, ...] = ()  # files with later changes, the oldest first
    busy: bool = False  # many rows had changed when it was read, so the next backup reads it without a comparison
    seen: tuple[t.Any, ...] = ()  # of a time series: aggregates of the slice; empty: they changed during the reading
    filled: int | None = None  # of a time series: weighted count of its numbers that are not NULL; None: not known
    read: str = ""  # of a time series: name of the backup that has last read the rows
    devices: int | None = None  # of a time series: number of devices whose tags it has instead of rows
    period: Period | None = None  # if its file is an index
    gap: bool = False  # whether it stands for rows of a time series that a later backup has to save
    share: int | None = None  # of rows that a backup is about to read: the number of the worker that begins with them

    @classmethod
    def without_files(cls, last: tuple[str, ...] | None, *, gap: bool = False) -> Part:
        return cls("", 0, UNKNOWN, UNKNOWN, "", last, gap=gap)

    @classmethod
    def from_dict(cls, data: t.Mapping[str, t.Any]) -> Part:
        """Parse the result of `as_dict`. Damaged data causes a KeyError or TypeError."""
        converted = {
            "last": None if data["last"] is None else tuple(data["last"]),
            "changes": tuple(ChangedRows(**change) for change in data.get("changes", ())),
            "seen": tuple(data.get("seen", ())),
            "period": Period(**data["period"]) if data.get("period") else None,
        }
        return cls(**{**data, **converted})

    def as_dict(self) -> dict[str, t.Any]:
        """Return the part for JSON, without the fields that have their defaults."""
        data = vars(self) | {"period": self.period and vars(self.period), "changes": tuple(map(vars, self.changes))}
        return {name: value for name, value in data.items() if name == "last" or value != getattr(Part, name, ...)}

    @property
    def level(self) -> int:
        return self.period.level if self.period else 0

    @property
    def part_count(self) -> int:
        """The number of parts with rows that it stands for."""
        return self.period.parts if self.period else 1

    @property
    def total_size(self) -> int:
        """The bytes of its files, and of all that its index lists."""
        return sum(max(0, file.size) for file in self.files) + (self.period.size if self.period else 0)

    @property
    def added_size(self) -> int:
        """The share of `total_size` that the backup has written itself."""
        below = self.period.added if self.period and not self.backup else 0
        return sum(max(0, file.size) for file in self.files if not file.backup) + below

    @property
    def files(self) -> tuple[Part | ChangedRows, ...]:
        """The part's data files: the first with all rows (described by the part itself), then those with changes."""
        return (self, *self.changes)

    @property
    def replaced_groups(self) -> set[int]:
        """The numbers of all groups whose rows were replaced by a later file."""
        return set[int]().union(*(changed_rows.decode_group_numbers(change.groups) for change in self.changes))

    @property
    def has_files(self) -> bool:
        """Whether the part's files exist. If not, the part only tells where the slice begins and ends."""
        return self.size != UNKNOWN

    def copy_for_reuse(self, backup_name: str) -> Part:
        """Return a copy for a later backup, in which each file names the backup that stores it.

        `backup_name` is the backup that has the part now.
        """
        changes = tuple(replace(change, backup=change.backup or backup_name) for change in self.changes)
        return replace(self, backup=self.backup or backup_name, changes=changes)


def pair_with_starts(
    parts: t.Iterable[Part], after: tuple[str, ...] | None = None
) -> t.Iterator[tuple[tuple[str, ...] | None, Part]]:
    """Yield adjacent parts, each with the key at which the one before it ends. Skip the part with the devices' tags."""
    for part in parts:
        if part.devices is None:
            yield after, part
            after = part.last


def format_time_key(key: tuple[str, ...] | None) -> str:
    """Format the start of a time window as 14 digits, which sort like the times. It begins the names of its files."""
    return re.sub(r"\D", "", key[0] if key else "").zfill(14)
