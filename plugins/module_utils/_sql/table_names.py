# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Finds and changes the names of tables, views and sequences in SQL text. Pure.

The text is read token by token, so that strings and comments are not mistaken for names.
"""

from __future__ import annotations

import typing as t

from .objects.change import quote_identifier, quote_literal
from .tokens import tokenize

TableName = tuple[str, ...]  # the parts of a name without quotes: `("shop", "public", "items")` or `("items",)`
RenameTable = t.Callable[[TableName], TableName]  # returns the new name, with the same number of parts

# Keywords that the name of a table follows.
_BEFORE_A_TABLE = frozenset({"FROM", "INTO", "JOIN", "PARENT", "REFERENCES", "SEQUENCE", "TABLE", "UPDATE", "VIEW"})
# Keywords that may stand between the keyword and the name, as in DROP TABLE IF EXISTS items.
_BETWEEN = frozenset({"EXISTS", "IF", "LATERAL", "NOT", "ONLY"})
# Keywords after which no table name is expected any more.
_END_OF_TABLES = frozenset(
    {"GROUP", "HAVING", "LIMIT", "ON", "ORDER", "RETURNING", "SELECT", "SET", "UNION", "VALUES", "WHERE"}
)
# Keywords, and the word before each, that a name with a table in it follows: COMMENT ON COLUMN items.price, COMMENT ON INDEX items@sold.
_BEFORE_A_PART = frozenset({("COLUMN", "ON"), ("INDEX", "ON"), ("INDEX", "OF"), ("INDEX", "")})
# Functions whose first argument is a string with the name of a sequence.
_SEQUENCE_FUNCTIONS = frozenset({"CURRVAL", "NEXTVAL", "SETVAL"})


def rename_tables(text: str, rename: RenameTable) -> str:
    """Return the SQL text with each table name replaced by `rename(name)`. Raise SplitError for an unclosed quote."""
    return _TableRenamer(text, rename).replace_table_names()


def list_table_names(text: str) -> list[TableName]:
    """Return the names of all tables in the text, in their order. A name may occur several times."""
    names: list[TableName] = []

    def record_name(name: TableName) -> TableName:
        names.append(name)
        return name

    rename_tables(text, record_name)
    return names


class _Word(t.NamedTuple):
    kind: str
    start: int
    end: int
    text: str  # in capitals; empty for strings and names in quotes


class _Scope:
    """The parser's state within one pair of parentheses."""

    def __init__(self, expects_table: bool = False) -> None:
        self.expects_table = expects_table  # whether the next name is a table's
        self.lists_tables = expects_table  # whether the name after a comma is a table's, too
        self.is_query = False  # whether FROM belongs to a query, and not to extract(day FROM time)


