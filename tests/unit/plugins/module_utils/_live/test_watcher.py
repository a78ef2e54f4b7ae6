# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The watcher of the live page: when it reads objects, operations, metrics, certificates and the database,
unreachable clusters, and when the page is rendered again.
"""

import threading
import time
from collections import defaultdict
from dataclasses import replace
from functools import partial

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.context.lock import build_lock_lease
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec import manifests
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.names import AT_WORK
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.journal import Operation
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.replica_check import ReplicaCheck
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.run_progress import RunProgress
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.series import SeriesReport, SeriesTable
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.status.figures import Figures
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.call import ModuleCall
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.times import format_lease_time
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._engine.engine import Engine
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._engine.errors import EngineError
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube.errors import KubeError
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube.masking import Masker
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._live import metrics, view, watcher
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._live.fleet import Fleet
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._live.metrics_requests import MetricsReader
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._live.node_answers import NodeStatistics
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._live.server import PageRequest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._live.watcher import WatchedCluster

from tests.support.cluster.factories import JOURNAL, NAMES, engine_health, observed, spec

UPGRADE = Operation("upgrade", "ann", "2026-12-21T10:00:00Z", "upgrade/kw-2")
OVERVIEW, OWN_PAGE = PageRequest("", "en", True), PageRequest("eu", "en", True)


@pytest.fixture
def fleet(world, monkeypatch):
    """Return a fleet with the cluster `eu`. Its threads do not run."""
    monkeypatch.setattr(watcher, "Client", lambda *_connection, **_limits: world)
    fleet = Fleet([WatchedCluster("eu", NAMES, {})], ModuleCall())
    fleet.turns.release()
    return fleet


@pytest.fixture
def eu(fleet):
    return fleet.watchers["eu"]


def read_everything(eu):
    """Read Kubernetes and the database once, and return the cluster's data for the page."""
    eu._poll_kubernetes()
    eu._poll_database()
    return eu.build_cluster_data()


def put_operation(world, operation):
    world.put(manifests.build_journal_configmap(NAMES, replace(JOURNAL, operation=operation).to_configmap_data()))


def put_lock(world, holder, waits=""):
    lease = world.put(build_lock_lease(NAMES, holder, format_lease_time(), 20))
    lease["metadata"]["annotations"] = {AT_WORK: RunProgress(UPGRADE.step, waits=waits).to_json()}


def record_snapshots(eu):
    """Return a list that gets each state that the page could show from now on."""
    snapshots, update = [], eu._update_snapshot
    eu._update_snapshot = lambda **parts: update(**parts) or snapshots.append(eu._snapshot)
    return snapshots


# ---- Kubernetes


def test_watcher_shows_a_cluster_only_when_its_database_was_queried_too(eu):
    assert eu._poll_database() == eu._poll_metrics() == 0.5, "they wait for the first read of Kubernetes"
    eu._poll_kubernetes()
    assert eu.build_cluster_data()["report"] is None and not eu.is_ready_to_show and eu._poll_metrics() == 0.5
    snapshots, data = record_snapshots(eu), read_everything(eu)
    assert data["report"]["verdict"] == [{"code": "all_whole", "figures": {"nodes": 3}}] and eu.is_ready_to_show
    assert all(item.engine.health for item in snapshots), "nodes without ranges would look like a problem"
    assert (data["trouble"], data["work"], data["insight"]["jobs"]) == ("", None, None)
    assert eu.build_cluster_data() is data, "it is built again only after a change"


def test_watcher_rereads_all_objects_after_a_pod_changed_or_after_twenty_seconds(world, eu):
    def reads_everything(after=0):
        world.clock.now += after
        world.counts["reads"] = 0
        eu._has_changed.clear()
        eu._poll_kubernetes()
        assert eu._has_changed.is_set() is (world.counts["reads"] != 2), "otherwise only journal and pods are read"
        return eu._has_changed.is_set()

    assert [reads_everything(), reads_everything(20), reads_everything(1), reads_everything()] == [1, 0, 1, 0]
    world.put(world["Pod/kw-1"])
    assert [reads_everything(), reads_everything()] == [True, False]


