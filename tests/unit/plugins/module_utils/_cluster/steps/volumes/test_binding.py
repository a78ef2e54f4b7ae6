# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Claims are created before their pods, so that the scheduler finds them bound."""

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec import manifests
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.steps.volumes.binding import (
    create_and_bind_claims,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube.errors import KubeError

from tests.support.cluster.factories import claim, live, spec
from tests.support.cluster.fakes import Client
from tests.support.cluster.runs import context

PVC = "PersistentVolumeClaim"


def create_claims(clock, *, gets_bound=True, fails=0, **requested):
    """Create two claims, of which one exists. Return the server, and how many seconds that took."""
    client = Client(clock, {**claim(2), "status": {"phase": "Bound"}})
    if fails:
        client.fail["create", PVC] = KubeError(fails, "Failed", "no")

    def sleep_and_bind(seconds):
        clock.now += seconds
        for (kind, _name), item in client.objects.items():
            if kind == PVC and gets_bound:
                item["status"] = {"phase": "Bound"}

    clock.sleep = sleep_and_bind
    ctx, began = context(client, live(extra=[claim(2)]), spec(**requested)), clock.now
    create_and_bind_claims(ctx, manifests.build_statefulset(ctx.spec, ctx.profile, supports_sleep_action=True), (2, 3))
    return client, clock.now - began


def test_claim_is_created_before_its_pod_from_the_claim_template_of_the_statefulset(clock):
    client, seconds = create_claims(clock)
    assert [item for item in client.sent if item[0] == "create"] == [("create", PVC, "datadir-kw-3")]
    made = client.objects[PVC, "datadir-kw-3"]
    assert made["metadata"]["labels"]["app.kubernetes.io/component"] == "database"
    assert made["spec"]["storageClassName"] == "kaiwudb-local" and 0 < seconds < 0.1


def test_wait_for_claims_to_bind_ends_after_half_a_second(clock):
    assert 0.4 < create_claims(clock, gets_bound=False)[1] < 0.6


@pytest.mark.parametrize("status", [403, 409])
def test_claim_is_left_to_the_statefulset_controller_if_create_is_refused(clock, status):
    assert (PVC, "datadir-kw-3") not in create_claims(clock, fails=status)[0].objects
    with pytest.raises(KubeError):
        create_claims(clock, fails=422)


def test_no_claim_is_created_for_dynamic_storage(clock):
    assert create_claims(clock, storage="dynamic")[0].sent == []
