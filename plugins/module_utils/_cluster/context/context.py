# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""What the steps of a run share: clients, the cluster's last state, deadline and lock."""

from __future__ import annotations

import time
import typing as t
from copy import copy
from dataclasses import dataclass, replace

from ..._common.call import Handover, ModuleCall
from ..._common.log import log_ignored_error
from ..._common.times import format_utc
from ..._common.types import Object
from ..._engine import start_command
from ..._engine.engine import Engine, build_pod_command_runner
from ..._engine.errors import EngineError
from ..._engine.profiles import PROFILES
from ..._kube.client import Client
from ..._kube.errors import KubeError
from ..._kube.resources import KINDS
from ..._sql.engine_queries import QueryRunner
from ..plan.step import Step
from ..spec import manifests
from ..spec.names import CONTAINER
from ..spec.spec import Spec
from ..state import look
from ..state.engine_health import EngineHealth
from ..state.journal import Journal
from ..state.observed import Observed
from ..state.ownership import is_own
from ..state.pods import find_database_container, restart_count_of
from ..state.run_progress import RunProgress
from .guard import Guard
from .unready_pods import list_pods_without_data

POLL_SECONDS = 2.0  # seconds between two queries, because the database offers nothing to watch
_RANGES_PER_SECOND = 2500  # the most ranges that polling lists in a second; 25,000 cost the database up to 2.5 s of CPU


class CallTimeOver(Exception):
    """The time limit of this call of the module is reached. The next call continues the run."""


class NewerRows(t.Protocol):
    """Carries the rows of time series over a rollback, in a backup. Moments are Unix times."""

    @property
    def location(self) -> str | None:
        """The location for backups; None if the user has set none, "" if this run has not got its value."""

    def list_changed_tables(self, since: float, time_limit: int | None = None) -> list[str]:
        """Return the relational tables that may have changed. With a limit in seconds, ask only once."""

    def save(self, *, is_read_only: bool) -> str:
        """Make a backup with all that was written until now, and return its folder."""

    def list_sparse_tables(self) -> list[str]:
        """Return the names of the sparse time series tables."""

    def end_client_sessions(self) -> None:
        """Cancel the sessions of all clients, where the database can do that."""

    def list_unsaved_tables(self, folder: str) -> list[str]:
        """Return the relational tables that clients have changed since the backup, in spite of the read-only mode."""

    def survey(self, folder: str, since: float, earlier: t.Mapping[str, t.Any]) -> t.Mapping[str, t.Any]:
        """Return what the later steps must know about the old stores. `earlier` is that of an earlier attempt."""

    def carry_back_schema(self, folder: str, survey: t.Mapping[str, t.Any]) -> t.Mapping[str, t.Any]:
        """Give the old time series their saved names and columns, before clients write. Return the new survey."""

    def prepare_tables(self, folder: str, survey: t.Mapping[str, t.Any]) -> list[str]:
        """Create the time series and devices that only the backup has. Return why some devices are not back."""

    def load(self, folder: str, survey: t.Mapping[str, t.Any]) -> list[str]:
        """Load the rows that the old stores lack. Return why some are not back."""


@dataclass
class _Latest:
    """The last observation. Contexts that share a SQL session share it too, because the session chooses pods by it."""

    observed: Observed


