# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""A real Prometheus gets data for every query of the dashboard, and for every series that an alert uses."""

import re

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec import monitoring
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.alerts import ALERTS
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.dashboard import PANELS

from tests.support.local_cluster import Cluster, until
from tests.support.prometheus import NAME, NAMESPACE, run_prometheus, target_labels

pytestmark = [pytest.mark.subjects("monitoring"), pytest.mark.needs("prometheus")]

# Metrics of Kubernetes, which do not exist here.
OTHERS = ("kube_statefulset_", "kube_lease_renew_time", "kube_cronjob_")


@pytest.fixture(scope="module")
def prometheus(kwbase, tmp_path_factory):
    """Run Prometheus and three database nodes, until there is enough data to calculate rates."""
    root = tmp_path_factory.mktemp("monitoring")
    with Cluster(kwbase, root / "cluster") as cluster:
        cluster.form(1, 2, 3)
        nodes = [
            {"targets": [node.http], "labels": target_labels(f"{NAME}-{n - 1}")} for n, node in cluster.nodes.items()
        ]
        job = {"job_name": "kaiwudb", "metrics_path": monitoring.PATH, "static_configs": nodes}
        with run_prometheus(root / "prometheus", job) as prometheus:
            until("all nodes are scraped", lambda: len(prometheus.query("sys_uptime > 0")) == 3, 30)
            for number in cluster.nodes:
                cluster.sql("select 1", at=number)
            counted = 'count by (instance) (rate(sql_service_latency_bucket{le!="+Inf"}[1m]))'
            until("their times are counted", lambda: len(prometheus.query(counted)) == 3, 30)
            yield prometheus


# The age of backups comes from Kubernetes; test_rules.py checks it.
QUERIES = [(panel.title, text) for panel in PANELS for text in panel.queries if "BACKUP" not in text]


@pytest.mark.parametrize(("title", "text"), QUERIES)
def test_every_dashboard_panel_has_data(prometheus, title, text):
    found = prometheus.query(monitoring.fill_query_placeholders(text, NAMESPACE, NAME))
    assert found and all(item["value"][1] not in ("NaN", "+Inf", "-Inf") for item in found), found


@pytest.mark.parametrize("alert", ALERTS, ids=lambda alert: alert.name)
def test_database_exports_every_metric_that_an_alert_uses(prometheus, alert):
    rules = {item["name"]: item for item in prometheus.ask("rules")["groups"][0]["rules"]}
    rule = rules[alert.name]
    assert rule["health"] != "err" and rule["state"] != "firing", rule
    for selector in re.findall(r"\w*\{[^}]*\}", rule["query"]):
        assert selector.startswith(OTHERS) or prometheus.query(selector), selector
