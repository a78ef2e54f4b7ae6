# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Tells which existing table a statement would drop or empty. Pure."""

from __future__ import annotations

import itertools
import typing as t
from collections.abc import Iterable, Iterator

from .words import split_words


class Table(t.NamedTuple):
    database: str
    schema: str
    name: str

    def __str__(self) -> str:
        return f"{self.database}.{self.name}" if self.schema == "public" else ".".join(self)


class ExistingTables:
    """Follows tables through statements that may rename them, or change the current database."""

    def __init__(self, tables: Iterable[Table]) -> None:
        self.database = ""  # the current one
        self._names = {table: table for table in tables}  # what each is called by now
        self._routines: dict[str, list[str]] = {}  # the words of procedures and prepared statements

    def find_lost(self, statement: str) -> Table | None:
        """Return a table that the next statement drops or empties."""
        match words := split_words(statement):
            case ["use", name] | ["set", "database", _, name] | ["set", "session", "database", _, name]:
                self.database = name
            case ["drop", "database", name, *_] if name == self.database:
                self.database = "defaultdb"  # the engine moves the session there
                return next(self._iterate_lost(words), None)
            case ["alter", "database", old, "rename", "to", new]:
                for table in self._select("database", [old]):
                    self._names[table] = self._names[table]._replace(database=new)
            case ["alter", "table", *rest] if ("rename", "to") in itertools.pairwise(rest):
                self._rename(_read_names(rest)[0], _read_names(rest[rest.index("to") + 1 :])[0])
            case ["create", "procedure", *rest] | ["prepare", *rest]:
                self._routines[_read_names(rest)[0][-1]] = rest
            case ["call" | "execute", *rest]:
                return next(self._iterate_lost(self._routines.get(_read_names(rest)[0][-1], [])), None)
            case [command, *_] if command not in ("create", "grant", "revoke"):
                return next(self._iterate_lost(words), None)
        return None

    def _rename(self, old: list[str], new: list[str]) -> None:
        for table in self._select("table", old):
            match new:
                case [name]:
                    self._names[table] = self._names[table]._replace(name=name)
                case [database, name] if database not in ("public", table.schema):
                    self._names[table] = Table(database, "public", name)
                case [_, _] | [_, _, _]:
                    self._names[table] = Table(*[self.database, *new][-3:])

    def _iterate_lost(self, words: list[str]) -> Iterator[Table]:
        for position, (word, after) in enumerate(itertools.pairwise(words)):
            kind, start = "table", position + 2
            if word == "drop" and after in ("table", "schema", "database"):
                kind = after
            elif word == "truncate":
                start = position + 1 + (after == "table")
            elif (word, after) != ("delete", "from") or _has_condition(words[start:]):
                continue
            for name in _read_names(words[start:]):
                yield from self._select(kind, name)

    def _select(self, kind: str, name: list[str]) -> list[Table]:
        """Return the tables that the name of a table, schema or database can mean, with any search path."""

        def list_names(table: Table) -> list[list[str]]:
            if kind == "database":
                return [[table.database]]
            local = [[table.schema]] if kind == "schema" else [[table.name], [table.schema, table.name]]
            full = [[table.database, *parts] for parts in local]
            return full + local if table.database == self.database else full

        return [table for table, current in self._names.items() if name in list_names(current)]


def _read_names(words: list[str]) -> list[list[str]]:
    """Return the parts of each name in a list such as `shop.items, orders` at the beginning of the words."""
    names: list[list[str]] = [[]]
    words = [word for word in words if word not in ("only", "*")] or [""]
    for word, after in itertools.zip_longest(words[::2], words[1::2]):
        names[-1].append(word)
        if after == ",":
            names.append([])
        elif after != ".":
            break
    return names


def _has_condition(words: list[str]) -> bool:
    """Return whether the rest of a DELETE selects rows. A constant, as in WHERE 1 = 1, does not."""
    clauses = itertools.takewhile(lambda word: word not in (";", ")", "]", "returning"), words)
    condition = itertools.dropwhile(lambda word: word != "where", clauses)
    return any(word not in ("where", "true", "=", "(") and not word.isdigit() for word in condition)
