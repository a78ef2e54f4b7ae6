# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""A node returns to a copy of its store, and gets its time series back from a backup."""

import shutil
import time
from contextlib import contextmanager, suppress
from unittest.mock import MagicMock

import psycopg
import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.options import BackupOptions
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.reconnecting_session import RetryingSession
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.saving import planning
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.schema import catalogue
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._engine.profiles import READ_ONLY_SETTING
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._recovery.rollback import RollbackBackup
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._sql import login_rules

from tests.support.failures import fails_with
from tests.support.sql.migrations import list_statements_of_flyway, migrate, write_files

pytestmark = [pytest.mark.subjects("snapshots"), pytest.mark.part("backups-restores")]

STREAM = (
    "CREATE STREAM sums INTO p.sums WITH OPTIONS (enable = 'off') AS SELECT first(ts) AS ts, last(ts) AS until, "
    "count({}) AS n, d AS d FROM p.used GROUP BY d, time_bucket(ts, '1h')"
)
PROCEDURE = "CREATE PROCEDURE defaultdb.look() $$ BEGIN SELECT {} FROM p.used; END $$"


class Killed(BaseException):
    pass


class Rollback:
    """The steps of a rollback, on one local node."""

    def __init__(self, node, place):
        self.node, self.warnings, self.survey = node, [], {}
        options = BackupOptions(name="orders", namespace="shop", workers=0)
        task = MagicMock(
            location=place, options=options, connect=lambda _names: node.session, warn=self.warnings.append
        )
        self.rows = RollbackBackup(place.url, lambda: node.session, lambda: task)

    def set_read_only(self, value):
        self.node.run(f"SET CLUSTER SETTING {READ_ONLY_SETTING} = {value}")

    @contextmanager
    def stopped(self):
        node = self.node.cluster.nodes[1]
        node.process.terminate()
        node.process.wait(120)
        yield node.store, node.store.with_name("snapshot")
        self.node.cluster.start(1)
        self.node.cluster.await_ready(1, seconds=120)

    def take_snapshot(self):
        self.set_read_only(True)
        with self.stopped() as (store, copy):
            self.since = time.time()
            shutil.copytree(store, copy, symlinks=True)
        self.set_read_only(False)

    def return_to_snapshot(self):
        self.set_read_only(True)
        self.folder = self.rows.save(is_read_only=True)
        self.swap_stores()
        self.survey = self.rows.survey(self.folder, self.since, self.survey)
        return self.survey

    def swap_stores(self):
        with self.stopped() as (store, copy):
            aside = store.rename(store.with_name("aside"))
            copy.rename(store)
            aside.rename(copy)

    def open_and_load(self, survey):
        self.set_read_only(False)
        assert self.rows.prepare_tables(self.folder, survey) == []
        assert self.rows.load(self.folder, survey) == []

    def roll_back(self):
        survey = self.return_to_snapshot()
        self.open_and_load(self.rows.carry_back_schema(self.folder, survey))


@pytest.fixture
def rollback(alone, place):
    alone.require_product("ids of columns")
    alone.run("CREATE TS DATABASE p")
    return Rollback(alone, place)


def create(table, columns="a INT, b INT", tags="", more=""):
    return (
        f"CREATE TABLE {table} (ts TIMESTAMPTZ NOT NULL, {columns}) TAGS (d INT NOT NULL{tags}) PRIMARY TAGS (d) {more}"
    )


def insert(table, values):
    return f"INSERT INTO {table} VALUES (now(), {values})"


def alter(table, *changes):
    return [f"ALTER TABLE {table} {change}" for change in changes]


def read_rows(node, table):
    return [list(row.items()) for row in node.run(f"SELECT * FROM {table} ORDER BY ts")]


def describe(node):
    with node.open_retrying_session() as session:
        found = catalogue.read_catalogue(session.run_sql, None, None, False)
    tables = [table for table in found.tables if "before_upgrade" not in table.sql_name]
    return {
        **{table.display_name: (table.create, read_rows(node, table.sql_name)) for table in tables},
        "databases": [each for each in found.databases if "before_upgrade" not in each.name],
        "grants": sorted(str(row) for row in found.grants if "before_upgrade" not in str(row)),
        "programs": str(found.programs).lower(),  # as the engine stores the options that it is given
    }


