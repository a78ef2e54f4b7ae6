# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Lets the database copy every range, also those of small time series tables."""

from __future__ import annotations

from dataclasses import replace

from ..context.context import Context
from ..plan.step import Step
from ..plan.step_kinds import Kind
from ..state.journal import Journal
from ..state.stuck_ranges import SPLIT_INTERVAL, SPLITS_ALL
from .part import Part


def set_and_record_range_split_setting(ctx: Context, step: Step) -> None:
    """Set the cluster setting that lets the database replicate every range, and note this in the journal."""
    ctx.write_journal(set_range_split_setting_once(ctx, ctx.observed.journal))


def set_range_split_setting_once(ctx: Context, journal: Journal) -> Journal:
    """Set the cluster setting that lets the database replicate every range. Return the journal with a note about this.

    Change nothing if the journal already has this note, or if the cluster keeps no replicas.
    """
    if not ctx.spec.is_replicated or SPLIT_INTERVAL in journal.settings:
        return journal
    # A database without time series lacks this setting.
    earlier_value = ctx.engine.read_settings([SPLIT_INTERVAL]).get(SPLIT_INTERVAL, "")
    if earlier_value not in ("", SPLITS_ALL):
        ctx.engine.run_sql_in_pod(f"SET CLUSTER SETTING {SPLIT_INTERVAL} = {SPLITS_ALL}", repeatable=True)
        change = f"{SPLIT_INTERVAL} changed from {earlier_value} to {SPLITS_ALL}"
        ctx.report_progress(f"{change}, so that every range is replicated")
    return replace(journal, settings={**journal.settings, SPLIT_INTERVAL: SPLITS_ALL if earlier_value else ""})


PARTS = {
    Kind.SPREAD: [Part(set_and_record_range_split_setting)],
}
