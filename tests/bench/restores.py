# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Benchmarks of restores and rebuilds. They need the real database."""

from __future__ import annotations

import itertools
import os
import re
import subprocess
import sys
import time
from contextlib import ExitStack
from functools import partial
from pathlib import Path
from typing import Any

from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.format import backup_files
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.restoring import (
    loading,
    restore_plan,
    table_parts,
    worker,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.restoring.restore import restore_backup
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.restoring.worker import list_ordered_tables
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.storage.destination import Directory

from tests.bench.backups import back_up, connect, create_series, import_minutes, require_product, time_of
from tests.bench.bench import Bench
from tests.bench.measure import Unmeasured
from tests.bench.table import Figure
from tests.lab.runner.workspace import explain_unusable_cluster
from tests.support.kind.kindlab import STANDIN, Place, until
from tests.support.kind.plant import Plant
from tests.support.local_cluster import Cluster, Node

MINUTES = 20_000  # of 100 devices with five values each
ROWS_PER_DEVICE = 400
HOURS = 17  # about 100,000 rows


def restore(bench: Bench) -> list[Figure]:
    """Compare the restore of a time series with the database's IMPORT, and its memory with that for a fifth of it."""
    with Cluster(require_product(), bench.home / "restore") as cluster:
        cluster.form(1)
        side = connect(cluster)
        create_series(side)
        start = int(time.time()) // 60 - MINUTES
        imported = 0.0
        for size, minutes in (("fifth", range(MINUTES // 5)), ("whole", range(MINUTES // 5, MINUTES))):
            imported += import_minutes(cluster, start, minutes)
            back_up(side, bench.home / size)
        figures = []
        for way in ("restore", "rebuild"):
            _seconds, least = _measure_load(cluster, way, bench.home / "fifth")
            seconds, memory = _measure_load(cluster, way, bench.home / "whole")
            what = f"{way} of ten million values, with comparison"
            raw = {"seconds": seconds, "import": imported, "KiB": memory, "KiB for a fifth": least}
            figures += [
                Figure("restore", f"{what}: time, × the engine's own IMPORT", seconds / imported, "≤", 1.2, raw=raw),
                Figure("restore", f"{what}: memory, × that for two million", memory / least, "≤", 1.2, raw=raw),
            ]
    return figures


def _measure_load(cluster: Cluster, way: str, folder: Path) -> tuple[float, float]:
    """Return the seconds and the peak memory in KiB of a process that loads a backup."""
    command = [sys.executable, "-m", __name__, cluster.nodes[1].sql, way, str(folder)]
    output = subprocess.check_output(command, text=True)
    seconds, memory = map(float, output.split()[-2:])
    return seconds, memory


def _load_in_subprocess(address: str, way: str, folder: str) -> None:
    cluster = Cluster(Path("/bin/true"), Path(folder))
    cluster.nodes[1] = Node(1, address, "", "", Path(folder), starts=1)
    side = connect(cluster)
    place = Directory(folder)
    backup = backup_files.read_backup(place, backup_files.list_backups(place).backups[0].folder)
    name = f"{way}_{Path(folder).name}"
    began = time.monotonic()
    if way == "restore":
        side.restore(place, backup, databases={"big": name})
    else:
        assert not side.load_history(place, side.open_without_history(place, backup, big=name)).failed
    print(time.monotonic() - began, _read_peak_kib())


def _read_peak_kib() -> int:
    return int(re.findall(r"VmHWM:\s+(\d+)", Path("/proc/self/status").read_text())[0])


def devices(bench: Bench) -> list[Figure]:
    """Compare the CPU of three nodes for a restore of 3,000 devices with IMPORT, and that of four workers with one."""
    with Cluster(require_product(), bench.home / "devices") as cluster:
        cluster.form(1, 2, 3)
        side, place = connect(cluster), Directory(str(bench.home / "devices-backup"))
        columns = ", ".join(f"v{number} FLOAT8" for number in range(10))
        side.run(
            "CREATE TS DATABASE big",
            f"CREATE TABLE big.rows (ts TIMESTAMPTZ(3) NOT NULL, {columns}) TAGS (device INT4 NOT NULL) PRIMARY TAGS (device)",
        )
        _write_rows_by_device(cluster.nodes[1].store / "extern" / "rows" / "rows.csv")
        began = read_cpu_seconds(cluster)
        cluster.sql("IMPORT INTO big.rows CSV DATA ('nodelocal://1/rows')", seconds=3600)
        raw = {"import": read_cpu_seconds(cluster) - began}
        backup = side.back_up(place, databases=("big",))
        loader, rows_by_share = loading.TableLoader(side.session, place, backup, 2, print), []

        def run_workers(count: int, order: Any, record_share: Any, _report: Any) -> None:
            order = order.divide(count)
            parts = table_parts.NumberedParts(
                place, backup, table_parts.list_table_parts(backup, list_ordered_tables(order, backup))
            )
            rows_by_share[:] = [parts.count_rows(order.list_parts(share)) for share in range(order.shares)]
            for share in range(order.shares):
                assert worker.load_share(loader, order, share)
                record_share(order.list_parts(share))

        for count in (1, 4):
            began, own = read_cpu_seconds(cluster), time.process_time()
            plan = restore_plan.plan_restore(backup, {"big": f"copy{count}"}, None, ())
            restore_backup(side.session, place, plan, 2, print, False, partial(run_workers, count))
            raw |= {f"nodes {count}": read_cpu_seconds(cluster) - began, f"workers {count}": time.process_time() - own}
    one, four = (raw[f"nodes {count}"] + raw[f"workers {count}"] for count in (1, 4))
    busiest = max(sum(rows_by_share[number::4]) for number in range(4)) / backup.row_count
    return [
        Figure(
            "devices",
            "restore of 3,000 devices: CPU of three nodes, × IMPORT",
            raw["nodes 1"] / raw["import"],
            "≤",
            1.2,
            raw=raw,
        ),
        Figure("devices", "the shares of four workers, without pods: CPU in all, × one", four / one, "≤", 1.2),
        Figure("devices", "rows of the busiest of them, × all", busiest, "≤", 0.3),
    ]


def tables(bench: Bench) -> list[Figure]:
    """Compare the time until one node is open for clients, for 200 time series and for 20."""
    seconds, creation = {}, {}
    for count in (20, 200):
        with Cluster(require_product(), bench.home / f"tables-{count}", join=(1,)) as cluster:
            cluster.form(1)
            side, place = connect(cluster), Directory(str(bench.home / f"tables-{count}-backup"))
            side.run("CREATE TS DATABASE big")
            columns = "(ts TIMESTAMPTZ NOT NULL, v FLOAT8) TAGS (device INT4 NOT NULL) PRIMARY TAGS (device)"
            creation[count] = time_of(partial(side.run, *(f"CREATE TABLE big.t{n} {columns}" for n in range(count))))
            side.run(*(f"INSERT INTO big.t{number} VALUES (now(), 1, 1)" for number in range(count)))
            backup = side.back_up(place)
        with Cluster(require_product(), bench.home / f"tables-{count}-new", join=(1,)) as cluster:
            cluster.form(1)
            seconds[str(count)] = time_of(partial(connect(cluster).open_without_history, place, backup, big="big"))
    what = "restoring the schema of a rebuild, 200 tables: time, × 20 tables"
    return [
        Figure("tables", what, seconds["200"] / seconds["20"], "≤", 10, raw=seconds),
        Figure("tables", "the same for the engine's CREATE TABLE alone", creation[200] / creation[20], "≤", 10),
    ]


def _write_rows_by_device(file: Path) -> None:
    file.parent.mkdir(parents=True)
    start = int(time.time()) - 86400
    times = [time.strftime("%Y-%m-%d %H:%M:%S", time.gmtime(start + 10 * number)) for number in range(ROWS_PER_DEVICE)]
    with file.open("w") as rows:
        for device, (number, moment) in itertools.product(range(3000), enumerate(times)):
            values = ",".join(str((device * 7 + number * column) % 9973 / 100) for column in range(1, 11))
            rows.write(f"{moment},{values},{device}\n")


def read_cpu_seconds(cluster: Cluster) -> float:
    stats = (
        Path(f"/proc/{node.process.pid}/stat").read_text().split() for node in cluster.nodes.values() if node.process
    )
    return sum(int(stat[13]) + int(stat[14]) for stat in stats) / os.sysconf("SC_CLK_TCK")


def rebuild(bench: Bench) -> list[Figure]:
    """Compare the time until a device writes into a rebuilt cluster with a first deploy, and with more history."""
    if why := "needs the product: KAIWUDB_IMAGE names it" if STANDIN else explain_unusable_cluster():
        raise Unmeasured(why)
    with ExitStack() as stack:
        home = bench.home / "rebuild"
        home.mkdir()
        plant = Plant(Place(home, prefix="bench"))
        stack.callback(plant.place.clean)
        times = {"deploy": time_of(lambda: plant.play("deploy"))}
        plant.create_table()
        plant.hand_out_logins()
        for size, hours in (("short", range(HOURS)), ("long", range(HOURS, 10 * HOURS))):
            plant.write_history(hours)
            plant.play("backup", backup_location=str(bench.home / size))
        for size in ("short", "long"):
            plant.lose_everything()
            with plant.playing("rebuild", backup_location=str(bench.home / size)):
                times[size] = time_of(lambda: until("a device writes", plant.try_to_write, 600, 0.5))
    what = "rebuild to the first accepted write"
    return [
        Figure(
            "rebuild", f"{what}: × deploy of an empty cluster", times["short"] / times["deploy"], "≤", 1.5, raw=times
        ),
        Figure("rebuild", f"{what}, ten times the history: × the above", times["long"] / times["short"], "≤", 1.2),
    ]


ROWS = {"restore": restore, "devices": devices, "tables": tables, "rebuild": rebuild}

if __name__ == "__main__":
    _load_in_subprocess(*sys.argv[1:])
