# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Storage for the three ways of taking a snapshot. Each function yields the options of a cluster that uses it.

The VolumeSnapshots have the real definitions and the real controller. Their driver is played: `tests/lab/snapshots` mounts
directories of the workers, and a thread here provisions and copies them.
"""

from __future__ import annotations

import json
import time
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from typing import Any

from tests.lab.apiserver.custom_kinds import SNAPSHOTS, custom_kinds
from tests.lab.runner.workspace import LAB
from tests.support.background import output_of, repeating, running
from tests.support.kind.kindlab import KUBECONFIG, Place, bind_to_node, kubectl, node_of, on_node, read, workers

API = "snapshot.storage.k8s.io/v1"
_HOME = "/var/lib/kaiwudb-disks"
_MOUNT = 'mkdir -p "$2"; [ -e "$1" ] || mknod "$1" b 7 "${1#/dev/loop}"; mount "$1" "$2"'
_COPY = 'rm -rf "$2"; cp -a "$1" "$2"'
_RUN_DRIVER = 'echo $$ > "$1/pid"; exec "$1/snapshot-driver" "$2" "$3" "$4"'
_END_DRIVER = 'kill "$(cat "$1/pid")"; rm -rf "$1" "$2"'


@contextmanager
def plain_disks(_place: Place) -> Iterator[dict[str, Any]]:
    yield {}


@contextmanager
def xfs_disks(place: Place) -> Iterator[dict[str, Any]]:
    """Mount one XFS file system on all workers, where the local volumes will be."""
    file = place.home / "xfs"
    output_of("truncate", "--size=16G", file)
    output_of("mkfs.xfs", "-m", "reflink=1", file)
    device = output_of("losetup", "--find", "--show", file).strip()
    try:
        for worker in workers():
            on_node(worker, "sh", "-ec", _MOUNT, "sh", device, place.local_path)
        yield {}
    finally:
        for worker in workers():
            on_node(worker, "umount", "--lazy", place.local_path, check=False)
        output_of("losetup", "--detach", device)  # when the last pod has ended
        file.unlink()


@contextmanager
def disks_with_snapshots(place: Place) -> Iterator[dict[str, Any]]:
    name, home = place.namespace, f"{_HOME}/{place.namespace}"
    socket = f"/var/lib/kubelet/plugins_registry/{name}.sock"
    metadata = {"name": name, "labels": {"disks": name}}
    classes = [
        {"apiVersion": "storage.k8s.io/v1", "kind": "CSIDriver", "spec": {"attachRequired": False, "fsGroupPolicy": "File"}},
        {"apiVersion": "storage.k8s.io/v1", "kind": "StorageClass", "provisioner": name},
        {"apiVersion": API, "kind": "VolumeSnapshotClass", "driver": name, "deletionPolicy": "Delete"},
    ]  # fmt: skip
    with ExitStack() as stack:
        kubectl("apply", "--server-side", "--filename=-", stdin=custom_kinds(*SNAPSHOTS))
        kubectl(
            "wait", "--for=condition=Established", *(f"crd/{kind}.snapshot.storage.k8s.io" for kind in SNAPSHOTS[2])
        )
        kinds = "csidrivers,storageclasses,volumesnapshotclasses,persistentvolumes"
        stack.callback(kubectl, "delete", kinds, f"--selector=disks={name}", "--wait=false", check=False)
        for item in classes:
            kubectl("create", "--filename=-", stdin={**item, "metadata": metadata})
        for worker in workers():
            on_node(worker, "mkdir", "-p", home)
            output_of("docker", "cp", LAB / "bin" / "snapshot-driver", f"{worker}:{home}/")
            output_of("docker", "exec", "--detach", worker, "sh", "-c", _RUN_DRIVER, "sh", home, name, worker, socket)
            stack.callback(on_node, worker, "sh", "-c", _END_DRIVER, "sh", home, socket, check=False)
        controller = [LAB / "bin" / "snapshot-controller", f"--kubeconfig={KUBECONFIG}"]
        stack.enter_context(running(controller, place.home / "snapshot-controller.log"))
        stack.enter_context(repeating(lambda: _play_driver(name), 0.5))
        stack.callback(place.clean)  # while the driver can still unmount, and the controller remove its finalizers
        yield {"storage": "dynamic", "storage_class": name, "local_path": None}


def _play_driver(driver: str) -> None:
    for claim in (read(f"/api/v1/namespaces/{driver}/persistentvolumeclaims") or {"items": []})["items"]:
        volume = f"{driver}.{claim['metadata']['uid']}"
        if not claim["spec"].get("volumeName") and read(f"/api/v1/persistentvolumes/{volume}") is None:
            _provision(driver, claim, volume)
    for volume in read("/api/v1/persistentvolumes", f"disks={driver}")["items"]:
        if (volume["status"].get("phase"), volume["spec"]["persistentVolumeReclaimPolicy"]) == ("Released", "Delete"):
            kubectl("delete", "persistentvolume", volume["metadata"]["name"], "--ignore-not-found")
    for content in read(f"/apis/{API}/volumesnapshotcontents")["items"]:
        if content["spec"]["driver"] == driver:
            _cut_or_delete(driver, content)


def _provision(driver: str, claim: Any, name: str) -> None:
    nodes, path = sorted(workers()), f"{_HOME}/{driver}/{name}"
    worker = nodes[int(claim["metadata"]["name"].rpartition("-")[2]) % len(nodes)]
    if source := claim["spec"].get("dataSource"):
        snapshot = read(f"/apis/{API}/namespaces/{driver}/volumesnapshots/{source['name']}")
        content = snapshot["status"]["boundVolumeSnapshotContentName"]
        on_node(worker, "sh", "-ec", _COPY, "sh", f"{_HOME}/{driver}/{content}", path)
    else:
        on_node(worker, "mkdir", "-p", path)
    owner = {name: claim["metadata"][name] for name in ("namespace", "name", "uid")}
    spec = {
        "capacity": claim["spec"]["resources"]["requests"],
        "accessModes": claim["spec"]["accessModes"],
        "storageClassName": driver,
        "persistentVolumeReclaimPolicy": "Delete",
        "claimRef": {"apiVersion": "v1", "kind": "PersistentVolumeClaim", **owner},
        "csi": {"driver": driver, "volumeHandle": path},
        "nodeAffinity": bind_to_node(worker),
    }
    metadata = {"name": name, "labels": {"disks": driver}, "annotations": {"pv.kubernetes.io/provisioned-by": driver}}
    kubectl("create", "--filename=-", stdin={"apiVersion": "v1", "kind": "PersistentVolume", "metadata": metadata, "spec": spec})  # fmt: skip


def _cut_or_delete(driver: str, content: Any) -> None:
    name, source = content["metadata"]["name"], content["spec"]["source"]["volumeHandle"]
    patch = ("patch", "volumesnapshotcontent", name, "--type=merge")
    if content["metadata"].get("deletionTimestamp"):
        kubectl(*patch, '--patch={"metadata": {"finalizers": null}}', check=False)
    elif "status" not in content:
        volume = read(f"/api/v1/persistentvolumes/{source.rpartition('/')[2]}")
        on_node(node_of(volume), "sh", "-ec", _COPY, "sh", source, f"{_HOME}/{driver}/{name}")
        status = {"snapshotHandle": name, "creationTime": time.time_ns(), "readyToUse": True}
        kubectl(*patch, "--subresource=status", f"--patch={json.dumps({'status': status})}")
