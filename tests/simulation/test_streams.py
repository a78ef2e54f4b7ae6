# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Streams run on all nodes after every operation, also a killed one, and the status reports those that do not."""

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.status.status import read_cluster_info
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.call import ModuleCall
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube.errors import ExecResult
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._modules.kaiwudb_cluster import SleepTask

from tests.support.cluster.living_world import BROKEN, LivingWorld
from tests.support.cluster.runs import KW, failure, run_once
from tests.support.cluster.stories import NEWER
from tests.support.cluster.story_runs import STORY_BY_NAME, run_story_command
from tests.support.cluster.world import Stream


def cluster_with_streams(clock, **how):
    """Return a cluster in which the stream hourly runs, and the user has stopped the stream daily."""
    world = LivingWorld(clock, **how)
    run_once(world)
    world.streams = {"hourly": Stream(set(world.engine)), "daily": Stream(set(), enable="off")}
    return world


def check_streams(world, note=""):
    live = {node for node, row in world.engine.items() if row["live"]}
    assert world.streams == {"hourly": Stream(live), "daily": Stream(set(), enable="off")}, note
    assert not world.journal.streams, note


def read_status(world):
    info = read_cluster_info(world, KW, ModuleCall("ann"), {})
    return {item["name"]: item["trouble"] for item in info["streams"]}, "\n".join(info["status"])


@pytest.mark.parametrize("name", ["options", "upgrade", "scale_out", "scale_in", "lost_node"])
@pytest.mark.exhaustive
def test_stream_misses_no_node_wherever_the_run_is_killed(clock, name, kill_at_each_write):
    story = STORY_BY_NAME[name]

    def prepare():
        world = cluster_with_streams(clock, **story.world)
        story.before(world)
        return world

    for at, world in kill_at_each_write(prepare, lambda world: run_story_command(world, story.command)):
        run_story_command(world, story.command)
        check_streams(world, at)


def test_streams_survive_an_offline_upgrade_and_a_stop(clock):
    world = cluster_with_streams(clock)
    run_once(world, options={"image": NEWER, "upgrade_offline": True})
    check_streams(world)
    run_once(world, SleepTask, state="stopped")
    run_once(world, SleepTask, state="started")
    check_streams(world)


def test_streams_survive_an_upgrade_that_ends_a_pause(clock):
    world = cluster_with_streams(clock)
    run_once(world, options={"paused": True})
    run_once(world, options={"image": NEWER, "paused": False})
    check_streams(world)


def test_streams_stay_stopped_until_the_end_of_a_maintenance(clock):
    world, story = cluster_with_streams(clock), STORY_BY_NAME["drain"]
    run_story_command(world, story.command)
    assert "a run stopped it" in read_status(world)[0]["hourly"]
    run_story_command(world, story.then[0])
    check_streams(world)


def test_streams_run_again_after_a_rollback_and_a_failed_run_says_that_they_do_not(clock):
    world = cluster_with_streams(clock)
    failure(run_once, world, options={"image": BROKEN, "on_failure": "rollback"})
    check_streams(world)
    assert "Streams stay stopped" in failure(run_once, world, options={"image": BROKEN}).msg


@pytest.mark.parametrize(("nodes", "trouble"), [(set(), "it has failed: a node has gone"), ({1, 2}, "through node 3")])
def test_status_reports_a_stream_that_misses_rows_and_playbook_start_repairs_it(clock, nodes, trouble):
    world = cluster_with_streams(clock)
    assert "streams  running: hourly" in read_status(world)[1]
    world.streams["hourly"].nodes = nodes
    troubles, status = read_status(world)
    assert trouble in troubles["hourly"] and troubles["daily"] is None and "hourly DOES NOT WORK" in status
    assert run_once(world, SleepTask, state="started", check=True)["changed"] and world.streams["hourly"].nodes == nodes
    run_once(world, SleepTask, state="started")
    assert world.streams["hourly"].nodes == {1, 2, 3} and not run_once(world, SleepTask, state="started")["changed"]


def test_stream_that_cannot_start_is_a_warning_and_stays_in_the_status(clock):
    world = cluster_with_streams(clock)
    world.streams["broken"] = Stream({1, 2, 3}, refusal="its table is gone")
    warnings = run_once(world, options={"cache": "1GiB"})["warnings"]
    assert [text for text in warnings if "stream broken does not start: " in text and "its table is gone" in text]
    assert [name for name, trouble in read_status(world)[0].items() if trouble] == ["broken"]


def test_stream_starts_only_when_every_node_can_query_its_source(clock, monkeypatch):
    world = cluster_with_streams(clock)
    world.streams["hourly"].nodes = set()
    answer, reconnected = world.exec, clock.now + 20

    def without_brpc(namespace, pod, container, argv, *, timeout):
        if clock.now < reconnected:
            assert not world.streams["hourly"].nodes
            if pod == "kw-2" and "last(*)" in "".join(argv):
                return ExecResult(1, "", "ERROR: internal error: brpc failed, error={Host is down}\nSQLSTATE: XX000\n")
        return answer(namespace, pod, container, argv, timeout=timeout)

    monkeypatch.setattr(world, "exec", without_brpc)
    run_once(world, SleepTask, state="started")
    assert clock.now > reconnected + 3 and world.streams["hourly"].nodes == {1, 2, 3}


def test_plan_warns_of_a_stream_that_does_not_catch_up(clock):
    world = cluster_with_streams(clock)
    world.streams["hourly"].process_history = "off"
    (warning,) = run_once(world, options={"cache": "1GiB"}, check=True)["warnings"]
    assert "hourly has process_history off" in warning
