# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Takes rows out of libpq's results, for psycopg without its compiled part, as the default backup image has it.

That psycopg calls several Python functions for each value. Here, `map` calls libpq for a whole column, with the pointer
that psycopg offers for this purpose. Protocol, TLS and login stay with psycopg and libpq.
"""

from __future__ import annotations

import ctypes
import ctypes.util
import typing as t
from functools import cache
from itertools import repeat

# Booleans, integers, floats and timestamps. Their texts are never empty, and have no NUL.
_PLAIN_TYPES = (16, 20, 21, 23, 700, 701, 1114, 1184)
_VALUES_AT_A_TIME = 20_000


@cache
def load_libpq(version: int) -> ctypes.CDLL | None:
    """Return the library that psycopg has loaded, which has this version; None if it cannot be found."""
    if not (name := ctypes.util.find_library("pq")):
        return None
    library = ctypes.PyDLL(name)  # keeps Python's lock, which costs more than these calls
    library.PQgetvalue.restype = ctypes.c_char_p
    return library if library.PQlibVersion() == version else None


def read_text_rows(library: ctypes.CDLL, result: t.Any) -> t.Iterator[tuple[str | None, ...]]:
    step = max(1, _VALUES_AT_A_TIME // result.nfields)
    for first in range(0, result.ntuples, step):
        rows = range(result.ntuples)[first : first + step]
        yield from zip(*(_read_column(library, result, rows, column) for column in range(result.nfields)), strict=True)


def _read_column(library: ctypes.CDLL, result: t.Any, rows: range, column: int) -> t.Sequence[str | None]:
    pointer = ctypes.c_void_p(result.pgresult_ptr)

    def call_for_each_row(function: t.Any) -> t.Iterator[t.Any]:
        return map(function, repeat(pointer), rows, repeat(column))

    joined = b"\0".join(call_for_each_row(library.PQgetvalue))
    texts = joined.decode().split("\0")
    if result.ftype(column) in _PLAIN_TYPES:
        return texts if all(texts) else [text or None for text in texts]
    if sum(call_for_each_row(library.PQgetlength)) + len(rows) - 1 != len(joined):  # a NUL has cut a text short
        values = (result.get_value(row, column) for row in rows)
        return [None if value is None else value.decode() for value in values]
    if all(texts):
        return texts
    are_null = call_for_each_row(library.PQgetisnull)
    return [None if is_null else text for text, is_null in zip(texts, are_null, strict=True)]
