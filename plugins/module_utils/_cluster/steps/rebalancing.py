# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Keeps the new node of a repair from attracting copies of time series, which other suspect nodes could send.

The replicas of the replaced node still move.
"""

from __future__ import annotations

from ..._engine.series_log import REBALANCING
from ..context.context import Context
from . import temporary_settings


def pause(ctx: Context) -> None:
    if ctx.engine.read_settings([REBALANCING]).get(REBALANCING) == "true":
        duration = "during this repair, because other nodes have findings too"
        temporary_settings.change(ctx, REBALANCING, old="true", new="false", duration=duration)


def resume(ctx: Context) -> None:
    temporary_settings.restore(ctx, REBALANCING)
