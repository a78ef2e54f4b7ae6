# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""The step that ends an operation which an earlier run left open in the journal."""

from dataclasses import replace

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan.step import CloseOperationStep, Step
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan.step_kinds import Kind
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.journal import Operation
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.steps import close

from tests.support.cluster.factories import NEW, OLD, ids, journal_during, live, plan, row, spec
from tests.support.cluster.fakes import Client, Clock
from tests.support.cluster.runs import context, run_once
from tests.support.cluster.single_steps import FIVE_TO_THREE, THREE_ROWS

FOUR_TO_THREE = replace(journal_during("scale_in", "scale_in/kw-3"), leaving={"pods": ["kw-3"], "replicas": 3})
STILL_LEAVING = [*THREE_ROWS, row(4, 3, is_decommissioning=True)]


def journal_after_close(state, replicas):
    """Return the journal after the closing step of a run that asks for this number of nodes."""
    ctx = context(Client(Clock()), state, spec(replicas=replicas))
    close.close_operation_left_open_in_journal(ctx, Step(Kind.CLOSE, title=""))
    return ctx.observed.journal


@pytest.mark.parametrize(
    ("replicas", "requested", "still"),
    [(5, 3, ["kw-3", "kw-4"]), (5, 4, ["kw-4"]), (5, 5, []), (4, 3, ["kw-3"]), (4, 4, []), (3, 3, [])],
)
def test_close_step_forgets_leaving_nodes_that_are_gone_or_stay(replicas, requested, still):
    """Otherwise, the next run would remove a node that this one was told to keep."""
    journal = journal_after_close(live(replicas, journal=FIVE_TO_THREE), requested)
    assert journal.leaving == ({"pods": still, "replicas": requested} if still else {})
    assert journal.operation == Operation() and journal.history[-1].outcome == "done"


def test_step_close_ends_an_upgrade_as_undone_if_its_image_was_never_applied(world):
    """The image could not be pulled, and the next run asks for the old one again."""
    begun = world.journal.begin_operation("upgrade", "ann", "2026-11-24T10:00:00Z", image="kwdb:9", was={"image": OLD})
    world["ConfigMap/kw-journal"]["data"] = begun.to_configmap_data()
    assert run_once(world, options={"image": OLD, "operations": ["upgrade"]})["steps"] == ["close"]
    assert world.journal.history[-1].outcome == "undone"


@pytest.mark.parametrize("nodes", [None, STILL_LEAVING, THREE_ROWS], ids=["no answer", "leaving", "unknown"])
def test_close_step_keeps_a_cancelled_scale_in_in_the_journal_until_the_node_can_be_recommissioned(nodes):
    """Otherwise the node would stay decommissioning. The next run uses the replicas that were requested last."""
    known = journal_after_close(replace(live(4, journal=FOUR_TO_THREE), nodes=nodes), 4)
    assert known.leaving == {"pods": ["kw-3"], "replicas": 4} and known.operation == Operation()
    assert ids(plan(live(4, journal=known, nodes=STILL_LEAVING))) == ["recommission/kw-3"]


@pytest.mark.parametrize(("operation", "image"), [("upgrade", OLD), ("scale_out", NEW)])
def test_close_step_ends_a_completed_upgrade_or_any_other_operation_as_done(operation, image):
    assert journal_after_close(live(journal=journal_during(operation, image=image)), 3).history[-1].outcome == "done"


@pytest.mark.parametrize(
    ("operation", "pod", "stays", "leaving", "current"),
    [
        ("scale_in", "kw-4", True, [], ""),
        ("scale_in", "kw-3", True, ["kw-4"], "scale_in"),
        ("scale_in", "kw-4", False, ["kw-3", "kw-4"], "scale_in"),
        ("upgrade", "kw-4", True, [], "upgrade"),
    ],
)
def test_closing_a_recommission_ends_the_scale_in_only_if_no_pod_is_leaving(operation, pod, stays, leaving, current):
    ctx = context(Client(Clock()), live(5, journal=replace(FIVE_TO_THREE, operation=Operation(operation))))
    close.close_operation_left_open_in_journal(ctx, CloseOperationStep(Kind.CLOSE, title="", pod=pod, pod_stays=stays))
    assert (ctx.observed.journal.leaving_pods, ctx.observed.journal.operation.name) == (leaving, current)
