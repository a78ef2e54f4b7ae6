# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""The table of step kinds is complete: each kind in a plan has an entry, and there are no others."""

from __future__ import annotations

import ast
import re
from pathlib import Path

import ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster as package
import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan import step_kinds
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan.step import (
    RestartStep,
    ScaleOutStep,
    Step,
    build_interrupted_step,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan.step_kinds import (
    STEP_KINDS,
    summarize_steps,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.steps.actions import PARTS
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.steps.remove import DELETE_FUNCTIONS
from ansible_collections.kaiwudb.kubernetes.tests.unit.plugins.module_utils.cluster.factories import (
    during,
    ids,
    live,
    plan,
)

CORE = Path(package.__file__ or "").parent
# Source files that create steps. The page only shows them.
PLANNING = [*CORE.rglob("plan/**/*.py"), *CORE.rglob("steps/**/*.py"), *(CORE.parent / "_modules").glob("*.py")]
SOURCE = "\n".join(
    path.read_text(encoding="utf-8") for path in PLANNING if path.name != "step_kinds.py"
)


def test_table_has_exactly_the_step_kinds_that_are_planned() -> None:
    """This search does not find kinds that come from a variable. For these, the plan itself raises an error."""
    assert set(re.findall(r'tep\(\s*f?"([a-z_]+)[/"]', SOURCE)) <= set(STEP_KINDS)
    assert [kind for kind in STEP_KINDS if not re.search(rf'"{kind}["/]', SOURCE)] == []


def kinds_compared_in(path: Path) -> list[str]:
    """Return the comparisons of a step's kind with the name of a kind."""
    return [
        f"{path.name}: {ast.unparse(node)}"
        for node in ast.walk(ast.parse(path.read_text(encoding="utf-8")))
        if isinstance(node, ast.Compare)
        and any(isinstance(item, ast.Attribute) and item.attr == "kind" for item in ast.walk(node))
        and any(isinstance(item, ast.Constant) and item.value in STEP_KINDS for item in ast.walk(node))
    ]


def test_code_asks_for_properties_of_a_step_and_not_for_its_kind() -> None:
    """Otherwise a new kind would need changes in many files. Only the task that drains a Kubernetes node knows its own steps."""
    paths = [*CORE.rglob("*.py"), *(CORE.parent / "_modules").glob("*.py")]
    found = [text for path in paths if path.name != "step.py" for text in kinds_compared_in(path)]
    assert [text for text in found if not text.startswith("kaiwudb_node_maintenance.py:")] == []


def test_removal_has_an_action_for_each_part() -> None:
    assert {*re.findall(r'"remove/([a-z]+)"', SOURCE), "statefulset", "pods", "claims"} == set(DELETE_FUNCTIONS)


def test_disruptive_steps_and_initialize_check_gates_before_their_first_write() -> None:
    writing = {name: [part for part in parts if part.changes_cluster] for name, parts in PARTS.items()}
    assert [name for name, kind in STEP_KINDS.items() if kind.disruptive and not writing[name][0].gates] == []
    assert writing["initialize"][0].gates


@pytest.mark.parametrize("kind", STEP_KINDS.values(), ids=STEP_KINDS)
def test_properties_of_a_step_kind_are_consistent(kind: step_kinds.StepKind) -> None:
    assert not (kind.disruptive and kind.harmless)
    assert kind.resumes in ("", "stays", "gone", "template", "cluster")
    assert kind.without_copies in ("", "loss", "outage")
    assert not kind.included_in or kind.included_in in STEP_KINDS
    assert not kind.restarts_pods or kind.resumes == "template"
    assert kind.writes or kind.waits or kind.name == "answer"  # which waits for an address, not for pods
    assert Step(f"{kind.name}/kw-1", "").kind_properties is kind


def test_interrupted_step_of_an_unknown_kind_is_dropped() -> None:
    """Another version of the collection may have written it."""
    assert ids(plan(live(journal=during("upgrade", "polish/kw-1")))) == ["close"]


def test_interrupted_step_has_the_class_that_its_action_expects() -> None:
    classes = {"scale_out": ScaleOutStep, **dict.fromkeys(("upgrade", "reconfigure", "revert"), RestartStep)}
    resumed = [name for name, kind in STEP_KINDS.items() if kind.resumes]
    made = {name: type(build_interrupted_step(f"{name}/kw-1", "", "", "kw-1")) for name in resumed}
    assert made == {name: classes.get(name, Step) for name in resumed}


def test_summary_of_steps_counts_repeated_kinds() -> None:
    assert summarize_steps(["create/Service/a", "create/Service/b", "initialize"]) == "create ×2, initialize"
    assert summarize_steps([]) == ""
