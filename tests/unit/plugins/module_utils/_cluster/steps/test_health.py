# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""When all pods count as serving: a ready pod also needs a live database node."""

from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.observed import are_all_pods_serving
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.steps import health

from tests.support.cluster.factories import live, row
from tests.support.cluster.single_steps import context_and_server


def test_ready_pod_does_not_count_as_serving_while_its_database_node_is_not_live(clock):
    ctx, _server = context_and_server(live(nodes=[row(1, 0), row(2, 1, is_live=False), row(3, 2)]), clock)
    found = health.check_pods_serve(ctx)
    assert (found.done, found.pod) == (False, "kw-1")


def test_ready_pod_does_not_count_as_serving_while_its_node_is_dead():
    assert are_all_pods_serving(live())
    assert not are_all_pods_serving(live(nodes=[row(1, 0), row(2, 1), row(3, 2, is_live=False)]))
