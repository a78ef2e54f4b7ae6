# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""A backup that cannot read a table, or meets a damaged replica, fails and takes the place of no older one."""

import itertools
from dataclasses import replace

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.format import backup_files, table_csv
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.options import BackupOptions
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.restoring import choice
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.saving import planning, run, take
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.saving.faults import LogCheck
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._engine import replica_counts
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._engine.findings import Fault, Finding
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._engine.series_log import Span
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._sql.errors import SqlError

from tests.support.backup.factories import TABLE, build_unfinished_backup, read_all_backups
from tests.support.backup.meters import METERS, READ_ROWS, Database, read_saved_rows
from tests.support.failures import fails_with

UNREADABLE = SqlError("sql", "scanning column data fail")


@pytest.fixture
def database(directory, monkeypatch):
    hours = itertools.count(48)

    def plan_backup(*_arguments):
        backup = build_unfinished_backup(directory, next(hours), METERS, TABLE)
        finished = [each for each in backup_files.list_backups(directory).backups if each.finished]
        backup = planning._add_reusable_parts(backup, planning._find_backup_to_reuse(directory, backup, finished))
        if finished and finished[0].faults:
            backup = planning._add_parts_of_unread_series(directory, backup, finished[0], finished)
        return backup, False

    monkeypatch.setattr(planning, "plan_backup", plan_backup)
    monkeypatch.setattr(table_csv, "ROWS_PER_SLICE", 10)
    monkeypatch.setattr(replica_counts, "CONFIRM_SECONDS", 0)
    database = Database()
    database.rows = {(second, 1): second for second in range(0, 24_000, 600)}
    database.replicas = {1: 40, 2: 40, 3: 40}
    return database


def back_up(directory, database, keep=1, findings=(), **arguments):
    database.statements = []
    options = BackupOptions(name="orders", namespace="shop", keep=keep, parallel=1)
    arguments.setdefault("check_logs", lambda: LogCheck(findings))
    return run.make_backup(directory, database.open_session, options, print, **arguments).backup


def test_empty_replica_fails_the_backup_and_the_older_one_stays(directory, database):
    rows = dict(database.rows)
    good = back_up(directory, database)
    database.rows = {}
    database.replicas[3] = 0
    with fails_with("sql", "node 3 has 0 of 40 rows"):
        back_up(directory, database)
    assert read_saved_rows(directory, good) == rows
    with fails_with("damaged", f"backup={good.name}"):
        choice.read_chosen_backup(directory, "orders", "latest", print, good.cluster["id"])
    short = read_all_backups(directory)[0]
    assert choice.read_chosen_backup(directory, "orders", short.name, print, good.cluster["id"]) == short


def build_finding(table_id, fault=Fault.RISKY_START):
    return Finding(2, fault, "plant.meters", Span(table_id), 0.0, "it was killed")


def test_suspect_replica_fails_the_backup_and_its_values_reach_no_later_one(directory, database):
    rows = dict(database.rows)
    good = back_up(directory, database)
    database.rows[24_000, 1] = 1
    with fails_with("sql", "the right values of some devices of plant.meters: they may have been read from a"):
        back_up(directory, database, findings=[build_finding(METERS.id)])
    assert read_saved_rows(directory, good) == rows
    with fails_with("damaged", f"backup={good.name}"):
        choice.read_chosen_backup(directory, "orders", "latest", print, good.cluster["id"])
    suspect = read_all_backups(directory)[0]
    repaired = back_up(directory, database)
    assert read_saved_rows(directory, repaired) == database.rows
    assert not [part for part in repaired.parts[METERS.id] if suspect.name in repaired.path_of_data_file(part)]


@pytest.mark.parametrize("is_suspect_at_end", [True, False], ids=["killed meanwhile", "repaired meanwhile"])
def test_node_that_is_suspect_during_a_part_of_the_backup_fails_it(directory, database, is_suspect_at_end):
    def check_logs():
        has_read_rows = database.count_statements(READ_ROWS) > 0
        return LogCheck([build_finding(METERS.id)] * (has_read_rows == is_suspect_at_end))

    back_up(directory, database)
    database.rows[24_000, 1] = 1
    with fails_with("sql", "node 2 is suspect"):
        back_up(directory, database, check_logs=check_logs)
    assert [bool(each.summary.faults) for each in read_all_backups(directory)] == [True, False]


