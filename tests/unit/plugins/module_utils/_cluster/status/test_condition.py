# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The condition of a cluster in one word, and why."""

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.status.condition import judge_cluster_health


@pytest.mark.parametrize(
    ("changes", "down", "code", "state", "why"),
    [
        ({}, False, "whole", "good", ""),
        ({"ranges": "spreading"}, False, "spreading", "good", ""),
        ({}, True, "nodes_down", "warning", "kw-2"),
        ({"nodes_live": 2}, False, "nodes_down", "warning", "2 of 3"),
        ({"ranges": "under-replicated"}, False, "few_replicas", "warning", "under-replicated"),
        ({"ranges": "unavailable"}, True, "no_majority", "bad", "unavailable"),
        ({"nodes_live": None, "ranges": None}, False, "silent", "bad", "answers"),
        ({"ranges": None}, False, "data_unknown", "warning", "unknown"),
        ({"initialized": False}, False, "uninitialised", "warning", "initialised"),
        ({"stopped": "09:00 by ann", "nodes_live": None}, True, "stopped", "stopped", ""),
    ],
)
def test_cluster_condition_follows_from_its_nodes_and_ranges(changes, down, code, state, why):
    cluster = {"initialized": True, "nodes_live": 3, "replicas": 3, "ranges": "whole"} | changes
    nodes = [{"pod": "kw-1", "ready": True, "live": True}, {"pod": "kw-2", "ready": not down, "live": True}]
    condition = judge_cluster_health({"exists": True, "cluster": cluster, "nodes": nodes})
    assert (condition.code, condition.state, condition.ranges) == (code, state, 0)
    assert why in condition.explanation and bool(condition.explanation) is bool(why)
