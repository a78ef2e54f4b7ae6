# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Somebody deletes each object of a cluster, each pair of them, or its namespace."""

import itertools
from contextlib import suppress
from copy import deepcopy

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.names import LAST_RELEASE
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.status.status import read_cluster_info
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.call import ModuleCall
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.errors import TaskError
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._modules.kaiwudb_cluster import RemovalTask
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._page.health import describe_cluster_problems
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._sql.engine_queries import QueryRunner

from tests.support.accidents import NAMESPACE, ORPHANING, judge_accident, play_accident
from tests.support.cluster import stories
from tests.support.cluster.accident_world import POLICY, AccidentWorld
from tests.support.cluster.factories import ID, NAMES, NEW, OLD
from tests.support.cluster.living_world import as_if_connected
from tests.support.cluster.runs import KW, refused, run_once
from tests.support.failures import Killed

KEPT_OPTION = {"max_sql_memory": "300MiB"}
CLAIM = "PersistentVolumeClaim/datadir-kw-0"


class SimulatedScene:
    """A cluster that was created with the old release and upgraded. An earlier run has given it `KEPT_OPTION`."""

    def __init__(self, clock, nodes, storage, **options):
        self.world = AccidentWorld(clock, provisions=storage == "dynamic")
        self.inventory = {**stories.NEW, "replicas": nodes, "single_node": nodes == 1, "storage": storage}
        self.inventory |= {"create_namespace": True, "wait_timeout": 30, "image": NEW, **options}
        self.deploy(image=OLD, **KEPT_OPTION)
        self.deploy(upgrade_offline=True)
        self.world.write_rows()
        self.world.writes.clear()

    def copy(self):
        return deepcopy(self, {id(self.world.clock): self.world.clock})

    def deploy(self, *, check=False, **options):
        return run_once(self.world, options={**self.inventory, **options}, check=check)

    def read_status(self):
        return read_cluster_info(self.world, KW, ModuleCall(who="ann", run_id="status"))

    def list_objects(self):
        return ["/".join(key) for key in self.world.objects if key[0] not in ("Node", NAMESPACE)]

    def delete(self, name):
        if name == ORPHANING:
            self.world.objects.pop(("StatefulSet", "kw"), None)
        else:
            self.world.delete_with_dependents(*("Namespace/db" if name == NAMESPACE else name).split("/"))
        self.world.settle()

    def delete_pods(self):
        for name in self.world.uids():
            self.world.delete_with_dependents("Pod", name)
        self.world.settle()

    def run_status(self):
        return "; ".join(describe_cluster_problems(self.read_status()))

    def run_deploy(self, *, is_outdated):
        try:
            self.deploy(image=OLD if is_outdated else NEW)
        except TaskError as error:
            return error.msg
        return ""

    def serves_rows(self):
        return self.world.serves_rows()

    def has_kept_option(self):
        return KEPT_OPTION.items() <= self.read_status()["cluster"]["options"].items()


def play_all_accidents(healthy, count, is_outdated):
    accidents = [*itertools.combinations([ORPHANING, *healthy.list_objects()], count), (NAMESPACE,)]
    faults = []
    for deleted in accidents:
        scene = healthy.copy()
        runs = play_accident(scene, deleted, is_outdated=is_outdated)
        faults += judge_accident(scene, deleted, runs, class_deletes=scene.world.provisions)
    return faults


@pytest.mark.parametrize("count", [1, pytest.param(2, marks=pytest.mark.exhaustive)])
@pytest.mark.parametrize("is_outdated", [True, pytest.param(False, marks=pytest.mark.exhaustive)])
@pytest.mark.parametrize("storage", ["local", "dynamic"])
@pytest.mark.parametrize("nodes", [1, pytest.param(3, marks=pytest.mark.exhaustive)])
def test_rows_survive_or_the_first_run_fails(clock, nodes, storage, is_outdated, count):
    assert play_all_accidents(SimulatedScene(clock, nodes, storage), count, is_outdated) == []


