# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Asks the API server before an object is written: whether its name is free, and which fields it supports."""

from __future__ import annotations

from dataclasses import replace

from ..._common.errors import Reason, Refusal
from ..._common.types import Object
from ..._kube.answers import parse_server_version
from ..._kube.client import Client
from ..spec import manifests
from ..spec.names import Manifest, Names
from ..spec.spec import Spec
from ..state import copied_namespace
from ..state.ownership import is_own
from .context import Context


def refuse_foreign_object(client: Client, names: Names, obj: Object) -> None:
    """Raise Refusal if an object of the same kind and name exists, but is not the cluster's own."""
    kind, meta = obj["kind"], obj["metadata"]
    live = client.get(kind, meta["name"], meta.get("namespace"))
    if live is not None and not is_own(names, live):
        place = f"exists in {meta.get('namespace') or 'the Kubernetes cluster'}"
        cause = f"{kind} {meta['name']} {place}, but does not belong to KaiwuDB cluster {names.name}, according to its labels"
        remedy = "Choose another name for the cluster, or delete that object."
        raise Refusal(cause, Reason.FOREIGN_OBJECT, remedy, resumable=False)


def refuse_foreign_name(ctx: Context, kind: str, name: str) -> None:
    """Raise Refusal if somebody else's object has this name in the cluster's namespace."""
    if ctx.observed.namespace is not None:
        refuse_foreign_object(ctx.client, ctx.names, ctx.names.build_manifest(kind, name))


def build_statefulset(ctx: Context, spec: Spec) -> Manifest:
    """Return the StatefulSet for these options, with the fields that this API server's version supports."""
    version = parse_server_version(ctx.client.server_version())
    spec = replace(spec, guards_namespace=copied_namespace.is_guarded(ctx.observed))
    return manifests.build_statefulset(spec, ctx.profile, supports_sleep_action=version >= (1, 30))
