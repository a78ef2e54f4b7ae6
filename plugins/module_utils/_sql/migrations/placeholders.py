# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Replaces Flyway's placeholders, such as `${owner}`. Their names ignore case, and their values may be secrets. Pure."""

from __future__ import annotations

import re
from collections.abc import Collection, Mapping
from dataclasses import dataclass, field, replace

from ..._common.errors import InputError
from ..._common.unquoted_texts import may_differ_from_typed
from ..errors import SqlError
from ..tokens import tokenize

_PLACEHOLDER = re.compile(r"""\$\{([^{}$'"\n]+)\}""")
_PROCEDURE_BODY = re.compile(r"(\$\w*\$)(\s*BEGIN\b.*)\1", re.IGNORECASE | re.DOTALL)
_NAMED_AS_PASSWORD = re.compile(r"'\$\{[^}]*(?:password|passwd|pwd)\}'", re.IGNORECASE)
_BUILT_IN = "flyway:"


@dataclass(frozen=True)
class Placeholders:
    """The values of placeholders, by their names in lower case."""

    values: Mapping[str, str] = field(default_factory=dict, repr=False)
    unquoted: frozenset[str] = frozenset()  # the names whose values YAML may have changed

    @classmethod
    def parse(cls, given: Mapping[str, object]) -> Placeholders:
        values = {}
        for name, value in given.items():
            if isinstance(value, (dict, list)) or "\0" in str(value):
                raise InputError("placeholders", f"the value of {name} must be a text without NUL characters")
            if value is not None:
                values[str(name).lower()] = str(value).lower() if isinstance(value, bool) else str(value)
        return cls(values, frozenset(str(name).lower() for name in given if may_differ_from_typed(given[name])))

    def add_built_in(self, **values: str) -> Placeholders:
        return replace(self, values={**{_BUILT_IN + name: value for name, value in values.items()}, **self.values})

    def list_missing(self, text: str) -> list[str]:
        """Return the placeholders of a text that have no value, as they are written."""
        return sorted({match[0] for match in _PLACEHOLDER.finditer(text) if match[1].lower() not in self.values})

    def refuse_unquoted(self, text: str, file: str) -> None:
        """Raise InputError if a text uses a value that may not be the one that the user has typed."""
        used = {match[1].lower() for match in _PLACEHOLDER.finditer(text)}
        if names := ", ".join(sorted(used & self.unquoted)):
            problem = f"{file} uses {names}, which YAML has read as a number or boolean (012 as 10, NO as false)"
            raise InputError("placeholders", f"{problem}; put the value in quotes")

    def fill_verbatim(self, text: str) -> str:
        return _PLACEHOLDER.sub(lambda match: self.values.get(match[1].lower(), match[0]), text)

    def fill(self, text: str) -> str:
        """Return SQL with the values. Between quotes a value stays text, and elsewhere it is SQL. Raise SplitError."""
        tokens = tokenize(text)
        parts: list[str] = []
        copied = end = 0
        for match in _PLACEHOLDER.finditer(text):
            if match.start() < copied or match[1].lower() not in self.values:
                continue
            while end <= match.start():
                kind, start, end = next(tokens)
            if kind in ("string", "name", "dollar"):
                parts += [text[copied:start], self._fill_quoted(text[start:end])]
                copied = end
            elif kind != "blank":
                parts += [text[copied : match.start()], self.values[match[1].lower()]]
                copied = match.end()
        return "".join([*parts, text[copied:]])

    def _fill_quoted(self, token: str) -> str:
        quote = token[-1]
        if quote != "$":
            backslash = "\\" if token[0] == quote else "\\\\"  # it escapes only after a prefix, as in e'…'
            escapes = {ord(quote): quote * 2, ord("\\"): backslash}
            escaped = {name: value.translate(escapes) for name, value in self.values.items()}
            return Placeholders(escaped).fill_verbatim(token)
        mark = token[: token.index("$", 1) + 1]
        fill = self.fill if _PROCEDURE_BODY.fullmatch(token) else self.fill_verbatim
        body = fill(token[len(mark) : -len(mark)])
        if (body + mark).index(mark) < len(body):
            raise InputError("placeholders", f"a value would end a text between {mark}; use other quotes in the file")
        return mark + body + mark

    def mask(self, error: SqlError) -> SqlError:
        """Mask the values where the database repeats them, also in lower case or with escapes."""
        values = (value for name, value in self.values.items() if not name.startswith(_BUILT_IN) and value.strip())
        patterns = [_build_pattern(value) for value in sorted(values, key=len, reverse=True)]

        def mask(text: str) -> str:
            return re.sub("|".join(patterns), "********", text, flags=re.IGNORECASE) if patterns else text

        detail, hint = error.detail and mask(error.detail), error.hint and mask(error.hint)
        return replace(error, message=mask(error.message), detail=detail, hint=hint)


def _build_pattern(value: str) -> str:
    """Return the pattern for a value in a message. A short value matches only as a whole word."""
    parts = re.split(r"""['"\\]+""", value)
    pattern = r"""['"\\]+""".join("".join(map(_build_character_pattern, part)) for part in parts)
    return pattern if len(value) > 5 else rf"(?<!\w){pattern}(?!\w)"


def _build_character_pattern(character: str) -> str:
    """Return the pattern for a character, which the database may write as an escape of its number or its bytes."""
    if " " <= character <= "~":
        return re.escape(character)
    as_bytes = "".join(rf"\\+x{byte:02x}" for byte in character.encode(errors="replace"))
    return rf"(?:{re.escape(character)}|\\+u0*{ord(character):x}|{as_bytes}|\\+[bfnrt])"


def find_password(statement: str, missing: Collection[str]) -> str | None:
    """Return the first of these placeholders that a statement would store as a password."""
    previous = ""
    for kind, start, end in tokenize(statement):
        token = statement[start:end]
        if body := _PROCEDURE_BODY.fullmatch(token):
            if found := find_password(body[2], missing):
                return found
        elif kind != "blank" and token not in ("=", "("):
            is_password = previous.upper() == "PASSWORD" or _NAMED_AS_PASSWORD.fullmatch(token)
            if is_password and (found := next((name for name in missing if name in token), None)):
                return found
            previous = token
    return None
