# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Finds differences between a table and its backup. Pure.

Rows are compared by their values, not by their texts: release 3.1 writes a FLOAT4 as `1.1`, and release 3.2 writes the
same value as `1.100000023841858`. They are also rounded as INSERT does it: a column that was added with a default may
have more digits than its type allows. Computed columns do not count: they follow from the others, but ALTER COLUMN TYPE
does not compute them anew.
"""

from __future__ import annotations

import ctypes
import re
import typing as t
from array import array
from collections import Counter
from dataclasses import dataclass
from datetime import datetime, timedelta
from decimal import MAX_PREC, ROUND_HALF_UP, Context, Decimal, localcontext
from functools import partial

from ..._common.log import log_ignored_error
from ..._common.wording import pluralize
from ..._sql import raw_text
from ..format.table_csv import TEXT_ARRAY_TYPE, quote_array_elements
from ..schema.items import Item

Row = t.Sequence["str | None"]

_MAX_EXAMPLE_KEYS = 3
_BUCKETS = 64
_FLOAT4_TYPE = re.compile(r"(FLOAT4|REAL)(\[\])?", re.IGNORECASE)
_TIME_TYPE = re.compile(r"TIME(?:STAMP)?(?:TZ)?(?:\((\d)\))?", re.IGNORECASE)
_TIME = re.compile(r"(?:(\d{4}-\d\d-\d\d) )?(\d\d):(\d\d):(\d\d(?:\.\d+)?)(.*)")
_DECIMAL_TYPE = re.compile(r"(?:DECIMAL|NUMERIC)\(\d+(?:, ?(\d+))?\)", re.IGNORECASE)
_NUMBER = re.compile(r"[-+]?\d+(\.\d+)?(e[-+]?\d+)?", re.IGNORECASE)


@dataclass(frozen=True)
class Differences:
    """Differences between a table and its backup, as numbers of rows."""

    missing: int = 0  # only in the backup
    changed: int = 0  # in both, with different values
    added: int = 0  # only in the table
    keys: tuple[str, ...] = ()  # primary keys of some missing or changed rows
    tags: int = 0  # devices of a time series whose tags differ

    def __add__(self, other: Differences) -> Differences:
        keys = (self.keys + other.keys)[:_MAX_EXAMPLE_KEYS]
        return Differences(
            self.missing + other.missing,
            self.changed + other.changed,
            self.added + other.added,
            keys,
            self.tags + other.tags,
        )

    @property
    def has_all_saved_rows(self) -> bool:
        """Whether the table has every row of the backup with the same values. It may have more rows."""
        return not self.missing and not self.changed and not self.tags

    @property
    def description(self) -> str:
        """The differences as text, such as `lacks 3 rows of the backup`; empty if there are none."""
        phrases = (
            (self.missing, f"lacks {pluralize(self.missing, 'row')} of the backup"),
            (self.changed, f"has {pluralize(self.changed, 'row')} with other values than in the backup"),
            (self.added, f"has {pluralize(self.added, 'row')} that the backup does not have"),
            (self.tags, f"has {pluralize(self.tags, 'device')} with other tags than in the backup"),
        )
        examples = f" (such as {raw_text.make_printable('; '.join(self.keys))})" if self.keys else ""
        return ", ".join(phrase for count, phrase in phrases if count) + examples


def compare_rows(table: Item, saved_rows: t.Iterable[Row], table_rows: t.Iterable[Row]) -> Differences:
    """Compare rows of a backup with rows of the table. Both must have the same text format.

    In a time series or a table without a usable key, a changed row counts as a missing one and an added one.
    """
    names = [column.name for column in table.columns]
    key_positions = [] if table.series and table.kind == "table" else [names.index(name) for name in table.key]
    normalizers = {
        position: normalize
        for position, column in enumerate(table.columns)
        if (normalize := _choose_normalizer(column.type, table.series))
    }
    computed = [
        position for position, column in enumerate(table.columns) if column.computed and column.name not in table.key
    ]
    # By key and hash of a row: how often the backup has it, less how often the table has it.
    balance: Counter[tuple[Row, int]] = Counter()

    def compute_key_and_hash(row: Row) -> tuple[Row, int]:
        values = list(row)
        for position, normalize in normalizers.items():
            values[position] = (text := values[position]) and normalize(text)
        for position in computed:
            values[position] = None
        row_hash = hash(tuple(values))
        return (tuple(values[position] for position in key_positions), row_hash)

    if not key_positions:
        return _compare_hashes(*((compute_key_and_hash(row)[1] for row in rows) for rows in (saved_rows, table_rows)))
    balance.update(map(compute_key_and_hash, saved_rows))
    balance.subtract(map(compute_key_and_hash, table_rows))
    only_saved = {key for (key, _hash), count in balance.items() if count > 0}
    only_in_table = {key for (key, _hash), count in balance.items() if count < 0}
    example_keys = sorted(only_saved, key=str)[:_MAX_EXAMPLE_KEYS]
    examples = tuple(
        ", ".join(f"{name} {value}" for name, value in zip(table.key, key, strict=True)) for key in example_keys
    )
    return Differences(
        len(only_saved - only_in_table), len(only_saved & only_in_table), len(only_in_table - only_saved), examples
    )


def _compare_hashes(saved: t.Iterable[int], found: t.Iterable[int]) -> Differences:
    """Compare the hashes of rows. They wait in arrays, with eight bytes each, and are counted bucket by bucket."""
    buckets = [(array("q"), array("q")) for _number in range(_BUCKETS)]
    for side, hashes in enumerate((saved, found)):
        for value in hashes:
            buckets[value % _BUCKETS][side].append(value)
    differences = Differences()
    for bucket in buckets:
        in_backup, in_table = map(Counter, bucket)
        differences += Differences(missing=len(in_backup - in_table), added=len(in_table - in_backup))
    return differences


def _choose_normalizer(column_type: str, is_series: bool) -> t.Callable[[str], str] | None:
    """Return the function that gives equal values of a type equal texts; None if they have them already."""
    if _FLOAT4_TYPE.fullmatch(column_type):
        return _normalize_floats
    if TEXT_ARRAY_TYPE.fullmatch(column_type):
        return quote_array_elements
    if not is_series and (match := _TIME_TYPE.fullmatch(column_type)):
        return partial(_round_time, int(match[1] or 6))
    if match := _DECIMAL_TYPE.fullmatch(column_type):
        return partial(_round_decimal, int(match[1] or 0))
    return None


def _round_time(digits: int, text: str) -> str:
    """Round a time or a timestamp to so many digits of a second."""
    match = _TIME.fullmatch(text)
    if match is None:
        return text
    day, hours, minutes, seconds, zone = match.groups()
    whole, _dot, fraction = _round_decimal(digits, seconds).partition(".")
    try:
        midnight = datetime.fromisoformat(day or "2000-01-01")
        moment = midnight + timedelta(hours=int(hours), minutes=int(minutes), seconds=int(whole))
    except (ValueError, OverflowError):
        log_ignored_error()
        return text
    return f"{moment if day else moment.time()}.{fraction}".rstrip("0").rstrip(".") + zone


def _round_decimal(digits: int, text: str) -> str:
    with localcontext(Context(prec=MAX_PREC, rounding=ROUND_HALF_UP)):
        return f"{Decimal(text):.{digits}f}"


def _normalize_floats(text: str) -> str:
    """Convert all 32-bit floating-point numbers in a text to one format, so that equal values have equal texts."""
    return _NUMBER.sub(lambda match: repr(ctypes.c_float(float(match[0])).value), text)
