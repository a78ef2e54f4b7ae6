# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""The plan for replacing a lost node: diagnosis of the loss, steps, gates such as node_dead, and deploy meanwhile."""

from contextlib import nullcontext
from dataclasses import replace
from types import SimpleNamespace

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.gates.replace import check_before_replacement
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan import replace as plan_replace
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan.cluster import plan_cluster
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan.step_kinds import Trait
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.run import missing_rights
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec import gate_catalog, manifests
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.names import CLUSTER_ID, STORE_IDENTITY
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state import lost_node
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.journal import Journal
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.store_identity import StoreIdentity
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.steps.replace import delete_lost_volume
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.call import Handover
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.errors import InputError
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._engine.profiles import PROFILES
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._modules.kaiwudb_node_replace import (
    ReplaceTask,
    parse_pod_name,
)

from tests.support.cluster.factories import (
    ID,
    JOURNAL,
    NEW,
    RETIRED,
    WORKERS,
    claim,
    engine_health,
    gate,
    ids,
    journal_during,
    kube_node,
    live,
    observed,
    plan,
    pod,
    ranges,
    removed_row,
    row,
    spec,
    spec_for,
    statefulset,
    step_of,
    volume,
    without_engine,
)
from tests.support.cluster.fakes import Client, Clock
from tests.support.cluster.runs import KW, context, refused
from tests.support.cluster.single_steps import context_and_server
from tests.support.cluster.volume_factories import DYNAMIC, PV, being_deleted, unscheduled_pod, with_metadata

ALL_STEPS = ["decommission_lost/kw-2", "release_volume/kw-2", "volume/kw-2", "join/kw-2", "drained/kw-2"]
DEAD = {"is_live": False, "is_available": False}
OTHER_NODES, OTHER_PODS = [row(1, 0), row(2, 1)], [pod(0), pod(1)]
UNREADY, PENDING = pod(2, ready=False), unscheduled_pod(2, "0/4 nodes are available")
WAITING, SERVING = [*OTHER_PODS, PENDING], [*OTHER_PODS, pod(2)]
LOST = lost_node.Replacement("kw-2", (3,), (3,), "c1", "v1", ("w3",))
OLD_CLAIM, OLD_VOLUME = with_metadata(claim(2), uid="c1"), with_metadata(volume(2, uid="c1"), uid="v1")
NO_CLAIM, NO_VOLUME = ["PersistentVolumeClaim/datadir-kw-2"], ["PersistentVolume/db.kw-2"]


def workers_without(*names):
    return [node for node in WORKERS if node["metadata"]["name"] not in names]


WITHOUT_W3 = workers_without("w3")


def state_with_dead_node(*, rows=(), pods=None, extra=(), **more):
    """Return a cluster of three nodes. By default the third is dead, and has the old claim and volume."""
    nodes = [*OTHER_NODES, *(rows or [row(3, 2, **DEAD)])]
    return live(nodes=nodes, pods=pods or [*OTHER_PODS, UNREADY], extra=[OLD_CLAIM, OLD_VOLUME, *extra], **more)


def plan_for(state, nodes=WITHOUT_W3, known=None, *, is_confirmed_lost=False, target="", **requested):
    loss = replace(lost_node.diagnose_pod(state, 2, nodes), is_confirmed_lost=is_confirmed_lost)
    options, health = spec_for(state, **requested), known or engine_health()
    return plan_replace.plan_replacement(options, state, health, 2, nodes, loss=loss, target_kube_node=target)


def journal_of_replacement(**lost):
    kept = {**LOST.to_dict(), **lost}
    begun = journal_during("replace_node", f"release_volume/{kept['pod']}", pod=kept["pod"])
    return begun.begin_pod_replacement(kept, "ann", "2026-11-23T10:00:00Z")


def workers_with_w3(**how):
    return [*WITHOUT_W3, kube_node("w3", **how)]


def waiting_pod(reason, message, **more):
    return pod(2, ready=False, waiting=(reason, message), **more)


OUT = [{"key": "node.kubernetes.io/out-of-service", "effect": "NoExecute"}]


