# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Reads errors and slow statements, which each node knows only of itself."""

from __future__ import annotations

import time
import typing as t
from dataclasses import replace

from .._cluster.state import failed_statements
from .._cluster.state.each_node import NodeSessions
from .._common.types import Object
from .._engine.parse import Row
from .._kube.client import Client
from . import database
from .metrics import MetricsRound
from .polling import QuerySchedule


class NodeStatistics:
    """The errors and slow statements of all nodes.

    If a node stops answering, its last error counts are kept. `statements` is None until a node has answered;
    `last_error` says why none did. `schema` is the name of the engine's virtual schema.
    """

    def __init__(
        self, client: Client, namespace: str, schema: str, read_certificates: t.Callable[[], t.Mapping[str, str]]
    ) -> None:
        self._sessions, self._schema = NodeSessions(client, namespace, read_certificates), schema
        self._schedule = QuerySchedule(30)
        self._counts_by_pod: dict[str, failed_statements.ErrorCounts] = {}
        self.statements: tuple[Row, ...] | None = None
        self.last_error = ""

    @property
    def error_counts_by_sqlstate(self) -> tuple[tuple[str, int], ...]:
        return failed_statements.sum_error_counts(self._counts_by_pod)

    def query_and_add_error_counts(self, newest_round: MetricsRound, pods: t.Mapping[str, Object]) -> MetricsRound:
        """Ask each node how many errors it has sent to clients, and return the samples with these numbers."""
        answers = self._sessions.query_each_node(failed_statements.ERROR_COUNTS_QUERY.format(self._schema), pods)
        new_counts = {pod: failed_statements.parse_error_counts(rows) for pod, rows in answers.items()}
        self._counts_by_pod = {pod: new_counts.get(pod, self._counts_by_pod.get(pod, {})) for pod in pods}
        totals = {pod: float(sum(counts.values())) for pod, counts in new_counts.items()}
        read_at, samples = newest_round
        return read_at, {pod: replace(sample, client_errors=totals.get(pod)) for pod, sample in samples.items()}

    def refresh_slow_statements_if_due(self, pods: t.Mapping[str, Object]) -> None:
        began = time.monotonic()
        if not self._schedule.is_due(began):
            return
        answers = self._sessions.query_each_node(database.SLOW_STATEMENTS_QUERY.format(self._schema), pods)
        self._schedule.schedule_next_query(began, time.monotonic())
        if answers:
            self.statements = tuple(row for rows in answers.values() for row in rows)
        self.last_error = "" if answers else self._sessions.last_error

    def close(self) -> None:
        self._sessions.close()
