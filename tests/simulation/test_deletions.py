# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""A run deletes only the cluster's own objects, and only those that check mode has named."""

import ast
import subprocess
from pathlib import Path

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.context.deletion import (
    delete_by_name,
    delete_object,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan.step import Step
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan.step_kinds import Kind
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.names import CLUSTER_ID, OPENS, Names
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.ownership import (
    is_own,
    may_go_with_namespace,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.store_identity import StoreIdentity
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.steps.volumes.directories import (
    DataDirectory,
    build_wipe_pod,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.store_files import IDENTITY_FILE
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube import deletion
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube.errors import KubeError
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._modules.kaiwudb_cluster import (
    ClusterTask,
    RemovalTask,
)

from tests.support.cluster.factories import NAMES, spec, volume
from tests.support.cluster.fakes import copied
from tests.support.cluster.runs import context, refused, run_once
from tests.support.cluster.world import World

WIPE = {"deletion_protection": False, "volumes": "wipe"}


def foreign(kind, name, **metadata):
    return {"kind": kind, "metadata": {"name": name, "namespace": "db", **metadata}, "spec": {}}


def test_only_one_function_deletes_and_evicts():
    uses = {
        (path.name, ast.unparse(node))
        for path in Path(deletion.__file__).parents[2].rglob("*.py")
        if "_backup" not in path.parts  # it deletes files, and has no client for Kubernetes
        for node in ast.walk(ast.parse(path.read_text(encoding="utf-8")))
        if isinstance(node, ast.Attribute) and node.attr in ("delete", "evict")
    }
    assert uses == {
        ("deletion.py", "client.delete"),
        ("deletion.py", "client.evict"),
        ("way_back.py", "get_storage(ctx).delete"),
    }


@pytest.mark.parametrize(
    ("obj", "expected"),
    [
        (NAMES.build_manifest("Service", "kw-ui"), True),
        (Names("kw-ui", "db").build_manifest("Service", "kw-ui"), False),
        (Names("kw", "other").build_manifest("Service", "kw-ui"), False),
        (foreign("Service", "kw-ui", labels=NAMES.selector), False),
        (foreign("PersistentVolumeClaim", "datadir-kw-0"), False),
        (foreign("PersistentVolumeClaim", "datadir-kw-0", annotations={CLUSTER_ID: "1"}), True),
        (foreign("PersistentVolumeClaim", "datadir-kw-1-0", annotations={CLUSTER_ID: "1"}), False),
        (volume(0), True),
        (volume(0) | {"spec": {"claimRef": {"namespace": "db", "name": "audit"}}, "status": {"phase": "Bound"}}, False),
    ],
)
def test_own_object_has_the_marks_and_a_name_of_the_cluster(obj, expected):
    assert is_own(NAMES, obj) is expected


def test_step_cannot_delete_what_it_has_not_named(world):
    ctx = context(world)
    ctx.current_steps = [Step(Kind.FULL_STOP, "kw", title="")]
    with refused("unplanned_deletion", untouched=world):
        delete_by_name(ctx, "Service", "kw")


def test_successor_of_an_object_is_not_deleted(world):
    judged = world.objects.pop(("Service", "kw"))
    world.put(foreign("Service", "kw"))
    with pytest.raises(KubeError):
        delete_object(context(world), judged)
    assert world.has("Service/kw")


@pytest.mark.parametrize("policy", ["retain", "delete", "archive", "wipe"])
@pytest.mark.parametrize(("task", "options"), [(RemovalTask, WIPE), (ClusterTask, {"replicas": 3})])
def test_check_mode_names_exactly_what_goes(clock, task, options, policy):
    def list_everything():
        return {
            *map("/".join, world.objects),
            *(f"directory {place}" for place in (*world.stores, *dict(world.archived))),
        }

    world = World(clock, replicas=4)
    world.put(NAMES.build_manifest("Lease", NAMES.backup))
    before = list_everything()
    checked = run_once(world, task, {**options, "volumes": policy}, check=True)
    run_once(world, task, {**options, "volumes": policy})
    assert set(checked["plan"]["deletes"]) == before - list_everything()
    assert "  may delete  PersistentVolumeClaim/datadir-kw-3" in checked["plan_lines"]


def test_removal_keeps_copies_and_namesakes(world):
    others = [
        foreign(kind, "kw-copy-0", labels=NAMES.labels)
        for kind in ("Service", "ConfigMap", "PersistentVolumeClaim", "Pod")
    ]
    stored = [copied(world.put(obj)) for obj in (*others, foreign("Lease", NAMES.backup))]
    assert f"Lease/{NAMES.backup}" not in run_once(world, RemovalTask, WIPE)["plan"]["deletes"]
    assert [obj for obj in world.objects.values() if obj["kind"] not in ("Node", "Namespace")] == stored


@pytest.mark.parametrize(
    ("kind", "name", "task", "options"),
    [
        *(("Secret", name, ClusterTask, {"security": "generated"}) for name in ("kw-ca", "kw-certificates", "kw-app")),
        ("ConfigMap", "kw-journal", ClusterTask, {"ui": "nodeport"}),
        ("Pod", "kw-3", ClusterTask, {"replicas": 4}),
        ("Pod", "kw.volume-1", RemovalTask, WIPE),
    ],
)
def test_check_mode_refuses_to_overwrite_a_foreign_object(world, kind, name, task, options):
    world.put(foreign(kind, name))
    with refused("foreign_object", f"{kind} {name} "):
        run_once(world, task, options, check=True)


def test_scale_out_warns_of_a_claim_that_somebody_else_has_made(world):
    world.put(foreign("PersistentVolumeClaim", "datadir-kw-3"))
    assert "datadir-kw-3 was not made by kw" in str(run_once(world, options={"replicas": 4}, check=True)["warnings"])


@pytest.mark.parametrize("policy", ["wipe", "archive"])
def test_missing_image_is_refused_before_kept_passwords_are_deleted(world, policy):
    world.put(NAMES.build_manifest("Secret", NAMES.users))
    run_once(world, RemovalTask, {**WIPE, "volumes": "retain"})
    world.writes.clear()
    with refused("invalid_option", untouched=world, option="image"):
        run_once(world, RemovalTask, {"volumes": policy})


@pytest.mark.parametrize(
    ("recorded", "place", "stays"),
    [("id-1", "old/kw", False), ("id-2", "db/kw", True), ("", "db/kw", False), ("", "db/kw-2", True)],
)
def test_wipe_keeps_the_store_of_another_cluster(tmp_path, recorded, place, stays):
    store = tmp_path / "store"
    store.mkdir()
    (store / IDENTITY_FILE).write_text(StoreIdentity("id-1", cluster=place).to_json())
    pod = build_wipe_pod(spec(), 0, DataDirectory(0, "w1", str(store), cluster_id=recorded))
    command = [str(store) if word == "/claim" else word for word in pod["spec"]["containers"][0]["command"]]
    assert subprocess.run(command, check=False, capture_output=True).returncode == (4 if stays else 0)
    assert (store / IDENTITY_FILE).exists() is stays


def test_scale_in_does_not_let_kubernetes_delete_the_claim(clock):
    world = World(clock, replicas=4)
    world["StatefulSet/kw"]["spec"]["persistentVolumeClaimRetentionPolicy"] = {"whenScaled": "Delete"}
    run_once(world, options={"replicas": 3})
    assert world["StatefulSet/kw"]["spec"]["persistentVolumeClaimRetentionPolicy"] == {"whenScaled": "Retain"}


def test_copy_of_a_login_secret_keeps_the_namespace():
    copy = {"kind": "Secret", "metadata": {"name": "copy", "namespace": "db", "annotations": {OPENS: "db/kw"}}}
    assert not may_go_with_namespace(Names("kw", "db"), copy, ["Secret"])
