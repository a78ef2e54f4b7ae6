# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Benchmarks of waiting times, with running pods: one cluster from its creation to its removal."""

from __future__ import annotations

import itertools
import threading
import time
from contextlib import suppress
from pathlib import Path
from statistics import median
from typing import Any

from tests.bench.bench import Bench
from tests.bench.life import NAME, PATIENCE, Life, Pods
from tests.bench.measure import Unmeasured
from tests.bench.table import Figure
from tests.lab.runner import workspace as ws
from tests.lab.runner.database import ROLLING_STAND_IN
from tests.support.devices import Devices
from tests.support.kind.kindlab import IMAGE, Place, is_ready, kubectl, on_node, read, until, workers
from tests.support.kind.snapshot_storage import xfs_disks
from tests.support.workload.client import Session

BY_HAND = ws.REPO / "tests" / "bench" / "by_hand.yaml"
INIT = """
apiVersion: batch/v1
kind: Job
metadata: {name: cluster-init}
spec:
  template:
    spec:
      restartPolicy: OnFailure
      containers:
        - {name: init, image: IMAGE, command: [/kaiwudb/bin/kwbase, init, --insecure, --host=db-0.db]}
"""

ZONE = "topology.kubernetes.io/zone"
PAIRS = 3
SERIES = "(ts TIMESTAMPTZ NOT NULL, reading FLOAT8) TAGS (device INT NOT NULL) PRIMARY TAGS (device)"
SNAPSHOT_ROWS = (100_000, 1_000_000)
VOLUME = """
apiVersion: v1
kind: PersistentVolume
metadata: {name: by-hand-N, labels: {kaiwudb.kubernetes/namespace: NAMESPACE}}
spec:
  capacity: {storage: 1Gi}
  accessModes: [ReadWriteOnce]
  storageClassName: by-hand
  claimRef: {apiVersion: v1, kind: PersistentVolumeClaim, namespace: NAMESPACE, name: data-db-N}
  local: {path: DIRECTORY}
  nodeAffinity:
    required: {nodeSelectorTerms: [{matchExpressions: [{key: kubernetes.io/hostname, operator: In, values: [WORKER]}]}]}
---
"""


def deploy(bench: Bench) -> list[Figure]:
    """Compare the time until the first SQL answer with that of a deployment by kubectl.

    The two are measured alternately, because the machine's speed varies by more than their difference.
    """
    ours, by_hand = [bench.life.deployed], [_deploy_by_hand(bench.home)]
    for _again in range(PAIRS - 1):
        with Life(bench.home, bench.env) as life:
            ours.append(life.deployed)
        by_hand.append(_deploy_by_hand(bench.home))
    ratio = median(one / other for one, other in zip(ours, by_hand, strict=True))
    what = f"deploy to the first SQL answer, time: × the same steps with kubectl, median of {PAIRS}"
    return [Figure("deploy", what, ratio, "≤", 1.0, raw={"ours": ours, "by hand": by_hand})]


def _deploy_by_hand(home: Path) -> float:
    """Deploy a cluster with kubectl, and return the seconds until the first SQL answer."""
    place = Place(home, prefix="bench")

    def list_pods() -> list[dict[str, Any]]:
        return list(place.get("pods", selector="app=db"))

    try:
        began = time.monotonic()
        for number, worker in enumerate(list(workers())[:3]):
            directory = f"{place.local_path}/{number}"
            on_node(worker, "mkdir", "-p", directory)
            volume = VOLUME.replace("-N", f"-{number}").replace("NAMESPACE", place.namespace)
            place.kubectl("apply", "-f", "-", stdin=volume.replace("DIRECTORY", directory).replace("WORKER", worker))
        place.kubectl("apply", "-f", "-", stdin=BY_HAND.read_text(encoding="utf-8").replace("IMAGE", IMAGE))
        phases = ["Running"] * 3
        until("three pods run", lambda: [pod["status"].get("phase") for pod in list_pods()] == phases, PATIENCE)
        place.kubectl("apply", "-f", "-", stdin=INIT.replace("IMAGE", IMAGE))
        place.kubectl("wait", "--for=condition=complete", "--timeout=180s", "job/cluster-init", seconds=200)
        until("three pods are ready", lambda: sum(map(is_ready, list_pods())) == 3, PATIENCE)
        words = ["/kaiwudb/bin/kwbase", "sql", "--insecure", "--host=db-public", "--execute=SELECT 1"]
        place.kubectl(
            "run", "client", "--attach", "--rm", "--restart=Never", f"--image={IMAGE}", "--command", "--", *words
        )
        return time.monotonic() - began
    finally:
        place.clean()


def upgrade(bench: Bench) -> list[Figure]:
    """Compare the duration of a rolling upgrade with the time that its pods need to restart."""
    old, new = ROLLING_STAND_IN
    with Life(bench.home, bench.env) as life:
        life.play("deploy", image=old, replicas=3)
        with Pods(life.place) as pods:
            life.play("upgrade", image=new)
    spans = pods.restarts()
    if len(spans) < 3:
        raise Unmeasured(f"{len(spans)} restarts were seen")
    own = sum(ready - leaves for leaves, ready in spans)
    whole = max(ready for _leaves, ready in spans) - min(leaves for leaves, _ready in spans)
    what = "rolling upgrade without settle windows, time: × the sum of the pods' restarts"
    return [Figure("upgrade", what, whole / own, "≤", 1.2, raw={"whole": whole, "own": own})]


