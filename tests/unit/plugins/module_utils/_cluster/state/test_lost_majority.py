# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""A cluster in which most nodes are down or have lost their data: how that is found, and what playbooks say."""

import contextlib
from http.server import BaseHTTPRequestHandler

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.context.unready_pods import (
    list_pods_without_data,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.journal import Journal, Operation
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.lost_majority import (
    check_majority,
    explain_lost_majority,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.status.status import read_cluster_info
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.steps.health import check_pods_serve
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.call import ModuleCall
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube.errors import KubeError
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._modules.kaiwudb_node_replace import ReplaceTask

from tests.support.cluster.factories import live, pod, without_engine
from tests.support.cluster.fakes import Client
from tests.support.cluster.runs import KW, context, refused, run_once
from tests.support.cluster.volume_factories import PV, bound_claim
from tests.support.cluster.world import World
from tests.support.idle_relay import serve


class WorldThatNeedsMajority(World):
    """A world in which no pod is ready while the database lacks a majority of its nodes."""

    def _cannot_serve(self, pod, directory):
        up = sum(map(self._is_node_ready, ("w1", "w2", "w3")))
        return up < 2 or super()._cannot_serve(pod, directory)


def cluster_with_dead_nodes(clock, *nodes, gone):
    """Create a cluster of three nodes, of which these are down."""
    world = WorldThatNeedsMajority(clock)
    for node in nodes:
        world.node_dies(node, gone=gone)
    return world


@pytest.mark.parametrize("gone", [True, False], ids=["lost", "down"])
@pytest.mark.parametrize("lost", [("w2", "w3"), ("w2", "w3", "w4")], ids=["a-node-is-free", "no-node-is-free"])
def test_replacement_is_refused_at_once_if_the_majority_is_lost_or_down(clock, lost, gone):
    world = cluster_with_dead_nodes(clock, *lost, gone=gone)
    began = clock.now
    with refused("engine_answers", "restore a backup", untouched=world):
        run_once(world, ReplaceTask, node="2")
    assert clock.now - began < 5.0


def test_deploy_fails_within_a_minute_if_the_majority_is_lost(clock):
    world = cluster_with_dead_nodes(clock, "w2", "w3", gone=True)
    noted = world.journal.begin_pod_replacement({"pod": "kw-2"}, "ann", "2026-11-23T09:00:00Z")
    world["ConfigMap/kw-journal"]["data"] = noted.to_configmap_data()
    began = clock.now
    with refused("majority_lost", "restore a backup: "):
        run_once(world)
    assert clock.now - began < 60.0


def test_replacement_refused_without_a_majority_leaves_no_journal_entry_and_works_later(clock):
    world = cluster_with_dead_nodes(clock, "w2", "w3", gone=False)
    with refused("engine_answers", "1 of them"):
        run_once(world, ReplaceTask, node="2", lost=True)
    assert world.journal.replacing == {} and world.journal.operation == Operation()
    world["Node/w2"]["status"]["conditions"][0]["status"] = "True"
    world.settle()
    assert run_once(world, ReplaceTask, node="2", lost=True)["steps"][-1] == "drained/kw-2"


@pytest.mark.parametrize(
    ("lost", "gone", "outlook"),
    [
        pytest.param(("w2", "w3"), True, "data is missing", id="disks-lost"),
        pytest.param(("w2", "w3"), False, "answers again", id="nodes-not-ready"),
        pytest.param(("w3",), True, "", id="one-node-lost"),
    ],
)
def test_status_reports_a_lost_majority(clock, lost, gone, outlook):
    lines = read_cluster_info(cluster_with_dead_nodes(clock, *lost, gone=gone), KW, ModuleCall())["status"]
    assert [outlook in line for line in lines if line.startswith("  majority")] == ([True] if outlook else [])


class UninitializedHealthEndpoint(BaseHTTPRequestHandler):
    """The health endpoint of a database node without data, in a cluster that was initialized before."""

    def do_GET(self):
        self.send_response(503)
        self.end_headers()
        self.wfile.write(b'{"error": "node is waiting for cluster initialization", "code": 14}')


class WorldWithEmptyDisks(World):
    """A world in which the disks of two pods were replaced: all pods run, but none is ready."""

    def _cannot_serve(self, _pod, _place):
        return True

    @contextlib.contextmanager
    def port_forward(self, _namespace, pod, _port, **_how):
        if pod == "kw-0":
            raise KubeError(0, "Unreachable", "timed out")
        yield self.address


def test_error_names_pods_that_run_without_their_data(clock):
    world = WorldWithEmptyDisks(clock)
    with serve(UninitializedHealthEndpoint) as world.address:
        world.settle()
        with refused("engine_answers", "kw-1 runs without its data.* kw-2 runs without", untouched=world):
            run_once(world, ReplaceTask, node="2")


def test_node_that_is_opening_its_store_has_not_lost_its_data(clock):
    world = WorldWithEmptyDisks(clock)
    world._answer_about_disk = lambda pod, _script: "000041.sst\n" * (pod == "kw-1")
    with serve(UninitializedHealthEndpoint) as world.address:
        world.settle()
        assert context(world).refresh_observed_state().emptied == {"kw-2"}


def test_wait_for_pods_asks_again_whether_they_have_their_data(clock):
    world = WorldWithEmptyDisks(clock)
    with serve(UninitializedHealthEndpoint) as world.address:
        world.settle()
        ctx = context(world)
        ctx.refresh_observed_state()
        assert check_pods_serve(ctx).never == "majority_lost"
    assert not check_pods_serve(ctx).never


@pytest.mark.parametrize(
    ("new_claims", "has_local_volumes", "reason"),
    [
        pytest.param((0, 1), False, "majority_lost", id="two-of-three"),
        pytest.param((1,), False, "", id="one-of-three"),
        pytest.param((0, 1), True, "", id="local-volumes-still-have-their-data"),
        pytest.param((0, 1, 2), False, "", id="no-claim-has-an-identity"),
    ],
)
def test_majority_is_lost_if_most_pods_got_new_empty_volumes(new_claims, has_local_volumes, reason):
    claims = [bound_claim(number, f"pvc-{number}") for number in new_claims]
    without = [] if has_local_volumes else [f"{PV}/db.kw-{number}" for number in range(3)]
    state = live(pods=[pod(number, ready=False) for number in range(3)], extra=claims, without=without)
    found = check_majority(without_engine(state))
    assert (found.done, found.never) == (not reason, reason)


def test_advice_for_two_pods_without_disks_is_to_restore_a_backup():
    """Status shows the causes separately, so the advice only names the pods."""
    pods = [pod(0, ready=False), *(pod(number, ready=False, waiting=("ContainerCreating", "")) for number in (1, 2))]
    text = explain_lost_majority(without_engine(live(pods=pods)), causes_known=True)
    assert text.startswith("2 of 3 ") and "(kw-1, kw-2)" in text and "restore a backup" in text


@pytest.mark.parametrize(
    ("stopped", "gone", "done", "reason", "advises_restore"),
    [
        pytest.param((2,), (), True, "", False, id="one-is-down"),
        pytest.param((1, 2), (), False, "", False, id="two-crash"),
        pytest.param((1, 2), ("w3",), False, "", True, id="one-crashes-and-one-node-is-gone"),
        pytest.param((1, 2), ("w2", "w3"), False, "majority_lost", True, id="two-nodes-are-gone"),
    ],
)
def test_majority_is_lost_for_good_only_if_most_pods_have_lost_their_data(stopped, gone, done, reason, advises_restore):
    crash = ("CrashLoopBackOff", "back-off")
    pods = [pod(number, ready=False, waiting=crash if number in stopped else None, restarts=3) for number in range(3)]
    state = without_engine(live(pods=pods, kube_nodes=dict.fromkeys(gone)))
    assert (check_majority(state).done, check_majority(state).never) == (done, reason)
    assert ("restore a backup" in explain_lost_majority(state)) is advises_restore


@pytest.mark.parametrize("state", [live(), without_engine(live(journal=Journal()))], ids=["answers", "is-new"])
def test_pods_are_not_asked_for_their_data_if_the_database_answers_or_is_new(clock, state):
    client = Client(clock)
    client.port_forward = lambda *_where, **_how: pytest.fail("a pod was asked")
    unready = state.with_replaced_objects(Pod={"kw-0": pod(0, ready=False)})
    assert list_pods_without_data(client, context(client).spec, unready) == frozenset()
