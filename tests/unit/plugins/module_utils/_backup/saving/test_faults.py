# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""A backup that cannot read a table, or meets a damaged replica, fails and takes the place of no older one."""

import itertools
import math
from dataclasses import replace
from functools import partial
from unittest.mock import Mock

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.format import backup_files, table_csv
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.options import BackupOptions
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.restoring import choice
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.restoring.restore import (
    format_not_restored_warnings,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.saving import planning, run, take
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.saving.faults import LogCheck
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.schema.catalogue import NO_PAST
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.times import format_utc
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._engine import replica_counts
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._engine.suspect_periods import SuspectPeriod
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._recovery.drill import Drill
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._sql.errors import SqlError

from tests.support.backup.factories import HOUR, TABLE, build_unfinished_backup, read_all_backups
from tests.support.backup.meters import METERS, READ_ROWS, Database, read_saved_rows
from tests.support.failures import fails_with

FIRST_HOUR = 48
UNREADABLE = SqlError("sql", "scanning column data fail")


@pytest.fixture
def database(directory, monkeypatch):
    hours = itertools.count(FIRST_HOUR)

    def plan_backup(*_arguments):
        backup = build_unfinished_backup(directory, next(hours), METERS, TABLE)
        finished = [each for each in backup_files.list_backups(directory).backups if each.finished]
        backup = planning._add_reusable_parts(backup, planning._find_backup_to_reuse(directory, backup, finished))
        return planning._add_parts_of_unread_series(directory, backup, finished), False

    monkeypatch.setattr(planning, "plan_backup", plan_backup)
    monkeypatch.setattr(backup_files, "format_utc", lambda: "1970-01-02T00:00:00Z")  # so each ends at its moment
    monkeypatch.setattr(table_csv, "ROWS_PER_SLICE", 10)
    monkeypatch.setattr(replica_counts, "CONFIRM_SECONDS", 0)
    database = Database()
    database.rows = {(second, 1): second for second in range(0, 24_000, 600)}
    database.replicas = {1: 40, 2: 40, 3: 40}
    return database


def back_up(directory, database, keep=1, periods=(), **arguments):
    database.statements = []
    options = BackupOptions(name="orders", namespace="shop", keep=keep, parallel=1)
    arguments.setdefault("check_logs", lambda: LogCheck(periods))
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


def build_period(table_id, since=(FIRST_HOUR + 0.5) * HOUR, until=math.inf):
    return SuspectPeriod(table_id, "plant.meters", 2, "it was killed", since, until)


def test_suspect_replica_fails_the_backup_and_its_values_reach_no_later_one(directory, database):
    rows = dict(database.rows)
    good = back_up(directory, database)
    database.rows[24_000, 1] = 1
    with fails_with("sql", "the right values of some devices of plant.meters: they may have been read from a"):
        back_up(directory, database, periods=[build_period(METERS.id)])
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
        return LogCheck([build_period(METERS.id)] * (has_read_rows == is_suspect_at_end))

    back_up(directory, database)
    database.rows[24_000, 1] = 1
    with fails_with("sql", "node 2 is suspect"):
        back_up(directory, database, check_logs=check_logs)
    assert [bool(each.summary.faults) for each in read_all_backups(directory)] == [True, False]


def test_node_that_is_killed_while_workers_save_fails_the_run_and_the_older_backup_stays(
    directory, database, monkeypatch
):
    periods = []

    def save(backup):
        take.save_planned_backup(database.open_session, directory, backup, 1, print, print)
        periods.append(build_period(METERS.id, backup.seconds))
        return True

    back_up(directory, database)
    monkeypatch.setattr(backup_files.Backup, "share_count", 1)
    with fails_with("sql", "node 2 is suspect"):
        back_up(directory, database, periods=periods, workers=run.Workers(save=save))
    assert [bool(each.faults) for each in backup_files.list_backups(directory).backups] == [True, False]


def back_up_without_logs(directory, database, checked_time=0.0):
    options = BackupOptions(name="orders", namespace="shop", keep=1, parallel=1)
    logs = LogCheck(checked_time=checked_time)
    return run.make_backup(directory, database.open_session, options, print, check_logs=lambda: logs)


@pytest.mark.parametrize("build", ["V3.2.1", "V3.2.2"])
def test_last_backup_before_the_start_of_a_node_stays_until_that_start_is_checked(directory, database, build):
    oldest, _unneeded, good = (back_up(directory, database, keep=None) for _backup in range(3))
    database.starts = [(build, good.seconds + 1)]
    for _backup in range(2):
        result = back_up_without_logs(directory, database)
        assert [each.name for each in read_all_backups(directory)] == [result.backup.name, good.name, oldest.name]
        assert result.warnings[0].startswith(f"backup {good.name} stays, because a node has started at 1970-01-03T02")
    back_up_without_logs(directory, database, checked_time=good.seconds + 2)
    assert len(read_all_backups(directory)) == 1


def test_last_backup_before_a_lost_write_stays_until_the_values_are_accepted(directory, database):
    good = back_up(directory, database)
    options = BackupOptions(name="orders", namespace="shop", keep=1, parallel=1)
    entries = {"doubtful-crashes": format_utc(good.seconds + 1)}

    def back_up_with_journal():
        logs = LogCheck.from_entries(entries)
        return run.make_backup(directory, database.open_session, options, print, check_logs=lambda: logs)

    stays, lost_write = back_up_with_journal().warnings
    assert stays.startswith(f"backup {good.name} stays, because it may have rows that a crash before")
    assert "Lost last write" in lost_write
    entries["wrong-values-accepted-until"] = format_utc(good.seconds + 1)
    assert (back_up_with_journal().warnings, len(read_all_backups(directory))) == ([], 1)


def test_backup_after_a_lost_write_names_it_and_is_still_complete(directory, database):
    back_up(directory, database, check_logs=partial(LogCheck, crashes=[60.0]))
    [saved] = read_all_backups(directory)
    warning = " ".join(format_not_restored_warnings(saved.catalogue.left_out))
    assert "from before a crash (a node started again at 1970-01-01T00:01:00Z" in warning
    assert saved.summary.faults == {}


def test_scheduled_backup_names_an_unchecked_start_if_an_older_backup_could_be_better(directory, database):
    def list_warnings(checked_time=0.0):
        back_up_without_logs(directory, database, checked_time)
        warnings = format_not_restored_warnings(read_all_backups(directory)[0].catalogue.left_out)
        return [warning for warning in warnings if "the last rows" in warning]

    database.starts = [("V3.2.2", FIRST_HOUR * HOUR - 1)]
    assert list_warnings() == []
    database.starts = [("V3.2.2", FIRST_HOUR * HOUR + 1)]
    [warning] = list_warnings()
    assert "before a restart (a node started at 1970-01-03T00:00:01Z, and no check had read its log" in warning
    assert list_warnings(checked_time=FIRST_HOUR * HOUR + 2) == []


def test_backups_stay_from_a_crash_until_one_has_seen_equal_counts(directory, database):
    running = back_up(directory, database)
    crashed = partial(LogCheck, crashes=[running.seconds - 0.5])
    database.replicas = {1: 39, 2: 40, 3: 40}
    with fails_with("sql"):
        back_up(directory, database, check_logs=crashed)
    database.replicas = {1: 39, 2: 39, 3: 39}
    later = [back_up(directory, database, check_logs=crashed).seconds for _ in range(3)]
    kept = sorted(each.seconds for each in read_all_backups(directory))
    assert kept == [running.seconds, running.seconds + HOUR, later[0], later[2]]


def test_good_backup_outlasts_further_unchecked_starts(directory, database):
    good = newest = back_up(directory, database)
    for _start in range(3):
        database.starts = [("V3.2.2", newest.seconds + 1)]
        newest = back_up_without_logs(directory, database).backup
    assert read_all_backups(directory)[-1].name == good.name


@pytest.mark.parametrize(("build", "seconds_after_backup"), [("V3.2.0", 1), ("V3.2.2", -1)])
def test_harmless_release_or_start_before_all_backups_keeps_none(directory, database, build, seconds_after_backup):
    database.starts = [(build, back_up(directory, database).seconds + seconds_after_backup)]
    result = back_up_without_logs(directory, database)
    assert (len(result.removed), result.warnings) == (1, [])


def test_check_mode_says_that_the_backup_of_a_suspect_replica_would_fail(directory, database):
    back_up(directory, database)
    options = BackupOptions(name="orders", namespace="shop", keep=1)
    logs = LogCheck([build_period(METERS.id)])
    result = run.make_backup(directory, database.open_session, options, print, check_mode=True, check_logs=lambda: logs)
    assert (result.removed, "then fail" in result.warnings[0]) == ([], True)


def test_restore_proposes_no_backup_of_a_suspect_replica(directory, database):
    good = back_up(directory, database)
    with fails_with("sql"):
        back_up(directory, database, periods=[build_period(METERS.id)])
    partial = replace(build_unfinished_backup(directory, 99, TABLE), asked={"databases": ["shop"]})
    backup_files.finish_backup(directory, partial, {TABLE.id: ()})
    warnings = []
    choice.read_chosen_backup(directory, "orders", "latest", warnings.append, good.cluster["id"])
    assert warnings[0].endswith(f"backup={good.name}.")


@pytest.mark.parametrize(("has_full_backup", "is_for_rebuild"), [(True, True), (True, False), (False, True)])
def test_only_a_rebuild_prefers_an_earlier_backup_to_one_without_time_series(
    directory, database, has_full_backup, is_for_rebuild
):
    full = back_up(directory, database) if has_full_backup else None
    past = build_unfinished_backup(directory, 99, TABLE)
    past.catalogue.left_out["table plant.meters"] = NO_PAST
    backup_files.finish_backup(directory, past, {TABLE.id: ()})
    warnings = []
    chosen = choice.read_chosen_backup(
        directory, "orders", "latest", warnings.append, "", is_for_rebuild=is_for_rebuild
    )
    assert chosen.name == (full if full and is_for_rebuild else past).name
    assert len(warnings) == has_full_backup


@pytest.mark.parametrize("period", [build_period(METERS.id + 100), build_period(METERS.id, 0.0, 1.0)])
def test_finding_about_another_table_or_of_the_past_fails_no_backup(directory, database, period):
    assert back_up(directory, database, periods=[period]).summary.faults == {}


@pytest.fixture
def unnoticed(directory, database):
    """Return a good backup, one with a wrong value that no sum shows, and the period that a later repair has ended."""
    good = back_up(directory, database)
    database.rows[24_000, 1], database.rows[24_060, 1] = 1, 2
    wrong = back_up(directory, database, keep=None)
    database.rows[24_000, 1], database.rows[24_060, 1] = 2, 1
    return good, wrong, [build_period(METERS.id, good.seconds + 1, wrong.seconds + 1)]


def test_backup_after_a_repair_reuses_nothing_of_one_that_did_not_know_of_the_fault(directory, database, unnoticed):
    _good, wrong, periods = unnoticed
    repaired = back_up(directory, database, periods=periods)
    assert read_saved_rows(directory, repaired) == database.rows
    assert [each.name for each in read_all_backups(directory)] == [repaired.name]
    assert not [path for path in directory.list_files("") if wrong.name in path]


def test_period_for_all_tables_doubts_each_time_series_and_no_other_table(directory, database, unnoticed):
    _good, wrong, [period] = unnoticed
    repaired = back_up(directory, database, keep=None, periods=[period.for_all_tables()])
    assert read_saved_rows(directory, repaired) == database.rows
    doubts = {each.name: list(each.doubted_tables) for each in backup_files.list_backups(directory).backups}
    assert {name: tables for name, tables in doubts.items() if tables} == {wrong.name: ["plant.meters"]}


def test_continued_verification_of_an_older_backup_knows_of_a_fault_found_since(directory, database, unnoticed):
    _good, wrong, periods = unnoticed
    latest = back_up(directory, database, keep=None)
    task = Mock(location=directory, read_suspect_periods=lambda _cluster: periods)
    drill = Drill(task=task, deploy=Mock(), remove=Mock(), time_limit=None)
    continued = drill._read_backup_to_continue(Mock(backup=wrong.folder), latest, is_chosen=False)
    assert (continued.name, list(continued.summary.doubted_tables)) == (wrong.name, ["plant.meters"])
    assert "wrong or too few values" in task.warn_at_once.call_args.args[0]


def test_doubt_outlives_the_cluster_once_a_backup_has_run(directory, database, unnoticed):
    good, wrong, periods = unnoticed
    repaired = back_up(directory, database, keep=None, periods=periods)
    listed = backup_files.list_backups(directory).backups
    assert [(each.name, bool(each.faults)) for each in listed] == [
        (repaired.name, False),
        (wrong.name, True),
        (good.name, False),
    ]
    warnings = []
    chosen = choice.read_chosen_backup(directory, "orders", wrong.name, warnings.append, "")
    assert list(chosen.summary.doubted_tables) == ["plant.meters"]
    assert "wrong or too few values in plant.meters: node 2 was suspect" in warnings[0]
    assert warnings[0].endswith(f"backup={repaired.name}.")


def test_backup_without_time_series_marks_the_older_ones_too(directory, database, unnoticed, monkeypatch):
    _good, wrong, periods = unnoticed
    monkeypatch.setattr(
        planning, "plan_backup", lambda *_arguments: (build_unfinished_backup(directory, 99, TABLE), False)
    )
    back_up(directory, database, keep=None, stored_periods=periods)
    assert [each.name for each in backup_files.list_backups(directory).backups if each.faults] == [wrong.name]


@pytest.mark.parametrize("selected", [[], ["plant"], ["plant.meters"], ["plant.public.meters"]])
def test_latest_is_refused_if_its_cluster_has_found_a_fault_since(directory, unnoticed, selected):
    good, _wrong, periods = unnoticed
    with fails_with("damaged", f"backup={good.name}"):
        choice.read_chosen_backup(directory, "orders", "latest", print, "", lambda _cluster: periods, selected)


@pytest.mark.parametrize("selected", ["shop", "plant.other"])
def test_other_tables_of_a_suspect_backup_are_restored_without_a_warning(directory, unnoticed, selected):
    _good, wrong, periods = unnoticed
    warnings = []
    chosen = choice.read_chosen_backup(
        directory, "orders", "latest", warnings.append, "", lambda _cluster: periods, [selected]
    )
    assert (chosen.name, warnings) == (wrong.name, [])


def test_missing_database_is_proposed_from_before_a_fault_that_was_found_later(directory, unnoticed):
    good, _wrong, periods = unnoticed
    without = backup_files.finish_backup(directory, build_unfinished_backup(directory, 99, TABLE), {TABLE.id: ()})
    with fails_with("not_found", f"backup={good.name}"):
        choice.plan_restore(directory, without, {"plant": "plant"}, None, (), lambda _cluster: periods)


def test_check_mode_marks_no_backup_and_names_those_that_the_run_deletes(directory, database, unnoticed):
    _good, wrong, periods = unnoticed
    backup_files.save_verification_result(directory, wrong, {"good": True})
    files = directory.list_files("")
    options = BackupOptions(name="orders", namespace="shop", keep=1, parallel=1)
    make = partial(
        run.make_backup, directory, database.open_session, options, print, check_logs=lambda: LogCheck(periods)
    )
    named = make(check_mode=True).removed
    assert directory.list_files("") == files
    assert (make().removed, wrong.name in named) == (named, True)


def test_backup_that_notices_the_end_of_a_finding_begins_after_it(directory, database):
    period = build_period(METERS.id, 0.0, FIRST_HOUR * HOUR + 1)
    backup = back_up(directory, database, periods=[period])
    assert (backup.seconds > period.until, backup.summary.faults) == (True, {})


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
