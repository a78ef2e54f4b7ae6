# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Scheduled backups with a single variable.

A CronJob makes them in a plain Python image, and the status reports them.
"""

import pytest

from tests.support.kind.controller_image import build_python_image
from tests.support.kind.kindlab import INFO, default_class, until, workers

NAME, IMAGE = "orders", "python:3.13"
CLAIM = {
    "apiVersion": "v1",
    "kind": "PersistentVolumeClaim",
    "metadata": {"name": "night"},
    "spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}},
}
# The storage normally sets the owner of the directory. Here each Kubernetes node has its own directory, so a pod sets it.
MOUNT = {"name": "night", "mountPath": "/night"}
OWNER = {
    "restartPolicy": "Never",
    "containers": [{"name": "owner", "image": IMAGE, "command": ["chown", "1000", "/night"], "volumeMounts": [MOUNT]}],
    "volumes": [{"name": "night", "persistentVolumeClaim": {"claimName": "night"}}],
}

pytestmark = [
    pytest.mark.thorough,
    pytest.mark.subjects("buckets", "backups"),
    pytest.mark.part("security"),
    pytest.mark.needs("busybox", "psql"),
]


def count_succeeded_pods(place):
    return sum(pod["status"]["phase"] == "Succeeded" for pod in place.get("pod"))


def read_backup_status(place):
    return place.good(NAME, module=INFO).data["backup"]


def test_scheduled_backups_never_overlap_and_are_suspended_while_the_cluster_is_stopped(place, tmp_path):
    if default_class() is None:
        pytest.skip("this Kubernetes cluster has no default storage class")
    build_python_image(IMAGE, tmp_path / "root")
    place.create(CLAIM)
    for node in workers():
        spec = OWNER | {"nodeName": node}
        place.create({"apiVersion": "v1", "kind": "Pod", "metadata": {"name": node}, "spec": spec})
    until("the claim has its owner", lambda: count_succeeded_pods(place) == len(workers()), 60)
    asked = {"replicas": "3", "backup_schedule": "daily 02:30", "backup_claim": "night", "backup_options": {}}
    place.good(NAME, **asked)
    until("the first backup is made", lambda: read_backup_status(place)["last"], 180, 1)
    place.sql(NAME, "CREATE DATABASE shop; CREATE TABLE shop.sales (id INT PRIMARY KEY)")
    place.sql(NAME, "INSERT INTO shop.sales SELECT i FROM generate_series(1, 300) AS g(i)")
    place.kubectl("create", "job", "second", "--from=cronjob/orders-backups")
    until("the second one has its rows", lambda: read_backup_status(place)["last"]["rows"] == 300, 180, 1)
    for name in ("third", "fourth"):
        place.kubectl("create", "job", name, "--from=cronjob/orders-backups")
    together, made = set(), set()

    def have_both_jobs_succeeded():
        pods = place.get("pod", selector="app.kubernetes.io/component=backup")
        together.add(sum(pod["status"]["phase"] == "Running" for pod in pods))
        made.update(pod["metadata"]["labels"]["job-name"] for pod in pods if pod["status"]["phase"] == "Succeeded")
        return made >= {"third", "fourth"}

    until("two more are made", have_both_jobs_succeeded, 180, 0.1)
    assert max(together) == 1, "never two side by side"
    assert not place.good(NAME, **asked).data["changed"]
    for state, suspended in (("stopped", True), ("started", False)):
        place.good(NAME, state=state)
        assert place.get("cronjob", "orders-backups")["spec"]["suspend"] is suspended
    place.good(NAME, backup_schedule="")
    until("nothing of it is left", lambda: place.get("cronjob", "orders-backups") is None, 60)
