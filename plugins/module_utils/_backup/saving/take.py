# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Saves the rows of a planned backup, slice by slice, with several sessions.

After an interrupted run, the next one keeps that moment and reads only the missing slices.
"""

from __future__ import annotations

import re
import time
import typing as t
from dataclasses import replace

from ..._common.errors import Reason, TaskError
from ..._common.log import log_ignored_error, suppress
from ..._common.parallel import TaskQueue
from ..._common.quantities import format_bytes
from ..._common.wording import pluralize, user_option_name
from ..format import backup_files, lost_files, periods, slices
from ..format.backup_files import Backup
from ..format.parts import Part
from ..format.series_rows import count_rows
from ..format.slices import Slice
from ..pace import ProgressReporter
from ..reconnecting_session import (
    REFUSAL_REASONS,
    InternalSessions,
    OpenSession,
    RetryingSession,
    run_in_parallel_sessions,
)
from ..schema import tags
from ..schema.items import Item
from ..storage.destination import Destination
from . import changed_series, faults, series, unchanged_slices
from .nearest_node import read_node_addresses
from .old_periods import OldParts
from .reading import SliceReader

_MOST_UNREADABLE_TABLES = 20  # with more, the cause is not in the tables
_ESTIMATE_SECONDS = 10
_DROPPED = "dropped during the backup"


def save_planned_backup(
    open_session: OpenSession,
    destination: Destination,
    backup: Backup,
    session_count: int,
    say: t.Callable[[str], None],
    warn: t.Callable[[str], None],
    *,
    skips_unreadable: bool = False,
    mark_suspect_tables: t.Callable[[Backup], None] = lambda _backup: None,
) -> Backup:
    """Save all rows that the older backup does not have, and return the finished backup.

    Its `begun.json` must be written already. `warn` receives messages about damaged older backups.
    A backup that can never be finished is abandoned, so that the next run begins a new one. Then raise TaskError, with
    reason schema_change if a new one will probably succeed. With `skips_unreadable`, a table that the database refuses
    to read is left out instead.
    """
    while True:
        try:
            older = OldParts(destination, backup, is_read_only=isinstance(open_session, InternalSessions))
            with RetryingSession(open_session) as session:
                older.open_and_check(session)
            if older.warning:
                warn(older.warning)
            saved = _save_rows(open_session, destination, backup, older, session_count, say)
        except TaskError as error:
            left_out = _choose_tables_to_leave_out(open_session, destination, backup, error, skips_unreadable)
            log_ignored_error()
        else:
            gone = changed_series.find_replaced_series(open_session, backup.catalogue)
            if not gone:
                mark_suspect_tables(saved)
                saved.catalogue.left_out.update(faults.find_short_replicas(open_session, saved))
                _raise_if_files_are_lost(destination, saved)
                return _close_periods_and_finish(destination, saved, older)
            if gone != changed_series.find_dropped_series(open_session, backup.catalogue):
                problem = f"another table has taken the name {gone[0].display_name}"
                raise _abandon_backup_of_changed_table(destination, backup, problem)
            left_out = dict.fromkeys(gone, _DROPPED)
        backup = replace(backup, catalogue=backup.catalogue.leave_out(left_out))


def _choose_tables_to_leave_out(
    open_session: OpenSession, destination: Destination, backup: Backup, error: TaskError, skips_unreadable: bool
) -> dict[Item, str]:
    """Return the tables without which the backup can go on after an error, with the reasons. Else raise TaskError."""
    if error.reason == Reason.TOO_OLD:
        raise _abandon_too_old_backup(destination, backup, error) from error
    may_have_changed = error.reason in REFUSAL_REASONS
    if may_have_changed and (gone := changed_series.find_dropped_series(open_session, backup.catalogue)):
        return dict.fromkeys(gone, _DROPPED)
    may_skip = (skips_unreadable or not may_have_changed) and len(backup.summary.faults) < _MOST_UNREADABLE_TABLES
    if may_skip and isinstance(error, faults.UnreadableTableError):
        return {table: error.cause for table in backup.catalogue.tables if table.id == error.table_id}
    if may_have_changed:
        raise _abandon_backup_of_changed_table(destination, backup, error.msg) from error
    raise error


def _close_periods_and_finish(destination: Destination, backup: Backup, older: OldParts) -> Backup:
    parts = dict(backup.parts)
    reaches = {}
    for table in backup.catalogue.tables:
        if table.series:
            parts[table.id] = periods.close_periods(
                destination, backup, table.id, parts[table.id], older.opened[table.id]
            )
            ends = [older.outdated.get(table.id), *(part.last for part in parts[table.id] if part.gap)]
            if end := max(filter(None, ends), default=None):
                reaches[table.display_name] = end[0]
    for name, start in reaches.items():
        backup.catalogue.left_out[f"rows of {name} before {start}"] = "the next backups save them, the newest first"
    backup = replace(backup, reaches=max(reaches.values(), default=""), checked=older.checked)
    return backup_files.finish_backup(destination, backup, parts)


def _abandon_too_old_backup(destination: Destination, backup: Backup, error: TaskError) -> TaskError:
    backup_files.mark_as_abandoned(destination, backup, error.msg)
    return TaskError(
        f"the cluster no longer has the rows of {backup.formatted_time}, so this backup cannot be completed "
        f"({error.msg}). Run again for a new backup. If this happens again, raise {user_option_name('parallel')}, "
        "or keep old rows longer (gc_ttlseconds of the default zone).",
        Reason.TOO_OLD,
    )


def _abandon_backup_of_changed_table(destination: Destination, backup: Backup, problem: str) -> TaskError:
    backup_files.mark_as_abandoned(destination, backup, problem)
    return TaskError(
        f"the backup of {backup.formatted_time} was abandoned, because a table cannot be read as it was: {problem}",
        Reason.SCHEMA_CHANGE,
        f"Run again. If nobody has altered that table, back up the others with {user_option_name('databases')}.",
    )


def _save_rows(
    open_session: OpenSession,
    destination: Destination,
    backup: Backup,
    old_parts: OldParts,
    session_count: int,
    say: t.Callable[[str], None],
) -> Backup:
    """Return the backup with all its parts. Read the slices that no older backup or earlier attempt has saved."""
    older = old_parts.by_table
    tables = [tags.remove_secondary_tags(item) for item in backup.catalogue.tables]
    written_ranges = unchanged_slices.query_written_key_ranges(
        open_session, session_count, backup, [item for item in tables if item.id in older and not item.series]
    )
    parts: dict[int, dict[tuple[int, int], Part]] = {item.id: {} for item in tables}
    changed: list[Slice] = []
    for slice in (slice for item in tables for slice in slices.divide_into_slices(item, older.get(item.id, ()))):
        if slice.older and (slice.older.period or slice.older.gap or written_ranges.is_unchanged(slice)):
            parts[slice.table.id][slice.number] = slice.older
        else:
            changed.append(slice)
    # With an older backup, nobody knows how much must be read.
    relational_size, series_rows = (0, 0) if older else _estimate_work(open_session, tables)
    with RetryingSession(open_session) as session:
        reader = SliceReader(destination, backup, read_node_addresses(session), parts)
    reporter = ProgressReporter(say)
    gap_ends = [part.last[0] for each in older.values() for part in each if part.gap and part.last]
    limit = f", back to {max(gap_ends)}; older values follow" if gap_ends else ""

    def report_progress() -> None:
        total = relational_size + reader.estimate_series_size(series_rows)
        of_total = f" of about {format_bytes(total)}" if total > reader.size else ""  # the total is only an estimate
        reporter.report_if_due(
            f"{pluralize(reader.rows, 'row')}, {format_bytes(reader.size)}{of_total}{limit}", reader.size, total
        )

    groups = TaskQueue(series.group_adjacent_series_slices(changed, backup.seconds, old_parts.budget.reread))
    run_in_parallel_sessions(open_session, groups, session_count, reader.reuse_unchanged_series_parts, report_progress)
    unsaved = [slice for slice in changed if slice.number not in parts[slice.table.id]]
    # Those of other workers come last, because they have saved most of them by then.
    for turn in ([slice for slice in unsaved if not slice.share], [slice for slice in unsaved if slice.share]):
        reader.save_slices(open_session, turn, session_count, report_progress)
    time_series = [item for item in backup.catalogue.tables if item.series]
    tag_slices = TaskQueue(slices.build_device_tags_slice(item, older.get(item.id, ())) for item in time_series)
    run_in_parallel_sessions(open_session, tag_slices, session_count, reader.save_device_tags, report_progress)
    backup = replace(
        backup,
        parts={table_id: tuple(by_slice[key] for key in sorted(by_slice)) for table_id, by_slice in parts.items()},
    )
    for table_name, missing in reader.missing.items():
        rows = f"{pluralize(missing, 'row')} of {table_name}"
        backup.catalogue.left_out[rows] = "the database counts these rows, but a query does not return them"
    _abandon_backup_if_row_counts_differ(destination, backup, written_ranges.rows)
    return backup


def _abandon_backup_if_row_counts_differ(destination: Destination, backup: Backup, counts: t.Mapping[int, int]) -> None:
    """Abandon the backup and raise TaskError (differs) if the database counted other numbers of rows, by table id."""
    for item in backup.catalogue.items:
        saved_rows = sum(part.rows for part in backup.parts.get(item.id, ()))
        if saved_rows != (counted_rows := counts.get(item.id, saved_rows)):
            problem = f"{item.display_name} has {counted_rows} rows, but the backup would have {saved_rows}"
            backup_files.mark_as_abandoned(destination, backup, problem)
            raise TaskError(
                f"{problem}. The backup was abandoned. Run again with {user_option_name('reread')}=true, which reads "
                "everything from the database, and report this error.",
                Reason.DIFFERS,
            )


def _raise_if_files_are_lost(destination: Destination, backup: Backup) -> None:
    """Raise TaskError (damaged) if a person, a rule of the bucket or release 1.0 has taken a data file meanwhile.

    The next run reads the rows of an older backup's file again. If it is one of this backup, that run begins anew.
    """
    parts = [part for parts in backup.parts.values() for part in parts]
    sizes = lost_files.read_sizes_of_parts(destination, backup, parts)
    if lost := lost_files.list_lost_files(backup, (file for part in parts for file in part.files), sizes):
        explanation = lost_files.explain_lost_files(backup, lost, sizes)
        if not all(file.backup for file in lost):
            backup_files.mark_as_abandoned(destination, backup, explanation)
        raise TaskError(
            f"files in {destination.url} were lost during this backup. {explanation} Then run again.", Reason.DAMAGED
        )


def _estimate_work(open_session: OpenSession, tables: t.Sequence[Item]) -> tuple[int, int]:
    """Return the bytes of relational tables and the rows of time series, or zeros if that takes too long."""
    deadline = time.monotonic() + _ESTIMATE_SECONDS
    with suppress(TaskError), RetryingSession(open_session) as session:
        session.limit_statements(_ESTIMATE_SECONDS)
        rows = 0
        for table in (table for table in tables if table.series):
            if time.monotonic() > deadline:
                return 0, 0
            rows += count_rows(session, table, table.sql_name, None, None)
        return _estimate_size_of_tables(session, {table.id for table in tables if not table.series}), rows
    return 0, 0


def _estimate_size_of_tables(session: RetryingSession, table_ids: set[int]) -> int:
    rows = session.run_sql("SELECT start_pretty, range_size FROM kwdb_internal.ranges") if table_ids else []
    # In some releases only the key of a range, such as /Table/78/1/1000, shows the table that it belongs to.
    keys_and_sizes = ((re.match(r"/Table/(\d+)", row["start_pretty"]), row["range_size"] or 0) for row in rows)
    return sum(size for key, size in keys_and_sizes if key and int(key[1]) in table_ids)
