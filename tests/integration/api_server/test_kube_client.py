# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""The Kubernetes client against a real kube-apiserver without nodes, and against a pod of the kind cluster."""

import os
import socket
import threading
import time
from contextlib import suppress
from functools import partial

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube.client import Client
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube.errors import KubeError

from tests.support.failures import fails_with
from tests.support.kind.kindlab import ACCOUNT, IMAGE, KUBECONFIG

pytestmark = pytest.mark.subjects("kubernetes")


def build_config_map(namespace, name="a", **data):
    metadata = {"name": name, "namespace": namespace, "labels": {"app": "t"}}
    return {"apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata, "data": data}


def build_pod(namespace, *command):
    container = {"name": "kaiwudb", "image": IMAGE, "command": command}
    spec = {"terminationGracePeriodSeconds": 0, "containers": [container]}
    return {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "kw-0", "namespace": namespace}, "spec": spec}


@pytest.fixture
def client(plain_api):
    return Client({"kubeconfig": str(plain_api.kubeconfig)})


def test_object_is_applied_read_and_deleted(client, api_namespace):
    made = client.apply(build_config_map(api_namespace, k="1"))
    again = client.apply(build_config_map(api_namespace, k="1"))
    assert again["metadata"]["resourceVersion"] == made["metadata"]["resourceVersion"]
    assert client.apply(build_config_map(api_namespace, k="2"), dry_run=True)["data"] == {"k": "2"}
    live = client.get("ConfigMap", "a", api_namespace)
    assert live["data"] == {"k": "1"}
    assert live["metadata"]["managedFields"][0]["manager"] == "kaiwudb.kubernetes"
    with fails_with("Conflict"):
        client.delete("ConfigMap", "a", api_namespace, uid="00000000-0000-0000-0000-000000000000")
    assert client.delete("ConfigMap", "a", api_namespace, uid=live["metadata"]["uid"])
    assert not client.delete("ConfigMap", "a", api_namespace)
    assert client.get("ConfigMap", "a", api_namespace) is None


def test_patch_with_an_old_resource_version_is_a_conflict(client, api_namespace):
    made = client.create(build_config_map(api_namespace, k="1"))
    with fails_with("AlreadyExists"):
        client.create(build_config_map(api_namespace, k="1"))
    patch, old = partial(client.patch, "ConfigMap", "a", api_namespace), made["metadata"]["resourceVersion"]
    patch({"metadata": {"resourceVersion": old}, "data": {"k": "2"}})
    with fails_with("Conflict"):
        patch({"metadata": {"resourceVersion": old}, "data": {"k": "3"}})
    with fails_with("Conflict"):
        client.replace(made)
    test = [{"op": "test", "path": "/data/k", "value": "1"}, {"op": "replace", "path": "/data/k", "value": "9"}]
    with fails_with("Conflict"):
        patch(test, type="json")


def test_watch_starts_at_the_resource_version_of_a_list(client, api_namespace):
    for name in ("a", "b"):
        client.create(build_config_map(api_namespace, name))
    items, version = client.list("ConfigMap", api_namespace, labels={"app": "t"})
    assert [item["metadata"]["name"] for item in items] == ["a", "b"] and items[0]["kind"] == "ConfigMap"
    timer = threading.Timer(0.3, lambda: client.delete("ConfigMap", "a", api_namespace))
    timer.start()
    begun = time.monotonic()
    events = client.watch("ConfigMap", api_namespace, labels={"app": "t"}, resource_version=version, timeout=10)
    kind, seen = next((kind, obj) for kind, obj in events if kind != "BOOKMARK")
    assert (kind, seen["metadata"]["name"]) == ("DELETED", "a") and time.monotonic() - begun < 5
    events.close()
    timer.join()


def test_watch_ends_after_its_timeout(client, api_namespace):
    _items, version = client.list("ConfigMap", api_namespace)
    begun = time.monotonic()
    assert [k for k, _o in client.watch("ConfigMap", api_namespace, resource_version=version, timeout=1.2)] == []
    assert 1.0 < time.monotonic() - begun < 4


def test_list_with_several_pages_is_complete(client, api_namespace, monkeypatch):
    monkeypatch.setattr(f"{Client.__module__}.PAGE", 2)
    for number in range(5):
        client.create(build_config_map(api_namespace, f"c{number}"))
    items, _version = client.list("ConfigMap", api_namespace, labels={"app": "t"})
    assert len(items) == 5