def test_watcher_skips_events_at_first_and_then_reads_them_at_most_every_ten_seconds(world, eu):
    shown = []
    for number, seconds in enumerate((0, 0, 10, 1)):
        for about in ("kw-0", "other-0"):
            world.put({"kind": "Event", "metadata": {"name": f"{about}.{number}"}, "involvedObject": {"name": about}})
        world.put(world["Pod/kw-0"])
        world.clock.now += seconds
        eu._poll_kubernetes()
        shown.append((len(eu._snapshot.events), len(eu._snapshot.kube_nodes)))
    assert shown == [(0, 0), (2, 4), (2, 4), (4, 4)]


def test_changed_pods_are_shown_at_once_without_those_of_other_tools(world, eu):
    """Another tool may give its pods the same instance and component."""
    eu._poll_kubernetes()
    eu._has_changed.clear()
    foreign = {**world["Pod/kw-0"], "metadata": {"name": "theirs-0", "labels": NAMES.pod_selector}}
    world.counts["reads"] = 0
    eu._update_changed_pods_and_journal(world, [world["Pod/kw-0"], foreign], world[f"ConfigMap/{NAMES.journal}"])
    assert list(eu._snapshot.objects.pods) == ["kw-0"] and eu._has_changed.is_set() and world.counts["reads"] == 0


def test_live_page_reads_again_what_the_run_of_an_operation_waits_for(world, eu):
    put_operation(world, UPGRADE)
    for waits in ("9 ranges left", "3 ranges left"):
        put_lock(world, "ann/1", waits)
        work = read_everything(eu)["work"]
        assert (work["stopped"], work["steps"][0]["waits"]) == (False, waits)


def test_run_that_starts_or_ends_between_two_reads_is_not_shown_as_interrupted(world, eu):
    """The journal and the Lease are two objects, which are read at different times."""
    eu._poll_kubernetes()
    put_operation(world, UPGRADE)
    put_lock(world, "ann/1")
    snapshots = record_snapshots(eu)
    eu._poll_kubernetes()
    assert {item.is_run_active for item in snapshots if item.objects.journal.operation} == {True}
    put_lock(world, "")
    for operation, is_active in ((Operation(), True), (UPGRADE, False)):
        put_operation(world, operation)
        eu._refresh_run_progress(world)
        assert eu._snapshot.is_run_active is is_active


def test_removed_cluster_is_shown_as_missing_and_its_data_is_forgotten(world, eu):
    """A new cluster may get the same name."""
    read_everything(eu)
    eu._update_snapshot(points=(metrics.Point(1.0, 2.0, 0.0, 1.0, 3.0, 0.0),))
    world.objects = {key: item for key, item in world.objects.items() if key[0] == "Node"}
    assert read_everything(eu)["report"]["verdict"][0]["code"] == "absent"
    assert (eu._snapshot.engine, eu._snapshot.points, eu.is_ready_to_show) == (None, (), True)


def test_page_shows_the_last_error_until_the_next_successful_read(eu):
    read_everything(eu)
    eu._record_task_failure(eu._poll_kubernetes, OSError("connection refused"))
    failed = eu.build_cluster_data()
    assert failed["trouble"] == "connection refused" and failed["seen"] and failed["report"]
    assert eu._poll_kubernetes() == 1.0 and eu.build_cluster_data()["trouble"] == ""


def test_watcher_opens_a_new_client_after_its_token_was_refused(world, eu, monkeypatch):
    opened, closed = [], []
    monkeypatch.setattr(watcher, "Client", lambda *_connection, **_limits: opened.append(world) or world)
    monkeypatch.setattr(world, "close", lambda: closed.append(world), raising=False)
    eu._poll_kubernetes()
    for status, clients in ((503, 1), (401, 2)):
        eu._record_task_failure(eu._poll_kubernetes, KubeError(status, "", "no"))
        eu._poll_kubernetes()
        eu._poll_kubernetes()
        assert (len(opened), len(closed)) == (clients, clients - 1)


# ---- the database


@pytest.fixture
def record_queries(eu, clock, monkeypatch):
    """Return a function that lets the watcher query for so many seconds, and returns when each query ran."""
    monkeypatch.setattr(Engine, "uses_sql_session", True)
    began, queries, run_query = clock.now, defaultdict(list), eu._run_query
    eu._run_query = lambda ctx, engine, name: queries[name].append(clock.now - began) or run_query(ctx, engine, name)

    def record(seconds, each_second):
        def wait(pause):
            clock.now += pause
            return eu.stop() if clock.now - began >= seconds else each_second(int(clock.now - began))

        eu._has_changed.wait = wait
        eu._poll_kubernetes()
        assert eu._poll_database() == 0
        return queries

    return record


