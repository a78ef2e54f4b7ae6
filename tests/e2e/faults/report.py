# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Writes tables of all fault tests, and prints their totals.

    python tests/e2e/faults/report.py PAGE.md RECORD... [--retries]

If the records have a row several times, the last one counts. The exit code is 1 if there are no rows, if an acknowledged
row was lost, or if a cluster needed a human. With --retries it is also 1 if a retry failed although no database node
was stopped. That is only useful on an idle machine.
"""

from __future__ import annotations

import argparse
import re
import sys
from collections.abc import Sequence
from pathlib import Path

from tests.e2e.faults.figures import MATRICES, Row, figures, read

POINT = re.compile(r"(.+): killed at request (\d+)$")


def _format_row(*cells: object) -> str:
    return f"| {' | '.join(str(cell).replace('|', '/') for cell in cells)} |"


def _format_header(*names: str) -> list[str]:
    return [_format_row(*names), "|" + "---|" * len(names)]


def summarize_kill_points(rows: Sequence[Row]) -> tuple[list[str], list[Row]]:
    """Return a table of the kill matrix with one line for each operation, and the rows that must be listed separately.

    Those are rows that are not a kill at a certain request, and rows with an unexpected outcome.
    """
    walks: dict[str, list[tuple[int, Row]]] = {}
    rest = []
    for row in rows:
        found = POINT.match(row.row)
        if found:
            walks.setdefault(found[1], []).append((int(found[2]), row))
        if not found or not row.held:
            rest.append(row)
    lines = _format_header("operation", "killed at its requests", "none skipped", "as expected", "acknowledged", "lost")
    for operation, walk in sorted(walks.items()):
        numbers = {number for number, _row in walk}
        first, last = min(numbers), max(numbers)
        skipped = sorted(set(range(first, last + 1)) - numbers)
        lines.append(_format_row(
            operation, f"{first} to {last}", "yes" if not skipped else f"**not played: {', '.join(map(str, skipped))}**",
            f"{sum(row.held for _number, row in walk)} of {len(walk)}", sum(row.acknowledged for _number, row in walk),
            sum(row.lost for _number, row in walk),
        ))  # fmt: skip
    return (lines if walks else []), rest


def format_table(rows: Sequence[Row]) -> list[str]:
    told = any(row.does for row in rows)
    lines = _format_header("row", *(["what happens"] if told else []), "expected", "outcome", "held")
    return lines + [
        _format_row(row.row, *([row.does] if told else []), row.expected, row.outcome, "yes" if row.held else "**no**")
        for row in rows
    ]


def format_report(rows: Sequence[Row]) -> str:
    """Return the tables and totals as Markdown."""
    lines = []
    for matrix in MATRICES:
        mine = [row for row in rows if row.matrix == matrix]
        if not mine:
            continue
        lines += [f"## {matrix} ({len(mine)} rows)", ""]
        walks: list[str] = []
        if matrix == "kill":
            walks, mine = summarize_kill_points(mine)
        for part in (walks, format_table(mine) if mine else []):
            lines += [*part, ""] if part else []
    sums = [_format_row(name, count) for name, count in figures(rows).items()]
    return "\n".join([*lines, "## Figures", "", *_format_header("what", "count"), *sums, ""])


def main() -> int:
    """Write the tables, print the totals, and return the exit code."""
    parser = argparse.ArgumentParser(description="Tables and figures of the fault tests.")
    parser.add_argument("page", type=Path, help="Markdown file for the tables")
    parser.add_argument("records", type=Path, nargs="+", help="files of rows")
    parser.add_argument("--retries", action="store_true", help="a failed retry that no fault explains fails too")
    asked = parser.parse_args()
    rows = list({(row.matrix, row.row): row for file in asked.records for row in read(file)}.values())
    asked.page.write_text(format_report(rows), encoding="utf-8")
    for name, count in (sums := figures(rows)).items():
        print(f"{count:>8}  {name}")
    control = [row for row in rows if row.matrix == "control"]
    if control:
        bad = sum(row.held for row in control)
        print(f"{bad:>8}  rows of the control, of {len(control)}, that lose data or wedge without the guards")
    wrong = sums["acknowledged rows lost"] + sums["runs that needed a human"]
    wrong += sums["retries that failed, database nodes undisturbed"] if asked.retries else 0
    return 1 if not rows or wrong else 0


if __name__ == "__main__":
    sys.exit(main())
