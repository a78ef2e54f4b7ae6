# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Only one run at a time works on a cluster.

A run that was suspended gives up if another one has taken over, and the lock of a dead run expires.
"""

import time

import pytest

from tests.support.kind.kindlab import until

NAME = "kw"
JOB = {"AWX_JOB_ID": "4711"}
TAKEOVER = 30  # seconds; the lock expires after 20

# Not in `make e2e`: test_cluster_modules.py tests that a second run is refused.
pytestmark = [pytest.mark.thorough, pytest.mark.subjects("lock"), pytest.mark.part("lost-pods")]


@pytest.fixture(scope="module")
def cluster(place):
    place.good(NAME)


def test_suspended_run_stops_if_another_one_has_taken_the_lock(cluster, place):
    """Another run has taken over meanwhile with other options, so the changes of the suspended run are cancelled."""
    asleep = {"pod_annotations": {"round": "asleep"}}
    place.await_gates(NAME, **asleep)
    before = place.uids(NAME)
    slept = place.start(NAME, environment=JOB, **asleep)
    until("its first pod is restarted", lambda: place.uids(NAME) != before, 120, 0.2)
    slept.sleep()
    place.good(NAME, pod_annotations={"round": "1"})
    known, pods = place.journal(NAME), place.uids(NAME)
    slept.wake()
    result = slept.wait(120)
    assert result.failed and result.data["reason"] == "lock_lost", result.msg
    assert (place.journal(NAME), place.uids(NAME)) == (known, pods)
    assert place.good(NAME, pod_annotations={"round": "1"}).writes == []


def test_lock_of_a_killed_run_is_taken_over_and_reported(cluster, place):
    before = place.uids(NAME)
    place.await_gates(NAME, pod_annotations={"round": "2"})
    killed = place.start(NAME, environment=JOB, pod_annotations={"round": "2"})
    until("its first pod is restarted", lambda: place.uids(NAME) != before, 120, 0.2)
    killed.kill()
    dead = place.holder(NAME)
    assert dead.startswith("awx-job-4711")
    started = time.monotonic()
    process = place.start(NAME, pod_annotations={"round": "2"})
    until("the lock changes hands", lambda: place.holder(NAME) not in (dead, ""), 90, 0.2)
    took = time.monotonic() - started
    result = process.wait(180)
    assert not result.failed, result.msg
    assert took <= TAKEOVER + 5, f"taken over after {took:.0f} s"  # 5 s for the start of ansible
    assert any(f"took over the lock of {dead}" in line for line in result.data["progress"]), result.data["progress"]
    assert "took over the lock of" in result.output.split("localhost |")[0], "not said aloud while it worked"
    assert {pod["metadata"]["annotations"]["round"] for pod in place.pods(NAME).values()} == {"2"}
    assert place.good(NAME).writes == []
