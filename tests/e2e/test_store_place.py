# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Overrides cannot take the store or the account away from a pod, in a namespace that forbids the account `default`."""

import pytest

from tests.support.kind.kindlab import IMAGE, INFO, kubectl
from tests.support.local_cluster import until

pytestmark = [pytest.mark.thorough, pytest.mark.subjects("volumes", "core"), pytest.mark.part("volumes")]

NAME = "kw"
STORE = "/kaiwudb/deploy/kaiwudb-container"
ROWS = "SELECT count(*) FROM shop.orders"


@pytest.fixture(scope="module", autouse=True)
def single_node_on_tmpfs(place):
    place.local_path = f"/tmp/kaiwudb-tests/{place.namespace}"  # a tmpfs on the nodes of kind
    place.defaults |= {"local_path": place.local_path, "single_node": True, "replicas": 1}


@pytest.fixture(scope="module", autouse=True)
def policy_against_default_account(place):
    if "validatingadmissionpolicies" not in kubectl("api-resources", "--output=name"):
        pytest.skip("admission policies need Kubernetes 1.30")
    common = {"apiVersion": "admissionregistration.k8s.io/v1", "metadata": {"name": place.namespace}}
    pods = {"apiGroups": [""], "apiVersions": ["v1"], "resources": ["pods"], "operations": ["CREATE"]}
    only = {"matchLabels": {"kubernetes.io/metadata.name": place.namespace}}
    policy = {
        "matchConstraints": {"namespaceSelector": only, "resourceRules": [pods]},
        "validations": [{"expression": "object.spec.serviceAccountName != 'default'"}],
    }
    binding = {"policyName": place.namespace, "validationActions": ["Deny"]}

    def is_pod_admitted():
        return place.kubectl("run", "probe", f"--image={IMAGE}", "--dry-run=server", check=False)

    until("the account default exists", is_pod_admitted)
    try:
        place.create({**common, "kind": "ValidatingAdmissionPolicy", "spec": policy})
        place.create({**common, "kind": "ValidatingAdmissionPolicyBinding", "spec": binding})
        until("the policy is in force", lambda: not is_pod_admitted())
        yield
    finally:
        kubectl("delete", "validatingadmissionpolicybinding,validatingadmissionpolicy", place.namespace, check=False)


def test_store_on_tmpfs_is_a_warning_and_no_problem(place):
    assert "is on tmpfs" in " ".join(place.good(NAME).output.split())
    place.sql(NAME, "CREATE DATABASE shop; CREATE TABLE shop.orders (id INT PRIMARY KEY)")
    place.sql(NAME, "INSERT INTO shop.orders VALUES (1)")
    info = place.good(NAME, module=INFO).data
    assert any("kw-0 is on tmpfs" in line for line in info["status"])
    assert not info["problems"]
    assert place.good(NAME).count("exec") == 1


def test_second_store_and_missing_account_are_refused_before_the_pod_is_deleted(place):
    before = place.uids(NAME)
    assert "twice" in place.refused(NAME, "invalid_option", extra_args=[f"--store=path={STORE},size=1GiB"]).msg
    missing = {"spec": {"serviceAccountName": "missing"}}
    assert '"missing" not found' in place.refused(NAME, "invalid_option", pod_overrides=missing).msg
    assert place.uids(NAME) == before


def test_second_mount_and_another_account_keep_the_rows(place):
    place.kubectl("create", "serviceaccount", "own")
    logs = {"name": "datadir", "mountPath": "/var/log/kaiwudb", "subPath": "logs"}
    overrides = {"serviceAccountName": "own", "containers": [{"name": "kaiwudb", "volumeMounts": [logs]}]}
    place.good(NAME, pod_overrides={"spec": overrides})
    pod = place.pods(NAME)["kw-0"]["spec"]
    assert pod["serviceAccountName"] == "own"
    assert [mount["mountPath"] for mount in pod["containers"][0]["volumeMounts"]] == [STORE, logs["mountPath"]]
    assert place.first_row(NAME, ROWS) == "1"
    place.good(NAME, pod_overrides={})
    assert place.first_row(NAME, ROWS) == "1"


def test_helper_pods_of_a_removal_are_admitted(place):
    place.remove(NAME, volumes="archive")
    assert not place.volume(NAME, 0)
