# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""The statements that write saved rows and tags into a table, with constants that keep every byte. Pure."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator, Sequence
from typing import NamedTuple, cast

from ..._sql import raw_text
from ..._sql.objects.change import quote_identifier
from ..schema.items import Column, Item
from .table_csv import NUMBER_TYPE, quote_array_elements, split_into_batches

_MOST_INSERTED_ROWS = 500  # most rows in an INSERT into a relational table; more are not faster
_MOST_INSERTED_VALUES = 70_000  # the same for time series, where each device in a statement has a cost of its own
_MOST_INSERTED_BYTES = 1 << 20  # approximate limit of its size in bytes
# INSERT into a time series takes no text for a number, and gives the sign of a bare word to a later value.
_MINUS_INFINITY = "b'-Inf'"


def count_rows_per_insert(table: Item) -> int:
    return max(1, _MOST_INSERTED_VALUES // len(table.columns)) if table.series else _MOST_INSERTED_ROWS


def build_tag_update(devices: Item, table_name: str, row: Sequence[str | None]) -> str:
    """Return the UPDATE that gives a device the tags in this row of `tags.build_device_table`."""

    def format_constant(column: Column, value: str | None) -> str:
        if column.type.startswith("FLOAT") and value in ("NaN", "+Inf", "-Inf"):
            return f"'{value}':::FLOAT8"
        return _format_constants(devices, column, [value])[0]

    terms = [
        f"{quote_identifier(column.name)} = {format_constant(column, value)}"
        for column, value in zip(devices.columns, row, strict=True)
    ]
    primary = len(devices.key)
    return f"UPDATE {table_name} SET {', '.join(terms[primary:])} WHERE {' AND '.join(terms[:primary])}"


class Insert(NamedTuple):
    """An INSERT statement."""

    head: str
    rows: list[str]  # the constants of each
    end: str

    @property
    def sql(self) -> str:
        return f"{self.head}({'), ('.join(self.rows)}){self.end}"

    def halve(self) -> list[Insert]:
        middle = len(self.rows) // 2
        return [self._replace(rows=self.rows[:middle]), self._replace(rows=self.rows[middle:])]


def build_insert_statements(table: Item, table_name: str, values: Iterable[Sequence[str | None]]) -> Iterator[Insert]:
    """Yield INSERT statements for batches of rows.

    They never replace a row, except in a time series: of two rows with the same timestamp and primary tags, it keeps
    the later one.
    """
    stored = [(number, column) for number, column in enumerate(table.columns) if not column.computed]
    columns = ", ".join(quote_identifier(column.name) for _number, column in stored)
    casts = ", ".join(f"c{number}::{column.type}" for number, column in stored)
    names = ", ".join(f"c{number}" for number, _column in stored)
    head = f"INSERT INTO {table_name} ({columns}) SELECT {casts} FROM (VALUES "
    end = f") AS v ({names})"
    if table.series:  # takes a fourth of the time of SELECT, and is the only way to insert tags without a row
        head = f"INSERT INTO {table_name} ({columns}) VALUES "
        end = ""
    most_rows = count_rows_per_insert(table)
    texts: list[str] = []
    size = 0
    for batch in split_into_batches(table, values):
        by_column = list(zip(*batch, strict=True))
        constants = [_format_constants(table, column, by_column[number]) for number, column in stored]
        for text in map(", ".join, zip(*constants, strict=True)):
            texts.append(text)
            size += len(text) + 2
            if len(texts) >= most_rows or size >= _MOST_INSERTED_BYTES:
                yield Insert(head, texts, end)
                texts = []
                size = 0
    if texts:
        yield Insert(head, texts, end)


def _format_constants(table: Item, column: Column, values: Sequence[str | None]) -> Sequence[str]:
    if table.series and NUMBER_TYPE.fullmatch(column.type):
        if all(values) and "-Inf" not in values:
            return cast("Sequence[str]", values)
        return [_MINUS_INFINITY if value == "-Inf" else value or "NULL" for value in values]
    quote = _choose_quoting(table, column)
    quoted = {value: "NULL" if value is None else quote(value) for value in set(values)}  # times and tags repeat
    return [quoted[value] for value in values]


def _choose_quoting(table: Item, column: Column) -> Callable[[str], str]:
    if table.series:
        return _quote_hexadecimal if "BYTES" in column.type else raw_text.quote
    return _quote_array if "[]" in column.type else _quote_for_cast


def _quote_hexadecimal(text: str) -> str:
    """Return a constant of bytes. A time series would compare the length of their text with the column's width."""
    return raw_text.quote_bytes(bytes.fromhex(text.removeprefix(r"\x")))


def _quote_for_cast(text: str) -> str:
    constant = raw_text.quote(text)
    return constant if raw_text.is_valid(text) else f"{constant}:::STRING"


def _quote_array(text: str) -> str:
    """Return the constant of an array. The database writes Unicode spaces without quotes, but trims them when it reads."""
    return _quote_for_cast(text if text.isascii() else quote_array_elements(text))
