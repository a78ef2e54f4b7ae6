# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""The dashboard for Grafana. `monitoring.py` explains the placeholders in its queries. Pure."""

from __future__ import annotations

import hashlib
import json
import typing as t
from dataclasses import dataclass

from .monitoring import (
    ANSWERS,
    COMPLETE_BACKUPS,
    DESIRED_NODES,
    FREE_SHARE,
    LIVE_NODES,
    OFFSET,
    RANGES_UNAVAILABLE,
    TIME_LEFT,
    fill_query_placeholders,
)

# kube-state-metrics does not export the time of a manual backup, so this is the time at which its Lease changed. The
# last line ignores a Lease that only seems new, because Prometheus or kube-state-metrics did not run before.
_LEASE_CHANGED = (
    "max(kube_lease_renew_time{BACKUP}) unless max(kube_lease_renew_time{BACKUP}) == max(kube_lease_renew_time{BACKUP} offset 5m)"
    " unless on () absent(kube_statefulset_replicas{SET} offset 5m)"
)
_LAST_MANUAL_BACKUP = f"max_over_time(timestamp({_LEASE_CHANGED})[15d:5m])"
_LAST_SCHEDULED_BACKUP = f"kube_cronjob_status_last_successful_time{{CRON}} and on () ({COMPLETE_BACKUPS})"


@dataclass(frozen=True)
class Panel:
    """A panel of the dashboard."""

    title: str
    queries: t.Mapping[str, str]  # query: its legend, a template of Grafana
    unit: str = "short"  # Grafana's name for the unit
    stat: bool = False  # a single number instead of a graph
    steps: tuple[tuple[float | None, str], ...] = ((None, "green"),)  # lowest value (None: any) and its colour
    low: float | None = 0  # the lowest value of the axis
    text: str = ""  # the panel's description


_BAD_ABOVE_0 = ((None, "green"), (1, "red"))
_INSTANCE_LEGEND = "{{instance}}"
# Without this mapping, Grafana gives a tile without data the colour of its lowest step.
_NO_DATA = {"type": "special", "options": {"match": "null+nan", "result": {"text": "no data", "color": "orange"}}}

PANELS: tuple[Panel, ...] = (
    Panel(
        "Nodes down",
        {f"({DESIRED_NODES}) - {LIVE_NODES}": "down"},
        stat=True,
        steps=((None, "green"), (1, "orange"), (2, "red")),
        text="Nodes that should be there, less those that the engine calls live.",
    ),
    Panel("Ranges unavailable", {RANGES_UNAVAILABLE: "ranges"}, stat=True, steps=_BAD_ABOVE_0),
    Panel(
        "Ranges under-replicated",
        # Nodes without a majority report 0.
        {"sum(ranges_underreplicated{SERIES}) and on () liveness_livenodes{SERIES} > 0": "ranges"},
        stat=True,
        steps=((None, "green"), (1, "orange")),
    ),
    Panel(
        "Least free disk",
        {f"min({FREE_SHARE})": "free"},
        unit="percentunit",
        stat=True,
        steps=((None, "red"), (0.1, "orange"), (0.25, "green")),
    ),
    Panel(
        "Until a disk is full",
        {f"clamp_max(min({TIME_LEFT}), 365 * 86400)": "left"},
        unit="s",
        stat=True,
        steps=((None, "red"), (4 * 86400, "orange"), (14 * 86400, "green")),
        text="At the pace of the last six hours. One year stands for: not in sight.",
    ),
    Panel(
        "Restarts in 24 h",
        {f"sum(resets(sys_uptime{{SERIES}}[24h])) and on () {ANSWERS}": "restarts"},
        stat=True,
        text="An upgrade restarts every node once.",
    ),
    Panel(
        "Age of the last backup",
        {f"time() - max(({_LAST_SCHEDULED_BACKUP}) or {_LAST_MANUAL_BACKUP})": "age"},
        unit="s",
        stat=True,
        steps=((None, "green"), (26 * 3600, "orange"), (8 * 86400, "red")),
        text="Needs kube-state-metrics. Playbook backup only counts if it has a kaiwudb_backup_max_age, up to five minutes later.",
    ),
    Panel(
        "SQL statements per second",
        {
            "sum(rate(sql_query_count{SERIES}[$__rate_interval]))": "executed",
            "sum(rate(sql_insert_count{SERIES}[$__rate_interval]))": "INSERT",
            "sum(rate(sql_failure_count{SERIES}[$__rate_interval]))": "failed",
        },
        unit="ops",
        text="Failed writes of time series are not in the database's metrics. Playbook status counts them.",
    ),
    Panel(
        "SQL latency, 99th percentile",
        # One line per node: the database leaves out empty buckets of the histogram, so those of several nodes cannot be
        # added.
        {
            "histogram_quantile(0.99, rate(sql_service_latency_bucket{SERIES}[$__rate_interval])) / 1e9": _INSTANCE_LEGEND
        },
        unit="s",
        text="Writes of time series are not in this metric. It is empty while only devices write.",
    ),
    Panel(
        "Processors in use",
        {
            "(rate(sys_cpu_user_ns{SERIES}[$__rate_interval]) + rate(sys_cpu_sys_ns{SERIES}[$__rate_interval])) / 1e9": _INSTANCE_LEGEND
        },
    ),
    Panel("Memory in use", {"sys_rss{SERIES}": _INSTANCE_LEGEND}, unit="bytes"),
    Panel("SQL connections", {"sql_conns{SERIES}": _INSTANCE_LEGEND}),
    Panel("Replicas", {"sum by (instance) (replicas{SERIES})": _INSTANCE_LEGEND}),
    Panel("Free disk", {FREE_SHARE: _INSTANCE_LEGEND}, unit="percentunit"),
    Panel(
        "Clock offset",
        {OFFSET: _INSTANCE_LEGEND},
        unit="s",
        low=None,
        text="From the mean of the other nodes. At 0.4 s a node ends itself.",
    ),
)


