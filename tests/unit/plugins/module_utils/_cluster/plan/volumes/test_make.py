# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Volumes for new pods: new ones are created, and kept ones are checked and bound to new claims."""

from dataclasses import replace

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan.step import ReuseVolumeStep
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan.step_kinds import Kind
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan.volumes.make import (
    refuse_switch_to_local_storage,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan.volumes.old_stores import (
    find_reusable_claim,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.names import STORE_IDENTITY
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.operation_names import OperationName
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.store_identity import (
    EMPTY,
    MISSING,
    StoreIdentity,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.steps.volumes import make
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.errors import InputError, Refusal

from tests.support.cluster.factories import (
    ID,
    OLD,
    claim,
    ids,
    kube_node,
    live,
    observed,
    plan,
    plan_of,
    pod,
    removed_row,
    row,
    spec,
    store_annotation,
    volume,
)
from tests.support.cluster.fakes import Client, Clock, finished_status
from tests.support.cluster.runs import context, refused
from tests.support.cluster.single_steps import context_and_server
from tests.support.cluster.volume_factories import being_deleted, bound_claim, with_metadata

MINE = StoreIdentity(ID, 4, 4, 3, "db/kw", "2026-11-23T09:00:00Z")
KEPT = volume(3, "w4", uid="old", **{STORE_IDENTITY: MINE.to_json()})  # of node 4, before a scale-in with kubectl


def test_scale_out_reuses_a_kept_volume_of_the_same_cluster():
    found = plan(live(extra=[KEPT]), replicas=4)
    assert ids(found) == ["free/kw-3", "scale_out/kw-3"]
    assert str(MINE) in found.steps[0].title and found.steps[0].operation == "scale_out"


def deleted_claim_in_use(ordinal):
    """Return a claim that was deleted, but is still in use by its pod."""
    return being_deleted(with_metadata(claim(ordinal, **store_annotation(ordinal)), uid="old"))


def test_scale_out_reuses_the_volume_of_a_claim_that_is_being_deleted():
    """After `kubectl scale` and `kubectl delete pvc`, the old claim exists until its pod has ended."""
    found = plan(live(extra=[deleted_claim_in_use(3), KEPT]), replicas=4)
    assert ids(found) == ["free/kw-3", "scale_out/kw-3"] and found.steps[1].title == "replicas 3 → 4"
    dynamic = live(options=spec(storage="dynamic"), extra=[deleted_claim_in_use(3)])
    assert plan(dynamic, replicas=4).steps[0].title == "replicas 3 → 4"


def test_kept_volume_is_not_bound_to_a_new_claim_while_an_orphaned_pod_uses_the_old_one():
    kept = volume(1, uid="old", **store_annotation(1))
    state = live(extra=[deleted_claim_in_use(1), kept], without=["StatefulSet/kw"])
    podless = live(extra=[deleted_claim_in_use(1), kept], without=["StatefulSet/kw", "Pod/kw-1"])
    assert find_reusable_claim(podless, 1) is None and find_reusable_claim(state, 1)
    assert find_reusable_claim(live(extra=[deleted_claim_in_use(1)]), 1) is None
    assert "free/kw-1" not in ids(plan(state, replicas=3, image=OLD, security="insecure")), "the run after it reclaims"


def test_directory_of_a_kept_volume_is_checked_unless_its_kubernetes_node_is_not_ready():
    kept = [volume(number, uid=f"old-{number}", **store_annotation(number)) for number in range(3)]
    nodes = [kube_node("w1"), kube_node("w2", ready=False)]
    steps = [step for step in plan_of(spec(), observed(*kept), nodes).steps if step.id.startswith("free/")]
    assert [step.can_check_directory for step in steps] == [True, False, False], "one that is gone neither"
    blind = [step for step in plan_of(spec(), observed(*kept), None).steps if step.id.startswith("free/")]
    assert all(step.can_check_directory for step in blind), "unless nobody can say"


def context_with_kept_volume(pod_output, *others, **more):
    """Return a context and a server on which helper pods succeed with this output."""
    objects = [KEPT, *others]
    client = Client(Clock(), *objects)
    client.on_create = lambda made: {**made, "status": finished_status(0, pod_output)}
    return context(client, live(extra=objects, **more), more.get("options")), client


FREE = ReuseVolumeStep(Kind.FREE, "kw-3", title="", operation=OperationName.SCALE_OUT, can_check_directory=True)


def test_kept_volume_gets_a_new_claim_only_after_the_old_one_is_gone():
    ctx, client = context_with_kept_volume(MINE.to_json(), deleted_claim_in_use(3))
    client.on_watch = lambda: client.objects.pop(("PersistentVolumeClaim", "datadir-kw-3"), None)
    make.reuse_kept_volumes(ctx, [FREE])
    verbs = [verb for verb, _kind, _name in client.sent if verb in ("watch", "create", "patch")]
    assert verbs[0] == "watch" and verbs[-2:] == ["create", "patch"], "waited, looked, freed"
    assert "uid" not in client.objects["PersistentVolume", "db.kw-3"]["spec"]["claimRef"]


@pytest.mark.parametrize(
    ("pod_output", "reason", "remedy"),
    [
        (StoreIdentity("another", 1, 1, 0, "db/other").to_json(), "store_foreign", f"{ID}.*local_path"),
        (EMPTY, "store_missing", "PersistentVolume"),
        (MISSING, "store_missing", "PersistentVolume"),
    ],
)
def test_kept_volume_is_not_reused_if_its_store_is_missing_or_foreign(pod_output, reason, remedy):
    ctx, client = context_with_kept_volume(pod_output)
    with refused(reason, f"kaiwudb/db.kw-3 on w4.*{remedy}", node="kw-3"):
        make.reuse_kept_volumes(ctx, [FREE])
    assert client.objects["PersistentVolume", "db.kw-3"]["spec"]["claimRef"]["uid"] == "old"
    assert ("Pod", "kw.volume-3") not in client.objects


def test_kept_volume_of_a_decommissioned_node_is_not_bound_to_a_new_claim():
    ctx, _client = context_with_kept_volume(MINE.to_json(), nodes=[row(1, 0), row(2, 1), row(3, 2), removed_row(4, 3)])
    with refused("store_retired", "archive .* wipe"):
        make.reuse_kept_volumes(ctx, [FREE])


@pytest.mark.parametrize(("prepare", "ready"), [("none", True), ("pod", False)])
def test_kept_volume_is_reused_without_inspection_if_no_pod_can_look_into_it(prepare, ready):
    ctx, client = context_with_kept_volume(EMPTY, options=spec(local_pv_prepare=prepare))
    make.reuse_kept_volumes(ctx, [replace(FREE, can_check_directory=ready)])
    assert client.writes == ["patch PersistentVolume/db.kw-3"]
    assert ("w4 is not ready" in str(ctx.handover.lines)) is not ready


@pytest.mark.parametrize(
    ("pod_output", "expected"),
    [
        (f"not empty:\n000012.log\n{MINE.to_json()}\n", f": .*node 4 of cluster {ID}"),
        ("not empty:\na\nb\n", ": .* a, b. "),
        ("", ". "),  # without the right to read logs
    ],
)
def test_new_volume_is_refused_if_its_directory_has_data_and_the_error_describes_the_data(pod_output, expected):
    client = Client(Clock())
    ctx, client.on_create = context(client), lambda made: {**made, "status": finished_status(3, "not empty")}
    client.log_text = {True: "", False: pod_output}
    step = plan(replicas=4).steps[0]
    with pytest.raises(Refusal, match=f"is not empty{expected}") as error:  # so the run says changed=false
        make.create_volumes(ctx, [step])
    assert error.value.reason == "volume_not_empty" and ("PersistentVolume", "db.kw-3") not in client.objects


def test_kept_volume_that_is_too_small_is_enlarged_for_its_new_claim():
    """This includes volumes that were created in advance."""
    for kept in ([volume(number, uid=f"old-{number}") for number in range(3)], [volume(number) for number in range(3)]):
        free = [step.title for step in plan(observed(*kept), storage_size="20Gi").steps if step.kind == "free"]
        assert len(free) == 3 and free[0].endswith(", now with 20Gi")


def test_new_local_volumes_are_refused_if_kept_claims_of_a_storage_class_exist():
    """Otherwise, the next removal would delete these claims."""
    claims = [bound_claim(0, "pvc-0")]
    with pytest.raises(InputError, match=r"^storage: .*datadir-kw-0.*'dynamic'"):
        refuse_switch_to_local_storage(spec(), observed(*claims))
    refuse_switch_to_local_storage(spec(storage="dynamic"), observed(*claims))
    refuse_switch_to_local_storage(spec(), observed())
    refuse_switch_to_local_storage(spec(), live(extra=claims))  # a running cluster knows its storage


@pytest.mark.parametrize(("operation", "waits"), [("reconfigure", True), ("scale_out", False)])
def test_creation_of_volumes_waits_for_pods_only_if_a_new_volume_belongs_to_an_existing_pod(clock, operation, waits):
    ctx, client = context_and_server(live(pods=[pod(0), pod(1), pod(2, ready=False)]), clock, local_pv_prepare="none")
    client.on_watch = lambda: client.put(pod(2))
    step = plan(replicas=4).steps[0]
    make.create_volumes(ctx, [replace(step, kind=Kind.VOLUME, subject="kw-2", operation=operation), step])
    assert ("kw-2" in ctx.observed.ready_pods) is waits
