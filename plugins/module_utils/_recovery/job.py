# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Runs the Indexed Job of the workers, so that rows stay inside Kubernetes, and the work outlives the run.

Kubernetes places and retries the pods. If they cannot work, the run says why, and moves the rows itself.
"""

from __future__ import annotations

import time
import typing as t
from dataclasses import dataclass, replace
from functools import partial

from .._backup import packing
from .._backup.pace import ProgressReporter
from .._backup.restoring.shares import WorkOrder
from .._cluster.spec import backup_schedule, workers
from .._cluster.spec.names import Names
from .._cluster.spec.options import Options
from .._cluster.spec.spec import Spec, resolve_spec
from .._cluster.state import look
from .._cluster.state.ownership import is_own
from .._cluster.state.workers import WorkerState, parse_order, read_worker_state
from .._common.errors import Reason, Refusal
from .._common.log import LOG_LINE, LOG_SWITCH, LOGGER, is_log_on, suppress
from .._common.stored_format import parse_json_dict
from .._common.types import Object
from .._common.wording import pluralize
from .._kube.client import Client
from .._kube.deletion import delete_if_own
from .._kube.errors import KubeError, fallback_if_forbidden
from .._kube.secrets import decode_secret

LOCAL_DIRECTORY = "pods cannot reach a local directory"
_POLL_SECONDS = 2
_MOST_IDLE_SECONDS = 660  # without a running pod; Kubernetes waits up to ten minutes before it retries one
_MOST_SECONDS_TO_START = 45  # for a first pod that cannot start or has failed, as with unusable keys
_DELETION_SECONDS = 60  # twice the grace period of a pod


@dataclass(frozen=True, kw_only=True, repr=False)
class WorkerJob:
    """The Job of one cluster. `options` are those of the location, as backup pods read them."""

    client: Client
    names: Names
    options: Options
    say: t.Callable[[str], None]
    warn: t.Callable[[str], None]
    check_guard: t.Callable[[], None] = lambda: None

    def find_obstacle(self) -> str:
        """Return why the existing cluster cannot have workers; "" if nothing is known against it."""
        try:
            if not fallback_if_forbidden(self._read_spec, None):
                return "this account may not read the cluster's objects"
        except Refusal as error:
            return error.why
        may_create = self.client.can_i("create", "jobs", "batch", self.names.namespace)
        return "" if may_create else "this account may not create Jobs"

    def read_earlier_state(self) -> WorkerState | None:
        """Return the state of the Job that an earlier run has left; None if there is none."""
        order = parse_order(fallback_if_forbidden(self._read_own_configmap, None))
        if order is None or not fallback_if_forbidden(self._read_job, None):
            return None
        return read_worker_state(self.client, self.names, order)

    def start(self, order: WorkOrder, worker_count: int) -> bool:
        """Replace an earlier Job by a new one. Return whether it exists now."""
        self.check_guard()
        self._delete()
        try:
            self._create(order, worker_count)
        except Refusal as error:
            self._give_up(error.why)
        except KubeError as error:
            if error.status not in (400, 403, 409, 422):
                raise
            self._give_up(error.message)
        else:
            pods = pluralize(min(worker_count, order.shares), "worker")
            self.say(f"Job {self.names.workers} moves the rows with {pods}, and goes on if this run ends")
            return True
        return False

    def wait(
        self,
        order: WorkOrder,
        record_share: t.Callable[[range], None] = lambda _parts: None,
        report_progress: t.Callable[[], None] = lambda: None,
    ) -> None:
        """Wait for the end of the Job, and delete it."""
        state = self._watch(order, record_share, report_progress)
        if state.warning:
            self.warn(state.warning)
        if state.is_complete:
            self._delete()
        else:
            if is_log_on():
                self._copy_log_of_failed_worker()
            self._give_up(state.problem or f"Job {self.names.workers} has made no progress")

    def explain_work_without_workers(self, problem: str) -> None:
        warning = f"this run moves rows itself, because workers could not: {problem}"
        self.say(warning)
        self.warn(warning)

    def _copy_log_of_failed_worker(self) -> None:
        """Add the end of one worker's log to that of the run, because it is deleted with the Job."""
        with suppress(KubeError):
            pods = self.client.list("Pod", self.names.namespace, labels=self.names.worker_selector)[0]
            failed = [pod["metadata"]["name"] for pod in pods if pod["status"].get("phase") == "Failed"]
            output = self.client.logs(self.names.namespace, failed[0], workers.CONTAINER) if failed else ""
            for line in filter(LOG_LINE.match, output.splitlines()):
                LOGGER.debug("pod %s: %s", failed[0], line)

    def _give_up(self, problem: str) -> None:
        self.explain_work_without_workers(problem)
        self._delete()

    def _read_own_configmap(self) -> Object | None:
        configmap = self.client.get("ConfigMap", self.names.workers, self.names.namespace)
        return configmap if configmap and is_own(self.names, configmap) else None

    def _read_job(self) -> Object | None:
        return self.client.get("Job", self.names.workers, self.names.namespace)

    def _create(self, order: WorkOrder, worker_count: int) -> None:
        client, names = self.client, self.names
        spec = self._read_spec()
        configmap = client.create(workers.build_order_configmap(spec, order))
        owner = {"apiVersion": "v1", "kind": "ConfigMap", "name": names.workers, "uid": configmap["metadata"]["uid"]}
        for archive in backup_schedule.list_required_program_archives(spec):
            piece_names = names.program_configmap_names(archive, names.workers)
            for name, piece in zip(piece_names, packing.build_archive(archive, len(piece_names)), strict=False):
                client.create(backup_schedule.build_program_configmap(names, name, piece, owner))
        has_account = client.get("ServiceAccount", names.scheduled_backups, names.namespace) is not None
        schedule = client.get("Secret", names.scheduled_backups, names.namespace)
        scheduled = parse_json_dict(decode_secret(schedule).get(backup_schedule.SETTINGS)) if schedule else {}
        options = {"env": scheduled.get("options", {}).get("env", {}), **self.options}
        if is_log_on():
            options["env"] = {**options["env"], LOG_SWITCH: "1"}
        for manifest in workers.build_worker_objects(spec, order, options, worker_count, has_account=has_account):
            # Without the cluster's labels, because a deployment would take them for its own objects.
            client.create(
                {
                    **manifest,
                    "metadata": {"name": names.workers, "namespace": names.namespace, "ownerReferences": [owner]},
                }
            )

    def allows_several_workers(self) -> bool:
        """Return whether pods on different machines can reach the location. That excludes some claims."""
        if "://" in self.options["location"]:
            return True
        with suppress(Refusal):
            claim = self.client.get("PersistentVolumeClaim", self._read_spec().backup_claim or "", self.names.namespace)
            return claim is not None and "ReadWriteMany" in claim["spec"]["accessModes"]
        return False

    def _read_spec(self) -> Spec:
        observed = look.read_cluster_objects(self.client, self.names, needs_volumes=False)
        if "security" not in (observed.options_in_force or {}):
            raise Refusal("this collection does not manage the cluster", Reason.NO_CLUSTER)
        spec = resolve_spec({"name": self.names.name, "namespace": self.names.namespace}, observed.options_in_force)
        if "://" in self.options["location"]:
            return replace(spec, values={**spec.values, "backup_claim": None})
        if not spec.backup_claim:
            raise Refusal(LOCAL_DIRECTORY, Reason.DESTINATION)
        return spec

    def _watch(
        self, order: WorkOrder, record_share: t.Callable[[range], None], report_progress: t.Callable[[], None]
    ) -> WorkerState:
        whole: frozenset[int] = frozenset()
        last_activity = time.monotonic()
        reporter = ProgressReporter(self.say)
        while True:
            self.check_guard()
            state = read_worker_state(self.client, self.names, order)
            for share in sorted(state.whole_shares - whole):
                record_share(order.list_parts(share))
            if state.running or state.whole_shares - whole:
                last_activity = time.monotonic()
            whole |= state.whole_shares
            patience = _MOST_SECONDS_TO_START if state.cannot_start and not whole else _MOST_IDLE_SECONDS
            if state.has_ended or time.monotonic() - last_activity > patience:
                return state._replace(whole_shares=whole)
            if state.problem and not state.running:
                reporter.report_if_due(f"no worker runs: {state.problem}", 0, 0)
            elif state.progress:
                reporter.report_if_due(state.progress, 0, 0)
            report_progress()
            time.sleep(_POLL_SECONDS * (1 + len(whole) // 10))  # the list of pods grows

    def _delete(self) -> None:
        """Delete the ConfigMap, and wait until Kubernetes has deleted all that it owns."""
        if (configmap := self._read_own_configmap()) is None:
            return
        with suppress(KubeError):  # what stays is replaced by the next run
            delete_if_own(self.client, configmap, partial(is_own, self.names), propagation="Foreground")
            if self._wait_for_deletion():
                return
            # On a dead machine, no kubelet confirms the end of a pod.
            for pod in self.client.list("Pod", self.names.namespace, labels=self.names.worker_selector)[0]:
                delete_if_own(self.client, pod, partial(is_own, self.names), grace=0)
            self._wait_for_deletion()

    def _wait_for_deletion(self) -> bool:
        deadline = time.monotonic() + _DELETION_SECONDS
        while self._read_own_configmap() or self._read_job():
            if time.monotonic() > deadline:
                return False
            time.sleep(0.5)
        return True
