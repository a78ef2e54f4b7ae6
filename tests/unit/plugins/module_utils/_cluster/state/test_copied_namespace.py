# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""A copy of a new cluster in another namespace does not start, and runs leave it alone."""

import json

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.names import STORE_IDENTITY
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state import copied_namespace
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.store_identity import StoreIdentity
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.status.status import read_cluster_info
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.call import ModuleCall
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._engine import start_command, start_script
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._engine.errors import find_crash_cause
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._modules.kaiwudb_cluster import (
    ClusterTask,
    RemovalTask,
)

from tests.support.cluster.factories import REQUIRED, claim, observed, pod
from tests.support.cluster.living_world import LivingWorld
from tests.support.cluster.runs import KW, refused, run_once
from tests.support.cluster.single_steps import run_start_command


@pytest.fixture
def new(clock):
    world = LivingWorld(clock, empty=True)
    run_once(world, options=REQUIRED)
    return world


@pytest.fixture
def existing(clock):
    return LivingWorld(clock)


def turn_into_copy(world):
    container = world.container
    container["command"] = [word.replace(".db.svc.", ".plant.svc.") for word in container["command"]]
    world.settle()
    world.writes.clear()


def run_start_script(world, namespace):
    container = world.container
    fields = {"metadata.name": "kw-0", "metadata.namespace": namespace}
    variables = [item for item in container["env"] if "valueFrom" in item]
    env = {item["name"]: fields[item["valueFrom"]["fieldRef"]["fieldPath"]] for item in variables}
    return run_start_command([*container["command"][:4], "/bin/echo", "runs"], env)


def test_pod_starts_only_in_its_own_namespace(new):
    assert run_start_script(new, "db").stdout == "runs\n"
    copy = run_start_script(new, "db-2")
    assert (copy.returncode, copy.stdout) == (1, "")
    assert "a copy from namespace db." in find_crash_cause(copy.stderr)[0]


@pytest.mark.parametrize("namespace", ["db", "start", "start-single-node"])
@pytest.mark.parametrize("prepares", [False, True])
def test_guard_comes_first_and_does_not_hide_the_start_command(namespace, prepares):
    plain = ["/kwbase", "start", "--insecure"]
    preparation = start_script.Preparation(
        store="/store", sql_port=5, adds_locality=prepares, is_secure=prepares, only_namespace=namespace
    )
    command = start_script.wrap_in_start_script(plain, preparation)
    calls = command[2].rpartition("\n\n")[2]
    assert calls.startswith("check_namespace ")
    for parse in (start_command.parse_start_command, start_command.parse_start_settings):
        assert parse({"command": command}) == parse({"command": plain})


@pytest.mark.parametrize(("cluster", "is_guarded"), [("new", True), ("existing", False)])
def test_new_template_neither_adds_nor_removes_the_guard(request, cluster, is_guarded):
    world = request.getfixturevalue(cluster)
    assert not run_once(world)["changed"]
    run_once(world, options={"cache": "1GiB"})
    assert "--cache=1GiB" in world.container["command"]
    assert (start_command.NAMESPACE_VARIABLE in json.dumps(world.container)) is is_guarded


def test_pods_decide_about_the_guard_if_their_statefulset_is_lost(new):
    assert not copied_namespace.is_guarded(observed(pod(0)))
    assert copied_namespace.is_guarded(observed({**pod(0), "spec": {"containers": [new.container]}}))


@pytest.mark.parametrize("check", [False, True])
@pytest.mark.parametrize(
    ("task", "options"), [(ClusterTask, {}), (ClusterTask, {"cache": "1GiB"}), (RemovalTask, {"volumes": "wipe"})]
)
def test_run_in_a_copy_is_refused_without_a_write(new, task, options, check):
    turn_into_copy(new)
    with refused("namespace_copied", "namespace plant", untouched=new):
        run_once(new, task, options, check=check)


def test_copy_of_an_existing_cluster_only_gets_a_warning(existing):
    assert "is a copy" not in str(run_once(existing)["warnings"])
    turn_into_copy(existing)
    assert "namespace plant" in str(run_once(existing)["warnings"])


@pytest.mark.parametrize("cluster", ["new", "existing"])
def test_status_of_a_copy_names_the_original(request, cluster):
    world = request.getfixturevalue(cluster)
    turn_into_copy(world)
    lines = read_cluster_info(world, KW, ModuleCall(who="ann", run_id="r"))["status"]
    assert [line for line in lines if line.startswith("  warning") and "namespace plant" in line]
    assert world.writes == []


@pytest.mark.parametrize(("origin", "is_named"), [("plant/kw", True), ("db/kw", False), ("", False)])
def test_plan_of_a_new_statefulset_names_the_origin_of_copied_claims(clock, origin, is_named):
    world = LivingWorld(clock, empty=True)
    world.put(claim(0, **{STORE_IDENTITY: StoreIdentity("c1", 1, cluster=origin).to_json()}))
    lines = run_once(world, options={**REQUIRED, "storage": "dynamic"}, check=True)["plan_lines"]
    assert ("may join" in lines[1]) is is_named
