# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Shows the state of one cluster in full, or of several in a table, from results of kaiwudb_cluster_info.

States and their names are the same as on the web page.
"""

from __future__ import annotations

import typing as t
from datetime import datetime

from ..module_utils._cluster.plan.step_kinds import parse_step_id
from ..module_utils._cluster.spec.names import Names
from ..module_utils._cluster.status.condition import State
from ..module_utils._common.tables import format_table
from ..module_utils._common.times import format_utc, to_unix_time
from ..module_utils._common.values import parse_boolean
from ..module_utils._common.wording import pluralize
from ..module_utils._page import health, report
from ..module_utils._page.language import Translator
from ..module_utils._page.model import ClusterData
from ..module_utils._page.operation_data import build_current_operation
from . import awx
from .run_table import name_clusters_not_begun

Result = t.Mapping[str, t.Any]

HEAD = ("cluster", "state", "version", "nodes", "data", "under way", "backup", "certificates", "drift", "note")


def format_status(results: t.Mapping[str, Result], details: t.Any, now: datetime) -> list[str]:
    """Return the state of the clusters as lines to read: one cluster in full, several in a table.

    Args:
        results: by host. An empty result means that the host was not reached.
        details: whether to show several clusters in full, too.
        now: the current time in UTC.
    """
    reached = {host: result for host, result in results.items() if result}
    if parse_boolean("kaiwudb_details", details or False) or len(results) == 1:
        lines = [line for host, result in reached.items() for line in ("", *_format_cluster_in_full(host, result))]
        return [*lines[1:], *name_clusters_not_begun(results)]
    time = format_utc(now.timestamp())
    language = Translator("en", time)
    clusters = {host: _build_page_cluster_data(host, result, time) for host, result in reached.items()}
    states = {host: health.judge_displayed_state(cluster) for host, cluster in clusters.items()}
    hosts = sorted(reached, key=lambda host: health.STATES_BY_URGENCY.index(states[host]))
    rows = []
    for host in hosts:
        cluster, result = clusters[host], reached[host]
        cells = _format_detail_cells(cluster, result, language) if result.get("exists") else [""] * 7
        rows.append(
            [host, language(f"sign_{states[host]}"), *cells, _describe_cluster_problem(cluster, result, language)]
        )
    healthy = sum(state in health.CALM_STATES for state in states.values())
    return [
        *format_table(HEAD, rows),
        f"{healthy} of {pluralize(len(reached), 'cluster')} {'has' if 1 in (healthy, len(reached)) else 'have'} no problems. One "
        f"in full: {awx.describe_cluster_choice('NAME')}{'' if awx.is_job() else '; all in full: -e kaiwudb_details=true'}",
        *name_clusters_not_begun(results),
    ]


def _format_cluster_in_full(host: str, result: Result) -> list[str]:
    return list(result["status"]) if "exists" in result else [f"{host}   {_format_error(result)}"]


def _format_error(result: Result) -> str:
    return " ".join(str(result.get("msg") or "unknown").split())


def _build_page_cluster_data(host: str, result: Result, now: str) -> ClusterData:
    """Convert a result of kaiwudb_cluster_info into the web page's format, so that the page's rules can judge it."""
    cluster_report, work = None, None
    if "exists" in result:
        names = Names(result["cluster"]["name"], result["cluster"]["namespace"])
        cluster_report = report.build_report(result, {}, {}, created_at=now, names=names, server="")
        work = build_current_operation(result["journal"], result["nodes"], now=to_unix_time(now) or 0.0)
    trouble = "" if cluster_report else _format_error(result)
    return {"host": host, "seen": "", "trouble": trouble, "report": cluster_report, "work": work, "insight": None}


def _format_detail_cells(cluster: ClusterData, result: Result, language: Translator) -> list[str]:
    """Return a cluster's cells for the columns version, nodes, data, under way, backup, certificates and drift."""
    summary, cluster_report, work = result["cluster"], cluster["report"] or {}, cluster["work"]
    days, step = summary["certificate_days"], health.find_current_step(work)
    served, pod = health.classify_data_availability(cluster_report), parse_step_id(step["id"]).subject if step else ""
    live, stopped = summary["nodes_live"], summary.get("stopped")
    if live is None:
        live = 0 if stopped else "?"
    operation = f"{language.translate_operation(work['name'])} {pod}".strip() if work else ""
    drift = pluralize(len(result["drift"]), "step") if result["drift"] and not work else ""
    unserved = "kept" if stopped else "?"
    certificates = summary["security"]
    if days is not None:
        certificates = pluralize(days, "day") if days >= 0 else "ended"
    return [
        health.format_running_versions(cluster_report),
        f"{live}/{summary['replicas']}",
        language(served) if served else unserved,
        operation or ("paused" if summary["paused"] else ""),
        health.format_last_backup_age(result["backup"], language) or "none",
        certificates,
        "unknown" if (result.get("plan") or {}).get("unknown") else drift,
    ]


def _describe_cluster_problem(cluster: ClusterData, result: Result, language: Translator) -> str:
    """Return the cluster's problem; "" if it has none.

    If the cluster does not exist, return where it was searched and which clusters exist.
    """
    if result.get("exists") is False:
        return str(result["status"][0]).removeprefix(result["cluster"]["name"]).strip()
    return (
        ""
        if health.judge_displayed_state(cluster) in (State.WORK, State.GOOD)
        else health.format_state_line(cluster, language)
    )