def calculate_panel_position(index: int) -> dict[str, int]:
    """Return the position of a panel on Grafana's grid of 24 columns.

    Single numbers are in the first row, below them two graphs per row.
    """
    stat_count = sum(panel.stat for panel in PANELS)
    if index < stat_count:
        left = index * 24 // stat_count
        right = (index + 1) * 24 // stat_count
        return {"x": left, "y": 0, "w": right - left, "h": 4}
    row, column = divmod(index - stat_count, 2)
    return {"x": column * 12, "y": 4 + row * 7, "w": 12, "h": 7}


def _build_panel(index: int, panel: Panel, namespace: str, name: str) -> dict[str, t.Any]:
    source = {"type": "prometheus", "uid": "${datasource}"}
    defaults: dict[str, t.Any] = {
        "unit": panel.unit,
        "min": panel.low,
        "color": {"mode": "thresholds" if panel.stat else "palette-classic"},
        "thresholds": {"mode": "absolute", "steps": [{"value": value, "color": color} for value, color in panel.steps]},
    }
    if panel.stat:
        defaults["mappings"] = [_NO_DATA]
        options = {"reduceOptions": {"calcs": ["last"]}, "colorMode": "background", "graphMode": "none"}
    else:
        options = {
            "legend": {"displayMode": "list", "placement": "bottom"},
            "tooltip": {"mode": "multi", "sort": "desc"},
        }
    return {
        "id": index + 1,
        "type": "stat" if panel.stat else "timeseries",
        "title": panel.title,
        "description": panel.text,
        "gridPos": calculate_panel_position(index),
        "datasource": source,
        "fieldConfig": {"defaults": defaults, "overrides": []},
        "options": options,
        "targets": [
            {
                "refId": chr(65 + number),
                "datasource": source,
                "expr": fill_query_placeholders(expr, namespace, name, "$kubernetes"),
                "legendFormat": legend,
                "instant": panel.stat,  # over a range of time, a tile would keep the last value before an outage
                "range": not panel.stat,
            }
            for number, (expr, legend) in enumerate(panel.queries.items())
        ],
    }


def _build_dashboard_variable(name: str, label: str, selector: str) -> dict[str, t.Any]:
    """Return a drop-down of the dashboard that offers the values of a label in Prometheus."""
    return {
        "name": name,
        "type": "query",
        "datasource": {"type": "prometheus", "uid": "${datasource}"},
        "query": f"label_values(sys_uptime{{{selector}}}, {label})",
        "refresh": 2,
    }


def build_dashboard(namespace: str = "", name: str = "") -> dict[str, t.Any]:
    """Return the Grafana dashboard for one cluster. If `name` is "", the user chooses the cluster in the dashboard."""
    labels = 'app_kubernetes_io_name="kaiwudb"'
    selector = f'{labels},namespace="{namespace}",app_kubernetes_io_instance="{name}"' if name else labels
    choices = [_build_dashboard_variable("kubernetes", "cluster", selector)]
    if not name:
        labels += ',cluster="$kubernetes"'
        choices += [
            _build_dashboard_variable("namespace", "namespace", labels),
            _build_dashboard_variable("cluster", "app_kubernetes_io_instance", f'{labels},namespace="$namespace"'),
        ]
    chosen = (namespace, name) if name else ("$namespace", "$cluster")
    return {
        # Grafana requires a unique uid of at most 40 characters.
        "uid": "kaiwudb-" + hashlib.sha256(f"{namespace}/{name}".encode()).hexdigest()[:16],
        "title": f"KaiwuDB {name} in {namespace}" if name else "KaiwuDB",
        "tags": ["kaiwudb"],
        "schemaVersion": 39,
        "editable": True,
        "refresh": "30s",
        "time": {"from": "now-6h", "to": "now"},
        "templating": {"list": [{"name": "datasource", "type": "datasource", "query": "prometheus"}, *choices]},
        "panels": [_build_panel(index, panel, *chosen) for index, panel in enumerate(PANELS)],
    }


def format_dashboard_json(namespace: str = "", name: str = "") -> str:
    """Return the dashboard as JSON text, which Grafana can import."""
    return json.dumps(build_dashboard(namespace, name), indent=1, sort_keys=True) + "\n"
