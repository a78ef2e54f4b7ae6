# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Finds time series that were dropped or renamed during a backup, which cannot read them as of its moment."""

from __future__ import annotations

import typing as t
from dataclasses import replace

from .._sql.table_names import list_table_names
from .catalogue import Catalogue
from .items import Item
from .reconnecting_session import OpenSession, RetryingSession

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


def leave_out(catalogue: Catalogue, dropped: t.Sequence[Item]) -> Catalogue:
    """Return the catalogue without these tables, their privileges and their zones."""
    names = {(table.database, table.schema, table.name) for table in dropped}
    return replace(
        catalogue,
        items=tuple(item for item in catalogue.items if item not in dropped),
        left_out=catalogue.left_out | {f"table {table.display_name}": "dropped during the backup" for table in dropped},
        grants=[row for row in catalogue.grants if (row["database"], row["schema"], row["table"]) not in names],
        zones=[row for row in catalogue.zones if names.isdisjoint(list_table_names(row["target"]))],
    )