class Context:
    """The state that all steps share during one call of the module: clients, last observation, journal and deadline.

    Args:
        resumed_rollback_id: the id of the earlier run whose rollback this one completes.
        open_newer_rows: None if this task cannot return to a snapshot.
    """

    def __init__(
        self,
        client: Client,
        spec: Spec,
        observed: Observed,
        call: ModuleCall,
        *,
        resumed_rollback_id: str = "",
        open_newer_rows: t.Callable[[Context], NewerRows] | None = None,
    ) -> None:
        self.client = client
        self._spec = spec
        self.call = call
        self.resumed_rollback_id = resumed_rollback_id
        self.open_newer_rows = open_newer_rows
        self.profile = PROFILES[spec.engine]
        self.names = spec.names
        self._latest = _Latest(observed)
        self.sql_session = QueryRunner(
            client,
            spec.namespace,
            lambda: [self.observed.pods[name] for name in self.observed.ready_pods],
            self.get_certificate_files,
        )
        # Both time limits are generous, because a healthy node answers within a second.
        self.engine = Engine(
            self.profile,
            build_pod_command_runner(client, spec.namespace, self.get_database_container_name),
            lambda: self.observed.ready_pods,
            query_session=self.sql_session,
            certs_dir=self._find_certificate_directory,
            binary=spec.binary,
            sql_port=spec.sql_port,
            timeout=8.0,
            total_timeout=16.0,
        )
        self.current_steps: t.Sequence[Step] = ()  # they say what may be deleted now
        self.measurements: dict[str, t.Any] = {}  # measurements of the current step, for the module's result
        # End of the call as a time.monotonic() value; None for no limit.
        self.deadline = None if call.seconds is None else time.monotonic() + call.seconds
        self.guard = Guard(client, self.names, call)
        self.has_next_call = False  # whether another call follows, for which the lock is kept
        self.run_progress = RunProgress()  # what the run is doing, for others who look at the cluster
        # Resource version from which the next watch of the pods starts; "" if they must be listed first.
        self._pods_version = ""
        self._identified_containers: set[tuple[str, int]] = set()  # those that ran when the cluster id was read
        self._shortest_pause = 0.0  # seconds between two polls, from the number of ranges

    @property
    def spec(self) -> Spec:
        return self._spec

    def with_spec(self, spec: Spec) -> Context:
        """Return a context to plan with other options. It shares the observation and the SQL session with this one."""
        if spec is self._spec:
            return self
        other = copy(self)
        other._spec = spec
        return other

    def turn_back_to(self, earlier_spec: Spec) -> None:
        """Make the earlier image and options the goal of the run, which keeps its lock during a rollback."""
        self._spec = earlier_spec
        self.refresh_observed_state()

    @property
    def observed(self) -> Observed:
        """The last observation."""
        return self._latest.observed

    @observed.setter
    def observed(self, observed: Observed) -> None:
        self._latest.observed = observed

    @property
    def handover(self) -> Handover:
        """The state of the run, which each call passes on to the next one."""
        return self.call.handover

    def close(self) -> None:
        """Close the SQL session, if one was opened."""
        self.sql_session.close()

    def get_certificate_files(self) -> dict[str, str]:
        """Return the content of the cluster's certificate files by name; {} if there are none or access is denied."""
        return self.observed.decoded_secret_data(self.names.certificates)

    def _find_certificate_directory(self) -> str | None:
        """Return the certificate directory inside the pods; None for an insecure cluster.

        Prefer the start command of a ready pod to the requested options, which the pods may not have yet.
        """
        if ready_pods := self.observed.ready_pods:
            settings = start_command.parse_start_settings(find_database_container(self.observed.pods[ready_pods[0]]))
            if settings.insecure or settings.certs_dir:
                return settings.certs_dir
        return start_command.CERTS_DIR if self.spec.is_secure else None

    def get_database_container_name(self, pod: str) -> str:
        """Return the name of the pod's database container, which is not the usual one in some adopted clusters."""
        live_pod = self.observed.pods.get(pod)
        return str(find_database_container(live_pod)["name"]) if live_pod else CONTAINER

    # ---- observation

    def read_object(self, kind: str, name: str) -> Object | None:
        """Read an object of the cluster's namespace, or a cluster-scoped one. It may belong to anybody."""
        return self.client.get(kind, name, self.names.namespace if KINDS[kind].namespaced else None)

    def refresh_observed_state(self) -> Observed:
        """Read the cluster's state again: its objects, its database nodes, and the pods that run without their data."""
        self.refresh_objects()
        return self.refresh_database_state()

    def refresh_database_state(self) -> Observed:
        """Ask the database for its nodes, and find the pods that run without their data."""
        self._read_database_nodes_and_id()
        self.observed = replace(self.observed, emptied=list_pods_without_data(self.client, self.spec, self.observed))
        return self.observed

    def _read_database_nodes_and_id(self) -> None:
        """Ask the database for its nodes. Also ask for its id, at first and whenever a container has restarted."""
        self.observed = look.read_database_nodes(self.engine, self.observed)
        ready_pods = [self.observed.pods[name] for name in self.observed.ready_pods]
        containers = {(pod["metadata"].get("uid", ""), restart_count_of(pod)) for pod in ready_pods}
        if self.observed.nodes is None or (self.observed.served_id and containers <= self._identified_containers):
            return
        try:
            self.observed = replace(self.observed, served_id=self.engine.read_cluster_id())
        except EngineError as error:  # an answer counts only if it is known which database gave it
            self.observed = replace(self.observed, nodes=None, engine_silence=str(error))
        else:
            self._identified_containers = containers

    def refresh_objects(self) -> Observed:
        """Read the cluster's Kubernetes objects again, but keep what the database last reported."""
        previous = self.observed
        self.observed = look.read_cluster_objects(
            self.client,
            self.names,
            self.spec.values,
            needs_volumes=self.spec.storage == "local",
            needs_schedule="backup_schedule" in self.spec.requested,
        )
        answer_fields = ("nodes", "engine_silence", "served_id", "ids", "emptied")
        database_answer = {name: getattr(previous, name) for name in answer_fields}
        self.observed = replace(self.observed, **database_answer)
        return self.observed

    def refresh_pods(self) -> t.Mapping[str, Object]:
        """Read the cluster's pods again into `observed`, and return them by name."""
        items, self._pods_version = self.client.list("Pod", self.spec.namespace, labels=self.names.pod_selector)
        pods = {item["metadata"]["name"]: item for item in items if is_own(self.names, item)}
        self.observed = self.observed.with_replaced_objects(Pod=pods)
        return pods

    def refresh_database_nodes(self) -> Observed:
        """Read the cluster's pods again, and ask the database for its nodes."""
        self.refresh_pods()
        self._read_database_nodes_and_id()
        return self.observed

    def read_health(self) -> EngineHealth | None:
        """Return the state of ranges, jobs and stores; None if SQL does not answer.

        The result includes for how long all ranges have had all their replicas, and for how long a live majority.
        """
        state = look.read_engine_health(self.engine, self.observed)
        ranges = (
            state.assess_replication(self.observed) if state is not None and self.observed.nodes is not None else None
        )
        timers = self.handover.timers
        whole_for = timers.ranges_whole.count_seconds_true(is_true_now=ranges is not None and ranges.is_complete)
        kept_for = timers.ranges_available.count_seconds_true(is_true_now=ranges is not None and not ranges.unavailable)
        if state is None:
            return None
        self._shortest_pause = len(state.ranges) / _RANGES_PER_SECOND
        return replace(state, whole_for=whole_for, kept_for=kept_for, apart=float(self.profile.liveness_seconds))

    def reset_range_health_timers(self) -> None:
        """Reset the time for which all ranges have been healthy. Call this after a node was restarted or removed."""
        self.handover.timers.ranges_whole.clear()
        self.handover.timers.ranges_available.clear()

    # ---- time and lock

    def raise_if_time_over_or_lock_lost(self) -> None:
        """Raise CallTimeOver if this call's time limit is reached, or TaskError if another run has taken the lock."""
        self.raise_if_lock_lost()
        if self.deadline is not None and time.monotonic() >= self.deadline:
            raise CallTimeOver

    def raise_if_lock_lost(self) -> None:
        self.guard.check_lock()

    def wait_for_pod_change(self, seconds: float = POLL_SECONDS) -> None:
        """Wait until one of the cluster's pods changes, but no longer than `seconds`; with many ranges, a little longer.

        Raise CallTimeOver if the time limit of this call is reached, or TaskError if another run has taken the lock.
        """
        self.raise_if_time_over_or_lock_lost()
        seconds = max(seconds, self._shortest_pause)
        if self.deadline is not None:
            seconds = min(seconds, max(0.05, self.deadline - time.monotonic()))
        if not self._pods_version:
            self._pods_version = self.client.list("Pod", self.spec.namespace, labels=self.names.selector)[1]
        try:
            for _event in self.client.watch(
                "Pod",
                self.spec.namespace,
                labels=self.names.selector,
                resource_version=self._pods_version,
                timeout=seconds,
            ):
                break
        except KubeError as error:
            if error.status != 410:  # 410: the resource version is too old
                raise
            log_ignored_error()
        self._pods_version = ""
        self.raise_if_lock_lost()  # this machine may have slept meanwhile, and the caller may write next

    # ---- progress and journal

    def report_progress(self, message: str) -> None:
        """Show a progress message, unless it repeats the last one."""
        if not self.handover.lines or self.handover.lines[-1] != message:
            self.handover.lines.append(message)
            self.call.show(message)

    def warn(self, message: str) -> None:
        """Add a warning to those of the run's first plan, which the result has."""
        warnings = self.handover.first.setdefault("warnings", [])
        if message not in warnings:
            warnings.append(message)

    def record_wait_cause(self, cause: str) -> None:
        """Record what the current step waits for, so that other users can see it. Pass "" if it does not wait."""
        self.run_progress = replace(self.run_progress, waits=cause)

    def write_journal(self, journal: Journal) -> None:
        """Add the cluster's current options to the journal, and write it to its ConfigMap if it has changed.

        Raise TaskError if another run has taken the lock.
        """
        journal = journal.record_current_options(
            self.observed.stored_options or journal.options, self.call.who, format_utc()
        )
        if journal == self.observed.journal and self.names.journal in self.observed.objects["ConfigMap"]:
            return
        self.raise_if_lock_lost()  # another run may have written a newer journal
        written = self.client.apply(manifests.build_journal_configmap(self.names, journal.to_configmap_data()))
        configmaps = {**self.observed.objects["ConfigMap"], self.names.journal: written}
        self.observed = replace(self.observed.with_replaced_objects(ConfigMap=configmaps), journal=journal)
