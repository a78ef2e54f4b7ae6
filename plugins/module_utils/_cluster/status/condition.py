# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""The one verdict on a cluster's health, for the status, the table of all clusters, the live page, waves and soaking. Pure."""

from __future__ import annotations

import typing as t
from dataclasses import dataclass

from ..._common.types import StrEnum

ClusterInfo = t.Mapping[str, t.Any]  # the result of `kaiwudb_cluster_info`


class State(StrEnum):
    """How serious the condition of a cluster or a node is."""

    GOOD = "good"
    HINT = "hint"  # good to know, but not a problem
    WARNING = "warning"
    BAD = "bad"
    UNKNOWN = "unknown"
    WORK = "work"  # an operation is under way, and there is no other problem
    STOPPED = "stopped"  # playbook stop has stopped the cluster, so nothing is wrong


_STATES = {
    "absent": State.UNKNOWN,
    "uninitialised": State.WARNING,
    "stopped": State.STOPPED,
    "silent": State.BAD,
    "other_database": State.BAD,
    "data_unknown": State.WARNING,
    "no_majority": State.BAD,
    "bad_replicas": State.BAD,
    "stuck": State.WARNING,
    "few_replicas": State.WARNING,
    "nodes_down": State.WARNING,
    "spreading": State.GOOD,
    "whole": State.GOOD,
}


@dataclass(frozen=True)
class Condition:
    """The health of a cluster. `code` names its worst problem; `_STATES` has all codes."""

    code: str
    live: int | None = None  # live nodes that are not leaving; None if no node answers
    nodes: int = 0  # number of nodes that there should be
    ranges: int = 0  # number of ranges that are affected
    down: tuple[str, ...] = ()  # pods that do not serve

    @property
    def state(self) -> State:
        return _STATES[self.code]

    @property
    def explanation(self) -> str:
        """What is wrong with the cluster, as a clause for a message; "" if nothing is."""
        if self.state in (State.GOOD, State.STOPPED):
            return ""
        # These pods are the reason why replicas are missing.
        if self.down and self.code in ("few_replicas", "nodes_down"):
            return f"{', '.join(self.down)} does not serve"
        return {
            "absent": "the cluster does not exist",
            "uninitialised": "the cluster is not initialised",
            "silent": "no database node answers",
            "other_database": "its pods serve another database",
            "data_unknown": "the state of its ranges is unknown",
            "no_majority": "some of its data is unavailable",
            "bad_replicas": "time series have damaged or suspect replicas",
            "stuck": "some of its ranges cannot be copied",
            "few_replicas": "ranges are under-replicated",
            "nodes_down": f"{self.live} of {self.nodes} nodes are live",
        }[self.code]


def judge_cluster_health(cluster_info: ClusterInfo) -> Condition:
    """Judge the health of a cluster by its nodes and ranges in the result of `kaiwudb_cluster_info`."""
    if not cluster_info["exists"]:
        return Condition("absent")
    cluster, ranges = cluster_info["cluster"], cluster_info.get("ranges") or {}
    live, nodes, range_state = cluster["nodes_live"], cluster["replicas"], cluster["ranges"]
    pods = [node for node in cluster_info.get("nodes") or () if node["pod"]]
    down = tuple(node["pod"] for node in pods if not (node["ready"] and node["live"]))
    stuck_ranges = {number for item in ranges.get("stuck") or () for number in item["ranges"]}
    counts = {
        "no_majority": len(ranges.get("unavailable") or ()),
        "stuck": len(stuck_ranges),
        "few_replicas": len(ranges.get("underreplicated") or ()),
    }
    if not cluster["initialized"]:
        code = "uninitialised"
    elif cluster.get("stopped"):
        code = "stopped"
    elif cluster.get("other_database"):
        code = "other_database"
    elif live is None or range_state is None:
        code = "silent" if live is None else "data_unknown"
    elif range_state == "unavailable":
        code = "no_majority"
    elif (cluster_info.get("replica_check") or {}).get("nodes"):
        code = "bad_replicas"
    elif range_state == "under-replicated":
        code = "stuck" if stuck_ranges else "few_replicas"
    else:
        code = "nodes_down" if live < nodes or down else range_state
    return Condition(code, live, nodes, counts.get(code, 0), down)
