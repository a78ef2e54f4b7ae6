# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Playbook rebuild from a backup with damaged tables. Each test continues where the last one ended."""

import psycopg
import pytest

from tests.support.kind.plant import NAME, Plant

pytestmark = [pytest.mark.thorough, pytest.mark.subjects("rebuilds", "restores"), pytest.mark.part("rebuild-logins")]


@pytest.fixture(scope="module")
def plant(place):
    plant = Plant(place, single_node=True)
    plant.play("deploy")
    plant.create_table()
    plant.hand_out_logins()
    assert plant.try_to_write("'2126-01-01 00:00:00', 7, 'pump'")
    plant.sql("CREATE DATABASE shop")
    for table in ("items", "orders", "notes", "stock"):
        plant.sql(f"CREATE TABLE shop.{table} (k INT8 PRIMARY KEY)")
        plant.sql(f"INSERT INTO shop.{table} VALUES (1), (2); GRANT SELECT ON TABLE shop.{table} TO writer")
    plant.play("backup")
    plant.play("backup", backup_reread=True)
    plant.lose_everything()
    return plant


@pytest.fixture(scope="module")
def damaged_files(plant, place):
    """Empty the files of the three newest tables in the newer backup. Return their contents by path."""
    newer = max(place.home.glob("backups/*/files/*"))
    files = sorted(newer.glob("*/00000?.*.csv.gz"), key=lambda path: int(path.parent.name))[-3:]
    contents = {path: path.read_bytes() for path in files}
    for path in files:
        path.write_bytes(b"")
    return contents


def test_list_and_check_mode_name_the_damage(plant, damaged_files):
    assert "cannot be restored completely" in plant.play("backups")
    assert "table shop.orders cannot come back whole" in plant.play("rebuild", "--check")


def test_rebuild_opens_and_loads_everything_else_before_it_fails(plant, damaged_files):
    said = plant.play("rebuild", fails=True)
    assert "3 tables did not come back whole: shop.orders lacks 2 of 2 rows" in said
    assert plant.query("SELECT temperature FROM measurements") == [(7,)]
    assert plant.query("SELECT k FROM shop.items ORDER BY k") == [(1,), (2,)]
    with pytest.raises(psycopg.errors.UndefinedTable):
        plant.query("SELECT k FROM shop.orders")
    assert "NOT RESTORED: shop.orders" in plant.play("status")


def test_table_can_be_restored_from_an_older_backup_meanwhile(plant, place, damaged_files):
    older, newer = (path.name for path in sorted(place.home.glob("backups/*/files/*")))
    plant.sql(f'DROP TABLE shop."stock {newer}"')
    plant.play("restore", restore_backup=older, restore_tables="shop.stock")
    assert "2 tables did not come back whole" in plant.play("rebuild", fails=True)
    assert plant.query("SELECT k FROM shop.stock ORDER BY k") == [(1,), (2,)]


def test_table_comes_back_when_its_file_is_mended_and_later_changes_stay(plant, damaged_files):
    plant.sql("REVOKE SELECT ON TABLE shop.items FROM writer")
    path, content = next(iter(damaged_files.items()))
    path.write_bytes(content)
    assert "1 table did not come back whole: shop.notes" in plant.play("rebuild", fails=True)
    assert plant.query("SELECT k FROM shop.orders ORDER BY k") == [(1,), (2,)]
    with pytest.raises(psycopg.errors.InsufficientPrivilege):
        plant.query("SELECT k FROM shop.items")


def test_accepted_table_gets_its_name_and_the_rebuild_ends(plant, damaged_files):
    assert "a part of shop.notes" in plant.play("rebuild", restore_accept_differences=True)
    assert plant.query("SELECT k FROM shop.notes") == []
    assert f"{NAME}: was rebuilt" in plant.play("rebuild", "-v")
