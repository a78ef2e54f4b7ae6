# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Division of tables into slices: their bounds, their file names, and the slice of device tags."""

from dataclasses import replace
from itertools import pairwise

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.format import slices, table_csv

from tests.support.backup.factories import TABLE, build_part


@pytest.mark.parametrize(
    ("sizes", "ends"),
    [
        ([], []),
        ([100, 100, 90], [0, 1]),
        ([100, *[10] * 10, 1], [0, 10]),
        ([100, *[10] * 9, 11], list(range(10))),
        ([100, *[1] * 10], [0]),
    ],
)
def test_slices_keep_their_bounds_and_ten_or_more_small_ones_are_merged(monkeypatch, sizes, ends):
    """`ends` are the positions of the previous backup's parts after which a slice still ends."""
    monkeypatch.setattr(table_csv, "ROWS_PER_SLICE", 100)
    parts = [build_part(str(number) if number < len(sizes) - 1 else None, rows) for number, rows in enumerate(sizes)]
    result = slices.divide_into_slices(TABLE, parts)
    bounds = [None, *((str(end),) for end in ends), None]
    assert [(slice.after, slice.until) for slice in result] == list(pairwise(bounds))
    are_unmerged = [last - before == 1 for before, last in pairwise([-1, *ends, len(sizes) - 1])]
    assert [slice.older is not None for slice in result] == are_unmerged


def test_rest_of_a_divided_slice_gets_a_file_name_that_no_other_slice_has():
    first, last = slices.divide_into_slices(TABLE, [build_part("5"), build_part(None)])
    rest = first.build_slice_after_key(("1",), None)
    ordered = [first, rest, rest.build_slice_after_key(("2",), None), last, last.build_slice_after_key(("9",), None)]
    assert [slice.file_name_prefix for slice in ordered] == ["000001", "000001-1", "000001-2", "000002", "000003"]


def test_slice_of_device_tags_refers_to_an_older_part_only_if_its_file_exists():
    rows, tags = build_part(None), replace(build_part(None), devices=3)
    assert slices.build_device_tags_slice(TABLE, [rows, tags]).older is tags
    assert slices.build_device_tags_slice(TABLE, [rows, replace(tags, size=-1)]).older is None
