# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Generated files (roles, RBAC rules, tables of alerts) are up to date, and roles, filters and the action group
match their documentation and modules.
"""

import inspect
import re
from importlib import import_module
from pathlib import Path

import pytest
import yaml
from ansible_collections.kaiwudb.kubernetes.plugins.plugin_utils import option_variables

from tests import REPO
from tests.tools import generate, variable_reference

MODULES = sorted(path.stem for path in (REPO / "plugins/modules").glob("*.py"))
# Modules that take the cluster from module_defaults. The others are for several clusters, a Kubernetes node or a text.
OF_ONE_CLUSTER = sorted(
    {*MODULES} - {"kaiwudb_backup_info", "kaiwudb_live_page", "kaiwudb_host_storage", "kaiwudb_show"}
)


def read(path):
    return (REPO / path).read_text(encoding="utf-8")


def _tasks():
    """Return the tasks of roles and playbooks that read variables: path -> module, its arguments, the whole task."""
    found = {}
    for path in sorted([*(REPO / "roles").rglob("tasks/*.yml"), *(REPO / "playbooks/tasks").rglob("*.yml")]):
        for task in yaml.safe_load(read(path)):
            for key in task:
                if key.startswith("kaiwudb.kubernetes.") and not key.endswith("_show"):
                    found[str(path.relative_to(REPO))] = (key.rpartition(".")[2], task[key], task)
    return found


TASKS = _tasks()


def test_generated_files_are_up_to_date():
    assert generate.find_outdated_files(generate.build_all_files()) == {}


def test_generated_tables_of_alerts_are_the_same_in_both_languages():
    row = re.compile(r"^\| (\**`KaiwuDB\w+`\**) \| (\w+) \|", re.MULTILINE)
    english, chinese = (row.findall(read(f"docs/{language}/monitoring.md")) for language in ("en", "zh"))
    assert english == chinese and len(english) == len(generate.ALERTS.ALERTS)


def test_generated_rbac_rules_have_every_right_that_the_code_uses():
    """This finds the rights of steps, and of calls that name their kind.

    Tests on a cluster run with these rights and find the rest.
    """
    rights = generate.RIGHTS
    rules = (*rights.build_role_rules(rights.IN_NAMESPACE), *rights.build_role_rules(rights.CLUSTER_WIDE))
    granted = {(resource, verb) for rule in rules for resource in rule.resources for verb in rule.verbs}
    used = {(resource, verb) for verb, resource, *_scope in rights.missing_rights.list_rights_of_all_steps()}
    for path in (REPO / "plugins/module_utils").rglob("*.py"):
        if path.stem != "kaiwudb_account":  # runs with the rights of an administrator
            for verb, kind in re.findall(r'client\.(get|list|watch|create|patch|delete)\(\s*"(\w+)"', read(path)):
                used.add((rights.KINDS[kind].plural, verb))
    assert used - granted == set() and len(used) > 40


@pytest.mark.exhaustive
def test_changed_option_makes_generated_files_outdated(monkeypatch):
    changed = generate.OPTIONS.Option("replicas", "replicas", ("Something else.",), default=5, scope="object")
    monkeypatch.setitem(generate.OPTIONS.BY_NAME, "replicas", changed)
    found = generate.find_outdated_files(generate.build_all_files())
    assert Path("plugins/doc_fragments/cluster.py") in found
    assert Path("roles/scale/README.md") in found


@pytest.mark.parametrize("path", TASKS)
def test_task_of_a_role_has_only_options_of_its_module_and_all_required_ones(path):
    module, given, _task = TASKS[path]
    options = variable_reference.read_module_options(module)
    assert given.keys() <= options.keys()
    assert {name for name, option in options.items() if option.get("required")} <= given.keys()


@pytest.mark.parametrize("role", ["cluster", "remove", "replace_node", "maintain_node", "local_pv"])
def test_role_documents_the_variables_that_its_task_reads(role):
    module, given, task = TASKS[f"roles/{role}/tasks/main.yml"]
    arguments = import_module(
        f"ansible_collections.kaiwudb.kubernetes.plugins.module_utils._modules.{module}"
    ).MODULE.arguments
    variables = option_variables.find_variables_to_read(arguments, task["vars"]["__kaiwudb_reads"], given)
    variables.pop("backup_options", None)  # its variables are those of the playbook backup
    written = re.findall(r"\bkaiwudb_\w+", str(given))
    assert {*written, *variables.values()} == set(generate.describe_variables(generate.ROLES[role]))


def test_playbook_task_of_the_live_page_passes_every_generated_connection_option_to_its_module():
    _module, given, _task = TASKS["playbooks/tasks/live_page.yml"]
    assert {*generate.CONNECTION} <= {*re.findall(r"'(\w+)'", given["clusters"])}


def test_action_group_has_every_module_for_one_cluster():
    runtime = yaml.safe_load(read("meta/runtime.yml"))
    assert sorted(runtime["action_groups"]["kaiwudb"]) == OF_ONE_CLUSTER


@pytest.mark.parametrize("module", OF_ONE_CLUSTER)
def test_module_for_one_cluster_documents_its_action_group(module):
    assert "kaiwudb.kubernetes.attributes.actiongroup_kaiwudb" in read(f"plugins/modules/{module}.py")


@pytest.mark.parametrize("role", sorted(generate.ROLES))
def test_role_has_no_default_values(role):
    """A default would count as a value that the user has given, and change an existing cluster."""
    assert yaml.safe_load(read(f"roles/{role}/defaults/main.yml")) is None


@pytest.mark.parametrize("path", sorted((REPO / "plugins/filter").glob("*.py")), ids=lambda path: path.stem)
def test_parameters_of_a_filter_have_their_documented_names_and_defaults(path):
    """Users may give them by name."""
    plugin = generate.import_file(f"plugins.filter.{path.stem}")
    [function] = plugin.FilterModule().filters().values()
    options, parameters = yaml.safe_load(plugin.DOCUMENTATION)["options"], inspect.signature(function).parameters
    assert list(parameters)[1:] == [name for name in options if name != "_input"]
    defaults = {name: option["default"] for name, option in options.items() if "default" in option}
    assert {name: parameters[name].default for name in defaults} == defaults
