# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Compares older stores with a newer backup, before anything changes them. Tables are matched by id."""

from __future__ import annotations

import typing as t
from dataclasses import dataclass, field

from ..._common.times import format_utc, to_unix_time
from ..._sql.objects.change import quote_identifier, quote_literal
from ..._sql.table_names import list_table_names
from ..format.backup_files import Backup
from ..reconnecting_session import RetryingSession
from ..schema import catalogue, series_changes
from ..schema.functions_and_triggers import read_stored_programs
from ..schema.items import Item
from . import names

_STREAMS = "SELECT name, source_table_id, target_table_id FROM system.kwdb_streams"


@dataclass(frozen=True)
class Survey:
    """The older stores as the snapshot has them. The keys are the ids of the backup's tables, as texts for JSON."""

    since: float  # the moment of the stores, as a Unix time
    new: t.Mapping[str, int] = field(default_factory=dict)  # to create; with the id of a table that must yield, or 0
    newest: t.Mapping[str, float] = field(default_factory=dict)  # the latest time in a table, if it is after `since`
    last_id: int = 0  # of all tables and databases; 0 if release 1.4 has made the survey, which lacks the rest
    backup: str = ""  # its folder
    altered: t.Mapping[str, int] = field(default_factory=dict)  # with the highest id of their old columns
    retentions: t.Mapping[str, float] = field(default_factory=dict)  # the old seconds, where the backup has more
    programs: t.Sequence[t.Sequence[str]] = ()  # kind and full name of the streams and procedures to drop first

    def is_new(self, table: Item) -> bool:
        return str(table.id) in self.new

    def is_old_id(self, object_id: int) -> bool:
        return object_id <= self.last_id or object_id in self.new.values()

    def get_end_of_old_rows(self, table: Item) -> float:
        return self.newest.get(str(table.id), self.since)


def list_time_series(backup: Backup) -> list[Item]:
    return [table for table in backup.catalogue.tables if table.series]


def read_time_series(session: RetryingSession) -> dict[int, Item]:
    return {
        item.id: item
        for database in names.list_series_databases(session)
        for item in catalogue.read_tables_views_and_sequences(session.run_sql, database, is_series=True)
    }


def survey_old_stores(session: RetryingSession, backup: Backup, earlier: Survey) -> Survey:
    """Return the survey for this backup. If a rollback was given up, only its survey knows the unchanged stores."""
    present, since = read_time_series(session), earlier.since
    new, newest = {}, {}
    altered, retentions = dict(earlier.altered), dict(earlier.retentions)
    for table in list_time_series(backup):
        key, old = str(table.id), present.get(table.id)
        if old is None:
            new[key] = 0
            continue
        time = quote_identifier(old.key[0])
        query = f"SELECT max({time}) AS newest FROM {old.sql_name} WHERE {time} > {quote_literal(format_utc(since))}"
        if seconds := to_unix_time(session.query_as_text(query)[0]["newest"]):
            newest[key] = seconds
        last_column = altered.get(key) or max(column.id for column in old.columns)
        if series_changes.plan_column_changes(old, table, series_changes.pair_columns(old, table, last_column)):
            altered[key] = last_column
        if series_changes.find_longer_retention(old.create, table.create):
            retentions.setdefault(key, series_changes.parse_retention(old.create))
    return Survey(
        since,
        new=new,
        newest=newest,
        backup=backup.folder,
        last_id=earlier.last_id or max([1, *names.read_table_names(session), *names.read_database_names(session)]),
        altered=altered,
        retentions=retentions,
        programs=[*earlier.programs, *_find_outdated_programs(session, backup, present, altered)],
    )


def _find_outdated_programs(
    session: RetryingSession, backup: Backup, present: t.Mapping[int, Item], altered: t.Mapping[str, int]
) -> t.Iterator[list[str]]:
    """Yield the streams and procedures that would forbid a change of their tables, or use another table afterwards."""
    saved = {table.id: table for table in list_time_series(backup)}
    saved_names = {table.name for table in saved.values()}
    changed = set[int]()
    for old in present.values():
        table = saved.get(old.id)
        if table is None and old.name in saved_names:
            changed.add(old.id)
        if table and table.sql_name != old.sql_name:
            changed.add(old.id)
        if table and str(old.id) in altered:
            pairs = series_changes.pair_columns(old, table, altered[str(old.id)])
            if not series_changes.keeps_all_columns(old, table, pairs):
                changed.add(old.id)
    if not (changed or altered):
        return
    tables = [
        Item(database, "public", name, "table", table_id, "")
        for table_id, (database, name) in names.read_table_names(session).items()
    ]
    databases = [row["database_name"] for row in session.run_sql("SHOW DATABASES")]
    programs = read_stored_programs(session.run_sql, databases, tables, {})
    for row in session.run_sql(_STREAMS) if any(program.kind == "stream" for program in programs) else ():
        if changed & {row["source_table_id"], row["target_table_id"]} or str(row["target_table_id"]) in altered:
            yield ["stream", row["name"]]
    changed_names = {(present[table_id].database, "public", present[table_id].name) for table_id in changed}
    for program in programs:
        if program.kind == "procedure" and changed_names.intersection(list_table_names(program.create)):
            yield ["procedure", program.databases[0], program.schema, program.name]
