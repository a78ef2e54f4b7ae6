# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""A backup from after an unnoticed fault stays suspect, whatever else is backed up or removed."""

from dataclasses import replace
from unittest.mock import Mock

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.format import backup_files
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.format.suspect_backups import (
    mark_suspect_backups,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.restoring.choice import read_chosen_backup
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.storage.destination import Directory
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.manifests import build_backup_lease
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.errors import Reason, TaskError
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.times import format_utc
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._modules import kaiwudb_backup
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._modules.kaiwudb_cluster import RemovalTask, SleepTask
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._recovery.suspect_replicas import read_suspect_periods

from tests.support.backup.factories import HOUR, TABLE, build_unfinished_backup
from tests.support.backup.meters import METERS
from tests.support.cluster.factories import NAMES
from tests.support.cluster.runs import run_once
from tests.support.cluster.series_runs import read_status, repair, with_unnoticed_kill
from tests.support.failures import fails_with


class Site:
    """A cluster with one backup from before the kill of a node, and one from after it."""

    def __init__(self, clock, path):
        self.directory = Directory(str(path))
        self.fault = clock.time()
        self.world = with_unnoticed_kill(clock)
        self.cluster = {"name": NAMES.name, "namespace": NAMES.namespace, "id": self.world.journal.cluster_id}
        self.good = self.back_up(self.fault - 100, METERS)
        self.wrong = self.back_up(self.fault + 10, METERS)
        clock.now += 100

    def back_up(self, seconds, table, **asked):
        folder = backup_files.choose_new_folder(self.directory, self.cluster, seconds, asked)
        backup = build_unfinished_backup(self.directory, seconds / HOUR, table)
        backup = replace(backup, folder=folder, cluster=self.cluster, asked=asked, finished=format_utc(seconds))
        backup_files.write_json(self.directory, f"{folder}/manifest.json", backup.as_dict())
        return backup

    def record(self, backup, location=None):
        where = f"{location or self.directory.url}/{backup.folder}"
        self.world.apply(build_backup_lease(NAMES, backup.seconds, None, where, {}))

    def remove(self, check=False, **backup_options):
        options = {"deletion_protection": False}
        return " ".join(
            run_once(self.world, RemovalTask, options, check=check, backup_options=backup_options)["warnings"]
        )

    def list_marked(self):
        return [each.name for each in backup_files.list_backups(self.directory).backups if each.faults]


@pytest.fixture
def site(clock, tmp_path):
    return Site(clock, tmp_path)


@pytest.mark.parametrize("is_location_given", [False, True])
@pytest.mark.parametrize("stage", ["unnoticed", "stopped", "found", "repaired"])
def test_rebuild_refuses_the_suspect_backup_of_a_removed_cluster(site, stage, is_location_given):
    if stage == "stopped":
        assert "were found damaged or suspect" in str(run_once(site.world, SleepTask, state="stopped")["warnings"])
    if stage in ("found", "repaired"):
        read_status(site.world)
    if stage == "repaired":
        repair(site.world, "kw-0")
    if not is_location_given:
        site.record(site.wrong)
    warnings = site.remove(location=site.directory.url if is_location_given else "")
    assert f"has marked 1 backup of kw in {site.directory.url} as incomplete" in warnings
    assert "cannot mark" not in warnings
    assert stage == "stopped" or "cannot read the logs" not in warnings
    with fails_with("damaged", f"backup={site.good.name}"):
        read_chosen_backup(site.directory, "kw", "latest", print, "")


def test_removal_warns_if_it_cannot_read_the_log_that_would_show_the_fault(site):
    site.world.series_logs[1].run_script = lambda _script: ""
    assert "cannot read the logs of all nodes of kw" in site.remove(location=site.directory.url)


def test_check_mode_names_the_marks_and_writes_none(site):
    assert "would mark 1 backup" in site.remove(check=True, location=site.directory.url)
    assert site.list_marked() == []


@pytest.mark.parametrize("check", [False, True])
@pytest.mark.parametrize(("backup", "warns"), [("good", False), ("wrong", True)])
def test_removal_warns_if_a_suspect_backup_is_out_of_reach(site, backup, warns, check):
    site.record(getattr(site, backup), "/elsewhere")
    expected = f"the backups of kw since {format_utc(site.fault)} may have wrong values of all time series."
    assert (expected in site.remove(check)) == warns


def test_location_that_cannot_be_written_stops_no_removal(site, monkeypatch):
    site.record(site.wrong)
    monkeypatch.setattr(Directory, "write_file", Mock(side_effect=TaskError("it is read-only", Reason.DESTINATION)))
    warnings = site.remove()
    assert f"cannot be marked in {site.directory.url}: it is read-only" in warnings
    assert "cannot mark" in warnings


@pytest.mark.parametrize(
    ("recorded", "table", "hides"), [("wrong", TABLE, True), ("wrong", METERS, False), ("good", TABLE, False)]
)
def test_backup_of_other_databases_does_not_take_the_place_of_a_suspect_one(site, clock, recorded, table, hides):
    site.record(getattr(site, recorded))
    repair(site.world, "kw-0")
    periods = read_suspect_periods(site.world, site.cluster)
    mark_suspect_backups(site.directory, [site.wrong.summary], periods, check_mode=False)
    new = site.back_up(clock.time() + 10, table, databases=[table.database])
    task = Mock(client=site.world, names=NAMES, location=site.directory)
    assert kaiwudb_backup._would_hide_suspect_backup(task, new) == hides
