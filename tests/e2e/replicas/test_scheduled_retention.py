# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""On the real database: scheduled backups cannot read the logs, but keep the backup from before a crash."""

import itertools
from pathlib import PurePosixPath

import pytest

from tests.e2e.replicas.cluster import NAME, Site
from tests.e2e.replicas.wrong_values import mix_up_devices
from tests.support.kind.controller_image import build_python_image
from tests.support.kind.kindlab import IMAGE, on_node, temporary_place, until, workers

pytestmark = [
    pytest.mark.thorough,
    pytest.mark.subjects("series", "backups"),
    pytest.mark.part("replicas-faults"),
    pytest.mark.needs("docker", "real", "busybox", "psql"),
]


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


@pytest.fixture
def place(tmp_path):
    build_python_image("python:3.13", tmp_path / "root")
    with temporary_place(tmp_path) as own:
        yield own


def test_backup_from_before_a_crash_stays_until_the_logs_are_read(place):
    site = Site(place, IMAGE, seed=1)
    site.readings.write_history(10_000)
    schedule = Schedule(site)
    schedule.back_up()
    [good] = schedule.list_backups()
    mix_up_devices(site, [0])
    if site.check_replicas()["answer"] == "equal":  # this check stores nothing
        pytest.skip("this release does not mix up devices")
    for _backup in range(2):
        assert f"backup {good} stays, because a node has started" in schedule.back_up()
        assert schedule.list_backups()[:-1] == [good]

    site.must_play("replace_node", node=f"{NAME}-0")
    assert "stays" not in schedule.back_up()
    assert len(schedule.list_backups()) == 1
