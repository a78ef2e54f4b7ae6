# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Coordinates and labels for the page's charts and time axes. Pure."""

from __future__ import annotations

import typing as t

from .._common.times import format_utc, to_unix_time
from .language import Translator, format_number
from .model import MetricLines
from .operation_data import duration_of_step

ChartName = t.Literal["statements", "latency", "errors", "connections", "clock"]
WIDTH = 240
HEIGHT = 48
UNITS: dict[ChartName, str] = {"statements": "", "latency": " ms", "errors": "", "connections": "", "clock": " ms"}


class ChartLabels(t.NamedTuple):
    """The texts of a chart."""

    texts: list[str]  # one for each moment
    summary: str  # for screen readers
    highest: str = "–"


def label_chart(name: ChartName, lines: MetricLines, say: Translator) -> ChartLabels:
    texts = []
    for value, statements in zip(lines[name], lines["statements"], strict=True):
        if value is not None:
            texts.append(format_number(value) + UNITS[name])
        elif name == "latency" and statements is not None:  # nodes that answer have no latency if no statement ended
            texts.append(say("nothing_ran"))
        else:
            texts.append(say("no_answer"))
    numbers = [value for value in lines[name] if value is not None]
    if not numbers:
        return ChartLabels(texts, say(name))
    most = format_number(max(numbers)) + UNITS[name]
    span = lines["at"][-1] - lines["at"][0]
    summary = say("line", name=say(name), now=texts[-1], least=format_number(min(numbers)), most=most, span=span)
    return ChartLabels(texts, summary, highest=say("most", value=most))


def _compute_x_position(moment: float, moments: t.Sequence[float]) -> float:
    return WIDTH * (moment - moments[0]) / ((moments[-1] - moments[0]) or 1.0)


def format_line_path(values: t.Sequence[float | None], moments: t.Sequence[float]) -> str:
    """Return the SVG path of a line, with a gap where no node answered. A value between two gaps is a dot."""
    # A little above the highest value, so that a steady line runs near the top, and a line of zeros at the bottom.
    upper_limit = max(filter(None, values), default=1.0) * 1.08
    segments = []
    for moment, value, previous in zip(moments, values, [None, *values], strict=False):
        if value is not None:
            y = HEIGHT - 1 - (HEIGHT - 3) * value / upper_limit
            point = f"{_compute_x_position(moment, moments):.1f} {y:.1f}"
            segments.append(f"M{point}h.1" if previous is None else f"L{point}")
    return "".join(segments)


def place_tooltips(texts: t.Sequence[str], moments: t.Sequence[float]) -> t.Iterator[tuple[float, float, str]]:
    """Yield the left edge, the width and the tooltip of an invisible rectangle around each value."""
    width = WIDTH / max(1, len(moments) - 1)
    for moment, text in zip(moments, texts, strict=True):
        left = _compute_x_position(moment, moments) - width / 2
        yield round(left, 1), round(width, 1), f"{format_utc(moment, '%H:%M:%S')} UTC  {text}"


def place_steps(operation: t.Mapping[str, t.Any]) -> t.Iterator[tuple[object, float, float, float]]:
    """Yield each step with its seconds, and the left edge and width of its bar in percent of the whole operation."""
    steps = operation["steps"]
    begins = [to_unix_time(moment) for moment in (operation["since"], *(step.get("at") for step in steps))]
    first = min((begin for begin in begins if begin is not None), default=0.0)
    times = [(step, (to_unix_time(step.get("at")) or first) - first, duration_of_step(step)) for step in steps]
    total = max(1.0, *(begin + seconds for _step, begin, seconds in times))
    for step, begin, seconds in times:
        left = min(99.0, 100 * begin / total)
        width = min(100 - left, max(1.0, 100 * seconds / total))
        yield step, seconds, round(left, 1), round(width, 1)
