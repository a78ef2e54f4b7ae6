# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Takes rows out of libpq's results, for psycopg without its compiled part, as the default backup image has it.

That psycopg makes several slow calls for each value. Here, libpq prints a whole result in one call, with the pointer
that psycopg offers for such purposes. Protocol, TLS and login stay with psycopg and libpq.
"""

from __future__ import annotations

import ctypes
import ctypes.util
import typing as t
from functools import cache
from itertools import repeat

from . import raw_text

# Booleans, integers, floats and timestamps. Their texts are never empty, and have no NUL.
_PLAIN_TYPES = (16, 20, 21, 23, 700, 701, 1114, 1184)


class _PrintOptions(ctypes.Structure):
    """libpq's PQprintOpt."""

    _fields_ = (
        *((name, ctypes.c_char) for name in ("header", "align", "standard", "html3", "expanded", "pager")),
        *((name, ctypes.c_char_p) for name in ("fieldSep", "tableOpt", "caption", "fieldName")),
    )


@cache
def load_libpq(version: int) -> ctypes.CDLL | None:
    """Return the library that psycopg has loaded, which has this version; None if it cannot be found.

    It also gives the functions of its C library.
    """
    if not (name := ctypes.util.find_library("pq")):
        return None
    library = ctypes.PyDLL(name)  # keeps Python's lock, which costs more than most of these calls
    if library.PQlibVersion() != version or not all(hasattr(library, each) for each in ("PQprint", "open_memstream")):
        return None
    library.open_memstream.restype = ctypes.c_void_p
    return library


def read_text_rows(library: ctypes.CDLL, result: t.Any) -> t.Iterator[tuple[str | None, ...]]:
    width = result.nfields
    texts = _print_one_value_per_line(library, result).split("\n")[:-1]
    if len(texts) == width * result.ntuples:
        columns = [_restore_nulls(library, result, column, texts[column::width]) for column in range(width)]
    else:  # a value has a line break
        columns = [_read_column_slowly(result, column) for column in range(width)]
    return zip(*columns, strict=True)


def _print_one_value_per_line(library: ctypes.CDLL, result: t.Any) -> str:
    buffer, size = ctypes.c_void_p(), ctypes.c_size_t()
    stream = ctypes.c_void_p(library.open_memstream(ctypes.byref(buffer), ctypes.byref(size)))
    if not stream:
        raise MemoryError
    try:
        library.PQprint(stream, ctypes.c_void_p(result.pgresult_ptr), ctypes.byref(_PrintOptions(fieldSep=b"\n")))
        if library.fflush(stream) or library.ferror(stream):
            raise MemoryError
        return raw_text.decode(ctypes.string_at(buffer, size.value))
    finally:
        library.fclose(stream)
        ctypes.CDLL(None).free(buffer)  # that of the process, which may have another allocator


def _restore_nulls(library: ctypes.CDLL, result: t.Any, column: int, texts: list[str]) -> t.Sequence[str | None]:
    """Return the values of a column. libpq prints NULL as an empty text, and ends a text at its first NUL."""
    if result.ftype(column) in _PLAIN_TYPES:
        return texts if all(texts) else [text or None for text in texts]
    cells = (repeat(ctypes.c_void_p(result.pgresult_ptr)), range(len(texts)), repeat(column))
    if sum(map(library.PQgetlength, *cells)) != len(raw_text.encode("".join(texts))):
        return _read_column_slowly(result, column)
    if all(texts):
        return texts
    return [None if is_null else text for text, is_null in zip(texts, map(library.PQgetisnull, *cells), strict=True)]


def _read_column_slowly(result: t.Any, column: int) -> t.Sequence[str | None]:
    values = (result.get_value(row, column) for row in range(result.ntuples))
    return [None if value is None else raw_text.decode(value) for value in values]
