# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Takes the rows of results as they arrive: the first ones stay in memory, and all go into a file if one is wanted."""

from __future__ import annotations

import codecs
import json
import re
import typing as t
from collections.abc import Iterable, Sequence
from dataclasses import dataclass

from .json_values import to_json_value

Row = dict[str, t.Any]

_FORMULA = re.compile(r"[\t\r\n]|\s*[-=+@\uff0d\uff1d\uff0b\uff20]")  # how it begins, also in full width
_NUMBER = re.compile(r"-\d+(?:\.\d+)?(?:[eE][-+]?\d+)?")


@dataclass(frozen=True)
class RowCollector:
    """The receiver of results. Each result replaces the one before it in the file."""

    max_rows: int | None = None
    file: t.BinaryIO | None = None
    is_csv: bool = False  # otherwise each row is a line of JSON

    def collect(self, names: Sequence[str], rows: Iterable[Iterable[t.Any]]) -> tuple[list[Row], int]:
        """Return the rows to keep, and the number of all rows."""
        if self.file:
            self.file.seek(0)
            self.file.truncate()
            if self.is_csv:  # without the mark, Excel does not read UTF-8
                self.file.write(codecs.BOM_UTF8 + format_csv_line(names).encode())
        kept: list[Row] = []
        count = 0
        for count, values in enumerate(rows, 1):
            is_kept = self.max_rows is None or count <= self.max_rows
            if is_kept or self.file:
                row = dict(zip(names, map(to_json_value, values), strict=True))
                if is_kept:
                    kept.append(row)
                if self.file:
                    line = format_csv_line(row.values()) if self.is_csv else f"{json.dumps(row, ensure_ascii=False)}\n"
                    self.file.write(line.encode())
        return kept, count


KEEP_ALL = RowCollector()


def format_csv_line(values: Iterable[t.Any]) -> str:
    """Return a line for spreadsheets. Unlike the module csv before Python 3.12, it tells NULL from an empty text."""
    return ",".join(map(_format_csv_cell, values)) + "\r\n"


def _format_csv_cell(value: t.Any) -> str:
    if value is None:
        return ""
    if isinstance(value, (int, float)):
        return str(value).lower()
    text = value if isinstance(value, str) else json.dumps(value, ensure_ascii=False)
    if _FORMULA.match(text) and not _NUMBER.fullmatch(text):
        text = f"'{text}"
    return '"' + text.replace('"', '""') + '"'
