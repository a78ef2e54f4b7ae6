# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""On the real database: scheduled backups cannot read the logs, but keep the backup from before a crash."""

import pytest

from tests.e2e.replicas.cluster import NAME, Site
from tests.e2e.replicas.schedule import Schedule
from tests.e2e.replicas.wrong_values import mix_up_devices
from tests.support.kind.controller_image import build_python_image
from tests.support.kind.kindlab import IMAGE, temporary_place

pytestmark = [
    pytest.mark.thorough,
    pytest.mark.subjects("series", "backups"),
    pytest.mark.part("replicas-faults"),
    pytest.mark.needs("docker", "real", "busybox", "psql"),
]


@pytest.fixture
def place(tmp_path):
    build_python_image("python:3.13", tmp_path / "root")
    with temporary_place(tmp_path) as own:
        yield own


def test_backup_from_before_a_crash_stays_until_the_logs_are_read(place):
    site = Site(place, IMAGE, seed=1)
    site.readings.write_history(10_000)
    schedule = Schedule(site)
    schedule.back_up()
    [good] = schedule.list_backups()
    mix_up_devices(site, [0])
    if site.check_replicas()["answer"] == "equal":  # this check stores nothing
        pytest.skip("this release does not mix up devices")
    for _backup in range(2):
        assert f"backup {good} stays, because a node has started" in schedule.back_up()
        assert schedule.list_backups()[:-1] == [good]

    site.must_play("replace_node", node=f"{NAME}-0")
    assert "stays" not in schedule.back_up()
    assert len(schedule.list_backups()) == 1
