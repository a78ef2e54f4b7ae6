# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""What follows from the database's ranges and stores: whether replication is complete (also with leaving or dead
nodes), free space, and bytes to move.
"""

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.engine_health import may_hold_replicas
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.ranges import Range

from tests.support.cluster.factories import engine_health, live, ranges, removed_row, row, store

THREE = [row(1, 0), row(2, 1), row(3, 2)]


def test_engine_health_reports_full_replication_if_the_remaining_nodes_have_all_replicas():
    rows = [*THREE, row(4, 3, is_decommissioning=True)]
    with_leaving_node = [Range(1, "a.b", frozenset({1, 2, 4}), 3)]
    assert engine_health(with_leaving_node).assess_replication(live(4, nodes=rows)).is_complete
    assert not engine_health(with_leaving_node).assess_replication(live(3, nodes=rows)).is_complete
    five = [Range(1, "", frozenset({1, 2, 3}), 5)]
    assert engine_health(five).assess_replication(live(4, nodes=rows)).is_complete
    assert not engine_health(five).assess_replication(live(5)).is_complete


def test_engine_health_can_assess_replication_as_if_one_dead_node_were_live():
    state = live(4, nodes=[*THREE, row(4, 3, is_available=False)])
    lacking = engine_health(ranges((1, 2, 4)))
    assert not lacking.assess_replication(state).is_complete
    assert lacking.assess_replication(state, assumed_live=4).is_complete
    assert not lacking.assess_replication(state, assumed_live=3).is_complete
    assert not engine_health(ranges((1, 2))).assess_replication(state, assumed_live=4).is_complete


def test_free_bytes_of_stores_count_only_live_nodes_that_remain():
    """The database lists the stores of dead and former nodes for a long time, and shows them as empty or full."""
    rows = [*THREE, row(4, 3, is_decommissioning=True), row(5, 4), removed_row(6), removed_row(7)]
    staying = [store(1), store(2), store(3)]
    others = [store(5, used=217), store(4, available=10**6), store(6, available=10**6), store(7, capacity=0)]
    assert engine_health(stores=staying + others).bytes_to_move_and_free_bytes(live(5, nodes=rows), {5}) == (217, 225)
    dead = live(4, nodes=[*THREE, row(4, 3, is_live=False, is_available=False)])  # it does not report its store
    assert engine_health(stores=staying).bytes_to_move_and_free_bytes(dead, {4}) == (0, 225)


@pytest.mark.parametrize(("used", "available", "is_full"), [(96, 4, True), (95, 5, False), (0, 0, False)])
def test_store_is_full_above_95_percent(used, available, is_full):
    assert store(1, used, available).is_full is is_full


def test_node_may_hold_replicas_unless_no_range_lists_it():
    health = engine_health([*ranges((1, 2, 3)), *ranges((1, 2, 4))])
    assert may_hold_replicas(health, 4) and may_hold_replicas(None, 5) and not may_hold_replicas(health, 5)
