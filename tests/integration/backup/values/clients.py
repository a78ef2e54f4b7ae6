# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Writes and reads generated tables as applications do, without any code of the collection."""

import itertools
import ssl
from base64 import b64encode
from collections import Counter
from contextlib import closing
from http.client import HTTPSConnection

from psycopg.pq import ExecStatus

from tests.integration.backup.values.tables import IMPORT, INFLUX, LITERAL, PREPARED, is_binary, is_number
from tests.support.backup import outside_node

_FIRST_SECOND = 1767225600  # 2026-01-01
_FLOAT4 = 700  # the id of this type
_PASSWORD = "Gateway-1"


class Clients:
    """The applications of one secure node. A write that the database refuses is only counted."""

    def __init__(self, source, folder):
        self.source = source
        self.store = folder / "outside" / "node1"
        self.connection = outside_node.connect(source)
        self.writes = Counter()  # by client, and whether the database has accepted them
        self._numbers = itertools.count()
        self.run(f"CREATE USER gateway WITH PASSWORD '{_PASSWORD}'", "GRANT admin TO gateway")
        self.run("SET extra_float_digits = 3")

    def run(self, *statements):
        for statement in statements:
            self.connection.execute(statement)

    def create(self, name, table):
        columns = ", ".join(f"c{number} {kind}" for number, kind in enumerate(table.columns))
        key, *others = (f"t{number} {kind}" for number, kind in enumerate(table.tags))
        if not table.is_series:
            self.run(f"CREATE TABLE {name} ({columns}, {key} PRIMARY KEY)")
        elif table.client != INFLUX:  # which creates it with the first row
            tags = ", ".join([f"{key} NOT NULL", *others])
            self.run(f"CREATE TABLE {name} (ts TIMESTAMPTZ NOT NULL, {columns}) TAGS ({tags}) PRIMARY TAGS (t0)")

    def write(self, name, table, second, row, device):
        cells = list(zip((*table.columns, *table.tags), (*row, *device), strict=True))
        if table.is_series:
            cells.insert(0, ("TIMESTAMPTZ", b"2026-01-01 00:%02d:%02d" % divmod(second, 60)))
        else:
            self._send(f"DELETE FROM {name} WHERE t0 = {_format_literal(*cells[-1])}")
        if table.client == INFLUX:
            is_accepted = self._post_line(name, table, second, row, device)
        else:
            write_row = {LITERAL: self._insert, PREPARED: self._insert_prepared, IMPORT: self._import}[table.client]
            is_accepted = write_row(name, cells, table.is_series)
        self.writes[table.client, is_accepted] += 1

    def change_tags(self, name, table, device):
        key, *values = map(_format_literal, table.tags, device)
        for number, literal in enumerate(values, 1):
            value = f"'{literal}':::FLOAT8" if literal.endswith(("NaN", "Infinity")) else literal
            self._send(f"UPDATE {name} SET t{number} = {value} WHERE t0 = {key}")

    def read(self, query):
        """Return the rows as the database sends them, with the names of their columns; None if there is no such table."""
        result = self.connection.pgconn.exec_(query.encode())
        if b"does not exist" in result.error_message:
            return None
        types = {result.fname(column).decode(): result.ftype(column) for column in range(result.nfields)}
        if _FLOAT4 in types.values():  # whose text has only six decimals
            values = (f"{name}::FLOAT8 AS {name}" if kind == _FLOAT4 else name for name, kind in types.items())
            result = self.connection.pgconn.exec_(f"SELECT {', '.join(values)} FROM [{query}]".encode())
        assert result.status == ExecStatus.TUPLES_OK, result.error_message
        columns = sorted(range(result.nfields), key=result.fname)
        return Counter(
            tuple((result.fname(column).decode(), result.get_value(row, column)) for column in columns)
            for row in range(result.ntuples)
        )

    def _send(self, statement):
        return not self.connection.pgconn.exec_(statement.encode()).error_message

    def _insert(self, name, cells, _is_series):
        return self._send(f"INSERT INTO {name} VALUES ({', '.join(itertools.starmap(_format_literal, cells))})")

    def _insert_prepared(self, name, cells, _is_series):
        statement = f"INSERT INTO {name} VALUES ({', '.join(f'${number + 1}' for number in range(len(cells)))})"
        kinds, values = zip(*cells, strict=True)
        formats = [int(is_binary(kind) or "CHAR" in kind) for kind in kinds]  # in which a value can have a NUL
        return not self.connection.pgconn.exec_params(statement.encode(), values, param_formats=formats).error_message

    def _import(self, name, cells, is_series):
        folder = self.store / "extern" / str(next(self._numbers))
        folder.mkdir(parents=True)
        texts = itertools.starmap(_format_text, cells)
        fields = (b"" if text is None else b'"' + text.replace(b'"', b'""') + b'"' for text in texts)
        (folder / "rows.csv").write_bytes(b",".join(fields) + b"\n")
        path = folder.name if is_series else f"{folder.name}/rows.csv"
        result = self.connection.pgconn.exec_(f"IMPORT INTO {name} CSV DATA ('nodelocal://1/{path}')".encode())
        return bool(result.ntuples) and result.get_value(0, 3) == b"1"  # the number of imported rows

    def _post_line(self, name, table, second, row, device):
        database, _dot, measurement = name.partition(".")
        tags = [b",t%d=%s" % (number, _escape(value, b"\\ ,=")) for number, value in enumerate(device) if value]
        fields = [
            b"c%d=" % number + {"INT8": b"%si", "VARCHAR": b'"%s"'}.get(kind, b"%s") % _escape(value, b'\\"')
            for number, (kind, value) in enumerate(zip(table.columns, row, strict=True))
            if value is not None
        ]
        line = b"%s%s %s %d000000000" % (
            measurement.encode(),
            b"".join(tags),
            b",".join(fields),
            _FIRST_SECOND + second,
        )
        if not fields or b"\n" in line:  # the protocol has no such lines
            return False
        address = (self.store / "kwbase.http-addr").read_text()
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        context.load_verify_locations(self.source["ca_cert"])
        login = {"Authorization": b"Basic " + b64encode(f"gateway:{_PASSWORD}".encode())}
        with closing(HTTPSConnection(address, context=context, timeout=120)) as connection:
            connection.request("POST", f"/restapi/influxdb?db={database}", line, login)
            return b'"code":0' in connection.getresponse().read()


def _escape(value, characters):
    return b"".join(b"\\%c" % byte if byte in characters else b"%c" % byte for byte in value)


def _format_text(kind, value):
    return b"\\x" + value.hex().encode() if value is not None and is_binary(kind) else value


def _format_literal(kind, value):
    if value is None:
        return "NULL"
    if is_number(kind):
        return value.decode()
    escaped = "".join(f"\\x{byte:02x}" for byte in value)
    return f"b'{escaped}'" if is_binary(kind) else f"e'{escaped}'"
