# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The action plugin of module kaiwudb_backup_verify."""

from __future__ import annotations

from ..module_utils._modules import kaiwudb_backup_verify
from ..plugin_utils.module_action import ModuleAction


class ActionModule(ModuleAction):
    MODULE = kaiwudb_backup_verify.MODULE
