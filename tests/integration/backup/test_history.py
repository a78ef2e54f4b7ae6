# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The two halves of a rebuild: tables open without their history, which then loads beside new rows."""

import time
from dataclasses import replace
from pathlib import Path

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.format import periods
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.options import BackupOptions
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.restoring import (
    history,
    limits,
    loading,
    restore,
    restore_plan,
    worker,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.saving import run
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._sql.objects.change import quote_literal

from tests.support.backup.contents import create_time_series
from tests.support.backup.factories import read_all_backups, unpack_backups
from tests.support.failures import fails_with

pytestmark = [pytest.mark.subjects("rebuilds", "restores"), pytest.mark.part("backups-rebuilds")]


@pytest.fixture
def plan(other, place, name):
    """Return the plan of a copy that is open. Its backup has 60 minutes of four devices."""
    table = create_time_series(other, name)
    rows = (
        f"('2026-01-01 00:{minute:02}:00', {minute}, {device}, 'hall')" for minute in range(60) for device in range(4)
    )
    other.run(f"INSERT INTO {table} (ts, watt, device, place) VALUES {', '.join(rows)}")
    return other.open_without_history(place, other.back_up(place, databases=(name,)), **{name: f"{name}_new"})


def read_rows(side, table):
    return sorted(map(repr, side.run(f"SELECT * FROM {table}")))


def test_table_opens_with_its_devices_and_then_gets_all_rows(other, place, name, plan):
    assert read_rows(other, f"{name}_new.meters") == []
    assert len(other.run(f"SHOW TAG VALUES FROM {name}_new.meters")) == 4
    for _repeated_after_a_kill in range(2):
        restore.restore_backup(other.session, place, plan, 2, print)
        assert other.load_history(place, plan).rows == 240
        assert read_rows(other, f"{name}_new.meters") == read_rows(other, f"{name}.meters")


def test_old_values_and_tags_replace_no_newer_ones(other, place, name, plan):
    for table in (f"{name}.meters", f"{name}_new.meters"):
        for moment in ("00:00:00", "00:30:00", "00:30:00.5", "00:59:00", "02:00:00"):
            other.run(f"INSERT INTO {table} (ts, watt, device, place) VALUES ('2026-01-01 {moment}', -1, 2, 'hall')")
        other.run(f"UPDATE {table} SET place = 'moved' WHERE device = 1")
    assert other.load_history(place, plan).failed == {}
    assert read_rows(other, f"{name}_new.meters") == read_rows(other, f"{name}.meters")


def test_damaged_part_stops_no_other_and_is_tried_again(other, place, name, plan):
    damaged = dict(history.list_newest_parts_first(place, plan).walk())[1].part
    file = Path(place.url, plan.backup.path_of_data_file(damaged))
    content = file.read_bytes()
    file.unlink()
    position = other.load_history(place, plan)
    assert position.failed == {1: f"{name}_new.meters: {damaged.file} is missing"}
    assert position.reaches == damaged.last[0]
    assert len(read_rows(other, f"{name}_new.meters")) == position.rows == 240 - damaged.rows
    file.write_bytes(content)
    assert other.load_history(place, plan, position.parts, position.failed).failed == {}
    assert read_rows(other, f"{name}_new.meters") == read_rows(other, f"{name}.meters")


def test_backups_are_refused_until_the_history_is_back(other, place, name, plan):
    options = BackupOptions(name="orders", namespace="shop", databases=[f"{name}_new"])
    with fails_with("rebuilding"):
        run.make_backup(place, other.session, options, print)
    other.load_history(place, plan)
    with other.open_retrying_session() as session:
        restore.finish_after_last_row(session, plan)
    assert run.make_backup(place, other.session, options, print).backup.row_count == 240


@pytest.mark.parametrize(
    ("release", "database", "table"),
    [
        ("d5d7d12", "bank", "log"),
        ("911faa0", "plant", "meters"),
        ("9149474", "plant", "meters"),
        ("3316a73", "plant", "meters"),
        ("fba328b", "plant", "meters"),
    ],
)
def test_backup_of_an_earlier_release_gives_the_same_rows_as_a_restore(other, tmp_path, name, release, database, table):
    place = unpack_backups(release, tmp_path)
    backup = read_all_backups(place, "orders")[0]
    other.restore(place, backup, databases={database: name})
    plan = other.open_without_history(place, backup, **{database: f"{name}_new"})
    assert other.load_history(place, plan).failed == {}
    assert read_rows(other, f"{name}_new.{table}") == read_rows(other, f"{name}.{table}") != []


def test_parts_have_the_order_in_which_the_rebuild_of_an_earlier_release_has_counted_them(other, tmp_path, name):
    place = unpack_backups("3316a73", tmp_path)
    plan = other.open_without_history(place, read_all_backups(place, "orders")[0], plant=name)
    numbers = [
        int(Path(item.part.file).name[:6]) for _number, item in history.list_newest_parts_first(place, plan).walk()
    ]
    assert numbers == list(range(11, 0, -1))


@pytest.mark.parametrize("is_history", [True, False])
def test_run_loads_the_shares_that_workers_have_not(other, place, name, plan, is_history):
    """One of three workers loads nothing, and each of the others runs twice."""
    loader = loading.TableLoader(other.session, place, plan.backup, 2, print)

    def run_workers(order, record_share, _report_progress):
        order = order.divide(3)
        for share in (2, 0):
            assert all(worker.load_share(loader, order, share) for _attempt in range(2))
            record_share(order.list_parts(share))

    if is_history:
        rows = history.History(loader, plan)
        rows.let_workers_load(run_workers, print)
        assert 0 < rows.position.rows < 240
        rows.load(lambda: None)
        assert (rows.position.rows, rows.position.failed, rows.position.reaches) == (240, {}, "")
    else:
        plan = restore_plan.plan_restore(plan.backup, {name: f"{name}_copy"}, None, ())
        assert [
            table.same
            for table in restore.restore_backup(other.session, place, plan, 2, print, False, run_workers).tables
        ] == [True]
    assert read_rows(other, f"{plan.databases[name]}.meters") == read_rows(other, f"{name}.meters")


def test_restore_does_not_believe_workers_whose_rows_are_gone(other, place, name, plan):
    plan = restore_plan.plan_restore(plan.backup, {name: f"{name}_copy"}, None, ())
    restore.restore_backup(
        other.session, place, plan, 2, print, False, lambda order, record, _report: record(order.list_parts(0))
    )
    assert read_rows(other, f"{name}_copy.meters") == read_rows(other, f"{name}.meters")


def test_new_columns_do_not_make_old_rows_be_read_again(other, place, name, plan):
    other.require_product("ALTER of time series")
    other.run(
        *(
            f"ALTER TABLE {name}.meters ADD {what}"
            for what in ("COLUMN volt FLOAT8", "COLUMN ok BOOL", "COLUMN n INT4 DEFAULT 7", "TAG line INT4")
        )
    )
    backup = other.back_up(place, databases=(name,))
    [root] = backup.parts.values()
    read_now = [part for part in periods.walk_parts(place, backup, root) if part.read == backup.name]
    assert sum(part.rows for part in read_now) < 50
    assert [table.same for table in other.restore(place, backup, databases={name: f"{name}_copy"})] == [True]
    assert read_rows(other, f"{name}_copy.meters") == read_rows(other, f"{name}.meters")


@pytest.mark.parametrize(("seconds", "is_whole"), [(0, False), (600, True)])
def test_sample_has_the_newest_rows_and_as_many_others_as_its_time_allows(other, place, name, plan, seconds, is_whole):
    plan = restore_plan.plan_restore(plan.backup, {name: f"{name}_sample"}, None, ())
    plan = replace(plan, limits=limits.Limits(1, time.monotonic() + seconds))
    [table] = restore.restore_backup(other.session, place, plan, 2, print).tables
    sample, rows = read_rows(other, f"{name}_sample.meters"), read_rows(other, f"{name}.meters")
    assert (table.same, table.rows) == (True, len(sample))
    assert set(sample) <= set(rows)
    assert (sample == rows) == is_whole
    assert other.value(f"SELECT max(watt) FROM {name}_sample.meters") == 59


def test_full_disk_fails_a_restore_and_ends_a_sample(other, place, name, plan, monkeypatch):
    plan = restore_plan.plan_restore(plan.backup, {name: f"{name}_full"}, None, ())
    for deadline in (None, time.monotonic() + 600):
        with fails_with("disk_full", "stay free"):
            restore.restore_backup(other.session, place, replace(plan, limits=limits.Limits(2**60, deadline)), 2, print)
    free = iter([9, 9, 9])
    monkeypatch.setattr(limits, "read_disk", lambda _session: limits.Disk(10, next(free, 0)))
    [table] = restore.restore_backup(
        other.session, place, replace(plan, limits=limits.Limits(1, deadline)), 2, print
    ).tables
    assert table.same
    assert 0 < table.rows < 240


@pytest.mark.parametrize("device", ["a,b", "a\nb", "o'b\\", "泵 (1)/a-b.c:d@e#f=g+[h]"])
def test_rows_of_clients_are_found_and_kept_whatever_their_device_is_called(other, place, name, device):
    other.require_product("search in tags")
    tag = quote_literal(device)
    other.run(
        f"CREATE TS DATABASE {name}",
        f"CREATE TABLE {name}.m (ts TIMESTAMPTZ NOT NULL, v INT) TAGS (d VARCHAR(40) NOT NULL, e INT NOT NULL) PRIMARY TAGS (d, e)",
        f"INSERT INTO {name}.m VALUES (1000, 1, {tag}, -1), (2000, 2, {tag}, -1), (1000, 3, 'plain', 2)",
    )
    opened = other.open_without_history(place, other.back_up(place, databases=(name,)), **{name: f"{name}_new"})
    other.run(f"INSERT INTO {name}_new.m VALUES (1000, 9, {tag}, -1)")
    assert not other.load_history(place, opened).failed
    assert sorted(row["v"] for row in other.run(f"SELECT v FROM {name}_new.m")) == [2, 3, 9]


def test_row_that_a_client_writes_between_two_batches_is_kept(other, place, name, monkeypatch):
    other.run(
        f"CREATE TS DATABASE {name}",
        f"CREATE TABLE {name}.m (ts TIMESTAMPTZ NOT NULL, v INT) TAGS (d INT NOT NULL) PRIMARY TAGS (d)",
        f"INSERT INTO {name}.m VALUES {', '.join(str(('2026-01-01 00:00:00', n, n)) for n in range(6))}",
    )
    opened = other.open_without_history(place, other.back_up(place, databases=(name,)), **{name: f"{name}_new"})
    insert_rows = loading.TableLoader.insert_rows

    def insert_and_correct(*arguments):
        insert_rows(*arguments)
        other.run(f"INSERT INTO {name}_new.m VALUES ('2026-01-01 00:00:00', 9, 5)")
        monkeypatch.setattr(loading.TableLoader, "insert_rows", insert_rows)

    monkeypatch.setattr(loading.TableLoader, "insert_rows", insert_and_correct)
    monkeypatch.setattr(history.inserts, "count_rows_per_insert", lambda _table: 2)
    assert not other.load_history(place, opened).failed
    assert sorted(row["v"] for row in other.run(f"SELECT v FROM {name}_new.m")) == [0, 1, 2, 3, 4, 9]