@pytest.mark.parametrize(
    ("page", "others"),
    [
        (OVERVIEW, {"ranges": [0, 30], "plan": [1, 31]}),
        (
            OWN_PAGE,
            {"ranges": [0, 30], "plan": [1, 31], "series": [1, 31], "sizes": [1], "jobs": [1, 16, 31], "replicas": [1]},
        ),
    ],
)
def test_database_is_queried_only_for_what_the_open_page_shows(fleet, record_queries, page, others):
    queries = record_queries(40, lambda _second: fleet.render_page(page))
    assert queries == {"nodes": [*range(31), 33, 36, 39], **others}


def test_closed_page_queries_the_database_only_for_30_seconds_after_a_change(world, eu, record_queries):
    def change_a_pod(second):
        if second == 50:
            world.put(world["Pod/kw-0"])
            eu._poll_kubernetes()

    assert record_queries(90, change_a_pod) == {"nodes": [*range(30), *range(50, 80)], "ranges": [0]}


def test_watcher_queries_ranges_soon_after_a_change(fleet, eu, record_queries):
    queries = record_queries(45, lambda at: fleet.render_page(OVERVIEW) and at == 34 and eu._has_changed.set())
    assert queries["ranges"] == [0, 30, 36] and queries["nodes"][31:34] == [33, 35, 36]


@pytest.mark.parametrize(("rate", "query_count"), [(None, 2), (1.0, 1)])
def test_live_page_repeats_a_slow_query_of_time_series_sooner_if_rates_are_missing(
    fleet, clock, record_queries, monkeypatch, rate, query_count
):
    report = SeriesReport(1.0, (SeriesTable("plant", "meters", rate=rate),))
    monkeypatch.setattr(watcher.series, "query_series_tables", lambda *_engine, **_previous: clock.sleep(20) or report)
    queries = record_queries(100, lambda _second: fleet._last_requests.update(eu=clock.now))
    assert len(queries["series"]) == query_count


def test_live_page_does_not_read_a_view_again_that_the_engine_lacks(fleet, eu, clock, record_queries, monkeypatch):
    run_queries = Engine.run_queries

    def refuse_jobs(engine, *queries, **options):
        if queries == (watcher.database.JOBS_QUERY.format("kwdb_internal"),):
            raise EngineError("sql", "no such view")
        return run_queries(engine, *queries, **options)

    monkeypatch.setattr(Engine, "run_queries", refuse_jobs)
    queries = record_queries(20, lambda _second: fleet._last_requests.update(eu=clock.now))
    assert (queries["jobs"], list(eu._snapshot.missing)) == ([1], ["jobs"])


@pytest.mark.parametrize("dead_nodes", [(), ("w1", "w2")])
def test_watcher_queries_time_series_only_while_all_ranges_have_a_majority(world, fleet, eu, dead_nodes):
    """Otherwise the query might never end."""
    for name in dead_nodes:
        world.node_dies(name)
    read_everything(eu)
    fleet.render_page(OWN_PAGE)
    insight = read_everything(eu)["insight"]
    assert (eu._snapshot.engine.series.tables is None) is bool(dead_nodes)
    assert ([item["name"] for item in insight["tables"]], insight["jobs"]) == (["accounts"] if dead_nodes else [], [])


def test_live_page_reads_the_state_as_unknown_and_not_bad_without_the_right_to_query_the_database(world, fleet, eu):
    world.fail["exec", "Pod"] = KubeError(403, "Forbidden", "ann cannot exec")
    report = read_everything(eu)["report"]
    assert report["state"] == "unknown" and "ann cannot exec" in str(report["missing"])
    world.fail.clear()
    fleet.render_page(OVERVIEW)
    report = read_everything(eu)["report"]
    assert (report["state"], report["missing"]) == ("good", {})


