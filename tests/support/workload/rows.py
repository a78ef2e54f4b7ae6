# SPDX-License-Identifier: GPL-3.0-or-later
"""The rows of the workload with their checksums, and the SQL statements for them."""

from __future__ import annotations

import hashlib
import random
from dataclasses import dataclass
from datetime import datetime, timedelta, timezone

DATABASE = "workload"
SERIES = "measurements"  # the database for time series
PAYLOAD = "abcdefghijklmnopqrstuvwxyz0123456789 ,'\"\\%äß漢"


@dataclass(frozen=True)
class Row:
    """A row with the number of its table. The checksum includes the key and the payload."""

    table: int
    key: str
    payload: str

    @property
    def checksum(self) -> str:
        return checksum(self.key, self.payload)


def checksum(key: str, payload: str) -> str:
    """Return the SHA-256 of key and payload, so that a payload under a wrong key is noticed, too."""
    return hashlib.sha256(f"{key}\0{payload}".encode()).hexdigest()


def make_row(run: str, worker: int, number: int, tables: int, source: random.Random) -> Row:
    """Create the `number`-th row of a worker. Consecutive rows go to consecutive tables."""
    payload = "".join(source.choices(PAYLOAD, k=source.randint(20, 80)))
    return Row((worker + number) % tables, f"{run}-{worker}-{number}", payload)


def is_series(table: int) -> bool:
    """Return whether it is a time series table; every third one is."""
    return table % 3 == 2


def table_name(table: int) -> str:
    """Return the qualified name; every table is a range of its own in KWDB."""
    return f"{SERIES if is_series(table) else DATABASE}.t{table:02}"


def schema(tables: int) -> list[str]:
    """Return the statements that create databases and tables where they do not exist."""
    values = "payload varchar(255), checksum varchar(64)"
    relational = f"(id varchar(64) primary key, {values})"
    series = f"(ts timestamptz not null, id varchar(64), {values}) tags (device varchar(64) not null) primary tags (device) with hash(20)"
    return [
        f"create database if not exists {DATABASE}",
        f"create ts database if not exists {SERIES}",
        *(
            f"create table if not exists {table_name(table)} {series if is_series(table) else relational}"
            for table in range(tables)
        ),
    ]


def device_and_time_of(row: Row) -> tuple[str, str]:
    """Return a time series row's device, which is a worker, and its time."""
    device, _dash, number = row.key.rpartition("-")
    moment = datetime(2026, 1, 1, tzinfo=timezone.utc) + timedelta(milliseconds=int(number))
    return device, moment.isoformat(" ")


def upsert(row: Row) -> tuple[str, tuple[str, ...]]:
    """Return an upsert, because the first attempt may have written the row although the client got no answer.

    A time series keeps one row for each device and time, so there an insert does the same.
    """
    if is_series(row.table):
        statement = (
            f"insert into {table_name(row.table)} (id, payload, checksum, device, ts) values (%s, %s, %s, %s, %s)"
        )
        return statement, (row.key, row.payload, row.checksum, *device_and_time_of(row))
    statement = f"upsert into {table_name(row.table)} (id, payload, checksum) values (%s, %s, %s)"
    return statement, (row.key, row.payload, row.checksum)


def select_one(row: Row) -> tuple[str, tuple[str, ...]]:
    """Return the query for a row."""
    query = f"select id, payload, checksum from {table_name(row.table)} where id = %s"
    if is_series(row.table):
        return f"{query} and device = %s and ts = %s", (row.key, *device_and_time_of(row))
    return query, (row.key,)


def select_all(table: int) -> str:
    """Return the query for all rows of a table."""
    return f"select id, payload, checksum from {table_name(table)}"


def is_intact(found: tuple[str, str, str], expected: str) -> bool:
    """Return whether a row from the database has the expected checksum and a payload that matches it."""
    key, payload, stored = found
    return stored == expected == checksum(key, payload)
