# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Which steps a deployment plans for a new or paused cluster, for pods or volumes without a StatefulSet, and in a
run with limited operations.
"""

import re
from dataclasses import replace

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan.cluster import plan_cluster
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan.step import Step, VolumeStep
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan.step_kinds import Kind
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan.volumes.placement import KubeNodeChoice
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.names import CLUSTER_ID
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.operation_names import OperationName
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.journal import Journal, Operation
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._engine.profiles import PROFILES
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._sql.objects.change import Change

from tests.support.cluster.factories import (
    ID,
    JOURNAL,
    NEW,
    OLD,
    RETIRED,
    THIRD_NODE_DEAD,
    WORKERS,
    claim,
    ids,
    journal_during,
    kube_node,
    live,
    mid_scale_in,
    observed,
    plan,
    pod,
    refusal,
    remaining_ids,
    spec,
    spec_for,
    statefulset,
    step_of,
    uninitialized,
    updated_statefulset,
    volume,
)
from tests.support.cluster.runs import refused

OBJECTS = [
    "create/ServiceAccount/kw",
    "create/Service/kw",
    "create/Service/kw-public",
    "create/PodDisruptionBudget/kw-budget",
    "create/Secret/kw-app",
]

SET = "create/StatefulSet/kw"
INIT, SCALE_IN = [SET, "initialize"], ["scale_in/kw-3"]
DYNAMIC = {"storage": "dynamic"}
STAMP = {CLUSTER_ID: ID}
UNINITIALIZED = uninitialized()


def assert_plan_has_steps(state, requested, steps):
    found = plan(state, **requested)
    assert ids(found) == steps
    assert found.has_writing_steps is bool(set(steps) - {"settle"})


@pytest.mark.parametrize(
    ("existing", "requested", "steps"),
    [
        ([], DYNAMIC, INIT),
        ([], {"single_node": True}, ["volume/kw-0", SET, "remember"]),
        ([volume(1)], {}, ["volume/kw-0", "volume/kw-2", *INIT]),
        ([volume(at, uid=f"old-{at}") for at in range(3)], {}, ["free/kw-0", "free/kw-1", "free/kw-2", *INIT]),
        ([volume(at, **STAMP) for at in range(3)], {}, [SET, "remember"]),
    ],
    ids=["storage class", "single node", "one volume exists", "kept by a removal", "of an initialised cluster"],
)
def test_plan_for_a_new_cluster_creates_its_objects_and_only_the_missing_volumes(existing, requested, steps):
    assert_plan_has_steps(observed(*existing), requested, [*OBJECTS, *steps])


OTHER_NOTATION = {"image": OLD, "replicas": "3", "storage_size": "10240Mi", "cache": ".25", "single_node": "false"}
EARLY_SCALE_OUT = Journal(operation=Operation("scale_out", step="scale_out/kw-2"))
UPGRADING = Operation("upgrade", step="prepull", image=OLD)
REPAIRING = journal_during("reconfigure", "repair/Service/kw")
SCALING_IN = journal_during("scale_in", "scale_in/kw-3", replicas=3)
TWO_LEAVING = replace(JOURNAL, leaving={"pods": ["kw-3", "kw-4"], "replicas": 3})
JOINING = live(4, journal=journal_during("scale_out", "scale_out/kw-3"))
LEFT_CLAIMS = live(extra=[claim(3), claim(4), {**claim(9), "metadata": {"name": "datadir-kw-backup"}}])
NO_SERVICE_YET = live(without=["Service/kw"], journal=journal_during("create", SET))
AT_LAST_POD = live(options=spec(image=NEW), journal=journal_during("upgrade", "upgrade/kw-0", image=NEW, replicas=3))
PLANS = {
    # ---- created, initialised, settled
    "created, not initialised": (UNINITIALIZED, {}, ["initialize"]),
    "created with another template": (UNINITIALIZED, {"cache": "1GiB"}, INIT),
    "created during a scale out": (replace(UNINITIALIZED, journal=EARLY_SCALE_OUT), {}, ["initialize"]),
    "initialised, but not in the journal": (live(journal=Journal()), {}, ["remember"]),
    "settled": (live(), {}, []),
    "same option values in another notation": (live(), OTHER_NOTATION, []),
    "pod not ready": (live(pods=[pod(0), pod(1), pod(2, ready=False)]), {}, ["settle"]),
    "pod missing": (live(pods=[pod(0), pod(1)]), {}, ["settle"]),
    "node not live": (live(nodes=THIRD_NODE_DEAD), {}, ["settle"]),
    # ---- nodes that leave
    "five nodes, replicas not given": (live(5), {}, []),
    "scale-in under way, replicas not given": (mid_scale_in(), {}, SCALE_IN),
    "scale-in under way, same replicas requested": (mid_scale_in(), {"replicas": 3}, SCALE_IN),
    "scale-in interrupted by an upgrade": (mid_scale_in(operation=UPGRADING), {}, SCALE_IN),
    "scale-in recorded only as leaving nodes": (mid_scale_in(operation=Operation()), {}, SCALE_IN),
    "recorded scale-in cancelled": (mid_scale_in(operation=Operation()), {"replicas": 4}, ["recommission/kw-3"]),
    "one of two leaving nodes requested again": (live(5, journal=TWO_LEAVING), {"replicas": 4}, ["scale_in/kw-4"]),
    "node decommissioned by hand": (mid_scale_in(operation=Operation(), leaving={}), {}, []),
    "scale-in left its claim": (live(extra=[claim(3), volume(3, uid="claim-3")], journal=SCALING_IN), {}, SCALE_IN),
    "scale-in killed right before its end": (live(journal=SCALING_IN), {}, SCALE_IN),
    "claim retained after a scale-in": (live(extra=[claim(3, **RETIRED)]), {}, []),
    "claims without pods": (LEFT_CLAIMS, {}, ["scale_in/kw-4", "scale_in/kw-3"]),
    "left claim needed again": (LEFT_CLAIMS, {"replicas": 4}, ["volume/kw-3", "scale_in/kw-4", "scale_out/kw-3"]),
    # ---- a run that was killed
    "Service missing after an interrupted create": (NO_SERVICE_YET, {}, ["create/Service/kw", SET]),
    "initialize interrupted": (live(journal=journal_during("initialize", "initialize")), {}, ["initialize"]),
    "scale-out interrupted while the node joins": (JOINING, {}, ["scale_out/kw-3"]),
    "scale-out interrupted, and its pod not wanted any more": (JOINING, {"replicas": 3}, SCALE_IN),
    "repair interrupted, scale-out": (live(journal=REPAIRING), {"replicas": 4}, ["volume/kw-3", "scale_out/kw-3"]),
    "repair complete, pods down": (live(pods=[pod(0), pod(1)], journal=REPAIRING), {}, ["settle", "close"]),
    "upgrade interrupted at its last pod": (AT_LAST_POD, {}, ["upgrade/kw-0"]),
    "decommission, left to its own module": (live(journal=journal_during("decommission", "decommission/4")), {}, []),
    "recommission, left to its own module": (live(journal=journal_during("recommission")), {}, []),
    "step without an operation": (live(journal=journal_during("", "upgrade/kw-0")), {}, []),
}


@pytest.mark.parametrize("case", PLANS)
def test_plan_for_an_existing_cluster_has_only_the_needed_steps(case):
    assert_plan_has_steps(*PLANS[case])


def test_new_cluster_gets_objects_volumes_statefulset_and_initialize():
    found = plan(observed())
    assert ids(found) == [*OBJECTS, "volume/kw-0", "volume/kw-1", "volume/kw-2", SET, "initialize"]
    assert found.headline == f"kw: create 3 nodes of {OLD} in db" and found.steps[-1].title == "once, at kw-0"
    assert [step.operation for step in found.steps] == ["create"] * 9 + ["initialize"]
    path = "/var/lib/kaiwudb/db.kw-1"
    choice = KubeNodeChoice("w2", "", "fewest volumes so far: 0 on w2")
    assert step_of(found, "volume/kw-1") == VolumeStep(
        Kind.VOLUME,
        "kw-1",
        title=f"10Gi on w2, {path}",
        operation=OperationName.CREATE,
        node="w2",
        directory=path,
        choice=choice,
    )
    assert found.changes == {
        **{name.removeprefix("create/"): (None, "created") for name in OBJECTS},
        **{f"PersistentVolume/db.kw-{number}": (None, f"10Gi on w{number + 1}") for number in range(3)},
        "StatefulSet/kw spec.replicas": (None, 3), "StatefulSet/kw image": (None, OLD),
    }  # fmt: skip


def test_first_step_creates_a_missing_namespace_if_allowed_and_else_the_plan_is_refused():
    nowhere = observed(has_namespace=False)
    error = refusal(nowhere)
    assert (error.reason, error.facts) == ("namespace_missing", {"resumable": False})
    assert "create_namespace" in error.msg
    made = plan(nowhere, create_namespace=True)
    assert made.steps[0] == Step(
        Kind.CREATE, "Namespace/db", title="it does not exist", operation=OperationName.CREATE, requested=True
    )
    assert made.changes["Namespace/db"] == (None, "created")


def test_plan_has_no_steps_if_only_the_template_of_an_older_collection_release_differs():
    """Only changed options count. Other differences from the template that it renders, such as another probe, do not."""
    changed = statefulset(spec())
    changed["spec"]["template"]["spec"]["containers"][0]["command"].append("--of-an-older-collection")
    changed["spec"]["template"]["spec"]["terminationGracePeriodSeconds"] = 1
    assert ids(plan(live(sts=changed), security="insecure", image=OLD)) == []


def test_deploy_refuses_smaller_volumes_and_more_replicas_of_a_single_node():
    shrunk = refusal(storage_size="5Gi")
    assert shrunk.facts["option"] == "storage_size" and "10Gi" in shrunk.msg
    assert refusal(live(1, options=spec(single_node=True)), replicas=3).facts["option"] == "replicas"


def test_plan_of_a_cluster_that_adds_pods_is_refused_if_too_few_kubernetes_nodes_can_be_used():
    error = refusal(observed(), [*WORKERS[:2], kube_node("w3", cordoned=True)])
    assert error.reason == "no_node" and "kw-2" in error.msg and "w3 is cordoned" in error.msg
    dynamic = live(options=spec(**DYNAMIC))
    says = refusal(dynamic, WORKERS[:3], replicas=4).why
    assert re.fullmatch(r"4 database nodes .* anti_affinity=required, .* 3 [\w ]+", says)
    one_cordoned = [*WORKERS[:3], kube_node("w4", cordoned=True)]
    assert refusal(dynamic, one_cordoned, replicas=4).why == f"{says} (w4 is cordoned)"
    assert ids(plan(dynamic, WORKERS[:2])) == [], "no pod is added"
    assert ids(plan(dynamic, None, replicas=4)) == ["scale_out/kw-3"], "nobody knows, so nobody refuses"
    together = live(options=spec(**DYNAMIC, anti_affinity="preferred"))
    assert ids(plan(together, WORKERS[:3], replicas=4)) == ["scale_out/kw-3"]


@pytest.mark.parametrize(
    "operation",
    [{}, {"step": ""}, {"step": "nonsense"}, {"step": "upgrade/kw-0", "image": NEW}, {"step": "scale_out/kw-7"}, {"step": "scale_in/kw-1"},
     {"step": "upgrade/kw-9", "image": OLD}, {"step": "reclaim/kw-7"}, {"step": "upgrade/kw-3", "image": OLD},
     {"step": "scale_out/kw-3"}, {"step": "reclaim/kw-3"}, {"step": "create/Service/kw"},
     {"step": "initialize/kw-0"}, {"step": "prepull"}, {"step": "preserve"}, {"step": "finalize"},
     {"step": "polish/kw-1"}],
)  # fmt: skip
def test_plan_has_only_the_step_close_if_an_interrupted_operation_has_nothing_left_to_do(operation):
    """Otherwise, the journal would keep its operation under way for ever. Another release may write unknown steps."""
    found = plan(live(journal=replace(JOURNAL, operation=Operation("x", **operation))))
    (step,) = found.steps
    assert step == Step(Kind.CLOSE, title=step.title) and step.title.startswith("x ") and found.changes == {}


def test_plan_of_a_run_that_may_not_upgrade_still_has_the_step_that_waits_for_a_pod_that_is_down():
    pods = [pod(0), pod(1, ready=False), pod(2, image=NEW, revision="r2")]
    found = plan(
        live(options=spec(image=NEW), sts=updated_statefulset(2, image=NEW), pods=pods), operations=["scale_out"]
    )
    assert ids(found) == ["settle"] and "upgrade/kw-1" in remaining_ids(found)
    assert ids(plan(UNINITIALIZED, operations=["create"])) == [], "no pod serves before init"


def test_plan_initializes_before_a_scale_out_and_is_refused_if_the_run_may_only_scale_out():
    begun = live(journal=Journal(operation=Operation("initialize", step="initialize")))
    assert ids(plan(begun, replicas=4)) == ["volume/kw-3", "initialize", "scale_out/kw-3"]
    error = refusal(begun, replicas=4, operations=["scale_out"])
    assert error.reason == "operation_not_allowed" and "initialised" in error.msg
    assert remaining_ids(plan(begun, operations=["scale_out"])) == ["initialize"], "nothing was asked for"


def cluster_without_statefulset(**options):
    made = spec(replicas=4, **options)
    return live(4, options=made, without=["StatefulSet/kw"], journal=replace(JOURNAL, options=made.options_to_record()))


def test_plan_for_running_pods_without_a_statefulset_creates_one_with_their_options():
    state = cluster_without_statefulset(cache="1GiB")
    found = plan(state)
    assert ids(found) == [SET, "settle"]
    assert re.fullmatch(f"4 pods of {OLD}, .* already", found.steps[0].title)
    assert found.changes == {"StatefulSet/kw spec.replicas": (None, 4), "StatefulSet/kw image": (None, OLD)}
    assert spec_for(state).cache == "1GiB", "with the options that the journal kept"


@pytest.mark.parametrize(
    ("make", "storage"),
    [(lambda number, **notes: volume(number, uid=f"c{number}", **notes), "local"), (claim, "dynamic")],
)
def test_new_statefulset_with_fewer_replicas_than_kept_volumes_is_refused(make, storage):
    kept = [make(number, **STAMP) for number in range(5)]
    error = refusal(observed(*kept), storage=storage, replicas=4)
    assert "-4 " in error.msg and "replicas to 5" in error.msg
    assert (error.reason, error.facts["resumable"]) == ("orphaned_volumes", False)
    assert SET in ids(plan(observed(*kept), storage=storage, replicas=5))
    others = [make(3, **STAMP, **RETIRED), make(4)]  # the node of one left the cluster, the other one never had a node
    assert SET in ids(plan(observed(*kept[:3], *others), storage=storage))


def test_plan_for_pods_without_a_statefulset_is_refused_if_it_would_leave_orphaned_pods():
    error = refusal(cluster_without_statefulset(), replicas=3)
    assert (error.reason, error.facts) == ("orphaned_pods", {"resumable": False})
    assert "kw-3" in error.msg and "replicas to 4" in error.msg
    assert ids(plan(cluster_without_statefulset(), replicas=5))[-2:] == [SET, "settle"], "a bigger one ends nobody"
    gap = cluster_without_statefulset()
    del gap.objects["Pod"]["kw-1"]
    assert refusal(gap, replicas=3).reason == "orphaned_pods"


SINCE = "2026-11-24T09:00:00Z by ann"
UPGRADE = ["prepull", "upgrade/kw-2", "upgrade/kw-1", "upgrade/kw-0"]


def paused_cluster(note=SINCE, **more):
    marked = statefulset(spec())
    marked["metadata"]["annotations"]["kaiwudb.kubernetes/paused"] = note
    return live(sts=marked, **more)


@pytest.mark.parametrize(
    ("state", "given", "steps", "rest"),
    [
        (live(), {"paused": True}, ["pause"], []),
        (live(), {"paused": True, "image": NEW}, ["pause"], UPGRADE),
        (live(), {"paused": True, "image": NEW, "pause_after": 1}, ["pause"], UPGRADE),
        (live(), {"paused": True, "operations": ["scale_out"]}, ["pause"], []),  # a pause needs no permission
        (paused_cluster(), {"paused": True, "image": NEW}, [], UPGRADE),
        (paused_cluster(without=["Service/kw"]), {}, [], ["create/Service/kw"]),
        (paused_cluster(without=["Service/kw", "Pod/kw-2"]), {}, [], ["create/Service/kw", "settle"]),
        (live(without=["Pod/kw-2"]), {"paused": True}, ["pause"], ["settle"]),
        (paused_cluster(), {}, [], []),
        (paused_cluster(pods=[pod(0), pod(1)]), {}, ["settle"], []),  # waiting writes nothing
        (paused_cluster(), {"paused": False, "image": NEW}, ["resume", *UPGRADE], []),
        (paused_cluster(), {"paused": False, "operations": ["scale_out"]}, ["resume"], []),
        (live(), {"paused": False}, [], []),
    ],
)
def test_plan_of_a_paused_cluster_leaves_all_other_steps_for_later(state, given, steps, rest):
    found = plan(state, **given)
    assert (ids(found), remaining_ids(found), found.held) == (steps, rest, False)


def test_plan_for_a_paused_cluster_lists_only_the_changes_of_this_run():
    assert plan(paused=True, image=NEW).changes == {"StatefulSet/kw paused": (None, "paused")}
    assert plan(paused_cluster(without=["Service/kw"])).changes == {}
    going_on = {"StatefulSet/kw paused": ("paused", None), "StatefulSet/kw image": (OLD, NEW)}
    assert plan(paused_cluster(), paused=False, image=NEW).changes == going_on


def test_deploy_plan_for_a_paused_cluster_is_refused_with_its_first_pending_step():
    error = refusal(paused_cluster(), image=NEW)
    assert all(part in error.msg for part in (SINCE, "prepull and 3 more", "kaiwudb_pause=false"))
    assert (error.reason, error.facts) == ("paused", {"step": "prepull", "resumable": False})
    assert re.search("somebody.* volume/kw-3 and 1 more", refusal(paused_cluster(""), replicas=4).msg)


def test_plan_for_a_missing_cluster_refuses_option_paused():
    assert refusal(observed(), paused=True).facts["option"] == "paused"
    assert ids(plan(observed(), paused=False))[-1] == "initialize"


@pytest.mark.parametrize(("state", "operation"), [(live(), "reconfigure"), (UNINITIALIZED, "initialize")])
def test_cluster_plan_ends_with_the_sql_steps_and_needs_a_confirmation_if_they_delete_data(state, operation):
    change = Change("database/plant", "shorter retention", "ALTER …", deletes_in="plant")
    how = {"kube_nodes": WORKERS, "sql_changes": [change]}
    found = plan_cluster(spec_for(state, confirm="plant"), state, PROFILES["kwdb"], **how)
    assert found.steps[-1] == Step(Kind.SQL, "database/plant", title="shorter retention", operation=operation)
    with refused("invalid_option", option="confirm"):
        plan_cluster(spec_for(state), state, PROFILES["kwdb"], **how)


def test_plan_for_volumes_only_neither_waits_for_pods_nor_warns():
    state = live(options=spec(single_replica=True), without=["Pod/kw-2"])
    found = plan_cluster(spec_for(state), state, PROFILES["kwdb"], kube_nodes=WORKERS, volumes_only=True)
    assert (found.steps, found.warnings) == ((), ())


@pytest.mark.parametrize(
    ("journal", "reason"),
    [({"replacing": {"kw-2": {"who": "ann"}}}, "replace_interrupted"), ({"window": {"node": "w3"}}, "maintenance")],
)
def test_deploy_and_scale_out_are_refused_while_a_pod_is_down_for_a_replacement_or_maintenance(journal, reason):
    state = live(without=["Pod/kw-2"], journal=replace(JOURNAL, **journal))
    assert refusal(state).reason == refusal(state, replicas=4).reason == reason
    assert "upgrade/kw-2" in ids(plan(state, image=NEW)), "its gates decide"
