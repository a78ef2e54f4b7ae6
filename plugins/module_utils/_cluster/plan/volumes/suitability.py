# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Warns of storage that does not suit the database: shared file systems, and disks that are too small. Pure."""

from __future__ import annotations

import re
import typing as t

from ...._common.quantities import format_bytes, parse_quantity
from ...._common.types import Object
from ...._common.wording import user_option_name
from ...spec.options import BY_NAME
from ...spec.spec import Spec
from ...state.engine_health import Store
from ...state.observed import Observed
from ..step import Step, VolumeStep

# Words in the names of provisioners. Block devices, such as Ceph's RBD, carry a local file system.
_SHARED_FILE_SYSTEM = re.compile(
    r"nfs|cifs|cephfs|gluster|juicefs|lustre|filestore|azure-file|file\.csi\.azure|\b(smb|efs|fsx|cfs|sfsturbo|nas|nasplugin)\b",
    re.IGNORECASE,
)
# Drivers that offer both files and block devices are told which in one of these parameters.
_KIND_PARAMETERS = (
    "protocol",
    "backendType",
    "fsType",
    "csi.storage.k8s.io/fstype",
    "csi.storage.k8s.io/csi-driver-name",
)
_USABLE_SHARE = 0.9  # a file system is a little smaller than its disk


def warn_of_shared_file_system(spec: Spec, storage_class: Object) -> list[str]:
    """Return a warning if the storage class provides NFS or the like, as far as its driver shows that."""
    parameters = storage_class.get("parameters") or {}
    hints = [storage_class.get("provisioner"), *map(parameters.get, _KIND_PARAMETERS)]
    hint = next((text for text in hints if text and _SHARED_FILE_SYSTEM.search(text)), None)
    if hint is None:
        return []
    return [
        f"{spec.name}: storage class {storage_class['metadata']['name']} is a network file system ({hint}), which KWDB "
        "advises against: all copies may be on one server, and time series may crash the nodes. Before you store data, "
        f"choose a {user_option_name('storage_class')} with block devices, or set {user_option_name('storage')} to local."
    ]


def warn_of_size_beyond_stores(spec: Spec, observed: Observed, stores: t.Iterable[Store]) -> list[str]:
    """Return a warning if `storage_size` exceeds the disk that a database node reports."""
    capacities = {store.node: store.capacity for store in stores}
    disks = {
        f"the disk of {pod}": capacities.get(node.id, 0)
        for pod in observed.expected_pods()[: spec.replicas]
        if (node := observed.database_node_of(pod))
    }
    return _warn_of_smallest_disk(spec, disks, "Enlarge the disk")


def warn_of_size_beyond_system_disks(spec: Spec, steps: t.Iterable[Step], kube_nodes: t.Iterable[Object]) -> list[str]:
    """Return a warning if a new local volume exceeds the kubelet's disk, and nothing suggests that it gets another."""
    if spec.local_path != BY_NAME["local_path"].default or spec.local_pv_prepare != "pod":
        return []
    homes = {step.choice.node for step in steps if isinstance(step, VolumeStep)}
    disks = {
        f"the system disk of {name}": int(parse_quantity(size))
        for node in kube_nodes
        if (name := node["metadata"]["name"]) in homes
        and (size := node.get("status", {}).get("capacity", {}).get("ephemeral-storage"))
    }
    return _warn_of_smallest_disk(spec, disks, f"Make sure that a larger disk is mounted at {spec.local_path}")


def _warn_of_smallest_disk(spec: Spec, bytes_by_disk: t.Mapping[str, int], remedy: str) -> list[str]:
    needed = _USABLE_SHARE * float(parse_quantity(spec.storage_size))
    too_small = [(size, disk) for disk, size in bytes_by_disk.items() if 0 < size < needed]
    if not too_small:
        return []
    size, disk = min(too_small)
    return [
        f"{spec.name}: {user_option_name('storage_size')} is {spec.storage_size}, but {disk} has only "
        f"{format_bytes(size)}. {remedy}, or choose a smaller size."
    ]
