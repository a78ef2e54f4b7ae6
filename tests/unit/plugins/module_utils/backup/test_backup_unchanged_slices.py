# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Slices of tables that were not written since the last backup, and are not read again."""

from __future__ import annotations

import math
from dataclasses import replace
from itertools import pairwise
from types import SimpleNamespace
from typing import Any

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup import slices, unchanged_slices
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.destination import Directory
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.items import Item
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._sql.statements import Statement
from ansible_collections.kaiwudb.kubernetes.tests.unit.plugins.module_utils.backup.factories import (
    HOUR,
    TABLE,
    create_backup,
    part,
)


def find_spans(*ranges: tuple[str, str], table_id: int = 54) -> list[unchanged_slices.KeySpan]:
    """Return which keys of a table are in ranges with these first and last keys."""
    parse = unchanged_slices._parse_range_key
    parsed = [(parse(first, -math.inf), parse(last, math.inf)) for first, last in ranges]
    return unchanged_slices._clip_ranges_to_table(parsed, table_id, 1)


def test_slice_without_writes_since_the_last_backup_is_not_read() -> None:
    """The keys are in the format of KWDB 3.2.1."""
    ranges = (
        ("/Table/54/1/100", "/Table/54/1/200/7"),
        ("/Table/54/1/900", "/Table/54/2"),
        ("/Table/55/1/1", "/Table/55/1/5"),
        ("/System/NodeLiveness", "/System/NodeLivenessMax"),
        ("/Min", "/Table/SystemConfigSpan/Start"),
    )
    assert find_spans(*ranges) == [(100, 200), (900, math.inf)] and find_spans(*ranges, table_id=53) == []
    known = unchanged_slices.WrittenKeyRanges({54: 5}, {54: find_spans(*ranges)})
    slices_of = [
        slices.Slice(TABLE, after=after, until=until)
        for after, until in pairwise([None, ("99",), ("150",), ("300",), ("800",), None])
    ]
    assert [known.is_unchanged(each) for each in slices_of] == [True, False, False, True, False]
    assert not known.is_unchanged(slices.Slice(replace(TABLE, id=7)))
    for whole in (("/Table/53", "/Max"), ("/Min", "/Max"), ('/Table/54/1/"a"', '/Table/54/1/"b"')):
        assert find_spans(whole) == [(-math.inf, math.inf)]
    assert unchanged_slices._is_whole_table_covered([(5, math.inf), (-math.inf, 5)])
    for gaps in ([], [(-math.inf, 5), (6, math.inf)], [(-math.inf, 5)]):
        assert not unchanged_slices._is_whole_table_covered(gaps)


def test_slice_that_ends_with_the_first_row_of_a_written_range_is_read() -> None:
    """The database has generated this key. A float would lose its last digits."""
    first = 932_145_678_901_234_624
    known = unchanged_slices.WrittenKeyRanges({54: 5}, {54: find_spans((f"/Table/54/1/{first}", "/Table/55"))})
    ends = [slices.Slice(TABLE, until=(str(first + more),)) for more in (-1, 0)]
    assert [known.is_unchanged(each) for each in ends] == [True, False]


class SessionWithRangeStats:
    """A session with a database without recent writes. C(stats) replaces the statistics of its range."""

    def __init__(self, stats: dict[str, int] | None = None) -> None:
        self.stats = stats
        self.statements: list[str] = []

    def __enter__(self) -> SessionWithRangeStats:
        return self

    def __exit__(self, *_exc: object) -> None: ...

    def run(self, statement: Statement, _arguments: object) -> Any:
        self.statements.append(statement.text)
        if "count(*)" in statement.text:
            return SimpleNamespace(rows=[{"rows": 5}])
        if "range_stats" in statement.text:
            place = {"start_pretty": "/Table/54", "end_pretty": "/Table/55"}
            return SimpleNamespace(rows=[place | {"stats": self.stats}] if self.stats else [])
        indexes = [{"descriptor_id": number, "index_id": 1, "index_name": "primary"} for number in (54, 55)]
        return SimpleNamespace(rows=indexes if "table_indexes" in statement.text else [])


def find_written_ranges(
    place: Directory, session: SessionWithRangeStats, *tables: Item
) -> unchanged_slices.WrittenKeyRanges:
    """Find out where tables were written to between two backups, the first of which is of hour 1."""
    first = create_backup(place, 1, part(None))
    second = create_backup(place, 2, part(None), follows=first.name)
    return unchanged_slices.find_written_key_ranges(lambda _number, _address: session, 1, second, tables)  # type: ignore[arg-type,return-value]


@pytest.mark.parametrize(
    ("before", "open", "untouched"), [(61, 0, True), (3600, 1, False), (60, 0, False), (-5, 0, False)]
)
def test_range_written_within_a_minute_before_the_last_backup_is_read_again(
    place: Directory, before: int, open: int, untouched: bool
) -> None:
    """After a split, a range can report an older time than that of its newest row.

    C(before) is the number of seconds from the last reported write to the older backup.
    """
    stats = {"last_update_nanos": (int(HOUR) - before) * 10**9, "intent_count": open}
    known = find_written_ranges(place, SessionWithRangeStats(stats), TABLE)
    assert known.is_unchanged(slices.Slice(TABLE)) is untouched


def test_incremental_backup_does_not_count_rows_if_all_ranges_were_written(place: Directory) -> None:
    """The rows are compared anyway, and the state of all ranges of a large cluster takes long to read."""
    busy = SessionWithRangeStats({"last_update_nanos": int(HOUR) * 10**9, "intent_count": 0})
    assert not find_written_ranges(place, busy, TABLE).rows
    assert [
        "range_stats" in statement
        for statement in busy.statements
        if "ranges_no_leases" in statement or "count(*)" in statement
    ] == [True]


def test_interleaved_table_is_always_read_again(place: Directory) -> None:
    """Its rows are in the ranges of the parent table. Its own ranges are empty."""
    inside = replace(TABLE, id=55, create="CREATE TABLE items (id INT8 NOT NULL) INTERLEAVE IN PARENT orders (id)")
    known = find_written_ranges(place, SessionWithRangeStats(), TABLE, inside)
    assert [known.is_unchanged(slices.Slice(item)) for item in (TABLE, inside)] == [True, False]
