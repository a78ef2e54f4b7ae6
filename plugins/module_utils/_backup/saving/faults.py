# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Finds and reports what a backup could not read: whole tables, or rows that a damaged replica lacks or falsifies.

Such a backup is finished and can be restored. But its run fails, and it takes the place of no older backup.
"""

from __future__ import annotations

import math
import random
import time
import typing as t
from contextlib import contextmanager

from ..._common.errors import Reason, TaskError
from ..._common.wording import join_first_few
from ..._engine.checked_starts import query_unchecked_starts, read_checked_time
from ..._engine.doubtful_crashes import read_crashes
from ..._engine.replica_counts import SeriesRange, compare_replicas, read_layout
from ..._engine.suspect_periods import SuspectPeriod, list_periods
from ..format.backup_files import Backup
from ..format.summary import DOUBTFUL_ROWS, SHORT_REPLICA, UNREADABLE, Summary
from ..reconnecting_session import REFUSAL_REASONS, OpenSession, RetryingSession
from ..refusals import ignore_failures
from ..schema.items import Item

_COUNTING_SECONDS = 60.0
REASONS_OF_ONE_TABLE = (*REFUSAL_REASONS, Reason.FORBIDDEN, Reason.RESOURCES, Reason.STATEMENT_TIMEOUT)
_REMEDIES = {
    SHORT_REPLICA: "Playbook status prints the repair of a damaged replica. After it, make a new backup.",
    UNREADABLE: "Make the table readable again (docs/en/backup.md, Incomplete backups).",
}


class LogCheck(t.NamedTuple):
    """What the nodes' logs and the journal tell about wrong values, which no count shows."""

    periods: t.Sequence[SuspectPeriod] = ()
    checked_time: float = math.inf  # if a log was not read: the Unix time before which all starts have been checked
    warnings: t.Sequence[str] = ()
    crashes: t.Sequence[float] = ()  # Unix times before which the last write may be lost

    @classmethod
    def from_entries(cls, entries: t.Mapping[str, str]) -> LogCheck:
        """Return what checks have stored in the journal's ConfigMap."""
        now = time.time()
        return cls(list_periods(entries, now), read_checked_time(entries), crashes=read_crashes(entries, now))


class UnreadableTableError(TaskError):
    """The database has failed a query of one table."""

    def __init__(self, table: Item, error: TaskError) -> None:
        super().__init__(
            f"{table.display_name}: {error.why}", error.reason, error.remedy, remedies=error.remedies, **error.facts
        )
        self.table_id = table.id
        self.cause = f"{UNREADABLE}; {error.why}"


@contextmanager
def reading_table(table: Item) -> t.Iterator[None]:
    """Convert a failed query in the block into an UnreadableTableError, unless all tables would fail alike."""
    try:
        yield
    except TaskError as error:
        if error.reason not in REASONS_OF_ONE_TABLE:
            raise
        raise UnreadableTableError(table, error) from error


def find_short_replicas(open_session: OpenSession, backup: Backup) -> dict[str, str]:
    """Compare the replicas of the time series that a backup has just read. Return entries for its `left_out`.

    To a query, an empty replica looks like deleted rows. So the tables that have shrunk most are counted first.
    """
    tables = {table.id: table for table in backup.catalogue.tables if table.series}
    growth = {
        table.id: backup.count_rows_of(table.id) / max(1, sum(part.rows for part in backup.before.get(table.id, ())))
        for table in tables.values()
    }
    if not growth:
        return {}

    def rank(item: SeriesRange) -> float:
        return min(1, growth[item.span.table_id])

    # Older releases, and users without the role admin, cannot count replicas.
    with ignore_failures(*REFUSAL_REASONS, Reason.FORBIDDEN), RetryingSession(open_session) as session:
        layout = read_layout(session.run_sql)
        ranges = [item for item in layout.ranges if item.span.table_id in growth]
        random.shuffle(ranges)  # so that no range is left out by every backup
        comparison = compare_replicas(session.run_sql, sorted(ranges, key=rank), layout.live_nodes, _COUNTING_SECONDS)
        return {
            f"{DOUBTFUL_ROWS}{tables[replica.range.span.table_id].display_name}": f"{SHORT_REPLICA}; "
            f"node {replica.node} has {replica.rows:,} of {replica.expected_rows:,} rows of range {replica.range.id}"
            for replica in comparison.short
        }
    return {}


def find_unchecked_starts(open_session: OpenSession, logs: LogCheck) -> list[float]:
    """Return the Unix times at which nodes may have mixed up devices or lost a write, without anybody knowing yet."""
    if logs.checked_time == math.inf:
        return []
    with ignore_failures(Reason.FORBIDDEN), RetryingSession(open_session) as session:  # it needs the role admin
        return query_unchecked_starts(session.run_sql, logs.checked_time)
    return []


def raise_if_incomplete(backup: Summary) -> None:
    if not (backup.finished and backup.faults):
        return
    faults = join_first_few([f"{name}: {why}" for name, why in backup.faults.items()], 3, "; ")
    remedies = dict.fromkeys(_REMEDIES[why.partition(";")[0]] for why in backup.faults.values())
    content = f"the values since {backup.reaches}, except" if backup.reaches else "everything but"
    raise TaskError(
        f"backup {backup.name} has {content} {faults}",
        Reason.SQL,
        f"{' '.join(remedies)} This backup can be restored, and has replaced no older one.",
        changed=True,
        left_out=backup.left_out,
    )
