# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""A storage class whose volumes belong to a zone."""

import json
import subprocess
from contextlib import contextmanager

from tests.lab.runner.workspace import LAB
from tests.support.kind.kindlab import IMAGE, KUBECONFIG, kubectl

CLASS, NAMESPACE, PROVISIONER = "zonal", "kube-system", "disks.cloud.test/zonal"
ZONE = "topology.kubernetes.io/zone"
HELPER = {
    "metadata": {"name": "disk"},
    "spec": {"containers": [{"name": "disk", "image": IMAGE, "imagePullPolicy": "Never"}]},
}
SETTINGS = {
    "apiVersion": "v1",
    "kind": "ConfigMap",
    "metadata": {"name": "local-path-config", "namespace": NAMESPACE},
    "data": {
        "config.json": json.dumps(
            {"nodePathMap": [{"node": "DEFAULT_PATH_FOR_NON_LISTED_NODES", "paths": ["/mnt/zone"]}]}
        ),
        "setup": 'mkdir -p "$VOL_DIR/lost+found"',  # like a new file system, into which only root can write
        "teardown": 'rm -rf "$VOL_DIR"',
        "helperPod.yaml": json.dumps(HELPER),
    },
}
STORAGE_CLASS = {
    "apiVersion": "storage.k8s.io/v1",
    "kind": "StorageClass",
    "metadata": {"name": CLASS, "annotations": {"defaultVolumeType": "local"}},
    "provisioner": PROVISIONER,
    "volumeBindingMode": "WaitForFirstConsumer",
    "parameters": {"nodeAffinityKey": ZONE},
}


@contextmanager
def provide_zonal_disks():
    """Make this the only storage class, and run its provisioner."""
    kubectl("delete", "storageclasses", "--all")
    for item in (SETTINGS, STORAGE_CLASS):
        kubectl("apply", "--filename=-", stdin=item)
    argv = [
        "local-path-provisioner", "start", f"--kubeconfig={KUBECONFIG}", f"--namespace={NAMESPACE}",
        f"--provisioner-name={PROVISIONER}", f"--helper-image={IMAGE}", "--service-account-name=default", "--health-port=0",
    ]  # fmt: skip
    with (LAB / "log" / "provisioner.log").open("w") as log, subprocess.Popen(argv, stderr=log) as process:
        try:
            yield
        finally:
            process.kill()
