# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Statements, each with its effect on the ledger."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass

from psycopg.sql import quote

from tests.e2e.pairs.ledger import Column, Key, Row, Table, Tables


@dataclass(frozen=True)
class Change:
    table: str
    sql: str
    apply: Callable[[Tables], object]

    @property
    def is_series(self) -> bool:
        return is_series(self.table)


def is_series(name: str) -> bool:
    """Return whether a table is in the database `series`, or in a restored copy of it."""
    return name.startswith("series")


def _alter(name: str, verb: str, column: Column) -> str:
    return f"ALTER TABLE {name} {verb} {'TAG' if column.is_tag else 'COLUMN'} {column.name}"


def create_table(name: str, columns: list[Column]) -> Change:
    fields = ", ".join(str(column) for column in columns if not column.is_tag)
    if tags := ", ".join(str(column) for column in columns if column.is_tag):
        retention = "30d"
        sql = f"CREATE TABLE {name} ({fields}) TAGS ({tags}) PRIMARY TAGS (device) RETENTIONS {retention}"
    else:
        retention = None
        sql = f"CREATE TABLE {name} ({fields}, PRIMARY KEY ({columns[0].name}, device))"
    return Change(name, sql, lambda tables: tables.update({name: Table(list(columns), retention)}))


def drop_table(name: str) -> Change:
    return Change(name, f"DROP TABLE {name}", lambda tables: tables.pop(name))


def rename_table(name: str, to: str) -> Change:
    return Change(name, f"ALTER TABLE {name} RENAME TO {to}", lambda tables: tables.update({to: tables.pop(name)}))


def set_retention(name: str, retention: str) -> Change:
    def apply(tables: Tables) -> None:
        tables[name].retention = retention

    return Change(name, f"ALTER TABLE {name} SET RETENTIONS = {retention}", apply)


def add_column(name: str, column: Column) -> Change:
    def apply(tables: Tables) -> None:
        tables[name].columns = sorted([*tables[name].columns, column], key=lambda each: each.is_tag)
        for row in tables[name].rows.values():
            row[column.name] = None

    return Change(name, f"{_alter(name, 'ADD', column)} {column.type}", apply)


def drop_column(name: str, column: Column) -> Change:
    def apply(tables: Tables) -> None:
        tables[name].columns.remove(column)
        for row in tables[name].rows.values():
            del row[column.name]

    return Change(name, _alter(name, "DROP", column), apply)


def alter_column(name: str, old: Column, new: Column) -> Change:
    """Change either the name or the type of a column."""

    def apply(tables: Tables) -> None:
        tables[name].columns[tables[name].columns.index(old)] = new
        for row in tables[name].rows.values():
            value = row.pop(old.name)
            row[new.name] = str(value) if value is not None and new.type.startswith("VARCHAR") else value

    if old.name == new.name:
        return Change(name, f"{_alter(name, 'ALTER', old)} TYPE {new.type}", apply)
    return Change(name, f"{_alter(name, 'RENAME', old)} TO {new.name}", apply)


def write_rows(name: str, rows: dict[Key, Row]) -> Change:
    """Insert or replace rows. The statement names no columns, and so relies on their order."""
    values = ", ".join(f"({', '.join(map(_quote, row.values()))})" for row in rows.values())
    sql = f"{'INSERT' if is_series(name) else 'UPSERT'} INTO {name} VALUES {values}"
    return Change(name, sql, lambda tables: tables[name].rows.update(rows))


def _quote(value: object) -> str:
    return quote(value).removesuffix("::timestamptz")  # an INSERT into a time series takes no casts


def update_device(name: str, device: int, column: Column, value: object) -> Change:
    def apply(tables: Tables) -> None:
        for row in tables[name].rows.values():
            if row["device"] == device:
                row[column.name] = value

    return Change(name, f"UPDATE {name} SET {column.name} = {_quote(value)} WHERE device = {device}", apply)


def delete_device(name: str, device: int) -> Change:
    def apply(tables: Tables) -> None:
        tables[name].rows = {key: row for key, row in tables[name].rows.items() if row["device"] != device}

    return Change(name, f"DELETE FROM {name} WHERE device = {device}", apply)
