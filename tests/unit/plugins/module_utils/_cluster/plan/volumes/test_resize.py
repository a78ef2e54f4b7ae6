# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Larger volumes, in three ways: the storage class expands them, another claim uses the same volume, or a new volume replaces them.

Each run is also killed at any write.
"""

import copy
import json
import re
from dataclasses import replace
from unittest.mock import Mock

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.context.context import Context
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.gates import disruption
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.gates import scale as gates_of_scale
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.gates.gate import Gate
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan.cluster import plan_cluster
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan.step import Step
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan.step_kinds import Kind, Trait
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan.volumes import resize
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.names import KEPT_BY_ARGO
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.operation_names import OperationName
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state import look, volumes
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.verdict import DONE, Verdict
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.steps import decommission, scale
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.steps.volumes import claims, identity
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.steps.volumes.resize import (
    delete_small_claim,
    expand_claims,
    gates_before_decommission_for_resize,
    replace_volume,
    resize_claim_template,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._engine.profiles import PROFILES

from tests.support.cluster import single_steps
from tests.support.cluster.factories import (
    NAMES,
    NEW,
    Engine,
    ids,
    journal_during,
    live,
    plan,
    pod,
    row,
    spec,
    spec_for,
    statefulset,
    volume,
)
from tests.support.cluster.fakes import Client, Clock, use_clock
from tests.support.cluster.runs import context as run_context
from tests.support.cluster.runs import do_step, killed, refused, run_once
from tests.support.cluster.single_steps import THREE_ROWS
from tests.support.cluster.volume_factories import DYNAMIC, PV, PVC, being_deleted, sized_claim
from tests.support.cluster.world import World

STS = "StatefulSet"
GROW = {"storage_size": "20Gi"}
GROWN = [sized_claim(number, "20Gi") for number in range(3)]
FILE_SYSTEM_PENDING = [{"type": "FileSystemResizePending", "status": "True"}]


def cluster_with_small_claims(*extra, of=None, **more):
    return live(options=spec(**(of or {})), extra=[*(sized_claim(number) for number in range(3)), *extra], **more)


def plan_resize(state, expands=True, **given):
    return plan_cluster(spec_for(state, **given), state, PROFILES["kwdb"], kube_nodes=None, can_expand_volumes=expands)


def test_larger_local_volumes_get_new_claims_one_by_one():
    found = plan(cluster_with_small_claims(), **GROW)
    assert ids(found) == ["template/kw", "rebind/kw-2", "rebind/kw-1", "rebind/kw-0"]
    assert [step.has(Trait.DISRUPTIVE) for step in found.steps] == [False, True, True, True]
    assert all(step.requested for step in found.steps)
    assert found.steps[1].title.startswith("10Gi → 20Gi, ") and "same volume" in found.steps[1].title
    assert found.changes["StatefulSet/kw storage_size"] == ("10Gi", "20Gi")
    assert found.changes["PersistentVolumeClaim/datadir-kw-1 storage"] == ("10Gi", "20Gi")
    with refused("operation_not_allowed", "template/kw"):
        plan(cluster_with_small_claims(), **GROW, operations=["upgrade"])


def test_storage_class_expands_claims_without_a_restart():
    found = plan_resize(cluster_with_small_claims(of=DYNAMIC), **GROW)
    assert ids(found) == ["template/kw", "expand/kw"]
    assert found.steps[1].title.startswith("10Gi → 20Gi, 3 claims") and found.steps[1].requested
    assert found.changes["PersistentVolumeClaim/datadir-kw-1 storage"] == ("10Gi", "20Gi")
    assert not any(step.has(Trait.DISRUPTIVE) for step in found.steps)


def test_next_run_waits_for_an_expansion_under_way():
    def found(**status):
        claims = [sized_claim(0, "20Gi"), sized_claim(1, "20Gi", **status), sized_claim(2, "20Gi")]
        return ids(plan_resize(live(options=spec(**DYNAMIC, **GROW), extra=claims)))

    small = {"capacity": {"storage": "10Gi"}}
    assert found(**small) == ["expand/kw"] and found() == []
    assert found(**small, conditions=FILE_SYSTEM_PENDING) == [], "only its pod can end that"
    assert found(capacity={}) == [], "not bound yet"


def test_interrupted_expansion_is_completed_even_if_all_claims_have_grown():
    """The interrupted run has not reported yet which file systems wait for a restart of their pods."""
    grown_all = live(options=spec(**DYNAMIC, **GROW), extra=GROWN)
    found = plan_resize(replace(grown_all, journal=journal_during("reconfigure", "expand/kw", image=spec().image)))
    assert ids(found) == ["expand/kw"] and not found.steps[0].pod
    found = plan_resize(replace(grown_all, journal=journal_during("reconfigure", "expand/kw-1", image=spec().image)))
    assert ids(found) == ["close"]


def test_volumes_are_replaced_one_by_one_if_their_storage_class_cannot_expand_them():
    found = plan_resize(cluster_with_small_claims(of=DYNAMIC), expands=False, **GROW)
    assert ids(found) == ["template/kw", "renew/kw-2", "renew/kw-1", "renew/kw-0"]
    assert all(step.has(Trait.DISRUPTIVE) and step.pod for step in found.steps[1:])


def test_interrupted_resize_continues_without_a_given_size():
    """The StatefulSet has the new size in its annotation, so any later run continues."""
    bigger = spec(**GROW)
    state = live(options=bigger, extra=[sized_claim(0, "20Gi"), sized_claim(1), sized_claim(2, "20Gi")])
    assert ids(plan(state)) == ["rebind/kw-1"] and not plan(state).steps[0].requested
    assert ids(plan(live(options=bigger, extra=GROWN))) == []


def test_claim_that_is_being_deleted_is_replaced_during_a_resize():
    state = live(options=spec(**GROW), extra=[*GROWN, being_deleted(sized_claim(1))])
    assert ids(plan(state)) == ["reclaim/kw-1"]
    killed = replace(state, journal=journal_during("reconfigure", "rebind/kw-1", image=spec().image))
    found = plan(killed)
    assert ids(found) == ["reclaim/kw-1", "rebind/kw-1"] and found.steps[1].operation == "reconfigure"


def test_interrupted_replacement_of_a_small_volume_is_completed_if_its_pod_is_not_ready():
    pods = [pod(0), pod(1, ready=False), pod(2)]
    state = live(options=spec(**GROW), pods=pods, extra=GROWN, journal=journal_during("reconfigure", "renew/kw-1"))
    assert ids(plan(state)) == ["renew/kw-1"]


def test_volumes_of_leaving_nodes_are_not_resized():
    state = live(4, extra=[sized_claim(number) for number in range(4)])
    assert resize.ordinals_with_too_small_claims(spec(**GROW), state) == [2, 1, 0]
    found = plan(state, **GROW, replicas=3)
    assert ids(found) == ["template/kw", "rebind/kw-2", "rebind/kw-1", "rebind/kw-0", "scale_in/kw-3"]


def test_resize_changes_only_storage_size_in_the_stored_options():
    state = cluster_with_small_claims()
    note = json.loads(resize.build_options_annotation_with_size(state, "20Gi"))
    assert list(note.items()) == sorted({**state.stored_options, "storage_size": "20Gi"}.items())
    both = ids(plan(state, **GROW, image=NEW))
    assert both[0] == "template/kw" and "upgrade/kw-2" in both, "the image is rolled out all the same"
    assert "reconfigure/kw-2" in ids(plan(state, **GROW, cache="2GiB"))
    assert "repair/StatefulSet/kw" not in ids(plan(state, **GROW))
    assert "repair/StatefulSet/kw" in ids(plan(state, **GROW, ui="nodeport"))


def test_recreated_statefulset_differs_only_in_its_claims():
    alive = statefulset(spec())
    alive["metadata"]["annotations"]["of/others"] = "kept"
    alive["metadata"]["managedFields"] = [{"manager": "x"}]
    alive["spec"]["template"]["spec"]["dnsPolicy"] = "ClusterFirst"  # a default of the server, part of the revision
    alive["spec"]["volumeClaimTemplates"][0]["status"] = {"phase": "Pending"}
    template = copy.deepcopy(alive["spec"]["template"])
    alive["spec"]["template"]["metadata"]["creationTimestamp"] = None
    alive["spec"]["volumeClaimTemplates"].append({"metadata": {"name": "logs"}})
    before = copy.deepcopy(alive)
    made = resize.build_recreated_statefulset(alive, "20Gi", "the note")
    assert alive == before and made["spec"]["template"] == template
    assert made["spec"]["volumeClaimTemplates"][1:] == [{"metadata": {"name": "logs"}}]
    assert volumes.claim_template_size(made) == "20Gi" and "status" not in made["spec"]["volumeClaimTemplates"][0]
    notes = {**KEPT_BY_ARGO, "of/others": "kept", "kaiwudb.kubernetes/options": "the note"}
    assert made["metadata"]["annotations"] == notes
    assert set(made) == {"apiVersion", "kind", "metadata", "spec"}
    assert set(made["metadata"]) == {"name", "namespace", "labels", "annotations"}
    assert made["spec"]["updateStrategy"]["rollingUpdate"]["partition"] == 3, "restarts nothing"


class Server(Client):
    """A server with a StatefulSet controller, which gives the template this revision."""

    def __init__(self, *objects, revision="r1"):
        super().__init__(Clock(), *objects)
        self.revision = revision

    def apply(self, obj, *, dry_run=False):
        made = copy.deepcopy(obj)
        if made["kind"] == STS:
            made["metadata"].update(uid="sts-2", generation=1)
            made["status"] = {"observedGeneration": 1, "updateRevision": self.revision}
        return super().apply(made, dry_run=dry_run)


def context(client, **given):
    ctx = run_context(client, options=spec(**{**GROW, **given}))
    ctx.engine = Engine(THREE_ROWS)
    ctx.refresh_observed_state()
    return ctx


def context_and_server(*more, storage="local", volumes="retain", **server):
    """Return the context of a run that enlarges the claims of a cluster, and its server, which also has `more`."""
    objects = single_steps.existing_objects(cluster_with_small_claims(of={"storage": storage}))
    client = Server(*objects, *more, **server)
    return context(client, storage=storage, volumes=volumes), client


TEMPLATE = Step(Kind.TEMPLATE, "kw", title="", operation=OperationName.RECONFIGURE)


def test_recreated_statefulset_has_the_new_size_and_touches_no_pod():
    ctx, client = context_and_server()

    def others():
        return {key: item for key, item in client.objects.items() if key[0] in ("Pod", PVC, PV)}

    before = others()
    resize_claim_template(ctx, TEMPLATE)
    alive = client.objects[STS, "kw"]
    assert volumes.claim_template_size(alive) == "20Gi" and others() == before and not ctx.observed.journal.recreate
    assert alive["spec"]["template"] == statefulset(spec())["spec"]["template"]
    assert alive["spec"]["updateStrategy"]["rollingUpdate"]["partition"] == 0
    assert json.loads(alive["metadata"]["annotations"]["kaiwudb.kubernetes/options"])["storage_size"] == "20Gi"
    assert "20Gi" in ctx.handover.lines[-1]
    # The journal has the new StatefulSet before the old one is deleted.
    assert client.writes[:3] == ["apply ConfigMap/kw-journal", "delete StatefulSet/kw", "apply StatefulSet/kw"]


def test_resize_that_recreates_the_statefulset_restarts_no_pod():
    ctx, client = context_and_server(revision="r2")
    resize_claim_template(ctx, TEMPLATE)
    assert client.objects[STS, "kw"]["spec"]["updateStrategy"]["rollingUpdate"]["partition"] == 3


def server_after_killed_recreation(writes):
    ctx, client = context_and_server()
    with killed(client, writes + 1, before=True):
        resize_claim_template(ctx, TEMPLATE)
    return client


def test_statefulset_recreation_killed_at_any_write_is_completed_by_the_next_run():
    """After the old StatefulSet is deleted, the next run need not give the size."""
    ctx, whole = context_and_server()
    resize_claim_template(ctx, TEMPLATE)
    assert len(whole.writes) == 5
    for after in range(5):
        client = server_after_killed_recreation(after)
        state = replace(look.read_cluster_objects(client, NAMES), nodes=tuple(THREE_ROWS))
        assert state.replicas == 3 and state.image == spec().image, "it counts as there"
        wanted = spec_for(state, **({} if after > 1 else GROW))
        assert wanted.storage_size == "20Gi" and wanted.replicas == 3
        planned = plan_cluster(wanted, state, PROFILES["kwdb"], kube_nodes=None)
        assert ids(planned)[0] == "template/kw" and "create/StatefulSet/kw" not in ids(planned)
        assert not [name for name in ids(planned) if name.startswith(("upgrade", "reconfigure"))], "nothing else rolls"
        ctx = context(client)
        resize_claim_template(ctx, TEMPLATE)
        assert client.objects[STS, "kw"]["spec"] == whole.objects[STS, "kw"]["spec"]
        assert not ctx.observed.journal.recreate


def test_next_run_after_a_killed_resize_can_request_another_size():
    client = server_after_killed_recreation(2)
    assert (STS, "kw") not in client.objects
    resize_claim_template(context(client, storage_size="30Gi"), TEMPLATE)
    assert volumes.claim_template_size(client.objects[STS, "kw"]) == "30Gi"


NOT_BEGUN = "the driver of its storage class has not begun to expand it to 20Gi"
FAILED = {"type": "ControllerResizeError", "status": "True", "message": "no disk is that large"}


def resize_status(phase):
    return {"allocatedResourceStatuses": {"storage": phase}}


@pytest.mark.parametrize(
    ("status", "why"),
    [
        ({"capacity": {"storage": "20Gi"}}, ""), ({"capacity": {"storage": "21Gi"}}, ""),
        ({"capacity": {"storage": "10Gi"}}, NOT_BEGUN), ({}, NOT_BEGUN),
        ({"conditions": [{**FAILED, "status": "False"}]}, NOT_BEGUN),
        ({"conditions": [{"type": "Resizing", "status": "True"}]}, "is being resized"),
        (resize_status("NodeResizePending"), "is being resized"),
        ({"conditions": FILE_SYSTEM_PENDING}, "its file system grows soon, or when the pod restarts"),
    ],
)  # fmt: skip
def test_claim_counts_as_expanded_if_its_capacity_is_large_enough(status, why):
    found = resize.check_claim_expanded({**sized_claim(0), "status": status}, "20Gi", lambda _holds: 0.0)
    assert (found.done, found.never, found.why) == (not why, "", why and f"claim datadir-kw-0: {why}")


@pytest.mark.parametrize(
    ("status", "why", "patience"),
    [
        ({"conditions": [FAILED]}, "cannot be resized: no disk is that large", 30.0),
        ({"conditions": [{"type": "NodeResizeError", "status": "True"}]}, "cannot be resized: NodeResizeError", 30.0),
        (resize_status("NodeResizeInfeasible"), "can never grow to 20Gi (NodeResizeInfeasible): the storage driver gives no reason", 5.0),
        ({**resize_status("ControllerResizeInfeasible"), "conditions": [FAILED]},
         "can never grow to 20Gi (ControllerResizeInfeasible): no disk is that large", 5.0),
    ],
)  # fmt: skip
def test_failed_expansion_shows_the_reason_of_the_storage_driver(status, why, patience):
    """If the driver reports both, a permanent failure ends the wait sooner than one that it retries."""
    found = resize.check_claim_expanded({**sized_claim(0), "status": status}, "20Gi", lambda _holds: 0.0)
    assert found == Verdict.stuck(f"claim datadir-kw-0 {why}", reason="resize_failed", patience=patience)


def test_expansion_does_not_wait_for_a_file_system_that_grows_when_its_pod_restarts():
    seconds_pending = Mock(return_value=30.0)
    assert resize.check_claim_expanded(sized_claim(0, conditions=FILE_SYSTEM_PENDING), "20Gi", seconds_pending) == DONE
    seconds_pending.assert_called_once_with(True)


EXPAND = Step(Kind.EXPAND, "kw", title="", operation=OperationName.RECONFIGURE)


def context_with_expanding_claims(**status):
    ctx, client = context_and_server(**DYNAMIC)

    def grows():
        for number in range(3):
            item = client.objects[PVC, f"datadir-kw-{number}"]
            item["status"] = status or {"capacity": dict(item["spec"]["resources"]["requests"])}

    client.on_watch = grows
    return ctx, client


def test_claims_are_expanded_together():
    ctx, client = context_with_expanding_claims()
    expand_claims(ctx, EXPAND)
    assert [volumes.requested_size(client.objects[PVC, f"datadir-kw-{number}"]) for number in range(3)] == ["20Gi"] * 3
    assert re.match("3 .* 20Gi", ctx.handover.lines[-1])
    client.writes.clear()
    expand_claims(ctx, EXPAND)
    assert client.writes == []


def test_claim_that_is_not_bound_is_not_expanded():
    """The API server would refuse this. A later run expands the claim."""
    ctx, client = context_with_expanding_claims()
    del client.objects[PVC, "datadir-kw-1"]["spec"]["volumeName"]
    expand_claims(ctx, EXPAND)
    assert volumes.requested_size(client.objects[PVC, "datadir-kw-1"]) == "10Gi"
    assert re.match("2 .* 20Gi", ctx.handover.lines[-1])


def test_claim_of_a_pod_that_is_not_added_yet_is_not_expanded():
    ctx, client = context_with_expanding_claims()
    client.put(sized_claim(3))
    ctx = ctx.with_spec(spec(**DYNAMIC, **GROW, replicas=4))
    expand_claims(ctx, EXPAND)
    assert "patch PersistentVolumeClaim/datadir-kw-3" not in client.writes


def test_expansion_reports_file_systems_that_grow_only_when_their_pods_restart():
    ctx, client = context_with_expanding_claims(capacity={"storage": "10Gi"}, conditions=FILE_SYSTEM_PENDING)
    # An earlier call has recorded this.
    ctx.handover.timers.resizing.update({f"datadir-kw-{number}": 0.0 for number in range(3)})
    client.on_watch()
    expand_claims(ctx, EXPAND)
    assert ctx.handover.lines[-2].startswith("datadir-kw-0, datadir-kw-1, datadir-kw-2: ")


def test_impossible_expansion_fails_with_its_reason(monkeypatch):
    ctx, client = context_with_expanding_claims(allocatedResourceStatuses={"storage": "ControllerResizeInfeasible"})
    use_clock(monkeypatch, client.clock)
    with refused("resize_failed", "20Gi"):
        expand_claims(ctx, EXPAND)


@pytest.fixture
def gates(monkeypatch):
    """Let all gates pass, and count how often they are checked."""
    made = Mock(return_value=[])
    monkeypatch.setattr(disruption, "check_before_disruption", made)
    monkeypatch.setattr(gates_of_scale, "check_before_scale_in", made)
    monkeypatch.setattr(gates_of_scale, "check_node_is_empty", made)
    monkeypatch.setattr(Context, "read_health", lambda _self: None)
    return made


REBIND = Step(Kind.REBIND, "kw-1", title="", operation=OperationName.RECONFIGURE, pod="kw-1")


def test_claim_replacement_enlarges_the_volume_before_it_deletes_the_claim():
    ctx, client = context_and_server(statefulset(spec(**GROW)))
    delete_small_claim(ctx, REBIND)
    # The volume first: the new claim must find it large enough.
    assert client.writes == ["patch PersistentVolume/db.kw-1", "delete PersistentVolumeClaim/datadir-kw-1"]
    assert client.objects[PV, "db.kw-1"]["spec"]["capacity"]["storage"] == "20Gi"


def test_claim_replacement_checks_the_gates_again_before_it_ends_the_pod(gates):
    """Another node may have failed meanwhile. The claim is deleted by then, so the message does not say that nothing was changed."""
    gates.side_effect = [[], [Gate("nodes_needed", "2", "≥ 3", False, "Too few nodes.")]]
    ctx, client = context_and_server(statefulset(spec(**GROW)))
    with refused("nodes_needed"):
        do_step(ctx, REBIND)
    assert ctx.handover.changed
    assert client.writes[1:] == ["delete PersistentVolumeClaim/datadir-kw-1"]


def test_resize_by_another_claim_is_refused_if_the_volume_is_being_deleted(gates):
    ctx, client = context_and_server(statefulset(spec(**GROW)), being_deleted(volume(1, uid="claim-1")))
    with refused("volume_going", untouched=client):
        do_step(ctx, REBIND)


def test_claim_replacement_keeps_a_claim_that_is_large_enough(gates):
    ctx, client = context_and_server(sized_claim(1, "20Gi"))
    assert claims.gates_before_claim_replacement(ctx, REBIND) == [] and gates.call_count == 0
    delete_small_claim(ctx, REBIND)
    assert client.writes == []


def test_resize_by_another_claim_checks_the_gates_if_the_old_claim_is_gone_but_its_pod_serves(gates):
    """The pod must end before a new one can use the new claim."""
    _ctx, client = context_and_server()
    del client.objects[PVC, "datadir-kw-1"]
    claims.gates_before_claim_replacement(context(client), REBIND)
    assert gates.call_count == 1


@pytest.mark.parametrize(
    ("there", "lives", "given"),
    [
        (pod(1, ready=False), False, 0),
        (pod(1, ready=False, deleting=True), True, 0),
        (pod(1, ready=False), True, 1),  # the engine still reports the database as live
    ],
)
def test_claim_replacement_needs_no_gates_if_the_pod_is_down_or_ends(there, lives, given, gates):
    ctx, _client = context_and_server(there)
    ctx.observed = replace(ctx.observed, nodes=(row(1, 0), row(2, 1, is_live=lives), row(3, 2)))
    claims.gates_before_claim_replacement(ctx, REBIND)
    assert gates.call_count == given


RENEW = Step(Kind.RENEW, "kw-1", title="", operation=OperationName.RECONFIGURE, pod="kw-1")


@pytest.mark.parametrize("policy", ["retain", "archive", "delete"])
def test_replacement_of_a_small_volume_decommissions_the_node_before_it_deletes_the_claim(policy, gates, monkeypatch):
    provisioned = {"kind": PV, "metadata": {"name": "db.kw-1"}, "spec": {"persistentVolumeReclaimPolicy": "Delete"}}
    ctx, client = context_and_server(provisioned, **DYNAMIC, volumes=policy)
    order = []
    monkeypatch.setattr(decommission, "decommission_node", lambda _ctx, _step, node: order.append(node))
    monkeypatch.setattr(scale, "check_pod_joined", lambda _ctx, _pod: DONE)
    monkeypatch.setattr(identity, "record_store_identities", lambda _ctx: order.append("record"))
    later_claims = [sized_claim(1, "20Gi"), being_deleted(sized_claim(1))]
    client.on_watch = lambda: client.put(later_claims.pop())
    ctx.handover.timers.ranges_whole.count_seconds_true()
    do_step(ctx, RENEW)
    assert order == [2, "record"] and later_claims == [], "it waits until the larger claim exists"
    assert re.search("kw-1 .*node 2 .* 20Gi", ctx.handover.lines[-1])
    assert not ctx.handover.timers.ranges_whole, "the ranges must prove steady again"
    assert client.writes[-2:] == ["delete PersistentVolumeClaim/datadir-kw-1", "delete Pod/kw-1"]
    kept = client.objects[PV, "db.kw-1"]["spec"]["persistentVolumeReclaimPolicy"]
    assert kept == ("Retain" if policy == "archive" else "Delete")


@pytest.mark.parametrize(("nodes", "reason"), [(None, "engine_answers"), ((row(1, 0), row(3, 2)), "node_unknown")])
def test_replacement_of_a_small_volume_deletes_nothing_if_the_node_id_is_unknown(nodes, reason, request, monkeypatch):
    """If the engine stops answering between two steps, a member looks like a pod that never had a node."""
    ctx, client = context_and_server(**DYNAMIC)
    ctx.observed = replace(ctx.observed, nodes=nodes)
    ctx.refresh_database_nodes = ctx.refresh_observed_state = lambda: ctx.observed
    monkeypatch.setattr(Context, "read_health", lambda _self: None)
    use_clock(monkeypatch, client.clock)
    if nodes:
        request.getfixturevalue("gates")
    with refused(reason, untouched=client):
        do_step(ctx, RENEW)


@pytest.mark.parametrize(("size", "checks"), [("10Gi", 1), ("20Gi", 0)])
def test_replacement_of_a_small_volume_checks_no_gates_once_the_new_claim_exists(gates, size, checks):
    ctx, _client = context_and_server(sized_claim(1, size), **DYNAMIC)
    gates_before_decommission_for_resize(ctx, RENEW)
    assert gates.call_count == checks


def test_claim_that_has_grown_since_it_was_observed_is_not_deleted(gates, monkeypatch):
    ctx, client = context_and_server(**DYNAMIC)
    client.put(sized_claim(1, "20Gi"))
    monkeypatch.setattr(identity, "record_store_identities", lambda _ctx: None)
    replace_volume(ctx, RENEW)
    assert client.writes == []


def test_every_run_warns_until_a_file_system_has_grown(clock):
    world = World(clock)
    status = world["PersistentVolumeClaim/datadir-kw-1"].setdefault("status", {})
    status.update(capacity={"storage": "5Gi"}, conditions=[{"type": "FileSystemResizePending", "status": "True"}])
    assert "kw-1: its file system still has 5Gi" in str(run_once(world)["warnings"])
    status["conditions"] = []
    assert "file system" not in str(run_once(world)["warnings"])
