# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""How far the workers have come that save or load time series."""

from __future__ import annotations

import typing as t
from collections import Counter
from operator import itemgetter

from ..._backup.restoring.shares import Work, WorkOrder
from ..._common.errors import Reason
from ..._common.log import suppress
from ..._common.types import Object
from ..._common.wording import pluralize
from ..._kube.client import Client
from ..._kube.errors import KubeError, fallback_if_forbidden
from ..spec.names import Names, annotations_of
from ..spec.workers import CONTAINER, ORDER_KEY
from . import backups
from .pods import find_condition, is_being_deleted

_INDEX = "batch.kubernetes.io/job-completion-index"
_ATTEMPTS = 3  # after so many failures of a share, the run takes it over
_IMAGE_REASONS = ("ErrImage", "ImagePull", "InvalidImageName")


class WorkerState(t.NamedTuple):
    """The state of the workers' Job."""

    order: WorkOrder
    has_ended: bool
    whole_shares: frozenset[int]
    running: int  # number of pods
    problem: str  # why a pod waits, or why the last one has failed
    cannot_start: bool = False  # whether waiting will hardly solve that problem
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
    all_pods = client.list("Pod", names.namespace, labels=names.worker_selector)[0]
    pods = [pod for pod in all_pods if _get_share(pod) < order.needed_shares]
    ends = sorted(filter(None, map(backups.find_end_time_and_report, pods)), key=itemgetter(0))
    reports = [report for _time, report in ends]
    has_ended = _has_ended(job, order, whole, _list_failing_shares(pods) - whole)
    started = list(filter(backups.is_making_backup, pods))
    lost = [pod for pod in started if _is_on_lost_node(client, pod)]
    running = [pod for pod in started if not (is_being_deleted(pod) or pod in lost)]
    pending = next((pod for pod in pods if pod["status"].get("phase") == "Pending"), None)
    problem, cannot_start = _explain_pending_pod(client, names, pending) if pending and not running else ("", False)
    if lost:
        problem = problem or f"Kubernetes node {lost[0]['spec']['nodeName']} does not answer; another pod takes over"
    problem = problem or next((str(report["failed"]) for report in reversed(reports) if "failed" in report), "")
    failed = {_get_share(pod) for pod in pods if _get_report(pod).get("reason") == Reason.DESTINATION}
    if failed and len(failed) >= min(job["spec"]["parallelism"], order.needed_shares):
        cannot_start = True
    if not (problem or running or pending or has_ended):
        refusal = backups.read_why_pods_are_refused(client, names, job)
        problem = refusal and f"{refusal}. Allow these pods, or change kaiwudb_backup_resources and run deploy"
        cannot_start = bool(refusal)
    progress = ""
    if running and order.work is Work.BACKUP:
        with suppress(KubeError):  # the pod may have ended just now
            line = backups.read_last_message(client, names, running[0], CONTAINER)
            progress = line and f"first of {pluralize(order.shares, 'worker')}: {line}"
    warning = " ".join(filter(None, (report.get("warning") for report in reports)))
    return WorkerState(order, has_ended, whole, len(running), problem, cannot_start, progress, warning)


def _get_share(pod: Object) -> int:
    return int(annotations_of(pod).get(_INDEX, 0))


def _is_on_lost_node(client: Client, pod: Object) -> bool:
    """Return whether a pod only seems to run. A worker is never ready, so its own conditions do not show that."""
    kube_node = fallback_if_forbidden(lambda: client.get("Node", pod["spec"]["nodeName"]), None)
    return kube_node is not None and find_condition(kube_node, "Ready").get("status") == "Unknown"


def _get_report(pod: Object) -> Object:
    return (backups.find_end_time_and_report(pod) or ("", {}))[1]


def _list_failing_shares(pods: t.Iterable[Object]) -> set[int]:
    failures = Counter[int]()
    for pod in pods:
        report = _get_report(pod)
        if "failed" in report and not find_condition(pod, "DisruptionTarget"):
            failures[_get_share(pod)] += _ATTEMPTS if report.get("reason") == Reason.DIFFERS else 1
    return {share for share, count in failures.items() if count >= _ATTEMPTS}


def _has_ended(job: Object, order: WorkOrder, whole: frozenset[int], failing: set[int]) -> bool:
    """Return whether the Job will complete no further share. Unless it skips failing ones, they take up its pods."""
    status = job.get("status") or {}
    abandoned = _parse_indexes(status.get("failedIndexes") or "")
    conditions = {each["type"] for each in status.get("conditions") or () if each["status"] == "True"}
    is_blocked = (
        bool(failing) and "backoffLimitPerIndex" not in job["spec"] and len(failing) >= job["spec"]["parallelism"]
    )
    is_tried = whole.union(failing, abandoned).issuperset(range(order.needed_shares))
    return is_blocked or is_tried or bool(conditions & {"Complete", "Failed"})


def _explain_pending_pod(client: Client, names: Names, pod: Object) -> tuple[str, bool]:
    """Return why a pod waits, with the cure, and whether it would wait in vain."""
    why = backups.explain_why_pod_waits(pod).rstrip(".")
    reason, _message = backups.find_waiting_reason_and_message(pod)
    if reason.startswith(_IMAGE_REASONS):
        return f"{why}. Set kaiwudb_backup_image to a Python image that the nodes can pull, and run deploy", True
    if reason == "Unschedulable":  # an autoscaler may add a node
        return f"{why}. Make room, or lower kaiwudb_backup_resources and run deploy", False
    events = fallback_if_forbidden(lambda: client.events(names.namespace, pod["metadata"]["name"]), ())
    why = why or next((event["message"] for event in reversed(events) if event.get("type") == "Warning"), "")
    advice = f"See kubectl describe pod -n {names.namespace} {pod['metadata']['name']}"
    return why and f"{why}. {advice}", reason.startswith("CreateContainer")


def _parse_indexes(text: str) -> frozenset[int]:
    """Parse the indexes in a Job's status, such as `0,3-5`."""
    ranges = (item.split("-") for item in text.split(",") if item)
    return frozenset(number for bounds in ranges for number in range(int(bounds[0]), int(bounds[-1]) + 1))


def read_state_if_ordered(client: Client, names: Names, configmaps: t.Mapping[str, Object]) -> WorkerState | None:
    with suppress(KubeError):  # without the right to read Jobs, all else is still reported
        if order := parse_order(configmaps.get(names.workers)):
            return read_worker_state(client, names, order)
    return None
