# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Upgrades and rollbacks on a storage driver that is slow, limited or broken."""

from copy import deepcopy
from functools import cache

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.status.status import read_cluster_info
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.call import ModuleCall
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._modules import kaiwudb_cluster

from tests.support.cluster import stories
from tests.support.cluster.csi_world import NAME, CsiWorld
from tests.support.cluster.living_world import BEFORE_NEW_ROWS as OLD
from tests.support.cluster.living_world import BROKEN
from tests.support.cluster.living_world import NEW_ROWS as NEW
from tests.support.cluster.runs import KW, failure, killed, list_printed_options, refused, run_in_calls, run_once

CLUSTER = stories.NEW | {"image": OLD, "storage": "dynamic", "storage_size": "30Gi"}
UP = {"image": NEW, "upgrade_snapshot": True, "wait_timeout": 90}
BACK = {"image": OLD, "wait_timeout": 90}


@pytest.fixture
def make_world(clock, monkeypatch):
    monkeypatch.setattr(kaiwudb_cluster, "open_newer_rows", lambda _options, ctx: ctx.client.backups)

    @cache
    def make(upgraded):
        world = CsiWorld(clock)
        for options in (CLUSTER, UP)[: 1 + upgraded]:
            run_once(world, options=options)
        world.writes.clear()
        return world

    return lambda upgraded=False: deepcopy(make(upgraded), {id(clock): clock})


def assert_serves_and_leaves_nothing(world, image):
    assert world.images() == {image}
    assert world.rows == world.acknowledged
    assert not world.is_read_only
    run_once(world, options={"operations": ["finalize"]})
    policies = [each["spec"]["persistentVolumeReclaimPolicy"] for each in world.all_of("PersistentVolume").values()]
    assert (policies, len(world.all_of("PersistentVolumeClaim"))) == (["Delete"] * 3, 3)
    assert not world.all_of("VolumeSnapshot")


def read_status(world):
    return read_cluster_info(world, KW, ModuleCall("ann"))


def test_slow_volumes_are_waited_for_and_restored_before_the_stop(clock, make_world):
    world = CsiWorld(clock)
    world.volume_seconds = 70
    assert "has no volume yet (ProvisioningFailed: the pool is busy)" in str(
        run_once(world, options=CLUSTER)["progress"]
    )
    run_in_calls(world, options=UP, seconds=10)
    world.after_request = lambda: setattr(world, "can_restore", not world.is_read_only)
    run_in_calls(world, options=BACK, seconds=10)
    assert_serves_and_leaves_nothing(world, OLD)


@pytest.mark.parametrize(
    ("ability", "words"), [("has_controller", "snapshot controller"), ("can_restore", "pool is busy")]
)
def test_upgrade_on_storage_without_a_way_back_stops_no_pod_and_prints_another_way(make_world, ability, words):
    world = make_world()
    pods = world.uids()
    setattr(world, ability, False)
    error = failure(run_once, world, options=UP)
    assert words in error.msg
    assert world.uids() == pods
    run_once(world, options=list_printed_options(error.msg)[0])
    assert_serves_and_leaves_nothing(world, NEW)


def test_good_upgrade_does_not_wait_for_an_upload_and_its_error_is_not_final(make_world, clock):
    world = make_world()
    world.upload_seconds, world.upload_error = 3600, "throttled"
    assert "a rollback would have to wait" in str(run_once(world, options=UP)["warnings"])
    assert "last error: throttled" in str(read_status(world)["status"])
    clock.now += 3600
    run_once(world, options=BACK)
    assert_serves_and_leaves_nothing(world, OLD)


def test_failed_upgrade_waits_for_the_upload(make_world):
    world = make_world()
    world.upload_seconds, world.upload_error = 2400, "throttled"
    assert failure(run_once, world, options=UP | {"image": BROKEN}).facts["rolled_back"]
    assert_serves_and_leaves_nothing(world, OLD)


def test_failed_upgrade_that_cannot_return_goes_back_once_the_storage_works(make_world):
    world = make_world()
    world.after_request = lambda: setattr(world, "can_restore", not world.is_read_only)
    _forward, back = list_printed_options(failure(run_once, world, options=UP | {"image": BROKEN}).msg)
    world.after_request, world.can_restore = lambda: None, True
    run_once(world, options=back)
    assert_serves_and_leaves_nothing(world, OLD)


def test_rollback_stops_no_pod_if_the_storage_cannot_restore(make_world):
    world = make_world(upgraded=True)
    pods = world.uids()
    world.can_restore = False
    with refused("timeout", "has not restored the snapshot.*pool is busy"):
        run_once(world, options=BACK)
    assert world.uids() == pods
    assert_serves_and_leaves_nothing(world, NEW)


