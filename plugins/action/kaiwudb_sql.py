# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The action plugin of module kaiwudb_sql."""

from __future__ import annotations

import os

from ansible.errors import AnsibleFileNotFound

from ..module_utils._common.log import suppress
from ..module_utils._modules import kaiwudb_sql
from ..plugin_utils.module_action import ModuleAction, Result


class ActionModule(ModuleAction):
    """Runs the module. Like `copy`, it also looks for a local file in the folders `files` of the role and the play."""

    MODULE = kaiwudb_sql.MODULE

    def _run_module(self) -> Result:
        for option in ("src", "file", "migrations") if self._connection.transport == "local" else ():
            path = self._task.args.get(option)
            if path and isinstance(path, str) and not os.path.exists(path):
                with suppress(AnsibleFileNotFound):  # the module reports it
                    self._task.args[option] = self._loader.path_dwim_relative_stack(
                        self._task.get_search_path(), "files", path
                    )
        if self._variable_names.get("database") == "kaiwudb_migrations_database":
            self._warn_of_other_database()
        if (variable := self._variable_names.get("baseline")) == "kaiwudb_migrations_baseline":
            # Before ansible-core 2.19, the task's template makes a text of a number, and so hides the missing quotes.
            self._task.args |= self._reader.read_options({"baseline": variable})
        return super()._run_module()

    def _warn_of_other_database(self) -> None:
        """Say that playbook migrate does not follow the variable of playbook sql, which would move its history."""
        used = self._task.args.get("database") or "defaultdb"
        other = self._reader.read("kaiwudb_database").get("kaiwudb_database")
        if other and other != used:
            self._display.warning(
                f"kaiwudb_database is {other}, but migrate runs and records its files in {used}. "
                "Only kaiwudb_migrations_database chooses that database."
            )
