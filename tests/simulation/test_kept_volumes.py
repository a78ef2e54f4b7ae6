# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""A cluster is removed, and deployed again on its volumes with another release."""

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._modules.kaiwudb_cluster import RemovalTask

from tests.support.cluster import stories
from tests.support.cluster.csi_world import CsiWorld
from tests.support.cluster.living_world import BEFORE_NEW_ROWS as OLD
from tests.support.cluster.living_world import NEW_ROWS as NEW
from tests.support.cluster.runs import refused, run_once
from tests.support.cluster.snapshot_world import SnapshotWorld


def deploy(world, image, *, check=False, **options):
    storage = {"storage": "dynamic"} if isinstance(world, CsiWorld) else {}
    return run_once(world, options={**stories.NEW, **storage, "image": image, **options}, check=check)


def remove(world):
    run_once(world, RemovalTask, options={"deletion_protection": False, "image": OLD})
    world.writes.clear()


@pytest.fixture(params=[SnapshotWorld, CsiWorld])
def world(request, clock):
    world = request.param(clock)
    deploy(world, NEW, upgrade_offline=True)
    return world


def test_older_release_is_refused(world):
    remove(world)
    with refused("series_readable", "last used by 3.2.2", untouched=world):
        deploy(world, OLD)
    assert deploy(world, OLD, waive=["series_readable"], check=True)["changed"]
    deploy(world, NEW)
    assert (world.images(), world.rows) == ({NEW}, world.acknowledged)


def test_older_release_may_start_without_time_series(world):
    world.series = []
    remove(world)
    deploy(world, OLD)
    assert world.images() == {OLD}
