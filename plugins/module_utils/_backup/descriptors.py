# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Reads what the engine's CREATE statements omit, from the descriptors in which it stores its definitions."""

from __future__ import annotations

import json
import typing as t
from dataclasses import replace

from .._sql.objects.change import quote_identifier, quote_identifiers
from .items import Item, RunQuery

Descriptor = dict[str, t.Any]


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
    """Add the owners of sequences and the indexes of materialized views. Do not validate keys that are NOT VALID."""
    ids = [item.id for item in items if item.validate or item.kind == "sequence" or item.is_materialized_view]
    descriptors = read_descriptors(run_query, ids)

    def complete(item: Item, descriptor: Descriptor) -> Item:
        if item.kind == "sequence":
            return replace(item, alter=tuple(_format_owner(run_query, item, descriptor)))
        if item.is_materialized_view:
            return replace(item, alter=tuple(_format_index(item, index) for index in descriptor["indexes"]))
        names = [key["name"] for key in descriptor.get("outboundFks", ()) if key["validity"] != "Validated"]
        ends = tuple(f" VALIDATE CONSTRAINT {text}" for name in names for text in (name, quote_identifier(name)))
        return replace(item, validate=tuple(statement for statement in item.validate if not statement.endswith(ends)))

    return [complete(item, descriptors[item.id]) if item.id in descriptors else item for item in items]


def _format_owner(run_query: RunQuery, sequence: Item, descriptor: Descriptor) -> t.Iterator[str]:
    """Yield the statement that ties a sequence to the column with which it is dropped, if there is one."""
    owner = (descriptor.get("sequenceOpts") or {}).get("sequenceOwner") or {}
    if not (table_id := owner.get("ownerTableId")):
        return
    query = "SELECT database_name, schema_name, name FROM system.kwdb_internal.tables WHERE state = 'PUBLIC'"
    for table in run_query(f"{query} AND table_id = {table_id}"):
        for column in read_descriptors(run_query, [table_id])[table_id]["columns"]:
            if column["id"] == owner["ownerColumnId"]:
                yield f"ALTER SEQUENCE {sequence.sql_name} OWNED BY {quote_identifier(*table.values(), column['name'])}"


def _format_index(view: Item, index: Descriptor) -> str:
    directions = zip(index["columnNames"], index["columnDirections"], strict=True)
    columns = ", ".join(f"{quote_identifier(name)} {direction}" for name, direction in directions)
    kind = "INVERTED INDEX" if index["type"] == "INVERTED" else "UNIQUE INDEX" if index["unique"] else "INDEX"
    stored = f" STORING ({quote_identifiers(index['storeColumnNames'])})" if index["storeColumnNames"] else ""
    return f"CREATE {kind} {quote_identifier(index['name'])} ON {view.sql_name} ({columns}){stored}"
