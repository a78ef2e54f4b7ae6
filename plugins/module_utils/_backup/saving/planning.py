# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Plans a backup without writing anything: its moment, its schema, and the older files that it may reuse."""

from __future__ import annotations

import itertools
import re
import typing as t
from dataclasses import dataclass, replace
from functools import partial

from ..._common.errors import TaskError
from ..._common.log import log_ignored_error
from ..._sql.objects.change import quote_literal
from ..._sql.psycopg_session import WireSession
from ..format import backup_files
from ..format.backup_files import Backup
from ..format.summary import UNREADABLE, AnyBackup, Summary
from ..reconnecting_session import RetryingSession, execute_sql
from ..schema import tags
from ..schema.broken_definitions import find_broken_definitions, find_stale_computed_columns, find_unreadable_tables
from ..schema.catalogue import Catalogue, read_catalogue
from ..schema.functions_and_triggers import read_unsaved_pipes_and_publications
from ..schema.items import Item
from ..storage.destination import Destination
from . import gaps
from .rollbacks import may_have_rolled_back_since, omit_files_of_other_tables

_DAY = 86400
_MISSING_INDEX = re.compile(r'index in GC mutations list|index-id "\d+" does not exist')
# A new primary key leaves the comment of the replaced index behind. The engine then shows no definition of that database.
_DELETE_ORPHANED_COMMENTS = (
    "DELETE FROM system.comments WHERE type = 3 AND (object_id, sub_id) NOT IN "
    '(SELECT descriptor_id, index_id FROM "".kwdb_internal.table_indexes)'
)


@dataclass(frozen=True)
class BackupRequest:
    """What to back up."""

    cluster: dict[str, str]  # name and namespace; outside Kubernetes also the address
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


def plan_backup(
    session: RetryingSession,
    request: BackupRequest,
    destination: Destination,
    choose_share_count: gaps.ChooseShareCount | None = None,
) -> tuple[Backup, bool]:
    """Return the next backup, and whether an earlier run has begun it."""
    [identity] = session.run_sql("SELECT kwdb_internal.cluster_id()::STRING AS id, version() AS version")
    cluster = {**request.cluster, **identity}
    backups = backup_files.list_backups_of_cluster(destination, cluster)
    begun = read_backup_to_continue(destination, backups, request)
    if begun and (request.as_of or _fits_stores(session, destination, begun)):
        return begun, True
    older = [summary for summary in backups if summary.finished]
    if request.reread:  # it goes on from the last backup only if that one has begun to read everything again
        older = [summary for summary in older[:1] if summary.reread and summary.reaches]
    backup = _plan_new_backup(session, destination, request, cluster, older)
    return backup if request.as_of else gaps.choose_rows_to_read(session, backup, choose_share_count), False


def _fits_stores(session: RetryingSession, destination: Destination, begun: Backup) -> bool:
    if may_have_rolled_back_since(session, begun.seconds):
        return False
    return begun.catalogue.has_current_format or begun == omit_files_of_other_tables(
        session, destination, begun, opens_indexes=True
    )


def read_backup_to_continue(
    destination: Destination, backups: t.Iterable[Summary], request: BackupRequest
) -> Backup | None:
    """Return the unfinished backup with these options, if none has been finished since. `backups` begin with the newest."""
    for summary in itertools.takewhile(lambda summary: not summary.finished, backups):
        is_same_request = summary.asked == request.stored_options and (summary.reread or not request.reread)
        if (
            is_same_request
            and summary.can_be_continued
            and (begun := backup_files.read_backup(destination, summary.folder))
        ):
            return begun
    return None


def _plan_new_backup(
    retrying_session: RetryingSession,
    destination: Destination,
    request: BackupRequest,
    cluster: dict[str, str],
    finished_backups: t.Sequence[Summary],
) -> Backup:
    """Plan a new backup: choose its moment, and read the definitions of all tables."""

    def plan_in_one_transaction(session: WireSession, hide_comments: bool = False) -> tuple[Backup, Catalogue]:
        def run_query(statement: str) -> list[dict[str, t.Any]]:
            return execute_sql(session, statement).rows or []

        def query_current_timestamp() -> str:
            return str(run_query("SELECT cluster_logical_timestamp()::STRING AS moment")[0]["moment"])

        moment = request.as_of or query_current_timestamp()
        unsaved = {} if request.tables else read_unsaved_pipes_and_publications(run_query)
        run_query("BEGIN" if hide_comments else f"BEGIN AS OF SYSTEM TIME {quote_literal(moment)}")
        try:
            # Use a fixed moment, because an interval such as `-2h` means another moment in every statement.
            moment = query_current_timestamp()
            if hide_comments:
                run_query(_DELETE_ORPHANED_COMMENTS)  # for this transaction alone, which is rolled back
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
        backup = _add_reusable_parts(backup, previous)
        backup = _add_parts_of_unread_series(destination, backup, finished_backups)
        return backup, previous_catalogue

    try:
        backup, previous_catalogue = retrying_session.run_with_retries(plan_in_one_transaction)
    except TaskError as error:
        if request.as_of or not _MISSING_INDEX.search(error.why):
            raise
        log_ignored_error()
        plan_without_comments = partial(plan_in_one_transaction, hide_comments=True)
        backup, previous_catalogue = retrying_session.run_with_retries(plan_without_comments)
    if request.as_of:  # the engine tells only what works now
        return backup
    backup = omit_files_of_other_tables(
        retrying_session, destination, backup, opens_indexes=not previous_catalogue.has_current_format
    )
    unreadable = find_unreadable_tables(retrying_session, backup.catalogue)
    catalogue = backup.catalogue.leave_out({table: f"{UNREADABLE}; {why}" for table, why in unreadable.items()})
    catalogue.left_out.update(find_broken_definitions(retrying_session, catalogue))
    # A mark of another format is of an earlier release, which has not searched.
    searched = previous_catalogue if previous_catalogue.mark[:2] == catalogue.mark[:2] else Catalogue()
    catalogue.left_out.update(find_stale_computed_columns(retrying_session, catalogue, searched))
    return replace(backup, catalogue=catalogue)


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


def _add_parts_of_unread_series(
    destination: Destination, backup: Backup, finished_backups: t.Sequence[Summary]
) -> Backup:
    """Let time series that the previous backup lacks or doubts go on from the last complete one."""
    previous = next((each for each in finished_backups if each.name == backup.follows), None)
    if previous is None or not previous.faults:
        return backup
    names = previous.doubted_tables
    # By id, because a table may have been renamed since.
    saved = backup_files.read_backup(destination, previous.folder) if names else None
    doubted = {table.id for table in (saved or backup).catalogue.tables if table.display_name in names}
    trusted = {table_id: parts for table_id, parts in backup.before.items() if table_id not in doubted}
    complete = _find_backup_to_reuse(destination, backup, [each for each in finished_backups if not each.faults])
    older = _add_reusable_parts(backup, complete).before
    of_series = {table.id: older[table.id] for table in backup.catalogue.tables if table.series and table.id in older}
    return replace(backup, before=of_series | trusted)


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
