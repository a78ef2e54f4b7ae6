# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Deletes the files of removed backups that no other backup needs, without reading all indexes or listing all files.

1. A removed backup names the candidates: the files that it has written, and those that it has reused.
2. An index that a kept backup shares is not opened, because all that it lists is needed too.
3. A file of a time series belongs to one start time. So a kept backup needs it only if it is on the path from that
   backup's root to this time.
4. Entries are deleted before their index, and the manifest last. So the next run can continue after an interruption.
"""

from __future__ import annotations

import re
import typing as t
from functools import lru_cache

from ..._common.errors import Reason, TaskError
from ..._common.log import log_ignored_error
from ..refusals import ignore_failures
from ..storage.destination import Destination
from . import backup_files, periods
from .backup_files import FILES_FOLDER, REMOVAL_MARKER, Backup, is_file_of_backup
from .part_files import list_paths_of_part
from .parts import Part, format_time_key, pair_with_starts

_DESCRIPTIONS = ("begun.json", "manifest.json")  # in the order of their deletion, or the backup would look unfinished
_FILE_OF_TABLE = re.compile(r"/(\d+)/([^/.]+)\.[^/]*gz$")
_CACHED_INDEXES = 64


class _KeptFiles:
    """The files that must stay.

    Args:
        heads: Kept backups that, together, need all files of removed ones that any kept backup needs.
        is_kept_whole: Whether all files of the backup with this name stay.
    """

    def __init__(
        self, destination: Destination, heads: t.Sequence[Backup], is_kept_whole: t.Callable[[str], bool]
    ) -> None:
        self._is_kept_whole = is_kept_whole
        self._paths_in_roots: set[str] = set()
        self._trees: dict[int, list[tuple[Backup, t.Sequence[Part]]]] = {}
        for backup in heads:
            for table_id, root in (*backup.parts.items(), *backup.before.items()):
                self._paths_in_roots.update(*(list_paths_of_part(backup, part) for part in root))
                if any(part.period for part in root):
                    self._trees.setdefault(table_id, []).append(
                        (backup, [part.copy_for_reuse(backup.name) for part in root])
                    )
        # An index has the same path in every backup of the cluster.
        self._read_index = lru_cache(_CACHED_INDEXES)(lambda index: periods.read_index(destination, heads[0], index))

    def contains(self, path: str, table_id: int, start: str | None) -> bool:
        """Return whether a file must stay. `start` is that of its time window; None if it is not known."""
        if self._is_kept_whole(backup_files.find_writer_of_file(path)) or path in self._paths_in_roots:
            return True
        trees = self._trees.get(table_id, ())
        return any(start is None or self._is_in_tree(path, start, backup, root) for backup, root in trees)

    def _is_in_tree(self, path: str, start: str, backup: Backup, entries: t.Sequence[Part]) -> bool:
        part = next((part for part in entries if part.last and start < format_time_key(part.last)), None)
        if part is None or backup.path_of_data_file(part) == path:
            return part is not None
        if part.period is None:
            return False
        below = self._read_index(part)
        return below is None or self._is_in_tree(path, start, backup, below)  # a damaged index may list it


def delete_unneeded_files(destination: Destination, cluster_folder: str) -> None:
    """Delete all files of a cluster's removed backups that no other backup needs."""
    listed: dict[str, set[str]] = {}
    for path in filter(is_file_of_backup, destination.list_file_sizes(f"{cluster_folder}/", FILES_FOLDER)):
        listed.setdefault("/".join(path.split("/")[:2]), set()).add(path)
    removed = sorted(folder for folder, paths in listed.items() if f"{folder}/{REMOVAL_MARKER}" in paths)
    if not removed:
        return
    backups, damaged = backup_files.list_backups(destination, cluster_folder)
    finished = {backup.name for backup in backups if backup.finished}
    unreadable, heads = set(damaged), []
    complete = {backup.name for backup in backups if backup.finished and not backup.faults}
    # A backup that follows a complete one is no head: each older file that it reuses is needed by that one, too.
    for summary in (each for each in backups if (each.finished or each.window) and each.follows not in complete):
        try:
            backup = backup_files.read_backup(destination, summary.folder)
        except TaskError as error:
            if error.reason not in (Reason.DAMAGED, Reason.FORMAT):
                raise
            log_ignored_error()
            unreadable.add(summary.folder)
            continue
        if backup is None:  # another run has removed it meanwhile: start again
            delete_unneeded_files(destination, cluster_folder)
            return
        heads.append(backup)
    # Nobody knows which files a damaged backup needs. They can only be its own or older ones, so keep all of these.
    newest_unreadable = max(unreadable, default="")
    kept = _KeptFiles(
        destination, heads, lambda name: name in finished or f"{cluster_folder}/{name}" <= newest_unreadable
    )
    # What an unfinished backup will not reuse can be found only from the backup that it follows.
    awaited = {
        each.folder_of_other_backup(each.follows) for each in backups if not each.finished and each.can_be_continued
    }
    removed = [folder for folder in removed if folder > newest_unreadable and folder not in awaited]
    for folder in removed:
        for paths in _find_unneeded_files(destination, folder, sorted(listed[folder]), kept):
            destination.delete_files(list(filter(is_file_of_backup, paths)))
            for path in paths:
                listed.get("/".join(path.split("/")[:2]), set()).discard(path)
    destination.delete_files([f"{folder}/{REMOVAL_MARKER}" for folder in removed if len(listed[folder]) == 1])


def _find_unneeded_files(
    destination: Destination, folder: str, listed: t.Sequence[str], kept: _KeptFiles
) -> t.Iterator[list[str]]:
    """Yield the paths to delete for one removed backup, in their order. `listed` are the files in its folder."""
    cluster_folder, _slash, name = folder.partition("/")
    descriptions = [f"{folder}/{file}" for file in _DESCRIPTIONS if f"{folder}/{file}" in listed]
    written = [path for path in listed if path not in descriptions and not path.endswith(REMOVAL_MARKER)]
    if descriptions:
        if backup := _read_removed_backup(destination, folder):
            for table_id, root in (*backup.parts.items(), *backup.before.items()):
                yield from _find_unneeded_parts(destination, backup, table_id, pair_with_starts(root), kept)
                tags = [(None, part) for part in root if part.devices is not None]
                yield from _find_unneeded_parts(destination, backup, table_id, tags, kept)
        written += destination.list_files(f"{cluster_folder}/{FILES_FOLDER}/{name}/")

    def is_kept(path: str) -> bool:
        match = _FILE_OF_TABLE.search(path)
        table_id, start = (int(match[1]), match[2]) if match else (0, "")
        return kept.contains(path, table_id, None if path.startswith(f"{folder}/data/") else start)

    yield [path for path in written if not is_kept(path)]
    yield descriptions


def _read_removed_backup(destination: Destination, folder: str) -> Backup | None:
    with ignore_failures(Reason.DAMAGED):
        return backup_files.read_backup(destination, folder)
    return None


def _find_unneeded_parts(
    destination: Destination,
    backup: Backup,
    table_id: int,
    parts: t.Iterable[tuple[tuple[str, ...] | None, Part]],
    kept: _KeptFiles,
) -> t.Iterator[list[str]]:
    for after, part in parts:
        start = format_time_key(after)
        paths = [path for path in sorted(list_paths_of_part(backup, part)) if not kept.contains(path, table_id, start)]
        if paths and part.period:
            entries = periods.read_index(destination, backup, part) or ()
            yield from _find_unneeded_parts(destination, backup, table_id, pair_with_starts(entries, after), kept)
        yield paths
