# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Typical mistakes in a first inventory.

Each is reported at once, with the value as it was typed and a solution, and nothing is changed.
"""

import json
import re
import time

import pytest

pytestmark = pytest.mark.subjects("controller")

SECONDS = 5  # time limit for each mistake
GOOD = {
    "kaiwudb_image": "kwdb/kwdb:3.2.1", "kaiwudb_security": "insecure", "kaiwudb_local_path": "/data",
    "kaiwudb_max_runtime": 3,  # pods never start here, so a mistake that is not refused must not wait for them
}  # fmt: skip
# By host: the wrong variables (None: left out), the expected reason, and names and values that the message must contain.
MISTAKES = {
    "mistyped": ({"kaiwudb_replica": 5, "kaiwudb_strict": True}, "unknown_variable", ("kaiwudb_replicas?",)),
    "two-nodes": ({"kaiwudb_replicas": 2}, "invalid_option", ("kaiwudb_replicas: 2", "3 and more")),
    "one-node": ({"kaiwudb_replicas": 1}, "invalid_option", ("kaiwudb_replicas: 1", "kaiwudb_single_node=true")),
    "no-tag": ({"kaiwudb_image": "kwdb/kwdb"}, "invalid_option", ("kaiwudb_image: 'kwdb/kwdb'", "NAME:TAG")),
    "upper-case": ({"kaiwudb_image": "KWDB/kwdb:3.2.1"}, "invalid_option", ("kaiwudb_image: 'KWDB/kwdb:3.2.1'",)),
    "ten-bytes": ({"kaiwudb_storage_size": "10"}, "invalid_option", ("kaiwudb_storage_size: '10'", "640Mi")),
    "no-namespace": ({"kaiwudb_namespace": None}, "invalid_option", ("kaiwudb_namespace: ",)),
    "namespace-missing": ({"kaiwudb_namespace": "nowhere"}, "namespace_missing", ("nowhere", "kaiwudb_create_namespace")),
    "no-image": ({"kaiwudb_image": None}, "invalid_option", ("kaiwudb_image: ",)),
    "no-security": ({"kaiwudb_security": None}, "invalid_option", ("kaiwudb_security: ", "insecure")),
    "tls": ({"kaiwudb_security": "tls"}, "invalid_option", ("kaiwudb_security: 'tls'", "insecure")),
    "not-a-boolean": ({"kaiwudb_create_namespace": "perhaps"}, "invalid_option", ("kaiwudb_create_namespace", "true and false")),
    "Bad_Name": ({}, "invalid_option", ("name: 'Bad_Name'", "a-z")),
    "label": ({"kaiwudb_pod_labels": {"team": "a b"}}, "invalid_option", ("kaiwudb_pod_labels: ", "a b")),
    "priority": ({"kaiwudb_priority_class": "gold"}, "invalid_option", ("kaiwudb_priority_class: ", "gold")),
    "few-nodes": ({"kaiwudb_replicas": 5}, "no_node", ("5 Kubernetes nodes", "(w1, w2, w3)")),
    "unknown-node": ({"kaiwudb_local_nodes": ["w1", "w2", "w9"]}, "no_node", ("w9",)),
    "context": ({"kaiwudb_context": "production"}, "api_configinvalid", ("'production'", "plain")),
    "no-kubeconfig": ({"kaiwudb_kubeconfig": "/nowhere/config"}, "api_configinvalid", ("/nowhere/config",)),
    "other-server": ({"kaiwudb_expect_server": "https://eu-1:6443"}, "api_wrongserver", ("https://eu-1:6443",)),
    "no-server": ({"kaiwudb_host": "https://127.0.0.1:9"}, "api_connectionfailed", ("127.0.0.1:9",)),
    "no-cluster": ({"kaiwudb_operations": "scale_out"}, "no_cluster", ("no-cluster",)),
}  # fmt: skip


@pytest.fixture(scope="module")
def errors_by_host(play, plain_api, workers, tmp_path_factory):
    """Return the error of each host.

    `seconds` is the duration of the whole run, and `left` are objects that it has created.
    """
    place, space = tmp_path_factory.mktemp("mistakes"), plain_api.namespace("mistakes")
    good = GOOD | {"kaiwudb_namespace": space, "kaiwudb_kubeconfig": str(plain_api.kubeconfig)}
    hosts = {
        host: {key: value for key, value in (good | wrong).items() if value is not None}
        for host, (wrong, _reason, _says) in MISTAKES.items()
    }
    (place / "inventory.yml").write_text(json.dumps({"kaiwudb": {"hosts": hosts}}))
    began = time.monotonic()
    done = play("-v", "-f", "4", "-i", place / "inventory.yml", "kaiwudb.kubernetes.deploy")
    seconds = time.monotonic() - began
    fatal = re.findall(r"^fatal: \[(\S+)\]: FAILED! => (\{.*\})$", done.stdout, re.MULTILINE)
    assert fatal, done.stdout[-4000:]
    left = plain_api.ask(f"/apis/apps/v1/namespaces/{space}/statefulsets")["items"]
    left += plain_api.ask(f"/api/v1/namespaces/{space}/services")["items"]
    return {host: json.loads(text) for host, text in fatal} | {"seconds": seconds, "left": left}


@pytest.mark.parametrize("host", MISTAKES)
def test_mistake_in_an_inventory_is_reported_with_its_reason(errors_by_host, host):
    _wrong, reason, says = MISTAKES[host]
    found = errors_by_host[host]
    print(f"{host}: {found['msg']}")  # shown by pytest -rP
    assert found["reason"] == reason, found["msg"]
    assert [text for text in says if text not in found["msg"]] == [], found["msg"]
    assert found["changed"] is False


def test_inventory_mistakes_create_nothing_and_end_quickly(errors_by_host):
    assert errors_by_host["left"] == []
    assert errors_by_host["seconds"] < len(MISTAKES) * SECONDS
