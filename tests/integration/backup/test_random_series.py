# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Time series with random columns, values and corrections come back by value, from a restore and from a rebuild."""

import os
import random
import re
from pathlib import Path

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._sql.objects.change import quote_literal

pytestmark = [pytest.mark.subjects("series", "backups", "rebuilds"), pytest.mark.part("backups-rebuilds")]

FIRST_SEED = int(os.environ.get("KAIWUDB_SEED", "1"))
PIECES = ("a", " ", ",", '"', "'", "\\", "\n", "\r", "\0", "温", "😀", "NULL", "%s", "--", ";", ")")


def draw_text(chance):
    return quote_literal("".join(chance.choices(PIECES, k=chance.randrange(5))))


def draw_time(chance):
    fraction = chance.choice(("", ".5", ".55", ".001"))
    return f"'{chance.choice((1969, 2026, 2026))}-03-01 00:{chance.randrange(60):02}:00{fraction}+00:00'"


VALUES = {
    "INT2": lambda chance: chance.choice((-32768, 32767, chance.randrange(100))),
    "INT8": lambda chance: chance.choice((-(2**63), 2**63 - 1, chance.randrange(10**12))),
    "FLOAT4": lambda chance: chance.choice((1.1, 9.9e37, 1e-30, chance.uniform(-9, 9))),
    "FLOAT8": lambda chance: chance.choice((0.1, 1e21, -1e300, 1e-300, chance.uniform(-9, 9))),
    "BOOL": lambda chance: chance.choice(("true", "false")),
    "TIMESTAMPTZ": draw_time,
    "CHAR(30)": draw_text,
    "VARCHAR(30)": draw_text,
    "NVARCHAR(30)": draw_text,
    "VARBYTES(30)": lambda chance: "b'" + "".join(f"\\x{byte:02x}" for byte in chance.randbytes(4)) + "'",
}


@pytest.fixture
def product(alone):
    alone.require_product("time series with these types")
    return alone


def assert_rows_come_back(side, place, backup, name, columns="*"):
    def read_rows(database):
        return sorted(map(repr, side.run(f"SELECT {columns} FROM {database}.t")))

    side.restore(place, backup, databases={name: f"{name}_restored"})
    assert read_rows(f"{name}_restored") == read_rows(name)
    plan = side.open_without_history(place, backup, **{name: f"{name}_rebuilt"})
    assert side.load_history(place, plan).failed == {}
    assert read_rows(f"{name}_rebuilt") == read_rows(name)


@pytest.mark.thorough
@pytest.mark.parametrize("seed", range(FIRST_SEED, FIRST_SEED + 8))
def test_random_table_comes_back_after_corrections(product, place, name, seed):
    chance = random.Random(seed)
    types = chance.choices(list(VALUES), k=chance.randint(1, 8))
    columns = ", ".join(f"c{number} {kind}" for number, kind in enumerate(types))
    product.run(
        f"CREATE TS DATABASE {name}",
        f"CREATE TABLE {name}.t (ts TIMESTAMPTZ({chance.choice((3, 6))}) NOT NULL, turn INT4, {columns})"
        f" TAGS (device INT4 NOT NULL, place VARCHAR(30) {chance.choice(('', 'NOT NULL'))}) PRIMARY TAGS (device)",
    )
    keys = sorted({(draw_time(chance), chance.randrange(5)) for _row in range(200)})
    for turn, count in enumerate((150, 10, 3)):
        # Each correction changes a number, too. The manual names the others as noticed only later.
        for time, device in chance.sample(keys, count):
            values = ", ".join("NULL" if chance.random() < 0.2 else str(VALUES[kind](chance)) for kind in types)
            product.run(f"INSERT INTO {name}.t VALUES ({time}, {turn}, {values}, {device}, {draw_text(chance)})")
        time, device = chance.choice(keys)
        product.run(f"DELETE FROM {name}.t WHERE ts = {time} AND device = {device}")
        product.run(f"UPDATE {name}.t SET place = {draw_text(chance)} WHERE device = {device}")
        backup = product.back_up(place, databases=(name,))
    assert_rows_come_back(product, place, backup, name)


@pytest.mark.thorough
def test_sparse_table_of_20000_columns_comes_back_within_ordinary_memory(product, place, name):
    if re.search(r"\bV?3\.2\.1\b", product.value("SELECT version()")):
        pytest.skip("sparse tables need KWDB 3.2.2")
    columns = ", ".join(f"c{number} FLOAT8" for number in range(19_998))
    product.run(
        f"CREATE TS DATABASE {name}",
        f"CREATE SPARSE TABLE {name}.t (ts TIMESTAMPTZ NOT NULL, {columns}) TAGS (device INT4 NOT NULL) PRIMARY TAGS (device)",
        f"INSERT INTO {name}.t (ts, c1, device) VALUES ('2026-01-01', 1.5, 1)",
        f"INSERT INTO {name}.t (ts, c19997, device) VALUES ('2026-01-02', 2.5, 2)",
    )
    assert_rows_come_back(product, place, product.back_up(place, databases=(name,)), name, "ts, c1, c2, c19997, device")
    status = Path(f"/proc/{product.cluster.nodes[1].process.pid}/status").read_text()
    assert int(re.search(r"VmHWM:\s+(\d+) kB", status)[1]) < 4 * 2**20
