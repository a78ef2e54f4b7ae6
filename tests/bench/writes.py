# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""The benchmark of option `durability`. It needs the real database."""

from __future__ import annotations

import itertools
import time
from concurrent.futures import ThreadPoolExecutor
from functools import partial

import psycopg

from tests.bench.backups import require_product
from tests.bench.bench import Bench
from tests.bench.table import Figure
from tests.support.local_cluster import Cluster, until

DEVICES, WRITERS, SECONDS = 1000, 6, 10
SHAPES = ((1, 1), (1000, 1), (100, 10), (10, 100))  # devices in a statement, and rows of each
SETTINGS = {"fast": ("false", 2), "sync": ("true", 1)}
_numbers = itertools.count(1)


def durability(bench: Bench) -> list[Figure]:
    """Compare the rows a second of three nodes with `durability: sync` and with `fast`."""
    with Cluster(require_product(), bench.home / "durability") as cluster, ThreadPoolExecutor(WRITERS) as pool:
        cluster.form(1, 2, 3)
        addresses = [cluster.nodes[1 + number % 3].sql for number in range(WRITERS)]
        rates = {}
        with _connect(addresses[0]) as connection:
            connection.execute("CREATE TS DATABASE plant")
            columns = "(ts TIMESTAMPTZ NOT NULL, reading FLOAT8) TAGS (device INT NOT NULL) PRIMARY TAGS (device)"
            connection.execute(f"CREATE TABLE plant.meters {columns}")
            until("every range has three replicas", cluster.whole, 300, 2)
            _insert(connection, DEVICES, 1)
            for name, (syncs_files, level) in SETTINGS.items():
                connection.execute(f"SET CLUSTER SETTING ts.force_sync_file.enabled = {syncs_files}")
                connection.execute(f"SET CLUSTER SETTING ts.wal.wal_level = {level}")
                for shape in SHAPES:
                    rates[name, shape] = sum(pool.map(partial(_measure_rows_per_second, shape), addresses))
    figures = []
    for shape in SHAPES:
        raw = {name: round(rates[name, shape]) for name in SETTINGS}
        what = f"{shape[0]} devices × {shape[1]} rows in an INSERT: {raw['sync']:,} rows/s with sync, × those with fast"
        figures.append(Figure("durability", what, raw["sync"] / raw["fast"], "", 0, raw=raw))
    return figures


def _connect(address: str) -> psycopg.Connection:
    return psycopg.connect(f"postgresql://root@{address}/defaultdb", autocommit=True, prepare_threshold=None)


def _insert(connection: psycopg.Connection, devices: int, rows: int) -> None:
    number = next(_numbers)
    keys = itertools.product(range(number, number + devices), range(number * 100, number * 100 + rows))
    values = ", ".join(f"({1_700_000_000_000 + moment}, {number}, {device % DEVICES})" for device, moment in keys)
    connection.execute(f"INSERT INTO plant.meters VALUES {values}")


def _measure_rows_per_second(shape: tuple[int, int], address: str) -> float:
    with _connect(address) as connection:
        began, statements = time.monotonic(), 0
        while time.monotonic() - began < SECONDS:
            _insert(connection, *shape)
            statements += 1
        return statements * shape[0] * shape[1] / (time.monotonic() - began)


ROWS = {"durability": durability}
