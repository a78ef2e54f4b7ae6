# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Divides the work on time series into shares for the pods of an Indexed Job. Pure.

A loading worker succeeds only if its share is whole. The run loads all other shares itself, and so learns what is wrong.
"""

from __future__ import annotations

import json
import typing as t
from dataclasses import asdict, dataclass, field, replace

from ..._common.types import StrEnum

if t.TYPE_CHECKING:
    from ..format.backup_files import Backup
    from .restore_plan import RestoredItem

MOST_SHARES = 100
_USUAL_PARTS_PER_SHARE = 10  # or more; a pod needs some seconds to start


class Work(StrEnum):
    """A kind of work, named after the playbook that finishes it."""

    BACKUP = "backup"
    RESTORE = "restore"
    REBUILD = "rebuild"  # clients use the tables already


@dataclass(frozen=True)
class WorkOrder:
    """What the workers of one Job do."""

    backup: str  # its folder
    work: Work
    tables: tuple[tuple[int, str, str, str], ...] = ()  # the id in the backup; database, schema and name in the cluster
    first: int = 0  # number of the first part
    end: int = 0  # number after that of the last part
    shares: int = 1
    reserved_bytes: int = field(default=0, compare=False)  # see `Limits`
    seconds: float = 0  # of a backup: the moment of its first step, as a Unix time
    request: str = ""  # of a backup: its location and options

    @classmethod
    def for_tables(cls, backup: Backup, work: Work, tables: t.Iterable[RestoredItem], parts: range) -> WorkOrder:
        names = tuple((table.item.id, table.database, table.item.schema, table.temporary_name) for table in tables)
        return cls(backup.folder, work, names, parts.start, parts.stop)

    @classmethod
    def from_json(cls, text: str) -> WorkOrder:
        data = json.loads(text)
        return cls(**data | {"work": Work(data["work"]), "tables": tuple(map(tuple, data["tables"]))})

    def to_json(self) -> str:
        return json.dumps(asdict(self))

    @property
    def needed_shares(self) -> int:
        """The number of shares that must succeed. A backup needs only its first one."""
        return 1 if self.work is Work.BACKUP else self.shares

    def divide(self, worker_count: int) -> WorkOrder:
        """Return the order with a number of shares that keeps so many workers equally busy."""
        parts = self.end - self.first
        turns = max(1, min(MOST_SHARES, parts // _USUAL_PARTS_PER_SHARE) // worker_count)
        return replace(self, shares=min(parts, turns * worker_count))

    def includes(self, other: WorkOrder) -> bool:
        """Return whether this order, of an earlier run, has all the work of another."""
        return replace(other, first=self.first, shares=self.shares) == self and self.first <= other.first

    def list_parts(self, share: int) -> range:
        start, stop = (self.first + (self.end - self.first) * number // self.shares for number in (share, share + 1))
        return range(start, stop)


# Has workers do an order. It calls the first function with the parts of each whole share, and the second now and then.
RunWorkers = t.Callable[[WorkOrder, t.Callable[[range], None], t.Callable[[], None]], None]


def list_remaining_parts(parts: range, loaded: t.Iterable[range]) -> list[range]:
    remaining, start = [], parts.start
    for done in sorted(loaded, key=lambda done: done.start):
        remaining.append(range(start, done.start))
        start = max(start, done.stop)
    return list(filter(None, [*remaining, range(start, parts.stop)]))
