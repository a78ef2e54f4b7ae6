# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""What the database must contain, what it does contain, and the differences. Nothing here comes from the collection."""

from __future__ import annotations

from collections.abc import Iterator
from copy import deepcopy
from dataclasses import dataclass, field
from datetime import datetime
from typing import Any, NamedTuple
from uuid import UUID, uuid4

import psycopg

Key = tuple[datetime, int]  # the first column, and the column `device`
Row = dict[str, Any]


class Column(NamedTuple):
    name: str
    type: str
    is_tag: bool = False
    is_required: bool = False

    def __repr__(self) -> str:
        return f"{self.name} {self.type}{' NOT NULL' if self.is_required else ''}"


@dataclass
class Table:
    """A time series, or a relational table if it has no retention."""

    columns: list[Column]
    retention: str | None
    rows: dict[Key, Row] = field(default_factory=dict)
    identity: UUID = field(default_factory=uuid4, compare=False)  # stays when the table is renamed
    is_spare: bool = field(default=False, compare=False)  # a restored copy, or a dropped table that has come back

    @property
    def is_series(self) -> bool:
        return self.retention is not None

    def get_values_as_text(self, key: Key) -> set[str]:
        """Return the values of a row, without tags and NULL."""
        values = (self.rows[key][column.name] for column in self.columns if not column.is_tag)
        return {str(value) for value in values if value is not None}


Tables = dict[str, Table]  # by DATABASE.TABLE


@dataclass
class Ledger:
    """The outcome of all acknowledged statements. `applied` has those of migrations whose effects are in the tables."""

    tables: Tables = field(default_factory=dict)
    applied: set[Any] = field(default_factory=set)

    def return_relational_tables_to(self, snapshot: Ledger) -> None:
        series = {name: table for name, table in self.tables.items() if table.is_series}
        self.tables = series | {name: deepcopy(table) for name, table in snapshot.tables.items() if not table.is_series}
        self.applied = {change for change in self.applied if change.is_series or change in snapshot.applied}

    def accept_what_came_back(self, snapshot: Ledger, found: Tables) -> None:
        """Add the found tables and rows that the snapshot has, and that were dropped or deleted after it."""
        names = {table.identity: name for name, table in self.tables.items()}
        for old in snapshot.tables.values():
            name = names.get(old.identity)
            if name is None:
                for other in found.keys() - self.tables.keys():
                    if found[other] == old:
                        self.tables[other] = Table(old.columns, old.retention, old.rows, is_spare=True)
            elif name in found:
                for key in old.rows.keys() & found[name].rows.keys():
                    # Columns may have been renamed, added or turned into text since, and tags belong to the device.
                    if found[name].get_values_as_text(key) <= old.get_values_as_text(key):
                        self.tables[name].rows.setdefault(key, found[name].rows[key])

    def list_differences(self, found: Tables) -> Iterator[str]:
        for name in sorted(self.tables.keys() | found.keys()):
            if name not in found:
                yield f"{name} is missing"
            elif name not in self.tables:
                yield f"{name} should not exist"
            else:
                yield from (f"{name} {text}" for text in _compare_table(self.tables[name], found[name]))

    def continue_from(self, found: Tables) -> None:
        """Take over the found tables, so that a difference is reported only after the move that has caused it."""
        for name, table in found.items():
            known = self.tables.get(name)
            table.is_spare = known is None or known.is_spare
            if known:
                table.identity = known.identity
        self.tables = found


def _compare_table(expected: Table, found: Table) -> Iterator[str]:
    if found.columns != expected.columns:
        yield f"has the columns {found.columns}, not {expected.columns}"
    if found.retention != expected.retention:
        yield f"has the retention {found.retention}, not {expected.retention}"
    keys = sorted(key for key in expected.rows | found.rows if found.rows.get(key) != expected.rows.get(key))
    if keys:
        example = f"{_describe(found.rows.get(keys[0]))} in place of {_describe(expected.rows.get(keys[0]))}"
        yield f"differs in {len(keys)} of {len(expected.rows)} rows, and has {example}"


def _describe(row: Row | None) -> str:
    if row is None:
        return "no row"
    return f"({', '.join(f'{name}={value}' for name, value in sorted(row.items()))})"


def read_tables(connection: psycopg.Connection) -> Tables:
    """Return the tables of all databases that a new cluster does not have."""
    connection.execute("SET extra_float_digits = 3")  # otherwise relational tables show only 15 digits
    databases = {row[0] for row in connection.execute("SHOW DATABASES")} - {"defaultdb", "postgres", "system"}
    names = [f"{each}.{row[0]}" for each in databases for row in connection.execute(f"SHOW TABLES FROM {each}")]
    return {name: _read_table(connection, name) for name in sorted(names)}


def _read_table(connection: psycopg.Connection, name: str) -> Table:
    columns = {
        column: Column(column, sql_type, is_tag=is_tag, is_required=not is_nullable)
        for column, sql_type, is_nullable, *_others, is_tag in connection.execute(f"SHOW COLUMNS FROM {name}")
    }
    result = connection.execute(f"SELECT * FROM {name}")
    order = [column.name for column in result.description]
    rows = [dict(zip(order, values, strict=True)) for values in result]
    table = Table([columns[each] for each in order], None, {(row[order[0]], row["device"]): row for row in rows})
    assert len(table.rows) == len(rows), f"{name} has a row twice"
    if columns["device"].is_tag:
        table.retention = connection.execute(f"SHOW RETENTIONS ON TABLE {name}").fetchone()[1]
    return table
