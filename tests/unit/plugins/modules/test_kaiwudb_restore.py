# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Choice of the backup to restore, and new names of databases and tables."""

from __future__ import annotations

from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest
import yaml
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup import backup_files, retention
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.destination import Directory
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._modules import kaiwudb_restore
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._modules.kaiwudb_restore import (
    choose_cluster_and_backup,
    parse_old_and_new_names,
)
from ansible_collections.kaiwudb.kubernetes.tests.unit.failures import fails_with, refuses_option
from ansible_collections.kaiwudb.kubernetes.tests.unit.plugins.module_utils.backup.factories import (
    build_backup,
    build_table,
)

ONE = "orders-1c2d3e4f/20261219T080000Z-5a2b"


@pytest.fixture
def place(tmp_path: Path) -> Directory:
    return Directory(str(tmp_path))


def test_partial_backup_is_not_the_latest_and_does_not_replace_a_full_one(place: Directory) -> None:
    whole = replace(build_backup(build_table()), asked={"databases": None, "tables": None})
    excerpt = replace(whole, folder="orders-1/b", seconds=2.0, asked={"databases": None, "tables": ["shop.orders"]})
    for known in (whole, excerpt):
        backup_files.finish_backup(place, known, {})
    assert retention.remove_old_backups(place, excerpt, 1, 1.0) == []
    assert kaiwudb_restore.load_chosen_backup(place, "orders", "latest", print, "").name == "a"
    assert kaiwudb_restore.load_chosen_backup(place, "orders", "b", print, "").name == "b"


def test_restore_names_the_backup_or_cluster_that_has_the_missing_data(place: Directory) -> None:
    warnings = list[str]()
    whole = replace(build_backup(build_table()), asked={"databases": None})
    catalogue = replace(whole.catalogue, databases=whole.catalogue.databases[:1])
    some = replace(whole, folder="orders-1/b", seconds=2.0, asked={"databases": ["shop"]}, catalogue=catalogue)
    for each in (whole, some):
        backup_files.finish_backup(place, each, {})
    assert kaiwudb_restore.load_chosen_backup(place, "orders", "latest", warnings.append, "").name == "b"
    [warning] = warnings
    assert "backup=a" in warning
    with fails_with("not_found", "backup=a"):
        kaiwudb_restore.plan_restore(place, some, {"bank": "bank"}, None, ())
    for cluster, existing in (("crm", "only of orders."), ("orders-2", "only of orders-1.")):
        with fails_with("not_found", existing):
            kaiwudb_restore.load_chosen_backup(place, cluster, "latest", print, "")
    with fails_with("not_found", "no directory /nowhere"):
        kaiwudb_restore.load_chosen_backup(Directory("/nowhere"), "orders", "latest", print, "")


def test_restore_uses_the_backup_that_is_part_of_the_location() -> None:
    asked = {"location": f"/backup/{ONE}", "name": "orders-new", "cluster": None, "backup": "latest"}
    assert choose_cluster_and_backup(asked) == ("orders-1c2d3e4f", "20261219T080000Z-5a2b")
    assert choose_cluster_and_backup(asked | {"backup": "another", "cluster": "orders"}) == ("orders", "another")
    assert choose_cluster_and_backup(asked | {"location": "/backup"}) == ("orders-new", "latest")


@pytest.mark.parametrize(
    ("typed", "names"),
    [
        ('{"shop": "old"}', {"shop": "old"}),
        ('["shop", "crm"]', {"shop": "shop", "crm": "crm"}),
        ("shop = shop_old, crm", {"shop": "shop_old", "crm": "crm"}),
        ({"a": "b"}, {"a": "b"}),
        ({" shop ": None, "2024": "old\n"}, {"shop": "shop", "2024": "old"}),
        ("", None),
    ],
)
def test_new_names_can_be_a_dictionary_json_or_plain_text(typed: Any, names: dict[str, str] | None) -> None:
    assert parse_old_and_new_names("databases", typed) == names


@pytest.mark.parametrize(
    ("typed", "option"),
    [
        ("{shop: 0123}", "databases.shop"),
        ("{shop: on}", "databases.shop"),
        ("{on: shop}", "databases"),
        ("{a: x, b: x}", "databases"),
    ],
)
def test_new_names_that_are_equal_or_that_yaml_has_converted_are_refused(typed: str, option: str) -> None:
    with refuses_option(option):
        parse_old_and_new_names("databases", yaml.safe_load(typed))
