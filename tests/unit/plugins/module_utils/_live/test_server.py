# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""The data and HTTP server of the live page: metrics, tables, jobs, statements, the queue of due queries, detection
of the admin UI, and lines at the terminal.
"""

import http.client
import socket
from contextlib import closing, suppress
from functools import partial
from itertools import pairwise
from math import inf
from typing import Any
from unittest.mock import ANY

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.series import SeriesReport, SeriesTable
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.status.figures import Figures
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.times import format_utc
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._engine.errors import NoSession
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube.errors import KubeError
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube.masking import Masker
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._live import admin_ui, database, metrics, server
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._live.fleet import StateChanges
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._live.node_answers import NodeStatistics
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._live.polling import QuerySchedule
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._live.watcher import WatchedCluster
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._sql.engine_queries import QueryRunner

from tests.support.cluster import pages
from tests.support.cluster.factories import (
    NAMES,
    engine_health,
    index_by_name,
    live,
    observed,
    pod,
    ranges,
    row,
    spec,
    statefulset,
)
from tests.support.cluster.fakes import Client, Clock

AT = 1797985200.0

# ---- metrics

TEXT = """\
# HELP sql_query_count Number of SQL queries executed
# TYPE sql_query_count counter
sql_query_count 19.0
sql_query_count_internal 241.0
sql_failure_count 3.0
sql_conns 2.0
clock_offset_meannanos -1.72483e+06
sys_uptime 80.0
ranges{store="1"} 5.0
ranges{store="2"} 2.0
ranges_underreplicated{store="1"} 1.0
sql_service_latency_bucket{le="7.340031e+06"} 1.0
sql_service_latency_bucket{le="1.7825791e+07"} 2.0
sql_service_latency_bucket{le="+Inf"} 2.0
capacity{store="1"} 2.70553174016e+11
"""


def test_prometheus_text_of_a_node_is_parsed_and_other_text_is_ignored():
    sample = metrics.parse_metrics(TEXT, 5.0)
    latency = {7340031.0: 1.0, 17825791.0: 2.0, float("inf"): 2.0}
    assert sample == metrics.Sample(5.0, 80.0, 19.0, 3.0, 2.0, 1.72483, (7.0, 0.0, 1.0), latency)
    assert metrics.parse_metrics("404 page not found", 5.0) is None
    assert metrics.parse_metrics("sql_query_count nonsense", 5.0) is None


def sample(at, statements, uptime=0.0, **more):
    return metrics.Sample(at, uptime or at, statements, **more)


def metric_lines(rounds):
    return metrics.group_points_by_chart([metrics.compute_chart_point(before, now) for before, now in pairwise(rounds)])


def test_rates_and_connections_are_summed_over_all_nodes():
    before = {"kw-0": sample(10, 100, errors=1), "kw-1": sample(10, 50)}
    now = {"kw-0": sample(13, 200, errors=2, connections=3), "kw-1": sample(13, 60, connections=1, clock=0.51234)}
    point = metrics.compute_chart_point((10.0, before), (13.04, now))
    assert point == metrics.Point(13.0, statements=36.67, errors=0.33, latency=None, connections=4, clock=0.512)
    assert metrics.compute_chart_point((13.0, now), (13.0, now)).statements is None, "no time has passed"


def test_rate_restarts_from_zero_after_a_node_restart_and_has_a_gap_without_answers():
    rounds = [
        (10.0, {"kw-0": sample(10, 1000, uptime=500)}),
        (20.0, {"kw-0": sample(20, 30, uptime=4)}),
        (30.0, {}),
        (40.0, {"kw-0": sample(40, 90, uptime=24)}),
        (50.0, {"kw-0": sample(50, 100, uptime=34)}),
    ]
    assert metric_lines(rounds)["statements"] == [3.0, None, None, 1.0]
    assert metric_lines(rounds)["connections"] == [0, None, 0, 0]
    assert metric_lines([])["at"] == metric_lines(rounds[:1])["at"] == []


def latency_between(before, now, uptime=6, statements=6):
    """Return the latency between two histograms of a node, which first reports 5 seconds and 5 statements."""
    before, now = ({ms * 1e6: count for ms, count in histogram.items()} for histogram in (before, now))
    first, second = sample(1, 5, uptime=5, latency=before), sample(2, statements, uptime, latency=now)
    return metrics.compute_chart_point((1.0, {"kw-0": first}), (2.0, {"kw-0": second})).latency


@pytest.mark.parametrize(
    ("before", "now", "latency"),
    [
        pytest.param({2: 100, 900: 101, inf: 101}, {2: 150, 5: 199, 8: 200, 900: 201, inf: 201}, 5, id="new-buckets"),
        pytest.param({}, {1.23456: 1, inf: 1}, 1.235, id="first-statement"),
        pytest.param({}, {2: 98, 5: 99, 8: 100, inf: 100}, 5, id="one-in-a-hundred-is-slower"),
        pytest.param({}, {2: 1, inf: 100}, 2, id="beyond-the-highest-bucket"),
        pytest.param({2: 7, inf: 7}, {2: 7, inf: 7}, None, id="no-new-statement"),
        pytest.param({}, {}, None, id="no-statement-ever"),
    ],
)
def test_latency_is_the_99th_percentile_since_the_last_reading(before, now, latency):
    assert latency_between(before, now) == latency


@pytest.mark.parametrize(("uptime", "statements", "latency"), [(5, 5, None), (4, 6, 2), (6, 4, 2)])
def test_latency_ignores_the_previous_histogram_of_a_node_that_restarted(uptime, statements, latency):
    assert latency_between({2: 7, inf: 7}, {2: 7, inf: 7}, uptime, statements) == latency


def test_latency_in_the_live_metrics_is_that_of_the_slowest_node():
    before = {pod: sample(1, 1) for pod in ("kw-0", "kw-1")}
    now = {pod: sample(2, 2, latency={bound: 1}) for pod, bound in (("kw-0", 1e6), ("kw-1", 5e6))}
    assert metrics.compute_chart_point((1.0, before), (2.0, now)).latency == 5


# ---- how often a database is queried


def test_query_schedule_for_the_data_of_the_live_page_slows_down_for_a_slow_database():
    schedule = QuerySchedule(3)
    assert schedule.is_due(100.0)
    schedule.schedule_next_query(100.0, 100.001)
    assert not schedule.is_due(102.9) and schedule.is_due(103.1)
    schedule.make_due_within(101.0, 0.5)
    assert schedule.is_due(101.5) and not schedule.is_due(101.4)
    schedule.schedule_next_query(200.0, 200.1)
    schedule.make_due_within(201.0, 1.0)
    assert not schedule.is_due(209.0) and schedule.is_due(210.2)
    schedule.schedule_next_query(300.0, 330.0)
    assert schedule.is_due(451.0)


# ---- answers of the database


def test_live_page_lists_tables_largest_first_without_system_tables():
    by_table = {"empty": None, "tiny": "1", "a.b": "900"}
    sizes = [{"database_name": "shop", "table_name": name, "size": size} for name, size in by_table.items()]
    names = ("shop.a.b", "system.jobs", "/Meta2", "shop.system")
    health = engine_health([ranges(name=name)[0] for name in names])
    tables, left_out = database.build_table_summaries(sizes, health, observed(), Figures())
    assert [(item["name"], item["size"], item["ranges"], item["unavailable"]) for item in tables] == [
        ("a.b", 900, 1, 0), ("tiny", 1, 0, 0), ("empty", 0, 0, 0), ("system", None, 1, 0),
    ]  # fmt: skip
    assert left_out == 0 and {item["database"] for item in tables} == {"shop"}


@pytest.mark.parametrize(
    ("replicas", "unavailable", "underreplicated"), [((1, 2, 4), 0, 0), ((1, 2, 3), 0, 1), ((1, 3, 5), 1, 1)]
)
def test_table_data_of_the_live_page_counts_the_ranges_that_lack_replicas(replicas, unavailable, underreplicated):
    """Nodes 3 and 5 are dead."""
    rows = [row(number, number - 1, is_live=number not in (3, 5)) for number in range(1, 6)]
    health = engine_health(ranges(replicas, count=1))
    (table,) = database.build_table_summaries(None, health, live(5, nodes=rows), Figures())[0]
    assert (table["ranges"], table["unavailable"], table["underreplicated"]) == (1, unavailable, underreplicated)


def test_live_page_lists_tables_that_share_the_range_of_another():
    health = engine_health(ranges(name="plant.meters", count=1))
    report = SeriesReport(AT, (), frozenset({("plant", "meters"), ("restored", "orders")}))
    tables, _left_out = database.build_table_summaries(None, health, observed(), Figures(report))
    assert [(item["name"], item["ranges"]) for item in tables] == [("meters", 1), ("orders", 0)]


def test_tables_omit_dropped_ones_and_have_the_compressed_size_of_time_series():
    """The database lists the ranges of a dropped table for another day, and reports their size before compression."""
    names = ("orders", "dropped", "meters", "states")
    sizes = [{"database_name": "plant", "table_name": name, "size": "45800000"} for name in names]
    health = engine_health([ranges(name=f"plant.{name}")[0] for name in names])
    series = (
        SeriesTable("plant", "meters", newest=AT + 1, rate=3000.0, rows=1_000_000, size=17_000_000),
        SeriesTable("plant", "states", newest=AT - 7200, rate=0.0, steady=True),
        SeriesTable("plant", "new", empty=True, size=900),
    )
    report = SeriesReport(AT, series, frozenset(("plant", name) for name in ("orders", "meters", "states", "new")))
    tables, _left_out = database.build_table_summaries(sizes, health, observed(), Figures(report))
    assert [tuple(item[key] for key in ("name", "size", "newest", "age", "rate", "silent")) for item in tables] == [
        ("states", 45800000, format_utc(AT - 7200), 7200, 0.0, True),
        ("orders", 45800000, None, None, None, False),
        ("meters", 17_000_000 // 3, format_utc(AT + 1), 0, 3000.0, False),
        ("new", 900, "", None, None, False),
    ]


def test_error_rate_counts_the_errors_that_clients_received():
    """The metric of the database includes none of 441 failed writes to time series."""

    def errors(at, *by_node):
        return at, {f"kw-{n}": sample(at, at, errors=1, client_errors=count) for n, count in enumerate(by_node)}

    assert metric_lines([errors(10, 9, 0), errors(35, 450, 0), errors(45, 4, 0)])["errors"] == [17.64, 0.4]
    assert metric_lines([errors(10, 9, 0), errors(35, 450, None)])["errors"] == [0.0], "kw-1 did not answer"


@pytest.fixture
def queried_pods(monkeypatch):
    """Let each node report five errors and a slow statement, except kw-2. Return the pods that have been queried."""
    pods = []

    def answer(session, statement):
        pods.append(session._pods()[0]["metadata"]["name"])
        if pods[-1] == "kw-2":
            raise NoSession("no pod serves")
        errors = {"feature_name": "errorcodes.42703", "usage_count": "5"}
        return [errors if "feature_usage" in statement else {"key": f"SELECT {pods[-1]}"}]

    monkeypatch.setattr(QueryRunner, "__call__", answer)
    return pods


def test_live_metrics_add_the_errors_of_all_nodes_and_keep_them_until_their_pod_is_gone(queried_pods):
    statistics, pods = NodeStatistics(Any, "db", "kwdb_internal", dict), index_by_name(pod(0), pod(1), pod(2))
    at, samples = statistics.query_and_add_error_counts((10.0, dict.fromkeys(pods, sample(10, 1))), pods)
    assert (at, [item.client_errors for item in samples.values()]) == (10.0, [5, 5, None])
    assert statistics.error_counts_by_sqlstate == (("42703", 10),)
    statistics.query_and_add_error_counts((20.0, {}), {"kw-0": pod(2)})  # kw-0 no longer answers
    assert statistics.error_counts_by_sqlstate == (("42703", 5),)


def test_node_statistics_read_slow_statements_from_all_nodes_twice_a_minute(queried_pods, clock):
    statistics = NodeStatistics(Any, "db", "kwdb_internal", dict)
    statistics.refresh_slow_statements_if_due(index_by_name(pod(2)))
    assert (statistics.statements, statistics.last_error) == (None, "no pod serves")
    for seconds, queried in ((29, ["kw-2"]), (1, ["kw-2", "kw-0", "kw-1"])):
        clock.now += seconds
        statistics.refresh_slow_statements_if_due(index_by_name(pod(0), pod(1), pod(2)))
        assert queried_pods == queried
    assert (statistics.statements, statistics.last_error) == (({"key": "SELECT kw-0"}, {"key": "SELECT kw-1"}), "")


def test_job_data_of_the_live_page_has_progress_and_start_if_the_database_tells_them():
    job = {"job_id": "7", "job_type": "IMPORT", "description": "shop", "status": "running"}
    job |= {"created": "2026-12-21 09:36:30.123456+00:00", "fraction_completed": "0.5"}
    assert database.build_job_entries([job, dict.fromkeys(job)], str.upper) == [
        {"id": 7, "type": "IMPORT", "description": "SHOP", "state": "running", "done": 0.5, "since": "2026-12-21T09:36:30Z"},
        {"id": 0, "type": "", "description": "", "state": "", "done": None, "since": ""},
    ]  # fmt: skip


def test_live_list_of_slowest_statements_merges_equal_ones_and_hides_passwords():
    select = {"key": "SELECT _", "database": "shop", "count": "3", "service_lat_avg": "0.010"}
    alter = {**select, "key": "ALTER USER a WITH PASSWORD 'hunter2'", "count": "1", "service_lat_avg": "0.0012345"}
    unmeasured = [{**select, "key": "SHOW a", "count": None}, {**select, "key": "SHOW b", "service_lat_avg": None}]
    rows = [*unmeasured, alter, select, {**select, "count": "1", "service_lat_avg": "0.050"}]
    statements = database.list_slowest_statements(rows, Masker(()).mask_text)
    assert statements[0] == {"text": "SELECT _", "database": "shop", "count": 4, "mean": 20.0}
    assert [(item["count"], item["mean"]) for item in statements[1:]] == [(1, 1.23), (0, 0), (3, 0)]
    assert "hunter2" not in statements[1]["text"]


@pytest.mark.parametrize(("image", "has_ui"), [("kwdb/kwdb:3.2.1", False), ("registry/bini:release2.0", True)])
def test_live_page_recognizes_by_the_image_whether_a_foreign_cluster_has_an_admin_ui(image, has_ui):
    template = {"spec": {"containers": [{"name": "db", "image": image}]}}
    assert admin_ui.supports_admin_ui({"metadata": {}, "spec": {"template": template}}) is has_ui


@pytest.mark.parametrize(
    ("engine", "error", "has_ui"),
    [("bini", None, True), ("kwdb", None, False), (None, None, False), ("bini", KubeError(0, "Timeout", ""), False)],
)
def test_live_page_detects_the_admin_ui_from_the_statefulset_without_retries(monkeypatch, engine, error, has_ui):
    """There are no retries, because the page waits for all clusters."""
    client, events = Client(Clock(), *([statefulset(spec(engine=engine))] if engine else [])), []
    client.fail = {("get", "StatefulSet"): error} if error else {}
    monkeypatch.setattr(client, "close", lambda: events.append("closed"), raising=False)
    monkeypatch.setattr(admin_ui, "Client", lambda _connection, **limits: events.append(limits) or client)
    assert admin_ui.detect_admin_ui(WatchedCluster("eu", NAMES, {})) is has_ui
    assert events == [{"retry_seconds": 0, "first_retry_seconds": 0, "answer_seconds": ANY}, "closed"]


# ---- terminal output


def test_terminal_shows_a_line_only_when_the_cluster_state_changes():
    changes = StateChanges()
    healthy = pages.cluster("eu")
    down = pages.cluster("eu", pages.info(down=4, away=False))
    unreachable = pages.cluster("eu", trouble="connection refused", seen="")
    upgrading = pages.cluster("eu", pages.info(down=2, away=False), work=pages.running_upgrade())
    unread = pages.cluster("eu", report=None)
    lacking = "118 ranges with too few replicas · orders-4 not ready"
    all_well = "All 5 nodes live, all data fully replicated"
    for cluster, line in (
        (unread, ""),
        (healthy, ""),
        (healthy, ""),
        (down, lacking),
        (down, ""),
        (unreachable, "cannot be read: connection refused"),
        (unreachable, ""),
        (down, lacking),
        (healthy, all_well),
        (upgrading, "upgrade 3.2.1 → 3.2.2"),
        (upgrading, ""),
        (healthy, all_well),
    ):
        assert changes.format_if_state_changed(cluster) == line


# ---- access to the page


@pytest.fixture
def page():
    def render(request):
        if request.cluster == "nobody":
            return None
        return f"{request.language} {request.cluster or 'all'} {'part' if request.is_refresh else 'whole'}"

    page_server = server.create_page_server(render, 0)
    page_server.serve_forever = partial(page_server.serve_forever, poll_interval=0.01)  # for a quick shutdown
    page_server.serve_in_background()
    yield page_server
    page_server.shutdown()
    page_server.server_close()


def request(page, path, method="GET", **headers):
    with closing(http.client.HTTPConnection(server.ADDRESS, page.server_port, timeout=10)) as connection:
        connection.request(method, path, headers={name.replace("_", "-"): value for name, value in headers.items()})
        answer = connection.getresponse()
        return answer.status, answer.read().decode(), dict(answer.getheaders())


def test_page_is_served_at_its_secret_address(page):
    status, text, headers = request(page, f"/{page.secret}/")
    assert (status, text) == (200, "en all whole")
    assert headers["Cache-Control"] == "no-store" and "frame-ancestors 'none'" in headers["Content-Security-Policy"]
    assert "default-src 'none'" in headers["Content-Security-Policy"] and headers["Referrer-Policy"] == "no-referrer"
    assert request(page, f"/{page.secret}/a%2Fb?part=main&lang=zh")[1] == "zh a/b part"
    assert request(page, f"/{page.secret}/", Accept_Language="zh-CN,zh;q=0.9")[1] == "zh all whole"
    assert request(page, f"/{page.secret}/nobody")[:2] == (404, "Not Found\n")
    assert headers["Content-Type"] == "text/html; charset=utf-8" and "Allow" not in headers


def test_answers_to_head_and_to_unchanged_pages_have_no_body(page):
    """A browser would take a body for the beginning of the next answer. A refused method ends the connection."""
    etag, host = request(page, f"/{page.secret}/")[2]["ETag"], f"{server.ADDRESS}:{page.server_port}"
    sent = (("HEAD", "other"), ("GET", etag), ("POST", etag), ("GET", "other"))
    texts = (f"{verb} /{page.secret}/ HTTP/1.1\r\nHost: {host}\r\nIf-None-Match: {tag}\r\n\r\n" for verb, tag in sent)
    with socket.create_connection((server.ADDRESS, page.server_port), timeout=5) as connection:
        connection.sendall("".join(texts).encode())
        answers = connection.makefile(newline="").read().split("HTTP/1.1 ")[1:]
    bodies = [(answer[:3], answer.partition("\r\n\r\n")[2]) for answer in answers]
    assert bodies == [("200", ""), ("304", ""), ("405", "Method Not Allowed\n")]
    assert "Allow: GET, HEAD" in answers[2] and "Content-Length" not in answers[1]


def test_page_refuses_wrong_addresses_hosts_and_methods(page):
    for path in ("/", "/favicon.ico", f"/{page.secret[:-1]}/", f"/x{page.secret}/", f"/{page.secret}", "/%00/", "//[/"):
        status, text, _headers = request(page, path)
        assert status in (400, 404) and page.secret not in text
    # A foreign host name that resolves to this machine.
    for host in ("evil.example", f"evil.example:{page.server_port}", server.ADDRESS, ""):
        assert request(page, f"/{page.secret}/", Host=host)[0] == 403
    for method in ("POST", "PUT", "DELETE", "OPTIONS", "PATCH"):
        assert request(page, f"/{page.secret}/", method)[0] == 405


def test_server_listens_only_on_loopback_and_avoids_a_port_in_use(page):
    assert page.socket.getsockname()[0] == "127.0.0.1"
    with pytest.raises(OSError, match="in use"):
        server.create_page_server(lambda _asked: "", page.server_port)
    with socket.socket() as other:
        other.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        with suppress(OSError):  # another program uses the port, which is what the test needs
            other.bind((server.ADDRESS, server.DEFAULT_PORT))
            other.listen()
        with server.create_page_server(lambda _asked: "", None) as found:
            assert found.server_port != server.DEFAULT_PORT and found.server_port > 1023