@pytest.mark.parametrize(
    ("kind", "nodes", "third", "ended", "force"),
    [
        ("node_gone", WITHOUT_W3, pod(2), True, True),
        ("node_gone", WITHOUT_W3, PENDING, True, True),
        ("out_of_service", workers_with_w3(ready=False, taints=OUT), UNREADY, True, True),
        ("node_silent", workers_with_w3(ready=False), UNREADY, False, False),
        ("unknown", None, UNREADY, False, False),
        ("cordoned", workers_with_w3(cordoned=True), PENDING, False, False),
        ("unschedulable", WORKERS, PENDING, True, False),
        ("kept_off", workers_with_w3(taints=[{"key": "gpu", "effect": "NoExecute"}]), PENDING, False, False),
        ("unstarted", WORKERS, waiting_pod("ImagePullBackOff", "no such image"), False, False),
        ("unstarted", WORKERS, waiting_pod("CreateContainerConfigError", "no secret"), False, False),
        ("unstarted", WORKERS, waiting_pod("CrashLoopBackOff", "back-off", image=NEW), False, False),
        ("store", WORKERS, waiting_pod("CrashLoopBackOff", "back-off"), True, False),
        ("store", WORKERS, UNREADY, True, False),
        ("store", WORKERS, pod(2), True, False),
    ],
)
def test_loss_is_diagnosed_from_the_kubernetes_node_and_the_pod(kind, nodes, third, ended, force):
    found = lost_node.diagnose_pod(state_with_dead_node(pods=[*OTHER_PODS, third]), 2, nodes)
    assert (found.kind, found.kube_node) == (kind, "w3")
    assert (found.is_old_process_ended, found.needs_forced_deletion) == (ended, force)
    said = replace(found, is_confirmed_lost=True)
    unreachable = kind in ("node_gone", "out_of_service", "node_silent", "unknown")
    assert said.is_old_process_ended and said.needs_forced_deletion == unreachable


@pytest.mark.parametrize(
    ("rows", "kind", "text"),
    [
        ([row(3, 2)], "none", "node 3 "),
        ([row(3, 2, is_decommissioning=True)], "left", "node 3 "),
        ([row(3, 2, **DEAD), row(4, 2)], "emptied", "node 4, but was node 3"),
        ([removed_row(3, 2), row(4, 2)], "none", "node 4 "),  # node 3 was decommissioned
    ],
)
def test_pod_that_serves_is_not_diagnosed_as_lost(rows, kind, text):
    found = lost_node.diagnose_pod(live(nodes=[*OTHER_NODES, *rows]), 2, WORKERS)
    assert found.kind == kind and text in found.explanation


def test_diagnosis_of_a_lost_node_quotes_the_scheduler_if_its_pod_is_unschedulable():
    assert "0/4 nodes" in lost_node.diagnose_pod(state_with_dead_node(pods=WAITING), 2, WORKERS).explanation


def test_replacement_is_planned_for_a_node_without_persistent_volume_if_its_disk_is_confirmed_as_lost():
    state = state_with_dead_node(extra=[{**OLD_CLAIM, "status": {"phase": "Lost"}}], without=NO_VOLUME)
    assert ids(plan_for(state, is_confirmed_lost=True)) == ALL_STEPS


def test_replacement_of_the_first_pod_does_not_count_its_storage_as_deleted_while_its_claim_exists():
    lost, journal = replace(LOST, pod="kw-0"), journal_of_replacement(pod="kw-0", detaching=True)
    state = live(extra=[with_metadata(claim(0), uid="c1")], journal=journal)
    assert not lost_node.is_old_storage_deleted(state, lost) and not lost_node.has_begun_storage_deletion(state, lost)


def test_lost_kubernetes_node_is_taken_from_the_claim_if_pod_and_volume_are_gone():
    nothing = {"pods": OTHER_PODS, "without": NO_VOLUME}
    assert lost_node.diagnose_pod(state_with_dead_node(**nothing), 2, WORKERS).kind == "unplaced"
    chosen = with_metadata(OLD_CLAIM, annotations={"volume.kubernetes.io/selected-node": "w3"})
    dynamic = state_with_dead_node(**nothing, extra=[chosen])
    assert lost_node.diagnose_pod(dynamic, 2, WITHOUT_W3).kind == "node_gone"


def test_lost_kubernetes_node_needs_all_steps_of_a_replacement():
    found = plan_for(state_with_dead_node())
    why = found.lost_node.why
    assert ids(found) == ALL_STEPS and found.headline == f"kw: replace kw-2: {why}" and "node w3 " in why
    leave, release, placed = found.steps[:3]
    assert (
        leave.ids == (3,)
        and leave.has(Trait.DISRUPTIVE)
        and release.has(Trait.DISRUPTIVE)
        and not placed.has(Trait.DISRUPTIVE)
    )
    assert release.lost_node == found.lost_node == replace(LOST, kind="node_gone", why=why, on="w3")
    assert (placed.node, placed.ordinal, placed.local) == ("w4", 2, True)
    assert "kw-2 by force" in release.title and "node 3 " in found.steps[-1].title
    moved = {"PersistentVolume/db.kw-2": ("on w3", "10Gi on w4")}
    assert found.changes == {**moved, "node/3": ("kw-2", "decommissioned")}
    assert {step.operation for step in found.steps} == {"replace_node"}


