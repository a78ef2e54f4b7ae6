# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Decodes users' text files, whatever editor or system wrote them."""

from __future__ import annotations

import codecs
import os
import re

from .log import log_ignored_error

# UTF-32 must come before UTF-16, because its byte order mark begins with that of UTF-16.
_BYTE_ORDER_MARKS = (
    (codecs.BOM_UTF8, "utf-8"),
    (codecs.BOM_UTF32_LE, "utf-32-le"),
    (codecs.BOM_UTF32_BE, "utf-32-be"),
    (codecs.BOM_UTF16_LE, "utf-16-le"),
    (codecs.BOM_UTF16_BE, "utf-16-be"),
)


def decode_text(data: bytes) -> str:
    """Decode a text file's content, which is UTF-8 unless a byte order mark says otherwise.

    The byte order mark is removed. If all line ends are carriage returns, they are replaced by line feeds.

    Raise ValueError if the content is something else. The message says where, and what it probably is.
    """
    mark, encoding = next(((mark, name) for mark, name in _BYTE_ORDER_MARKS if data.startswith(mark)), (b"", "utf-8"))
    try:
        text = data[len(mark) :].decode(encoding)
    except UnicodeDecodeError as error:
        valid = data[len(mark) : len(mark) + error.start].decode(encoding)
        line, column, guess = valid.count("\n") + 1, len(valid) - valid.rfind("\n"), _guess_format_with_advice(data)
        raise ValueError(f"is not {encoding.upper()} at line {line}, column {column}, but {guess}") from None
    if not mark and "\0" in text[:200]:
        raise ValueError(f"is not a text in UTF-8, but {_guess_format_with_advice(data)}")
    return text if "\n" in text else text.replace("\r", "\n")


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
    with open(path, "rb") as file:
        size = os.fstat(file.fileno()).st_size  # 0 for a pipe or a device
        if size <= max_bytes and len(data := file.read(max_bytes + 1)) <= max_bytes:
            return decode_text(data)
    found = f"{size // 10**6} MB" if size else "more"
    raise ValueError(f"has {found}, but the limit is {max_bytes // 10**6} MB; divide it into several files")
