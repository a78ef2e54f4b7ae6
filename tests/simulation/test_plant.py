# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Operations at the size of a real plant, where one range has 38 GiB and needs more than an hour to move."""

import re
from dataclasses import replace

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.context.countdown import Countdown
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.gates import disruption
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state import look, transfers
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.engine_health import Store
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.steps import decommission
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.steps.wait_for_replicas import (
    check_missing_replicas,
)

from tests.support.cluster.factories import Engine, engine_health, live, ranges, row
from tests.support.cluster.plant_world import GIB, PlantWorld
from tests.support.cluster.runs import refused, run_once
from tests.support.cluster.stories import NEWER, STORIES, W3, Command
from tests.support.cluster.story_runs import run_story_command

HOUR = 3600
MIB = 2**20


def store(node=1, **figures):
    return Store(node, 1, 1, 1, **figures)


@pytest.mark.parametrize(
    "story", [story for story in STORIES if story.name != "create_secure"], ids=lambda story: story.name
)
@pytest.mark.exhaustive
def test_every_operation_ends_as_it_does_with_little_data(clock, story):
    world = PlantWorld(clock, **story.world)
    story.before(world)
    if story.fails:
        with refused(story.fails):
            run_story_command(world, story.command)
        return
    for command in (story.command, *story.then):
        assert not run_story_command(world, command)["in_progress"]
    assert world.stopped_beside_lag == []


def test_scale_in_shows_bytes_speed_and_the_true_time_left(clock):
    world, began = PlantWorld(clock, replicas=4), clock.now
    progress = run_once(world, options={"replicas": 3, "on_failure": "rollback"})["progress"]
    assert "node 4 (kw-3)   3 of 4 replicas left, 114.0 GiB   8.0 MiB/s   about 4 h left" in progress
    assert round((clock.now - began) / HOUR, 1) == 5.4
    assert world.ranges_whole()


@pytest.mark.exhaustive
def test_transfer_that_is_slower_than_the_database_allows_is_a_stall(clock):
    with refused("stalled", "none has moved for 7 h"):
        run_once(PlantWorld(clock, replicas=4, speed=MIB), options={"replicas": 3})


def test_known_cause_of_a_stall_is_reported_within_minutes(clock, monkeypatch):
    world, began = PlantWorld(clock, replicas=4, speed=1), clock.now
    monkeypatch.setattr(decommission, "_find_causes_of_stall", lambda *_node: ([], ["A disk is full."]))
    with refused("stalled", "A disk is full."):
        run_once(world, options={"replicas": 3})
    assert clock.now - began < 600


def test_scale_out_says_what_goes_on_in_the_background(clock):
    progress = run_once(PlantWorld(clock), options={"replicas": 4})["progress"]
    assert any(re.match(r"about 171.0 GiB now move .* 3 h at 16.0 MiB/s. .* a day later", line) for line in progress)


@pytest.mark.parametrize(
    "command",
    [
        Command("maintain", module_options={**W3, "kubernetes_node": "w2", "state": "drained"}),
        Command(options={"image": NEWER}),
    ],
)
@pytest.mark.exhaustive
def test_no_node_stops_until_the_one_that_was_away_for_hours_has_caught_up(clock, command):
    world = PlantWorld(clock)
    run_story_command(world, Command("maintain", module_options={**W3, "state": "drained"}))
    clock.now += 3 * HOUR
    run_story_command(world, Command("maintain", module_options={**W3, "state": "ready"}))
    world.settle()
    began = clock.now
    progress = run_story_command(world, command)["progress"]
    assert any("behind by about 30,000,000 writes" in line for line in progress)
    assert clock.now - began > 3 * HOUR / 5
    assert world.stopped_beside_lag == []


