# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Repairs of damaged and suspect replicas with `replace_node`."""

import random
from collections import Counter
from contextlib import suppress

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.errors import TaskError
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.remedy import Remedy
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.times import format_utc

from tests.support.cluster.runs import failure, killed, refused, run_once
from tests.support.cluster.series_runs import (
    GATE,
    PROOF,
    START,
    accept_values,
    follow_repair,
    read_status,
    repair,
    with_empty_replica,
)
from tests.support.cluster.series_world import REBALANCING, SeriesWorld


def list_sound_replicas(world, range_id):
    return [node for node in world.ranges[range_id] if (range_id, node) not in world.empty | world.wrong]


def test_wrong_values_that_have_spread_are_repaired_node_by_node(clock):
    world = SeriesWorld(clock, replicas=5, workers=5)
    world.move(4, 1, 2)
    world.kill(1)
    clock.now += 5
    world.move(1, 2, 4)
    assert (1, 4) in world.wrong
    assert [node["id"] for node in read_status(world)["replica_check"]["nodes"]] == [1, 4]
    first = failure(repair, world, "kw-0")
    assert "all steps are done, but kw-3 (node 4) is suspect" in first.msg
    assert "drain kw-3" in world.writes
    follow_repair(world, first.msg)
    assert world.is_sound()


def test_repair_works_with_three_nodes_on_three_machines_and_keeps_the_old_store(clock):
    world = with_empty_replica(clock, workers=3)
    result = repair(world, "kw-1")
    assert world.is_sound()
    assert [directory for directory, _suffix in world.archived] == ["w2:/var/lib/kaiwudb/db.kw-1"]
    assert result["progress"][-1].startswith(PROOF)
    assert not repair(world, "kw-1")["changed"]


@pytest.mark.parametrize("before", [False, True])
def test_repair_can_be_killed_at_any_write(clock, kill_at_each_write, before):
    def run(world):
        repair(world, "kw-1")

    for _at, world in kill_at_each_write(lambda: with_empty_replica(clock, workers=3), run, before=before):
        run(world)
        assert world.is_sound()
        assert len(world.archived) == 1


def test_node_with_the_last_sound_replica_is_not_replaced(clock):
    world = with_empty_replica(clock)
    world.empty.add((1, 3))
    world.disk_dies(0)
    world.series_logs[2].receives(fails=True)
    world.series_logs[3].receives(fails=True)
    with refused(GATE, "A sound replica of plant.meters would be lost with this node"):
        repair(world, "kw-0")


def test_repair_is_refused_without_a_sound_replica_and_names_the_backup(clock):
    world = SeriesWorld(clock)
    for node in (1, 2, 3):
        world.series_logs[node].starts(tables_with_deleted_devices=[78])
    with refused(
        GATE, "No sound replica is certain to remain of plant.meters.*restore_tables=plant.meters=plant.meters_restored"
    ):
        repair(world, "kw-1")
    assert world.node_id_on(1) == 2
    world.series = []  # the table is dropped
    assert read_status(world)["replica_check"] is None


def test_repair_is_refused_if_a_damaged_node_that_cannot_be_drained_would_send_copies(clock):
    world = SeriesWorld(clock, workers=3)
    world.empty |= {(1, 1), (2, 2), (3, 3)}
    assert read_status(world)["replica_check"]["restore"] == ["plant.meters"]
    with refused(GATE, "No sound replica is certain to remain of plant.meters"):
        repair(world, "kw-0")
    assert len(world.empty) == 3


def test_repair_drains_a_damaged_node_that_shares_no_range_with_the_replaced_one(clock):
    world = SeriesWorld(clock, replicas=5, workers=5)
    world.empty |= {(2, 2), (3, 5)}
    assert 2 not in world.ranges[3]
    failure(repair, world, "kw-1")
    assert world.drained == {5}


@pytest.mark.parametrize(("empty", "during_moves"), [({(2, 2)}, "true"), ({(2, 2), (3, 5)}, "false")])
def test_rebalancing_pauses_during_a_repair_beside_other_findings(clock, empty, during_moves):
    world, seen = SeriesWorld(clock, replicas=5, workers=5), set()
    world.empty |= empty
    world.after_move = lambda *_move: seen.add(world.settings[REBALANCING])
    with suppress(TaskError):  # it names the next node
        repair(world, "kw-1")
    assert (seen, world.settings[REBALANCING], world.journal.hardened) == ({during_moves}, "true", {})


@pytest.mark.parametrize("resume", [run_once, lambda world: repair(world, "kw-1")], ids=["deploy", "replace_node"])
def test_rebalancing_returns_after_a_killed_repair(clock, resume):
    world = SeriesWorld(clock, replicas=5, workers=5)
    world.empty |= {(2, 2), (3, 5)}
    with killed(world, after=f"SET CLUSTER SETTING {REBALANCING}"):
        repair(world, "kw-1")
    assert world.settings[REBALANCING] == "false"
    with suppress(TaskError):
        resume(world)
    assert (world.settings[REBALANCING], world.journal.hardened) == ("true", {})


def test_repair_does_not_wait_for_a_fifth_replica_that_only_the_drained_node_could_take(clock):
    world = SeriesWorld(clock, replicas=5, workers=5)
    world.zone = 5
    world.ranges = {1: {1, 2, 3, 4, 5}, 2: {2, 3, 5}}
    for node in (1, 4):
        world.series_logs[node].starts(tables_with_deleted_devices=[78])
    assert "all steps are done, but kw-3 (node 4) is suspect" in failure(repair, world, "kw-0").msg


