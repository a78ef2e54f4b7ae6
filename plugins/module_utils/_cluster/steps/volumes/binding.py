# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Reads claims and volumes, enlarges claims, and binds the claims of local volumes before their pods start."""

from __future__ import annotations

import time
import typing as t

from ...._common.types import Object
from ...._kube.errors import suppress_http_status
from ...context.context import Context
from ...spec import volume_manifests
from ...state.volumes import is_bound


def read_claim(ctx: Context, ordinal: int) -> Object | None:
    return ctx.client.get("PersistentVolumeClaim", ctx.names.claim_name(ordinal), ctx.names.namespace)


def read_volume(ctx: Context, ordinal: int) -> Object | None:
    return ctx.client.get("PersistentVolume", ctx.observed.volume_name(ordinal))


def list_unbound_claims(ctx: Context, ordinals: t.Iterable[int]) -> list[str]:
    """Return the names of the claims of these ordinals that are missing or not bound yet."""
    return [ctx.names.claim_name(ordinal) for ordinal in ordinals if not is_bound(read_claim(ctx, ordinal) or {})]


def create_and_bind_claims(ctx: Context, statefulset: Object, ordinals: t.Sequence[int]) -> None:
    """Create the claims of local volumes as the StatefulSet controller would, and wait briefly until they are bound.

    If a pod's claim is not bound yet, the scheduler fails and retries a second later, or sometimes not at all.
    """
    if ctx.spec.storage != "local":
        return
    for name in map(ctx.names.claim_name, ordinals):
        if name not in ctx.observed.claims:
            # If this is forbidden, or the claim exists by now, the StatefulSet controller takes care of it.
            with suppress_http_status(403, 409):
                ctx.client.create(volume_manifests.build_claim_from_template(statefulset, ctx.names, name))
    # Binding takes about 0.1 s. The claims are polled, because the documented rights do not include watching them.
    for _attempt in range(10):
        if not list_unbound_claims(ctx, ordinals):
            return
        time.sleep(0.05)


def request_larger_size(ctx: Context, ordinal: int, size: str, *, dry_run: bool = False) -> None:
    patch = {"spec": {"resources": {"requests": {"storage": size}}}}
    ctx.client.patch(
        "PersistentVolumeClaim", ctx.names.claim_name(ordinal), ctx.names.namespace, patch, dry_run=dry_run
    )
