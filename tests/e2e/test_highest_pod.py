# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Problems of the highest of four pods: it is down before an upgrade, its volume is being deleted, or its node was decommissioned by hand.

Each test continues where the last one ended.
"""

import pytest

from tests.support.kind.kindlab import DECOMMISSION, IMAGE, REPLACE, UPGRADE_IMAGE, kubectl, until

NAME = "kd"
PODS = [f"{NAME}-{ordinal}" for ordinal in range(4)]
DOWN = PODS[3]
UPGRADE = {"image": UPGRADE_IMAGE, "replicas": "4", "operations": ["upgrade"]}
UPGRADED = {"image": UPGRADE_IMAGE, "replicas": "4"}

pytestmark = [
    pytest.mark.thorough,
    pytest.mark.subjects("upgrades", "scaling"),
    pytest.mark.part("lost-pods"),
    pytest.mark.needs("docker"),
]


@pytest.fixture(scope="module")
def lost_node_id(place):
    """Create a cluster of four nodes whose highest one has lost its disk, and yield the ID of that node."""
    place.good(NAME, replicas="4")
    place.await_full_replication(NAME)
    yield place.lose_disk(NAME, 3)


def test_upgrade_restarts_no_live_pod_while_a_node_is_dead(lost_node_id, place):
    """The dead pod itself can be upgraded.

    The next one cannot, because a restart could stop the last replicas of some ranges.
    """
    before = place.uids(NAME)
    refused = place.refused(NAME, "nodes_live", **UPGRADE)
    assert refused.data["step"] == f"upgrade/{NAME}-2"
    assert refused.data["changed"] and "Nothing was changed" not in refused.msg
    assert place.images(NAME) == [IMAGE] * 3 + [UPGRADE_IMAGE]
    assert {**place.uids(NAME), DOWN: ""} == {**before, DOWN: ""}


def test_upgrade_continues_after_the_dead_node_is_decommissioned(lost_node_id, place):
    """The dead node was decommissioned, so the others can restart.

    This run and the next one still report that its pod is down.
    """
    place.good(NAME, module=DECOMMISSION, node=f"id={lost_node_id}")
    before = place.uids(NAME)
    result = place.refused(NAME, "pod_down", **UPGRADE)
    assert result.data["node"] == DOWN
    assert place.images(NAME) == [UPGRADE_IMAGE] * 4 and place.ready(NAME, 3)
    after = place.uids(NAME)
    assert [pod for pod in PODS if after[pod] != before[pod]] == PODS[:3], "the one that is down has had its turn"
    again = place.run(NAME, **UPGRADED)
    assert again.failed and again.data["node"] == DOWN
    assert {**place.uids(NAME), DOWN: ""} == {**after, DOWN: ""}


def test_upgrade_is_complete_after_the_dead_node_is_replaced(lost_node_id, place):
    """The pod gets a new disk on the same worker, because there is no other one."""
    place.good(NAME, module=REPLACE, node="3", kubernetes_node=place.kube_node_of_volume(NAME, 3))
    place.good(NAME, **UPGRADE)
    assert assert_highest_node_is_live(place) > lost_node_id and place.images(NAME) == [UPGRADE_IMAGE] * 4


def assert_highest_node_is_live(place):
    """Check that the highest node is live and that nothing is left to do. Return its ID."""
    row = place.row_of(NAME, 3)
    assert (row["is_live"], row["is_decommissioning"]) == ("true", "false") and place.ready(NAME, 4)
    assert place.good(NAME, **UPGRADED).writes == []
    return int(row["id"])


def test_pod_whose_volume_and_claim_are_being_deleted_is_not_restarted(lost_node_id, place):
    """Volume and claim were deleted, but remain as long as the pod runs.

    A deletion cannot be undone, so the data must be moved.
    """
    before, uids, volume = assert_highest_node_is_live(place), place.uids(NAME), place.volume(NAME, 3)
    where = place.kube_node_of_volume(NAME, 3)
    kubectl("delete", "persistentvolume", volume["metadata"]["name"], "--wait=false")
    place.kubectl("delete", "pvc", f"datadir-{DOWN}", "--wait=false")
    refused = place.refused(NAME, "volume_going", **UPGRADED)
    assert refused.writes == [] and place.uids(NAME) == uids and volume["spec"]["local"]["path"] in refused.msg
    place.good(NAME, module=DECOMMISSION, node="3")
    place.good(NAME, module=REPLACE, node="3", kubernetes_node=where, volumes="archive")
    assert assert_highest_node_is_live(place) > before


def test_data_of_a_manually_decommissioned_node_is_not_reused(lost_node_id, place):
    """The volume has no mark from the collection, so this relies only on the database's own status."""
    before = assert_highest_node_is_live(place)
    place.good(NAME, module=DECOMMISSION, node="3")
    place.kubectl("scale", "statefulset", NAME, "--replicas=3")
    until(f"{DOWN} is gone", lambda: DOWN not in place.pods(NAME), 90)
    refused = place.refused(NAME, "store_retired", **UPGRADED)
    assert refused.writes == [] and f"node {before}" in refused.msg
    place.good(NAME, **UPGRADED, volumes="archive")
    assert assert_highest_node_is_live(place) > before
