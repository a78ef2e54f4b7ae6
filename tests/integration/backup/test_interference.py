# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Backups while other sessions hold locks, or replace a time series."""

import threading

import psycopg
import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.saving import blocking_transactions, run

from tests.integration.backup.lives.life import OPTIONS, InterruptingDirectory

pytestmark = pytest.mark.subjects("backups")

SERIES = "CREATE TABLE plant.{} (ts TIMESTAMPTZ NOT NULL, n INT4) TAGS (k INT4 NOT NULL) PRIMARY TAGS (k)"


@pytest.fixture
def back_up_during(alone, place):
    """Create two time series with a row. Return a function that makes a backup during which some statements run."""
    alone.run("CREATE TS DATABASE plant")
    for table in ("kept", "old"):
        alone.run(SERIES.format(table), f"INSERT INTO plant.{table} VALUES ('2026-01-01 00:00:00', 1, 1)")

    def back_up(*statements):
        directory = InterruptingDirectory(place.url, lambda: alone.run(*statements))
        return run.make_backup(directory, alone.session, OPTIONS, print).backup

    return back_up


@pytest.mark.parametrize("then", [(), (SERIES.format("old"),)], ids=["dropped", "created again"])
def test_series_that_is_dropped_during_a_backup_is_left_out(back_up_during, then):
    backup = back_up_during("DROP TABLE plant.old", *then)
    assert backup.catalogue.left_out == {"table plant.old": "dropped during the backup"}
    assert [table.name for table in backup.catalogue.tables] == ["kept"]
    assert backup.row_count == 1


@pytest.mark.parametrize("then", [(), (SERIES.format("old"),)], ids=["renamed", "name taken"])
def test_backup_begins_again_if_a_series_is_renamed(alone, back_up_during, then):
    alone.require_product("RENAME of time series")
    backup = back_up_during("ALTER TABLE plant.old RENAME TO plant.older", *then)
    rows = {table.name: sum(part.rows for part in backup.parts[table.id]) for table in backup.catalogue.tables}
    assert rows == {"kept": 1, "older": 1} | ({"old": 0} if then else {})


def test_waiting_backup_names_the_statement_that_frees_it(alone, place, monkeypatch):
    alone.require_product("locks")
    monkeypatch.setattr(blocking_transactions, "PATIENCE", 2)
    alone.create_database("shop", "t")
    told = threading.Event()

    def follow_advice(line):
        if "CANCEL SESSION" in line and not told.is_set():
            told.set()
            alone.run(line[line.index("CANCEL SESSION") :])

    holder = psycopg.connect(f"postgresql://root@{alone.cluster.nodes[1].sql}/shop")
    holder.execute("UPDATE t SET text = 'uncommitted' WHERE id = 1")
    backup = run.make_backup(place, alone.session, OPTIONS, follow_advice).backup
    holder.close()
    assert told.is_set()
    assert backup.row_count == 130
