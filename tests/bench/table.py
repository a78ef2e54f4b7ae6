# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""The results of the benchmark, and their table."""

from __future__ import annotations

from dataclasses import asdict, dataclass, field
from typing import Any


@dataclass(frozen=True)
class Figure:
    """One line of the table.

    `value` is a ratio or a count, or None if it could not be measured; then `why` says why. `reach` is ≤ or ≥, or empty
    if there is no target. `raw` are the measured values, which only the JSON contains.
    """

    row: str
    what: str
    value: float | None
    reach: str
    target: float
    unit: str = "×"
    raw: dict[str, Any] = field(default_factory=dict)
    why: str = ""

    @property
    def reached(self) -> bool | None:
        if self.value is None or not self.reach:
            return None
        # Compare the printed value, so that the table never says that 1.20 is more than 1.2.
        return round(self.value, 2) <= self.target if self.reach == "≤" else round(self.value, 2) >= self.target

    def data(self) -> dict[str, Any]:
        return {**asdict(self), "reached": self.reached}

    def cells(self) -> tuple[str, ...]:
        if self.value is None:
            return (self.what, "–", "", self.why.splitlines()[0][:120] if self.why else "")
        target = f"{self.reach} {_format_number(self.target, self.unit)}" if self.reach else ""
        reached = {True: "yes", False: "NO", None: ""}[self.reached]
        return (self.what, _format_number(self.value, self.unit), target, reached)


def _format_number(value: float, unit: str) -> str:
    places = 0 if value == int(value) or abs(value) >= 100 else 2 if abs(value) >= 0.01 else 4
    text = f"{value:.{places}f}"
    text = text.rstrip("0").rstrip(".") if places else text
    return f"{text} {unit}".strip()


def render(figures: list[Figure]) -> str:
    rows = [("what", "measured", "target", "reached"), *(figure.cells() for figure in figures)]
    widths = [max(len(row[column]) for row in rows) for column in range(3)]
    return "\n".join(
        f"{row[0]:<{widths[0]}}  {row[1]:>{widths[1]}}  {row[2]:>{widths[2]}}  {row[3]}".rstrip() for row in rows
    )
