# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Rules for all source files: what a package or module may import (see CONTRIBUTING.md), no network or processes in
pure files, frozen dataclasses, and parameters in docstrings.
"""

import ast
import re
import subprocess
import sys
from functools import cache
from graphlib import TopologicalSorter

from tests import REPO

UTILS = REPO / "plugins" / "module_utils"
# Packages of module_utils, the lowest first. Those of _backup and _cluster are listed one by one.
LAYERS = (
    "_common", "_kube", "_tls", "_engine", "_host_storage", "_sql",
    "_backup.storage", "_backup.schema", "_backup.format", "_backup.restoring", "_backup.saving", "_backup.rollback",
    "_cluster.spec", "_cluster.state", "_cluster.gates", "_cluster.plan", "_cluster.context", "_cluster.steps", "_cluster.run",
    "_cluster.status", "_cluster.account", "_page", "_support", "_live", "_recovery", "_modules",
)  # fmt: skip
TALKERS = {"ansible", "kubernetes", "psycopg", "boto3", "requests", "socket", "subprocess", "urllib3", "websocket"}


@cache
def parse(path):
    return ast.parse(path.read_text(encoding="utf-8"))


@cache
def list_nodes(path, kinds):
    return [node for node in ast.walk(parse(path)) if isinstance(node, kinds)]


def imported(path):
    """Yield the imports of a file, each as the parts of its name. Names of the collection begin below module_utils."""
    for node in list_nodes(path, (ast.Import, ast.ImportFrom)):
        if isinstance(node, ast.ImportFrom):
            home = path.relative_to(UTILS).parts[: -node.level] if node.level else ()
            base = (*home, *(node.module or "").split(".")) if node.module else home
            yield from ((*base, name.name) for name in node.names)
        else:
            yield from (tuple(name.name.split(".")) for name in node.names)


def layer_of(parts):
    """Return the number of the layer of a file or an import; -1 for other libraries."""
    name = ".".join(parts[:2]) if parts[0] in ("_cluster", "_backup") else parts[0]
    if parts[0] == "_backup" and name not in LAYERS:  # the program of the pods, or helpers of all packages
        name = "_backup.saving" if name.startswith(("_backup.scheduled", "_backup.packing")) else "_backup.storage"
    return LAYERS.index(name) if name in LAYERS else -1


def test_no_file_imports_a_higher_layer():
    files = {path: path.relative_to(UTILS) for path in UTILS.rglob("*.py")}
    assert {layer_of(file.parts) for file in files.values()} >= {*range(len(LAYERS))}
    for path, file in files.items():
        assert [name for name in imported(path) if layer_of(name) > layer_of(file.parts)] == [], file


def test_no_files_import_each_other_in_a_circle():
    graph = TopologicalSorter()
    for path in UTILS.rglob("*.py"):
        for name in imported(path):
            graph.add(path.relative_to(UTILS).with_suffix("").parts, name, name[:-1])  # a module, or a name in it
    order = list(graph.static_order())  # raises CycleError, which names the files
    assert order.index(("_cluster", "plan", "step_kinds")) < order.index(("_cluster", "steps", "scale"))


def test_pure_file_imports_no_library_for_network_or_processes():
    pure = [path for path in UTILS.rglob("*.py") if " Pure" in (ast.get_docstring(parse(path)) or "")]
    assert len(pure) > 50
    assert [(path, name) for path in pure for name in imported(path) if name[0] in TALKERS] == []


def test_dataclasses_are_frozen_except_in_files_that_do_input_and_output():
    """Check mode and the real run could disagree if options, observations or plans were changed in place."""
    not_frozen = re.compile(r"(?m)^@dataclass(?!.*frozen=True)")
    mutable = {path.name for path in UTILS.parent.rglob("*.py") if not_frozen.search(path.read_text(encoding="utf-8"))}
    assert mutable <= {
        "call.py", "command_line_session.py", "context.py", "engine.py", "errors.py", "reading.py", "replica_counts.py",
        "run.py", "stream.py", "unchanged_slices.py",
    }  # fmt: skip


def test_only_the_progress_of_a_run_is_assigned_to_its_context_and_never_by_plans_or_their_checks():
    """A value that is planted on the context hides who depends on whom."""
    progress = {"observed", "current_steps", "run_progress", "measurements", "deadline", "has_next_call"}
    for path in UTILS.rglob("*.py"):
        assigned = [node for node in list_nodes(path, ast.Attribute) if isinstance(node.ctx, ast.Store)]
        names = {node.attr for node in assigned if ast.unparse(node.value).endswith("ctx")}
        assert names <= (set() if path.stem in ("planning", "preflight", "snapshots") else progress), path


def test_module_kaiwudb_sql_does_not_import_certificate_code():
    """Each task runs in its own process and pays for its imports, and cryptography is slow to import."""
    first = UTILS / "_modules" / "kaiwudb_sql.py"
    needed, left = {first}, [first]
    while left:
        for name in imported(left.pop()):
            for parts in (name, name[:-1]):  # a module, or a name in it
                file = UTILS.joinpath(*parts).with_suffix(".py")
                if file not in needed and file.is_file():
                    needed.add(file)
                    left.append(file)
    assert len(needed) > 20 and not [path for path in needed if path.parent.name == "_tls"]


def test_deployment_imports_no_code_that_only_changes_or_backups_need():
    code = "import sys, plugins.action.kaiwudb_cluster; print(*sys.modules)"
    names = subprocess.check_output([sys.executable, "-c", code], cwd=UTILS.parents[1], text=True).split()
    unneeded = r"boto|_recovery|_live|_backup\.(saving|schema)|dry_run|steps\.(actions|snapshots|helper_pods|scale)"
    unneeded += r"|run\.execution|context\.waiting|release_gates|_sql\.run|state\.(backups|series|lost_node)"
    assert "plugins.module_utils._cluster.run.run" in names
    assert [name for name in names if re.search(unneeded, name)] == []


def test_docstrings_explain_parameters_that_exist():
    wrong = []
    for path in UTILS.rglob("*.py"):
        for function in ast.walk(parse(path)):
            if isinstance(function, ast.FunctionDef):
                section = (ast.get_docstring(function) or "").partition("Args:\n")[2]
                parameters = {item.arg for item in ast.walk(function.args) if isinstance(item, ast.arg)}
                explained = re.findall(r"^    (\w+): ", section, re.MULTILINE)
                wrong += [f"{path.name}: {function.name}: {name}" for name in explained if name not in parameters]
    assert wrong == []
