# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""What the simulations of upgrades with a snapshot and of rollbacks share."""

from collections.abc import Callable
from copy import deepcopy
from functools import cache

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._modules import kaiwudb_cluster

from tests.support.cluster.fakes import Clock
from tests.support.cluster.living_world import BEFORE_NEW_ROWS as OLD
from tests.support.cluster.living_world import NEW_ROWS as NEW
from tests.support.cluster.runs import run_once
from tests.support.cluster.snapshot_world import SnapshotWorld
from tests.support.cluster.world import Stream

UP = {"image": NEW, "upgrade_snapshot": True}
BACK = {"image": OLD}


def build_world_maker(clock: Clock, monkeypatch: pytest.MonkeyPatch) -> Callable[..., SnapshotWorld]:
    """Return a function that makes a cluster with a stream and writing clients, before or after its upgrade."""
    monkeypatch.setattr(kaiwudb_cluster, "open_newer_rows", lambda _options, ctx: ctx.client.backups)

    @cache
    def make(upgraded: bool) -> SnapshotWorld:
        world = SnapshotWorld(clock)
        world.settings["ts.wal.wal_level"] = "0"
        world.streams = {"hourly": Stream({1, 2, 3})}
        world.has_copying_client = True
        if upgraded:
            run_once(world, options=UP)
        world.writes.clear()
        return world

    return lambda upgraded=False: deepcopy(make(upgraded), {id(clock): clock})


def stage_of(world: SnapshotWorld) -> str | None:
    return world.journal.snapshot.get("stage")


def assert_serves_with_all_rows(world: SnapshotWorld, image: str) -> None:
    assert world.images() == {image} and world.ranges_whole()
    assert world.rows == world.acknowledged and not world.is_read_only and world.is_service_open
    assert world.settings["ts.wal.wal_level"] == "0" and world.streams["hourly"].nodes
    assert run_once(world, options={"image": image})["steps"] == []
