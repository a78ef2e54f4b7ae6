# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Adapts the hidden columns of an altered table to those that its CREATE TABLE brings back. Pure.

A table without a primary key has a hidden column that numbers its rows. The engine keeps this column when a key is
added, and keeps its name when others change. CREATE TABLE says nothing of both.
"""

from __future__ import annotations

import itertools
import re
from dataclasses import replace

from .._sql.objects.change import quote_identifier
from .items import Column, Item

_NAME = r'(?:"(?:[^"]|"")+"|[^\s,()]+)'  # an SQL identifier
_PRIMARY_KEY = re.compile(rf"^\tCONSTRAINT {_NAME} PRIMARY KEY \(", re.MULTILINE)
_FAMILY = re.compile(rf"(,\n\tFAMILY {_NAME} )\(((?:{_NAME}(?:, )?)*)\)")


def omit_unused_row_numbers(table: Item) -> Item:
    """Return a table without the hidden row numbers that a later primary key has replaced."""
    if table.kind != "table" or not _PRIMARY_KEY.search(table.create):
        return table
    return replace(table, columns=tuple(column for column in table.columns if not _is_row_number(column)))


def find_renamed_row_number(table: Item) -> tuple[str, str] | None:
    """Return the name that the engine gives the hidden column of a new table, and its saved name, if they differ."""
    visible = {column.name for column in table.columns if not column.hidden}
    names = (f"rowid_{number}" if number else "rowid" for number in itertools.count())
    given = next(name for name in names if name not in visible)
    saved = next((column.name for column in table.columns if _is_row_number(column)), given)
    return None if saved == given else (given, saved)


def correct_families(table: Item) -> str:
    """Return the CREATE TABLE with the new table's name of the hidden column, and without families that are empty."""
    given, saved = find_renamed_row_number(table) or ("", "")

    def correct(match: re.Match[str]) -> str:
        names = re.findall(_NAME, match[2])
        names = [given if name in (saved, quote_identifier(saved)) else name for name in names]
        return f"{match[1]}({', '.join(names)})" if names else ""

    return _FAMILY.sub(correct, table.create)


def _is_row_number(column: Column) -> bool:
    return column.hidden and not column.computed
