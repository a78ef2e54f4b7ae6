# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Runs a real kube-apiserver and etcd as local processes, without nodes. It is ready in seconds.

As a pytest plugin it has the fixtures ``plain_api`` (one
server for the session), ``api_namespace`` (a new namespace for each test) and ``api_user`` (accounts with few
permissions).

``tests/lab/kind/kubernetes`` installs the programs, with KAIWUDB_LAB_KUBERNETES=1.28.15 those of that release. RBAC
is on, and the audit log counts requests (see audit.py). There is no scheduler and no kubelet. With ``controllers``,
kube-controller-manager creates the pods of StatefulSets, but nothing runs them.
"""

from __future__ import annotations

import base64
import json
import os
import secrets
import shutil
import ssl
import subprocess
import tempfile
import time
import urllib.error
import urllib.request
from collections.abc import Callable, Iterator, Sequence
from contextlib import ExitStack
from functools import cache
from pathlib import Path
from typing import Any

import pytest

from tests.lab.apiserver.audit import AuditLog
from tests.lab.runner.workspace import KIND
from tests.support.background import output_of, running
from tests.support.local_cluster import reserve_port

PATIENCE = 300  # seconds; longer than any program needs on a slow machine
CONTROLLERS = (
    "statefulset-controller",
    "namespace-controller",
    "serviceaccount-controller",
    "persistentvolume-binder-controller",
    "disruption-controller",
    "garbage-collector-controller",
    "endpointslice-controller",
)


@cache
def install_programs() -> Path:
    """Install the programs of the control plane if they are missing, and return their directory."""
    return Path(output_of(KIND / "kubernetes", "control-plane", seconds=3600).strip())


# Switch off Go's garbage collector and threads, which cost a quarter of kubectl's short runtime.
KUBECTL_ENV = {"GOGC": "off", "GOMAXPROCS": "1"}


def kubectl(kubeconfig: Path, *arguments: str, stdin: Any = None) -> str:
    """Run kubectl, check that it succeeds, and return its output. ``stdin`` is an object that is sent as JSON."""
    argv = ["kubectl", "--kubeconfig", str(kubeconfig), "--request-timeout=120s", *arguments]
    text = None if stdin is None else json.dumps(stdin)
    # The server needs up to a minute to delete a CustomResourceDefinition.
    return output_of(*argv, seconds=150, input=text, env=os.environ | KUBECTL_ENV)


def _write_kubeconfig(path: Path, cluster: dict[str, Any], user: str, token: str, namespace: str = "default") -> None:
    content = {
        "apiVersion": "v1",
        "kind": "Config",
        "current-context": "plain",
        "clusters": [{"name": "plain", "cluster": cluster}],
        "users": [{"name": user, "user": {"token": token}}],
        "contexts": [{"name": "plain", "context": {"cluster": "plain", "user": user, "namespace": namespace}}],
    }
    path.touch(mode=0o600)
    path.write_text(json.dumps(content, indent=1), encoding="utf-8")  # JSON is YAML


class PlainApi:
    """An API server, as a context manager.

    Args:
        controllers: controllers to run, such as those in CONTROLLERS.
        options: further arguments for kube-apiserver.
    """

    def __init__(self, controllers: Sequence[str] = (), options: Sequence[str] = ()) -> None:
        self.controllers = tuple(controllers)
        self.options = tuple(options)
        self.directory = Path()
        self.url = ""
        self.token = ""
        self._processes: list[subprocess.Popen[bytes]] = []
        self._stack = ExitStack()

    @property
    def kubeconfig(self) -> Path:
        return self.directory / "kubeconfig"

    @property
    def audit(self) -> AuditLog:
        return AuditLog(self.directory / "audit.log", self.kubeconfig, self.ask)

    def __enter__(self) -> PlainApi:
        self.directory = Path(tempfile.mkdtemp(prefix="kaiwudb-api-"))
        try:
            self._start()
        except BaseException:
            self.__exit__()
            raise
        return self

    def __exit__(self, *_exc: object) -> None:
        self._stack.close()
        shutil.rmtree(self.directory, ignore_errors=True)

    def ask(self, uri: str, body: Any = None) -> Any:
        """Send a GET request as administrator, or a POST request with ``body``.

        This is faster than starting kubectl.
        """
        headers = {"Authorization": f"Bearer {self.token}", "Content-Type": "application/json"}
        data = None if body is None else json.dumps(body).encode()
        request = urllib.request.Request(f"{self.url}{uri}", data, headers)
        trusted = ssl.create_default_context(cafile=str(self.directory / "tls" / "apiserver.crt"))
        with urllib.request.urlopen(request, timeout=30, context=trusted) as answer:
            return json.load(answer)

    def end_controllers(self) -> None:
        """Stop the controllers, so that objects stay as they are written."""
        if self.controllers:
            manager = self._processes.pop()
            manager.kill()
            manager.wait()

    def namespace(self, name: str) -> str:
        """Create a namespace and return its name."""
        self.ask("/api/v1/namespaces", {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": name}})
        return name

    def user(
        self, name: str, namespace: str, rules: Sequence[dict[str, Any]], cluster_rules: Sequence[dict[str, Any]] = ()
    ) -> Path:
        """Create a ServiceAccount with few permissions and return the path of its kubeconfig.

        ``rules`` are those of a Role in ``namespace``, ``cluster_rules`` those of a ClusterRole. In the audit log the
        account is called ``system:serviceaccount:NAMESPACE:NAME``.
        """
        account = {"kind": "ServiceAccount", "name": name, "namespace": namespace}
        rbac = "rbac.authorization.k8s.io"
        items: list[dict[str, Any]] = [
            {"apiVersion": "v1", "kind": "ServiceAccount", "metadata": {"name": name, "namespace": namespace}}
        ]
        for kind, metadata, granted in (
            ("Role", {"name": name, "namespace": namespace}, rules),
            ("ClusterRole", {"name": f"{namespace}-{name}"}, cluster_rules),
        ):
            if granted:
                version = {"apiVersion": f"{rbac}/v1", "metadata": metadata}
                reference = {"apiGroup": rbac, "kind": kind, "name": metadata["name"]}
                items.append({**version, "kind": kind, "rules": list(granted)})
                items.append({**version, "kind": f"{kind}Binding", "roleRef": reference, "subjects": [account]})
        kubectl(self.kubeconfig, "apply", "-f", "-", stdin={"apiVersion": "v1", "kind": "List", "items": items})
        token = kubectl(self.kubeconfig, "-n", namespace, "create", "token", name, "--duration=1h").strip()
        path = self.directory / f"{namespace}-{name}.kubeconfig"
        _write_kubeconfig(path, self._cluster, name, token, namespace)
        return path

    def _start(self) -> None:
        etcd, peer, port = (self._stack.enter_context(reserve_port()).getsockname()[1] for _port in range(3))
        here = self.directory
        self.url = f"https://127.0.0.1:{port}"
        self.token = secrets.token_hex(16)
        (here / "tokens.csv").write_text(f"{self.token},kubernetes-admin,admin,system:masters\n", encoding="utf-8")
        (here / "audit.log").touch()
        output_of("openssl", "genrsa", "-out", here / "sa.key", "2048")
        self._start_program(
            "etcd", "--data-dir", here / "etcd", "--listen-client-urls", f"http://127.0.0.1:{etcd}",
            "--advertise-client-urls", f"http://127.0.0.1:{etcd}", "--listen-peer-urls", f"http://127.0.0.1:{peer}",
            "--initial-advertise-peer-urls", f"http://127.0.0.1:{peer}", "--initial-cluster", f"default=http://127.0.0.1:{peer}",
            "--unsafe-no-fsync", "--log-level", "error",
        )  # fmt: skip
        self._start_program(
            "kube-apiserver", f"--etcd-servers=http://127.0.0.1:{etcd}", "--bind-address=127.0.0.1",
            "--advertise-address=127.0.0.1", "--endpoint-reconciler-type=none", f"--secure-port={port}",
            f"--cert-dir={here}/tls", f"--token-auth-file={here}/tokens.csv", "--authorization-mode=RBAC",
            f"--service-account-key-file={here}/sa.key", f"--service-account-signing-key-file={here}/sa.key",
            "--service-account-issuer=https://plain", "--service-cluster-ip-range=10.0.0.0/16", "--allow-privileged",
            "--disable-admission-plugins=ServiceAccount", f"--audit-policy-file={KIND / 'audit-policy.yaml'}",
            f"--audit-log-path={here}/audit.log", *self.options,
        )  # fmt: skip
        self._await_ready()
        authority = base64.b64encode((here / "tls" / "apiserver.crt").read_bytes()).decode()
        self._cluster = {"server": self.url, "certificate-authority-data": authority}
        _write_kubeconfig(self.kubeconfig, self._cluster, "kubernetes-admin", self.token)
        if self.controllers:
            self._start_program(
                "kube-controller-manager", f"--kubeconfig={self.kubeconfig}", "--leader-elect=false", "--secure-port=0",
                f"--controllers={','.join(self.controllers)}", f"--service-account-private-key-file={here}/sa.key",
            )  # fmt: skip

    def _start_program(self, program: str, *arguments: str | Path) -> None:
        log = self.directory / f"{program}.log"
        self._processes.append(self._stack.enter_context(running([install_programs() / program, *arguments], log)))

    def _await_ready(self) -> None:
        deadline = time.monotonic() + PATIENCE
        unverified = ssl._create_unverified_context()  # the server creates its certificate when it starts
        while time.monotonic() < deadline:
            if any(process.poll() is not None for process in self._processes):
                break
            try:
                with urllib.request.urlopen(f"{self.url}/readyz", timeout=2, context=unverified):
                    return
            except OSError:
                time.sleep(0.1)
        tails = [f"{log.name}: {log.read_text(errors='replace')[-600:]}" for log in self.directory.glob("*.log")]
        raise AssertionError(f"kube-apiserver was not ready within {PATIENCE} s\n" + "\n".join(tails))


@pytest.fixture(scope="session")
def plain_api() -> Iterator[PlainApi]:
    """Run an API server without nodes for the whole session."""
    with PlainApi() as api:
        yield api


@pytest.fixture
def api_namespace(plain_api: PlainApi) -> str:
    """Create a namespace for the test."""
    return plain_api.namespace(f"t-{secrets.token_hex(4)}")


@pytest.fixture
def api_user(plain_api: PlainApi, api_namespace: str) -> Callable[..., Path]:
    """Return a function that creates an account with the given permissions and returns its kubeconfig."""

    def create_user(rules: Sequence[dict[str, Any]], cluster_rules: Sequence[dict[str, Any]] = ()) -> Path:
        return plain_api.user(f"u-{secrets.token_hex(4)}", api_namespace, rules, cluster_rules)

    return create_user
