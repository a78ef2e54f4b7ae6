# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Tells a backup which replicas of time series may have wrong values. Only the nodes' logs show that, and no count."""

from __future__ import annotations

import time
import typing as t
from contextlib import closing

from .._cluster.context.context import Context
from .._cluster.context.replica_check import check_replicas
from .._cluster.spec.names import Names
from .._cluster.spec.spec import resolve_spec
from .._cluster.state import look
from .._common.call import ModuleCall
from .._engine.findings import Finding, parse_findings
from .._kube.client import Client
from .._kube.errors import KubeError, fallback_if_forbidden


def read_findings(client: Client, names: Names, call: ModuleCall, warn: t.Callable[[str], None]) -> t.Sequence[Finding]:
    """Return the findings in the logs and in the journal, and store new ones. Warn if a log cannot be read."""
    try:
        findings, gap = _check_logs(client, names, call)
    except KubeError as error:
        configmap = fallback_if_forbidden(lambda: client.get("ConfigMap", names.journal, names.namespace), None)
        findings = parse_findings((configmap or {}).get("data") or {}, time.time())
        gap = str(error)
    if gap:
        warn(
            f"{names.name}: this backup could not read the log of every node ({gap}), so it may not know of wrong "
            "values in time series. Playbook status looks for them (docs/en/damaged-replicas.md)."
        )
    return findings


def _check_logs(client: Client, names: Names, call: ModuleCall) -> tuple[t.Sequence[Finding], str]:
    """Return the findings, and why they may be incomplete."""
    observed = look.read_cluster_objects(client, names, needs_volumes=False)
    if observed.statefulset is None:
        return (), "the collection has neither deployed nor adopted this cluster"
    spec = resolve_spec({"name": names.name, "namespace": names.namespace}, observed.options_in_force)
    with closing(Context(client, spec, observed, call)) as ctx:
        observed = ctx.refresh_database_nodes()
        check = check_replicas(ctx, 0)
    if observed.nodes is None:
        return check.findings, observed.engine_silence
    members = len(observed.member_nodes())
    return check.findings, f"it has read {check.coverage.logs} of {members}" * (check.coverage.logs < members)
