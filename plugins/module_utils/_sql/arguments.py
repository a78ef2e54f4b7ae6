# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""The arguments of a statement, and their placeholders in psycopg's notation. Pure."""

from __future__ import annotations

import re
from collections.abc import Callable, Collection, Mapping
from typing import Any

from .json_values import format_argument
from .session import Arguments
from .tokens import tokenize

_PLACEHOLDER = re.compile(r"%%|%(?:\(([^)]+)\))?[sbt]")
# Milliseconds since 1970, or a finer unit. A shorter number may be seconds, or a date such as 20260102.
_EPOCH_TIME = re.compile(r"[0-9]{12,19}")


def map_arguments(arguments: Arguments, convert: Callable[[Any], Any] = format_argument) -> Any:
    if isinstance(arguments, Mapping):
        return {key: convert(value) for key, value in arguments.items()}
    return None if arguments is None else [convert(value) for value in arguments]


def has_named_placeholder(text: str, names: Collection[str]) -> bool:
    """Return whether a statement uses one of these arguments, outside of strings and comments."""
    matches = (_PLACEHOLDER.match(text, token.start) for token in tokenize(text))
    return any(match and match[1] in names for match in matches)


def number_placeholders(text: str) -> tuple[str, list[str | int]]:
    """Return a statement with the server's placeholders $1, $2 and so on, and the name or index of each argument."""
    numbers: dict[str | int, int] = {}

    def convert(match: re.Match[str]) -> str:
        return "%" if match[0] == "%%" else f"${numbers.setdefault(match[1] or len(numbers), len(numbers) + 1)}"

    return _PLACEHOLDER.sub(convert, text), list(numbers)


def may_be_epoch_time(value: str | None) -> bool:
    return bool(value and _EPOCH_TIME.fullmatch(value))
