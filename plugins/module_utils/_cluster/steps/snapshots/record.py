# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Reads and changes the journal's record of the snapshot."""

from __future__ import annotations

import typing as t
from dataclasses import replace

from ...._common.errors import Reason, TaskError
from ...context.context import Context
from ...state.snapshot import Snapshot


def get_snapshot(ctx: Context) -> Snapshot:
    if (snapshot := ctx.observed.snapshot) is None:
        cause = f"somebody has removed the record of the snapshot from ConfigMap {ctx.names.journal}"
        raise TaskError(cause, Reason.INTERRUPTED, "Run again.")
    return snapshot


def write_snapshot(ctx: Context, snapshot: Snapshot | None, **journal_fields: t.Any) -> None:
    stored = snapshot.to_journal() if snapshot else {}
    ctx.write_journal(replace(ctx.observed.journal, snapshot=stored, **journal_fields))


def update_snapshot(ctx: Context, **changes: t.Any) -> None:
    write_snapshot(ctx, replace(get_snapshot(ctx), **changes))
