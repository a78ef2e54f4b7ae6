# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""The division of a restore among workers, and the order of a sample."""

import itertools
from dataclasses import replace

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.restoring.samples import spread_numbers
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.restoring.shares import (
    Work,
    WorkOrder,
    list_remaining_parts,
)

ORDER = WorkOrder("orders-1/a", Work.REBUILD, ((80, "plant", "public", "电表"),), 5, 1005)


@pytest.mark.parametrize(
    ("parts", "workers", "shares"), [(1, 4, 1), (9, 4, 4), (100, 4, 8), (1000, 3, 99), (233_280, 4, 100)]
)
def test_shares_have_each_part_once_and_keep_workers_equally_busy(parts, workers, shares):
    order = replace(ORDER, end=5 + parts).divide(workers)
    ranges = list(map(order.list_parts, range(order.shares)))
    assert order.shares == shares
    assert [number for numbers in ranges for number in numbers] == list(range(5, 5 + parts))
    assert max(map(len, ranges)) - min(map(len, ranges)) <= 1


@pytest.mark.parametrize(
    ("change", "is_included"),
    [
        ({}, True),
        ({"first": 9}, True),
        ({"first": 0}, False),
        ({"work": Work.RESTORE}, False),
        ({"reserved_bytes": 5}, True),
        ({"tables": ()}, False),
    ],
)
def test_stored_order_includes_only_the_same_work_or_less(change, is_included):
    assert WorkOrder.from_json(ORDER.divide(4).to_json()).includes(replace(ORDER, **change)) == is_included


def test_remaining_parts_are_those_between_the_loaded_shares():
    assert list_remaining_parts(range(3, 20), [range(10, 15), range(5), range(8, 10)]) == [range(5, 8), range(15, 20)]


@pytest.mark.parametrize("count", [0, 1, 2, 7, 64, 1000])
def test_sample_has_each_number_once_and_leaves_no_large_gap_at_any_time(count):
    numbers = list(spread_numbers(count))
    assert sorted(numbers) == list(range(count))
    for length in range(1, count):
        bounds = [-1, *sorted(numbers[:length]), count]
        assert max(high - low for low, high in itertools.pairwise(bounds)) <= 2 * count / length + 1
