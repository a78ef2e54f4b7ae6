# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Loads the rows of time series that a backup has, and the older stores of a rollback lack. Clients write meanwhile.

Only files from after the stores' moment can have such rows. Where the table has a row of the same time and device
already, that is the old one up to the end of the old rows, and is replaced. A later one is a client's, and stays.
"""

from __future__ import annotations

import time
import typing as t

from ..._common.errors import Reason, TaskError
from ..._common.parallel import TaskQueue
from ..._common.times import parse_duration, to_unix_time
from ..format import backup_files
from ..pace import Progress
from ..reconnecting_session import REFUSAL_REASONS, RetryingSession, run_in_parallel_sessions
from ..schema.items import Item
from . import history
from .creation import RETENTIONS
from .loading import TableLoader, has_same_rows_as_backup
from .newer_tables import Survey, list_time_series
from .restore_plan import RestoredItem, RestorePlan
from .shares import RunWorkers, Work, WorkOrder
from .table_parts import TablePart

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
    tables = tuple(RestoredItem(table, table.database, table.name, table.name) for table in list_time_series(backup))
    plan = RestorePlan(backup, {}, tables, {})
    parts = history.list_newest_parts_first(loader.destination, plan)

    def is_newer_file(each: TablePart) -> bool:
        return survey.is_new(each.table.item) or (each.part.backup or backup.name) > last_old

    rows = values = recent_end = 0
    for number, each in parts.walk_chosen(is_newer_file):
        rows += each.part.rows
        if each.end > survey.since:
            values += each.part.rows * len(each.table.item.columns)
            recent_end = number + 1
    progress, problems = Progress(loader.say, rows, "row", "compared or loaded"), list[str]()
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

    queue = TaskQueue(parts.walk_chosen(is_newer_file))
    run_in_parallel_sessions(loader.open_session, queue, loader.session_count, load_part, progress.report_progress)
    return problems


def _find_last_backup_before(loader: TableLoader, seconds: float) -> str:
    """Return a name up to which all backups had ended before this Unix time."""
    backups = backup_files.list_backups(loader.destination, loader.backup.cluster_folder).backups
    ended = [each.name for each in backups if (to_unix_time(each.finished) or seconds) < seconds - _CLOCK_SECONDS]
    return max([*ended, backup_files.format_backup_time(seconds - _LONGEST_BACKUP)])


def _load_part(loader: TableLoader, session: RetryingSession, table_part: TablePart, survey: Survey) -> str:
    table = table_part.table.item
    expired = _find_end_of_expired_rows(table)
    try:
        if has_same_rows_as_backup(session, table_part) and not table_part.part.period:
            return ""
        return history.load_missing_rows(
            loader,
            session,
            table_part,
            replaces_until=None if survey.is_new(table) else survey.get_end_of_old_rows(table),
            expired_until=expired if expired and table_part.start <= expired else None,
        )
    except TaskError as error:
        if error.reason not in (*REFUSAL_REASONS, Reason.DAMAGED):
            raise
        return error.msg


def _find_end_of_expired_rows(table: Item) -> float | None:
    """Return the Unix time up to which the database hides rows by now; None if it keeps all."""
    retention = RETENTIONS.search(table.create)
    seconds = parse_duration(retention[1]) if retention else None
    return time.time() - seconds if seconds else None
