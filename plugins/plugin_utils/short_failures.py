# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Prints a failure of the collection's modules as one sentence, without the result as JSON behind it.

This replaces a method of Ansible's default callback, because nothing else works without an C(ansible.cfg): a playbook
cannot choose its callback, and Ansible ignores C(_ansible_verbose_override) if a task fails. The result itself must
stay complete for C(register). AWX calls the same method.
"""

from __future__ import annotations

import typing as t

from ansible import constants
from ansible.plugins.callback.default import CallbackModule as Default

COLLECTION = "kaiwudb.kubernetes."
_PRINT_WHOLE_RESULT = Default.v2_runner_on_failed


def print_failure(callback: t.Any, result: t.Any, ignore_errors: bool = False) -> None:
    """Print a failed task: only the message for a module of the collection, else or with C(-v) the whole result."""
    try:
        is_shown = _print_message_only(callback, result, ignore_errors)
    except AttributeError:  # another release of Ansible has other names, and a failure must never be hidden
        is_shown = False
    if not is_shown:
        _PRINT_WHOLE_RESULT(callback, result, ignore_errors)


def _print_message_only(callback: t.Any, result: t.Any, ignore_errors: bool) -> bool:
    """Print a failure's message and return True. For foreign tasks, loops and C(-v), print nothing and return False."""
    task, host, failure = (
        getattr(result, name, None) or getattr(result, f"_{name}") for name in ("task", "host", "result")
    )
    if not str(task.action).startswith(COLLECTION) or "msg" not in failure or task.loop or callback._display.verbosity:
        return False
    if callback._last_task_banner != task._uuid:
        callback._print_task_banner(task)
    callback._handle_warnings(failure)
    line = f"fatal: [{host.get_name()}]: {failure['msg']}"
    callback._display.display(line, color=constants.COLOR_ERROR, stderr=callback.get_option("display_failed_stderr"))
    if ignore_errors:
        callback._display.display("...ignoring", color=constants.COLOR_SKIP)
    return True


def patch_default_callback() -> None:
    """Make Ansible's default callback use C(print_failure), because a playbook cannot choose another callback."""
    Default.v2_runner_on_failed = print_failure
