# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Makes a backup: reads all rows as of one moment, slice by slice, with several sessions.

After an interrupted run, the next one keeps that moment and reads only the missing slices.
"""

from __future__ import annotations

import itertools
import re
import typing as t
from dataclasses import dataclass, replace

from ..._common.errors import Reason, TaskError
from ..._common.parallel import TaskQueue
from ..._common.quantities import format_bytes
from ..._common.wording import pluralize, user_option_name
from ..._sql.objects.change import quote_literal
from ..._sql.psycopg_session import WireSession
from ..format import backup_files, budget, lost_files, periods, slices
from ..format.backup_files import Backup
from ..format.parts import Part
from ..format.series_rows import count_rows
from ..format.slices import Slice
from ..format.summary import AnyBackup
from ..pace import ProgressReporter
from ..reconnecting_session import REFUSAL_REASONS, OpenSession, RetryingSession, execute_sql, run_in_parallel_sessions
from ..schema import tags
from ..schema.broken_definitions import find_broken_definitions, find_stale_computed_columns, find_unreadable_tables
from ..schema.catalogue import Catalogue, read_catalogue
from ..schema.functions_and_triggers import read_unsaved_pipes_and_publications
from ..schema.items import Item
from ..storage.destination import Destination
from . import changed_series, gaps, series, unchanged_slices
from .nearest_node import read_node_addresses
from .old_periods import OldParts
from .reading import SliceReader

_DAY = 86400
UNREADABLE = "no query can read it"  # begins the reason in `left_out`


@dataclass(frozen=True)
class BackupRequest:
    """What to back up."""

    cluster: dict[str, str]  # name and namespace
    databases: tuple[str, ...] | None = None  # names; None: all
    tables: tuple[str, ...] | None = None  # back up only these, written as `DATABASE.TABLE`
    as_of: str | None = None  # the result of `parse_past_moment`; None: now
    passwords: bool = False  # whether to save password hashes
    reread: bool = False  # whether to read all rows instead of reusing parts of the last backup

    @property
    def stored_options(self) -> dict[str, t.Any]:
        """The options that are stored in the backup. An unfinished backup is continued only with the same ones."""
        return {
            "databases": sorted(self.databases) if self.databases else None,
            "tables": sorted(self.tables) if self.tables else None,
            "as_of": self.as_of,
            "passwords": self.passwords,
        }


def plan_backup(session: RetryingSession, request: BackupRequest, destination: Destination) -> tuple[Backup, bool]:
    """Plan the next backup without writing anything. Return it, and whether an earlier run has begun it."""
    [identity] = session.run_sql("SELECT kwdb_internal.cluster_id()::STRING AS id, version() AS version")
    cluster = {**request.cluster, **identity}
    backups = backup_files.list_backups(destination, f"{cluster['name']}-{cluster['id'][:8]}").backups
    for summary in itertools.takewhile(lambda summary: not summary.finished, backups):
        is_same_request = summary.asked == request.stored_options and (summary.reread or not request.reread)
        if (
            is_same_request
            and summary.can_be_continued
            and (begun := backup_files.read_backup(destination, summary.folder))
        ):
            return begun, True
    older = [summary for summary in backups if summary.finished]
    if request.reread:  # it goes on from the last backup only if that one has begun to read everything again
        older = [summary for summary in older[:1] if summary.reread and summary.reaches]
    return _plan_new_backup(session, destination, request, cluster, older), False


def _plan_new_backup(
    retrying_session: RetryingSession,
    destination: Destination,
    request: BackupRequest,
    cluster: dict[str, str],
    finished_backups: t.Sequence[AnyBackup],
) -> Backup:
    """Plan a new backup: choose its moment, and read the definitions of all tables."""

    def plan_in_one_transaction(session: WireSession) -> tuple[Backup, Catalogue]:
        def run_query(statement: str) -> list[dict[str, t.Any]]:
            return execute_sql(session, statement).rows or []

        def query_current_timestamp() -> str:
            return str(run_query("SELECT cluster_logical_timestamp()::STRING AS moment")[0]["moment"])

        moment = request.as_of or query_current_timestamp()
        unsaved = {} if request.tables else read_unsaved_pipes_and_publications(run_query)
        run_query(f"BEGIN AS OF SYSTEM TIME {quote_literal(moment)}")
        try:
            # Use a fixed moment, because an interval such as `-2h` means another moment in every statement.
            moment = query_current_timestamp()
            seconds = int(moment.partition(".")[0]) / 1e9
            folder = backup_files.choose_new_folder(destination, cluster, seconds, request.stored_options)
            backup = Backup(
                folder, cluster, moment, seconds, _DAY, request.stored_options, Catalogue(), reread=request.reread
            )
            previous = _find_backup_to_reuse(destination, backup, finished_backups)
            previous_catalogue = (
                previous.catalogue if previous and previous.cluster["version"] == cluster["version"] else Catalogue()
            )
            catalogue = read_catalogue(
                run_query,
                request.databases,
                request.tables,
                request.passwords,
                request.as_of is not None,
                previous_catalogue,
            )
        finally:
            session.rollback()
        catalogue.left_out.update(unsaved)
        backup = replace(backup, window=read_gc_ttl_seconds(run_query), catalogue=catalogue)
        return _add_reusable_parts(backup, previous), previous_catalogue

    backup, previous_catalogue = retrying_session.run_with_retries(plan_in_one_transaction)
    if request.as_of:  # the engine tells only what works now
        return backup
    unreadable = find_unreadable_tables(retrying_session, backup.catalogue)
    catalogue = backup.catalogue.leave_out({table: f"{UNREADABLE}; {why}" for table, why in unreadable.items()})
    catalogue.left_out.update(find_broken_definitions(retrying_session, catalogue))
    # A mark of another format is of an earlier release, which has not searched.
    searched = previous_catalogue if previous_catalogue.mark[:2] == catalogue.mark[:2] else Catalogue()
    catalogue.left_out.update(find_stale_computed_columns(retrying_session, catalogue, searched))
    return gaps.choose_rows_to_read(retrying_session, replace(backup, catalogue=catalogue))


def _find_backup_to_reuse(
    destination: Destination, backup: Backup, finished_backups: t.Sequence[AnyBackup]
) -> Backup | None:
    """Return the newest suitable backup whose files a new one may reuse; None if there is none.

    It is never of a later moment than the new one. `finished_backups` must begin with the newest.
    """
    # `retention` relies on this: it knows that a damaged backup can only need files of older ones.
    finished_backups = [other for other in finished_backups if other.seconds <= backup.seconds]
    same = (
        other for other in finished_backups if other.selected_databases_or_tables == backup.selected_databases_or_tables
    )
    nearest = next(same, None) or backup_files.find_newest_backup_of_whole_databases(finished_backups)
    return backup_files.read_backup(destination, nearest.folder) if nearest else None


def _add_reusable_parts(backup: Backup, previous_backup: Backup | None) -> Backup:
    """Return the backup with a list of the previous backup's files that it may reuse."""
    if previous_backup is None:
        return backup
    previous_tables = {item.id: item for item in previous_backup.catalogue.items}
    reusable = {}
    for item in backup.catalogue.items:
        parts = previous_backup.parts.get(item.id, ())
        # An earlier release saved all tags of a time series with each row.
        has_old_format = item.series and all(part.devices is None for part in parts)
        if parts and not has_old_format and _do_saved_rows_fit(previous_tables[item.id], item):
            reusable[item.id] = tuple(part.copy_for_reuse(previous_backup.name) for part in parts)
    return replace(backup, follows=previous_backup.name, before=reusable, checked=previous_backup.checked)


