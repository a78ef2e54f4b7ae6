# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""The checks of the kill matrix find every defect, and no point is skipped. This needs no cluster."""

import copy
import json

import pytest

from tests.e2e.faults.kill.chain import Walk
from tests.e2e.faults.kill.state import ID, RETIRED, Found, Wanted, list_differences
from tests.e2e.faults.proxy import Reset, parse_request
from tests.e2e.faults.runner import Kill

pytestmark = pytest.mark.subjects("simulator")


IMAGE = "kwdb-standin:3.2.91"
NOTES = {"annotations": {ID: "the-id"}}


def build_healthy_state():
    """Return the state of a healthy cluster with three nodes."""
    names = [f"kw-{ordinal}" for ordinal in range(3)]
    containers = {"containers": [{"image": IMAGE}]}
    journal = {"operation": {}, "initialized": {"at": "then"}, "initializing": {}, "cluster_id": "the-id"}
    objects = {
        "StatefulSet": {"kw": {"spec": {"replicas": 3, "template": {"spec": containers}}, "status": {"updateRevision": "r2"}}},
        "Pod": {
            name: {
                "metadata": {"labels": {"controller-revision-hash": "r2"}}, "spec": containers,
                "status": {"phase": "Running", "conditions": [{"type": "Ready", "status": "True"}]},
            }
            for name in names
        },
        "PersistentVolumeClaim": {f"datadir-{name}": {"metadata": NOTES, "status": {"phase": "Bound"}} for name in names},
        "Lease": {"kw-lock": {"spec": {"holderIdentity": ""}}},
        "ConfigMap": {"kw-journal": {"data": {"journal": json.dumps(journal)}}},
    }  # fmt: skip
    row = {"build": "V3.2.91", "is_live": "true", "is_available": "true", "is_decommissioning": "false"}
    gone = {**row, "id": "4", "address": "NULL", "is_live": "false", "is_decommissioning": "true"}
    rows = [{**row, "id": str(at), "address": f"{name}.kw.ns:26257"} for at, name in enumerate(names, 1)]
    volumes = {f"ns.{name}": {"metadata": NOTES, "status": {"phase": "Bound"}} for name in names}
    ids = dict.fromkeys(names, "the-id")
    return copy.deepcopy(Found("kw", "ns", objects, volumes, [*rows, gone], ids, sorted(volumes)))


def _change_journal(found, **change):
    kept = found.objects["ConfigMap"]["kw-journal"]["data"]
    kept["journal"] = json.dumps({**json.loads(kept["journal"]), **change})


def _pod(found):
    return found.objects["Pod"]["kw-2"]


def _volume(found):
    return found.volumes["ns.kw-0"]


UNBOUND = {"metadata": {}, "status": {}}
DEFECTS = {
    "no StatefulSet": (lambda f: f.objects.pop("StatefulSet"), "no StatefulSet"),
    "replicas": (lambda f: f.objects["StatefulSet"]["kw"]["spec"].update(replicas=4), "4 replicas"),
    "pod missing": (lambda f: f.objects["Pod"].pop("kw-1"), "pods are"),
    "preparer left": (lambda f: f.objects["Pod"].update({"kw.volume-1": {}}), "pods are"),
    "old image": (lambda f: _pod(f)["spec"].update(containers=[{"image": "old:1"}]), "kw-2 runs old:1"),
    "old template": (lambda f: _pod(f)["metadata"]["labels"].update({"controller-revision-hash": "r1"}), "newest"),
    "not ready": (lambda f: _pod(f)["status"].update(conditions=[]), "kw-2 is Running"),
    "being deleted": (lambda f: _pod(f)["metadata"].update(deletionTimestamp="now"), "being deleted"),
    "claim left": (lambda f: f.objects["PersistentVolumeClaim"].update({"datadir-kw-3": UNBOUND}), "claims are"),
    "volume left": (lambda f: f.volumes.update({"ns.kw-3": UNBOUND}), "volumes are"),
    "directory left": (lambda f: f.directories.append("ns.kw-3"), "directories"),
    "volume released": (lambda f: _volume(f)["status"].update(phase="Released"), "is Released"),
    "volume retired": (lambda f: _volume(f)["metadata"]["annotations"].update({RETIRED: "then"}), "left by a node"),
    "volume of another": (lambda f: _volume(f)["metadata"]["annotations"].update({ID: "another"}), "stamped"),
    "lock held": (lambda f: f.objects["Lease"]["kw-lock"]["spec"].update(holderIdentity="dead"), "held by dead"),
    "no lock": (lambda f: f.objects.pop("Lease"), "lock is missing"),
    "no journal": (lambda f: f.objects.pop("ConfigMap"), "no journal"),
    "under way": (lambda f: _change_journal(f, operation={"name": "upgrade"}), "upgrade is under way"),
    "forgotten": (lambda f: _change_journal(f, initialized={}), "initialized"),
    "still initialising": (lambda f: _change_journal(f, initializing={"since": "then"}), "init is under way"),
    "other id": (lambda f: _change_journal(f, cluster_id="another"), "journal says another"),
    "two clusters": (lambda f: f.ids.update({"kw-2": "another"}), "another"),
    "node missing": (lambda f: f.rows.pop(1), "nodes that stay"),
    "one node more": (lambda f: f.rows[3].update(is_decommissioning="false", address="kw-3.kw"), "nodes that stay"),
    "node leaving": (lambda f: f.rows[2].update(is_decommissioning="true"), "nodes that stay"),
    "node silent": (lambda f: f.rows[0].update(is_available="false"), "not live"),
    "old build": (lambda f: f.rows[0].update(build="V3.2.90"), "V3.2.90"),
    "left with replicas": (lambda f: f.holders.add("4"), "still hold"),
}


