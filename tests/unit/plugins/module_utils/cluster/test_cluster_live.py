# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""The live page: figures from the nodes' metrics, the running operation, how often a database is queried, and access to the page."""

from __future__ import annotations

import http.client
import socket
import threading
import time
from collections.abc import Callable, Iterator
from dataclasses import replace
from itertools import pairwise
from typing import Any

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.live import (
    admin_ui,
    database,
    metrics,
    node_answers,
    server,
    view,
    watcher,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.live.fleet import (
    Fleet,
    StateChanges,
    WatchedCluster,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.live.polling import QuerySchedule
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.page.operation_data import (
    build_current_operation as under_way,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.run.figures import Figures
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec import manifests
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.names import Names
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state import each_node
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.engine_health import EngineHealth
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.journal import Operation
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.ranges import Range
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.run_progress import RunProgress
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.series import SeriesReport, SeriesTable
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.call import ModuleCall
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.times import format_lease_time, format_utc
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._engine.errors import EngineError, NoSession
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube.errors import KubeError
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube.masking import Masker
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._sql.engine_queries import QueryRunner
from ansible_collections.kaiwudb.kubernetes.tests.unit.plugins.module_utils.cluster import pages
from ansible_collections.kaiwudb.kubernetes.tests.unit.plugins.module_utils.cluster.factories import (
    NAMES,
    live,
    observed,
    row,
    spec,
    statefulset,
)
from ansible_collections.kaiwudb.kubernetes.tests.unit.plugins.module_utils.cluster.fakes import Client, Clock
from ansible_collections.kaiwudb.kubernetes.tests.unit.plugins.module_utils.cluster.world import World, stop_clocks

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


def test_metrics_text_of_a_node_is_parsed():
    sample = metrics.parse_metrics(TEXT, 5.0)
    latency = {7340031.0: 1.0, 17825791.0: 2.0, float("inf"): 2.0}
    assert sample == metrics.Sample(5.0, 80.0, 19.0, 3.0, 2.0, 1.72483, (7.0, 0.0, 1.0), latency)
    assert metrics.parse_metrics("404 page not found", 5.0) is None
    assert metrics.parse_metrics("sql_query_count nonsense", 5.0) is None


def sample(at: float, statements: float, uptime: float = 0.0, **more: float) -> metrics.Sample:
    return metrics.Sample(at, uptime or at, statements, **more)


def metric_lines(rounds: list[metrics.MetricsRound]) -> Any:
    return metrics.group_points_by_chart([metrics.compute_chart_point(before, now) for before, now in pairwise(rounds)])


def test_rates_and_connections_are_summed_over_all_nodes():
    rounds = [
        (10.0, {"kw-0": sample(10, 100, errors=1), "kw-1": sample(10, 50)}),
        (20.0, {"kw-0": sample(20, 200, errors=2, connections=3), "kw-1": sample(20, 60, connections=1, clock=0.5)}),
    ]
    found = metric_lines(rounds)
    assert found["at"] == [20.0] and found["statements"] == [11.0] and found["errors"] == [0.1]
    assert found["connections"] == [4.0] and found["clock"] == [0.5] and found["latency"] == [None]


def test_restarted_node_counts_from_0_and_missing_node_leaves_a_gap():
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


def test_latency_is_that_of_the_slowest_node_since_the_last_reading():
    """Nodes omit empty buckets, so two readings of one node can have different buckets."""

    def node(at: float, **latency: float) -> metrics.Sample:
        return replace(sample(at, at), latency={float(bound[1:]) * 1e6: count for bound, count in latency.items()})

    rounds = [
        (1.0, {"kw-0": node(1, _2=100, _900=101, _inf=101), "kw-1": node(1)}),
        (2.0, {"kw-0": node(2, _2=150, _5=199, _8=200, _900=201, _inf=201), "kw-1": node(2, _1=1, _inf=1)}),
    ]
    assert metric_lines(rounds)["latency"] == [5.0]


# ---- how often a database is queried


def test_slow_database_is_queried_less_often():
    pace = QuerySchedule(3)
    assert pace.is_due(100.0)
    pace.schedule_next_query(100.0, 100.001)
    assert not pace.is_due(102.9) and pace.is_due(103.1)
    pace.make_due_within(101.0, 0.5)
    assert pace.is_due(101.5)
    pace.schedule_next_query(200.0, 200.1)
    pace.make_due_within(201.0, 1.0)
    assert not pace.is_due(209.0) and pace.is_due(210.2)
    pace.schedule_next_query(300.0, 330.0)
    assert pace.is_due(451.0)


# ---- the operation under way


def test_live_page_shows_done_current_and_next_steps_of_an_operation():
    begun, before = "2026-12-21T10:00:00Z", {"image": "kwdb/kwdb:3.2.1"}
    done = {"step": "upgrade/kw-2", "at": begun, "seconds": 20.0, "gates": {"nodes_live": "3 of 3"}}
    operation = Operation("upgrade", "ann", begun, "upgrade/kw-1", "kwdb/kwdb:3.2.2", 3, before, steps=(done,))
    gate = {"name": "ranges_whole", "holds": False, "text": "3 ranges lack replicas"}
    progress = RunProgress("upgrade/kw-1", "2026-12-21T10:00:21Z", "3 ranges", (gate,), ("upgrade/kw-0",))
    now = 1797847230.0  # 2026-12-21T10:00:30Z
    journal = {"operation": operation.to_dict(), "interrupted": False}
    nodes = [{"pod": f"kw-{ordinal}", "id": ordinal + 1} for ordinal in range(3)]
    found = under_way(journal, nodes, progress, now=now)
    assert found is not None and found["change"] == "3.2.1 → 3.2.2" and not found["stopped"]
    assert [(step["id"], step["node"], step["state"], step["seconds"], step["waits"]) for step in found["steps"]] == [
        ("upgrade/kw-2", 3, "done", 20.0, ""),
        ("upgrade/kw-1", 2, "now", 9.0, "3 ranges"),
        ("upgrade/kw-0", 1, "next", None, ""),
    ]
    assert found["steps"][0]["gates"] == [{"name": "nodes_live", "holds": True, "text": "3 of 3"}]
    assert found["steps"][1]["gates"] == [gate]
    # The run's progress report is some seconds old: the journal is already one step ahead.
    progress = replace(progress, step="upgrade/kw-2", later=("upgrade/kw-1", "upgrade/kw-0"))
    late = under_way({**journal, "interrupted": True}, nodes, progress, now=now)
    assert late is not None and late["stopped"]
    steps = [(step["state"], step["seconds"], step["waits"]) for step in late["steps"][1:]]
    assert steps == [("now", 10.0, ""), ("next", None, "")]
    assert under_way({"operation": None}, nodes, progress, now=now) is None and under_way(None, (), now=now) is None


# ---- answers of the database


def test_live_page_lists_the_largest_tables_first():
    sizes = [{"database_name": "shop", "table_name": "orders", "size": "75"}]
    sizes.append({**sizes[0], "table_name": "a.b", "size": "900"})
    found, more = database.build_table_summaries(sizes, None, observed(), Figures())
    assert [(item["name"], item["size"], item["ranges"]) for item in found] == [("a.b", 900, 0), ("orders", 75, 0)]
    assert more == 0


@pytest.mark.parametrize(
    ("replicas", "unavailable", "underreplicated"), [((1, 2, 4), 0, 0), ((1, 2, 3), 0, 1), ((1, 3, 5), 1, 1)]
)
def test_live_page_counts_the_ranges_of_a_table_that_lack_replicas(replicas, unavailable, underreplicated):
    """Nodes 3 and 5 are dead."""
    rows = [row(number, number - 1, is_live=number not in (3, 5)) for number in range(1, 6)]
    health = EngineHealth((Range(1, "shop.orders", frozenset(replicas), 3),), (), ())
    (table,) = database.build_table_summaries(None, health, live(5, nodes=rows), Figures())[0]
    assert (table["ranges"], table["unavailable"], table["underreplicated"]) == (1, unavailable, underreplicated)


def test_live_page_omits_dropped_tables_and_shows_the_size_of_time_series_on_disk():
    """The database lists the ranges of a dropped table for another day.

    For time series it reports the size before compression.
    """
    names = ("orders", "dropped", "meters", "states")
    sizes = [{"database_name": "plant", "table_name": name, "size": "45800000"} for name in names]
    ranges = tuple(Range(number, f"plant.{name}", frozenset({1, 2, 3}), 3) for number, name in enumerate(names))
    meters = SeriesTable("plant", "meters", newest=AT - 1, rate=3000.0, rows=1_000_000, size=17_000_000)
    states = SeriesTable("plant", "states", newest=AT - 7200, rate=0.0, steady=True)
    look = SeriesReport(AT, (meters, states), frozenset(("plant", name) for name in names if name != "dropped"))
    found, more = database.build_table_summaries(sizes, EngineHealth(ranges, (), ()), observed(), Figures(look))
    rows = [(item["name"], item["size"], item["newest"], item["rate"], item["silent"]) for item in found]
    assert more == 0 and rows == [
        ("states", 45800000, format_utc(AT - 7200), 0.0, True),
        ("orders", 45800000, None, None, False),
        ("meters", 17_000_000 // 3, format_utc(AT - 1), 3000.0, False),
    ]
    assert database.build_table_summaries(None, EngineHealth(ranges, (), ()), observed(), Figures())[0][0]["size"] is None


def test_live_page_lists_tables_only_if_it_can_omit_dropped_ones():
    """Otherwise dropped tables would be shown too, because their ranges still exist."""
    ranges = (Range(1, "shop.dropped", frozenset({1, 2, 3}), 3),)
    engine = view.EngineAnswers(nodes=(), health=EngineHealth(ranges, (), ()))
    for at, tables in ((0.0, None), (AT, [])):
        seen = view.ClusterSnapshot(
            objects=observed(), engine=replace(engine, series=SeriesReport(at, (), frozenset()))
        )
        found = view._build_database_statistics(seen, seen.build_observed_state(), Figures(SeriesReport(at, (), frozenset())), Masker(()))
        assert found is not None and found["tables"] == tables


def test_error_rate_counts_the_errors_that_clients_received():
    """The metric of the database includes none of 441 failed writes to time series."""

    def node(at: float, client_errors: float | None) -> metrics.Sample:
        return replace(sample(at, at, errors=1), client_errors=client_errors)

    before, now = (
        (10.0, {"kw-0": node(10, 9), "kw-1": node(10, 0)}),
        (35.0, {"kw-0": node(35, 450), "kw-1": node(35, 0)}),
    )
    assert metric_lines([before, now])["errors"] == [17.64]
    assert metric_lines([now, (45.0, {"kw-0": node(45, 4), "kw-1": node(45, 0)})])["errors"] == [0.4]
    assert metric_lines([before, (35.0, {"kw-0": node(35, 450), "kw-1": node(35, None)})])["errors"] == [
        0.0
    ]  # kw-1 did not answer


def test_node_that_does_not_answer_is_asked_again_after_a_minute(monkeypatch: pytest.MonkeyPatch, clock: Clock):
    asked, closed = [], []
    troubles = {"kw-1": NoSession("no pod serves"), "kw-2": EngineError("sql", "no such table", "kw-2", "sql")}

    def answer(node: Any, _statement: str) -> list[str]:
        asked.append(node._pods()[0]["metadata"]["name"])
        clock.now += 1.0
        if trouble := troubles.get(asked[-1]):
            raise trouble
        return [asked[-1]]

    def query(*names: str, **how: float) -> tuple[list[str], Any, str]:
        asked.clear()
        found = nodes.query_each_node("SELECT 1", {name: {"metadata": {"name": name}} for name in names}, **how)
        return list(asked), found, nodes.last_error

    monkeypatch.setattr(QueryRunner, "__call__", answer)
    monkeypatch.setattr(QueryRunner, "close", lambda node: closed.append(node._pods))
    nodes = each_node.NodeSessions(Any, "db", dict)  # type: ignore[arg-type]
    first = {"kw-0": ["kw-0"]}
    assert query("kw-0", "kw-2", "kw-1") == (["kw-0", "kw-2", "kw-1"], first, "no pod serves")
    assert query("kw-0", "kw-1") == (["kw-0"], first, "no pod serves") and len(closed) == 1
    assert query("kw-0", "kw-2") == (["kw-0", "kw-2"], first, str(troubles["kw-2"])), "another query may succeed"
    clock.now += 60.0
    assert query("kw-1", "kw-0", time_limit=1.0) == (["kw-1"], {}, "no pod serves"), "no time is left for the second"
    before = len(closed)
    nodes.close()
    nodes.close()
    assert len(closed) == before + 2


def test_statements_and_errors_are_collected_from_all_nodes(monkeypatch: pytest.MonkeyPatch):
    """An application may have all its connections to one node. If a node stops answering, its last errors are kept."""
    asked = []

    def answer(node: Any, statement: str) -> list[dict[str, str]]:
        pod = node._pods()[0]["metadata"]["name"]
        asked.append((pod, "feature_usage" in statement))
        if pod == "kw-2":
            raise NoSession("no pod serves")
        if "feature_usage" in statement:
            return [{"feature_name": "errorcodes.42703", "usage_count": "5"}]
        return [{"key": f"SELECT {pod}", "database": "shop", "count": "1", "service_lat_avg": "0.1"}]

    monkeypatch.setattr(QueryRunner, "__call__", answer)
    pods = {name: {"metadata": {"name": name}} for name in ("kw-0", "kw-1", "kw-2")}
    nodes = node_answers.NodeStatistics(Any, "db", "kwdb_internal", dict)  # type: ignore[arg-type]
    samples = {name: sample(10, 1) for name in pods}
    assert {name: item.client_errors for name, item in nodes.query_and_add_error_counts((10.0, samples), pods)[1].items()} == {
        "kw-0": 5.0, "kw-1": 5.0, "kw-2": None,
    }  # fmt: skip
    nodes.refresh_slow_statements_if_due(pods)
    assert [row["key"] for row in nodes.statements or ()] == ["SELECT kw-0", "SELECT kw-1"] and not nodes.last_error
    assert nodes.error_counts_by_sqlstate == (("42703", 10),) and asked.count(("kw-2", True)) == 1 and ("kw-2", False) not in asked
    nodes.query_and_add_error_counts((20.0, {}), {"kw-0": pods["kw-0"]})
    assert nodes.error_counts_by_sqlstate == (("42703", 5),)
    silent = node_answers.NodeStatistics(Any, "db", "kwdb_internal", dict)  # type: ignore[arg-type]
    silent.query_and_add_error_counts((10.0, {}), {"kw-2": pods["kw-2"]})
    silent.refresh_slow_statements_if_due({"kw-2": pods["kw-2"]})
    assert (silent.statements, silent.last_error) == (None, "no pod serves") and asked.count(("kw-2", True)) == 2


def test_equal_statements_are_merged_and_passwords_are_hidden():
    row = {"key": "SELECT _", "database": "shop", "count": "3", "service_lat_avg": "0.010"}
    other = {**row, "key": "ALTER USER a WITH PASSWORD 'hunter2'", "service_lat_avg": "0.001"}
    rows = [row, {**row, "count": "1", "service_lat_avg": "0.050"}, other]
    found = database.list_slowest_statements(rows, Masker(()).mask_text)
    assert found[0] == {"text": "SELECT _", "database": "shop", "count": 4, "mean": 20.0}
    assert "hunter2" not in found[1]["text"]


@pytest.mark.parametrize(("image", "has"), [("kwdb/kwdb:3.2.1", False), ("registry/bini:release2.0", True)])
def test_admin_ui_of_a_foreign_cluster_is_recognized_by_image(image: str, has: bool):
    template = {"spec": {"containers": [{"name": "db", "image": image}]}}
    assert admin_ui.supports_admin_ui({"metadata": {}, "spec": {"template": template}}) is has


@pytest.mark.parametrize("problem", [None, KubeError(0, "ConnectionFailed", "refused")])
def test_search_for_an_admin_ui_closes_its_connection(monkeypatch: pytest.MonkeyPatch, problem: KubeError | None):
    client, closed = Client(Clock(), statefulset(spec(engine="bini", image="bini:release2.0"))), []
    client.fail = {("get", "StatefulSet"): problem} if problem else {}
    monkeypatch.setattr(client, "close", lambda: closed.append(client), raising=False)
    monkeypatch.setattr(admin_ui, "Client", lambda *_where, **_patience: client)
    assert admin_ui.detect_admin_ui(WatchedCluster("eu", NAMES, {})) is (problem is None) and closed == [client]


# ---- terminal output


def test_terminal_shows_a_line_only_when_the_cluster_state_changes():
    news = StateChanges()
    whole = pages.cluster("eu")
    down = pages.cluster("eu", pages.info(down=4, away=False))
    away = pages.cluster("eu", trouble="connection refused", seen="")
    upgraded = pages.cluster("eu", pages.info(down=2, away=False), work=pages.upgrade())
    unseen = pages.cluster("eu", report=None)
    lacking = "118 ranges with too few replicas · orders-4 not ready"
    well = "All 5 nodes live, all data fully replicated"
    for cluster, line in (
        (unseen, ""),
        (whole, ""),
        (whole, ""),
        (down, lacking),
        (down, ""),
        (away, "cannot be read: connection refused"),
        (away, ""),
        (down, lacking),
        (whole, well),
        (upgraded, "upgrade 3.2.1 → 3.2.2"),
        (upgraded, ""),
        (whole, well),
    ):
        assert news.format_if_state_changed(cluster) == line


# ---- access to the page


@pytest.fixture
def page() -> Iterator[server.PageServer]:
    def render(asked: server.PageRequest) -> str | None:
        if asked.cluster == "nobody":
            return None
        return f"{asked.language} {asked.cluster or 'all'} {'part' if asked.is_refresh else 'whole'}"

    made = server.create_page_server(render, 0)
    made.serve_in_background()
    yield made
    made.shutdown()
    made.server_close()


def ask(page: server.PageServer, path: str, method: str = "GET", **headers: str) -> tuple[int, str, dict[str, str]]:
    connection = http.client.HTTPConnection(server.ADDRESS, page.server_port, timeout=10)
    try:
        connection.request(method, path, headers={name.replace("_", "-"): value for name, value in headers.items()})
        answer = connection.getresponse()
        return answer.status, answer.read().decode(), dict(answer.getheaders())
    finally:
        connection.close()


def test_page_is_served_at_its_secret_address(page: server.PageServer):
    status, text, headers = ask(page, f"/{page.secret}/")
    assert (status, text) == (200, "en all whole")
    assert headers["Cache-Control"] == "no-store" and "frame-ancestors 'none'" in headers["Content-Security-Policy"]
    assert "default-src 'none'" in headers["Content-Security-Policy"] and headers["Referrer-Policy"] == "no-referrer"
    assert ask(page, f"/{page.secret}/a%2Fb?part=main&lang=zh")[1] == "zh a/b part"
    assert ask(page, f"/{page.secret}/", Accept_Language="zh-CN,zh;q=0.9")[1] == "zh all whole"
    assert ask(page, f"/{page.secret}/", "HEAD")[:2] == (200, "")
    assert ask(page, f"/{page.secret}/", If_None_Match=headers["ETag"])[:2] == (304, "")
    assert ask(page, f"/{page.secret}/nobody")[0] == 404


def test_page_refuses_wrong_addresses_hosts_and_methods(page: server.PageServer):
    for path in ("/", "/favicon.ico", f"/{page.secret[:-1]}/", f"/x{page.secret}/", f"/{page.secret}", "/%00/", "//[/"):
        status, text, _headers = ask(page, path)
        assert status in (400, 404) and page.secret not in text
    # A foreign host name that resolves to this machine.
    for host in ("evil.example", f"evil.example:{page.server_port}", server.ADDRESS, ""):
        assert ask(page, f"/{page.secret}/", Host=host)[0] == 403
    for method in ("POST", "PUT", "DELETE", "OPTIONS", "PATCH"):
        assert ask(page, f"/{page.secret}/", method)[0] == 405


def test_server_listens_only_on_loopback_and_avoids_a_port_in_use(page: server.PageServer):
    assert page.socket.getsockname()[0] == "127.0.0.1"
    with pytest.raises(OSError, match="in use"):
        server.create_page_server(lambda _asked: "", page.server_port)
    with socket.socket() as other:
        other.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        try:
            other.bind((server.ADDRESS, server.DEFAULT_PORT))
        except OSError:
            pass  # another program uses the port, which is what the test needs
        else:
            other.listen()
        found = server.create_page_server(lambda _asked: "", None)
        assert found.server_port != server.DEFAULT_PORT
        found.server_close()


# ---- a hundred clusters


class Kubernetes:
    """A stand-in for the client of an API server that has no cluster, or does not answer until C(over) is set."""

    over = threading.Event()

    server = "https://kubernetes.example"
    context = None

    def __init__(self, connection: dict[str, str], **_patience: float) -> None:
        self._dead = connection["host"] == "dead"

    def list(self, *_what: object, **_which: object) -> tuple[list[object], str]:
        return [], "1"

    def get(self, *_what: object) -> None:
        if self._dead:
            self.over.wait()
            raise KubeError(0, "Timeout", "did not answer within 5 s")


def wait_for(what: Callable[[], bool]) -> None:
    end = time.monotonic() + 60
    while not what():
        assert time.monotonic() < end
        time.sleep(0.02)


def test_unreachable_clusters_do_not_delay_others(monkeypatch: pytest.MonkeyPatch):
    monkeypatch.setattr(watcher, "Client", Kubernetes)
    hosts = {f"kw-{number}": "dead" if number % 5 == 0 else "there" for number in range(100)}
    fleet = Fleet([WatchedCluster(host, Names("kw", "db"), {"host": how}) for host, how in hosts.items()], ModuleCall())
    fleet.ready_hosts = lambda: [host for host, each in fleet.watchers.items() if each.is_ready_to_show]
    fleet.start()
    try:
        wait_for(lambda: len(fleet.ready_hosts()) == 80)
        assert {hosts[host] for host in fleet.ready_hosts()} == {"there"}
        assert "kw-0" in (fleet.render_page(server.PageRequest("", "en", True)) or "")
        Kubernetes.over.set()
        wait_for(lambda: len(fleet.ready_hosts()) == 100)
        assert "did not answer" in fleet.watchers["kw-0"].build_cluster_data()["trouble"]
    finally:
        Kubernetes.over.set()
        fleet.stop()


# ---- changes of a watched cluster


@pytest.fixture
def world(monkeypatch: pytest.MonkeyPatch) -> World:
    made = World(stop_clocks(monkeypatch))
    monkeypatch.setattr(watcher, "Client", lambda *_where, **_patience: made)
    return made


@pytest.fixture
def eu(world: World) -> watcher.Watcher:
    """Return the watcher of this cluster. Its threads do not run."""
    fleet = Fleet([WatchedCluster("eu", NAMES, {})], ModuleCall())
    fleet.turns.release()
    return fleet.watchers["eu"]


def test_run_that_starts_or_ends_between_two_reads_is_not_shown_as_interrupted(
    world: World, eu: watcher.Watcher, monkeypatch: pytest.MonkeyPatch
):
    """The journal and the Lease are two objects, which are read at different times."""
    eu._poll_kubernetes()
    noted = world[f"ConfigMap/{NAMES.journal}"]
    still = world.journal
    begun = replace(still, operation=Operation("upgrade", "ann", "2026-12-21T10:00:00Z", "upgrade/kw-2"))
    world._put({**noted, "data": begun.to_configmap_data()})
    world._put(manifests.build_lock_lease(NAMES, "ann/1", format_lease_time(), 20))
    shown: list[view.ClusterSnapshot] = []
    note = eu._update_snapshot

    def noting(**parts: Any) -> None:
        note(**parts)
        shown.append(eu._snapshot)

    monkeypatch.setattr(eu, "_update_snapshot", noting)
    eu._poll_kubernetes()
    assert [seen.is_run_active for seen in shown if seen.objects and seen.objects.journal.operation]
    assert all(seen.is_run_active for seen in shown if seen.objects and seen.objects.journal.operation)
    # The run ends after its journal was read, and releases the lock.
    world._put(manifests.build_lock_lease(NAMES, "", format_lease_time(), 20))
    world._put({**noted, "data": still.to_configmap_data()})
    eu._refresh_run_progress(eu._client)  # type: ignore[arg-type]
    assert eu._snapshot.is_run_active
    world._put({**noted, "data": begun.to_configmap_data()})
    eu._refresh_run_progress(eu._client)  # type: ignore[arg-type]
    assert not eu._snapshot.is_run_active


def test_page_shows_only_pods_of_the_cluster_itself(world: World, eu: watcher.Watcher):
    """Another tool may give its pods the same instance and component."""
    eu._poll_kubernetes()
    pods = world.list("Pod", "db", labels=NAMES.pod_selector)[0]
    foreign = {**pods[0], "metadata": {"name": "theirs-0", "labels": NAMES.pod_selector, "resourceVersion": "x"}}
    eu._update_changed_pods_and_journal(world, [*pods, foreign], world[f"ConfigMap/{NAMES.journal}"])  # type: ignore[arg-type]
    assert eu._snapshot.objects is not None and sorted(eu._snapshot.objects.pods) == ["kw-0", "kw-1", "kw-2"]


def test_new_cluster_does_not_show_data_of_a_removed_one_with_the_same_name(world: World, eu: watcher.Watcher):
    eu._poll_kubernetes()
    points = (metrics.Point(1.0, 2.0, 0.0, 1.0, 3.0, 0.0),)
    eu._update_snapshot(engine=view.EngineAnswers(silence="of then"), points=points)
    world.objects = {key: item for key, item in world.objects.items() if key[0] == "Node"}
    eu._needs_full_read = True
    eu._poll_kubernetes()
    assert eu._snapshot.spec is None and eu._poll_database() == 0.5
    assert eu._snapshot.engine is None and eu._snapshot.points == () and eu.is_ready_to_show


def test_page_shows_the_last_error_until_the_next_successful_read(eu: watcher.Watcher):
    eu._record_task_failure(eu._poll_kubernetes, OSError("connection refused"))
    failed = eu.build_cluster_data()
    assert (failed["trouble"], failed["seen"]) == ("connection refused", "")
    assert eu._poll_kubernetes() == 1.0
    recovered = eu.build_cluster_data()
    assert recovered["trouble"] == "" and recovered["seen"]


def test_kubeconfig_is_read_again_after_its_token_was_refused(
    world: World, eu: watcher.Watcher, monkeypatch: pytest.MonkeyPatch
):
    made, closed = [], []
    monkeypatch.setattr(watcher, "Client", lambda *_where, **_patience: made.append(world) or world)
    monkeypatch.setattr(world, "close", lambda: closed.append(world), raising=False)
    eu._poll_kubernetes()
    for status, clients in ((503, 1), (401, 2)):
        eu._record_task_failure(eu._poll_kubernetes, KubeError(status, "", "no"))
        eu._poll_kubernetes()
        assert (len(made), len(closed)) == (clients, clients - 1)
