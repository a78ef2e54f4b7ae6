# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Playbooks sql and migrate on three clusters of the real database, with time series."""

import csv
import re
import subprocess
from concurrent.futures import ThreadPoolExecutor

import pytest

from tests.support.kind.kindlab import SQL, until
from tests.support.sql.migrations import list_statements_of_flyway, write_files

pytestmark = [
    pytest.mark.thorough,
    pytest.mark.subjects("migrations", "sql"),
    pytest.mark.part("migrations"),
    pytest.mark.needs("real"),
]

CLUSTERS = ("eu", "us", "cn")
TABLES = """CREATE DATABASE shop; CREATE TABLE shop.orders (id INT PRIMARY KEY, customer STRING);
CREATE TS DATABASE plant; USE plant;
CREATE TABLE meters (ts TIMESTAMPTZ NOT NULL, v FLOAT8) TAGS (device INT NOT NULL) PRIMARY TAGS (device)"""
UNIQUE = "ALTER TABLE plant.meters ADD COLUMN volts FLOAT8;\nCREATE UNIQUE INDEX one_each ON shop.orders (customer)"


class Fleet:
    def __init__(self, place):
        self.place, self.folder = place, place.home / "migrations"
        self.folder.mkdir()
        options = {**place.defaults, "single_node": True, "replicas": 1}
        variables = {f"kaiwudb_{name}": value for name, value in options.items()}
        self.inventory = place.inventory({name: {} for name in CLUSTERS}, kaiwudb_migrations="migrations", **variables)

    def play(self, name, *words, fails=False):
        output = self.place.playbook("-i", self.inventory, f"kaiwudb.kubernetes.{name}", *words, fails=fails)
        print(output)
        return output

    def start_migration(self):
        argv = ["ansible-playbook", "-i", self.inventory, "kaiwudb.kubernetes.migrate", "--limit", "eu"]
        return subprocess.Popen(argv, env=self.place.environment(), cwd=self.place.home, stdin=subprocess.DEVNULL)

    def write(self, name, text):
        (self.folder / name).write_text(text)

    def count(self, name, rows):
        return int(self.place.first_row(name, f"SELECT count(*) FROM {rows}"))

    def follow_advice(self, name, output, beginning):
        self.place.sql(name, re.search(rf"(?m)^{name}: .*({beginning} .*? version = '[0-9.]+')", output)[1])


@pytest.fixture(scope="module")
def fleet(place):
    clusters = Fleet(place)
    clusters.play("deploy")
    return clusters


def test_files_are_applied_once_and_check_mode_only_lists_them(fleet):
    fleet.write("V1__tables.sql", TABLES)
    fleet.write("V1_1__without_use.sql", "CREATE TABLE runs (id INT)")
    assert re.search(
        r"pending: V1__tables.sql.*eu +migrate +would apply 2 files +none", fleet.play("migrate", "--check"), re.DOTALL
    )
    assert fleet.count("eu", "[SHOW TABLES FROM defaultdb]") == 0
    assert len(re.findall(r"migrate +applied 2 files +1\.1", fleet.play("migrate"))) == 3
    assert len(re.findall(r"migrate +nothing to do +1\.1", fleet.play("migrate"))) == 3


def test_database_of_flyway_is_taken_over_and_a_secret_is_not_shown(fleet):
    dump = "DROP TABLE IF EXISTS app.orders; CREATE TABLE app.orders (note STRING)"
    row = "INSERT INTO app.orders VALUES ('${api_token}')"
    fleet.place.good("us", module=SQL, query=["CREATE DATABASE app", *list_statements_of_flyway("app", 1, dump), row])
    write_files(fleet.place.home / "app", V1=dump, V2=row, afterMigrate="SELECT 1")
    secret = fleet.place.home / "secret.yml"
    secret.write_text("kaiwudb_migrations_placeholders: {api_token: it's-hunter2}")
    variables = "kaiwudb_migrations=app kaiwudb_migrations_database=app kaiwudb_database=shop"
    output = fleet.play("migrate", "--limit", "us", "-vvv", "-e", variables, "-e", f"@{secret}")
    assert re.search(r"(?s)afterMigrate.sql.*applying V2.sql.*took over 1 record of Flyway, applied 1 file +2", output)
    assert "kaiwudb_database is shop" in output
    assert "hunter2" not in output
    assert fleet.count("us", "app.orders WHERE note IN ('${api_token}', 'it''s-hunter2')") == 2


