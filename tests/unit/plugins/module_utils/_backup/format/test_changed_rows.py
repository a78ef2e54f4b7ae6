# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Groups of rows, whose checksums show which rows have changed since the last backup.

Tests with a database: tests/integration/backup/test_hourly.py.
"""

import random
from dataclasses import replace
from zlib import crc32

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.format import changed_rows
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.schema.items import Column

from tests.support.backup.factories import TABLE

LOWEST, HIGHEST = -(1 << 63), (1 << 63) - 1


def test_checksums_of_row_groups_are_read_back_unchanged():
    generator = random.Random(5)
    for _turn in range(50):
        numbers = sorted({generator.randint(LOWEST, HIGHEST) >> generator.choice((0, 4, 40)) for _each in range(30)})
        checksums = {number: generator.getrandbits(128) for number in numbers}
        assert changed_rows.decode_group_checksums(changed_rows.encode_group_checksums(checksums)) == checksums
        assert changed_rows.decode_group_numbers(changed_rows.encode_group_numbers(numbers)) == numbers
    assert changed_rows.decode_group_checksums(changed_rows.encode_group_checksums({})) == {}
    assert changed_rows.decode_group_numbers("") == []
    with pytest.raises(ValueError):
        changed_rows.decode_group_checksums(b"half")


def test_groups_of_rows_that_are_compared_for_changes_span_more_bits_of_sparse_keys_but_at_most_63():
    """KWDB 3.2.1 refuses to shift a number by more than 63 bits."""
    keys = ((1, 100, 10**5), (1, 7, 16), (1, 8, 16), (1, 10**5, 10**5), (0, 10**12, 10**5), (LOWEST, HIGHEST, 3))
    assert [changed_rows.choose_shift_for_row_groups(*each) for each in keys] == [0, 2, 3, 4, 27, 63]
    assert changed_rows.list_key_ranges_of_groups([-1, 0], 63) == [(LOWEST, HIGHEST)]


@pytest.mark.parametrize(
    ("key", "is_series", "numbers"),
    [
        (("number",), False, [7, -2]),
        (("number",), True, [crc32(b"7"), crc32(b"-2")]),
        (("text",), False, [crc32(b"a"), crc32(b"b")]),
        (("number", "text"), False, [crc32(b"7a"), crc32(b"-2b")]),
        ((), False, []),
    ],
)
def test_rows_are_grouped_by_an_integer_key_or_else_by_a_hash_of_the_key(key, is_series, numbers):
    table = replace(TABLE, columns=(Column("number", "INT8"), Column("text", "STRING")), key=key, series=is_series)
    assert list(changed_rows.convert_keys_to_numbers(table, [["7", "-2"], ["a", "b"]])) == numbers


@pytest.mark.parametrize(("keys", "groups", "shift_bits"), [(range(32), [0, 1], 4), ((), [0], None)])
def test_collected_checksums_equal_those_that_the_database_returns(keys, groups, shift_bits):
    """A table without a usable key is one group. The database returns all 32 digits, of which the first 16 count."""
    collector = changed_rows.ChecksumCollector()
    collector.add_rows(keys, ["1" * 32, *["0" * 32] * 30, "1" * 32] if keys else ["1" * 32, "0" * 32])
    size = "16" if keys else "2"
    answer = [(str(group), size, "\\x" + "01" * 32) for group in groups]
    assert collector.compute_group_checksums() == (changed_rows.parse_group_checksums(answer), shift_bits)


def test_row_group_checksums_of_an_empty_table_are_zero():
    assert changed_rows.parse_group_checksums([("0", "0", None)]) == changed_rows.SliceChecksums(0, {0: 0})
