# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Finds the rows of a slice that have changed since an older backup, by comparing checksums. Pure.

The rows of a slice are divided into small groups, and the database computes a checksum of each group. If the
primary key is one whole number, the rows of a group have neighbouring keys, which differ only in their last bits. With
other keys, it is the CRC-32 of the keys that differs only in the last bits.

Different groups must have different checksums. A sum of CRC-32 values is not sufficient: after two rows have exchanged
values, about one sum in ten thousand is the same as before. So the rows' MD5 checksums are used: the first 16 of their
32 digits, which are 64 bits, are combined by XOR over all rows of a group. The digits are combined as text, which is
the cheapest way for the database. For rows that are read anyway, this module computes the checksums itself.
tests/bench/README.md has the costs of the alternatives.
"""

from __future__ import annotations

import re
import struct
import typing as t
import zlib
from array import array
from dataclasses import dataclass
from functools import reduce
from itertools import accumulate
from operator import xor

from ..._sql import raw_text
from ..schema.items import Item

_DIGITS = 16  # digits of an MD5 checksum that are used, one byte each
# Approximate rows per group. Smaller groups need more checksums, in larger ones a changed row causes more reading.
ROWS_PER_GROUP = 16
_MOST_BITS = 63  # the largest shift that the database supports
_NUMBER = re.compile(r"INT\d?", re.I)


@dataclass(frozen=True)
class SliceChecksums:
    """The checksums of a slice, one for each group of its rows."""

    rows: int
    groups: dict[int, int]  # checksums by group number

    @property
    def checksum_of_all_rows(self) -> str:
        return f"{reduce(xor, self.groups.values(), 0):0{2 * _DIGITS}x}"

    def find_changed_groups(self, older_checksums: t.Mapping[int, int]) -> list[int]:
        """Return the sorted numbers of all groups that were changed, added or deleted since the older checksums."""
        return sorted({number for number, _checksum in self.groups.items() ^ older_checksums.items()})


def has_integer_first_key_column(table: Item) -> bool:
    """Return whether this is a relational table whose primary key begins with a whole number."""
    types = {column.name: column.type for column in table.columns}
    return bool(table.key) and not table.series and _NUMBER.fullmatch(types[table.key[0]]) is not None


def has_single_integer_key(table: Item) -> bool:
    """Return whether the primary key is one integer. Then rows are grouped by their keys, and not by a hash of them."""
    return len(table.key) == 1 and has_integer_first_key_column(table)


def convert_keys_to_numbers(table: Item, values_by_column: t.Sequence[t.Sequence[str | None]]) -> t.Iterable[int]:
    """Convert each row's primary key to a number: the key itself or its CRC-32. Its high bits are the row's group.

    The result is empty for a table without a usable primary key. `values_by_column` is the result of
    `table_csv.convert_rows_to_text`.
    """
    names = [column.name for column in table.columns]
    key_columns = [values_by_column[names.index(name)] for name in table.key]
    if has_single_integer_key(table):
        return (int(value or 0) for value in key_columns[0])
    keys = ("".join(value or "" for value in values) for values in zip(*key_columns, strict=True))
    return (zlib.crc32(raw_text.encode(key)) for key in keys)


def choose_shift_for_row_groups(first_number: int, last_number: int, row_count: int) -> int:
    """Return by how many bits to shift key numbers, so that about `ROWS_PER_GROUP` rows fall into one group."""
    numbers_per_group = (last_number - first_number + 1) * ROWS_PER_GROUP // row_count
    return min(max(0, numbers_per_group.bit_length() - 1), _MOST_BITS)


class ChecksumCollector:
    """A collector of row checksums, which combines them into one checksum for each group of rows."""

    def __init__(self) -> None:
        self._numbers = array("q")
        self._digests = bytearray()

    def add_rows(self, key_numbers: t.Iterable[int], row_checksums: t.Iterable[str]) -> None:
        """Add the results of `convert_keys_to_numbers` and `table_csv.compute_row_checksums` for some rows."""
        self._numbers.extend(key_numbers)
        self._digests += "".join(checksum[:_DIGITS] for checksum in row_checksums).encode()

    def compute_group_checksums(self) -> tuple[SliceChecksums, int | None]:
        """Divide the rows into groups. Return their checksums, and the bit shift (None: all rows are one group)."""
        rows = len(self._digests) // _DIGITS
        shift_bits = (
            choose_shift_for_row_groups(min(self._numbers), max(self._numbers), rows) if self._numbers else None
        )
        numbers = [0] * rows if shift_bits is None else [number >> shift_bits for number in self._numbers]
        groups = dict.fromkeys(numbers, 0)
        for index, number in enumerate(numbers):
            groups[number] ^= int.from_bytes(self._digests[index * _DIGITS : (index + 1) * _DIGITS], "big")
        return SliceChecksums(rows, groups), shift_bits


def parse_group_checksums(rows: t.Iterable[tuple[str | None, ...]]) -> SliceChecksums:
    """Parse the result of the query `table_csv.build_group_checksums_query`."""
    groups: dict[int, int] = {}
    row_count = 0
    for number, group_size, checksum in rows:
        groups[int(number or 0)] = int(checksum[2:][: 2 * _DIGITS], 16) if checksum else 0  # \x3031…
        row_count += int(group_size or 0)
    return SliceChecksums(row_count, groups)


def encode_group_numbers(groups: t.Sequence[int]) -> str:
    """Encode the sorted numbers of row groups as text: the first number, then the difference to each next one."""
    return " ".join(str(number - before) for before, number in zip([0, *groups], groups, strict=False))


def decode_group_numbers(text: str) -> list[int]:
    return list(accumulate(map(int, text.split())))


def encode_group_checksums(group_checksums: t.Mapping[int, int]) -> bytes:
    numbers = sorted(group_checksums)
    differences = (after - before for before, after in zip([-(1 << 63), *numbers], numbers, strict=False))
    checksums = (group_checksums[number].to_bytes(_DIGITS, "big") for number in numbers)
    return zlib.compress(struct.pack(f"<{len(numbers)}Q", *differences) + b"".join(checksums))


def decode_group_checksums(data: bytes) -> dict[int, int]:
    """Decode the result of `encode_group_checksums`. Raise ValueError if the data is damaged."""
    try:
        content = zlib.decompress(data)
    except zlib.error as error:
        raise ValueError(str(error)) from error
    count, extra_bytes = divmod(len(content), 8 + _DIGITS)
    if extra_bytes:
        raise ValueError("the file with the checksums of row groups ends in the middle of an entry")
    differences, checksums = struct.unpack_from(f"<{count}Q", content), content[8 * count :]
    _start, *numbers = accumulate(differences, initial=-(1 << 63))
    return {
        number: int.from_bytes(checksums[index * _DIGITS : (index + 1) * _DIGITS], "big")
        for index, number in enumerate(numbers)
    }


def list_key_ranges_of_groups(groups: t.Sequence[int], shift_bits: int) -> list[tuple[int, int]]:
    """Return the first and the last key of each of the sorted row groups. Merge adjacent groups into one range."""
    ranges: list[tuple[int, int]] = []
    for number in groups:
        first, last = number << shift_bits, ((number + 1) << shift_bits) - 1
        if ranges and ranges[-1][1] == first - 1:
            ranges[-1] = (ranges[-1][0], last)
        else:
            ranges.append((first, last))
    return ranges
