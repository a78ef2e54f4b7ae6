# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Writes notes on the local volumes, or else the claims, where they outlive the journal."""

from __future__ import annotations

from ...._common.types import Object
from ...._engine.doubtful_crashes import format_crashes, warn_of_crashes
from ...._kube.errors import suppress_http_status
from ...context.context import Context
from ...spec.names import CRASHES, annotations_of
from ...state.replica_findings import read_stored_crashes


def list_stores(ctx: Context) -> list[Object]:
    return list((ctx.observed.volumes if ctx.spec.storage == "local" else ctx.observed.claims).values())


def write_note(ctx: Context, store: Object, key: str, text: str | None) -> None:
    """Set an annotation, unless it has this text. None deletes it."""
    if annotations_of(store).get(key) == text:
        return
    patch = {"metadata": {"annotations": {key: text}}}
    with suppress_http_status(403, 404):  # neither an upgrade nor a removal needs this right
        ctx.client.patch(store["kind"], store["metadata"]["name"], store["metadata"].get("namespace"), patch)


def pass_on_crashes(ctx: Context) -> None:
    """Warn of the crashes that may have lost a write, and note them on the stores that a removal keeps."""
    crashes = read_stored_crashes(ctx.observed)
    is_data_kept = ctx.spec.volumes == "retain"
    for warning in warn_of_crashes(ctx.names.name, crashes, is_data_kept=is_data_kept):
        ctx.warn(warning)
    for store in list_stores(ctx) if is_data_kept else ():
        write_note(ctx, store, CRASHES, format_crashes(crashes))