def test_node_that_is_killed_while_workers_save_fails_the_run_and_the_older_backup_stays(
    directory, database, monkeypatch
):
    findings = []

    def save(backup):
        take.save_planned_backup(database.open_session, directory, backup, 1, print, print)
        findings.append(build_finding(METERS.id))
        return True

    back_up(directory, database)
    monkeypatch.setattr(backup_files.Backup, "share_count", 1)
    with fails_with("sql", "node 2 is suspect"):
        back_up(directory, database, findings=findings, workers=run.Workers(save=save))
    assert len(read_all_backups(directory)) == 2


def test_last_backup_before_the_start_of_a_node_stays_while_its_log_cannot_be_read(directory, database):
    oldest, _unneeded, good = (back_up(directory, database, keep=None) for _backup in range(3))
    for _backup in range(2):
        newest = back_up(directory, database, check_logs=lambda: LogCheck(unread_starts=[good.seconds + 1]))
        assert [each.name for each in read_all_backups(directory)] == [newest.name, good.name, oldest.name]
    back_up(directory, database)
    assert len(read_all_backups(directory)) == 1


def test_good_backup_outlasts_further_starts_of_a_node_whose_log_cannot_be_read(directory, database):
    good = newest = back_up(directory, database)
    for _start in range(3):
        logs = LogCheck(unread_starts=[newest.seconds + 1])
        newest = back_up(directory, database, check_logs=lambda logs=logs: logs)
    assert read_all_backups(directory)[-1].name == good.name


def test_check_mode_says_that_the_backup_of_a_suspect_replica_would_fail(directory, database):
    back_up(directory, database)
    options = BackupOptions(name="orders", namespace="shop", keep=1)
    logs = LogCheck([build_finding(METERS.id)])
    result = run.make_backup(directory, database.open_session, options, print, check_mode=True, check_logs=lambda: logs)
    assert (result.removed, "then fail" in result.warnings[0]) == ([], True)


def test_restore_proposes_no_backup_of_a_suspect_replica(directory, database):
    good = back_up(directory, database)
    with fails_with("sql"):
        back_up(directory, database, findings=[build_finding(METERS.id)])
    partial = replace(build_unfinished_backup(directory, 99, TABLE), asked={"databases": ["shop"]})
    backup_files.finish_backup(directory, partial, {TABLE.id: ()})
    warnings = []
    choice.read_chosen_backup(directory, "orders", "latest", warnings.append, good.cluster["id"])
    assert warnings[0].endswith(f"backup={good.name}.")


@pytest.mark.parametrize("finding", [build_finding(METERS.id + 100), build_finding(METERS.id, Fault.SHORT)])
def test_finding_about_another_table_or_about_rows_that_are_back_fails_no_backup(directory, database, finding):
    assert back_up(directory, database, findings=[finding]).summary.faults == {}


def test_rows_that_all_replicas_lack_are_deleted_rows(directory, database):
    back_up(directory, database)
    database.rows = {}
    database.replicas = {1: 0, 2: 0, 3: 0}
    assert [back_up(directory, database).name] == [each.name for each in read_all_backups(directory)]


def test_unreadable_table_is_left_out_and_goes_on_from_the_last_complete_backup(directory, database):
    good = back_up(directory, database)
    database.error = UNREADABLE
    with fails_with("sql", "everything but table plant.meters: no query can read it; scanning column data fail"):
        back_up(directory, database)
    warnings = []
    latest = choice.read_chosen_backup(directory, "orders", "latest", warnings.append, good.cluster["id"])
    assert latest.catalogue.tables == [TABLE]
    assert good.name in warnings[0]
    database.error = None
    assert back_up(directory, database, keep=2).summary.faults == {}
    assert database.count_statements(READ_ROWS) == 1
    assert good.name in [each.name for each in read_all_backups(directory)]


def test_files_of_a_removed_backup_stay_for_the_one_after_an_incomplete_one(directory, database):
    good = back_up(directory, database)
    database.error = UNREADABLE
    with fails_with("sql"):
        back_up(directory, database)
    database.error = None
    back_up(directory, database, keep=None)
    backup_files.mark_as_removed(directory, good)
    assert read_saved_rows(directory, back_up(directory, database, keep=None)) == database.rows
