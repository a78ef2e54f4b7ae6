# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""What a user can do about a failure or a finding, and the command for it."""

from __future__ import annotations

import json
import os
import re
import typing as t
from dataclasses import dataclass, field
from shlex import quote

from .awx_job import read_awx_job_id

INVENTORY_ARGUMENTS = "KAIWUDB_INVENTORY_ARGUMENTS"  # environment variable with the -i and --limit of this cluster
_PREFIX = "kaiwudb_"
_PLAIN_WORDS = re.compile(r"[\w .=-]+")  # neither Ansible nor a shell reads them differently within quotes


@dataclass(frozen=True)
class Remedy:
    """One way out of a failure or a finding. Several remedies are alternatives, the best one first.

    Args:
        playbook: the playbook to run, such as `replace_node`; "" to repeat the run that has failed.
        variables: the playbook's variables, without the prefix `kaiwudb_`.
        first: what the user must do before, and no playbook can, as a full sentence.
        is_decision: whether it gives up data, availability or the wish, so that only the user may choose it.
        changes_inventory: whether the variables also belong into the inventory, or the next run would undo them.
    """

    playbook: str = ""
    variables: t.Mapping[str, t.Any] = field(default_factory=dict, hash=False)
    first: str = field(default="", kw_only=True)
    is_decision: bool = field(default=False, kw_only=True)
    changes_inventory: bool = field(default=False, kw_only=True)

    @classmethod
    def from_result(cls, result: t.Mapping[str, t.Any]) -> Remedy:
        return cls(
            result["playbook"],
            {name.removeprefix(_PREFIX): value for name, value in result["variables"].items()},
            first=result["first"],
            is_decision=result["is_decision"],
            changes_inventory=result["changes_inventory"],
        )

    def to_result(self) -> dict[str, t.Any]:
        return {
            "playbook": self.playbook,
            "variables": {_PREFIX + name: value for name, value in self.variables.items()},
            "first": self.first,
            "is_decision": self.is_decision,
            "changes_inventory": self.changes_inventory,
            "command": self.format_command(),
        }

    def format_command(self, inventory_arguments: str | None = None) -> str:
        """Return the command to paste; "" if the same run is to be repeated.

        `inventory_arguments` choose the cluster, by default that of this run. AWX has no command line, so there the
        default names the job template.
        """
        if not self.playbook:
            return ""
        if inventory_arguments is None:
            if read_awx_job_id():
                settings = ", ".join(self._format_settings())
                return f"the job template of {self.playbook}.yml" + (f", with {settings}" if settings else "")
            inventory_arguments = os.environ.get(INVENTORY_ARGUMENTS, "")
        return format_command_line(inventory_arguments, self.format_arguments())

    def format_arguments(self) -> str:
        """Return the playbook with its extra variables, such as `replace_node -e kaiwudb_node=kw-2`."""
        return " ".join((self.playbook, *(f"-e {_quote_for_shell(setting)}" for setting in self._format_settings())))

    def _format_settings(self) -> list[str]:
        return [_format_setting(_PREFIX + name, value) for name, value in self.variables.items()]


RUN_AGAIN = Remedy()


def format_command_line(inventory_arguments: str, playbook_arguments: str) -> str:
    """Return the command for a shell. `playbook_arguments` come from `Remedy.format_arguments`."""
    return " ".join(filter(None, ("ansible-playbook", inventory_arguments, f"kaiwudb.kubernetes.{playbook_arguments}")))


def _quote_for_shell(setting: str) -> str:
    has_plain_words = "'" in setting and _PLAIN_WORDS.fullmatch(setting.replace("'", ""))
    return f'"{setting}"' if has_plain_words else quote(setting)


def build_confirmation(answer: str | int) -> Remedy:
    """Return the remedy that repeats the run with this value of the option `confirm`."""
    return Remedy("", {"confirm": answer}, is_decision=True)


def _format_setting(variable: str, value: t.Any) -> str:
    """Return `variable=value`, or JSON where Ansible would cut that form or read another value from it."""
    if isinstance(value, bool):
        return f"{variable}={str(value).lower()}"
    if isinstance(value, str) and " " in value and _PLAIN_WORDS.fullmatch(value):
        return f"{variable}='{value}'"
    if isinstance(value, (dict, list, tuple)) or " " in str(value):
        return json.dumps({variable: value}, ensure_ascii=False)
    return f"{variable}={value}"
