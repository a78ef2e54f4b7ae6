# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Comparisons of the replicas of a time series while their numbers of rows change."""

import math
import re

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._engine.errors import EngineError
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._engine.replica_counts import (
    compare_replicas,
    read_layout,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._engine.series_log import Span
from hypothesis import HealthCheck, given, settings
from hypothesis import strategies as st


class Database:
    """Three nodes with one range. `count` returns the rows of a node at a time."""

    def __init__(self, clock, count):
        self.clock, self.count, self.began = clock, count, clock.now
        self.bounds, self.replicas, self.live = ("/Table/78/400", "/Table/78/800"), [1, 2, 3], [1, 2, 3]
        self.metrics = {"behind": 0, "incoming": 0, "waiting": 0}
        self.latency = 0.0  # seconds until a statement begins

    def __call__(self, statement):
        if nodes := re.findall(r"get_range_count\(9, (\d)\)", statement):
            self.clock.now += self.latency
            times = int(re.search(r"generate_series\(1, (\d)\)", statement)[1])
            return [{f"n{node}": self._count_slowly(int(node)) for node in nodes} for _time in range(times)]
        if "TS_RANGE" in statement:
            start, end = self.bounds
            return [
                {
                    "range_id": 9,
                    "start_pretty": start,
                    "end_pretty": end,
                    "replicas": self.replicas,
                    "learner_replicas": [],
                }
            ]
        if "kv_store_status" in statement:
            return [{"node_id": node, "store_id": node, **self.metrics} for node in (1, 2, 3)]
        if "gossip_nodes" in statement:
            return [{"node_id": node} for node in self.live]
        return [{"table_id": 78, "database_name": "plant", "name": "meters"}]

    def _count_slowly(self, node):
        self.clock.now += 0.02
        return int(self.count(node, self.clock.now - self.began))

    def compare(self, **arguments):
        layout = read_layout(self)
        return compare_replicas(self, layout.ranges, layout.live_nodes, 10, **arguments)


def list_short_nodes(database, **arguments):
    return [replica.node for replica in database.compare(**arguments).short]


def empty_on_second_node(node, _seconds):
    return 0 if node == 2 else 900


@pytest.mark.parametrize(
    ("bounds", "span"),
    [
        (("/Table/78/400", "/Table/78/800"), Span(78, 400, 799)),
        (("/Table/78", "/Table/78/400"), Span(78, 0, 399)),
        (("/Table/78/1600", "/Max"), Span(78, 1600)),
        (("/Table/78/1600", "/Table/79"), Span(78, 1600)),
    ],
)
def test_bounds_of_a_range_give_its_devices(clock, bounds, span):
    database = Database(clock, None)
    database.bounds = bounds
    assert [item.span for item in read_layout(database).ranges] == [span]


@settings(derandomize=True, max_examples=60, suppress_health_check=[HealthCheck.function_scoped_fixture], deadline=None)
@given(rate=st.integers(-3000, 100_000), lags=st.lists(st.floats(0, 10), min_size=3, max_size=3))
def test_no_replica_is_short_that_only_follows_writes_or_deletions_late(clock, rate, lags):
    database = Database(clock, lambda node, seconds: 10**7 + rate * (seconds - lags[node - 1]))
    assert list_short_nodes(database) == []


def test_replicas_are_equal_while_devices_write(clock):
    assert Database(clock, lambda _node, seconds: 3000 * seconds).compare().equal


def test_empty_replica_is_short_although_it_gets_new_rows(clock):
    database = Database(clock, lambda node, seconds: 300 * seconds + (0 if node == 2 else 36_770))
    assert list_short_nodes(database) == [2]


def test_one_missing_row_is_found_in_a_table_at_rest(clock):
    [short] = Database(clock, lambda node, _seconds: 900 - (node == 3)).compare().short
    assert (short.node, short.rows, short.expected_rows) == (3, 899, 900)


def test_two_empty_replicas_do_not_outvote_a_full_one(clock):
    assert list_short_nodes(Database(clock, lambda node, _seconds: 900 * (node == 3))) == [1, 2]


def test_replica_with_rows_that_nobody_wrote_is_not_the_measure(clock):
    database = Database(clock, lambda node, _seconds: 900 + 8 * (node == 1))
    assert list_short_nodes(database, may_have_extra_rows=lambda node, _range: node == 1) == []


@pytest.mark.parametrize("metrics", [{"behind": 5000}, {"incoming": 1}, {"waiting": 1}])
def test_replica_of_a_node_that_catches_up_is_undecided(clock, metrics):
    database = Database(clock, empty_on_second_node)
    database.metrics |= metrics
    comparison = database.compare()
    assert (len(comparison.undecided), comparison.short) == (1, [])


def test_replica_that_has_moved_away_is_not_short(clock):
    def count(node, seconds):
        database.replicas = [1, 3, 4]
        return empty_on_second_node(node, seconds)

    database = Database(clock, count)
    assert list_short_nodes(database) == []


def test_node_that_is_down_is_not_asked(clock):
    database = Database(clock, empty_on_second_node)
    database.live = [1, 3]
    assert list(database.compare().equal.values()) == [{1: 900, 3: 900}]


def test_error_leaves_the_range_uncounted(clock):
    def fail(_node, _seconds):
        raise EngineError("sql", "range 9 not found")

    comparison = Database(clock, fail).compare()
    assert (comparison.equal, comparison.error) == ({}, "range 9 not found")


def test_range_that_moves_during_the_check_is_counted_in_its_new_place(clock):
    def count(node, _seconds):
        database.replicas = [1, 3, 4]
        if node == 2:
            raise EngineError("sql", "get_range_count(): node have no replica of this range")
        return 900

    database = Database(clock, count)
    database.live.append(4)
    assert list(database.compare().equal.values()) == [{1: 900, 3: 900, 4: 900}]


@pytest.mark.parametrize("latency", [0, 0.3, 0.6, 1.2])
def test_last_write_that_a_killed_node_has_lost_is_found_between_writes(clock, latency):
    database = Database(clock, lambda node, seconds: 900 + 20 * int(seconds * 2) - 3 * (node == 1))
    database.latency = latency
    [short] = database.compare().short
    assert (short.node, short.expected_rows - short.rows) == (1, 3)


@pytest.mark.parametrize("lag", [0.05, 0.2, 0.4])
def test_replica_that_gets_each_write_a_moment_later_is_equal(clock, lag):
    assert (
        Database(clock, lambda node, seconds: 900 + 20 * math.floor((seconds - lag * (node == 1)) * 2)).compare().equal
    )


@pytest.mark.parametrize("rows_a_second", [20, 50, 100, 150, 1000])
def test_writes_do_not_hide_the_few_rows_that_a_replica_is_known_to_lack(clock, rows_a_second):
    database = Database(clock, lambda node, seconds: 900 + rows_a_second * seconds - 2 * (node == 3))
    assert not database.compare(is_known_short=lambda _range: True).equal


def test_replica_that_was_short_is_equal_once_a_pause_between_writes_shows_it(clock):
    database = Database(clock, lambda _node, seconds: 900 + 100 * min(seconds, 0.1))
    assert database.compare(is_known_short=lambda _range: True).equal


def test_one_count_that_is_equal_by_chance_does_not_clear_a_replica(clock):
    database = Database(clock, lambda node, seconds: 900 + 2 * (seconds > 0.05) - 2 * (node == 3))
    assert not database.compare(is_known_short=lambda _range: True).equal
