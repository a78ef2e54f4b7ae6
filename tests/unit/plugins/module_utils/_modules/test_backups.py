# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""What the modules for backups share: their sessions, finding a backup by name, options of backup pods, and the
record of a verification.
"""

from dataclasses import replace
from unittest.mock import Mock

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.format.backup_files import Backup
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.restoring import choice
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.schema.catalogue import Catalogue
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.journal import Journal
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.errors import TaskError
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._modules import backups
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._modules.schedule_options import (
    prepare_options_for_backup_pods,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._recovery import restoration

from tests.support.backup.factories import build_backup
from tests.support.cluster.fakes import Client, Clock
from tests.support.failures import fails_with, refuses_option

NAMES = ["20261221T220000Z-5a2b", "20261221T020000Z-77c1", "20261219T020000Z-0001"]
SUMMARIES = [replace(build_backup().summary, folder=f"orders-1/{name}") for name in NAMES]


def test_session_for_backups_does_not_suggest_deploy_if_the_cluster_was_removed_meanwhile(monkeypatch):
    """The message for a missing cluster suggests to deploy it, which is wrong in this case."""
    gone = TaskError("there is no KaiwuDB cluster orders. Run playbook deploy.", "no_cluster")
    monkeypatch.setattr(backups, "list_running_pods_or_fail", Mock(side_effect=[[], gone]))
    open_session = backups.build_session_opener(Mock(), Mock(), login=Mock(), session_count=1)
    with fails_with("no_cluster") as error:
        open_session(0, None)
    assert "deploy" not in str(error.value)


@pytest.mark.parametrize(
    ("parallel", "reason"), [(0, "invalid_option"), (33, "invalid_option"), (32, "library_missing")]
)
def test_invalid_session_count_or_missing_driver_is_reported_before_any_request(monkeypatch, parallel, reason):
    monkeypatch.setattr(backups, "import_psycopg", Mock(side_effect=TaskError("no psycopg", "library_missing")))
    with fails_with(reason):
        backups.build_session_opener(Mock(spec=[]), Mock(), login=Mock(), session_count=parallel)


@pytest.mark.parametrize("typed", [NAMES[1], "20261221T02", f"orders-1/{NAMES[1]}", f"s3://b/orders-1/{NAMES[1]}/"])
def test_backup_is_found_by_a_unique_beginning_of_its_name(typed):
    assert choice.find_backup_by_name_prefix(SUMMARIES, typed) is SUMMARIES[1]


def test_ambiguous_name_of_a_backup_is_refused_with_its_matches():
    with refuses_option("backup", f"{NAMES[0]}, {NAMES[1]}"):
        choice.find_backup_by_name_prefix(SUMMARIES, "20261221")
    assert [choice.find_backup_by_name_prefix(SUMMARIES, typed) for typed in ("2025", "/")] == [None, None]


@pytest.mark.parametrize(
    ("options", "option", "problem"),
    [({"location": "ftp://host"}, "location", "ftp://host"), ({}, "backup_location", "scheduled")],
)
def test_options_of_backup_pods_are_refused_without_a_valid_bucket(options, option, problem):
    with refuses_option(option, problem):
        prepare_options_for_backup_pods({"backup_schedule": "daily", "backup_options": options})


@pytest.mark.parametrize(("tables", "proved"), [(None, True), (["shop.orders"], False)])
def test_recovery_of_one_table_does_not_mark_backups_as_verified(tables, proved):
    """The recovery restores a backup of this table only, which proves nothing about the other backups."""
    journal = Journal(cluster_id="1c2d").to_configmap_data()
    client = Client(Clock(), {"kind": "ConfigMap", "metadata": {"name": "kw-journal"}, "data": journal})
    cluster = {"name": "kw", "namespace": "db", "id": "1c2d"}
    backup = Backup("kw-1c2d/x", cluster, "1.0", 1.0, 90000, {"databases": None, "tables": tables}, Catalogue())
    restoration.record_verification_in_lease(client, backup)
    assert (("Lease", "kw-kaiwudb-backup") in client.objects) == proved
