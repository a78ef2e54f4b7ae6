# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""On the real database: a run ends before its last check, and a node gets wrong values before the next run."""

import json

import pytest

from tests.e2e.replicas.cluster import NAME, WRITE_START_MODE, Site, find_printed_repair
from tests.e2e.replicas.wrong_values import mix_up_devices
from tests.support.kind.kindlab import IMAGE, Process, until
from tests.support.kind.lostnodes import kill_container

pytestmark = [
    pytest.mark.thorough,
    pytest.mark.subjects("scaling", "replacement", "series"),
    pytest.mark.part("replicas-faults"),
    pytest.mark.needs("docker", "real"),
]


def read_unchecked_steps(site):
    return json.loads(site.place.get("configmap", f"{NAME}-journal")["data"]["journal"])["unchecked"]


def follow_repairs(site, output):
    for _repair in range(3):
        if command := find_printed_repair(output):
            _has_succeeded, output = site.run(command)
            site.await_calm()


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
    follow_repairs(site, output)
    assert "nothing to do" in site.must_play("scale")
    assert site.readings.find_wrong_devices() == []


def test_deploy_fails_after_one_that_has_waited_in_vain_for_the_damaged_node(place):
    site = Site(place, IMAGE, seed=1)
    site.readings.write_history(10_000)
    mix_up_devices(site, [0])
    if not site.readings.find_wrong_devices():
        pytest.skip("this release does not mix up devices")
    site.change_start_mode_file(0, 'rm "$1"')
    kill_container(place.get("pod", f"{NAME}-0"))
    has_succeeded, output = site.run(site.build_command("deploy"))
    assert (has_succeeded, "Write the word start" in output) == (False, True)
    site.change_start_mode_file(0, WRITE_START_MODE)
    site.await_calm()
    has_succeeded, output = site.run(site.build_command("deploy"))
    assert (has_succeeded, "all steps are done, but" in output) == (False, True)
    follow_repairs(site, output)
    assert "nothing to do" in site.must_play("deploy")
    assert site.readings.find_wrong_devices() == []
