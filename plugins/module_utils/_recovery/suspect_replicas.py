# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Tells backups and restores which time series may have wrong values. Only the nodes' logs show that, and no count."""

from __future__ import annotations

import time
import typing as t
from contextlib import closing

from .._backup.saving.faults import LogCheck
from .._cluster.context.context import Context
from .._cluster.context.replica_check import check_replicas
from .._cluster.spec.names import Names
from .._cluster.spec.spec import resolve_spec
from .._cluster.state import look
from .._cluster.state.journal import Journal
from .._cluster.state.replica_findings import find_pod_of_node, list_suspect_periods, read_time_of_checked_starts
from .._common.call import ModuleCall
from .._common.errors import TaskError
from .._common.log import suppress
from .._common.types import Object
from .._common.wording import join_first_few
from .._engine.suspect_periods import SuspectPeriod, list_periods
from .._kube.client import Client
from .._kube.errors import KubeError, fallback_if_forbidden

NOT_MANAGED = "the collection has neither deployed nor adopted this cluster"
_RISK = "so it may have wrong values of time series that no check has found (docs/en/damaged-replicas.md)."


def open_context(client: Client, names: Names, call: ModuleCall) -> Context | None:
    """Return a context with the cluster's own options, which the caller closes; None without a StatefulSet."""
    observed = look.read_cluster_objects(client, names, needs_volumes=False)
    if observed.statefulset is None:
        return None
    spec = resolve_spec({"name": names.name, "namespace": names.namespace}, observed.options_in_force)
    return Context(client, spec, observed, call)


def check_logs(client: Client, names: Names, call: ModuleCall) -> LogCheck:
    """Return what the logs and the journal show, and store new findings."""
    try:
        ctx = open_context(client, names, call)
        if ctx is None:
            return _without_logs(names, LogCheck(), NOT_MANAGED)
        with closing(ctx):
            return _check_logs_of_nodes(ctx)
    except KubeError as error:
        configmap = fallback_if_forbidden(lambda: client.get("ConfigMap", names.journal, names.namespace), None)
        stored = LogCheck.from_entries((configmap or {}).get("data") or {})
        return _without_logs(names, stored, str(error))


def read_suspect_periods(
    client: Client, cluster: t.Mapping[str, str], call: ModuleCall | None = None
) -> t.Sequence[SuspectPeriod]:
    """Return what the cluster that has made a backup has stored; nothing if it is gone or cannot be read.

    With a `call`, also read the logs of its nodes.
    """
    names = Names(cluster["name"], cluster.get("namespace") or "")
    periods: t.Sequence[SuspectPeriod] = []
    with suppress(KubeError, TaskError):
        configmap = client.get("ConfigMap", names.journal, names.namespace) if names.namespace else None
        if Journal.from_configmap(configmap).cluster_id == cluster["id"]:
            periods = list_stored_periods(configmap)  # these count even if the check fails
            if call:
                periods = check_logs(client, names, call).periods
    return periods


def list_stored_periods(configmap: Object | None) -> list[SuspectPeriod]:
    return list_periods((configmap or {}).get("data") or {}, time.time())


def _check_logs_of_nodes(ctx: Context) -> LogCheck:
    observed = ctx.refresh_database_nodes()
    check = check_replicas(ctx, 0, is_for_backups=True)
    periods = list_suspect_periods(ctx.observed, check.findings, check.ended_findings)
    incomplete = LogCheck(periods, read_time_of_checked_starts(ctx.observed), crashes=check.crashes)
    if observed.nodes is None:
        return _without_logs(ctx.names, incomplete, observed.engine_silence)
    unread = [node for node in observed.member_nodes() if node.id not in check.logged_nodes]
    if not unread:
        return LogCheck(periods, crashes=check.crashes)
    pods = join_first_few([find_pod_of_node(observed, node.id) or f"node {node.id}" for node in unread], 5)
    warning = (
        f"{ctx.names.name}: this backup could not read the log of {pods} (logs/TsEngine.*.log in its store), {_RISK}"
    )
    return incomplete._replace(warnings=[warning])


def _without_logs(names: Names, known: LogCheck, why: str) -> LogCheck:
    return known._replace(warnings=[f"{names.name}: this backup could not read the nodes' logs ({why}), {_RISK}"])
