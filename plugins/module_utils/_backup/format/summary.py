# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""The summary of a backup, which lists show and which has a small file of its own. Pure.

There may be hundreds of hourly backups, and the manifest of one with many tables has some MiB. So lists read only the
summaries.
"""

from __future__ import annotations

import time
import typing as t
from dataclasses import dataclass

from ..._common.times import format_utc
from ..schema.catalogue import NO_PAST

# The beginnings of the reasons in `left_out` that make a backup incomplete.
UNREADABLE = "no query can read it"
SHORT_REPLICA = "they may have been read from a damaged replica"
# With the second one, the name of a time series follows one of these in the key.
DOUBTFUL_ROWS = "some rows of "
DOUBTFUL_VALUES = "the right values of some devices of "


class AnyBackup:
    """Properties that a backup and its summary have in common."""

    folder: str
    cluster: dict[str, str]
    seconds: float
    window: int
    asked: dict[str, t.Any]
    reaches: str

    @property
    def name(self) -> str:
        """The backup's name, such as `20261219T080000Z-5a2b`."""
        return self.folder.rpartition("/")[2]

    @property
    def cluster_folder(self) -> str:
        """The folder with all backups of the cluster: its name and id, such as `orders-1c2d3e4f`."""
        return self.folder.partition("/")[0]

    @property
    def selected_databases_or_tables(self) -> list[str]:
        """The names of the databases or tables that the backup is limited to; empty if it has everything."""
        return self.asked.get("tables") or self.asked.get("databases") or []

    def is_of_cluster(self, cluster: t.Mapping[str, str]) -> bool:
        """Return whether this cluster has made the backup. A copy of its volumes in another namespace has the same id."""
        return all(self.cluster.get(key) == cluster.get(key) for key in ("id", "name", "namespace"))

    def folder_of_other_backup(self, backup_name: str) -> str:
        """Return the folder of another backup of the same cluster."""
        return f"{self.cluster_folder}/{backup_name}"

    @property
    def formatted_time(self) -> str:
        """The time as of which the backup reads the rows, as text in UTC."""
        return format_utc(self.seconds)

    @property
    def can_be_continued(self) -> bool:
        """Whether an unfinished backup can still be continued, because the database still has the rows of its time."""
        return time.time() < self.seconds + self.window


@dataclass(frozen=True)
class Summary(AnyBackup):
    """The summary of a backup, finished or not."""

    folder: str  # its path in the destination
    cluster: dict[str, str]  # name, namespace, id and version
    seconds: float  # the moment as of which its rows are read, as a Unix time
    window: int  # seconds after that moment for which the database keeps old rows; 0: it can never be finished
    asked: dict[str, t.Any]  # the options that select its content
    finished: str | None  # time when it was completed
    follows: str  # name of the older backup whose parts it may reuse
    verified: dict[str, t.Any] | None  # time and result of the last complete restore
    databases: list[str]  # names
    tables: int  # number of tables
    rows: int
    size: int  # bytes of all files that it needs
    added: int  # bytes of the files in its own folder
    left_out: dict[str, str]  # what it does not contain, and why
    parts: int = 0  # number of parts of time series; earlier releases did not count them
    reaches: str = ""  # see `Backup`, also for the next one
    reread: bool = False

    @property
    def lacks_time_series(self) -> bool:
        """Whether it is of a moment in the past, for which it had to leave out the time series."""
        return NO_PAST in self.left_out.values()

    @property
    def has_whole_databases(self) -> bool:
        """Whether it has all tables and values of its databases. Only such a backup meets a limit for their age."""
        return not (self.asked.get("tables") or self.reaches or self.lacks_time_series)

    @property
    def faults(self) -> dict[str, str]:
        """The tables or rows that it should have, but could not read, with the causes."""
        return {name: why for name, why in self.left_out.items() if why.startswith((UNREADABLE, SHORT_REPLICA))}

    @property
    def doubted_tables(self) -> dict[str, str]:
        """The time series that may have been read from a damaged replica, with the causes."""
        return {
            name.removeprefix(DOUBTFUL_ROWS).removeprefix(DOUBTFUL_VALUES): why.partition("; ")[2]
            for name, why in self.left_out.items()
            if why.startswith(SHORT_REPLICA)
        }

    @property
    def has_met_short_replica(self) -> bool:
        return bool(self.doubted_tables)

    @property
    def is_partial(self) -> bool:
        return bool(self.selected_databases_or_tables) or self.lacks_time_series


def backup_to_dict(backup: Summary) -> dict[str, t.Any]:
    """Convert the summary of a backup to the dictionary that modules return."""
    return {
        "name": backup.name,
        "cluster": backup.cluster,
        "at": backup.formatted_time,
        "finished": backup.finished,
        "databases": backup.databases,
        "tables": backup.tables,
        "rows": backup.rows,
        "size": backup.size,
        "added": backup.added,
        "left_out": backup.left_out,
        "lacks": list(backup.faults),
        "only": backup.selected_databases_or_tables,
        "reaches": backup.reaches or None,
        "verified": backup.verified,
    }