LEAVING = [row(3, 2, **DEAD, is_decommissioning=True)]
CLAIM, VOLUME = with_metadata(claim(2), uid="c2"), with_metadata(volume(2, "w4"), uid="v2")
NOTED = with_metadata(VOLUME, annotations={STORE_IDENTITY: StoreIdentity(ID, 4).to_json()})
BACK = {"rows": [*LEAVING, row(4, 2)], "pods": SERVING}
MOVED = engine_health(ranges((1, 2, 4)))


@pytest.mark.parametrize(
    ("how", "known", "steps"),
    [
        ({}, None, ALL_STEPS[1:]),
        ({"without": NO_CLAIM}, None, ALL_STEPS[1:]),  # the old volume is still there
        ({"extra": [CLAIM], "pods": WAITING, "without": NO_VOLUME}, None, ALL_STEPS[2:]),
        ({"extra": [CLAIM, VOLUME], "pods": WAITING}, None, ALL_STEPS[3:]),
        ({**BACK, "extra": [CLAIM, VOLUME]}, None, ALL_STEPS[4:]),
        ({**BACK, "extra": [CLAIM, VOLUME]}, MOVED, ALL_STEPS[4:]),  # the store identity is not written yet
        ({**BACK, "extra": [CLAIM, NOTED]}, MOVED, ["drained/kw-2"]),
        ({**BACK, "extra": [CLAIM, NOTED], "journal": JOURNAL}, MOVED, []),
        ({"rows": [row(3, 2)], "pods": SERVING}, None, ALL_STEPS),  # the old node has returned with its store
    ],
)
def test_replacement_plans_only_missing_steps(how, known, steps):
    state = state_with_dead_node(**{"rows": LEAVING, "journal": journal_of_replacement(), **how})
    assert ids(plan_for(state, WORKERS if how.get("pods") is SERVING else WITHOUT_W3, known)) == steps


def test_pod_that_rejoined_with_an_empty_store_only_needs_its_old_node_decommissioned():
    two = live(nodes=[*OTHER_NODES, row(3, 2, **DEAD), row(4, 2)])
    found = plan_for(two, WORKERS)
    assert ids(found) == ["decommission_lost/kw-2", "drained/kw-2"]
    stays = lost_node.Replacement("kw-2", (3,), (3,), "", "", kind="emptied", on="w3")
    assert replace(found.steps[0].lost_node, why="") == stays, "claim and volume belong to the node that serves"
    marked = replace(two, nodes=(*OTHER_NODES, *LEAVING, row(4, 2)))
    assert ids(plan_for(marked, WORKERS)) == ["drained/kw-2"], "it still holds something"
    assert ids(plan_for(marked, WORKERS, MOVED)) == []


def test_plan_of_a_replacement_omits_a_node_that_was_decommissioned_before():
    state = state_with_dead_node(rows=[removed_row(3, 2), row(5, 2, **DEAD)])
    leave = plan_for(state, known=engine_health(ranges((1, 2, 5)))).steps[0]
    assert (leave.ids, leave.lost_node.before) == ((5,), (3, 5))


def test_lost_node_is_found_by_its_id_on_the_volume_after_a_full_restart():
    def plan_with(annotations):
        noted = with_metadata(OLD_VOLUME, annotations=annotations)
        return plan_for(state_with_dead_node(rows=[row(3, None, **DEAD)], extra=[noted]))

    assert plan_with({STORE_IDENTITY: StoreIdentity(ID, 3).to_json()}).steps[0].ids == (3,)
    assert plan_with({CLUSTER_ID: ID, "kaiwudb.kubernetes/store": "node 3"}).steps[0].ids == (3,), "an earlier format"
    assert ids(plan_with({STORE_IDENTITY: StoreIdentity("another", 3).to_json()})) == ALL_STEPS[1:]
    nobody = plan_for(state_with_dead_node(rows=[row(9, None, **DEAD)]))
    assert ids(nobody) == ALL_STEPS[1:], "an id that nothing ties to it is left alone"
    assert list(nobody.changes) == ["PersistentVolume/db.kw-2"]


