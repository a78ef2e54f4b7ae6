# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Splits SQL text into tokens, as the database does. Pure."""

from __future__ import annotations

import re
import typing as t
from functools import lru_cache

# The rules of the engine's scanner (KWDB 3.2.1, kwbase/pkg/sql/parser/scan.go): a doubled quote escapes a quote, a backslash escapes only in
# e'..' and b'..', a string continues in a string on the next line, and every character beyond ASCII may be part of a name.
BLANKS = " \t\r\n\f"
# Letters are given by what they are not, because a pattern that lists all of them takes long to compile.
_ENDS_WORD = r"\x00-\x20\x7f" + re.escape("!\"#%&'()*+,-./:;<=>?@[\\]^`{|}~")
_LETTER = f"[^{_ENDS_WORD}0-9$]"
_IN_WORD = f"[^{_ENDS_WORD}]"
_TOKEN = rf"""
      (?P<blank> [{BLANKS}]+ | --[^\n]* )
    | (?P<string> '[^']*'(?!['{BLANKS}]) )
    | (?P<opening> [eEb]?' | " | /\*(?!\+) | \${_LETTER}*\$ )
    | (?P<word> {_LETTER}{_IN_WORD}* )
    | (?P<number> [0-9]+(?:[eE][-+]?[0-9]+|[xX][0-9A-Fa-f]+)? )
    | (?P<sign> // | \#- | \$(?:[0-9]+|{_LETTER}*) | . )
    """
_CONTINUED = rf"(?=[ \t\r\f]*\n)[{BLANKS}]+"  # between a string and its continuation on another line
_QUOTES = {
    "'": re.compile(rf"'(?:'|{_CONTINUED}')?"),
    '"': re.compile(rf'"(?:"|{_CONTINUED}")?'),
    "\\": re.compile(rf"\\.|'(?:'|{_CONTINUED}')?", re.DOTALL),  # of strings in which a backslash escapes
}


class SplitError(ValueError):
    """Raised for text that is not SQL. The message begins with the number of the line."""


class UnclosedError(SplitError):
    """Raised for a quote or comment without an end."""

    def __init__(self, line: int, description: str) -> None:
        super().__init__(f"line {line}: this {description} is not closed")
        self.line = line
        self.description = description


class Token(t.NamedTuple):
    """A token of SQL text: the characters from `start` up to, but without, `end`."""

    kind: str  # blank (also a comment), string, name (in quotes), dollar (a string between $$), word, number, sign or mark
    start: int
    end: int


@lru_cache(maxsize=8)
def _compile_token_pattern(delimiter: str) -> re.Pattern[str]:
    """Return the regular expression for one token. `delimiter`, if not empty, ends a statement like a semicolon."""
    token = _TOKEN.replace(_IN_WORD, f"[^{_ENDS_WORD}$]") if "$" in delimiter else _TOKEN  # END$$ is not one word
    return re.compile(f"(?P<mark>{re.escape(delimiter)})|{token}" if delimiter else token, re.VERBOSE | re.DOTALL)


def tokenize(text: str, position: int = 0, delimiter: str = "") -> t.Iterator[Token]:
    """Yield the tokens of a text from a position on. Raise SplitError if a quote or comment is not closed."""
    expression = _compile_token_pattern(delimiter)
    while position < len(text):
        for match in expression.finditer(text, position):
            kind, start, position = t.cast(str, match.lastgroup), match.start(), match.end()
            if kind == "opening":
                kind, position = _scan_quoted_token(text, start, match[0])
                yield Token(kind, start, position)
                break  # search again after the closing quote
            yield Token(kind, start, position)


def _scan_quoted_token(text: str, start: int, opening: str) -> tuple[str, int]:
    """Return the kind and the end position of the string, quoted name or block comment that begins at `start`."""
    inside = start + len(opening)
    if opening[0] == "/":
        kind, description, end = "blank", "comment", _find_comment_end(text, inside)
    elif opening[0] == "$":
        closing = re.compile(re.escape(opening)).search(text, inside)
        kind, description, end = "dollar", f"text after {opening}", closing.end() if closing else None
    else:
        kind, description = ("name", "name in quotes") if opening == '"' else ("string", "string")
        quotes = _QUOTES["\\" if len(opening) == 2 else opening]
        end = next((match.end() for match in quotes.finditer(text, inside) if match[0] == opening[-1]), None)
    if end is None:
        raise UnclosedError(text.count("\n", 0, start) + 1, description)
    return kind, end


def _find_comment_end(text: str, inside: int) -> int | None:
    """Return the position after a block comment, which may contain nested ones; None if it is not closed."""
    depth = 1
    for match in re.compile(r"/\*|\*/").finditer(text, inside):
        depth += 1 if match[0] == "/*" else -1
        if depth == 0:
            return match.end()
    return None
