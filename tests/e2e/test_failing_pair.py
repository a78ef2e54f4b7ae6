# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""From 3.2.1 to 3.2.2 under writing devices: the refusal, the way out of the crash loop, and no way back.

Each test continues where the last one ended.
"""

import pytest

from tests.support.devices import Devices
from tests.support.kind.kindlab import IMAGE, INFO, temporary_place, until
from tests.support.kind.releases import EARLIER_OPTIONS, unpack_release

pytestmark = [
    pytest.mark.subjects("upgrades", "series"),
    pytest.mark.part("connections", "failing-pair"),
    pytest.mark.needs("pair"),
]

NAME = "plant"
OLD, NEW = (f"{IMAGE.rpartition(':')[0]}:{release}" for release in ("3.2.1", "3.2.2"))
BELIEVES_IN_ROLLING = "9149474"  # a release of the collection
TABLE = "(ts TIMESTAMPTZ NOT NULL, reading FLOAT8) TAGS (device INT NOT NULL) PRIMARY TAGS (device)"


@pytest.fixture(scope="module")
def released(tmp_path_factory):
    collections = tmp_path_factory.mktemp("released")
    unpack_release(BELIEVES_IN_ROLLING, collections)
    return collections


@pytest.fixture(scope="module")
def place(tmp_path_factory):
    with temporary_place(tmp_path_factory.mktemp("place"), options={**EARLIER_OPTIONS, "image": OLD}) as mine:
        yield mine


@pytest.fixture(scope="module")
def devices(place, released):
    """Deploy with the earlier release, and yield devices that write."""
    place.good(NAME, service_type="NodePort", collections=released)
    place.sql(NAME, "CREATE TS DATABASE plant")
    place.sql(NAME, f"CREATE TABLE plant.meters {TABLE}")
    place.await_full_replication(NAME)
    writing = Devices(place.addresses(f"{NAME}-public")[0], "plant.meters")
    writing.start()
    yield writing
    writing.finish()


def assert_no_value_is_lost(devices):
    written = len(devices.moments)
    until("the devices write", lambda: len(devices.moments) > written + 5, 120)
    assert devices.compare()[1] == 0


def test_rolling_upgrade_is_refused_without_a_write(place, devices):
    result = place.refused(NAME, "version_path", image=NEW, waive=["rolling_proven"])
    assert result.writes == [] and "upgrade_offline=true" in result.msg and "plant.meters" in result.msg
    assert_no_value_is_lost(devices)


def test_status_explains_the_crash_loop_into_which_an_earlier_release_leads(place, devices, released):
    upgrade = place.start(NAME, image=NEW, pause_after="1", collections=released)
    try:
        until("the upgrade is stuck", lambda: place.good(NAME, module=INFO).data["cluster"]["upgrade_stuck"], 300, 3)
    finally:
        upgrade.kill()
    place.release_lock(NAME)
    assert place.images(NAME) == [OLD, OLD, NEW]
    assert f"crash with {OLD} in the middle of the upgrade" in "".join(place.good(NAME, module=INFO).data["status"])


def test_upgrade_completes_the_work_forwards(place, devices):
    place.refused(NAME, "version_path", image=OLD)
    assert f"full_stop/{NAME}" in place.good(NAME, image=NEW).steps
    assert place.images(NAME) == [NEW] * 3
    assert_no_value_is_lost(devices)
    place.assert_settled(NAME, image=NEW)


def test_way_back_is_refused_without_a_write(place, devices):
    result = place.refused(NAME, "version_path", image=OLD, upgrade_offline=True, waive=["series_readable"])
    assert result.writes == [] and "loses the rows" in result.msg
    assert_no_value_is_lost(devices)


@pytest.mark.thorough
@pytest.mark.needs("simulated")  # in the product, a checkpoint may come just in time; make pair rules that out
def test_way_back_of_an_earlier_release_loses_values(place, devices, released):
    place.good(NAME, image=OLD, upgrade_offline=True, collections=released)
    assert devices.compare()[1] > 0
