# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Ansible's usual output, but with each failure as one sentence."""

from __future__ import annotations

DOCUMENTATION = r"""
name: plain
type: stdout
short_description: Ansible's usual output, with each failure printed once
version_added: 1.1.0
author:
  - kaiwudb.kubernetes contributors (@kaiwudb)
description:
  - The callback P(ansible.builtin.default#callback) prints a failure twice, as a sentence and in the JSON of the whole result. For failures of this collection
    this callback only prints the sentence. With C(-v) it also prints the result.
extends_documentation_fragment:
  - default_callback
  - result_format_callback
requirements:
  - Set it as C(stdout_callback) in C(ansible.cfg), or in the environment variable E(ANSIBLE_STDOUT_CALLBACK).
"""

import typing as t

from ansible import constants
from ansible.plugins.callback.default import CallbackModule as Default


class CallbackModule(Default):  # type: ignore[misc]  # Ansible ships no types
    CALLBACK_VERSION = 2.0
    CALLBACK_TYPE = "stdout"
    CALLBACK_NAME = "kaiwudb.kubernetes.plain"

    def v2_runner_on_failed(self, result: t.Any, ignore_errors: bool = False) -> None:
        task = result.task if hasattr(result, "task") else result._task  # the names for callbacks before 2.19
        failure = result.result if hasattr(result, "result") else result._result
        is_own = str(task.action).startswith("kaiwudb.kubernetes.")
        if not is_own or "msg" not in failure or task.loop or self._display.verbosity:
            super().v2_runner_on_failed(result, ignore_errors)
            return
        if not (self.get_option("display_ok_hosts") and self.get_option("display_skipped_hosts")):
            self._display.banner(f"TASK [{task.get_name()}]")  # it was not printed when the task began
        self._handle_warnings(failure)
        line = f"fatal: [{self.host_label(result)}]: {failure['msg']}"
        self._display.display(line, color=constants.COLOR_ERROR, stderr=self.get_option("display_failed_stderr"))
        if ignore_errors:
            self._display.display("...ignoring", color=constants.COLOR_SKIP)