def snapshot(bench: Bench) -> list[Figure]:
    """Compare the time for which devices cannot write in an upgrade with reflinks, and in one without a snapshot."""
    short = IMAGE.removeprefix("docker.io/").removeprefix("library/")
    names = itertools.cycle((f"docker.io/{'' if '/' in short else 'library/'}{short}", short))
    figures, rows = [], 0
    with Life(bench.home, bench.env) as life, xfs_disks(life.place):
        place = life.place
        life.play("deploy", image=short, replicas=3, service_type="NodePort")
        session = Session(place.addresses(f"{NAME}-public")[:1], 120.0)
        session.execute("CREATE TS DATABASE plant")
        for table in ("meters", "history"):
            session.execute(f"CREATE TABLE plant.{table} {SERIES}")
        devices = Devices(place.addresses(f"{NAME}-public")[0], "plant.meters")
        devices.start()

        def measure_pause(**how: Any) -> float:
            """Restart with another name of the same image, so that each upgrade begins with the same release."""
            devices.longest_gap = 0.0
            life.play("upgrade", image=next(names), pre_pull=False, **how)
            written = len(devices.moments)
            until("the devices write", lambda: len(devices.moments) > written, PATIENCE)
            return devices.longest_gap

        try:
            for wanted in SNAPSHOT_ROWS:
                session.drop()
                for first in range(rows, wanted, 5000):
                    values = (
                        f"({1767225600000 + n // 100 * 1000}, {n / 7}, {n % 100})" for n in range(first, first + 5000)
                    )
                    session.execute(f"INSERT INTO plant.history VALUES {', '.join(values)}")
                rows = wanted
                raw = {"without": measure_pause(upgrade_offline=True), "with": measure_pause(upgrade_snapshot=True)}
                assert place.journal(NAME)["snapshot"]["method"] == "reflinks"
                what = f"pause of writers in an upgrade with reflinks, {rows:,} rows: × that without a snapshot"
                figures.append(Figure("snapshot", what, raw["with"] / raw["without"], "≤", 1.2, raw=raw))
        finally:
            devices.finish()
    return figures


def scale_in(bench: Bench) -> list[Figure]:
    """Measure how much longer a scale-in takes than the database needs to move the node's replicas."""
    assert bench.life.deployed
    bench.life.play("scale", replicas=4)
    place = bench.life.place
    held = f"SELECT count(*) FROM kwdb_internal.ranges_no_leases WHERE {place.node_id(NAME, 3)} = ANY (replicas)"

    def count_replicas() -> int:
        return int(place.sql(NAME, held).split()[1])

    until("five replicas are on the new node", lambda: count_replicas() >= 5, PATIENCE)
    empty: list[float] = []

    def record_when_empty() -> None:
        with suppress(AssertionError):
            while count_replicas():
                time.sleep(0.2)
            empty.append(time.monotonic())

    beside = threading.Thread(target=record_when_empty, daemon=True)
    beside.start()
    with Pods(place) as pods:
        bench.life.play("scale", replicas=3, confirm=1, volumes="wipe")
    beside.join(30)
    leaves = [seen["leaves"] for seen in pods.seen.values() if seen["name"] == f"{NAME}-3" and "leaves" in seen]
    if not leaves or not empty:
        raise Unmeasured("the node was not seen to leave")
    what = "scale in: from the engine's last moved replica to the pod's end"
    return [Figure("scale-in", what, max(0.0, leaves[0] - empty[0]), "≤", 2, "s a node")]


def together(bench: Bench) -> list[Figure]:
    """Compare a restart of twelve nodes zone by zone with a restart node by node."""
    image = ROLLING_STAND_IN[0]
    before = {node: read(f"/api/v1/nodes/{node}")["metadata"]["labels"].get(ZONE) for node in list(workers())[:3]}
    try:
        for node, zone in zip(before, "abc", strict=True):
            kubectl("label", "--overwrite", "node", node, f"{ZONE}={zone}")
        with Life(bench.home, bench.env) as life:
            life.play("deploy", image=image, replicas=12, profile="trial", storage="local", local_nodes=list(before))
            one, zones = (life.play("restart", restart_together=count).wall for count in (1, "zone"))
    finally:
        for node, zone in before.items():
            kubectl("label", "--overwrite", "node", node, f"{ZONE}={zone}" if zone else f"{ZONE}-", check=False)
    what = "restart of 12 nodes in 3 zones, all of a zone together, time: × one after the other"
    return [Figure("together", what, zones / one, "≤", 0.35, raw={"one by one": one, "by zones": zones})]


def remove(bench: Bench) -> list[Figure]:
    """Measure the removal of a cluster of three nodes with their data."""
    assert bench.life.deployed
    cost = bench.life.play("remove", confirm=NAME, deletion_protection=False, volumes="wipe")
    return [Figure("remove", "removal of three nodes and their data", cost.wall, "≤", 15, "s")]


# The order matters: the last three rows share a cluster, which the last one removes.
ROWS = {
    "upgrade": upgrade,
    "snapshot": snapshot,
    "together": together,
    "deploy": deploy,
    "scale-in": scale_in,
    "remove": remove,
}
