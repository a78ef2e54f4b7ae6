# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""The playbook rollout for four clusters under load. It stops at the third one, whose new release does not start.

The other clusters keep working, and the next run completes the rollout.
"""

import re

import pytest
from kindlab import CRASH_IMAGE, IMAGE, STANDIN, UPGRADE_IMAGE

from workload import Options, Workload

NAMES = ("canary", "north", "south", "west")

pytestmark = [pytest.mark.thorough, pytest.mark.skipif(not STANDIN, reason="needs the stand-in's release that crashes")]


class Fleet:
    """Four clusters of one inventory in one namespace."""

    def __init__(self, place):
        self.place = place

    def rollout(self, waves, image, fails=False, **images):
        """Run the playbook, and return the line about each cluster in its final table.

        `fails`: whether the playbook must fail. `images` are exceptions from `image`, by cluster.
        """
        known = {**self.place.defaults, "service_type": "NodePort", "pre_stop_seconds": "2", "on_failure": "rollback"}
        variables = {f"kaiwudb_{key}": value for key, value in {**known, "image": image, "waves": waves}.items()}
        hosts = {name: {"kaiwudb_image": images.get(name, image)} for name in NAMES}
        words = ("-i", self.place.inventory(hosts, **variables), "--forks=4", "kaiwudb.kubernetes.rollout")
        said = self.place.playbook(*words, fails=fails, seconds=900)
        told = dict(re.findall(rf'"\d +({"|".join(NAMES)}) +(.+)"', said))
        assert set(told) == set(NAMES), said
        print("\n".join(f"{name:8}{told[name]}" for name in NAMES))
        return told

    def workload(self, name):
        addresses = self.place.addresses(f"{name}-public")
        load = Workload(Options(addresses, connections=2, tables=2, rate=10, verify_seconds=60))
        load.start()
        return load

    def images(self):
        sets = {name: self.place.get("statefulset", name) for name in NAMES}
        return {name: item["spec"]["template"]["spec"]["containers"][0]["image"] for name, item in sets.items()}


@pytest.fixture
def loads():
    """Yield a dictionary for workloads by cluster, and stop them at the end."""
    found = {}
    yield found
    for load in found.values():
        load.stopped.set()


def test_rollout_stops_at_a_failed_cluster_and_the_next_run_continues_there(place, loads):
    fleet = Fleet(place)
    fleet.rollout(["100%"], IMAGE)
    loads.update({name: fleet.workload(name) for name in NAMES})

    told = fleet.rollout([1], UPGRADE_IMAGE, fails=True, south=CRASH_IMAGE)
    assert "rolled back" in told["south"] and "not begun" in told["west"], told
    assert fleet.images() == {"canary": UPGRADE_IMAGE, "north": UPGRADE_IMAGE, "south": IMAGE, "west": IMAGE}
    for load in loads.values():
        load.phase("stopped")
    assert all(load.await_rows(10, 60) for load in loads.values()), "every cluster serves"

    told = fleet.rollout([1], UPGRADE_IMAGE)
    assert "nothing" in told["canary"] and "upgrade" in told["south"], told
    assert set(fleet.images().values()) == {UPGRADE_IMAGE}
    for name, load in loads.items():
        rows = load.finish().rows
        print(f"{name:8}{rows.acknowledged} rows acknowledged, {rows.lost} lost")
        assert rows.acknowledged > 100 and not rows.lost, rows.as_dict()