def test_state_comparison_finds_no_difference_in_a_healthy_cluster():
    assert list_differences(build_healthy_state(), Wanted(3, IMAGE), "the-id") == []


@pytest.mark.parametrize("defect", DEFECTS)
def test_state_comparison_reports_each_kind_of_defect(defect):
    found = build_healthy_state()
    spoil, word = DEFECTS[defect]
    spoil(found)
    assert word in " ".join(list_differences(found, Wanted(3, IMAGE), "the-id"))


def test_state_comparison_reports_a_changed_cluster_id():
    assert "it was the-first" in " ".join(list_differences(build_healthy_state(), Wanted(3, IMAGE), "the-first"))


@pytest.mark.parametrize(
    ("kind", "labels"),
    [("Lease", {}), ("Pod", {}), ("PersistentVolumeClaim", {}), ("Service", {"app.kubernetes.io/instance": "kw"})],
)
def test_state_comparison_reports_an_object_left_after_a_removal(kind, labels):
    found = Found("kw", "ns", {kind: {"one": {"metadata": {"labels": labels}}}})
    assert list_differences(found, Wanted(0)) == [f"left behind: {kind} one"]


@pytest.mark.parametrize(("left", "differences"), [([], []), (["ns.kw-0"], ["left behind: directory ns.kw-0"])])
def test_state_comparison_reports_directories_left_after_a_removal(left, differences):
    assert list_differences(Found("kw", "ns", {}, directories=left), Wanted(0)) == differences


class Traffic:
    """Reports requests to a kill like the proxy. ``dead_with`` are those that were answered before the kill."""

    def __init__(self, number):
        self.relayed = []
        self.dead_with = None
        self.kill = Kill(number)
        self.kill.arm(self, self._die)  # sets on_request and on_answer

    def _die(self):
        self.dead_with = list(self.relayed)

    def send(self, method, target):
        """Send a request and return whether it has reached the server."""
        request = parse_request(1, method, target)
        if self.on_request(request) == Reset("before"):
            return False
        self.on_answer(request)
        self.relayed.append(target)
        return True


def test_no_request_reaches_the_server_after_the_kill_point():
    traffic = Traffic(2)
    one, two = "/api/v1/namespaces/ns/configmaps/one", "/api/v1/namespaces/ns/pods/kw-0/exec?command=timeout"
    traffic.send("GET", one)
    traffic.send("POST", "/apis/authorization.k8s.io/v1/selfsubjectaccessreviews")
    traffic.send("PATCH", one)
    assert traffic.dead_with is None
    traffic.send("GET", two)
    assert traffic.kill.victim.sort == "exec"
    assert traffic.dead_with[-1] == one
    assert not traffic.send("PATCH", one)


def test_each_kill_point_is_tried_once_although_request_counts_vary():
    walk = Walk(1, 1, counted=3)
    taken = []
    requests = iter([3, 3, 2, 4, 4, 4])  # number of requests of each run; it varies because runs poll
    while not walk.over:
        if next(requests) >= walk.number:
            taken.append(walk.number)
            walk.killed()
        else:
            walk.ended_early()
    assert taken == [1, 2, 3, 4]
