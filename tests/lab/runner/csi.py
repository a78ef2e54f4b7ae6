# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""The images of Kubernetes' CSI driver for host paths, of its sidecars and of the snapshot controller."""

from __future__ import annotations

import os
import shutil
import subprocess

_RELEASES = {
    "KAIWUDB_CSI_DRIVER_IMAGE": "hostpathplugin:v1.17.1",
    "KAIWUDB_CSI_REGISTRAR_IMAGE": "csi-node-driver-registrar:v2.17.0",
    "KAIWUDB_CSI_PROVISIONER_IMAGE": "csi-provisioner:v6.3.0",
    "KAIWUDB_CSI_RESIZER_IMAGE": "csi-resizer:v2.2.1",
    "KAIWUDB_CSI_SNAPSHOTTER_IMAGE": "csi-snapshotter:v8.6.0",
    "KAIWUDB_CSI_CONTROLLER_IMAGE": "snapshot-controller:v8.6.0",
}


def list_images() -> dict[str, str]:
    """Return the images by their variables."""
    return {name: os.environ.get(name) or f"registry.k8s.io/sig-storage/{image}" for name, image in _RELEASES.items()}


def describe_missing_image() -> str:
    """Return the first image that the local Docker lacks, with its variable; an empty text if it has all."""
    for variable, image in list_images().items():
        argv = ["docker", "image", "inspect", image]
        if not shutil.which("docker") or subprocess.run(argv, capture_output=True, check=False).returncode:
            return f"{image} ({variable})"
    return ""
