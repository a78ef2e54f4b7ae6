# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Tables, views and sequences, as a backup describes them. Pure."""

from __future__ import annotations

import re
from collections.abc import Callable
from dataclasses import dataclass, field
from operator import itemgetter
from typing import Any

from ..._sql.objects.change import quote_identifier

# Patterns of SQL as the engine writes it.
IDENTIFIER = r'(?:"(?:[^"]|"")+"|[^\s,()]+)'
IDENTIFIERS = rf"{IDENTIFIER}(?:, {IDENTIFIER})*"
ORDERED_IDENTIFIERS = rf"(?:{IDENTIFIER} (?:ASC|DESC)(?:, )?)+"
TABLE_NAME = r'(?:"(?:[^"]|"")+"|[^\s"(])+'
PRIMARY_KEY = re.compile(rf"^\tCONSTRAINT {IDENTIFIER} PRIMARY KEY \(({ORDERED_IDENTIFIERS})\)", re.MULTILINE)
FOREIGN_KEY = re.compile(rf" FOREIGN KEY \(({IDENTIFIERS})\) REFERENCES {TABLE_NAME} ?\(({IDENTIFIERS})\)")
Rows = list[dict[str, Any]]
RunQuery = Callable[[str], Rows]  # runs a query as of the backup's moment, and returns typed values


def group_rows_by_columns(rows: Rows, *columns: str) -> dict[Any, Rows]:
    """Group rows by the value of a column, or by the tuple of values of several columns."""
    groups: dict[Any, Rows] = {}
    for row in rows:
        groups.setdefault(itemgetter(*columns)(row), []).append(row)
    return groups


def format_object_name(database: str, schema: str, name: str) -> str:
    """Return an object's name for messages, such as `shop.orders`. The schema public is omitted."""
    return ".".join(filter(None, (database, "" if schema == "public" else schema, name)))


def remove_quotes(identifier: str) -> str:
    return identifier[1:-1].replace('""', '"') if identifier.startswith('"') else identifier


def split_identifiers(text: str) -> list[str]:
    """Return the names in a list such as `a, "B"`, without their quotes."""
    return list(map(remove_quotes, re.findall(IDENTIFIER, text)))


@dataclass(frozen=True)
class Column:
    """A column of a table."""

    name: str
    type: str  # as in CREATE TABLE
    hidden: bool = False
    computed: bool = False  # the database computes its value
    id: int = field(default=0, compare=False)  # of a time series; tells a column from a dropped one of its name


@dataclass(frozen=True)
class Item:
    """A table, view or sequence."""

    database: str
    schema: str
    name: str
    kind: str
    id: int  # assigned by the engine in ascending order
    create: str  # CREATE statement without foreign keys, which `alter` adds and `validate` checks
    alter: tuple[str, ...] = ()  # of a sequence: its owner; of a materialized view: its indexes
    validate: tuple[str, ...] = ()
    columns: tuple[Column, ...] = ()
    key: tuple[str, ...] = ()  # columns of the primary key; empty if the rows cannot be read in slices
    series: bool = False  # whether it is a time series, whose key is the timestamp
    value: int | None = None  # last value of a sequence
    called: bool = False  # whether the sequence has already returned that value
    database_id: int = field(default=0, compare=False)  # of a time series; 0 in backups up to release 1.4

    @property
    def display_name(self) -> str:
        return format_object_name(self.database, self.schema, self.name)

    @property
    def sql_name(self) -> str:
        return quote_identifier(self.database, self.schema, self.name)

    @property
    def is_materialized_view(self) -> bool:
        return self.create.startswith("CREATE MATERIALIZED VIEW ")

    def resolve_table_name(self, name: tuple[str, ...]) -> tuple[tuple[str, str, str], ...]:
        """Return the full names that a partly qualified table name in this object's SQL may mean, most likely first."""
        database = name[0] if len(name) > 1 else self.database
        schemas = (name[1],) if len(name) > 2 else dict.fromkeys((self.schema, "public"))
        return tuple((database, schema, name[-1]) for schema in schemas)


def normalize_table_name(typed_name: str) -> str:
    """Remove the schema public from a table name: `shop.public.orders` becomes `shop.orders`."""
    database, _dot, name = typed_name.partition(".")
    return f"{database}.{name.removeprefix('public.')}"