def test_new_volume_avoids_the_lost_kubernetes_node_unless_the_user_chooses_it():
    state = state_with_dead_node()
    assert plan_for(state, workers_with_w3()).steps[2].node == "w4", "never where it was by itself"
    assert plan_for(state, workers_with_w3(), target="w3").steps[2].node == "w3"
    with refused("no_node", "w2 already has (?!.*another disk)"):
        plan_for(state, workers_with_w3(), target="w2")
    with refused("no_node", "w3 .*kubernetes_node.*another disk"):
        plan_for(state, WORKERS[:3])
    with refused("no_node"):
        plan_for(state, workers_with_w3(), local_nodes=["w3"])
    assert plan_for(state, None, is_confirmed_lost=True, local_nodes=["w3", "w5"]).steps[2].node == "w5"
    for named in ([], ["w3"]):
        with refused("no_node", "kubernetes_node"):
            plan_for(state, None, is_confirmed_lost=True, local_nodes=named)
    assert plan_for(state, None, is_confirmed_lost=True, target="w5").steps[2].node == "w5"


def state_with_zones(*, of="zone", told="zone=c"):
    """Return a cluster with each of its three nodes in a separate zone, which the engine knows."""
    where = spec(locality=of)
    topology = manifests.build_topology_configmap(where, {"kw-0": "zone=a", "kw-1": "zone=b", "kw-2": told})
    return state_with_dead_node(options=where, extra=[topology])


def test_replacement_plan_for_another_zone_updates_the_topology_config_map_before_the_pod_starts():
    zones = [kube_node(name, zone=zone) for name, zone in (("w1", "a"), ("w2", "b"), ("w4", "d"))]
    found = plan_for(state_with_zones(), zones)
    assert ids(found) == [*ALL_STEPS[:2], "repair/ConfigMap/kw-topology", *ALL_STEPS[2:]]
    told = found.steps[2]
    assert told.patch == {"data": {"kw-2": "zone=d\n"}} and told.title == "kw-2 zone=d"
    assert {step.operation for step in found.steps} == {"replace_node"}, "the journal stays with the replacement"
    assert found.changes["ConfigMap/kw-topology kw-2"] == ("zone=c", "zone=d")
    unknown = plan_for(state_with_zones(), [*zones[:2], kube_node("w4")])
    assert unknown.steps[2].patch == {"data": {"kw-2": None}}, "a node without a zone is not in the old one"
    assert ids(plan_for(state_with_zones(told="zone=d"), zones)) == ALL_STEPS
    assert ids(plan_for(state_with_zones(of=""), zones)) == ALL_STEPS


def test_replacement_plan_shows_the_new_kubernetes_node_and_directory():
    found = plan_for(state_with_dead_node()).to_module_result()
    *kept, new = found["placement"]
    assert (new["ordinal"], new["kubernetes_node"]) == (2, "w4") and new["why"].endswith(": 0 on w4")
    assert [item["why"] for item in kept] == ["kept", "kept"]
    assert found["new_volumes"] == [{"node": "w4", "directory": "/var/lib/kaiwudb/db.kw-2"}]
    for policy, expected in (("wipe", []), ("retain", [{"node": "w3", "directory": "/var/lib/kaiwudb/db.kw-2"}])):
        same = plan_for(state_with_dead_node(), WORKERS, target="w3", local_pv_prepare="ssh", volumes=policy)
        assert same.directories_of_new_volumes() == expected, "a wiped directory stays"


@pytest.mark.parametrize(
    ("policy", "fate", "cleans"),
    [("archive", "(archive ", True), ("wipe", "(wipe ", True), ("retain", "left", False), ("delete", "left", False)],
)
def test_option_volumes_decides_about_the_old_directory_and_whether_the_new_one_is_cleaned(policy, fate, cleans):
    found = plan_for(state_with_dead_node(), volumes=policy)
    assert ids(found) == [*ALL_STEPS[:2], *["clean_directory/kw-2"] * cleans, *ALL_STEPS[2:]]
    assert fate in found.steps[1].title and "volume on w3 " in found.steps[1].title


def test_replacement_with_a_storage_class_has_no_step_that_creates_a_volume():
    found = plan_for(state_with_dead_node(options=spec(**DYNAMIC), without=NO_VOLUME))
    assert ids(found) == [step for step in ALL_STEPS if not step.startswith("volume/")]
    assert found.steps[1].local is False


