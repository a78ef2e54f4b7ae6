# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Storage for the three ways of taking a snapshot. Each function yields the options of a cluster that uses it."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager
from string import Template
from typing import Any

from tests.lab.apiserver.custom_kinds import SNAPSHOTS, custom_kinds
from tests.lab.runner import csi
from tests.lab.runner.workspace import KIND
from tests.support.background import output_of
from tests.support.kind.kindlab import Object, Place, kubectl, on_node, read, until, workers

API = "snapshot.storage.k8s.io/v1"
_HOME = "/var/lib/kaiwudb-disks"
_MOUNT = 'mkdir -p "$2"; [ -e "$1" ] || mknod "$1" b 7 "${1#/dev/loop}"; mount "$1" "$2"'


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


def define_snapshot_kinds() -> None:
    kubectl("apply", "--server-side", "--filename=-", stdin=custom_kinds(*SNAPSHOTS))
    until("the API server has the kinds", lambda: all(read(f"/apis/{API}/{kind}") for kind in SNAPSHOTS[2]))


@contextmanager
def disks_with_snapshots(place: Place) -> Iterator[dict[str, Any]]:
    """Install the real CSI driver and snapshot controller for this namespace."""
    name = place.namespace
    home = f"{_HOME}/{name}"
    manifests = Template((KIND / "csi-driver.yaml.in").read_text()).substitute(csi.list_images(), name=name, home=home)
    output_of(KIND / "load", *csi.list_images().values(), seconds=1200)
    define_snapshot_kinds()
    try:
        kubectl("create", "--filename=-", stdin=manifests)
        kubectl(f"--namespace={name}-csi", "rollout", "status", "daemonsets,deployments", seconds=300)
        yield {"storage": "dynamic", "storage_class": name, "local_path": None}
    finally:
        # The driver must still unmount, and the controllers remove their finalizers.
        place.kubectl("delete", "statefulsets", "--all", "--cascade=orphan", check=False)
        kinds = "pods,volumesnapshots,persistentvolumeclaims"
        place.kubectl("delete", kinds, "--all", "--grace-period=1", "--timeout=120s", check=False, seconds=180)
        kubectl("delete", "--filename=-", "--timeout=120s", stdin=manifests, check=False, seconds=180)
        for volume in list_volumes(place):
            words = ("persistentvolume", volume["metadata"]["name"])
            kubectl("delete", *words, "--wait=false", check=False)
            kubectl("patch", *words, "--type=merge", '--patch={"metadata": {"finalizers": null}}', check=False)
        for worker in workers():
            on_node(worker, "rm", "-rf", home, check=False)


def list_volumes(place: Place) -> list[Object]:
    """Return the PersistentVolumes of the test's own storage class."""
    return [item for item in place.get("persistentvolumes") if item["spec"].get("storageClassName") == place.namespace]
