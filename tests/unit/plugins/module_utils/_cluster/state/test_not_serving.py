# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Messages about a pod that does not serve, in errors and in the status: its Kubernetes node, its claim, crashes
and lost data.
"""

import re

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.not_serving import (
    describe_pods_that_lost_their_data,
    describe_start_failure_and_restarts,
    explain_pod_outage,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.status import status
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.status.status_lines import _format_node_note
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.call import ModuleCall
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.errors import TaskError

from tests.support.cluster.factories import kube_node, live, pod, removed_row, row, spec
from tests.support.cluster.runs import KW

NO_ROOM = "0/5 nodes are available: 1 Insufficient memory"
TAINT = {"key": "disk", "value": "", "effect": "NoSchedule"}
CORDONED, TAINTED = kube_node("w2", cordoned=True), kube_node("w2", taints=[TAINT])


def unscheduled_pod(message=NO_ROOM, **spec):
    """Return pod kw-1, which cannot be scheduled. Its volume is on w2."""
    made = pod(1, unschedulable=message)
    del made["spec"]["nodeName"]
    made["spec"].update(spec)
    return made


def cluster_with(found, kube_node, **more):
    """Return a cluster with this pod kw-1, or without it if it is None. `kube_node` is w2."""
    return live(pods=[pod(0), *([found] if found else []), pod(2)], kube_nodes={"w2": kube_node}, **more)


def note_in_status(state, log_error=""):
    """Return the note about the pod kw-1 in the status. `log_error` is the last error in its log."""
    return _format_node_note(status.build_node_entries(state, {}, None, {"kw-1": log_error})[1])


@pytest.mark.parametrize(
    ("found", "node", "problem"),
    [
        (unscheduled_pod(), CORDONED, "is cordoned"),
        (unscheduled_pod(), kube_node("w2", ready=False, taints=[TAINT]), "is not ready"),
        (unscheduled_pod(), TAINTED, "has the taint disk:NoSchedule"),
        (unscheduled_pod(), None, "does not exist any more"),
        (None, CORDONED, "is cordoned"),
        (pod(1, ready=False), kube_node("w2", ready=False), "is not ready"),
        pytest.param(pod(1, ready=False, deleting=True), TAINTED, "has the taint disk:NoSchedule", id="evicted"),
    ],
)
def test_problem_of_the_kubernetes_node_explains_why_a_pod_does_not_serve(found, node, problem):
    state = cluster_with(found, node)
    assert explain_pod_outage(state, "kw-1") == f"kw-1 belongs on Kubernetes node w2, which {problem}"
    assert note_in_status(state) == f"waits: w2 {problem}"


@pytest.mark.parametrize(
    ("found", "node", "outage", "note"),
    [
        (unscheduled_pod(tolerations=[{"operator": "Exists"}]), TAINTED, f"cannot be scheduled: {NO_ROOM}", f"not ready; cannot be scheduled: {NO_ROOM}"),
        (pod(1, ready=False), CORDONED, "is not ready on Kubernetes node w2", "not ready"),
        (pod(1, ready=False, exit_code=1, restarts=1), CORDONED, "crashes: exit code 1",
         "not ready; crashes: exit code 1; restarted 1 time, last after: exit code 1"),
        (None, kube_node("w2"), "does not exist", "does not exist"),
        (pod(1, restarts=26), kube_node("w2"), "is ready on Kubernetes node w2, but no other node reaches it", "restarted 26 times"),
    ],
)  # fmt: skip
def test_pod_that_does_not_serve_has_its_cause_in_the_outage_message_and_in_its_status_note(found, node, outage, note):
    state = cluster_with(found, node)
    assert (explain_pod_outage(state, "kw-1"), note_in_status(state)) == (f"kw-1 {outage}", note)


def test_message_about_a_crashing_pod_says_how_often_and_why_it_was_restarted():
    back_off = "back-off 5m0s restarting failed container=kaiwudb pod=kw-1_db(2ed3d72c-c792)"
    crashing = pod(1, ready=False, waiting=("CrashLoopBackOff", back_off), restarts=7)
    last = {"terminated": {"reason": "OOMKilled", "exitCode": 137}}
    crashing["status"]["containerStatuses"][0]["lastState"] = last
    assert note_in_status(cluster_with(crashing, kube_node("w2")), "no space left on device") == (
        "not ready; cannot start: CrashLoopBackOff; restarted 7 times, last after: OOMKilled, exit code 137 "
        "(deploy with a larger memory); no space left on device"
    )


def test_message_about_a_pod_that_does_not_serve_names_its_claim_without_a_volume():
    unbound = cluster_with(unscheduled_pod("pod has unbound immediate PersistentVolumeClaims"), kube_node("w2"))
    unbound.claims["datadir-kw-1"]["status"] = {"phase": "Pending"}
    assert describe_start_failure_and_restarts(unbound, "kw-0") == ""
    assert note_in_status(unbound) == "not ready; claim datadir-kw-1 is Pending"
    assert explain_pod_outage(unbound, "kw-1") == "kw-1 has no volume, because claim datadir-kw-1 is Pending"


def test_message_about_a_missing_pod_names_no_taint_that_its_template_tolerates():
    tolerant = spec(tolerations=[{"key": "disk", "operator": "Exists"}])
    without_taint = note_in_status(cluster_with(None, kube_node("w2")))
    assert note_in_status(cluster_with(None, TAINTED, options=tolerant)) == without_taint


def test_message_about_an_unscheduled_pod_names_the_cordon_and_not_the_draining():
    """The engine reports a drained node as draining until it is back."""
    rows = [row(1, 0), row(2, 1, is_draining=True, is_live=False), row(3, 2)]
    assert note_in_status(cluster_with(unscheduled_pod(), CORDONED, nodes=rows)) == "waits: w2 is cordoned"
    assert note_in_status(cluster_with(pod(1, ready=False), CORDONED, nodes=rows)) == "not ready"
    assert note_in_status(live(nodes=[row(2, 1, is_draining=True)])) == "draining"


# ---- causes that only logs and events contain


def waiting_database(reason, restarts=0):
    """Return the status of a database container that waits for this reason."""
    return {"name": "kaiwudb", "restartCount": restarts, "state": {"waiting": {"reason": reason}}}


def test_message_about_a_crashing_pod_has_the_last_error_of_its_log(world, monkeypatch):
    """If the plan cannot be created, the status says so instead of reporting no drift."""
    world.disk_dies(2)
    world["Pod/kw-2"]["status"]["containerStatuses"] = [waiting_database("CrashLoopBackOff", 7)]
    read = set()

    def logs(_namespace, name, *_what, **_how):
        read.add(name)
        return 'E1 x\nERROR: address already in use\nFailed running "start"\n'

    def refuse(*_args, **_how):
        raise TaskError("another run holds a canary", "held")

    monkeypatch.setattr(world, "logs", logs)
    monkeypatch.setattr(status.planning, "plan_deployment", refuse)
    found = status.read_cluster_info(world, KW, ModuleCall())
    assert read == {"kw-2"} and "address already in use" in found["nodes"][2]["trouble"]
    assert any(re.search("drift .*: another run holds a canary", line) for line in found["status"])


def test_message_about_a_pod_that_does_not_serve_names_the_volume_that_cannot_be_mounted(world):
    world["Pod/kw-2"]["status"] = {"phase": "Pending", "containerStatuses": [waiting_database("ContainerCreating")]}
    failed = 'MountVolume.NewMounter initialization failed for volume "db.kw-2" : path "/data/db.kw-2" does not exist'
    world.events = lambda *_of: [{"reason": "FailedMount", "message": failed}]
    troubles = [item["trouble"] for item in status.read_cluster_info(world, KW, ModuleCall())["nodes"]]
    assert troubles == [None, None, 'cannot mount its volume: path "/data/db.kw-2" does not exist']


@pytest.mark.parametrize(
    ("old_node", "pods"), [(row(2, 1, is_live=False), ["kw-1"]), (row(2, 1), []), (removed_row(2, 1), [])], ids=["dead", "live", "decommissioned"]
)  # fmt: skip
def test_message_says_that_a_pod_lost_its_data_if_it_serves_at_the_address_of_a_dead_node(old_node, pods):
    assert list(describe_pods_that_lost_their_data(live(nodes=[row(1, 0), old_node, row(3, 2), row(4, 1)]))) == pods
