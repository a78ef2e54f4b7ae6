# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""The roles local_pv, statefulset, init, scale and upgrade follow each other in one play, as often as one likes."""

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan.deferred import ROLES, RoleCall
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.options import VOLUME_OPTIONS
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.volumes import kube_node_of
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._modules.kaiwudb_cluster import ClusterTask
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._modules.kaiwudb_local_volume import VolumesTask

from tests.support.cluster.factories import OLD
from tests.support.cluster.living_world import LivingWorld
from tests.support.cluster.runs import refused, run_once
from tests.support.cluster.stories import NEWER

OPERATIONS = {
    "statefulset": ("create", "reconfigure"),
    "init": ("initialize",),
    "scale": ("scale_out", "scale_in"),
    "upgrade": ("upgrade",),
}
VOLUMES = {"storage_size": "12Gi", "local_path": "/data", "local_nodes": ("w1", "w2", "w3", "w5")}
FOR_EACH_ROLE = {
    "local_pv": {**VOLUMES, "image": OLD, "replicas": 3, "create_namespace": True},
    "statefulset": {"image": OLD, "security": "insecure", "replicas": 3},
    "scale": {"replicas": 4},
    "upgrade": {"image": NEWER},
}
SHARED = {**VOLUMES, "image": OLD, "security": "insecure", "replicas": 3, "create_namespace": True}


def play(world, shared=(), **variables_by_role):
    """Run the five roles, and return their results."""
    check = variables_by_role.pop("check", False)
    given = {name: value for name, value in dict(shared).items() if name in VOLUME_OPTIONS}
    results = {
        "local_pv": run_once(
            world,
            options=given | variables_by_role.get("local_pv", {}),
            task_class=VolumesTask,
            check=check,
            role_call=RoleCall("local_pv", ROLES, strict=True),
        )
    }
    for role, operations in OPERATIONS.items():
        options = {**dict(shared), **variables_by_role.get(role, {}), "operations": operations, "defer": True}
        results[role] = run_once(world, options=options, check=check, role_call=RoleCall(role, ROLES, strict=True))
    return results


def list_changed(results):
    return [role for role, result in results.items() if result["changed"]]


@pytest.fixture
def world(clock):
    empty = LivingWorld(clock, empty=True)
    del empty.objects["Namespace", "db"]
    return empty


def test_later_roles_follow_the_variables_of_local_pv(world):
    play(world, **FOR_EACH_ROLE)
    volume = world["PersistentVolume/db.kw-3"]
    assert volume["spec"]["capacity"]["storage"] == "12Gi"
    assert (kube_node_of(volume), volume["spec"]["local"]["path"]) == ("w5", "/data/db.kw-3")
    assert world.images() == {NEWER}


def test_second_play_with_variables_for_each_role_changes_nothing(world):
    play(world, **FOR_EACH_ROLE)
    results = play(world, **FOR_EACH_ROLE)
    assert list_changed(results) == []
    assert [warning for result in results.values() for warning in result["warnings"]] == []
    assert results["statefulset"]["msg"] == "kw: nothing to do; remaining: scale_in, upgrade"


@pytest.mark.parametrize(("before", "after"), [(3, 4), (4, 3)])
def test_each_role_does_its_part_of_a_change_of_shared_variables(world, before, after):
    play(world, SHARED | {"replicas": before})
    changed = SHARED | {"replicas": after, "image": NEWER, "cache": "1GiB", "volumes": "wipe"}
    expected = ["local_pv"] * (after > before) + ["statefulset", "scale", "upgrade"]
    assert list_changed(play(world, changed, check=True))[-3:] == expected[-3:]
    assert list_changed(play(world, changed)) == expected
    assert (len(world.uids()), world.images()) == (after, {NEWER})
    assert list_changed(play(world, changed)) == []


@pytest.mark.parametrize("variables", [FOR_EACH_ROLE, {"shared": SHARED}])
def test_check_mode_on_an_empty_kubernetes_shows_all_roles_and_what_they_need(world, variables):
    results = play(world, check=True, **variables)
    assert (len(list_changed(results)), world.writes) == (5, [])
    assert "needs an earlier role" in results["upgrade"]["warnings"][0]


def test_real_run_of_a_role_still_needs_the_cluster(world):
    with refused("no_cluster", untouched=world):
        run_once(world, options={"operations": ("upgrade",), "defer": True, "image": NEWER})


def test_diff_of_a_role_has_nothing_that_it_leaves_to_another(clock):
    options = {**SHARED, "security": "generated", "operations": OPERATIONS["statefulset"], "defer": True}
    diff = run_once(LivingWorld(clock, empty=True), options=options, check=True)["diff"]["after"]
    assert "StatefulSet/kw" in diff
    assert "Secret/kw-app" not in diff


def run_role(world, role, options, **call):
    if role != "local_pv":
        options = {**options, "operations": OPERATIONS[role], "defer": True}
    return run_once(
        world, VolumesTask if role == "local_pv" else ClusterTask, options, role_call=RoleCall(role, **call)
    )


@pytest.mark.parametrize(
    ("role", "options", "change", "ways"),
    [
        ("statefulset", {"image": NEWER, "cache": "1GiB"}, f"image {OLD} → {NEWER}", "upgrade or playbook upgrade"),
        ("upgrade", {"replicas": 5}, "replicas 4 → 5", "scale or playbook deploy"),
        ("init", {"cache": "1GiB"}, "cache", "statefulset or playbook deploy"),
        ("scale", {"service_type": "NodePort"}, "Service/kw-public", "statefulset or playbook deploy"),
        ("local_pv", {"replicas": 3, "image": NEWER}, "replicas 4 → 3", "scale or playbook scale"),
        ("local_pv", {"storage_size": "90Gi"}, "storage_size 90Gi", "statefulset or playbook deploy"),
    ],
)
def test_single_role_names_what_it_leaves_undone_and_refuses_it_if_strict(clock, role, options, change, ways):
    world = LivingWorld(clock, replicas=4)
    world["PersistentVolumeClaim/datadir-kw-0"]["spec"]["resources"] = {"requests": {"storage": "50Gi"}}
    with refused("operation_not_allowed", change, untouched=world):
        run_role(world, role, options, strict=True)
    [warning] = [text for text in run_role(world, role, options)["warnings"] if "undone" in text]
    assert change in warning
    assert warning.endswith(f"That needs role {ways}.")


def test_new_cluster_that_waits_for_init_is_no_failure(world):
    options = {**SHARED, "security": "generated", "users": [{"name": "ann", "secret": "ann"}]}
    assert "That needs role init" in run_role(world, "statefulset", options, strict=True)["warnings"][-1]


def test_role_that_tags_may_leave_out_is_named_but_no_failure(clock):
    result = run_role(LivingWorld(clock), "scale", {"image": NEWER}, play_roles=ROLES, has_tags=True, strict=True)
    assert "That needs role upgrade" in result["warnings"][-1]
