# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""A cluster is watched until it has been healthy for long enough after its last operation."""

import copy

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.status import watch
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.times import format_utc

from tests.support.cluster.fakes import Clock
from tests.support.failures import fails_with

HEALTHY = {
    "exists": True,
    "cluster": {"name": "kw", "initialized": True, "nodes_live": 3, "replicas": 3, "ranges": "whole"},
    "nodes": [{"pod": f"kw-{number}", "ready": True, "live": True, "started_at": "09:00"} for number in range(3)],
    "journal": {"operation": None, "history": [{"name": "upgrade", "until": format_utc(Clock().time())}]},
}


def results_in_turn(clock, *results):
    """Return a function that returns these results, the last one for ever, and a list of the seconds of its calls."""
    began, calls = clock.now, list[float]()
    return lambda: calls.append(clock.now - began) or results[min(len(calls), len(results)) - 1], calls


def with_unhealthy_node(**changes):
    """Return the healthy cluster with these changes of its node 1."""
    result = copy.deepcopy(HEALTHY)
    result["nodes"][1].update(changes)
    return result


def test_healthy_cluster_is_checked_every_ten_seconds_until_the_time_is_over(clock):
    (read, calls), messages = results_in_turn(clock, HEALTHY), list[str]()
    watch.ensure_stays_healthy(read, 121, messages.append)
    assert calls == [*range(0, 121, 10), 121] and len(messages) == 3 and messages[0].endswith(" 2 min")


@pytest.mark.parametrize("history", [[], [{"until": format_utc(Clock().time() - 600)}]])
def test_watch_checks_a_cluster_without_a_recent_operation_only_once(clock, history):
    read, calls = results_in_turn(clock, HEALTHY | {"journal": {"operation": None, "history": history}})
    watch.ensure_stays_healthy(read, 600, print)
    assert calls == [0]


def test_problem_that_is_gone_three_seconds_later_does_not_end_the_watch(clock):
    read, calls = results_in_turn(clock, HEALTHY, with_unhealthy_node(live=False), HEALTHY)
    watch.ensure_stays_healthy(read, 20, print)
    assert calls == [0, 10, 13, 20]


def test_watch_of_a_cluster_does_not_count_dead_nodes_without_a_pod_as_restarted(clock):
    nodes = [*HEALTHY["nodes"], {"pod": None, "started_at": "07:00"}, {"pod": None, "started_at": "08:00"}]
    read, _calls = results_in_turn(clock, HEALTHY | {"nodes": nodes}, HEALTHY | {"nodes": nodes[:-1]})
    watch.ensure_stays_healthy(read, 20, print)


@pytest.mark.parametrize(
    ("result", "cause"),
    [
        (with_unhealthy_node(live=False), "kw-1"),
        (with_unhealthy_node(started_at="09:07"), "kw-1 has restarted"),
        (HEALTHY | {"journal": {"operation": {"name": "upgrade"}, "history": []}}, "upgrade is incomplete"),
        (HEALTHY | {"exists": False}, "not exist"),
    ],
)
def test_unhealthy_cluster_ends_the_watch_with_the_cause(clock, result, cause):
    read, calls = results_in_turn(clock, HEALTHY, result)
    with fails_with("unhealthy", cause):
        watch.ensure_stays_healthy(read, 600, print)
    assert calls == [0, 10, 13]
