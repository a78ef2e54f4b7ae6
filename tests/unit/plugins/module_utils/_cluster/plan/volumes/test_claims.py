# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Claims that somebody deleted: their volumes get new claims, and restarts are refused while a volume is being
deleted too.
"""

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan.step import Step
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan.step_kinds import Kind
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.operation_names import OperationName
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.steps.volumes.claims import (
    give_volume_to_new_claim,
    release_volume_from_old_claim,
    wait_until_claims_bind_and_pods_serve,
)

from tests.support.cluster.factories import (
    NEW,
    RETIRED,
    claim,
    ids,
    journal_during,
    live,
    plan,
    pod,
    refusal,
    remaining_ids,
    spec,
    store_annotation,
    uninitialized,
    volume,
)
from tests.support.cluster.runs import refused, run_once
from tests.support.cluster.single_steps import context_and_server
from tests.support.cluster.volume_factories import DYNAMIC, being_deleted, bound_claim, with_metadata

SET = "create/StatefulSet/kw"
UNCLAIMED = ["PersistentVolumeClaim/datadir-kw-1"]
RECLAIMING = journal_during("reconfigure", "reclaim/kw-1")


@pytest.mark.parametrize(
    ("state", "what"),
    [(live(without=UNCLAIMED), " was "), (live(extra=[being_deleted(claim(1))]), " being ")],
)
def test_volume_of_a_deleted_claim_gets_a_new_claim(state, what):
    (step,) = plan(state).steps
    assert step == Step(Kind.RECLAIM, "kw-1", title=step.title, operation=OperationName.RECONFIGURE, pod="kw-1")
    assert "datadir-kw-1" in step.title and what in step.title


DELETING_PV = being_deleted(volume(1, uid="claim-1", **store_annotation(1)))


def test_deleted_claim_refuses_a_restart_if_its_volume_is_being_deleted_too():
    """After `kubectl delete pv,pvc`, both only wait for the pod to end."""
    state = live(extra=[being_deleted(claim(1)), DELETING_PV])
    for given in ({}, {"image": NEW}, {"image": NEW, "operations": ["upgrade"]}, {"replicas": 4}):
        error = refusal(state, **given)
        assert "/var/lib/kaiwudb/db.kw-1 on w2" in error.msg and "replace_node" in error.msg
        assert (error.reason, error.facts) == ("volume_going", {"node": "kw-1", "resumable": False})
    assert "upgrade/kw-1" in ids(plan(live(extra=[DELETING_PV]), image=NEW)), "a claim that stays keeps its volume"
    more = plan(state, replicas=4, operations=["scale_out", "scale_in"])  # room for its data
    assert ids(more) == ["volume/kw-3", "scale_out/kw-3"] and remaining_ids(more) == ["reclaim/kw-1"]
    grown = live(4, extra=[being_deleted(claim(3)), being_deleted(volume(3, uid="claim-3", **store_annotation(3)))])
    assert ids(plan(grown, replicas=3)) == ["scale_in/kw-3"], "its data moves first"


def test_deleted_claim_whose_kept_volume_is_also_being_deleted_prevents_a_scale_out():
    """Otherwise, a new volume would be created, and the data of a member would be lost."""
    kept = being_deleted(volume(3, "w4", uid="claim-3", **store_annotation(3)))
    error = refusal(live(extra=[being_deleted(claim(3)), kept]), replicas=4)
    assert error.reason == "volume_going" and "kubectl get pv db.kw-3 -o yaml" in error.msg
    is_confirmed_lost = being_deleted(volume(3, "w4", uid="claim-3", **RETIRED))
    assert ids(plan(live(extra=[is_confirmed_lost]), replicas=4, volumes="wipe"))[0] == "reuse/kw-3"


@pytest.mark.parametrize(
    ("state", "steps"),
    [
        (live(extra=[with_metadata(claim(1), uid="claim-1")]), []),
        (live(extra=[with_metadata(claim(1), uid="another")]), ["reclaim/kw-1"]),
        (live(options=spec(**DYNAMIC), without=UNCLAIMED), []),  # the storage class provisions another volume
        (live(without=UNCLAIMED, extra=[volume(1, **store_annotation(1))]), []),  # the volume belongs to nobody
        (live(without=[*UNCLAIMED, "PersistentVolume/db.kw-1"]), []),
        (live(without=UNCLAIMED, extra=[volume(1, uid="claim-1", **RETIRED)]), []),  # its node left
        (live(journal=RECLAIMING), ["reclaim/kw-1"]),  # the interrupted step has not seen the pod serve
        (live(without=UNCLAIMED, journal=RECLAIMING), ["reclaim/kw-1"]),
    ],
)
def test_only_a_volume_whose_claim_was_deleted_gets_a_new_claim(state, steps):
    assert ids(plan(state)) == steps


@pytest.mark.parametrize(("requested", "capacity"), [("5Gi", "10Gi"), ("10Gi", "10Gi"), ("20Gi", "20Gi")])
def test_volume_of_a_deleted_claim_loses_the_old_claim_uid_and_grows_to_the_requested_size(clock, requested, capacity):
    """Kubernetes binds no volume that names the uid of another claim, or that is smaller than the claim requests."""
    ctx, client = context_and_server(live(without=UNCLAIMED), clock, storage_size=requested)
    release_volume_from_old_claim(ctx, 1)
    found = client.objects["PersistentVolume", "db.kw-1"]["spec"]
    assert found["capacity"]["storage"] == capacity and "uid" not in found["claimRef"]
    assert found["claimRef"]["name"] == "datadir-kw-1" and client.writes == ["patch PersistentVolume/db.kw-1"]


def test_deleted_claim_is_replaced_first_unless_the_operations_do_not_allow_it():
    assert ids(plan(live(without=UNCLAIMED), replicas=4)) == ["reclaim/kw-1", "volume/kw-3", "scale_out/kw-3"]
    found = plan(live(without=UNCLAIMED), replicas=4, operations=["scale_out"])
    assert "reclaim/kw-1" not in ids(found) and remaining_ids(found) == ["reclaim/kw-1"]
    shrinking = live(4, without=["PersistentVolumeClaim/datadir-kw-3"])
    assert "reclaim/kw-3" not in ids(plan(shrinking, replicas=3)), "its node leaves"


def test_deleted_claim_is_replaced_before_the_cluster_is_initialised():
    """If claims were deleted during the first deploy, no pod runs until their volumes have new claims."""
    assert ids(plan(uninitialized(without=UNCLAIMED))) == ["reclaim/kw-1", "initialize"]
    assert ids(plan(uninitialized(without=UNCLAIMED), image=NEW)) == ["reclaim/kw-1", SET, "initialize"]
    cut = uninitialized(without=UNCLAIMED, journal=journal_during("create", SET))
    assert ids(plan(cut))[:2] == ["reclaim/kw-1", SET]


@pytest.mark.parametrize(("new_uid", "is_released"), [("new", True), ("claim-1", False)])
def test_pod_of_a_deleted_claim_is_restarted_and_its_volume_released_for_a_new_claim(clock, new_uid, is_released):
    ctx, client = context_and_server(uninitialized(extra=[being_deleted(bound_claim(1))]), clock)
    client.on_watch = lambda: client.put(with_metadata(claim(1), uid=new_uid))
    ctx.handover.timers.ranges_whole.count_seconds_true()
    give_volume_to_new_claim(ctx, Step(Kind.RECLAIM, "kw-1", title="", pod="kw-1"))
    assert client.writes == ["delete Pod/kw-1", *["patch PersistentVolume/db.kw-1"] * is_released]
    (line,) = ctx.handover.lines
    assert line.startswith("kw-1 starts") and "db.kw-1" in line
    assert not ctx.handover.timers.ranges_whole, "the ranges must prove steady again"


@pytest.mark.parametrize(
    ("cause", "reason"),
    [("unbound immediate PersistentVolumeClaims", "timeout"), ("Insufficient cpu", "unschedulable")],
)
def test_wait_for_a_new_claim_tolerates_an_unschedulable_pod_only_if_its_claim_is_unbound(clock, cause, reason):
    ctx, _client = context_and_server(live(pods=[pod(0), pod(1, phase="Pending", unschedulable=cause), pod(2)]), clock)
    with refused(reason):
        wait_until_claims_bind_and_pods_serve(ctx, "reclaim/kw-1")


def test_deploy_does_not_end_a_pod_whose_volume_is_being_deleted(world):
    world.delete("PersistentVolumeClaim", "datadir-kw-2")
    world.writes.clear()

    def delete_volume_too():  # right after the step has begun
        if world.journal.operation:
            world["PersistentVolume/db.kw-2"]["metadata"]["deletionTimestamp"] = "2026-11-23T10:00:00Z"

    world.after_request = delete_volume_too
    with refused("volume_going"):
        run_once(world)
    assert world.node_id_on(2) == 3 and "delete Pod/kw-2" not in world.writes
