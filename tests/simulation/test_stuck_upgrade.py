# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Old pods crash in the middle of an upgrade: what the status says, and the way forward, also killed at any write."""

import time

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.status.status import read_cluster_info
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.call import ModuleCall
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.times import format_utc
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube.errors import ExecResult

from tests.support.cluster.living_world import BEFORE_NEW_ROWS as OLD
from tests.support.cluster.living_world import NEW_ROWS as NEW
from tests.support.cluster.living_world import LivingWorld
from tests.support.cluster.runs import KW, failure, refused, run_once


def stuck_cluster(clock, replicas=3):
    """Return a cluster with a canary, in which the first device has begun to write."""
    world = LivingWorld(clock, replicas, replicas)
    run_once(world, options={"image": NEW, "pause_after": 1})
    world.series, world.devices_write = ["meters"], True
    world.settle()
    return world


def test_status_says_why_the_database_is_down_and_what_to_run(clock):
    info = read_cluster_info(stuck_cluster(clock), {**KW, "image": NEW}, ModuleCall("ann"))
    status = "\n".join(info["status"])
    assert info["cluster"]["upgrade_stuck"] and f"kw-0, kw-1 crash with {OLD} in the middle of the upgrade" in status
    assert f"kaiwudb.kubernetes.upgrade -e kaiwudb_image={NEW}" in status and "restore a backup" not in status


@pytest.mark.parametrize("replicas", [3, 5])
@pytest.mark.parametrize("how", [{}, {"upgrade_offline": True}, {"pause_after": 1}], ids=str)
def test_upgrade_completes_the_work_forwards(clock, replicas, how):
    world = stuck_cluster(clock, replicas)
    assert run_once(world, options={"image": NEW, **how})["steps"][0] == "full_stop/kw"
    assert world.images() == {NEW} and world.ranges_whole()
    assert not read_cluster_info(world, KW, ModuleCall("ann"))["cluster"]["upgrade_stuck"]
    assert run_once(world, options={"image": NEW})["steps"] == []


class WorldBetweenCrashes(LivingWorld):
    """Its old pods are ready at the moment. Before, they ran for `life` seconds, until `age` seconds ago.

    While they exist, statements that contain the text `unanswered` fail.
    """

    life, age, exit_code, unanswered = 18, 10, 255, None

    def exec(self, namespace, pod, container, argv, *, timeout):
        if self.unanswered and self.unanswered in " ".join(argv) and OLD in self.images():
            return ExecResult(1, "", "ERROR: connection lost")
        return super().exec(namespace, pod, container, argv, timeout=timeout)

    def _cannot_serve(self, pod, directory):
        if pod["spec"]["containers"][0]["image"] == OLD and NEW in self.images():
            ended = time.time() - self.age
            last = {
                "exitCode": self.exit_code,
                "startedAt": format_utc(ended - self.life),
                "finishedAt": format_utc(ended),
            }
            states = {"state": {"running": {"startedAt": format_utc(ended)}}, "lastState": {"terminated": last}}
            pod["status"]["containerStatuses"] = [{"name": "kaiwudb", "image": OLD, "restartCount": 2, **states}]
        return super()._cannot_serve(pod, directory)


def cluster_between_crashes(clock, **facts):
    world = WorldBetweenCrashes(clock)
    vars(world).update(facts)
    run_once(world, options={"image": NEW, "pause_after": 1})
    world.series = ["meters"]
    world.settle()
    return world


@pytest.mark.parametrize("unanswered", [None, "kwdb_streams", "ts.wal.wal_level"])
def test_way_forward_is_the_same_while_the_old_pods_are_ready_between_two_crashes(clock, unanswered):
    world = cluster_between_crashes(clock)
    world.unanswered = unanswered
    assert read_cluster_info(world, KW, ModuleCall("ann"))["cluster"]["upgrade_stuck"]
    assert "full_stop/kw" in run_once(world, options={"image": NEW})["steps"]
    assert world.images() == {NEW} and world.ranges_whole()


@pytest.mark.parametrize("facts", [{"life": 3600}, {"age": 600}, {"exit_code": 0}], ids=str)
def test_old_pods_that_were_only_restarted_do_not_cause_a_full_stop(clock, facts):
    world = cluster_between_crashes(clock, **facts)
    before = world.uids()
    with refused("version_path"):
        run_once(world, options={"image": NEW})
    assert world.uids() == before


def test_old_image_of_the_inventory_does_not_take_it_back(clock):
    world = stuck_cluster(clock)
    before = world.uids()
    with refused("version_path"):
        run_once(world, options={"image": OLD})
    assert world.uids() == before


@pytest.mark.parametrize("before", [False, True])
def test_way_forward_can_be_killed_at_any_write(clock, before, kill_at_each_write):
    def upgrade(world):
        return run_once(world, options={"image": NEW})

    for at, world in kill_at_each_write(lambda: stuck_cluster(clock), upgrade, before=before):
        upgrade(world)
        assert world.images() == {NEW} and not world.journal.switching and upgrade(world)["steps"] == [], at


def test_run_whose_old_pods_begin_to_crash_says_so_and_the_next_one_completes_it(clock):
    world = LivingWorld(clock)
    world.devices_write = True  # into a table that the run does not see, because it is created after the gate
    assert "in the middle of the upgrade" in failure(run_once, world, options={"image": NEW}).msg
    run_once(world, options={"image": NEW})
    assert world.images() == {NEW}