class _TableRenamer:
    """Reads statements from left to right, and replaces the names of tables."""

    def __init__(self, text: str, rename: RenameTable) -> None:
        self.text, self.rename = text, rename
        self.words = [
            _Word(*token, text[token.start : token.end].upper() if token.kind in ("word", "sign") else "")
            for token in tokenize(text)
            if token.kind != "blank"
        ]
        first_words = {word.text for word in self.words[:6]}
        self.is_routine = bool(first_words & {"PROCEDURE", "TRIGGER"})
        # Whether the next ON is followed by a table, as in CREATE INDEX … ON items. A later ON begins a condition.
        self.table_follows_on = bool(first_words & {"INDEX", "TRIGGER"})
        self.output: list[str] = []
        self.copied = 0  # up to this position, the text is in `output`

    def replace_table_names(self) -> str:
        scopes, position = [_Scope()], 0
        while position < len(self.words):
            word, scope = self.words[position], scopes[-1]
            parts = self._collect_dotted_name(position)
            is_expected_table = scope.expects_table and word.text not in _BETWEEN | _END_OF_TABLES
            if parts and (len(parts) > 1 or word.kind == "name" or is_expected_table):
                self._replace_table_name(parts, scope, self._get_word_at(position - 1))
                position += 2 * len(parts) - 1
                continue
            if word.text == "(":
                scopes.append(_Scope(scope.expects_table))
            elif word.text == ")" and len(scopes) > 1:
                scopes.pop()
            elif word.text == ";":
                scopes = [_Scope()]
            elif word.text == ",":
                scope.expects_table = scope.lists_tables
            elif word.kind == "word":
                self._note_whether_table_follows(position, scope)
            elif word.kind == "string":
                if self._get_word_at(position - 1) == "(" and self._get_word_at(position - 2) in _SEQUENCE_FUNCTIONS:
                    self._replace_sequence_name_in_string(word)
            elif word.kind == "dollar" and self.is_routine:
                self._replace_names_in_procedure_body(word)
            position += 1
        return "".join([*self.output, self.text[self.copied :]])

    def _get_word_at(self, position: int) -> str:
        return self.words[position].text if 0 <= position < len(self.words) else ""

    def _collect_dotted_name(self, position: int) -> list[_Word]:
        """Return the parts of the name that begins at this position, such as `shop`, `public` and `items`."""
        words: list[_Word] = []
        while position < len(self.words) and (
            self.words[position].kind in ("word", "name") or (words and self._get_word_at(position) == "*")
        ):
            words.append(self.words[position])
            if self._get_word_at(position + 1) != ".":
                break
            position += 2
        return words

    def _note_whether_table_follows(self, position: int, scope: _Scope) -> None:
        word, before = self._get_word_at(position), self._get_word_at(position - 1)
        if word in _BEFORE_A_TABLE:
            has_other_meaning = (word == "UPDATE" and before in ("AFTER", "BEFORE", "FOR", "ON", "OR")) or (
                word == "FROM" and (before == "DISTINCT" or not scope.is_query)
            )
            if not has_other_meaning:
                scope.expects_table, scope.lists_tables = True, scope.lists_tables or word == "FROM"
        elif word == "ON" and self.table_follows_on:
            scope.expects_table, self.table_follows_on = True, False
        elif (word, before) in _BEFORE_A_PART:
            scope.expects_table = True
        elif word in _END_OF_TABLES or word == "DELETE":
            scope.expects_table, scope.lists_tables = False, scope.lists_tables and word == "ON"
            scope.is_query = scope.is_query or word in ("SELECT", "DELETE")

    def _replace_table_name(self, parts: list[_Word], scope: _Scope, previous_word: str) -> None:
        """Replace a table's name. In a column's name, such as `shop.items.price`, replace only the table part."""
        table_parts = len(parts)
        if not scope.expects_table or previous_word == "COLUMN":
            table_parts = table_parts - 1 if table_parts > 2 or previous_word == "COLUMN" else 0
        scope.expects_table = False
        old_name = tuple(self._unquote_name(word) for word in parts[:table_parts])
        for word, old, new in zip(parts, old_name, self.rename(old_name) if old_name else (), strict=False):
            if new != old:
                self._replace_word(word, quote_identifier(new))

    def _unquote_name(self, word: _Word) -> str:
        text = self.text[word.start : word.end]
        return text[1:-1].replace('""', '"') if word.kind == "name" else text.lower()

    def _replace_sequence_name_in_string(self, word: _Word) -> None:
        prefix, _quote, old = self.text[word.start : word.end - 1].partition("'")
        old = old.replace("''", "'")
        if prefix:  # the engine writes e'…' for a name with an apostrophe, a backslash or other than ASCII
            old = old.encode("latin-1", "backslashreplace").decode("unicode_escape")
        new = rename_tables(f"TABLE {old}", self.rename)[6:]
        if new != old:
            self._replace_word(word, quote_literal(new))

    def _replace_names_in_procedure_body(self, word: _Word) -> None:
        """Replace table names in a text between `$$` if it begins with BEGIN. Any other such text is a string."""
        text = self.text[word.start : word.end]
        mark = text[: text.index("$", 1) + 1]
        body = text[len(mark) : -len(mark)]
        if body.upper().split()[:1] == ["BEGIN"]:
            self._replace_word(word, f"{mark}{rename_tables(body, self.rename)}{mark}")

    def _replace_word(self, word: _Word, text: str) -> None:
        self.output += [self.text[self.copied : word.start], text]
        self.copied = word.end
