# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""The playbook rollout for four clusters under load. It stops at the third one, whose new release does not start.

The other clusters keep working, and the next run completes the rollout.
"""

import re

import pytest

from tests.support.kind.kindlab import CRASH_IMAGE, IMAGE, UPGRADE_IMAGE
from tests.support.workload import Options, Workload

NAMES = ("canary", "north", "south", "west")

pytestmark = [
    pytest.mark.thorough,
    pytest.mark.subjects("fleets", "upgrades"),
    pytest.mark.part("fleets"),
    pytest.mark.needs("simulated"),
]


def rollout(place, waves, image, fails=False, **images):
    """Run the playbook, and return the line about each cluster in its final table.

    `fails`: whether the playbook must fail. `images` are exceptions from `image`, by cluster.
    """
    known = {**place.defaults, "service_type": "NodePort", "pre_stop_seconds": "2", "on_failure": "rollback"}
    variables = {f"kaiwudb_{key}": value for key, value in {**known, "image": image, "waves": waves}.items()}
    hosts = {name: {"kaiwudb_image": images.get(name, image)} for name in NAMES}
    words = ("-i", place.inventory(hosts, **variables), "--forks=4", "kaiwudb.kubernetes.rollout")
    said = place.playbook(*words, fails=fails, seconds=900)
    told = dict(re.findall(rf"(?m)^\d +({'|'.join(NAMES)}) +(.+)", said))
    assert set(told) == set(NAMES), said
    return told


def read_images(place):
    return [place.get("statefulset", name)["spec"]["template"]["spec"]["containers"][0]["image"] for name in NAMES]


@pytest.fixture
def loads(place):
    """Create the clusters, and yield a running workload for each."""
    rollout(place, ["100%"], IMAGE)
    how = {"connections": 2, "tables": 2, "rate": 10, "verify_seconds": 60}
    found = [Workload(Options(place.addresses(f"{name}-public"), **how)) for name in NAMES]
    for load in found:
        load.start()
    yield found
    for load in found:
        load.stopped.set()


def test_rollout_stops_at_a_failed_cluster_and_the_next_run_continues_there(place, loads):
    told = rollout(place, [1], UPGRADE_IMAGE, fails=True, south=CRASH_IMAGE)
    assert "container_crash" in told["south"] and "not begun" in told["west"], told
    assert read_images(place) == [UPGRADE_IMAGE, UPGRADE_IMAGE, IMAGE, IMAGE]
    for load in loads:
        load.phase("stopped")
    assert all(load.await_rows(10, 60) for load in loads), "every cluster serves"

    told = rollout(place, [1], UPGRADE_IMAGE)
    assert "nothing" in told["canary"] and "upgrade" in told["south"], told
    assert read_images(place) == [UPGRADE_IMAGE] * 4
    for load in loads:
        rows = load.finish().rows
        assert rows.acknowledged > 100 and not rows.lost, rows.as_dict()
