# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""How far the workers have come that load time series from a backup."""

from __future__ import annotations

import typing as t
from contextlib import suppress

from ..._backup.restoring.shares import WorkOrder
from ..._common.types import Object
from ..._common.wording import pluralize
from ..._kube.client import Client
from ..._kube.errors import KubeError
from ..spec.names import Names
from ..spec.workers import ORDER_KEY
from . import backups


class WorkerState(t.NamedTuple):
    """The state of the workers' Job."""

    order: WorkOrder
    has_ended: bool
    whole_shares: frozenset[int]
    running: int  # number of pods
    problem: str  # why a pod waits, or why the last one has failed
    failures: int = 0  # number of pods

    def describe(self) -> str:
        text = (
            f"{len(self.whole_shares)} of {pluralize(self.order.shares, 'share')} of backup {self.order.backup} loaded"
        )
        if self.has_ended:
            text += f"; playbook {'rebuild' if self.order.is_history else 'restore'} has to do the rest"
        else:
            text += f", {pluralize(self.running, 'pod')} at work"
        return (
            f"{text}; {self.problem}"
            if self.problem and not self.running and len(self.whole_shares) < self.order.shares
            else text
        )


def parse_order(configmap: Object | None) -> WorkOrder | None:
    with suppress(KeyError, TypeError, ValueError):
        return WorkOrder.from_json((configmap or {})["data"][ORDER_KEY])
    return None


def read_worker_state(client: Client, names: Names, order: WorkOrder) -> WorkerState:
    job = client.get("Job", names.workers, names.namespace)
    if job is None:
        return WorkerState(order, True, frozenset(), 0, "their Job does not exist")
    status = job.get("status") or {}
    whole = _parse_indexes(status.get("completedIndexes") or "")
    has_ended = any(
        each["type"] in ("Complete", "Failed") and each["status"] == "True" for each in status.get("conditions") or ()
    )
    pods = client.list("Pod", names.namespace, labels=names.worker_selector)[0]
    waiting = (backups.explain_why_pod_waits(pod) for pod in pods if pod["status"].get("phase") == "Pending")
    ends = filter(None, map(backups.find_end_time_and_report, pods))
    failures = sorted((time, str(report["failed"])) for time, report in ends if "failed" in report)
    problem = next(filter(None, waiting), "") or (failures[-1][1] if failures else "")
    running = sum(map(backups.is_making_backup, pods))
    if not (problem or running or has_ended):
        problem = backups.read_why_pods_are_refused(client, names, job)
    return WorkerState(order, has_ended or len(whole) == order.shares, whole, running, problem, status.get("failed", 0))


def _parse_indexes(text: str) -> frozenset[int]:
    """Parse the indexes in a Job's status, such as `0,3-5`."""
    ranges = (item.split("-") for item in text.split(",") if item)
    return frozenset(number for bounds in ranges for number in range(int(bounds[0]), int(bounds[-1]) + 1))


def read_state_if_ordered(client: Client, names: Names, configmaps: t.Mapping[str, Object]) -> WorkerState | None:
    with suppress(KubeError):  # without the right to read Jobs, all else is still reported
        if order := parse_order(configmaps.get(names.workers)):
            return read_worker_state(client, names, order)
    return None
