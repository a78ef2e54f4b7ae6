# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Makes sure that a rebuild leaves no writes behind in the database outside Kubernetes from which its backup comes."""

from __future__ import annotations

from .._backup.format import backup_files
from .._backup.format.backup_files import Backup
from .._backup.options import RebuildOptions
from .._backup.reconnecting_session import RetryingSession
from .._backup.source import Source
from .._backup.storage.destination import Destination
from .._common.errors import Reason, Refusal, TaskError
from .._common.wording import join_first_few, user_option_name
from . import later_writes
from .task import BackupTask


def warn_of_missing_source(task: BackupTask[RebuildOptions], backup: Backup) -> None:
    """Warn if a backup from outside Kubernetes is not compared with its database, which may be gone by now."""
    if (address := backup.cluster.get("address")) and not task.options.source:
        option = user_option_name("source")
        task.warn_at_once(
            f"without {option}, this run cannot tell whether somebody wrote to {address} after the backup."
        )


def choose_source(task: BackupTask[RebuildOptions], backup: Backup) -> Source | None:
    """Return the source to compare with the backup. Raise Refusal if the backup cannot be of that source."""
    source, option = task.options.source, user_option_name("source")
    if source and not backup.cluster.get("address"):
        problem = f"{option} is set, but backup {backup.folder} is of a cluster in Kubernetes"
        remedy = f"Leave it out, or choose the backups of {source.address} with {user_option_name('cluster')}."
        raise Refusal(problem, Reason.INVALID_OPTION, remedy, resumable=False)
    return source


def refuse_later_writes(source: Source, location: Destination, backup: Backup) -> None:
    if problem := _describe_later_writes(source, location, backup):
        raise Refusal(
            problem, Reason.LATER_WRITES, "Stop all clients that write to it, back it up again, and run again."
        )


def check_no_later_writes(source: Source, location: Destination, backup: Backup) -> str:
    """Compare again when the cluster is complete. Return a line for the user, or raise TaskError."""
    try:
        problem = _describe_later_writes(source, location, backup)
    except TaskError as error:
        error.why = f"the cluster is rebuilt, but the old database cannot be checked for later writes: {error.why}"
        raise
    if problem:
        remedy = (
            "The cluster is rebuilt without these changes. Stop that client, back up the old database again, restore "
            f"these tables under other names with {user_option_name('cluster')}={backup.cluster_folder}, and copy what is missing."
        )
        if newer := _find_backup_with_all_writes(source, location, backup):
            remedy = (
                f"The cluster is rebuilt without these changes. Backup {newer} has them, and no write has followed it. "
                "Once you have copied them from there, the migration is complete."
            )
        raise TaskError(problem, Reason.LATER_WRITES, remedy, resumable=False)
    return f"{source.address} shows no writes since the backup of {backup.formatted_time}"


def _find_backup_with_all_writes(source: Source, location: Destination, used: Backup) -> str:
    backups = backup_files.list_backups(location, used.cluster_folder).backups
    newer = (each for each in backups if each.finished and each.seconds > used.seconds and each.asked == used.asked)
    newest = next((backup_files.read_backup(location, each.folder) for each in newer), None)
    return newest.folder if newest and not _describe_later_writes(source, location, newest) else ""


def _describe_later_writes(source: Source, location: Destination, backup: Backup) -> str:
    if source.read_cluster_id() != backup.cluster["id"]:
        problem = f"the database at {source.address} is not that of backup {backup.folder}"
        raise TaskError(problem, Reason.INVALID_OPTION, "Set login_host to an address of the old machine itself.")
    with RetryingSession(source.open_session) as session:
        changed = later_writes.list_changes(session, location, backup)
    if not changed:
        return ""
    return f"somebody has changed {join_first_few(changed, 50)} at {source.address} since the backup of {backup.formatted_time}"
