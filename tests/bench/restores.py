# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Benchmarks of restores and rebuilds. They need the real database."""

from __future__ import annotations

import os
import re
import subprocess
import sys
import time
from contextlib import ExitStack
from pathlib import Path

from backups import back_up, connect, create_series, import_minutes, require_product, time_of
from bench import Bench
from kindlab import STANDIN, Place, explain_unusable_cluster, until
from measure import Unmeasured
from plant import Plant
from table import Figure

from local.cluster import Cluster, Node

MINUTES = 20_000  # of 100 devices with five values each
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
    command = [sys.executable, __file__, cluster.nodes[1].sql, way, str(folder)]
    output = subprocess.check_output(command, env=os.environ | {"PYTHONPATH": os.pathsep.join(sys.path)}, text=True)
    seconds, memory = map(float, output.split()[-2:])
    return seconds, memory


def _load_in_subprocess(address: str, way: str, folder: str) -> None:
    from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.format import backup_files
    from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.storage import destination

    cluster = Cluster(Path("/bin/true"), Path(folder))
    cluster.nodes[1] = Node(1, address, "", "", Path(folder), starts=1)
    side = connect(cluster)
    place = destination.Directory(folder)
    backup = backup_files.read_backup(place, backup_files.list_backups(place).backups[0].folder)
    name = f"{way}_{Path(folder).name}"
    began = time.monotonic()
    if way == "restore":
        side.restore(place, backup, databases={"big": name})
    else:
        assert not side.load_history(place, side.open_without_history(place, backup, big=name)).failed
    print(time.monotonic() - began, re.findall(r"VmHWM:\s+(\d+)", Path("/proc/self/status").read_text())[0])


def rebuild(bench: Bench) -> list[Figure]:
    """Compare the time until a device writes into a rebuilt cluster with a first deploy, and with more history."""
    if why := "needs the product: KAIWUDB_IMAGE names it" if STANDIN else explain_unusable_cluster():
        raise Unmeasured(why)
    with ExitStack() as stack:
        plant = Plant(Place(bench.home / "rebuild", prefix="bench"))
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


ROWS = {"restore": restore, "rebuild": rebuild}

if __name__ == "__main__":
    _load_in_subprocess(*sys.argv[1:])
