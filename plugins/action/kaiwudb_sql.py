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
        return super()._run_module()
