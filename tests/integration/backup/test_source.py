# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Backups of a secure database outside Kubernetes, and the search for writes that have followed them."""

import time

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.source import Source
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._recovery import migration

from tests.support.backup.factories import read_all_backups
from tests.support.backup.outside_node import connect, run_outside_node, run_sql
from tests.support.failures import fails_with
from tests.support.local_cluster import until

pytestmark = [
    pytest.mark.thorough,
    pytest.mark.subjects("backups"),
    pytest.mark.part("move-in"),
    pytest.mark.needs("real"),
]
PASSWORD = "Old-pass-1"
BY_PASSWORD = {"ssl_cert": None, "ssl_key": None, "login_user": "dba", "login_password": PASSWORD}


@pytest.fixture(scope="module")
def source(kwbase, tmp_path_factory):
    with run_outside_node(kwbase, tmp_path_factory.mktemp("source")) as given:
        run_sql(
            given,
            *(f"CREATE USER {user} WITH PASSWORD '{PASSWORD}'" for user in ("dba", "guest")),
            "GRANT admin TO dba",
            "CREATE TABLE halls (id INT PRIMARY KEY, name STRING)",
            "INSERT INTO halls VALUES (1, 'north')",
            "CREATE TS DATABASE plant",
            "CREATE TABLE plant.m (ts TIMESTAMPTZ NOT NULL, v INT) TAGS (d INT NOT NULL, hall INT) PRIMARY TAGS (d)",
            f"INSERT INTO plant.m VALUES {', '.join(str((60_000 * n, n, 1, 1)) for n in range(1, 401))}",
        )
        yield given


@pytest.fixture
def parsed(source):
    return Source.from_option(source | {"login_user": "root", "login_password": None, "ssl_mode": "verify-full"})


@pytest.fixture
def back_up(call, source, place):
    def run(**changes):
        cluster = {"name": "plant", "namespace": "plant", "kubeconfig": "/nonexistent"}
        return call("kaiwudb_backup", cluster | {"location": place.url, "source": source | changes})

    return run


@pytest.mark.parametrize("changes", [BY_PASSWORD, {"login_host": "localhost", "ssl_mode": "verify-ca"}])
def test_backup_needs_only_an_address_and_a_login(back_up, changes):
    result = back_up(**changes)
    assert result["backup"]["rows"] > 300
    assert PASSWORD not in str(result)


@pytest.mark.parametrize(
    ("changes", "words"),
    [
        ({"login_host": "localhost"}, "does not match host name"),
        ({"login_host": "localhost:26257"}, "without a port"),
        ({"ca_cert": None}, "cannot be verified without ca_cert"),
        ({"ssl_key": "/nonexistent"}, "ssl_key is no file"),
        (BY_PASSWORD | {"login_password": "Wrong-pass"}, "refuses the login"),
        (BY_PASSWORD | {"login_user": "guest"}, "role admin"),
    ],
)
def test_wrong_login_is_refused_before_a_file_is_written(back_up, place, changes, words):
    assert words in back_up(**changes)["msg"]
    assert not place.list_files()


@pytest.mark.parametrize(
    ("statement", "name"),
    [
        ("INSERT INTO plant.m VALUES (1, 0, 1, 1)", "plant.m"),
        ("INSERT INTO plant.m VALUES (24000000, -1, 1, 1)", "plant.m"),
        ("INSERT INTO plant.m VALUES (now(), 0, 1, 1)", "plant.m"),
        ("DELETE FROM plant.m WHERE d = 1 AND ts < '1970-01-01 00:02:00'", "plant.m"),
        ("UPDATE plant.m SET hall = 2 WHERE d = 1", "plant.m"),
        ("UPDATE halls SET name = 'south' WHERE id = 1", "defaultdb.halls"),
        ("ALTER TABLE halls RENAME TO rooms", "defaultdb.rooms"),
        ("CREATE DATABASE late", "database late"),
        ("CREATE USER newcomer", "user newcomer"),
    ],
)
def test_write_after_the_last_backup_is_named(back_up, source, parsed, place, statement, name):
    back_up()
    [backup] = read_all_backups(place)
    migration.refuse_later_writes(parsed, place, backup)
    run_sql(source, statement)
    with fails_with("later_writes", name):
        migration.refuse_later_writes(parsed, place, backup)


def test_expired_rows_are_no_writes_and_hide_none(back_up, source, parsed, place):
    run_sql(
        source,
        "CREATE TABLE plant.e (ts TIMESTAMPTZ NOT NULL, v INT) TAGS (d INT NOT NULL) PRIMARY TAGS (d) RETENTIONS 1h",
    )
    oldest = (int(time.time()) - 3590) * 1000
    run_sql(source, f"INSERT INTO plant.e VALUES {', '.join(str((oldest + 5000 * n, n, 1)) for n in range(700))}")
    back_up()
    [backup] = read_all_backups(place)
    with connect(source) as root:
        query = "SELECT v FROM plant.e"
        rows = root.execute(query).rowcount
        until("two more rows have expired", lambda: root.execute(query).rowcount <= rows - 2, pause=1)
    migration.refuse_later_writes(parsed, place, backup)
    run_sql(source, f"INSERT INTO plant.e VALUES ({oldest + 240_001}, 0, 1)")
    with fails_with("later_writes", "back up the old database again"):
        migration.check_no_later_writes(parsed, place, backup)
    back_up()
    with fails_with("later_writes", "no write has followed it"):
        migration.check_no_later_writes(parsed, place, backup)
