# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Recognises a cluster whose objects were copied from another namespace, for example by Velero. Pure."""

from __future__ import annotations

import re

from ..._common.errors import Reason, Refusal
from ..._common.types import Object
from ..._engine.start_command import NAMESPACE_VARIABLE, find_database_container
from .observed import Observed
from .store_identity import identity_from_annotations

_ADVERTISED_NAMESPACE = re.compile(r"--advertise-addr=\$\(POD_NAME\)\.[a-z0-9-]+\.([a-z0-9-]+)\.svc\.")
_REMEDY = (
    "Delete the copy with kubectl. For a second database, deploy a new cluster and restore a backup there. "
    "If the original is lost, restore the objects into a namespace with its name."
)


def _find_live_container(observed: Observed) -> Object:
    """Return the database's container in the StatefulSet, else in a pod; {} for a new cluster."""
    if observed.statefulset is not None:
        return find_database_container(observed.statefulset["spec"]["template"])
    return find_database_container(observed.pods[min(observed.pods)]) if observed.pods else {}


def is_guarded(observed: Observed) -> bool:
    """Return whether the pods check their namespace. Those of a new cluster will; others keep their template."""
    container = _find_live_container(observed)
    return not container or any(item["name"] == NAMESPACE_VARIABLE for item in container.get("env") or ())


def _describe_copy(observed: Observed) -> str:
    """Return of what the cluster is a copy; "" if its pods have addresses of their own namespace."""
    names = observed.names
    match = _ADVERTISED_NAMESPACE.search(" ".join(_find_live_container(observed).get("command") or ()))
    if match is None or match[1] == names.namespace:
        return ""
    pods = "Its pods do not start, because they would" if is_guarded(observed) else "Its pods can"
    return (
        f"{names.name} in namespace {names.namespace} is a copy of the cluster in namespace {match[1]}. "
        f"{pods} join the original. Its Secrets and scheduled backups still address the original"
    )


def refuse_guarded_copy(observed: Observed) -> None:
    """Raise Refusal for a copy whose pods do not start.

    A new template would start them, and a removal could reach the original's volumes through the copied claims.
    """
    if is_guarded(observed) and (explanation := _describe_copy(observed)):
        raise Refusal(explanation, Reason.NAMESPACE_COPIED, _REMEDY, resumable=False)


def warn_of_copy(observed: Observed) -> list[str]:
    explanation = _describe_copy(observed)
    return [f"{explanation}. {_REMEDY}"] if explanation else []


def warn_of_copied_claims(observed: Observed) -> list[str]:
    """Return a warning if claims have stores from another namespace. They may have been moved on purpose."""
    identities = filter(None, map(identity_from_annotations, observed.claims.values()))
    origins = {identity.cluster.partition("/")[0] for identity in identities} - {"", observed.names.namespace}
    return [
        f"{observed.names.name}: its claims have the data of a cluster in namespace {origin}. If that still runs, "
        "these pods may join it. In that case, use empty volumes and restore a backup."
        for origin in sorted(origins)
    ]
