# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Builds the page's data of one cluster from what the watcher last read.

It sends no requests.
"""

from __future__ import annotations

import typing as t
from dataclasses import dataclass, field, replace
from functools import partial

from .._cluster.context.context import Context
from .._cluster.spec.names import Names
from .._cluster.spec.spec import Spec
from .._cluster.state.backups import BackupState
from .._cluster.state.engine_health import EngineHealth
from .._cluster.state.kube_nodes import zones_by_kube_node
from .._cluster.state.observed import Observed
from .._cluster.state.replica_check import ReplicaCheck, add_stored_findings
from .._cluster.state.run_progress import RunProgress
from .._cluster.state.series import SeriesReport, SilenceLimits
from .._cluster.status import status
from .._cluster.status.figures import Figures
from .._common.call import ModuleCall
from .._common.times import format_utc
from .._common.types import Object
from .._engine.parse import NodeRow, Row
from .._kube.client import Client
from .._kube.masking import Masker
from .._page import report
from .._page.model import CurrentOperation, Insight
from .._page.operation_data import build_current_operation
from . import database, metrics


@dataclass(frozen=True)
class EngineAnswers:
    """The last answers of the database.

    `nodes` is None if no node answered; `silence` then says why, and `denied` whether this account may not run the
    query. `health` is None until the ranges were read.
    """

    nodes: tuple[NodeRow, ...] | None = None
    silence: str = ""
    denied: bool = False
    ids: t.Mapping[str, int] = field(default_factory=dict)
    health: EngineHealth | None = None
    plan: dict[str, t.Any] = field(default_factory=lambda: status.NO_PLAN)
    series: SeriesReport = field(default_factory=SeriesReport)
    replicas: ReplicaCheck = field(default_factory=ReplicaCheck)
    sizes: tuple[Row, ...] | None = None
    jobs: tuple[Row, ...] | None = None


@dataclass(frozen=True)
class ClusterSnapshot:
    """Everything that was last read of a cluster. Each field is updated by only one thread."""

    objects: Observed | None = None  # None before the first read
    spec: Spec | None = None  # None if there is no cluster
    kube_nodes: tuple[Object, ...] = ()
    events: tuple[Object, ...] = ()
    backup: BackupState = field(default_factory=BackupState)
    run_progress: RunProgress = field(default_factory=RunProgress)
    is_run_active: bool = False  # whether a run works on the operation in the journal
    engine: EngineAnswers | None = None  # None before the first query
    points: tuple[metrics.Point, ...] = ()  # values of the charts, oldest first
    errors: tuple[tuple[str, int], ...] = ()  # recently failed statements by SQLSTATE
    statements: tuple[Row, ...] | None = None  # slow statements of all nodes
    missing: t.Mapping[str, str] = field(default_factory=dict)  # what could not be read -> the reason

    def build_observed_state(self) -> Observed:
        """Combine Kubernetes' objects and the database's nodes into one observed state."""
        if self.objects is None:
            raise AssertionError("Kubernetes has not been looked at yet")
        engine = self.engine or EngineAnswers(silence="not asked yet")
        return replace(self.objects, nodes=engine.nodes, engine_silence=engine.silence, ids=engine.ids)


def build_report_operation_and_statistics(
    snapshot: ClusterSnapshot,
    client: Client,
    names: Names,
    call: ModuleCall,
    mask: Masker,
    now: float,
    limits: SilenceLimits,
) -> tuple[dict[str, t.Any], CurrentOperation | None, Insight | None]:
    """Return what the page shows of a cluster: its report, the operation under way, and its database statistics.

    `now` is a Unix time. `limits` says for how long tables of time series may receive no rows.
    """
    created_at = format_utc(now)
    build_report = partial(
        report.build_report, missing=snapshot.missing, created_at=created_at, names=names, server=client.server
    )
    if snapshot.spec is None:
        return build_report({"exists": False}, {}), None, None
    ctx = Context(client, snapshot.spec, snapshot.build_observed_state(), call)
    engine = snapshot.engine or EngineAnswers()
    zones = zones_by_kube_node(snapshot.kube_nodes)
    figures = Figures(engine.series, snapshot.errors, snapshot.points[-1].errors if snapshot.points else None, limits)
    replicas = add_stored_findings(engine.replicas, ctx.observed)
    cluster_info = status.build_cluster_info(
        ctx,
        engine.health,
        zones,
        engine.plan,
        snapshot.backup,
        has_active_run=snapshot.is_run_active,
        database_figures=figures,
        replicas=replicas,
    )
    pods: t.Sequence[t.Any] = tuple(ctx.observed.pods.values())
    report_data = build_report(cluster_info, {"Pod": pods, "Node": snapshot.kube_nodes, "Event": snapshot.events})
    if engine.denied:  # a missing permission says nothing about the database's state
        report_data |= report.build_verdict(None)
    under_way = build_current_operation(cluster_info["journal"], report_data["nodes"], snapshot.run_progress, now=now)
    return (
        mask.mask_data(report_data),
        mask.mask_data(under_way),
        _build_database_statistics(snapshot, ctx.observed, figures, replicas, mask),
    )


def _build_database_statistics(
    snapshot: ClusterSnapshot, observed: Observed, figures: Figures, replicas: ReplicaCheck, mask: Masker
) -> Insight | None:
    """Return the data for charts, tables, statements and jobs; None if neither metrics nor SQL could be read."""
    engine, statements = snapshot.engine or EngineAnswers(), snapshot.statements
    if all(item.connections is None for item in snapshot.points) and engine.health is None:
        return None
    tables, more = None, 0
    if figures.series_report.queried_at:  # dropped tables still have ranges, so wait for the list of existing tables
        with_bad_replicas = {finding.table for finding in replicas.findings}
        tables, more = database.build_table_summaries(engine.sizes, engine.health, observed, figures, with_bad_replicas)
    return {
        "lines": metrics.group_points_by_chart(snapshot.points),
        "tables": tables,
        "more_tables": more,
        "statements": None if statements is None else database.list_slowest_statements(statements, mask.mask_text),
        "jobs": None if engine.jobs is None else database.build_job_entries(engine.jobs, mask.mask_text),
        "causes": list(snapshot.errors),
    }
