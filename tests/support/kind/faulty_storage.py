# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Storage with faults that the real driver does not have. A thread plays provisioner, resizer and snapshot controller."""

from __future__ import annotations

import time
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field

from tests.support.background import repeating
from tests.support.kind.kindlab import Object, Place, bind_to_node, kubectl, on_node, read, workers
from tests.support.kind.snapshot_storage import API, define_snapshot_kinds

REFUSAL = "the pool cannot restore this snapshot"
_ANY_NODE = {"required": {"nodeSelectorTerms": [{"matchExpressions": [{"key": "kubernetes.io/os", "operator": "Exists"}]}]}}  # fmt: skip


@dataclass
class FaultyStorage:
    """Volumes and snapshots that are directories of one worker. A test may change the faults at any time."""

    volume_seconds: float = 0
    busy_seconds: float = 0  # for which each attempt to take a snapshot fails, from the first one on
    upload_seconds: float = 0
    upload_error: str = ""  # as with the real sidecar, it is shown until the snapshot is ready
    has_controller: bool = True
    can_restore: bool = True
    can_restore_larger: bool = True
    names_node: bool = True  # if not, a pod may go to any worker, and cannot mount the volume there
    worker: str = field(default_factory=lambda: max(workers()))
    _first_seen: dict[str, float] = field(default_factory=dict)

    @contextmanager
    def __call__(self, place: Place) -> Iterator[Object]:
        """Yield the options of a cluster that uses this storage."""
        name = place.namespace
        define_snapshot_kinds()
        classes: list[Object] = [
            {"apiVersion": "storage.k8s.io/v1", "kind": "StorageClass", "provisioner": name, "allowVolumeExpansion": True},
            {"apiVersion": API, "kind": "VolumeSnapshotClass", "driver": name, "deletionPolicy": "Delete"},
        ]  # fmt: skip
        try:
            for item in classes:
                place.create({**item, "metadata": {"name": name, "labels": {"disks": name}}})
            with repeating(lambda: self._reconcile(place), 1):
                yield {"storage": "dynamic", "storage_class": name, "local_path": None}
        finally:
            kinds = "storageclasses,volumesnapshotclasses,persistentvolumes"
            kubectl("delete", kinds, f"--selector=disks={name}", "--wait=false", check=False)

    def _reconcile(self, place: Place) -> None:
        for claim in place.get("persistentvolumeclaims"):
            if not claim["spec"].get("volumeName"):
                self._provision(place, claim)
            elif claim["status"].get("capacity") not in (None, size := claim["spec"]["resources"]["requests"]):
                place.patch("persistentvolume", claim["spec"]["volumeName"], {"spec": {"capacity": size}})
                _set_status(place, "persistentvolumeclaim", claim, {"capacity": size})
        for volume in place.get("persistentvolumes", selector=f"disks={place.namespace}"):
            if volume["status"]["phase"] == "Released" and volume["spec"]["persistentVolumeReclaimPolicy"] == "Delete":
                kubectl("delete", "persistentvolume", volume["metadata"]["name"], "--ignore-not-found")
        if self.has_controller:
            for snapshot in read(f"/apis/{API}/namespaces/{place.namespace}/volumesnapshots")["items"]:
                self._cut_and_upload(place, snapshot)

    def _measure_age(self, item: Object) -> float:
        now = time.monotonic()
        return now - self._first_seen.setdefault(item["metadata"]["uid"], now)

    def _provision(self, place: Place, claim: Object) -> None:
        name = f"pvc-{claim['metadata']['uid']}"
        if self._measure_age(claim) < self.volume_seconds or place.get("persistentvolume", name):
            return
        path = f"{place.local_path}/{name}"
        size = claim["spec"]["resources"]["requests"]
        owner = {
            "kind": "PersistentVolumeClaim",
            **{key: claim["metadata"][key] for key in ("namespace", "name", "uid")},
        }
        if source := claim["spec"].get("dataSource"):
            snapshot = read(f"/apis/{API}/namespaces/{place.namespace}/volumesnapshots/{source['name']}")
            if not snapshot or not snapshot.get("status", {}).get("readyToUse"):
                return
            fits = self.can_restore_larger or size["storage"] == snapshot["status"]["restoreSize"]
            if not (self.can_restore and fits):
                _report_refusal(place, owner)
                return
            on_node(self.worker, "cp", "-a", f"{place.local_path}/{snapshot['metadata']['uid']}", path)
        else:
            on_node(self.worker, "mkdir", "-p", path)
        spec = {
            "capacity": size,
            "accessModes": claim["spec"]["accessModes"],
            "storageClassName": place.namespace,
            "persistentVolumeReclaimPolicy": "Delete",
            "claimRef": owner,
            "local": {"path": path},
            "nodeAffinity": bind_to_node(self.worker) if self.names_node else _ANY_NODE,
        }
        annotations = {"pv.kubernetes.io/provisioned-by": place.namespace}
        metadata = {"name": name, "labels": {"disks": place.namespace}, "annotations": annotations}
        place.create({"apiVersion": "v1", "kind": "PersistentVolume", "metadata": metadata, "spec": spec})

    def _cut_and_upload(self, place: Place, snapshot: Object) -> None:
        now = time.monotonic()
        if now - self._first_seen.setdefault("snapshots", now) < self.busy_seconds:
            _set_status(place, "volumesnapshot", snapshot, {"error": {"message": "the pool is busy"}})
            return
        if "creationTime" not in snapshot.get("status", {}):
            claim = place.get("persistentvolumeclaim", snapshot["spec"]["source"]["persistentVolumeClaimName"])
            paths = [
                f"{place.local_path}/{name}" for name in (claim["spec"]["volumeName"], snapshot["metadata"]["uid"])
            ]
            on_node(self.worker, "cp", "-a", *paths, check=False)  # files vanish while the database runs
            status = {
                "creationTime": snapshot["metadata"]["creationTimestamp"],
                "restoreSize": claim["status"]["capacity"]["storage"],
                "readyToUse": False,
                "error": {"message": self.upload_error} if self.upload_error else None,
            }
            _set_status(place, "volumesnapshot", snapshot, status)
        elif not snapshot["status"]["readyToUse"] and self._measure_age(snapshot) >= self.upload_seconds:
            _set_status(place, "volumesnapshot", snapshot, {"readyToUse": True, "error": None})


def _set_status(place: Place, kind: str, item: Object, status: Object) -> None:
    """Patch the status of an object, unless it has just been deleted."""
    words = ("patch", kind, item["metadata"]["name"], "--subresource=status", "--type=merge", "--patch-file=/dev/stdin")
    place.kubectl(*words, stdin={"status": status}, check=False)


def _report_refusal(place: Place, claim: Object) -> None:
    if read(f"/api/v1/namespaces/{place.namespace}/events/{claim['uid']}") is None:
        now = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime())
        event = {"type": "Warning", "reason": "ProvisioningFailed", "message": REFUSAL, "lastTimestamp": now}
        place.create({"apiVersion": "v1", "kind": "Event", "metadata": {"name": claim["uid"]}, "involvedObject": claim, **event})  # fmt: skip
