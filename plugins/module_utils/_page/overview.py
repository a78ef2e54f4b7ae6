# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""The page's overview of all clusters, one line each, problems first. Pure. PRIVATE to the collection."""

from __future__ import annotations

import typing as t

from .attention import GOOD
from .charts import render_sparkline, render_statement_and_latency_charts
from .health import (
    CALM_STATES,
    STATES_BY_URGENCY,
    WORK,
    classify_data_availability,
    find_current_step,
    format_last_backup_age,
    format_running_versions,
    format_state_line,
    judge_displayed_state,
    mark_nodes_stopped_by_step,
    render_state_icon,
)
from .html import Html, join_html, tag
from .language import format_number
from .operations import render_progress_bar
from .places import render_zones

if t.TYPE_CHECKING:
    from .language import Translator
    from .model import ClusterData, PageData

_COLUMNS = ("cluster", "state", "version", "nodes", "data", "statements_short", "latency_short", "backup")
_MAX_PANELS = 6  # up to so many clusters, each also has a panel with charts and zones
_MIN_FOR_COLUMNS = 24  # from so many clusters on, a wide screen lists the healthy ones in columns


def render_overview(page: PageData, translator: Translator, link_to: t.Callable[[str], str]) -> Html:
    """Return the overview of all clusters. C(link_to) returns the URL of a cluster's own page, given its host."""
    clusters = sorted(
        ((judge_displayed_state(cluster), cluster) for cluster in page["clusters"]),
        key=lambda item: (STATES_BY_URGENCY.index(item[0]), item[1]["host"]),
    )
    rows = [(state, _render_cluster_row(state, cluster, translator, link_to)) for state, cluster in clusters]
    tables = (
        _render_unhealthy_and_healthy_tables(rows, translator)
        if len(rows) >= _MIN_FOR_COLUMNS
        else [_render_cluster_table([row for _state, row in rows], translator, "fleet")]
    )
    panels = None
    if len(rows) <= _MAX_PANELS:
        each_panel = (_render_cluster_panel(cluster, translator, link_to) for _state, cluster in clusters)
        panels = tag("div", *each_panel, class_="panels")
    return join_html((_render_header([state for state, _cluster in clusters], translator), *tables, panels))


def _render_header(states: t.Sequence[str], translator: Translator) -> Html:
    """Return the title, and how many clusters need attention, are being changed, are healthy or are stopped."""
    counts = {"attention": sum(state not in CALM_STATES for state in states)}
    counts |= {state: states.count(state) for state in CALM_STATES}
    shown = (
        tag("span", translator(f"count_{name}", count=count), class_=name) for name, count in counts.items() if count
    )
    title = translator("clusters")
    return tag(
        "header",
        tag("h1", title),
        tag("p", *shown, role="status", class_="summary"),
        class_="head",
        data_title=f"({counts['attention']}) {title}" if counts["attention"] else title,
    )


def _render_unhealthy_and_healthy_tables(
    rows: t.Sequence[tuple[str, Html]], translator: Translator
) -> t.Iterator[Html]:
    """Yield a table of the clusters that are not healthy, then one of the healthy ones, which has several columns."""
    others, healthy = ([row for state, row in rows if (state == GOOD) is good] for good in (False, True))
    if others:
        yield _render_cluster_table(others, translator, "fleet")
    if healthy:
        titles = tag("p", *(tag("span", translator(name)) for name in _COLUMNS if name != "state"))
        yield tag("div", *[titles] * 4, class_="titles", aria_hidden="true")
        yield _render_cluster_table(healthy, translator, "fleet well")


def _render_cluster_table(rows: t.Sequence[Html], translator: Translator, css_class: str) -> Html:
    """Return a table with explicit ARIA roles, because screen readers do not recognise a table with a grid layout."""
    head = tag("tr", *(tag("th", translator(name), scope="col", role="columnheader") for name in _COLUMNS), role="row")
    parts = tag("thead", head, role="rowgroup"), tag("tbody", *rows, role="rowgroup")
    return tag("table", *parts, role="table", aria_label=translator("clusters"), class_=css_class, data_key=css_class)


def _render_cluster_panel(cluster: ClusterData, translator: Translator, link_to: t.Callable[[str], str]) -> Html | None:
    """Return a panel with the cluster's charts and zones, or None if there is no report yet."""
    report, insight = mark_nodes_stopped_by_step(cluster), cluster["insight"]
    if not report:
        return None
    return tag(
        "section",
        tag("h2", tag("a", cluster["host"], href=link_to(cluster["host"]))),
        render_statement_and_latency_charts(insight["lines"], translator) if insight else None,
        render_zones(report, translator),
        aria_label=cluster["host"],
        data_key=cluster["host"],
    )


def _render_cluster_row(
    state: str, cluster: ClusterData, translator: Translator, link_to: t.Callable[[str], str]
) -> Html:
    report, insight = cluster["report"] or {}, cluster["insight"]
    summary = report.get("cluster") or {}
    live, availability = summary.get("nodes_live"), classify_data_availability(report)
    latency = statements = None
    if insight and (moments := insight["lines"]["at"]):
        history, latency = insight["lines"]["statements"], insight["lines"]["latency"][-1]
        if history[-1] is not None:
            statements = join_html((render_sparkline(history, moments), format_number(history[-1])))
    cells = {
        "state": _render_state_cell(state, cluster, translator),
        "version": format_running_versions(report) if report else None,
        "nodes": None if live is None else f"{live}/{summary['replicas']}",
        "data": translator(availability) if availability else None,
        "statements_short": statements,
        "latency_short": None if latency is None else f"{format_number(latency)} ms",
        "backup": format_last_backup_age(report.get("backups"), translator),
    }
    name = tag("a", cluster["host"], href=link_to(cluster["host"]))
    head = tag("th", render_state_icon(state, translator), name, scope="row", role="rowheader")
    shown = []
    for title, value in cells.items():
        content, css_class = ("–", f"{title} none") if value is None else (value, title)
        shown.append(tag("td", content, role="cell", data_label=translator(title), class_=css_class))
    return tag("tr", head, *shown, role="row", class_=state, data_key=cluster["host"])


def _render_state_cell(state: str, cluster: ClusterData, translator: Translator) -> Html:
    """Return the cluster's state in one line, with the progress of the operation under way."""
    work, state_line = cluster["work"], tag("span", format_state_line(cluster, translator))
    if not work or work["stopped"]:
        return state_line
    name, activity = tag("b", translator.translate_operation(work["name"], work["change"])), None
    if step := find_current_step(work):
        activity = tag("span", step["waits"] or translator.describe_step(step["id"], step["node"]), class_="dim")
    progress = tag("span", name, render_progress_bar(work, translator), activity, class_="moving")
    return progress if state == WORK else join_html((state_line, progress))
