# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Finds backups whose data files were deleted or archived, from the list of files alone."""

from __future__ import annotations

import typing as t
from collections import Counter

from ..._common.errors import Reason
from ..._common.wording import join_first_few
from ..refusals import catch_and_record_refusal
from ..storage.bucket import ARCHIVE_REMEDY, ARCHIVED
from ..storage.destination import Destination
from . import backup_files, periods
from .backup_files import Backup
from .parts import ChangedRows, Part
from .summary import Summary


def list_lost_files(
    backup: Backup, files: t.Iterable[Part | ChangedRows], sizes: t.Mapping[str, int]
) -> list[Part | ChangedRows]:
    """Return those data files that a listing lacks, or shows as archived or with another size."""
    return [file for file in files if file.file and sizes.get(backup.path_of_data_file(file)) != file.size]


def read_sizes_of_parts(destination: Destination, backup: Backup, parts: t.Iterable[Part]) -> dict[str, int]:
    """Return the present sizes of the parts' files, by path. Indexes are not opened."""
    return destination.read_file_sizes(
        {backup.path_of_data_file(file) for part in parts for file in part.files if file.file}
    )


def explain_lost_files(backup: Backup, lost: t.Sequence[Part | ChangedRows], sizes: t.Mapping[str, int]) -> str:
    """Name the first of some lost files, and say how to prevent the loss."""
    paths = sorted(map(backup.path_of_data_file, lost))
    if sizes.get(paths[0]) == ARCHIVED:
        return f"Archived: {join_first_few(paths, 1)}. {ARCHIVE_REMEDY}"
    return f"Missing or incomplete: {join_first_few(paths, 1)}. Let nothing but the backups delete these files."


def find_backups_with_lost_files(destination: Destination, backups: t.Sequence[Summary]) -> dict[str, str]:
    """Return the finished backups that cannot be restored completely, with an explanation, by folder.

    Few manifests are read. A backup needs only its own files and some of those that the backup before it
    needs. So it is whole if that one is, and if the sizes of its own files add up.
    """
    explanations: dict[str, str] = {}
    whole = {""}  # names; a first backup follows none
    for cluster_folder in sorted({backup.cluster_folder for backup in backups}):
        sizes = destination.list_file_sizes(f"{cluster_folder}/")
        own_bytes = Counter[str]()
        for path, size in sizes.items():
            if path.endswith((".csv.gz", ".json.gz")):
                own_bytes[backup_files.find_writer_of_file(path)] += size
        lost_below: dict[str, list[Part | ChangedRows]] = {}
        finished = (backup for backup in backups if backup.finished and backup.cluster_folder == cluster_folder)
        for summary in sorted(finished, key=lambda backup: backup.seconds):
            is_doubtful = summary.follows not in whole or own_bytes[summary.name] != summary.added
            with catch_and_record_refusal(explanations, summary.folder, (Reason.DAMAGED,)):
                backup = backup_files.read_backup(destination, summary.folder) if is_doubtful else None
                root = [part for parts in backup.parts.values() for part in parts] if backup else []
                if backup and (lost := _search_lost_files(destination, backup, root, sizes, lost_below)):
                    problem = f"backup {backup.folder} cannot be restored completely."
                    explanations[backup.folder] = f"{problem} {explain_lost_files(backup, lost, sizes)}"
                else:
                    whole.add(summary.name)
    return explanations


def _search_lost_files(
    destination: Destination,
    backup: Backup,
    parts: t.Iterable[Part],
    sizes: t.Mapping[str, int],
    lost_below: dict[str, list[Part | ChangedRows]],
) -> list[Part | ChangedRows]:
    """Return the lost files of parts and of their indexes' entries. `lost_below` remembers them by index."""
    lost: list[Part | ChangedRows] = []
    for part in (part.copy_for_reuse(backup.name) for part in parts):
        lost += (own := list_lost_files(backup, part.files, sizes))
        if part.period and not own:
            path = backup.path_of_data_file(part)
            if path not in lost_below:
                entries = periods.read_index(destination, backup, part)
                lost_below[path] = (
                    _search_lost_files(destination, backup, entries, sizes, lost_below) if entries else [part]
                )
            lost += lost_below[path]
    return lost