def test_plan_of_a_replacement_starts_again_if_the_new_kubernetes_node_is_lost():
    extra = [CLAIM, with_metadata(volume(2, "w4", uid="c2"), uid="v2")]
    state = state_with_dead_node(rows=LEAVING, journal=journal_of_replacement(), extra=extra, pods=WAITING)
    found = plan_for(state, workers_without("w3", "w4"))
    lost = lost_node.Replacement("kw-2", (3,), (3,), "c2", "v2", ("w3", "w4"), "node_gone", on="w4")
    assert ids(found) == ALL_STEPS[1:] and replace(found.steps[0].lost_node, why="") == lost
    assert "node w4 " in found.steps[0].lost_node.why
    assert found.steps[1].node == "w5"
    assert ids(plan_for(state)) == ALL_STEPS[3:], "where the new place is there, it is waited for"
    assert ids(plan_for(state, target="w5")) == ALL_STEPS[1:], "unless another one is named"


@pytest.mark.parametrize(
    ("state", "notes", "target", "counts"),
    [
        ("at first", {}, "", True), ("at first", {"lost_on": "w3"}, "", True),
        ("moved", {"lost_on": "w3"}, "", False),  # this run has moved it there
        ("moved", {}, "", False),  # an earlier run has moved it, and its job template repeats lost=true
        ("moved", {}, "w5", True),  # unless another place is named
    ],
)  # fmt: skip
def test_option_lost_does_not_apply_to_the_kubernetes_node_that_the_pod_moved_to(state, notes, target, counts):
    """The kubelet of that node may only be unavailable for a minute, and the node has the new store."""
    silent_one = [kube_node(node["metadata"]["name"], ready=False) for node in WORKERS]
    found = state_with_lost_new_node() if state == "moved" else state_with_dead_node()
    loss = lost_node.diagnose_pod(found, 2, silent_one)
    assert loss.kind == "node_silent"
    task = ReplaceTask(KW, node="2", lost=True, kubernetes_node=target)
    ctx = SimpleNamespace(observed=found, handover=Handover(notes=dict(notes)))
    assert task._is_confirmed_lost(ctx, loss) is counts
    task.lost = False
    assert task._is_confirmed_lost(ctx, loss) is False


def state_with_lost_new_node(*, is_live=False, uid="c2"):
    """Return a cluster in which the lost node had joined as node 4 on w4, before its replacement was complete."""
    rows = [*LEAVING, row(4, 2, is_live=is_live, is_available=is_live)]
    there = {**UNREADY, "spec": {**UNREADY["spec"], "nodeName": "w4"}}
    extra = [with_metadata(claim(2), uid=uid), with_metadata(volume(2, "w4", uid=uid), uid="v2")]
    return state_with_dead_node(rows=rows, journal=journal_of_replacement(), extra=extra, pods=[*OTHER_PODS, there])


def test_replacement_is_planned_from_the_start_if_the_new_disk_fails_before_it_is_complete():
    """Its Kubernetes node is ready, so a database node that has joined and is dead there is lost."""
    state = state_with_lost_new_node()
    found = plan_for(state, WORKERS)
    assert ids(found) == ALL_STEPS
    lost = found.steps[0].lost_node
    assert (lost.ids, lost.before, lost.claim, lost.volume) == ((3, 4), (3, 4), "c2", "v2")
    assert found.steps[0].ids == (4,) and found.steps[2].node not in ("w3", "w4")
    same = plan_for(state, WORKERS, target="w4")
    assert ids(same) == ALL_STEPS and same.steps[2].node == "w4", "the disk was exchanged"
    silent_one = [*workers_without("w4"), kube_node("w4", ready=False)]
    assert ids(plan_for(state, silent_one)) == ALL_STEPS[3:], "that one may come back"
    assert ids(plan_for(state, silent_one, target="w5")) == ALL_STEPS, "which the gate judges"
    assert ids(plan_for(state_with_lost_new_node(is_live=True), WORKERS)) == ALL_STEPS[3:], "it still counts as live"
    rejoined = replace(state, nodes=(*state.nodes, row(5, 2)))
    assert ids(plan_for(rejoined, WORKERS)) == ALL_STEPS[3:], "a third node is live there"
    assert ids(plan_for(state_with_lost_new_node(uid="c1"), WORKERS)) == ALL_STEPS[1:], "the old claim still exists"


