# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Simulates any number of fully deployed ("settled") clusters on a real kube-apiserver, without running pods.

The collection itself deploys the first cluster. Kubernetes' controllers create its pods, this file writes their status,
and a real database of three local nodes answers for them (kubelet.py). All other clusters are copies of its objects in
other namespaces, and the same database answers for them.
"""

from __future__ import annotations

import base64
import http.client
import json
import os
import ssl
import subprocess
import threading
import time
from collections.abc import Mapping
from contextlib import ExitStack
from pathlib import Path
from typing import Any
from urllib.parse import urlsplit

from tests.bench.kubelet import Kubelet
from tests.bench.measure import Unmeasured
from tests.lab.apiserver.plain_api import CONTROLLERS, PlainApi, kubectl
from tests.support.local_cluster import Cluster, Node, build_binary

NAME, IMAGE = "kw", "kwdb/kwdb:3.2.1"
WORKERS = ("w1", "w2", "w3")
# An object comes before those that refer to it by its uid.
ORDER = (
    "ServiceAccount", "Service", "PodDisruptionBudget", "Secret", "ConfigMap", "Lease", "StatefulSet",
    "PersistentVolumeClaim", "PersistentVolume", "Pod",
)  # fmt: skip
# Without this the kubelet would have to speak SPDY. Kubernetes 1.28 does not have this feature gate and always passes streams through.
PASS_THROUGH = (
    ()
    if os.environ.get("KAIWUDB_LAB_KUBERNETES", "").startswith("1.28.")
    else ("--feature-gates=TranslateStreamCloseWebsocketRequests=false",)
)


def namespace(number: int) -> str:
    return f"bench-{number:03}"


class Fleet:
    """Settled clusters, of which grow() adds more. Use as a context manager.

    `env` is the environment of ansible-playbook, with the collection.
    """

    def __init__(self, home: Path, env: Mapping[str, str]) -> None:
        self.home, self.count = home, 0
        self.env = dict(env)
        self._stack = ExitStack()
        self._done = threading.Event()

    def __enter__(self) -> Fleet:
        try:
            self.api = self._stack.enter_context(PlainApi(CONTROLLERS, options=PASS_THROUGH))
            self.env["K8S_AUTH_KUBECONFIG"] = str(self.api.kubeconfig)
            self._start_database()
            self._deploy_first_cluster()
        except BaseException:
            self._stack.close()
            raise
        return self

    def __exit__(self, *_exc: object) -> None:
        self._done.set()
        self._stack.close()

    def inventory(self, count: int) -> Path:
        """Write an inventory of the first `count` clusters, which grow() has created, and return its path."""
        hosts = {namespace(number): {"kaiwudb_namespace": namespace(number)} for number in range(count)}
        variables = {
            "ansible_connection": "local", "ansible_python_interpreter": "{{ ansible_playbook_python }}",
            "kaiwudb_name": NAME, "kaiwudb_image": IMAGE, "kaiwudb_security": "insecure", "kaiwudb_replicas": 3,
            "kaiwudb_local_pv_prepare": "none", "kaiwudb_create_namespace": True,
        }  # fmt: skip
        path = self.home / f"inventory-{count}.yml"
        path.write_text(json.dumps({"all": {"vars": variables, "hosts": hosts}}))
        return path

    def objects(self, number: int) -> list[dict[str, Any]]:
        """Return all objects of one cluster from the API server."""
        kinds = ",".join(kind for kind in ORDER if kind != "PersistentVolume")
        found = json.loads(kubectl(self.api.kubeconfig, "get", "-n", namespace(number), kinds, "-o", "json"))["items"]
        selector = f"kaiwudb.kubernetes/namespace={namespace(number)}"
        volumes = json.loads(kubectl(self.api.kubeconfig, "get", "pv", "-l", selector, "-o", "json"))["items"]
        return [*volumes, *(item for item in found if item["metadata"]["name"] not in ("default", "kube-root-ca.crt"))]

    def worker(self, name: str) -> None:
        """Create a Kubernetes node that the API server considers ready."""
        metadata = {"name": name, "labels": {"kubernetes.io/hostname": name}}
        node = {"apiVersion": "v1", "kind": "Node", "metadata": metadata}
        kubectl(self.api.kubeconfig, "create", "-f", "-", stdin=node)
        self._patch("node", name, {"spec": {"taints": None}})  # the API server taints a node without a kubelet
        status = {
            "conditions": [{"type": "Ready", "status": "True"}],
            "addresses": [{"type": "InternalIP", "address": "127.0.0.1"}],
            "daemonEndpoints": {"kubeletEndpoint": {"Port": self.kubelet.port}},
        }
        self._patch("node", name, {"status": status}, "--subresource=status")

    # ---- the first cluster

    def _start_database(self) -> None:
        """Start three database nodes, which know each other by the host names of the first cluster's pods."""
        program = build_binary(self.home / "kwbase")
        addresses = [f"127.0.77.{ordinal + 1}" for ordinal in range(3)]
        names = [f"{NAME}-{ordinal}.{NAME}.{namespace(0)}.svc.cluster.local" for ordinal in range(3)]
        hosts = self.home / "hosts"
        hosts.write_text("127.0.0.1 localhost\n" + "".join(f"{a} {n}\n" for a, n in zip(addresses, names, strict=True)))
        wrapper = self.home / "kwbase-with-names"
        wrapper.write_text(
            "#!/bin/sh\nexec unshare --map-root-user --mount sh -c "
            f'\'mount --bind {hosts} /etc/hosts && exec {program} "$@"\' kwbase "$@"\n'
        )
        wrapper.chmod(0o755)
        self.nodes = self._stack.enter_context(Cluster(wrapper, self.home / "stores", join=(0, 1, 2)))
        for ordinal, address in enumerate(addresses):
            ports = (f"{address}:{port}" for port in (26257, 8080, 27257))
            self.nodes.nodes[ordinal] = Node(ordinal, *ports, self.home / "stores" / f"node{ordinal}")
        for ordinal, name in enumerate(names):
            self.nodes.start(ordinal, flags=(f"--advertise-addr={name}:26257",))
        tls = self.api.directory / "tls"
        at = [f"{address}:26257" for address in addresses]
        stores = [self.nodes.nodes[ordinal].store for ordinal in range(3)]
        self.kubelet = Kubelet(tls / "apiserver.crt", tls / "apiserver.key", program, at, stores, namespace(0))
        self._stack.callback(self.kubelet.close)

    def _deploy_first_cluster(self) -> None:
        """Deploy the first cluster with the collection, while a thread does the work of the scheduler and the kubelets."""
        for name in WORKERS:
            self.worker(name)
        threading.Thread(target=self._run_pods, daemon=True).start()
        deploy = ["ansible-playbook", "-i", str(self.inventory(1)), "kaiwudb.kubernetes.deploy"]
        done = subprocess.run(deploy, env=self.env, capture_output=True, text=True, timeout=180, check=False)
        self._done.set()
        self.api.end_controllers()  # they would repair half-copied clusters, and their requests would be counted
        if done.returncode:
            raise Unmeasured(f"the first cluster was not deployed: {done.stdout[-2000:]}{done.stderr[-500:]}")
        self.count = 1

    def _patch(self, kind: str, name: str, patch: Mapping[str, Any], *more: str) -> None:
        kubectl(self.api.kubeconfig, "patch", kind, name, "--type=merge", "-p", json.dumps(patch), *more)

    def _run_pods(self) -> None:
        """Bind pods to Kubernetes nodes, and report them as running, and as ready when their database node is."""
        here = f"/api/v1/namespaces/{namespace(0)}/pods"
        while not self._done.wait(0.3):
            for pod in self.api.ask(here)["items"]:
                name, ordinal = pod["metadata"]["name"], int(pod["metadata"]["name"].rpartition("-")[2])
                if not pod["spec"].get("nodeName"):
                    target = {"apiVersion": "v1", "kind": "Node", "name": WORKERS[ordinal]}
                    binding = {"apiVersion": "v1", "kind": "Binding", "metadata": {"name": name}, "target": target}
                    self.api.ask(f"{here}/{name}/binding", binding)
                ready = self.nodes.get(ordinal, "/health?ready=1")[0] == 200
                if [each["ready"] for each in pod["status"].get("containerStatuses", ())] != [ready]:
                    status = _build_pod_status(pod["spec"]["containers"][0], ready)
                    self._patch("pod", name, {"status": status}, "-n", namespace(0), "--subresource=status")

    # ---- copies of the first cluster

    def grow(self, count: int) -> None:
        """Copy the first cluster until there are `count` clusters."""
        if count > self.count == 1:
            first = sorted(self.objects(0), key=lambda item: ORDER.index(item["kind"]))
            self._models = [(item["metadata"]["uid"], json.dumps(without_server_fields(item))) for item in first]
        write = Writer(self.api)
        for number in range(self.count, count):
            self.api.namespace(namespace(number))
            exchanged = {namespace(0): namespace(number)}
            for uid, model in self._models:
                for old, new in exchanged.items():
                    model = model.replace(old, new)
                exchanged[uid] = write(json.loads(model))
        self.count = max(self.count, count)


