# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Finds and reads the variables `kaiwudb_…` that set the options of a task.

Tasks of the collection's roles and playbooks name in `__kaiwudb_reads` the options that they take from
`kaiwudb_OPTION`: names, patterns such as `s3_*`, and `connection` for all options of the connection. A variable
that is no option of the module is only checked. Other tasks, such as those of users, take no option from a variable
unless their arguments use it.
"""

from __future__ import annotations

import fnmatch
import re
import typing as t

from ansible import errors
from ansible.executor import task_executor

from ..module_utils._backup.storage.bucket import S3_ARGS
from ..module_utils._cluster.spec import backup_schedule
from ..module_utils._cluster.spec.options import BY_NAME
from ..module_utils._common.log import suppress
from ..module_utils._kube.connection_options import AUTH_ARGS
from .in_process import to_json_types
from .known_variables import KNOWN
from .mistyped_variables import PREFIX

Values = t.Mapping[str, t.Any]  # arguments or variables, with their values
READS = "__kaiwudb_reads"
# The variables of the playbook backup, which also set the option backup_options.
BACKUP = {name: f"{PREFIX}backup_{name}" for name in backup_schedule.OPTIONS} | {
    name: PREFIX + name for name in S3_ARGS
}
_NAMES = [name.removeprefix(PREFIX) for name in KNOWN]
_VARIABLE = re.compile(rf"(?<!\w){PREFIX}\w+")
# Only this part of Ansible's message is repeated. The rest can quote the values of variables, with their passwords.
_UNDEFINED = re.compile(r"'[\w.]+' is undefined|has no attribute '[\w.-]+'")


def find_written_arguments(task_yaml: t.Any, action: str) -> Values:
    """Return the module's arguments as they are written in a task's YAML, before templates are rendered."""
    if isinstance(task_yaml, t.Mapping):
        for key, value in task_yaml.items():
            if isinstance(value, t.Mapping) and str(key).rpartition(".")[2] == action.rpartition(".")[2]:
                return value
    return {}


def find_variables_to_read(
    arguments: t.Mapping[str, t.Mapping[str, t.Any]], reads: t.Collection[str], written: t.Container[str]
) -> dict[str, str]:
    """Return, by option, the `kaiwudb_*` variable from which the action plugin has to read it.

    Args:
        arguments: the module's argument spec.
        reads: the value of `__kaiwudb_reads`.
        written: options that are written in the task. They have precedence.
    """
    patterns = [*reads, *(AUTH_ARGS if "connection" in reads else ())]
    names = [name for option, kind in arguments.items() for name in (option, *kind.get("aliases", ()))]
    found = {name: PREFIX + name for name in names if any(fnmatch.fnmatchcase(name, pattern) for pattern in patterns)}
    if "backup_options" in found:
        found["backup_options"] = BACKUP["location"]  # the most important one
    return {name: variable for name, variable in found.items() if variable in KNOWN and name not in written}


def map_options_to_variables(written: Values, read: t.Mapping[str, str]) -> dict[str, str]:
    """Return, by option, the `kaiwudb_*` variable that messages name instead; {} if the task uses no such variable.

    Args:
        written: the arguments that are written in the task.
        read: the result of `find_variables_to_read`.
    """
    matches = {option: _VARIABLE.search(value) for option, value in written.items() if isinstance(value, str)}
    used = {**read, **{option: name[0] for option, name in matches.items() if name}}
    # Add the options that this task does not have, because messages may name them, too.
    others = {name.removeprefix(PREFIX): name for name in KNOWN} if used else {}
    return {option: name for option, name in others.items() if option not in written} | used


def select_variables(patterns: t.Collection[str]) -> frozenset[str]:
    """Return the collection's variables whose names match one of the patterns after the prefix."""
    return frozenset(PREFIX + name for pattern in patterns for name in fnmatch.filter(_NAMES, pattern))


