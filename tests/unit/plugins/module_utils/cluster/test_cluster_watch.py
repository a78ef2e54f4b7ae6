# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""A cluster is watched until it has been healthy for long enough after its last operation."""

from __future__ import annotations

import copy
from typing import Any

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.run import status, watch
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.call import ModuleCall
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.errors import TaskError
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.times import format_utc
from ansible_collections.kaiwudb.kubernetes.tests.unit.plugins.module_utils.cluster.world import World

HEALTHY: dict[str, Any] = {
    "exists": True,
    "cluster": {"name": "kw", "initialized": True, "nodes_live": 3, "replicas": 3, "ranges": "whole"},
    "nodes": [{"pod": f"kw-{number}", "ready": True, "live": True, "started_at": "09:00"} for number in range(3)],
    "journal": {"operation": None, "history": [{"name": "upgrade", "until": format_utc(1000.0)}]},
}


class StatusSequence:
    """Status results that are returned one after the other. The last one repeats, and each sleep moves the clock."""

    def __init__(self, monkeypatch: pytest.MonkeyPatch, *answers: dict[str, Any], now: float = 1000.0) -> None:
        self.answers, self.now, self.count = list(answers), now, 0
        monkeypatch.setattr(watch.time, "time", lambda: self.now)
        monkeypatch.setattr(watch.time, "sleep", self.sleep)

    def sleep(self, seconds: float) -> None:
        self.now += seconds

    def __call__(self) -> dict[str, Any]:
        self.count += 1
        return self.answers.pop(0) if self.answers[1:] else self.answers[0]


def with_unhealthy_node(**changes: Any) -> dict[str, Any]:
    """Return the healthy cluster with these changes of its node 1."""
    found = copy.deepcopy(HEALTHY)
    found["nodes"][1].update(changes)
    return found


def test_watch_of_a_healthy_cluster_lasts_for_the_given_time(monkeypatch: pytest.MonkeyPatch) -> None:
    look, lines = StatusSequence(monkeypatch, HEALTHY), list[str]()
    watch.ensure_stays_healthy(look, 125, lines.append)
    assert look.now == 1125 and look.count == 14 and lines[0] == "healthy so far; watching for another 2 min"


def test_cluster_without_a_recent_operation_is_checked_once(monkeypatch: pytest.MonkeyPatch) -> None:
    look = StatusSequence(monkeypatch, HEALTHY, now=5000.0)
    watch.ensure_stays_healthy(look, 600, print)
    assert look.count == 1 and look.now == 5000


def test_single_unhealthy_status_does_not_end_the_watch(monkeypatch: pytest.MonkeyPatch) -> None:
    watch.ensure_stays_healthy(
        StatusSequence(monkeypatch, HEALTHY, with_unhealthy_node(live=False), HEALTHY), 60, print
    )


@pytest.mark.parametrize(
    ("found", "why"),
    [
        (with_unhealthy_node(live=False), "kw-1 does not serve"),
        (with_unhealthy_node(ready=False), "kw-1 does not serve"),
        (with_unhealthy_node(started_at="09:07"), "kw-1 has restarted"),
        (HEALTHY | {"cluster": HEALTHY["cluster"] | {"ranges": "under-replicated"}}, "ranges are under-replicated"),
        (HEALTHY | {"cluster": HEALTHY["cluster"] | {"ranges": None}}, "unknown"),
        (HEALTHY | {"journal": {"operation": {"name": "upgrade"}, "history": []}}, "upgrade is incomplete"),
        (HEALTHY | {"exists": False}, "the cluster does not exist"),
    ],
)
def test_unhealthy_cluster_ends_the_watch_with_the_cause(
    monkeypatch: pytest.MonkeyPatch, found: dict[str, Any], why: str
) -> None:
    look = StatusSequence(monkeypatch, HEALTHY, found)
    with pytest.raises(TaskError, match=why) as failed:
        watch.ensure_stays_healthy(look, 600, print)
    assert failed.value.reason == "unhealthy" and look.now < 1020


def test_watch_fails_if_the_cluster_status_shows_a_dead_node(world: World) -> None:
    def look() -> dict[str, Any]:
        return status.read_cluster_info(world, {"name": "kw", "namespace": "db"}, ModuleCall())

    assert watch.ensure_stays_healthy(look, 0, print)["cluster"]["nodes_live"] == 3
    world.node_dies("w2")
    with pytest.raises(TaskError, match="kw-1 does not serve"):
        watch.ensure_stays_healthy(look, 0, print)