def test_repair_names_the_cause_if_the_nodes_no_longer_hear_each_other(clock, monkeypatch):
    world = SeriesWorld(clock, replicas=5, workers=5)
    world.empty.add((2, 2))
    answer = world._answer_node_status

    def answer_from_island():
        """Once node 2 is leaving, tell neither that, nor that node 3 lives."""
        with monkeypatch.context() as patch:
            if world.engine[2]["leaving"]:
                patch.setitem(world.engine[2], "leaving", False)
                patch.setitem(world.engine[3], "live", False)
            return answer()

    monkeypatch.setattr(world, "_answer_node_status", answer_from_island)
    with refused("timeout", "not marked as leaving.*takes kw-2 for dead.*delete one ready pod"):
        repair(world, "kw-1")


def with_drained_pod(clock):
    """Return a world in which the repair of kw-0 has drained the suspect kw-3."""
    world = SeriesWorld(clock, replicas=5, workers=5)
    for node in (1, 4):
        world.series_logs[node].starts(tables_with_deleted_devices=[78])
    failure(repair, world, "kw-0")
    assert world.drained == {4}
    return world


@pytest.mark.parametrize(
    "task", [{}, START, {"options": {"cache": "300MiB", "waive": [GATE]}}], ids=["deploy", "start", "restart"]
)
def test_run_beside_a_drained_pod_ends_soon_with_its_repair(clock, task):
    world = with_drained_pod(clock)
    began = clock.now
    error = failure(run_once, world, **task)
    assert clock.now - began < 30
    assert "pod kw-3 must be repaired to serve clients again, because it is drained" in error.msg
    assert error.remedies == (Remedy("replace_node", {"node": "kw-3"}),)
    repair(world, "kw-3")
    run_once(world, **task)


def test_pod_that_is_still_drained_after_an_acceptance_is_named_with_its_restart(clock):
    world = with_drained_pod(clock)
    world["ConfigMap/kw-journal"]["data"]["wrong-values-accepted-until"] = format_utc(clock.time())
    with refused("pod_drained", "pod kw-3 must be deleted to serve clients again"):
        run_once(world)
    with refused("pod_drained", "needs no replacement"):
        repair(world, "kw-3")
    assert "draining; must be deleted to serve clients again" in "\n".join(read_status(world)["status"])


def test_run_continues_if_a_drained_pod_is_deleted_meanwhile(clock):
    world = with_drained_pod(clock)
    world["ConfigMap/kw-journal"]["data"]["wrong-values-accepted-until"] = format_utc(clock.time())
    settle = world.settle
    deleted_at = clock.now + 10

    def delete_pod_later():
        if clock.now >= deleted_at and world.drained:
            del world.objects["Pod", "kw-3"]
            world.drained.clear()
        settle()

    world.settle = delete_pod_later
    run_once(world)
    assert not world.drained


@pytest.mark.parametrize(("release", "advice"), [("3.2.1", "kw-3 comes first"), ("3.2.2", "Replace no node before")])
def test_repair_is_refused_if_its_new_node_could_displace_the_last_sound_replica_of_another_range(
    clock, release, advice
):
    world = SeriesWorld(clock, replicas=5, workers=5, rebalances=True, release=release)
    world.empty |= {(1, 1), (3, 4), (3, 5)}
    assert world.ranges[3] == {3, 4, 5}
    with refused(GATE, advice):
        repair(world, "kw-0")
    with suppress(TaskError):
        repair(world, "kw-0", waive=[GATE])
    assert not list_sound_replicas(world, 3)


def test_repair_leaves_every_range_a_node_for_its_lease(clock):
    world = SeriesWorld(clock, replicas=5, workers=5)
    world.empty |= {(1, 1), (6, 2), (4, 5)}
    assert world.ranges[5] == {1, 2, 5}
    while pod := read_status(world)["replica_check"]["replace"]:
        with suppress(TaskError):  # it names the next node
            repair(world, pod)
        assert len([node for node in world.drained if world.engine[node]["live"]]) <= 1
    assert world.is_sound()


def with_random_empty_replicas(clock, seed, **arguments):
    chance = random.Random(seed)
    nodes = chance.choice((3, 4, 5, 6))
    world = SeriesWorld(clock, replicas=nodes, workers=nodes, **arguments)
    replicas = sorted((number, node) for number, holders in world.ranges.items() for node in holders)
    world.empty |= set(chance.sample(replicas, chance.choice((2, 3, 4, 5))))
    for number, holders in world.ranges.items():
        if world.empty >= {(number, node) for node in holders}:  # their counts would be equal
            world.empty.remove((number, min(holders)))
    accept_values(world)  # or two empty replicas of a range would need this decision later
    return world


def make_printed_repairs(world):
    """Make the repairs that status prints, and yield after each. They must end."""
    for _repair in range(3 * world.replicas):
        if not (pod := read_status(world)["replica_check"]["replace"]):
            break
        with suppress(TaskError):  # it names the next node
            repair(world, pod)
        yield
    assert world.is_sound() or read_status(world)["replica_check"]["restore"]


@pytest.mark.parametrize("seed", [*range(12), 138, 166])  # the last ones can copy a bad replica in a circle
@pytest.mark.exhaustive
def test_printed_repairs_never_add_a_damaged_replica_to_a_range(clock, seed):
    world = with_random_empty_replicas(clock, seed)
    before = Counter(number for number, _node in world.empty)
    for _repair in make_printed_repairs(world):
        after = Counter(number for number, _node in world.empty)
        assert not after - before
        before = after


@pytest.mark.parametrize("seed", range(16))
@pytest.mark.exhaustive
def test_printed_repairs_leave_every_range_a_sound_replica_although_new_nodes_attract_copies(clock, seed):
    world = with_random_empty_replicas(clock, seed, rebalances=True)
    for _repair in make_printed_repairs(world):
        assert all(list_sound_replicas(world, number) for number in world.ranges)
