# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Splits SQL text into statements, and tells what kind each is. Pure: imports neither kubernetes, psycopg nor Ansible."""

from __future__ import annotations

import itertools
import re
import typing as t
import unicodedata
from dataclasses import dataclass
from functools import cached_property

from .effects import Effect, find_effect, has_result_rows, has_written_no_row
from .tokens import BLANKS, SplitError, UnclosedError, tokenize

# A line such as DELIMITER \\ is for the engine's command line, not for the database. After it, \\ ends a statement.
_DELIMITER = re.compile(r"delimiter[ \t]+(\S+)[ \t\r]*(?:\n|$)", re.IGNORECASE)
_ROUTINES = ("PROCEDURE", "TRIGGER", "FUNCTION")  # releases after KWDB 3.2.2 also have functions in SQL
_QUERY_WORDS = ("SELECT", "TABLE", "VALUES", "UNION", "INTERSECT", "EXCEPT")
# Most statements of a dump are short and have no comment or escape, so their end is found without tokens.
_PLAIN = r"""[^;'"$/-]*"""
_PLAIN_INSERT = re.compile(rf"\s*(?i:INSERT|UPSERT) {_PLAIN}(?:(?:'[^'\\]*'|-(?!-)){_PLAIN}){{0,200}};")
# The engine reads these characters as letters or signs, but they look like blanks or are invisible. They come from web pages and word processors.
_CONTROLS = [*range(9), 0xB, *range(0xE, 0x20), *range(0x7F, 0xA1), 0xAD]
_SPACES = [0x1680, 0x180E, *range(0x2000, 0x200C), 0x200E, 0x200F, *range(0x2028, 0x2030), *range(0x205F, 0x2070)]
_INVISIBLE = "".join(map(chr, [*_CONTROLS, *_SPACES, 0x3000, 0x3164, 0xFEFF]))
_SEMICOLONS = "\u037e\ufe14\ufe54\uff1b"
_LOOKALIKE = re.compile(f"[{re.escape(_INVISIBLE)}{_SEMICOLONS}]")


@dataclass(frozen=True)
class Statement:
    """A SQL statement without its semicolon."""

    number: int  # counted from 1 over all statements of a task; 0 for the collection's own
    text: str
    line: int = 1  # the line of the file or option in which its text starts, counted from 1

    def find_start(self) -> int:
        """Return the position of the first word in the text, which may begin with comments."""
        return next((start for kind, start, _end in tokenize(self.text) if kind != "blank"), 0)

    def find_line(self) -> int:
        """Return the line of the first word."""
        return self.line + self.text.count("\n", 0, self.find_start())

    @cached_property
    def words(self) -> tuple[str, ...]:
        """The statement's first three words in upper case, ignoring comments and opening parentheses."""
        words_found: list[str] = []
        for kind, start, end in tokenize(self.text):
            if kind == "word":
                words_found.append(self.text[start:end].upper())
            elif kind != "blank" and self.text[start:end] != "(":
                break
            if len(words_found) == 3:
                break
        return tuple(words_found)

    @property
    def keyword(self) -> str:
        return self.words[0] if self.words else ""

    @cached_property
    def effect(self) -> Effect:
        return find_effect(self.text)

    @property
    def is_transaction_control(self) -> bool:
        return self.effect is Effect.TRANSACTION

    @property
    def begins_transaction(self) -> bool:
        return self.keyword in ("BEGIN", "START")

    @property
    def ends_transaction(self) -> bool:
        if self.keyword == "RELEASE":  # of the savepoint for retries, it commits
            return self.words[-1].endswith("_RESTART")
        return self.keyword in ("COMMIT", "END", "ROLLBACK", "ABORT") and "TO" not in self.words

    @property
    def is_query(self) -> bool:
        """Whether the statement certainly returns one result, which may be large."""
        return self.is_read_only and self.keyword in ("SELECT", "TABLE", "WITH")

    @property
    def sets_cluster_setting(self) -> bool:
        return self.words[1:] == ("CLUSTER", "SETTING") and self.keyword in ("SET", "RESET")

    @property
    def is_read_only(self) -> bool:
        """Whether the statement is known to only read, so that it may be sent twice."""
        return self.effect is Effect.READ

    @property
    def may_write(self) -> bool:
        return self.effect is Effect.WRITE

    @property
    def commits_in_parts(self) -> bool:
        """Whether some of the statement's changes may stay although it fails."""
        return self.keyword in ("CALL", "IMPORT")

    @property
    def returns_rows(self) -> bool:
        """Whether the statement returns rows. The command line's output does not show that."""
        return has_result_rows(self.text)

    def has_changed(self, command_tag: str | None) -> bool:
        """Return whether the statement may have changed something, after it has succeeded with this tag."""
        return self.may_write and not has_written_no_row(self.text, command_tag or "")


def split_statements(text: str) -> list[Statement]:
    """Split a text into statements, without those that consist only of comments. Raise SplitError if a quote or comment is not closed."""
    return list(iterate_statements(text))


