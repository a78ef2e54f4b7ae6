# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The durability follows the real mounts of the pods, and outlives the cluster."""

import pytest

from tests.lab.runner import database
from tests.support.background import output_of
from tests.support.kind.kindlab import INFO, workers
from tests.support.kind.plant import NAME, Plant
from tests.support.kind.power import disks_for_volumes

pytestmark = [
    pytest.mark.thorough,
    pytest.mark.subjects("series", "volumes"),
    pytest.mark.part("volumes"),
    pytest.mark.needs("docker", "pair"),
]
SYNC_FILES = "ts.force_sync_file.enabled"


@pytest.fixture(scope="module")
def disks(place):
    """Yield disks that have data=journal as their own default, which the list of mounts does not show."""
    with disks_for_volumes(place.local_path, "noatime") as mounted:
        mounted.run(workers(), 'umount "$1"')
        for device in mounted.devices.values():
            output_of("tune2fs", "-o", "journal_data", device)
        mounted.mount(workers())
        yield mounted


@pytest.fixture(scope="module")
def plant(place, disks):
    return Plant(place, image=database.list_pair()[1])


def test_new_cluster_takes_journal(plant):
    output = plant.play("deploy", settings={SYNC_FILES: False})
    assert "durability is journal, because" in output
    assert "overrides" in output
    plant.create_table()


def test_setting_that_has_left_the_inventory_is_drift_until_deploy_mends_it(plant, place):
    assert SYNC_FILES in plant.play("drift", fail_on_drift=True, fails=True)
    assert "durability is not in force" in plant.play("status", alert=True, fails=True)
    plant.play("deploy")
    assert "acknowledges them (journal)" in place.good(NAME, module=INFO).data["power_failure"]["why"]


def test_node_on_another_mount_is_named_and_sync_cures_it_without_a_restart(plant, place, disks):
    used = {place.kube_node_of_volume(NAME, ordinal) for ordinal in range(3)}
    disks.run(workers().keys() - used, 'umount "$1" && mount -o data=ordered "$2" "$1"')
    assert "plant-3 is on ext4 without data=journal" in plant.play("scale", replicas=4, fails=True)
    first = place.get("pod", "plant-0")["metadata"]["uid"]
    assert "durability is sync" in plant.play("deploy", replicas=4, durability="sync")
    assert place.get("pod", "plant-0")["metadata"]["uid"] == first


def test_kept_volumes_keep_the_mode(plant):
    plant.play("backup")
    plant.play("remove", confirm=NAME, deletion_protection=False)
    assert "durability is sync, because the stores had it before" in plant.play("deploy", replicas=4)


def test_rebuild_keeps_the_mode(plant):
    plant.play("remove", confirm=NAME, deletion_protection=False, volumes="wipe")
    assert "durability is sync\n" in plant.play("rebuild", profile="trial")
    plant.play("remove", confirm=NAME, deletion_protection=False, volumes="wipe")
