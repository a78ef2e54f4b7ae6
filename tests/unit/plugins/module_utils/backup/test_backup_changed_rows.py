# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Which rows have changed since the last backup.

Tests with a database: tests/lab/backup/test_hourly.py.
"""

from __future__ import annotations

import random
from collections import Counter
from collections.abc import Iterator
from dataclasses import replace
from typing import Any

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup import (
    backup_files,
    changed_rows,
    saved_rows,
    slices,
    table_csv,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.destination import Directory
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.items import Column, Item
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.parts import Part
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.reading import SliceReader
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.parallel import TaskQueue
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._sql.statements import Statement
from ansible_collections.kaiwudb.kubernetes.tests.unit.plugins.module_utils.backup.factories import TABLE, create_backup


def test_checksums_of_row_groups_are_read_back_unchanged() -> None:
    chance = random.Random(5)
    for _turn in range(50):
        numbers = sorted(
            {chance.randint(-(1 << 63), (1 << 63) - 1) >> chance.choice((0, 4, 40)) for _each in range(30)}
        )
        known = {number: chance.getrandbits(128) for number in numbers}
        assert changed_rows.decode_group_checksums(changed_rows.encode_group_checksums(known)) == known
        assert changed_rows.decode_group_numbers(changed_rows.encode_group_numbers(numbers)) == numbers
    assert (
        changed_rows.decode_group_checksums(changed_rows.encode_group_checksums({})) == {}
        and changed_rows.decode_group_numbers("") == []
    )
    with pytest.raises(ValueError):
        changed_rows.decode_group_checksums(b"half")


def test_only_row_groups_with_changed_checksums_are_read_again() -> None:
    now = changed_rows.SliceChecksums(0, {1: 5, 2: 6, 3: 7, 9: 1})
    assert now.find_changed_groups({1: 5, 2: 0, 4: 1, 9: 1}) == [2, 3, 4]
    assert changed_rows.list_key_ranges_of_groups([2, 3, 4, 9], 4) == [(32, 79), (144, 159)]
    assert changed_rows.list_key_ranges_of_groups([-1, 0], 4) == [(-16, 15)]


def test_row_groups_of_sparse_keys_ignore_more_bits_but_at_most_63() -> None:
    """KWDB 3.2.1 refuses to shift a number by more than 63 bits."""
    low, high = -(1 << 63), (1 << 63) - 1
    keys = ((1, 100, 100_000), (1, 100_000, 100_000), (0, 10**12, 100_000), (low, high, 3))
    assert [changed_rows.choose_shift_for_row_groups(*each) for each in keys] == [0, 4, 27, 63]
    assert changed_rows.list_key_ranges_of_groups([-1, 0], 63) == [(low, high)]


class Engine:
    """A session with a table that fits into one slice.

    Its statements are tuples: what is queried, how many last bits the groups ignore, and which groups are read.
    """

    def __init__(self, item: Item) -> None:
        self.item, self.table = item, {str(number): "new" for number in range(400)}

    def run_with_retries(self, work: Any) -> Any:
        return work(self)

    def run_sql(self, _key_at: object) -> list[Any]:
        return []

    def switch_to_node(self, _address: object) -> None: ...

    def stream_text_rows(self, statement: Any) -> Iterator[Any]:
        columns = table_csv.convert_rows_to_text(self.item, [(key, key, value) for key, value in self.table.items()])
        numbers = list(changed_rows.convert_keys_to_numbers(self.item, columns))
        what, bits, groups = statement.text
        if what == "select":
            rows = zip(*columns, strict=True)
            return (row for row, number in zip(rows, numbers, strict=True) if not groups or number >> bits in groups)
        marks, count = Counter[int](), Counter[int]()
        for number, digest in zip(numbers, table_csv.compute_row_checksums(self.item, columns), strict=True):
            marks[number >> bits] ^= int(digest[:16].encode().hex(), 16)
            count[number >> bits] += 1
        return ((str(group), str(count[group]), f"\\x{mark:032x}") for group, mark in marks.items())


@pytest.mark.parametrize("key", [("number",), ("text",), ("number", "text")])
def test_incremental_backup_has_exactly_the_current_rows(
    place: Directory, monkeypatch: pytest.MonkeyPatch, key: tuple[str, ...]
) -> None:
    monkeypatch.setattr(changed_rows, "ROWS_PER_GROUP", 1)
    monkeypatch.setattr(table_csv, "build_condition_for_row_groups", lambda _item, groups, bits: (bits, groups))
    monkeypatch.setattr(table_csv, "build_slice_query", lambda *statement: ("select", *(statement[4] or (0, ()))))
    monkeypatch.setattr(table_csv, "build_group_checksums_query", lambda *statement: ("marks", statement[4], ()))
    columns = (Column("number", "INT8"), Column("text", "STRING"), Column("value", "STRING"))
    item, chance = replace(TABLE, columns=columns, key=key), random.Random(7)
    engine = Engine(item)
    older: Part | None = None
    for hour in range(1, 9):
        backup = create_backup(place, hour)
        reading = SliceReader(place, backup, TaskQueue([]), {})
        reading.save_slice(engine, slices.Slice(item, older=older))  # type: ignore[arg-type]
        [part] = reading.parts[item.id].values()
        saved = [(row[0], row[2]) for row in saved_rows.read_rows_of_part(place, backup, item, part)]
        assert sorted(saved) == sorted(engine.table.items()) and part.rows == len(saved)
        now = changed_rows.parse_group_checksums(engine.stream_text_rows(Statement(0, ("marks", part.bits, ()))))  # type: ignore[arg-type]
        assert backup_files.read_group_checksums(place, backup, part) == now.groups
        needed = replace(backup, parts={item.id: (part,)}).paths_of_needed_files
        assert needed <= set(place.list_files())
        place.delete_files([name for name in place.list_files() if name not in needed])
        older = part.copy_for_reuse(backup.name)
        for number in chance.sample(sorted(engine.table), 3):
            engine.table[number] = f"changed at {hour}"
        del engine.table[chance.choice(sorted(engine.table))]
        engine.table[str(1000 + hour)] = "added"
    assert len(part.changes) == 7