# Statements before and after the upgrade, and the tables and databases that have to give up their names.
CHANGES = {
    "columns": (
        [
            create("p.t", "a INT NOT NULL, b INT, c INT DEFAULT 1, n INT", ", e INT NOT NULL, f INT, g INT", "RETENTIONS 30d"),
            "CREATE INDEX i ON p.t (f)", insert("p.t", "1, 2, 3, 4, 5, 6, 7, 8"),
            create("p.one", "a INT NOT NULL"), insert("p.one", "1, 1"),
            create("p.narrow", "a VARCHAR(50)"), insert("p.narrow", "'1', 1"),
        ],
        [
            *alter("p.t", "RENAME COLUMN a TO x", "RENAME COLUMN b TO a", "RENAME COLUMN x TO b", "RENAME COLUMN ts TO x"),
            *alter("p.t", "RENAME COLUMN x TO ts", "ALTER COLUMN c SET DEFAULT 2", "DROP TAG e", "RENAME TAG g TO e"),
            *alter("p.t", "ALTER COLUMN n TYPE VARCHAR(30)", "ALTER COLUMN n TYPE FLOAT8", "SET RETENTIONS = 365d"),
            "DROP INDEX p.t@i", *alter("p.t", "ALTER TAG f TYPE INT8"), "CREATE INDEX i ON p.t (f)",
            insert("p.t", "11, 12, 13, 1.5, 15, 16, 17"),
            *alter("p.one", "ADD COLUMN x INT", "DROP COLUMN a", "ADD COLUMN b VARCHAR(9) DEFAULT 'A, b'", "ADD COLUMN a INT"),
            *alter("p.one", "DROP COLUMN x"), insert("p.one", "'b', 2, 1"),
            *alter("p.narrow", "ALTER COLUMN a TYPE INT", "ALTER COLUMN a TYPE VARCHAR(11)"), insert("p.narrow", "'2', 1"),
        ],
        ["p.narrow"],
    ),
    "names": (
        [
            "CREATE USER ann", "CREATE TS DATABASE q RETENTIONS 30d", "CREATE DATABASE r", "GRANT SELECT ON DATABASE q TO ann",
            *map(create, ("p.a", "p.b", "p.c", "q.moved", "q.replaced")), "GRANT INSERT ON p.a TO ann",
            insert("p.a", "1, 1, 1"), insert("p.b", "2, 2, 1"), insert("p.c", "3, 3, 1"), insert("q.moved", "4, 4, 1"),
        ],
        [
            *alter("p.a", "RENAME TO p.x"), *alter("p.b", "RENAME TO p.a"), *alter("p.x", "RENAME TO p.b"),
            *alter("p.c", "RENAME TO p.archive"), create("p.c"), "GRANT INSERT ON p.c TO ann",
            "DROP TABLE q.replaced", create("q.replaced", "v FLOAT8"), "ALTER TS DATABASE q SET RETENTIONS = 365d",
            "DROP DATABASE r", "CREATE TS DATABASE r", *alter("q.moved", "RENAME TO r.moved"),
            insert("p.a", "5, 5, 1"), insert("p.c", "6, 6, 1"), insert("r.moved", "7, 7, 1"), insert("q.replaced", "8, 1"),
            "ALTER DATABASE p RENAME TO x", "ALTER DATABASE q RENAME TO p", "ALTER DATABASE x RENAME TO q",
        ],
        ["r", "p.replaced"],
    ),
    "programs": (
        [create("p.used"), create("p.sums", "until TIMESTAMPTZ, n INT8"), STREAM.format("a"), PROCEDURE.format("a")],
        [
            "DROP STREAM sums", "DROP PROCEDURE defaultdb.look", *alter("p.used", "RENAME COLUMN a TO c"),
            STREAM.format("c"), PROCEDURE.format("c"), insert("p.used", "1, 2, 1"),
        ],
        [],
    ),
}  # fmt: skip


def repeat_with_kills(work):
    """Kill the work after each change of the schema, and begin it again."""
    run_sql, seen = RetryingSession.run_sql, set()

    def run_and_kill(session, statement):
        rows = run_sql(session, statement)
        if statement.startswith(("ALTER", "DROP", "CREATE")) and statement not in seen:
            seen.add(statement)
            raise Killed
        return rows

    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(RetryingSession, "run_sql", run_and_kill)
        while True:
            with suppress(Killed):
                return work()


