# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Adapts the hidden columns of an altered table to those that its CREATE TABLE brings back. Pure.

A table without a primary key has a hidden column that numbers its rows. The engine keeps this column when a key is
added, and keeps its name when others change. Likewise, the hidden column of a hash-sharded index can outlive the index
or the names of its columns. CREATE TABLE says nothing of all this.
"""

from __future__ import annotations

import itertools
import re
from dataclasses import replace

from ..._sql.objects.change import quote_identifier
from .items import IDENTIFIER, ORDERED_IDENTIFIERS, PRIMARY_KEY, Column, Item, remove_quotes, split_identifiers

_SHARDED = re.compile(rf"\(({ORDERED_IDENTIFIERS})\) USING HASH WITH BUCKET_COUNT = (\d+)")
_INDEX_COLUMNS = re.compile(rf"\(({IDENTIFIER}) ASC, ({ORDERED_IDENTIFIERS})\)")
_FAMILY = re.compile(rf"(,\n\tFAMILY {IDENTIFIER} )\(((?:{IDENTIFIER}(?:, )?)*)\)")


def declare_copied_shards(table: Item) -> Item:
    """Write USING HASH for indexes that CREATE TABLE LIKE has copied as ordinary ones on a hidden column."""
    hidden = {column.name for column in table.columns if column.hidden and column.computed}

    def declare(match: re.Match[str]) -> str:
        name = remove_quotes(match[1])
        return f"({match[2]}) USING HASH WITH BUCKET_COUNT = {name.rpartition('_')[2]}" if name in hidden else match[0]

    return replace(table, create=_INDEX_COLUMNS.sub(declare, table.create))


def omit_unused_columns(table: Item) -> Item:
    """Return a table without the row numbers that a later key has replaced, and without the shards of dropped indexes."""
    if table.kind != "table":
        return table
    has_key = bool(PRIMARY_KEY.search(table.create))
    shards = {_name_shard_column(*index) for index in _SHARDED.findall("\n".join((table.create, *table.alter)))}

    def is_unused(column: Column) -> bool:
        if not column.hidden or column.name in table.key:
            return False
        return column.name not in shards if column.computed else has_key

    return replace(table, columns=tuple(column for column in table.columns if not is_unused(column)))


def _name_shard_column(columns: str, buckets: str) -> str:
    """Return the name that the engine gives the hidden column of a hash-sharded index."""
    names = split_identifiers(columns)[::2]
    return f"kwdb_internal_{'_'.join(sorted(names))}_shard_{buckets}"


def find_renamed_row_number(table: Item) -> tuple[str, str] | None:
    """Return the name that the engine gives the hidden column of a new table, and its saved name, if they differ."""
    visible = {column.name for column in table.columns if not column.hidden}
    names = (f"rowid_{number}" if number else "rowid" for number in itertools.count())
    given = next(name for name in names if name not in visible)
    saved = next((column.name for column in table.columns if _is_row_number(column)), given)
    return None if saved == given else (given, saved)


def correct_families(table: Item) -> str:
    """Return the CREATE TABLE whose families name only columns that the new table has, by their names there."""
    given, saved = find_renamed_row_number(table) or ("", "")
    known = {text for column in table.columns for text in (column.name, quote_identifier(column.name))}

    def correct(match: re.Match[str]) -> str:
        names = [name for name in re.findall(IDENTIFIER, match[2]) if name in known]
        names = [given if name in (saved, quote_identifier(saved)) else name for name in names]
        return f"{match[1]}({', '.join(names)})" if names else ""

    return _FAMILY.sub(correct, table.create)


def _is_row_number(column: Column) -> bool:
    return column.hidden and not column.computed
