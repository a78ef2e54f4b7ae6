# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The operation under way with its steps, from the journal and from the progress that its run reports."""

from dataclasses import replace

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.journal import Operation
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.run_progress import RunProgress
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._page import operation_data

BEGUN, NOW = "2026-12-21T10:00:00Z", 1797847230.04  # 30 seconds later
DONE = {"step": "upgrade/kw-2", "at": BEGUN, "seconds": 20.0, "gates": {"nodes_live": "3 of 3"}}
UPGRADE = Operation("upgrade", "ann", BEGUN, "upgrade/kw-1", "kwdb:3.2.2", 3, {"image": "kwdb:3.2.1"}, steps=(DONE,))
GATE = {"name": "ranges_whole", "holds": False, "text": "3 ranges lack replicas"}
PROGRESS = RunProgress("upgrade/kw-1", "2026-12-21T10:00:21Z", "3 ranges", (GATE,), ("upgrade/kw-0",))


def build(operation, progress, *, interrupted=False):
    nodes = [{"pod": f"kw-{ordinal}", "id": ordinal + 1} for ordinal in range(3)]
    status = {"operation": operation.to_dict(), "interrupted": interrupted}
    return operation_data.build_current_operation(status, nodes, progress, now=NOW)


def test_operation_lists_its_finished_current_and_next_steps():
    operation = build(UPGRADE, PROGRESS)
    assert (operation["change"], operation["stopped"]) == ("3.2.1 → 3.2.2", False)
    assert [tuple(step.values()) for step in operation["steps"]] == [
        ("upgrade/kw-2", 3, "done", 20.0, "", [{"name": "nodes_live", "holds": True, "text": "3 of 3"}]),
        ("upgrade/kw-1", 2, "now", 9.0, "3 ranges", [GATE]),
        ("upgrade/kw-0", 1, "next", None, "", []),
    ]
    assert build(Operation(), PROGRESS) is None and operation_data.build_current_operation(None, (), now=NOW) is None


def test_journal_decides_the_current_step_if_the_reported_progress_is_older():
    older = replace(PROGRESS, step="upgrade/kw-2", later=("upgrade/kw-1", "upgrade/kw-0"))
    operation = build(replace(UPGRADE, moving={"left": 4, "first": 9}), older, interrupted=True)
    steps = [(step["state"], step["seconds"], step["waits"]) for step in operation["steps"][1:]]
    assert operation["stopped"] and steps == [("now", 10.0, "4 of 9 replicas left"), ("next", None, "")]


def test_step_that_began_in_the_future_has_taken_no_time():
    """The clocks of the run and of the page differ."""
    assert build(UPGRADE, replace(PROGRESS, since="2026-12-21T10:05:00Z"))["steps"][1]["seconds"] == 0


@pytest.mark.parametrize("seconds", [None, "long", -3])
def test_operation_under_way_shows_zero_seconds_for_a_step_with_an_invalid_duration(seconds):
    assert operation_data.duration_of_step({"seconds": seconds}) == 0
