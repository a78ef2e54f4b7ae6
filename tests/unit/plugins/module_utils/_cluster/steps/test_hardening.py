# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Before all nodes stop, acknowledged rows are made durable; afterwards the user's settings are in force again."""

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._modules.kaiwudb_cluster import RemovalTask, SleepTask

from tests.support.cluster.living_world import LivingWorld
from tests.support.cluster.runs import run_once
from tests.support.cluster.stories import NEWER

WAL, SYNC = "ts.wal.wal_level", "ts.raft_log.sync_period"
FAST = {WAL: "0", SYNC: "00:00:10"}


def stop_and_start(world):
    run_once(world, SleepTask, state="stopped")
    run_once(world, SleepTask, state="started")


FULL_STOPS = {
    "stop": stop_and_start,
    "offline upgrade": lambda world: run_once(world, options={"image": NEWER, "upgrade_offline": True}),
}


class WatchedWorld(LivingWorld):
    """A cluster that notes the two settings whenever one of its pods ends."""

    def __init__(self, clock, settings):
        self.at_end = set()
        super().__init__(clock)
        run_once(self)
        self.settings.update(settings)

    def _remove(self, kind, name):
        if kind == "Pod" and name in ("kw-0", "kw-1", "kw-2"):
            self.at_end.add((self.settings[WAL], self.settings[SYNC]))
        super()._remove(kind, name)


@pytest.mark.parametrize("name", FULL_STOPS)
def test_no_pod_ends_with_rows_only_in_memory_wherever_the_run_is_killed(clock, name, kill_at_each_write):
    for at, world in kill_at_each_write(lambda: WatchedWorld(clock, FAST), FULL_STOPS[name]):
        FULL_STOPS[name](world)
        assert world.at_end == {("2", "00:00:00")}, at
        assert FAST.items() <= world.settings.items() and not world.journal.hardened, at


def test_log_of_3_2_1_is_flushed_instead_of_synced_while_pods_end(clock):
    world = WatchedWorld(clock, {WAL: "1", SYNC: "00:00:00"})
    stop_and_start(world)
    assert world.at_end == {("2", "00:00:00")} and world.settings[WAL] == "1"


@pytest.mark.parametrize("level", "123")
def test_durable_settings_are_left_alone(clock, level):
    world = WatchedWorld(clock, {WAL: level, SYNC: "00:00:00"})
    world.builds = dict.fromkeys(world.images(), "V3.2.2")
    stop_and_start(world)
    assert not [write for write in world.writes if WAL in write or SYNC in write]


@pytest.mark.parametrize(("volumes", "level"), [("retain", "2"), ("wipe", "0")])
def test_removal_makes_rows_durable_if_it_keeps_them(clock, volumes, level):
    world = WatchedWorld(clock, FAST)
    run_once(world, RemovalTask, {"deletion_protection": False, "volumes": volumes})
    assert {wal for wal, _sync in world.at_end} == {level}
