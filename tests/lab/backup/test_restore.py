# SPDX-License-Identifier: GPL-3.0-or-later
"""After an interrupted restore, the next one continues it, and neither of them loses a row that an application has written."""

import random
import re
import threading
import time
from contextlib import contextmanager
from dataclasses import replace

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup import (
    restore,
    restore_obstacles,
    restore_plan,
    table_csv,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.errors import TaskError
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._sql.errors import SqlError
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._sql.objects.change import (
    quote_identifier,
    quote_literal,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._sql.statements import Statement

from backup.conftest import Killed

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
                if statement.keyword in ("SELECT", "SHOW", "SET"):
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

            session.run = mortal  # type: ignore[method-assign]
            yield session


class Application:
    """An application that writes to every table of some databases, and remembers all acknowledged rows."""

    def __init__(self, side, databases, seed):
        self.side, self.databases, self.chance = side, databases, random.Random(seed)
        self.rows = {}  # texts by database, table and key
        self._over = threading.Event()
        self._thread = threading.Thread(target=self._work, daemon=True)

    def __enter__(self):
        self._thread.start()
        return self

    def __exit__(self, *_exc):
        self._over.set()
        self._thread.join(60)

    def write(self, times):
        """Wait until that many more rows are written, but at most a second."""
        before, end = len(self.rows), time.monotonic() + 1
        while len(self.rows) < before + times and time.monotonic() < end:
            time.sleep(0.01)

    def _work(self):
        number = 1_000_000
        with self.side.session(0) as session:
            while not self._over.is_set():
                database = self.chance.choice(self.databases)
                try:
                    there = [
                        row["table_name"]
                        for row in session.run(Statement(0, f"SHOW TABLES FROM {database}"), None).rows or []
                    ]
                    if not there:
                        continue
                    table, number = self.chance.choice(there), number + 1
                    # Write new rows, and in tables with their final names also change rows of the backup.
                    key = self.chance.randint(1, ROWS) if table in TABLES and number % 2 else number
                    session.run(
                        Statement(0, f"UPSERT INTO {database}.{quote_identifier(table)} VALUES ({key}, 'of {number}')"),
                        None,
                    )
                    self.rows[database, re.sub(r" \d{8}T\S+$", "", table), key] = f"of {number}"
                except SqlError as error:  # the table does not exist yet, or was renamed
                    assert error.reason in ("not_found", "serialization"), error


def create_shop_database(side, name, rows=ROWS):
    """Create a database with two tables."""
    side.run(
        f"CREATE DATABASE {name}",
        *(f"CREATE TABLE {name}.{table} (id INT8 PRIMARY KEY, text STRING)" for table in TABLES),
        *(
            f"INSERT INTO {name}.{table} SELECT i, 'row ' || i::STRING FROM generate_series(1, {rows}) AS g(i)"
            for table in TABLES
        ),
    )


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
    create_shop_database(side, used, 10)
    with Application(side, (copy, used), turn) as application:
        start_and_kill_restore(side, place, backup, write, databases={name: copy})
        application.write(20)
        side.restore(place, backup, databases={name: copy})
        application.write(20)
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
    assert {row["comment"] for row in side.run("SHOW DATABASES WITH COMMENT") if row["database_name"] == copy} <= {
        None,
        "",
    }


@pytest.mark.parametrize("share", [5, pytest.param(1, marks=pytest.mark.thorough)])
def test_restore_killed_at_any_write_is_completed_without_lost_rows(other, place, name, share, monkeypatch):
    """Run twenty restores, each killed at another write. The quick variant runs every fifth one."""
    monkeypatch.setattr(table_csv, "ROWS_PER_SLICE", 15 if share == 1 else 50)
    create_shop_database(other, name)
    backup = other.back_up(place, databases=(name,))
    writes = start_and_kill_restore(other, place, backup, None, databases={name: f"{name}_whole"})
    assert writes >= 20 / share
    for turn in range(1, 21, share):
        check_killed_restore_loses_no_rows(other, place, backup, name, turn, 1 + (turn - 1) * (writes - 1) // 19)


def test_restore_keeps_tables_that_a_user_created_in_the_unfinished_database(other, place, name):
    create_shop_database(other, name)
    backup = other.back_up(place, databases=(name,))
    copy = f"{name}_copy"
    start_and_kill_restore(other, place, backup, 6, databases={name: copy})
    other.run(f"CREATE TABLE {copy}.mine (id INT8 PRIMARY KEY)", f"INSERT INTO {copy}.mine VALUES (1)")
    other.restore(place, backup, databases={name: copy})
    assert other.run(f"SELECT id FROM {copy}.mine") == [{"id": 1}]
    assert other.run(f"SELECT count(*) AS rows FROM {copy}.items") == [{"rows": ROWS}]


def test_continued_restore_refuses_an_existing_table_before_any_change(other, place, name):
    create_shop_database(other, name)
    backup = other.back_up(place, databases=(name,))
    copy = f"{name}_copy"
    start_and_kill_restore(other, place, backup, 6, databases={name: copy})
    other.run(f"CREATE TABLE {copy}.items (id INT8 PRIMARY KEY)", f"INSERT INTO {copy}.items VALUES (7)")
    before = other.run(f"SHOW TABLES FROM {copy}")
    with pytest.raises(TaskError, match=f"table {copy}.items exists.*may have rows that were written since") as refused:
        other.restore(place, backup, databases={name: copy})
    assert refused.value.reason == "exists"
    assert other.run(f"SHOW TABLES FROM {copy}") == before
    assert other.run(f"SELECT id FROM {copy}.items") == [{"id": 7}]


def test_unfinished_restore_of_an_earlier_release_is_not_changed(other, place, name):
    """Earlier releases loaded tables under their final names. Only the database's comment marked the unfinished restore."""
    create_shop_database(other, name)
    backup = other.back_up(place, databases=(name,))
    copy = f"{name}_copy"
    create_shop_database(other, copy, 5)
    mark = restore_plan.plan_restore(backup, {name: copy}, None, ()).comment_while_loading
    other.run(f"COMMENT ON DATABASE {copy} IS {quote_literal(mark)}")
    with pytest.raises(TaskError, match="may have rows that were written since"):
        other.restore(place, backup, databases={name: copy})
    assert other.run(f"SELECT count(*) AS rows FROM {copy}.items") == [{"rows": 5}]


def test_unfinished_restore_cannot_continue_with_another_backup(other, place, name):
    create_shop_database(other, name)
    first, second = (other.back_up(place, databases=(name,)) for _turn in range(2))
    copy = f"{name}_copy"
    start_and_kill_restore(other, place, first, 6, databases={name: copy})
    with pytest.raises(
        TaskError, match=f"half restored: a restore of backup {first.folder}.*run again with .*backup={first.name}"
    ):
        other.restore(place, second, databases={name: copy})


def interrupt_restore_and_change_rows(side, name, copy, place):
    """Return the backup of an interrupted restore, after somebody has changed one row and added another in a table that was being loaded."""
    create_shop_database(side, name)
    backup = side.back_up(place, databases=(name,))
    start_and_kill_restore(side, place, backup, 9, databases={name: copy})
    loading = f'{copy}."items {backup.name}"'
    side.run(f"UPSERT INTO {loading} VALUES (7, 'changed'), (5000, 'new')")
    return backup


def test_table_with_differences_needs_confirmation_and_the_others_are_restored(other, place, name):
    copy = f"{name}_copy"
    backup = interrupt_restore_and_change_rows(other, name, copy, place)
    with pytest.raises(TaskError) as told:
        other.restore(place, backup, databases={name: copy})
    assert told.value.reason == "differs"
    assert (
        f"{copy}.items has 1 row with other values than in the backup, has 1 row that the backup does not have (such as id 7)"
        in told.value.msg
    )
    assert other.run(f"SELECT count(*) AS rows FROM {copy}.log") == [{"rows": ROWS}]
    compared = other.restore(place, backup, databases={name: copy}, accept=True)
    assert [(item.table, item.same, item.whole) for item in compared] == [(f"{copy}.items", False, False)]
    assert other.run(f"SELECT text FROM {copy}.items WHERE id IN (6, 7, 5000) ORDER BY id") == [
        {"text": "row 6"},
        {"text": "changed"},
        {"text": "new"},
    ]


@pytest.mark.parametrize("write", [6, 9])  # while rows are loaded, and between the renaming of the two tables
def test_interrupted_restore_of_single_tables_is_continued(other, place, name, write):
    create_shop_database(other, name)
    backup = other.back_up(place, databases=(name,))
    wanted = {f"{name}.{table}": f"{table}_before" for table in TABLES}
    start_and_kill_restore(other, place, backup, write, tables=wanted)
    other.restore(place, backup, tables=wanted)
    for table in TABLES:
        assert other.run(f"SELECT count(*) AS rows FROM {name}.{table}_before") == [{"rows": ROWS}]
    assert len(other.run(f"SHOW TABLES FROM {name}")) == 4
    with (
        other.open_retrying_session() as retrying_session,
        pytest.raises(TaskError, match="exists, and a restore never overwrites anything"),
    ):
        restore_obstacles.check_target_and_find_leftovers(
            retrying_session, restore_plan.plan_restore(backup, None, wanted, ())
        )


def test_rows_that_violate_a_not_valid_constraint_are_restored(other, place, name):
    """A constraint that was added as NOT VALID applies only to new rows. Such a table must not stop the restore."""
    if other.stand_in:
        pytest.skip("the stand-in has no such constraints: run it on the product, --kwbase=PATH")
    other.run(
        f"CREATE DATABASE {name}",
        f"CREATE TABLE {name}.prices (id INT8 PRIMARY KEY, price INT8, CONSTRAINT known CHECK (price < 1000))",
        f"INSERT INTO {name}.prices VALUES (1, -1), (2, 2)",
        f"ALTER TABLE {name}.prices ADD CONSTRAINT positive CHECK (price > 0) NOT VALID",
    )
    copy = f"{name}_copy"
    assert [
        item.same for item in other.restore(place, other.back_up(place, databases=(name,)), databases={name: copy})
    ] == [True]
    asked = "SELECT constraint_name, validated FROM [SHOW CONSTRAINTS FROM {}.prices] ORDER BY 1"
    assert other.run(asked.format(copy)) == other.run(asked.format(name))
    with pytest.raises(TaskError, match="CHECK constraint"):
        other.run(f"INSERT INTO {copy}.prices VALUES (3, -3)")


def test_table_that_the_database_refuses_does_not_stop_the_restore_of_others(other, place, name):
    """For example, another release has no such type, or the engine writes a wrong CREATE TABLE."""
    create_shop_database(other, name)
    backup, copy = other.back_up(place, databases=(name,)), f"{name}_copy"
    items = [
        replace(item, create=f"CREATE TABLE {item.name} (id NOSUCHTYPE)") if item.name == "log" else item
        for item in backup.catalogue.items
    ]
    odd = replace(backup, catalogue=replace(backup.catalogue, items=tuple(items)))
    with pytest.raises(TaskError, match=f"{copy}.log cannot be created .*Everything else is restored") as told:
        other.restore(place, odd, databases={name: copy})
    assert told.value.reason == "differs"
    assert other.run(f"SELECT count(*) AS rows FROM {copy}.items") == [{"rows": ROWS}]
    compared = other.restore(place, odd, databases={name: copy}, accept=True)
    assert [(item.table, item.found) for item in compared if not item.same] == [(f"{copy}.log", 0)]
