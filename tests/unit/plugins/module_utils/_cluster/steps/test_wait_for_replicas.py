# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""The wait until every range has all its replicas."""

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.context.countdown import Countdown
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.ranges import Range
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.steps.wait_for_replicas import (
    check_missing_replicas,
    wait_for_replicas,
)

from tests.support.cluster.factories import engine_health, live, ranges, row
from tests.support.cluster.single_steps import context_and_server


def wait_in_healing_cluster(clock, first_ranges, *, answers=True, **how):
    """Wait while node 3 is down; it is back after one poll. Return whether the wait took time, and its progress lines."""
    ctx, client = context_and_server(live(4), clock)
    ctx.rows = (row(1, 0), row(2, 1), row(3, 2, is_live=False), row(4, 3)) if answers else None
    ctx.fixed_health, began = first_ranges and engine_health(first_ranges), clock.now

    def heal():
        ctx.rows, ctx.fixed_health = live(4).nodes, engine_health()

    client.on_watch = heal
    wait_for_replicas(ctx, "whole/w3", **how)
    return clock.now > began, ctx.handover.lines


def test_wait_ends_at_once_if_all_ranges_have_their_replicas(clock):
    has_waited, (line,) = wait_in_healing_cluster(clock, ranges((1, 2, 4)))
    assert not has_waited and "every range" in line


@pytest.mark.parametrize(
    ("found", "waits"),
    [
        pytest.param(ranges((1, 2, 3)), False, id="replica-on-a-down-node-is-ignored"),
        pytest.param((*ranges((1, 2, 3)), *ranges((1, 2))), True, id="another-range-lacks-a-replica"),
        pytest.param(ranges((1, 3, 9)), True, id="no-majority"),
    ],
)
def test_wait_ignores_only_replicas_on_down_nodes_and_only_if_asked_to(clock, found, waits):
    assert wait_in_healing_cluster(clock, found, include_down_nodes=False)[0] is waits
    assert wait_in_healing_cluster(clock, found)[0]


@pytest.mark.parametrize(("found", "answers"), [(None, True), (ranges((1, 2, 4)), False)])
def test_wait_continues_while_ranges_or_nodes_cannot_be_read(clock, found, answers):
    assert wait_in_healing_cluster(clock, found, answers=answers, include_down_nodes=False)[0]


def test_wait_for_replicas_counts_a_range_once_if_it_is_both_unavailable_and_underreplicated():
    health = engine_health((*ranges((1, 2), 3), *ranges((1, 8, 9), 5)[3:]))
    verdict = check_missing_replicas(health, live(), Countdown("ranges", "r1"))
    assert (verdict.done, verdict.progress) == (False, "5 of 5 ranges left")


def test_wait_for_replicas_gives_up_if_a_setting_keeps_a_range_from_being_copied():
    one_copy = Range(75, "plant.states", frozenset({1}), 3, True, ("plant.states", "shop.events"))
    health = engine_health([one_copy], settings={"kv.kvserver.ts_split_interval": "10"})
    verdict = check_missing_replicas(health, live(), Countdown("ranges", "r1"))
    assert (verdict.done, verdict.never) == (False, "stalled")
