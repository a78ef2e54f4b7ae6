# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Descriptions of the files that a backup has for one slice of a table. Pure."""

from __future__ import annotations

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
class Part:
    """The saved rows of one slice: a file with all of them, and files with later changes."""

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
    read: str = ""  # of a time series: name of the backup that has last read the rows
    devices: int | None = None  # of a time series: number of devices whose tags it has instead of rows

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