class Writer:
    """Creates objects over one connection, because there are thousands.

    Calling it creates an object with its status and returns the uid.
    """

    def __init__(self, api: PlainApi) -> None:
        trusted = ssl.create_default_context(cafile=str(api.directory / "tls" / "apiserver.crt"))
        self._connection = http.client.HTTPSConnection(urlsplit(api.url).netloc, context=trusted, timeout=30)
        self._headers = {"Authorization": f"Bearer {api.token}", "Content-Type": "application/json"}

    def __call__(self, item: dict[str, Any]) -> str:
        version, kind, place = item["apiVersion"], item["kind"], item["metadata"].get("namespace")
        base = ("/api/" if version == "v1" else "/apis/") + version + (f"/namespaces/{place}" if place else "")
        uri = f"{base}/{kind.lower()}s"
        made = self._send("POST", uri, item)
        if item.get("status"):
            self._send("PUT", f"{uri}/{item['metadata']['name']}/status", {**made, "status": item["status"]})
        return str(made["metadata"]["uid"])

    def _send(self, method: str, uri: str, body: Any) -> Any:
        self._connection.request(method, uri, json.dumps(body), self._headers)
        answer = self._connection.getresponse()
        text = answer.read()
        if answer.status >= 300:
            raise Unmeasured(f"{method} {uri}: {text[:500].decode(errors='replace')}")
        return json.loads(text)


