# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Lists the clusters on an API server and their state, with two requests for any number of clusters."""

from __future__ import annotations

import typing as t
from collections import defaultdict
from datetime import datetime, timezone

from ..._common.errors import TaskError
from ..._common.log import log_ignored_error, suppress
from ..._common.times import to_unix_time
from ..._common.types import Object
from ..._engine.profiles import parse_image_version
from ..._kube.client import Client
from ..._kube.errors import KubeError
from ..spec.names import APP, INSTANCE, MANAGED_BY, MANAGER, Names
from .journal import Journal
from .observed import Observed
from .volumes import claim_template_size

LABELS = {APP: "kaiwudb", MANAGED_BY: MANAGER}


def list_clusters(client: Client, namespaces: t.Sequence[str] = (), own_namespace: str = "") -> list[dict[str, t.Any]]:
    """Return `uid`, `name`, `namespace` and the state (`live`) of each cluster, ordered by namespace and name.

    By default all namespaces are searched. If this account may not do that, only `own_namespace` is.
    """

    def list_statefulsets_and_configmaps(scopes: t.Sequence[str | None]) -> list[list[Object]]:
        kinds = ("StatefulSet", "ConfigMap")
        return [[item for scope in scopes for item in client.list(kind, scope, labels=LABELS)[0]] for kind in kinds]

    try:
        statefulsets, configmaps = list_statefulsets_and_configmaps(namespaces or [None])
    except KubeError as error:
        if namespaces or not own_namespace or error.status != 403:
            raise
        log_ignored_error()
        statefulsets, configmaps = list_statefulsets_and_configmaps([own_namespace])
    return build_cluster_entries(statefulsets, configmaps, datetime.now(timezone.utc))


def build_cluster_entries(
    statefulsets: t.Iterable[Object], configmaps: t.Iterable[Object], now: datetime
) -> list[dict[str, t.Any]]:
    """Return the entries of the clusters to which these StatefulSets and ConfigMaps belong."""
    journals = {}
    clusters = {_namespace_and_name_of(item): item for item in statefulsets if INSTANCE in item["metadata"]["labels"]}
    for item in configmaps:
        journal = journals[_namespace_and_name_of(item)] = _parse_journal_or_empty(item)
        # A run is recreating the StatefulSet with larger claims, or was killed while it did so. Meanwhile the
        # ConfigMap's uid identifies the cluster.
        if journal.recreate:
            meta = {key: item["metadata"].get(key) for key in ("namespace", "uid")}
            recreated = {**journal.recreate, "metadata": {**journal.recreate["metadata"], **meta}}
            clusters.setdefault(_namespace_and_name_of(recreated), recreated)
    entries = []
    for (namespace, name), statefulset in sorted(clusters.items()):
        journal = journals.get((namespace, Names(name, namespace).journal), Journal())
        state = _remove_jinja_braces(_build_cluster_state(statefulset, journal, now))
        entries.append({"uid": statefulset["metadata"]["uid"], "name": name, "namespace": namespace, "live": state})
    return entries


def _parse_journal_or_empty(configmap: Object) -> Journal:
    """Return the journal in a ConfigMap; an empty one if it is in the format of a newer release."""
    with suppress(TaskError):
        return Journal.from_configmap(configmap)
    return Journal()


def _namespace_and_name_of(item: Object) -> tuple[str, str]:
    return item["metadata"]["namespace"], item["metadata"]["name"]


def _build_cluster_state(statefulset: Object, journal: Journal, now: datetime) -> dict[str, t.Any]:
    """Return the state of one cluster for the inventory, without asking its database."""
    meta, status = statefulset["metadata"], statefulset.get("status") or {}
    names = Names(meta["name"], meta["namespace"])
    observed = Observed(names, None, defaultdict(dict, StatefulSet={names.name: statefulset}), journal)
    ready, operation = int(status.get("readyReplicas") or 0), journal.operation
    version = parse_image_version(observed.image or "")
    return {
        "health": _judge_health_by_ready_pods(ready, observed),
        "replicas": observed.replicas,
        "ready": ready,
        "image": observed.image,
        "version": ".".join(map(str, version)) if version else None,
        "operation": {key: getattr(operation, key) for key in ("name", "who", "since", "step")} if operation else None,
        "paused": observed.paused_by or None,
        "stopped": observed.stopped_since or None,
        "storage_size": claim_template_size(statefulset),
        "security": observed.stored_options.get("security"),
        "certificate_days": _count_days_until(journal.certificates.get("until"), now),
        "labels": _select_user_labels(statefulset),
    }


def _judge_health_by_ready_pods(ready: int, observed: Observed) -> str:
    if ready and ready >= observed.replicas:
        return "ready"
    if ready:
        return "degraded"
    if observed.stopped_since:
        return "stopped"
    return "down" if observed.journal.initialized else "new"


def _count_days_until(until: t.Any, now: datetime) -> int | None:
    """Return the whole days until a time in the journal, negative after it; None if there is no such time."""
    moment = to_unix_time(str(until))
    return None if moment is None else int((moment - now.timestamp()) // 86400)


def _select_user_labels(statefulset: Object) -> dict[str, str]:
    """Return the labels that users gave to the cluster or its pods."""
    pod_labels = statefulset["spec"]["template"]["metadata"].get("labels") or {}
    labels = sorted({**pod_labels, **(statefulset["metadata"].get("labels") or {})}.items())
    return {key: value for key, value in labels if not key.startswith(("app.kubernetes.io/", f"{MANAGER}/"))}


def _remove_jinja_braces(value: t.Any) -> t.Any:
    """Remove { and } from a text, or from the texts in a dictionary. Return other values unchanged.

    Otherwise somebody who may edit one namespace could write a Jinja template into an image name or annotation, and
    Ansible would execute it on the control node.
    """
    if isinstance(value, str):
        return value.replace("{", "").replace("}", "")
    return {key: _remove_jinja_braces(item) for key, item in value.items()} if isinstance(value, dict) else value