def test_failure_stops_the_fleet_and_its_advice_leads_on(fleet):
    fleet.place.sql("us", "INSERT INTO shop.orders VALUES (1, 'ann'), (2, 'ann')")
    fleet.write("V2__unique_customers.sql", UNIQUE)
    output = fleet.play("migrate", "-e", "kaiwudb_serial=1 kaiwudb_max_fail_percentage=0", fails=True)
    assert re.search(r"eu +migrate +applied 1 file +2\s+us +migrate +failed +1\.1 +constraint", output)
    assert "Statement 1 stays applied" in output
    assert "Go on with --limit cn" in output
    output = fleet.play("migrate", fails=True)
    assert re.search(r"us +migrate +failed +1\.1 +migration_incomplete\s+cn +migrate +applied 1 file +2", output)
    fleet.place.sql("us", "DELETE FROM shop.orders WHERE id = 2")
    fleet.place.sql("us", "ALTER TABLE plant.meters DROP COLUMN volts")
    fleet.follow_advice("us", output, "DELETE FROM")
    assert re.search(r"us +migrate +applied 1 file +2", fleet.play("migrate"))


def test_changed_file_is_refused_until_it_is_accepted(fleet):
    fleet.write("V2__unique_customers.sql", f"-- a comment\n{UNIQUE}")
    output = fleet.play("migrate", "--check", fails=True)
    assert output.count("migration_changed") >= 3
    for name in CLUSTERS:
        fleet.follow_advice(name, output, "UPDATE")
    fleet.play("migrate")


def test_file_that_leaves_nothing_can_be_corrected(fleet):
    fleet.write("V3__rows.sql", "INSERT INTO runs VALUES (3); INSERT INTO nowhere VALUES (3)")
    words = ("--limit", "eu", "-e", "kaiwudb_sql_single_transaction=true")
    assert "Correct it, and run again" in fleet.play("migrate", *words, fails=True)
    fleet.write("V3__rows.sql", "INSERT INTO runs VALUES (3)")
    fleet.play("migrate", *words)
    assert fleet.count("eu", "runs") == 1


def test_typo_in_a_later_file_is_refused_before_the_first_one_runs(fleet):
    fleet.write("V4__good.sql", """INSERT INTO runs VALUES (4); INSERT INTO plant.meters VALUES (now(), 1.5, 230, 'x');
        CREATE PROCEDURE note() $$ BEGIN INSERT INTO runs VALUES (0); SELECT 'it''s \\'; END $$""")  # fmt: skip
    fleet.write("V5__typo.sql", "INSERT INTO runs VALUES (5);\nCRATE TABLE t (id INT)")
    for words in (["--check"], []):
        assert "V5__typo.sql, line 2: " in fleet.play("migrate", "--limit", "eu", *words, fails=True)
    assert fleet.count("eu", "runs WHERE id IN (4, 5)") == 0
    for name in ("V4__good.sql", "V5__typo.sql"):
        (fleet.folder / name).unlink()


@pytest.mark.parametrize(("version", "single_transaction"), [(6, "false"), (7, "true")])
def test_file_with_only_a_comment_is_recorded(fleet, version, single_transaction):
    fleet.write(f"V{version}__baseline.sql", "-- the schema exists")
    output = fleet.play("migrate", "--limit", "eu", "-e", f"kaiwudb_sql_single_transaction={single_transaction}")
    assert re.search(rf"applied 1 file +{version}", output)


