# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Generates tables with KWDB's types, and values that are NULL, empty, of full width, extreme or not valid UTF-8.

Each value is None, or the bytes that a client sends: the value itself for types of bytes, and else its text.
"""

import re
from dataclasses import dataclass

from hypothesis import strategies as st

# From GetTSDataType and checkTagType in KWDB's source.
PRIMARY_TAG_TYPES = ("INT4", "INT2", "INT8", "BOOL", "CHAR(6)", "NCHAR(6)", "VARCHAR(6)")
TAG_TYPES = (*PRIMARY_TAG_TYPES, "VARBYTES(6)", "FLOAT4", "FLOAT8", "VARCHAR", "VARBYTES")
COLUMN_TYPES = (*TAG_TYPES, "NVARCHAR(6)", "TIMESTAMP(3)", "TIMESTAMPTZ(6)", "TIMESTAMPTZ(9)", "GEOMETRY")
KEY_TYPES = ("INT8", "STRING", "BYTES", "VARCHAR(6)", "FLOAT8", "DECIMAL", "TIMESTAMPTZ")
RELATIONAL_TYPES = (
    *PRIMARY_TAG_TYPES, "FLOAT4", "FLOAT8", "VARBYTES", "STRING", "BYTES", "NVARCHAR(6)", "DECIMAL", "TIMESTAMP", "TIMESTAMPTZ", "DATE", "TIME", "TIMETZ",
    "INTERVAL", "UUID", "INET", "JSONB", "VARBIT", "BLOB", "CLOB", "STRING[]", "FLOAT8[]", "BYTES[]",
)  # fmt: skip
INFLUX_TYPES = ("INT8", "FLOAT8", "BOOL", "VARCHAR")
LITERAL, PREPARED, IMPORT, INFLUX = "literal", "prepared", "import", "influx"

_GBK = "温度".encode("gbk")
_PIECES = (
    b"a",
    _GBK,
    b"\xe6\xb8",
    b"\xff",
    *(text.encode() for text in (*"温 ,'\"\\\n\r\0%\u2028😀", "\\x41", "NULL")),
)
_FLOATS = "0|1.1|-0|NaN|3.4028234e38|1.5e-45"
_TIMES = "1970-01-01 00:00:00|2026-02-03 04:05:06.789012345|0001-01-01 00:00:00|1899-12-31 23:59:59.999|2262-01-01"
# The first is the type's zero. Left out are the two kinds of value that no INSERT takes (docs/en/known-issues.md).
_TEXTS = {
    "INT2": "0|5|-32768|32767",
    "INT4": "0|5|-2147483648|2147483647",
    "INT8": "0|5|-9223372036854775808|9223372036854775807",
    "FLOAT4": _FLOATS,
    "FLOAT8": f"{_FLOATS}|Infinity|-Infinity|1.7976931348623157e308|5e-324",
    "DECIMAL": "0|1.10|NaN|-Infinity|1e40|-1e-40",
    "BOOL": "false|true",
    "TIMESTAMP": _TIMES,
    "TIMESTAMPTZ": _TIMES,
    "TIMESTAMPTZ(9)": "1970-01-01 00:00:00|2026-02-03 04:05:06.789012345|2262-01-01",
    "GEOMETRY": "POINT(0 0)|LINESTRING(0 0, 1.5 -1)",
    "DATE": "1970-01-01|infinity|-infinity|0001-01-01 BC|99999-12-31",
    "TIME": "00:00:00|24:00:00|23:59:59.999999",
    "TIMETZ": "00:00:00+00|24:00:00-15:59|12:00:00.5+08",
    "INTERVAL": "0s|-1 year 2 days -00:00:00.000001|100000 years",
    "UUID": "00000000-0000-0000-0000-000000000000|ffffffff-ffff-ffff-ffff-ffffffffffff",
    "INET": "0.0.0.0/0|::ffff:192.0.2.1|2001:db8::1/64",
    "JSONB": r'null|""|{"a,\"\n": [1.10, 1e400, "\u2028"]}',
    "VARBIT": "|0|000000001",
    "STRING[]": '{}|{"\u2028a\u3000",b}|{"",NULL,"NULL"," ","\\\\\\",\u00a0"}',
    "FLOAT8[]": "{}|{NaN,-Inf,NULL,5e-324}",
    "BYTES[]": r'{}|{"\\x00ff","",NULL}',
}


@dataclass(frozen=True)
class Table:
    """A table, what a client writes before the first backup, and what it corrects before the second.

    Row number n of a time series is of second n, and of device n modulo their number. A relational table has one row for
    each device.
    """

    client: str
    tags: tuple  # types; the first is the primary tag or key
    columns: tuple
    devices: tuple  # the values of their tags
    rows: tuple  # the values of their columns
    correction: tuple = (0, 0, None)  # row, column and new value
    later_device: tuple = ()  # a new one, or other tags for a known one
    is_series: bool = True


def is_binary(kind):
    return bool(re.fullmatch(r"(VAR)?BYTES(\(\d+\))?|BLOB", kind))


def is_number(kind):
    return bool(re.fullmatch(r"(INT|FLOAT)\d", kind))


def get_zero(kind):
    return _TEXTS.get(kind.partition("(")[0], "").partition("|")[0].encode()


def _cut_to_width(kind, value):
    width = 6 if "(" in kind else 254
    if not kind.startswith("N"):
        return value[:width]
    return value.decode(errors="surrogateescape")[:width].encode(errors="surrogateescape")


def list_odd_values(kind):
    if texts := _TEXTS.get(kind) or _TEXTS.get(kind.partition("(")[0]):
        return texts.encode().split(b"|")
    return [b"", *(_cut_to_width(kind, piece * times) for piece in _PIECES for times in (254, 1))]


def values_of(kind):
    listed = st.sampled_from(list_odd_values(kind))
    if kind.partition("(")[0] in _TEXTS:
        return listed
    return st.lists(listed, min_size=1, max_size=3).map(lambda parts: _cut_to_width(kind, b"".join(parts)))


@st.composite
def tables(draw):
    def draw_some(strategy, fewest, most):
        return tuple(draw(st.lists(strategy, min_size=fewest, max_size=most)))

    def cells_of(kind):
        return st.sampled_from((get_zero(kind), None, *draw_some(values_of(kind), 1, 3)))

    client = draw(st.sampled_from((LITERAL, PREPARED, IMPORT) * 2 + (INFLUX,)))
    is_series = client == INFLUX or draw(st.sampled_from((True, True, False)))
    if client == INFLUX:
        tags = ("VARCHAR", "VARCHAR")
        columns = draw_some(st.sampled_from(INFLUX_TYPES), 1, 3)
    elif is_series:
        tags = (draw(st.sampled_from(PRIMARY_TAG_TYPES)), *draw_some(st.sampled_from(TAG_TYPES), 0, 4))
        columns = draw_some(st.sampled_from(COLUMN_TYPES), 1, 4)
    else:
        tags = (draw(st.sampled_from(KEY_TYPES)),)
        columns = draw_some(st.sampled_from(RELATIONAL_TYPES), 1, 6)
    keys = st.sampled_from((*draw_some(values_of(tags[0]), 2, 3), get_zero(tags[0])))
    device = st.tuples(keys, *map(cells_of, tags[1:]))
    cells = list(map(cells_of, columns))
    rows = draw_some(st.tuples(*cells), 2, 5)
    column = draw(st.integers(0, len(columns) - 1))
    row = draw(st.integers(0, len(rows) - 1))
    correction = (row, column, draw(cells[column].filter(lambda value: value != rows[row][column])))
    return Table(client, tags, columns, draw_some(device, 1, 4), rows, correction, draw(device), is_series)