def test_replacement_is_refused_while_another_one_is_incomplete():
    down = state_with_dead_node(pods=[pod(0), pod(1, ready=False), UNREADY], journal=journal_of_replacement(pod="kw-1"))
    with refused("replace_interrupted", "kw-1"):
        plan_for(down)
    back = plan_for(state_with_dead_node(journal=journal_of_replacement(pod="kw-1", ids=[2], before=[2])))
    assert ids(back) == ALL_STEPS, "it came back with its old store, and was put back"
    serves = plan_for(state_with_dead_node(journal=journal_of_replacement(pod="kw-1", ids=[9], before=[9])))
    assert ids(serves) == ALL_STEPS and serves.steps[0].lost_node.ids == (3,), "the other one's ids are not this one's"


def test_replacement_is_planned_anew_if_its_stored_record_is_invalid():
    complete = replace(LOST, kind="store", why="it crashes", on="w3")
    assert lost_node.Replacement.from_dict(complete.to_dict()) == complete
    for lost in ({"pod": "kw-2"}, {"pod": "kw-2", "ids": ["x"], "before": [], "claim": "", "volume": ""}):
        assert ids(plan_for(state_with_dead_node(journal=replace(JOURNAL, replacing={"kw-2": lost})))) == ALL_STEPS
    for nonsense in ('{"replacing": 7}', '{"replacing": {"kw-2": 7}}'):
        assert Journal.from_configmap({"data": {"journal": nonsense}}).replacing == {}


def test_storage_deletion_counts_as_begun_only_if_it_is_in_the_journal_and_the_claim_is_deleted():
    """Anybody can delete a claim, and a node whose volume was only marked may have returned."""
    going, marked = being_deleted(OLD_CLAIM), with_metadata(OLD_VOLUME, annotations=RETIRED)
    for extra in ([], [going], [marked], [going, marked]):
        unrecorded = state_with_dead_node(extra=extra, journal=journal_of_replacement())
        assert not lost_node.has_begun_storage_deletion(unrecorded, LOST)
    noted = journal_of_replacement(detaching=True)
    for extra, begun in (([going], True), ([CLAIM], True), ([marked], False)):
        assert lost_node.has_begun_storage_deletion(state_with_dead_node(extra=extra, journal=noted), LOST) is begun
    unclaimed = state_with_dead_node(without=NO_CLAIM, journal=noted)
    assert lost_node.has_begun_storage_deletion(unclaimed, LOST)
    assert not lost_node.has_begun_storage_deletion(unclaimed, replace(LOST, claim="c9"))


def gates_for(state, known=None, *, kind="node_gone", is_confirmed_lost=False):
    loss = lost_node.PodDiagnosis(kind, "Kubernetes node w3 does not answer", "w3", is_confirmed_lost)
    gates = check_before_replacement(state, known or engine_health(kept_for=15.0, apart=15.0), LOST, loss)
    return {gate.name: gate for gate in gates}


def test_dead_node_passes_all_gates_of_a_replacement():
    found = gates_for(state_with_dead_node())
    names = "engine_answers ranges_unavailable node_dead process_ended ranges_can_move majority_steady"
    assert list(found) == names.split() and all(gate.holds for gate in found.values())


LIVES, LEAVES = state_with_dead_node(rows=[row(3, 2)]), state_with_dead_node(rows=[row(3, 2, is_decommissioning=True)])
TWO_DEAD = live(5, nodes=[*OTHER_NODES, row(3, 2, **DEAD), row(4, 3), row(5, 4, **DEAD)])
SHORT = engine_health((*ranges(), *ranges((2, 3, 9), 1, name="bank.log")), apart=15.0)
EMPTY = engine_health(ranges((1, 2, 4)), kept_for=15.0, apart=15.0)


@pytest.mark.parametrize(
    ("state", "known", "kind", "failed", "words", "waits"),
    [
        (state_with_dead_node(), SHORT, "node_gone", "ranges_unavailable", "1 (bank.log)", False),
        (state_with_dead_node(), engine_health(kept_for=3.0, apart=15.0), "node_gone", "majority_steady", "", True),
        (TWO_DEAD, None, "node_gone", "", "", False),  # every range keeps its majority
        (TWO_DEAD, engine_health(ranges((1, 3, 5)), apart=15.0), "node_gone", "ranges_unavailable", "is ready", True),
        (LIVES, None, "none", "node_dead", "(playbook decommission)", False),
        (LIVES, None, "store", "node_dead", "", True),  # the engine notices some seconds later
        (LEAVES, None, "left", "node_dead", "kaiwudb_node=id=3, kaiwudb_node_state=active", False),
        (LEAVES, engine_health((*ranges((1, 2, 4)), *ranges(count=1))), "left", "node_dead", "", False),
        (LEAVES, EMPTY, "left", "", "", False),
        (state_with_dead_node(), None, "node_silent", "process_ended", "w3 does not answer.", False),
        (state_with_dead_node(), None, "unknown", "process_ended", "w3 does not answer.", False),
        (state_with_dead_node(), None, "cordoned", "process_ended", "w3 does not answer.", False),
    ],
)
def test_replacement_needs_a_node_that_stays_dead_and_available_ranges(state, known, kind, failed, words, waits):
    gate = next((gate for gate in gates_for(state, known, kind=kind).values() if not gate.holds), None)
    assert (gate.name if gate else "") == failed
    assert gate is None or (words in gate.sentence and gate.makes_run_wait is waits)


