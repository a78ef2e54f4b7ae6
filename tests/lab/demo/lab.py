# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Checks the demo's results with kubectl, the engine's command line and the nodes' directories.

Nothing here uses the collection, so that errors in the playbooks are found.
"""

from __future__ import annotations

import base64
import csv
import json
import ssl
import subprocess
import time
import urllib.error
import urllib.request
from collections.abc import Callable, Iterable
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from tests import REPO

LAB = REPO / ".lab"
CONTAINER = "kaiwudb"
# Timeout in seconds. It is long, because a demo must not fail on a busy machine.
PATIENCE = 600


class Failed(Exception):
    """A check has failed. The message says what was found instead."""


def check(holds: object, saw: object) -> None:
    if not holds:
        raise Failed(str(saw))


def wait_for(ask: Callable[[], Any], what: str) -> Any:
    """Call ``ask`` every half second until its result is true, and return that."""
    end = time.monotonic() + PATIENCE
    while True:
        try:
            answer, why = ask(), "no"
        except (OSError, Failed, subprocess.SubprocessError) as error:
            answer, why = None, str(error)
        if answer:
            return answer
        if time.monotonic() > end:
            raise Failed(f"{what} not within {PATIENCE} s ({why})")
        time.sleep(0.5)


@dataclass(frozen=True)
class Place:
    """The cluster of a demo.

    Args:
        name: its host in the inventory.
        directory: directory of its volumes on the Kubernetes nodes.
        inventory: the inventory file.
        is_secure: whether the inventory turns TLS on.
    """

    name: str
    namespace: str
    directory: str
    inventory: str
    is_secure: bool = False

    @property
    def certificates(self) -> Path:
        """The local directory for the certificates of clients."""
        return LAB / f"{self.namespace}-certificates"

    @property
    def play(self) -> str:
        return f"ansible-playbook -i {self.inventory}"

    @property
    def pods(self) -> str:
        """The label selector of the cluster's objects."""
        return f"app.kubernetes.io/instance={self.name}"

    @property
    def volumes(self) -> str:
        """The label selector of its PersistentVolumes, which also need the namespace because they do not belong to one."""
        return f"{self.pods},kaiwudb.kubernetes/namespace={self.namespace}"


def find_database_container(pod: dict[str, Any]) -> dict[str, Any]:
    """Return the database's container. Webhooks may have added others."""
    return next(item for item in pod["spec"]["containers"] if item["name"] == CONTAINER)


def database_container_status(pod: dict[str, Any]) -> dict[str, Any]:
    """Return the status of the database's container."""
    return next(item for item in pod["status"]["containerStatuses"] if item["name"] == CONTAINER)


