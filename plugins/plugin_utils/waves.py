# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A rollout in waves: checks its variables, assigns clusters to waves, and makes the table at the end."""

from __future__ import annotations

import json
import os
import re
import typing as t

from ..module_utils._cluster.status.condition import judge_cluster_health
from ..module_utils._common import values
from ..module_utils._common.tables import format_table
from . import awx, freeze
from .run_table import Result, format_inventory_advice, format_result_cells

Wave = int | str  # a number of clusters, or a percentage such as `10%`

WAVES: tuple[Wave, ...] = (1, "10%", "50%", "100%")
ROLLOUT_VARIABLES = (
    "kaiwudb_waves",
    "kaiwudb_freeze",
    "kaiwudb_soak",
    "kaiwudb_wave_soak",
    "kaiwudb_wave_query",
    "kaiwudb_prometheus_url",
    "kaiwudb_wave_tasks",
)
_UNFINISHED = ("failed", "skipped", "in_progress")


def parse_wave_sizes(value: t.Any) -> list[Wave]:
    """Parse `kaiwudb_waves`; return the default if it is empty. Raise ValueError if it is not valid."""
    if value in (None, "", []):
        return list(WAVES)
    typed = values.parse_list("waves", value) if isinstance(value, (str, list, tuple)) else [value]
    return [_parse_wave_size(item) for item in typed]


def _parse_wave_size(item: t.Any) -> Wave:
    """Parse the size of a wave: a number of clusters, or a percentage."""
    size = str(item).strip().strip("'\"")
    if re.fullmatch(r"[1-9]\d*", size):
        return int(size)
    if re.fullmatch(r"([1-9]\d?|100)%", size):
        return size
    raise ValueError(f'{size} is not a number of clusters or a percentage; write a list like [1, "10%", "100%"]')


def refuse_invalid_variables(variables: t.Mapping[str, t.Any], directory: str) -> None:
    """Raise ValueError for a host's first invalid rollout variable. Relative paths begin at `directory`."""
    for name, parse in (("kaiwudb_waves", parse_wave_sizes), ("kaiwudb_freeze", freeze.parse_windows)):
        try:
            parse(variables.get(name))
        except ValueError as error:
            raise ValueError(f"{name}: {error}") from error
    for name in ("kaiwudb_soak", "kaiwudb_wave_soak"):
        soak_time = _get_variable_as_text(variables, name)
        seconds = values.parse_number_or_duration(soak_time or "0")
        if seconds is None or seconds < 0:
            raise ValueError(f"{name}: {soak_time} is not a whole number of seconds; write it like 0, 300 or 5m")
    query, url, tasks_file = (
        _get_variable_as_text(variables, f"kaiwudb_{name}") for name in ("wave_query", "prometheus_url", "wave_tasks")
    )
    if query and not re.match(r"https?://[^/]", url):
        advice = "kaiwudb_wave_query needs one such as http://prometheus.example.com:9090"
        raise ValueError(f"kaiwudb_prometheus_url: {url!r} is not a URL; {advice}")
    if tasks_file and not os.path.isfile(os.path.join(directory, tasks_file)):
        raise ValueError(f"kaiwudb_wave_tasks: {tasks_file} is not a file in {directory}; correct the path")


def _get_variable_as_text(variables: t.Mapping[str, t.Any], name: str) -> str:
    value = variables.get(name)
    return "" if value is None else str(value).strip()


def assign_waves(hosts: t.Sequence[str], serial: t.Sequence[Wave]) -> dict[str, int]:
    """Return the number of the wave for each host, counted from 1. As in Ansible's `serial`, the last size repeats."""
    wave_of: dict[str, int] = {}
    wave = 0
    while len(wave_of) < len(hosts):
        wave += 1
        size = serial[min(wave, len(serial)) - 1]
        count = size if isinstance(size, int) else int(int(size.rstrip("%")) / 100 * len(hosts)) or 1
        wave_of.update(dict.fromkeys(hosts[len(wave_of) : len(wave_of) + count], wave))
    return wave_of


