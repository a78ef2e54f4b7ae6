# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""An upgrade while a pod is down whose ordinal is lower than those of the pods that restart first.

From Kubernetes 1.37 on, the StatefulSet controller restarts no pod as long as any pod is down. Before, only pods with a
higher ordinal mattered.
"""

import pytest

from tests.support.kind.kindlab import DECOMMISSION, REPLACE, UPGRADE_IMAGE

NAME = "kl"
DOWN = f"{NAME}-1"
UPGRADE = {"image": UPGRADE_IMAGE, "replicas": "4", "operations": ["upgrade"]}

pytestmark = [
    pytest.mark.thorough,
    pytest.mark.subjects("upgrades"),
    pytest.mark.part("lost-pods"),
    pytest.mark.needs("docker"),
]


def test_upgrade_restarts_the_other_pods_and_then_fails_if_one_is_down(place):
    place.good(NAME, replicas="4")
    place.await_full_replication(NAME)
    lost = place.lose_disk(NAME, 1)
    place.good(NAME, module=DECOMMISSION, node=f"id={lost}")
    before = place.uids(NAME)
    result = place.refused(NAME, "pod_down", **UPGRADE)
    assert result.data["node"] == DOWN
    after = place.uids(NAME)
    assert place.ready(NAME, 3) and all(after[pod] != before[pod] for pod in after if pod != DOWN)

    place.good(NAME, module=REPLACE, node="1", kubernetes_node=place.kube_node_of_volume(NAME, 1))
    place.good(NAME, **UPGRADE)
    assert place.images(NAME) == [UPGRADE_IMAGE] * 4 and place.ready(NAME, 4)
