# SPDX-License-Identifier: GPL-3.0-or-later
"""After an interrupted restore, the next one continues it, and neither of them loses a row that an application has written."""

import itertools
import re
import threading
import time
from contextlib import contextmanager
from dataclasses import replace

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.format import table_csv
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.restoring import restore, restore_plan
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.errors import TaskError
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._sql.errors import SqlError
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._sql.objects.change import (
    quote_identifier,
    quote_literal,
)

from tests.support.failures import Killed, fails_with

pytestmark = [pytest.mark.subjects("restores"), pytest.mark.part("backups-restores")]

ROWS = 120
TABLES = ("items", "log")


class KilledSessions:
    """Sessions of a restore that is killed at one of its writes, before or after the database executes it.

    Args:
        last: The number of the write at which to kill the restore. None: never.
    """

    def __init__(self, side, last=None):
        self.side, self.last, self.writes = side, last, 0
        self._lock = threading.Lock()

    @contextmanager
    def session(self, number, address=None):
        with self.side.session(number, address) as session:
            run = session.run

            def mortal(statement, arguments):
                # Every backup has the functions that other tests have left in the cluster. They must not shift the count.
                if statement.keyword in ("SELECT", "SHOW", "SET") or statement.text.startswith("CREATE FUNCTION"):
                    return run(statement, arguments)
                with self._lock:
                    self.writes += 1
                    mine = self.writes
                if self.last and (mine > self.last or (mine == self.last and mine % 2 == 0)):
                    raise Killed
                found = run(statement, arguments)
                if mine == self.last:
                    raise Killed
                return found

            session.run = mortal
            yield session


class Application:
    """An application that writes to every table of some databases, and remembers all acknowledged rows."""

    def __init__(self, databases):
        self.databases, self.numbers = databases, itertools.count(1_000_001)
        self.rows = {}  # texts by database, table and key

    def await_rows(self, count):
        """Wait until that many more rows are written, but at most a second."""
        before, end = len(self.rows), time.monotonic() + 1
        while len(self.rows) < before + count and time.monotonic() < end:
            time.sleep(0.01)

    def write_row(self, run, _worker, chance):
        database = chance.choice(self.databases)
        try:
            if there := run(f"SHOW TABLES FROM {database}").rows:
                table, number = chance.choice(there)["table_name"], next(self.numbers)
                # Write new rows, and in tables with their final names also change rows of the backup.
                key = chance.randint(1, ROWS) if table in TABLES and number % 2 else number
                run(f"UPSERT INTO {database}.{quote_identifier(table)} VALUES ({key}, 'of {number}')")
                self.rows[database, re.sub(r" \d{8}T\S+$", "", table), key] = f"of {number}"
        except SqlError as error:  # the table does not exist yet, or was renamed
            assert error.reason in ("not_found", "serialization"), error


@pytest.fixture
def backup(other, place, name):
    """Return the backup of a database with two tables."""
    other.create_database(name, *TABLES, rows=ROWS)
    return other.back_up(place, databases=(name,))


@pytest.fixture
def copy(name):
    return f"{name}_copy"


def start_and_kill_restore(side, place, backup, last, **wanted):
    """Start a restore that is killed at a write. Return the number of its writes.

    Args:
        last: The number of the write at which to kill it. None: let it finish.
    """
    mortal = KilledSessions(side, last)
    plan = restore_plan.plan_restore(backup, wanted.get("databases"), wanted.get("tables"), ())
    if last is None:
        restore.restore_backup(mortal.session, place, plan, 2, print)
    else:
        with pytest.raises(Killed):
            restore.restore_backup(mortal.session, place, plan, 2, print)
    return mortal.writes