def test_rollback_without_quota_for_probes_can_be_given_up_and_repeated(make_world):
    world = make_world(upgraded=True)
    world.can_restore = world.has_quota_for_probes = False
    back, forward = list_printed_options(failure(run_once, world, options=BACK).msg)
    assert run_once(world, options=forward)["steps"][0] == "give_up/kw"
    assert (world.images(), world.rows) == ({NEW}, world.acknowledged)
    world.can_restore = True
    assert "could not be tried in advance" in str(run_once(world, options=back)["warnings"])
    assert_serves_and_leaves_nothing(world, OLD)


def kill_in_stage(world, stage, options):
    with killed(world, after=lambda: world.journal.snapshot.get("stage") == stage):
        run_once(world, options=options)


@pytest.mark.parametrize("is_giving_up", [False, True])
def test_rollback_completes_if_somebody_has_deleted_a_replaced_volume(make_world, is_giving_up):
    world = make_world(upgraded=True)
    first, _second, last = (world[f"PersistentVolumeClaim/datadir-kw-{n}"]["spec"]["volumeName"] for n in range(3))
    kill_in_stage(world, "returned", BACK)
    if is_giving_up:
        with killed(world, after=lambda: first in str(world.all_of("PersistentVolumeClaim"))):
            run_once(world, options={"image": NEW})
    del world.objects["PersistentVolume", last]
    world.writes.clear()
    error = failure(run_once, world, options={"image": NEW})
    assert "kw-2 had before the rollback is gone" in error.msg
    assert not world.writes
    [back] = list_printed_options(error.msg)
    run_once(world, options=back)
    assert_serves_and_leaves_nothing(world, OLD)


@pytest.mark.parametrize("options", [BACK, UP | {"image": BROKEN}], ids=["rollback", "failed upgrade"])
def test_restored_volumes_do_not_need_their_snapshots(make_world, options):
    world = make_world(upgraded=options is BACK)
    kill_in_stage(world, "returning", options)
    del world.objects["VolumeSnapshot", max(world.all_of("VolumeSnapshot"))]
    run_once(world, options=BACK)
    assert_serves_and_leaves_nothing(world, OLD)


def test_rollback_is_not_given_up_if_a_client_has_written_in_spite_of_the_read_only_mode(make_world):
    world = make_world(upgraded=True)
    with killed(world, after=lambda: world.images() == {OLD}):
        run_once(world, options=BACK)
    world.settle()
    world.backups.late_writes = ["shop.pumps"]
    with refused("rollback_backup", "shop.pumps may have changed"):
        run_once(world, options={"image": NEW})
    run_once(world, options={"image": NEW, "waive": ["rollback_backup"]})
    assert_serves_and_leaves_nothing(world, NEW)


def test_rollback_is_given_up_if_somebody_has_deleted_a_snapshot_that_is_not_restored_yet(make_world):
    world = make_world(upgraded=True)
    world.has_quota_for_probes = False
    kill_in_stage(world, "returning", BACK)
    del world.objects["VolumeSnapshot", max(world.all_of("VolumeSnapshot"))]
    [forward] = list_printed_options(failure(run_once, world, options=BACK).msg)
    assert "NO ROLLBACK IS POSSIBLE" in str(run_once(world, options=forward)["warnings"])
    assert "undone" not in str(read_status(world)["status"])
    assert_serves_and_leaves_nothing(world, NEW)


def test_rollback_brings_the_rows_back_and_fails_if_the_volumes_stay_too_small(make_world):
    world = make_world(upgraded=True)
    run_once(world, options={"storage_size": "40Gi"})
    world.can_expand = False
    assert "the restored volumes are smaller than 40Gi" in failure(run_once, world, options=BACK).msg
    assert (world.images(), world.rows) == ({OLD}, world.acknowledged)
    world.can_expand = True
    world.settle()
    run_once(world, options={**BACK, "storage_size": "40Gi"})
    assert_serves_and_leaves_nothing(world, OLD)


def test_rollback_keeps_a_later_size_and_added_labels_and_allows_the_next_snapshot(make_world):
    world = make_world(upgraded=True)
    run_once(world, options={"storage_size": "40Gi"})
    world["PersistentVolumeClaim/datadir-kw-0"]["metadata"]["labels"]["backup"] = "daily"
    run_once(world, options=BACK)
    claim = world["PersistentVolumeClaim/datadir-kw-0"]
    assert (claim["status"]["capacity"]["storage"], claim["metadata"]["labels"]["backup"]) == ("40Gi", "daily")
    assert "probe" in run_once(world, options=UP, check=True)["steps"]


