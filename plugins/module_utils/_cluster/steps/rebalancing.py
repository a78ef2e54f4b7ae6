# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Keeps the new node of a repair from attracting copies of time series, which other suspect nodes could send.

The replicas of the replaced node still move. The journal has the setting from before, so that any later run restores it.
"""

from __future__ import annotations

from dataclasses import replace

from ..._engine.errors import EngineError
from ..._engine.series_log import REBALANCING
from ..context.context import Context


def pause(ctx: Context) -> None:
    if ctx.engine.read_settings([REBALANCING]).get(REBALANCING) != "true":
        return
    journal = ctx.observed.journal
    ctx.write_journal(replace(journal, hardened={**journal.hardened, REBALANCING: "true"}))
    try:
        _set(ctx, "false")
    except EngineError as error:
        if error.reason != "sql":
            raise
        ctx.write_journal(journal)  # a read-only cluster refuses settings, but can move ranges
        ctx.report_progress(f"{REBALANCING} stays true: {error.text}")
        return
    ctx.report_progress(f"{REBALANCING} is false during this repair, because other nodes have findings too")


def resume(ctx: Context) -> None:
    hardened = dict(ctx.observed.journal.hardened)
    if hardened.pop(REBALANCING, None):
        _set(ctx, "true")
        ctx.write_journal(replace(ctx.observed.journal, hardened=hardened))
        ctx.report_progress(f"{REBALANCING} is true again")


def _set(ctx: Context, value: str) -> None:
    ctx.engine.run_sql_in_pod(f"SET CLUSTER SETTING {REBALANCING} = {value}", repeatable=True)
