# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Tells backups and restores which time series may have wrong values. Only the nodes' logs show that, and no count."""

from __future__ import annotations

import time
import typing as t
from contextlib import closing

from .._backup.restoring.restore_plan import RestorePlan
from .._backup.saving.faults import LogCheck, is_doubted
from .._cluster.context.context import Context
from .._cluster.context.replica_check import check_replicas
from .._cluster.spec.names import Names
from .._cluster.spec.spec import resolve_spec
from .._cluster.state import look
from .._cluster.state.replica_findings import find_pod_of_node
from .._common.call import ModuleCall
from .._common.times import to_unix_time
from .._common.wording import join_first_few, user_option_name
from .._engine.findings import Finding, merge_findings, parse_findings
from .._kube.client import Client
from .._kube.errors import KubeError, fallback_if_forbidden

_RISK = "so it may have wrong values of time series that no check has found (docs/en/damaged-replicas.md)."


def check_logs(client: Client, names: Names, call: ModuleCall) -> LogCheck:
    """Return the findings in the logs and in the journal, and store new ones."""
    try:
        observed = look.read_cluster_objects(client, names, needs_volumes=False)
        if observed.statefulset is None:
            return _without_logs(names, (), "the collection has neither deployed nor adopted this cluster")
        spec = resolve_spec({"name": names.name, "namespace": names.namespace}, observed.options_in_force)
        with closing(Context(client, spec, observed, call)) as ctx:
            return _check_logs_of_nodes(ctx)
    except KubeError as error:
        return _without_logs(names, _read_stored_findings(client, names), str(error))


def warn_of_backup_after_finding(client: Client, names: Names, plan: RestorePlan) -> list[str]:
    """Return warnings about the tables that were suspect when their backup was made, which did not know that.

    The cluster must be the one that has made the backup.
    """
    backup = plan.backup
    tables = {target.item.id: target.item for target in plan.tables if not is_doubted(target.item, backup.summary)}
    finished = to_unix_time(backup.finished) or backup.seconds
    warnings: dict[int, str] = {}
    for finding in merge_findings(_read_stored_findings(client, names)):
        table = tables.get(finding.span.table_id)
        if table and finding.may_have_wrong_values and finding.since <= finished:
            warnings.setdefault(
                table.id,
                f"backup {backup.name} may have wrong values in {table.display_name}. Node {finding.node} is suspect, "
                f"because {finding.evidence}. To restore a backup from before that, set {user_option_name('backup')}.",
            )
    return list(warnings.values())


def _read_stored_findings(client: Client, names: Names) -> list[Finding]:
    configmap = fallback_if_forbidden(lambda: client.get("ConfigMap", names.journal, names.namespace), None)
    return parse_findings((configmap or {}).get("data") or {}, time.time())


def _check_logs_of_nodes(ctx: Context) -> LogCheck:
    observed = ctx.refresh_database_nodes()
    check = check_replicas(ctx, 0)
    if observed.nodes is None:
        return _without_logs(ctx.names, check.findings, observed.engine_silence)
    unread = [node for node in observed.member_nodes() if node.id not in check.logged_nodes]
    if not unread:
        return LogCheck(check.findings)
    pods = join_first_few([find_pod_of_node(observed, node.id) or f"node {node.id}" for node in unread], 5)
    warning = (
        f"{ctx.names.name}: this backup could not read the log of {pods} (logs/TsEngine.*.log in its store), {_RISK} "
        "The oldest complete backup stays, and so does the last one before that node's latest start."
    )
    starts = [start for node in unread if (start := to_unix_time(node.started_at))]
    return LogCheck(check.findings, starts, [warning])


def _without_logs(names: Names, findings: t.Sequence[Finding], why: str) -> LogCheck:
    return LogCheck(findings, warnings=[f"{names.name}: this backup could not read the nodes' logs ({why}), {_RISK}"])
