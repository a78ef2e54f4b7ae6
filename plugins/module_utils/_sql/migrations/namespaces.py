# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Tells whether a statement can reach a time series, whose changes stay after a rollback. Pure."""

from __future__ import annotations

import itertools
from collections.abc import Iterator

from ..table_names import list_table_names
from .words import split_words

_SERIES_PHRASES = {("ts", "database"), ("primary", "tags"), ("primary", "attributes"), ("set_config", "(")}


class Namespaces:
    """The names that can stand before that of a table."""

    def __init__(self, series: set[str], relational: set[str]) -> None:
        self.series = series  # databases
        self.relational = relational  # databases and schemas

    def admit_as_relational(self, statement: str) -> bool:
        """Return whether a statement certainly leaves time series alone, and note the names that it creates.

        A file begins in a relational database, and neither views nor triggers lead to time series, so it has to name
        another database. An unknown name counts as one of time series, which was renamed or dropped since.
        """
        words = split_words(statement)
        if {"call", *self.series}.intersection(words) or _SERIES_PHRASES.intersection(itertools.pairwise(words)):
            return False
        if words[1:2] in (["database"], ["schema"]):
            if words[0] == "create":
                self.relational.update(words[2:3])
            elif words[3:5] == ["rename", "to"]:
                self.relational.update(words[5:])
        qualifiers = {name[0] for name in list_table_names(statement) if name[1:]}
        return self.relational.issuperset({*qualifiers, *_iterate_namespaces(words)})


def _iterate_namespaces(words: list[str]) -> Iterator[str]:
    """Yield what may be the name of a database. An expression in its place is yielded as one text."""
    triples = list(zip(["", *words], words, [*words[1:], ""], strict=False))
    aliases = {"new", "old", "excluded", *(word for _before, word, after in triples if after != ".")}
    for position, (before, word, after) in enumerate(triples):
        if after == "." and before != "." and word not in aliases and word[:1] not in "0123456789)":
            yield word
        elif (before, word) == ("", "use"):
            yield " ".join(words[1:])
        elif word == "database" and words[0] == "set":
            yield " ".join(words[position + 2 :])
        elif word == "database" and before in ("alter", "drop", "on"):
            yield after
