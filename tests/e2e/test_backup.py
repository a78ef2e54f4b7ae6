# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""The playbooks for backups, as a user runs them.

The contents of backups and their failures are tested in tests/integration/backup.
"""

import json
from pathlib import Path

import pytest

from tests.support.kind.kindlab import NEXT_IMAGE, SQL, until

pytestmark = [pytest.mark.subjects("backups", "restores"), pytest.mark.part("security")]

NAME = "kw"


@pytest.fixture(scope="module")
def cluster(place):
    place.good(NAME, replicas="3")
    place.sql(NAME, "CREATE DATABASE shop; CREATE TABLE shop.orders (id INT PRIMARY KEY, note STRING)")
    place.sql(NAME, "INSERT INTO shop.orders SELECT i, 'order ' || i::STRING FROM generate_series(1, 300) AS g(i)")


def run_playbook(place, name, *, fails=False, of=NAME, **variables):
    """Run a playbook for the cluster `of`, and return its output. `fails`: whether it must fail."""
    location = str(place.home / "backups")
    inventory = place.inventory({of: {}}, kaiwudb_namespace=place.namespace, kaiwudb_backup_location=location)
    return place.playbook("-i", inventory, f"kaiwudb.kubernetes.{name}", "-e", json.dumps(variables), fails=fails)


def test_backup_is_created_and_verified(cluster, place):
    assert "are too old" in run_playbook(place, "backups", fails=True, kaiwudb_backup_max_age="1h")
    assert "300 rows" in run_playbook(place, "backup")
    [manifest] = Path(place.home, "backups").glob("*/*/manifest.json")
    assert manifest.stat().st_mode & 0o077 == 0
    said = run_playbook(place, "verify_backup", kaiwudb_verify_namespace=place.namespace)
    assert "shop.orders: 300 rows, same as in the backup" in said
    [verification] = manifest.parent.glob("verified-*.json")
    assert json.loads(verification.read_text())["good"] is True
    until("nothing is left of the cluster that was made for it", lambda: not place.pods(f"{NAME}-verify"))
    assert place.get("statefulset", f"{NAME}-verify") is None
    run_playbook(place, "backups", kaiwudb_backup_max_age="1h", kaiwudb_backup_max_verified_age="1h")


@pytest.mark.thorough
def test_verification_replaces_a_test_cluster_that_an_earlier_run_has_left(cluster, place):
    place.good(f"{NAME}-verify", single_node=True, pod_labels={"kaiwudb.kubernetes/made-for": "verification"})
    place.sql(f"{NAME}-verify", "CREATE DATABASE shop")
    assert "same as in the backup" in run_playbook(place, "verify_backup", kaiwudb_verify_namespace=place.namespace)


def test_emptied_table_is_recovered_without_a_backup(cluster, place):
    then = place.first_row(NAME, "SELECT cluster_logical_timestamp()::STRING")
    place.sql(NAME, "DELETE FROM shop.orders WHERE id > 10")
    run_playbook(place, "recover_table", kaiwudb_table="shop.orders", kaiwudb_as_of=then)
    assert place.first_row(NAME, "SELECT count(*) FROM shop.orders_recovered") == "300"
    assert place.first_row(NAME, "SELECT count(*) FROM shop.orders") == "10"


def test_database_is_restored_under_another_name(cluster, place):
    assert "database shop exists" in run_playbook(place, "restore", fails=True)
    run_playbook(place, "restore", kaiwudb_restore_databases={"shop": "shop_before"})
    assert place.first_row(NAME, "SELECT count(*) FROM shop_before.orders") == "300"


@pytest.mark.thorough
def test_backup_is_restored_into_a_secure_cluster_of_another_release(cluster, place):
    """Users migrate like this if the database cannot be upgraded in place, or if not all nodes may stop at once."""
    place.sql(NAME, "CREATE USER reader; GRANT SELECT ON shop.orders TO reader")
    rows = int(place.first_row(NAME, "SELECT count(*) FROM shop.orders"))
    run_playbook(place, "backup")
    place.good("moved", replicas="1", single_node=True, image=NEXT_IMAGE, security="generated")
    people = ["users", "grants"]
    run_playbook(place, "restore", of="moved", kaiwudb_restore_cluster=NAME, kaiwudb_restore_include=people)
    counted = place.good("moved", module=SQL, query="SELECT count(*)::INT AS rows FROM shop.orders")
    assert counted.data["rows"] == [{"rows": rows}]
    assert "reader" in str(place.good("moved", module=SQL, query="SHOW GRANTS ON TABLE shop.orders").data["rows"])
