# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Volumes grow in place if their storage class allows it, without restarting a pod. A run reports what it waits for, and fails at once if a size is impossible.

kind has no driver that resizes volumes, so the test simulates one. The class is the cluster's default with
`allowVolumeExpansion`. The test writes the fields that the CSI external-resizer and the kubelet would write: capacity
of the volume; conditions, allocatedResourceStatuses and capacity of the claim. The API server, its admission and the
collection are real, but no disk really grows.
"""

import time

import pytest

from tests.support.background import repeating
from tests.support.kind.kindlab import default_class, kubectl

NAME = "kw"
CLAIMS = [f"datadir-{NAME}-{ordinal}" for ordinal in range(3)]
EXPAND = f"expand/{NAME}"
NO_ROOM = "rpc error: code = OutOfRange desc = no disk is that large"

pytestmark = [pytest.mark.thorough, pytest.mark.subjects("volumes"), pytest.mark.part("volumes")]


@pytest.fixture(scope="module")
def three_nodes(place):
    """Create a cluster of three nodes on a new storage class."""
    found = default_class()
    if found is None:
        pytest.skip("this Kubernetes cluster has no default storage class")
    mine = {**found, "metadata": {"name": f"{place.namespace}-expands"}, "allowVolumeExpansion": True}
    place.create(mine)
    try:
        del place.defaults["local_path"]
        place.defaults.update(storage="dynamic", storage_class=mine["metadata"]["name"])
        place.good(NAME, replicas="3")
        yield
    finally:
        kubectl("delete", "storageclass", mine["metadata"]["name"], check=False)


def resizer(place, *, pending=(), infeasible=False):
    """Simulate the external-resizer and the kubelet until the end of the block.

    Source: https://github.com/kubernetes-csi/external-resizer (pkg/controller/resize_status.go). `pending` are claims
    whose file system grows only after a restart of their pod. `infeasible`: whether the driver refuses every size.
    """

    def patch_status(name, status):
        place.patch("persistentvolumeclaim", name, {"status": status}, "--subresource=status")

    def set_condition(name, condition, phase, message=""):
        told = [{"type": condition, "status": "True", "message": message}]
        patch_status(name, {"conditions": told, "allocatedResourceStatuses": {"storage": phase}})

    def resize(name):
        claim = place.get("persistentvolumeclaim", name)
        wanted = claim["spec"]["resources"]["requests"]["storage"]
        waits = claim["status"].get("allocatedResourceStatuses") == {"storage": "NodeResizePending"}
        if claim["status"]["capacity"]["storage"] == wanted or (waits and name in pending):
            return
        if infeasible:
            why = f"failed to expand pvc with {NO_ROOM}"
            set_condition(name, "ControllerResizeError", "ControllerResizeInfeasible", why)
            return
        set_condition(name, "Resizing", "ControllerResizeInProgress")
        time.sleep(1)  # a real driver needs some time
        place.patch("persistentvolume", claim["spec"]["volumeName"], {"spec": {"capacity": {"storage": wanted}}})
        set_condition(name, "FileSystemResizePending", "NodeResizePending", "Waiting for user to (re-)start a pod")
        if name not in pending:
            patch_status(name, {"conditions": [], "allocatedResourceStatuses": None, "capacity": {"storage": wanted}})

    return repeating(lambda: [resize(name) for name in CLAIMS], 0.5)


def read_claim_sizes(place):
    """Return the requested and the present size of each claim."""
    claims = [place.get("persistentvolumeclaim", name) for name in CLAIMS]
    return [(one["spec"]["resources"]["requests"]["storage"], one["status"]["capacity"]["storage"]) for one in claims]


def test_all_claims_expand_together_without_a_pod_restart(three_nodes, place):
    uids, how = place.uids(NAME), {"storage_size": "2Gi", "operations": ["reconfigure"]}
    foreseen = place.good(NAME, check=True, **how)
    assert foreseen.steps == [f"template/{NAME}", EXPAND] and foreseen.writes == []
    with resizer(place):
        done = place.good(NAME, **how)
    assert done.steps == foreseen.steps and "3 claims expanded to 2Gi" in done.data["progress"]
    assert read_claim_sizes(place) == [("2Gi", "2Gi")] * 3 and place.template_size(NAME) == "2Gi"
    assert place.uids(NAME) == uids and place.ready(NAME, 3)
    assert place.good(NAME, storage_size="2Gi").writes == [] and place.good(NAME, storage_size=None).writes == []


def test_expansion_that_exceeds_max_runtime_is_continued_by_the_next_run(three_nodes, place):
    """The first run ends after max_runtime. The next one continues without being given the size again."""
    place.defaults["storage_size"] = None
    uids = place.uids(NAME)
    held = place.good(NAME, storage_size="3Gi", operations=["reconfigure"], max_runtime=30)
    assert held.data["in_progress"] and held.seconds < 60
    assert any(line.startswith(EXPAND) and CLAIMS[0] in line and "3Gi" in line for line in held.data["progress"])
    assert read_claim_sizes(place) == [("3Gi", "2Gi")] * 3 and place.template_size(NAME) == "3Gi"
    with resizer(place):
        done = place.good(NAME)
    assert done.steps == [EXPAND] and not done.data["in_progress"]
    assert read_claim_sizes(place) == [("3Gi", "3Gi")] * 3 and place.uids(NAME) == uids
    assert place.good(NAME).writes == []


def test_run_does_not_wait_for_a_file_system_that_grows_at_the_pod_restart(three_nodes, place):
    uids = place.uids(NAME)
    with resizer(place, pending=(CLAIMS[1],)):
        done = place.good(NAME, storage_size="4Gi", operations=["reconfigure"])
    assert any(line.startswith(CLAIMS[1]) and "playbook restart" in line for line in done.data["progress"])
    assert read_claim_sizes(place) == [("4Gi", "4Gi"), ("4Gi", "3Gi"), ("4Gi", "4Gi")] and place.uids(NAME) == uids
    assert place.good(NAME).writes == [], "only its pod can end that"


def test_size_that_the_storage_driver_refuses_fails_at_once(three_nodes, place):
    """No pod restarts. If the storage has room later, the same run continues."""
    uids = place.uids(NAME)
    with resizer(place, infeasible=True):
        refused = place.refused(NAME, "resize_failed", storage_size="9Ti", operations=["reconfigure"])
        again = place.refused(NAME, "resize_failed")
    for found in (refused, again):
        assert "9Ti (ControllerResizeInfeasible)" in found.msg and NO_ROOM in found.msg
        assert found.seconds < 40
    assert place.uids(NAME) == uids and place.ready(NAME, 3)
    for name in CLAIMS:  # the driver tries again
        retry = {"status": {"conditions": [], "allocatedResourceStatuses": None}}
        place.patch("persistentvolumeclaim", name, retry, "--subresource=status")
    with resizer(place):
        done = place.good(NAME)
    assert read_claim_sizes(place) == [("9Ti", "9Ti")] * 3 and done.steps == [EXPAND]
    assert place.good(NAME).writes == [] and place.uids(NAME) == uids
