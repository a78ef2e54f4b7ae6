# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""What new pods and larger claims need of a ResourceQuota."""

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.quota import (
    has_quota_for_pods,
    quota_needed_for_larger_claims,
    quota_needed_for_new_pods,
)

from tests.support.cluster.factories import pod


def claim_of(size, storage_class=""):
    return {"spec": {"resources": {"requests": {"storage": size}}, "storageClassName": storage_class}}


FAST = "fast.storageclass.storage.k8s.io"


def test_new_claims_count_in_total_and_for_their_storage_class():
    assert quota_needed_for_new_pods(2, [claim_of("10", "fast"), claim_of("5")]) == {
        **dict.fromkeys(("pods", "count/pods", "persistentvolumeclaims", "count/persistentvolumeclaims"), 2),
        "requests.storage": 15,
        f"{FAST}/persistentvolumeclaims": 1,
        f"{FAST}/requests.storage": 10,
    }


def test_larger_claims_need_only_their_growth():
    needed = quota_needed_for_larger_claims([claim_of("10", "fast"), claim_of("5"), claim_of("99")], "30")
    assert needed == {"requests.storage": 45, f"{FAST}/requests.storage": 20}


@pytest.mark.parametrize(
    ("resource", "requested", "limit", "fits"),
    [("pods", 1, 12, True), ("pods", 1, 11, False), ("limits.cpu", 6, 16, True), ("limits.cpu", 6, 15, False)],
)
def test_quota_has_room_if_the_new_pods_fit_after_the_old_ones_have_ended(resource, requested, limit, fits):
    """One pod without limits ends and three begin. The pod in the dry run requested the resources of all three."""
    error = f"exceeded quota: team, requested: {resource}={requested}, used: {resource}=10, limited: {resource}={limit}"
    assert has_quota_for_pods(error, 3, [pod(0)], pods_in_dry_run=3) is fits
