# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Whole runs after a crash of all nodes of KWDB 3.2.1, which have lost their last write and have equal counts."""

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.names import Names
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.call import ModuleCall
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.times import format_utc
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._modules.kaiwudb_cluster import RemovalTask, SleepTask
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._page.health import describe_cluster_problems
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._recovery.suspect_replicas import check_logs

from tests.support.cluster import stories
from tests.support.cluster.runs import KW, run_once
from tests.support.cluster.series_runs import START, accept_values, read_status
from tests.support.cluster.series_world import SeriesWorld

WARNING = "time series may lack the last rows from before a crash"
STOP = {"task_class": SleepTask, "state": "stopped"}
REMOVE = {"task_class": RemovalTask, "options": {"deletion_protection": False}}
DEPLOY = {"options": stories.NEW | {"image": "kwdb/kwdb:3.2.1", "durability": "sync"}}


@pytest.fixture
def sound_world(clock):
    world = SeriesWorld(clock, release="3.2.1")
    run_once(world, options={"durability": "sync"})
    return world


@pytest.fixture
def world(sound_world):
    crash(sound_world, 1, 2, 3)
    return sound_world


def crash(world, *nodes):
    """Kill nodes whose pods keep no record of that."""
    for node in nodes:
        world.series_logs[node].starts("3.2.1").gets_wal_level(1)
        world.kill(node)


def list_problems(world):
    return [problem for problem in describe_cluster_problems(read_status(world)) if WARNING in problem]


def test_alert_fails_until_the_values_are_accepted(world):
    [problem] = list_problems(world)
    assert problem.startswith(f"{WARNING} (a node started again at {format_utc(world.started_at[3])}")
    assert read_status(world)["replica_check"]["answer"] == "unknown"
    accept_values(world)
    assert (list_problems(world), read_status(world)["replica_check"]["answer"]) == ([], "equal")
    assert "doubtful-crashes" not in world["ConfigMap/kw-journal"]["data"]


@pytest.mark.parametrize(
    "runs", [[{"options": {"cache": "64MiB"}}], [{"options": {"durability": "fast"}}], [STOP, START], [REMOVE, DEPLOY]]
)
def test_crash_is_reported_after_runs_have_deleted_the_pods(world, runs):
    results = [run_once(world, **arguments) for arguments in runs]
    assert WARNING in " ".join(results[-1]["warnings"])
    assert list_problems(world)


def test_stored_crash_outlives_the_logs(world):
    run_once(world, **STOP)
    for log in world.series_logs.values():
        log.lines.clear()
        log.starts("3.2.1")
    assert WARNING in " ".join(run_once(world, **START)["warnings"])


def test_crashes_with_equal_counts_between_them_raise_no_alarm(sound_world):
    for node in (1, 2, 3):
        crash(sound_world, node)
        result = run_once(sound_world, options={"restart_id": str(node)})
        assert WARNING not in " ".join(result["warnings"])


@pytest.mark.parametrize(("volumes", "advice"), [("retain", "Repeat all writes"), ("wipe", "Keep the backups")])
def test_removal_of_a_cluster_with_backups_warns_of_the_crash(world, tmp_path, volumes, advice):
    options = {"deletion_protection": False, "volumes": volumes}
    removal = run_once(world, RemovalTask, options, backup_options={"location": str(tmp_path)})
    assert any(WARNING in warning and advice in warning for warning in removal["warnings"])


def test_backup_learns_of_the_crash(world):
    logs = check_logs(world, Names(KW["name"], KW["namespace"]), ModuleCall())
    assert list(map(format_utc, logs.crashes)) == [format_utc(world.started_at[node]) for node in (1, 2, 3)]
