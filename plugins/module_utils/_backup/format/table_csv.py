# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""The SQL statements that read a table's rows in slices, and the conversion of these rows to and from CSV. Pure.

Every value is a text that its type can parse again. NULL is an empty field, and an empty text is `""`. The database
can generate exactly the same texts, although that takes twice as long as sending the values. So both sides can compute
the same checksums.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Sequence
from hashlib import md5
from itertools import islice
from typing import Any, TypeVar, cast
from zlib import crc32

from ..._sql import raw_text
from ..._sql.json_values import format_time_like_string_cast
from ..._sql.objects.change import quote_identifier, quote_identifiers, quote_literal
from ..schema import tags
from ..schema.items import Column, Item
from . import changed_rows

T = TypeVar("T")
ROWS_PER_SLICE = 100_000  # rows; the engine's own EXPORT writes as many to a file
_MOST_VALUES_PER_SLICE = 5_000_000  # a slice of a time series is sorted in memory
_ROWS_AT_A_TIME, _VALUES_AT_A_TIME = 200, 12_000  # that are converted together
_MOST_RANGES = 500  # most key ranges in a condition; the engine needs more than seven seconds to plan 3000
# Aggregates of 200 columns cost a node 0.1 GiB, and those of 1,000 more than 2 GiB (sparse tables of KWDB 3.2.2).
_MOST_AGGREGATED_COLUMNS = 256
# Types whose values arrive in the same form as after a cast to text, or that convert_rows_to_text() converts to it.
# Other types need a cast, otherwise digits and signs are lost (KWDB 3.2.1). A single cast in a statement costs the
# database half as much again.
_SENT_AS_TEXT = re.compile(
    r"(INT\d?|FLOAT8|DECIMAL|NUMERIC|BOOL|DATE|TIMESTAMP|TIMESTAMPTZ|INTERVAL|N?(VAR)?CHAR|STRING|UUID|INET|JSONB|BYTES|VARBYTES)(\([\d,]+\))?",
    re.I,
)
# Types whose texts are never empty, and contain no quote, comma or line break.
_PLAIN = re.compile(r"(INT|FLOAT|DECIMAL|NUMERIC|REAL|DOUBLE|BOOL|DATE|TIME|UUID|BYTES|INTERVAL)[^\[]*", re.I)
NUMBER_TYPE = re.compile(r"(INT|FLOAT)\d?", re.I)
TEXT_ARRAY_TYPE = re.compile(r"(STRING|N?(VAR)?CHAR)(\(\d+\))?\[\]", re.I)
_ARRAY_ELEMENT = re.compile(r'"(?:[^"\\]|\\.)*"|([^{},"]+)', re.DOTALL)
_TIME = re.compile(r"TIMESTAMP(TZ)?(\(\d+\))?")
_UTC = "+00:00"  # the end of a timestamp with a time zone
_BOOLS = {"t": "true", "f": "false"}  # as `::STRING` writes them
# The separator of values and the text for NULL in the checksum of a row. A real value that contains them is as unlikely
# as two equal checksums. Searching for them in every text would cost the database a tenth more.
_SEPARATOR = "|Qm5vX2kd|"
_NULL = "|N8hZt4wc|"
# Such a line can be split at its commas.
_SIMPLE_LINE = re.compile(r'[^"\r\n]*(?:(?<![^,])"[^",]*"(?=[,\n])[^"\r\n]*)*\n')
_FIELD = re.compile(r'(?:"([^"]*(?:""[^"]*)*)"|([^",\r\n]*))(,|\r?\n|\Z)')


