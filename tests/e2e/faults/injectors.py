# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Faults of pods, claims, Kubernetes nodes and the API server.

Each function waits until the operation has begun, injects its fault, and repairs it before it returns. It gets the bed,
the operation, and a function that says whether the run is still running. It returns a description of what it did.
"""

from __future__ import annotations

import subprocess
from collections.abc import Callable
from contextlib import suppress
from typing import TYPE_CHECKING

from tests.support.kind import kindlab
from tests.support.kind.kindlab import is_ready, kubectl, on_node, read, until

if TYPE_CHECKING:
    from tests.e2e.faults.bed import Bed, Operation

Running = Callable[[], bool]
Injector = Callable[["Bed", "Operation", Running], str]
NAME = "kw"
HANG = 20.0  # seconds for which engine commands hang
AWAY = 75.0  # maximum time in seconds for which a Kubernetes node is stopped; after 40 s it is NotReady


class NeverUnderWay(Exception):
    """The run ended before the fault was injected, so the test proves nothing."""


def await_operation(bed: Bed, operation: Operation, running: Running) -> None:
    """Wait until the operation has begun. Raise NeverUnderWay if the run ends before."""

    def has_begun() -> bool:
        if not running():
            raise NeverUnderWay("the run had ended before the fault was injected")
        return operation.begun(bed)

    until(f"{operation.name} is under way", has_begun, 120, 0.1)


# ---- pods and claims


def delete_pod_0(bed: Bed, operation: Operation, running: Running) -> str:
    """Delete the pod that runs init and most engine calls."""
    await_operation(bed, operation, running)
    bed.place.kubectl("delete", "pod", bed.pod(0), "--wait=false")
    return f"{bed.pod(0)} deleted"


def evict(bed: Bed, operation: Operation, running: Running) -> str:
    """Evict a pod like `kubectl drain`: retry while the PodDisruptionBudget refuses."""
    await_operation(bed, operation, running)
    eviction = {"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": bed.pod(1)}}
    path = f"/api/v1/namespaces/{bed.place.namespace}/pods/{bed.pod(1)}/eviction"
    refusals = 0
    while running():
        try:
            kubectl("create", "--raw", path, "--filename=-", stdin=eviction)
        except AssertionError as refused:
            assert any(text in str(refused) for text in ("disruption budget", "not found", "NotFound")), str(refused)
            refusals += 1
        else:
            return f"{bed.pod(1)} evicted after {refusals} refusals"
    return f"the budget refused {refusals} evictions while the run lasted"


def delete_claim(bed: Bed, operation: Operation, running: Running) -> str:
    """Delete the claim of a running pod. It stays Terminating until the pod ends."""
    await_operation(bed, operation, running)
    claim = f"datadir-{bed.pod(operation.ordinal)}"

    def is_claim_bound() -> bool:
        found = bed.place.get("persistentvolumeclaim", claim)
        return bool(found) and found["status"].get("phase") == "Bound"

    until(f"{claim} is bound", is_claim_bound, 60, 0.1)
    bed.place.kubectl("delete", "persistentvolumeclaim", claim, "--wait=false")
    return f"{claim} Terminating"


def hang_engine_commands(bed: Bed, operation: Operation, running: Running) -> str:
    """Let every engine command in pod 0 hang. The server itself continues."""
    await_operation(bed, operation, running)
    file = "/kaiwudb/lab/cli-hang"
    # Retry, because the container may not have started yet, or the operation may restart it.
    script = f"touch {file} && echo done"
    until(f"{file} is there", lambda: bed.place.exec(bed.pod(0), "sh", "-c", script, check=False))
    with suppress(AssertionError):
        until("the run has ended", lambda: not running(), HANG)
    with suppress(AssertionError):  # the file does not exist any more if the container was restarted
        bed.place.exec(bed.pod(0), "rm", "-f", file)
    return f"calls in {bed.pod(0)} hung for {HANG:g} s"


# ---- time


def describe_clock_ahead(bed: Bed, operation: Operation, running: Running) -> str:
    return "the run's machine is 10 minutes ahead"


def describe_clock_behind(bed: Bed, operation: Operation, running: Running) -> str:
    return "the run's machine is 10 minutes behind"


def stall_decommission(bed: Bed, operation: Operation, running: Running) -> str:
    """Stall the decommissioning, so that the next run sees the same replica counts as this one."""
    if operation.name == "scale_in":
        await_operation(bed, operation, running)
        bed.place.sql(NAME, "SET CLUSTER SETTING lab.decommission.stuck = 'true'")
    return "the run's machine is 10 minutes behind"


def resume_decommission(bed: Bed, operation: Operation, running: Running) -> str:
    """Let the decommissioning continue after the run has written the journal, and then read its progress."""
    if operation.name == "scale_in":

        def has_written_journal() -> bool:
            return not running() or any(
                (item.sort, item.resource) == ("write", "configmaps") for item in bed.network.requests
            )

        until("the run has come to the leaving node", has_written_journal, 60, 0.1)
        with suppress(AssertionError):
            until("the run has judged the answer", lambda: not running(), 3)
        bed.place.sql(NAME, "SET CLUSTER SETTING lab.decommission.stuck = 'false'")
    return "the next one's is 10 minutes ahead"


# ---- Kubernetes itself


def restart_api_server(bed: Bed, operation: Operation, running: Running) -> str:
    """Kill the API server. The kubelet restarts it after a pause."""
    await_operation(bed, operation, running)
    masters = kubectl("get", "nodes", "--selector=node-role.kubernetes.io/control-plane", "--output=name")
    master = masters.split()[0].removeprefix("node/")
    on_node(master, "pkill", "-KILL", "-x", "kube-apiserver")
    until("the API server answers again", _is_api_server_ready, 420, 1)
    return "API server restarted"


def stop_kubelet(bed: Bed, operation: Operation, running: Running) -> str:
    """Stop a worker's kubelet until its node is NotReady. Containers continue, but cannot be controlled."""
    await_operation(bed, operation, running)
    worker = bed.victim(operation)
    on_node(worker, "systemctl", "stop", "kubelet")
    try:
        gone = _await_not_ready(worker, running)
    finally:
        last = _read_heartbeat(worker)
        on_node(worker, "systemctl", "start", "kubelet")
        until(f"{worker} is Ready", lambda: _read_heartbeat(worker) != last and _is_node_ready(worker), 120, 1)
    return f"kubelet of {worker} stopped, {gone}"


