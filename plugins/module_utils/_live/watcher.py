# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Watches one cluster in threads of its own, so that a slow part delays neither the others nor other clusters.

Kubernetes' objects are read every second or two. Metrics cost each node a few milliseconds and are read every few
seconds. Queries that are work for the database share one SQL session and run only while somebody looks at the page.
"""

from __future__ import annotations

import contextlib
import threading
import time
import typing as t
from dataclasses import replace
from types import MappingProxyType

from .._cluster.context import lock
from .._cluster.context.context import Context
from .._cluster.context.replica_check import check_replicas_briefly
from .._cluster.spec.names import Names, has_cluster_labels
from .._cluster.spec.spec import Spec, resolve_spec
from .._cluster.state import backups, look, series
from .._cluster.state.journal import Journal
from .._cluster.state.run_progress import RunProgress
from .._cluster.state.series import SilenceLimits
from .._cluster.status import status
from .._common.call import ModuleCall
from .._common.errors import TaskError
from .._common.log import log_ignored_error, suppress
from .._common.times import format_utc
from .._engine.errors import EngineError
from .._engine.profiles import PROFILES
from .._kube.client import Client
from .._kube.errors import KubeError
from .._kube.masking import Masker, list_secret_values_to_mask
from .._page.model import ClusterData
from .._support.collect import is_event_about_cluster
from . import database, metrics, metrics_requests, view
from .node_answers import NodeStatistics
from .polling import QuerySchedule

# What is open in a browser: nothing, the overview of all clusters, or this cluster.
OpenPage = t.Literal["none", "all", "one"]

_SHORT_PAUSE = 0.5  # seconds until a task that has to wait checks again whether it can start
_RETRY_DELAY = 5.0  # seconds until a failed task is repeated
_CLIENT_TIMEOUTS: dict[str, t.Any] = {"retry_seconds": 2, "first_retry_seconds": 1, "answer_seconds": 5.0}
_PAUSE_WITHOUT_SESSION = 20.0  # seconds between two rounds of queries if each starts a program in a pod
_PAUSES_PER_FULL_READ = 20.0  # all objects are read after so many pauses, or earlier if a pod or the journal changes
_SETTLING_SECONDS = 30.0  # seconds of frequent queries after a pod has changed: by then its node has joined or failed
_MAX_TURN_WAIT = 10.0  # longest wait for a turn in seconds
_SLOW_READ_INTERVAL = 10.0  # seconds between two reads of events, backups and Kubernetes nodes, which change seldom
_METRICS_PAUSE_PER_NODE = 3.5  # pause between two rounds of metrics in seconds, multiplied by the number of nodes
_MAX_POINTS = 150  # moments that the charts show: 26 minutes for a cluster of three nodes
_METRICS_AFTER_CLOSING = 600.0  # seconds for which metrics are still read after the page was closed, to avoid gaps

# For each query: the shortest interval, and the longest pause after a slow answer, in seconds. "nodes" is answered from
# memory. It is slow only when a session is opened, which is no reason for a long pause.
_QUERY_INTERVALS = {
    "nodes": (3, 5), "ranges": (30, 120), "plan": (30, 120),
    "series": (30, 300), "sizes": (120, 120), "jobs": (15, 120), "replicas": (120, 1200),
}  # fmt: skip
_INCOMPLETE_SERIES_INTERVALS = (30, 60)
_QUERIES_BY_OPEN_PAGE = {"none": ("nodes",), "all": ("nodes", "ranges", "plan"), "one": tuple(_QUERY_INTERVALS)}
# Optional information, by the name of its query.
_OPTIONAL_SOURCES = {"sizes": "sizes of tables", "jobs": "jobs"}
_STATEMENTS_SOURCE = "slow statements"
_PAUSE_AFTER_REFUSAL = 3600.0  # seconds until an optional query that failed is repeated
_DATABASE_SOURCE = "state of the database itself"
_METRICS_SOURCE = "metrics of nodes"


def _list_resource_versions(pods: t.Iterable[t.Any], journal: t.Any) -> list[str]:
    return sorted(str(item["metadata"].get("resourceVersion")) for item in (*pods, *filter(None, [journal])))


class WatchedCluster(t.NamedTuple):
    """A cluster to watch.

    `connection` is passed to Client. `limits` says for how long tables of time series may receive nothing.
    """

    host: str
    names: Names
    connection: t.Mapping[str, t.Any]
    limits: SilenceLimits = MappingProxyType({})


class Pacer(t.Protocol):
    """What a watcher needs to know of the fleet, to decide when it reads."""

    turns: threading.Semaphore
    pause: float

    def is_waiting_for_first_reads(self) -> bool:
        """Return whether other clusters should be read first."""

    def find_page_open_in_browser(self, host: str) -> OpenPage:
        """Return which page a browser shows."""


class Watcher:
    """Reads one cluster again and again, and keeps its data for the page."""

    def __init__(self, cluster: WatchedCluster, call: ModuleCall, fleet: Pacer) -> None:
        self._cluster = cluster
        self.names = cluster.names
        self._call = call
        self._fleet = fleet
        self._client: Client | None = None
        self._has_stale_credentials = False  # whether the API server rejected the credentials
        self._snapshot, self._mask = view.ClusterSnapshot(), Masker(())
        self._read_error = self._last_read = ""
        self._lock = threading.Lock()
        self._is_stopped, self._has_changed = threading.Event(), threading.Event()
        self._cached_data: tuple[int, ClusterData] | None = None
        self.version = 0  # increases with every change
        self._known_versions: list[t.Any] = []  # resource versions of pods and journal
        self._needs_full_read = False  # whether pods or journal have changed since all objects were read
        # When all objects, and when events, backups and Kubernetes nodes were read.
        self._last_full_read = self._last_slow_read = float("-inf")

    def start(self) -> None:
        for task in (self._poll_kubernetes, self._poll_database, self._poll_metrics):
            name = f"{self._cluster.host}{task.__name__}"
            threading.Thread(target=self._repeat_until_stopped, args=(task,), daemon=True, name=name).start()

    def stop(self) -> None:
        self._is_stopped.set()
        self._has_changed.set()

    @property
    def is_ready_to_show(self) -> bool:
        """Whether the first read of the cluster and its database has finished or failed."""
        return bool(self._read_error) or (self._snapshot.objects is not None and self._is_database_state_known)

    def build_cluster_data(self) -> ClusterData:
        with self._lock:
            version = self.version
            snapshot = self._snapshot
            client = self._client
            if self._cached_data is not None and self._cached_data[0] == version:
                return self._cached_data[1]
            report = None
            work = None
            insight = None
            trouble = self._read_error
            if client is not None and snapshot.objects is not None and self._is_database_state_known:
                try:
                    report, work, insight = view.build_report_operation_and_statistics(
                        snapshot, client, self.names, self._call, self._mask, time.time(), self._cluster.limits
                    )
                except Exception as error:  # an unexpected error in one cluster must not hide the others
                    trouble = trouble or f"{type(error).__name__}: {error}"
            cluster_data: ClusterData = {
                "host": self._cluster.host,
                "seen": self._last_read,
                "trouble": self._mask.mask_text(trouble),
                "report": report,
                "work": work,
                "insight": insight,
            }
            self._cached_data = version, cluster_data
            return cluster_data

    @property
    def _is_database_state_known(self) -> bool:
        """Whether the database has been queried at least once, or the cluster does not exist."""
        return self._snapshot.engine is not None or self._snapshot.spec is None

    def _update_snapshot(self, **parts: t.Any) -> None:
        """Replace the given fields of `view.ClusterSnapshot` with what a thread has just read."""
        with self._lock:
            self._snapshot = replace(self._snapshot, **parts)
            self.version += 1

    @contextlib.contextmanager
    def _hold_turn_for_heavy_work(self) -> t.Iterator[None]:
        """Limit how many clusters do heavy work at the same time: hold one of the fleet's turns during the block.

        After `_MAX_TURN_WAIT` seconds the block runs anyway, because clusters that do not answer may hold all turns.
        """
        taken = self._fleet.turns.acquire(timeout=_MAX_TURN_WAIT)
        try:
            yield
        finally:
            if taken:
                self._fleet.turns.release()

    def _set_read_error(self, source: str, explanation: str) -> None:
        """Record why `source` cannot be read. An empty explanation removes the record."""
        if self._snapshot.missing.get(source, "") != explanation:
            others = {key: text for key, text in self._snapshot.missing.items() if key != source}
            self._update_snapshot(missing={**others, source: explanation} if explanation else others)

    def _repeat_until_stopped(self, task: t.Callable[[], float]) -> None:
        """Repeat a task until the watcher stops, even if it raises. `task` returns the seconds until its next run."""
        while not self._is_stopped.is_set():
            try:
                pause = task()
            except Exception as error:  # catch everything: the page must never stop without saying so
                self._record_task_failure(task, error)
                pause = _RETRY_DELAY
            self._is_stopped.wait(pause)

    def _record_task_failure(self, task: t.Callable[[], float], error: Exception) -> None:
        """Record why a task failed, for the page. After a 401, the next read loads the kubeconfig again."""
        is_expected = isinstance(error, (KubeError, TaskError, EngineError, OSError))
        explanation = str(error) if is_expected else f"{type(error).__name__}: {error}"
        if task == self._poll_kubernetes:
            self._has_stale_credentials = isinstance(error, KubeError) and error.status == 401
            with self._lock:
                self._read_error = explanation
                self.version += 1
        else:
            self._set_read_error(_DATABASE_SOURCE if task == self._poll_database else _METRICS_SOURCE, explanation)

    # ---- Kubernetes

    def _poll_kubernetes(self) -> float:
        """Read what has changed in Kubernetes, and return the seconds until the next read."""
        if self.is_ready_to_show and self._fleet.is_waiting_for_first_reads():
            return _SHORT_PAUSE
        if self._client is None or self._has_stale_credentials:
            if self._client is not None:
                self._client.close()
            with self._hold_turn_for_heavy_work():
                self._client = Client(self._cluster.connection, **_CLIENT_TIMEOUTS)
            self._has_stale_credentials = False
        client = self._client
        names = self.names
        # Read outside a turn, because the server may not answer.
        journal = client.get("ConfigMap", names.journal, names.namespace)
        if self._snapshot.objects is not None:
            pods = client.list("Pod", names.namespace, labels=names.pod_selector)[0]
            self._update_changed_pods_and_journal(client, pods, journal)
        if self._needs_full_read or time.monotonic() - self._last_full_read > _PAUSES_PER_FULL_READ * self._fleet.pause:
            self._refresh_all_objects(client)
        if self._snapshot.objects is not None and self._snapshot.objects.journal.operation:
            self._refresh_run_progress(client)
        with self._lock:
            self._last_read = format_utc()
            self.version += bool(self._read_error)
            self._read_error = ""
        return self._fleet.pause

    def _refresh_run_progress(self, client: Client) -> None:
        """Read the run's progress from its Lease into the snapshot. If that fails, assume that a run is active."""
        try:
            lease = client.get("Lease", self.names.lock, self.names.namespace)
            progress = RunProgress.from_lease(lease)
            is_active = lock.is_operation_running_or_finished(client, self.names, lease)
        except KubeError:
            log_ignored_error()
            progress = RunProgress()
            is_active = True
        if (progress, is_active) != (self._snapshot.run_progress, self._snapshot.is_run_active):
            self._update_snapshot(run_progress=progress, is_run_active=is_active)

    def _update_changed_pods_and_journal(self, client: Client, pods: t.Sequence[t.Any], journal: t.Any) -> None:
        """If pods or journal have changed, put them into the snapshot at once and request a read of all objects."""
        objects = self._snapshot.objects
        versions = _list_resource_versions(pods, journal)
        if objects is None or versions == self._known_versions:
            return
        self._known_versions = versions
        if objects.statefulset is not None:
            own_pods = {pod["metadata"]["name"]: pod for pod in pods if has_cluster_labels(pod, self.names)}
            new_journal = Journal.from_configmap(journal)
            if new_journal.operation and not objects.journal.operation:
                self._refresh_run_progress(client)  # before the operation is shown, because it would look interrupted
            self._update_snapshot(objects=replace(objects.with_replaced_objects(Pod=own_pods), journal=new_journal))
        self._needs_full_read = True
        self._has_changed.set()

    def _refresh_all_objects(self, client: Client) -> None:
        names = self.names
        self._needs_full_read = False
        with self._hold_turn_for_heavy_work():
            objects = look.read_cluster_objects(client, names, needs_volumes=None)
        self._last_full_read = time.monotonic()
        journal = objects.objects["ConfigMap"].get(names.journal)
        self._known_versions = _list_resource_versions(objects.pods.values(), journal)
        if objects.statefulset is None:
            self._update_snapshot(objects=objects, spec=None)
            return
        spec = resolve_spec({"name": names.name, "namespace": names.namespace}, objects.options_in_force)
        secrets = objects.objects["Secret"].values()
        self._mask = Masker(text for secret in secrets for text in list_secret_values_to_mask(secret))
        slow_parts: dict[str, t.Any] = {}
        now = time.monotonic()
        # Not at first, so that the page shows something soon.
        if now - self._last_slow_read > _SLOW_READ_INTERVAL and self._snapshot.objects is not None:
            self._last_slow_read = now
            slow_parts = self._read_events_backups_and_kube_nodes(client, objects, spec)
        objects = replace(objects, names=spec.names, sql_port=spec.sql_port)
        self._update_snapshot(objects=objects, spec=spec, **slow_parts)
        self._has_changed.set()

    def _read_events_backups_and_kube_nodes(self, client: Client, objects: t.Any, spec: Spec) -> dict[str, t.Any]:
        names = self.names
        own_names = {name for kind in objects.objects.values() for name in kind}
        cronjob = backups.find_schedule_cronjob(objects, spec)
        events = []
        with suppress(KubeError):  # this account may lack the permission
            events = client.list("Event", names.namespace)[0]
        return {
            "kube_nodes": tuple(status.list_kube_nodes_if_allowed(client)),
            "events": tuple(item for item in events if is_event_about_cluster(item, names, own_names)),
            "backup": backups.read_backup_state(client, names, cronjob, time.time()),
        }

    # ---- the database

    def _poll_database(self) -> float:
        """Query the database repeatedly over one SQL session. Return the seconds to wait before the next session."""
        snapshot = self._snapshot
        client = self._client
        if client is None or snapshot.objects is None or snapshot.spec is None:
            if snapshot.engine or snapshot.points or snapshot.missing:
                # Forget a removed cluster: a new one may have the same name.
                self._update_snapshot(engine=None, points=(), errors=(), statements=None, missing={})
            return _SHORT_PAUSE
        spec = snapshot.spec
        schedules = {name: QuerySchedule(*seconds) for name, seconds in _QUERY_INTERVALS.items()}
        changed_at = time.monotonic()
        with contextlib.closing(Context(client, spec, snapshot.build_observed_state(), self._call)) as ctx:
            while not self._is_stopped.is_set() and self._snapshot.spec == spec and self._client is client:
                if self.is_ready_to_show and self._fleet.is_waiting_for_first_reads():
                    self._is_stopped.wait(_SHORT_PAUSE)
                    continue
                if self._has_changed.is_set():
                    self._has_changed.clear()
                    changed_at = time.monotonic()
                    schedules["nodes"].make_due_within(time.monotonic(), 0.5)
                    schedules["ranges"].make_due_within(time.monotonic(), 2)
                has_recent_changes = time.monotonic() - changed_at < _SETTLING_SECONDS
                try:
                    self._run_due_queries(ctx, schedules, has_recent_changes=has_recent_changes)
                    self._set_read_error(_DATABASE_SOURCE, "")
                except KubeError as error:
                    if error.status != 403:
                        raise
                    self._set_read_error(_DATABASE_SOURCE, str(error))
                    self._update_snapshot(engine=view.EngineAnswers(silence=str(error), denied=True))
                    return _PAUSE_WITHOUT_SESSION
                if (
                    not ctx.engine.uses_sql_session
                ):  # each query starts a program in a pod; a session may be possible later
                    return _PAUSE_WITHOUT_SESSION
                self._has_changed.wait(1)
        return 0.0

    def _run_due_queries(self, ctx: Context, schedules: dict[str, QuerySchedule], *, has_recent_changes: bool) -> None:
        """Run the queries that are due and that the open page needs, and put their results into the snapshot.

        After recent changes the nodes are queried even if no page is open, because the terminal reports changes, too.
        """
        engine = self._snapshot.engine or view.EngineAnswers()
        is_first = self._snapshot.engine is None
        schedules["nodes"].min_interval = 1.0 if has_recent_changes else 3.0
        open_page = self._fleet.find_page_open_in_browser(self._cluster.host)
        if open_page == "none" and not (is_first or has_recent_changes):
            return
        queries = ("nodes", "ranges") if is_first else _QUERIES_BY_OPEN_PAGE[open_page]
        for name in queries:
            began = time.monotonic()
            if not schedules[name].is_due(began):
                continue
            ctx.observed = replace(self._snapshot, engine=engine).build_observed_state()
            answer = self._run_query(ctx, engine, name)
            if _OPTIONAL_SOURCES.get(name) in self._snapshot.missing:
                # Each further try would count as a failed statement on the page.
                schedules[name].min_interval = _PAUSE_AFTER_REFUSAL
            if name == "series" and not answer.series.knows_rates_of_all_tables:  # the time limit was reached
                schedules[name] = QuerySchedule(*_INCOMPLETE_SERIES_INTERVALS)
            schedules[name].schedule_next_query(began, time.monotonic())
            if answer != engine and not is_first:
                self._update_snapshot(engine=answer)
            engine = answer
        if is_first:  # only now, because nodes without their ranges would look like a problem
            self._update_snapshot(engine=engine)

    def _run_query(self, ctx: Context, engine: view.EngineAnswers, name: str) -> view.EngineAnswers:
        """Run the query with this name, and return a copy of `engine` that contains its result."""
        if name == "nodes":
            seen = look.read_database_nodes(ctx.engine, ctx.observed)
            return replace(engine, nodes=seen.nodes, silence=seen.engine_silence, denied=False, ids=seen.ids)
        if engine.nodes is None:
            return engine
        if name == "ranges":
            return replace(engine, health=ctx.read_health() or engine.health)
        if name == "plan":
            requested = {"name": self.names.name, "namespace": self.names.namespace}
            return replace(engine, plan=status.plan_run_with_inventory_options(ctx, requested))
        if name == "replicas":
            return replace(engine, replicas=check_replicas_briefly(ctx, engine.health, stores_findings=False))
        if name == "series":
            # Without a majority the query might never end.
            if engine.health is None or engine.health.assess_replication(ctx.observed).unavailable:
                return engine if engine.series.queried_at else replace(engine, series=series.SeriesReport(time.time()))
            return replace(
                engine,
                series=series.query_series_tables(
                    ctx.engine, previous=engine.series, silence_limits=self._cluster.limits
                ),
            )
        if name == "sizes" and engine.health and len(engine.health.ranges) > look.MOST_MEASURED_RANGES:
            return replace(engine, sizes=None)
        query = database.TABLE_SIZES_QUERY if name == "sizes" else database.JOBS_QUERY
        rows: t.Any = None
        problem = ""
        try:
            rows = tuple(ctx.engine.run_queries(query.format(ctx.profile.virtual_schema))[0])
        except EngineError as error:  # not every engine has every view
            problem = str(error)
        self._set_read_error(_OPTIONAL_SOURCES[name], problem)
        return replace(engine, **{name: rows})

    # ---- metrics

    def _get_certificate_files(self) -> dict[str, str]:
        observed = self._snapshot.objects
        return {} if observed is None else observed.decoded_secret_data(self.names.certificates)

    def _poll_metrics(self) -> float:
        """Read the nodes' metrics again and again while the cluster exists. Return the seconds until the next call."""
        client = self._client
        snapshot = self._snapshot
        is_too_early = snapshot.engine is None or self._fleet.is_waiting_for_first_reads()
        if client is None or snapshot.spec is None or is_too_early:
            return _SHORT_PAUSE
        schema = PROFILES[snapshot.spec.engine].virtual_schema
        statistics = NodeStatistics(client, self.names.namespace, schema, self._get_certificate_files)
        reader = metrics_requests.MetricsReader(client, self.names.namespace)
        with contextlib.closing(reader), contextlib.closing(statistics):
            viewed_at = time.monotonic()
            last = None
            while self._client is client and self._snapshot.spec is not None and (objects := self._snapshot.objects):
                open_page = self._fleet.find_page_open_in_browser(self._cluster.host)
                if open_page != "none":
                    viewed_at = time.monotonic()
                is_idle = time.monotonic() - viewed_at > _METRICS_AFTER_CLOSING
                targets = metrics_requests.list_pods_serving_metrics(list(objects.pods.values()))
                pods = {target.pod: objects.pods[target.pod] for target in targets}
                newest: metrics.MetricsRound = time.time(), {}
                if not is_idle:
                    newest = statistics.query_and_add_error_counts(reader.read_metrics(targets), pods)
                if open_page == "one":
                    statistics.refresh_slow_statements_if_due(pods)
                    self._set_read_error(_STATEMENTS_SOURCE, statistics.last_error)
                errors = statistics.error_counts_by_sqlstate
                if (errors, statistics.statements) != (self._snapshot.errors, self._snapshot.statements):
                    self._update_snapshot(errors=errors, statements=statistics.statements)
                if last is not None and (last[1] or not is_idle):
                    points = (*self._snapshot.points, metrics.compute_chart_point(last, newest))
                    self._update_snapshot(points=points[-_MAX_POINTS:])
                    if metrics.sum_range_counts(newest) != metrics.sum_range_counts(last):
                        self._has_changed.set()
                last = newest
                self._set_read_error(_METRICS_SOURCE, reader.last_error)
                # The first values come sooner, so that the charts are not empty for long.
                pause = 2 if len(self._snapshot.points) < 2 else max(5, _METRICS_PAUSE_PER_NODE * len(targets))
                if self._is_stopped.wait(pause):
                    break
        return 0.0
