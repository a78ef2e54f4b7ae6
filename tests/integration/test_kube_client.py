# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""The Kubernetes client against a real kube-apiserver without nodes (plugin plain_api), and against pods of the lab.

The second half needs nodes: a kubeconfig in KUBECONFIG or the lab's kind cluster, with the image of KAIWUDB_IMAGE.
"""

import os
import secrets
import socket
import threading
import time
from contextlib import suppress
from pathlib import Path

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube.client import Client
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube.errors import KubeError

pytest.importorskip("kubernetes")


def build_config_map(namespace, name="a", **data):
    return {
        "apiVersion": "v1",
        "kind": "ConfigMap",
        "metadata": {"name": name, "namespace": namespace, "labels": {"app": "t"}},
        "data": data,
    }


@pytest.fixture
def client(plain_api):
    return Client({"kubeconfig": str(plain_api.kubeconfig)})


def test_client_reads_the_server_version(client):
    assert client.server_version()["major"] == "1"
    assert client.server.startswith("https://")


def test_object_is_applied_read_and_deleted(client, api_namespace):
    made = client.apply(build_config_map(api_namespace, k="1"))
    again = client.apply(build_config_map(api_namespace, k="1"))
    assert again["metadata"]["resourceVersion"] == made["metadata"]["resourceVersion"]
    assert client.apply(build_config_map(api_namespace, k="2"), dry_run=True)["data"] == {"k": "2"}
    live = client.get("ConfigMap", "a", api_namespace)
    assert live is not None and live["data"] == {"k": "1"}
    assert live["metadata"]["managedFields"][0]["manager"] == "kaiwudb.kubernetes"
    with pytest.raises(KubeError) as other:
        client.delete("ConfigMap", "a", api_namespace, uid="00000000-0000-0000-0000-000000000000")
    assert other.value.reason == "Conflict"
    assert client.delete("ConfigMap", "a", api_namespace, uid=live["metadata"]["uid"])
    assert not client.delete("ConfigMap", "a", api_namespace)
    assert client.get("ConfigMap", "a", api_namespace) is None


def test_patch_with_an_old_resource_version_is_a_conflict(client, api_namespace):
    made = client.create(build_config_map(api_namespace, k="1"))
    with pytest.raises(KubeError) as twice:
        client.create(build_config_map(api_namespace, k="1"))
    assert twice.value.reason == "AlreadyExists"
    old = made["metadata"]["resourceVersion"]
    client.patch("ConfigMap", "a", api_namespace, {"metadata": {"resourceVersion": old}, "data": {"k": "2"}})
    with pytest.raises(KubeError) as late:
        client.patch("ConfigMap", "a", api_namespace, {"metadata": {"resourceVersion": old}, "data": {"k": "3"}})
    with pytest.raises(KubeError) as replaced:
        client.replace(made)
    assert late.value.reason == replaced.value.reason == "Conflict"
    test = [{"op": "test", "path": "/data/k", "value": "1"}, {"op": "replace", "path": "/data/k", "value": "9"}]
    with pytest.raises(KubeError) as judged:
        client.patch("ConfigMap", "a", api_namespace, test, type="json")
    assert judged.value.reason == "Conflict"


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
    import ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube.client as under_test

    monkeypatch.setattr(under_test, "PAGE", 2)
    for number in range(5):
        client.create(build_config_map(api_namespace, f"c{number}"))
    items, _version = client.list("ConfigMap", api_namespace, labels={"app": "t"})
    assert len(items) == 5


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


def test_client_counts_the_same_requests_as_the_audit_log(plain_api, api_namespace):
    client = Client({"kubeconfig": str(plain_api.kubeconfig)})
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
    pod = {
        "apiVersion": "v1",
        "kind": "Pod",
        "metadata": {"name": "p", "namespace": api_namespace},
        "spec": {"containers": [{"name": "kaiwudb", "image": "x:1"}], "automountServiceAccountToken": False},
    }
    client.create({"apiVersion": "v1", "kind": "ServiceAccount", "metadata": {"name": "x", "namespace": api_namespace}})
    pod["spec"]["serviceAccountName"] = "x"
    client.create(pod)
    assert client.logs(api_namespace, "p", "kaiwudb") == ""
    with pytest.raises(KubeError) as caught:
        client.exec(api_namespace, "p", "kaiwudb", ["true"], timeout=5)
    assert caught.value.status >= 400
    with pytest.raises(KubeError) as gone:
        client.exec(api_namespace, "q", "kaiwudb", ["true"], timeout=5)
    assert gone.value.reason == "NotFound" and gone.value.name == "q"


# ---- with nodes


LAB = Path(os.environ.get("KUBECONFIG") or Path(__file__).resolve().parents[2] / ".lab" / "kubeconfig")
IMAGE = os.environ.get("KAIWUDB_IMAGE", "kwdb-standin:3.2.1")
SERVE = "exec nc -ll -p 26257 -e cat"  # an echo server


@pytest.fixture(scope="module")
def lab():
    """Yield a client and a namespace with the running pod `kw-0`, whose port 26257 echoes all data."""
    if not LAB.is_file():
        pytest.skip("no cluster with nodes: neither KUBECONFIG nor .lab/kubeconfig")
    client = Client({"kubeconfig": str(LAB)}, first_retry_seconds=1)
    namespace = f"t-{secrets.token_hex(4)}"
    try:
        client.create({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": namespace}})
    except KubeError as error:
        pytest.skip(f"no cluster with nodes: {error}")
    account = {"apiVersion": "v1", "kind": "ServiceAccount", "metadata": {"name": "t", "namespace": namespace}}
    container = {"name": "kaiwudb", "image": IMAGE, "command": ["/bin/sh", "-c", SERVE], "tty": False}
    pod = {
        "apiVersion": "v1",
        "kind": "Pod",
        "metadata": {"name": "kw-0", "namespace": namespace},
        "spec": {"serviceAccountName": "t", "terminationGracePeriodSeconds": 0, "containers": [container]},
    }
    try:
        client.create(account)
        client.create(pod)
        deadline = time.monotonic() + 60
        for _kind, seen in client.watch("Pod", namespace, timeout=60):
            if seen.get("status", {}).get("phase") == "Running":
                break
        assert time.monotonic() < deadline, "the pod did not start in 60 s"
        yield client, namespace
    finally:
        client.delete("Namespace", namespace, propagation="Background")


def test_exec_returns_exit_code_stdout_and_stderr(lab):
    client, namespace = lab
    done = client.exec(namespace, "kw-0", "kaiwudb", ["sh", "-c", "echo out; echo err >&2; exit 7"], timeout=20)
    assert (done.rc, done.stdout, done.stderr) == (7, "out\n", "err\n")


def test_exec_returns_large_unicode_output_unchanged(lab):
    client, namespace = lab
    script = "yes é雪 | head -n 200000"
    done = client.exec(namespace, "kw-0", "kaiwudb", ["sh", "-c", script], timeout=30)
    assert done.rc == 0 and done.stdout == "é雪\n" * 200000


def test_exec_ends_after_the_timeout_in_the_container(lab):
    client, namespace = lab
    done = client.exec(namespace, "kw-0", "kaiwudb", ["timeout", "-s", "KILL", "1", "sleep", "30"], timeout=20)
    assert done.rc in (124, 137)


def test_exec_reports_a_timeout_or_a_missing_program(lab):
    client, namespace = lab
    with pytest.raises(KubeError) as late:
        client.exec(namespace, "kw-0", "kaiwudb", ["sleep", "5"], timeout=1)
    assert late.value.reason == "ExecTimeout"
    with pytest.raises(KubeError) as missing:
        client.exec(namespace, "kw-0", "kaiwudb", ["/no/such/program"], timeout=10)
    assert missing.value.reason == "ExecFailed" and "/no/such/program" in str(missing.value)


@pytest.mark.parametrize("bind", [("127.0.0.1", 0), None], ids=["tcp", "unix"])
def test_port_forward_transfers_data_in_both_directions(lab, bind):
    client, namespace = lab
    blob = os.urandom(1_000_000)
    with client.port_forward(namespace, "kw-0", 26257, bind=bind) as address:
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


def test_port_forward_to_a_closed_port_ends_the_connection(lab):
    client, namespace = lab
    relay = client.port_forward(namespace, "kw-0", 4444)
    with relay as address, socket.create_connection(address) as connection:
        connection.settimeout(10)
        with suppress(ConnectionResetError, BrokenPipeError):  # the closed connection may be reported as a reset
            connection.sendall(b"x")
            assert connection.recv(1) == b""
    assert relay.error is not None and "refused" in relay.error.message
