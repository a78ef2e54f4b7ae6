# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""A PersistentVolume that somebody deleted: the search for its store on the Kubernetes nodes, its recreation, and
what is refused meanwhile.

Its data is still on the disk, and one run makes it usable again.
"""

import re

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan.step import Step
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan.step_kinds import Kind
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.store_identity import StoreIdentity
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.steps.volumes.lost_volumes import (
    recreate_lost_volume,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._modules.kaiwudb_node_replace import ReplaceTask

from tests.support.cluster.factories import ID, live, plan, store_annotation
from tests.support.cluster.runs import refused, run_once
from tests.support.cluster.single_steps import context_and_server
from tests.support.cluster.volume_factories import PVC, bound_claim
from tests.support.cluster.world import World

STORE = "/var/lib/kaiwudb/db.kw-1"


@pytest.fixture
def world(world):
    world.delete_volume(1)
    return world


LOST_CLAIM = {**bound_claim(1, **store_annotation(1)), "status": {"phase": "Lost"}}
WITHOUT_VOLUME = live(extra=[LOST_CLAIM], without=["PersistentVolume/db.kw-1"])
RECOVER = Step(Kind.RECOVER, "kw-1", title="", pod="kw-1")


def test_plan_says_on_which_kubernetes_node_the_deleted_volume_is_recreated():
    (step,) = plan(WITHOUT_VOLUME).steps
    assert (step.id, step.local) == ("recover/kw-1", True) and step.title.endswith(" on w2")


def test_lost_volume_is_recreated_once_and_the_step_waits_until_its_claim_is_bound_again(clock):
    ctx, client = context_and_server(WITHOUT_VOLUME, clock, local_pv_prepare="none")
    client.on_watch = lambda: client.put({**LOST_CLAIM, "status": {"phase": "Bound"}})
    for _again in range(2):
        recreate_lost_volume(ctx, RECOVER)
    assert client.writes == ["apply PersistentVolume/db.kw-1"]


def test_deploy_recreates_deleted_volume_without_restart(world):
    uid, before = world["Pod/kw-1"]["metadata"]["uid"], dict(world.stores)
    world["PersistentVolumeClaim/datadir-kw-1"]["spec"]["resources"] = {"requests": {"storage": "17Gi"}}
    result = run_once(world)
    assert result["steps"] == ["recover/kw-1"] and f"{STORE} on w2" in str(result["progress"])
    volume, bound = world["PersistentVolume/db.kw-1"], world["PersistentVolumeClaim/datadir-kw-1"]
    assert volume["spec"]["capacity"] == {"storage": "17Gi"}
    assert volume["spec"]["claimRef"]["uid"] == bound["metadata"]["uid"] and bound["status"] == {"phase": "Bound"}
    assert volume["spec"]["local"]["path"] == STORE and world["Pod/kw-1"]["metadata"]["uid"] == uid
    assert world.stores == before and world.ranges_whole() and run_once(world)["steps"] == []


def test_deploy_recreates_a_deleted_volume_before_it_restarts_pods(world):
    assert run_once(world, options={"restart_id": "7"}, check=True)["steps"][:2] == ["recover/kw-1", "reconfigure/kw-2"]


@pytest.mark.parametrize("ordinal", [1, 2])
def test_recreated_volume_uses_existing_data_only_if_it_belongs_to_the_same_pod(world, ordinal):
    """`ordinal` is the owner according to the identity of the store."""
    world.beside["w2:" + STORE] = StoreIdentity(ID, 2, ordinal=ordinal).to_json()
    world.delete(PVC, "datadir-kw-1", "db")
    world.delete("Pod", "kw-1", "db")
    world["PersistentVolumeClaim/datadir-kw-1"]["status"] = {"phase": "Pending"}
    if ordinal == 1:
        result = run_once(world)
        assert "volume/kw-1" in result["steps"] and re.search(f"{STORE} on w2 [^']* kw-1", str(result["progress"]))
        assert world.node_id_on(1) == 2 and world.ranges_whole()
    else:
        with refused("volume_not_empty", f"{STORE} on w2 .* node 2 "):
            run_once(world)


def test_volume_is_not_recreated_if_its_directory_cannot_be_checked(world):
    """An adopted cluster can have any directories. With a wrong one, the running pod could not start again."""
    world["PersistentVolume/db.kw-0"]["spec"]["local"]["path"] = "/mnt/disk0"
    with refused("store_missing", "kw-0 is in /mnt/disk0.*local_pv_prepare"):
        run_once(world, options={"local_pv_prepare": "none"})
    assert not world.has("PersistentVolume/db.kw-1")
    world["PersistentVolume/db.kw-0"]["spec"]["local"]["path"] = "/var/lib/kaiwudb/db.kw-0"
    assert "recover/kw-1" in run_once(world, options={"local_pv_prepare": "none"})["steps"]


def test_search_for_the_store_of_a_deleted_volume_is_refused_without_the_right_to_list_nodes(world):
    world.delete("Pod", "kw-1", "db")
    world.forbid("list", "Node")
    with refused("store_missing", "may not list"):
        run_once(world)


def test_node_replacement_is_refused_if_only_the_persistent_volume_object_was_deleted(world):
    world.delete("Pod", "kw-1", "db")
    with refused("volume_lost", "laybook deploy", node="kw-1"):
        run_once(world, ReplaceTask, node="kw-1")
    assert world.writes == ["delete Pod/kw-1"]


def test_deleted_volume_is_not_recreated_over_data_of_another_cluster(world):
    world.beside["w2:" + STORE] = StoreIdentity("0d8b0000-0000-0000-0000-000000000000", 2).to_json()
    with refused("store_missing", f"{STORE}: .*not found on w2"):
        run_once(world)
    assert not world.has("PersistentVolume/db.kw-1")


def test_deleted_volume_is_not_recreated_if_its_store_is_found_on_two_nodes(world):
    """One may be an old copy, which lacks rows."""
    world.delete("Pod", "kw-1", "db")
    for place in ("w2:" + STORE, "w4:" + STORE):
        world.stores[place], world.beside[place] = 2, StoreIdentity(ID, 2).to_json()
    with refused("store_missing", f"{STORE}: .* on w2, w4"):
        run_once(world)
    assert not world.has("PersistentVolume/db.kw-1")


def cluster_in_directories(clock, paths, workers):
    """Create an adopted cluster with one node in each of these directories."""
    world = World(clock, len(paths), workers)
    for ordinal, path in enumerate(paths):
        local, node = world[f"PersistentVolume/db.kw-{ordinal}"]["spec"]["local"], f"w{ordinal + 1}"
        world.stores[f"{node}:{path}"] = world.stores.pop(f"{node}:{local['path']}")
        world.beside[f"{node}:{path}"], local["path"] = StoreIdentity(ID, ordinal + 1).to_json(), path
    return world


@pytest.mark.parametrize("name", ["/mnt/disk{0}", "/data/pv-0{1}/kwdb", "/mnt/ssd"])
@pytest.mark.parametrize(("lost", "runs"), [(1, False), (0, True)])
def test_deleted_volume_of_an_adopted_cluster_is_recovered_by_the_paths_of_other_volumes(name, lost, runs, clock):
    world = cluster_in_directories(clock, [name.format(ordinal, ordinal + 1) for ordinal in range(3)], workers=4)
    world.delete_volume(lost)
    if not runs:
        world.delete("Pod", f"kw-{lost}", "db")
    assert f"recover/kw-{lost}" in run_once(world)["steps"]
    assert world[f"PersistentVolume/db.kw-{lost}"]["spec"]["local"]["path"] == name.format(lost, lost + 1)
    assert world.node_id_on(lost) == lost + 1 and world.ranges_whole()


def created_helper_pods(world):
    return {write for write in world.writes if write.startswith("create Pod/kw.volume-")}


def test_search_for_a_lost_store_tries_at_most_three_guessed_directories(clock):
    """Provisioners of local disks use such paths. Each one would have to be searched on every Kubernetes node."""
    paths = [f"/mnt/{letter}{ordinal * ordinal}" for ordinal, letter in enumerate("abcdefg")]
    world = cluster_in_directories(clock, paths, workers=7)
    world.delete_volume(1)
    with refused("store_missing", "not found on w2"):
        run_once(world)
    assert len(created_helper_pods(world)) == 4


IN_USE = ["linux/amd64", "linux/amd64", "linux/arm64"]


@pytest.mark.parametrize(
    ("systems", "searched"), [([], 4), ([*IN_USE, "windows/amd64"], 3), ([*IN_USE, "linux/s390x"], 3)]
)
def test_deploy_finds_the_store_of_a_deleted_pod_on_any_node_that_can_run_the_image(world, systems, searched):
    """The pod kw-2 runs on another kind of CPU than the others, so the image is for both."""
    for number, system in enumerate(systems, 1):
        name, _slash, cpu = system.partition("/")
        world[f"Node/w{number}"]["status"]["nodeInfo"] = {"operatingSystem": name, "architecture": cpu}
    world.beside["w2:" + STORE] = StoreIdentity(ID, 2).to_json()
    world.delete("Pod", "kw-1", "db")
    assert world.node_id_on(1) is None
    assert "recover/kw-1" in run_once(world)["steps"]
    assert world.node_id_on(1) == 2 and world.ranges_whole()
    assert len(created_helper_pods(world)) == searched
