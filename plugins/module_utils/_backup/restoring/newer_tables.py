# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Gives a cluster that has returned to older stores the time series of a newer backup, without their rows.

A table counts as the same if it has the same id and name. It gets the columns, tags and devices that it lacks.
All other tables of the backup are created.
"""

from __future__ import annotations

import typing as t
from dataclasses import dataclass, field, replace

from ..._common.errors import Reason
from ..._common.parallel import TaskQueue
from ..._common.times import format_utc, to_unix_time
from ..._sql.objects.change import quote_identifier, quote_literal
from ..format import saved_rows, table_csv
from ..format.backup_files import Backup
from ..reconnecting_session import RetryingSession, run_in_parallel_sessions
from ..refusals import catch_and_record_refusal, ignore_failures
from ..schema import tags
from ..schema.items import Item, group_rows_by_columns
from . import loading, restore, restore_plan
from .loading import TableLoader
from .restore_plan import RestoredItem

_TABLES = "SELECT table_id, database_name, name FROM kwdb_internal.tables WHERE state = 'PUBLIC' LIMIT ALL"


@dataclass(frozen=True)
class Survey:
    """The older stores before clients write to them. The keys are the ids of the backup's tables, as texts for JSON."""

    since: float  # the moment of the stores, as a Unix time
    new: t.Mapping[str, int] = field(default_factory=dict)  # with the id of the table that has their name, or 0
    newest: t.Mapping[str, float] = field(default_factory=dict)  # the latest time in a table, if it is after `since`

    def is_new(self, table: Item) -> bool:
        return str(table.id) in self.new

    def get_end_of_old_rows(self, table: Item) -> float:
        return self.newest.get(str(table.id), self.since)


def list_time_series(backup: Backup) -> list[Item]:
    return [table for table in backup.catalogue.tables if table.series]


def _read_table_ids(session: RetryingSession) -> dict[tuple[str, str], int]:
    return {(row["database_name"], row["name"]): row["table_id"] for row in session.run_sql(_TABLES)}


def survey_old_stores(session: RetryingSession, backup: Backup, since: float) -> Survey:
    ids = _read_table_ids(session)
    new, newest = {}, {}
    for table in list_time_series(backup):
        if (old_id := ids.get((table.database, table.name), 0)) != table.id:
            new[str(table.id)] = old_id
            continue
        time = quote_identifier(table.key[0])
        with ignore_failures(Reason.NOT_FOUND):  # the column was renamed
            query = (
                f"SELECT max({time}) AS newest FROM {table.sql_name} WHERE {time} > {quote_literal(format_utc(since))}"
            )
            if seconds := to_unix_time(session.query_as_text(query)[0]["newest"]):
                newest[str(table.id)] = seconds
    return Survey(since, new, newest)


def prepare_tables(loader: TableLoader, survey: Survey) -> dict[str, str]:
    """Create and complete the time series. Return what the database has refused, and why."""
    tables = list_time_series(loader.backup)
    with RetryingSession(loader.open_session) as session:
        left_out = _create_tables(loader, session, survey, [table for table in tables if survey.is_new(table)])
        types = {name: _read_column_types(session, name) for name in {table.database for table in tables}}

    def complete_table(session: RetryingSession, table: Item) -> None:
        if present := types[table.database].get(table.name):
            for statement in list_column_changes(table, present):
                with catch_and_record_refusal(left_out, statement):
                    session.run_sql(statement)
            with catch_and_record_refusal(left_out, f"tags of {table.display_name}"):
                _restore_devices(loader, session, table)

    run_in_parallel_sessions(loader.open_session, TaskQueue(tables), loader.session_count, complete_table, lambda: None)
    return left_out


def _create_tables(
    loader: TableLoader, session: RetryingSession, survey: Survey, tables: t.Sequence[Item]
) -> dict[str, str]:
    backup, ids = loader.backup, _read_table_ids(session)
    for database in backup.catalogue.databases:
        if database.series:
            with ignore_failures(Reason.EXISTS):
                session.run_sql(f"CREATE TS DATABASE {quote_identifier(database.name)} {database.series}")
    for table in tables:
        if ids.get((table.database, table.name)) == (old_id := survey.new[str(table.id)]):
            name = f"{table.name}_before_upgrade_{old_id}"
            session.run_sql(f"ALTER TABLE {table.sql_name} RENAME TO {quote_identifier(table.database, name)}")
            loader.say(f"{table.display_name} was replaced after the upgrade; the older table is now called {name}")
            del ids[table.database, table.name]
    if not tables:
        return {}
    plan = restore_plan.plan_restore(backup, None, {table.display_name: table.display_name for table in tables}, ())
    missing = tuple(target for target in plan.targets if (target.database, target.name) not in ids)
    creation = replace(plan, targets=missing, history_later=True)
    created = restore.restore_backup(
        loader.open_session, loader.destination, creation, loader.session_count, loader.say
    )
    return created.left_out | restore.finish_after_last_row(session, plan)


def _read_column_types(session: RetryingSession, database: str) -> dict[str, dict[str, str]]:
    rows = session.run_sql(
        f"SELECT table_name, column_name, kwdb_sql_type FROM {quote_identifier(database)}.information_schema.columns"
        f" WHERE table_catalog = {quote_literal(database)} AND table_schema = 'public' ORDER BY ordinal_position"
    )
    return {
        table: {row["column_name"]: row["kwdb_sql_type"] for row in columns}
        for table, columns in group_rows_by_columns(rows, "table_name").items()
    }


def list_column_changes(table: Item, present_types: t.Mapping[str, str]) -> t.Iterator[str]:
    """Yield the statements that give a table the saved columns and tags. Those that only it has stay."""
    primary, secondary, _required = tags.parse_tag_columns(table)
    for column in table.columns:
        kind = "TAG" if column in (*primary, *secondary) else "COLUMN"
        alter, name = f"ALTER TABLE {table.sql_name}", quote_identifier(column.name)
        if column.name in present_types:
            if present_types[column.name] != column.type:
                yield f"{alter} ALTER {kind} {name} TYPE {column.type}"
        elif column == table.columns[0]:
            yield f"{alter} RENAME COLUMN {quote_identifier(next(iter(present_types)))} TO {name}"
        else:
            yield f"{alter} ADD {kind} {name} {column.type}"


def _restore_devices(loader: TableLoader, session: RetryingSession, table: Item) -> None:
    devices = tags.build_device_table(table)
    present = session.stream_query_result(
        table_csv.build_slice_query(devices, "", None, None),
        lambda rows: set(loading.convert_rows_to_backup_format(devices, rows)),
    )
    known = {row[: len(devices.key)] for row in present}
    others = [
        row
        for row in saved_rows.read_device_tags(loader.destination, loader.backup, table)
        if tuple(row) not in present
    ]
    missing = [row for row in others if tuple(row[: len(devices.key)]) not in known]
    loader.insert_rows(session, RestoredItem(devices, table.database, table.name, table.name), missing)
    for row in others:
        if tuple(row[: len(devices.key)]) in known:
            session.run_sql(table_csv.build_tag_update(devices, table.sql_name, row))
