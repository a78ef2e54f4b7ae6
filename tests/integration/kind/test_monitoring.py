# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""A real Prometheus finds the pods of a real cluster, by annotations and by a PodMonitor. Dashboard and alerts find their metrics.

Prometheus runs outside the cluster and reaches the pods through the API server. It uses the scrape configuration of its
Helm chart, and the one that the Prometheus Operator generates from a PodMonitor, so that labels are as in practice.
Debian's Prometheus has no discovery of pods, so the test lists them, with the labels from Prometheus' documentation.
"""

import base64
import re
import shutil
from pathlib import Path
from typing import Any

import pytest
import yaml
from custom_kinds import PROMETHEUS_OPERATOR, custom_kinds
from kindlab import kubectl, until

from monitoring.prometheus import Prometheus, monitoring

pytestmark = pytest.mark.thorough
NAME = "kw"
Rule = dict[str, Any]


def meta_label_name(name):
    return "__meta_kubernetes_" + re.sub(r"[^a-zA-Z0-9]", "_", name)


def build_meta_labels(prefix, values):
    return {meta_label_name(f"{prefix}_{name}"): value for name, value in (values or {}).items()}


def discover_targets(place, way):
    """Return the targets that Prometheus would discover: each port of each pod (role pod), or these for each Service (role endpoints)."""
    services = [{}] if way == "pod_monitor" else [item["metadata"] for item in place.get("service")]
    return [
        {
            "targets": [f"{pod['status']['podIP']}:{port['containerPort']}"],
            "labels": {
                meta_label_name("namespace"): place.namespace,
                meta_label_name("pod_name"): name,
                meta_label_name("pod_container_port_name"): port["name"],
                **build_meta_labels("pod_label", pod["metadata"]["labels"]),
                **build_meta_labels("service_label", service.get("labels")),
                **build_meta_labels("service_annotation", service.get("annotations")),
            },
        }
        for service in services
        for name, pod in place.pods(NAME).items()
        for port in pod["spec"]["containers"][0]["ports"]
    ]


def build_annotation_rules():
    """Return the rules of the Helm chart's job kubernetes-service-endpoints that use our annotations."""
    scrape, port, path = (meta_label_name(f"service_annotation_{name}") for name in monitoring.ANNOTATIONS)
    return [
        {"source_labels": [scrape], "action": "keep", "regex": "true"},
        {"source_labels": [path], "target_label": "__metrics_path__", "regex": "(.+)"},
        {
            "source_labels": ["__address__", port],
            "target_label": "__address__",
            "regex": r"(.+?)(?::\d+)?;(\d+)",
            "replacement": "$1:$2",
        },
        {"action": "labelmap", "regex": "__meta_kubernetes_service_label_(.+)"},
        {"source_labels": [meta_label_name("namespace")], "target_label": "namespace"},
    ]


def build_pod_monitor_rules(monitor):
    """Return the rules that the Prometheus Operator generates from the PodMonitor."""
    spec = monitor["spec"]
    (endpoint,) = spec["podMetricsEndpoints"]
    chosen = [
        {"source_labels": [meta_label_name(f"pod_label_{name}")], "action": "keep", "regex": value}
        for name, value in spec["selector"]["matchLabels"].items()
    ]
    labels = [
        {
            "source_labels": [meta_label_name(f"pod_label_{name}")],
            "target_label": re.sub(r"\W", "_", name),
            "regex": "(.+)",
        }
        for name in spec["podTargetLabels"]
    ]
    own = [
        {"source_labels": rule["sourceLabels"], "target_label": rule["targetLabel"]} for rule in endpoint["relabelings"]
    ]
    return [
        *chosen,
        {"source_labels": [meta_label_name("pod_container_port_name")], "action": "keep", "regex": endpoint["port"]},
        {"source_labels": [meta_label_name("namespace")], "target_label": "namespace"},
        *labels,
        {"target_label": "__metrics_path__", "replacement": endpoint["path"]},
        *own,
    ]


def build_scrape_job(directory, targets, rules):
    """Return the scrape job. Its last rules send the requests through the API server."""
    admin = yaml.safe_load(kubectl("config", "view", "--raw", "--minify", "--flatten", "--output=yaml"))
    cluster, user = admin["clusters"][0]["cluster"], admin["users"][0]["user"]
    files = {}
    for name, data in (
        ("ca_file", cluster["certificate-authority-data"]),
        ("cert_file", user["client-certificate-data"]),
        ("key_file", user["client-key-data"]),
    ):
        files[name] = str(directory / name)
        Path(files[name]).write_bytes(base64.b64decode(data))
    proxied = {
        "source_labels": [meta_label_name("namespace"), meta_label_name("pod_name"), "__address__", "__metrics_path__"],
        "regex": r"(.+);(.+);.+:(\d+);(.+)",
        "target_label": "__metrics_path__",
        "replacement": "/api/v1/namespaces/$1/pods/$2:$3/proxy$4",
    }
    return {
        "job_name": "kaiwudb",
        "scheme": "https",
        "tls_config": files,
        "static_configs": targets,
        "relabel_configs": [
            *rules,
            # Prometheus sets this label itself, but after all rules, when the address is that of the API server.
            {"source_labels": ["instance", "__address__"], "target_label": "instance", "regex": ";(.+)"},
            proxied,
            {"target_label": "__address__", "replacement": cluster["server"].removeprefix("https://")},
        ],
    }


@pytest.fixture(scope="module")
def operator(kind_cluster):
    """Install the kinds of the Prometheus Operator for this module."""
    if not shutil.which("prometheus"):
        pytest.skip("needs the program prometheus")
    kinds = custom_kinds(*PROMETHEUS_OPERATOR)
    kubectl("apply", "--server-side", "--filename=-", stdin=kinds)
    yield
    kubectl("delete", "--ignore-not-found", "--filename=-", stdin=kinds)


@pytest.mark.parametrize("way", ["annotations", "pod_monitor"])
def test_prometheus_scrapes_every_database_node_once_monitoring_is_enabled(operator, place, tmp_path, way):
    place.good(NAME)
    before = place.uids(NAME)
    place.good(NAME, monitoring=way)
    assert place.uids(NAME) == before, "no pod restarts for it"
    rules = build_annotation_rules() if way == "annotations" else build_pod_monitor_rules(place.get("podmonitor", NAME))
    with Prometheus(
        tmp_path / "prometheus", [build_scrape_job(tmp_path, discover_targets(place, way), rules)]
    ) as prometheus:
        known = monitoring.fill_query_placeholders("up{SERIES} == 1", place.namespace, NAME)
        until("three nodes are scraped", lambda: len(prometheus.query(known)) == 3, 60)
        instances = {item["metric"]["instance"] for item in prometheus.query(known)}
        assert way == "annotations" or instances == set(before)
        place.sql(NAME, "SELECT 1")
        queries = [
            monitoring.fill_query_placeholders(text, place.namespace, NAME)
            for panel in monitoring.PANELS
            for text in panel.queries
        ]
        until("every panel has figures", lambda: all(map(prometheus.query, queries)), 60)
    again = place.good(NAME)
    assert again.steps == [] and again.writes == []
    place.good(NAME, monitoring="none")
    assert place.uids(NAME) == before
