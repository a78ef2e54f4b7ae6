# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Whole runs and single steps that replace a lost node, also killed at any write."""

import re
from functools import partial

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan.step import ReplaceStep
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan.step_kinds import Kind
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state import store_identity
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.journal import Operation
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.lost_node import (
    PodDiagnosis,
    Replacement,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.verdict import Verdict
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.steps import replace
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.steps.actions import evaluate_step_gates
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.steps.volumes import directories
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.errors import TaskError
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube.errors import KubeError
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._modules.kaiwudb_node_decommission import (
    DecommissionTask,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._modules.kaiwudb_node_maintenance import (
    MaintenanceTask,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._modules.kaiwudb_node_replace import ReplaceTask

from tests.support.cluster.factories import (
    ID,
    JOURNAL,
    RETIRED,
    claim,
    engine_health,
    gate,
    kube_node,
    live,
    pod,
    row,
    spec,
    volume,
)
from tests.support.cluster.fakes import Client, Clock
from tests.support.cluster.runs import context, failure, killed, refused, run_in_calls, run_once
from tests.support.cluster.single_steps import context_and_server
from tests.support.cluster.volume_factories import bound_claim, unscheduled_pod, with_metadata
from tests.support.cluster.world import World

ALL_STEPS = ["decommission_lost/kw-2", "release_volume/kw-2", "volume/kw-2", "join/kw-2", "drained/kw-2"]
STORE = "w4:/var/lib/kaiwudb/db.kw-2"  # the directory of the new volume


def replace_node(world, node="2", **how):
    return run_once(world, ReplaceTask, node=node, **how)


def world_without_w3(clock, **size):
    """Create a cluster, and delete the Kubernetes node of kw-2."""
    world = World(clock, **size)
    world.node_dies("w3", gone=True)
    return world


def node_returns(world, node):
    world["Node/" + node]["status"]["conditions"][0]["status"] = "True"
    world.settle()


def start_and_kill_replacement(world, until="patch PersistentVolumeClaim/datadir-kw-2"):
    """Kill a replacement right after the first write that begins like this. By default the new node serves by then."""
    with killed(world, after=until):
        replace_node(world)


def check_replaced(world, new=4):
    """Check that the third pod serves as a new node, that the cluster is healthy, and that further runs write nothing."""
    assert world.node_id_on(2) == new and world.ranges_whole() and world.journal.operation == Operation()
    world.writes.clear()
    assert replace_node(world)["steps"] == [] and run_once(world)["steps"] == [] and world.writes == []


def build_step(kind, lost, **fields):
    """Return a step of the replacement of kw-2, which was lost on w3."""
    return ReplaceStep(
        Kind(kind), "kw-2", title="", pod="kw-2", lost_node=lost, loss=PodDiagnosis("store", "x", "w3"), **fields
    )


def test_lost_node_is_replaced_on_another_kubernetes_node(clock):
    world = world_without_w3(clock)
    assert replace_node(world, check=True)["steps"] == ALL_STEPS and world.writes == []
    result = replace_node(world)
    assert (result["steps"], result["pod"]) == (ALL_STEPS, "kw-2")
    assert (result["loss"]["kind"], result["loss"]["kubernetes_node"]) == ("node_gone", "w3")
    events = r"node 3 \(kw-2\) .*leaving.*force.*datadir-kw-2 .*deleted.*node 4 .*w4.*no replicas"
    assert re.search(events, str(result["progress"]))
    about = [write for write in world.writes if ("kw-2" in write and "Volume" in write) or "by force" in write]
    order = [write.split()[:2] for write in about if ".volume-" not in write]  # pods that look into directories
    gone = [["delete", name] for name in ("PersistentVolumeClaim/datadir-kw-2", "Pod/kw-2", "PersistentVolume/db.kw-2")]
    assert order[:4] == [["patch", "PersistentVolume/db.kw-2"], *gone]
    assert world["PersistentVolume/db.kw-2"]["metadata"].get("annotations", {}).get(next(iter(RETIRED))) is None
    check_replaced(world)


def test_two_dead_nodes_are_replaced_one_after_the_other(clock):
    """The first replacement does not wait for ranges that only the second one repairs."""
    world = World(clock, replicas=5, workers=8)
    world.ranges = {1: {1, 2, 3}, 2: {1, 2, 5}, 3: {1, 2, 4}}
    world.node_dies("w3", gone=True)
    world.node_dies("w5", gone=True)
    first = replace_node(world, node="2")
    assert first["steps"] == ALL_STEPS and "node 5 (kw-4) is down" in str(first["progress"])
    assert replace_node(world, node="4")["steps"] == [step.replace("kw-2", "kw-4") for step in ALL_STEPS]
    assert world.ranges_whole() and (world.node_id_on(2), world.node_id_on(4)) == (6, 7)
    assert replace_node(world, node="2")["steps"] == replace_node(world, node="4")["steps"] == []


@pytest.mark.parametrize("claim_too", [False, True])
def test_replacement_run_replaces_a_volume_being_deleted_after_its_data_has_moved(clock, claim_too):
    """After `kubectl delete pv`, deploy refuses to end the pod. Its message names the steps that follow here."""
    world = World(clock, replicas=4, workers=5)
    world.delete("PersistentVolume", "db.kw-2")
    world["PersistentVolumeClaim/datadir-kw-2"]["spec"] = {"resources": {"requests": {"storage": "10Gi"}}}
    if claim_too:
        world.delete("PersistentVolumeClaim", "datadir-kw-2")
    world.writes.clear()
    with refused("volume_going", untouched=world):
        run_once(world, options={} if claim_too else {"storage_size": "20Gi"})
    assert world.node_id_on(2) == 3
    if not claim_too:
        idle = run_once(world)
        assert idle["steps"] == [] and "kw-2" in idle["progress"][0]
    assert run_once(world, DecommissionTask, node="kw-2", state="decommissioned")["steps"] == ["decommission/3"]
    assert replace_node(world)["steps"] == ["release_volume/kw-2", "volume/kw-2", "join/kw-2", "drained/kw-2"]
    assert world["Pod/kw-2"]["spec"]["nodeName"] == "w5" and world.stores["w3:/var/lib/kaiwudb/db.kw-2"] == 3
    check_replaced(world, new=5)


def test_replacement_onto_data_of_a_decommissioned_node_is_refused_before_its_claim_is_deleted(clock):
    world = World(clock, replicas=4, workers=5)
    run_once(world, DecommissionTask, node="kw-2", state="decommissioned")
    world.disk_dies(2)
    world.writes.clear()
    with refused("volume_not_empty", "w3"):
        replace_node(world, kubernetes_node="w3")
    assert "delete Persistent" not in str(world.writes) and "patch Persistent" not in str(world.writes)


@pytest.mark.parametrize("seconds", [None, 5.0], ids=["one-call", "short-calls"])
def test_replacement_run_deletes_a_pod_that_does_not_end_only_if_it_is_confirmed_as_lost(world, seconds):
    """When a disk hangs, the Kubernetes node is ready, but its pod never ends."""
    world.disk_dies(2)
    world.stuck.add("kw-2")
    with refused("pod_stays", "disk"):
        run_in_calls(world, ReplaceTask, seconds=seconds, node="2")
    assert world.has("PersistentVolumeClaim/datadir-kw-2")
    result, _calls = run_in_calls(world, ReplaceTask, seconds=seconds, node="2", lost=True)
    assert result["steps"][-3:] == ALL_STEPS[-3:] and "delete Pod/kw-2 by force" in world.writes
    check_replaced(world)


@pytest.mark.parametrize("policy", ["retain", "delete"])
def test_replacement_on_the_same_kubernetes_node_refuses_its_old_data_until_volumes_is_wipe(world, policy):
    world.disk_dies(2)
    with refused("volume_not_empty", "w3 .* archive"):
        replace_node(world, kubernetes_node="w3", options={"volumes": policy})
    assert [write for write in world.writes if write.startswith(("delete Persistent", "node decommission"))] == []
    assert world.journal.replacing == {}, "so deploy asks nobody to complete it"
    result = replace_node(world, kubernetes_node="w3", options={"volumes": "wipe"})
    assert result["steps"] == [*ALL_STEPS[:2], "clean_directory/kw-2", *ALL_STEPS[2:]]
    assert world["PersistentVolume/db.kw-2"]["spec"]["nodeAffinity"] and world["Pod/kw-2"]["spec"]["nodeName"] == "w3"
    check_replaced(world)


@pytest.mark.parametrize(("target", "policy"), [("", "retain"), ("w4", "wipe")])
def test_new_disk_that_fails_during_a_replacement_is_replaced(clock, target, policy):
    world = world_without_w3(clock, workers=5)
    start_and_kill_replacement(world)
    assert world.node_id_on(2) == 4
    world.disk_dies(2)
    result = replace_node(world, kubernetes_node=target, options={"volumes": policy})
    assert [step for step in result["steps"] if step != "clean_directory/kw-2"] == ALL_STEPS
    assert world["Pod/kw-2"]["spec"]["nodeName"] == (target or "w5")
    check_replaced(world, 5)


def test_replacement_run_is_refused_if_the_data_is_on_a_cordoned_node(clock):
    world = World(clock, workers=3)
    world["Node/w3"]["spec"]["unschedulable"] = True
    world.objects.pop(("Pod", "kw-2"))
    world.settle()
    with refused("process_ended", "uncordon", untouched=world):
        replace_node(world)


def test_new_store_that_is_emptied_during_a_replacement_is_replaced(world):
    """One run decommissions both earlier nodes."""
    world.node_dies("w3", gone=True)
    start_and_kill_replacement(world)
    world.erase_store(2)
    assert replace_node(world)["steps"] == ["decommission_lost/kw-2", "drained/kw-2"]
    check_replaced(world, 5)


@pytest.mark.parametrize(("target", "policy"), [("", "retain"), ("w3", "archive")])
def test_replacement_fails_if_the_pod_comes_back_with_the_store_of_a_decommissioned_node(clock, target, policy):
    """Node 3 had left w3, but its directory stayed there. With local_pv_prepare=ssh, no pod looks into directories."""
    world = World(clock, workers=5)
    world.node_dies("w3")
    replace_node(world, lost=True)
    assert world.node_id_on(2) == 4 and world.stores["w3:/var/lib/kaiwudb/db.kw-2"] == 3
    node_returns(world, "w3")
    world.forgotten = {3}  # a full restart
    world.node_dies("w4", gone=True)
    requested = {"local_pv_prepare": "ssh"}
    with refused("store_returned", "node 3, .*decommissioned.* archive or wipe"):
        replace_node(world, kubernetes_node="w3", options=requested)
    replace_node(world, kubernetes_node=target, options={**requested, "volumes": policy})
    assert world["Pod/kw-2"]["spec"]["nodeName"] == (target or "w5")
    check_replaced(world, 5)


@pytest.mark.parametrize("policy", ["archive", "wipe"])
def test_replacement_run_never_erases_the_store_of_another_cluster(world, policy):
    world.stores[STORE], world.beside[STORE] = 99, store_identity.StoreIdentity("another", 7).to_json()
    world.node_dies("w3", gone=True)
    with refused("store_foreign", "node 7 .*cluster another"):
        replace_node(world, options={"volumes": policy})
    assert world.stores[STORE] == 99
    del world.stores[STORE], world.beside[STORE]
    world.writes.clear()
    replace_node(world, options={"volumes": policy})
    assert world.writes.count("create Pod/kw.volume-2") == 3, "two look, one makes the directory; nothing is put aside"
    check_replaced(world)


@pytest.mark.parametrize(
    ("found", "policy", "reason"),
    [
        ('{"cluster": "o', "wipe", "store_foreign"),
        ("a note", "wipe", "store_foreign"),
        ("", "wipe", "look_lost"),
        ("", "archive", "look_lost"),
    ],
)
def test_replacement_run_never_erases_a_directory_of_unknown_origin(world, found, policy, reason):
    """The identity beside the store is damaged, or the pod that read it disappeared before its result was known."""
    world.stores[STORE], world.beside[STORE] = 99, found
    world.node_dies("w3", gone=True)
    with refused(reason):
        replace_node(world, options={"volumes": policy})
    assert world.stores[STORE] == 99 and not world.archived


def test_replacement_of_a_lost_node_continues_a_wipe_that_outlasts_a_module_call(world):
    """The next call neither starts it again nor judges the remaining files."""
    world.stores[STORE], world.beside[STORE] = 98, store_identity.StoreIdentity(ID, 98).to_json()
    world.node_dies("w3", gone=True)
    world.helper_seconds = 7.0
    _result, calls = run_in_calls(world, ReplaceTask, {"volumes": "wipe"}, seconds=2.0, node="2")
    assert calls > 3
    assert world.writes.count("create Pod/kw.volume-2") == 4, "two look, one erases, one makes the directory"
    assert store_identity.parse_identity(world.beside[STORE]).node_id == 4
    world.helper_seconds = 0.0
    check_replaced(world)


@pytest.mark.parametrize("prepare", ["pod", "none"])
def test_killed_and_repeated_replacement_archives_the_directory_under_the_same_name(clock, prepare, kill_at_each_write):
    requested = {"volumes": "archive", "local_pv_prepare": prepare}
    names = []

    def make():
        world = World(clock)
        world.disk_dies(2)
        world.stores[STORE], world.beside[STORE] = 98, store_identity.StoreIdentity(ID, 98).to_json()
        names.clear()

        def create_and_record_archive_name(obj):
            command = obj["spec"]["containers"][0]["command"] if obj["kind"] == "Pod" else []
            if command and command[2] in (directories.SCRIPTS["archive"], directories.SCRIPTS["archive_content"]):
                names.append((obj["spec"]["nodeName"], command[5]))
            return World.create(world, obj)

        world.create = create_and_record_archive_name
        return world

    for at, world in kill_at_each_write(make, lambda world: replace_node(world, options=requested)):
        clock.now += 90.0
        replace_node(world, options=requested)
        assert len({node for node, _suffix in names}) == len(set(names)) == 2, (at, names)
        assert {place for place, _suffix in world.archived} == {"w3:/var/lib/kaiwudb/db.kw-2", STORE}, at
    assert world["Pod/kw-2"]["spec"]["nodeName"] == "w4", "never back to the disk that was lost"
    assert all(len(suffix) == len("20261123-100000") for _node, suffix in names)


def recorded_node_id(world):
    return store_identity.identity_from_annotations(world["PersistentVolume/db.kw-2"]).node_id


def test_whole_replacement_of_an_emptied_store_only_decommissions_its_old_node(world):
    world.erase_store(2)
    assert replace_node(world)["steps"] == ["decommission_lost/kw-2", "drained/kw-2"]
    assert recorded_node_id(world) == 4
    check_replaced(world)


def test_old_store_in_the_new_directory_is_archived_under_the_time_when_the_replacement_began(world):
    world.stores[STORE] = 98
    journal = JOURNAL.begin_pod_replacement({"pod": "kw-2"}, "ann", "2026-11-23T10:00:00Z")
    step = build_step("clean_directory", Replacement("kw-2"), kube_node="w4")
    replace.archive_or_erase_old_store(context(world, live(journal=journal), spec(volumes="archive")), step)
    assert world.archived == {(STORE, "20261123-100000")}


def test_replacement_run_neither_replaces_nor_moves_a_serving_node(world):
    result = replace_node(world)
    assert not result["changed"] and "node 3" in result["msg"] and world.writes == []
    with refused("node_dead", r"\(playbook decommission\)", untouched=world):
        replace_node(world, kubernetes_node="w4")


def test_interrupted_replacement_continues_if_another_node_dies_after_the_old_volume_was_deleted(world):
    """The pod starts again. Only the wait for its ranges fails until the other node is back."""
    world.node_dies("w3", gone=True)
    start_and_kill_replacement(world, "delete PersistentVolume/db.kw-2")
    assert not world.has("PersistentVolume/db.kw-2")
    world.node_dies("w1")
    assert failure(replace_node, world).reason in ("stalled", "timeout", "emptied") and world.node_id_on(2) == 4
    node_returns(world, "w1")
    replace_node(world)
    check_replaced(world)


@pytest.mark.parametrize("write", ["patch PersistentVolume/db.kw-2", "delete PersistentVolumeClaim/datadir-kw-2"])
def test_interrupted_replacement_does_not_wipe_the_old_volume_if_another_node_dies(world, write):
    """The old volume may have the only copy of a range."""
    world.disk_dies(2)
    with killed(world, after=write):
        replace_node(world, options={"volumes": "wipe"})
    world.node_dies("w1")
    world.writes.clear()
    with refused("ranges_unavailable", untouched=world):
        replace_node(world, options={"volumes": "wipe"})
    assert world.has("PersistentVolume/db.kw-2") and world.crashing
    node_returns(world, "w1")
    replace_node(world, options={"volumes": "wipe"})
    check_replaced(world)


@pytest.mark.parametrize("seconds", [40, 4000])
def test_replacement_waits_while_a_ready_pod_counts_as_dead(world, clock, seconds):
    world.disk_dies(2)
    answer = world._answer_node_status
    heard_at = clock.now + seconds
    world._answer_node_status = lambda: answer().replace("true,true", "false,false", clock.now < heard_at)
    if seconds == 40:
        replace_node(world)
        check_replaced(world)
        assert clock.now > heard_at
    else:
        with refused("ranges_unavailable", "kw-0 is ready, but the database does not report its node as live"):
            replace_node(world)
        assert world.has("PersistentVolume/db.kw-2")


def test_replacement_run_is_refused_for_unavailable_ranges_even_if_the_claim_was_deleted(world):
    """The second copy of each range is on the disk of a pod that only crashes."""
    world.node_dies("w2")
    world.crashing.add("w3:/var/lib/kaiwudb/db.kw-2")
    world.settle()
    world.delete("PersistentVolumeClaim", "datadir-kw-2", "db")
    world.writes.clear()
    with refused("ranges_unavailable", untouched=world):
        replace_node(world, options={"volumes": "wipe"})


def test_whole_replacement_on_an_unreachable_kubernetes_node_runs_only_with_option_lost(world):
    """A claim that somebody deleted is no confirmation."""
    world.node_dies("w3")
    world.delete("PersistentVolumeClaim", "datadir-kw-2", "db")
    world.writes.clear()
    with refused("process_ended", untouched=world):
        replace_node(world)
    replace_node(world, lost=True)
    check_replaced(world)


def test_node_that_returned_during_a_replacement_is_not_replaced(world):
    """Its volume was marked as retired. Then its Kubernetes node returned, and the database node was recommissioned."""
    world.node_dies("w3")
    with killed(world, after="patch PersistentVolume/db.kw-2"):
        replace_node(world, lost=True)
    node_returns(world, "w3")
    run_once(world, DecommissionTask, node="2", state="active")
    world.node_dies("w2")
    world.writes.clear()
    with refused("node_dead", r"Node 3 \(kw-2\) is live", untouched=world):
        replace_node(world, options={"volumes": "wipe"})
    assert world.node_id_on(2) == 3


def test_lost_disk_is_replaced_after_a_run_killed_at_any_write(clock, kill_at_each_write):
    """The kubelet ends the old pod, so the next run diagnoses another kind of loss."""

    def make():
        world = World(clock)
        world.disk_dies(2)
        return world

    wipe = partial(replace_node, options={"volumes": "wipe"})
    for _at, world in kill_at_each_write(make, wipe):
        wipe(world)
        check_replaced(world)


def test_replacement_run_deletes_the_claim_only_when_the_engine_reports_the_node_as_leaving(world):
    world.gossip_lag = 6.0
    world.node_dies("w3", gone=True)
    moments = {}
    world.after_request = lambda: [moments.setdefault(write, world.clock.now) for write in world.writes] and None
    assert replace_node(world)["steps"] == ALL_STEPS
    assert moments["delete PersistentVolumeClaim/datadir-kw-2"] - moments["node decommission 3"] >= 6.0
    world.after_request = lambda: None
    check_replaced(world)


def test_interrupted_replacement_of_a_lost_node_is_completed_after_another_operation_ran_in_between(world):
    """The pod has joined, and somebody scales out before the replacement is complete."""
    world.node_dies("w3", gone=True)
    start_and_kill_replacement(world)
    kept = world.journal.replacing
    assert list(kept) == ["kw-2"] and kept["kw-2"]["ids"] == [3]
    between = world.journal.end_operation("now", "interrupted").begin_operation("scale_out", "eve", "now")
    world["ConfigMap/kw-journal"]["data"] = between.end_operation("now", "done").to_configmap_data()
    assert world.journal.replacing == kept
    assert replace_node(world)["steps"] == ["drained/kw-2"] and world.journal.replacing == {}
    check_replaced(world)


@pytest.mark.parametrize("before", [True, False])
def test_replacement_killed_at_any_write_is_completed_by_the_next_run(clock, before, kill_at_each_write):
    for at, world in kill_at_each_write(lambda: world_without_w3(clock), replace_node, before=before):
        try:  # a deploy in between refuses, or only records the new node
            assert set(run_once(world)["steps"]) <= {"record", "settle", "recheck"}, at
        except TaskError as error:
            assert error.reason in ("replace_interrupted", "unschedulable", "timeout"), at
        replace_node(world)
        assert recorded_node_id(world) == 4, at
        check_replaced(world)


def test_replacement_run_leaves_no_open_operation_after_a_killed_drain_interrupted_it(clock):
    """Otherwise, each of the two operations would keep the other one in the journal."""
    world = world_without_w3(clock, workers=5)
    start_and_kill_replacement(world, "node decommission 3")
    with killed(world, 3):
        run_once(world, MaintenanceTask, state="drained", kubernetes_node="w5", window=10800)
    assert world.journal.operation.name == "maintain_node" and world.journal.operation.within
    replace_node(world)
    check_replaced(world)


@pytest.mark.parametrize(
    ("loss", "node", "ending", "grace", "reason"),
    [
        pytest.param("store", "ready", None, None, "", id="kubelet-is-asked-to-end-it"),
        pytest.param("store", "ready", 60.0, "untouched", "", id="within-its-grace-period"),
        pytest.param("store", "ready", 90.0, "untouched", "", id="30-seconds-after-its-grace-period"),
        pytest.param("store", "ready", 91.0, "untouched", "pod_stays", id="disk-hangs"),
        pytest.param("store, lost", "ready", 60.0, "untouched", "", id="confirmed-but-within-its-grace-period"),
        pytest.param("store, lost", "ready", 91.0, 0, "", id="disk-hangs-and-loss-is-confirmed"),
        pytest.param("store", "silent", 5.0, "untouched", "pod_stays", id="its-node-does-not-answer"),
        pytest.param("store", "gone", None, 0, "", id="its-node-was-deleted"),
        pytest.param("node_silent, lost", "silent", None, 0, "", id="loss-of-its-node-is-confirmed"),
        pytest.param("unknown, lost", "hidden", None, 0, "", id="nodes-may-not-be-read"),
        pytest.param("unknown, lost", "none", None, None, "", id="it-was-never-scheduled"),
    ],
)
def test_old_pod_is_deleted_by_force_only_if_no_kubelet_will_end_it(clock, loss, node, ending, grace, reason):
    old = with_metadata(pod(2, deleting=ending is not None), deletionGracePeriodSeconds=60)
    if node == "none":
        del old["spec"]["nodeName"]
    ctx, client = context_and_server(live(pods=[pod(0), pod(1), old]), clock)
    client.objects["Node", "w3"] = None if node == "gone" else kube_node("w3", ready=node != "silent")
    client.fail = {("get", "Node"): KubeError(403, "Forbidden", "no")} if node in ("hidden", "none") else {}
    ctx.handover.timers.ending["pod-2"] = clock.time() - (ending or 0.0)
    graces = []
    client.delete = lambda *_what, **options: graces.append(options["grace"])
    kind, _comma, lost = loss.partition(", ")
    diagnosis = PodDiagnosis(kind, "x", "w3", is_confirmed_lost=bool(lost))
    step = ReplaceStep(Kind.RELEASE_VOLUME, "kw-2", title="", pod="kw-2", lost_node=Replacement("kw-2"), loss=diagnosis)
    verdict = replace._delete_pod_and_explain_wait(ctx, step, old, Verdict.not_yet("its claim stays"))
    assert (graces, verdict.done, verdict.never) == ([] if grace == "untouched" else [grace], False, reason)
    assert bool(ctx.handover.lines) is (grace == 0), "force is reported"
    assert verdict.patience == (60.0 if node == "silent" and reason else 0.0)


def test_replacement_step_deletes_a_pod_that_waits_for_the_deleted_claim(clock):
    """Its successor is scheduled at once, with a new claim."""
    waiting = unscheduled_pod(2, "its claim is being deleted")
    ctx, client = context_and_server(live(pods=[pod(0), pod(1), waiting]), clock)
    replace.delete_lost_volume(ctx, build_step("release_volume", Replacement("kw-2", claim="claim-2")))
    assert client.writes[-1] == "delete Pod/kw-2"


def test_deletion_of_the_lost_volume_is_journaled_and_ends_only_when_the_volume_is_gone(clock):
    state = live(pods=[pod(0), pod(1)], extra=[bound_claim(2), with_metadata(volume(2), uid="v1")])
    ctx, client = context_and_server(state, clock, volumes="archive")
    client.deletes_slowly = True
    ctx.handover.timers.ranges_whole.count_seconds_true()
    lost = Replacement("kw-2", claim="claim-2", volume="v1")
    replace.delete_lost_volume(ctx, build_step("release_volume", lost, local=True))
    assert client.writes == [
        *("apply ConfigMap/kw-journal", "patch PersistentVolume/db.kw-2"),
        *("delete PersistentVolumeClaim/datadir-kw-2", "delete PersistentVolume/db.kw-2"),
    ]
    assert not client.ending and ctx.observed.journal.replacing == {"kw-2": {"detaching": True}}
    assert not ctx.handover.timers.ranges_whole, "the ranges must prove steady again"


def test_timeout_names_the_finalizers_that_keep_the_lost_claim(clock):
    kept = with_metadata(claim(2), uid="c1", finalizers=["example.com/keep"])
    ctx, client = context_and_server(live(pods=[pod(0), pod(1)], extra=[kept]), clock)
    client.delete = lambda *_what, **_how: True
    with refused("timeout", "example.com/keep"):
        replace.delete_lost_volume(ctx, build_step("release_volume", Replacement("kw-2", claim="c1")))


@pytest.mark.parametrize("local", [True, False])
def test_failed_join_suggests_another_kubernetes_node_only_for_local_volumes(clock, local):
    ctx, _client = context_and_server(live(), clock)
    error = failure(replace.wait_until_joined, ctx, build_step("join", Replacement("kw-2", (3,), (3,)), local=local))
    assert error.reason == "store_returned" and ("choose another node" in error.msg) is local


@pytest.mark.parametrize(("kind", "holds"), [("decommission_lost", True), ("release_volume", False)])
def test_replacement_does_not_delete_a_volume_on_which_a_new_node_serves(kind, holds):
    """The lost node 3 can still be decommissioned."""
    ctx = context(Client(Clock()), live(nodes=[row(1, 0), row(2, 1), row(9, 2)]))
    ctx.read_health = engine_health
    assert gate(evaluate_step_gates(ctx, build_step(kind, Replacement("kw-2", (3,), (3,)))), "node_dead")[2] is holds
