# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The collection leaves Ansible as it is: no patched class, no import hook, no private attribute."""

import ast

import pytest

from tests import REPO

PLUGINS = REPO / "plugins"
ADAPTER = PLUGINS / "plugin_utils" / "in_process.py"
# What Ansible's base classes give to every plugin and module, although the names begin with an underscore.
PLUGIN_API = {
    "_connection", "_diff", "_display", "_execute_module", "_flatten", "_handle_warnings", "_loader", "_result", "_task",
    "_templar", "_read_config_data", "_set_composite_vars", "_add_host_to_composed_groups", "_add_host_to_keyed_groups",
    "_cache", "_populate_host_vars", "_sanitize_group_name",
}  # fmt: skip
NOT_OF_ANSIBLE = {"_asdict", "_fields", "_replace", "_new_conn", "_prepare_proxy"}  # named tuples and urllib3
OF_MODULE_ACTION = {"_reader", "_show_progress_line", "_variable_names"}  # our own base class


def is_private(name):
    return name.startswith("_") and not name.endswith("__")


def find_tricks(source):
    nodes = list(ast.walk(ast.parse(source)))
    attributes = [node for node in nodes if isinstance(node, ast.Attribute)]
    stores = [node for node in attributes if not isinstance(node.ctx, ast.Load)]
    imported = {node.asname or node.name for node in nodes if isinstance(node, ast.alias)}
    own = {node.attr for node in stores if ast.unparse(node.value) == "self"}
    own |= {node.name for node in nodes if isinstance(node, ast.FunctionDef)}
    own |= {node.id for node in nodes if isinstance(node, ast.Name) and isinstance(node.ctx, ast.Store)}
    allowed = own | PLUGIN_API | NOT_OF_ANSIBLE | OF_MODULE_ACTION
    tricks = [node for node in attributes if is_private(node.attr) and node.attr not in allowed]
    tricks += [node for node in stores if ast.unparse(node).partition(".")[0] in imported]
    tricks += [node for node in attributes if node.attr in ("meta_path", "path_hooks")]
    for node in nodes:
        if isinstance(node, ast.ImportFrom) and (node.module or "").partition(".")[0] == "ansible":
            names = [*node.module.split("."), *(alias.name for alias in node.names)]
            tricks += [node for name in names if is_private(name)]
    return list(map(ast.unparse, tricks))


@pytest.mark.exhaustive
def test_only_the_adapter_reaches_into_ansible():
    files = set(PLUGINS.rglob("*.py")) - {ADAPTER}
    assert [(path.name, trick) for path in files for trick in find_tricks(path.read_text(encoding="utf-8"))] == []


@pytest.mark.parametrize(
    "source",
    [
        "from ansible.plugins.callback.default import CallbackModule as Default; Default.v2_runner_on_failed = print",
        "sys.meta_path.insert(0, finder)",
        "task._ds = None",
        "self._update_module_args()",
        "from ansible._internal import anything",
    ],
)
def test_trick_is_found(source):
    assert find_tricks(source)
