# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""A wait that can only fail ends within 20 s after the first event that shows it.

The message names the pod and the reason, with events and logs.
"""

from __future__ import annotations

import re
import time
from collections.abc import Callable
from dataclasses import dataclass
from datetime import datetime
from typing import Any

import pytest

from tests.support.kind.kindlab import CRASH_IMAGE, VOLUMES, Place, kubectl

pytestmark = [pytest.mark.independent, pytest.mark.subjects("core"), pytest.mark.part("lost-pods")]
LIMIT = 20 + 1  # seconds; one more, because Kubernetes' timestamps have whole seconds
NO_IMAGE = "localhost:1/none:1.2.3"  # no server listens there, so the pull fails at once
IDLE = "idle"  # a storage class without a provisioner
REFUSAL = "ERROR: rpc error: code = Unknown desc = cannot bootstrap this store"
# A database program that refuses `init` and passes all other commands to the real one.
SCRIPT = f"""#!/bin/sh
[ "$1" != init ] || {{ echo "{REFUSAL}" >&2; exit 1; }}
exec /kaiwudb/bin/kwbase "$@"
"""
OVERRIDES = {"spec": {
    "volumes": [{"name": "lab", "configMap": {"name": "refusing", "defaultMode": 0o755}}],
    "containers": [{"name": "kaiwudb", "volumeMounts": [{"name": "lab", "mountPath": "/lab"}]}],
}}  # fmt: skip


def parse_timestamp(stamp):
    return datetime.fromisoformat(stamp.replace("Z", "+00:00")).timestamp()


def is_pod_of(cluster, pod):
    """Return whether a pod runs the cluster's database, or prepares one of its volumes."""
    return re.fullmatch(rf"{cluster}(\.volume)?-\d+", pod)


def first_event_finder(*reasons):
    """Return a function that finds the time of the first event with one of these reasons, for the pods of a cluster."""

    def find_first_event(place, name):
        events = [item for item in place.get("events") if is_pod_of(name, item["involvedObject"]["name"])]
        found = [item for item in events if item["reason"] in reasons]
        assert found, f"no event {reasons}"
        return min(parse_timestamp(item.get("firstTimestamp") or item["eventTime"]) for item in found)

    return find_first_event


def read_first_exit_time(place, name):
    statuses = [item for pod in place.pods(name).values() for item in pod["status"].get("containerStatuses", ())]
    states = [state for item in statuses for state in (item.get("lastState", {}), item["state"])]
    return min(parse_timestamp(state["terminated"]["finishedAt"]) for state in states if "terminated" in state)


def read_last_start_time(place, name):
    states = [pod["status"]["containerStatuses"][0]["state"] for pod in place.pods(name).values()]
    return max(parse_timestamp(state["running"]["startedAt"]) for state in states)


@dataclass(frozen=True)
class Case:
    """A run that cannot succeed.

    `options` are those of the run, and `reason` is the expected reason code. `first` returns the time of the event
    after which the wait is hopeless. `shows` are texts that message and evidence must contain.
    """

    options: dict[str, Any]
    reason: str
    first: Callable[[Place, str], float]
    shows: tuple[str, ...]
    volumes_first: bool = False


CASES = {
    "image": Case({"image": NO_IMAGE}, "image_pull", first_event_finder("Failed"), (NO_IMAGE, "Pull"), volumes_first=True),
    "image-of-volume": Case({"image": NO_IMAGE}, "image_pull", first_event_finder("Failed"), (NO_IMAGE, "Pull")),
    "no-volume": Case({"storage": "dynamic", "storage_class": IDLE}, "unschedulable", first_event_finder("FailedScheduling"),
                      ("PersistentVolumeClaim", "FailedScheduling")),
    "crash": Case({"image": CRASH_IMAGE}, "container_crash", read_first_exit_time, ("crash",)),
    "directory": Case({"local_pv_prepare": "none"}, "volume_mount", first_event_finder("FailedMount"), ("mount", "does not exist", "FailedMount")),
    "init": Case({"binary": "/lab/kwbase", "pod_overrides": OVERRIDES}, "init_refused", read_last_start_time,
                 ("cannot bootstrap this store",)),
}  # fmt: skip


@pytest.fixture(scope="module")
def refusing(place):
    metadata = {"name": "refusing"}
    place.create({"apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata, "data": {"kwbase": SCRIPT}})


@pytest.fixture(scope="module")
def idle():
    body = {"apiVersion": "storage.k8s.io/v1", "kind": "StorageClass", "metadata": {"name": IDLE}}
    kubectl("create", "--filename=-", stdin=body | {"provisioner": "kubernetes.io/no-provisioner"})
    yield
    kubectl("delete", "storageclass", IDLE)


# `make e2e` skips these: another case has the same reason, or the unit tests and test_upgrades.py cover it.
TWINS = ("image-of-volume", "crash", "directory")


@pytest.mark.parametrize(
    "name", [pytest.param(name, marks=[pytest.mark.thorough] if name in TWINS else []) for name in CASES]
)
def test_wait_that_cannot_succeed_fails_within_20_seconds_and_names_the_cause(place, refusing, idle, name):
    case = CASES[name]
    if case.volumes_first:
        place.good(name, module=VOLUMES)
    result = place.start(name, **case.options).wait(180)
    waited = time.time() - case.first(place, name)
    assert result.failed and result.data["reason"] == case.reason, result.msg
    assert waited <= LIMIT, f"ended {waited:.0f} s after the first terminal event: {result.msg}"
    assert is_pod_of(name, result.data["node"]) and result.data["node"] in result.msg
    assert result.data["step"]
    evidence = result.data["evidence"]
    told = result.msg + "\n".join(evidence["events"] + evidence["log"])
    for text in case.shows:
        assert text in told
    assert evidence["events"]
    if case.reason in ("container_crash", "init_refused"):
        assert evidence["log"], "the container ran, so it has last words"


def test_deploy_that_failed_on_a_wrong_image_succeeds_with_the_corrected_one(place):
    if not place.get("statefulset", "image"):  # the test above leaves it behind
        place.good("image", module=VOLUMES)
        place.refused("image", "image_pull", image=NO_IMAGE)
    result = place.good("image", operations=["create", "initialize"])
    assert result.data["cluster"]["nodes_live"] == 3
