# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Runs cert-manager's own controllers as a process beside the API server."""

from __future__ import annotations

import functools
import json
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import plain_api as lab
import pytest
from custom_kinds import CERT_MANAGER, custom_kinds

REPO = Path(__file__).resolve().parents[3]
sys.path.insert(0, str(REPO / "tests" / "integration" / "kind"))
PROGRAM = lab.BIN / "cert-manager"
OURS = "kaiwudb.kubernetes/of-a-test"


class CertManager:
    """A running cert-manager for one namespace or for all. Use as a context manager.

    At the end its kinds are deleted with all their objects.
    """

    def __init__(self, kubeconfig: Path, log: Path, namespace: str = "") -> None:
        self.kubectl = functools.partial(lab.kubectl, kubeconfig)
        self._argv = [PROGRAM, f"--kubeconfig={kubeconfig}", f"--namespace={namespace}"]
        self._log = log
        self._process: subprocess.Popen[bytes] | None = None

    def __enter__(self) -> CertManager:
        kinds = custom_kinds(*CERT_MANAGER)
        names = [item["metadata"]["name"] for item in kinds["items"]]
        there = json.loads(self.kubectl("get", "crd", "--output=json"))["items"]
        if any(item["metadata"]["name"] in names and OURS not in item["metadata"].get("labels", {}) for item in there):
            pytest.skip("this Kubernetes cluster has a cert-manager of its own, whose kinds are not a test's to remove")
        for item in kinds["items"]:
            item["metadata"]["labels"] = {OURS: ""}
        try:
            self.kubectl("apply", "--server-side", "-f", "-", stdin=kinds)
            self.kubectl("wait", "--for=condition=Established", *(f"crd/{name}" for name in names))
            self.start()
        except BaseException:
            self.__exit__()
            raise
        return self

    def __exit__(self, *_exc: object) -> None:
        self.stop()
        self.kubectl("delete", "crd", f"--selector={OURS}")

    def start(self) -> None:
        with self._log.open("ab") as said:
            self._process = subprocess.Popen(self._argv, stdout=said, stderr=said, preexec_fn=lab.die_with_parent)

    def stop(self) -> None:
        if self._process:
            self._process.kill()
            self._process.wait()
            self._process = None

    def make(self, kind: str, name: str, namespace: str, spec: dict[str, Any]) -> None:
        metadata = {"name": name, **({"namespace": namespace} if namespace else {})}
        item = {"apiVersion": "cert-manager.io/v1", "kind": kind, "metadata": metadata, "spec": spec}
        self.kubectl("apply", "-f", "-", stdin=item)

    def renew(self, namespace: str, *names: str) -> None:
        """Request a renewal like `cmctl renew`, without waiting for it."""
        told = {
            "type": "Issuing",
            "status": "True",
            "reason": "ManuallyTriggered",
            "message": "Certificate re-issuance manually triggered",
        }
        patch = json.dumps([{"op": "add", "path": "/status/conditions/-", "value": told}])
        for name in names:
            self.kubectl(
                "-n", namespace, "patch", "certificate", name, "--subresource=status", "--type=json", f"--patch={patch}"
            )


@pytest.fixture(scope="session")
def plain_api() -> Iterator[lab.PlainApi]:
    """Yield an API server with the garbage collector.

    The CertificateRequests of a deleted Certificate must be deleted, because its successor uses the same names.
    """
    if why := lab.ensure_programs():
        pytest.skip(why)
    with lab.PlainApi(controllers=("garbage-collector-controller",)) as api:
        yield api


@pytest.fixture(scope="session")
def cert_manager() -> type[CertManager]:
    """Return the class CertManager, or skip the tests if cert-manager was not built."""
    if not PROGRAM.exists():
        pytest.skip("no .lab/bin/cert-manager: tests/lab/env/run cert-manager builds it")
    return CertManager