def test_content_of_a_namespace_includes_kinds_that_the_collection_does_not_use(client, api_namespace):
    client.create({"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "theirs", "namespace": api_namespace}})
    content = dict(client.list_namespace_content(api_namespace))
    assert [secret["metadata"]["name"] for secret in content["Secret"]] == ["theirs"]
    assert content["Ingress"] == []
    assert not {"Event", "Node"} & content.keys()


def test_client_reports_missing_permissions(api_user, api_namespace):
    rules = [{"apiGroups": [""], "resources": ["configmaps"], "verbs": ["get", "list"]}]
    client = Client({"kubeconfig": str(api_user(rules))})
    assert client.get("ConfigMap", "nothing", api_namespace) is None
    assert client.can_i("get", "configmaps", namespace=api_namespace)
    assert not client.can_i("create", "pods/exec", namespace=api_namespace)
    with pytest.raises(KubeError) as refused:
        client.apply(build_config_map(api_namespace))
    assert refused.value.status == 403
    text = str(refused.value)
    assert "verb 'patch'" in text and "'configmaps'" in text and api_namespace in text


def test_client_counts_the_same_requests_as_the_audit_log(client, plain_api, api_namespace):
    mark = plain_api.audit.mark()
    client.get("ConfigMap", "a", api_namespace)
    client.apply(build_config_map(api_namespace), dry_run=True)
    client.apply(build_config_map(api_namespace))
    client.list("ConfigMap", api_namespace)
    client.can_i("get", "pods", namespace=api_namespace)
    seen = plain_api.audit.count(mark, agent="kaiwudb.kubernetes")
    assert (seen["read"], seen["write"], seen["dry_run"]) == (3, 1, 1)
    assert dict(client.counts) == {"reads": 3, "writes": 1, "execs": 0, "dry_runs": 1}


def test_unscheduled_pod_has_empty_logs_and_refuses_exec(client, api_namespace):
    client.create(build_pod(api_namespace, "true"))
    assert client.logs(api_namespace, "kw-0", "kaiwudb") == ""
    with pytest.raises(KubeError) as caught:
        client.exec(api_namespace, "kw-0", "kaiwudb", ["true"], timeout=5)
    assert caught.value.status >= 400
    with fails_with("NotFound", name="q"):
        client.exec(api_namespace, "q", "kaiwudb", ["true"], timeout=5)


# ---- with nodes


@pytest.fixture(scope="module")
def lab(place):
    """Return a client, after the pod `kw-0` has started. Its port 26257 echoes all data."""
    pod = build_pod(place.namespace, "/bin/sh", "-c", "exec nc -ll -p 26257 -e cat")
    pod["spec"]["serviceAccountName"] = ACCOUNT  # the account `default` may not exist yet
    place.create(pod)
    place.kubectl("wait", "pod/kw-0", "--for=condition=Ready", "--timeout=60s", seconds=70)
    return Client({"kubeconfig": str(KUBECONFIG)}, first_retry_seconds=1)


@pytest.fixture
def execute(lab, place):
    return lambda *argv, timeout=30: lab.exec(place.namespace, "kw-0", "kaiwudb", list(argv), timeout=timeout)


@pytest.mark.needs("cluster")
def test_exec_returns_exit_code_stdout_and_stderr(execute):
    done = execute("sh", "-c", "echo out; echo err >&2; exit 7")
    assert (done.rc, done.stdout, done.stderr) == (7, "out\n", "err\n")


@pytest.mark.needs("cluster")
def test_exec_returns_large_unicode_output_unchanged(execute):
    done = execute("sh", "-c", "yes é雪 | head -n 200000")
    assert done.rc == 0 and done.stdout == "é雪\n" * 200000


@pytest.mark.needs("cluster")
def test_exec_ends_after_the_timeout_in_the_container(execute):
    assert execute("timeout", "-s", "KILL", "1", "sleep", "30").rc in (124, 137)


@pytest.mark.needs("cluster")
def test_exec_reports_a_timeout_or_a_missing_program(execute):
    with fails_with("ExecTimeout"):
        execute("sleep", "5", timeout=1)
    with fails_with("ExecFailed", "/no/such/program"):
        execute("/no/such/program")


@pytest.mark.parametrize("bind", [("127.0.0.1", 0), None], ids=["tcp", "unix"])
@pytest.mark.needs("cluster")
def test_port_forward_transfers_data_in_both_directions(lab, place, bind):
    blob = os.urandom(1_000_000)
    with lab.port_forward(place.namespace, "kw-0", 26257, bind=bind) as address:
        if bind:
            connection = socket.create_connection(address)
        else:
            connection = socket.socket(socket.AF_UNIX)
            connection.connect(f"{address[0]}/.s.PGSQL.{address[1]}")
        with connection:
            connection.settimeout(20)
            threading.Thread(target=connection.sendall, args=(blob,), daemon=True).start()
            got = b""
            while len(got) < len(blob):
                got += connection.recv(65536)
    assert got == blob


@pytest.mark.needs("cluster")
def test_port_forward_to_a_closed_port_ends_the_connection(lab, place):
    relay = lab.port_forward(place.namespace, "kw-0", 4444)
    with relay as address, socket.create_connection(address) as connection:
        connection.settimeout(10)
        with suppress(ConnectionResetError, BrokenPipeError):  # the closed connection may be reported as a reset
            connection.sendall(b"x")
            assert connection.recv(1) == b""
    assert relay.error is not None and "refused" in relay.error.message
