# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Deletion of old backups, whose files newer ones may need.

Tests with a database: tests/integration/backup/test_hourly.py.
"""

import io
import queue
import shutil
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from dataclasses import replace
from pathlib import Path
from unittest.mock import MagicMock, Mock

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.format import backup_files, retention
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.options import BackupOptions
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.saving import run
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._recovery.rollback import RollbackBackup

from tests.support.backup.factories import (
    HOUR,
    KilledDirectory,
    build_part,
    build_unfinished_backup,
    create_backup,
    create_backup_chain,
    list_needed_paths,
    read_all_backups,
)
from tests.support.failures import Killed


def has_all_needed_files(directory, *backups):
    return all(list_needed_paths(directory, backup) <= set(directory.list_files()) for backup in backups)


@pytest.mark.parametrize("writes", range(12))
def test_killed_cleanup_keeps_files_that_other_backups_need(directory, writes):
    *_old, three, four = create_backup_chain(directory)
    try:
        retention.remove_old_backups(KilledDirectory(directory, writes), four, 2, None)
    except Killed:
        assert has_all_needed_files(directory, *read_all_backups(directory))
        retention.remove_old_backups(directory, four, 2, None)
    assert [backup.name for backup in read_all_backups(directory)] == [four.name, three.name]
    files = {name for name in directory.list_files() if name.endswith(".csv.gz")}
    assert files == list_needed_paths(directory, three) | list_needed_paths(directory, four)


def test_shared_files_are_deleted_with_the_last_backup_that_needs_them(directory):
    _one, _two, _three, four = create_backup_chain(directory)
    five = create_backup(directory, 5, build_part(None))
    retention.remove_old_backups(directory, five, 1, None)
    assert {name.rpartition("/")[0].split("/")[1] for name in directory.list_files()} == {five.name}
    assert not Path(directory.url, four.folder).exists()


def test_cleanup_keeps_the_newest_verified_backup(directory):
    one, two, three, four = (create_backup(directory, hour, build_part(None)) for hour in range(1, 5))
    for backup, is_good in ((one, True), (two, True), (three, False)):
        backup_files.save_verification_result(directory, backup, {"good": is_good})
    assert retention.remove_old_backups(directory, four, 1, None) == [three.name, one.name]


def test_backup_without_time_series_replaces_none_that_has_them(directory):
    whole = create_backup(directory, 1, build_part(None))
    catalogue = replace(whole.catalogue, left_out={"plant": "time series can only be read as they are now"})
    assert retention.remove_old_backups(directory, create_backup(directory, 2, catalogue=catalogue), 1, 1) == []
    assert retention.remove_old_backups(directory, create_backup(directory, 3), 2, None) == []


def test_unfinished_backup_is_removed_after_a_week(directory):
    now = time.time() / HOUR
    too_old, recent = (build_unfinished_backup(directory, now - hours) for hours in (7 * 24 + 1, 7 * 24 - 1))
    for backup in (too_old, recent):
        backup_files.mark_as_begun(directory, backup)
    assert retention.remove_old_backups(directory, create_backup(directory, int(now)), None, None) == [too_old.name]


def test_cleanup_keeps_a_backup_that_is_being_restored(directory):
    one, *_more, four = create_backup_chain(directory)
    with retention.protect_from_removal(directory, one, "shop-copy", pytest.fail):
        assert one.name not in retention.remove_old_backups(directory, four, 1, None)
    assert retention.remove_old_backups(directory, four, 1, None) == [one.name]
    five = create_backup(directory, 5, build_part(None))
    with suppress(Killed), retention.protect_from_removal(directory, four, "shop-copy", pytest.fail):
        raise Killed
    assert retention.remove_old_backups(directory, five, 1, None) == []
    [marker] = Path(directory.url, four.folder, "restores").iterdir()
    marker.rename(marker.with_name("20200101T000000Z-shop-copy"))
    assert retention.remove_old_backups(directory, five, 1, None) == [four.name]


def test_protection_is_renewed_and_each_failure_is_a_warning(directory, monkeypatch):
    backup = create_backup(directory, 1)
    monkeypatch.setattr(retention, "_RENEWAL_SECONDS", 0.01)
    monkeypatch.setattr(directory, "write_file", Mock(side_effect=retention.TaskError("read-only", "destination")))
    warnings = queue.Queue()
    with retention.protect_from_removal(directory, backup, "shop-copy", warnings.put):
        for _attempt in range(3):
            assert "cannot be protected from pruning: read-only" in warnings.get(timeout=30)


def test_backups_of_a_former_selection_stay_and_are_named(directory):
    former = create_backup(directory, 1)
    new = replace(build_unfinished_backup(directory, 2), asked={"databases": ["shop"]})
    lines = []
    assert retention.remove_old_backups(directory, new, 1, None, say=lines.append, check_mode=True) == []
    assert lines == [f"these older backups stay, because they have other databases or tables: {former.name}"]


def test_successful_restore_ends_the_protection_of_its_failed_attempts_only(directory):
    one, *_more, four = create_backup_chain(directory)
    earlier = backup_files.format_backup_time(time.time() - 60)
    for cluster in ("shop-copy", "copy"):
        directory.write_file(f"{one.folder}/restores/{earlier}-{cluster}", io.BytesIO())
    for cluster in ("copy", "shop-copy"):
        warnings = []
        with retention.protect_from_removal(directory, one, cluster, pytest.fail):
            pass
        removed = retention.remove_old_backups(directory, four, 1, None, warnings.append)
        assert (one.name in removed) == (cluster == "shop-copy")
        assert (f"{one.name} stays" in str(warnings)) == (cluster == "copy")


def test_concurrent_cleanups_keep_all_files_that_are_needed(directory):
    one, two, three, four = create_backup_chain(directory)
    with ThreadPoolExecutor() as threads:
        removed = threads.map(lambda keep: retention.remove_old_backups(directory, four, keep, None), (3, 2))
    assert set().union(*removed) == {one.name, two.name}
    assert has_all_needed_files(directory, three, four)


def test_cleanup_keeps_files_that_an_unfinished_backup_may_reuse(directory):
    one, two, three, four = create_backup_chain(directory)
    reusable = tuple(backup.copy_for_reuse(two.name) for backup in two.parts[54])
    begun = replace(two, folder=f"{two.folder}9", finished=None, parts={}, follows=two.name, before={54: reusable})
    backup_files.mark_as_begun(directory, begun)
    for backup in (one, two, three, four):
        backup_files.mark_as_removed(directory, backup)
    retention.delete_unneeded_files(directory, one.cluster_folder)
    assert has_all_needed_files(directory, begun)


@pytest.mark.parametrize("content", [b"", b"\0" * 300, b'{"format": 1, "at"', b'{"format": 1}', b"[1"])
def test_damaged_manifest_is_reported_and_the_cleanup_continues(directory, content):
    one, two, three, four = create_backup_chain(directory)
    Path(directory.url, two.folder, "manifest.json").write_bytes(content)
    listing = backup_files.list_backups(directory, "orders")
    assert [backup.name for backup in listing.backups] == [four.name, three.name, one.name]
    [(folder, explanation)] = listing.unreadable.items()
    assert folder == two.folder and f"{folder}/manifest.json" in explanation
    warnings = []
    assert retention.remove_old_backups(directory, four, 2, None, warnings.append) == [one.name]
    assert warnings == [explanation]
    assert has_all_needed_files(directory, two)


def test_listing_reads_no_manifest_and_the_cleanup_of_one_backup_only_two(directory):
    one, two, three, four = create_backup_chain(directory)
    directory.open_file = Mock(wraps=directory.open_file)
    assert backup_files.list_backups(directory).backups == [backup.summary for backup in (four, three, two, one)]
    assert retention.remove_old_backups(directory, four, 3, None) == [one.name]
    opened = [call.args[0] for call in directory.open_file.call_args_list]
    assert [name for name in opened if name.endswith("manifest.json")] == [
        f"{each.folder}/manifest.json" for each in (two, one)
    ]


def test_partial_backup_does_not_replace_a_full_one(directory):
    create_backup(directory, 1)
    partial = create_backup(directory, 2, asked={"tables": ["shop.orders"]})
    assert retention.remove_old_backups(directory, partial, 1, 1.0) == []


def test_deletion_of_old_backups_spares_the_backup_that_the_run_has_created(directory):
    """Another backup that began at the same time may be of a later moment and end first."""
    oldest, mine, _theirs = (create_backup(directory, hour, build_part(None)) for hour in (1, 2, 3))
    assert retention.remove_old_backups(directory, mine, 1, None) == [oldest.name]


@pytest.mark.parametrize("is_begun", [False, True])
def test_check_mode_counts_the_planned_backup_once(directory, is_begun):
    one, _two = (create_backup(directory, hour) for hour in (1, 2))
    planned = replace(build_unfinished_backup(directory, 3), reaches="2026-03")
    if is_begun:
        backup_files.mark_as_begun(directory, planned)
    assert retention.remove_old_backups(directory, planned, 2, None, check_mode=True) == [one.name]


@pytest.mark.parametrize("other", [{"namespace": "copy"}, {"id": "0a1b2c3d-2"}])
def test_backups_of_another_cluster_in_the_same_folder_stay(directory, other):
    new = create_backup(directory, 2)
    create_backup(directory, 1, cluster=new.cluster | other)
    assert retention.remove_old_backups(directory, new, 1, 1.0) == []


def test_files_and_copies_that_others_have_made_stay(directory):
    old, new = (create_backup(directory, hour, build_part(None, file="54/1.0a1b2c3d.csv.gz")) for hour in (1, 2))
    own = set(directory.list_files())
    shutil.copytree(Path(directory.url, old.folder), Path(directory.url, f"{old.folder}.audit"))
    for name in (f"{old.folder}/notes.json", old.path_of_new_file("54/1.csv"), f"{old.cluster_folder}/x/removed.json"):
        directory.write_file(name, io.BytesIO())
    before = set(directory.list_files())
    retention.remove_old_backups(directory, new, 1, None)
    assert before - set(directory.list_files()) == {name for name in own if old.name in name}


def test_clock_that_is_years_ahead_of_the_database_deletes_nothing(directory):
    _old, new = (create_backup(directory, hour) for hour in (1, 2))
    assert retention.remove_old_backups(directory, new, None, 2 * HOUR) == []


def test_backup_of_a_rollback_deletes_no_other_and_outlives_the_next(directory, monkeypatch):
    backup_files.mark_as_begun(directory, unfinished := build_unfinished_backup(directory, 1))
    saved = create_backup(directory, 500)
    monkeypatch.setattr(run.planning, "plan_backup", Mock(return_value=(saved, False)))
    monkeypatch.setattr(run.take, "save_planned_backup", Mock(return_value=saved))
    task = MagicMock(location=directory, options=BackupOptions.from_arguments({**saved.cluster, "workers": 0}))
    RollbackBackup(directory.url, Mock(), lambda: task).save(is_read_only=False)
    assert retention.remove_old_backups(directory, create_backup(directory, 501), 1, None) == [unfinished.name]
