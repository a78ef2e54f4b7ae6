# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Permanent tokens for Ansible's account. Each is stored in a Secret, and is valid until the Secret or the account is deleted.

Other tokens expire when the API server decides it. On managed Kubernetes this is after a day or two, whatever lifetime
was requested.

There are up to two permanent tokens. The older one stays valid until the newer one is replaced, so that running jobs do
not lose their access.
"""

from __future__ import annotations

import base64
import time

from ..._common.errors import Reason, TaskError
from ..._common.times import to_unix_time
from ..._common.types import Object
from ..._kube.client import Client

_TYPE = "kubernetes.io/service-account-token"
_ACCOUNT_ANNOTATION = "kubernetes.io/service-account.name"  # the annotation that makes Kubernetes write a token
_TOKEN_TIMEOUT = 30.0  # seconds; normally it takes less than one
_POLL_INTERVAL = 0.1


def build_token_secrets(account: str, namespace: str) -> list[Object]:
    """Return the manifests of the two Secrets in which Kubernetes stores the account's tokens."""
    names = (f"{account}-token", f"{account}-token-2")
    metas = ({"name": name, "namespace": namespace, "annotations": {_ACCOUNT_ANNOTATION: account}} for name in names)
    return [{"apiVersion": "v1", "kind": "Secret", "type": _TYPE, "metadata": meta} for meta in metas]


def read_newest_token_secret(client: Client, account: str, namespace: str) -> Object | None:
    existing = [
        client.get("Secret", obj["metadata"]["name"], namespace) for obj in build_token_secrets(account, namespace)
    ]
    return max((obj for obj in existing if obj and obj.get("type") == _TYPE), key=_parse_creation_time, default=None)


def token_age_seconds(secret: Object) -> float:
    return time.time() - _parse_creation_time(secret)


def _parse_creation_time(secret: Object) -> float:
    return to_unix_time(secret["metadata"]["creationTimestamp"]) or 0.0


def wait_for_token(client: Client, secret: Object) -> str:
    """Wait until Kubernetes has written the token into the Secret, and return it. Raise TaskError if it does not."""
    meta = secret["metadata"]
    deadline = time.monotonic() + _TOKEN_TIMEOUT
    current: Object | None = secret
    while not (current or {}).get("data", {}).get("token"):
        if time.monotonic() > deadline:
            raise TaskError(
                f"Kubernetes has written no token into Secret {meta['name']} of namespace {meta['namespace']}. "
                "Check that its account exists, then run again.",
                Reason.TIMEOUT,
            )
        time.sleep(_POLL_INTERVAL)  # the account may read a Secret by its name, but not watch it
        current = client.get("Secret", meta["name"], meta["namespace"])
    return base64.b64decode((current or {})["data"]["token"]).decode()