class Kubernetes:
    """Runs kubectl in one namespace of the test cluster."""

    def __init__(self, namespace: str) -> None:
        self.namespace = namespace

    def __call__(self, *arguments: str) -> str:
        """Run kubectl and return its output. Raise Failed if it fails."""
        argv = ["kubectl", f"--namespace={self.namespace}", *arguments]
        try:
            done = subprocess.run(argv, capture_output=True, text=True, timeout=PATIENCE, check=False)
        except subprocess.TimeoutExpired as error:
            raise Failed(f"kubectl {' '.join(arguments)}: no answer within {PATIENCE} s") from error
        if done.returncode:
            raise Failed(f"kubectl {' '.join(arguments)}: {done.stderr.strip()}")
        return done.stdout

    def show(self, *arguments: str) -> None:
        """Run kubectl and print the command with its output."""
        print(f"$ kubectl {' '.join(arguments)}\n{self(*arguments)}", flush=True)

    def items(self, kind: str, selector: str = "") -> list[dict[str, Any]]:
        found = json.loads(self("get", kind, "--output=json", *([f"--selector={selector}"] if selector else [])))
        return sorted(found["items"], key=lambda item: item["metadata"]["name"])

    def address(self) -> str:
        """Return the IP address of a node, where node ports can be reached."""
        addresses = self.items("nodes")[0]["status"]["addresses"]
        return next(entry["address"] for entry in addresses if entry["type"] == "InternalIP")

    def node_port(self, service: str, port: str) -> int:
        ports = json.loads(self("get", "service", service, "--output=json"))["spec"]["ports"]
        return next(entry["nodePort"] for entry in ports if entry["name"] == port)

    def save_secret(self, name: str, keys: Iterable[str], directory: Path) -> None:
        """Save these keys of a Secret as files that only their owner can read."""
        data = json.loads(self("get", "secret", name, "--output=json"))["data"]
        directory.mkdir(parents=True, exist_ok=True)
        for key in keys:
            (directory / key).touch(mode=0o600)
            (directory / key).write_bytes(base64.b64decode(data[key]))

    def on_nodes(self, *command: str) -> dict[str, str] | None:
        """Run a command on every node and return its output.

        Return None if the nodes are not containers of this machine.
        """
        names = [item["metadata"]["name"] for item in self.items("nodes")]
        said = {}
        for name in names:
            try:
                argv = ["docker", "exec", name, *command]
                done = subprocess.run(argv, capture_output=True, text=True, timeout=PATIENCE, check=False)
            except FileNotFoundError:
                return None
            if "No such container" in done.stderr:
                return None
            said[name] = done.stdout.strip()
        return said

    def left_over(self, name: str) -> list[str]:
        """Return all objects of any kind that have the cluster's label or are in its namespace."""
        kinds = self("api-resources", "--verbs=list", "--output=name").split()
        namespaced = self("api-resources", "--verbs=list", "--namespaced", "--output=name").split()
        check(len(kinds) > 20, f"only {len(kinds)} kinds were discovered")
        label = f"--selector=app.kubernetes.io/instance={name}"
        cluster_wide = [kind for kind in kinds if kind not in namespaced]
        found = self("get", ",".join(cluster_wide), "--ignore-not-found", "--output=name", label).split()
        found += self("get", ",".join(namespaced), "--ignore-not-found", "--output=name").split()
        own = ("configmap/kube-root-ca.crt", "serviceaccount/default")  # these exist in every namespace
        return [
            item
            for item in found
            if item not in own and (not item.startswith(("persistentvolume/", "event")) or self.namespace in item)
        ]


class Engine:
    """Runs the engine's command line in a pod."""

    def __init__(self, kubernetes: Kubernetes, pod: str, *, is_secure: bool) -> None:
        self.kubernetes, self.pod = kubernetes, pod
        self.login = "--certs-dir=/kaiwudb/certs" if is_secure else "--insecure"

    def table(self, *command: str) -> list[dict[str, str]]:
        """Run a command and return the rows of its CSV output."""
        shell = ["timeout", "-s", "KILL", "300", "/kaiwudb/bin/kwbase", *command, self.login, "--format=csv"]
        said = self.kubernetes("exec", self.pod, f"--container={CONTAINER}", "--", *shell)
        return list(csv.DictReader(said.splitlines()))

    def live(self) -> dict[str, dict[str, str]]:
        """Return the rows of all live nodes that are not being decommissioned, by pod."""
        rows = self.table("node", "status", "--all")
        return {
            row["address"].split(".")[0]: row
            for row in rows
            if row["is_live"] == "true" and row.get("is_decommissioning") != "true"
        }

    def row(self, node: str) -> dict[str, str]:
        return next(row for row in self.table("node", "status", "--all") if row["id"] == node)


def fetch(url: str, ca_file: Path) -> tuple[int, str]:
    """Return the status and text of a web page. Raise OSError if there is no answer."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname = False  # the certificate does not name the Kubernetes nodes
    if url.startswith("https:"):
        context.load_verify_locations(ca_file)
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}), urllib.request.HTTPSHandler(context=context))
    try:
        with opener.open(url, timeout=60) as answer:
            return answer.status, answer.read().decode("utf-8", "replace")
    except urllib.error.HTTPError as error:
        return error.code, error.read().decode("utf-8", "replace")
