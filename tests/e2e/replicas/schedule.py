# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Scheduled backups of a site, which tests start by hand."""

import itertools
from pathlib import PurePosixPath

from tests.e2e.replicas.cluster import NAME
from tests.support.kind.kindlab import on_node, until, workers


class Schedule:
    """The scheduled backups of a site, of which one is kept, in a directory of one Kubernetes node."""

    def __init__(self, site):
        self.place = site.place
        self.kube_node = min(workers())
        self.path = f"{self.place.local_path}/night"
        self.numbers = itertools.count()
        self._create_claim()
        site.options |= {"backup_schedule": "sunday 03:00", "backup_claim": "night", "backup_keep": 1}
        site.must_play("deploy")
        until("the first backup is made", self.list_backups, 300, 1)

    def _create_claim(self):
        on_node(self.kube_node, "install", "-d", "-o", "1000", self.path)
        namespace = self.place.namespace
        size = {"storage": "1Gi"}
        common = {"accessModes": ["ReadWriteOnce"], "storageClassName": namespace}
        term = {"matchExpressions": [{"key": "kubernetes.io/hostname", "operator": "In", "values": [self.kube_node]}]}
        affinity = {"required": {"nodeSelectorTerms": [term]}}
        volume = common | {"capacity": size, "local": {"path": self.path}, "nodeAffinity": affinity}
        metadata = {"name": f"{namespace}-night", "labels": {"kaiwudb.kubernetes/namespace": namespace}}
        self.place.create({"apiVersion": "v1", "kind": "PersistentVolume", "metadata": metadata, "spec": volume})
        claim = {"metadata": {"name": "night"}, "spec": common | {"resources": {"requests": size}}}
        self.place.create({"apiVersion": "v1", "kind": "PersistentVolumeClaim", **claim})

    def back_up(self):
        """Make a backup, and return the output of its pod."""
        job = f"again-{next(self.numbers)}"
        self.place.kubectl("create", "job", job, f"--from=cronjob/{NAME}-backups")
        until("the backup has succeeded", lambda: self.place.get("job", job)["status"].get("succeeded"), 300, 1)
        return self.place.kubectl("logs", f"job/{job}")

    def list_backups(self):
        paths = map(PurePosixPath, on_node(self.kube_node, "find", self.path, "-name", "manifest.json").split())
        return sorted(path.parent.name for path in paths)
