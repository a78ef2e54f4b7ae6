# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Records the migrations since the upgrade as rolled back. Their records would be gone, but not all their effects."""

from __future__ import annotations

import typing as t
from functools import partial

from ..._sql.migrations import flyway
from ..._sql.migrations.history import TABLE, History, convert_row
from ..._sql.objects.change import quote_identifier
from ..format import saved_rows
from ..format.backup_files import Backup
from ..reconnecting_session import RetryingSession
from ..schema.items import Item
from ..storage.destination import Destination
from . import names
from .survey import Survey


def record_newer_migrations(
    session: RetryingSession, destination: Destination, backup: Backup, survey: Survey
) -> list[str]:
    """Add the records that only the backup has. Return the names of all files that are recorded as rolled back."""
    tables = [
        table
        for table in backup.catalogue.tables
        if (table.schema, table.name) == ("public", TABLE) or table.name == flyway.TABLE
    ]
    present = names.read_table_names(session)
    files: dict[str, list[str]] = {}
    seen = set[str | None]()
    for table in sorted(tables, key=lambda table: table.id):
        rows = list(_read_records(destination, backup, table))
        is_old = survey.is_old_id(table.id) and table.id in present
        history = History(present[table.id][0] if is_old else table.database)
        starts = {row.get("started_at") or row.get("installed_on") for row in rows}
        is_copy = starts <= seen and (history.database, table.name) not in present.values()  # as a restore makes it
        seen |= starts
        if is_copy or history.database in names.list_series_databases(session):
            continue
        session.run_sql(f"CREATE DATABASE IF NOT EXISTS {quote_identifier(history.database)}")
        records = [convert_row(row) for row in rows] if table.name == TABLE else flyway.convert_rows(rows)
        of_flyway = session.run_with_retries(history.read_flyway).values()
        kept = {(record.version, record.checksum) for older in of_flyway for record in older}
        if newer := [record for record in records if (record.version, record.checksum) not in kept]:
            files[history.database] = session.run_with_retries(partial(history.record_as_rolled_back, newer=newer))
    return [file for of_database in files.values() for file in of_database]


def _read_records(destination: Destination, backup: Backup, table: Item) -> t.Iterator[dict[str, str | None]]:
    for part in backup.parts[table.id]:
        for row in saved_rows.read_rows_of_part(destination, backup, table, part):
            yield dict(zip((column.name for column in table.columns), row, strict=False))
