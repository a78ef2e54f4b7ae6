# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Reads what the engine's CREATE statements omit, from the descriptors in which it stores its definitions."""

from __future__ import annotations

import json
import re
import typing as t
from dataclasses import replace

from ..._sql.objects.change import quote_identifier, quote_identifiers
from .items import PRIMARY_KEY, TABLE_NAME, Item, RunQuery

Descriptor = dict[str, t.Any]
Names = t.Mapping[int, tuple[str, str, str]]  # database, schema and name of every table, by id

_TABLES = "SELECT table_id, database_name, schema_name, name FROM kwdb_internal.tables WHERE state = 'PUBLIC' LIMIT ALL"
_PARENT = re.compile(rf"(?<=\) INTERLEAVE IN PARENT ){TABLE_NAME}")
_REFERENCED = re.compile(rf"(?<=\) REFERENCES ){TABLE_NAME}")


def read_descriptors(run_query: RunQuery, ids: t.Collection[int]) -> dict[int, Descriptor]:
    """Return the descriptors of these tables, views or sequences, by id."""
    if not ids:
        return {}
    description = "kwdbdb_internal.pb_to_json('kwbase.sql.sqlbase.Descriptor', descriptor)::STRING"
    rows = run_query(
        f"SELECT id, {description} AS description FROM system.descriptor WHERE id IN ({', '.join(map(str, ids))})"
    )
    return {row["id"]: json.loads(row["description"])["table"] for row in rows}


def complete_statements(run_query: RunQuery, items: t.Sequence[Item]) -> list[Item]:
    """Add the schemas of referenced tables, the owners of sequences, and the indexes of materialized views."""
    descriptors = read_descriptors(run_query, [item.id for item in items if _may_be_incomplete(item)])
    rows = run_query(_TABLES) if descriptors else []
    names = {row["table_id"]: (row["database_name"], row["schema_name"], row["name"]) for row in rows}

    def complete(item: Item, descriptor: Descriptor) -> Item:
        if item.kind == "sequence":
            return replace(item, alter=tuple(_format_owner(run_query, item, descriptor, names)))
        if item.is_materialized_view:
            return replace(item, alter=tuple(_format_index(item, index) for index in descriptor["indexes"]))
        return _complete_references(_add_omitted_key(item, descriptor["primaryIndex"]), descriptor, names)

    return [complete(item, descriptors[item.id]) if item.id in descriptors else item for item in items]


def _may_be_incomplete(item: Item) -> bool:
    has_shards = any(column.hidden and column.computed for column in item.columns)
    return bool(
        item.alter or item.kind == "sequence" or item.is_materialized_view or has_shards or _PARENT.search(item.create)
    )


def _add_omitted_key(table: Item, key: Descriptor) -> Item:
    """Add a hash-sharded primary key that CREATE TABLE LIKE has copied. The engine takes it for a hidden row number."""
    shards = {column.name for column in table.columns if column.hidden and column.computed}
    if PRIMARY_KEY.search(table.create) or key["columnNames"][0] not in shards:
        return table
    line = f",\n\tCONSTRAINT {quote_identifier(key['name'])} PRIMARY KEY ({_format_index_columns(key)})"
    return replace(table, create=table.create.replace(",\n\tFAMILY ", f"{line},\n\tFAMILY ", 1))


def _complete_references(table: Item, descriptor: Descriptor, names: Names) -> Item:
    """Write the full names of parents and referenced tables. Do not validate foreign keys that are NOT VALID."""

    def qualify(statement: str, reference: re.Pattern[str], table_id: int) -> str:
        name = names.get(table_id)
        return reference.sub(lambda _match: quote_identifier(*name), statement, count=1) if name else statement

    def qualify_parent(statement: str, index: Descriptor) -> str:
        ancestors = index["interleave"]["ancestors"]
        return qualify(statement, _PARENT, ancestors[-1]["tableId"]) if ancestors else statement

    def complete(statement: str) -> str:
        for key in descriptor["outboundFks"]:
            if _has_name(statement, " ADD CONSTRAINT {} FOREIGN KEY ", key):
                return qualify(statement, _REFERENCED, key["referencedTableId"])
        for index in descriptor["indexes"]:
            if _has_name(statement, " INDEX {} ON ", index):
                return qualify_parent(statement, index)
        return statement

    unvalidated = [key for key in descriptor["outboundFks"] if key["validity"] != "Validated"]
    return replace(
        table,
        create=qualify_parent(table.create, descriptor["primaryIndex"]),
        alter=tuple(map(complete, table.alter)),
        validate=tuple(
            statement
            for statement in table.validate
            if not any(_has_name(f"{statement};", " VALIDATE CONSTRAINT {};", key) for key in unvalidated)
        ),
    )


def _has_name(statement: str, template: str, part: Descriptor) -> bool:
    return any(template.format(text) in statement for text in (part["name"], quote_identifier(part["name"])))


def _format_owner(run_query: RunQuery, sequence: Item, descriptor: Descriptor, names: Names) -> t.Iterator[str]:
    """Yield the statement that ties a sequence to the column with which it is dropped, if there is one."""
    owner = descriptor["sequenceOpts"].get("sequenceOwner") or {}
    if (table_id := owner.get("ownerTableId", 0)) in names:
        for column in read_descriptors(run_query, [table_id])[table_id]["columns"]:
            if column["id"] == owner["ownerColumnId"]:
                yield f"ALTER SEQUENCE {sequence.sql_name} OWNED BY {quote_identifier(*names[table_id], column['name'])}"


def _format_index_columns(index: Descriptor) -> str:
    directions = zip(index["columnNames"], index["columnDirections"], strict=True)
    return ", ".join(f"{quote_identifier(name)} {direction}" for name, direction in directions)


def _format_index(view: Item, index: Descriptor) -> str:
    columns = _format_index_columns(index)
    kind = "INVERTED INDEX" if index["type"] == "INVERTED" else "UNIQUE INDEX" if index["unique"] else "INDEX"
    stored = f" STORING ({quote_identifiers(index['storeColumnNames'])})" if index["storeColumnNames"] else ""
    return f"CREATE {kind} {quote_identifier(index['name'])} ON {view.sql_name} ({columns}){stored}"
