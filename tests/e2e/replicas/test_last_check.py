# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""On the real database: a run is killed before its last check, and a node gets wrong values before the next run."""

import json

import pytest

from tests.e2e.replicas.cluster import NAME, Site, find_printed_repair
from tests.e2e.replicas.wrong_values import mix_up_devices
from tests.support.kind.kindlab import IMAGE, Process, until

pytestmark = [
    pytest.mark.thorough,
    pytest.mark.subjects("scaling", "replacement", "series"),
    pytest.mark.part("replicas-faults"),
    pytest.mark.needs("docker", "real"),
]


def read_unchecked_steps(site):
    return json.loads(site.place.get("configmap", f"{NAME}-journal")["data"]["journal"])["unchecked"]


def test_repeated_run_fails_until_the_node_is_repaired(place):
    site = Site(place, IMAGE, seed=1)
    site.readings.write_history(10_000)
    scale = site.build_command("scale", replicas=4)
    process = Process(scale, place.environment(), place.home)
    try:
        until("the scale out has ended in the journal", lambda: read_unchecked_steps(site), 600, 0.05)
    finally:
        process.kill()
    assert read_unchecked_steps(site), "the kill came too late"
    site.await_calm()
    mix_up_devices(site, [0])
    if site.check_replicas()["answer"] == "equal":
        pytest.skip("this release does not mix up devices")
    for _attempt in range(2):
        has_succeeded, output = site.run(scale)
        assert (has_succeeded, "all steps are done, but" in output) == (False, True)
    for _repair in range(3):
        if command := find_printed_repair(output):
            _has_succeeded, output = site.run(command)
            site.await_calm()
    assert "nothing to do" in site.must_play("scale")
    assert site.readings.find_wrong_devices() == []