def test_node_that_may_return_must_be_confirmed_as_lost():
    assert gates_for(state_with_dead_node(), kind="unknown", is_confirmed_lost=True)["process_ended"].holds
    assert not {"process_ended", "node_dead"} & set(gate_catalog.WAIVABLE)


def test_replacement_is_refused_while_the_engine_does_not_answer():
    (only,) = gates_for(without_engine(state_with_dead_node())).values()
    assert (only.name, only.holds) == ("engine_answers", False)


def test_plan_of_an_interrupted_replacement_still_names_the_directory_of_its_new_volume():
    """The volume exists, so no step names its directory any more."""
    half = state_with_dead_node(rows=LEAVING, journal=journal_of_replacement(), extra=[volume(2, "w4", uid="claim-2")])
    wanted, options = ({"node": "w4", "directory": "/var/lib/kaiwudb/db.kw-2"},), spec_for(half, local_pv_prepare="ssh")
    found = plan_cluster(options, half, PROFILES["kwdb"], kube_nodes=None, volumes_only=True)
    assert found.waiting == wanted and found.directories_of_new_volumes() == []
    assert plan_for(half).waiting == wanted
    assert plan_for(state_with_dead_node()).waiting == (), "what it is about to give up held a store"


GIVEN_UP = {"extra": [with_metadata(OLD_VOLUME, annotations=RETIRED)], "without": NO_CLAIM}
WAITS = {"extra": [{**CLAIM, "status": {"phase": "Pending"}}], "pods": WAITING, "without": NO_VOLUME}


@pytest.mark.parametrize(
    ("more", "requested"),
    [
        ({}, {}),
        (GIVEN_UP, {}),  # it is not reclaimed
        (WAITS, {}),  # its pending pod gets no volume
        ({"without": ["Service/kw-public"]}, {}),  # other repairs wait, too
        ({}, {"replicas": 4}),
    ],
)
def test_deploy_refuses_while_a_replacement_is_incomplete(more, requested):
    with refused("replace_interrupted", "ann .*kw-2.*Nothing was changed"):
        plan(state_with_dead_node(journal=journal_of_replacement(), **more), **requested)


def test_deploy_works_during_a_replacement_if_the_pod_serves():
    assert ids(plan(live(journal=journal_of_replacement()))) == [], "it serves: the rest is that module's"
    assert ids(plan(live(journal=journal_of_replacement()), replicas=4)) == ["volume/kw-3", "scale_out/kw-3"]
    assert "volume/kw-2" in ids(plan(state_with_dead_node(**WAITS))), "where nobody replaces it"


def test_node_to_replace_is_given_as_an_ordinal_or_a_pod_name():
    assert parse_pod_name("kw", "2") == parse_pod_name("kw", "kw-2") == "kw-2"
    assert parse_pod_name("kw", "0") == "kw-0"
    for wrong in ("-1", "kw-9-3", "id=3", "", "kx-2"):
        with pytest.raises(InputError, match=f"^node: {wrong!r}"):
            parse_pod_name("kw", wrong)


PROVISIONED_CLAIM = {**OLD_CLAIM, "spec": {"volumeName": "pvc-2"}}


@pytest.mark.parametrize(("policy", "is_kept"), [("archive", True), ("retain", True), ("delete", False)])
def test_replacement_keeps_a_provisioned_volume_before_its_claim_is_deleted(policy, is_kept):
    """Otherwise, the provisioner would delete the volume together with its claim."""
    state = state_with_dead_node(pods=OTHER_PODS, without=NO_VOLUME, options=spec(**DYNAMIC))
    found = plan_for(state, volumes=policy)
    client = Client(Clock(), PROVISIONED_CLAIM, {"kind": PV, "metadata": {"name": "pvc-2"}})
    ctx = context(client, state, spec_for(state, volumes=policy))
    delete_lost_volume(ctx, step_of(found, "release_volume/kw-2"))
    kept = ["patch PersistentVolume/pvc-2"] if is_kept else []
    assert client.writes[1:] == [*kept, "delete PersistentVolumeClaim/datadir-kw-2"]
    assert ("volume pvc-2 " in str(ctx.handover.lines)) is (policy == "retain")
    needed = missing_rights.list_rights_for_plan(found)
    assert (("patch", "persistentvolumes", "", False) in needed) is (policy == "archive")


