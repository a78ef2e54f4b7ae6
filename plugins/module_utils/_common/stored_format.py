# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Reads JSON that a release of the collection has stored in the cluster.

Users may have edited it, and it may come from an older or newer release. So it has a format number.
"""

from __future__ import annotations

import json
import typing as t
from dataclasses import Field, fields

from .errors import Reason, Refusal
from .log import suppress

FORMAT_KEY = "format"
_TYPES: dict[str, t.Any] = {"str": str, "bool": bool, "int": int, "float": (int, float)}


def parse_json_dict(text: str | None) -> dict[str, t.Any]:
    """Parse a dictionary from JSON. Return an empty one if the text is anything else."""
    with suppress(ValueError):
        stored = json.loads(text or "{}")
        if isinstance(stored, dict):
            return stored
    return {}


def select_fields_of_right_type(dataclass_type: type, stored: t.Mapping[str, t.Any]) -> dict[str, t.Any]:
    """Return those stored values that belong to a field of the dataclass and have that field's type.

    Tuples and nested dataclasses are left out; the caller has to read them.
    """
    types = {item.name: _get_json_type(item) for item in fields(dataclass_type)}
    return {name: stored[name] for name, kind in types.items() if isinstance(stored.get(name), kind)}


def _get_json_type(item: Field[t.Any]) -> t.Any:
    if item.default_factory is dict or t.is_typeddict(item.default_factory):
        return dict
    return _TYPES.get(str(item.type).partition(" |")[0], ())


def get_supported_format_number(stored: t.Mapping[str, t.Any], newest_format: int, data_name: str) -> int:
    """Return the format number of stored data, by default 1. Raise Refusal if it is above `newest_format`."""
    number = stored.get(FORMAT_KEY)
    if not isinstance(number, int):
        return 1
    if number > newest_format:
        limit = f"this release of the collection only reads formats up to {newest_format}"
        why = f"{data_name} has format {number}, but {limit}: a newer release has written it"
        advice = "Update the collection (docs/en/update.md)."
        raise Refusal(why, Reason.FORMAT, advice, resumable=False)
    return number
