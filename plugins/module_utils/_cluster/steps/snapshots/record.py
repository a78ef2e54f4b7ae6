# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Reads and changes the journal's record of the snapshot."""

from __future__ import annotations

import typing as t
from dataclasses import replace

from ...._common.errors import Reason, TaskError
from ...._common.log import LOGGER
from ...context.context import Context
from ...spec.operation_names import OperationName
from ...state.snapshot import TRANSITIONS, Snapshot


def get_snapshot(ctx: Context) -> Snapshot:
    if (snapshot := ctx.observed.snapshot) is None:
        cause = f"somebody has removed the record of the snapshot from ConfigMap {ctx.names.journal}"
        raise TaskError(cause, Reason.INTERRUPTED, "Run again.")
    return snapshot


def write_snapshot(ctx: Context, snapshot: Snapshot | None, **journal_fields: t.Any) -> None:
    before, after = (each.stage if each else None for each in (ctx.observed.snapshot, snapshot))
    is_removal = any(step.operation == OperationName.REMOVE for step in ctx.current_steps)
    if after not in (before, *TRANSITIONS[before]) and not is_removal:
        raise ValueError(f"internal error: a snapshot cannot go from stage {before} to {after}")
    if after != before:
        LOGGER.debug("snapshot goes from stage %s to %s", before, after)
    stored = snapshot.to_journal() if snapshot else {}
    ctx.write_journal(replace(ctx.observed.journal, snapshot=stored, **journal_fields))


def update_snapshot(ctx: Context, **changes: t.Any) -> None:
    write_snapshot(ctx, replace(get_snapshot(ctx), **changes))
