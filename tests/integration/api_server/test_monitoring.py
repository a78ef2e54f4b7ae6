# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""The objects for monitoring, on a real API server, without and with the kinds of the Prometheus Operator."""

from functools import partial

import pytest

from tests.lab.apiserver.custom_kinds import PROMETHEUS_OPERATOR, custom_kinds

pytestmark = pytest.mark.subjects("monitoring")

NAMES = ["ConfigMap/kw-dashboard", "PrometheusRule/kw", "PodMonitor/kw"]


def test_monitoring_is_enabled_changed_and_disabled(bring, deploy_with_example_role, admin, api_namespace):
    deploy = partial(deploy_with_example_role, security="insecure", monitoring="pod_monitor")
    refused = deploy()
    assert (refused.get("reason"), refused["changed"]) == ("monitoring_missing", False), refused
    bring(custom_kinds(*PROMETHEUS_OPERATOR))
    assert deploy(monitoring_labels={"release": "a b"}).get("option") == "monitoring_labels"
    made = deploy(monitoring_labels={"release": "stack"})
    assert {f"create/{name}" for name in NAMES} <= set(made["steps"]), made
    assert admin.list("PodMonitor", api_namespace, labels={"release": "stack"})[0]
    assert deploy()["steps"] == []
    off = deploy(monitoring="none")
    assert {f"delete/{name}" for name in NAMES} <= set(off["steps"]), off
    assert [admin.get(*name.split("/"), api_namespace) for name in NAMES] == [None] * 3