def without_server_fields(item: dict[str, Any]) -> dict[str, Any]:
    """Return the object without the fields that the API server sets itself."""
    given = ("uid", "resourceVersion", "creationTimestamp", "generation", "selfLink")
    item = {**item, "metadata": {key: value for key, value in item["metadata"].items() if key not in given}}
    if item["kind"] == "Service":
        kept = {key: value for key, value in item["spec"].items() if key not in ("clusterIP", "clusterIPs")}
        item["spec"] = kept | ({"clusterIP": "None"} if item["spec"].get("clusterIP") == "None" else {})
    if item["kind"] == "Secret":  # as plain text, so that the namespace in it can be replaced
        item["stringData"] = {key: base64.b64decode(value).decode() for key, value in item.pop("data").items()}
    return item


def _build_pod_status(container: Mapping[str, Any], ready: bool) -> dict[str, Any]:
    now = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime())
    statuses = {"PodScheduled": "True", "Initialized": "True", "ContainersReady": str(ready), "Ready": str(ready)}
    conditions = [{"type": kind, "status": status, "lastTransitionTime": now} for kind, status in statuses.items()]
    state = {
        "name": container["name"], "image": container["image"], "imageID": "", "ready": ready, "started": True,
        "restartCount": 0, "state": {"running": {"startedAt": now}}, "containerID": "none://bench",
    }  # fmt: skip
    return {
        "phase": "Running",
        "conditions": conditions,
        "containerStatuses": [state],
        "podIP": "127.0.0.1",
        "startTime": now,
    }
