# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Carries the labels, annotations and finalizers of others from a deleted claim or volume to its successor.

The journal has them in between, because another step or a later run may create the successor.
"""

from __future__ import annotations

from dataclasses import replace

from ..._common.types import Object
from ..context.context import Context
from ..plan.additions import find_added_metadata
from ..state.ownership import is_own


def remember_additions(ctx: Context, obj: Object | None, successor_name: str = "") -> None:
    if obj is not None and (added := find_added_metadata(obj)):
        key = f"{obj['kind']}/{successor_name or obj['metadata']['name']}"
        added["uid"] = obj["metadata"]["uid"]
        ctx.write_journal(replace(ctx.observed.journal, additions={**ctx.observed.journal.additions, key: added}))


def restore_additions(ctx: Context) -> None:
    """Give the remembered additions to all successors that exist by now."""
    for key, added in ctx.observed.journal.additions.items():
        kind, _slash, name = key.partition("/")
        live = ctx.read_object(kind, name)
        if live is None or live["metadata"]["uid"] == added.get("uid") or not is_own(ctx.names, live):
            continue
        meta = live["metadata"]
        patch = {**added, "uid": meta["uid"]}
        if "finalizers" in added:
            patch["finalizers"] = list(dict.fromkeys((*meta.get("finalizers", ()), *added["finalizers"])))
        ctx.client.patch(kind, name, meta.get("namespace"), {"metadata": patch})
        remaining = {other: value for other, value in ctx.observed.journal.additions.items() if other != key}
        ctx.write_journal(replace(ctx.observed.journal, additions=remaining))
