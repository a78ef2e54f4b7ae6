# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Charts of the last minutes, as SVG. Pure. PRIVATE to the collection."""

from __future__ import annotations

import time
import typing as t
from html import escape

from .html import Html, join_html, render_section, tag
from .language import format_number

if t.TYPE_CHECKING:
    from .language import Translator
    from .model import MetricLines

Values = t.Sequence[float | None]
ChartName = t.Literal["statements", "latency", "errors", "connections", "clock"]
_WIDTH, _HEIGHT = 240, 48
_UNITS: dict[ChartName, str] = {"statements": "", "latency": " ms", "errors": "", "connections": "", "clock": " ms"}


def render_all_charts(metric_lines: MetricLines, translator: Translator, *, with_tooltips: bool) -> Html:
    charts = (_render_chart(name, metric_lines, translator, with_tooltips=with_tooltips) for name in _UNITS)
    title = translator("last_minutes", span=metric_lines["at"][-1] - metric_lines["at"][0])
    return render_section(translator, "lines", tag("div", *charts, class_="charts"), title=title)


def render_statement_and_latency_charts(metric_lines: MetricLines, translator: Translator) -> Html:
    names: tuple[ChartName, ...] = ("statements", "latency")
    charts = (_render_chart(name, metric_lines, translator, with_tooltips=False) for name in names)
    return tag("div", *charts, class_="charts")


def render_sparkline(values: Values, moments: t.Sequence[float]) -> Html:
    """Return a small chart without numbers, as high as a table row."""
    return _wrap_in_svg(_render_line_path(values, moments), class_="spark", aria_hidden="true")


def _render_chart(name: ChartName, metric_lines: MetricLines, translator: Translator, *, with_tooltips: bool) -> Html:
    """Return one chart, with its newest and its highest value in the caption."""
    title, values, moments, unit = translator(name), metric_lines[name], metric_lines["at"], _UNITS[name]
    no_answer, nothing_ran = translator("no_answer"), translator("nothing_ran")
    texts = []
    for value, statements in zip(values, metric_lines["statements"], strict=True):
        # Nodes that answer have no latency if no statement ended.
        gap_text = nothing_ran if name == "latency" and statements is not None else no_answer
        texts.append(gap_text if value is None else f"{format_number(value)}{unit}")
    newest = texts[-1] if texts else no_answer
    label, highest = title, "–"
    if numbers := [value for value in values if value is not None]:
        most, least = f"{format_number(max(numbers))}{unit}", format_number(min(numbers))
        label = translator("line", name=title, now=newest, least=least, most=most, span=moments[-1] - moments[0])
        highest = translator("most", value=most)
    caption = tag("figcaption", tag("span", title), tag("strong", newest), tag("small", highest))
    tooltips = _render_tooltips(texts, moments) if with_tooltips else None
    drawing = join_html((_render_line_path(values, moments), tooltips))
    return tag("figure", caption, _wrap_in_svg(drawing, class_="chart", role="img", aria_label=label))


def _compute_x_position(moment: float, moments: t.Sequence[float]) -> float:
    return _WIDTH * (moment - moments[0]) / ((moments[-1] - moments[0]) or 1.0)


def _render_line_path(values: Values, moments: t.Sequence[float]) -> Html:
    """Return the line of a chart, with a gap where no node answered. A value between two gaps is a dot."""
    # A little above the highest value, so that a steady line runs near the top, and a line of zeros at the bottom.
    upper_limit = max(filter(None, values), default=1.0) * 1.08
    segments, continues = [], False
    for moment, value in zip(moments, values, strict=True):
        if value is None:
            continues = False
            continue
        x, y = _compute_x_position(moment, moments), _HEIGHT - 1 - (_HEIGHT - 3) * value / upper_limit
        segments.append(f"L{x:.1f} {y:.1f}" if continues else f"M{x:.1f} {y:.1f}h.1")
        continues = True
    return Html(f'<path d="{"".join(segments)}"/>')


def _render_tooltips(texts: t.Sequence[str], moments: t.Sequence[float]) -> Html:
    """Return an invisible rectangle for each value, whose tooltip shows the time and the value."""
    width, rectangles = _WIDTH / max(1, len(moments) - 1), []
    for moment, text in zip(moments, texts, strict=True):
        left = _compute_x_position(moment, moments) - width / 2
        title = f"<title>{time.strftime('%H:%M:%S', time.gmtime(moment))} UTC  {escape(text)}</title>"
        rectangles.append(f'<rect x="{left:.1f}" width="{width:.1f}" height="{_HEIGHT}">{title}</rect>')
    return Html("".join(rectangles))


def _wrap_in_svg(inside: Html, **attributes: str) -> Html:
    return tag("svg", inside, viewBox=f"0 0 {_WIDTH} {_HEIGHT}", preserveAspectRatio="none", **attributes)
