# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Completes the engine's statements for creating a table, and adapts them to other releases of the database. Pure."""

from __future__ import annotations

import re
import typing as t

from ..._engine.profiles import Version
from ..._sql.objects.change import quote_identifier, quote_identifiers
from ..._sql.statements import split_statements
from ..._sql.tokens import tokenize

# Clauses of CREATE TABLE, the first release that supports each one, and the first that does not any more (KWDB/KWDB, sql.y of V2.2.2 to V3.2.1).
_END = r"(?=$|;| WITH HASH\()"  # end of a line, to which `complete_series_create_statement` may have added a clause
_CLAUSES: tuple[tuple[re.Pattern[str], Version, Version], ...] = (
    (re.compile(rf"^\tpartition interval \w+{_END}", re.MULTILINE), (2,), (3, 1)),
    (re.compile(rf"^\tactivetime \w+(?: DICT ENCODING)?{_END}", re.MULTILINE), (2,), (3, 2)),
    (re.compile(rf" WITH HASH\(\d+\){_END}"), (3,), (99,)),
    (re.compile(r"(?: ENCODE (?:\w+|'[\w-]+'))?(?: COMPRESS \w+(?: LEVEL \w+)?)?(?=,?$)", re.MULTILINE), (3, 2), (99,)),
)
_HASH_POINTS = 2000  # default for a table without their number, as in releases before 3.0
# Names that an earlier release writes without quotes, and that are reserved words in a later one.
_RESERVED_LATER = re.compile(
    r"\b(?:assign|comment|compress|continue|cursor|each|elsif|encode|endcase|endhandler|endif|endloop|endwhile|exit|fill|found|handler"
    r"|loop|sqlexception|while)\b"
)
# The engine writes these names without quotes, whatever characters they have (KWDB/KWDB, show_create_clauses.go of V3.2.1).
_QUOTED = r'"(?:[^"]|"")+"'
_PARTITIONED_BY = re.compile(
    rf"( PARTITION BY (?:LIST|RANGE|HASH) \()(?!{_QUOTED}(?:, {_QUOTED})*\) \($)([^\n]+)(?=\) \($)", re.MULTILINE
)
_RANGE = re.compile(rf"^(\t+PARTITION )(?!{_QUOTED} VALUES FROM \()([^\n]+?)(?= VALUES FROM \()", re.MULTILINE)
_BARE_ENCODING = re.compile(r"( ENCODE )(\w+-[\w-]+)(?=[ ,\n])")


def complete_series_create_statement(create_statement: str, descriptor: t.Mapping[str, t.Any]) -> str:
    """Add hash points, partitions and tag indexes, which the engine omits, to the CREATE TABLE of a time series.

    `descriptor` is the engine's description of the table, which its EXPORT uses too (KWDB/KWDB, export.go).
    """
    first, *comments = (statement.text for statement in split_statements(create_statement))
    name = quote_identifier(descriptor["name"])
    first = f"{first.rstrip()} WITH HASH({int(descriptor['tsTable'].get('hashNum') or 0) or _HASH_POINTS})"
    indexes = [
        f"CREATE INDEX IF NOT EXISTS {quote_identifier(index['name'])} ON {name} ({quote_identifiers(index['columnNames'])})"
        for index in descriptor.get("indexes") or ()
    ]
    partitions = ", ".join(map(_format_partition, descriptor["primaryIndex"]["partitioning"].get("hashPoint") or ()))
    partitioning = [f"ALTER TABLE {name} PARTITION BY HASHPOINT ({partitions})"] if partitions else []
    return ";\n".join((first, *indexes, *partitioning, *comments))


def has_all_series_clauses(create_statement: str) -> bool:
    """Return whether the saved CREATE TABLE of a time series is complete. Earlier releases saved an incomplete one."""
    return " WITH HASH(" in create_statement


def _format_partition(partition: t.Mapping[str, t.Any]) -> str:
    """Return a partition as SQL. The engine stores its name as SQL already, with quotes if necessary."""
    if points := partition.get("hashPoints"):
        values = f"IN [{', '.join(map(str, points))}]"
    else:
        values = f"FROM ({partition.get('fromPoint') or 0}) TO ({partition.get('toPoint') or 0})"
    return f"PARTITION {partition['name']} VALUES {values}"


def add_missing_quotes(create_statement: str) -> str:
    """Add quotes that the engine omits although it requires them: for BIT-PACKING, partitions and new reserved words.

    The engine writes its own words in capitals, so a reserved word in small letters is a name.
    """
    create_statement = _BARE_ENCODING.sub(r"\1'\2'", create_statement)
    create_statement = _PARTITIONED_BY.sub(
        lambda match: match[1] + quote_identifiers(match[2].split(", ")), create_statement
    )
    create_statement = _RANGE.sub(lambda match: match[1] + quote_identifier(match[2]), create_statement)
    if not _RESERVED_LATER.search(create_statement):
        return create_statement
    words = ((kind, create_statement[start:end]) for kind, start, end in tokenize(create_statement))
    return "".join(f'"{word}"' if kind == "word" and _RESERVED_LATER.fullmatch(word) else word for kind, word in words)


def remove_unsupported_clauses(create_statement: str, release: Version | None) -> str:
    """Remove those clauses from the CREATE TABLE of a time series that a database release (None: newest) refuses."""
    for clause, since, until in _CLAUSES:
        if not since <= (release or (98,)) < until:
            create_statement = clause.sub("", create_statement)
    return create_statement
