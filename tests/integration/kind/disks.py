# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""A storage class whose volumes are real file systems on the workers. They can be full, and grow while they are mounted.

kind has no storage driver that expands volumes. This one mounts a tmpfs for each volume.
"""

from __future__ import annotations

import json
import threading
from typing import Any

from kindlab import kubectl, on_node, read, workers

_MAKE = 'mkdir -p "$1" && mount -t tmpfs -o "size=$2" disk "$1"'
_GROW = 'mount -o "remount,size=$2" "$1"'
_REMOVE = 'umount -l "$1"/*; rm -rf "$1"'


class GrowingDisks:
    """Creates and expands the volumes of a namespace's claims. Use as a context manager.

    The storage class and the directory on the workers have the name of the namespace.

    Args:
        on: the workers that get the volumes in turn; without it, all.
    """

    def __init__(self, namespace: str, on: tuple[str, ...] = ()) -> None:
        self.name, self.workers = namespace, on or tuple(sorted(workers()))
        self._home = f"/var/lib/kaiwudb-disks/{namespace}"
        self._over = threading.Event()
        self._thread = threading.Thread(target=self._provide_volumes_until_closed, daemon=True)
        self.failed: list[BaseException] = []

    def __enter__(self) -> GrowingDisks:
        metadata = {"name": self.name}
        kind = {"apiVersion": "storage.k8s.io/v1", "kind": "StorageClass", "metadata": metadata}
        provisioner = {"provisioner": "kaiwudb.kubernetes/of-a-test", "allowVolumeExpansion": True}
        kubectl("create", "--filename=-", stdin={**kind, **provisioner})
        self._thread.start()
        return self

    def __exit__(self, *_how: object) -> None:
        self._over.set()
        self._thread.join(60)
        kubectl("delete", "storageclass", self.name, check=False)
        kubectl("delete", "persistentvolumes", f"--selector=disks={self.name}", "--wait=false", check=False)
        for worker in self.workers:
            on_node(worker, "sh", "-c", _REMOVE, "sh", self._home, check=False)
        assert not self.failed, self.failed

    def _provide_volumes_until_closed(self) -> None:
        try:
            while not self._over.wait(0.5):
                for claim in read(f"/api/v1/namespaces/{self.name}/persistentvolumeclaims")["items"]:
                    if claim["spec"].get("storageClassName") == self.name:
                        self._provide(claim)
        except BaseException as error:  # raised again in the thread that waits
            self.failed.append(error)

    def _provide(self, claim: Any) -> None:
        """Create the volume of this claim, or expand it to the size that the claim requests."""
        name, size = claim["metadata"]["name"], claim["spec"]["resources"]["requests"]["storage"]
        volume = f"{self.name}.{name}"
        worker = self.workers[int(name.rpartition("-")[2]) % len(self.workers)]
        if not claim["spec"].get("volumeName"):
            if read(f"/api/v1/persistentvolumes/{volume}") is None:
                self._run_script(worker, _MAKE, name, size)
                kubectl("create", "--filename=-", stdin=self._build_volume(volume, claim, worker))
        elif claim["status"].get("phase") == "Bound" and claim["status"]["capacity"]["storage"] != size:
            self._run_script(worker, _GROW, name, size)
            grown: Any = {"capacity": {"storage": size}}
            kubectl("patch", "persistentvolume", volume, "--type=merge", f"--patch={json.dumps({'spec': grown})}")
            words = ("patch", "persistentvolumeclaim", name, "--subresource=status", "--type=merge")
            kubectl(f"--namespace={self.name}", *words, f"--patch={json.dumps({'status': grown})}")

    def _run_script(self, worker: str, script: str, name: str, size: str) -> None:
        on_node(worker, "sh", "-ec", script, "sh", f"{self._home}/{name}", size.removesuffix("i"))

    def _build_volume(self, name: str, claim: Any, worker: str) -> Any:
        here = {"key": "kubernetes.io/hostname", "operator": "In", "values": [worker]}
        owner = {key: claim["metadata"][key] for key in ("name", "namespace", "uid")}
        return {
            "apiVersion": "v1",
            "kind": "PersistentVolume",
            "metadata": {"name": name, "labels": {"disks": self.name}},
            "spec": {
                "capacity": dict(claim["spec"]["resources"]["requests"]),
                "accessModes": claim["spec"]["accessModes"],
                "storageClassName": self.name,
                "persistentVolumeReclaimPolicy": "Retain",
                "claimRef": {"apiVersion": "v1", "kind": "PersistentVolumeClaim", **owner},
                "local": {"path": f"{self._home}/{claim['metadata']['name']}"},
                "nodeAffinity": {"required": {"nodeSelectorTerms": [{"matchExpressions": [here]}]}},
            },
        }
