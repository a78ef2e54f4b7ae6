# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""A storage class whose volumes are real file systems on the workers. They can be full, and grow while they are mounted.

kind has no storage driver that expands volumes. This one mounts a tmpfs for each volume.
"""

from __future__ import annotations

import json
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any

from tests.support.background import repeating
from tests.support.kind.kindlab import bind_to_node, kubectl, on_node, read, workers

_HOME = "/var/lib/kaiwudb-disks"
_MAKE = 'mkdir -p "$1" && mount -t tmpfs -o "size=$2" disk "$1"'
_GROW = 'mount -o "remount,size=$2" "$1"'
_REMOVE = 'umount -l "$1"/*; rm -rf "$1"'


@contextmanager
def growing_disks(namespace: str) -> Iterator[None]:
    """Create and expand the volumes of a namespace's claims, on all workers in turn.

    The storage class and the directory on the workers have the name of the namespace.
    """
    nodes = sorted(workers())

    def provide_volumes() -> None:
        for claim in read(f"/api/v1/namespaces/{namespace}/persistentvolumeclaims")["items"]:
            if claim["spec"].get("storageClassName") == namespace:
                _provide(claim, nodes[int(claim["metadata"]["name"].rpartition("-")[2]) % len(nodes)])

    kind = {"apiVersion": "storage.k8s.io/v1", "kind": "StorageClass", "metadata": {"name": namespace}}
    provisioner = {"provisioner": "kaiwudb.kubernetes/of-a-test", "allowVolumeExpansion": True}
    kubectl("create", "--filename=-", stdin={**kind, **provisioner})
    try:
        with repeating(provide_volumes, 0.5):
            yield
    finally:
        kubectl("delete", "storageclass", namespace, check=False)
        kubectl("delete", "persistentvolumes", f"--selector=disks={namespace}", "--wait=false", check=False)
        for worker in nodes:
            on_node(worker, "sh", "-c", _REMOVE, "sh", f"{_HOME}/{namespace}", check=False)


def _provide(claim: Any, worker: str) -> None:
    """Create the volume of this claim, or expand it to the size that the claim requests."""
    namespace, name = claim["metadata"]["namespace"], claim["metadata"]["name"]
    volume, path = f"{namespace}.{name}", f"{_HOME}/{namespace}/{name}"
    size = claim["spec"]["resources"]["requests"]["storage"]
    capacity = {"capacity": {"storage": size}}
    if not claim["spec"].get("volumeName"):
        if read(f"/api/v1/persistentvolumes/{volume}") is None:
            on_node(worker, "sh", "-ec", _MAKE, "sh", path, size.removesuffix("i"))
            owner = {"apiVersion": "v1", "kind": "PersistentVolumeClaim", "namespace": namespace, "name": name}
            spec = {
                **capacity,
                "accessModes": claim["spec"]["accessModes"],
                "storageClassName": namespace,
                "persistentVolumeReclaimPolicy": "Retain",
                "claimRef": {**owner, "uid": claim["metadata"]["uid"]},
                "local": {"path": path},
                "nodeAffinity": bind_to_node(worker),
            }
            metadata = {"name": volume, "labels": {"disks": namespace}}
            made = {"apiVersion": "v1", "kind": "PersistentVolume", "metadata": metadata, "spec": spec}
            kubectl("create", "--filename=-", stdin=made)
    elif claim["status"].get("phase") == "Bound" and claim["status"]["capacity"]["storage"] != size:
        on_node(worker, "sh", "-ec", _GROW, "sh", path, size.removesuffix("i"))
        kubectl("patch", "persistentvolume", volume, "--type=merge", f"--patch={json.dumps({'spec': capacity})}")
        words = ("patch", "persistentvolumeclaim", name, "--subresource=status", "--type=merge")
        kubectl(f"--namespace={namespace}", *words, f"--patch={json.dumps({'status': capacity})}")
