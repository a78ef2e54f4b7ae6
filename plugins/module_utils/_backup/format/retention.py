# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Decides which backups of a cluster to keep, and removes the others.

A backup may need files of an older one. So a backup is removed in two steps:

1. The file `removed.json` is written to its folder.
2. All files that no other backup needs are deleted.

A new backup works in the opposite order: first its `begun.json` names the older files that it may reuse, then it looks
for `removed.json`. So one of the two always notices the other, even if both run at the same time or one is
interrupted.
"""

from __future__ import annotations

import io
import time
import typing as t
from contextlib import contextmanager, suppress

from ..._common.errors import Reason, TaskError
from ..schema.items import join_first_few
from ..storage.destination import Destination
from . import backup_files
from .backup_files import Backup
from .summary import AnyBackup, Summary
from .unneeded_files import delete_unneeded_files

_MOST_EXPLAINED_BACKUPS = 3
_SECONDS_TO_CONTINUE = 7 * 86400  # for how long an interrupted backup or restore can be continued


def remove_old_backups(
    destination: Destination,
    new_backup: Backup,
    keep_count: int | None,
    keep_seconds: float | None,
    warn: t.Callable[[str], None] = lambda _line: None,
) -> list[str]:
    """Remove a cluster's backups that exceed `keep_count` or `keep_seconds`, and return their names.

    Only backups of the same databases or tables as `new_backup` are counted and removed; unfinished ones after a week.
    Always keep the newest backup, the newest verified one, and those that are being restored. A failure is only a
    warning, because the new backup is complete.
    """
    removed = []
    try:
        backups, unreadable = backup_files.list_backups(destination, new_backup.cluster_folder)
        if unreadable:
            warn(join_first_few(list(unreadable.values()), _MOST_EXPLAINED_BACKUPS, " "))
        backups = [backup for backup in backups if backup.cluster["id"] == new_backup.cluster["id"]]
        for backup in _find_outdated_backups(backups, new_backup, keep_count, keep_seconds):
            if _is_being_restored(destination, backup):
                warn(f"backup {backup.name} stays until an unfinished restore of it has ended, or for a week.")
            else:
                backup_files.mark_as_removed(destination, backup)
                removed.append(backup.name)
        delete_unneeded_files(destination, new_backup.cluster_folder)
    except TaskError as error:
        if error.reason != Reason.DESTINATION:
            raise
        warn(f"the backup is complete, but files of old backups stay until a later run can delete them: {error.msg}")
    return removed


def _find_outdated_backups(
    backups: list[Summary], new_backup: Backup, keep_count: int | None, keep_seconds: float | None
) -> list[Summary]:
    """Return the backups that are too many or too old, and unfinished ones after a week."""
    # Backups of single tables must not replace complete ones.
    comparable = [
        backup for backup in backups if backup.selected_databases_or_tables == new_backup.selected_databases_or_tables
    ]
    outdated = [
        backup for backup in comparable if not backup.finished and time.time() - backup.seconds > _SECONDS_TO_CONTINUE
    ]
    # One that lacks old values is a step to the next one, and replaces no other.
    outdated += [
        backup for backup in comparable if backup.finished and backup.reaches and backup.seconds < new_backup.seconds
    ]
    finished = [backup for backup in comparable if backup.finished and not backup.reaches]
    verified = [backup for backup in finished if (backup.verified or {}).get("good")]
    # Another run may have finished a newer backup meanwhile.
    protected = {backup.folder for backup in (new_backup, *finished[:1], *verified[:1])}
    for position, backup in enumerate(finished):
        too_many = keep_count is not None and position >= keep_count
        too_old = keep_seconds is not None and time.time() - backup.seconds > keep_seconds
        if (too_many or too_old) and backup.folder not in protected:
            outdated.append(backup)
    return outdated


@contextmanager
def protect_from_removal(destination: Destination, backup: Backup, target_cluster: str) -> t.Iterator[None]:
    """Protect a backup from removal while it is restored into a cluster.

    If the restore is interrupted, the protection lasts for a week, so that the next run can continue.
    Without write access, the backup is not protected.
    """
    marker_file = f"{backup.folder}/restores/{backup_files.format_backup_time(time.time())}-{target_cluster}"
    with suppress(TaskError):  # the user may have read-only access
        destination.write_file(marker_file, io.BytesIO())
    yield
    with suppress(TaskError):
        markers = destination.list_files(f"{backup.folder}/restores/")  # also those of earlier attempts
        destination.delete_files([name for name in markers if name.rpartition("Z-")[2] == target_cluster])


def _is_being_restored(destination: Destination, backup: AnyBackup) -> bool:
    """Return whether a restore of the backup has begun within the last week and is not complete."""
    folder = f"{backup.folder}/restores/"
    return any(
        marker_file > folder + backup_files.format_backup_time(time.time() - _SECONDS_TO_CONTINUE)
        for marker_file in destination.list_files(folder)
    )
