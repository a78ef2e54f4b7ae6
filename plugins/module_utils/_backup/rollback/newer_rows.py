# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Loads the rows of time series that a backup has, and the older stores of a rollback lack. Clients write meanwhile.

Only files from after the stores' moment can have such rows, and those beyond a retention that has grown since.
Where the table has a row of the same time and device already, that is the old one up to the end of the old rows, and
is replaced. A later one is a client's, and stays.
"""

from __future__ import annotations

import math
import time
import typing as t

from ..._common.errors import Reason, TaskError
from ..._common.parallel import TaskQueue
from ..._common.times import to_unix_time
from ..format import backup_files
from ..pace import Progress
from ..reconnecting_session import REFUSAL_REASONS, RetryingSession, run_in_parallel_sessions
from ..restoring import history
from ..restoring.loading import TableLoader, has_same_rows_as_backup
from ..restoring.restore_plan import RestoredItem, RestorePlan
from ..restoring.shares import RunWorkers, Work, WorkOrder
from ..restoring.table_parts import TablePart
from ..schema.series_changes import parse_retention
from .newer_tables import list_tables_in_place
from .survey import Survey, list_time_series

_CLOCK_SECONDS = 600  # by which the clocks of two machines may differ
_LONGEST_BACKUP = 2 * 86400  # seconds


def load_newer_rows(
    loader: TableLoader, survey: Survey, prepare_workers: t.Callable[[RestorePlan, int], RunWorkers | None]
) -> list[str]:
    """Load the rows, the newest first. Return why some are not back.

    Args:
        prepare_workers: Gets the number of values with later times than the old rows.
    """
    backup, last_old = loader.backup, _find_last_backup_before(loader, survey.since)
    with RetryingSession(loader.open_session) as session:
        in_place = list_tables_in_place(session, backup, survey)
    missing = set(list_time_series(backup)).difference(in_place)
    problems = sorted(f"{table.display_name} could not be created or renamed" for table in missing)
    tables = tuple(RestoredItem(table, table.database, table.name, table.name) for table in in_place)
    plan = RestorePlan(backup, {}, tables, {})
    parts = history.list_newest_parts_first(loader.destination, plan)

    def may_be_missing(each: TablePart) -> bool:
        may_have_expired = each.start < time.time() - survey.retentions.get(str(each.table.item.id), math.inf)
        return may_have_expired or survey.is_new(each.table.item) or (each.part.backup or backup.name) > last_old

    rows = values = recent_end = 0
    for number, each in parts.walk_chosen(may_be_missing):
        rows += each.part.rows
        if each.end > survey.since:
            values += each.part.rows * len(each.table.item.columns)
            recent_end = number + 1
    progress = Progress(loader.say, rows, "row", "compared or loaded")
    whole_shares: list[range] = []
    if run_workers := prepare_workers(plan, values):
        run_workers(
            WorkOrder.for_tables(backup, Work.REBUILD, tables, range(recent_end)), whole_shares.append, lambda: None
        )

    def load_part(session: RetryingSession, numbered_part: tuple[int, TablePart]) -> None:
        number, each = numbered_part
        has_old_rows = not survey.is_new(each.table.item) and each.start <= survey.get_end_of_old_rows(each.table.item)
        is_loaded = not has_old_rows and any(number in share for share in whole_shares)  # workers replace no row
        if not is_loaded and (problem := _load_part(loader, session, each, survey)):
            problems.append(f"{each.table.display_name}: {problem}")
        progress.add_to_done_count(each.part.rows)

    queue = TaskQueue(parts.walk_chosen(may_be_missing))
    run_in_parallel_sessions(loader.open_session, queue, loader.session_count, load_part, progress.report_progress)
    return problems


def _find_last_backup_before(loader: TableLoader, seconds: float) -> str:
    """Return a name up to which all backups had ended before this Unix time."""
    backups = backup_files.list_backups(loader.destination, loader.backup.cluster_folder).backups
    ended = [each.name for each in backups if (to_unix_time(each.finished) or seconds) < seconds - _CLOCK_SECONDS]
    return max([*ended, backup_files.format_backup_time(seconds - _LONGEST_BACKUP)])


def _load_part(loader: TableLoader, session: RetryingSession, table_part: TablePart, survey: Survey) -> str:
    table = table_part.table.item
    expired = time.time() - parse_retention(table.create)  # the database hides older rows
    try:
        if has_same_rows_as_backup(session, table_part) and not table_part.part.period:
            return ""
        return history.load_missing_rows(
            loader,
            session,
            table_part,
            replaces_until=None if survey.is_new(table) else survey.get_end_of_old_rows(table),
            expired_until=expired if table_part.start < expired else None,
        )
    except TaskError as error:
        if error.reason not in (*REFUSAL_REASONS, Reason.DAMAGED):
            raise
        return error.msg
