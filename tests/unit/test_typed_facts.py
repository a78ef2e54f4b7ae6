# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Facts stay typed until they are printed: no code searches our messages, status lines or the ids of steps."""

import ast

import pytest

from tests import REPO

# Fields with text that the collection has written. What Kubernetes or the database says is in `message` or `reported`.
OWN_TEXTS = {"why", "msg", "title", "headline", "sentence", "remedy", "predicate", "id", "step"}
TEXT_METHODS = {"startswith", "endswith", "partition", "rpartition", "split", "rsplit", "removeprefix", "removesuffix", "find", "replace"}  # fmt: skip
PATTERN_METHODS = {"search", "match", "fullmatch", "findall"}
# The searches that remain, by file.
EXCEPTIONS = {
    # They read what the database has said, for which it has no code.
    "_backup/restoring/users_and_settings.py": 1,
    "_backup/saving/nearest_node.py": 1,
    "_backup/saving/planning.py": 1,
    "_backup/schema/broken_definitions.py": 1,
    # They only decide how a message is worded.
    "_common/errors.py": 2,
    "_cluster/plan/follow_up.py": 1,
    "_cluster/steps/volumes/resize.py": 1,
    # The ids of changes to a machine and to SQL objects, which are no steps of a cluster.
    "_host_storage/plan.py": 1,
    "_sql/objects/streams.py": 1,
}


def name_field(node):
    """Return the name of the attribute or key that an expression reads, also through calls such as `.lower()`."""
    if isinstance(node, ast.Call) and isinstance(node.func, ast.Attribute) and not node.args:
        return name_field(node.func.value)
    if isinstance(node, ast.Subscript) and isinstance(node.slice, ast.Constant):
        return node.slice.value
    return node.attr if isinstance(node, ast.Attribute) else None


def is_text(node):
    if isinstance(node, (ast.Tuple, ast.Set, ast.List)):
        return any(map(is_text, node.elts))
    return isinstance(node, ast.JoinedStr) or (
        isinstance(node, ast.Constant) and bool(node.value) and isinstance(node.value, str)
    )


def is_forbidden_call(call):
    if not isinstance(call.func, ast.Attribute) or not call.args:
        return False
    if call.func.attr in PATTERN_METHODS:
        return name_field(call.args[-1]) in OWN_TEXTS
    first = call.args[0]
    has_status_label = isinstance(first, ast.Constant) and str(first.value).startswith("  ") and first.value.strip()
    return call.func.attr in TEXT_METHODS and bool(name_field(call.func.value) in OWN_TEXTS or has_status_label)


def is_forbidden_comparison(comparison):
    left = comparison.left
    right = comparison.comparators[0]
    if is_text(left):
        return isinstance(comparison.ops[0], (ast.In, ast.NotIn)) and name_field(right) in OWN_TEXTS
    is_operation_name = name_field(left) == "name" and ast.unparse(left).endswith("operation.name")
    return is_text(right) and (is_operation_name or name_field(left) in (*OWN_TEXTS, "operation"))


def list_searches(source):
    return [
        ast.unparse(node)
        for node in ast.walk(ast.parse(source))
        if (isinstance(node, ast.Call) and is_forbidden_call(node))
        or (isinstance(node, ast.Compare) and is_forbidden_comparison(node))
    ]


@pytest.mark.parametrize(
    "source",
    [
        'line.startswith("  CA ")',
        '"unbound" in verdict.why',
        'verdict.why.endswith("is Pending")',
        '"again" not in error.msg.lower()',
        'PATTERN.search(result["msg"])',
        'step["id"].partition("/")',
        'step.id == "pause"',
        'step.operation in ("create", "upgrade")',
        'journal.operation.name == "stop"',
    ],
)
def test_each_form_of_search_is_found(source):
    assert len(list_searches(source)) == 1


@pytest.mark.exhaustive
def test_no_source_file_searches_a_message_a_status_line_or_an_id():
    found = {}
    for path in (REPO / "plugins").rglob("*.py"):
        if searches := list_searches(path.read_text(encoding="utf-8")):
            found[str(path.relative_to(REPO / "plugins")).removeprefix("module_utils/")] = searches
    assert {name: len(searches) for name, searches in found.items()} == EXCEPTIONS, found
