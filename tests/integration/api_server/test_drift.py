# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""The playbook drift against a real kube-apiserver without nodes.

Manual changes are reported with the names of those who made them, and nothing is changed.
"""

import json

import pytest

from tests.lab.apiserver import plain_api as lab

pytestmark = pytest.mark.subjects("fleets")

IMAGE = "kwdb/kwdb:3.2.1"


@pytest.fixture
def drift(play, fleet):
    """Return `drift("NAME=value")`, which runs the playbook for two clusters with one variable."""
    return lambda variable: play("-i", fleet("orders", "sales"), "kaiwudb.kubernetes.drift", "-e", variable)


def test_drift_shows_manual_changes_and_who_made_them(drift, tmp_path, admin, api_namespace, call, plain_api):
    asked = {"kubeconfig": str(plain_api.kubeconfig), "name": "orders", "namespace": api_namespace, "image": IMAGE}
    asked |= {"security": "insecure", "local_pv_prepare": "none", "max_runtime": "10"}
    while admin.get("StatefulSet", "orders", api_namespace) is None:  # its pods never run, so no deployment ends
        assert not call("kaiwudb_cluster", asked).get("failed")
    edit = ["patch", "service", "orders-public", "-p", '{"spec": {"type": "NodePort"}}', "--field-manager=by-hand"]
    lab.kubectl(plain_api.kubeconfig, "-n", api_namespace, *edit)
    mark = plain_api.audit.mark()
    report = tmp_path / "drift.json"
    done = drift(f"kaiwudb_report_file={report}")
    assert done.returncode == 0, done.stdout
    assert {item.kind for item in plain_api.audit.since(mark, user="kubernetes-admin")} <= {"read", "dry_run"}
    found = json.loads(report.read_text())
    by = {row["what"]: row.get("by") for row in found["orders"]["differences"]}
    assert by["Service/orders-public"] == "by-hand" and found["sales"]["kinds"] == ["missing"]
    assert "service" in found["orders"]["kinds"] and "0 of 2 clusters" in done.stdout


def test_drift_playbook_fails_on_differences_if_fail_on_drift_is_set(drift):
    done = drift("kaiwudb_fail_on_drift=true")
    assert done.returncode and "Clusters that differ: orders, sales" in done.stdout


def test_drift_playbook_prints_its_table_and_then_fails_if_a_cluster_is_unreachable(drift):
    done = drift("kaiwudb_context=nowhere")
    assert done.returncode and "orders: could not be compared" in done.stdout
    assert "Clusters that could not be compared: orders, sales" in done.stdout
