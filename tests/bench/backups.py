# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Benchmarks of backups, on clusters of local processes.

They need the real database, because the simulated one has no EXPORT to compare with.
"""

from __future__ import annotations

import contextlib
import itertools
import json
import os
import shutil
import subprocess
import sys
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.reconnecting_session import STATEMENT_TIMEOUT
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.storage.destination import Directory

from tests.bench.bench import Bench
from tests.bench.measure import Unmeasured
from tests.bench.table import Figure
from tests.integration.backup.conftest import ClusterUnderTest
from tests.lab.runner import workspace as ws
from tests.support.backup.contents import Traffic, bank
from tests.support.local_cluster import Cluster, Node

ROWS_OF_TABLE = 1_000_000
COLUMNS = "id INT8 PRIMARY KEY, name STRING, amount DECIMAL, at TIMESTAMP, note STRING, number INT8"
VALUES = (
    "i, 'name ' || i::STRING, i::DECIMAL / 100, '2026-12-19'::TIMESTAMP + i * '1 s'::INTERVAL, repeat('x', 60), i * 7"
)


def require_product() -> Path:
    """Return the real database's program."""
    if not os.environ.get("KAIWUDB_KWBASE"):
        raise Unmeasured("needs the product: KAIWUDB_KWBASE=PATH names its binary")
    return Path(os.environ["KAIWUDB_KWBASE"])


def connect(cluster: Cluster) -> Any:
    """Return the backup tests' shortcuts for a cluster."""
    return ClusterUnderTest(cluster, statement_timeout=STATEMENT_TIMEOUT)


def back_up(side: Any, folder: Path) -> int:
    """Back up the database `big`, and return the bytes that this has added to the folder."""
    return side.back_up(Directory(str(folder)), databases=("big",)).size_of_new_files


def insert_rows(side: Any, first: int, count: int) -> None:
    side.run(f"INSERT INTO big.rows SELECT {VALUES} FROM generate_series({first}, {first + count - 1}) AS g(i)")


def create_table(side: Any, rows: int) -> None:
    side.run("CREATE DATABASE big", f"CREATE TABLE big.rows ({COLUMNS})")
    for first in range(1, rows, 20_000):
        insert_rows(side, first, 20_000)


def backup(bench: Bench) -> list[Figure]:
    """Compare a backup of one table with the database's EXPORT, and measure how much it slows down an application."""
    program = require_product()
    processors = sorted(os.sched_getaffinity(0))
    half = len(processors) // 2
    with Cluster(program, bench.home / "backup") as cluster, contextlib.ExitStack() as after:
        # A backup normally runs on another machine than the nodes, so each side gets half of the processors.
        after.callback(os.sched_setaffinity, 0, processors)
        os.sched_setaffinity(0, processors[half:])  # the nodes inherit this
        cluster.form(1, 2, 3)
        os.sched_setaffinity(0, processors[:half] or processors)
        side, turns = connect(cluster), itertools.count()
        create_table(side, ROWS_OF_TABLE)

        def run_backup() -> None:
            back_up(side, bench.home / f"backup-{next(turns)}")

        def run_export() -> None:
            place = f"nodelocal://1/{next(turns)}"
            side.run(f"EXPORT INTO CSV '{place}' FROM SELECT * FROM big.rows AS OF SYSTEM TIME '-1s'")

        apart = measure_both(run_backup, run_export)
        with Traffic(side, bank(side, "money")).running() as traffic:
            began, before = time.monotonic(), traffic.done
            time.sleep(10)
            quiet = (traffic.done - before) / (time.monotonic() - began)
            began, before = time.monotonic(), traffic.done
            run_backup()
            busy = (traffic.done - before) / (time.monotonic() - began)
        for process in [os.getpid(), *(node.process.pid for node in cluster.nodes.values() if node.process)]:
            for thread in Path(f"/proc/{process}/task").iterdir():
                with contextlib.suppress(ProcessLookupError):  # the thread has ended meanwhile
                    os.sched_setaffinity(int(thread.name), processors)
        shared = measure_both(run_backup, run_export)
    what = f"{ROWS_OF_TABLE} rows: speed, × the engine's own EXPORT"
    raw = {"transfers": quiet, "transfers meanwhile": busy}
    return [
        Figure("backup", what, apart["export"] / apart["backup"], "≥", 0.8, raw=apart),
        Figure(
            "backup", f"{what}, on the nodes' own processors", shared["export"] / shared["backup"], "", 0, raw=shared
        ),
        Figure("backup", "transactions of an application meanwhile, × without", busy / quiet, "", 0, raw=raw),
    ]