def _build_sql_for_text(column: Column) -> str:
    """Return the SQL expression for a column's text. The cast of an array would replace bytes that are not UTF-8."""
    name = quote_identifier(column.name)
    if not TEXT_ARRAY_TYPE.fullmatch(column.type):
        return f"{name}::STRING"
    elements = f"array_to_string({name}, '{_SEPARATOR}', '{_NULL}')"
    for old, new in (("\\", "\\\\"), ('"', '\\"'), (_SEPARATOR, '","')):
        elements = f"replace({elements}, '{old}', '{new}')"
    exact = f"""replace(concat('{{"', {elements}, '"}}'), '"{_NULL}"', 'NULL')"""
    return f"CASE WHEN {name}::STRING LIKE '%\N{REPLACEMENT CHARACTER}%' THEN {exact} ELSE {name}::STRING END"


def quote_array_elements(text: str) -> str:
    """Return the text of an array with quotes around each element but NULL."""
    return _ARRAY_ELEMENT.sub(lambda match: match[0] if match[1] in (None, "NULL") else f'"{match[1]}"', text)


def _build_sql_for_csv_line(table: Item) -> str:
    """Return the SQL expression that formats a row as a CSV line. One concat() takes half the time of a chain of ||."""
    values = ", ',', ".join(map(_build_sql_for_csv_field, table.columns))
    return f"concat({values})"


def _build_sql_for_csv_field(column: Column) -> str:
    """Return the SQL expression that formats a column as a field of a CSV line."""
    text = _build_sql_for_text(column)
    if not _PLAIN.fullmatch(column.type):
        text = f"""'"' || replace({text}, '"', '""') || '"'"""
    return f"COALESCE({text}, '')"