@pytest.mark.parametrize("kind", CHANGES)
def test_changes_carry_over_in_spite_of_kills(alone, rollback, kind):
    before, after, set_aside = CHANGES[kind]
    alone.run(*before)
    rollback.take_snapshot()
    alone.run(*after)
    expected = describe(alone)
    survey = rollback.return_to_snapshot()
    carried = repeat_with_kills(lambda: rollback.rows.carry_back_schema(rollback.folder, survey))
    rollback.warnings.clear()
    repeat_with_kills(lambda: rollback.open_and_load(carried))
    assert describe(alone) == expected
    assert [warning.partition("_before_upgrade")[0] for warning in rollback.warnings] == set_aside


def test_rollback_after_one_that_had_altered_the_old_store_and_was_given_up(alone, rollback):
    alone.run(create("p.t"), insert("p.t", "1, 2, 1"))
    rollback.take_snapshot()
    alone.run(*alter("p.t", "ADD COLUMN x INT", "DROP COLUMN x", "ADD COLUMN y INT", "ADD TAG z INT"))
    survey = rollback.return_to_snapshot()
    rollback.rows.carry_back_schema(rollback.folder, survey)
    rollback.swap_stores()
    rollback.set_read_only(False)
    alone.run(*alter("p.t", "RENAME COLUMN y TO w"), insert("p.t", "1, 2, 3, 4, 5"))
    expected = describe(alone)
    rollback.roll_back()
    assert describe(alone) == expected
    assert rollback.warnings == []


def test_rollback_that_release_1_4_could_not_complete(alone, rollback):
    alone.run(create("p.t", "a INT NOT NULL, b INT"), insert("p.t", "1, 2, 1"), create("p.u"), insert("p.u", "1, 2, 1"))
    renamed = alone.value("SELECT table_id FROM kwdb_internal.tables WHERE name = 'u'")
    rollback.take_snapshot()
    alone.run(*alter("p.t", "RENAME COLUMN a TO c"), insert("p.t", "3, 4, 1"), *alter("p.u", "RENAME TO p.v"))
    expected = [read_rows(alone, table) for table in ("p.t", "p.v")]
    rollback.return_to_snapshot()
    rollback.set_read_only(False)
    alone.run(*alter("p.t", "ADD COLUMN c INT"))
    rollback.open_and_load({"since": rollback.since, "new": {str(renamed): 0}, "newest": {}})
    assert [read_rows(alone, table) for table in ("p.t", "p.v")] == expected


def test_backup_reuses_no_file_of_a_table_that_had_the_same_id(alone, rollback, place, monkeypatch):
    def fill(name):
        rows = f"('2026-01-01', '{name}', 1), ('2026-01-02', '{name}', 1)"
        alone.run(create(f"p.{name}", "state VARCHAR(9)"), f"INSERT INTO p.{name} VALUES {rows}")

    def restore_states(backup, copy):
        alone.restore(place, backup, databases={"p": copy})
        return {row["state"] for row in alone.run(f"SELECT state FROM {copy}.two")}

    fill("old")
    rollback.take_snapshot()
    alone.run("CREATE TABLE defaultdb.notes (k INT PRIMARY KEY)")
    fill("one")
    fill("two")
    rollback.roll_back()
    with monkeypatch.context() as patch:  # as release 1.4 did
        patch.setattr(planning, "omit_files_of_other_tables", lambda _session, _place, backup, **_options: backup)
        wrong = alone.back_up(place)
    backup = alone.back_up(place)
    assert restore_states(wrong, "wrong") == {"one", "two"}
    assert restore_states(backup, "mended") == {"two"}
    assert backup.parts[min(backup.parts)][0].backup, "the older table keeps its files"


