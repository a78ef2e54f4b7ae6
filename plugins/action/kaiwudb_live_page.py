# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
"""See M(kaiwudb.kubernetes.kaiwudb_live_page)."""

from __future__ import annotations

import os
import sys

from ansible.utils.display import Display

from ..module_utils._modules import kaiwudb_live_page
from ..plugin_utils import awx
from ..plugin_utils.module_action import ModuleAction, Result

# Whether a user watches the run in a terminal. This is found out in Ansible's main process, because its workers have no
# terminal. AWX and some CI systems emulate one.
ATTENDED = sys.stdout is not None and sys.stdout.isatty() and not (awx.is_job() or os.environ.get("CI"))


class ActionModule(ModuleAction):
    """Runs the module. In a terminal it serves the page by default, because the user can open its address at once."""

    MODULE = kaiwudb_live_page.MODULE
    SHOWS_ADDRESS = True

    def _run_in_process(self) -> Result:
        if ATTENDED and self._task.args.get("serve") in (None, ""):
            self._task.args = {**self._task.args, "serve": True}
        return super()._run_in_process()

    def _show_progress_line(self, line: str) -> None:
        """Print a line without the usual prefix of the host's name, because the page is about many clusters."""
        Display().display(line)
