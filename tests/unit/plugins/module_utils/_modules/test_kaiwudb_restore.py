# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Choice of the backup to restore, and new names of databases and tables."""

from dataclasses import replace
from pathlib import Path

import pytest
import yaml
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.format import backup_files
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.options import RestoreOptions
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.restoring import choice
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.schema.catalogue import Catalogue
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.storage.destination import Directory
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._modules import kaiwudb_restore

from tests.support.backup.factories import TABLE, build_backup, build_unfinished_backup, create_backup
from tests.support.failures import fails_with, refuses_option


@pytest.fixture
def directory(tmp_path):
    return Directory(str(tmp_path))


def load_backup(directory, name="latest", cluster="orders"):
    """Return the backup that a restore chooses, and the warnings."""
    warnings = []
    return kaiwudb_restore.read_chosen_backup(directory, cluster, name, warnings.append, ""), warnings


def test_restore_chooses_a_backup_of_single_tables_as_the_latest_only_if_there_is_no_other(directory):
    partial = create_backup(directory, 2, asked={"tables": ["shop.orders"]})
    assert load_backup(directory) == (partial, [])
    full = create_backup(directory, 1)
    assert load_backup(directory) == (full, []) and load_backup(directory, partial.name) == (partial, [])


def test_restore_takes_a_backup_without_old_values_only_by_its_name(directory):
    step = create_backup(directory, 1, reaches="2026-01-01T00:00:00Z")
    with fails_with("unfinished", f"backup={step.name}"):
        load_backup(directory)
    assert load_backup(directory, step.name) == (step, [])


def test_restore_of_a_partial_backup_names_an_older_one_that_has_the_missing_databases(directory):
    full = create_backup(directory, 1)
    partial = create_backup(directory, 2, asked={"databases": ["crm"]}, catalogue=Catalogue())
    backup, [warning] = load_backup(directory)
    assert backup == partial and f"backup={full.name}" in warning
    create_backup(directory, 0)
    with fails_with("not_found", f"backup={full.name}") as error:
        choice.plan_restore(directory, partial, {"shop": "shop"}, None, ())
    assert str(error.value).count("backup=") == 1


def test_restore_refuses_a_damaged_or_unfinished_backup_by_name_and_skips_it_as_the_latest(directory):
    older_damaged, intact, damaged = (create_backup(directory, hour) for hour in (1, 2, 3))
    for backup in (older_damaged, damaged):
        Path(directory.url, backup.folder, "manifest.json").write_text("{")
    backup_files.mark_as_begun(directory, unfinished := build_unfinished_backup(directory, 4, TABLE))
    backup, [warning] = load_backup(directory)
    assert backup == intact and damaged.name in warning
    for name, reason, named in (
        (damaged.name, "damaged", damaged.name),
        (unfinished.name, "unfinished", unfinished.name),
        ("2025", "not_found", intact.name),
    ):
        with fails_with(reason, named, resumable=False):
            load_backup(directory, name)


@pytest.mark.parametrize(("cluster", "existing"), [("crm", "only of orders."), ("orders-2", "of orders-0a1b2c3d.")])
def test_restore_from_a_cluster_without_backups_is_refused_and_names_the_others(directory, cluster, existing):
    create_backup(directory, 1)
    with fails_with("not_found", existing, resumable=False):
        load_backup(directory, cluster=cluster)
    with fails_with("not_found", "no directory /nowhere"):
        load_backup(Directory("/nowhere"))


def build_summary(id, day, tables=3):
    cluster, folder = {"name": "orders", "id": id * 8}, f"orders-{id * 8}/2026122{day}T000000Z-0001"
    return replace(build_backup().summary, folder=folder, cluster=cluster, tables=tables)


NEW, LOST, OTHER = build_summary("a", 3), build_summary("b", 2), build_summary("c", 1)


@pytest.mark.parametrize(
    ("backups", "own", "chosen", "mentioned"),
    [
        ([NEW, LOST], "a" * 8, [NEW], "orders-bbbbbbbb"),
        ([NEW, LOST], "b" * 8, [LOST], "orders-aaaaaaaa"),
        ([NEW], "a" * 8, [NEW], None),
        ([LOST], "a" * 8, [LOST], None),  # restore into a new cluster
        ([LOST], "", [LOST], None),
        # A schedule has saved the new, empty cluster before the data of the lost one was restored.
        ([build_summary("a", 4, tables=0), LOST], "a" * 8, [LOST], "orders-bbbbbbbb"),
        ([], "a" * 8, [], None),
    ],
)
def test_restore_uses_the_backups_of_one_cluster_and_mentions_others(backups, own, chosen, mentioned):
    warnings = []
    assert choice.select_backups_of_cluster(backups, "orders", own, warnings.append) == chosen
    assert len(warnings) == bool(mentioned) and all(str(mentioned) in warning for warning in warnings)


def test_restore_is_refused_if_several_other_clusters_have_the_same_name():
    with refuses_option("cluster", "orders-bbbbbbbb") as error:
        choice.select_backups_of_cluster([LOST, OTHER], "orders", "a" * 8, print)
    assert "orders-cccccccc" in str(error.value)


def test_backup_to_restore_is_chosen_by_a_location_that_ends_with_its_folder():
    location = "/backup/orders-1c2d3e4f/20261219T080000Z-5a2b"
    asked = RestoreOptions(name="orders-new", namespace="db", location=location)
    choose = kaiwudb_restore.choose_cluster_and_backup
    assert choose(asked) == ("orders-1c2d3e4f", "20261219T080000Z-5a2b")
    assert choose(replace(asked, backup="another", cluster="orders")) == ("orders", "another")
    assert choose(replace(asked, location="/backup")) == ("orders-new", "latest")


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
def test_new_names_can_be_a_dictionary_json_or_plain_text(typed, names):
    assert kaiwudb_restore.parse_old_and_new_names("databases", typed) == names


@pytest.mark.parametrize(
    ("typed", "option"),
    [
        ("{shop: 0123}", "databases.shop"),
        ("{shop: on}", "databases.shop"),
        ("{on: shop}", "databases"),
        ("{a: x, b: x}", "databases"),
        ("[shop, 2024]", "databases"),
        ("2024", "databases"),
    ],
)
def test_new_names_that_are_equal_or_that_yaml_has_converted_are_refused(typed, option):
    with refuses_option(option):
        kaiwudb_restore.parse_old_and_new_names("databases", yaml.safe_load(typed))