def test_migrate_repeats_only_files_without_time_series(alone, rollback, tmp_path):
    (folder := tmp_path / "migrations").mkdir()
    (folder / "V1.sql").write_text("CREATE TABLE defaultdb.notes (k INT PRIMARY KEY)")
    (folder / "V2.sql").write_text(f"INSERT INTO defaultdb.notes VALUES (2); DROP TABLE p.t; {create('p.t')}")
    (folder / "V3.sql").write_text("INSERT INTO defaultdb.notes VALUES (3)")
    alone.run(create("p.t"))
    rollback.take_snapshot()
    migrate(alone, folder, baseline="0")
    alone.run(insert("p.t", "1, 2, 1"))
    rollback.roll_back()
    assert "V1.sql, V2.sql" in rollback.warnings[0]
    with fails_with("migration_incomplete", "V2.sql"):
        migrate(alone, folder)
    alone.run("UPDATE defaultdb.kaiwudb_migrations SET finished_at = now() WHERE version = '2'")
    assert migrate(alone, folder)["applied"] == ["V3.sql"]
    assert alone.value("SELECT b FROM p.t") == 2


def test_no_kind_of_history_repeats_a_write_to_time_series(alone, rollback, tmp_path):
    def run(database, **options):
        return migrate(alone, tmp_path / database, database, **options)["applied"]

    write = insert("p.t", "1, 2, 1")
    alone.run(create("p.t"), "CREATE TS DATABASE q", create("q.t"))
    for database in ("taken", "flyway", "repeated", "based", "squashed", "renamed"):
        alone.run(f"CREATE DATABASE {database}")
    for database in ("taken", "flyway"):
        write_files(tmp_path / database, V1="SELECT 1", V2="SELECT 2", V3=write)
        alone.run(*list_statements_of_flyway(database, 1, "SELECT 1"))
    write_files(tmp_path / "repeated", R__a="SELECT 1", R__b="SELECT 1", R__c="SELECT 1")
    run("repeated")
    rollback.take_snapshot()
    alone.run(*list_statements_of_flyway("flyway", 2, "SELECT 2"), *list_statements_of_flyway("flyway", 3, write))
    write_files(tmp_path / "repeated", R__b="SELECT 2", R__c=insert("${table}", "1, 2, 1"))
    write_files(tmp_path / "based", V1=write, V2="SELECT 2")
    write_files(tmp_path / "squashed", V1=write)
    write_files(tmp_path / "renamed", V1=insert("q.t", "1, 2, 1"))
    for database in ("taken", "repeated", "squashed", "renamed"):
        run(database, placeholders={"table": "p.t"})
    run("based", baseline="1")
    write_files(tmp_path / "squashed", B2=write)
    alone.run("ALTER DATABASE q RENAME TO r")
    rollback.roll_back()
    repeated = {"taken": ["V2.sql"], "flyway": ["V2.sql"], "repeated": ["R__b.sql"], "squashed": [], "renamed": []}
    for database, applied in repeated.items():
        with fails_with("migration_incomplete", applied=applied):
            run(database, placeholders={"table": "p.t"})
    with fails_with("baseline_needed"):
        run("based")
    assert run("based", baseline="1") == ["V2.sql"]


def test_writes_in_spite_of_the_read_only_mode_are_ended_or_found(alone, rollback):
    alone.create_database("shop", "written", "quiet")
    alone.run("CREATE SEQUENCE shop.numbers", "CREATE TABLE shop.empty (k INT)")
    client = psycopg.connect(f"postgresql://root@{alone.cluster.nodes[1].sql}/shop?sslmode=disable")
    client.execute("INSERT INTO quiet VALUES (0, 'open')")
    alone.run(login_rules.format_change(login_rules.add_block("")))
    rollback.set_read_only(True)
    rollback.rows.end_client_sessions()
    with pytest.raises(psycopg.DatabaseError):  # the session may still be ending
        client.commit()
    assert not alone.run("SELECT id FROM shop.quiet WHERE id = 0")
    folder = rollback.rows.save(is_read_only=True)
    assert rollback.rows.list_unsaved_tables(folder) == []
    assert "reject" not in str(catalogue.read_cluster_settings(alone.run))
    for table in ("written", "empty"):
        alone.run(
            f"WITH x AS (INSERT INTO shop.{table} VALUES (999 + nextval('shop.numbers')) RETURNING 1) SELECT * FROM x"
        )
    assert rollback.rows.list_unsaved_tables(folder) == ["shop.written", "shop.numbers", "shop.empty"]
