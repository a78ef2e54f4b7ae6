# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Whether the storage class for a new claim exists, and whether it allows expansion."""

from contextlib import nullcontext

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan.plan import Plan
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan.step import OldStoreStep, Step
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan.step_kinds import parse_step_id
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.run import storage_class
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.errors import TaskError
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube.errors import KubeError
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._modules.kaiwudb_node_replace import ReplaceTask

from tests.support.cluster.factories import REQUIRED, claim, kube_node, live, observed, spec
from tests.support.cluster.fakes import Client, Clock
from tests.support.cluster.runs import context, failure, refused, run_once
from tests.support.cluster.volume_factories import PV

DEFAULT = {"storageclass.kubernetes.io/is-default-class": "true"}
OUT, REPLACE, RESTART = "scale_out/kw-3", "release_volume/kw-1", "upgrade/kw-1"


def storage_class_named(name, **notes):
    return {"kind": "StorageClass", "metadata": {"name": name, "annotations": notes}, "provisioner": "csi.test"}


def check_storage_class(step, *there, name="fast", denied=False, storage="dynamic", kept=None, before=()):
    client = Client(Clock(), *there)
    if denied:
        client.forbid("list", "StorageClass")
    of = spec(storage=storage, storage_class=name)
    ctx = context(client, live(options=of, extra=[kept] if kept else ()), of)
    if name is not None:
        ctx.observed.statefulset_or_raise["spec"]["volumeClaimTemplates"][0]["spec"]["storageClassName"] = name
    steps = (
        *(OldStoreStep(*parse_step_id(each), title="x") for each in before),
        Step(*parse_step_id(step), title="x", operation="x", pod=step.partition("/")[2]),
    )
    storage_class.refuse_missing_storage_class(ctx, Plan("x", steps))


@pytest.mark.parametrize("step", [OUT, REPLACE, "renew/kw-1"])
def test_step_that_needs_a_new_claim_is_refused_if_its_storage_class_is_missing(step):
    error = failure(check_storage_class, step, storage_class_named("slow", **DEFAULT))
    assert error.reason == "storage_class_missing" and "fast" in error.msg and "slow" in error.msg
    check_storage_class(step, storage_class_named("fast"))


def test_default_storage_class_is_required_if_none_is_named():
    with pytest.raises(TaskError, match=r"default.*none"):
        check_storage_class(OUT, name=None)
    check_storage_class(OUT, storage_class_named("slow", **DEFAULT), name=None)
    beta = {"storageclass.beta.kubernetes.io/is-default-class": "true"}
    check_storage_class(OUT, storage_class_named("slow", **beta), name=None)


def test_scale_out_to_a_kept_volume_needs_no_storage_class():
    kept = claim(3)
    with pytest.raises(TaskError, match="fast"):
        check_storage_class(OUT, kept=kept)  # it was never bound
    kept["spec"]["volumeName"] = "pvc-3"
    check_storage_class(OUT, kept=kept)
    with pytest.raises(TaskError, match="fast"):
        check_storage_class(OUT, kept=kept, before=("drop/kw-3",))


def test_missing_storage_class_is_accepted_if_none_is_needed_or_it_cannot_be_checked():
    check_storage_class(RESTART)
    check_storage_class(OUT, storage="local")
    check_storage_class(OUT, name="")  # for volumes that were created by hand
    check_storage_class(OUT, denied=True)
    available = {"spec": {"storageClassName": "fast", "capacity": {"storage": "1Gi"}}, "status": {"phase": "Available"}}
    check_storage_class(OUT, {"kind": PV, "metadata": {"name": "by-hand"}, **available})


def test_new_cluster_with_a_misspelt_storage_class_is_refused_before_any_write():
    namespace = {"kind": "Namespace", "metadata": {"name": "db"}, "status": {"phase": "Active"}}
    nodes = [kube_node(f"w{number}") for number in (1, 2, 3)]
    client = Client(Clock(), namespace, *nodes, storage_class_named("fast"))
    error = failure(run_once, client, options={**REQUIRED, "storage": "dynamic", "storage_class": "fats"})
    assert error.reason == "storage_class_missing" and "(storage_class)" in error.msg
    assert not [verb for verb, _kind, _name in client.sent if verb in ("create", "apply", "patch", "delete")]


def test_storage_class_is_an_obstacle_to_expansion_unless_it_exists_and_allows_it():
    state = live(extra=[{**claim(0), "spec": {"storageClassName": "fast"}}])
    client = Client(Clock())
    assert "fast" in storage_class.find_expansion_obstacle(client, state), "the class does not exist"
    assert "claim" in storage_class.find_expansion_obstacle(client, live())
    for is_allowed in (True, False):
        client.put({**storage_class_named("fast"), "allowVolumeExpansion": is_allowed})
        assert (storage_class.find_expansion_obstacle(client, state) == "") is is_allowed
    client.forbid("get", "StorageClass")
    assert storage_class.find_expansion_obstacle(client, state) == "", "then the API server judges the write"
    client.fail["get", "StorageClass"] = KubeError(500, "InternalError", "no")
    with pytest.raises(KubeError):
        storage_class.find_expansion_obstacle(client, state)


@pytest.mark.parametrize(
    ("step", "claims", "is_refused"),
    [("create/StatefulSet/kw", 2, True), ("create/StatefulSet/kw", 3, False), ("create/Service/kw", 2, False)],
)
def test_new_statefulset_needs_its_storage_class_only_if_a_claim_is_missing(step, claims, is_refused):
    ctx = context(Client(Clock()), observed(*map(claim, range(claims))), spec(storage="dynamic", storage_class="fast"))
    with refused("storage_class_missing") if is_refused else nullcontext():
        storage_class.refuse_missing_storage_class(ctx, Plan("x", (Step(*parse_step_id(step), title="x"),)))


def pinned_to(node):
    term = {"matchExpressions": [{"key": "kubernetes.io/hostname", "operator": "In", "values": [node]}]}
    return {"nodeAffinity": {"required": {"nodeSelectorTerms": [term]}}}


@pytest.mark.parametrize(
    ("has_selector", "fields", "is_refused"),
    [
        (False, {}, True),
        (False, pinned_to("w2"), True),
        (True, {}, False),
        (False, pinned_to("w1"), False),  # kw-0 runs there
        (False, {"storageClassName": "other"}, False),
        (False, {"capacity": {"storage": "1Mi"}}, False),
        (False, {"claimRef": {"namespace": "shop", "name": "cache"}}, False),
    ],
)
def test_replacement_is_refused_if_its_claim_would_take_a_free_volume(world, has_selector, fields, is_refused):
    template = world["StatefulSet/kw"]["spec"]["volumeClaimTemplates"][0]["spec"]
    if not has_selector:
        del template["selector"]
    body = {"storageClassName": template["storageClassName"], "capacity": {"storage": "1Ti"}, **fields}
    world.put({"kind": "PersistentVolume", "metadata": {"name": "spare"}, "spec": body})
    world.disk_dies(1)
    with refused("foreign_object", "does not belong to kw: spare") if is_refused else nullcontext():
        assert run_once(world, ReplaceTask, check=True, node="kw-1", kubernetes_node="", lost=False)["changed"]
