# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Tells of clients that neither closed Services nor the read-only mode keep out, and looks for their writes."""

from __future__ import annotations

from ...._common.times import to_unix_time
from ...._sql.migrations.history import TABLE as MIGRATIONS_TABLE
from ...context.context import Context


def describe_risk(ctx: Context) -> str:
    who = "as root " if ctx.spec.is_secure else ""
    return (
        f"Clients that connect {who}to a pod directly, or through a Service of your own, cannot be kept from "
        "writing to relational tables with COPY or inside WITH."
    )


def list_written_tables(ctx: Context, since: str, time_limit: int | None = None) -> list[str]:
    """Return the relational tables that may have changed since a read-only start; none if no node serves.

    Raise TaskError if the nodes do not answer.
    """
    if not (ctx.open_newer_rows and ctx.observed.ready_pods and (start := to_unix_time(since))):
        return []
    changed = ctx.open_newer_rows(ctx).list_changed_tables(start, time_limit)
    return [name for name in changed if not name.endswith(f".{MIGRATIONS_TABLE}")]  # a rollback writes that