def list_used_variables(written: Values, reads: t.Collection[str]) -> frozenset[str]:
    """Return the variables in the templates of a task's arguments, and those that `__kaiwudb_reads` names."""
    templates = " ".join(value for value in written.values() if isinstance(value, str))
    return KNOWN.intersection(_VARIABLE.findall(templates)) | select_variables(set(reads) - {"*"})


class VariableReader:
    """Renders each variable once, and records in `undefined` why a variable's template has no value."""

    def __init__(self, variables: Values, templar: t.Any) -> None:
        self._variables, self._templar = variables, templar
        self.rendered: dict[str, Values] = {}  # the answers of read so far
        self.undefined: dict[str, str] = {}

    def is_defined(self, name: str) -> bool:
        return name in self._variables

    def read(self, name: str) -> Values:
        """Return `{name: value}`; {} if the variable is not set, is omitted, or has an undefined template."""
        if name not in self.rendered:
            self.rendered[name] = self._render(name) if name in self._variables else {}
        return self.rendered[name]

    def read_options(self, variable_by_option: t.Mapping[str, str]) -> dict[str, t.Any]:
        """Return the values of the options whose variables have one."""
        return {option: value for option, name in variable_by_option.items() for value in self.read(name).values()}

    def read_options_if_possible(self, variable_by_option: t.Mapping[str, str]) -> dict[str, t.Any]:
        """Return the values of options that may not be needed, so that a variable without a value is no failure."""
        with suppress(errors.AnsibleError):
            return VariableReader(self._variables, self._templar).read_options(variable_by_option)
        return {}

    def _render(self, name: str) -> Values:
        try:
            rendered = self._templar.template({name: self._variables[name]})
        except errors.AnsibleUndefinedVariable as error:
            self.undefined[name] = _explain_undefined(str(error))
            if isinstance(self._variables[name], str):
                return {}
            # Do not go on without a whole list or dictionary because of one entry.
            raise errors.AnsibleError(f"{name}: {self.undefined[name]}") from None
        except Exception as error:
            raise errors.AnsibleError(f"{name}: {error}") from error
        if hasattr(task_executor, "remove_omit"):  # in ansible-core 2.19 and later, the templar does it
            rendered = task_executor.remove_omit(rendered, self._variables.get("omit"))
        return {key: to_json_types(value) for key, value in rendered.items()}


def _explain_undefined(message: str) -> str:
    causes = _UNDEFINED.findall(message)
    if not causes:
        return "its template uses something that is undefined"
    return f"a value in its template {causes[-1]}" if causes[-1].startswith("has") else str(causes[-1])


def read_options_from_variables(read: t.Mapping[str, str], reader: VariableReader) -> dict[str, t.Any]:
    """Return the values of the options whose variables are set. `read` names the variable of each option."""
    values = reader.read_options({option: name for option, name in read.items() if option != "backup_options"})
    may_write = "confirm" in read  # the status has no such option
    if "backup_options" in read and "backup_schedule" in values and may_write:
        values["backup_options"] = reader.read_options(BACKUP)
    elif "backup_options" in read and any(map(reader.is_defined, BACKUP.values())):
        # Only warnings depend on them, so their vault need not be open, and a value of the wrong type stops nothing.
        location = reader.read_options_if_possible({name: BACKUP[name] for name in ("location", *S3_ARGS)})
        values["backup_options"] = {name: value for name, value in location.items() if isinstance(value, str)}
        if values.get("confirm") and values.get("image"):  # it may be a rollback
            values["backup_options"] = reader.read_options_if_possible(BACKUP)
    return {option: value for option, value in values.items() if _counts_as_given(option, value)}


def _counts_as_given(option: str, value: t.Any) -> bool:
    """Return whether to pass a value to the module. An empty one, as surveys send, counts only for cluster options."""
    if AUTH_ARGS.get(option, {}).get("type") == "bool":
        return value not in ("", None)
    return bool(value) or option in BY_NAME
