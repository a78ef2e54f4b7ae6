# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""A new cluster names the volumes that have outlived its claims, before its first write."""

from unittest.mock import Mock

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan.volumes.released import (
    warn_of_unused_volumes,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.names import ARCHIVED, RETIRED
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube.errors import KubeError

from tests.support.cluster.factories import REQUIRED, claim, observed, spec, volume
from tests.support.cluster.living_world import LivingWorld
from tests.support.cluster.runs import run_in_calls, run_once

DYNAMIC = {**REQUIRED, "storage": "dynamic", "storage_size": "2Gi"}


def kept(claim_name="datadir-kw-0", *, namespace="db", uid="gone", size="2Gi", policy="Retain", **metadata):
    reference = {"namespace": namespace, "name": claim_name, "uid": uid} if claim_name else None
    body = {"claimRef": reference, "capacity": {"storage": size}, "persistentVolumeReclaimPolicy": policy}
    return {"apiVersion": "v1", "kind": "PersistentVolume", "metadata": {"name": "pvc-old", **metadata}, "spec": body}


def count_mentions(lines):
    return sum("pvc-old" in line for line in lines)


@pytest.fixture
def world(clock):
    world = LivingWorld(clock, empty=True)
    world.provisions = True
    world.put(kept())
    return world


@pytest.mark.parametrize(
    ("volumes", "is_named"),
    [
        ([kept()], True),
        ([kept(annotations={ARCHIVED: "then"})], True),
        ([kept(uid=None, size="1Gi")], True),
        ([kept("datadir-kw-3", uid=None)], True),
        ([kept(), kept("datadir-kw-1", uid=None, name="chosen")], True),
        ([kept(), kept(uid=None, name="chosen")], False),
        ([kept(uid=None)], False),
        ([kept(None)], False),
        ([kept(namespace="other")], False),
        ([kept("datadir-kw-2-0")], False),
        ([kept(policy="Delete")], False),
        ([kept(deletionTimestamp="then")], False),
        ([kept(annotations={RETIRED: "then"})], False),
    ],
)
def test_only_own_volumes_that_stay_unused_are_named(volumes, is_named):
    assert count_mentions(warn_of_unused_volumes(spec(**DYNAMIC), observed(), volumes)) == is_named


def test_volume_of_an_existing_claim_is_not_named():
    state = observed({**claim(0), "spec": {"volumeName": "pvc-old"}})
    assert warn_of_unused_volumes(spec(**DYNAMIC), state, [kept()]) == []


def test_volumes_of_the_other_kind_of_storage_are_named():
    local = volume(0, uid="gone")
    assert warn_of_unused_volumes(spec(), observed(local), [local]) == []
    assert warn_of_unused_volumes(spec(**DYNAMIC), observed(local), [local])
    assert warn_of_unused_volumes(spec(), observed(local), [local, kept()])


def test_plan_names_the_volume_above_its_steps(world):
    result = run_once(world, options=DYNAMIC, check=True)
    assert "pvc-old" in result["plan_lines"][1]
    assert count_mentions(result["warnings"]) == 1


def test_run_names_the_volume_before_its_first_write_and_leaves_it_alone(world):
    shown = []
    result = run_once(world, options=DYNAMIC, show=lambda line: shown.append((line, len(world.writes))))
    assert [writes for line, writes in shown if "pvc-old" in line] == [0]
    assert result["cluster"]["initialized"]
    assert count_mentions(world.writes) == 0


def test_remote_module_returns_the_notice_before_its_first_write(world):
    assert count_mentions(run_once(world, options=DYNAMIC, again=True, seconds=5)["progress"]) == 1
    assert world.writes == []
    result, _calls = run_in_calls(world, options=DYNAMIC, seconds=5)
    assert result["cluster"]["initialized"]
    assert count_mentions(result["progress"]) == count_mentions(result["warnings"]) == 1


def test_settled_cluster_does_not_look_for_volumes(world):
    run_once(world, options=DYNAMIC)
    world.list = Mock(wraps=world.list)
    assert not run_once(world, options=DYNAMIC)["changed"]
    assert "PersistentVolume" not in [call.args[0] for call in world.list.call_args_list]


def test_account_that_may_not_list_volumes_is_told_so_and_gets_its_cluster(world):
    world.fail["PersistentVolume"] = KubeError(403, "Forbidden", "no")
    result = run_once(world, options=DYNAMIC)
    assert "PersistentVolumes" in result["progress"][0]
    assert result["cluster"]["initialized"]


def test_freed_volumes_bring_the_database_back_in_one_run(world):
    run_once(world, options=DYNAMIC)
    stores = dict(world.stores)
    world.objects = {key: item for key, item in world.objects.items() if "namespace" not in item["metadata"]}
    world.provisions = False
    world.spec = {}
    for ordinal in range(3):
        world[f"PersistentVolume/db.kw-{ordinal}"]["spec"]["claimRef"].pop("uid")
    result = run_once(world, options=DYNAMIC)
    assert not [line for line in result["progress"] if "initialised at" in line or "kept volumes" in line]
    assert world.stores == stores
    assert not run_once(world, options=DYNAMIC)["changed"]
