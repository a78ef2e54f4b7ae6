# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""The class Plan: its headline, text and data, and the refusal of operations that a run may not do."""

from dataclasses import replace

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.gates.gate import Gate
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan.plan import (
    Plan,
    exclude_disallowed_steps,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan.step import Step
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan.step_kinds import Kind, parse_step_id
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.operation_names import OperationName

from tests.support.cluster.factories import (
    JOURNAL,
    NEW,
    NEXT_MINOR,
    OLD,
    claim,
    ids,
    journal_during,
    live,
    mid_scale_in,
    mid_upgrade,
    observed,
    plan,
    plan_of,
    pod,
    refusal,
    remaining_ids,
    spec,
    uninitialized,
)
from tests.support.cluster.runs import failure

SCALING_OUT = journal_during("scale_out", "scale_out/kw-3", replicas=4)


def cluster_without_statefulset(*ordinals):
    """Return a state with pods whose StatefulSet was deleted."""
    return live(pods=[pod(number) for number in ordinals], without=["StatefulSet/kw"])


@pytest.mark.parametrize(
    ("state", "asked", "headline"),
    [
        (observed(), {"single_node": True, "replicas": 1}, f"create 1 node of {OLD} in db"),
        (observed(), {"replicas": 5}, f"create 5 nodes of {OLD} in db"),
        (cluster_without_statefulset(0, 1, 2), {}, "take over 3 pods"),
        (cluster_without_statefulset(0, 2), {}, f"take over 2 pods, create 1 node of {OLD} in db"),
        (live(), {}, "nothing to do"),
        (live(), {"paused": True}, "pause, 1 step"),
        (live(), {"paused": True, "image": NEW, "pause_after": 1}, "pause, 1 step"),
        (live(), {"replicas": 4}, "scale out 3→4, 2 steps"),
        (live(4), {"replicas": 3}, "scale in 4→3, 1 step"),
        (mid_scale_in(), {"replicas": 4}, "kw-3 stays, 1 step"),
        (mid_scale_in(), {"replicas": 5}, "kw-3 stays, scale out 4→5, 3 steps"),
        (live(4, journal=SCALING_OUT), {}, "complete a scale out, 1 step"),
        (live(extra=[claim(3)]), {}, "complete a scale in, 1 step"),
        (mid_upgrade(), {}, f"upgrade to {NEW}, 3 steps"),
        (replace(mid_upgrade(), journal=JOURNAL), {"image": NEW, "pause_after": 1}, "stopped, 2 pods left"),
        (live(), {"image": NEW, "pause_after": 2}, f"upgrade {OLD} → {NEW}, 3 steps, then stops with 1 pod left"),
    ],
)
def test_headline_of_a_plan_names_the_operation_and_counts_its_steps(state, asked, headline):
    found = plan_of(spec(**asked), state) if state.statefulset is None else plan(state, **asked)
    assert found.headline == f"kw: {headline}"


@pytest.mark.parametrize(
    ("asked", "step"),
    [
        ({"image": NEXT_MINOR}, "upgrade/kw-2"),
        ({"replicas": 5}, "scale_out/kw-3"),
        ({"cache": "1GiB"}, "reconfigure/kw-2"),
    ],
)
def test_requested_change_is_refused_if_it_is_not_allowed(asked, step):
    """The refusal names no step that only prepares the change, such as prepull."""
    error = refusal(operations=["create", "scale_in"], **asked)
    assert error.reason == "operation_not_allowed" and error.facts == {"step": step, "resumable": False}
    assert "Nothing was changed" in error.msg and "create, scale_in" in error.msg


def test_refusal_names_the_playbook_that_allows_the_change():
    [remedy] = refusal(operations=["upgrade"], cache="1GiB").remedies
    assert remedy.playbook == "deploy"


def test_run_that_may_only_scale_out_leaves_an_interrupted_upgrade_for_later():
    found = plan(mid_upgrade(), replicas=4, operations=["scale_out"])
    assert remaining_ids(found) == ["prepull", "upgrade/kw-1", "upgrade/kw-0"]
    assert found.headline == "kw: scale out 3→4, 2 steps", "what may not run is not announced"
    assert ids(found) == ["volume/kw-3", "scale_out/kw-3"]


def test_plan_limited_to_operation_create_or_initialize_does_not_do_the_other_one():
    assert refusal(observed(), operations=["initialize"]).facts["step"] == "create/StatefulSet/kw"
    assert remaining_ids(plan(observed(), operations=["create"])) == ["initialize"]
    assert ids(plan(uninitialized(), operations=["initialize"])) == ["initialize"]


def plan_with_operations(*operations, asked="", remaining=""):
    """Return a plan with one step for each operation, which has the same name. An empty name needs no permission."""
    steps = tuple(
        Step(*parse_step_id(name or "settle"), title="x", operation=name, requested=name == asked != "")
        for name in operations
    )
    return Plan(
        "kw", steps, tuple(Step(*parse_step_id(name), title="x") for name in remaining.split()), held=bool(remaining)
    )


@pytest.mark.parametrize(
    ("found", "allowed", "steps", "remaining"),
    [
        (plan_with_operations("upgrade", "scale_out"), "upgrade,scale_out", ["upgrade", "scale_out"], []),
        (plan_with_operations("upgrade", "scale_out"), "scale_out", ["scale_out"], ["upgrade"]),
        (plan_with_operations("upgrade", "scale_out"), "upgrade", ["upgrade"], ["scale_out"]),
        (plan_with_operations("upgrade", "", "scale_out"), "create", ["settle"], ["upgrade", "scale_out"]),
        # what needs an initialised cluster does not come before it
        (plan_with_operations("create", "initialize", "scale_out"), "create,scale_out", ["create"], ["initialize", "scale_out"]),
        (plan_with_operations("create", "initialize", "scale_out"), "scale_out", [], ["create", "initialize", "scale_out"]),
        # what is held for later comes after what may not run now
        (plan_with_operations("upgrade", "reconfigure", remaining="upgrade/kw-1"), "upgrade", ["upgrade"], ["reconfigure", "upgrade/kw-1"]),
        (plan_with_operations("upgrade", "finalize"), "upgrade", ["upgrade"], ["finalize"]),
    ],
)  # fmt: skip
def test_plan_is_split_into_allowed_and_remaining_steps(found, allowed, steps, remaining):
    result = exclude_disallowed_steps(found, spec(operations=allowed))
    assert (ids(result), remaining_ids(result)) == (steps, remaining)
    assert result.held is found.held


@pytest.mark.parametrize(("operation", "playbook"), [("scale_out", "deploy"), ("scale_in", "scale")])
def test_refusal_names_the_requested_step_and_its_playbook(operation, playbook):
    found = plan_with_operations("create", "upgrade", operation, asked=operation)
    error = failure(exclude_disallowed_steps, found, spec(operations="create"))
    assert f"playbook {playbook}." in error.msg and found.steps[-1].title in error.msg
    assert error.facts == {"step": operation, "resumable": False}


def test_plan_is_available_as_text_diff_and_data():
    gate = Gate("space", "1 B", "≤ 2 B", True)
    step = Step(Kind.UPGRADE, "kw-2", title="node 3", operation=OperationName.UPGRADE, requested=True, pod="kw-2")
    rest = Step(Kind.INITIALIZE, title="once", operation=OperationName.INITIALIZE)
    made = Plan("kw: upgrade", (step,), (rest,), {"b": (1, 2), "a": (None, 3), "c": (4, None)}, (gate,))
    assert made.format_plan_lines() == [
        "kw: upgrade",
        "  1  upgrade/kw-2  node 3",
        "  gates:",
        "    ok  space  1 B",
        "  left for playbook deploy: initialize",
    ]
    assert made.build_ansible_diff() == {"before": "b: 1\nc: 4\n", "after": "a: 3\nb: 2\n"}
    assert made.to_module_result() == {
        "headline": "kw: upgrade", "steps": [{"id": "upgrade/kw-2", "title": "node 3", "operation": "upgrade", "pod": "kw-2"}], "new_volumes": [],
        "waiting_volumes": [],
        "remaining": [{"id": "initialize", "title": "once", "operation": "initialize", "pod": ""}], "gates": [gate.to_module_result()], "held": False,
        "deletes": [], "placement": [], "decided": [], "kept": [],
    }  # fmt: skip
    assert Plan("kw: nothing to do", ()).format_plan_lines() == ["kw: nothing to do"]


def test_columns_of_a_long_plan_are_aligned():
    steps = tuple(
        Step(Kind.CREATE, "x" * number, title="it does not exist", operation=OperationName.CREATE)
        for number in range(1, 41, 4)
    )
    lines = Plan("kw: create", steps).format_plan_lines()[1:]
    assert {line.index("it does not exist") for line in lines} == {len("  10  create/") + 37 + 2}
    assert (lines[0][:13], lines[-1][:13]) == ("   1  create/", "  10  create/")


def test_step_has_the_kind_of_its_id_and_the_ordinal_of_its_pod():
    steps = Step(Kind.UPGRADE, "kw-2", title="x"), Step(Kind.DECOMMISSION, "4", title="x", pod="kw-3")
    assert [(step.kind, step.ordinal) for step in steps] == [("upgrade", 2), ("decommission", 3)]


@pytest.mark.parametrize(("name", "kind"), [("initialize", "initialize"), ("create/StatefulSet/kw", "create")])
def test_step_without_a_pod_has_a_kind_but_no_ordinal(name, kind):
    assert Step(*parse_step_id(name), title="x").kind == kind
    with pytest.raises(ValueError, match=name):
        Step(*parse_step_id(name), title="x").ordinal  # noqa: B018


@pytest.mark.parametrize("cause", ["held", "paused"])
def test_plan_text_says_that_steps_are_left_for_later_after_a_canary_or_in_a_pause(cause):
    found = Plan(
        "kw",
        (),
        (Step(Kind.UPGRADE, "kw-1", title="node 2"), Step(Kind.UPGRADE, "kw-0", title="node 1")),
        **{cause: True},
    )
    assert found.format_plan_lines()[-1] == "  left for a later run: upgrade/kw-1, upgrade/kw-0"
    assert found.to_module_result()["held"] is found.held


@pytest.mark.parametrize(("step", "writes"), [("settle", False), ("close", True), ("pause", True), ("resume", True)])
def test_plan_counts_as_changing_the_cluster_unless_its_steps_only_wait(step, writes):
    steps = (Step(*parse_step_id(step), title="x"),)
    assert Plan("", steps).has_writing_steps is writes and not Plan("", (), steps).has_writing_steps


def test_plan_names_the_playbook_for_each_step_that_it_leaves():
    remaining = (
        Step(Kind.SCALE_IN, "kw-3", title="", operation=OperationName.SCALE_IN),
        Step(Kind.UPGRADE, "kw-2", title="", operation=OperationName.UPGRADE),
    )
    assert Plan("kw: nothing to do", (), remaining).format_plan_lines()[1:] == [
        "  left for playbook scale: scale_in/kw-3",
        "  left for playbook upgrade: upgrade/kw-2",
    ]
