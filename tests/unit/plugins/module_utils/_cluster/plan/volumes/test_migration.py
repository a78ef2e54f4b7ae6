# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""A cluster moves to another storage class or to smaller volumes, one node after the other."""

import pytest

from tests.support.cluster.plant_world import GIB, PlantWorld
from tests.support.cluster.runs import killed, refused, run_once
from tests.support.cluster.stories import NEW
from tests.support.failures import refuses_option

FAST = {"storage_class": "fast"}
RENEWALS = [f"renew/kw-{ordinal}" for ordinal in (3, 2, 1, 0)]


def create_world(clock, **options):
    world = PlantWorld(clock, workers=9, empty=True, range_bytes=GIB, speed=GIB)
    world.provisions = True
    for name in ("slow", "fast"):
        world.put({"kind": "StorageClass", "metadata": {"name": name}, "provisioner": "disks.test"})
    run_once(
        world,
        options=NEW | {"storage": "dynamic", "storage_class": "slow", "storage_size": "20Gi", "replicas": 4} | options,
    )
    world.writes.clear()
    return world


def claims_of(world):
    specs = [item["spec"] for (kind, _name), item in world.objects.items() if kind == "PersistentVolumeClaim"]
    return {(item["storageClassName"], item["resources"]["requests"]["storage"]) for item in specs}


@pytest.mark.parametrize(
    ("options", "claim"),
    [
        (FAST, ("fast", "20Gi")),
        ({"storage_size": "8Gi"}, ("slow", "8Gi")),
        (FAST | {"storage_size": "30Gi"}, ("fast", "30Gi")),
    ],
)
def test_all_volumes_are_replaced_after_a_confirmation(clock, options, claim):
    world = create_world(clock)
    with refused("invalid_option", "kw-3, kw-2, kw-1, kw-0 would each", untouched=world, option="confirm"):
        run_once(world, options=options | {"confirm": None})
    assert run_once(world, options=options, check=True)["steps"] == ["template/kw", *RENEWALS]
    assert run_once(world, options=options)["steps"] == ["template/kw", *RENEWALS]
    assert claims_of(world) == {claim}
    assert world.ranges_whole()
    assert not world.journal.migration
    assert run_once(world, options=options | {"confirm": None})["steps"] == []


def test_killed_migration_is_completed_by_a_run_without_options(clock, kill_at_each_write):
    for _write, world in kill_at_each_write(lambda: create_world(clock), lambda world: run_once(world, options=FAST)):
        has_begun = not world.has("StatefulSet/kw") or "fast" in str(world["StatefulSet/kw"]["spec"])
        clock.now += 60  # the lock of the killed run ends
        run_once(world, options={"confirm": None})
        assert claims_of(world) == {("fast" if has_begun else "slow", "20Gi")}
        assert world.ranges_whole()
        assert not world.journal.migration


def test_migration_can_be_taken_back_half_way(clock):
    world = create_world(clock)
    with killed(world, after="delete Pod/kw-2"):
        run_once(world, options=FAST)
    clock.now += 60
    assert [
        step for step in run_once(world, options={"storage_class": "slow"})["steps"] if "renew" in step
    ] == RENEWALS[:2]
    assert claims_of(world) == {("slow", "20Gi")}
    assert not world.journal.migration


def test_claim_that_was_enlarged_by_hand_stays(clock):
    world = create_world(clock)
    world["PersistentVolumeClaim/datadir-kw-1"]["spec"]["resources"]["requests"]["storage"] = "50Gi"
    assert run_once(world, options={"storage_size": "20Gi", "storage_class": "slow"})["steps"] == []


@pytest.mark.parametrize(
    ("created", "options", "reason", "words"),
    [
        ({}, {"storage_size": "7Gi"}, "space", "each other one holds 6.0 GiB"),
        ({}, {"storage_class": "fest"}, "storage_class_missing", "Existing storage classes: fast, slow"),
        ({"replicas": 3}, FAST, "nodes_needed", r"first add one \(playbook scale\)"),
    ],
)
def test_migration_that_could_not_end_is_refused_before_its_first_write(clock, created, options, reason, words):
    world = create_world(clock, **created)
    with refused(reason, words, untouched=world):
        run_once(world, options=options)


def test_quota_of_the_new_class_must_have_room_for_all_claims(clock):
    world, name = create_world(clock), "fast.storageclass.storage.k8s.io/requests.storage"
    world.put({"kind": "ResourceQuota", "metadata": {"name": "team"}, "spec": {}, "status": {"hard": {name: "60Gi"}}})
    with refused("api_refused", "additionally needed: 80.0 GiB", untouched=world):
        run_once(world, options=FAST)


@pytest.mark.parametrize("options", [FAST, {"storage_size": "8Gi"}])
def test_cluster_without_copies_is_told_to_restore_a_backup(clock, options):
    world = create_world(clock, single_replica=True)
    with refuses_option(*options, "restore a backup"):
        run_once(world, options=options)
