# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Conversion of values between SQL and JSON. Pure: imports neither kubernetes, psycopg nor Ansible."""

from __future__ import annotations

import base64
import json
import math
import re
from collections.abc import Iterable
from typing import Any


def to_json_value(value: Any) -> Any:
    """Convert a value to types of JSON: bytes become Base64, NaN and infinity become text."""
    if value is None or isinstance(value, (bool, int, str)):
        return value
    if isinstance(value, float):
        return value if math.isfinite(value) else str(value)
    if isinstance(value, (bytes, bytearray, memoryview)):
        return base64.b64encode(bytes(value)).decode("ascii")
    if isinstance(value, (list, tuple)):
        return [to_json_value(item) for item in value]
    if isinstance(value, dict):
        return {str(key): to_json_value(item) for key, item in value.items()}
    return str(value)


def format_csv_value(value: Any) -> str | None:
    """Return a value as the command line prints it in CSV: `true`, `{1,2,3}`, `2026-01-01 19:04:05`."""
    if isinstance(value, str):
        return re.sub(r"^(\d+-\d\d-\d\d)T(?=\d\d:)", r"\1 ", value)  # the session returns times in ISO 8601
    if isinstance(value, bool):
        return "true" if value else "false"
    if isinstance(value, (list, tuple)):
        return "{" + ",".join(format_csv_value(item) or "NULL" for item in value) + "}"
    return None if value is None else str(value)


def to_iso_time(text: str) -> str:
    """Convert the engine's timestamp to ISO 8601: ``2026-01-01 19:04:05.678+00`` to ``2026-01-01T19:04:05.678+00:00``."""
    joined = re.sub(r"^(\d+-\d\d-\d\d) ", r"\1T", text)
    return re.sub(r"([+-]\d\d)$", r"\1:00", joined) if "T" in joined else joined


def format_time_like_string_cast(text: str) -> str:
    """Format a timestamp as the engine's cast `::STRING` does in UTC (seen on KWDB 3.2.1, also for years BC)."""
    if text.endswith(" BC"):
        year, _dash, rest = text[:-3].partition("-")
        years_before_zero = int(year) - 1  # 1 BC is the year 0
        text = f"{'-' if years_before_zero else ''}{years_before_zero:04}-{rest}"
    return text if text.endswith("+00:00") else f"{text}+00:00"


def make_names_unique(names: Iterable[str]) -> list[str]:
    """Make column names unique, so that each can be a key of a dictionary: a, b, a becomes a, b, a_2."""
    seen: dict[str, int] = {}
    unique: list[str] = []
    for name in names:
        seen[name] = seen.get(name, 0) + 1
        candidate = name if seen[name] == 1 else f"{name}_{seen[name]}"
        while candidate in unique:
            candidate += "_"
        unique.append(candidate)
    return unique


def format_argument(value: Any) -> str | None:
    """Convert a statement's argument to text, from which the server infers the type.

    Lists become arrays, dictionaries JSON. Typed numbers would fail: the engine accepts no integer for a decimal.
    """
    if value is None or isinstance(value, str):
        return value
    if isinstance(value, bool):
        return "true" if value else "false"
    if isinstance(value, (list, tuple)):
        return "{" + ",".join(_format_array_element(item) for item in value) + "}"
    if isinstance(value, dict):
        return json.dumps(value)
    if isinstance(value, (bytes, bytearray)):
        return "\\x" + bytes(value).hex()
    return str(value)


def _format_array_element(value: Any) -> str:
    text = format_argument(value)
    if text is None:
        return "NULL"
    if isinstance(value, (list, tuple)):
        return text
    return '"' + text.replace("\\", "\\\\").replace('"', '\\"') + '"'