def iterate_statements(source: str | t.Iterator[str], first_number: int = 1) -> t.Iterator[Statement]:
    """Yield each statement of a text before the next one is read. The text may come in pieces, cut anywhere.

    As in the engine (KWDB 3.2.1, scanOneStmt in kwbase/pkg/sql/parser/parse.go), a semicolon between BEGIN and END of a procedure or trigger does not
    end the statement.
    """
    numbers = itertools.count(first_number)
    pieces = iter([source]) if isinstance(source, str) else source
    text = delimiter = ""
    start = 0
    line = 1  # at `start`
    while True:
        try:
            end, next_start, next_delimiter = _find_statement_end(text, start, delimiter)
            unclosed = None
        except UnclosedError as error:
            unclosed = UnclosedError(error.line + line - 1 - text.count("\n", 0, start), error.description)
            next_start = None
        may_go_on = next_start is None or next_start + len(delimiter) >= len(text)
        # The text at least doubles, so that a long statement is not scanned again for each piece.
        if may_go_on and (more := _join_pieces(pieces, len(text) - start)):
            text = text[start:] + more
            start = 0
            continue
        if unclosed:
            raise unclosed
        if statement := text[start:end].strip(BLANKS + _INVISIBLE):
            yield Statement(next(numbers), statement, line + text.count("\n", start, text.index(statement[0], start)))
        if next_start is None:
            return
        line += text.count("\n", start, next_start)
        start, delimiter = next_start, next_delimiter


def _join_pieces(pieces: t.Iterator[str], length: int) -> str:
    """Take pieces until they are longer than `length`, or none is left."""
    text = ""
    for piece in pieces:
        text += piece
        if len(text) > length:
            break
    return text


def _find_statement_end(text: str, start: int, delimiter: str) -> tuple[int, int | None, str]:
    """Find the end of the statement that begins at `start`. An empty statement ends at `start`.

    Return its end, the start of the next statement (None if there is none), and the delimiter in force there.
    """
    if not delimiter and (plain := _PLAIN_INSERT.match(text, start)):
        return plain.end() - 1, plain.end(), delimiter
    has_content = False  # whether there is more than blanks and comments
    previous_word, is_routine, depth = "", False, 0
    for kind, begin, end in tokenize(text, start, delimiter):
        if kind == "mark" or (kind == "sign" and depth == 0 and text[begin] == ";"):
            return (begin if has_content else start), end, delimiter
        if kind == "word":
            word = text[begin:end].upper() if end - begin <= len("ENDHANDLER") else ""
            delimiter_line = None if has_content or word != "DELIMITER" else _DELIMITER.match(text, begin)
            if delimiter_line:
                return start, delimiter_line.end(), "" if delimiter_line[1] == ";" else delimiter_line[1]
            is_routine = is_routine or (previous_word == "CREATE" and word in _ROUTINES)
            if is_routine and word in ("BEGIN", "CASE"):
                depth += 1
            elif is_routine and depth and word in ("END", "ENDHANDLER"):
                depth -= 1
            previous_word = word
        elif kind != "blank":
            previous_word = ""
        has_content = has_content or kind != "blank"
    return (len(text) if has_content else start), None, delimiter


def add_limit_all(query: str) -> str:
    """Add `LIMIT ALL` to a query without a limit, and return other statements unchanged.

    Otherwise the engine limits the result to the cluster setting `sql.auto_limit.quantity` (KWDB 3.2.1, addAutoLimit in
    kwbase/pkg/sql/parser/parse.go).
    """
    if Statement(0, query).keyword not in ("WITH", "PREPARE", *_QUERY_WORDS):
        return query
    depths: dict[str, int] = {}  # the least of each keyword
    depth = last_end = 0
    previous = ""
    for kind, start, end in tokenize(query):
        if kind == "blank":
            continue
        word = query[start:end].upper()
        depth += (word in ("(", "[")) - (word in (")", "]"))
        if previous == "AS" and not depth and "PREPARE" in depths:
            return query[:start] + add_limit_all(query[start:])
        if kind == "word" and previous not in (".", "AS"):  # there it would be a name
            depths[word] = min(depth, depths.get(word, depth))
        previous, last_end = word, end
    outermost = min((depths[word] for word in _QUERY_WORDS if word in depths), default=0)
    has_limit = any(depths[word] <= outermost for word in ("LIMIT", "FETCH") if word in depths)
    if has_limit or depths.get("RETURNING") == 0 or not has_result_rows(query):
        return query
    return f"{query[:last_end]} LIMIT ALL"


def refuse_client_commands_and_lookalikes(statement: Statement) -> None:
    """Raise SplitError for COPY, a psql command such as `\\d`, or a character that only looks like a space or semicolon."""
    text = statement.text
    if not statement.keyword and text.startswith("\\", statement.find_start()):
        command = text[statement.find_start() :].split()[0]
        why = f"{command} is a command of a client program, not of the database; leave it out"
        raise SplitError(f"line {statement.find_line()}: {why}")
    if statement.keyword == "COPY":
        why = "COPY is not supported; make the dump with INSERT statements (pg_dump --inserts), or IMPORT a CSV file"
        raise SplitError(f"line {statement.find_line()}: {why}")
    if not _LOOKALIKE.search(text):
        return
    for kind, start, end in tokenize(text):
        if kind in ("word", "number", "sign") and (match := _LOOKALIKE.search(text, start, end)):
            before = text[: match.start()]
            name = unicodedata.name(match[0], "control character").lower()
            meant = "semicolon" if match[0] in _SEMICOLONS else "space"
            problem = f"{name} (U+{ord(match[0]):04X}) only looks like a {meant}; replace it by a plain {meant}"
            line, column = statement.line + before.count("\n"), len(before) - before.rfind("\n")
            raise SplitError(f"line {line}, column {column}: {problem}")
