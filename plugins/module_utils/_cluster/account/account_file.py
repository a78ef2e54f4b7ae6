# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""A kubeconfig with Ansible's accounts for several Kubernetes clusters, each in its own context. Pure.

It needs no other file and no login program. So it can be stored as it is, for example as a credential of AWX.
"""

from __future__ import annotations

import base64
import json
import typing as t
from dataclasses import dataclass

from ..._common.errors import InputError
from ..._common.log import suppress
from ..._common.types import Object
from ..._kube.connection import normalize_url
from ..._kube.kubeconfig import Kubeconfig

_CLAIM_PREFIX = "kubernetes.io/serviceaccount/"


@dataclass(frozen=True)
class TokenAccount:
    """The ServiceAccount to which a token belongs, as the token itself says."""

    namespace: str
    name: str
    # Another account of the same name, created later or elsewhere, has another uid.
    uid: str
    # The Secret that stores the token; "" for a token that expires.
    secret: str = ""


def parse_token_account(token: object) -> TokenAccount | None:
    """Return the ServiceAccount that a token's claims name; None if it is not the token of a ServiceAccount."""
    with suppress(IndexError, KeyError, TypeError, ValueError):
        payload = str(token).split(".")[1]
        claims = json.loads(base64.urlsafe_b64decode(payload + "=" * (-len(payload) % 4)))
        if f"{_CLAIM_PREFIX}service-account.uid" in claims:
            names = ("namespace", "service-account.name", "service-account.uid", "secret.name")
            return TokenAccount(*(str(claims[_CLAIM_PREFIX + name]) for name in names))
        bound = claims["kubernetes.io"]
        return TokenAccount(str(bound["namespace"]), *(str(bound["serviceaccount"][key]) for key in ("name", "uid")))
    return None


def find_server_and_account_of_context(
    kubeconfig: Kubeconfig, context: str, account: str
) -> tuple[str, TokenAccount] | None:
    """Return the server and the ServiceAccount of a context; None if the file does not have the context yet.

    Raise InputError if the context belongs to another account.
    """
    if context not in kubeconfig.contexts:
        return None
    _name, cluster, user = kubeconfig.resolve_context(context)
    owner = parse_token_account(user.get("token"))
    if owner is None or owner.name != account:
        problem = f"context {context} in {kubeconfig.source} belongs to {owner.name if owner else 'somebody else'}"
        raise InputError("dest", f"{problem}, not to account {account}. Give another file")
    return str(cluster.get("server") or ""), owner


def refuse_context_of_other_server(kubeconfig: Kubeconfig, context: str, server: str, current_server: str) -> None:
    """Raise InputError if the context in the file points to another API server than this run uses.

    Then two Kubernetes clusters probably have contexts of the same name.
    """
    if normalize_url(server) != normalize_url(current_server):
        raise InputError(
            "dest",
            f"context {context} in {kubeconfig.source} leads to {server}, but this run uses {current_server}. If "
            "these are two Kubernetes clusters, give them two names: use kubectl config rename-context, and set "
            "kaiwudb_context in the inventory. If the cluster has moved, delete the file",
        )


def refuse_other_current_context(kubeconfig: Kubeconfig, context: str) -> None:
    """Raise InputError if the file has a current context that is not `context`.

    A cluster without `kaiwudb_context` uses the current context, so it would reach the wrong Kubernetes cluster.
    """
    if kubeconfig.current not in ("", context):
        raise InputError(
            "dest",
            f"the current context of {kubeconfig.source} is {kubeconfig.current}, but this cluster uses {context}. "
            f"Set kaiwudb_context: {context} for it in the inventory",
        )


def add_context_to_kubeconfig(
    kubeconfig: Kubeconfig | None,
    context: str,
    cluster: Object,
    namespace: str,
    token: str,
    keeps_current_context: bool,
) -> Object:
    """Return the content of the kubeconfig with this context, its cluster and its token added.

    The new context becomes the current one, unless `keeps_current_context` is set. That prevents that a user who
    forgets to name a context reaches the wrong Kubernetes cluster.
    """
    known = kubeconfig or Kubeconfig(source="", current="", contexts={}, clusters={}, users={})
    sections: dict[str, t.Any] = {}
    for kind, entries, added in (
        ("context", known.contexts, {"cluster": context, "user": context, "namespace": namespace}),
        ("cluster", known.clusters, cluster),
        ("user", known.users, {"token": token}),
    ):
        entry_by_name = {**entries, context: added}
        sections[f"{kind}s"] = [{"name": name, kind: dict(entry_by_name[name])} for name in sorted(entry_by_name)]
    current = known.current if keeps_current_context else context
    return {"apiVersion": "v1", "kind": "Config", "current-context": current, **sections}
