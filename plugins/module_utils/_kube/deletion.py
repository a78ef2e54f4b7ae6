# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""The only way to delete or evict a Kubernetes object."""

from __future__ import annotations

import typing as t

from .._common.types import Object
from .client import Client, Propagation

OwnerCheck = t.Callable[[Object], bool]


def delete_if_own(
    client: Client,
    live: Object | None,
    is_own: OwnerCheck,
    *,
    grace: int | None = None,
    propagation: Propagation | None = None,
    evict: bool = False,
) -> bool:
    """Delete an object that was read from the API server, unless it is somebody else's. Return whether it was deleted.

    The request has the uid of the object that was judged. Raise KubeError (409) if another one has its name by now.
    """
    if live is None or not is_own(live):
        return False
    meta = live["metadata"]
    if evict:
        client.evict(meta["name"], meta["namespace"], uid=meta["uid"])
        return True
    return client.delete(
        live["kind"], meta["name"], meta.get("namespace"), grace=grace, propagation=propagation, uid=meta["uid"]
    )