def count_rows_per_slice(table: Item) -> int:
    return min(ROWS_PER_SLICE, _MOST_VALUES_PER_SLICE // len(table.columns)) if table.series else ROWS_PER_SLICE


def split_into_batches(table: Item, rows: Iterable[T]) -> Iterator[list[T]]:
    """Yield so many rows at a time that a conversion by column is fast, and needs little memory."""
    remaining = iter(rows)
    while batch := list(islice(remaining, min(_ROWS_AT_A_TIME, max(20, _VALUES_AT_A_TIME // len(table.columns))))):
        yield batch


def format_csv_header(table: Item) -> str:
    return ",".join('"' + column.name.replace('"', '""') + '"' for column in table.columns)


def build_slice_query(
    table: Item,
    moment: str,
    after_key: Sequence[str] | None,
    last_key: Sequence[str] | None,
    condition: str = "",
    table_name: str = "",
) -> str:
    """Return the query for the rows of a slice. `convert_rows_to_text` converts its result.

    Time series cannot be read as of the past. Their rows are not sorted, which saves the database time.

    Args:
        after_key: The key before the first row; for a time series the first timestamp. None: from the beginning.
        last_key: The key of the last row; for a time series the first timestamp after the slice. None: to the end.
        table_name: The name of the table as SQL, if it differs from that in `table`.
    """
    as_of = "" if table.series else f" AS OF SYSTEM TIME {quote_literal(moment)}"
    order = f" ORDER BY {quote_identifiers(table.key)}" if table.key and not table.series else ""
    values = ", ".join(
        quote_identifier(column.name) if _SENT_AS_TEXT.fullmatch(column.type) else _build_sql_for_text(column)
        for column in table.columns
    )
    source = _build_from_expression(table, table_name or table.sql_name)
    return f"SELECT {values} FROM {source}{as_of}{_build_where_clause(table, after_key, last_key, condition)}{order}"


def _build_from_expression(table: Item, table_name: str) -> str:
    """Return what follows FROM in a query: the table's name, or SHOW TAG VALUES for the tags of devices."""
    return f"[SHOW TAG VALUES FROM {table_name}]" if table.kind == tags.DEVICES_KIND else table_name


def convert_rows_to_text(table: Item, rows: Sequence[tuple[str | None, ...]]) -> list[Sequence[str | None]]:
    """Convert the result of `build_slice_query` to the texts that a cast to STRING returns.

    Return the values by column, because this is faster than row by row.
    """
    return [
        _convert_column_to_text(column.type, values)
        for column, values in zip(table.columns, zip(*rows, strict=True), strict=True)
    ]


def _convert_column_to_text(column_type: str, values: Sequence[str | None]) -> Sequence[str | None]:
    """Convert the values of one column to the texts that a cast to STRING returns."""
    if column_type == "BOOL":
        return [value and _BOOLS[value] for value in values]
    if _TIME.fullmatch(column_type):
        joined = "".join(filter(None, values))  # faster than a look at each value
        if joined.count(_UTC) != len(values) or "BC" in joined:
            return [value and format_time_like_string_cast(value) for value in values]
    return values


def format_csv_lines(table: Item, values_by_column: Sequence[Sequence[str | None]]) -> list[str]:
    """Format the result of `convert_rows_to_text` as CSV lines, without line breaks at their ends."""
    fields = [
        _format_csv_fields(column.type, values) for column, values in zip(table.columns, values_by_column, strict=True)
    ]
    return list(map(",".join, zip(*fields, strict=True)))


def _format_csv_fields(column_type: str, values: Sequence[str | None]) -> Sequence[str]:
    if _PLAIN.fullmatch(column_type):
        return cast("Sequence[str]", values) if all(values) else [value or "" for value in values]
    return ["" if value is None else '"' + value.replace('"', '""') + '"' for value in values]


def compute_row_checksums(table: Item, values_by_column: Sequence[Sequence[str | None]]) -> list[str]:
    """Return the MD5 checksum of each row, the same as the database computes in `build_group_checksums_query`."""
    nulls = ["" if _PLAIN.fullmatch(column.type) else _NULL for column in table.columns]
    fields = [
        [null if value is None else value for value in values]
        for null, values in zip(nulls, values_by_column, strict=True)
    ]
    rows = map(_SEPARATOR.join, zip(*fields, strict=True))
    return [md5(raw_text.encode(row), usedforsecurity=False).hexdigest() for row in rows]


def build_condition_for_row_groups(table: Item, groups: Sequence[int], shift_bits: int) -> str:
    """Return the SQL condition that selects the rows of these row groups.

    If the groups are a few ranges of keys, the engine finds the rows by the primary key. Otherwise it scans the slice.
    """
    ranges = changed_rows.list_key_ranges_of_groups(groups, shift_bits)
    if not changed_rows.has_single_integer_key(table) or not 0 < len(ranges) <= _MOST_RANGES:
        return f"{_build_sql_for_group_number(table, shift_bits)} IN ({', '.join(map(str, groups))})"
    column = quote_identifier(table.key[0])
    return f"({' OR '.join(f'({column} >= {first} AND {column} <= {last})' for first, last in ranges)})"


def _build_sql_for_group_number(table: Item, shift_bits: int) -> str:
    """Return the SQL expression that computes the number of a row's group from its primary key."""
    key = quote_identifier(table.key[0])
    if not changed_rows.has_single_integer_key(table):
        key = f"crc32ieee(concat({', '.join(f'{quote_identifier(name)}::STRING' for name in table.key)}))"
    return f"{key} >> {shift_bits}"


def _build_where_clause(
    table: Item, after_key: Sequence[str] | None, last_key: Sequence[str] | None, condition: str = ""
) -> str:
    """Return the WHERE clause for a range of keys, see `build_slice_query`."""
    signs = (">=", "<") if table.series else (">", "<=")
    conditions = [
        f"{_join_as_sql_tuple([quote_identifier(name) for name in table.key])} {sign} {_format_key_as_sql(table, key)}"
        for sign, key in zip(signs, (after_key, last_key), strict=True)
        if key
    ]
    conditions += [condition] if condition else []
    return f" WHERE {' AND '.join(conditions)}" if conditions else ""


def build_nth_key_query(
    table: Item,
    moment: str,
    after_key: Sequence[str] | None,
    last_key: Sequence[str] | None,
    row_count: int | None,
) -> str:
    """Return the query for the key of row number `row_count` in a range of keys; by default `ROWS_PER_SLICE`.

    It returns nothing if there are fewer rows. It casts only this one key to text, which takes a third of the time.
    """
    columns = ", ".join(f"{quote_identifier(name)}::STRING AS k{number}" for number, name in enumerate(table.key))
    names = quote_identifiers(table.key)
    last_row = (
        f"SELECT {names} FROM {table.sql_name}{_build_where_clause(table, after_key, last_key)} ORDER BY {names} "
        f"LIMIT 1 OFFSET {(row_count or ROWS_PER_SLICE) - 1}"
    )
    return f"SELECT {columns} FROM ({last_row}) AS OF SYSTEM TIME {quote_literal(moment)}"


def is_too_wide_for_aggregates(table: Item) -> bool:
    """Return whether only the times of a time series are aggregated, so that every backup has to read its rows."""
    return len(table.columns) > _MOST_AGGREGATED_COLUMNS


def list_aggregates_to_compare(table: Item) -> list[tuple[str, str]]:
    """Return function and column of each aggregate by which a backup detects changes of a time series.

    The engine stores them beside its blocks of rows, so they cost nearly nothing (KWDB 3.2.1).
    """
    [time_column] = table.key
    compared = [("count", time_column), ("min", time_column), ("max", time_column)]
    if is_too_wide_for_aggregates(table):
        return compared
    for column in table.columns:
        if column.name != time_column:
            functions = ("sum", "min", "max") if NUMBER_TYPE.fullmatch(column.type) else ("count",)
            compared += [(function, column.name) for function in functions]
    return compared


def build_count_query(
    table: Item, table_name: str, after_key: Sequence[str] | None, last_key: Sequence[str] | None
) -> str:
    return f"SELECT count(*) AS rows FROM {table_name}{_build_where_clause(table, after_key, last_key)}"


def build_aggregates_query(table: Item, after_key: Sequence[str] | None, last_key: Sequence[str] | None) -> str:
    """Return the query for the row count and the other aggregates of a time series between two timestamps.

    In all other sums and counts, the value of each device is multiplied by a number that belongs to the device. So they
    change if two devices exchange values. This costs nothing more, because the engine aggregates device by device
    anyway. The last value is `Part.filled`, which tells NULL from 0.
    """
    compared = list_aggregates_to_compare(table)
    devices = [quote_identifier(tag.name) for tag in tags.parse_tag_columns(table).primary]
    factor = f"1 + crc32ieee(concat({', '.join(f'{name}::STRING' for name in devices)})) % 9973 AS factor"
    floats = {column.name for column in table.columns if column.type.startswith("FLOAT")}
    device_aggregates = ", ".join(
        f"{function}({quote_identifier(name)}) AS a{number}" for number, (function, name) in enumerate(compared)
    )
    where = _build_where_clause(table, after_key, last_key)
    numbers = [quote_identifier(name) for function, name in compared if function == "sum"]
    counts = [f"count({name}) * {1 + crc32(name.encode()) % 997}" for name in numbers if name not in devices]
    device_aggregates += f", {' + '.join(counts) or 0} AS filled"
    rows = f"SELECT {factor}, {device_aggregates} FROM {table.sql_name}{where} GROUP BY {', '.join(devices)}"
    values = ", ".join(
        f"{function}(a{number}) AS a{number}"
        if function in ("min", "max")
        else f"sum(a{number} * factor{'::FLOAT8' if name in floats else ''}) AS a{number}"
        for number, (function, name) in enumerate(compared[1:], 1)
    )
    return f"SELECT COALESCE(sum(a0), 0)::INT8 AS a0, {values}, sum(filled * factor) AS filled FROM ({rows})"


def _join_as_sql_tuple(expressions: Sequence[str]) -> str:
    """Join SQL expressions to a tuple. Return a single one as it is."""
    return f"({', '.join(expressions)})" if len(expressions) > 1 else expressions[0]


def _format_key_as_sql(table: Item, values: Sequence[str]) -> str:
    """Return a key as SQL constants with the types of its columns, so that the engine uses the primary key."""
    types = {column.name: column.type for column in table.columns}
    return _join_as_sql_tuple(
        [f"{raw_text.quote(value)}:::{types[name]}" for name, value in zip(table.key, values, strict=True)]
    )


def build_checksum_query(
    table: Item, table_name: str, after_key: Sequence[str] | None, last_key: Sequence[str] | None
) -> str:
    """Return the query for the number of rows in a slice, and the sum of the CRC-32 checksums of their CSV lines."""
    total = f"COALESCE(sum(crc32ieee({_build_sql_for_csv_line(table)})), 0)::STRING"
    return f"SELECT count(*) AS rows, {total} AS sum FROM {table_name}{_build_where_clause(table, after_key, last_key)}"


def build_group_checksums_query(
    table: Item,
    table_name: str,
    after_key: Sequence[str] | None,
    last_key: Sequence[str] | None,
    shift_bits: int | None = None,
    moment: str | None = None,
) -> str:
    """Return the query for the number, the row count and the checksum of each row group in a slice.

    Without `shift_bits` all rows are one group. Without `moment` it reads the present rows. Checksums of CSV lines
    would cost the database half as much again.
    """
    group, group_by = (
        ("0", "") if shift_bits is None else (_build_sql_for_group_number(table, shift_bits), " GROUP BY 1")
    )
    as_of = f" AS OF SYSTEM TIME {quote_literal(moment)}" if moment else ""
    texts = f", {quote_literal(_SEPARATOR)}, ".join(
        text if _PLAIN.fullmatch(column.type) else f"COALESCE({text}, {quote_literal(_NULL)})"
        for column in table.columns
        for text in [_build_sql_for_text(column)]
    )
    source = _build_from_expression(table, table_name)
    where = _build_where_clause(table, after_key, last_key)
    return f"SELECT {group}, count(*), xor_agg(md5({texts})::BYTES) FROM {source}{as_of}{where}{group_by}"


def parse_csv_rows(lines: Iterable[str]) -> Iterator[list[str | None]]:
    """Parse CSV lines with their line breaks, and yield the rows, also the header. A value may span several lines.

    An empty field without quotes is None. Raise ValueError for invalid CSV.
    """
    for line in join_lines_of_rows(lines):
        is_bare = '"' not in line and "\r" not in line and line.endswith("\n")
        if not (is_bare or _SIMPLE_LINE.fullmatch(line)):
            yield from _parse_complete_csv_lines(line)
            continue
        fields: list[Any] = line[:-1].replace('"', "").split(",")
        yield fields if all(fields) else [field.strip('"') if field else None for field in line[:-1].split(",")]


def join_lines_of_rows(lines: Iterable[str]) -> Iterator[str]:
    """Yield the text of each row of a CSV file, which has several lines if a value has a line break."""
    pending: list[str] = []  # the lines so far, while a value is open
    for line in lines:
        opens_or_closes = '"' in line and line.count('"') % 2
        if pending and opens_or_closes:
            yield "".join((*pending, line))
            pending = []
        elif pending or opens_or_closes:
            pending.append(line)
        else:
            yield line
    if pending:
        raise ValueError("the CSV file ends within a value")


def _parse_complete_csv_lines(text: str) -> Iterator[list[str | None]]:
    row: list[str | None] = []
    position = 0
    while position < len(text):
        match = _FIELD.match(text, position)
        if not match:
            excerpt = text[position : position + 40]
            raise ValueError(f"this is not valid CSV: {excerpt!r}")
        row.append(match[1].replace('""', '"') if match[1] is not None else match[2] or None)
        position = match.end()
        if match[3] != ",":
            yield row
            row = []
    if row:
        raise ValueError("the CSV file ends within a value")
