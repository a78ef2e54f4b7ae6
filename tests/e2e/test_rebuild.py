# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Playbook rebuild: what it refuses, and which logins survive. Each test continues where the last one ended."""

import psycopg
import pytest

from tests.support.kind.kindlab import KUBECONFIG, until
from tests.support.kind.plant import NAME, Plant

pytestmark = [pytest.mark.thorough, pytest.mark.subjects("rebuilds", "security"), pytest.mark.part("rebuild-logins")]


@pytest.fixture(scope="module")
def plant(place):
    plant = Plant(place, single_node=True)
    plant.play("deploy")
    plant.create_table()
    plant.hand_out_logins()
    plant.passwords["ann"] = "typed-by-hand-1"
    plant.sql("CREATE USER ann WITH PASSWORD 'typed-by-hand-1'; CREATE ROLE staff")
    plant.passwords["root"] = "typed-by-hand-2"
    plant.sql("ALTER USER root WITH PASSWORD 'typed-by-hand-2'")
    plant.options["users"][0]["member_of"] = ["staff"]
    assert plant.try_to_write("'2126-01-01 00:00:00', 7, 'pump'")
    return plant


def test_status_says_what_a_loss_would_cost(plant, place):
    plant.play("backup", backup_key=None, backup_location=str(place.home / "keyless"))
    assert "every client needs new ones" in plant.play("status")
    plant.play("backup", "-vvv")
    assert "clients need no change" in plant.play("status")
    for file in [*place.home.glob("keyless/*/*/*.*"), *place.home.glob("backups/*/*/*.*")]:
        for secret in ("PRIVATE KEY", '"hash"', *plant.passwords.values()):
            assert secret not in file.read_text()


def test_status_notices_a_new_ca_that_no_backup_has(plant, place):
    plant.options["ca_since"] = place.get("lease", "plant-kaiwudb-backup")["metadata"]["creationTimestamp"]
    plant.play("deploy")
    assert "have changed since" in plant.play("status")
    plant.play("backup")


def test_drill_opens_the_identity_and_forecasts_a_rebuild(plant, place):
    said = plant.play("verify_backup", verify_namespace=place.namespace)
    assert "kaiwudb_backup_key opens it" in said
    assert "open for clients within" in said


def test_another_key_fails_the_drill_and_a_restore_of_users_but_not_one_of_rows(plant, place):
    other = {"backup_key": "another key, long enough"}
    assert "does not open" in plant.play("verify_backup", fails=True, verify_namespace=place.namespace, **other)
    other["restore_databases"] = {NAME: "copy"}
    assert "wrong_key" in plant.play("restore", fails=True, restore_include=["users"], **other)
    assert "This restore does not need it" in plant.play("restore", **other)


def test_rebuild_is_refused_while_the_old_cluster_is_there(plant):
    assert "still exists" in plant.play("rebuild", fails=True)
    assert "still runs in namespace" in plant.play("rebuild", fails=True, name="second", restore_cluster=NAME)


def test_check_mode_and_a_wrong_or_missing_key_change_nothing(plant, place):
    place.clean()
    plant.options |= {"kubeconfig": str(KUBECONFIG), "create_namespace": True}
    assert "does not open" in plant.play("rebuild", fails=True, backup_key="another key, long enough")
    assert "kaiwudb_backup_key is not set" in plant.play("rebuild", fails=True, backup_key=None)
    assert "the CA is new" in plant.play("rebuild", "--check", backup_key=None, confirm=NAME)
    assert "clients need no change" in plant.play("rebuild", "--check", "--diff")
    assert place.get("namespace", place.namespace) is None


def test_killed_rebuild_continues_and_lets_in_clients_that_have_only_the_first_ca(plant, place):
    with plant.playing("rebuild"):
        until("the pods are being created", lambda: place.pods(NAME), 120)
    place.release_lock(NAME)
    plant.play("rebuild", "-vvv")
    assert plant.query("SELECT temperature FROM measurements") == [(7,)]
    for user in ("app", "ann", "root"):
        assert plant.query("SELECT 1", user) == [(1,)]
    assert place.secret("plant-writer")["password"] == plant.passwords["writer"]


def test_rebuilt_cluster_is_settled(plant):
    assert "changed=0" in plant.play("rebuild")
    assert "changed=0" in plant.play("deploy")


def test_backup_without_identity_is_rebuilt_after_a_removal_and_names_the_new_logins(plant, place):
    plant.play("remove", confirm=NAME, deletion_protection=False, volumes="wipe")
    until("the namespace is gone", lambda: place.get("namespace", place.namespace) is None, 120, 1)
    said = plant.play("rebuild", backup_location=str(place.home / "keyless"))
    for change in ("the CA is new", "app has a new password", "plant-users: writer", "until you set one: ann"):
        assert change in said
    with pytest.raises(psycopg.OperationalError, match="certificate verify failed"):
        plant.connect()
    plant.hand_out_logins()
    assert plant.query("SELECT temperature FROM measurements") == [(7,)]


def test_old_logins_return_after_the_cluster_with_new_ones_is_archived(plant, place):
    plant.play("remove", confirm=NAME, deletion_protection=False, volumes="retain")
    assert "the volumes of plant" in plant.play("rebuild", fails=True)
    plant.play("remove", confirm=NAME, deletion_protection=False, volumes="archive")
    until(
        "its namespace is not being deleted",
        lambda: "Terminating" not in str(place.get("namespace", place.namespace)),
        120,
        1,
    )
    replaced = plant.passwords["writer"]
    assert "clients need no change" in plant.play("rebuild")
    plant.hand_out_logins()
    assert plant.passwords["writer"] != replaced
    assert plant.query("SELECT 1", "ann") == [(1,)]
