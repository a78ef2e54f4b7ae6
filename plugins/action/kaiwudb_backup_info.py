# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
"""See M(kaiwudb.kubernetes.kaiwudb_backup_info)."""

from __future__ import annotations

import time
import typing as t
from datetime import datetime, timezone

from ..module_utils._cluster.state.backups import BackupState, describe_backup_state
from ..module_utils._modules import kaiwudb_backup_info
from ..plugin_utils import backups_table
from ..plugin_utils.module_action import ModuleAction


class ActionModule(ModuleAction):
    """Runs the module and prints its backups as a table."""

    MODULE = kaiwudb_backup_info.MODULE

    def _run_module(self) -> dict[str, t.Any]:
        result = super()._run_module()
        if "backups" in result:
            result["table"] = backups_table.format_backups_table(
                result["backups"], datetime.now(timezone.utc), bool(result.get("others"))
            )
            head = f"backups in {result['location']}" if result.get("failed") else str(result["msg"])
            # The head already names the newest backup.
            schedule = describe_backup_state(BackupState.from_dict(result["schedule"] or {}), time.time())[1:]
            self._show_progress_line("\n  ".join([head, *result["table"], *schedule]))
        return result