def measure_both(ours: Callable[[], None], export: Callable[[], None]) -> dict[str, float]:
    """Return the seconds of the backup and of the export, each the shortest of three runs. A first run fills the caches."""
    pairs = [(time_of(ours), time_of(export)) for _turn in range(4)][1:]
    backup, exported = (min(times) for times in zip(*pairs, strict=True))
    return {"backup": backup, "export": exported}


def time_of(work: Callable[[], None]) -> float:
    began = time.monotonic()
    work()
    return time.monotonic() - began


def size_of(folder: Path) -> int:
    return sum(file.stat().st_size for file in folder.rglob("*") if file.is_file())


ROWS_OF_HOUR = int(os.environ.get("BENCH_ROWS", "1000000"))  # 10,000,000 rows take half an hour on two processors
# Scheduled backups run in the official Python image, where psycopg has no compiled part.
SCHEDULED, COMPILED = "as scheduled pods do it", "with psycopg[binary]"
_IMPLEMENTATION = {SCHEDULED: "python", COMPILED: "binary"}


def hourly(bench: Bench) -> list[Figure]:
    """Compare an incremental backup with a full one, after 0.1 % of the rows were appended, and after 0.1 % were updated."""
    program = require_product()
    figures = []
    with Cluster(program, bench.home / "hourly") as cluster:
        cluster.form(1)
        side = connect(cluster)
        create_table(side, ROWS_OF_HOUR)
        # Split the table into seven ranges, as it would have with ten million rows.
        ends = ", ".join(f"({ROWS_OF_HOUR * number // 7})" for number in range(1, 7))
        side.run(f"ALTER TABLE big.rows SPLIT AT VALUES {ends}")

        def measure_backup(how: str) -> tuple[int, float]:
            """Return the bytes that a backup adds, and its duration in seconds."""
            folder = bench.home / _IMPLEMENTATION[how]
            before = size_of(folder)
            command = [sys.executable, "-m", __name__, cluster.nodes[1].sql, str(folder)]
            environment = {**os.environ, "PSYCOPG_IMPL": _IMPLEMENTATION[how]}
            seconds = time_of(lambda: subprocess.run(command, env=environment, check=True))
            return size_of(folder) - before, seconds

        time.sleep(70)  # a backup treats rows of the last minute as written after it
        whole = {how: measure_backup(how) for how in _IMPLEMENTATION}
        for what, change in {
            "new at its end": lambda: insert_rows(side, ROWS_OF_HOUR + 1, ROWS_OF_HOUR // 1000),
            "scattered": lambda: side.run("UPDATE big.rows SET number = number + 1 WHERE id % 1000 = 7"),
        }.items():
            change()
            for how, (size, took) in whole.items():
                added, lasted = measure_backup(how)
                told, times = f"hourly backup of {ROWS_OF_HOUR} rows, 0.1 % {what}", {"whole": took, "hourly": lasted}
                if how == SCHEDULED:
                    figures.append(Figure("hourly", f"{told}: bytes, × a whole one", added / size, "≤", 0.05))
                figures.append(
                    Figure("hourly", f"{told}: time, {how}, × a whole one", lasted / took, "≤", 0.3, raw=times)
                )
    return figures


VALUES_OF_SERIES = int(os.environ.get("BENCH_VALUES", "5000000"))
_COLUMNS = 5  # values in a row
_DEVICES = 100
_LONG = 3600  # time limit in seconds for a statement about all values


def format_minute(minute: int) -> str:
    return time.strftime("%Y-%m-%d %H:%M", time.gmtime(minute * 60))


def create_series(side: Any) -> None:
    side.run(
        "CREATE TS DATABASE big",
        "CREATE TABLE big.rows (ts TIMESTAMPTZ(3) NOT NULL, a FLOAT8, b FLOAT8, c INT8, d INT4, e BOOL)"
        " TAGS (device INT4 NOT NULL, place VARCHAR(30)) PRIMARY TAGS (device)",
    )


def format_rows_of_minute(start: int, minute: int) -> str:
    """Return one line of CSV for each device."""
    moment, changing = format_minute(start + minute), str(minute % 7 == 0).lower()
    return "".join(
        f"{moment},{20 + (minute * 7 + device) % 1000 / 97:.3f},{device * minute % 9973 / 8},{minute * device},"
        f"{minute % 100},{changing},{device},hall\n"
        for device in range(_DEVICES)
    )


def import_minutes(cluster: Cluster, start: int, minutes: range) -> float:
    """Load the rows of these minutes by IMPORT from the node's own disk, and return the seconds of the statements."""
    seconds = 0.0
    folder = cluster.nodes[1].store / "extern" / "rows"
    for first in range(0, len(minutes), 10_000):
        folder.mkdir(parents=True)
        with (folder / "rows.csv").open("w") as file:
            file.writelines(format_rows_of_minute(start, minute) for minute in minutes[first : first + 10_000])
        seconds += time_of(lambda: cluster.sql("IMPORT INTO big.rows CSV DATA ('nodelocal://1/rows')", seconds=_LONG))
        shutil.rmtree(folder)
    return seconds


def series(bench: Bench) -> list[Figure]:
    """Compare a full backup of a time series with the database's EXPORT, and with an incremental backup of one hour."""
    program = require_product()
    minutes = VALUES_OF_SERIES // _COLUMNS // _DEVICES
    with Cluster(program, bench.home / "series") as cluster:
        cluster.form(1)
        side, start = connect(cluster), int(time.time()) // 60 - minutes - 60
        create_series(side)
        import_minutes(cluster, start, range(minutes))
        turns = itertools.count()

        def run_backup() -> None:
            back_up(side, bench.home / f"series-{next(turns)}")

        def run_export() -> None:
            cluster.sql(f"EXPORT INTO CSV 'nodelocal://1/{next(turns)}' FROM SELECT * FROM big.rows", seconds=_LONG)

        times, place = measure_both(run_backup, run_export), bench.home / "series-hourly"
        whole_size, whole_time = back_up(side, place), times["backup"]
        import_minutes(cluster, start, range(minutes, minutes + 60))
        began = time.monotonic()
        added = back_up(side, place)
        hour = time.monotonic() - began
    what = f"{VALUES_OF_SERIES} values of time series"
    raw, most = {"whole": whole_time, "hourly": hour}, 0.05 if VALUES_OF_SERIES >= 10**8 else 0.3
    return [
        Figure("series", f"{what}: time, × the engine's own EXPORT", whole_time / times["export"], "≤", 1.2, raw=times),
        Figure("series", f"{what}, an hour is new: bytes, × a whole backup", added / whole_size, "≤", 0.05),
        # Much of the time is the same for every backup, however small.
        Figure("series", f"{what}, an hour is new: time, × a whole backup", hour / whole_time, "≤", most, raw=raw),
    ]


def history(bench: Bench) -> list[Figure]:
    """Compare the bookkeeping of hourly backups after 9, 90 and 900 days of the reference plant."""
    ws.sync_tree()

    def run(days: int, action: str) -> dict[str, float]:
        command = [
            sys.executable,
            "-mtests.bench.generated_plant",
            bench.home / f"{days}.db",
            str(days),
            action,
        ]
        return json.loads(subprocess.check_output(command))

    costs = {}
    for days in (9, 90, 900):
        run(days, "generate")
        costs[days] = run(days, "back_up")
    what = "hourly backup with pruning after 90 days"
    return [
        *(
            Figure("history", f"{what}: {name}, × after 9", costs[90][name] / costs[9][name], "≤", 1.5, raw=costs)
            for name in ("CPU", "requests", "bytes")
        ),
        *(
            Figure("history", f"backup after {days} days: memory without rows", costs[days]["MiB"], "≤", 256, "MiB")
            for days in (90, 900)
        ),
        *(
            Figure(
                "history",
                f"restore after {days} days: memory without rows",
                run(days, "restore")["MiB"],
                "≤",
                256,
                "MiB",
            )
            for days in (90, 900)
        ),
    ]


def back_up_in_subprocess(address: str, folder: str) -> None:
    """Make one backup. The benchmark starts this file as a program to call it."""
    cluster = Cluster(Path("/bin/true"), Path(folder))
    cluster.nodes[1] = Node(1, address, "", "", Path(folder), starts=1)
    back_up(connect(cluster), Path(folder))


ROWS = {"backup": backup, "hourly": hourly, "series": series, "history": history}

if __name__ == "__main__":
    back_up_in_subprocess(*sys.argv[1:])
