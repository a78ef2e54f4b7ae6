# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""What the check of replicas costs, alone and in a scale in, and how fast time series move."""

from __future__ import annotations

import random
import time
from contextlib import suppress
from statistics import median

import psycopg
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._engine.replica_counts import (
    compare_replicas,
    read_layout,
)
from psycopg.rows import dict_row

from tests.bench.bench import Bench
from tests.bench.life import NAME, PATIENCE, Life
from tests.bench.measure import Unmeasured
from tests.bench.table import Figure
from tests.support.kind.kindlab import IMAGE, STANDIN, until

ROWS_MOVED = 10_000_000
TABLES = (10, 100)
FIXED_SECONDS = 90  # up to a minute until the short interval of checkpoints begins, and the rest of the playbook
DEVICES = 1000
COLUMNS = "(ts TIMESTAMPTZ NOT NULL, reading FLOAT8) TAGS (device INT NOT NULL) PRIMARY TAGS (device)"


class Database:
    """A cluster of four nodes with the database plant."""

    def __init__(self, life: Life) -> None:
        if STANDIN:
            raise Unmeasured("needs the product: KAIWUDB_IMAGE names it")
        life.play("deploy", image=IMAGE, replicas=4, service_type="NodePort", durability="fast")
        self.life, self.last_node = life, life.place.node_id(NAME, 3)
        self.run_sql("CREATE TS DATABASE plant")

    def connect(self) -> psycopg.Connection:
        url = f"postgresql://root@{self.life.place.addresses(f'{NAME}-public')[0]}/defaultdb?sslmode=disable"
        return psycopg.connect(url, autocommit=True, row_factory=dict_row, prepare_threshold=None)

    def run_sql(self, statement: str) -> list:
        with self.connect() as connection:
            cursor = connection.execute(statement)
            return cursor.fetchall() if cursor.description else []

    def write(self, table: str, first: int, end: int) -> None:
        with self.connect() as connection:
            for start in range(first, end, 10_000):
                rows = (
                    f"({1767225600000 + n % 100 * 1000 + n // (100 * DEVICES) * 100_000},{random.random()},{n // 100 % DEVICES})"
                    for n in range(start, min(start + 10_000, end))
                )
                connection.execute(f"INSERT INTO plant.{table} VALUES {','.join(rows)}")

    def time_check(self) -> tuple[float, int]:
        """Return the median seconds for comparing all replicas, and the number of ranges."""
        until("three replicas", lambda: all(len(item.nodes) == 3 for item in read_layout(self.run_sql).ranges), 3600, 2)
        seconds = []
        with self.connect() as connection:

            def query(statement: str) -> list:
                return connection.execute(statement).fetchall()

            for _again in range(5):
                began = time.monotonic()
                layout = read_layout(query)
                comparison = compare_replicas(query, layout.ranges, layout.live_nodes, PATIENCE)
                seconds.append(time.monotonic() - began)
                assert not comparison.short, comparison.short
        return median(seconds), len(layout.ranges)

    def give_all_ranges_to_last_node(self) -> None:
        def move_one_more() -> bool:
            lacking = [item for item in read_layout(self.run_sql).ranges if self.last_node not in item.nodes]
            for item in lacking[:1]:
                with suppress(psycopg.Error):  # the database may be moving it itself
                    self.run_sql(f"SELECT relocate_range({item.id}, {item.id % 3 + 1}, {self.last_node})")
            return not lacking

        until("the last node has a replica of each range", move_one_more, 1800, 1)

    def time_own_decommission(self) -> float:
        def run_on_last_node(verb: str) -> None:
            words = ("exec", f"{NAME}-0", "--", "/kaiwudb/bin/kwbase", "node", verb, str(self.last_node), "--insecure")
            self.life.place.kubectl(*words, seconds=3600)

        began = time.monotonic()
        run_on_last_node("decommission")
        seconds = time.monotonic() - began
        run_on_last_node("recommission")
        return seconds


def moves(bench: Bench) -> list[Figure]:
    """Compare a scale in with the database's own decommission, and the check at ten million rows with one million."""
    with Life(bench.home, bench.env) as life:
        database = Database(life)
        database.run_sql("SET CLUSTER SETTING kv.allocator.ts_consider_rebalance.enabled = false")
        database.run_sql(f"CREATE TABLE plant.meters {COLUMNS}")
        database.write("meters", 0, ROWS_MOVED // 10)
        few = database.time_check()[0]
        database.write("meters", ROWS_MOVED // 10, ROWS_MOVED)
        many = database.time_check()[0]
        database.give_all_ranges_to_last_node()
        began = time.monotonic()
        own = database.time_own_decommission()
        database.give_all_ranges_to_last_node()
        moving_back = time.monotonic() - began - own
        ours = life.play("scale", replicas=3, confirm=1, volumes="wipe").wall
    raw = {"scale in": ours, "node decommission": own, "moving back": moving_back}
    what = f"scale in with {ROWS_MOVED:,} rows, time beyond {FIXED_SECONDS} s: × node decommission"
    return [
        Figure("moves", what, max(0, ours - FIXED_SECONDS) / own, "≤", 1.2, raw=raw),
        Figure("moves", "scale in: time beyond node decommission", ours - own, "", 0, "s"),
        Figure("moves", "rows of one value that node decommission moves", ROWS_MOVED / own, "", 0, "a second"),
        Figure("moves", f"check of replicas with {ROWS_MOVED:,} rows", many, "", 0, "s"),
        Figure("moves", "check of replicas with ten times the rows", many / few, "≤", 10),
    ]


def many_ranges(bench: Bench) -> list[Figure]:
    """Compare the check of replicas for a hundred time series with that for ten."""
    measured = []
    with Life(bench.home, bench.env) as life:
        database = Database(life)
        for first, end in zip((0, *TABLES), TABLES, strict=False):
            for number in range(first, end):
                database.run_sql(f"CREATE TABLE plant.t{number} {COLUMNS}")
                database.write(f"t{number}", 0, 10_000)
            measured.append(database.time_check())
    (few, few_ranges), (many, ranges) = measured
    return [
        Figure("many-ranges", f"check of replicas with {ranges} ranges", many, "", 0, "s"),
        Figure("many-ranges", f"check of replicas with {ranges} ranges: × that with {few_ranges}", many / few, "", 0),
    ]


ROWS = {"moves": moves, "many-ranges": many_ranges}
