# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Runs a module in Ansible's own process, with the same AnsibleModule as in a process of its own.

That starts no Python, because a worker shares the imports of the main process, from which it is forked. And the module
can show its progress.

This is the only file that uses private parts of Ansible. With a release that it does not know, modules run as usual.
"""

from __future__ import annotations

import contextlib
import io
import os
import tempfile
import typing as t

from ansible.module_utils import ansible_release, basic
from ansible.module_utils.common import warnings

from ..module_utils._common.log import suppress
from ..module_utils._modules.discreet_module import DiscreetModule
from ..module_utils._modules.module import Module

# Import these once in the main process, not in each worker. Create no clients, threads or connections here: they would
# not survive the fork, or two workers would share them. If a library is missing, the tasks that need it fail, and other
# plays still run.
with suppress(ImportError):
    import psycopg  # noqa: F401  # pylint: disable=unused-import
with suppress(ImportError):
    import urllib3  # noqa: F401  # pylint: disable=unused-import
with suppress(ImportError):
    import websocket  # noqa: F401  # pylint: disable=unused-import

Result = dict[str, t.Any]
_KNOWN_RELEASES = ("2.16.", "2.17.", "2.18.", "2.19.", "2.20.", "2.21.", "2.22.")


def is_known_release() -> bool:
    return str(ansible_release.__version__).startswith(_KNOWN_RELEASES)


def prepare_call(action: t.Any, variables: t.Mapping[str, t.Any]) -> tuple[Result, dict[str, str]]:
    """Return the arguments and environment variables that Ansible would give to the module of this action plugin."""
    arguments = dict(action._task.args)
    environment: dict[str, str] = {}
    action._update_module_args(action._task.action, arguments, variables)
    action._compute_environment_string(environment)
    return arguments, environment


def run_in_process(module: Module, arguments: t.Mapping[str, t.Any], show: t.Callable[[str], None]) -> Result:
    """Run the module and return its result.

    Args:
        arguments: the module's arguments, and those that Ansible adds, such as `_ansible_check_mode`.
        show: shows a line to the user while the module runs.
    """
    results: list[Result] = []

    class InProcessModule(DiscreetModule):
        def _load_params(self) -> None:
            # Give the module a temporary directory. It would delete its own one at the end of its process, but workers
            # skip Python's exit handlers.
            self.params = {**to_json_types(arguments), "_ansible_tmpdir": directory}
            basic._PARSED_MODULE_ARGS = dict(self.params)  # ansible-core 2.21 reads this, too

        def _record_module_result(self, o: Result) -> None:
            results.append(o)

        def jsonify(self, data: t.Any) -> str:
            """Record the module's result. ansible-core before 2.19 calls this method when it prints the result."""
            results.append(data)
            return ""

    with tempfile.TemporaryDirectory() as directory, contextlib.redirect_stdout(io.StringIO()):
        try:
            module.run(InProcessModule, show)
        except SystemExit:
            pass
        finally:
            _clear_warnings()
    # ansible-core 2.22 lists the secrets here for the controller, which removes them only from results of other
    # processes. This process has registered them already.
    results[-1].pop("_ansible_new_secrets", None)
    return results[-1]


def to_json_types(value: t.Any) -> t.Any:
    """Convert a value to plain JSON types, without Ansible's subclasses for templates and vaults."""
    if value is None:
        return None
    for kind in (bool, int, float):
        if isinstance(value, kind):
            return kind(value)
    if isinstance(value, str):
        return str.__str__(value)  # before ansible-core 2.19, str() of a lookup's result keeps its class
    if isinstance(value, t.Mapping):
        return {to_json_types(str(key)): to_json_types(item) for key, item in value.items()}
    if isinstance(value, (list, tuple, set)):
        return [to_json_types(item) for item in value]
    return value.isoformat() if hasattr(value, "isoformat") else str(value)


def _clear_warnings() -> None:
    """Clear Ansible's global lists of warnings. Otherwise the next item of a loop would repeat them."""
    for name in ("_global_warnings", "_global_deprecations"):
        getattr(warnings, name, []).clear()


@contextlib.contextmanager
def use_temporary_environment(new_variables: t.Mapping[str, t.Any]) -> t.Iterator[None]:
    """Set environment variables during the block. Afterwards restore all of them, and the working directory."""
    variables, directory = dict(os.environ), os.getcwd()
    os.environ.update({str(name): str(value) for name, value in new_variables.items()})
    try:
        yield
    finally:
        os.environ.clear()
        os.environ.update(variables)
        os.chdir(directory)
