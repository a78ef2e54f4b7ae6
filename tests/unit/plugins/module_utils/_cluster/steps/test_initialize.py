# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""The initialisation of a cluster: it happens once (gate never_initialised), and stores of other clusters are
refused.
"""

import contextlib
from types import SimpleNamespace

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.gates.initialize import (
    check_before_initialization,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan.step import Step
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan.step_kinds import Kind
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.journal import Journal
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.steps import initialize
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube.errors import KubeError

from tests.support.cluster.factories import (
    ID,
    JOURNAL,
    claim,
    live,
    observed,
    pod,
    row,
    uninitialized,
    unready_pods,
    volume,
)
from tests.support.cluster.runs import do_step, refused
from tests.support.cluster.single_steps import STORE, THREE_ROWS, Engine, context, context_and_server

STEP = Step(Kind.INITIALIZE, title="")


@pytest.mark.parametrize("ordered", [False, True])
def test_initialization_refuses_a_pod_with_the_store_of_a_decommissioned_node(clock, ordered):
    """Its pod is ready and its node is live. Only a node that the journal lists as leaving is accepted."""
    known = Journal(leaving={"pods": ["kw-3"], "replicas": 3} if ordered else {})
    state = live(4, journal=known, nodes=[*THREE_ROWS, row(4, 3, is_decommissioning=True)])
    ctx, client = context_and_server(state, clock)
    ctx.engine = Engine()
    with contextlib.nullcontext() if ordered else refused("store_retired", "pod kw-3 "):
        initialize.verify_and_record_initialization(ctx, STEP)
    assert ctx.observed.journal.cluster_id == (ID if ordered else None)
    assert ordered or client.writes == []


@pytest.mark.parametrize(
    ("ids", "reason", "says"),
    [
        ((ID, ID, "other"), "two_clusters", f"kw-1 to {ID}, kw-2 to other"),
        (("other", "other", "other"), "cluster_id", f"other.*{ID}"),
    ],
)
def test_initialization_refuses_pods_with_stores_of_another_cluster(clock, monkeypatch, ids, reason, says):
    ctx, client = context_and_server(live(extra=[volume(0, **STORE)]), clock)
    ctx.engine = Engine()
    monkeypatch.setattr(ctx.engine, "read_cluster_id", lambda pod="kw-0": ids[int(pod[-1])])
    with refused(reason, says, resumable=False):
        initialize.verify_and_record_initialization(ctx, STEP)
    assert client.writes == []


@pytest.mark.parametrize(
    ("answers", "reason", "line"),
    [
        (["already"], "", ""),
        (["unready", "initialized"], "", "initialised at kw-0"),
        (["unready", "unready", "already"], "", ""),
        (["refused"], "init_refused", ""),
    ],
)
@pytest.mark.parametrize("begun", [{}, {"who": "bob"}])
def test_init_is_noted_in_the_journal_and_then_tried_until_the_first_pod_accepts_or_refuses_it(
    clock, answers, reason, line, begun
):
    """If the run is killed meanwhile, later runs know that the volumes may have data."""
    requested, left = [], list(answers)
    ctx, client = context_and_server(live(pods=unready_pods(), nodes=[], journal=Journal(initializing=begun)), clock)

    def init(first):
        stored = Journal.from_configmap(client.objects["ConfigMap", "kw-journal"])
        assert stored.initializing["who"] == begun.get("who", "ann")
        requested.append(first)
        if len(left) == 1:
            client.put(pod(0))
        return left.pop(0), "as the engine says"

    ctx.engine = SimpleNamespace(initialize_cluster=init)
    with refused(reason, "as the engine says") if reason else contextlib.nullcontext():
        initialize.initialize_cluster(ctx, STEP)
    assert requested == ["kw-0"] * len(answers) and ctx.handover.lines == ([line] if line else [])


def test_initialized_cluster_is_never_initialized_again(clock):
    """The first pod may have lost its store since. Then `init` would make a second cluster."""
    ctx, client = context_and_server(live(pods=[pod(0, ready=False)]), clock)
    ctx.engine = SimpleNamespace()
    initialize.initialize_cluster(ctx, STEP)
    assert client.sent == [] and initialize.gates_before_init(ctx, STEP) == []
    ctx.observed = live(pods=[pod(0, ready=False)], nodes=[], journal=Journal())
    assert initialize.gates_before_init(ctx, STEP) != []


def test_pod_that_crashes_before_initialization_is_reported_as_a_crash(clock):
    """Its container is running at first, but is gone when the init command starts in it."""
    ctx, client = context(clock)
    ctx.observed = uninitialized()
    for each in unready_pods():
        client.put(each)

    def crash(_pod, _argv):
        client.put(pod(0, ready=False, waiting=("CrashLoopBackOff", "back-off 10s"), restarts=1))
        raise KubeError(0, "ExecFailed", 'unable to upgrade connection: container not found ("kaiwudb")')

    client.on_exec = crash
    client.log_text = {True: "no licence", False: ""}
    with refused("container_crash", "kw-0"):
        do_step(ctx, STEP)


@pytest.mark.parametrize(
    ("state", "trace"),
    [
        (observed(), ""),
        (observed(pod(0, ready=False)), ""),
        (observed(journal=Journal(initializing={"since": "t"})), ""),
        (observed(journal=JOURNAL), f"cluster id {ID}"),
        (observed(journal=Journal(initialized={"at": "t"})), "journal"),
        (observed(claim(1, **{"kaiwudb.kubernetes/cluster-id": "id"})), "cluster id id"),
        (observed(volume(2, **{"kaiwudb.kubernetes/cluster-id": "id"})), "cluster id id"),
        (observed(pod(0)), "a pod that serves"),
        (observed(nodes=[row(1, 0)]), "a pod that serves"),
    ],
)
def test_initialisation_is_refused_by_its_gate_on_any_evidence_of_an_earlier_one(state, trace):
    (gate,) = check_before_initialization(state)
    assert (gate.value, gate.limit, gate.holds) == (trace or "no trace", "no trace", not trace)
    assert gate.name == "never_initialised" and (not trace or f"({trace})" in gate.sentence)


def test_initialization_waits_for_running_pods_before_init_and_for_serving_pods_after_it(clock):
    """Pod 0 is ready before the others."""
    pending = [pod(number, ready=False, phase="Pending") for number in range(3)]
    ctx = context_and_server(uninitialized(pending), clock)[0]
    changes = [unready_pods(), [pod(0)], [pod(1), pod(2)]]
    changes_left_at_init = []
    ctx.client.on_watch = lambda: [ctx.client.put(item) for item in changes.pop(0)]
    ctx.engine, ctx.rows = Engine(), THREE_ROWS
    ctx.engine.initialize_cluster = lambda _pod: changes_left_at_init.append(len(changes)) or ("initialized", "")
    initialize.wait_until_pods_run(ctx, STEP)
    initialize.initialize_cluster(ctx, STEP)
    assert (changes_left_at_init, ctx.observed.ready_pods, ctx.observed.nodes) == ([2], ["kw-0"], THREE_ROWS)
    initialize.verify_and_record_initialization(ctx, STEP)
    assert changes == [] and ctx.handover.lines[-1] == f"cluster {ID}: 3 nodes live"
