# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""One cluster with running pods on the lab's Kubernetes, from its creation to its removal."""

from __future__ import annotations

import json
import threading
import time
from contextlib import suppress
from functools import cached_property
from pathlib import Path
from typing import Any

from tests.bench.measure import Cost, measure
from tests.lab.runner import workspace as ws
from tests.support.kind.kindlab import IMAGE, Place, is_ready

NAME = "kw"
PATIENCE = 600  # longest wait in seconds: after that, something is broken, not slow


class Pods:
    """Records when each pod became ready and when its deletion began, by its uid. It polls five times a second."""

    def __init__(self, place: Place) -> None:
        self._place, self._over = place, threading.Event()
        self.seen: dict[str, dict[str, Any]] = {}
        self._thread = threading.Thread(target=self._record_pod_times, daemon=True)

    def __enter__(self) -> Pods:
        self._thread.start()
        return self

    def __exit__(self, *_exc: object) -> None:
        self._over.set()
        self._thread.join()

    def _record_pod_times(self) -> None:
        while not self._over.wait(0.2):
            with suppress(AssertionError):
                pods, now = self._place.get("pods"), time.monotonic()
                for pod in pods:
                    known = self.seen.setdefault(pod["metadata"]["uid"], {"name": pod["metadata"]["name"]})
                    if is_ready(pod):
                        known.setdefault("ready", now)
                    if pod["metadata"].get("deletionTimestamp"):
                        known.setdefault("leaves", now)

    def restarts(self) -> list[tuple[float, float]]:
        """Return for each replaced pod when the deletion of the old one began and when the new one was ready."""
        names = {pod["name"] for pod in self.seen.values()}
        spans = []
        for name in names:
            mine = [pod for pod in self.seen.values() if pod["name"] == name]
            leaves = [pod["leaves"] for pod in mine if "leaves" in pod]
            ready = [pod["ready"] for pod in mine if "leaves" not in pod and "ready" in pod]
            if leaves and ready:
                spans.append((min(leaves), max(ready)))
        return spans


class Life:
    """The life of one cluster. Each part runs once, when a row of the benchmark first needs it.

    `env` is the environment of ansible-playbook, with the collection.
    """

    def __init__(self, home: Path, env: dict[str, str]) -> None:
        self.home, self.env = home, {**env, **ws.cluster_env()}
        self.place = Place(home, prefix="bench")

    def __enter__(self) -> Life:
        return self

    def __exit__(self, *_exc: object) -> None:
        self.place.clean()

    def play(self, *playbooks: str, **variables: Any) -> Cost:
        """Run the playbooks with a single ansible-playbook command, and return its cost."""
        known = {
            "kaiwudb_namespace": self.place.namespace, "kaiwudb_security": "insecure", "kaiwudb_storage_size": "1Gi",
            "kaiwudb_local_path": self.place.local_path, "kaiwudb_waive": ["ranges_steady"], "kaiwudb_soak": 0,
            "kaiwudb_resources": {},
            **{f"kaiwudb_{name}": value for name, value in variables.items()},
        }  # fmt: skip
        named = [f"kaiwudb.kubernetes.{playbook}" for playbook in playbooks]
        command = ["ansible-playbook", "-i", f"{NAME},", *named, "-e", json.dumps(known)]
        return measure(command, self.env, self.home / f"{playbooks[0]}.log")

    @cached_property
    def deployed(self) -> float:
        """Deploy the cluster, and return the seconds until the first SQL answer."""
        return self.play("deploy", "sql", image=IMAGE, replicas=3, query="SELECT 1").wall
