# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Whatever the storage does, the database serves with all values at the end of a run, or after the command that it prints."""

import pytest

from tests.support.kind.faulty_storage import REFUSAL, FaultyStorage
from tests.support.kind.kindlab import CRASH_IMAGE
from tests.support.kind.plant import NAME
from tests.support.kind.rollbacks import (
    NEW,
    OLD,
    ROLL_BACK,
    SINGLE_NODE,
    UPGRADE,
    assert_only_volumes_of_pods_are_left,
    assert_serves_with_all_values,
    list_capacities,
    plant_with_devices,
    run_printed_command,
)

HOUR = 3600
IMPATIENT = "--extra-vars=kaiwudb_wait_timeout=45"  # not in the inventory, so a printed command has the usual limit

pytestmark = [
    pytest.mark.thorough,
    pytest.mark.independent,
    pytest.mark.subjects("snapshots", "volumes"),
    pytest.mark.part("snapshots-faults"),
    pytest.mark.needs("simulated", "go"),
]


def fail_without_a_stop(plant, devices, **options):
    """Run an upgrade that must fail and leave the pod serving. Return its output."""
    uids = plant.place.uids(NAME)
    [image] = plant.place.images(NAME)
    output = plant.play("upgrade", IMPATIENT, **options, fails=True)
    assert plant.place.uids(NAME) == uids
    assert_serves_with_all_values(plant, devices, image)
    return output


def upgrade(plant, devices):
    plant.play("upgrade", **UPGRADE)
    assert_serves_with_all_values(plant, devices, NEW)
    assert plant.place.get("volumesnapshots")


def roll_back(plant, devices):
    plant.play("upgrade", **ROLL_BACK)
    assert_serves_with_all_values(plant, devices, OLD)
    assert_only_volumes_of_pods_are_left(plant.place)


def test_deployment_and_rollback_wait_for_slow_volumes(tmp_path):
    with plant_with_devices(tmp_path, FaultyStorage(volume_seconds=60), **SINGLE_NODE) as (plant, devices):
        upgrade(plant, devices)
        roll_back(plant, devices)


def test_longer_timeout_outlasts_a_storage_that_fails_for_minutes(tmp_path):
    with plant_with_devices(tmp_path, FaultyStorage(busy_seconds=180), **SINGLE_NODE) as (plant, devices):
        assert "the pool is busy" in fail_without_a_stop(plant, devices, **UPGRADE)
        upgrade(plant, devices)


def test_upload_of_an_hour_delays_only_the_rollback(tmp_path):
    storage = FaultyStorage(upload_seconds=HOUR)
    with plant_with_devices(tmp_path, storage, **SINGLE_NODE) as (plant, devices):
        upgrade(plant, devices)
        assert "VolumeSnapshot" in fail_without_a_stop(plant, devices, **ROLL_BACK)
        storage.upload_seconds = 0
        roll_back(plant, devices)


def test_failed_upgrade_returns_although_an_error_is_shown_during_the_upload(tmp_path):
    storage = FaultyStorage(upload_seconds=150, upload_error="the request was throttled")
    with plant_with_devices(tmp_path, storage, **SINGLE_NODE) as (plant, devices):
        output = plant.play("upgrade", image=CRASH_IMAGE, upgrade_snapshot=True, fails=True)
        assert "No row is lost" in output
        assert_serves_with_all_values(plant, devices, OLD)
        assert_only_volumes_of_pods_are_left(plant.place)


def test_without_a_controller_no_pod_stops_and_the_printed_command_upgrades(tmp_path):
    with plant_with_devices(tmp_path, FaultyStorage(has_controller=False), **SINGLE_NODE) as (plant, devices):
        output = fail_without_a_stop(plant, devices, **UPGRADE)
        assert "snapshot controller" in output
        run_printed_command(plant.place, output, "copy files instead")
        assert_serves_with_all_values(plant, devices, NEW)
        roll_back(plant, devices)


def test_rollback_after_an_expansion_restores_at_the_size_of_the_snapshot(tmp_path):
    with plant_with_devices(tmp_path, FaultyStorage(can_restore_larger=False), **SINGLE_NODE) as (plant, devices):
        upgrade(plant, devices)
        plant.options["storage_size"] = "2Gi"
        plant.play("deploy", image=NEW)
        roll_back(plant, devices)
        assert list_capacities(plant.place) == ["2Gi"]


def test_rollback_stops_no_pod_if_the_storage_cannot_restore(tmp_path):
    storage = FaultyStorage()
    with plant_with_devices(tmp_path, storage, **SINGLE_NODE) as (plant, devices):
        upgrade(plant, devices)
        storage.can_restore = False
        assert REFUSAL in fail_without_a_stop(plant, devices, **ROLL_BACK)
        storage.can_restore = True
        roll_back(plant, devices)


def test_printed_command_gives_up_a_rollback_whose_volumes_could_not_be_tried(tmp_path):
    storage = FaultyStorage()
    with plant_with_devices(tmp_path, storage, **SINGLE_NODE) as (plant, devices):
        upgrade(plant, devices)
        storage.can_restore = False
        plant.place.kubectl("create", "quota", "claims", "--hard=persistentvolumeclaims=1")
        output = plant.play("upgrade", IMPATIENT, **ROLL_BACK, fails=True)
        assert REFUSAL in output
        run_printed_command(plant.place, output, "give it up without a loss")
        assert_serves_with_all_values(plant, devices, NEW)


@pytest.mark.parametrize("method", ["volume_snapshots", "copy"])
def test_pods_that_mount_a_volume_without_a_node_go_where_the_database_may_go(method, tmp_path):
    storage = FaultyStorage(names_node=False)
    selector = {"kubernetes.io/hostname": storage.worker}
    with plant_with_devices(tmp_path, storage, **SINGLE_NODE, node_selector=selector) as (plant, devices):
        plant.play("upgrade", **UPGRADE, upgrade_snapshot_method=method)
        roll_back(plant, devices)
        events = plant.place.get("events")
        assert {event["source"].get("host") for event in events} == {None, storage.worker}
