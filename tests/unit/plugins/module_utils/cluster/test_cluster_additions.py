# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""What others have added to the cluster's objects stays."""

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan.additions import with_additions
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.backup_schedule import (
    build_backup_objects,
)

from .factories import spec
from .fakes import copied
from .living_world import LivingWorld
from .runs import killed, run_once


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
    live = copied(desired)
    pod = live["spec"]["jobTemplate"]["spec"]["template"]["spec"]
    pod["containers"].append({"name": "proxy", "volumeMounts": [{"name": "socket"}]})
    pod["volumes"].append({"name": "socket"})
    assert with_additions(desired, live) == live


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