def explain_why_query_stops_rollout(answer: t.Mapping[str, t.Any]) -> str:
    """Return the problems in the answer to a Prometheus query, which stop the next wave; "" if there are none.

    Each row of the answer is a problem, as in an alert. If the answer is one number, as for `scalar(…) < bool 5`, 0 is
    a problem.
    """
    data = answer.get("data") or {}
    kind, result = data.get("resultType"), data.get("result") or []
    if kind == "scalar":
        is_problem = str(result[1]) in ("0", "NaN")
        return f"the query returned {result[1]}, so its condition does not hold" if is_problem else ""
    if kind != "vector":
        return f"must be an instant query, but the answer was {kind or answer.get('error') or 'nothing'}"
    rows = [f"{json.dumps(row.get('metric') or {})} {(row.get('value') or ['', ''])[1]}" for row in result]
    return f"{len(rows)} rows: {'; '.join(rows[:3])}{' …' if rows[3:] else ''}" if rows else ""


def build_rollout_summary(results: t.Mapping[str, Result], failures: t.Sequence[str], waves: t.Any) -> dict[str, t.Any]:
    """Return a rollout's table (`lines`), its incomplete hosts (`stopped`), and whether it has ended (`over`).

    Args:
        results: by host, in the order of the rollout. Empty if the host's wave has not begun.
        failures: for each host, why its wave stops, or an empty text.
        waves: sizes of the waves.
    """
    wave = assign_waves(list(results), parse_wave_sizes(waves))
    rows = []
    for (host, result), failure in zip(results.items(), failures, strict=True):
        did, *facts, note = format_result_cells(result)
        if not result or result.get("skipped"):
            did = "not begun"
        # The message of a failed module is above the table, so the note keeps its reason code.
        if failure and not (result.get("failed") and result.get("reason")):
            note = failure
        rows.append([wave[host], host, did, *facts, note])
    table = format_table(["wave", "cluster", "did", "nodes", "ranges", "took", "note"], rows)
    stopped = [host for host, result in results.items() if any(result.get(key) for key in _UNFINISHED)]
    is_over = any(failures) or all(results.values())
    return {"lines": table + format_inventory_advice(results), "stopped": stopped, "over": is_over}


def find_clusters_to_leave_out(cluster_infos: t.Mapping[str, Result], limit: str = "") -> dict[str, t.Any]:
    """Return in `hosts` the clusters at which a rollout would fail, and the reasons in `lines`.

    `stopped` has the clusters that playbook stop has stopped. They are left out, too, but that is no failure.

    Args:
        cluster_infos: results of M(kaiwudb.kubernetes.kaiwudb_cluster_info) by host.
        limit: the run's `--limit`. The suggested command keeps it, so that it reaches no other clusters.
    """
    reasons = {host: obstacle for host, info in cluster_infos.items() if (obstacle := _find_rollout_obstacle(info))}
    others = ("," if "," in limit else ":").join(filter(None, (limit, *(f"!{host}" for host in reasons))))
    advice = f"To change only the others, use --limit '{others}', or -e kaiwudb_max_fail_percentage=100, which leaves these out."
    if awx.is_job():
        advice = f"To change only the others, add {''.join(f',!{host}' for host in reasons)} under Clusters."
    lines = format_table((), list(reasons.items())) + [advice] * (0 < len(reasons) < len(cluster_infos))
    stopped = {
        host: since for host, info in cluster_infos.items() if (since := (info.get("cluster") or {}).get("stopped"))
    }
    stopped_lines = [
        f"{host} is left out: stopped since {since}. To start it, run playbook start."
        for host, since in stopped.items()
    ]
    return {"hosts": list(reasons), "lines": lines, "stopped": list(stopped), "stopped_lines": stopped_lines}


def _find_rollout_obstacle(cluster_info: Result) -> str:
    """Return why a rollout would fail at this cluster, or an empty text.

    New clusters are no obstacle. Neither are clusters with an incomplete operation, which the rollout completes.
    """
    if "exists" not in cluster_info:
        return "" if cluster_info.get("skipped") or not cluster_info else str(cluster_info.get("msg") or "unknown")
    if not cluster_info["exists"] or cluster_info["journal"]["operation"] or not cluster_info["cluster"]["initialized"]:
        return ""
    condition = judge_cluster_health(cluster_info)
    if condition.state == "stopped":
        return ""
    # The rollout itself waits for pods that are not ready although their node is live, and for missing replicas.
    return condition.explanation if condition.state == "bad" or (condition.live or 0) < condition.nodes else ""
