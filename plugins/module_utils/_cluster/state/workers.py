# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""How far the workers have come that save or load time series."""

from __future__ import annotations

import typing as t
from operator import itemgetter

from ..._backup.restoring.shares import Work, WorkOrder
from ..._common.log import suppress
from ..._common.types import Object
from ..._common.wording import pluralize
from ..._kube.client import Client
from ..._kube.errors import KubeError
from ..spec.names import Names, annotations_of
from ..spec.workers import CONTAINER, ORDER_KEY
from . import backups

_INDEX = "batch.kubernetes.io/job-completion-index"


class WorkerState(t.NamedTuple):
    """The state of the workers' Job."""

    order: WorkOrder
    has_ended: bool
    whole_shares: frozenset[int]
    running: int  # number of pods
    problem: str  # why a pod waits, or why the last one has failed
    failures: int = 0  # number of pods
    progress: str = ""  # of a backup: the last message of its first pod
    warning: str = ""  # of a backup

    @property
    def is_complete(self) -> bool:
        return len(self.whole_shares) == self.order.needed_shares

    def describe(self) -> str:
        order = self.order
        if order.work is Work.BACKUP:
            outcome = "saved" if self.is_complete else "not finished"
            text = f"backup {order.backup} is {outcome if self.has_ended else 'being saved'}"
        else:
            text = f"{len(self.whole_shares)} of {pluralize(order.shares, 'share')} of backup {order.backup} loaded"
        if self.has_ended:
            text += f"; playbook {order.work} has to do the rest"
        elif order.work is not Work.BACKUP:
            text += f", {pluralize(self.running, 'pod')} at work"
        detail = self.progress if self.running or self.is_complete else self.problem
        return f"{text}; {detail}" if detail else text


def parse_order(configmap: Object | None) -> WorkOrder | None:
    with suppress(KeyError, TypeError, ValueError):
        return WorkOrder.from_json((configmap or {})["data"][ORDER_KEY])
    return None


def read_worker_state(client: Client, names: Names, order: WorkOrder) -> WorkerState:
    job = client.get("Job", names.workers, names.namespace)
    if job is None:
        return WorkerState(order, True, frozenset(), 0, "their Job does not exist")
    status = job.get("status") or {}
    whole = _parse_indexes(status.get("completedIndexes") or "").intersection(range(order.needed_shares))
    ended = whole.union(_parse_indexes(status.get("failedIndexes") or ""))
    has_ended = ended.issuperset(range(order.needed_shares)) or any(
        each["type"] in ("Complete", "Failed") and each["status"] == "True" for each in status.get("conditions") or ()
    )
    all_pods = client.list("Pod", names.namespace, labels=names.worker_selector)[0]
    pods = [pod for pod in all_pods if int(annotations_of(pod).get(_INDEX, 0)) < order.needed_shares]
    waiting = (backups.explain_why_pod_waits(pod) for pod in pods if pod["status"].get("phase") == "Pending")
    reports = [
        report for _time, report in sorted(filter(None, map(backups.find_end_time_and_report, pods)), key=itemgetter(0))
    ]
    failures = [str(report["failed"]) for report in reports if "failed" in report]
    problem = next(filter(None, waiting), "") or (failures[-1] if failures else "")
    running = list(filter(backups.is_making_backup, pods))
    if not (problem or running or has_ended):
        problem = backups.read_why_pods_are_refused(client, names, job)
    progress = ""
    if running and order.work is Work.BACKUP:
        with suppress(KubeError):  # the pod may have ended just now
            line = backups.read_last_message(client, names, running[0], CONTAINER)
            progress = line and f"first of {pluralize(order.shares, 'worker')}: {line}"
    warning = " ".join(filter(None, (report.get("warning") for report in reports)))
    return WorkerState(order, has_ended, whole, len(running), problem, status.get("failed", 0), progress, warning)


def _parse_indexes(text: str) -> frozenset[int]:
    """Parse the indexes in a Job's status, such as `0,3-5`."""
    ranges = (item.split("-") for item in text.split(",") if item)
    return frozenset(number for bounds in ranges for number in range(int(bounds[0]), int(bounds[-1]) + 1))


def read_state_if_ordered(client: Client, names: Names, configmaps: t.Mapping[str, Object]) -> WorkerState | None:
    with suppress(KubeError):  # without the right to read Jobs, all else is still reported
        if order := parse_order(configmaps.get(names.workers)):
            return read_worker_state(client, names, order)
    return None
