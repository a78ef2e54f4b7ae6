# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Texts of the database that need not be valid UTF-8, such as an import in GBK. Pure.

As in Python's file names, each invalid byte is a lone surrogate. So the text encodes to the same bytes again.
"""

from __future__ import annotations

import re

from .objects.change import quote_literal

ERRORS = "surrogateescape"
_INVALID_BYTE = re.compile("[\udc80-\udcff]")


def encode(text: str) -> bytes:
    return text.encode("utf-8", ERRORS)


def decode(data: bytes) -> str:
    return str(data, "utf-8", ERRORS)


def is_valid(text: str) -> bool:
    return text.isascii() or not _INVALID_BYTE.search(text)


def make_printable(text: str) -> str:
    return encode(text).decode("utf-8", "backslashreplace")


def quote_bytes(data: bytes) -> str:
    escaped = f" {data.hex(' ')}".replace(" ", r"\x")
    return f"b'{escaped}'" if data else "''"  # a time series would store b'' as NULL


def quote(text: str) -> str:
    """Return an SQL constant. One of bytes becomes a text with the same bytes wherever the database expects a text."""
    return quote_literal(text) if is_valid(text) else quote_bytes(encode(text))
