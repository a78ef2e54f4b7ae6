# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Whole runs of migrations on one node."""

import itertools
import re

import pytest

from tests.support.failures import Killed, fails_with
from tests.support.local_cluster import until
from tests.support.sql.migrations import list_statements_of_flyway, migrate, write_files

pytestmark = [pytest.mark.subjects("migrations"), pytest.mark.part("migrations", "conformance")]

_numbers = itertools.count()


@pytest.fixture
def shop(node):
    name = f"shop{next(_numbers)}"
    node.create_database(name, "orders", rows=1)
    return name


def test_baseline_saves_an_existing_table(node, shop, tmp_path):
    write_files(tmp_path, V1="DROP TABLE orders", V2="INSERT INTO orders VALUES (2, 'b')")
    with fails_with("baseline_needed", f"{shop}.orders"):
        migrate(node, tmp_path, shop)
    assert migrate(node, tmp_path, shop, baseline="1", check=True)["pending"] == ["V2.sql"]
    assert len(node.run(f"SHOW TABLES FROM {shop}")) == 1
    assert migrate(node, tmp_path, shop, baseline="1")["applied"] == ["V2.sql"]
    assert not migrate(node, tmp_path, shop)["changed"]
    assert node.value(f"SELECT count(*) FROM {shop}.orders") == 2


def test_baseline_that_comes_after_the_first_file_still_saves_the_table(node, shop, tmp_path):
    write_files(tmp_path, V1="SELECT 1")
    migrate(node, tmp_path, shop)
    write_files(tmp_path, V2="DROP TABLE orders", V3="SELECT 3")
    with fails_with("baseline_needed", "drop the table kaiwudb_migrations"):
        migrate(node, tmp_path, shop, baseline="2")
    node.run(f"DROP TABLE {shop}.kaiwudb_migrations")
    assert migrate(node, tmp_path, shop, baseline="2")["applied"] == ["V3.sql"]


def test_user_learns_what_a_baseline_skips(node, shop, tmp_path):
    write_files(tmp_path, V1="DROP TABLE orders", R__rows="DELETE FROM orders")
    with fails_with("baseline_needed", "REPEATABLE FILE: R__rows.sql"):
        migrate(node, tmp_path, shop)
    warnings = str(migrate(node, tmp_path, shop, baseline="10", check=True)["warnings"])
    assert "R__rows.sql, line 1 would drop or empty" in warnings
    assert "the baseline 10 is above all files" in warnings


def test_history_of_flyway_without_any_of_the_files_replaces_no_baseline(node, shop, tmp_path):
    node.run(*list_statements_of_flyway(shop, 1, "SELECT 1"))
    write_files(tmp_path, V2026="DROP TABLE orders", V2027="SELECT 2")
    with fails_with("baseline_needed"):
        migrate(node, tmp_path, shop)
    assert migrate(node, tmp_path, shop, baseline="2026")["applied"] == ["V2027.sql"]


def test_warnings_come_before_the_first_statement(node, shop, tmp_path):
    write_files(tmp_path, V1="SELECT '${kind}' -- a comment\n; SELECT 2", afterMigrate="")
    lines = []
    migrate(node, tmp_path, shop, show=lines.append)
    before = "\n".join(lines[: lines.index("applying V1.sql")])
    assert [word for word in ("${kind}", "afterMigrate.sql", f"{shop}.orders") if word not in before] == []


def test_typo_among_many_statements_is_found_before_the_first(node, shop, tmp_path):
    write_files(tmp_path, V1="SELECT 1 -- a comment\n;\nCRATE TABLE t (k INT);\nSELECT 2")
    with fails_with("syntax", "V1.sql, line 3"):
        migrate(node, tmp_path, shop)


def test_flyway_is_followed_after_the_advice_and_when_it_goes_on(node, shop, tmp_path):
    write_files(tmp_path, V1="SELECT 'edited'")
    node.run(*list_statements_of_flyway(shop, 1, "SELECT 1"))
    with fails_with("migration_changed") as refusal:
        migrate(node, tmp_path, shop)
    node.run(re.search("UPDATE .*", str(refusal.value))[0])
    assert migrate(node, tmp_path, shop)["changed"]
    write_files(tmp_path, V2="SELECT 2", V3="SELECT 3")
    node.run(*list_statements_of_flyway(shop, 2, "SELECT 2"))
    assert migrate(node, tmp_path, shop)["applied"] == ["V3.sql"]
    node.run(f"DROP TABLE {shop}.flyway_schema_history")
    assert not migrate(node, tmp_path, shop)["changed"]


@pytest.mark.needs("real")
def test_table_lands_in_the_schema_of_flyway_after_the_advice(node, shop, tmp_path):
    node.run(f"USE {shop}; CREATE SCHEMA app; USE defaultdb", *list_statements_of_flyway(f"{shop}.app", 1, "SELECT 1"))
    create = "CREATE TABLE parts (id INT PRIMARY KEY)"
    write_files(tmp_path, V1="SELECT 1", V2=create)
    with fails_with("invalid_option", "V2.sql") as refusal:
        migrate(node, tmp_path, shop)
    write_files(tmp_path, V2=re.search("SET search_path .*;", str(refusal.value))[0] + create)
    assert migrate(node, tmp_path, shop)["applied"] == ["V2.sql"]
    assert node.value(f"SELECT count(*) FROM {shop}.app.parts") == 0
    assert not migrate(node, tmp_path, shop)["changed"]


def test_repeatable_file_keeps_its_record_if_a_change_fails(node, shop, tmp_path):
    write_files(tmp_path, R__rows="INSERT INTO orders VALUES ('${id}', 'b')")
    migrate(node, tmp_path, shop, placeholders={"id": 2})
    with fails_with("value") as failure:
        migrate(node, tmp_path, shop, placeholders={"id": "hunter2"})
    assert "hunter2" not in str(failure.value.result())
    assert not migrate(node, tmp_path, shop, placeholders={"id": 2})["changed"]
    assert migrate(node, tmp_path, shop, placeholders={"id": 3})["applied"] == ["R__rows.sql"]


@pytest.mark.needs("real")
@pytest.mark.parametrize("name", ["V1", "B1", "R__count"])
def test_killed_run_applies_no_statement_twice(node, shop, tmp_path, name):
    done = itertools.count(1)

    def kill():
        if next(done) == 13:
            raise Killed

    write_files(tmp_path, **{name: "UPDATE orders SET id = id + 1 WHERE true;" * 500})
    with pytest.raises(Killed):
        migrate(node, tmp_path, shop, check_lock=kill)
    sessions = f"kwdb_internal.cluster_sessions WHERE session_id = '{node.value(f'SELECT session_id FROM {shop}.kaiwudb_migrations')}'"
    until("its session has ended", lambda: not node.run(f"SELECT session_id FROM {sessions}"))
    with fails_with("migration_incomplete"):
        migrate(node, tmp_path, shop)
    assert node.value(f"SELECT id FROM {shop}.orders") == 1 + 13
