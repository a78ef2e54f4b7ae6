# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Removes guards from a copy of the collection: the functions that refuse or wait get another body."""

from __future__ import annotations

import ast
import shutil
from collections.abc import Iterable
from dataclasses import dataclass
from pathlib import Path

CORE = Path("ansible_collections/kaiwudb/kubernetes/plugins/module_utils/_cluster")


@dataclass(frozen=True)
class Patch:
    """Removes one guard. ``bodies`` has the new body of each function, by `file below _cluster:function`."""

    what: str
    bodies: dict[str, str]


PATCHES = {
    "gates": Patch("no gate refuses", {"gates/gate.py:select_failed_gates": "return []"}),
    "decommission": Patch("a node that leaves is not decommissioned", {"steps/decommission.py:decommission_node": "return"}),
    "lock": Patch("nobody takes the lock", {"context/lock.py:take": "return", "context/lock.py:read_who_took_lock_away": "return ''"}),
    "memory": Patch("journal, claims and volumes are not asked whether the cluster existed before", {
        "state/observed.py:initialized": "return bool(self.ready_pods)",
    }),
    "count": Patch("any number of nodes is allowed", {
        "spec/allowed_values.py:_parse_replicas": "return values.parse_integer(value) or 0",
        "spec/allowed_values.py:parse_requested_options": "return {option.name: parse_option(option, params[option.name]) "
        "for option in OPTIONS if _is_given(params.get(option.name))}",
        "plan/cluster.py:_refuse_impossible_changes": "return",
    }),
    "retired": Patch("a volume of a node that left is taken as it is", {
        "state/volumes.py:is_retired": "return False",
        "state/store_identity.py:find_reuse_obstacle": "return '', ''",
        "plan/volumes/old_stores.py:find_decommissioned_owner_of_data": "return None",
        "steps/scale.py:check_pod_joined": "return health.check_pods_serve(ctx)",
    }),
    "confirm": Patch("a removal needs no confirmation", {
        "plan/remove.py:refuse_unconfirmed_removal": "return",
        "gates/remove.py:check_removal_confirmed": "return Gate('confirmed', '', '', True, '')",
        "steps/remove.py:check_deletion_protection": "return removal.check_deletion_protection([], is_enabled=False)",
    }),
    "whole": Patch("an upgrade does not wait for the ranges", {"steps/rollout/restart.py:_wait_for_pods_and_ranges": "return"}),
    "foreign": Patch("an object of somebody else's is taken over", {"context/objects.py:refuse_foreign_object": "return"}),
}  # fmt: skip


def copy_without_guards(guards: Iterable[str], source: Path, place: Path) -> Path:
    """Copy the collection without these guards and return the new collections path.

    Raise LookupError if a function does not exist.
    """
    unneeded = shutil.ignore_patterns(".*", "tests")  # the source may be a clone
    shutil.copytree(source / "ansible_collections", place / "ansible_collections", ignore=unneeded)
    for guard in guards:
        for name, body in PATCHES[guard].bodies.items():
            file, function = name.split(":")
            _replace_body(place / CORE / file, function, body)
    return place


def _replace_body(path: Path, name: str, body: str) -> None:
    text = path.read_text(encoding="utf-8")
    functions = (node for node in ast.walk(ast.parse(text)) if isinstance(node, ast.FunctionDef) and node.name == name)
    function = next(functions, None)
    if function is None or function.end_lineno is None:
        raise LookupError(f"{path.name} has no function {name}")
    lines = text.splitlines(keepends=True)
    lines[function.body[0].lineno - 1 : function.end_lineno] = [f"{' ' * function.body[0].col_offset}{body}\n"]
    path.write_text("".join(lines), encoding="utf-8")
