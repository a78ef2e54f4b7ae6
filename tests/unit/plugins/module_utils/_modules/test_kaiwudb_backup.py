# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Module kaiwudb_backup: its options, its refusal while a scheduled backup runs, and the record of the backup in
the cluster.
"""

from dataclasses import replace
from unittest.mock import Mock

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.call import ModuleCall
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._modules import kaiwudb_backup

from tests.support.backup.factories import build_backup
from tests.support.cluster.factories import NAMES
from tests.support.cluster.runs import refused
from tests.support.failures import refuses_option


@pytest.mark.parametrize("option", ["as_of", "keep_for", "max_age"])
def test_backup_module_refuses_an_invalid_option_before_it_opens_the_location(monkeypatch, option):
    monkeypatch.setattr(kaiwudb_backup, "build_backup_task", lambda *_arguments: pytest.fail("opened"))
    params = {"name": "orders", "namespace": "db", "max_age": None, option: "soon"}
    with refuses_option(option, "soon"):
        kaiwudb_backup.run_module(Mock(params=params), ModuleCall())


@pytest.mark.parametrize(("max_age", "due"), [(3600, "1970-01-01T01:00:01"), (None, "")])
def test_backup_module_records_in_the_lease_when_the_next_backup_is_due(max_age, due):
    client, backup = (
        Mock(get=Mock(return_value=None)),
        replace(build_backup(), cluster={"name": "orders", "namespace": "db"}),
    )
    kaiwudb_backup._record_backup_in_lease(client, backup, "/backups", max_age, "")
    assert client.apply.call_args.args[0]["spec"].get("renewTime", "")[:19] == due


def test_manual_backup_is_refused_while_a_scheduled_one_runs():
    metadata = {"creationTimestamp": "2026-12-21T02:30:00Z"}
    pods = [{"metadata": metadata, "status": {"phase": "Succeeded"}}]
    client = Mock(list=Mock(return_value=(pods, "")))
    kaiwudb_backup.refuse_during_scheduled_backup(client, NAMES)
    pods.append({"metadata": metadata, "status": {"phase": "Running"}})
    with refused("backup_running", "2026-12-21T02:30:00Z"):
        kaiwudb_backup.refuse_during_scheduled_backup(client, NAMES)
