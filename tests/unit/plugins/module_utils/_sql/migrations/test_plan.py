# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Folders of migrations, and their comparison with the records of a database."""

from dataclasses import replace
from unittest.mock import Mock

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._sql.errors import SqlError
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._sql.migrations import files, plan
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._sql.migrations.history import History
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._sql.migrations.namespaces import Namespaces
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._sql.run import StatementRequest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._sql.session import Outcome

from tests.support.failures import fails_with


def read_folder(folder, *names):
    for name in names:
        (folder / name).parent.mkdir(exist_ok=True)
        (folder / name).write_text(f"SELECT '{name}'")
    return files.read_folder(str(folder)).migrations


def record(migration, **changes):
    return replace(plan.Record(migration.version, migration.name, migration.checksum, 1, True, "ann"), **changes)


def test_files_are_sorted_by_the_numbers_of_their_versions(tmp_path):
    names = ("V10__a.sql", "old/V2_1__b.sql", "V002.0.sql", "U2__undo.sql", "README.md", ".git/x.sql", "._V3__c.sql")
    assert [item.version for item in read_folder(tmp_path, *names)] == ["2", "2.1", "10"]


@pytest.mark.parametrize(("names", "problem"), [
    (["V1_add.sql"], "has no version"), (["v1__a.sql"], "has no version"), (["B1.sql", "B1__b.SQL"], "same version"),
    (["R__a_b.sql", "R__a b.sql"], "same description"), (["V1__a.sql", "V1.0__b.sql"], "same version"), (["notes.txt"], "has no file"),
])  # fmt: skip
def test_folder_with_a_wrong_name_is_refused(tmp_path, names, problem):
    with fails_with("invalid_option", problem):
        read_folder(tmp_path, *names)


def test_new_database_gets_the_last_baseline_then_versions_then_repeatable_files(tmp_path):
    expected = ["B2__all.sql", "V3.SQL", "R__10.sql", "R__9.sql", "R__B.sql", "R__a_b.sql", "R__a-a.sql"]
    migrations = read_folder(tmp_path, "B1.sql", "V1.sql", "V2.sql", *expected)
    pending = plan.list_pending(migrations, [], "t")
    assert [migration.name for migration in pending] == expected
    assert plan.list_pending(migrations, list(map(record, pending)), "t") == []
    undone = [record(migration, is_finished=False, session_id=plan.ROLLED_BACK) for migration in pending]
    assert plan.list_pending(migrations, undone, "t") == plan.list_pending(migrations, undone[1:], "t") == pending


@pytest.mark.parametrize(("name", "kind"), [
    ("afterMigrate__01.sql", "callbacks"), ("V2__a.java", "Java"), ("V2__b.sql.txt", "end in .sql"), ("V3__c", "end in .sql"),
    ("1.0__drop.sql", "without a name like"), ("R.sql", "without a name like"), ("V1.sql.conf", "settings"),
])  # fmt: skip
def test_file_that_does_not_run_is_named_for_what_it_is(tmp_path, name, kind):
    assert len(read_folder(tmp_path, "V1.sql", "README.md", name)) == 1
    [warning] = files.read_folder(str(tmp_path)).warnings
    assert kind in warning
    assert warning.endswith(name)


def test_file_with_only_a_comment_is_a_migration_as_in_flyway(tmp_path):
    (tmp_path / "V1__baseline.sql").write_text("-- the schema exists")
    assert [item.read_statements() for item in files.read_folder(str(tmp_path)).migrations] == [[]]


def test_checksum_ignores_only_line_ends():
    assert files.compute_checksum("a;\r\nb;\r\n") == files.compute_checksum("a;\nb;") != files.compute_checksum("a; b;")


def test_files_without_a_record_are_pending_and_records_without_a_file_get_a_warning(tmp_path):
    first, second, third = read_folder(tmp_path, "V1.sql", "V2.sql", "V10.sql")
    records = [record(first), record(second)]
    assert plan.list_pending([second, third], records, "t") == [third]
    assert "V1.sql" in plan.warn_of_missing_files([second, third], records)[0]


