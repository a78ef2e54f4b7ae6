# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Gives the time series of older stores, and their databases, the names that their ids have in a backup."""

from __future__ import annotations

import typing as t

from ..._common.errors import Reason
from ..._sql.objects.change import quote_identifier
from ..reconnecting_session import REFUSAL_REASONS, RetryingSession
from ..refusals import catch_and_record_refusal, ignore_failures
from ..schema.catalogue import Catalogue

Name = tuple[str, ...]  # of a database, or of a database and its table
Names = dict[int, Name]  # by id
_TABLES = "SELECT table_id, database_name, name FROM kwdb_internal.tables WHERE state != 'DROP' LIMIT ALL"
_DATABASES = 'SELECT id, name FROM system.namespace WHERE "parentID" = 0 LIMIT ALL'
_MOST_KEPT_CHARACTERS = 36  # the name of a time series database can have 63


def read_table_names(session: RetryingSession) -> Names:
    rows = session.run_sql(_TABLES)
    return {row["table_id"]: (row["database_name"], row["name"]) for row in rows if row["database_name"]}


def read_database_names(session: RetryingSession) -> Names:
    with ignore_failures(Reason.UNSUPPORTED):  # then tables are moved one by one
        return {row["id"]: (row["name"],) for row in session.run_sql(_DATABASES)}
    return {}


def list_series_databases(session: RetryingSession) -> list[str]:
    return [row["database_name"] for row in session.run_sql("SHOW DATABASES") if row["engine_type"] == "TIME SERIES"]


def is_set_aside(object_id: int, name: Name) -> bool:
    return name[-1].endswith(f"_before_upgrade_{object_id}")


def plan_renames(present: Names, wanted: Names, needed: t.Collection[Name]) -> t.Iterator[tuple[Name, Name]]:
    """Yield old and new names. First set aside what has a name that another object wants, or a new one needs."""
    names, claimed = dict(present), {*wanted.values(), *needed}
    for object_id, name in present.items():
        if name in claimed and wanted.get(object_id) != name:
            names[object_id] = (*name[:-1], f"{name[-1][:_MOST_KEPT_CHARACTERS]}_before_upgrade_{object_id}")
            yield name, names[object_id]
    for object_id, name in wanted.items():
        if names.get(object_id, name) != name:
            yield names[object_id], name


def rename_old_objects(
    session: RetryingSession, saved: Catalogue, new_tables: t.Container[str], is_old: t.Callable[[int], bool]
) -> dict[str, str]:
    """Rename and create databases, then rename tables. Return what the database has refused, and why."""
    left_out: dict[str, str] = {}
    tables = [table for table in saved.tables if table.series]
    databases = [database for database in saved.databases if database.series]

    def rename(kind: str, present: Names, wanted: Names, needed: t.Collection[Name]) -> None:
        old = {object_id: name for object_id, name in present.items() if is_old(object_id)}
        for name, new_name in plan_renames(old, {key: wanted[key] for key in wanted if key in old}, needed):
            statement = f"ALTER {kind} {quote_identifier(*name)} RENAME TO {quote_identifier(*new_name)}"
            with catch_and_record_refusal(left_out, statement, (*REFUSAL_REASONS, Reason.EXISTS)):
                session.run_sql(statement)

    usable = list_series_databases(session)
    missing = [(database.name,) for database in databases if database.name not in usable]
    rename("DATABASE", read_database_names(session), {each.database_id: (each.database,) for each in tables}, missing)
    for database in databases:
        with ignore_failures(Reason.EXISTS):
            session.run_sql(f"CREATE TS DATABASE {quote_identifier(database.name)} {database.series}")
    usable = list_series_databases(session)
    names: Names = {table.id: (table.database, table.name) for table in tables if table.database in usable}
    kept = {table_id: name for table_id, name in names.items() if str(table_id) not in new_tables}
    rename("TABLE", read_table_names(session), kept, names.values())
    return left_out
