# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""The variables that docs/variables.yml declares for a playbook are those that its plays, roles and tasks read."""

import functools
import importlib
import re

import pytest
import yaml
from ansible_collections.kaiwudb.kubernetes.plugins.plugin_utils import known_variables, option_variables

from tests import REPO

COLLECTION = "kaiwudb.kubernetes."
PLAYBOOKS = {path.stem: path for path in sorted((REPO / "playbooks").glob("*.yml"))}
GROUPS = {"kaiwudb_kubernetes_nodes", "kaiwudb_left_out"}  # of hosts


@functools.cache
def load(path):
    return yaml.safe_load(path.read_text(encoding="utf-8"))


def find_in_templates(value):
    if isinstance(value, dict):
        return find_in_templates([item for key, item in value.items() if key != "name" or "{{" in item])
    if isinstance(value, list):
        return {name for item in value for name in find_in_templates(item)}
    return set(re.findall(r"\bkaiwudb_\w+\b(?!=)", str(value)))  # NAME=VALUE is advice in a message


def find_in_module_call(task, module):
    """Return the variables of the arguments, and those that the action plugin reads for the task."""
    written = dict(task[COLLECTION + module])
    if module == "kaiwudb_show":
        return find_in_templates(written)
    action = importlib.import_module(f"ansible_collections.kaiwudb.kubernetes.plugins.action.{module}").ActionModule
    reads = task.get("vars", {}).get(option_variables.READS, ())
    read = option_variables.find_variables_to_read(action.MODULE.arguments, reads, written)
    backup = option_variables.BACKUP.values() if "backup_options" in read else ()
    if "__kaiwudb_operations" in written.get("operations", ""):  # every playbook sets it, and so decides on both
        del written["operations"], written["state"]
    return {*find_in_templates(written), *read.values(), *backup}


def find_in_tasks(tasks, folder):
    found = set()
    for task in tasks:
        for key, value in task.items():
            if key in ("tasks", "block", "rescue", "always"):
                found |= find_in_tasks(value, folder)
            elif key == "vars_files":
                found |= find_in_templates([load(folder / name) for name in value])
            elif key.endswith(("import_tasks", "include_tasks")) and "{{" not in value:
                found |= find_in_tasks(load(folder / value), (folder / value).parent)
            elif key.endswith(("import_role", "include_role")):
                role = REPO / "roles" / value["name"].removeprefix(COLLECTION) / "tasks"
                found |= find_in_tasks(load(role / "main.yml"), role)
            elif key.startswith(COLLECTION):
                found |= find_in_module_call(task, key.removeprefix(COLLECTION))
            elif key != "name":
                found |= find_in_templates(value)
    return found


def test_every_playbook_is_declared():
    assert known_variables.READ_BY.keys() == PLAYBOOKS.keys()


@pytest.mark.parametrize("playbook", PLAYBOOKS)
def test_playbook_declares_exactly_what_it_reads(playbook):
    read = find_in_tasks(load(PLAYBOOKS[playbook]), REPO / "playbooks") - GROUPS
    read.add("kaiwudb_strict")  # the action plugins read it for every task
    assert read <= known_variables.KNOWN
    assert read - known_variables.INTERNAL - {"kaiwudb_result"} == known_variables.READ_BY[playbook]


@pytest.mark.parametrize("playbook", PLAYBOOKS)
def test_every_play_names_its_playbook(playbook):
    assert {play["vars"]["__kaiwudb_playbook"] for play in load(PLAYBOOKS[playbook])} == {playbook}


@pytest.mark.parametrize("playbook", known_variables.REFUSED_BY)
def test_playbook_refuses_only_selectors_that_it_does_not_read(playbook):
    assert known_variables.REFUSED_BY[playbook] <= known_variables.SELECTS.keys() - known_variables.READ_BY[playbook]


def test_every_known_variable_is_read_by_a_playbook_or_role_or_is_a_result():
    read = set().union(*known_variables.READ_BY.values())
    unread = known_variables.KNOWN - known_variables.INTERNAL - read
    assert unread == {"kaiwudb_state", "kaiwudb_result", "kaiwudb_job", "kaiwudb_live"}
