# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""On the real database, while devices write: a stream's summary has no hole after any operation, and a stop loses no row."""

import csv
from datetime import datetime, timedelta, timezone

import pytest

from tests.support.devices import Devices
from tests.support.kind.kindlab import INFO, REPLACE, UPGRADE_IMAGE, until

pytestmark = [
    pytest.mark.thorough,
    pytest.mark.independent,
    pytest.mark.subjects("series"),
    pytest.mark.part("streams-restarts"),
    pytest.mark.needs("real"),
]
NAME = "plant"
TAGS = "TAGS (device INT NOT NULL) PRIMARY TAGS (device)"
WINDOW = "time_bucket(ts, '10s')"
QUERY = f"SELECT first(ts) AS ts, last(ts) AS until, count(*) AS n, sum(reading) AS total, device AS device FROM plant.meters GROUP BY device, {WINDOW}"
OPERATIONS = {
    "restart": [{"restart_id": "1"}],
    "upgrade": [{"image": UPGRADE_IMAGE, "upgrade_offline": True}],
    "node_added_and_removed": [{"replicas": 4}, {"replicas": 3, "volumes": "wipe"}],
}


@pytest.fixture(scope="module")
def devices(place):
    """Deploy a cluster, and yield devices that write through all its nodes. A stream is created right after a restart."""
    place.good(NAME, service_type="NodePort", databases=[{"name": "plant", "engine": "time_series"}])
    place.defaults["image"] = None
    place.sql(NAME, f"CREATE TABLE plant.meters (ts TIMESTAMPTZ NOT NULL, reading FLOAT8) {TAGS}")
    place.sql(
        NAME, f"CREATE TABLE plant.tens (ts TIMESTAMPTZ NOT NULL, until TIMESTAMPTZ, n INT8, total FLOAT8) {TAGS}"
    )
    place.await_full_replication(NAME)
    writing = Devices(place.addresses(f"{NAME}-public")[0], "plant.meters")
    writing.start()
    place.good(NAME, restart_id="0", streams=[{"name": "tens", "table": "plant.tens", "query": QUERY}])
    yield writing
    writing.finish()


def read_windows(place, table, figures, end):
    """Return number and sum of the readings before this moment, by device and window."""
    query = f"SELECT device, {WINDOW} AS w, {figures} FROM plant.{table} WHERE ts < '{end}' GROUP BY device, w"
    rows = list(csv.reader(place.sql(NAME, query).splitlines()))[1:]
    return {(device, window): (float(count), float(total)) for device, window, count, total in rows}


def counts_some_rows_twice(raw, summary):
    """Return whether the surplus of a window's summary consists of readings of that window, which are consecutive."""
    (count, total), extra_count, extra_total = raw, summary[0] - raw[0], summary[1] - raw[1]
    return 0 < extra_count <= count and abs(extra_total / extra_count - total / count) <= (count - extra_count) / 2


def assert_summary_equals_raw_rows(place, devices):
    """Check all windows up to half a minute from now, so that rows have arrived through every node.

    Rows that arrive just when the stream starts can be counted twice, so each start may enlarge one window.
    """
    now = datetime.now(timezone.utc)
    end = now.replace(second=now.second // 10 * 10, microsecond=0) + timedelta(seconds=30)
    until("the devices have written that far", lambda: devices.moments and devices.moments[-1] > end, 180)
    raw = read_windows(place, "meters", "count(*), sum(reading)", end)

    def read_complete_summary():
        found = read_windows(place, "tens", "sum(n), sum(total)", end)
        return found if all(key in found and found[key][0] >= count for key, (count, _sum) in raw.items()) else None

    summary = until("the summary has no hole", read_complete_summary, 300, 5)
    enlarged = {key: (raw[key], summary[key]) for key in summary if summary[key] != raw[key]}
    print(f"{len(enlarged)} of {len(raw)} windows count rows twice: {enlarged}")
    assert [key for key, figures in enlarged.items() if not counts_some_rows_twice(*figures)] == []
    assert len({window for _device, window in enlarged}) <= 1 + len(place.journal(NAME)["history"])
    assert devices.compare()[1] == 0
    assert place.good(NAME, module=INFO).data["streams"] == [{"name": "tens", "enabled": True, "trouble": None}]


def test_new_cluster_sends_no_reports(place, devices):
    assert place.first_row(NAME, "SHOW CLUSTER SETTING diagnostics.reporting.enabled") == "false"


def test_stream_that_is_created_right_after_a_restart_has_the_earlier_rows(place, devices):
    assert_summary_equals_raw_rows(place, devices)


@pytest.mark.parametrize(
    "name", ["restart", "upgrade", pytest.param("node_added_and_removed", marks=pytest.mark.part("streams-nodes"))]
)
def test_summary_has_no_hole_after_an_operation(place, devices, name):
    for options in OPERATIONS[name]:
        assert place.good(NAME, seconds=900, **options).steps[-1] == "streams"
        assert_summary_equals_raw_rows(place, devices)


@pytest.mark.part("streams-nodes")
def test_summary_has_no_hole_after_a_lost_node_was_reported_and_replaced(place, devices):
    place.lose_disk(NAME, 2)
    until("the status reports the stream", lambda: place.good(NAME, module=INFO).data["streams"][0]["trouble"], 600, 5)
    assert place.good(NAME, module=REPLACE, node="2", seconds=900).steps[-1] == "streams"
    assert_summary_equals_raw_rows(place, devices)


def test_stop_loses_no_row_without_a_write_ahead_log(place, devices):
    place.sql(NAME, "SET CLUSTER SETTING ts.wal.wal_level = 0")
    written = len(devices.moments)
    until("the devices write", lambda: len(devices.moments) > written + 50, 120)
    place.good(NAME, state="stopped")
    place.good(NAME, state="started")
    assert place.first_row(NAME, "SHOW CLUSTER SETTING ts.wal.wal_level") == "0"
    assert_summary_equals_raw_rows(place, devices)
