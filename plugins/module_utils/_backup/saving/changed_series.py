# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Finds time series that were dropped or renamed during a backup, which cannot read them as of its moment."""

from __future__ import annotations

from ..reconnecting_session import OpenSession, RetryingSession
from ..schema.catalogue import Catalogue
from ..schema.items import Item

_TABLES = "SELECT table_id, database_name, name FROM kwdb_internal.tables WHERE state != 'DROP' LIMIT ALL"


def find_dropped_series(open_session: OpenSession, catalogue: Catalogue) -> list[Item]:
    series, ids_by_name = _list_series_and_present_tables(open_session, catalogue)
    present = set(ids_by_name.values())
    return [table for table in series if table.id not in present]


def find_replaced_series(open_session: OpenSession, catalogue: Catalogue) -> list[Item]:
    """Return the time series whose names now belong to other tables, so that the backup may have the wrong rows."""
    series, ids_by_name = _list_series_and_present_tables(open_session, catalogue)
    return [table for table in series if ids_by_name.get((table.database, table.name), table.id) != table.id]


def _list_series_and_present_tables(
    open_session: OpenSession, catalogue: Catalogue
) -> tuple[list[Item], dict[tuple[str, str], int]]:
    series = [table for table in catalogue.tables if table.series]
    with RetryingSession(open_session) as session:
        rows = session.run_sql(_TABLES) if series else []
    return series, {(row["database_name"], row["name"]): row["table_id"] for row in rows}