@pytest.mark.exhaustive
def test_rows_of_a_secure_cluster_survive_or_the_first_run_fails(clock, monkeypatch):
    monkeypatch.setattr(QueryRunner, "__call__", as_if_connected(QueryRunner.__call__))
    assert play_all_accidents(SimulatedScene(clock, 3, "local", security="generated"), 1, is_outdated=False) == []


@pytest.fixture
def single(clock):
    return SimulatedScene(clock, 1, "dynamic")


def test_empty_successor_is_refused_until_its_id_is_confirmed(single):
    single.delete(CLAIM)
    single.delete_pods()
    new_id = single.world.cluster_id
    assert "ANOTHER DATABASE" in single.read_status()["msg"]
    finding = single.read_status()["findings"][0]
    assert (finding["kind"], [item["playbook"] for item in finding["remedies"]]) == (
        "other_id",
        ["", "remove", "deploy"],
    )
    with refused("cluster_id", new_id, untouched=single.world):
        single.deploy()
    assert single.deploy(confirm=new_id)["changed"]
    assert single.world.journal.cluster_id == new_id
    assert not single.run_status()
    assert not single.deploy()["changed"]


def test_successor_is_refused_after_all_records_are_gone(single):
    single.delete("ConfigMap/kw-journal")
    single.delete(CLAIM)
    single.delete_pods()
    with refused("cluster_id", "are gone", untouched=single.world):
        single.deploy()
    single.deploy(confirm=single.world.cluster_id)
    assert not single.run_status()


def test_restart_fails_if_the_pod_returns_with_another_database(single):
    world = single.world
    pods = world.uids()

    def lose_the_store_while_the_pod_restarts():
        if world.uids() != pods and world.cluster_id == ID:
            world.stores.clear()
            world.settle()

    world.after_request = lose_the_store_while_the_pod_restarts
    with pytest.raises(TaskError) as failure:
        single.deploy(max_sql_memory="400MiB")
    assert failure.value.reason == "cluster_id"


def test_deletion_protection_keeps_the_volumes_of_an_empty_successor(single):
    single.delete(CLAIM)
    single.delete_pods()
    single.world.series = []
    with refused("cluster_id", untouched=single.world):
        run_once(single.world, RemovalTask, options={"deletion_protection": True, "volumes": "wipe"})


def test_rescue_that_is_killed_at_any_write_is_completed_without_a_restart(single):
    single.delete(CLAIM)
    volume_name = single.world[CLAIM]["spec"]["volumeName"]
    for number in itertools.count(1):
        scene = single.copy()
        world = scene.world
        world.kill_at = world.write_count + number
        with suppress(Killed):
            scene.deploy()
        was_killed = world.was_killed
        world.kill_at = 0
        world.was_killed = False
        world.objects.pop(("Lease", NAMES.lock), None)
        scene.deploy()
        assert world.uids() == single.world.uids()
        assert world[f"PersistentVolume/{volume_name}"]["spec"][POLICY] == "Delete"
        scene.delete_pods()
        assert scene.serves_rows()
        if not was_killed:
            return


def test_rescue_without_rights_prints_the_commands(single):
    single.delete(CLAIM)
    single.world.allowed = lambda _verb, resource, *_scope: resource != "persistentvolumes"
    with refused("forbidden", "kubectl patch pv pvc-", untouched=single.world):
        single.deploy(check=True)


def test_volumes_of_an_earlier_release_get_their_record_without_a_restart(single):
    pods = single.world.uids()
    del single.world[CLAIM]["metadata"]["annotations"][LAST_RELEASE]
    assert not single.read_status()["drift"]
    assert single.deploy()["steps"] == ["record"]
    assert single.world[CLAIM]["metadata"]["annotations"][LAST_RELEASE] == "3.2.2"
    assert single.world.uids() == pods
