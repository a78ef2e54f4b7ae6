# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""A first run beside existing tables."""

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._sql.migrations import files, first_run
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._sql.migrations.existing_tables import Table

from tests.support.failures import fails_with, refuses_option

TABLES = [
    Table("shop", "public", "orders"),
    Table("shop", "old", "Bills"),
    Table("plant", "public", "meters"),
    Table("defaultdb", "public", "notes"),
]


def check_files(folder, texts):
    for version, text in enumerate(texts.split("|")):
        (folder / f"V{version}.sql").write_text(text)
    migrations = files.read_folder(str(folder)).migrations
    first_run.refuse_loss(migrations, TABLES, "shop")


@pytest.mark.parametrize("texts", [
    "DROP TABLE IF EXISTS Orders", "SELECT 1|drop /**/ table a, shop.public.orders CASCADE", "TRUNCATE plant.meters",
    'TRUNCATE TABLE ONLY old."Bills"', "DELETE FROM orders", "DELETE FROM public.orders AS o WHERE 1 = 1",
    "WITH d AS (DELETE FROM orders RETURNING k) SELECT * FROM d WHERE k > 1", "DROP DATABASE IF EXISTS plant CASCADE",
    "DROP SCHEMA old CASCADE", "USE plant; DROP TABLE meters", "SET database = 'plant'; DELETE FROM meters WHERE true",
    "ALTER TABLE orders RENAME TO gone|DROP TABLE gone", "ALTER DATABASE plant RENAME TO p; DROP TABLE p.meters",
    "ALTER TABLE plant.meters RENAME TO plant.m; DROP TABLE plant.m", "USE plant|DROP TABLE orders",
    "CREATE PROCEDURE wipe() $$ BEGIN DELETE FROM orders; END $$|CALL wipe()", "PREPARE p AS DELETE FROM orders; EXECUTE p",
    "USE y; DROP DATABASE y; CREATE DATABASE y; DROP TABLE IF EXISTS notes",
])  # fmt: skip
def test_file_that_would_lose_a_table_needs_the_baseline(tmp_path, texts):
    with fails_with("baseline_needed"):
        check_files(tmp_path, texts)


@pytest.mark.parametrize("texts", [
    "DROP TABLE IF EXISTS meters", "DELETE FROM orders WHERE k = 1", "SELECT 'DROP TABLE orders' -- TRUNCATE orders",
    "USE plant; DROP TABLE IF EXISTS orders", "CREATE PROCEDURE wipe() BEGIN DELETE FROM orders; END", "DROP TABLE",
    "ALTER TABLE orders RENAME TO kept; DROP TABLE IF EXISTS orders", "ALTER TABLE orders RENAME TO", "CALL *",
])  # fmt: skip
def test_other_files_need_none(tmp_path, texts):
    check_files(tmp_path, texts)


def test_baseline_is_a_version():
    assert [first_run.parse_baseline(value) for value in (None, "", 0, "V1_10", " 2.0")] == ["", "", "0", "1.10", "2"]
    for value in (1.1, True, "latest", -1):
        with refuses_option("baseline"):
            first_run.parse_baseline(value)


@pytest.mark.parametrize(("typed", "value"), [("012", 10), ("1_10", 110), ("0_12", 10)])
def test_baseline_that_yaml_may_have_made_of_another_version_needs_quotes(tmp_path, typed, value):
    (tmp_path / f"V{typed}__index.sql").write_text("SELECT 1")
    migrations = files.read_folder(str(tmp_path)).migrations
    with refuses_option("baseline"):
        first_run.check_unquoted_baseline(first_run.parse_baseline(value), migrations)
    assert first_run.check_unquoted_baseline(first_run.parse_baseline(typed), migrations) == []


@pytest.mark.parametrize(("value", "warnings"), [(7, 0), (10, 1), (12, 1)])
def test_other_baseline_without_quotes_is_used(tmp_path, value, warnings):
    for version in ("7", "10", "12", "019", "1.2"):
        (tmp_path / f"V{version}.sql").write_text("SELECT 1")
    migrations = files.read_folder(str(tmp_path)).migrations
    assert len(first_run.check_unquoted_baseline(first_run.parse_baseline(value), migrations)) == warnings
