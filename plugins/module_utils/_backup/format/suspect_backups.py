# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Finds the backups that were made while a time series had a suspect replica, also if they did not know that.

The journal of their cluster knows the periods. Each backup run and the cluster's removal also write the result into the
folders of the backups, where it outlives the cluster.
"""

from __future__ import annotations

import math
import typing as t
from dataclasses import replace

from ..._common.errors import Reason
from ..._common.times import to_unix_time
from ..._engine.series_log import ALL_TABLES
from ..._engine.suspect_periods import SuspectPeriod
from ..refusals import ignore_failures
from ..storage.destination import Destination
from . import backup_files
from .backup_files import Backup, BackupList
from .summary import DOUBTFUL_VALUES, SHORT_REPLICA, Summary

ReadPeriods = t.Callable[[t.Mapping[str, str]], t.Sequence[SuspectPeriod]]  # of the cluster that a backup names


def read_no_periods(_cluster: t.Mapping[str, str]) -> t.Sequence[SuspectPeriod]:
    return ()


def describe_suspect_tables(backup: Backup, periods: t.Iterable[SuspectPeriod]) -> dict[str, str]:
    """Return entries for `left_out` about the time series that may have wrong values."""
    by_table = {period.table_id: period for period in periods if _overlaps(period, backup)}
    return {
        f"{DOUBTFUL_VALUES}{table.display_name}": f"{SHORT_REPLICA}; {period.cause}"
        for table in backup.catalogue.tables
        if table.series and (period := by_table.get(table.id) or by_table.get(ALL_TABLES))
    }


def list_backups_with_doubts(destination: Destination, cluster: str, read_periods: ReadPeriods) -> BackupList:
    """List backups as `list_backups` does, with what their clusters have found out since."""
    backups, unreadable = backup_files.list_backups(destination, cluster)
    clusters = {_identify_cluster(backup): backup.cluster for backup in backups}
    periods = {key: read_periods(maker) for key, maker in clusters.items()}

    def add_doubts(backup: Summary) -> Summary:
        doubts = _find_new_doubts(destination, backup, periods[_identify_cluster(backup)])
        return replace(backup, left_out=backup.left_out | doubts)

    return BackupList(list(map(add_doubts, backups)), unreadable)


def mark_suspect_backups(
    destination: Destination, backups: t.Iterable[Summary], periods: t.Sequence[SuspectPeriod], *, check_mode: bool
) -> list[Summary]:
    """Mark the finished backups that fall into these periods of their cluster. Return those that lacked the mark."""
    marked = []
    for backup in backups:
        if doubts := _find_new_doubts(destination, backup, periods):
            marked.append(backup)
            if not check_mode:
                backup_files.mark_as_suspect(destination, backup, backup.faults | doubts)
    return marked


def _identify_cluster(backup: Summary) -> tuple[str, str | None]:
    return backup.cluster_folder, backup.cluster.get("namespace")


def find_end_time(backup: Backup | Summary) -> float:
    """Return the Unix time after which the backup has read no rows."""
    finished = to_unix_time(backup.finished) or math.inf  # in whole seconds, and by another clock than the others
    return max(finished + 1, backup.seconds)


def _overlaps(period: SuspectPeriod, backup: Backup | Summary) -> bool:
    return backup.seconds <= period.until and period.since <= find_end_time(backup)


def _find_new_doubts(destination: Destination, summary: Summary, periods: t.Sequence[SuspectPeriod]) -> dict[str, str]:
    """Return the entries that `left_out` of a finished backup lacks. Read its large manifest only if there may be any."""
    known = summary.left_out
    periods = [each for each in periods if f"{DOUBTFUL_VALUES}{each.table}" not in known and _overlaps(each, summary)]
    with ignore_failures(Reason.DAMAGED):
        if periods and summary.finished and (backup := backup_files.read_backup(destination, summary.folder)):
            return {name: why for name, why in describe_suspect_tables(backup, periods).items() if name not in known}
    return {}