def _do_saved_rows_fit(saved: Item, table: Item) -> bool:
    """Return whether the files of a table still have its columns. Those that a time series has got since are NULL."""
    old, new = (tags.remove_secondary_tags(item).columns for item in (saved, table))
    kept = new[: len(old)] if table.series else new
    is_replaced = any(one.id and one.id != other.id for one, other in zip(old, kept, strict=False))
    return (old, saved.key) == (kept, table.key) and not is_replaced


def read_gc_ttl_seconds(run_query: t.Callable[[str], list[dict[str, t.Any]]]) -> int:
    """Return for how many seconds the database keeps all old rows.

    This is the shortest garbage collection time of all zone configurations except the engine's own ones.
    """
    import yaml

    rows = run_query("SELECT target, full_config_yaml FROM kwdb_internal.zones")
    user_zones = (
        row for row in rows if not re.match(r"RANGE (?!default)|(DATABASE|TABLE) \"?system\b", row["target"] or "")
    )
    zones = (yaml.safe_load(row["full_config_yaml"] or "") or {} for row in user_zones)
    ttl_values = [seconds for zone in zones if (seconds := (zone.get("gc") or {}).get("ttlseconds"))]
    return min(ttl_values, default=_DAY)


def save_planned_backup(
    open_session: OpenSession,
    destination: Destination,
    backup: Backup,
    session_count: int,
    say: t.Callable[[str], None],
    warn: t.Callable[[str], None],
) -> Backup:
    """Save all rows that the older backup does not have, and return the finished backup.

    Its `begun.json` must be written already. `warn` receives messages about damaged older backups.
    A backup that can never be finished is abandoned, so that the next run begins a new one. Then raise TaskError, with
    reason schema_change if a new one will probably succeed.
    """
    while True:
        try:
            older = OldParts(destination, backup)
            with RetryingSession(open_session) as session:
                older.open_and_check(session)
            if older.warning:
                warn(older.warning)
            saved = _save_rows(open_session, destination, backup, older.by_table, session_count, say)
        except TaskError as error:
            if error.reason == Reason.TOO_OLD:
                raise _abandon_too_old_backup(destination, backup, error) from error
            if error.reason not in REFUSAL_REASONS:
                raise
            gone = changed_series.find_dropped_series(open_session, backup.catalogue)
            if not gone:
                raise _abandon_backup_of_changed_table(destination, backup, error.msg) from error
        else:
            gone = changed_series.find_replaced_series(open_session, backup.catalogue)
            if not gone:
                _raise_if_files_are_lost(destination, saved)
                return _close_periods_and_finish(destination, saved, older)
            if gone != changed_series.find_dropped_series(open_session, backup.catalogue):
                problem = f"another table has taken the name {gone[0].display_name}"
                raise _abandon_backup_of_changed_table(destination, backup, problem)
        backup = replace(backup, catalogue=backup.catalogue.leave_out(dict.fromkeys(gone, "dropped during the backup")))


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
    for name, time in reaches.items():
        backup.catalogue.left_out[f"rows of {name} before {time}"] = "the next backups save them, the newest first"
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
    older: t.Mapping[int, t.Sequence[Part]],
    session_count: int,
    say: t.Callable[[str], None],
) -> Backup:
    """Return the backup with all its parts. Read the slices that neither `older` nor an earlier attempt has saved."""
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
    queue = TaskQueue[Slice]([])
    relational_size = series_rows = 0
    with RetryingSession(open_session) as session:
        if not older:  # otherwise nobody knows how much must be read
            relational_size = _estimate_size_of_tables(session, {item.id for item in tables if not item.series})
            series_rows = sum(count_rows(session, item, item.sql_name, None, None) for item in tables if item.series)
        reader = SliceReader(destination, backup, queue, read_node_addresses(session), parts)
    reporter = ProgressReporter(say)
    gap_ends = [part.last[0] for each in older.values() for part in each if part.gap and part.last]
    limit = f", back to {max(gap_ends)}; older values follow" if gap_ends else ""

    def report_progress() -> None:
        total = relational_size + reader.estimate_series_size(series_rows)
        of_total = f" of about {format_bytes(total)}" if total > reader.size else ""  # the total is only an estimate
        reporter.report_if_due(
            f"{pluralize(reader.rows, 'row')}, {format_bytes(reader.size)}{of_total}{limit}", reader.size, total
        )

    most_reread = budget.calculate_budget(backup.seconds, backup.follows).reread
    groups = TaskQueue(series.group_adjacent_series_slices(changed, backup.seconds, most_reread))
    run_in_parallel_sessions(open_session, groups, session_count, reader.reuse_unchanged_series_parts, report_progress)
    for slice in reversed(changed):
        if slice.number not in parts[slice.table.id]:
            queue.add_first(slice)
    run_in_parallel_sessions(open_session, queue, session_count, reader.save_slice, report_progress)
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


def _estimate_size_of_tables(session: RetryingSession, table_ids: set[int]) -> int:
    """Return the size of the tables in bytes, to report the progress; 0 if the cluster does not tell it."""
    try:
        rows = session.run_sql("SELECT start_pretty, range_size FROM kwdb_internal.ranges")
    except TaskError:
        return 0
    # In some releases only the key of a range, such as /Table/78/1/1000, shows the table that it belongs to.
    keys_and_sizes = ((re.match(r"/Table/(\d+)", row["start_pretty"]), row["range_size"] or 0) for row in rows)
    return sum(size for key, size in keys_and_sizes if key and int(key[1]) in table_ids)
