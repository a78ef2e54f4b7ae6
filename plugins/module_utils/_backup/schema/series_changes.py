# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Plans the statements that give a time series of older stores its newer definition. Pure.

A plan follows from the present definition, so an interrupted one is continued by planning again.
"""

from __future__ import annotations

import math
import re
import typing as t

from ..._common.times import parse_duration
from ..._sql.objects.change import quote_identifier, quote_identifiers
from ..._sql.statements import split_statements
from . import tags
from .items import IDENTIFIER, Column, Item, remove_quotes, split_identifiers

Pairs = dict[Column, Column]  # what each present column becomes; one without an entry is dropped
_RETENTIONS = re.compile(r"^\s*retentions (\d+[a-z]+)", re.MULTILINE | re.IGNORECASE)
_DEFAULT = re.compile(
    rf"^\t({IDENTIFIER}) \S+ (?:NOT )?NULL DEFAULT (.*?)(?: ENCODE (?:\w+|'[\w-]+'))?(?: COMPRESS \w+(?: LEVEL \w+)?)?,?$",
    re.MULTILINE,
)
_NOT_NULL = re.compile(rf"^\t({IDENTIFIER}) \S+ NOT NULL", re.MULTILINE)
_INDEX = re.compile(rf"CREATE INDEX IF NOT EXISTS (?P<name>{IDENTIFIER}) ON {IDENTIFIER} \((?P<tags>.*)\)")
_NUMBER = re.compile(r"(INT|FLOAT)(\d)")


def parse_retention(definition: str) -> float:
    """Return the seconds for which a table or database keeps rows, which may be infinite."""
    match = _RETENTIONS.search(definition)
    return (parse_duration(match[1]) if match else 0) or math.inf


def find_longer_retention(present_definition: str, saved_definition: str) -> str:
    """Return the saved retention as SQL if it is the longer one; else ""."""
    match = _RETENTIONS.search(saved_definition)
    is_longer = parse_retention(saved_definition) > parse_retention(present_definition)
    return match[1] if match and is_longer else ""


def pair_columns(present: Item, saved: Item, last_old_id: int) -> Pairs:
    """Pair the columns of the snapshot by id, or by name if `last_old_id` is 0.

    Those that an earlier attempt has added are empty, and have other ids. They stay if name and order are right.
    """
    if not last_old_id:
        by_name = {column.name: column for column in saved.columns}
        return {column: by_name[column.name] for column in present.columns if column.name in by_name}
    by_id = {column.id: column for column in saved.columns if column.id <= last_old_id}
    added = [column for column in saved.columns if column.id > last_old_id]
    old_kinds, new_kinds = _list_kinds(present), _list_kinds(saved)
    pairs = {}
    for column in present.columns:
        if column.id in by_id:
            pairs[column] = by_id[column.id]
        elif column.id > last_old_id and added[:1] == [column] and old_kinds[column.name] == new_kinds[column.name]:
            pairs[column] = added.pop(0)
    return pairs


def pair_columns_in_use(present: Item, saved: Item) -> Pairs:
    """Pair the columns of a table that release 1.4 has opened to clients, and may have completed by name.

    A column that the backup lacks stays, unless it is NOT NULL, which would keep all saved rows out.
    """
    by_name = {column.name: column for column in saved.columns}
    by_id = {column.id: column for column in saved.columns if column.id}
    names = {column.name for column in present.columns}
    required = set(map(remove_quotes, _NOT_NULL.findall(present.create)))
    pairs = {}
    for column in (column for column in present.columns if column.name not in by_name):
        renamed = by_id.get(column.id)
        if renamed and (column.name in required or renamed.name not in names):
            pairs[column] = renamed
        elif column.name not in required:
            pairs[column] = column
    unpaired = by_name.keys() - {column.name for column in pairs.values()}
    return pairs | {column: by_name[column.name] for column in present.columns if column.name in unpaired}


def keeps_all_columns(present: Item, saved: Item, pairs: Pairs) -> bool:
    """Return whether no column is dropped or altered."""
    old, new = _parse_defaults(present), _parse_defaults(saved)
    return all(pairs.get(each) == each and old.get(each.name) == new.get(each.name) for each in present.columns)


def plan_column_changes(present: Item, saved: Item, pairs: Pairs) -> list[str]:
    """Return the statements for the saved columns, tags, defaults and tag indexes. The table keeps its name."""
    old, new = _parse_indexes(present), _parse_indexes(saved)
    indexable = {column.name: wanted.name for column, wanted in pairs.items() if column.type == wanted.type}
    kept = {name for name, columns in old.items() if list(map(indexable.get, columns)) == new.get(name)}
    table = present.sql_name
    return [
        *(f"DROP INDEX {table}@{quote_identifier(name)}" for name in old if name not in kept),
        *_alter_columns(present, saved, pairs),
        *(
            f"CREATE INDEX IF NOT EXISTS {quote_identifier(name)} ON {table} ({quote_identifiers(columns)})"
            for name, columns in new.items()
            if name not in kept
        ),
    ]


def _alter_columns(present: Item, saved: Item, pairs: Pairs) -> t.Iterator[str]:
    """Free the names that other columns need, and drop last, because a table cannot lose its only column of values."""
    alter = f"ALTER TABLE {present.sql_name}"
    old_kinds, new_kinds = _list_kinds(present), _list_kinds(saved)
    old_defaults, new_defaults = _parse_defaults(present), _parse_defaults(saved)
    names = {column: quote_identifier(column.name) for column in present.columns}
    for column in present.columns:
        if column.name in new_kinds and (column not in pairs or pairs[column].name != column.name):
            aside = quote_identifier(f"before_upgrade_{column.id}")
            yield f"{alter} RENAME {old_kinds[column.name]} {names[column]} TO {aside}"
            names[column] = aside
    for column, wanted in pairs.items():
        kind, name = old_kinds[column.name], quote_identifier(wanted.name)
        if names[column] != name:
            yield f"{alter} RENAME {kind} {names[column]} TO {name}"
        old_default, new_default = old_defaults.get(column.name), new_defaults.get(wanted.name)
        is_altered = (column.type, old_default) != (wanted.type, new_default)
        if is_altered and old_default:
            yield f"{alter} ALTER COLUMN {name} DROP DEFAULT"
        for step in _list_type_steps(column.type, wanted.type):
            yield f"{alter} ALTER {kind} {name} TYPE {step}"
        if is_altered and new_default:
            yield f"{alter} ALTER COLUMN {name} SET DEFAULT {new_default}"
    paired = set(pairs.values())
    for column in saved.columns:
        if column not in paired:
            default = f" DEFAULT {new_defaults[column.name]}" if column.name in new_defaults else ""
            yield f"{alter} ADD {new_kinds[column.name]} {quote_identifier(column.name)} {column.type}{default}"
    for column in present.columns:
        if column not in pairs:
            yield f"{alter} DROP {old_kinds[column.name]} {names[column]}"


def _list_type_steps(present: str, wanted: str) -> list[str]:
    """Return the types on the way. The engine only widens a number, but converts any to a text and back."""
    old, new = _NUMBER.fullmatch(present), _NUMBER.fullmatch(wanted)
    if old and new and (old[1] != new[1] or old[2] > new[2]):
        return ["VARCHAR(30)", wanted]
    return [wanted] if present != wanted else []


def _list_kinds(table: Item) -> dict[str, str]:
    tag_columns = tags.build_device_table(table).columns
    return {column.name: "TAG" if column in tag_columns else "COLUMN" for column in table.columns}


def _parse_defaults(table: Item) -> dict[str, str]:
    return {remove_quotes(name): value for name, value in _DEFAULT.findall(table.create)}


def _parse_indexes(table: Item) -> dict[str, list[str]]:
    matches = (_INDEX.fullmatch(statement.text) for statement in split_statements(table.create))
    return {remove_quotes(match["name"]): split_identifiers(match["tags"]) for match in matches if match}
