# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Parses values of options: booleans, numbers, durations, sizes, lists and dictionaries. Pure.

YAML gives typed values, `-e` and AWX surveys give text, and a vault may add a line end. Every form that has only one
meaning is accepted. Texts are in `unquoted_texts`, times in `times`, local paths in `paths`.
"""

from __future__ import annotations

import json
import re
import typing as t
from ipaddress import ip_address

from . import quantities, times, unquoted_texts
from .errors import InputError

_TRUE = ("true", "yes", "on", "1", "y", "t")
_FALSE = ("false", "no", "off", "0", "n", "f")


def parse_boolean(option: str, value: t.Any) -> bool:
    word = str(value).strip().lower()
    if word not in _TRUE + _FALSE:
        raise InputError(option, f"{value!r} is not a boolean; allowed are true and false")
    return word in _TRUE


def parse_integer(value: t.Any) -> int | None:
    """Parse a whole number; None for anything else, also for `3_0`, which int() would accept."""
    word = str(value).strip()
    return int(word) if re.fullmatch("[+-]?[0-9]{1,18}", word) else None


def parse_seconds(value: t.Any) -> float | None:
    """Parse a duration such as `3h`, `180 min` or `1h30m` and return its seconds; None if it is not a duration.

    A number without a unit means seconds.
    """
    number = parse_integer(value)
    if number is None:
        return times.parse_duration(value)
    return float(number) if number >= 0 else None


def parse_number_or_duration(value: t.Any, unit_seconds: int = 1) -> int | None:
    """Parse a whole number, or a duration that is converted to a number of units: `5m` is 300 if a unit is 1 second.

    Return None for other values, and if the duration is not a whole number of units.
    """
    number = parse_integer(value)
    duration = times.parse_duration(value) if number is None else None
    return number if duration is None or duration % unit_seconds else int(duration // unit_seconds)


def parse_byte_size(value: t.Any) -> int | None:
    """Parse a number of bytes or a quantity such as `512Mi`; None for other values and for fractions of a byte."""
    try:
        number = quantities.parse_quantity(str(value).strip())
    except ValueError:
        return None
    return int(number) if number == int(number) else None


def _split_command_line_arguments(typed: str) -> t.Iterator[str]:
    """Split command-line arguments at the commas before and after an option's name, but not inside its value.

    `--vmodule,raft=1,store=2,--x` gives `--vmodule`, `raft=1,store=2` and `--x`.
    """
    for part in re.split(r",(?=\s*-|\s*$)", typed):
        name, comma, value = part.partition(",")
        yield from (name, value) if comma and re.fullmatch(r"\s*-[\w-]+\s*", name) else (part,)


def parse_list(option: str, value: t.Any) -> list[t.Any]:
    """Parse a list from JSON or from comma-separated text, with or without brackets. A list is returned as it is."""
    if isinstance(value, str):
        word = value.strip()
        try:
            value = json.loads(word) if word.startswith("[") else None
        except (ValueError, RecursionError):
            word, value = word[1:].removesuffix("]").strip(), None
        if value is None:
            parts = _split_command_line_arguments(word) if word.startswith("-") else word.split(",")
            value = [part.strip() for part in parts if part.strip()]
    if not isinstance(value, (list, tuple)):
        raise InputError(option, f"{value!r} is not a list; write it like [a, b] or a,b")
    return list(value)


def parse_text_list(option: str, value: t.Any) -> tuple[str, ...]:
    """Parse a list of texts. Remove white space around them, and empty entries."""
    stripped = [unquoted_texts.parse_text(option, item).strip() for item in parse_list(option, value)]
    return tuple(item for item in stripped if item)


def parse_list_or_dict(option: str, value: t.Any, expected_type: type) -> t.Any:
    """Return the value as the expected list or dict. Text, which AWX surveys give, is parsed as JSON or YAML."""
    type_name = expected_type.__name__
    if isinstance(value, str):
        try:
            value = json.loads(value)
        except (ValueError, RecursionError):
            value = _parse_yaml_or_none(value)
            if not isinstance(value, expected_type):
                example = "[first, second]" if expected_type is list else "{name: value}"
                raise InputError(
                    option, f"is neither a {type_name} nor JSON or YAML for one, such as {example}"
                ) from None
    if not isinstance(value, expected_type):
        raise InputError(option, f"must be a {type_name}")
    return value


def _parse_yaml_or_none(text: str) -> t.Any:
    import yaml  # slow to import, and most runs do not need it

    try:
        return yaml.safe_load(text)
    except (yaml.YAMLError, ValueError, RecursionError):
        return None


def is_ip_address(text: str) -> bool:
    try:
        ip_address(text)
    except ValueError:
        return False
    return True


def parse_host_directory(option: str, value: t.Any) -> str:
    """Return a directory on a Kubernetes node without a final slash. Raise InputError if the path is not valid."""
    path = str(value).strip().rstrip("/")
    if not re.fullmatch(r"(/[A-Za-z0-9._-]+)+", path) or {".", ".."}.intersection(path.split("/")):
        raise InputError(option, f"{value!r} is not a plain absolute path; write it like /var/lib/kaiwudb")
    return path
