# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Finds texts that YAML has parsed as another type, because the user wrote them without quotes. Pure."""

from __future__ import annotations

import typing as t

from .errors import InputError


class TextFromNumber(str):
    """A text that YAML has parsed as a number. What the user typed is lost: 00123456 became 42798, and 1.10 became 1.1."""

    __slots__ = ()


def may_differ_from_typed(value: t.Any) -> bool:
    """Return whether YAML may have made this value of another text: NO becomes false, and 012 becomes 10."""
    return isinstance(value, (bool, float)) or (isinstance(value, int) and not 0 <= value <= 7)


def parse_text(option: str, value: t.Any) -> str:
    """Return an option's value as text, "" for None. Raise InputError for a boolean, a list or a dictionary.

    A number becomes a TextFromNumber, which `refuse_unquoted_number` refuses before it is used. The numbers 0 to 7
    become plain texts, because YAML does not change them.
    """
    if value is None:
        return ""
    if isinstance(value, bool):
        cause = "because YAML reads words such as yes and off as booleans"
        raise InputError(option, f"is {str(value).lower()}, {cause}; write it in quotes")
    if isinstance(value, (t.Mapping, list, tuple)):
        raise InputError(option, "is a list or a dictionary; give a single text")
    plain = isinstance(value, str) or (isinstance(value, int) and not may_differ_from_typed(value))
    typed = str(value) if plain else TextFromNumber(value)
    if "\0" in typed:
        raise InputError(option, "has a NUL character; remove it")
    return typed


def refuse_unquoted_number(option: str, value: t.Any) -> str:
    """Return the value as text. Raise InputError if YAML has read it as a number, which may have changed its digits.

    Call this only for new values, so that a value which is already in use stays valid.
    """
    typed = value if isinstance(value, TextFromNumber) else parse_text(option, value)
    if isinstance(typed, TextFromNumber):
        cause = "YAML drops zeros at the beginning and end of numbers"
        raise InputError(option, f"is a number, but must be a text. {cause}, so write it in quotes")
    return typed