def check_killed_restore_loses_no_rows(side, place, backup, name, turn, write):
    """Kill a restore, and repeat it, while an application writes to the new database and to another one. No row may be lost."""
    copy, used = f"{name}_{turn}", f"{name}_used_{turn}"
    side.create_database(used, *TABLES, rows=10)
    application = Application((copy, used))
    with side.writing(application.write_row, [turn]):
        start_and_kill_restore(side, place, backup, write, databases={name: copy})
        application.await_rows(20)
        side.restore(place, backup, databases={name: copy})
        application.await_rows(20)
    rows = {
        (database, table, row["id"]): row["text"]
        for database in (copy, used)
        for table in TABLES
        for row in side.run(f"SELECT id, text FROM {database}.{table}")
    }
    lost = {key: text for key, text in application.rows.items() if rows.get(key) != text}
    assert not lost, f"killed at write {write}"
    restored = {(copy, table, key): f"row {key}" for table in TABLES for key in range(1, ROWS + 1)}
    assert {key for key, text in restored.items() if rows.get(key) != text} <= set(application.rows)
    assert application.rows
    assert not any(row["comment"] for row in side.run("SHOW DATABASES WITH COMMENT") if row["database_name"] == copy)


@pytest.mark.parametrize("share", [5, pytest.param(1, marks=pytest.mark.thorough)])
def test_restore_killed_at_any_write_is_completed_without_lost_rows(other, place, name, share, monkeypatch):
    """Run twenty restores, each killed at another write. The quick variant runs every fifth one."""
    monkeypatch.setattr(table_csv, "ROWS_PER_SLICE", 15 if share == 1 else 50)
    other.create_database(name, *TABLES, rows=ROWS)
    backup = other.back_up(place, databases=(name,))
    writes = start_and_kill_restore(other, place, backup, None, databases={name: f"{name}_whole"})
    assert writes >= 20 / share
    for turn in range(1, 21, share):
        check_killed_restore_loses_no_rows(other, place, backup, name, turn, 1 + (turn - 1) * (writes - 1) // 19)


def test_restore_keeps_tables_that_a_user_created_in_the_unfinished_database(other, place, name, backup, copy):
    start_and_kill_restore(other, place, backup, 6, databases={name: copy})
    other.run(f"CREATE TABLE {copy}.mine (id INT8 PRIMARY KEY)", f"INSERT INTO {copy}.mine VALUES (1)")
    other.restore(place, backup, databases={name: copy})
    assert other.run(f"SELECT id FROM {copy}.mine") == [{"id": 1}]
    assert other.value(f"SELECT count(*) FROM {copy}.items") == ROWS


def test_continued_restore_refuses_an_existing_table_before_any_change(other, place, name, backup, copy):
    start_and_kill_restore(other, place, backup, 6, databases={name: copy})
    other.run(f"CREATE TABLE {copy}.items (id INT8 PRIMARY KEY)", f"INSERT INTO {copy}.items VALUES (7)")
    before = other.run(f"SHOW TABLES FROM {copy}")
    with fails_with("exists", f"table {copy}.items"):
        other.restore(place, backup, databases={name: copy})
    assert other.run(f"SHOW TABLES FROM {copy}") == before
    assert other.run(f"SELECT id FROM {copy}.items") == [{"id": 7}]


def test_unfinished_restore_of_an_earlier_release_is_not_changed(other, place, name, backup, copy):
    """Earlier releases loaded tables under their final names. Only the database's comment marked the unfinished restore."""
    other.create_database(copy, *TABLES, rows=5)
    mark = restore_plan.plan_restore(backup, {name: copy}, None, ()).comment_while_loading
    other.run(f"COMMENT ON DATABASE {copy} IS {quote_literal(mark)}")
    with fails_with("exists", f"table {copy}."):
        other.restore(place, backup, databases={name: copy})
    assert other.value(f"SELECT count(*) FROM {copy}.items") == 5


def test_unfinished_restore_cannot_continue_with_another_backup(other, place, name, backup, copy):
    second = other.back_up(place, databases=(name,))
    start_and_kill_restore(other, place, backup, 6, databases={name: copy})
    with fails_with("exists", backup.folder) as refused:
        other.restore(place, second, databases={name: copy})
    assert f"backup={backup.name}" in refused.value.msg


def test_table_with_differences_needs_confirmation_and_the_others_are_restored(other, place, name, backup, copy):
    """After an interrupted restore, somebody changes a row and adds one in a table that was being loaded."""
    start_and_kill_restore(other, place, backup, 9, databases={name: copy})
    other.run(f"""UPSERT INTO {copy}."items {backup.name}" VALUES (7, 'changed'), (5000, 'new')""")
    with fails_with("differs") as told:
        other.restore(place, backup, databases={name: copy})
    assert told.match(f"{copy}.items has 1 row with other .* has 1 row that .*id 7")
    assert other.value(f"SELECT count(*) FROM {copy}.log") == ROWS
    compared = other.restore(place, backup, databases={name: copy}, accept=True)
    assert [(item.table, item.same, item.whole) for item in compared] == [(f"{copy}.items", False, False)]
    rows = other.run(f"SELECT text FROM {copy}.items WHERE id IN (6, 7, 5000) ORDER BY id")
    assert [row["text"] for row in rows] == ["row 6", "changed", "new"]


@pytest.mark.parametrize("write", [6, 9])  # while rows are loaded, and between the renaming of the two tables
def test_interrupted_restore_of_single_tables_is_continued(other, place, name, backup, write):
    wanted = {f"{name}.{table}": f"{table}_before" for table in TABLES}
    start_and_kill_restore(other, place, backup, write, tables=wanted)
    other.restore(place, backup, tables=wanted)
    for table in TABLES:
        assert other.value(f"SELECT count(*) FROM {name}.{table}_before") == ROWS
    assert len(other.run(f"SHOW TABLES FROM {name}")) == 4
    with fails_with("exists", "_before"):
        other.restore(place, backup, tables=wanted)


def test_rows_that_violate_a_not_valid_constraint_are_restored(other, place, name, copy):
    """A constraint that was added as NOT VALID applies only to new rows. Such a table must not stop the restore."""
    other.require_product("such constraints")
    other.run(
        f"CREATE DATABASE {name}",
        f"CREATE TABLE {name}.prices (id INT8 PRIMARY KEY, price INT8, CONSTRAINT known CHECK (price < 1000))",
        f"INSERT INTO {name}.prices VALUES (1, -1), (2, 2)",
        f"ALTER TABLE {name}.prices ADD CONSTRAINT positive CHECK (price > 0) NOT VALID",
    )
    [compared] = other.restore(place, other.back_up(place, databases=(name,)), databases={name: copy})
    assert compared.same
    asked = "SELECT constraint_name, validated FROM [SHOW CONSTRAINTS FROM {}.prices] ORDER BY 1"
    assert other.run(asked.format(copy)) == other.run(asked.format(name))
    with pytest.raises(TaskError, match="CHECK constraint"):
        other.run(f"INSERT INTO {copy}.prices VALUES (3, -3)")


def test_table_that_the_database_refuses_does_not_stop_the_restore_of_others(other, place, name, backup, copy):
    """For example, another release has no such type, or the engine writes a wrong CREATE TABLE."""
    items = [
        replace(item, create=f"CREATE TABLE {item.name} (id NOSUCHTYPE)") if item.name == "log" else item
        for item in backup.catalogue.items
    ]
    odd = replace(backup, catalogue=replace(backup.catalogue, items=tuple(items)))
    with fails_with("differs", f"{copy}.log"):
        other.restore(place, odd, databases={name: copy})
    assert other.value(f"SELECT count(*) FROM {copy}.items") == ROWS
    compared = other.restore(place, odd, databases={name: copy}, accept=True)
    assert [(item.table, item.found) for item in compared if not item.same] == [(f"{copy}.log", 0)]
