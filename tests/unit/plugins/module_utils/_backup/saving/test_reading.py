# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Which rows of a relational table a backup reads, and how it divides them into files."""

import gzip
import json
import random
import re
import zlib
from collections import Counter
from dataclasses import replace
from pathlib import Path

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.format import (
    changed_rows,
    saved_rows,
    slices,
    table_csv,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.reconnecting_session import RetryingSession
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.saving import reading
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.schema.items import Column
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._sql.errors import SqlError

from tests.support.backup.factories import TABLE, FakeDatabase, build_unfinished_backup, list_needed_paths

ORDERS = replace(TABLE, columns=(Column("id", "INT8"), Column("code", "STRING"), Column("value", "STRING")))


class Shop(FakeDatabase):
    """A database with one table, and its hourly backups. Only a table with the key `id` can have several slices."""

    def __init__(self, directory):
        super().__init__()
        self.directory, self.hour = directory, 0
        self.table = ORDERS
        self.values = dict.fromkeys(range(16), "new")  # by id
        self.backup, self.parts = None, []  # the last backup, and its parts
        self.older = []  # the parts that it may reuse

    def answer(self, sql):
        if sql.startswith("EXPLAIN"):
            plan = {"nodeNames": ["1"], "processors": [{"nodeIdx": 0, "core": {"title": "TableReader/0"}}]}
            return [{"json": json.dumps(plan)}]
        bounds = {sign: int(key) for sign, key in re.findall(r"(>|<=) '(\d+)'", sql)}
        rows = [row for row in self.list_rows() if bounds.get(">", -1) < int(row[0]) <= bounds.get("<=", 10**6)]
        if offset := re.search(r"OFFSET (\d+)", sql):
            return [row[:1] for row in rows[int(offset[1]) :][:1]]
        if sql.startswith("SET") or not rows:
            return []
        columns = list(zip(*rows, strict=True))
        shift = re.search(r">> (\d+)", sql)
        numbers = changed_rows.convert_keys_to_numbers(self.table, columns) if shift else [0] * len(rows)
        groups = [number >> int(shift[1] if shift else 0) for number in numbers]
        if "xor_agg" in sql:
            checksums = Counter[int]()
            for group, digest in zip(groups, table_csv.compute_row_checksums(self.table, columns), strict=True):
                checksums[group] ^= int(digest.encode().hex(), 16)
            return [(str(group), str(size), f"\\x{checksums[group]:064x}") for group, size in Counter(groups).items()]
        if selected := re.search(r" IN \((.*)\)", sql):
            return [row for row, group in zip(rows, groups, strict=True) if str(group) in selected[1].split(", ")]
        ranges = [range(int(low), int(high) + 1) for low, high in re.findall(r'>= (\d+) AND "id" <= (\d+)', sql)]
        return [row for row in rows if not ranges or any(int(row[0]) in keys for keys in ranges)]

    def list_rows(self):
        return [(str(key), f"c{key}", value) for key, value in sorted(self.values.items())]

    def back_up(self, is_continued=False):
        """Make the next backup, or repeat the last one, and check that it has exactly the current rows."""
        if not is_continued:
            self.hour += 1
            self.older = [part.copy_for_reuse(self.backup.name) for part in self.parts]
            self.backup = build_unfinished_backup(self.directory, self.hour, self.table)
        self.statements, self.addresses = [], []
        reader = reading.SliceReader(self.directory, self.backup, {"1": "db-0"})
        reader.save_slices(self.open_session, slices.divide_into_slices(self.table, self.older), 1, lambda: None)
        self.parts = [part for _number, part in sorted(reader.parts[self.table.id].items())]
        saved = [tuple(row) for part in self.parts for row in self.read_saved_rows(self.table, part)]
        assert Counter(saved) == Counter(self.list_rows()) and sum(part.rows for part in self.parts) == len(saved)
        return reader

    def read_saved_rows(self, table, part):
        return saved_rows.read_rows_of_part(self.directory, self.backup, table, part)

    @property
    def has_compared_checksums(self):
        return any("xor_agg" in sql for sql in self.statements)


@pytest.fixture
def shop(directory, monkeypatch):
    monkeypatch.setattr(changed_rows, "ROWS_PER_GROUP", 1)
    return Shop(directory)


def test_first_backup_saves_all_rows_as_csv_with_their_checksum(shop):
    shop.values = {1: "a", 2: "b"}
    reader = shop.back_up()
    [part], lines = shop.parts, [b'1,"c1","a"', b'2,"c2","b"']
    content = Path(shop.directory.url, shop.backup.path_of_data_file(part)).read_bytes()
    assert gzip.decompress(content).splitlines() == [b'"id","code","value"', *lines]
    assert content[4:8] == bytes(4), "without a time, equal rows result in equal files"
    assert (part.sum, part.size, part.busy) == (sum(map(zlib.crc32, lines)), len(content), False)
    assert (reader.rows, reader.size) == (2, 22)


def test_saved_rows_can_be_read_after_a_column_was_renamed(shop):
    shop.back_up()
    renamed = replace(ORDERS, columns=(*ORDERS.columns[:2], Column("state", "STRING")))
    assert next(shop.read_saved_rows(renamed, shop.parts[0])) == ["0", "c0", "new"]


@pytest.mark.parametrize("key", [("id",), ("code",), ("id", "code")])
def test_incremental_backup_reads_only_changed_rows_and_has_all_current_ones(shop, key):
    shop.table, shop.values, generator = replace(ORDERS, key=key), dict.fromkeys(range(200), "new"), random.Random(7)
    shop.back_up()
    for hour in range(4):
        shop.values |= dict.fromkeys(generator.sample(sorted(shop.values), 3), f"changed at {hour}")
        del shop.values[generator.choice(sorted(shop.values))]
        shop.values[1000 + hour] = "added"
        assert 4 <= shop.back_up().rows < 15
        needed = list_needed_paths(shop.directory, replace(shop.backup, parts={54: tuple(shop.parts)}))
        assert needed <= set(shop.directory.list_files())
        shop.directory.delete_files([name for name in shop.directory.list_files() if name not in needed])
    assert len(shop.parts[0].changes) == 4 and shop.back_up().rows == 0


@pytest.mark.parametrize(("changed", "read"), [(4, 4), (5, 16)])
def test_backup_reads_all_rows_of_a_slice_if_more_than_a_quarter_has_changed(shop, changed, read):
    shop.back_up()
    shop.values |= dict.fromkeys(range(changed), "changed")
    assert shop.back_up().rows == read


@pytest.mark.parametrize("key", [("id",), ()])
def test_slice_with_many_changes_is_read_without_comparing_until_it_stays_the_same(shop, key):
    shop.table = replace(ORDERS, key=key)
    shop.back_up()
    shop.values = dict.fromkeys(shop.values, "changed")
    work = [(shop.back_up().rows, shop.has_compared_checksums, bool(shop.parts[0].backup)) for _hour in range(3)]
    assert work == [(16, True, False), (16, False, True), (0, True, True)]


def test_slice_whose_row_groups_have_another_size_is_still_compared_next_time(shop):
    shop.back_up()
    shop.values = dict.fromkeys(range(0, 64, 4), "changed")
    assert [shop.back_up().rows for _hour in range(2)] == [16, 0]


def test_slice_is_read_completely_after_too_many_files_with_changes(shop, monkeypatch):
    monkeypatch.setattr(reading, "_MOST_CHANGE_FILES", 2)  # the limit of this slice is one more
    rows_read = []
    for hour in range(5):
        shop.values[0] = f"changed at {hour}"
        rows_read.append(shop.back_up().rows)
    assert rows_read == [16, 1, 1, 1, 16]


@pytest.mark.parametrize("content", [None, b"damaged"])
def test_slice_is_read_completely_if_its_checksum_file_is_unusable(shop, content):
    shop.back_up()
    [file] = Path(shop.directory.url).rglob("*.marks")
    file.unlink()
    if content:
        file.write_bytes(content)
    shop.values[0] = "changed"
    assert shop.back_up().rows == 16


@pytest.mark.parametrize(
    ("is_busy", "added", "sizes"),
    [(False, 5, [10, 5, 2]), (False, 6, [5, 6, 5, 2]), (True, 4, [9, 5, 2]), (True, 6, [5, 6, 5, 2])],
)
def test_slice_with_more_than_twice_the_usual_rows_is_read_into_several_files(shop, monkeypatch, is_busy, added, sizes):
    monkeypatch.setattr(table_csv, "ROWS_PER_SLICE", 5)
    shop.values = dict.fromkeys(range(0, 120, 10), "new")
    shop.back_up()
    shop.parts = [replace(part, busy=is_busy) for part in shop.parts]
    shop.values |= dict.fromkeys([0, 20, *range(1, added + 1)], "changed")
    shop.back_up()
    assert [part.rows for part in shop.parts] == sizes


def test_last_slice_is_divided_without_comparing_it_if_it_has_grown_too_long(shop, monkeypatch):
    monkeypatch.setattr(table_csv, "ROWS_PER_SLICE", 17)
    shop.back_up()
    shop.values |= {16: "added", 17: "added"}
    shop.back_up()
    assert [part.rows for part in shop.parts] == [17, 1] and not shop.has_compared_checksums


def test_slice_whose_rows_were_all_deleted_gets_no_file(shop, monkeypatch):
    monkeypatch.setattr(table_csv, "ROWS_PER_SLICE", 6)
    shop.back_up()
    shop.values = dict.fromkeys(range(6, 12), "new")
    shop.back_up()
    assert [(part.rows, part.last) for part in shop.parts] == [(6, ("11",)), (0, None)]


def test_backup_reads_its_rows_over_a_second_session_to_the_node_that_stores_them(shop, monkeypatch):
    monkeypatch.setattr(table_csv, "ROWS_PER_SLICE", 10)
    shop.back_up()
    first_words = [sql.split()[1] for sql in shop.statements if "application_name" in sql or '"value" FROM' in sql]
    assert shop.addresses == [None, "db-0"] and first_words == ["application_name"] * 2 + ['"id",'] * 2


def test_rest_of_a_slice_is_read_from_the_node_that_the_slice_names(shop):
    reader = reading.SliceReader(shop.directory, build_unfinished_backup(shop.directory, 1, ORDERS), {})
    with RetryingSession(shop.open_session) as session:
        reader.save_slice(session, slices.Slice(ORDERS).build_slice_after_key(("5",), "db-2"))
    assert shop.addresses == ["db-2"]


def test_slice_reader_does_not_count_the_rows_of_an_interrupted_query(shop, monkeypatch):
    def return_one_row_and_fail():
        yield "1", "c1", "a"
        raise SqlError("connection", "lost")

    monkeypatch.setattr(reading.table_csv, "split_into_batches", lambda _table, rows: ([row] for row in rows))
    reader = shop.back_up()
    progress = reader.rows, reader.size
    with pytest.raises(SqlError):
        reader._compress_rows_as_csv(ORDERS, return_one_row_and_fail())
    assert (reader.rows, reader.size) == progress


def test_continued_backup_does_not_read_saved_slices_again(shop, monkeypatch):
    monkeypatch.setattr(table_csv, "ROWS_PER_SLICE", 10)
    assert [shop.back_up().rows, shop.back_up(is_continued=True).rows] == [16, 0]
    shop.values[0] = "changed"
    assert [shop.back_up().rows, shop.back_up(is_continued=True).rows] == [1, 0]
    shop.older = [replace(part, size=-1) for part in shop.older]  # the older backup was removed meanwhile
    assert shop.back_up(is_continued=True).rows == 16
