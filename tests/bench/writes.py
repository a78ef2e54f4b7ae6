# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""The benchmark of option `durability`. It needs the real database, and root for a slow disk."""

from __future__ import annotations

import itertools
import json
import os
import re
import signal
import statistics
import subprocess
import time
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager

import psycopg
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.context import disks
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._engine.durability import (
    SETTINGS,
    Mode,
    calculate_synced_rows_per_second,
)

from tests import REPO
from tests.bench.backups import require_product
from tests.bench.bench import Bench, Unmeasured
from tests.bench.table import Figure
from tests.lab.runner import programs
from tests.support.local_cluster import Cluster, Node, until
from tests.support.slow_disk import slow_directory

EXAMPLES = REPO / "examples" / "devices"
PLANT_DEVICES = 3000
ROUNDS, SECONDS = 3, 5
CASES = {**SETTINGS, "defaults": {}}  # the last one has those of the database
_numbers = itertools.count(1)


def durability(bench: Bench) -> list[Figure]:
    """Compare the rows a second of one node in each mode, and with the limit that `deploy` prints."""
    if os.geteuid():
        raise Unmeasured("needs root, to mount a slow disk")
    programs.install(["psql", "strace"])
    with ExitStack() as stack:
        nodes = {case: stack.enter_context(_run_node(bench, case)) for case in CASES}
        script = ["sh", "-c", disks.MEASURE_SYNC, "sh", nodes[Mode.SYNC].store]
        sync_seconds = disks.parse_sync_seconds(subprocess.check_output(script, text=True))
        rounds = [
            {case: _measure_rows_per_second(node, 1000, 1) for case, node in nodes.items()} for _round in range(ROUNDS)
        ]
        grouped = {case: _measure_rows_per_second(node, 66, 15) for case, node in nodes.items()}
        syncs, seconds = _store_batch_of_telegraf(nodes[Mode.SYNC])
        new = {case: _measure_new_devices_per_second(node) for case, node in nodes.items()}
    rates = {case: statistics.median(each[case] for each in rounds) for case in CASES}
    limit = calculate_synced_rows_per_second(sync_seconds)

    def compare(case: str, other: str, reach: str = "") -> Figure:
        what = f"1,000 devices × 1 row: {rates[case]:,.0f} rows/s with {case}, × those with {other}"
        return Figure("durability", what, rates[case] / rates[other], reach, 0.7, raw={"rounds": rounds})

    printed = f"the limit that deploy prints for a sync of {1000 * sync_seconds:.1f} ms, × the measured one"
    return [
        compare(Mode.JOURNAL, Mode.FAST, "≥"),
        compare(Mode.SYNC, Mode.FAST),
        compare(Mode.FAST, "defaults"),
        *(
            Figure("durability", f"66 devices × 15 rows: rows/s with {case}", round(grouped[case]), "", 0, "")
            for case in Mode
        ),
        *(Figure("durability", f"new devices a second with {case}", round(new[case]), "", 0, "") for case in CASES),
        Figure("durability", f"a batch of Telegraf with sync ({seconds:.0f} s): syncs, × its rows", syncs, "≤", 0.15),
        *(Figure("durability", printed, limit / rates[Mode.SYNC], *target) for target in (("≥", 0.5), ("≤", 1.2))),
    ]


@contextmanager
def _run_node(bench: Bench, case: str) -> Iterator[Node]:
    """Run a node on a disk of its own, with the table and the devices of the example."""
    binary, mount_options = require_product(), "data=journal" if case == Mode.JOURNAL else "data=ordered"
    with (
        slow_directory(bench.home / f"disk-{case}", mount_options) as disk,
        Cluster(binary, disk, join=(1,)) as cluster,
    ):
        cluster.form(1)
        with _connect(cluster.nodes[1]) as connection:
            connection.execute("CREATE TS DATABASE plant")
            connection.execute((EXAMPLES / "table.sql").read_text())
            _insert(connection, range(PLANT_DEVICES), 1)
        # Each change of the level writes a checkpoint. The first one with new devices is slow if files are synced.
        for name, value in [("ts.wal.wal_level", 3), ("ts.wal.wal_level", 2), *CASES[case].items()]:
            statement = f"SET CLUSTER SETTING {name} = {value}"
            until(statement, lambda text=statement: cluster.cli("sql", "-e", text).returncode == 0)
        yield cluster.nodes[1]


def _format_url(node: Node) -> str:
    return f"postgresql://root@{node.sql}/plant"


def _connect(node: Node) -> psycopg.Connection:
    return psycopg.connect(_format_url(node), autocommit=True, prepare_threshold=None)


def _insert(connection: psycopg.Connection, devices: range, rows: int) -> None:
    number = next(_numbers)
    keys = itertools.product(devices, range(number * 100, number * 100 + rows))
    values = ", ".join(f"({1_700_000_000_000 + moment}, {number}, 'device-{device}')" for device, moment in keys)
    connection.execute(f"INSERT INTO measurements (ts, temperature, device) VALUES {values}")


def _measure_rows_per_second(node: Node, devices: int, rows: int) -> float:
    with _connect(node) as connection:
        began, statements = time.monotonic(), 0
        while time.monotonic() - began < SECONDS:
            _insert(connection, range(devices), rows)
            statements += 1
        return statements * devices * rows / (time.monotonic() - began)


def _measure_new_devices_per_second(node: Node) -> float:
    devices = range(PLANT_DEVICES, PLANT_DEVICES + 100)
    with _connect(node) as connection:
        began = time.monotonic()
        _insert(connection, devices, 1)
        return len(devices) / (time.monotonic() - began)


def _store_batch_of_telegraf(node: Node) -> tuple[float, float]:
    """Store what the example collects from the plant between two flushes. Return the syncs for each row, and the time."""
    [interval] = re.findall(r'flush_interval = "(\d+)s"', (EXAMPLES / "telegraf.conf").read_text())
    metrics = [
        {
            "fields": {"temperature": 21.5, "pressure": 1.2},
            "name": "measurements",
            "tags": {"device": f"device-{device}", "hall": "north"},
            "timestamp": f"2023-11-14T22:00:{second:02}.000Z",
        }
        for second in range(int(interval))
        for device in range(PLANT_DEVICES)
    ]
    store = ["psql", "--no-psqlrc", "--quiet", "--set=ON_ERROR_STOP=1", "--file=store.sql", _format_url(node)]
    count = ["strace", "-fc", "-U", "calls,name", "-e", "fsync,fdatasync,msync", "-p", str(node.process.pid)]
    with subprocess.Popen(count, stderr=subprocess.PIPE, text=True) as counter:
        counter.stderr.readline()  # it is attached
        began = time.monotonic()
        try:
            subprocess.run(store, input=json.dumps({"metrics": metrics}), text=True, cwd=EXAMPLES, check=True)
        finally:
            counter.send_signal(signal.SIGINT)
        [syncs] = re.findall(r"(\d+) total", counter.stderr.read())
    return int(syncs) / len(metrics), time.monotonic() - began


ROWS = {"durability": durability}
