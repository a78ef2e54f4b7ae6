# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""The table of step kinds is complete: each kind in a plan has an entry, and there are no others."""

import ast
import re
from pathlib import Path

import ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster as package
import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan.step import (
    RestartStep,
    ScaleOutStep,
    Step,
    rebuild_interrupted_step,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan.step_kinds import (
    STEP_KINDS,
    Kind,
    Resume,
    Trait,
    format_step_summary,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.steps import moves
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.steps.actions import PARTS
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.steps.remove import DELETE_FUNCTIONS

CORE = Path(package.__file__ or "").parent
# Source files that create steps. The page only shows them.
PLANNING = [*CORE.rglob("plan/**/*.py"), *(CORE.parent / "_modules").glob("*.py")]
SOURCE = "\n".join(path.read_text(encoding="utf-8") for path in PLANNING if path.name != "step_kinds.py")


def test_step_kind_table_has_exactly_the_kinds_that_plans_use():
    assert set(re.findall(r"\bKind\.([A-Z_]+)", SOURCE)) == {kind.name for kind in STEP_KINDS}


def find_kind_comparisons(path):
    """Return the comparisons of a step's kind with the name of a kind."""
    return [
        f"{path.name}: {ast.unparse(node)}"
        for node in ast.walk(ast.parse(path.read_text(encoding="utf-8")))
        if isinstance(node, ast.Compare)
        and any(isinstance(item, ast.Attribute) and item.attr == "kind" for item in ast.walk(node))
        and any(isinstance(item, ast.Constant) and item.value in STEP_KINDS for item in ast.walk(node))
    ]


def test_no_source_file_compares_the_kind_of_a_step_with_a_fixed_name():
    """Otherwise a new kind would need changes in many files. Only the task that drains a Kubernetes node knows its own steps."""
    paths = [*CORE.rglob("*.py"), *(CORE.parent / "_modules").glob("*.py")]
    found = [text for path in paths if path.name != "step.py" for text in find_kind_comparisons(path)]
    assert [text for text in found if not text.startswith("kaiwudb_node_maintenance.py:")] == []


def test_table_of_delete_functions_has_an_entry_for_each_kind_of_removal_step():
    assert {*re.findall(r'_build_removal_step\(\s*"([a-z]+)"', SOURCE), "statefulset", "pods", "claims"} == set(
        DELETE_FUNCTIONS
    )


def test_every_disruptive_step_kind_and_initialize_have_gates_in_their_first_writing_part():
    writing = {name: [part for part in parts if part.changes_cluster] for name, parts in PARTS.items()}
    assert [
        name for name, kind in STEP_KINDS.items() if Trait.DISRUPTIVE in kind.traits and not writing[name][0].gates
    ] == []
    assert writing["initialize"][0].gates


def test_every_kind_has_a_meaning_and_parts():
    assert set(Kind) == set(STEP_KINDS) == set(PARTS)


@pytest.mark.parametrize("kind", Kind)
def test_properties_of_a_step_kind_are_consistent(kind):
    step = Step(Kind(kind), "kw-1", title="")
    assert not (step.has(Trait.DISRUPTIVE) and step.has(Trait.HARMLESS))
    assert not step.has(Trait.RESTARTS_PODS) or step.kind_properties.resumes is Resume.WITH_SAME_IMAGE


# For each property that is usually false, the kinds that have it. test_docs.py compares `disruptive` with the manual.
KINDS_BY_PROPERTY = {
    "all_at_once": "sql login volume free",
    "harmless": "create repair delete resume certificates issuance account sql login schedule record template expand remember "
    "spread durability prepull setting preserve extend cordon restore label adopt streams relax probe save open discard recheck",
    "refreshes_state": "start issuance security reclaim rescue recover template expand rebind renew initialize remember scale_out "
    "scale_in recommission upgrade reconfigure revert full_stop decommission_lost release_volume join drained evict return adopt trial rollback give_up",
    "waits": "settle start security reclaim rebind renew initialize remember scale_out scale_in upgrade reconfigure full_stop trial rollback give_up",
    "restarts_pods": "upgrade reconfigure",
    "volumes": "volume reuse free",
    "discards_volume": "renew release_volume",
    "replaces_claim": "reclaim rebind",
    "enlarges_claims": "expand rebind renew",
    "wakes_pods": "start",
    "changes_plan": "issuance",
    "only_records": "close",
}


@pytest.mark.parametrize(("name", "kinds"), KINDS_BY_PROPERTY.items(), ids=KINDS_BY_PROPERTY)
def test_each_flag_is_set_for_exactly_the_expected_step_kinds(name, kinds):
    """A wrong property lets a run skip a gate or act on an old state, which only rare sequences of steps would show."""
    assert {kind for kind in Kind if Trait[name.upper()] in STEP_KINDS[kind].traits} == set(kinds.split())


def test_only_waiting_step_kinds_and_parts_count_as_no_change():
    assert [name for name, kind in STEP_KINDS.items() if Trait.ONLY_WAITS in kind.traits] == ["settle", "answer"]
    checks = (moves.BEFORE, moves.AFTER)
    own_parts = ((name, part) for name, parts in PARTS.items() for part in parts if part not in checks)
    waiting_parts = [name for name, part in own_parts if not part.changes_cluster]
    assert waiting_parts == ["issuance", "initialize", "template", "scale_out", "probe"]


def test_interrupted_step_is_rebuilt_with_the_step_class_of_its_kind():
    classes = {"scale_out": ScaleOutStep, **dict.fromkeys(("upgrade", "reconfigure", "revert"), RestartStep)}
    resumed = [name for name, kind in STEP_KINDS.items() if kind.resumes]
    made = {name: type(rebuild_interrupted_step(name, "kw-1", title="", operation="", pod="kw-1")) for name in resumed}
    assert made == {name: classes.get(name, Step) for name in resumed}


def test_summary_of_step_kinds_counts_those_that_are_repeated():
    assert format_step_summary(["create/Service/a", "create/Service/b", "initialize"]) == "create ×2, initialize"
    assert format_step_summary([]) == ""
