# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""The result of kaiwudb_cluster_info for an invented cluster."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.context.context import Context
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.backups import BackupState
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.engine_health import EngineHealth
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.status.figures import Figures
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.status.status import (
    NO_PLAN,
    build_cluster_info,
)


def build_status(
    ctx: Context, health: EngineHealth | None = None, drift: Sequence[str] = (), **more: Any
) -> dict[str, Any]:
    plan = {**NO_PLAN, "steps": [{"id": step} for step in drift]}
    return build_cluster_info(
        ctx, health, {"w1": "a"}, plan, BackupState(), has_active_run=True, database_figures=Figures(), **more
    )