@pytest.mark.parametrize(
    ("figures", "new_replicas", "lag"),
    [
        ({"entries_behind": 100}, 0, "yes"),
        ({"entries_behind": 3456}, 0, "about 3,000 writes"),
        ({"waiting_snapshots": 2}, 0, "2 whole ranges"),
        ({"incoming_snapshots": 1}, 0, "1 whole range"),
        ({"incoming_snapshots": 1}, 1, "yes"),  # the database only rebalances
    ],
)
def test_gate_tells_catching_up_from_writes_in_flight_and_from_rebalancing(figures, new_replicas, lag):
    health = engine_health(stores=[store(**figures), store(9, entries_behind=10**6)], new_replicas=new_replicas)
    [gate] = disruption.check_nodes_caught_up(live(), health)
    assert (gate.value, gate.holds) == (lag, lag == "yes")


def test_lag_of_a_node_that_is_down_is_left_to_the_gate_for_live_nodes():
    down = live(nodes=[row(1, 0), row(2, 1), replace(row(3, 2), is_live=False)])
    assert engine_health(stores=[store(entries_behind=10**6)]).describe_lag(down) == ""


@pytest.mark.parametrize(
    ("largest", "rate", "range_count", "seconds"),
    [
        (MIB, "16 MiB", 60, 300),
        (38 * GIB, "16 MiB", 60, 24320 + 60),
        (38 * GIB, "1.0 GiB", 60, 24320 + 60),  # time series do not move faster with it
        (512 * MIB, "512 KiB", 1, 10241),
        (512 * MIB, "1048576 B", 1, 5121),
        (512 * MIB, "fast", 1, 321),
        (512 * MIB, "0 B", 1, 321),
        (0, "16 MiB", 25_000, 600),
    ],
)
def test_stall_limit_follows_the_largest_range_the_rate_and_the_number_of_ranges(largest, rate, range_count, seconds):
    rates = {"kv.snapshot_rebalance.max_rate": rate}
    health = engine_health(ranges(count=range_count), stores=[store(largest_range=largest)], snapshot_rates=rates)
    assert transfers.calculate_stall_timeout(health) == seconds


@pytest.mark.parametrize(("largest", "hours"), [(MIB, 0), (38 * GIB, 7)])
def test_waits_for_missing_replicas_last_as_long_as_a_transfer_may(largest, hours):
    health = engine_health(ranges((1, 2)), stores=[store(largest_range=largest)])
    verdict = check_missing_replicas(health, live(), Countdown("ranges", "r1"))
    gate = disruption.check_underreplicated_ranges(live(), health, health.ranges)
    assert round(verdict.may_last / HOUR) == round(gate.may_last / HOUR) == hours


def test_very_many_ranges_are_not_asked_for_their_sizes():
    engine, stores = Engine(), [store(node, logical=2500 * GIB, largest_range=2 * GIB) for node in (1, 2, 3)]
    assert set(look.read_range_sizes(engine, engine_health(ranges(count=2500), stores=stores)).values()) == {GIB}
    assert engine.asked == []


def test_time_left_is_not_guessed_from_the_small_ranges_that_move_first():
    countdown = Countdown("replicas", "r1")
    countdown.record_count_and_format_progress(60, 0.0, 100 * GIB)
    assert countdown.record_count_and_format_progress(9, 60.0, 100 * GIB - MIB) == "9 of 60 replicas left, 100.0 GiB"


def test_slow_rate_is_shown_per_hour():
    countdown = Countdown("ranges", "r1")
    countdown.record_count_and_format_progress(5, 0.0)
    assert countdown.record_count_and_format_progress(4, 1800.0) == "4 of 5 ranges left   2.0/h   about 2 h left"


def test_rows_that_have_moved_away_do_not_count_as_data_to_move():
    stores = [Store(1, 1000, 900, 100, 400), Store(2, 1000, 900, 100), Store(3, 1000, 400, 600, 50)]
    moved = [engine_health(stores=stores).bytes_to_move_and_free_bytes(live(), [node])[0] for node in (1, 2, 3)]
    assert moved == [100, 100, 50]
