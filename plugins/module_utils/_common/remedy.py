# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""What a user can do about a failure or a finding, and the command for it."""

from __future__ import annotations

import json
import os
import typing as t
from dataclasses import dataclass, field
from shlex import quote

from .awx_job import read_awx_job_id

INVENTORY_ARGUMENTS = "KAIWUDB_INVENTORY_ARGUMENTS"  # environment variable with the -i and --limit of this cluster
_PREFIX = "kaiwudb_"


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
        settings = [_format_setting(_PREFIX + name, value) for name, value in self.variables.items()]
        if inventory_arguments is None:
            if read_awx_job_id():
                return f"the job template of {self.playbook}.yml" + (
                    f", with {', '.join(settings)}" if settings else ""
                )
            inventory_arguments = os.environ.get(INVENTORY_ARGUMENTS, "")
        extra_vars = (f"-e {quote(setting)}" for setting in settings)
        words = ("ansible-playbook", inventory_arguments, f"kaiwudb.kubernetes.{self.playbook}", *extra_vars)
        return " ".join(filter(None, words))


RUN_AGAIN = Remedy()


def _format_setting(variable: str, value: t.Any) -> str:
    """Return `variable=value`, or JSON where Ansible would cut that form or read another value from it."""
    if isinstance(value, bool):
        return f"{variable}={str(value).lower()}"
    if isinstance(value, (dict, list, tuple)) or " " in str(value):
        return json.dumps({variable: value}, ensure_ascii=False)
    return f"{variable}={value}"