def plan_by_module(clock, state, *objects, is_first=True, denied="", **requested):
    """Return the plan of the module for kw-2, whose Kubernetes node is gone. `denied` is a resource without rights."""
    ctx, client = context_and_server(state, clock, *WITHOUT_W3, *objects, **requested)
    ctx.fixed_health = engine_health(kept_for=15.0, apart=15.0)
    client.allowed = lambda _verb, resource, *_where: resource != denied
    draft = ReplaceTask(KW, node="2").plan(ctx)
    return draft.run_preflight(ctx) if is_first else draft.run_recheck(ctx)


PAUSED = statefulset(spec())
PAUSED["metadata"]["annotations"]["kaiwudb.kubernetes/paused"] = "09:00 by ann"
FAST = spec(storage="dynamic", storage_class="fast")
PROVISIONED = state_with_dead_node(options=FAST, extra=[PROVISIONED_CLAIM], without=NO_VOLUME)
FOREIGN_VOLUME = {"kind": "PersistentVolume", "metadata": {"name": "db.kw-2"}, "spec": {}}


@pytest.mark.parametrize(
    ("state", "objects", "denied", "reason", "rechecks"),
    [
        (observed(), [], "", "no_cluster", True),
        (state_with_dead_node(sts=PAUSED), [], "", "paused", True),
        (state_with_dead_node(), [FOREIGN_VOLUME], "", "foreign_object", False),
        (PROVISIONED, [], "", "storage_class_missing", False),
        (state_with_dead_node(), [], "pods", "forbidden", False),
    ],
)
def test_module_refuses_a_replacement_that_could_not_be_completed(clock, state, objects, denied, reason, rechecks):
    with refused(reason):
        plan_by_module(clock, state, *objects, denied=denied)
    with refused(reason) if rechecks else nullcontext():
        plan_by_module(clock, state, *objects, denied=denied, is_first=False)


@pytest.mark.parametrize(
    ("policy", "denied", "reclaim_policy", "is_kept"),
    [
        ("archive", "", "Delete", True),
        ("retain", "", "Delete", True),
        ("retain", "persistentvolumes", "Delete", False),
        ("delete", "", "Delete", False),
        ("delete", "", "Retain", True),
    ],
)
def test_plan_says_whether_the_storage_class_erases_the_old_volume(clock, policy, denied, reclaim_policy, is_kept):
    old = {**FOREIGN_VOLUME, "metadata": {"name": "pvc-2"}, "spec": {"persistentVolumeReclaimPolicy": reclaim_policy}}
    title = plan_by_module(clock, PROVISIONED, old, is_first=False, volumes=policy, denied=denied).steps[1].title
    assert title.endswith("kept)" if is_kept else "erases its data)")


def test_replacement_is_planned_if_the_claim_of_a_storage_class_is_already_deleted(clock):
    unclaimed = PROVISIONED.with_replaced_objects(PersistentVolumeClaim={})
    assert "join/kw-2" in ids(plan_by_module(clock, unclaimed, is_first=False, volumes="delete"))


@pytest.mark.parametrize(
    ("is_live", "diagnosis", "value"),
    [(True, "none", "live: 3"), (True, "store", "unknown"), (False, "store", "dead")],
    ids=["pod-serves", "pod-has-just-stopped", "dead"],
)
def test_gate_node_dead_shows_whether_the_lost_node_is_live(is_live, diagnosis, value):
    state = live(nodes=[row(1, 0), row(2, 1), row(3, 2, is_live=is_live)])
    replacement, loss = lost_node.Replacement("kw-2", before=(3,)), lost_node.PodDiagnosis(diagnosis, "x")
    found = check_before_replacement(state, engine_health(), replacement, loss)
    assert gate(found, "node_dead") == (value, "dead", value == "dead")
    assert gate(found, "process_ended")[0] == diagnosis


def test_replacement_by_ordinal_names_the_pod_of_the_node_with_that_id(clock):
    (notice,) = plan_by_module(clock, state_with_dead_node()).notices
    assert notice.endswith("pod kw-2 (node id 3). For node id 2, set node to kw-1.")
