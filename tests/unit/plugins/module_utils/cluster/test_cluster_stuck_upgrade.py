# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Old pods crash in the middle of an upgrade: what the status says, and the way forward, also killed at any write."""

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.run.status import read_cluster_info
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.call import ModuleCall

from .living_world import BEFORE_NEW_ROWS as OLD
from .living_world import NEW_ROWS as NEW
from .living_world import LivingWorld
from .runs import KW, failure, kill_at_each_write, refused, run_once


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


def test_old_image_of_the_inventory_does_not_take_it_back(clock):
    world = stuck_cluster(clock)
    before = world.uids()
    with refused("version_path"):
        run_once(world, options={"image": OLD})
    assert world.uids() == before


@pytest.mark.parametrize("before", [False, True])
def test_way_forward_can_be_killed_at_any_write(clock, before):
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
