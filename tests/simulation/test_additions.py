# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""What others have added to the cluster's objects stays."""

from dataclasses import replace

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan.additions import with_additions
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan.step import Step
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan.step_kinds import Kind
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.backup_schedule import (
    build_backup_objects,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.snapshot import Method, Snapshot, Stage
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.steps.snapshots import volume_snapshots

from tests.support.cluster.factories import JOURNAL, NAMES, live, spec
from tests.support.cluster.fakes import copied
from tests.support.cluster.living_world import LivingWorld
from tests.support.cluster.runs import killed, run_once
from tests.support.cluster.single_steps import context_and_server


def test_repair_keeps_added_keys_and_ports(world):
    world["Secret/kw-app"]["data"]["pool-size"] = "NQ=="
    world["Service/kw-public"]["spec"]["ports"].insert(0, {"name": "mesh", "port": 15020})
    data = copied(world["Secret/kw-app"]["data"])
    ports = copied(world["Service/kw-public"]["spec"]["ports"])
    assert run_once(world)["steps"] == []
    del world["Secret/kw-app"]["data"]["host"]
    world["Service/kw-public"]["spec"]["ports"][1]["port"] = 1
    run_once(world)
    assert world["Secret/kw-app"]["data"] == data
    assert world["Service/kw-public"]["spec"]["ports"] == ports


def test_backup_schedule_keeps_a_sidecar_with_its_volume():
    desired = build_backup_objects(spec(backup_schedule="0 3 * * *"))[-1]
    edited = copied(desired)
    pod = edited["spec"]["jobTemplate"]["spec"]["template"]["spec"]
    pod["containers"].append({"name": "proxy", "volumeMounts": [{"name": "socket"}]})
    pod["volumes"].append({"name": "socket"})
    assert with_additions(desired, edited) == edited


@pytest.mark.parametrize("last_write", ["delete StatefulSet", "apply StatefulSet", "delete Pod/kw-2"])
def test_interrupted_resize_keeps_the_metadata_of_others(clock, last_write):
    world = LivingWorld(clock)
    added = {"managedFields": [{"manager": "kubectl"}], "ownerReferences": [{"kind": "Team", "name": "a"}]}
    world["StatefulSet/kw"]["metadata"].update(added)
    claim = "PersistentVolumeClaim/datadir-kw-2"
    world[claim]["spec"]["resources"] = {"requests": {"storage": "10Gi"}}
    world[claim]["metadata"]["labels"]["backup"] = "daily"
    world[claim]["metadata"]["annotations"]["pv.kubernetes.io/bind-completed"] = "yes"
    with killed(world, after=last_write):
        run_once(world, options={"storage_size": "200Gi"})
    run_once(world, options={"storage_size": "200Gi"})
    assert added.items() <= world["StatefulSet/kw"]["metadata"].items()
    assert world[claim]["metadata"]["labels"]["backup"] == "daily"
    assert "pv.kubernetes.io/bind-completed" not in world[claim]["metadata"]["annotations"]
    assert world.journal.additions == {}


def test_rollback_to_volume_snapshots_keeps_added_labels_and_a_volume_that_others_use(clock):
    snapshot = Snapshot(stage=Stage.RETURNING, method=Method.VOLUME_SNAPSHOTS, id="1", replicas=3)
    copies = [NAMES.build_manifest("VolumeSnapshot", f"datadir-kw-{ordinal}-1") for ordinal in range(3)]
    ctx, server = context_and_server(live(journal=replace(JOURNAL, snapshot=snapshot.to_journal())), clock, *copies)
    server.objects["PersistentVolumeClaim", "datadir-kw-0"]["metadata"]["labels"]["backup"] = "daily"
    for pod in ("kw-0", "kw-1"):
        server.objects["PersistentVolumeClaim", f"datadir-{pod}"]["spec"]["volumeName"] = f"db.{pod}"
        server.objects["PersistentVolume", f"db.{pod}"]["spec"]["persistentVolumeReclaimPolicy"] = "Delete"
    ctx.current_steps = [Step(Kind.ROLLBACK, "kw", title="")]
    volume_snapshots.put_back(ctx, "rollback/kw")
    claim = server.objects["PersistentVolumeClaim", "datadir-kw-0"]
    assert (claim["spec"]["dataSource"]["name"], claim["metadata"]["labels"]["backup"]) == ("datadir-kw-0-1", "daily")
    server.objects["PersistentVolume", "db.kw-1"]["spec"]["claimRef"]["name"] = "audit"
    ctx.current_steps = [Step(Kind.DISCARD, title="")]
    volume_snapshots.delete(ctx, "discard")
    assert server.list("VolumeSnapshot")[0] == []
    policies = [each["spec"]["persistentVolumeReclaimPolicy"] for each in server.list("PersistentVolume")[0]]
    assert policies == ["Delete", "Retain", "Retain"]
