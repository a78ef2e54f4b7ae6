# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""The list of backups in a location, and the check of their age."""

import json
import re
import time
from unittest.mock import Mock

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.format import backup_files
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.schema.catalogue import NO_PAST, Catalogue
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.storage.destination import Directory
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.call import ModuleCall
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._modules import kaiwudb_backup_info

from tests.support.backup.factories import HOUR, TABLE, build_unfinished_backup, create_backup
from tests.support.failures import fails_with


@pytest.fixture(autouse=True)
def create_client(monkeypatch):
    """Replace the Kubernetes client by one that finds no objects."""
    monkeypatch.setattr(kaiwudb_backup_info, "read_connection_options", Mock())
    monkeypatch.setattr(kaiwudb_backup_info, "Client", create := Mock(return_value=Mock(get=Mock(return_value=None))))
    return create


def run_module(directory, **options):
    params = dict.fromkeys(kaiwudb_backup_info.ARGUMENTS) | {"location": str(directory), **options}
    return kaiwudb_backup_info.run_module(Mock(params=params), ModuleCall())


def create_backups(path):
    """Create an unfinished backup, one of yesterday, and a verified one of ten days ago. Return their names."""
    directory, now = Directory(str(path)), int(time.time() / HOUR)
    backup_files.mark_as_begun(directory, unfinished := build_unfinished_backup(directory, now, TABLE))
    newest, verified = create_backup(directory, now - 24), create_backup(directory, now - 240, verified={"good": True})
    return [unfinished.name, newest.name, verified.name]


def test_all_backups_are_listed_with_the_newest_finished_and_the_newest_verified(tmp_path, create_client):
    names = create_backups(tmp_path)
    result = run_module(tmp_path, cluster="orders", max_age="26h", max_verified_age="11d")
    assert [backup["name"] for backup in result["backups"]] == names
    assert [result["newest"], result["newest_verified"]] == result["backups"][1:]
    assert (result["changed"], result["others"], result["schedule"], create_client.called) == (False, [], None, False)
    assert result["msg"].startswith("2 backups in") and result["msg"].endswith("10 days old")


@pytest.mark.parametrize("option", ["max_age", "max_verified_age"])
def test_backup_of_a_past_moment_without_its_time_series_meets_no_limit(tmp_path, option):
    create_backups(tmp_path)
    catalogue = Catalogue(left_out={"plant.meters": NO_PAST})
    create_backup(Directory(str(tmp_path)), int(time.time() / HOUR) - 1, catalogue=catalogue, verified={"good": True})
    with fails_with("backup_too_old", "too old: newest"):
        run_module(tmp_path, **{option: "20h"})


def test_verification_of_some_databases_meets_the_limit_with_a_warning(tmp_path):
    create_backups(tmp_path)
    asked = {"databases": ["crm"]}
    create_backup(Directory(str(tmp_path)), int(time.time() / HOUR) - 1, asked=asked, verified={"good": True})
    [warning] = run_module(tmp_path, max_verified_age="9d")["warnings"]
    assert warning.startswith("The newest verified backup of all databases is 10 days old")


@pytest.mark.parametrize(
    ("options", "named"),
    [
        ({"max_age": "23h"}, "too old: newest: "),
        ({"max_verified_age": "9d", "cluster": "orders"}, "too old: newest verified: 10 days old. "),
        ({"max_age": "9d", "cluster": "crm"}, "backups of crm "),
        ({"max_age": "9d", "cluster": "orders", "namespace": "test"}, "orders-0a1b2c3d"),
    ],
)
def test_module_fails_if_the_newest_backup_is_too_old_or_missing(tmp_path, options, named):
    create_backups(tmp_path)
    with fails_with("backup_too_old", named):
        run_module(tmp_path, **options)


@pytest.mark.parametrize(
    ("hours_since_full_backups", "max_age", "warns"),
    [([72], "26h", True), ([72, 5], "26h", False), ([], "26h", False), ([72], None, False)],
)
def test_backup_of_one_database_does_not_hide_that_the_others_are_overdue(
    tmp_path, hours_since_full_backups, max_age, warns
):
    directory, now = Directory(str(tmp_path)), int(time.time() / HOUR)
    for hours in hours_since_full_backups:
        create_backup(directory, now - hours)
    create_backup(directory, now - 1, asked={"databases": ["shop"]})
    warnings = run_module(tmp_path, cluster="orders", max_age=max_age)["warnings"]
    assert ["all databases is 3 days old" in warning for warning in warnings] == [True] * warns


def test_list_of_backups_names_the_other_clusters_if_the_location_has_none_of_this_one(tmp_path):
    create_backups(tmp_path)
    assert re.search("of crm.* of orders", run_module(tmp_path, cluster="crm")["msg"])


@pytest.mark.parametrize(("cluster_id", "others"), [("bbbbbbbb", "ac"), (None, "c")])
def test_backups_of_other_clusters_with_the_same_name_are_left_out(tmp_path, create_client, cluster_id, others):
    """Without a journal, the namespace distinguishes the clusters."""
    for hour, (letter, namespace) in enumerate([("a", "db"), ("b", "db"), ("c", "test")]):
        cluster = {"name": "orders", "namespace": namespace, "id": letter * 8}
        create_backup(Directory(str(tmp_path)), hour, cluster=cluster, folder=f"orders-{letter * 8}/{hour}")
    journal = cluster_id and {"data": {"journal": json.dumps({"format": 1, "cluster_id": cluster_id})}}
    create_client.return_value.get = lambda kind, *_name: journal if kind == "ConfigMap" else None
    result = run_module(tmp_path, cluster="orders", namespace="db")
    assert result["others"] == [f"orders-{letter * 8}" for letter in others] and "orders-cccccccc" in result["msg"]
    assert result["newest"]["cluster"]["id"] == "bbbbbbbb"
    assert {"retry_seconds": 0, "first_retry_seconds": 0}.items() <= create_client.call_args.kwargs.items()


@pytest.mark.parametrize(("is_own", "said"), [(True, ["failed"]), (False, [])])
def test_only_problems_of_the_clusters_own_cronjob_are_returned(tmp_path, monkeypatch, create_client, is_own, said):
    create_client.return_value.get = lambda kind, *_name: {"kind": kind} if kind == "CronJob" else None
    monkeypatch.setattr(kaiwudb_backup_info, "has_cluster_labels", lambda _job, _names: is_own)
    monkeypatch.setattr(kaiwudb_backup_info, "backups", Mock(format_backup_state=lambda *_state: ["newest", "failed"]))
    assert run_module(tmp_path, cluster="orders", namespace="db")["said"] == said


def test_backup_that_lacks_a_table_does_not_count_as_the_newest(tmp_path):
    complete = create_backups(tmp_path)[1]
    catalogue = Catalogue(left_out={"table shop.log": "no query can read it; its file is damaged"})
    create_backup(Directory(str(tmp_path)), int(time.time() / HOUR) - 1, catalogue=catalogue)
    result = run_module(tmp_path, cluster="orders")
    assert result["newest"]["name"] == complete
    assert result["backups"][1]["lacks"] == ["table shop.log"]
