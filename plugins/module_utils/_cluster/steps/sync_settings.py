# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Sets and resets the cluster settings that go with option `durability`."""

from __future__ import annotations

from dataclasses import replace

from ..context.context import Context
from ..plan.step import Step
from ..plan.step_kinds import Kind
from ..plan.sync_settings import ALL_SET, list_own_sync_settings
from ..state.journal import Journal
from ..state.power_failure import SYNC_SETTINGS
from .part import Part


def change_sync_settings(ctx: Context, step: Step) -> None:
    """Set or reset the settings. The journal first notes their values, so that a later run can go either way."""
    journal = ctx.observed.journal
    notes = {name: value for name, value in journal.settings.items() if name != ALL_SET}
    if ctx.spec.syncs_time_series:
        notes |= {name: SYNC_SETTINGS[name] for name in list_own_sync_settings(ctx.spec)}
    journal = replace(journal, settings=notes)
    ctx.write_journal(journal)
    ctx.write_journal(set_sync_settings_once(ctx, journal) if ctx.spec.syncs_time_series else _reset(ctx, journal))


def set_sync_settings_once(ctx: Context, journal: Journal) -> Journal:
    """Set the settings if the spec asks for them and the journal lacks them. Return the journal with a note."""
    if not ctx.spec.syncs_time_series or ALL_SET in journal.settings:
        return journal
    values = {name: SYNC_SETTINGS[name] for name in _read_own_settings(ctx)}
    for name, value in values.items():
        ctx.engine.run_sql_in_pod(f"SET CLUSTER SETTING {name} = {value}", repeatable=True)
    return replace(journal, settings={**journal.settings, **values, ALL_SET: "sync"})


def _reset(ctx: Context, journal: Journal) -> Journal:
    """Reset the settings that still have the values in the journal. Return the journal without them."""
    for name, value in _read_own_settings(ctx).items():
        if value == journal.settings.get(name):
            ctx.engine.run_sql_in_pod(f"RESET CLUSTER SETTING {name}", repeatable=True)
    return replace(
        journal, settings={name: value for name, value in journal.settings.items() if name not in SYNC_SETTINGS}
    )


def _read_own_settings(ctx: Context) -> dict[str, str]:
    """Return the values of the settings that the user does not declare, as far as this release has them."""
    own_names = list_own_sync_settings(ctx.spec)
    return {name: value for name, value in ctx.engine.read_settings(SYNC_SETTINGS).items() if name in own_names}


PARTS = {
    Kind.DURABILITY: [Part(change_sync_settings)],
}
