# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Runs cert-manager's own controllers as a process beside the API server."""

from __future__ import annotations

import functools
import json
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path
from typing import Any

import pytest

from tests.lab.apiserver import plain_api as lab
from tests.lab.apiserver.custom_kinds import CERT_MANAGER, custom_kinds
from tests.support.background import running

OURS = "kaiwudb.kubernetes/of-a-test"


class CertManager:
    """A cert-manager for one namespace or for all."""

    def __init__(self, kubeconfig: Path, log: Path, namespace: str) -> None:
        self.kubectl = functools.partial(lab.kubectl, kubeconfig)
        self._argv = ["cert-manager", f"--kubeconfig={kubeconfig}", f"--namespace={namespace}"]
        self._log, self._running = log, ExitStack()

    def start(self) -> None:
        self._running.enter_context(running(self._argv, self._log))

    def stop(self) -> None:
        self._running.close()

    def make(self, kind: str, name: str, namespace: str, spec: dict[str, Any]) -> None:
        metadata = {"name": name, **({"namespace": namespace} if namespace else {})}
        item = {"apiVersion": "cert-manager.io/v1", "kind": kind, "metadata": metadata, "spec": spec}
        self.kubectl("apply", "-f", "-", stdin=item)

    def renew(self, namespace: str, *names: str) -> None:
        """Request a renewal like `cmctl renew`, without waiting for it."""
        told = {"type": "Issuing", "status": "True", "reason": "ManuallyTriggered", "message": "by a test"}
        patch = json.dumps([{"op": "add", "path": "/status/conditions/-", "value": told}])
        words = ("--subresource=status", "--type=json", f"--patch={patch}")
        for name in names:
            self.kubectl("-n", namespace, "patch", "certificate", name, *words)


@contextmanager
def run_cert_manager(kubeconfig: Path, log: Path, namespace: str = "") -> Iterator[CertManager]:
    """Install cert-manager's kinds and start it. At the end the kinds are deleted with all their objects."""
    manager, kinds = CertManager(kubeconfig, log, namespace), custom_kinds(*CERT_MANAGER)
    names = [f"crd/{item['metadata']['name']}" for item in kinds["items"]]
    if "certificates.cert-manager.io" in manager.kubectl("get", "crd", f"--selector=!{OURS}", "--output=name"):
        pytest.skip("this Kubernetes cluster has a cert-manager of its own, whose kinds are not a test's to remove")
    for item in kinds["items"]:
        item["metadata"]["labels"] = {OURS: ""}
    try:
        manager.kubectl("apply", "--server-side", "-f", "-", stdin=kinds)
        manager.kubectl("wait", "--for=condition=Established", *names)
        manager.start()
        yield manager
    finally:
        manager.stop()
        manager.kubectl("delete", "crd", f"--selector={OURS}")