def stop_worker(bed: Bed, operation: Operation, running: Running) -> str:
    """Stop a worker with everything on it, and start it again after its node is NotReady."""
    await_operation(bed, operation, running)
    worker = bed.victim(operation)
    subprocess.run(["docker", "stop", "-t", "3", worker], timeout=120, check=True)
    try:
        gone = _await_not_ready(worker, running)
    finally:
        kindlab.start_worker(worker)
    return f"{worker} stopped and started, {gone}"


def _is_node_ready(name: str) -> bool:
    return is_ready(read(f"/api/v1/nodes/{name}"))


def _read_heartbeat(name: str) -> str:
    """Return the time of the kubelet's last heartbeat. A dead node still counts as Ready for 40 s."""
    return kubectl("--namespace=kube-node-lease", "get", "lease", name, "--output=jsonpath={.spec.renewTime}")


def _await_not_ready(worker: str, running: Running) -> str:
    """Wait until the node is NotReady or the run has ended. Return which of them happened."""
    with suppress(AssertionError):
        until("noticed", lambda: not running() or not _is_node_ready(worker), AWAY, 1)
    if not running():
        return "the run ended meanwhile"
    return "still called Ready" if _is_node_ready(worker) else "NotReady"


def _is_api_server_ready() -> bool:
    with suppress(AssertionError, subprocess.TimeoutExpired):
        return kubectl("get", "--raw=/readyz", "--request-timeout=5s").strip() == "ok"
    return False
