# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Checks for a while that a cluster stays healthy."""

from __future__ import annotations

import time
import typing as t

from ..._common.errors import Reason, TaskError
from ..._common.times import format_rounded_duration, to_unix_time
from .condition import ClusterInfo, judge_cluster_health

CHECK_INTERVAL = 10.0  # seconds between two checks
# Seconds until a problem is checked again. If a node has only answered late, it is no problem.
RECHECK_DELAY = 3.0
MESSAGE_INTERVAL = 60.0  # seconds between two progress messages


def ensure_stays_healthy(
    read_cluster_info: t.Callable[[], ClusterInfo], seconds: int, show_message: t.Callable[[str], None]
) -> ClusterInfo:
    """Check the cluster repeatedly until `seconds` have passed since its last operation ended. Return the last result.

    Raise TaskError as soon as something is wrong. If the operation ended long enough ago, check only once.
    """
    first, shown_at = read_cluster_info(), 0.0
    cluster = first
    while True:
        problem = _describe_health_problem(cluster, first)
        if problem:
            time.sleep(RECHECK_DELAY)
            cluster = read_cluster_info()
            problem = _describe_health_problem(cluster, first)
        if problem:
            name = cluster["cluster"]["name"]
            raise TaskError(
                f"{name} does not stay healthy: {problem}.", Reason.UNHEALTHY, "Playbook status shows details."
            )
        seconds_left = _find_end_of_last_operation(cluster) + seconds - time.time()
        if seconds_left <= 0:
            return cluster
        if time.time() - shown_at >= MESSAGE_INTERVAL:
            shown_at = time.time()
            show_message(f"healthy so far; watching for another {format_rounded_duration(seconds_left)}")
        time.sleep(min(seconds_left, CHECK_INTERVAL))
        cluster = read_cluster_info()


def _describe_health_problem(cluster: ClusterInfo, earlier: ClusterInfo) -> str:
    """Return what is wrong with a cluster; "" if nothing is. A restart since the `earlier` result is a problem."""
    if problem := judge_cluster_health(cluster).explanation:
        return problem
    before, now = ({node["pod"]: node["started_at"] for node in info["nodes"]} for info in (earlier, cluster))
    if restarted := [pod for pod, started_at in now.items() if pod and before.get(pod, started_at) != started_at]:
        return f"{', '.join(restarted)} has restarted"
    operation = cluster["journal"]["operation"]
    return f"{operation['name']} is incomplete" if operation else ""


def _find_end_of_last_operation(cluster: ClusterInfo) -> float:
    """Return when the last operation ended, in seconds since 1970; 0 if there was none or the time is unknown."""
    history = cluster["journal"]["history"]
    return (to_unix_time(history[-1].get("until")) if history else None) or 0.0