def test_killed_upgrade_leaves_no_probe(make_world, kill_at_each_write):
    for _at, world in kill_at_each_write(make_world, lambda world: run_once(world, options=UP)):
        run_once(world, options=UP)
        assert_serves_and_leaves_nothing(world, NEW)


@pytest.mark.parametrize("image", [OLD, NEW])
@pytest.mark.parametrize("is_giving_up", [False, True])
@pytest.mark.exhaustive
def test_killed_rollback_goes_on_in_either_direction(make_world, kill_at_each_write, image, is_giving_up):
    start = make_world(upgraded=True)
    if is_giving_up:
        with killed(start, after=lambda: start.journal.snapshot["stage"] == "returned"):
            run_once(start, options=BACK)
    for _at, world in kill_at_each_write(
        lambda: deepcopy(start, {id(start.clock): start.clock}),
        lambda world: run_once(world, options={"image": NEW if is_giving_up else OLD}),
    ):
        world["StatefulSet/kw"]["spec"]["replicas"] = 3  # as Argo CD would
        world.settle()
        if image == OLD or world.journal.snapshot.get("stage") not in ("loading", "spent", None):
            run_once(world, options={"image": image})
            assert_serves_and_leaves_nothing(world, image)


def test_upgrade_that_is_killed_in_its_probe_and_called_off_leaves_nothing(make_world):
    world = make_world()
    with killed(world, after="create Pod/kw.volume-2"):
        run_once(world, options=UP)
    assert world.all_of("VolumeSnapshot")
    run_once(world)
    assert_serves_and_leaves_nothing(world, OLD)


def test_deleted_snapshot_is_promised_neither_by_status_nor_by_check_mode(make_world):
    world = make_world(upgraded=True)
    assert read_status(world)["snapshot"]["usable"]
    del world.objects["VolumeSnapshot", min(world.all_of("VolumeSnapshot"))]
    assert not read_status(world)["snapshot"]["usable"]
    assert "NO ROLLBACK: VolumeSnapshot" in str(read_status(world)["status"])
    with refused("snapshot", "was deleted", untouched=world):
        run_once(world, options=BACK, check=True)


@pytest.mark.parametrize(
    ("has_reflinks", "options", "words"),
    [
        (True, {}, "reflinks: up to"),
        (False, {}, "of class usual"),
        (False, {"upgrade_snapshot_method": "copy"}, "plain copy"),
        (True, {"upgrade_snapshot_method": "volume_snapshots"}, "of class usual"),
        (True, {"upgrade_snapshot_class": "archive"}, "archive has deletionPolicy Retain"),
    ],
)
def test_method_and_class_are_chosen(make_world, has_reflinks, options, words):
    world = make_world()
    world.has_reflinks = has_reflinks
    del world.objects["VolumeSnapshotClass", "usual"]
    world.add_snapshot_class("archive", "Retain")
    world.add_snapshot_class("usual")
    result = run_once(world, options=UP | options, check=True)
    assert words in str([result["plan_lines"], result["warnings"]])


@pytest.mark.parametrize(
    ("option", "value"), [("upgrade_snapshot_method", "reflinks"), ("upgrade_snapshot_class", "x")]
)
def test_method_or_class_that_the_storage_lacks_is_refused(make_world, option, value):
    world = make_world()
    with refused("invalid_option", untouched=world, option=option):
        run_once(world, options=UP | {option: value})


def test_helper_pods_go_where_the_database_may_go_and_prefer_its_last_node(make_world):
    world = make_world()
    helpers = []
    world.after_request = lambda: helpers.append(world.objects.get(("Pod", "kw.volume-1")))
    tolerations = [{"key": "database", "operator": "Exists"}]
    run_once(world, options=UP | {"tolerations": tolerations})
    assert any(helpers)
    for pod in filter(None, helpers):
        assert (pod["spec"].get("nodeName"), pod["spec"]["tolerations"]) == (None, tolerations)
        assert "'values': ['w2']" in str(pod["spec"]["affinity"])


def test_move_to_a_class_without_volumes_empties_no_node(clock):
    world = CsiWorld(clock)
    run_once(world, options=CLUSTER | {"replicas": 4})
    world.put({"kind": "StorageClass", "metadata": {"name": "broken"}, "provisioner": NAME})
    with refused("timeout", "class broken gives no volume.*back to standard"):
        run_once(world, options={"storage_class": "broken", "wait_timeout": 30})
    assert run_once(world)["steps"] == []
    assert len(world.all_of("PersistentVolumeClaim")) == 4