@pytest.mark.parametrize(("queried_at", "tables"), [(0.0, None), (1.0, [])])
def test_live_page_lists_tables_only_after_it_has_read_which_were_dropped(queried_at, tables):
    snapshot = view.ClusterSnapshot(engine=view.EngineAnswers(health=engine_health()))
    report = SeriesReport(queried_at, (), frozenset())
    insight = view._build_database_statistics(snapshot, observed(), Figures(report), ReplicaCheck(), Masker(()))
    assert (insight["tables"], insight["more_tables"]) == (tables, 0)


@pytest.mark.parametrize(("connections", "has_charts"), [((None, None), False), ((None, 3), True)])
def test_watcher_snapshot_gives_charts_without_sql_if_a_node_has_sent_metrics(connections, has_charts):
    snapshot = view.ClusterSnapshot(points=[metrics.Point(1, None, None, None, count, None) for count in connections])
    assert (
        bool(view._build_database_statistics(snapshot, observed(), Figures(), ReplicaCheck(), Masker(()))) is has_charts
    )


# ---- metrics


@pytest.fixture
def poll_metrics(world, eu, monkeypatch):
    """Return a function that reads metrics for so many rounds, and returns the pause after each.

    Each node runs two statements a second. The number of under-replicated ranges changes after ten seconds.
    """
    began, pauses = world.clock.now, list[float]()

    def read_metrics(_reader, targets):
        at = world.clock.now - began
        return at, {item.pod: metrics.Sample(at, at, 2 * at, ranges=(9, 0, at > 10)) for item in targets}

    def poll(rounds, after_each=lambda: None):
        def wait(pause):
            world.clock.now += pause
            pauses.append(pause)
            after_each()
            return len(pauses) == rounds

        read_everything(eu)
        eu._has_changed.clear()
        eu._is_stopped.wait = wait
        assert eu._poll_metrics() == 0
        return pauses

    for ordinal in range(3):
        world[f"Pod/kw-{ordinal}"]["spec"]["containers"][0]["ports"] = [{"name": "http", "containerPort": 8080}]
    monkeypatch.setattr(MetricsReader, "read_metrics", read_metrics)
    return poll


@pytest.mark.parametrize(("page", "unreadable"), [("", []), ("eu", ["slow statements"])])
def test_charts_keep_their_newest_values_while_a_page_is_open(fleet, eu, clock, poll_metrics, page, unreadable):
    """Slow statements are read only for the cluster's own page. Here that fails, because there is no SQL session."""
    pauses = poll_metrics(160, lambda: fleet._last_requests.update({page: clock.now}))
    lines = eu.build_cluster_data()["insight"]["lines"]
    assert pauses[:4] == [2, 2, 10.5, 10.5] and lines["statements"] == [6.0] * 150
    assert lines["at"][-1] == sum(pauses[:-1]) and list(eu._snapshot.missing) == unreadable


@pytest.mark.parametrize(("rounds", "has_changed"), [(3, False), (4, True)])
def test_change_of_range_counts_in_the_metrics_wakes_the_database_queries(eu, poll_metrics, rounds, has_changed):
    poll_metrics(rounds)
    assert eu._has_changed.is_set() is has_changed


def test_watcher_reads_metrics_only_from_pods_with_an_http_port(world, eu, poll_metrics):
    for name in ("Pod/kw-1", "Pod/kw-2"):
        world[name]["spec"]["containers"][0]["ports"] = []
    assert poll_metrics(3, eu.build_cluster_data) == [2, 2, 5] and eu._snapshot.points[-1].statements == 2


def test_live_page_reads_the_error_counts_of_nodes_and_keeps_why_reading_metrics_failed(eu, poll_metrics, monkeypatch):
    def fail_to_read(reader, _targets):
        reader.last_error = "kw-0: timed out"
        return 0.0, {}

    monkeypatch.setattr(NodeStatistics, "error_counts_by_sqlstate", (("42703", 5),))
    monkeypatch.setattr(MetricsReader, "read_metrics", fail_to_read)
    poll_metrics(1)
    assert eu._snapshot.errors == (("42703", 5),) and "timed out" in str(eu._snapshot.missing)


def test_live_page_has_the_certificates_for_its_sessions_once_it_has_read_their_secret(eu):
    assert eu._get_certificate_files() == {}
    eu._update_snapshot(objects=observed(manifests.build_secret(spec(), NAMES.certificates, {"ca.crt": "ours"})))
    assert eu._get_certificate_files() == {"ca.crt": "ours"}


