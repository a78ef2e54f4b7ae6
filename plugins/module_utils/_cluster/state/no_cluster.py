# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""The error for a cluster that does not exist. It lists those that do, in case the context or namespace is wrong."""

from __future__ import annotations

import typing as t
from collections import defaultdict

from ..._common.errors import Reason, Refusal, TaskError
from ..._common.log import suppress
from ..._common.remedy import Remedy
from ..._kube.client import Client
from ..._kube.errors import KubeError, fallback_if_forbidden
from ..spec.names import INSTANCE, Names
from . import sleep
from .cluster_list import LABELS
from .journal import Journal
from .observed import Observed

_MAX_NAMES = 10  # maximum number of names in a list


def build_missing_cluster_error(client: Client, names: Names) -> TaskError:
    return Refusal(
        explain_missing_cluster(client, names),
        Reason.NO_CLUSTER,
        remedies=[Remedy(first="Correct name, namespace or context.")],
        resumable=False,
    )


def refuse_missing_or_stopped_cluster(client: Client, names: Names) -> None:
    """Raise an error if the cluster does not exist or is stopped. If it has no pods for another reason, do nothing."""
    statefulset = client.get("StatefulSet", names.name, names.namespace)
    if statefulset is None:
        raise build_missing_cluster_error(client, names)
    observed = Observed(names, None, defaultdict(dict, StatefulSet={names.name: statefulset}), Journal())
    if observed.stopped_since:
        raise sleep.build_stopped_refusal(observed)


def explain_missing_cluster(client: Client, names: Names, *, was_removed: bool = False) -> str:
    """Return where the cluster was not found, which other clusters and contexts there are, and what to do."""
    context = f" (context {client.context})" if client.context else ""
    problem = f"there is no KaiwuDB cluster {names.name} in namespace {names.namespace} of {client.server}{context}."
    other_contexts = [name for name in client.contexts if name != client.context]
    elsewhere = f"It may be in another context: {_format_shortened_list(other_contexts)}." if other_contexts else ""
    remedy = "Correct name, namespace or context. If it is lost, playbook rebuild brings it back from its backups. "
    remedy += "To create a new cluster, run playbook deploy."
    if was_removed:
        remedy = "It was removed, and its data was kept."
    if _has_services(client, names):
        remedy = (
            f"The StatefulSet of {names.name} is missing: somebody has deleted it, or a run was interrupted. "
            "Playbook deploy creates it, and playbook remove deletes the rest."
        )
    return " ".join(filter(None, (problem, _describe_other_clusters(client, names.namespace), elsewhere, remedy)))


def _has_services(client: Client, names: Names) -> bool:
    """Return whether Services of the cluster exist. A deploy creates them before the StatefulSet."""
    with suppress(KubeError):
        return bool(client.list("Service", names.namespace, labels=names.labels)[0])
    return False  # the account may not list them, or there is no such namespace


def _describe_other_clusters(client: Client, namespace: str) -> str:
    """Return a sentence that lists the existing clusters, as far as this account may list them; else ""."""
    for place, scope in (("there", None), (f"in namespace {namespace}", namespace)):
        clusters = _list_clusters(client, scope)
        if clusters is not None:
            names = _format_shortened_list([f"{name} in {where}" for name, where in clusters])
            return f"Clusters {place}: {names or 'none'}."
    return ""


def _list_clusters(client: Client, namespace: str | None) -> list[tuple[str, str]] | None:
    """Return the name and namespace of each cluster; None if they may not be listed."""
    statefulsets = fallback_if_forbidden(lambda: client.list("StatefulSet", namespace, labels=LABELS)[0], None)
    if statefulsets is None:
        return None
    metadata = (item["metadata"] for item in statefulsets)
    return sorted((meta["labels"][INSTANCE], meta["namespace"]) for meta in metadata if INSTANCE in meta["labels"])


def warn_of_same_name_in_other_namespace(client: Client, names: Names) -> tuple[str, ...]:
    """Return a warning if another namespace has a cluster of this name, because the namespace may be misspelt."""
    clusters = _list_clusters(client, None) or ()
    namespaces = [namespace for name, namespace in clusters if name == names.name and namespace != names.namespace]
    if not namespaces:
        return ()
    return (
        f"there is already a cluster {names.name} in namespace {_format_shortened_list(namespaces)}. This run creates "
        f"another one, in the new namespace {names.namespace}. If you meant the existing one, correct the namespace.",
    )


def _format_shortened_list(names: t.Sequence[str]) -> str:
    return ", ".join(names[:_MAX_NAMES]) + (f" and {len(names) - _MAX_NAMES} more" if len(names) > _MAX_NAMES else "")
