# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Shows the results of SQL statements as tables, from a result of M(kaiwudb.kubernetes.kaiwudb_sql). Pure."""

from __future__ import annotations

import itertools
import json
import re
import typing as t

from ..module_utils._common.tables import UNLIMITED_WIDTH, format_table, measure_display_width, pad_text
from ..module_utils._common.wording import pluralize

Result = t.Mapping[str, t.Any]
Rows = t.Sequence[t.Mapping[str, t.Any]]

MAX_ROWS = 100  # rows shown in a table
MAX_ROWS_BY_VALUE = 20  # rows shown with one value on each line
MAX_WIDTH = 120  # of a table; wider rows are shown with one value on each line
_NUMERIC = re.compile(r"(?:int|float|dec|num|real|double|oid)", re.IGNORECASE)  # type names begin so
_CONTROL = re.compile(r"[\x00-\x08\x0b-\x1f\x7f-\x9f]")  # a terminal would obey them


def format_sql_result(result: Result) -> list[str]:
    """Format a result of kaiwudb_sql as lines: for each statement a table of its rows, or its tag, such as INSERT 0 1.

    Consecutive equal tags are shown once, with their count.
    """
    results = result.get("results") or []
    if not results:
        return [str(result["msg"])]
    lines: list[str] = []
    for answer, equal_results in itertools.groupby(_format_statement_result(result, entry) for entry in results):
        count = len(list(equal_results))
        if count > 1 and len(answer) == 1:
            lines += ["", f"{answer[0]}, {count:,} times"]
        else:
            lines += ["", *answer] * count
    if result.get("omitted_results"):
        lines += ["", f"{result['omitted_results']:,} more results are not shown"]
    if result.get("unjudged") or (result.get("changed") and "unjudged" in result):  # check mode
        lines += ["", str(result["msg"])]
    if result.get("result_file"):
        lines += ["", f"wrote all rows to {result['result_file']}"]
    return [_CONTROL.sub(lambda match: f"\\x{ord(match[0]):02x}", line) for line in lines[1:]]


def _format_statement_result(result: Result, entry: Result) -> list[str]:
    """Return a statement's rows as a table, or else its tag. `entry` is its item in `result["results"]`."""
    # If only one statement returned rows, they are not in its entry, but in the result itself.
    rows = entry.get("rows", result["rows"] if entry["columns"] else None)
    return [str(entry["tag"] or "done")] if rows is None else _format_rows(entry["columns"], rows, entry["rowcount"])


def _format_rows(columns: t.Sequence[t.Mapping[str, t.Any]], rows: Rows, count: int) -> list[str]:
    """Return rows as a table, or vertically if they are too wide. `count` includes rows that were not fetched."""
    names = [column["name"] for column in columns]
    cells = [[_format_cell(row.get(name)) for name in names] for row in rows[:MAX_ROWS]]
    numbers = [index for index, column in enumerate(columns) if _NUMERIC.match(str(column["type"]))]
    lines = (
        format_table(names, cells, max_width=UNLIMITED_WIDTH, right_aligned=numbers) if cells else ["  ".join(names)]
    )
    if max(map(measure_display_width, lines)) > MAX_WIDTH or any("\n" in cell for row in cells for cell in row):
        cells = cells[:MAX_ROWS_BY_VALUE]
        lines = _format_rows_vertically(names, cells)
    if count > len(cells):
        return [*lines, f"({len(cells)} of {count:,} rows; kaiwudb_sql_csv_file gets all)"]
    return [*lines, f"({pluralize(count, 'row')})"]


def _format_rows_vertically(names: t.Sequence[str], rows: t.Sequence[t.Sequence[str]]) -> list[str]:
    """Return the rows with each value on its own line. A value with several lines keeps them."""
    size = max(map(measure_display_width, names))
    lines = []
    for number, row in enumerate(rows, 1):
        lines += [f"row {number}"] if rows[1:] else []
        for name, cell in zip(names, row, strict=True):
            first, *others = cell.split("\n")
            lines.append(f"{pad_text(name, size)}  {first}".rstrip())
            lines += [f"{' ' * size}  {line}".rstrip() for line in others]
    return lines


def _format_cell(value: t.Any) -> str:
    """Return a value as text. None becomes NULL; a blank string and the string NULL are put in quotes."""
    if value is None:
        return "NULL"
    if isinstance(value, str):
        return f"'{value}'" if value.strip() in ("", "NULL") else value
    return json.dumps(value, ensure_ascii=False)
