# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Every gate of every kind of step: if it fails, the step stops before its next write.

`GATES` is written out. So a test fails when a gate disappears from a step, or when nobody checks it.
"""

import contextlib
from dataclasses import replace
from unittest.mock import Mock

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.context import gate_checks
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.gates.gate import mark_waived_gates
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan.step import (
    MaintenanceStep,
    NodeStep,
    OldStoreStep,
    ReleaseVersionStep,
    ReplaceStep,
    RestartStep,
    SnapshotStep,
    Step,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan.step_kinds import parse_step_id
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec import gate_catalog
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.lost_node import (
    PodDiagnosis,
    Replacement,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.snapshot import Method, Snapshot, Stage
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.steps.actions import PARTS
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.errors import TaskError

from tests.support.cluster.factories import spec_for
from tests.support.cluster.living_world import LivingWorld
from tests.support.cluster.runs import context, do_step, failure, killed, refused, run_once
from tests.support.cluster.stories import NEW, NEWER

HEALTH_GATES = (
    "engine_answers", "nodes_live", "nodes_settled", "ranges_unavailable", "ranges_underreplicated", "ranges_steady", "jobs_running",
)  # fmt: skip
LEAVING = (*HEALTH_GATES, "nodes_needed", "zone_constraints", "ranges_can_move", "one_node", "rollout_idle", "space")
RESTART_GATES = (*HEALTH_GATES, "claims_kept", "nodes_caught_up", "place_kept", "version_path")
FULL_STOP = ("jobs_running", "claims_kept", "place_kept", "version_path", "image_pullable", "template_expected")
LOST = ("engine_answers", "ranges_unavailable", "node_dead", "process_ended", "ranges_can_move", "majority_steady")
# By the kind of step: the gates before its first write, and those that are checked again in its middle.
GATES = {
    "initialize": (("never_initialised",), ()),
    "upgrade": ((*RESTART_GATES, "image_pullable"), ()),
    "reconfigure": ((*RESTART_GATES, "template_expected"), ()),
    "revert": (RESTART_GATES, ()),
    "security": ((*HEALTH_GATES, "claims_kept", "rollout_idle", "place_kept", "template_expected"), ()),
    "full_stop": (FULL_STOP, ()),
    "snapshot": (FULL_STOP, ()),
    "trial": (FULL_STOP, ()),
    "rollback": (("jobs_running", "claims_kept", "place_kept"), ()),
    "finalize": (("engine_answers", "nodes_live", "nodes_settled", "ranges_unavailable", "one_build"), ()),
    "stop": ((*HEALTH_GATES, "claims_kept", "rollout_idle", "place_kept"), ()),
    "start": (("claims_kept",), ()),
    "amend": (("template_expected",), ()),
    "scale_out": ((), ()),  # only for some releases
    "scale_in": (LEAVING, ("emptied",)),
    "decommission": (LEAVING, ()),
    "reclaim": ((*HEALTH_GATES, "nodes_caught_up", "place_kept"), ()),
    "rebind": ((*HEALTH_GATES, "nodes_caught_up", "place_kept"),) * 2,
    "renew": ((*LEAVING, "place_kept"), ("emptied",)),
    "reuse": (("emptied",), ()),
    "drop": (("emptied",), ()),
    "decommission_lost": (LOST, ()),
    "release_volume": (LOST, ()),
    "drained": (tuple(name for name in LEAVING if name not in ("ranges_steady", "rollout_idle")), ("emptied",)),
    "extend": ((*HEALTH_GATES, "nodes_caught_up", "claims_kept", "majority_kept"), ()),
    "evict": ((*HEALTH_GATES, "nodes_caught_up", "claims_kept", "majority_kept"), ()),
}
SNAPSHOT = Snapshot(stage=Stage.TAKING, method=Method.COPY)
ASKED = {
    "stop": {},
    "upgrade": {"image": NEWER},
    "revert": {"image": NEWER},
    "reconfigure": {"cache": "1GiB"},
    "amend": {"cache": "1GiB"},
    "security": {"security": "generated"},
    "full_stop": {"image": NEWER, "cache": "1GiB"},
    "snapshot": {"image": NEWER, "cache": "1GiB"},
    "trial": {"image": NEWER, "cache": "1GiB"},
    "scale_in": {"replicas": 3},
    "rebind": {"storage_size": "20Gi"},
    "renew": {"storage_size": "20Gi"},
}


def prepare_step(kind, world):
    """Return a step of this kind for kw-3, the last of four pods, and change the cluster so that the step is needed."""
    name, pod, node = f"{kind}/kw-3", "kw-3", "w4"
    claim, volume = world["PersistentVolumeClaim/datadir-kw-3"], world["PersistentVolume/db.kw-3"]
    if kind in ("upgrade", "reconfigure", "revert", "security", "full_stop", "stop", "amend", "trial", "rollback"):
        options = {"security": ("security",), "upgrade": (), "revert": (), "stop": ()}.get(kind, ("cache",))
        pre_pull = (node,) if kind in ("upgrade", "full_stop", "trial") else ()
        return RestartStep(*parse_step_id(name), title="", pod=pod, options=options, pre_pull=pre_pull)
    if kind == "snapshot":
        return SnapshotStep(
            *parse_step_id(name), title="", pod=pod, options=("cache",), pre_pull=(node,), snapshot=SNAPSHOT
        )
    if kind == "finalize":
        return ReleaseVersionStep(*parse_step_id(kind), title="")
    if kind == "decommission":
        return NodeStep(*parse_step_id(name), title="", pod=pod, node_id=4)
    if kind in ("reuse", "drop"):
        return OldStoreStep(*parse_step_id(name), title="", pod=pod, policy="delete", decommissioned_id=4)
    if kind in ("extend", "evict"):
        return MaintenanceStep(
            *parse_step_id(name), title="", pod=pod, kube_node=node, seconds=10800, pods=(pod,), uid=world.uids()[pod]
        )
    if kind in ("decommission_lost", "release_volume", "drained"):
        world.node_dies(node, gone=True)
        gone = Replacement(pod, (4,), (4,), claim["metadata"]["uid"], volume["metadata"]["uid"])
        loss = PodDiagnosis("node_gone", "it is gone", node)
        return ReplaceStep(*parse_step_id(name), title="", pod=pod, local=True, lost_node=gone, loss=loss, ids=(4,))
    if kind == "reclaim":
        claim["metadata"]["deletionTimestamp"] = "2026-11-23T10:00:00Z"
    if kind in ("rebind", "renew"):
        claim["spec"]["resources"] = {"requests": {"storage": "10Gi"}}
    return Step(*parse_step_id(name), title="", pod=pod)


def prepare_run_before_step(kind, clock):
    """Return a cluster, and the context and the step of a run that is about to do a step of this kind."""
    if kind == "initialize":
        world = LivingWorld(clock, empty=True)
        with killed(world, after="apply StatefulSet/kw"):
            run_once(world, options=NEW)
        step = Step(*parse_step_id(kind), title="")
    else:
        world = LivingWorld(clock, 4, 6)
        run_once(world)
        if kind in ("start", "amend"):
            world, stopping, stop = prepare_run_before_step("stop", clock)
            do_step(stopping, stop)
        step = prepare_step(kind, world)
    ctx = context(world)
    ctx = ctx.with_spec(spec_for(ctx.refresh_observed_state(), **ASKED.get(kind, {})))
    if kind == "rollback":
        ctx.write_journal(replace(ctx.observed.journal, snapshot=replace(SNAPSHOT, stage=Stage.KEPT).to_journal()))
        ctx.open_newer_rows = Mock(side_effect=TaskError("the step ends here", "rollback_backup"))
    ctx.refresh_observed_state()
    world.writes.clear()
    return world, ctx, step


class GateRecorder:
    """A stand-in for `mark_waived_gates`.

    It records the gates before and after the first write, and can let one gate fail.
    """

    def __init__(self, world, fails="", *, later=False):
        self.world, self.fails, self.later = world, fails, later
        self.names = ([], [])
        self.writes = []  # those before the gate failed

    def __call__(self, gates, waive):
        now = bool(self.world.writes)
        judged = mark_waived_gates(gates, waive)
        self.names[now].extend(gate.name for gate in judged if gate.name not in self.names[now])
        if now is not self.later or self.fails not in [gate.name for gate in judged]:
            return [replace(gate, holds=True) for gate in judged]
        self.writes = list(self.world.writes)
        return [replace(gate, holds=gate.name != self.fails, hopeless=True) for gate in judged]


CASES = [
    pytest.param(kind, gate, later, id=f"{kind}-{gate}{'-again' if later else ''}")
    for kind, parts in GATES.items()
    for later in (False, True)
    for gate in parts[later]
]


@pytest.mark.parametrize(("kind", "gate", "later"), CASES)
def test_failed_gate_stops_the_step_before_the_next_write(kind, gate, later, clock, monkeypatch):
    world, ctx, step = prepare_run_before_step(kind, clock)
    recorder = GateRecorder(world, gate, later=later)
    monkeypatch.setattr(gate_checks, "mark_waived_gates", recorder)
    with refused(gate):
        do_step(ctx, step)
    assert world.writes == recorder.writes and bool(world.writes) is later


@pytest.mark.parametrize("kind", PARTS)
def test_step_checks_exactly_the_gates_listed_for_its_kind(kind, clock, monkeypatch):
    assert (kind in GATES) is any(part.gates for part in PARTS[kind])
    if kind in GATES:
        world, ctx, step = prepare_run_before_step(kind, clock)
        recorder = GateRecorder(world)
        monkeypatch.setattr(gate_checks, "mark_waived_gates", recorder)
        with contextlib.suppress(TaskError):
            do_step(ctx, step)
        assert tuple(map(set, recorder.names)) == tuple(map(set, GATES[kind]))


def test_gate_catalog_has_exactly_the_gates_that_are_checked():
    # Before a removal, while planning, or for some releases.
    elsewhere = {"confirmed", "protected", "rolling_proven", "series_readable", "setting_lasts"}
    elsewhere |= {"snapshot_possible", "rollback_backup", "replicas_equal"}
    assert {name for first, again in GATES.values() for name in first + again} | elsewhere == set(gate_catalog.BY_NAME)


@pytest.mark.parametrize("requested", [{"image": NEWER}, {"cache": "1GiB"}], ids=["upgrade", "reconfigure"])
def test_failed_gate_before_the_next_step_stops_a_rollout_if_a_range_loses_replicas(requested, clock):
    world = LivingWorld(clock, 4)
    run_once(world)
    before = world.uids()

    def lose():
        if world.uids() != before:
            world.ranges[2] = {1}

    world.after_request = lose
    assert failure(run_once, world, options=requested).reason == "timeout"
    assert len(before.items() - world.uids().items()) == 1
