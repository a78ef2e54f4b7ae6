# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Whether a cluster survives the loss of a zone, in the plan and in the status."""

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.zone_loss import judge_running_cluster

from tests.support.cluster.factories import kube_node, live, observed, plan, ranges, row, spec


@pytest.mark.parametrize("storage", ["local", "dynamic"])
@pytest.mark.parametrize(
    ("zones", "options", "words"),
    [
        ("aabc", {}, "will survive the loss of a zone, with 1 node in a, 1 node in b, 1 node in c"),
        ("aabb", {}, "that needs three zones, but it has 2 nodes in a, 1 node in b"),
        ("aabc", {"replicas": 4}, "will survive"),
        ("aaabc", {"replicas": 5}, "3 of the 5 replicas"),
        ("aabbc", {"replicas": 5}, "will survive"),
        ("aabbcc", {"replicas": 6, "locality": "none"}, "do not know their zones"),
        ("abc", {"single_replica": True}, "only one copy"),
        (["a", "b", ""], {}, "no zone is known for 1 of its 3 nodes"),
    ],
)
def test_plan_says_whether_a_new_cluster_survives_and_why_not(storage, zones, options, words):
    nodes = [kube_node(f"w{number}", zone=zone) for number, zone in enumerate(zones)]
    assert words in plan(observed(), nodes, **{"storage": storage, "locality": "node", **options}).zones


@pytest.mark.parametrize(
    ("known", "down", "replicas", "words"),
    [
        ("abcabc", (), (1, 2, 3), "survives the loss of a zone, with 2 nodes in a"),
        ("abcabc", (), (1, 4, 3), "without a, 4 ranges would have no majority now. The database spreads"),
        ("abcabc", (1,), (1, 2, 3), "without b, 4 ranges would have no majority now. Bring back"),
        ("abcabb", (), (1, 2, 3), "a wrong one for kw-5."),
        ("abcabc", (1, 4), (1, 2, 3), "all nodes in a are down. Every range still has a majority"),
        ("abcabc", (1, 4), (1, 4, 3), "all nodes in a are down, and these ranges have no majority: 1 (bank.accounts)"),
    ],
)
def test_status_judges_by_the_places_of_the_replicas(known, down, replicas, words):
    rows = [row(n, n - 1, locality=f"zone={zone}", is_live=n not in down) for n, zone in enumerate(known, 1)]
    zones = dict(enumerate("abcabc", 1))
    assert words in judge_running_cluster(spec(locality="node"), live(6, nodes=rows), ranges(replicas), zones)
