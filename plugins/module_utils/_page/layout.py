# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Which rows and columns the templates show, in which order, and what they fold. Pure."""

from __future__ import annotations

import typing as t
from shlex import quote

from .._common.remedy import format_command_line
from .health import CALM_STATES, STATES_BY_URGENCY, judge_displayed_state
from .model import ClusterData, StepProgress, Table

Row = t.Mapping[str, t.Any]
_MAX_UNFOLDED_TABLES = 8
_UNFOLDED_NEIGHBOURS = 3  # steps before and after the current one


class Column(t.NamedTuple):
    """A column of the table of nodes."""

    field: str
    css_class: str = ""


# By the code of the title in words.py.
NODE_COLUMNS = {
    "pod": Column("pod"),
    "node_id": Column("id", "figure"),
    "machine": Column("kubernetes_node"),
    "zone_short": Column("zone", "more"),
    "build": Column("build"),
    "replicas": Column("replicas", "figure"),
    "volume_name": Column("volume", "more"),
    "volume_size": Column("size", "figure"),
    "disk": Column("disk_percent", "figure"),
    "started": Column("started_at"),
    "note": Column("note", "again"),
}


def select_node_columns(nodes: t.Sequence[Row]) -> dict[str, str]:
    """Return the titles and CSS classes of the columns in which a node has a value."""
    return {
        title: column.css_class
        for title, column in NODE_COLUMNS.items()
        if title == "pod" or any(node[column.field] not in (None, "") for node in nodes)
    }


def select_table_columns(tables: t.Sequence[Table]) -> dict[str, str]:
    columns = {"table": ""}
    if any(table["newest"] is not None for table in tables):
        columns |= {"newest_value": "figure", "rows_a_second": "figure"}
    return columns | {"size": "figure", "ranges": "figure more", "state": ""}


def index_nodes(nodes: t.Sequence[Row]) -> dict[str, Row]:
    """Return the nodes by the names that the report's zones use."""
    return {node["pod"] or f"node {node['id']}": node for node in nodes}


def fold_tables(tables: list[Table]) -> tuple[list[Table], list[Table]]:
    """Return the tables to show and those to fold. Tables with missing replicas come first, and are never folded."""
    lacking_replicas = sum(bool(table["unavailable"] or table["underreplicated"]) for table in tables)
    count = max(_MAX_UNFOLDED_TABLES, lacking_replicas)
    return tables[:count], tables[count:]


def fold_steps(steps: list[StepProgress]) -> tuple[list[StepProgress], ...]:
    """Return the steps long before the current one, those near it, and those long after it."""
    current = next((index for index, step in enumerate(steps) if step["state"] != "done"), len(steps))
    first = max(0, current - _UNFOLDED_NEIGHBOURS)
    end = current + _UNFOLDED_NEIGHBOURS + 1
    return steps[:first], steps[first:end], steps[end:]


def sort_by_urgency(clusters: t.Sequence[ClusterData]) -> list[Row]:
    """Return the clusters, each with its `state`, problems first."""
    rows: list[Row] = [{**cluster, "state": judge_displayed_state(cluster)} for cluster in clusters]
    return sorted(rows, key=lambda row: (STATES_BY_URGENCY.index(row["state"]), row["host"]))


def count_states(rows: t.Sequence[Row]) -> dict[str, int]:
    calm: dict[str, int] = {state: sum(row["state"] == state for row in rows) for state in CALM_STATES}
    return {"attention": len(rows) - sum(calm.values()), **calm}


def format_command(inventory: str, host: str, remedy: str) -> str:
    """Return the complete command for a remedy, which is the name of a playbook with its options."""
    return format_command_line(f"-i {inventory or 'inventory.yml'} --limit {quote(host)}", remedy)
