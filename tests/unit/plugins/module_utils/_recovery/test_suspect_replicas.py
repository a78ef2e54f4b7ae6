# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""What backups and restores learn about wrong values in time series."""

from dataclasses import replace
from unittest.mock import Mock

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.restoring.restore_plan import plan_restore
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.saving.faults import LogCheck
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.storage.destination import Directory
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.names import Names
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.call import ModuleCall
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.times import format_utc
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._engine.findings import Fault, Finding, format_entry
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._engine.series_log import Span
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube.errors import KubeError
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._recovery.suspect_replicas import (
    check_logs,
    warn_of_backup_after_finding,
)

from tests.support.backup.factories import build_unfinished_backup
from tests.support.backup.meters import METERS
from tests.support.cluster.runs import KW
from tests.support.cluster.series_runs import read_status
from tests.support.cluster.series_world import SeriesWorld

NAMES = Names(KW["name"], KW["namespace"])


def with_unnoticed_kill(clock):
    world = SeriesWorld(clock)
    world.series_logs[1].starts(tables_with_deleted_devices=[78])
    return world


@pytest.mark.parametrize("check", [False, True])
def test_backup_finds_a_suspect_node_that_no_check_has_seen(clock, check):
    world = with_unnoticed_kill(clock)
    logs = check_logs(world, NAMES, ModuleCall(check=check))
    assert ([finding.node for finding in logs.findings], logs.warnings) == ([1], ())
    assert ("findings-of-node-1" in world["ConfigMap/kw-journal"]["data"]) != check
    assert world.counted == 0


def test_backup_of_a_healthy_cluster_finds_and_writes_nothing(clock):
    world = SeriesWorld(clock)
    assert (check_logs(world, NAMES, ModuleCall()), world.writes) == (LogCheck(), [])


def test_backup_names_the_pod_whose_log_it_cannot_read(clock):
    world = SeriesWorld(clock)
    world.series_logs[2].run_script = lambda _script: ""
    logs = check_logs(world, NAMES, ModuleCall())
    assert "could not read the log of kw-1 " in logs.warnings[0]


@pytest.mark.parametrize("request_name", ["exec", "list"])
def test_backup_with_fewer_rights_warns_and_uses_the_stored_findings(clock, request_name):
    def forbid(*_arguments, **_options):
        raise KubeError(403, "Forbidden", "this request is forbidden")

    world = with_unnoticed_kill(clock)
    read_status(world)
    setattr(world, request_name, forbid)
    logs = check_logs(world, NAMES, ModuleCall())
    assert [finding.node for finding in logs.findings] == [1]
    assert "this request is forbidden" in logs.warnings[0]


@pytest.mark.parametrize(
    ("table_id", "seconds_after_its_begin", "count"),
    [(METERS.id, -60, 1), (METERS.id, 60, 1), (METERS.id, 600, 0), (METERS.id + 1, -60, 0)],
)
def test_restore_warns_of_a_backup_that_has_ended_after_a_fault(tmp_path, table_id, seconds_after_its_begin, count):
    backup = build_unfinished_backup(Directory(str(tmp_path)), 1, METERS)
    backup = replace(backup, finished=format_utc(backup.seconds + 300))
    since = backup.seconds + seconds_after_its_begin
    entry = format_entry([Finding(2, Fault.RISKY_START, "plant.meters", Span(table_id), since, "it was killed")])
    client = Mock(get=Mock(return_value={"data": {"findings-of-node-2": entry}}))
    plan = plan_restore(backup, None, {"plant.meters": "plant.restored"}, ())
    warnings = warn_of_backup_after_finding(client, NAMES, plan)
    assert ["may have wrong values in plant.meters" in warning for warning in warnings] == [True] * count
