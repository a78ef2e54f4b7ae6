# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""The page's sections about tables, failed and slow statements, and jobs. Pure. PRIVATE to the collection."""

from __future__ import annotations

import typing as t

from .._cluster.state.failed_statements import ERROR_LABELS
from .._common.quantities import format_bytes
from .html import Html, join_html, render_section, render_table, render_table_section, tag
from .language import format_exact_time, format_number

if t.TYPE_CHECKING:
    from .language import Translator
    from .model import Insight, Table

_MAX_CAUSES = 6
_MAX_UNFOLDED_TABLES = 8  # tables that are not folded; tables with missing replicas never are


def render_tables_section(insight: Insight, translator: Translator) -> Html | None:
    rows, more = insight["tables"], insight["more_tables"]
    if rows is None:
        return None
    lacking_replicas = sum(bool(item["unavailable"] or item["underreplicated"]) for item in rows)
    unfolded = max(_MAX_UNFOLDED_TABLES, lacking_replicas)
    folded = None
    if others := rows[unfolded:]:
        title = tag("summary", translator("further_tables", count=len(others)))
        folded = tag("details", title, _render_database_tables(others, translator), data_key="further_tables")
    not_listed = tag("p", translator("more_tables", count=more), class_="dim") if more else None
    first_tables = _render_database_tables(rows[:unfolded], translator)
    return render_section(translator, "tables", first_tables, folded, not_listed)


def _render_database_tables(rows: t.Sequence[Table], translator: Translator) -> Html:
    has_series = any(item["newest"] is not None for item in rows)
    series_titles = ("#newest_value", "#rows_a_second") if has_series else ()
    titles = ("table", *series_titles, "#size", "#-ranges", "state")
    cells = [_render_table_row_cells(item, translator, has_series_columns=has_series) for item in rows]
    return render_table(translator, "tables", titles, cells, "none_yet")


def _render_table_row_cells(item: Table, translator: Translator, *, has_series_columns: bool) -> tuple[object, ...]:
    state: object = translator("whole")
    newest: object = translator("never") if item["newest"] == "" else ""
    if item["newest"] and item["age"] is not None:
        newest = tag("time", translator.format_time_ago(item["age"]), title=f"{format_exact_time(item['newest'])} UTC")
    series_cells = (newest, "" if item["rate"] is None else format_number(item["rate"])) if has_series_columns else ()
    if item["unavailable"]:
        state = tag("span", translator("table_unavailable", count=item["unavailable"]), class_="said bad")
    elif item["underreplicated"]:
        state = tag("span", translator("table_underreplicated", count=item["underreplicated"]), class_="said warning")
    elif item["silent"]:
        state = tag("span", translator("table_receives_nothing"), class_="said warning")
    name = tag("span", tag("span", item["database"], ".", class_="dim"), item["name"])
    size = "–" if item["size"] is None else format_bytes(item["size"])
    return name, *series_cells, size, format_number(item["ranges"]), state


def render_failed_statement_causes(insight: Insight, translator: Translator) -> Html | None:
    rows = []
    for code, count in insight["causes"][:_MAX_CAUSES]:
        cause = code
        if code in ERROR_LABELS:
            cause = join_html((translator(f"sqlstate_{code}"), " ", tag("span", code, class_="dim")))
        rows.append((cause, format_number(count)))
    return render_table_section(translator, "causes", ("cause", "#times"), rows) if rows else None


def render_slow_statements(insight: Insight, translator: Translator) -> Html | None:
    if insight["statements"] is None:
        return None
    rows = [
        (tag("code", item["text"]), item["database"], format_number(item["count"]), f"{format_number(item['mean'])} ms")
        for item in insight["statements"]
    ]
    return render_table_section(translator, "slow", ("statement", "database", "#times", "#mean"), rows)


def render_jobs(insight: Insight, translator: Translator) -> Html | None:
    if insight["jobs"] is None:
        return None
    rows = [
        (
            tag("span", tag("b", item["type"]), " ", item["description"]),
            item["state"] if item["done"] is None else f"{100 * item['done']:.0f} %",
            translator.render_age(item["since"]),
        )
        for item in insight["jobs"]
    ]
    return render_table_section(translator, "jobs", ("job", "#done", "begun"), rows, empty="no_jobs")


SECTIONS = (render_tables_section, render_failed_statement_causes, render_slow_statements, render_jobs)
