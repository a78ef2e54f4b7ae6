# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""What a run reads from Kubernetes while it plans, and the refusals and warnings that it passes on."""

from dataclasses import replace

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.run import planning, preflight, reading
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.steps.rollout import upgrade_warnings
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube.errors import KubeError
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._modules import kaiwudb_cluster
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._modules.kaiwudb_cluster import (
    ClusterTask,
    RemovalTask,
    SleepTask,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._modules.kaiwudb_local_volume import VolumesTask

from tests.support.cluster.factories import claim, live, observed, pod, spec
from tests.support.cluster.fakes import Client
from tests.support.cluster.living_world import LivingWorld
from tests.support.cluster.runs import context, refused, run_once
from tests.support.cluster.stories import NEW, NEWER

NEW_WITH_NAMESPACE = {**NEW, "create_namespace": True}


@pytest.fixture
def empty_world(clock):
    """Create a Kubernetes cluster with the namespace db and a default storage class, but without a database."""
    world = LivingWorld(clock, empty=True)
    world.provisions = True
    return world


@pytest.mark.parametrize("storage", [{}, {"storage": "dynamic"}])
@pytest.mark.parametrize("kind", ["PersistentVolume", "Node"])
def test_storage_class_is_planned_even_if_volumes_or_nodes_cannot_be_listed(empty_world, monkeypatch, storage, kind):
    empty_world.forbid("list", kind)
    requested = {"image": NEWER, "security": "insecure", **storage}
    assert run_once(empty_world, options=requested, check=True)["steps"][-1] == "initialize"


@pytest.mark.parametrize("storage", [{}, {"storage": "local"}])
@pytest.mark.parametrize("kind", ["PersistentVolume", "Node"])
def test_local_volumes_are_refused_if_volumes_or_nodes_cannot_be_listed(empty_world, monkeypatch, storage, kind):
    empty_world.provisions = False
    empty_world.forbid("list", kind)
    with refused("api_forbidden", status=403, untouched=empty_world):
        run_once(empty_world, options={"image": NEWER, "security": "insecure", **storage})


def test_removal_without_a_statefulset_is_refused_if_it_cannot_look_for_local_volumes(empty_world, monkeypatch):
    empty_world.forbid("list", "PersistentVolume")
    with refused("api_forbidden"):
        run_once(empty_world, RemovalTask)


def test_planning_refuses_an_unconfirmed_removal_and_names_its_first_step(world):
    requested = {"deletion_protection": False}
    first_step = run_once(world, RemovalTask, requested, check=True)["steps"][0]
    with refused("confirmed", step=first_step, untouched=world):
        run_once(world, RemovalTask, {**requested, "confirm": "other"})


def test_planning_of_a_stop_refuses_it_before_any_change_if_a_right_is_missing(world, monkeypatch):
    monkeypatch.setattr(world, "can_i", lambda verb, resource, *_where: (verb, resource) != ("delete", "pods"))
    with refused("forbidden", missing=["delete pods"], untouched=world):
        run_once(world, SleepTask, state="stopped")


def test_planning_for_volumes_only_gives_a_headline_that_says_what_is_created(empty_world):
    def read_headline(check):
        return run_once(empty_world, VolumesTask, NEW_WITH_NAMESPACE, check=check)["plan"]["headline"]

    assert read_headline(check=False) == "kw: create 3 volumes"
    assert read_headline(check=True) == "kw: nothing to do"
    del empty_world.objects["Namespace", "db"]
    assert read_headline(check=True) == "kw: create the namespace"


@pytest.mark.parametrize("has_namespace", [True, False])
def test_same_name_elsewhere_causes_a_warning_only_in_a_new_namespace(empty_world, monkeypatch, has_namespace):
    monkeypatch.setattr(preflight, "warn_of_same_name_in_other_namespace", lambda *_args: ["same name"])
    if not has_namespace:
        del empty_world.objects["Namespace", "db"]
    warnings = run_once(empty_world, options=NEW_WITH_NAMESPACE, check=True)["warnings"]
    assert ("same name" in warnings) is not has_namespace


@pytest.mark.parametrize(
    ("requested", "task", "warnings"),
    [
        ({"image": NEWER, "replicas": 4}, ClusterTask, ["stream", "upgrade"]),
        ({"restart_id": "7"}, ClusterTask, ["stream"]),
        ({}, ClusterTask, ["stream"]),
        ({}, VolumesTask, []),
    ],
)
def test_warnings_about_streams_and_upgrades_appear_only_in_runs_that_they_concern(
    world, monkeypatch, requested, task, warnings
):
    monkeypatch.setattr(preflight.sql_objects, "warn_of_missing_objects", lambda _ctx: ["stream"])
    monkeypatch.setattr(
        upgrade_warnings, "add_upgrade_warnings", lambda _ctx, plan: plan.with_early_warnings(["upgrade"])
    )
    result = run_once(world, task, requested, check=True)
    assert sorted(text for text in result["warnings"] if text in ("stream", "upgrade")) == warnings


def test_planning_reads_the_pods_of_the_given_kubernetes_nodes_or_none_if_that_is_forbidden(clock):
    client = Client(clock, pod(0), pod(1), pod(2))
    pods = reading._list_pods_on_kube_nodes(client, ["w1", "w3"])
    assert [item["metadata"]["name"] for item in pods or ()] == ["kw-0", "kw-2"]
    client.fail["list", "Pod"] = KubeError(403, "Forbidden", "no")
    assert reading._list_pods_on_kube_nodes(client, ["w1", "w3"]) is None


def test_planning_passes_on_the_warning_that_full_volumes_cannot_grow(world, monkeypatch):
    monkeypatch.setattr(
        kaiwudb_cluster,
        "increase_storage_size_if_nearly_full",
        lambda ctx: replace(ctx.spec, warnings=("cannot grow",)),
    )
    assert "cannot grow" in run_once(world, check=True)["warnings"]


@pytest.mark.parametrize("expands", [True, False])
def test_planning_reads_from_the_storage_class_whether_volumes_can_be_expanded(clock, expands):
    claim_spec = {"resources": {"requests": {"storage": "10Gi"}}, "storageClassName": "fast"}
    claims = [{**claim(ordinal), "spec": claim_spec, "status": {"phase": "Bound"}} for ordinal in range(4)]
    options = {"replicas": 4, "storage": "dynamic"}
    cluster = live(4, options=spec(**options, storage_size="10Gi"), extra=claims)
    client = Client(clock, {"kind": "StorageClass", "metadata": {"name": "fast"}, "allowVolumeExpansion": expands})
    plan = planning.plan_deployment(context(client, cluster, spec(**options, storage_size="20Gi"))).plan
    assert ("expand/kw" in [step.id for step in plan.steps]) is expands


def test_planning_refuses_local_volumes_if_the_kept_claims_come_from_a_storage_class(clock):
    kept_claim = {**claim(0), "spec": {"volumeName": "pvc-0"}}
    with refused("invalid_option", option="storage"):
        planning.plan_deployment(context(Client(clock), observed(kept_claim), spec(storage="local")))
