# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""A real Prometheus finds the pods of a real cluster, by annotations and by a PodMonitor. Dashboard and alerts find their metrics.

Prometheus runs outside the cluster and reaches the pods through the API server. It uses the scrape configuration of its
Helm chart, and the one that the Prometheus Operator generates from a PodMonitor, so that labels are as in practice.
Debian's Prometheus has no discovery of pods, so the test lists them, with the labels from Prometheus' documentation.
"""

import base64
import re
from pathlib import Path

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec import monitoring
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.dashboard import PANELS

from tests.lab.apiserver.custom_kinds import PROMETHEUS_OPERATOR, custom_kinds
from tests.support.kind.kindlab import admin_kubeconfig, kubectl, until
from tests.support.prometheus import run_prometheus

pytestmark = [
    pytest.mark.thorough,
    pytest.mark.independent,
    pytest.mark.subjects("monitoring"),
    pytest.mark.needs("prometheus", "promtool"),
]
NAME = "kw"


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


def keep(label, regex):
    return {"source_labels": [meta_label_name(label)], "action": "keep", "regex": regex}


def relabel(target, *sources, **more):
    return {"source_labels": sources, "target_label": target, **more}


def build_annotation_rules():
    """Return the rules of the Helm chart's job kubernetes-service-endpoints that use our annotations."""
    scrape, port, path, _scheme = (f"service_annotation_{name}" for name in monitoring.ANNOTATIONS)
    return [
        keep(scrape, "true"),
        relabel("__metrics_path__", meta_label_name(path), regex="(.+)"),
        relabel(
            "__address__", "__address__", meta_label_name(port), regex=r"(.+?)(?::\d+)?;(\d+)", replacement="$1:$2"
        ),
        {"action": "labelmap", "regex": "__meta_kubernetes_service_label_(.+)"},
        relabel("namespace", meta_label_name("namespace")),
    ]


def build_pod_monitor_rules(monitor):
    """Return the rules that the Prometheus Operator generates from the PodMonitor."""
    spec = monitor["spec"]
    (endpoint,) = spec["podMetricsEndpoints"]
    copied = {re.sub(r"\W", "_", name): meta_label_name(f"pod_label_{name}") for name in spec["podTargetLabels"]}
    return [
        *(keep(f"pod_label_{name}", value) for name, value in spec["selector"]["matchLabels"].items()),
        keep("pod_container_port_name", endpoint["port"]),
        relabel("namespace", meta_label_name("namespace")),
        *(relabel(target, source, regex="(.+)") for target, source in copied.items()),
        relabel("__metrics_path__", replacement=endpoint["path"]),
        *(relabel(rule["targetLabel"], *rule["sourceLabels"]) for rule in endpoint["relabelings"]),
    ]


def build_scrape_job(directory, targets, rules):
    """Return the scrape job. Its last rules send the requests through the API server."""
    admin = admin_kubeconfig()
    cluster, user = admin["clusters"][0]["cluster"], admin["users"][0]["user"]
    files = {}
    for name, data in (
        ("ca_file", cluster["certificate-authority-data"]),
        ("cert_file", user["client-certificate-data"]),
        ("key_file", user["client-key-data"]),
    ):
        files[name] = str(directory / name)
        Path(files[name]).write_bytes(base64.b64decode(data))
    parts = (meta_label_name("namespace"), meta_label_name("pod_name"), "__address__", "__metrics_path__")
    proxied = "/api/v1/namespaces/$1/pods/$2:$3/proxy$4"
    return {
        "job_name": "kaiwudb",
        "scheme": "https",
        "tls_config": files,
        "static_configs": targets,
        "relabel_configs": [
            *rules,
            # Prometheus sets this label itself, but after all rules, when the address is that of the API server.
            relabel("instance", "instance", "__address__", regex=";(.+)"),
            relabel("__metrics_path__", *parts, regex=r"(.+);(.+);.+:(\d+);(.+)", replacement=proxied),
            relabel("__address__", replacement=cluster["server"].removeprefix("https://")),
        ],
    }


@pytest.fixture(scope="module")
def operator(place):
    """Install the kinds of the Prometheus Operator for this module."""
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
    job = build_scrape_job(tmp_path, discover_targets(place, way), rules)
    with run_prometheus(tmp_path / "prometheus", job) as prometheus:
        known = monitoring.fill_query_placeholders("up{SERIES} == 1", place.namespace, NAME)
        until("three nodes are scraped", lambda: len(prometheus.query(known)) == 3, 60)
        instances = {item["metric"]["instance"] for item in prometheus.query(known)}
        assert way == "annotations" or instances == set(before)
        place.sql(NAME, "SELECT 1")
        texts = [text for panel in PANELS for text in panel.queries if "BACKUP" not in text]
        queries = [monitoring.fill_query_placeholders(text, place.namespace, NAME) for text in texts]
        until("every panel has figures", lambda: all(map(prometheus.query, queries)), 60)
    place.assert_settled(NAME)
    place.good(NAME, monitoring="none")
    assert place.uids(NAME) == before
