# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Rewrites the CREATE TABLE of an altered table, because ALTER reaches states that CREATE refuses. Pure.

A restore runs the first statement before it loads the rows, and the others when the table has its final name.
"""

from __future__ import annotations

import re
import typing as t
from dataclasses import replace
from functools import partial

from ..._sql.objects.change import quote_identifier
from ..._sql.table_names import list_table_names
from .hidden_columns import declare_copied_shards, omit_unused_columns
from .items import FOREIGN_KEY, IDENTIFIER, IDENTIFIERS, PRIMARY_KEY, TABLE_NAME, Item, remove_quotes, split_identifiers

_PARENT = re.compile(rf"(?<=\n\)) INTERLEAVE IN PARENT {TABLE_NAME} \({IDENTIFIERS}\)")
_INTERLEAVE = re.compile(rf"(?<=\)) INTERLEAVE IN PARENT {TABLE_NAME} \(({IDENTIFIERS})\)")
_STORING = re.compile(rf"( (?:ASC|DESC)\)(?: USING HASH WITH BUCKET_COUNT = \d+)?) STORING \(({IDENTIFIERS})\)")
_NOT_NULL = re.compile(rf"^\t({IDENTIFIER}) \S+(?: COLLATE \S+)? NOT NULL( DEFAULT (?!NULL\b))?", re.MULTILINE)
_COMPUTED_WITH_DEFAULT = re.compile(
    rf"^(\t({IDENTIFIER}) .*? NULL) DEFAULT (.*?)(?= AS \(.*\) STORED,?$)", re.MULTILINE
)
_RAW_DEFAULT = re.compile(r" DEFAULT e(?='(?:[^'\\]|\\.)*?\\x[89a-f])")


def make_creatable(item: Item) -> Item:
    """Return an item whose statements the engine accepts."""
    if item.kind != "table":
        return item
    table = omit_unused_columns(declare_copied_shards(item))
    for rewrite in (
        _remove_comma_before_first_line,
        _remove_parent_if_itself,
        _correct_stored_columns,
        _remove_impossible_actions,
        _postpone_partitions,
        _postpone_defaults,
        _write_raw_defaults_as_bytes,
    ):
        table = rewrite(table)
    return table


def _write_raw_defaults_as_bytes(table: Item) -> Item:
    """Correct the defaults that are not UTF-8. The engine prints them as texts, which it then refuses."""
    return replace(table, create=_RAW_DEFAULT.sub(" DEFAULT b", table.create))


def remove_mismatched_parents(items: t.Sequence[Item]) -> tuple[list[Item], dict[str, str]]:
    """Return the items without INTERLEAVE clauses whose columns have got other types than the parent's key.

    The clause only places rows. Also return the names of what is removed, with the reason.
    """
    removed = {}

    def list_types(table: Item, names: t.Iterable[str]) -> list[str]:
        return [column.type for name in names for column in table.columns if column.name == name]

    def keep_if_types_match(table: Item, match: re.Match[str]) -> str:
        [name] = list_table_names(match[0])
        full_names = (
            [name] if len(name) == 3 else [(table.database, schema, name[-1]) for schema in (table.schema, "public")]
        )
        parent = next(filter(None, map(by_name.get, full_names)), None)
        key = parent and PRIMARY_KEY.search(parent.create)
        if (
            not parent
            or not key
            or list_types(table, split_identifiers(match[1])) == list_types(parent, split_identifiers(key[1])[::2])
        ):
            return match[0]
        removed[f"interleaving of {table.display_name} in {parent.display_name}"] = (
            "their key columns have different types"
        )
        return ""

    def remove_from(table: Item) -> Item:
        create, *alter = (
            _INTERLEAVE.sub(partial(keep_if_types_match, table), text) for text in (table.create, *table.alter)
        )
        return replace(table, create=create, alter=tuple(alter))

    by_name: dict[tuple[str, ...], Item] = {(item.database, item.schema, item.name): item for item in items}
    return [remove_from(item) if item.kind == "table" else item for item in items], removed


def _remove_comma_before_first_line(table: Item) -> Item:
    """Remove the comma that the engine writes if all columns of a table were dropped."""
    return replace(table, create=table.create.replace(" (,\n", " (\n", 1))


def _remove_parent_if_itself(table: Item) -> Item:
    """Remove the parent of a table that ALTER PRIMARY KEY has interleaved in itself."""
    own_name = (table.database, table.schema, table.name)

    def keep_other_parent(match: re.Match[str]) -> str:
        [parent] = list_table_names(match[0])
        return "" if parent in (own_name, own_name[::2], own_name[2:]) else match[0]

    return replace(table, create=_PARENT.sub(keep_other_parent, table.create, count=1))


def _correct_stored_columns(table: Item) -> Item:
    """Remove from STORING clauses a dropped column, and those of a later primary key, which every index has anyway."""
    key = PRIMARY_KEY.search(table.create)
    key_columns = split_identifiers(key[1])[::2] if key else []
    storable = {column.name for column in table.columns} - set(key_columns)

    def keep_storable(match: re.Match[str]) -> str:
        stored = [name for name in re.findall(IDENTIFIER, match[2]) if remove_quotes(name) in storable]
        return f"{match[1]} STORING ({', '.join(stored)})" if stored else match[1]

    create, *alter = (_STORING.sub(keep_storable, statement) for statement in (table.create, *table.alter))
    return replace(table, create=create, alter=tuple(alter))


def _remove_impossible_actions(table: Item) -> Item:
    """Remove actions of foreign keys that would set a NOT NULL column to NULL. The keys refuse the same without them."""
    required = dict(_NOT_NULL.findall(table.create))  # the value is empty if a column has no default

    def remove_from(statement: str) -> str:
        key = FOREIGN_KEY.search(statement)
        for column in re.findall(IDENTIFIER, key[1]) if key else ():
            if column in required:
                impossible = "NULL" if required[column] else "(?:NULL|DEFAULT)"
                statement = re.sub(rf" ON (?:DELETE|UPDATE) SET {impossible}\b", "", statement)
        return statement

    return replace(table, alter=tuple(map(remove_from, table.alter)))


def _postpone_partitions(table: Item) -> Item:
    """Partition a table with a hash-sharded index by a statement of its own, because CREATE TABLE refuses both."""
    if " USING HASH WITH BUCKET_COUNT " not in table.create:
        return table
    alter = f"\n);\nALTER TABLE {quote_identifier(table.name)} PARTITION BY "
    return replace(table, create=table.create.replace("\n) PARTITION BY ", alter, 1))


def _postpone_defaults(table: Item) -> Item:
    """Give computed columns their defaults by statements of their own. They apply after DROP STORED."""
    statements = [
        f"\n;ALTER TABLE {quote_identifier(table.name)} ALTER COLUMN {column} SET DEFAULT {default}"
        for _definition, column, default in _COMPUTED_WITH_DEFAULT.findall(table.create)
    ]
    return replace(table, create=_COMPUTED_WITH_DEFAULT.sub(r"\1", table.create) + "".join(statements))
