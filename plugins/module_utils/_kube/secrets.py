# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Decodes and encodes the data of Secrets. Pure."""

from __future__ import annotations

import base64
from collections.abc import Mapping
from typing import Any

from .._common.text_files import decode_text


def decode_secret(secret: Mapping[str, Any] | None) -> dict[str, str]:
    """Return a Secret's values as texts by key. Binary values are left out; `explain_undecodable_values` returns those."""
    return _decode_texts_and_list_problems(secret)[0]


def explain_undecodable_values(secret: Mapping[str, Any] | None) -> dict[str, str]:
    """Return, by key, why a Secret's value cannot be decoded as text, such as `is not UTF-8 …`."""
    return _decode_texts_and_list_problems(secret)[1]


def _decode_texts_and_list_problems(secret: Mapping[str, Any] | None) -> tuple[dict[str, str], dict[str, str]]:
    """Decode a Secret's values. Return two dictionaries by key: the texts, and the errors of the other values."""
    texts_by_key, problems = {}, {}
    for key, value in ((secret or {}).get("data") or {}).items():
        try:
            texts_by_key[key] = decode_text(base64.b64decode(value or ""))
        except ValueError as error:
            problems[key] = str(error)
    return texts_by_key, problems


def encode_secret(texts_by_key: Mapping[str, str]) -> dict[str, str]:
    """Encode texts for the field `data` of a Secret."""
    return {key: base64.b64encode(value.encode()).decode() for key, value in texts_by_key.items()}
