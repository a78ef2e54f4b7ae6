# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Every value that the real database accepts comes back from a backup, by each way of loading.

KAIWUDB_TABLES sets the number of generated tables, and KAIWUDB_SEED chooses others. With KAIWUDB_SHRINK=1, a failure is
followed by a search for the simplest failing table, which takes long.
"""

import math
import os
import random
import subprocess
import sys

import psycopg
import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.format import table_csv
from hypothesis import HealthCheck, find, given, seed, settings

from tests.integration.backup.values.clients import Clients
from tests.integration.backup.values.round_trip import RoundTrip
from tests.integration.backup.values.tables import IMPORT, LITERAL, PREPARED, Table, tables
from tests.integration.database.sql_recordings import IS_REAL
from tests.support.backup import default_image
from tests.support.backup.outside_node import run_outside_node

pytestmark = [
    pytest.mark.thorough,
    pytest.mark.subjects("restores", "backups"),
    pytest.mark.part("backups-values"),
    pytest.mark.needs(*([] if IS_REAL else ["real"])),  # KAIWUDB_KWBASE will do too
]
SEED = int(os.environ.get("KAIWUDB_SEED", "1"))
SETTINGS = settings(max_examples=1000, deadline=None, database=None, suppress_health_check=list(HealthCheck))
TABLES = int(os.environ.get("KAIWUDB_TABLES", "150"))  # for each driver
TABLES_OF_NODE = 30  # it gets slower with each dropped one
TOGETHER = 10  # tables in one backup
GBK = "温度".encode("gbk")
MAC = bytes.fromhex("001a2b3c4d5e")


def in_column(kind, *values, client=PREPARED, becomes=None, is_series=True):
    devices = ((b"1",),) if is_series else tuple((b"%d" % number,) for number in range(len(values)))
    rows = tuple((value,) for value in values)
    return Table(client, ("INT4",), (kind,), devices, rows, (0, 0, becomes), is_series=is_series)


def in_tag(kind, value, client=PREPARED, becomes=None):
    devices = ((b"1", value, b"hall"), (b"2", value, b"hall"))
    later = (b"1", becomes, b"yard")
    return Table(client, ("INT4", kind, "VARCHAR"), ("INT4",), devices, ((b"1",),) * 2, later_device=later)


FOUND = {
    "bytes that fill a tag": in_tag("VARBYTES(6)", MAC, LITERAL, becomes=MAC[::-1]),
    "bytes that fill a column": in_column("VARBYTES(6)", MAC, MAC, client=LITERAL),
    "GBK in a time series": in_column("VARCHAR", GBK, GBK, b"\xe6\xb8"),
    "GBK in a tag": in_tag("VARCHAR", GBK, becomes=GBK),
    "GBK in a relational table": in_column("STRING", GBK, GBK, client=IMPORT, is_series=False),
    "empty bytes": in_column("VARBYTES(1)", b"", b""),
    "minus infinity": in_column("FLOAT8", b"1", b"-Infinity", client=IMPORT),
    "a correction beside infinity": in_column("FLOAT8", b"2", b"1", b"Infinity", client=LITERAL, becomes=b"3"),
    "a tag becomes NaN": in_tag("FLOAT8", b"1", becomes=b"NaN"),
    "NULL becomes 0": in_column("INT4", None, b"0", b"5", becomes=b"0"),
    "0 becomes NULL": in_column("FLOAT8", b"0", b"0", b"5"),
    "spaces in an array": in_column("STRING[]", b"{}", '{"\u2028a\u3000"}'.encode(), is_series=False),
}


@pytest.fixture(scope="module")
def clients(kwbase, tmp_path_factory):
    folder = tmp_path_factory.mktemp("values")
    with run_outside_node(kwbase, folder) as source:
        yield Clients(source, folder)


@pytest.fixture(autouse=True)
def use_small_slices(monkeypatch):
    """Let odd keys become the bounds of slices."""
    monkeypatch.setattr(table_csv, "ROWS_PER_SLICE", 3)


@pytest.mark.parametrize("case", FOUND)
def test_value_that_was_once_lost_comes_back(clients, tmp_path, case):
    refused = clients.writes[FOUND[case].client, False]
    assert RoundTrip(clients, tmp_path, [FOUND[case]]).find_faults() == {}
    assert clients.writes[FOUND[case].client, False] == refused


@pytest.mark.parametrize(
    "table",
    [in_tag("FLOAT4", b"Infinity", IMPORT), in_column("TIMESTAMPTZ(9)", None, b"1899-01-01 00:00:00", client=IMPORT)],
    ids=["infinite FLOAT4", "nanoseconds before 1970"],
)
def test_value_that_no_insert_takes_fails_each_way_of_loading_with_its_cause(clients, tmp_path, table):
    faults = RoundTrip(clients, tmp_path, [table]).find_faults()
    if not faults:
        pytest.skip("this release imports only what it also inserts")
    assert list(faults) == ["restore fails", "rebuild fails", "rollback fails"]
    assert all("out of range" in message for message in faults.values())


def test_nan_comes_back_although_direct_inserts_are_turned_off(clients, tmp_path):
    clients.run("SET CLUSTER SETTING server.tsinsert_direct.enabled = false")
    try:
        assert RoundTrip(clients, tmp_path, [in_column("FLOAT8", b"1", b"NaN")]).find_faults() == {}
    finally:
        clients.run("SET CLUSTER SETTING server.tsinsert_direct.enabled = DEFAULT")


def generate_tables(count, share):
    """Return different tables. Hypothesis begins with simple ones and then varies each a little, so take few of many."""
    generated = {}

    @seed(f"{SEED} {share}")
    @settings(SETTINGS, max_examples=10 * count)
    @given(tables())
    def collect(table):
        generated[table] = None

    collect()
    return random.Random(SEED).sample(list(generated), count)


def find_failing_tables(clients, folder, generated):
    """Try the tables together, which is faster, and after a fault one by one."""
    try:
        faults = RoundTrip(clients, folder, generated).find_faults()
    except Exception as error:
        faults = {"error": str(error)}
    if faults and generated[1:]:
        return [each for table in generated for each in find_failing_tables(clients, folder, [table])] or [faults]
    if faults:
        print("FAULT", *map(ascii, [*faults.items(), *generated]), sep="\n  ", flush=True)
    return generated if faults else []


@pytest.mark.parametrize("share", range(math.ceil(TABLES / TABLES_OF_NODE)))
def test_generated_values_come_back(kwbase, tmp_path, share):
    generated = generate_tables(TABLES_OF_NODE, share)
    with run_outside_node(kwbase, tmp_path) as source:
        clients = Clients(source, tmp_path)
        batches = (generated[first : first + TOGETHER] for first in range(0, len(generated), TOGETHER))
        failing = [table for batch in batches for table in find_failing_tables(clients, tmp_path, batch)]
        if failing and os.environ.get("KAIWUDB_SHRINK"):
            failing = [find(tables(), lambda table: find_failing_tables(clients, tmp_path, [table]), settings=SETTINGS)]
    print(f"{len(generated)} tables; writes by client and acceptance: {dict(clients.writes)}")
    assert failing == []
    assert (
        2 * sum(count for (_client, is_accepted), count in clients.writes.items() if is_accepted)
        > clients.writes.total()
    )


@pytest.mark.skipif(psycopg.pq.__impl__ == "python", reason="this process has that driver")
def test_values_come_back_with_the_driver_of_the_default_image(tmp_path):
    env = os.environ | default_image.build_environment(tmp_path / "libpq")
    env |= {"PYTEST_ADDOPTS": "", "KAIWUDB_SEED": str(SEED + 1000)}
    command = [sys.executable, "-m", "pytest", "-s", "-m", "thorough", __file__, f"--basetemp={tmp_path}/run"]
    subprocess.run(command, env=env, check=True)
