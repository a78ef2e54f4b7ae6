# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Processor time and memory for the rows of time series, as the pods of the default backup image move them."""

from __future__ import annotations

import itertools
import json
import subprocess
import sys
import time
from collections.abc import Iterable
from pathlib import Path
from statistics import median

from tests.bench.backups import connect, require_product
from tests.bench.bench import Bench
from tests.bench.restores import read_cpu_seconds
from tests.bench.table import Figure
from tests.support.backup import default_image
from tests.support.kind.releases import unpack_release
from tests.support.local_cluster import Cluster

DEVICES, SECONDS = 3000, 400
EARLIER = "5ea903fa"
RUNS = 3
YESTERDAY = (int(time.time()) - 86400) * 1000
YEAR_2099 = 4_070_908_800_000


class Mover:
    """One node, and processes that save and load its rows."""

    def __init__(self, bench: Bench, cluster: Cluster) -> None:
        cluster.form(1)
        self.cluster = cluster
        self.env = bench.env | default_image.build_environment(cluster.root / "libpq")
        self.collections = bench.home / "collections"

    def write(self, database: str, columns: int, keys: Iterable[tuple[int, int]]) -> None:
        """Create a time series with a row for each of these milliseconds and devices."""
        names = ", ".join(f"v{number} FLOAT8" for number in range(columns))
        tags = "TAGS (device INT4 NOT NULL) PRIMARY TAGS (device)"
        values = [",".join(str((n * 7919 + c * 104729) % 99991 / 100) for c in range(columns)) for n in range(9973)]
        rows = (f"({moment},{text},{device})" for (moment, device), text in zip(keys, itertools.cycle(values)))
        with connect(self.cluster).open_retrying_session() as session:
            session.run_sql(f"CREATE TS DATABASE {database}")
            session.run_sql(f"CREATE TABLE {database}.rows (ts TIMESTAMPTZ(3) NOT NULL, {names}) {tags}")
            while batch := ",".join(itertools.islice(rows, 90_000 // columns)):
                session.run_sql(f"INSERT INTO {database}.rows VALUES {batch}")

    def move(self, way: str, folder: str, database: str, collections: Path | None = None) -> dict[str, float]:
        began = read_cpu_seconds(self.cluster)
        command = [sys.executable, Path(__file__).with_name("move_rows.py"), self.cluster.nodes[1].sql]
        env = self.env | {"PYTHONPATH": str(collections or self.collections)}
        output = subprocess.check_output([*command, self.cluster.root / folder, way, database], env=env, text=True)
        costs = json.loads(output.splitlines()[-1]) | {"database": read_cpu_seconds(self.cluster) - began}
        print(f"  {way} {database}: {costs}", flush=True)
        return costs


def measure_each_way(mover: Mover, earlier: Path, run: int) -> dict[str, dict[str, float]]:
    costs = {"earlier backup": mover.move("backup", f"earlier{run}", "plant", earlier)}
    began = read_cpu_seconds(mover.cluster)
    mover.cluster.sql(f"EXPORT INTO CSV 'nodelocal://1/export{run}' FROM TABLE plant.rows", seconds=3600)
    costs["EXPORT"] = {"database": read_cpu_seconds(mover.cluster) - began}
    costs["backup"] = mover.move("backup", f"now{run}", "plant")
    costs["earlier restore"] = mover.move("restore", f"earlier{run}", f"earlier{run}", earlier)
    return costs | {way: mover.move(way, f"now{run}", f"{way}{run}") for way in ("restore", "rebuild", "rollback")}


def rates(bench: Bench) -> list[Figure]:
    """Measure a row of 3,000 devices in each operation, and compare the medians with release 1.5 and with EXPORT."""
    earlier = bench.home / EARLIER
    unpack_release(EARLIER, earlier)
    with Cluster(require_product(), bench.home / "rates", join=(1,)) as cluster:
        mover = Mover(bench, cluster)
        mover.write("plant", 10, itertools.product(list_times(SECONDS), range(DEVICES)))
        runs = [measure_each_way(mover, earlier, run) for run in range(RUNS)]

    def take_median(way: str, *sides: str) -> float:
        return median(sum(run[way][side] for side in sides) for run in runs)

    def compare(way: str, other: str, sides: tuple[str, ...], target: float) -> Figure:
        ratio = take_median(way, *sides) / take_median(other, *sides)
        return Figure("rates", f"{way}: {' and '.join(sides)}, × {other}", ratio, "≤", target, raw={"runs": runs})

    return [
        *(compare(way, f"earlier {way}", ("client",), 1.1) for way in ("backup", "restore")),
        compare("backup", "EXPORT", ("database",), 1.0),
        compare("rebuild", "restore", ("client", "database"), 1.2),
        *(
            Figure("rates", f"{way}: {side}, for a row", take_median(way, side) * 1e6 / DEVICES / SECONDS, "", 0, "µs")
            for way in ("backup", "restore", "rebuild", "rollback")
            for side in ("client", "database")
        ),
    ]


def list_times(count: int, step: int = 1000) -> range:
    return range(YESTERDAY, YESTERDAY + count * step, step)


def odd_rows(bench: Bench) -> list[Figure]:
    """Measure the memory of a backup and of both kinds of load, for rows that are hard to divide into parts."""
    cases = {
        "wrong clocks": (10, [(1000, 0), (YEAR_2099, 1), *itertools.product(list_times(4000), range(300))]),
        "a million rows in a second": (10, itertools.product(list_times(1000, 1), range(1000))),
        "one timestamp of many devices": (40, itertools.product(list_times(1), range(100_000))),
        "forty columns": (40, itertools.product(list_times(1000), range(300))),
        "four hundred columns": (400, itertools.product(list_times(1000), range(30))),
    }
    figures = []
    with Cluster(require_product(), bench.home / "odd-rows", join=(1,)) as cluster:
        mover = Mover(bench, cluster)
        for case, (columns, keys) in cases.items():
            name = case.replace(" ", "_")
            mover.write(name, columns, keys)
            databases = {"backup": name, "restore": f"restored_{name}", "rebuild": f"rebuilt_{name}"}
            memory = {way: mover.move(way, name, database)["MiB"] for way, database in databases.items()}
            figures.append(Figure("odd-rows", f"memory with {case}", max(memory.values()), "≤", 256, "MiB", memory))
    return figures


ROWS = {"rates": rates, "odd-rows": odd_rows}
