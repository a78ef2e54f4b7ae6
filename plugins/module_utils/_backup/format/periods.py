# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Indexes of the older parts of a time series, so that a manifest stays small however long the history is.

An index is a compressed JSON list of adjacent parts, and is itself described by a part. So indexes form a tree, whose
root is in the manifest. An index is written once, and later backups share it until one of its parts changes.
"""

from __future__ import annotations

import gzip
import io
import itertools
import json
import typing as t
from hashlib import sha256

from ..._common.errors import Reason
from ..refusals import ignore_failures
from ..storage.destination import Destination, write_file_once
from .backup_files import Backup
from .parts import UNKNOWN, Part, Period, format_time_key

PARTS_PER_INDEX = 32  # usually; between so many and twice as many of the newest ones stay on each level of the root
Key = tuple[str, ...]
Indexes = dict[tuple[Part, ...], Part]  # by their entries


def read_index(destination: Destination, backup: Backup, index: Part) -> tuple[Part, ...] | None:
    """Return the entries of an index; None if its file is missing, archived or changed."""
    with ignore_failures(Reason.DAMAGED):
        if file := destination.open_file(backup.path_of_data_file(index)):
            with file:
                content = file.read()
            if sha256(content).hexdigest() == index.sha256:
                entries = map(Part.from_dict, json.loads(gzip.decompress(content)))
                return tuple(entry.copy_for_reuse(index.backup) for entry in entries)
    return None


def walk_parts(destination: Destination, backup: Backup, parts: t.Iterable[Part]) -> t.Iterator[Part]:
    """Yield the parts with all that their indexes list, in order. An index that cannot be read is yielded itself."""
    for part in parts:
        entries = read_index(destination, backup, part) if part.period else None
        yield from (part,) if entries is None else walk_parts(destination, backup, entries)


def close_periods(
    destination: Destination, backup: Backup, table_id: int, parts: t.Sequence[Part], opened: Indexes
) -> tuple[Part, ...]:
    """Replace the older parts of a time series by indexes, and return the new root.

    Args:
        opened: The indexes of the previous backup whose entries are among the parts. Unchanged ones are reused.
    """
    root = _join_gaps(parts)
    level = 0
    while any(part.level >= level for part in root):
        ends = {index.last for index in opened.values() if index.level == level + 1}
        closed: list[Part] = []
        for group, is_closed in _group_entries(root, level, ends):
            if is_closed:
                after = closed[-1].last if closed else None
                closed.append(opened.get(group) or _write_index(destination, backup, table_id, after, group))
            else:
                closed += group
        root = closed
        level += 1
    return tuple(root)


def _join_gaps(parts: t.Sequence[Part]) -> list[Part]:
    following = (*parts[1:], None)
    return [part for part, after in zip(parts, following, strict=True) if not (part.gap and after and after.gap)]


def _group_entries(
    root: t.Sequence[Part], level: int, ends: t.Container[Key | None]
) -> t.Iterator[tuple[tuple[Part, ...], bool]]:
    """Divide a root into groups, and yield each with whether it becomes an index of the next level.

    Groups end where indexes have ended before, so that a change of one does not move the bounds of all others.
    """
    last_higher = max((position for position, part in enumerate(root) if part.level > level), default=-1)
    position = 0
    for is_closable, adjacent in itertools.groupby(
        root, lambda part: part.level == level and bool(part.last) and not part.gap
    ):
        group: list[Part] = []
        for part in adjacent:
            group.append(part)
            position += 1
            if is_closable and part.last in ends and len(group) > PARTS_PER_INDEX // 4:
                yield tuple(group), True
                group = []
            elif is_closable and len(group) == 2 * PARTS_PER_INDEX:
                yield tuple(group[:PARTS_PER_INDEX]), True
                del group[:PARTS_PER_INDEX]
        if group:
            yield tuple(group), is_closable and position <= last_higher


def _write_index(
    destination: Destination, backup: Backup, table_id: int, after: Key | None, entries: t.Sequence[Part]
) -> Part:
    """Write an index. As in a manifest, an entry without the name of a backup has its file in this one."""
    content = gzip.compress(json.dumps([entry.as_dict() for entry in entries]).encode(), mtime=0)
    digest = sha256(content).hexdigest()
    file = f"{table_id}/{format_time_key(after)}.{digest[:8]}.json.gz"
    write_file_once(destination, backup.path_of_new_file(file), io.BytesIO(content))
    period = Period(
        level=entries[0].level + 1,
        parts=sum(entry.part_count for entry in entries),
        size=sum(entry.total_size for entry in entries),
        added=sum(entry.added_size for entry in entries),
    )
    return Part(
        file, sum(entry.rows for entry in entries), UNKNOWN, len(content), digest, entries[-1].last, period=period
    )
