# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Every value that the real database accepts comes back from a backup, by each way of loading.

KAIWUDB_TABLES sets the number of generated tables, and KAIWUDB_SEED chooses others. KAIWUDB_SHRINK=1 stops at the first
failure and simplifies it, which takes some minutes.
"""

import os
import subprocess
import sys

import psycopg
import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.format import table_csv
from hypothesis import HealthCheck, Phase, given, seed, settings
from hypothesis import strategies as st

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
SHRINKS = bool(os.environ.get("KAIWUDB_SHRINK"))
TABLES = int(os.environ.get("KAIWUDB_TABLES", "150"))  # for each driver
TOGETHER = 1 if SHRINKS else 10  # tables in one backup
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
    assert list(faults) == ["restore fails", "rebuild fails", "rollback fails"]
    assert all("out of range" in message for message in faults.values())


def test_nan_comes_back_although_direct_inserts_are_turned_off(clients, tmp_path):
    clients.run("SET CLUSTER SETTING server.tsinsert_direct.enabled = false")
    try:
        assert RoundTrip(clients, tmp_path, [in_column("FLOAT8", b"1", b"NaN")]).find_faults() == {}
    finally:
        clients.run("SET CLUSTER SETTING server.tsinsert_direct.enabled = DEFAULT")


def test_generated_values_come_back(clients, tmp_path):
    failures = []
    phases = [Phase.generate, Phase.shrink]

    @seed(SEED)
    @settings(
        max_examples=TABLES // TOGETHER,
        phases=phases,
        deadline=None,
        database=None,
        suppress_health_check=list(HealthCheck),
    )
    @given(st.lists(tables(), min_size=TOGETHER, max_size=TOGETHER))
    def try_tables(generated):
        try:
            faults = RoundTrip(clients, tmp_path, generated).find_faults()
        except Exception as error:
            faults = {"error": error}
        assert not (SHRINKS and faults)
        if faults:
            print("FAULT", *map(ascii, [*faults.items(), *generated]), sep="\n  ", flush=True)
            failures.append(list(faults))

    try_tables()
    print(f"{TABLES} tables, {len(failures)} failures; writes by client and acceptance: {dict(clients.writes)}")
    assert failures == []


@pytest.mark.skipif(psycopg.pq.__impl__ == "python", reason="this process has that driver")
def test_values_come_back_with_the_driver_of_the_default_image(tmp_path):
    env = os.environ | default_image.build_environment(tmp_path / "libpq")
    env |= {"PYTEST_ADDOPTS": "", "KAIWUDB_SEED": str(SEED + 1000)}
    command = [sys.executable, "-m", "pytest", "-s", "-m", "thorough", __file__, f"--basetemp={tmp_path}/run"]
    subprocess.run(command, env=env, check=True)
