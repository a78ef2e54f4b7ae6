# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Lets an Indexed Job load time series, so that rows stay inside Kubernetes, and the work outlives the run.

Kubernetes places and retries the pods. If they cannot work, the run says why, and loads the rows itself.
"""

from __future__ import annotations

import time
import typing as t
from contextlib import suppress
from dataclasses import dataclass, replace

from .._backup import packing
from .._backup.pace import ProgressReporter
from .._backup.restoring.restore_plan import RestorePlan
from .._backup.restoring.shares import WorkOrder
from .._cluster.spec import backup_schedule, workers
from .._cluster.spec.names import Names, has_cluster_labels
from .._cluster.spec.options import Options
from .._cluster.spec.spec import Spec, resolve_spec
from .._cluster.state import look
from .._cluster.state.workers import WorkerState, parse_order, read_worker_state
from .._common.errors import InputError, Reason, Refusal, TaskError
from .._common.stored_format import parse_json_dict
from .._common.types import Object
from .._common.wording import pluralize
from .._kube.client import Client
from .._kube.errors import KubeError, fallback_if_forbidden
from .._kube.secrets import decode_secret

_USUAL_COUNT, _MOST_WORKERS = 4, 32
_LARGE_WORK = 50_000_000  # values; a run needs some minutes for them
LOCAL_DIRECTORY = "pods cannot reach a local directory"
_POLL_SECONDS = 2
_MOST_IDLE_SECONDS = 420  # without a running pod; Kubernetes waits up to six minutes before it retries one
_DELETION_SECONDS = 120


def choose_worker_count(requested: int | None, plan: RestorePlan) -> int:
    """Return how many workers load the time series of a plan; 0 if the run does it."""
    if requested is not None and not 0 <= requested <= _MOST_WORKERS:
        raise InputError("workers", f"{requested} is not allowed. Use 1 to {_MOST_WORKERS} workers, or 0 for none.")
    series = (table.item for table in plan.tables if table.item.series)
    values = sum(part.rows * len(item.columns) for item in series for part in plan.backup.parts[item.id])
    if requested is None:
        return _USUAL_COUNT if values >= _LARGE_WORK else 0
    return requested if values else 0


def explain_work_without_workers(problem: str) -> str:
    return f"this run loads rows itself, because workers could not: {problem}"


@dataclass(frozen=True, kw_only=True, repr=False)
class WorkerJob:
    """The Job of one cluster. `options` are those of the location, as backup pods read them."""

    client: Client
    names: Names
    options: Options
    count: int
    say: t.Callable[[str], None]
    warn: t.Callable[[str], None]

    def find_obstacle(self) -> str:
        """Return why the existing cluster cannot have workers; "" if nothing is known against it."""
        try:
            self._read_spec()
        except Refusal as error:
            return error.why
        may_create = self.client.can_i("create", "jobs", "batch", self.names.namespace)
        return "" if may_create else "this account may not create Jobs"

    def run(
        self, order: WorkOrder, record_share: t.Callable[[range], None], report_progress: t.Callable[[], None]
    ) -> None:
        """Start the Job or find that of an earlier run, and wait for its end. Then delete it."""
        started = self._find_earlier_order(order)
        if started:
            self.say(f"the workers of an earlier run go on (Job {self.names.workers})")
        else:
            self._delete()
            started = order.divide(self.count)
            if problem := self._try_to_start(started):
                self._give_up(problem)
                return
        state = self._watch(started, record_share, report_progress)
        if len(state.whole_shares) < started.shares:
            self._give_up(state.problem or f"Job {self.names.workers} has made no progress")
        else:
            self._delete()

    def _give_up(self, problem: str) -> None:
        warning = explain_work_without_workers(problem)
        self.say(warning)
        self.warn(warning)
        self._delete()

    def _read_own_configmap(self) -> Object | None:
        configmap = self.client.get("ConfigMap", self.names.workers, self.names.namespace)
        return configmap if configmap and has_cluster_labels(configmap, self.names) else None

    def _find_earlier_order(self, order: WorkOrder) -> WorkOrder | None:
        """Return the order of an existing Job that does this work. Raise Refusal if a Job does other work."""
        earlier = parse_order(self._read_own_configmap())
        if earlier is None or not fallback_if_forbidden(self._read_job, None):
            return None
        state = read_worker_state(self.client, self.names, earlier)
        if earlier.includes(order):
            return earlier if not state.has_ended or len(state.whole_shares) == earlier.shares else None
        if not state.has_ended:
            stop = f"kubectl delete configmap -n {self.names.namespace} {self.names.workers}"
            remedy = f"Wait until playbook status shows their end, or stop them: {stop}"
            raise TaskError(f"workers still load other tables, from backup {earlier.backup}", Reason.LOCKED, remedy)
        return None

    def _read_job(self) -> Object | None:
        return self.client.get("Job", self.names.workers, self.names.namespace)

    def _try_to_start(self, order: WorkOrder) -> str:
        """Create all objects. Return why that is not possible; "" if the Job exists now."""
        try:
            self._start(order)
        except Refusal as error:
            return error.why
        except KubeError as error:
            if error.status not in (400, 403, 409, 422):
                raise
            return error.message
        pods = pluralize(min(self.count, order.shares), "worker")
        self.say(f"Job {self.names.workers} loads the rows with {pods}, and goes on if this run ends")
        return ""

    def _start(self, order: WorkOrder) -> None:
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
        for manifest in workers.build_worker_objects(spec, order, options, self.count, has_account=has_account):
            # Without the cluster's labels, because a deployment would take them for its own objects.
            client.create(
                {
                    **manifest,
                    "metadata": {"name": names.workers, "namespace": names.namespace, "ownerReferences": [owner]},
                }
            )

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
            state = read_worker_state(self.client, self.names, order)
            for share in sorted(state.whole_shares - whole):
                record_share(order.list_parts(share))
            if state.running or state.whole_shares - whole:
                last_activity = time.monotonic()
            whole |= state.whole_shares
            is_hopeless = not whole and state.failures > 3 * self.count  # such as with keys that pods cannot use
            if state.has_ended or is_hopeless or time.monotonic() - last_activity > _MOST_IDLE_SECONDS:
                return state._replace(whole_shares=whole)
            if state.problem and not state.running:
                reporter.report_if_due(f"no worker runs: {state.problem}", 0, 0)
            report_progress()
            time.sleep(_POLL_SECONDS * (1 + order.shares // 10))

    def _delete(self) -> None:
        """Delete the ConfigMap, and wait until Kubernetes has deleted all that it owns."""
        if self._read_own_configmap() is None:
            return
        with suppress(KubeError):  # what stays is replaced by the next run
            self.client.delete("ConfigMap", self.names.workers, self.names.namespace, propagation="Foreground")
            deadline = time.monotonic() + _DELETION_SECONDS
            while (self._read_own_configmap() or self._read_job()) and time.monotonic() < deadline:
                time.sleep(0.5)
