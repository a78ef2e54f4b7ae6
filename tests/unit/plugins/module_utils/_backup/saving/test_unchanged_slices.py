# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Slices of tables that were not written since the last backup, and are not read again."""

import math
from dataclasses import replace
from itertools import pairwise

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.format import slices
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.saving import unchanged_slices

from tests.support.answers import take_next_answer
from tests.support.backup.factories import HOUR, TABLE, FakeDatabase, build_backup

IDLE, BUSY = ({"last_update_nanos": int(seconds) * 10**9, "intent_count": 0} for seconds in (0, HOUR))


def find_spans(*ranges, table_id=54):
    """Return which keys of a table are in ranges with these first and last keys."""
    parse = unchanged_slices._parse_range_key
    parsed = [(parse(first, -math.inf), parse(last, math.inf)) for first, last in ranges]
    return unchanged_slices._clip_ranges_to_table(parsed, table_id, 1)


def test_slice_without_writes_since_the_last_backup_is_not_read():
    """The keys are in the format of KWDB 3.2.1."""
    ranges = (
        ("/Table/54/1/100", "/Table/54/1/200/7"),
        ("/Table/54/1/900", "/Table/54/2"),
        ("/Table/55/1/1", "/Table/55/1/5"),
        ("/System/NodeLiveness", "/System/NodeLivenessMax"),
        ("/Min", "/Table/SystemConfigSpan/Start"),
    )
    assert find_spans(*ranges) == [(100, 200), (900, math.inf)] and find_spans(*ranges, table_id=53) == []
    written = unchanged_slices.WrittenKeyRanges({54: 5}, {54: find_spans(*ranges)})
    bounds = pairwise([None, ("99",), ("200",), ("300",), ("800",), None])
    all_slices = [slices.Slice(TABLE, after=after, until=until) for after, until in bounds]
    assert [written.is_unchanged(each) for each in all_slices] == [True, False, False, True, False]
    assert not written.is_unchanged(slices.Slice(replace(TABLE, id=7)))
    assert find_spans(("/Table/53", "/Table/54/1")) == []
    for whole in (("/Table/53", "/Max"), ("/Min", "/Max"), ('/Table/54/1/"a"', '/Table/54/1/"b"')):
        assert find_spans(whole) == [(-math.inf, math.inf)]
    assert unchanged_slices._is_whole_table_covered([(5, math.inf), (-math.inf, 5)])
    for gaps in ([], [(-math.inf, 5), (6, math.inf)], [(-math.inf, 5)]):
        assert not unchanged_slices._is_whole_table_covered(gaps)


def test_slice_that_ends_with_the_first_row_of_a_written_range_is_read():
    """The database has generated this key. A float would lose its last digits."""
    first = 932_145_678_901_234_624
    written = unchanged_slices.WrittenKeyRanges({54: 5}, {54: find_spans((f"/Table/54/1/{first}", "/Table/55"))})
    ends = [slices.Slice(TABLE, until=(str(first + more),)) for more in (-1, 0)]
    assert [written.is_unchanged(each) for each in ends] == [True, False]


class DatabaseWithRangeStats(FakeDatabase):
    """A database whose table 54 has one range, with these statistics at each query. The last ones stay."""

    def __init__(self, *stats):
        super().__init__()
        self.stats = list(stats)

    def answer(self, sql):
        if "count(*)" in sql:
            return [{"rows": 5}]
        if "range_stats" in sql:
            stats = take_next_answer(self.stats)
            return [{"start_pretty": "/Table/54", "end_pretty": "/Table/55", "stats": stats}]
        indexes = [{"descriptor_id": number, "index_id": 1, "index_name": "primary"} for number in (54, 55)]
        return indexes if "table_indexes" in sql else []


def find_written_ranges(database, *tables):
    """Find out where tables were written to between two backups of hour 1."""
    backup = replace(build_backup(), seconds=HOUR, follows="19700101T010000Z-0000")
    return unchanged_slices.query_written_key_ranges(database.open_session, 1, backup, tables)


@pytest.mark.parametrize(
    ("before", "open", "untouched"), [(61, 0, True), (3600, 1, False), (60, 0, False), (-5, 0, False)]
)
def test_range_written_within_a_minute_before_the_last_backup_is_read_again(before, open, untouched):
    """After a split, a range can report an older time than that of its newest row.

    `before` is the number of seconds from the last reported write to the older backup.
    """
    stats = {"last_update_nanos": (int(HOUR) - before) * 10**9, "intent_count": open}
    written = find_written_ranges(DatabaseWithRangeStats(stats), TABLE)
    assert written.is_unchanged(slices.Slice(TABLE)) is untouched


def test_search_for_unchanged_slices_counts_no_rows_if_the_whole_table_was_written_to():
    """The rows are compared anyway, and the state of all ranges of a large cluster takes long to read."""
    busy = DatabaseWithRangeStats(BUSY)
    assert not find_written_ranges(busy, TABLE).rows
    assert sum("range_stats" in sql or "count(*)" in sql for sql in busy.statements) == 1


def test_write_that_ends_while_the_rows_are_counted_is_noticed():
    assert not find_written_ranges(DatabaseWithRangeStats(IDLE, BUSY), TABLE).is_unchanged(slices.Slice(TABLE))


def test_interleaved_table_is_always_read_again():
    """Its rows are in the ranges of the parent table. Its own ranges are empty."""
    interleaved = replace(TABLE, id=55, create="CREATE TABLE items (id INT8 NOT NULL) INTERLEAVE IN PARENT orders (id)")
    written = find_written_ranges(DatabaseWithRangeStats(IDLE), TABLE, interleaved)
    assert [written.is_unchanged(slices.Slice(item)) for item in (TABLE, interleaved)] == [True, False]
