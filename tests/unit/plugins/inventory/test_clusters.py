# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The inventory plugin: its entries for clusters, their names, and queries of several contexts at the same time."""

import copy
import json
import threading
import time
from datetime import datetime, timezone
from pathlib import Path

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.inventory.clusters import InventoryModule
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state import cluster_list
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube.errors import KubeError
from ansible_collections.kaiwudb.kubernetes.plugins.plugin_utils import contexts
from ansible_collections.kaiwudb.kubernetes.plugins.plugin_utils.contexts import KubeContext

from tests.support.failures import refuses_option

pytest.importorskip("kubernetes")

NOW = datetime(2026, 11, 23, 12, tzinfo=timezone.utc)
LABELS = {
    "app.kubernetes.io/name": "kaiwudb",
    "app.kubernetes.io/instance": "orders",
    "app.kubernetes.io/managed-by": "kaiwudb.kubernetes",
}
# Recorded from an API server, without fields that nobody reads here.
STATEFULSET = {
    "apiVersion": "apps/v1",
    "kind": "StatefulSet",
    "metadata": {
        "name": "orders",
        "namespace": "db",
        "uid": "5d1c6c4e-7c0f-4f0e-8d0b-0c1f5a1f2b3c",
        "labels": {**LABELS, "tier": "gold"},
        "annotations": {"kaiwudb.kubernetes/options": '{"security": "generated", "replicas": 3}'},
    },
    "spec": {
        "replicas": 3,
        "template": {
            "metadata": {"labels": {**LABELS, "app.kubernetes.io/component": "database", "team": "sales"}},
            "spec": {"containers": [{"name": "kaiwudb", "image": "kwdb/kwdb:3.2.1"}]},
        },
        "volumeClaimTemplates": [
            {"metadata": {"name": "datadir"}, "spec": {"resources": {"requests": {"storage": "500Gi"}}}}
        ],
    },
    "status": {"replicas": 3, "readyReplicas": 3, "availableReplicas": 3},
}
JOURNAL = {
    "initialized": {"at": "2026-11-01T09:00:00Z", "who": "ann"},
    "certificates": {"hash": "af", "since": "2026-11-01T09:00:00Z", "until": "2027-01-30T09:00:00Z"},
}


def build_statefulset(ready=3):
    return copy.deepcopy(STATEFULSET) | {"status": {} if ready is None else {"readyReplicas": ready}}


def journal_configmap(**journal):
    meta = {"name": "orders-journal", "namespace": "db", "uid": "a-map", "labels": LABELS}
    return {"kind": "ConfigMap", "metadata": meta, "data": {"journal": json.dumps({**JOURNAL, **journal})}}


def live_state(statefulset, *maps):
    (cluster,) = cluster_list.build_cluster_entries([statefulset], maps, NOW)
    return cluster["live"]


def test_inventory_entry_of_a_healthy_cluster_has_its_whole_state():
    [entry] = cluster_list.build_cluster_entries([STATEFULSET], [journal_configmap()], NOW)
    assert entry.pop("live") == {
        "health": "ready",
        "replicas": 3,
        "ready": 3,
        "image": "kwdb/kwdb:3.2.1",
        "version": "3.2.1",
        "operation": None,
        "paused": None,
        "stopped": None,
        "storage_size": "500Gi",
        "security": "generated",
        "certificate_days": 67,
        "labels": {"team": "sales", "tier": "gold"},
    }
    assert entry == {"uid": STATEFULSET["metadata"]["uid"], "name": "orders", "namespace": "db"}


@pytest.mark.parametrize(
    ("ready", "journals", "health"), [(3, 1, "ready"), (1, 1, "degraded"), (None, 1, "down"), (None, 0, "new")]
)
def test_health_of_an_inventory_entry_follows_from_the_number_of_ready_pods(ready, journals, health):
    maps = [journal_configmap()] * journals
    assert live_state(build_statefulset(ready), *maps)["health"] == health


def test_inventory_has_the_running_operation():
    operation = {"name": "upgrade", "who": "ann", "since": "2026-11-23T11:00:00Z", "step": "upgrade/orders-2"}
    assert live_state(STATEFULSET, journal_configmap(operation=operation | {"image": "x:1"}))["operation"] == operation


def test_inventory_lists_a_cluster_from_its_journal_while_its_statefulset_is_recreated():
    away = {key: STATEFULSET[key] for key in ("apiVersion", "kind", "metadata", "spec")}
    away["metadata"] = {key: value for key, value in away["metadata"].items() if key != "uid"}
    (cluster,) = cluster_list.build_cluster_entries([], [journal_configmap(recreate=away)], NOW)
    assert (cluster["name"], cluster["uid"], cluster["live"]["health"]) == ("orders", "a-map", "down")
    assert len(cluster_list.build_cluster_entries([STATEFULSET], [journal_configmap(recreate=away)], NOW)) == 1


def test_jinja_syntax_in_kubernetes_objects_is_removed_from_the_inventory():
    """Ansible would render them on the user's machine."""
    evil = build_statefulset()
    evil["spec"]["template"]["spec"]["containers"][0]["image"] = "{{lookup('pipe','id')}}"
    operation = {"name": "{% set x = 1 %}", "who": "{{ 1 }}", "since": "", "step": "{# #}"}
    texts = json.dumps(live_state(evil, journal_configmap(operation=operation))).split('"')
    assert not {"{{", "{%", "{#"} & {text[:2] for text in texts}