def test_runs_at_the_same_time_apply_each_file_once(fleet):
    for version in range(10, 40):
        fleet.write(f"V{version}.sql", f"INSERT INTO runs VALUES ({version})")
    with ThreadPoolExecutor() as pool:
        list(pool.map(subprocess.Popen.wait, [fleet.start_migration() for _run in range(3)]))
    fleet.play("migrate", "--limit", "eu")
    assert (
        fleet.count("eu", "runs WHERE id >= 10")
        == fleet.count("eu", "(SELECT DISTINCT id FROM runs WHERE id >= 10)")
        == 30
    )


def test_running_file_is_locked_and_killed_one_is_half_applied(fleet):
    fleet.write("V50__slow.sql", "INSERT INTO runs VALUES (50);" + "SELECT pg_sleep(1);" * 300)
    with fleet.start_migration() as run:
        until("the file has begun", lambda: fleet.count("eu", "runs WHERE id = 50"), 120, 1)
        assert "another run" in fleet.play("migrate", "--limit", "eu", fails=True)
        assert "another run is working" in fleet.play("restart", "--limit", "eu", fails=True)
        run.terminate()
    sessions = "kwdb_internal.cluster_sessions WHERE application_name = 'kaiwudb.kubernetes'"
    until("its session has ended", lambda: not fleet.count("eu", sessions), 60, 1)
    output = fleet.play("migrate", "--check", "--limit", "eu,us", fails=True)
    assert "V50__slow.sql is half applied: up to statement" in output
    fleet.follow_advice("eu", output, "UPDATE")
    assert re.search(r"nothing to do +50", fleet.play("migrate", "--limit", "eu"))


@pytest.mark.parametrize(("version", "text"), [
    (60, "WITH new AS (INSERT INTO runs VALUES (60) RETURNING id) SELECT * FROM new; DROP TABLE nowhere"),
    (61, "CALL commit_and_fail_61()"),
])  # fmt: skip
def test_hidden_write_of_a_failed_file_is_not_repeated(fleet, version, text):
    body = "START TRANSACTION; INSERT INTO runs VALUES (61); COMMIT; INSERT INTO shop.orders VALUES (1, 'a'), (1, 'b');"
    fleet.place.sql("eu", f"CREATE PROCEDURE commit_and_fail_{version}() BEGIN {body} END")
    fleet.write(f"V{version}__fails.sql", text)
    fleet.play("migrate", "--limit", "eu", fails=True)
    fleet.follow_advice("eu", fleet.play("migrate", "--limit", "eu,us", "--check", fails=True), "UPDATE")
    fleet.play("migrate", "--limit", "eu")
    assert fleet.count("eu", f"runs WHERE id = {version}") == 1


def test_query_can_set_a_variable(fleet):
    result = fleet.place.good("eu", module=SQL, query="SELECT max(id) INTO @last FROM runs; SELECT @last AS id")
    assert result.data["rows"] == [{"id": 61}]
    assert not result.data["changed"]


def test_paused_cluster_gets_no_migration(fleet):
    fleet.play("pause", "--limit", "cn")
    assert re.search(r"cn +migrate +failed +2 +paused", fleet.play("migrate", "--limit", "cn", fails=True))


def test_each_cluster_gets_a_csv_file_with_all_rows_of_a_time_series(fleet):
    rows = ", ".join(f"({1767225600000 + number}, -{number}.5, 7)" for number in range(1500))
    fleet.place.sql("eu", f"INSERT INTO plant.meters (ts, v, device) VALUES {rows}")
    query = """{"kaiwudb_query": "SELECT v, '=cmd' AS text FROM plant.meters ORDER BY ts"}"""
    assert "wrote all rows to" in fleet.play("sql", "-e", query, "-e", "kaiwudb_sql_csv_file=out.csv")
    files = {name: (fleet.place.home / f"out-{name}.csv").read_text("utf-8-sig").splitlines() for name in CLUSTERS}
    assert list(csv.reader(files["eu"])) == [["v", "text"], *([f"-{number}.5", "'=cmd"] for number in range(1500))]
    assert files["us"] == ['"v","text"']
