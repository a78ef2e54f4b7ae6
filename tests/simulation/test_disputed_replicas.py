# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""One node alone has more rows. Either a crash has added wrong ones, or the other nodes have lost theirs."""

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._page.health import describe_cluster_problems

from tests.support.cluster.runs import failure, refused, run_once
from tests.support.cluster.series_runs import GATE, accept_values, follow_repair, read_status, repair
from tests.support.cluster.series_world import SeriesWorld

EVIDENCE = "it alone has 1,000 rows of range 1, and its log is"


def with_more_rows_on_first_node(clock, release="3.2.2"):
    world = SeriesWorld(clock, replicas=4, release=release)
    world.ranges[1] = {1, 2, 3}
    world.empty |= {(1, 2), (1, 3)}
    return world


def list_blamed_nodes(world):
    return [(node["id"], node["answer"]) for node in read_status(world)["replica_check"]["nodes"]]


@pytest.mark.parametrize(
    ("lines", "log"),
    [(slice(0), "incomplete"), (slice(1, None), "incomplete"), (slice(None), "complete and shows no dangerous crash")],
    ids=["no log", "new log", "whole log"],
)
def test_scale_in_stops_and_no_node_is_to_be_replaced(clock, lines, log):
    world = with_more_rows_on_first_node(clock)
    world.series_logs[1].lines = world.series_logs[1].lines[lines]
    with refused(GATE, rf"kw-0 \(node 1\) is suspect for plant.meters: {EVIDENCE} {log}.*Replace no node.*status$"):
        run_once(world, options={"replicas": 3, "volumes": "wipe"})
    check = read_status(world)["replica_check"]
    assert (check["answer"], check["replace"], check["restore"]) == ("suspect", None, [])
    for pod in ("kw-0", "kw-1", "kw-2"):
        error = failure(repair, world, pod)
        assert (error.reason, [remedy.playbook for remedy in error.remedies]) == (GATE, ["status"])


def test_alert_names_the_node_with_more_rows(clock):
    problems = describe_cluster_problems(read_status(with_more_rows_on_first_node(clock)))
    assert f"kw-0 has suspect replicas of plant.meters: {EVIDENCE} complete and shows no dangerous crash" in problems


def test_node_that_is_down_confirms_no_rows(clock):
    world = with_more_rows_on_first_node(clock)
    world.disk_dies(2)
    assert list_blamed_nodes(world) == [(1, "suspect"), (2, "suspect")]


def test_old_log_that_is_put_back_blames_the_node_with_more_rows(clock):
    world = with_more_rows_on_first_node(clock)
    read_status(world)
    world.series_logs[1].starts(tables_with_deleted_devices=[78])
    assert list_blamed_nodes(world) == [(1, "suspect")]


def test_failed_write_in_a_log_blames_the_nodes_with_fewer_rows(clock):
    world = with_more_rows_on_first_node(clock)
    world.series_logs[2].receives("0 ~ 399", fails=True)
    assert list_blamed_nodes(world) == [(2, "damaged"), (3, "damaged")]


def test_release_that_adds_no_rows_needs_no_decision(clock):
    assert list_blamed_nodes(with_more_rows_on_first_node(clock, "3.2.1")) == [(2, "damaged"), (3, "damaged")]


def test_accepted_rows_are_copied_to_the_other_nodes_by_the_printed_repairs(clock):
    world = with_more_rows_on_first_node(clock)
    clock.now += 10
    accept_values(world)
    assert list_blamed_nodes(world) == [(2, "damaged"), (3, "damaged")]
    error = failure(repair, world, read_status(world)["replica_check"]["replace"])
    follow_repair(world, error.msg)
    assert world.is_sound()


def test_acceptance_from_before_the_last_start_decides_nothing(clock):
    world = with_more_rows_on_first_node(clock)
    accept_values(world, seconds_ago=86400)
    assert {answer for _node, answer in list_blamed_nodes(world)} == {"suspect"}


def test_node_with_wrong_rows_is_replaced_with_a_waiver_and_no_other_is_drained(clock):
    world = with_more_rows_on_first_node(clock)
    drained = set()
    world.after_move = lambda *_move: drained.update(world.drained)
    result = repair(world, "kw-0", waive=[GATE])
    assert (result["loss"]["kind"], drained) == ("damaged", set())
    assert 1 not in world.ranges[1]
    assert read_status(world)["replica_check"]["answer"] == "equal"
