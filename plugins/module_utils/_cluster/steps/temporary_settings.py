# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Changes a cluster setting for a part of a run. The journal has the value from before, so any later run restores it."""

from __future__ import annotations

from dataclasses import replace

from ..._engine.errors import EngineError
from ..._sql.objects.change import quote_literal
from ..context.context import Context


def change(ctx: Context, name: str, *, old: str, new: str, duration: str) -> None:
    """Change a setting, unless the database refuses that. `duration` tells the user how long the change lasts."""
    journal = ctx.observed.journal
    ctx.write_journal(replace(journal, hardened={**journal.hardened, name: old}))
    try:
        set_value(ctx, name, new)
    except EngineError as error:
        if error.reason != "sql":
            raise
        ctx.write_journal(journal)  # a read-only cluster refuses settings, but can move ranges
        ctx.report_progress(f"{name} stays {old}: {error.text}")
        return
    ctx.report_progress(f"{name} is {new} {duration}")


def restore(ctx: Context, name: str, *, default: str | None = None) -> None:
    """Undo the change of a setting, if there is one. If its value was `default`, it is reset instead of set."""
    hardened = dict(ctx.observed.journal.hardened)
    old = hardened.pop(name, None)
    if old is None:
        return
    set_value(ctx, name, None if old == default else old)
    ctx.write_journal(replace(ctx.observed.journal, hardened=hardened))
    ctx.report_progress(f"{name} is {old} again")


def set_value(ctx: Context, name: str, value: str | None) -> None:
    """Set a setting, without the journal. None is its default."""
    if value is None:
        literal = "DEFAULT"
    else:
        literal = value if value in ("true", "false") else quote_literal(value)
    ctx.engine.run_sql_in_pod(f"SET CLUSTER SETTING {name} = {literal}", repeatable=True)
