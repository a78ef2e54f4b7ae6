# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""What is saved comes back: unusual texts, corrected values of time series, and rows beyond their retention."""

import time

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.restoring import restore, restore_plan
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.times import format_utc

from tests.support.local_cluster import until

pytestmark = [pytest.mark.subjects("backups", "series"), pytest.mark.part("backups-restores")]

METERS = (
    "meters (ts TIMESTAMPTZ NOT NULL, watt FLOAT8, note VARCHAR(40)) TAGS (device INT4 NOT NULL) PRIMARY TAGS (device)"
)


def assert_restored_by_value(alone, place, name):
    alone.restore(place, alone.back_up(place, databases=(name,)), databases={name: f"{name}_copy"})
    query = "SELECT ts, device, watt, md5(note) AS note FROM {}.meters ORDER BY ts, device"
    assert alone.run(query.format(f"{name}_copy")) == alone.run(query.format(name))


@pytest.mark.parametrize(
    ("kind", "table"),
    [("TS", METERS), ("", "meters (ts TIMESTAMPTZ, watt FLOAT8, note STRING PRIMARY KEY, device INT4)")],
    ids=["series", "relational"],
)
def test_texts_with_nul_are_restored(alone, place, name, kind, table):
    alone.require_product("texts with NUL")
    rows = (rf"('2026-12-01 01:00:00', 1.5, e'{n} it\'s \\x41 好\x001', {n})" for n in range(120))
    alone.run(f"CREATE {kind} DATABASE {name}", f"CREATE TABLE {name}.{table}")
    alone.run(f"INSERT INTO {name}.meters VALUES {', '.join(rows)}")
    assert_restored_by_value(alone, place, name)


def test_correction_beside_the_number_for_overload_is_in_the_next_backup(alone, place, name):
    rows = [f"('2026-12-01 {hour:02}:00:00', {hour}.5, 'ok', 1)" for hour in range(24)]
    alone.run(f"CREATE TS DATABASE {name}", f"CREATE TABLE {name}.{METERS}")
    alone.run(f"INSERT INTO {name}.meters VALUES ('2026-12-01 03:00:00', 9.9e37, 'overload', 2), {', '.join(rows)}")
    alone.back_up(place, databases=(name,))
    alone.run(f"INSERT INTO {name}.meters VALUES ('2026-12-01 05:00:00', 99.5, 'ok', 1)")
    assert_restored_by_value(alone, place, name)


def test_restore_names_the_rows_that_their_retention_hides_and_a_statement_that_keeps_them(alone, place, name):
    alone.require_product("rows that expire")
    alone.run(f"CREATE TS DATABASE {name} RETENTIONS 1h", f"CREATE TABLE {name}.{METERS}")
    rows = (f"('{format_utc(time.time() - age)}', 1.5, 'ok', 1)" for age in (3571, 3570, 0))
    alone.run(f"INSERT INTO {name}.meters VALUES {', '.join(rows)}")
    plan = restore_plan.plan_restore(alone.back_up(place, databases=(name,)), {name: "copy"}, None, ())
    until("two rows expire", lambda: len(alone.run(f"SELECT watt FROM {name}.meters")) == 1, 60, 1)
    advice = restore.restore_backup(alone.session, place, plan, 2, print).left_out["2 rows of copy.meters"]
    alone.run(advice.rpartition(": ")[2])
    assert len(alone.run("SELECT watt FROM copy.meters")) == 3


def test_wide_table_gets_no_aggregates_of_its_values_but_its_corrections_are_saved(alone, place, name):
    wide = METERS.replace("watt", "".join(f"c{number} FLOAT8, " for number in range(300)) + "watt")
    insert = f"INSERT INTO {name}.meters (ts, watt, note, device) VALUES ('2026-12-01 {{}}:00:00', {{}}, 'ok', 1)"
    alone.run(
        f"CREATE TS DATABASE {name}", f"CREATE TABLE {name}.{wide}", insert.format(10, 1.5), insert.format(11, 1.5)
    )
    [parts] = alone.back_up(place, databases=(name,)).parts.values()
    assert max(len(part.seen) for part in parts) == 3
    alone.run(insert.format(10, 2.5))
    assert_restored_by_value(alone, place, name)
