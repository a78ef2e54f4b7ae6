# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Reduces a statement to words that are easy to match. Pure."""

from __future__ import annotations

from ..._common.log import suppress
from ..tokens import SplitError, tokenize


def split_words(statement: str) -> list[str]:
    """Return the tokens without comments, quotes and IF EXISTS. Those that had no quotes are in lower case."""
    words: list[str] = []
    for kind, start, end in tokenize(statement):
        text = statement[start:end]
        if kind == "name" or (kind == "string" and words[:1] in (["set"], ["use"])):
            words.append(text[1:-1].replace(text[-1] * 2, text[-1]))
        elif kind == "dollar" and words[:2] == ["create", "procedure"] and "begin" not in words:
            mark = text.index("$", 1) + 1
            with suppress(SplitError):  # the database reports it
                words += split_words(text[mark:-mark])
        elif kind != "blank" and text.lower() not in ("if", "not", "exists"):
            words.append(text.lower())
    return words
