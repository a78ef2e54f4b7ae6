# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
"""See M(kaiwudb.kubernetes.kaiwudb_show)."""

from __future__ import annotations

import typing as t

from ansible.plugins.action import ActionBase
from ansible.utils.vars import load_extra_vars

from ..module_utils._common.errors import Refusal
from ..plugin_utils import foreign_variables, option_variables, screen, short_failures, variable_checks

OPTIONS = {
    "lines": {"type": "list", "elements": "str", "default": []},
    "msg": {"type": "raw"},
    "failure": {"type": "str", "default": ""},
}


class ActionModule(ActionBase):  # type: ignore[misc]  # Ansible ships no types
    """Prints lines, or fails with a message."""

    TRANSFERS_FILES = False
    _requires_connection = False
    _supports_check_mode = True
    _supports_diff = True

    def run(self, tmp: str | None = None, task_vars: dict[str, t.Any] | None = None) -> dict[str, t.Any]:
        result: dict[str, t.Any] = super().run(tmp, task_vars)
        _checked, wanted = self.validate_argument_spec(OPTIONS)
        reason = self._task.vars.get("__kaiwudb_reason")
        try:
            self._check_variables(task_vars or {})
        except Refusal as refusal:
            wanted = {"lines": [], "msg": None, "failure": refusal.result()["msg"]}
            reason = refusal.reason
        lines = wanted["lines"]
        if lines and not self._task.no_log:
            screen.print_immediately("\n".join(lines))
        result.update(changed=False, msg=lines if wanted["msg"] is None else wanted["msg"])
        if wanted["failure"]:
            if reason:
                result["reason"] = str(reason)
            return short_failures.fail_once({**result, "msg": wanted["failure"]})
        return result

    def _check_variables(self, variables: option_variables.Values) -> None:
        """Check the variables as other tasks do, if the playbook names some because it runs no other task."""
        if patterns := self._task.vars.get(option_variables.READS):
            reader = option_variables.VariableReader(variables, self._templar)
            warnings = variable_checks.check_variables(variables, option_variables.select_variables(patterns), reader)
            command = foreign_variables.read_command(load_extra_vars(self._loader))
            is_strict = variable_checks.read_strict(reader)
            for line in warnings + foreign_variables.check_extra_vars(variables, command, is_strict=is_strict):
                self._display.warning(line)
