# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Misoperations that are repeated without the guards that refuse them or make them safe."""

from __future__ import annotations

import subprocess
from collections.abc import Callable
from contextlib import suppress
from dataclasses import dataclass

from tests.e2e.faults.misoperations.destroying import THREE, read_pod_phase, restart_with_empty_store
from tests.e2e.faults.misoperations.stage import NAME, Shape, Stage
from tests.support.kind.kindlab import CRASH_IMAGE, UPGRADE_IMAGE, Result, kubectl, until


@dataclass(frozen=True)
class Control:
    """A misoperation with and without guards.

    Args:
        guards: names of the patches that remove the guards.
        expected: allowed outcomes with the guards.
        asked: the desired state in the format of `Stage.state`.
        prepare: what happens before.
        asks: the misoperation.
        again: whether the run with guards succeeds. Then the cluster is restored before the one without.
        silent: whether the preparation leaves no majority, so that no row can be read until the end.
        harms: whether it must lose rows or wedge the cluster without the guards.
    """

    row: str
    does: str
    guards: tuple[str, ...]
    expected: tuple[str, ...]
    asked: str
    asks: Callable[[Stage], Result]
    prepare: Callable[[Stage], None] = lambda _stage: None
    shape: Shape = THREE
    again: bool = False
    silent: bool = False
    harms: bool = False


def _build_request(cluster: str = NAME, **options: str | list[str] | None) -> Callable[[Stage], Result]:
    return lambda stage: stage.asks(cluster, wait_timeout="60", stall_timeout="20", **options)


def _kill_one_node(stage: Stage) -> None:
    stage.stop_node(1)


def _scale_in_and_keep_volume(stage: Stage) -> None:
    stage.place.good(NAME, replicas=str(stage.shape.nodes - 1), volumes="retain")


def _restart_pod_0_alone_and_empty(stage: Stage) -> None:
    restart_with_empty_store(stage, 0, others=(2, 1))
    until("pod 0 runs on its empty store", lambda: read_pod_phase(stage, 0) == "Running", 60)


def _initialise(stage: Stage) -> Result:
    return stage.asks(operations=["create", "initialize"], wait_timeout="25")


def _start_two_runs(stage: Stage) -> Result:
    first = stage.begins(replicas=str(stage.shape.nodes - 2))
    second = stage.begins(image=UPGRADE_IMAGE, wait_timeout="60")
    stage.ends(first)
    return stage.ends(second)


def _create_foreign_service(stage: Stage) -> None:
    kubectl("--namespace", stage.place.namespace, "create", "service", "clusterip", "foreign-public", "--tcp=80")


ROWS = (
    Control("scale-in-with-a-dead-node", "Two nodes fewer while one is dead.", ("gates", "decommission"), ("refused: nodes_live",),
            "3 nodes of 3.2.90", _build_request(replicas="3"), _kill_one_node, Shape(5), harms=True),
    Control("scale-in-with-a-dead-node-gates-only", "The same; decommission itself is left in.", ("gates",), ("refused: nodes_live",),
            "3 nodes of 3.2.90", _build_request(replicas="3"), _kill_one_node, Shape(5)),
    Control("scale-in-without-decommission", "Two nodes fewer, their volumes wiped.", ("gates", "decommission"), ("done",),
            "3 nodes of 3.2.90", _build_request(replicas="3"), shape=Shape(5), again=True, harms=True),
    Control("below-the-replication-factor", "Three nodes to one.", ("gates", "count", "decommission"), ("refused: invalid_option",),
            "1 nodes of 3.2.90", _build_request(replicas="1"), harms=True),
    Control("below-the-replication-factor-decommissioned", "Three nodes to two, decommission left in.", ("gates", "count"),
            ("refused: invalid_option",), "2 nodes of 3.2.90", _build_request(replicas="2")),
    Control("upgrade-with-a-dead-node", "A release that does not start, while one of three is dead.", ("gates",), ("refused: nodes_live",),
            "3 nodes of 3.2.92-crash", _build_request(image=CRASH_IMAGE), _kill_one_node, harms=True),
    Control("a-retired-store-comes-back", "Grow onto the volume of the node that left.", ("retired",), ("refused: store_retired",),
            "4 nodes of 3.2.90", _build_request(replicas="4", volumes="retain"), _scale_in_and_keep_volume, Shape(4), harms=True),
    Control("initialise-on-an-emptied-pod-0", "Pod 0's store is empty and the others are dead: initialise.", ("memory",),
            ("stopped: timeout", "refused: timeout", "refused: never_initialised"), "3 nodes of 3.2.90", _initialise, _restart_pod_0_alone_and_empty,
            silent=True),
    Control("remove-unconfirmed", "Remove a cluster with tables, its name not typed again.", ("confirm",), ("refused: invalid_option",),
            "none", _build_request(state="absent"), harms=True),
    Control("two-runs-at-once", "A scale-in by two and an upgrade at once.", ("lock", "gates"),
            ("done; stopped: locked", "stopped: locked; done"), "3 nodes of 3.2.91", _start_two_runs, shape=Shape(5), again=True),
    Control("upgrade-without-waiting", "An upgrade.", ("gates", "whole"), ("done",), "3 nodes of 3.2.91", _build_request(image=UPGRADE_IMAGE), again=True),
    Control("a-name-that-is-taken", "A cluster whose Service's name is somebody else's.", ("foreign",), ("refused: foreign_object",),
            "3 nodes of 3.2.90", _build_request("foreign", sql_node_port=None), _create_foreign_service),
)  # fmt: skip


def assess_damage(stage: Stage, row: Control, result: str) -> tuple[str, int]:
    """Return what has happened to the rows and to the desired state without the guards, and the number of lost rows."""
    found = stage.workload.search(45)
    if found.missing or found.wrong:
        return f"{len(found.missing) + len(found.wrong)} of {found.acknowledged} acknowledged rows lost", found.lost
    if found.unreadable:
        return f"{len(found.unreadable)} tables unreadable, {found.unreadable_rows} rows in them", found.lost
    with suppress(AssertionError, subprocess.TimeoutExpired):
        until("the state asked for", lambda: stage.state() == row.asked and stage.whole(), 30, 1)
        return "harmless", 0
    words = result.split("; ")
    if words[-1].startswith(("refused", "stopped")):
        return "harmless: stopped by another guard", 0
    return f"wedged: {stage.state()}", 0
