# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Formats tables as text with aligned columns. Pure."""

from __future__ import annotations

import typing as t
import unicodedata

MAX_CELL_WIDTH = 60  # characters of a cell, except in the last column
UNLIMITED_WIDTH = 10**6  # the same for tables from which users copy names: nothing is cut off


def format_table(
    header: t.Sequence[str],
    rows: t.Sequence[t.Sequence[t.Any]],
    *,
    max_width: int = MAX_CELL_WIDTH,
    right_aligned: t.Collection[int] = (),
) -> list[str]:
    """Return the lines of a table with aligned columns, without empty columns. Without rows, return no lines.

    Args:
        header: titles of the columns; may be empty.
        rows: the cells of each row. None is an empty cell.
        max_width: longer cells are cut off, except in the last column.
        right_aligned: indexes of right-aligned columns.
    """
    if not rows:
        return []
    cells = [["" if cell is None else " ".join(str(cell).split()) for cell in row] for row in rows]
    cells = [[*(shorten_text(cell, max_width) for cell in row[:-1]), row[-1]] for row in cells]
    shown = [index for index in range(len(cells[0])) if any(row[index] for row in cells)]
    lines: t.Sequence[t.Sequence[str]] = [header, *cells] if header else cells
    widths = {index: max(measure_display_width(row[index]) for row in lines) for index in shown}
    padded_rows = ([pad_text(row[index], widths[index], index in right_aligned) for index in shown] for row in lines)
    return ["  ".join(row).rstrip() for row in padded_rows]


def measure_display_width(text: str) -> int:
    """Return the width of a text in terminal columns: a Chinese character has two, a combining accent none."""
    if text.isascii():
        return len(text)
    return sum(
        2 if unicodedata.east_asian_width(character) in "WF" else 1
        for character in text
        if not unicodedata.combining(character)
    )


def pad_text(text: str, column_width: int, align_right: bool = False) -> str:
    """Pad the text with spaces to `column_width` terminal columns."""
    spaces = " " * (column_width - measure_display_width(text))
    return spaces + text if align_right else text + spaces


def shorten_text(text: str, max_width: int) -> str:
    """Cut the text off with an ellipsis if it is wider than `max_width` terminal columns."""
    if measure_display_width(text) <= max_width:
        return text
    kept = text[:max_width]
    while measure_display_width(kept) >= max_width:
        kept = kept[:-1]
    return f"{kept}…"
