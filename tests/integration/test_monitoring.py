# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""The objects for monitoring, on a real API server, without and with the kinds of the Prometheus Operator."""

from pathlib import Path

import pytest
import yaml
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube.client import Client
from custom_kinds import PROMETHEUS_OPERATOR, custom_kinds

pytest.importorskip("kubernetes")

REPO = Path(__file__).resolve().parents[2]
ROLE = yaml.safe_load((REPO / "examples/rbac/role.yml").read_text(encoding="utf-8"))["rules"]
NAMES = ["ConfigMap/kw-dashboard", "PrometheusRule/kw", "PodMonitor/kw"]


def test_monitoring_is_enabled_changed_and_disabled(bring, api_user, api_namespace, as_far):
    """The user has exactly the rights of the example's Role."""
    user = api_user(ROLE)

    def run(monitoring, **options):
        base = {"kubeconfig": str(user), "name": "kw", "namespace": api_namespace, "image": "kwdb/kwdb:3.2.1"}
        base |= {"security": "insecure", "storage": "dynamic", "monitoring": monitoring}
        return as_far("create/StatefulSet/kw", **base, **options)

    refused = run("pod_monitor")
    assert refused.get("reason") == "monitoring_missing" and "Nothing was changed" in refused["msg"], refused
    bring(custom_kinds(*PROMETHEUS_OPERATOR))
    wrong = run("pod_monitor", monitoring_labels={"release": "a b"})
    assert wrong.get("option") == "monitoring_labels", wrong
    made = run("pod_monitor", monitoring_labels={"release": "stack"})
    assert {f"create/{name}" for name in NAMES} <= set(made["steps"]), made
    client = Client({"kubeconfig": str(user)})
    assert client.list("PodMonitor", api_namespace, labels={"release": "stack"})[0]
    assert run("pod_monitor")["steps"] == []
    off = run("none")
    assert {f"delete/{name}" for name in NAMES} <= set(off["steps"]), off
    assert [client.get(*name.split("/"), api_namespace) for name in NAMES] == [None] * 3