@pytest.mark.parametrize(("changes", "reason", "advice"), [
    ({"checksum": "other"}, "migration_changed", "UPDATE t SET checksum"),
    ({"is_finished": False}, "migration_incomplete", "DELETE FROM t WHERE version = '1'"),
    ({"is_finished": False, "is_running": True}, "locked", "ann"),
    ({"version": "3"}, "migration_changed", "a version above 3"),
])  # fmt: skip
def test_record_that_does_not_fit_is_refused_with_the_way_on(tmp_path, changes, reason, advice):
    migrations = read_folder(tmp_path, "V1.sql", "V2.sql")
    with fails_with(reason, advice):
        plan.list_pending(migrations, [record(migrations[0], **changes)], "t")


@pytest.mark.parametrize(("text", "tags", "may_run_again"), [
    ("SELECT 1; DROP TABLE t", ["SELECT 1"], True),
    ("UPDATE u SET a = a + 1; DROP TABLE t", ["UPDATE 0"], True),
    ("WITH b AS (UPDATE u SET a = a + 1 RETURNING a) SELECT 1; DROP TABLE t", ["SELECT 1"], False),
    ("EXPLAIN ANALYZE UPDATE u SET a = a + 1; DROP TABLE t", ["EXPLAIN"], False),
    ("CALL raise_prices()", [], False),
])  # fmt: skip
def test_failed_file_loses_its_record_only_if_it_has_written_nothing(tmp_path, text, tags, may_run_again):
    (tmp_path / "V1__a.sql").write_text(text)
    [migration] = files.read_folder(str(tmp_path)).migrations
    session = Mock(read_text_rows=lambda _query: [{"session_id": "1"}])
    failure = SqlError("not_found", "no such table", statement=len(tags) + 1)
    session.run.side_effect = [*(Outcome(1, tag, 0) for tag in tags), failure]
    with fails_with("not_found", "run again" if may_run_again else "half applied"):
        History("shop").apply(session, migration, StatementRequest(migration.read_statements()), "ann")
    assert session.run_internal_sql.call_args.args[0].startswith("DELETE") is may_run_again


@pytest.mark.parametrize(("text", "safe"), [
    ("CREATE TABLE plants (id INT)", 1), ("DELETE FROM Plant.meters", 0), ("SET database = 'plant'; DROP TABLE t", 0),
    ("CREATE TS DATABASE renamed_since", 0), ("CALL tidy()", 0), ("CREATE TS /* new */ DATABASE gone", 0),
    ("INSERT INTO gone.meters (ts, gone) VALUES (now(), 1)", 0), ("USE gone; DELETE FROM meters", 0),
    ("DROP TABLE IF EXISTS shop.a, gone.public.b", 0), ("DROP DATABASE IF EXISTS gone", 0), ('TRUNCATE "Shop".t', 0),
    ("ALTER DATABASE gone RENAME TO gone_too", 0), ("SET database = 'shop' || 'floor'", 0),
    ("SELECT set_config('database', 'plant', false)", 0), ("USE shop; SET database TO 'shop'", 1),
    ("UPDATE shop.items AS i SET price = i.price * 1.5 WHERE kind = 'plant'", 1),
    ("CREATE DATABASE IF NOT EXISTS a; ALTER DATABASE a RENAME TO b; CREATE TABLE b.t (k INT)", 1),
])  # fmt: skip
def test_rolled_back_file_is_repeated_only_if_it_cannot_reach_a_time_series(tmp_path, text, safe):
    (tmp_path / "V1.sql").write_text(text)
    first, second = read_folder(tmp_path, "V2.sql")
    undone = record(first, is_finished=False, session_id=plan.ROLLED_BACK)
    assert plan.list_pending([first, second], [undone, record(second)], "t") == [first]
    assert plan.count_safe_to_apply([first], [undone], Namespaces({"plant"}, {"shop"})) == safe
    assert plan.count_safe_to_apply([first], [replace(undone, checksum="edited")], Namespaces({"plant"}, {"shop"})) == 0


def test_repair_of_the_usual_table_can_be_pasted_from_json():
    assert '"' not in plan.explain_repair("2", "abc", '"defaultdb".public.kaiwudb_migrations')
