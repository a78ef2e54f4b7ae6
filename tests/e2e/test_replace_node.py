# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""A database node has lost its disk, or its store was emptied and joined again under the old name. No row may be missing.

Each test continues where the last one ended, on a cluster of three nodes and four workers. A disk is lost by moving its
directory away while the pod uses it.
"""

import pytest

from tests.support.kind.kindlab import REPLACE, on_node, until
from tests.support.kind.lostnodes import NAME, assert_node_was_replaced, expect_refused_replacement, replace_node

# Not in `make e2e`: test_lost_worker.py replaces a node, too.
pytestmark = [
    pytest.mark.thorough,
    pytest.mark.subjects("replacement"),
    pytest.mark.part("lost-pods"),
    pytest.mark.needs("docker"),
]


@pytest.fixture
def place(bank):
    return bank


def test_replace_node_changes_nothing_if_the_node_is_healthy(place):
    result = replace_node(place, 2)
    assert result.steps == [] and result.writes == [] and f"node {place.node_id(NAME, 2)}" in result.msg
    elsewhere = f"{place.kube_node_of_volume(NAME, 2)}-other"
    other = expect_refused_replacement(place, "node_dead", 2, kubernetes_node=elsewhere)
    assert other.writes == [] and "playbook decommission" in other.msg


def test_pod_with_a_lost_disk_moves_to_another_kubernetes_node(place):
    where, before = place.kube_node_of_volume(NAME, 2), place.lose_disk(NAME, 2)
    planned = place.run(NAME, module=REPLACE, node="2", check=True)
    told = "repair/ConfigMap/kw-topology"  # only if the remaining worker is in another zone
    kinds = ("decommission_lost", "release_volume", "volume", "join", "drained")
    assert [step for step in planned.steps if step != told] == [f"{kind}/kw-2" for kind in kinds]
    assert planned.writes == []
    result = replace_node(place, 2)
    assert result.steps == planned.steps and result.data["loss"]["kind"] == "store"
    assert place.kube_node_of_volume(NAME, 2) != where
    assert_node_was_replaced(place, 2, before)


def test_pod_with_a_lost_disk_gets_a_new_disk_on_the_same_kubernetes_node(place):
    where, before = place.kube_node_of_volume(NAME, 1), place.lose_disk(NAME, 1)
    replace_node(place, 1, kubernetes_node=where)
    assert place.kube_node_of_volume(NAME, 1) == where
    assert_node_was_replaced(place, 1, before)


def test_replace_node_only_decommissions_the_old_node_if_the_emptied_pod_has_rejoined(place):
    """Two database nodes have the same address. Only the old one must be decommissioned."""
    before = place.node_id(NAME, 1)
    on_node(place.kube_node_of_volume(NAME, 1), "sh", "-c", f"rm -rf {place.directory(NAME, 1)}/*")
    place.kubectl("delete", "pod", f"{NAME}-1", "--grace-period=1", "--wait=false")

    def has_new_node_joined():
        row = place.row_of(NAME, 1)
        return int(row["id"]) > before and row["is_live"] == "true"

    until("the empty store has joined", has_new_node_joined)
    assert replace_node(place, 1).steps == ["decommission_lost/kw-1", "drained/kw-1"]
    assert_node_was_replaced(place, 1, before)


def test_killed_replace_node_run_is_continued_by_the_next_run(place):
    before = place.lose_disk(NAME, 2)
    assert place.kill_when(NAME, "its volume is given up", lambda: is_volume_retired(place), module=REPLACE, node="2")
    plain = place.run(NAME)
    assert not plain.failed or plain.data["reason"] == "replace_interrupted", plain.msg
    replace_node(place, 2)
    assert_node_was_replaced(place, 2, before)


def is_volume_retired(place):
    volume = place.volume(NAME, 2)
    return not volume or "kaiwudb.kubernetes/retired" in (volume["metadata"].get("annotations") or {})


def test_replace_node_deletes_nothing_if_the_majority_is_down(place):
    """Two of three nodes are down.

    No claim and no volume may be deleted, even if somebody has begun to delete the claim.
    """
    before = place.lose_disk(NAME, 2)
    node, path = place.kube_node_of_volume(NAME, 1), place.directory(NAME, 1)
    on_node(node, "mv", path, f"{path}.away")
    place.kubectl("delete", "pod", f"{NAME}-1", "--grace-period=1", "--wait=false")
    until("only one pod is ready, or none", lambda: place.ready_count(NAME) <= 1, 60)
    try:
        for deleted in (False, True):
            if deleted:
                place.kubectl("delete", "pvc", f"datadir-{NAME}-2", "--wait=false")
            result = place.run(NAME, module=REPLACE, node="2", volumes="wipe")
            assert result.failed and result.data["reason"] in ("ranges_unavailable", "engine_answers"), result.msg
            assert result.writes == []
    finally:
        on_node(node, "mv", f"{path}.away", path)
    until("the second one is back", lambda: place.ready_count(NAME) == 2, 240)
    replace_node(place, 2)
    assert_node_was_replaced(place, 2, before)
