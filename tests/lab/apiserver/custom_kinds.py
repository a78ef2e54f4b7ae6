# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""The CustomResourceDefinitions of other projects, from the Go modules that contain them."""

from __future__ import annotations

import json
import subprocess
from pathlib import Path
from typing import Any

import yaml

# Go module, beginning of its files, and the definitions that the collection uses.
CERT_MANAGER = (
    "github.com/cert-manager/cert-manager@v1.19.1",
    "deploy/crds/cert-manager.io_",
    ("certificaterequests", "certificates", "clusterissuers", "issuers"),
)
PROMETHEUS_OPERATOR = (
    "github.com/prometheus-operator/prometheus-operator@v0.84.0",
    "example/prometheus-operator-crd/monitoring.coreos.com_",
    ("podmonitors", "prometheusrules"),
)
SNAPSHOTS = (
    "github.com/kubernetes-csi/external-snapshotter/client/v8@v8.7.0",
    "config/crd/snapshot.storage.k8s.io_",
    ("volumesnapshotclasses", "volumesnapshotcontents", "volumesnapshots"),
)


def custom_kinds(module: str, path: str, names: tuple[str, ...]) -> dict[str, Any]:
    """Return a List of CustomResourceDefinitions."""
    argv = ["go", "mod", "download", "-json", module]
    told = json.loads(subprocess.run(argv, cwd="/", capture_output=True, timeout=300, check=True).stdout)
    files = [Path(told["Dir"], f"{path}{name}.yaml") for name in names]
    kinds = [yaml.safe_load(file.read_text(encoding="utf-8")) for file in files]
    return {"apiVersion": "v1", "kind": "List", "items": kinds}
