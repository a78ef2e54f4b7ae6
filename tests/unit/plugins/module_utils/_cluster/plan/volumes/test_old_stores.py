# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Data of removed nodes and of removed or other clusters: when it is refused, the mark of a retired store, and how
option volumes keeps, archives or wipes it.
"""

from unittest.mock import DEFAULT, Mock

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan.step import OldStoreStep
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan.step_kinds import Kind
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.names import STORE_IDENTITY
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.journal import Journal
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.pods import claim_names_of
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.store_identity import StoreIdentity
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.steps import helper_pods
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.steps.objects import wait_until_deleted
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.steps.volumes import wipe
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.steps.volumes.old_stores import (
    delete_old_volume,
    keep_archive_or_erase_volume,
    remove_retired_annotation,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.errors import InputError, TaskError
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube.errors import KubeError

from tests.support.cluster.factories import (
    ID,
    RETIRED,
    claim,
    engine_health,
    ids,
    live,
    observed,
    plan,
    plan_of,
    pod,
    ranges,
    removed_row,
    spec,
    store_annotation,
    volume,
)
from tests.support.cluster.fakes import Client, Clock, finished_status
from tests.support.cluster.runs import context, do_step, killed, refused, removal_step
from tests.support.cluster.single_steps import THREE_ROWS
from tests.support.cluster.volume_factories import DYNAMIC, PV, PVC, bound_claim

WIPING = {"kaiwudb.kubernetes/wiping": "2026-11-24T09:00:00Z"}
IDENTITY_OF_NODE_4 = {"kaiwudb.kubernetes/fingerprint": '{"cluster_id": "' + ID + '", "node_id": 4}'}
STEP = "scale_in/kw-3"


class Server(Client):
    """A server with the controllers for volumes: claims are bound to their volumes, and short-lived pods succeed at once.

    `wiped` and `did` record what these pods have done, and `helper_pods` their specifications.
    """

    def __init__(self, *objects):
        super().__init__(Clock(), *objects)
        self.wiped, self.did, self.helper_pods = [], [], []
        self.on_create = self._controllers

    def _controllers(self, obj):
        if obj["kind"] == PVC:
            obj["metadata"]["uid"] = f"made-{self.version}"
            return {**obj, "status": {"phase": "Pending"}}
        if obj["kind"] != "Pod":
            return obj
        self.helper_pods.append(obj["spec"])
        words, claims = obj["spec"]["containers"][0]["command"], claim_names_of(obj)
        if claims:
            claim = self.objects[PVC, claims[0]]
            assert claim["status"]["phase"] == "Bound", "the pod would stay pending"
            assert "kaiwudb.kubernetes/wiping" in claim["metadata"]["annotations"]
            self.wiped += claims
        else:
            self.did.append(("gone" if "mv" not in words[2] else "archive", words[4]))
        return {**obj, "status": finished_status()}

    def get(self, kind, name, namespace=None):
        found = super().get(kind, name, namespace)
        if kind == PVC and found is not None and found.get("status", {}).get("phase") == "Pending":
            owner = self.objects.get((PV, found["spec"].get("volumeName", "")), {}).get("spec", {}).get("claimRef", {})
            if owner.get("uid") in (None, found["metadata"]["uid"]):
                self.objects[kind, name]["status"]["phase"] = found["status"]["phase"] = "Bound"
        return found


PENDING = {**bound_claim(3), "spec": {}, "status": {"phase": "Pending"}}
CLAIMED = [bound_claim(3), volume(3, uid="claim-3")]


def context_for(server, **requested):
    volumes = [item for (kind, _name), item in server.objects.items() if kind in (PVC, PV)]
    return context(server, live(options=spec(**requested), extra=volumes), spec(**requested))


def apply_policy(server, policy, **requested):
    """Treat the volume of the removed pod kw-3 as this value of option `volumes` says. Return the progress line."""
    return keep_archive_or_erase_volume(context_for(server, volumes=policy, **requested), 3, STEP)


def remaining_volumes(server):
    return sorted(name for kind, name in server.objects if kind in (PVC, PV))


# ---- a node leaves: local volumes


def test_volumes_retain_annotates_the_volume_as_retired_and_deletes_its_claim():
    server = Server(bound_claim(3), volume(3, uid="claim-3", **IDENTITY_OF_NODE_4))
    server.deletes_slowly = True
    assert "db.kw-3 kept" in apply_policy(server, "retain")
    assert remaining_volumes(server) == ["db.kw-3"] and server.wiped == server.did == []
    assert set(RETIRED) | set(IDENTITY_OF_NODE_4) <= set(server.objects[PV, "db.kw-3"]["metadata"]["annotations"])


@pytest.mark.parametrize(("policy", "did"), [("archive", [("archive", "/var/lib/kaiwudb/db.kw-3")]), ("delete", [])])
def test_volumes_archive_and_delete_remove_claim_and_volume_without_erasing_data(policy, did):
    server = Server(*CLAIMED)
    server.deletes_slowly = True
    apply_policy(server, policy)
    assert remaining_volumes(server) == [], "a new volume may get the same name"
    assert server.did == did and server.wiped == []
    deletes = [write for write in server.writes if write.startswith("delete Persistent")]
    assert deletes == ["delete PersistentVolumeClaim/datadir-kw-3", "delete PersistentVolume/db.kw-3"]


@pytest.mark.parametrize(("kind", "role"), [(PV, "a ClusterRole with"), (PVC, "a Role in namespace db")])
def test_forbidden_read_of_a_deleted_object_says_whether_a_role_or_cluster_role_is_needed(kind, role):
    def forbid(kind, name, namespace=None):
        raise KubeError(403, "Forbidden", 'User "ann" cannot get it', "get", kind, name, namespace)

    server = Server()
    server.get = forbid
    with pytest.raises(KubeError, match=role):
        wait_until_deleted(context_for(server), kind, ["x"], STEP)


@pytest.mark.parametrize(("prepare", "own"), [("pod", True), ("ssh", False), ("none", False)])
def test_volumes_wipe_removes_the_directory_only_if_the_collection_created_it(prepare, own):
    """The pod that erases a directory of an administrator gets neither its path nor its parent."""
    server = Server(*CLAIMED)
    apply_policy(server, "wipe", local_pv_prepare=prepare)
    (eraser,) = server.helper_pods
    assert eraser["containers"][0]["command"][4:6] == ["/claim", "/var/lib/kaiwudb/db.kw-3" if own else ""]
    assert [item["name"] for item in eraser["volumes"]] == ["claim"] + ["host"] * own
    assert remaining_volumes(server) == [] and server.wiped == ["datadir-kw-3"]
    assert ("Pod", "kw.volume-3") not in server.objects


@pytest.mark.parametrize("claims", [[], [PENDING]])
def test_wipe_creates_a_claim_if_the_volume_has_none_that_is_bound(claims):
    server = Server(*claims, volume(3, uid="old", **RETIRED))
    delete_old_volume(context_for(server), OldStoreStep(Kind.REUSE, "kw-3", title="", policy="wipe"))
    assert remaining_volumes(server) == [] and server.wiped == ["datadir-kw-3"]


@pytest.mark.parametrize("policy", ["wipe", "archive", "delete", "retain"])
@pytest.mark.parametrize("claimed", [True, False])
def test_removal_of_a_volume_killed_at_any_write_is_completed_by_the_next_run(policy, claimed):
    """After each kill, no new pod can mount the old volume, and the next run reaches the same end."""
    objects = CLAIMED if claimed else CLAIMED[1:]
    whole = Server(*objects)
    apply_policy(whole, policy)
    for after in range(len(whole.writes)):
        server = Server(*objects)
        with killed(server, after + 1, before=True):
            apply_policy(server, policy)
        kept = server.objects.get((PV, "db.kw-3"))
        assert after == 0 or kept is None or set(RETIRED) <= set(kept["metadata"]["annotations"])
        apply_policy(server, policy)
        assert remaining_volumes(server) == remaining_volumes(whole)
        assert server.wiped or policy != "wipe" or kept is None


FOREIGN = volume(3)
FOREIGN["spec"]["claimRef"]["name"] = "somebody-elses"


@pytest.mark.parametrize(
    ("objects", "reason"),
    [
        ([*CLAIMED, pod(3)], "volume_in_use"),
        ([bound_claim(3, "another"), volume(3)], "claim_mismatch"),
        ([bound_claim(3), FOREIGN], "claim_mismatch"),
        ([FOREIGN], "claim_mismatch"),
    ],
)
def test_wipe_refuses_a_volume_that_a_pod_uses_or_that_does_not_belong_to_its_claim(objects, reason):
    server = Server(*objects)
    with refused(reason, "kw-3", untouched=server):
        wipe.erase_data_of_claims(context_for(server), [3], "x")


def test_archive_keeps_the_pending_claim_of_a_waiting_pod():
    """Somebody scaled out onto a retained store. The claim binds to the new volume, which is created next."""
    server = Server(PENDING, volume(3, uid="old", **RETIRED), pod(3, ready=False))
    delete_old_volume(context_for(server), OldStoreStep(Kind.REUSE, "kw-3", title="", policy="archive"))
    assert remaining_volumes(server) == ["datadir-kw-3"] and server.did == [("archive", "/var/lib/kaiwudb/db.kw-3")]


@pytest.mark.parametrize(("kind", "storage"), [("reuse", "local"), ("drop", "dynamic")])
def test_old_store_of_a_manually_decommissioned_node_is_archived_or_dropped_only_without_replicas(kind, storage):
    """Only the replicas of the ranges show whether the decommission was completed."""
    server = Server(*CLAIMED)
    ctx = context_for(server, storage=storage)
    step = OldStoreStep(Kind(kind), "kw-3", title="", policy="archive", decommissioned_id=4)
    ctx.refresh_database_nodes = lambda: ctx.observed
    ctx.read_health = lambda: engine_health(ranges((1, 2, 4)))
    with refused("emptied", f"{kind}/kw-3", untouched=server):
        do_step(ctx, step)
    ctx.read_health = engine_health
    do_step(ctx, step)
    assert (PVC, "datadir-kw-3") not in server.objects


def test_wipe_of_old_stores_continues_if_a_killed_run_has_already_removed_a_directory(monkeypatch):
    """If a run was killed after it removed the directory, the claim can no longer be mounted."""
    server = Server(bound_claim(2), volume(2, uid="claim-2"), *CLAIMED)
    ctx = context(server, observed(*server.objects.values()))
    cannot_mount = TaskError("cannot mount", "volume_mount", node="kw.volume-3")
    run = Mock(wraps=helper_pods.run_helper_pods, side_effect=[cannot_mount, DEFAULT, DEFAULT])
    monkeypatch.setattr(helper_pods, "run_helper_pods", run)
    wipe.erase_data_of_claims(ctx, [2, 3], "x")
    tried = [sorted(call.args[1]) for call in run.call_args_list]
    assert tried == [["kw.volume-2", "kw.volume-3"], ["kw.volume-3"], ["kw.volume-2"]]
    assert server.did == [("gone", "/var/lib/kaiwudb/db.kw-3")] and server.wiped == ["datadir-kw-2"]


@pytest.mark.parametrize(("prepare", "reason"), [("none", "volume_mount"), ("pod", "timeout")])
def test_wipe_fails_on_any_error_except_a_missing_directory_that_the_collection_created(monkeypatch, prepare, reason):
    """Only the administrator removes a directory of the administrator, so its disk may just be unavailable."""
    server = Server(*CLAIMED)
    failing_run = Mock(side_effect=[TaskError("the pod failed", reason, node="kw.volume-3"), {}])
    monkeypatch.setattr(helper_pods, "run_helper_pods", failing_run)
    with refused(reason):
        wipe.erase_data_of_claims(context_for(server, local_pv_prepare=prepare), [3], "x")
    assert set(RETIRED) <= set(server.objects[PV, "db.kw-3"]["metadata"]["annotations"]), "no pod may use it now"
    assert (PVC, "datadir-kw-3") in server.objects


def test_wipe_waits_until_the_claim_is_bound_before_it_starts_its_pod(clock):
    server = Server({**bound_claim(3), "status": {}}, volume(3, uid="claim-3"))
    server.on_watch = lambda: server.objects[PVC, "datadir-kw-3"].update(status={"phase": "Bound"})
    wipe.erase_data_of_claims(context_for(server), [3], "x")
    assert server.wiped == ["datadir-kw-3"]


def test_mark_of_a_retired_store_is_removed_only_from_claims_and_volumes_that_have_it():
    server = Server(bound_claim(3), volume(3, **RETIRED))
    remove_retired_annotation(context_for(server), 3)
    assert server.writes == ["patch PersistentVolume/db.kw-3"]
    assert not server.objects[PV, "db.kw-3"]["metadata"]["annotations"]


def test_wipe_of_old_stores_without_an_image_is_refused_before_any_request():
    server = Server(*CLAIMED)
    ctx = context_for(server)
    ctx = ctx.with_spec(type(ctx.spec)(ctx.spec.requested, {**ctx.spec.values, "image": None}))
    with pytest.raises(InputError, match="image"):
        wipe.erase_data_of_claims(ctx, [3], "x")
    assert server.sent == []


# ---- a node leaves: provisioned volumes


def provisioned_volume(ordinal):
    made = {**volume(ordinal, uid=f"claim-{ordinal}"), "metadata": {"name": f"pvc-{ordinal}"}}
    made["spec"]["persistentVolumeReclaimPolicy"] = "Delete"
    return made


@pytest.mark.parametrize(
    ("policy", "stays", "outcome"),
    [
        ("retain", ["datadir-kw-3", "pvc-3"], "kept"),
        ("delete", ["pvc-3"], "deleted"),
        ("archive", ["pvc-3"], "pvc-3 kept"),
        ("wipe", ["pvc-3"], "erased"),
    ],
)
def test_option_volumes_decides_whether_a_claim_of_a_storage_class_is_kept_deleted_or_erased(policy, stays, outcome):
    """Only a provisioner would delete the volume itself, and this server has none."""
    server = Server(bound_claim(3, "pvc-3", **IDENTITY_OF_NODE_4), provisioned_volume(3))
    assert outcome in apply_policy(server, policy, **DYNAMIC)
    assert remaining_volumes(server) == stays and server.wiped == (["datadir-kw-3"] if policy == "wipe" else [])
    assert policy != "retain" or set(RETIRED) <= set(server.objects[PVC, "datadir-kw-3"]["metadata"]["annotations"])
    behind = server.objects[PV, "pvc-3"]
    assert behind["spec"]["persistentVolumeReclaimPolicy"] == ("Retain" if policy == "archive" else "Delete")
    notes = behind["metadata"].get("annotations") or {}
    assert (set(IDENTITY_OF_NODE_4) | {"kaiwudb.kubernetes/archived"} == set(notes)) is (policy == "archive")
    order = ["patch PersistentVolume/pvc-3", "delete PersistentVolumeClaim/datadir-kw-3"]
    assert policy != "archive" or server.writes == order, "otherwise the provisioner deletes the volume"


@pytest.mark.parametrize("policy", ["retain", "delete", "archive", "wipe"])
def test_keeping_or_wiping_the_data_of_a_removed_node_succeeds_if_its_claim_is_already_deleted(policy):
    """A killed run or a user has deleted it, and the next run may have another policy."""
    assert ("already" in apply_policy(Server(), policy, **DYNAMIC)) is (policy == "retain")


def test_wipe_of_claim_without_volume_erases_nothing():
    server = Server(PENDING)
    assert apply_policy(server, "wipe", **DYNAMIC)
    assert remaining_volumes(server) == [] and server.wiped == []


# ---- the plan after a killed wipe


def test_interrupted_wipe_is_completed_whatever_option_volumes_says():
    for policy in ("retain", "archive", "wipe"):
        found = plan(live(extra=[bound_claim(3, **WIPING), volume(3, "w4", uid="claim-3")]), replicas=4, volumes=policy)
        assert ids(found) == ["reuse/kw-3", "volume/kw-3", "scale_out/kw-3"]
        assert found.steps[0].policy == "wipe" and "as was begun" in found.steps[0].title
    found = plan(live(options=spec(**DYNAMIC), extra=[claim(3, **WIPING)]), replicas=4)
    assert ids(found) == ["drop/kw-3", "scale_out/kw-3"] and found.steps[0].policy == "wipe"


# ---- removal of the cluster


def run_removal_steps(server, *parts, **requested):
    """Do these steps of a removal. Return their progress messages."""
    ctx = context(server, observed(*server.objects.values()), spec(**requested))
    for part in parts:
        do_step(ctx, removal_step(part, server.objects))
    return ctx.handover.lines


def test_removal_with_volumes_wipe_erases_stores_with_and_without_claims():
    server = Server(bound_claim(0), volume(0, uid="claim-0"), volume(1, uid="old"), volume(3, uid="old", **RETIRED))
    lines = run_removal_steps(server, "pods", "claims", "volumes", volumes="wipe")
    assert [line.partition(" deleted")[0] for line in lines] == ["pods", "1 volume", "claims", "2 volumes"]
    assert "volumes=wipe" in lines[-1]
    assert remaining_volumes(server) == [] and sorted(server.wiped) == [f"datadir-kw-{number}" for number in (0, 1, 3)]


@pytest.mark.parametrize("policy", ["archive", "delete", "wipe", "retain"])
def test_option_volumes_decides_whether_provisioned_volumes_of_a_removed_cluster_are_kept_or_wiped(policy):
    server = Server(bound_claim(0, "pvc-0"), provisioned_volume(0))
    run_removal_steps(server, "pods", "claims", storage="dynamic", volumes=policy)
    assert remaining_volumes(server) == (["datadir-kw-0", "pvc-0"] if policy == "retain" else ["pvc-0"])
    assert bool(server.wiped) is (policy == "wipe")
    kept = server.objects[PV, "pvc-0"]["spec"]["persistentVolumeReclaimPolicy"]
    assert kept == ("Retain" if policy == "archive" else "Delete")


# ---- data of another cluster

OTHER = "a2f83b2b-0cd3-403f-b4cf-eee9dd8ca59a"
OF_OTHER_CLUSTER = {STORE_IDENTITY: StoreIdentity(OTHER, 4).to_json()}


def test_scale_out_refuses_a_kept_volume_of_another_cluster():
    state = live(extra=[volume(3, "w4", uid="old", **OF_OTHER_CLUSTER)])
    message = f"db.kw-3 .*node 4 .*{OTHER}.*archive .*name"
    for policy in ("retain", "delete"):
        with refused("store_foreign", message, node="kw-3", resumable=False):
            plan(state, replicas=4, volumes=policy)
    for policy in ("archive", "wipe"):
        found = plan(state, replicas=4, volumes=policy)
        assert ids(found) == ["reuse/kw-3", "volume/kw-3", "scale_out/kw-3"]
        assert OTHER in found.steps[0].title and found.steps[0].policy == policy


def test_volume_of_another_cluster_is_recognised_by_the_own_claims_if_the_journal_is_missing():
    objects = [claim(1, **store_annotation(1)), volume(3, "w4", uid="old", **OF_OTHER_CLUSTER)]
    with refused("store_foreign"):
        plan(live(extra=objects, journal=Journal()), replicas=4)


def test_new_cluster_is_refused_on_old_stores_of_different_clusters():
    kept = [volume(0, **store_annotation(0)), volume(1, **OF_OTHER_CLUSTER), volume(2, **store_annotation(2))]
    for policy in ("retain", "wipe"):
        with refused("store_foreign", f"kw-0: .*{ID}.*; kw-1: .*{OTHER}.*; kw-2: ", resumable=False):
            plan_of(spec(volumes=policy), observed(*kept))


def test_scale_out_refuses_an_existing_claim_of_another_cluster():
    state = live(options=spec(storage="dynamic"), extra=[claim(3, **OF_OTHER_CLUSTER)])
    with refused("store_foreign", "datadir-kw-3.* delete or wipe"):
        plan(state, replicas=4)
    assert ids(plan(state, replicas=4, volumes="delete")) == ["drop/kw-3", "scale_out/kw-3"]
    own = live(options=spec(**DYNAMIC), extra=[claim(3, **store_annotation(3))])
    assert ids(plan(own, replicas=4)) == ["scale_out/kw-3"]


# ---- data of decommissioned nodes


@pytest.mark.parametrize(
    ("annotations", "owner"),
    [
        (RETIRED, r"db.kw-3 [a-z ]+\(2026-11-23T09:30:00Z"),
        ({**RETIRED, **IDENTITY_OF_NODE_4}, f"node 4 .*{ID}.*2026-11-23T09:30:00Z"),
        (IDENTITY_OF_NODE_4, f"node 4 .*{ID}, .* decommissioned"),
    ],
)
def test_refusal_of_the_old_store_of_a_removed_node_says_whose_data_it_is(annotations, owner):
    state = live(extra=[volume(3, "w4", uid="old", **annotations)], nodes=[*THREE_ROWS, removed_row(4, 3)])
    with refused("store_retired", owner, node="kw-3"):
        plan(state, replicas=4)


@pytest.mark.parametrize("replicas", [4, 5])
def test_lowest_pod_that_came_back_with_a_retired_volume_is_refused(replicas):
    """Somebody has scaled out from three to five pods with kubectl."""
    retired = [volume(number, uid=f"claim-{number}", **RETIRED, **store_annotation(number)) for number in (3, 4)]
    with refused("store_retired", "replicas=3", node="kw-3"):
        plan(live(5, extra=retired, nodes=[*THREE_ROWS, removed_row(4, 3), removed_row(5, 4)]), replicas=replicas)
