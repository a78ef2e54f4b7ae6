# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Makes a failure in the collection's playbooks one line for the person who reads it."""

from __future__ import annotations

import json
import typing as t

from ansible import constants
from ansible.errors import AnsibleAction
from ansible.utils.display import Display

from . import awx, screen

Result = dict[str, t.Any]
_SHORT_FIELDS = ("changed", "msg", "reason", "warnings")


class Failure(AnsibleAction):  # type: ignore[misc]  # Ansible ships no types
    """A failure that ansible-core 2.19 and later print once, and without the source of the task."""

    omit_exception_key = True


def shorten_for_terminal(result: Result) -> Result:
    """Leave out plan, gates and other details, unless the user asks for them with -v or a program reads the output."""
    is_read_by_people = awx.is_job() or constants.DEFAULT_STDOUT_CALLBACK in ("default", "ansible.builtin.default")
    if Display().verbosity or not is_read_by_people:
        return result
    fields = (*_SHORT_FIELDS, "schema_version", "did") if "schema_version" in result else _SHORT_FIELDS
    short = {name: result[name] for name in fields if name in result}
    if commands := _format_new_commands(result):
        short["msg"] = f"{result['msg']}   {commands}"
    return short


def _format_new_commands(result: Result) -> str:
    """Return the commands of the failure's remedies that its message lacks."""
    return "   ".join(
        _format_with_conditions(remedy, "Or" if number else "Command", result["msg"])
        for number, remedy in enumerate(result.get("remedies", ()))
        if remedy["command"] not in result["msg"]
    )


def _format_with_conditions(remedy: Result, label: str, message: str) -> str:
    if remedy["is_decision"]:
        label += ", if you decide so"
    sentences = [remedy["first"]] if remedy["first"] not in message else []
    if remedy["changes_inventory"]:
        sentences.append("Keep its values in the inventory.")
    return " ".join((f"{label}:", *sentences, remedy["command"]))


def fail_once(result: Result) -> Result:
    """Raise the failure. Before ansible-core 2.19, which does not repeat failures, return it."""
    if awx.is_job() and len(json.dumps(result, ensure_ascii=False, default=str)) > awx.EVENT_CHARACTERS:
        screen.print_immediately(result["msg"])  # AWX cuts the line of the failure
    if hasattr(AnsibleAction, "omit_exception_key"):
        raise Failure(result["msg"], result=result)
    return {**result, "failed": True}
