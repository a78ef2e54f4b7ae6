# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""A real Prometheus watches database nodes that end and come back. Each outage raises its alert, which then clears."""

import json
from contextlib import contextmanager
from dataclasses import dataclass
from http.server import BaseHTTPRequestHandler
from pathlib import Path

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec import monitoring
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.dashboard import PANELS

from tests.support.background import serving
from tests.support.local_cluster import Cluster, until
from tests.support.prometheus import NAME, NAMESPACE, Prometheus, run_prometheus, target_labels

pytestmark = [pytest.mark.thorough, pytest.mark.subjects("monitoring"), pytest.mark.needs("prometheus")]

DOWN, NO_MAJORITY, NODE_DOWN = "KaiwuDBDown", "KaiwuDBRangesUnavailable", "KaiwuDBNodeDown"
TILES = [text for panel in PANELS if panel.stat for text in panel.queries]


@dataclass
class Kubernetes:
    """What Prometheus learns from Kubernetes: the replicas of the StatefulSet, and the pods to scrape."""

    cluster: Cluster
    targets: Path
    replicas: int

    def list_pods(self, *numbers):
        pods = [{"targets": [self.cluster.nodes[n].http], "labels": target_labels(f"{NAME}-{n - 1}")} for n in numbers]
        draft = self.targets.with_suffix(".new")
        draft.write_text(json.dumps(pods))
        draft.replace(self.targets)


def serve_state_metrics(kubernetes):
    class Handler(BaseHTTPRequestHandler):
        def do_GET(self):
            self.send_response(200)
            self.send_header("Content-Type", "text/plain; version=0.0.4")
            self.end_headers()
            series = f'kube_statefulset_replicas{{namespace="{NAMESPACE}",statefulset="{NAME}"}}'
            self.wfile.write(f"{series} {kubernetes.replicas}\n".encode())

        def log_message(self, *_arguments):
            pass

    return serving(Handler)


@contextmanager
def watched_cluster(kwbase, root, *numbers):
    with Cluster(kwbase, root / "cluster", join=numbers) as cluster:
        cluster.form(*numbers)
        until("all ranges have their replicas", lambda: len(numbers) == 1 or cluster.whole(), 600)
        kubernetes = Kubernetes(cluster, root / "targets.json", len(numbers))
        kubernetes.list_pods(*numbers)
        files = [{"files": [str(kubernetes.targets)]}]
        nodes = {"job_name": "kaiwudb", "metrics_path": monitoring.PATH, "file_sd_configs": files}
        with serve_state_metrics(kubernetes) as url:
            state = {"job_name": "kube-state-metrics", "static_configs": [{"targets": [url.removeprefix("http://")]}]}
            with run_prometheus(root / "prometheus", nodes, state, short_wait="10s") as prometheus:
                await_health(prometheus, len(numbers))
                yield cluster, kubernetes, prometheus


def list_firing_alerts(prometheus: Prometheus):
    """Return the alerts about outages. The others depend on this machine's disk and clock."""
    names = {item["metric"]["alertname"] for item in prometheus.query('ALERTS{alertstate="firing"}')}
    return names & {DOWN, NO_MAJORITY, NODE_DOWN}


def await_alerts(prometheus, *names):
    until(f"exactly these alerts fire: {names}", lambda: list_firing_alerts(prometheus) == set(names), 120, pause=1)


def await_health(prometheus, count):
    until("all nodes are live", lambda: len(prometheus.query(f"liveness_livenodes == {count}")) == count, 300, pause=1)
    await_alerts(prometheus)


def read_tiles(prometheus):
    answers = [prometheus.query(monitoring.fill_query_placeholders(text, NAMESPACE, NAME)) for text in TILES]
    return [item["value"][1] for answer in answers for item in answer]


def test_each_outage_of_three_nodes_raises_its_alert_and_clears_it(kwbase, tmp_path):
    outages = {(3,): [NODE_DOWN], (2, 3): [NODE_DOWN, NO_MAJORITY], (1, 2, 3): [DOWN]}
    with watched_cluster(kwbase, tmp_path, 1, 2, 3) as (cluster, _kubernetes, prometheus):
        for numbers, alerts in outages.items():
            cluster.kill(*numbers)
            await_alerts(prometheus, *alerts)
            if DOWN in alerts:
                assert read_tiles(prometheus) == ["3"], "only the tile Nodes down has a value"
            cluster.start(*numbers)
            await_health(prometheus, 3)


@pytest.mark.parametrize("pods", [(1,), ()], ids=["its target stays", "its target vanishes"])
def test_outage_of_a_single_node_is_critical_and_clears(kwbase, tmp_path, pods):
    with watched_cluster(kwbase, tmp_path, 1) as (cluster, kubernetes, prometheus):
        cluster.kill(1)
        kubernetes.list_pods(*pods)
        await_alerts(prometheus, DOWN)
        cluster.start(1)
        kubernetes.list_pods(1)
        await_health(prometheus, 1)


def test_stop_and_start_raise_no_critical_alert(kwbase, tmp_path):
    critical = 'max_over_time(ALERTS{severity="critical",alertstate="firing",alertname!="KaiwuDBDiskAlmostFull"}[1h])'
    with watched_cluster(kwbase, tmp_path, 1, 2, 3) as (cluster, kubernetes, prometheus):
        kubernetes.replicas = 0
        cluster.kill(2, 3)
        no_majority = "max_over_time(liveness_livenodes[70s]) == 0"
        until(
            "the last node has waited for a majority for over a minute", lambda: prometheus.query(no_majority), 180, 1
        )
        cluster.kill(1)
        kubernetes.list_pods()
        until("the targets are gone", lambda: not prometheus.query('up{job="kaiwudb"}'), pause=1)
        kubernetes.replicas = 3
        kubernetes.list_pods(1, 2, 3)
        silent = 'up{job="kaiwudb"} offset 40s == 0 and max_over_time(up[40s]) == 0'
        until("the pods have been starting for longer than the alert waits", lambda: prometheus.query(silent), 120, 1)
        cluster.start(1, 2, 3)
        await_health(prometheus, 3)
        assert prometheus.query(critical) == []
