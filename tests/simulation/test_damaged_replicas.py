# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Whole runs on a database whose replicas of time series can be empty or have wrong values."""

import re

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.call import Handover
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.times import format_utc
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._modules.kaiwudb_cluster import RemovalTask
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._modules.kaiwudb_node_decommission import (
    DecommissionTask,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._page.health import describe_cluster_problems

from tests.support.cluster import stories
from tests.support.cluster.runs import failure, killed, refused, run_in_calls, run_once
from tests.support.cluster.series_runs import (
    GATE,
    OFFLINE_UPGRADE,
    PROOF,
    SCALE_IN,
    START,
    STOP,
    follow_repair,
    pod_down,
    read_status,
    repair,
    with_empty_replica,
)
from tests.support.cluster.series_world import INTERVAL, SeriesWorld

RETAIN = {"volumes": "retain", "deletion_protection": False}


def test_scale_in_ends_with_what_was_compared(clock):
    world = SeriesWorld(clock, replicas=5)
    result = run_once(world, options=SCALE_IN)
    assert result["progress"][-1].startswith(PROOF)
    assert not [warning for warning in result["warnings"] if "replica" in warning]
    assert world.is_sound()


def test_scale_in_over_short_calls_counts_no_more_often(clock):
    whole, cut = SeriesWorld(clock, replicas=4), SeriesWorld(clock, replicas=4)
    run_once(whole, options=SCALE_IN)
    run_in_calls(cut, options=SCALE_IN, seconds=5)
    assert 0 < cut.counted <= whole.counted


def test_settled_deploy_makes_no_check(clock):
    world = with_empty_replica(clock)
    run_once(world)
    assert not run_once(world)["changed"]
    assert world.counted == 0


@pytest.mark.parametrize("check", [False, True])
@pytest.mark.parametrize(
    "task",
    [
        {"options": SCALE_IN},
        {"options": {"replicas": 5}},
        {"task_class": DecommissionTask, "node": "kw-3", "state": "decommissioned"},
    ],
    ids=["scale_in", "scale_out", "decommission"],
)
def test_no_data_moves_beside_an_empty_replica(clock, task, check):
    world = with_empty_replica(clock, replicas=4)
    before = {key: set(nodes) for key, nodes in world.ranges.items()}
    evidence = r"kw-1 \(node 2\) is damaged for plant.meters: its replica of range 1 has 0 of 1,000 rows"
    with refused(GATE, f"{evidence}.*replace_node -e kaiwudb_node=kw-1$"):
        run_once(world, check=check, **task)
    assert world.ranges == before
    assert world.writes == ([] if check else ["patch ConfigMap/kw-journal"])


def test_scale_in_stops_at_a_failed_write_and_ends_after_the_printed_repair(clock):
    world = SeriesWorld(clock, replicas=4)
    world.full.add(1)
    error = failure(run_once, world, options=SCALE_IN)
    assert error.reason == GATE
    assert "kw-0 (node 1) is suspect for plant.meters: it could not write a range" in error.msg
    assert not world.engine[4]["leaving"]
    assert 4 in world.stores.values()
    assert world.settings[INTERVAL] == "1m0s"
    follow_repair(world, error.msg)
    run_once(world, options=SCALE_IN)
    assert world.is_sound()


def test_volume_stays_if_the_last_replica_arrives_empty_without_a_line_in_the_log(clock):
    world = SeriesWorld(clock, replicas=4)

    def lose_last_copy(range_id, old, new):
        world.empty |= set() if world._count_replicas(old) else {(range_id, new)}

    world.after_move = lose_last_copy
    with refused(GATE, "has 0 of 1,000 rows"):
        run_once(world, options=SCALE_IN)
    assert world.node_id_on(3) == 4


def test_gate_can_be_waived(clock):
    world = with_empty_replica(clock, replicas=4)
    result = run_once(world, options={**SCALE_IN, "waive": [GATE]})
    assert world.replicas == 3
    assert any("were found damaged or suspect" in warning for warning in result["warnings"])


def test_database_that_cannot_count_only_causes_a_warning(clock):
    world = SeriesWorld(clock, replicas=4)
    world.count_error = "unknown function: get_range_count()"
    result = run_once(world, options=SCALE_IN)
    assert world.replicas == 3
    assert result["progress"][-1].startswith("replicas unknown: no row counts compared")
    assert any("6 ranges could not be counted: unknown function" in warning for warning in result["warnings"])


@pytest.mark.parametrize(("release", "interval"), [("3.2.2", 5), ("3.2.1", 60)])
def test_checkpoints_are_frequent_while_ranges_move_on_a_release_that_needs_it(clock, release, interval):
    world, seconds_at_risk = SeriesWorld(clock, replicas=5, release=release), []
    world.after_move = lambda *_move: seconds_at_risk.append(world.checkpoint_due - clock.now)
    run_once(world, options=SCALE_IN)
    assert interval / 2 < max(seconds_at_risk) <= interval
    assert world.settings[INTERVAL] == "1m0s"
    assert any(INTERVAL in write for write in world.writes) == (release == "3.2.2")


def watch_time_at_risk(world):
    """Return a list that gets the seconds until the next checkpoint whenever a pod is deleted."""
    seconds = []
    delete = world.delete

    def watch(kind, *arguments, **options):
        if kind == "Pod":
            seconds.append(world.checkpoint_due - world.clock.now)
        return delete(kind, *arguments, **options)

    world.delete = watch
    return seconds


@pytest.mark.parametrize("has_just_moved", [False, True])
@pytest.mark.parametrize(("release", "task"), [("3.2.2", STOP), ("3.2.1", OFFLINE_UPGRADE)])
def test_checkpoints_are_frequent_when_all_nodes_stop(clock, release, task, has_just_moved):
    world = SeriesWorld(clock, replicas=4, release=release)
    for node in world.engine if has_just_moved else ():
        world.series_logs[node].checkpoints().checkpoints()
    seconds_at_risk = watch_time_at_risk(world)
    run_once(world, **task)
    assert max(seconds_at_risk) <= 5
    run_once(world, **START)
    assert world.settings[INTERVAL] == "1m0s"


@pytest.mark.parametrize("is_stopped", [False, True])
def test_checkpoints_are_frequent_from_a_removal_until_the_stores_are_used_again(clock, is_stopped):
    world = SeriesWorld(clock)
    if is_stopped:
        run_once(world, **STOP)
    run_once(world, RemovalTask, RETAIN)
    assert world.settings[INTERVAL] == "5s"
    assert run_once(world, options=stories.NEW | {"image": "kwdb/kwdb:3.2.2"})["progress"][-1].startswith(PROOF)
    assert world.settings[INTERVAL] == "1m0s"


def test_start_fails_if_a_node_was_killed_after_a_range_had_left(clock):
    world = SeriesWorld(clock, replicas=4)
    run_once(world, **STOP)
    world.series_logs[1].gives_up().starts()
    error = failure(run_once, world, **START)
    assert "all steps are done, but kw-0 (node 1) is suspect" in error.msg


def test_start_of_a_single_node_fails_if_it_was_killed_after_devices_were_deleted(clock):
    world = SeriesWorld(clock, empty=True)
    run_once(world, options=stories.NEW | {"image": "kwdb/kwdb:3.2.2", "replicas": 1, "single_node": True})
    run_once(world, **STOP)
    world.series_logs[1].starts(tables_with_deleted_devices=[78])
    error = failure(run_once, world, **START)
    assert "all steps are done, but kw-0 (node 1) is suspect" in error.msg
    assert "restore_tables=plant.meters=plant.meters_restored" in error.msg


def test_repair_fails_if_the_same_range_arrives_empty_again_without_a_line_in_the_log(clock):
    world = with_empty_replica(clock)
    world.after_move = lambda range_id, _old, new: world.empty.update({(1, new)} if range_id == 1 else ())
    assert "kw-1 (node 4) is damaged" in failure(repair, world, "kw-1").msg


def test_scale_out_adds_no_node_while_a_pod_is_down_unless_waived(clock):
    world = SeriesWorld(clock)
    with pod_down(world):
        assert "kw-3 was not added" in failure(run_once, world, options={"replicas": 4}).msg
        assert world.replicas == 3
        failure(run_once, world, options={"replicas": 4, "waive": [GATE]})
        assert world.replicas == 4


def test_scale_out_checks_a_pod_that_returns_before_it_adds_a_node(clock):
    world = SeriesWorld(clock)
    call = {"options": {"replicas": 4}, "seconds": 5, "again": True, "run_id": "one"}
    with pod_down(world):
        handover = Handover.from_dict(run_once(world, **call)["handover"])
    world.empty.add((1, 2))
    assert failure(run_once, world, handover=handover, **call).reason == GATE
    assert world.replicas == 3


def test_restart_begins_with_a_warning_of_stored_findings(clock):
    world = with_empty_replica(clock)
    read_status(world)
    progress = failure(run_once, world, options={"restart_id": "now"}).facts["progress"]
    assert "Repair them before a restart" in progress[0]


def test_crashing_pod_of_a_paused_cluster_is_not_recreated(clock):
    world = SeriesWorld(clock)
    run_once(world)
    run_once(world, options={"paused": True})
    world["Pod/kw-1"]["metadata"]["creationTimestamp"] = format_utc(clock.time() - 60)
    uids = world.uids()
    world.poisoned.add(uids["kw-1"])
    world.settle()
    assert failure(run_once, world).reason == "container_crash"
    assert world.uids() == uids


@pytest.mark.parametrize("seconds_to_checkpoint", [60, 600])
def test_stop_warns_if_no_checkpoint_comes_in_time(clock, seconds_to_checkpoint):
    world = SeriesWorld(clock)
    world.checkpoint_due = clock.now + seconds_to_checkpoint
    warnings = run_once(world, **STOP)["warnings"]
    assert any("in vain for a checkpoint" in warning for warning in warnings) == (seconds_to_checkpoint > 60)


def test_offline_upgrade_fails_over_an_empty_replica(clock):
    assert failure(run_once, with_empty_replica(clock), **OFFLINE_UPGRADE).reason == GATE


def test_interval_of_checkpoints_returns_after_a_killed_run_whatever_comes_next(clock):
    world = SeriesWorld(clock, replicas=4)
    world.settings[INTERVAL] = "2m0s"
    with killed(world, after=f"SET CLUSTER SETTING {INTERVAL}"):
        run_once(world, options=SCALE_IN)
    assert world.settings[INTERVAL] == "5s"
    run_once(world, options={"replicas": 4})
    assert world.settings[INTERVAL] == "2m0s"
    assert not world.journal.hardened


@pytest.mark.parametrize("before", [False, True])
@pytest.mark.exhaustive
def test_scale_in_can_be_killed_at_any_write(clock, kill_at_each_write, before):
    def scale_in(world):
        run_once(world, options=SCALE_IN)

    for _at, world in kill_at_each_write(lambda: SeriesWorld(clock, replicas=4), scale_in, before=before):
        scale_in(world)
        assert (world.replicas, world.settings[INTERVAL]) == (3, "1m0s")
        assert world.is_sound()


@pytest.mark.parametrize(("release", "answer"), [("3.2.2", "suspect"), ("3.2.1", "equal")])
def test_node_that_is_killed_after_a_range_has_left_is_suspect(clock, release, answer):
    world = SeriesWorld(clock, replicas=4, release=release)
    world.move(1, 1, 4)
    world.kill(1)
    assert read_status(world)["replica_check"]["answer"] == answer


def test_finding_outlives_the_log_and_ends_with_its_node(clock):
    world = SeriesWorld(clock, replicas=4)
    world.move(1, 1, 4)
    world.kill(1)
    read_status(world)
    world.series_logs.clear()
    assert read_status(world)["replica_check"]["replace"] == "kw-0"
    assert any("time series on kw-0 were found" in warning for warning in run_once(world)["warnings"])
    repair(world, "kw-0")
    assert world.is_sound()
    assert read_status(world)["replica_check"]["answer"] == "equal"
    assert not [key for key in world["ConfigMap/kw-journal"]["data"] if key.startswith("findings")]


def test_scale_in_stops_when_a_receiver_runs_out_of_room(clock):
    world = SeriesWorld(clock, replicas=4, move_seconds=15)
    world.after_move = lambda *_move: world.free_bytes.update({1: 4, 2: 4, 3: 4})
    with refused("space", "needs 5 B to receive the largest range"):
        run_once(world, options=SCALE_IN)
    assert not world.engine[4]["leaving"]


def test_status_says_what_it_has_compared(clock):
    status = read_status(SeriesWorld(clock))
    assert f"  {PROOF} 3 nodes" in status["status"]
    assert describe_cluster_problems(status) == []


def test_status_names_node_table_evidence_and_repair(clock):
    status = read_status(with_empty_replica(clock))
    assert status["msg"].endswith("TIME SERIES DAMAGED")
    assert re.search(
        r"replicas DAMAGED: .*\n +kw-1 .*\n +To repair .*\n +ansible-playbook", "\n".join(status["status"])
    )
    assert describe_cluster_problems(status) == [
        "3 of 3 nodes live; time series have damaged or suspect replicas",
        "kw-1 has damaged replicas of plant.meters: its replica of range 1 has 0 of 1,000 rows",
    ]


def test_status_of_a_large_cluster_ends_in_time_and_says_how_far_it_came(clock):
    world = SeriesWorld(clock)
    world.latency = 3.0
    check = read_status(world)["replica_check"]
    assert (check["answer"], check["compared"], check["ranges"]) == ("unknown", 4, 6)
    assert check["gaps"] == ["2 ranges could not be counted: the time was over"]


@pytest.mark.parametrize(
    ("accepted", "answer"), [("2023-11-15T00:00:00Z", "equal"), ("2999-01-01T00:00:00Z", "suspect")]
)
def test_user_can_accept_wrong_values_of_the_past(clock, accepted, answer):
    world = SeriesWorld(clock)
    world.series_logs[1].starts(tables_with_deleted_devices=[78])
    read_status(world)
    world["ConfigMap/kw-journal"]["data"]["wrong-values-accepted-until"] = accepted
    assert read_status(world)["replica_check"]["answer"] == answer


def test_accepted_values_do_not_hide_a_later_fault_of_the_same_node(clock):
    world = SeriesWorld(clock)
    world.series_logs[1].starts(tables_with_deleted_devices=[78])
    read_status(world)
    clock.now += 10
    world["ConfigMap/kw-journal"]["data"]["wrong-values-accepted-until"] = format_utc(clock.time())
    assert read_status(world)["replica_check"]["answer"] == "equal"
    clock.now += 10
    world.series_logs[1].starts(tables_with_deleted_devices=[78])
    assert read_status(world)["replica_check"]["answer"] == "suspect"


def test_empty_replica_is_repaired_although_no_log_can_be_read(clock):
    world = with_empty_replica(clock)
    for log in world.series_logs.values():
        log.run_script = lambda _script: ""
    check = read_status(world)["replica_check"]
    assert (check["answer"], check["replace"]) == ("damaged", "kw-1")


def test_empty_replica_cannot_be_accepted(clock):
    world = with_empty_replica(clock)
    world["ConfigMap/kw-journal"]["data"]["wrong-values-accepted-until"] = "2023-11-15T00:00:00Z"
    assert read_status(world)["replica_check"]["answer"] == "damaged"
