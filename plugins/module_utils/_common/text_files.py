# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Decodes users' text files, whatever editor or system wrote them."""

from __future__ import annotations

import codecs
import os
import re
from collections.abc import Iterator

from .log import log_ignored_error

# UTF-32 must come before UTF-16, because its byte order mark begins with that of UTF-16.
_BYTE_ORDER_MARKS = (
    (codecs.BOM_UTF8, "utf-8"),
    (codecs.BOM_UTF32_LE, "utf-32-le"),
    (codecs.BOM_UTF32_BE, "utf-32-be"),
    (codecs.BOM_UTF16_LE, "utf-16-le"),
    (codecs.BOM_UTF16_BE, "utf-16-be"),
)
_PIECE_BYTES = 1 << 20


def _find_mark_and_encoding(data: bytes) -> tuple[bytes, str]:
    return next(((mark, name) for mark, name in _BYTE_ORDER_MARKS if data.startswith(mark)), (b"", "utf-8"))


def decode_text(data: bytes) -> str:
    """Decode a text file's content, which is UTF-8 unless a byte order mark says otherwise.

    The byte order mark is removed. If all line ends are carriage returns, they are replaced by line feeds.

    Raise ValueError if the content is something else. The message says where, and what it probably is.
    """
    mark, encoding = _find_mark_and_encoding(data)
    try:
        text = data[len(mark) :].decode(encoding)
    except UnicodeDecodeError as error:
        valid = data[len(mark) : len(mark) + error.start].decode(encoding)
        line, column, guess = valid.count("\n") + 1, len(valid) - valid.rfind("\n"), _guess_format_with_advice(data)
        raise ValueError(f"is not {encoding.upper()} at line {line}, column {column}, but {guess}") from None
    if not mark and "\0" in text[:200]:
        raise ValueError(f"is not a text in UTF-8, but {_guess_format_with_advice(data)}")
    return text if "\n" in text else text.replace("\r", "\n")


def decode_in_pieces(data: bytes) -> Iterator[str]:
    """Yield the result of `decode_text` in pieces. As one string, it can take four times the memory of the data."""
    mark, encoding = _find_mark_and_encoding(data)

    def decode() -> Iterator[str]:
        starts = range(len(mark), len(data), _PIECE_BYTES)
        return codecs.iterdecode((data[start : start + _PIECE_BYTES] for start in starts), encoding)

    try:
        line_feeds = sum(piece.count("\n") for piece in decode())
        is_text = "\0" not in next(decode(), "")[:200]
    except UnicodeDecodeError:
        log_ignored_error()
        is_text = False
    if not is_text:
        return iter([decode_text(data)])  # it explains what is wrong
    return (piece if line_feeds else piece.replace("\r", "\n") for piece in decode())


def _guess_format_with_advice(data: bytes) -> str:
    """Return the probable format of data that is not UTF-8 text, with advice on how to convert it."""
    if data[:2] in (b"\x30\x80", b"\x30\x82"):
        return "binary, probably DER or PKCS #12; export it as PEM (Base64)"
    beginning = data[:2000]
    if beginning.count(0) * 4 > len(beginning):
        return "probably UTF-16 without a byte order mark; save it as UTF-8"
    if 0 in beginning:
        return "binary; give a text file"
    non_ascii = re.findall(rb"[\x80-\xff]+", data)
    try:
        data.decode("gb18030")
        is_chinese = sum(len(run) > 1 for run in non_ascii) * 2 > len(non_ascii)
    except UnicodeDecodeError:
        log_ignored_error()
        is_chinese = False
    return f"probably {'GBK (Chinese Windows)' if is_chinese else 'Windows-1252 (ANSI)'}; save it as UTF-8"


def read_text_file(path: str, max_bytes: int) -> str:
    """Read and decode a text file of at most `max_bytes` bytes.

    If that fails, raise OSError or ValueError. The message of a ValueError has no subject: put the file's name in front.
    """
    return decode_text(read_limited_file(path, max_bytes))


def read_limited_file(path: str, max_bytes: int) -> bytes:
    """Read a file like `read_text_file`, without decoding it."""
    with open(path, "rb") as file:
        size = os.fstat(file.fileno()).st_size  # 0 for a pipe or a device
        if size <= max_bytes and len(data := file.read(max_bytes + 1)) <= max_bytes:
            return data
    found = f"has {size // 10**6} MB, but" if size else "is too long:"
    raise ValueError(f"{found} the limit is {max_bytes // 10**6} MB; divide it into several files")