def test_ansible_does_not_mark_texts_of_the_inventory_as_unsafe():
    assert InventoryModule.trusted_by_default


# ---- an API server


class FakeClient:
    """A stand-in for the client. With `forbidden`, only the account's own namespace can be read."""

    def __init__(self, forbidden=False):
        self.forbidden, self.asked = forbidden, []

    def list(self, kind, namespace=None, labels=None):
        self.asked.append((kind, namespace))
        if self.forbidden and namespace != "db":
            raise KubeError(403, "Forbidden", "cannot list", "list", kind)
        return ([STATEFULSET] if kind == "StatefulSet" else [journal_configmap()]), "1"


def test_inventory_needs_two_requests_for_each_context():
    server = FakeClient()
    assert [cluster["name"] for cluster in cluster_list.list_clusters(server)] == ["orders"]
    assert server.asked == [("StatefulSet", None), ("ConfigMap", None)]


def test_account_with_rights_in_one_namespace_sees_its_clusters():
    assert len(cluster_list.list_clusters(FakeClient(forbidden=True), own_namespace="db")) == 1
    for more in ({}, {"namespaces": ["others"], "own_namespace": "db"}):
        with pytest.raises(KubeError):
            cluster_list.list_clusters(FakeClient(forbidden=True), **more)


# ---- many contexts


def test_silent_contexts_time_out_without_blocking_the_others():
    silent, over = [KubeContext("", f"dead-{number}") for number in range(20)], threading.Event()

    def query(context):
        if context.name == "wrong":
            raise KubeError(401, "Unauthorized", "no")
        assert threading.current_thread().daemon  # otherwise Ansible could not exit while a query hangs
        over.wait(30 if context in silent else 0.05)
        return context.name

    began = time.monotonic()
    answering = [KubeContext("", "eu"), KubeContext("", "wrong")]
    answers = contexts.query_contexts_in_parallel([*silent, *answering], query, 1.0)
    over.set()
    assert time.monotonic() - began < 10
    assert answers[KubeContext("", "eu")] == "eu" and isinstance(answers[KubeContext("", "wrong")], KubeError)
    assert {str(answers[context]) for context in silent} == {"no answer within 1 s"}


def kubeconfig(*names):
    entry = {"cluster": "c", "user": "u"}
    named = [{"name": name, "context": {**entry, "namespace": f"ns-{name}"}} for name in names]
    return json.dumps({"contexts": named, "clusters": [], "users": []})


def test_contexts_are_selected_by_kubeconfig_and_pattern(tmp_path, monkeypatch):
    a, b = str(tmp_path / "a"), str(tmp_path / "b")
    Path(a).write_text(kubeconfig("prod-eu", "prod-us", "dev"))
    Path(b).write_text(kubeconfig("prod-eu"))
    assert contexts.select_contexts([a, b], ["prod-*", "*-us"]) == [
        KubeContext(a, "prod-eu", "ns-prod-eu"),
        KubeContext(a, "prod-us", "ns-prod-us"),
        KubeContext(b, "prod-eu", "ns-prod-eu"),
    ]
    monkeypatch.setenv("K8S_AUTH_KUBECONFIG", b)
    assert contexts.select_contexts([], []) == [KubeContext("", "prod-eu", "ns-prod-eu")]
    with refuses_option("contexts", "prod-eu, prod-us, dev"):
        contexts.select_contexts([a, b], ["prod-eu", "test"])


def host_names(*found, full=False):
    """Return the host names of clusters, each given as name, namespace, context and kubeconfig."""
    clusters = [
        (KubeContext(file, context), {"name": name, "namespace": namespace, "uid": f"{number}0000000-1"})
        for number, (name, namespace, context, file) in enumerate(found)
    ]
    return contexts.choose_unique_host_names(clusters, full)


def test_clusters_with_the_same_name_get_the_shortest_unique_host_names():
    one, two = ("orders", "db", "eu", "/k/a"), ("sales", "db", "eu", "/k/a")
    assert host_names(one, two) == ["orders", "sales"]
    assert host_names(one, two, full=True) == ["orders.db.eu", "sales.db.eu"]
    assert host_names(one, ("orders", "test", "eu", "/k/a"), two) == ["orders.db", "orders.test", "sales"]
    assert host_names(one, ("orders", "db", "arn:aws:eks/us", "/k/a")) == ["orders.eu", "orders.arn_aws_eks_us"]
    assert host_names(one, ("orders", "db", "eu", "/k/b")) == ["orders.a", "orders.b"]
    assert host_names(one, ("orders", "db", "eu", "/k/b"), full=True) == ["orders.db.eu.a", "orders.db.eu.b"]
    assert host_names(one, ("orders", "test", "eu", "/k/a"), ("orders", "db", "us", "/k/a")) == [
        "orders.db.eu", "orders.test.eu", "orders.db.us",
    ]  # fmt: skip
    assert host_names(one, ("orders", "db", "eu", "/other/a")) == ["orders.db.eu.a.00000000", "orders.db.eu.a.10000000"]
