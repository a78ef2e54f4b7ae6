# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Reads and checks the options of a declared user, database, grant, stream or zone. Pure."""

from __future__ import annotations

import re
from collections.abc import Callable, Collection, Mapping, Sequence
from typing import Any

from ..._common import unquoted_texts, values
from ..._common.errors import InputError
from .change import is_printable

MAX_NAME_LENGTH = 63  # characters of a name; the engine's limit for users and time-series databases
_USER = re.compile(r"[a-z0-9_][a-z0-9_.-]*")


def add_default_schema(name: Sequence[str]) -> tuple[str, ...]:
    """Return a table's name as (database, schema, table), with the schema `public` if it has none."""
    return (name[0], *(["public"] if len(name) == 2 else []), *name[1:])


class OptionReader:
    """The options of one declared object. Each method returns a checked value, or raises InputError."""

    def __init__(self, given: Any, location: str, options: Collection[str], name_option: str = "name") -> None:
        """Store the `given` options, and raise InputError if one is not among `options`.

        Args:
            location: place in the inventory for error messages, such as `users[0]`. Empty for the options of a module.
            name_option: the option that holds the object's name. Modules use another word, such as `user`.
        """
        allowed = [name_option if option == "name" else option for option in options]
        if not isinstance(given, Mapping):
            raise InputError(location, f"must be a dictionary with keys out of {', '.join(allowed)}")
        self._values, self._location = given, location
        unknown = sorted(str(key) for key in given if key not in allowed)
        if unknown:
            raise self.build_input_error(unknown[0], f"is not a known option; use one of {', '.join(allowed)}")

    def format_option_path(self, name: str) -> str:
        """Return the option's name for error messages, such as `users[0].password`."""
        return f"{self._location}.{name}" if self._location else name

    def build_input_error(self, name: str, problem: str) -> InputError:
        return InputError(self.format_option_path(name), problem)

    def get_value(self, name: str) -> Any:
        """Return the option's value, or None if it is missing or empty. Surveys send empty texts for unanswered questions."""
        value = self._values.get(name)
        return None if value == "" else value

    def get_text(self, name: str) -> str | None:
        """Return the option's value as text, or None. A number without quotes becomes a `TextFromNumber`."""
        value = self.get_value(name)
        return None if value is None else unquoted_texts.parse_text(self.format_option_path(name), value)

    def get_boolean(self, name: str) -> bool:
        """Return the option's value as a boolean, by default false."""
        value = self.get_value(name)
        return value is not None and values.parse_boolean(self.format_option_path(name), value)

    def get_choice(self, name: str, allowed: Sequence[str]) -> str:
        """Return the option's value, which must be one of the allowed ones; by default the first one."""
        value = (self.get_text(name) or "").strip() or allowed[0]
        if value not in allowed:
            raise self.build_input_error(name, f"{value!r} is not allowed; use one of {', '.join(allowed)}")
        return value

    def is_declared_present(self) -> bool:
        """Return whether the option `state` is `present`, which is the default, and not `absent`."""
        return self.get_choice("state", ("present", "absent")) == "present"

    def get_number(self, name: str, minimum: int, parse_number: Callable[[Any], int | None]) -> int | None:
        """Return the option's value as a whole number of at least `minimum`; None if it is not given."""
        value = self.get_value(name)
        if value is None:
            return None
        number = parse_number(value)
        if number is None or number < minimum:
            raise self.build_input_error(name, f"'{value}' is not allowed; use a whole number of {minimum} or more")
        return number

    def get_text_list(self, name: str) -> tuple[str, ...] | None:
        """Return the option's value as a list of texts without duplicates. The user may also type it as one text with commas."""
        value = self.get_value(name)
        return (
            None
            if value is None
            else tuple(dict.fromkeys(values.parse_text_list(self.format_option_path(name), value)))
        )

    def get_table_name(self) -> tuple[str, ...]:
        """Return the value of the option `table`, split into (database, schema, table)."""
        name = self.get_required_name("table")
        parts = name.split(".")
        if len(parts) not in (2, 3) or not all(parts):
            raise self.build_input_error("table", f"{name!r} must be DATABASE.TABLE or DATABASE.SCHEMA.TABLE")
        return add_default_schema(parts)

    def get_required_name(self, name: str) -> str:
        """Return the option's value, which must be given and be a valid name for a database, table or stream."""
        return self.validate_name(name, self.get_text(name) or "")

    def validate_name(self, option: str, value: str) -> str:
        """Return the value unchanged. Raise InputError unless it is a valid name for a database, schema or table."""
        if not value or len(value) > MAX_NAME_LENGTH or value != value.strip() or not is_printable(value):
            advice = f"use 1 to {MAX_NAME_LENGTH} printable characters, without spaces at the ends"
            raise self.build_input_error(option, f"{value[:MAX_NAME_LENGTH]!r} is not a valid name; {advice}")
        return value

    def parse_user_name(self, option: str, value: str) -> str:
        """Return the name of a user or role in lower case, as the engine stores it."""
        name = type(value)(value.strip().lower())
        if not _USER.fullmatch(name) or len(name) > MAX_NAME_LENGTH or name == "node":
            advice = f"use up to {MAX_NAME_LENGTH} letters, digits, _, - and ., not - or . first, and not the name node"
            raise self.build_input_error(option, f"{value[:MAX_NAME_LENGTH]!r} is not a valid user name; {advice}")
        return name
