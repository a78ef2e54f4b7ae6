# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Checks the demo's results with kubectl, the engine's command line, the nodes' directories and a workload.

Nothing here uses the collection, so that errors in the playbooks are found.
"""

from __future__ import annotations

import csv
import json
import subprocess
import time
import urllib.error
import urllib.request
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path
from typing import Any

REPO = Path(__file__).resolve().parents[3]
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
    """

    name: str
    namespace: str
    directory: str
    inventory: str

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

    def __init__(self, kubernetes: Kubernetes, pod: str) -> None:
        self.kubernetes, self.pod = kubernetes, pod

    def table(self, *command: str) -> list[dict[str, str]]:
        """Run a command and return the rows of its CSV output."""
        shell = ["timeout", "-s", "KILL", "300", "/kaiwudb/bin/kwbase", *command, "--insecure", "--format=csv"]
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


def fetch(url: str) -> tuple[int, str]:
    """Return the status and text of a web page. Raise OSError if there is no answer."""
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    try:
        with opener.open(url, timeout=60) as answer:
            return answer.status, answer.read().decode("utf-8", "replace")
    except urllib.error.HTTPError as error:
        return error.code, error.read().decode("utf-8", "replace")


class Devices:
    """Runs devices.py in the background. C(name) is used for its log."""

    def __init__(self, address: str, table: str, name: str) -> None:
        self.table = table
        self._log = (LAB / "log" / f"{name}-devices.log").open("w", encoding="utf-8")
        argv = ["python", str(Path(__file__).with_name("devices.py")), address, table]
        self._process = subprocess.Popen(argv, stdout=subprocess.PIPE, stderr=self._log, text=True)

    def finish(self) -> int:
        """Stop the devices and return the last reading of each, which is also how many it has sent."""
        self._process.terminate()
        said, _ = self._process.communicate(timeout=PATIENCE)
        check(self._process.returncode == 0, f"the devices ended early; see {self._log.name}")
        return int(said)

    def end(self) -> None:
        """Kill the process."""
        self._process.kill()
        self._process.wait()
        self._log.close()


class Workload:
    """Runs the workload in the background against the public Service. C(name) is used for its files in .lab."""

    def __init__(self, address: str, name: str) -> None:
        self._socket, self._summary = LAB / f"{name}.sock", LAB / f"{name}-workload.json"
        self._command = ["python", str(REPO / "tests" / "lab" / "workload")]
        self._summary.unlink(missing_ok=True)
        argv = [
            *self._command,
            "run",
            address,
            "--phase=before",
            f"--control={self._socket}",
            f"--summary={self._summary}",
            f"--setup-seconds={PATIENCE}",
            f"--verify-seconds={PATIENCE}",
            "--max-seconds=36000",
        ]
        self._log = (LAB / "log" / f"{name}-workload.log").open("w", encoding="utf-8")
        self._process = subprocess.Popen(argv, stdout=self._log, stderr=self._log)

    def _ask(self, *words: str) -> dict[str, Any]:
        argv = [*self._command, *words, f"--control={self._socket}"]
        done = subprocess.run(argv, capture_output=True, text=True, timeout=PATIENCE, check=False)
        check(done.returncode == 0, f"workload {words[0]}: {done.stderr.strip() or done.stdout.strip()}")
        return dict(json.loads(done.stdout))

    def enough(self) -> None:
        """Wait until the phase has 300 acknowledged rows."""
        wait_for(self._has_enough, "300 acknowledged rows")

    def _has_enough(self) -> bool:
        if self._process.poll() is not None:
            # wait_for() does not retry after a LookupError.
            raise LookupError(f"the workload has ended; see {self._log.name}")
        return bool(self._ask("status")["running"]["acknowledged"] >= 300)

    def phase(self, name: str) -> None:
        """Begin a new phase after the current one has enough rows."""
        self.enough()
        self._ask("phase", name)

    def finish(self) -> dict[str, Any]:
        """Stop the workload and return its summary, which includes the search for every acknowledged row."""
        self.enough()
        self._ask("stop")
        self._process.wait(timeout=2 * PATIENCE)
        return dict(json.loads(self._summary.read_text(encoding="utf-8")))

    def end(self) -> None:
        """Kill the process."""
        if self._process.poll() is None:
            self._process.kill()
            self._process.wait()
        self._log.close()
