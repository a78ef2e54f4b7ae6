# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Odd values that users type, and the encodings in which editors save a text file."""

from __future__ import annotations

from datetime import date, datetime, timezone
from typing import Any

# Values of all types that an option may get by mistake.
NONSENSE: tuple[Any, ...] = (
    None, "", " ", "\n", "\ufeff", "\0", "no", "None", "null", "~", "0", "-1", "1.50", "1e999", "NaN", "٣", "５", "1 2", "{", "[", "[]", "{}", '""',
    True, False, 0, -1, 7, 23, 2.5, float("nan"), float("inf"), 10**400, "9" * 5000, date(2026, 12, 21), datetime(2026, 12, 21, tzinfo=timezone.utc),
    [], [None], [[]], [{}], ["a", 1, None], {}, {"a": None}, {"": ""}, {1: 2}, {"a": {"b": [1]}}, "a,b", "--x,--y=1,2", "x" * 70_000, "a\nb", "ü", "$(x)",
)  # fmt: skip


def saved_forms(text: str) -> dict[str, bytes]:
    """Return the text in several encodings and with several line ends, by description."""
    plain = text.encode()
    return {
        "as it is": plain,
        "byte order mark": text.encode("utf-8-sig"),
        "UTF-16 with a byte order mark": text.encode("utf-16"),
        "UTF-16 of the other kind": "\ufeff".encode("utf-16-be") + text.encode("utf-16-be"),
        "UTF-32 with a byte order mark": text.encode("utf-32"),
        "Windows' line ends": plain.replace(b"\n", b"\r\n"),
        "both, from Notepad": text.replace("\n", "\r\n").encode("utf-8-sig"),
        "no line end at its end": plain.rstrip(b"\n"),
        "empty lines at its end": plain + b"\n\r\n",
        "blanks behind its lines": plain.replace(b"\n", b" \n"),
    }


def undecodable_forms(text: str) -> dict[str, bytes]:
    """Return the text in encodings that cannot be detected, and some binary files, by description.

    Args:
        text: It must contain letters beyond ASCII.
    """
    chinese = f"{text}\n# 订单编号与价格\n"
    return {
        "Chinese Windows": chinese.encode("gb18030"),
        "Western Windows": f"{text}\n# Köln, Straße\n".encode("cp1252", "replace"),
        "UTF-16 without a byte order mark": text.encode("utf-16-le"),
        "DER": b"\x30\x82\x03\x10\x02\x01\x00\x80",
        "an archive": b"PK\x03\x04\x14\x00\x00\x00\x08\x00" + bytes(range(256)),
    }