def test_reading_of_metrics_stops_ten_minutes_after_the_page_was_closed(eu, poll_metrics):
    poll_metrics(70)
    assert [point.statements for point in eu._snapshot.points] == [*[6.0] * 58, None]


# ---- many clusters


def test_page_is_rendered_again_only_after_a_change_or_ten_seconds(fleet, eu, clock):
    unread = fleet.render_page(OWN_PAGE)
    read_everything(eu)
    html = fleet.render_page(OWN_PAGE)
    assert html != unread and fleet.render_page(OWN_PAGE) is html and html.startswith("<header")
    clock.now += 10
    assert fleet.render_page(OWN_PAGE) is not html
    assert fleet.render_page(OWN_PAGE._replace(is_refresh=False)).startswith("<!DOCTYPE html>")
    assert fleet.render_page(OWN_PAGE._replace(cluster="us")) is None


def test_page_counts_as_open_for_15_seconds_after_a_request(fleet, clock):
    assert fleet.find_page_open_in_browser("eu") == "none"
    for request, open_page in ((OWN_PAGE, "one"), (OVERVIEW, "all")):
        fleet.render_page(request)
        for seconds, expected in ((14, open_page), (1, "none")):
            clock.now += seconds
            assert fleet.find_page_open_in_browser("eu") == expected
    assert Fleet([], ModuleCall(), live=False).find_page_open_in_browser("eu") == "one"


@pytest.mark.parametrize("is_us_read", [True, False])
def test_no_cluster_is_read_twice_until_all_were_read_once_or_ten_seconds_have_passed(world, monkeypatch, is_us_read):
    monkeypatch.setattr(watcher, "Client", lambda *_connection, **_limits: world)
    monkeypatch.setattr(watcher.Watcher, "start", lambda _self: None)
    fleet = Fleet([WatchedCluster(host, NAMES, {}) for host in ("eu", "us")], ModuleCall())
    fleet.start()
    eu, us = fleet.watchers.values()
    read_everything(eu)
    world.clock.now += 9
    world.counts["reads"] = 0
    assert (eu._poll_kubernetes(), eu._poll_metrics(), world.counts["reads"]) == (0.5, 0.5, 0)
    read_everything(us) if is_us_read else world.clock.sleep(1)
    assert eu._poll_kubernetes() == 1.0


class EmptyKubernetes:
    """A client of an API server that has no cluster. If its host is `dead`, it hangs until `timeout` is set."""

    server, context = "https://kubernetes.example", None

    def __init__(self, timeout, connection, **_limits):
        self._timeout, self._is_dead = timeout, connection["host"] == "dead"

    def list(self, *_kind, **_selectors):
        return [], "1"

    def get(self, *_name):
        if self._is_dead:
            self._timeout.wait()
            raise KubeError(0, "Timeout", "did not answer within 5 s")


def wait_until(condition):
    deadline = time.monotonic() + 60
    while not condition():
        assert time.monotonic() < deadline
        time.sleep(0.02)


def test_live_page_reads_other_clusters_without_waiting_for_unreachable_ones_and_ends_all_threads(monkeypatch):
    timeout, earlier_threads = threading.Event(), set(threading.enumerate())
    monkeypatch.setattr(watcher, "Client", partial(EmptyKubernetes, timeout))
    hosts = {f"kw-{number}": "dead" if number % 2 else "alive" for number in range(24)}
    fleet = Fleet([WatchedCluster(host, NAMES, {"host": state}) for host, state in hosts.items()], ModuleCall())

    def states_of_shown_hosts():
        return [hosts[host] for host, each in fleet.watchers.items() if each.is_ready_to_show]

    fleet.start()
    threads = set(threading.enumerate()) - earlier_threads
    try:
        assert all(thread.daemon for thread in threads), "a hanging request must not keep Ansible from ending"
        wait_until(lambda: states_of_shown_hosts() == ["alive"] * 12)
        timeout.set()
        wait_until(lambda: len(states_of_shown_hosts()) == 24)
        assert "did not answer" in fleet.watchers["kw-1"].build_cluster_data()["trouble"]
    finally:
        timeout.set()
        fleet.stop()
    wait_until(lambda: not any(thread.is_alive() for thread in threads))
