# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Deletion of old backups, whose files newer ones may need.

Tests with a database: tests/lab/backup/test_hourly.py.
"""

from __future__ import annotations

import threading
from contextlib import suppress
from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup import backup_files, retention
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.destination import Directory
from ansible_collections.kaiwudb.kubernetes.tests.unit.plugins.module_utils.backup.factories import (
    Killed,
    KilledDirectory,
    create_backup,
    create_backup_chain,
    is_complete,
    part,
    read_all_backups,
)


@pytest.mark.parametrize("before", range(12))
def test_killed_cleanup_keeps_files_that_other_backups_need(place: Directory, before: int) -> None:
    *_old, three, four = create_backup_chain(place)
    broken = KilledDirectory(place.url)
    broken.left = before
    try:
        retention.remove_old_backups(broken, four, 2, None)
    except Killed:
        assert all(is_complete(place, known) for known in read_all_backups(place))
        retention.remove_old_backups(place, four, 2, None)
    assert [known.name for known in read_all_backups(place)] == [four.name, three.name]
    assert is_complete(place, three) and is_complete(place, four)
    needed = three.paths_of_needed_files | four.paths_of_needed_files
    files = {name for name in place.list_files() if name.endswith(".csv.gz")}
    assert files == needed


def test_shared_files_are_deleted_with_the_last_backup_that_needs_them(place: Directory) -> None:
    _one, _two, _three, four = create_backup_chain(place)
    five = create_backup(place, 5, part(None))
    retention.remove_old_backups(place, five, 1, None)
    assert {name.rpartition("/")[0].split("/")[1] for name in place.list_files()} == {five.name}
    assert not Path(place.url, four.folder).exists()


def test_cleanup_keeps_the_newest_verified_backup(place: Directory) -> None:
    one, two, three, four = (create_backup(place, hour, part(None)) for hour in range(1, 5))
    backup_files.save_verification_result(place, two, {"good": True})
    assert set(retention.remove_old_backups(place, four, 1, None)) == {one.name, three.name}


def test_cleanup_keeps_a_backup_that_is_being_restored(place: Directory) -> None:
    one, *_more, four = create_backup_chain(place)
    with retention.protect_from_removal(place, one, "shop-copy"):
        assert one.name not in retention.remove_old_backups(place, four, 1, None)
    assert retention.remove_old_backups(place, four, 1, None) == [one.name]
    five = create_backup(place, 5, part(None))
    with suppress(Killed), retention.protect_from_removal(place, four, "shop-copy"):
        raise Killed
    assert retention.remove_old_backups(place, five, 1, None) == []
    [word] = Path(place.url, four.folder, "restores").iterdir()
    word.rename(word.with_name("20200101T000000Z-shop-copy"))
    assert retention.remove_old_backups(place, five, 1, None) == [four.name]


def test_concurrent_cleanups_keep_all_files_that_are_needed(place: Directory) -> None:
    *_old, three, four = create_backup_chain(place)
    both = [threading.Thread(target=retention.remove_old_backups, args=(place, four, keep, None)) for keep in (3, 2)]
    for thread in both:
        thread.start()
    for thread in both:
        thread.join(30)
    assert is_complete(place, three) and is_complete(place, four)


def test_cleanup_keeps_files_that_an_unfinished_backup_may_reuse(place: Directory) -> None:
    one, two, *_rest = create_backup_chain(place)
    seen = tuple(known.copy_for_reuse(two.name) for known in two.parts[54])
    begun = replace(two, folder=f"{two.folder}9", finished=None, parts={}, follows=two.name, before={54: seen})
    backup_files.mark_as_begun(place, begun)
    for known in read_all_backups(place):
        if known.finished:
            backup_files.mark_as_removed(place, known)
    retention.delete_unneeded_files(place, one.folder.partition("/")[0])
    assert is_complete(place, begun)


@pytest.mark.parametrize("content", [b"", b"\0" * 300, b'{"format": 1, "at"', b'{"format": 1}', b"[1"])
def test_damaged_manifest_is_reported_and_the_cleanup_continues(place: Directory, content: bytes) -> None:
    one, two, three, four = create_backup_chain(place)
    Path(place.url, two.folder, "manifest.json").write_bytes(content)
    found = backup_files.list_backups(place, "orders")
    assert [known.name for known in found.backups] == [four.name, three.name, one.name]
    [(folder, why)] = found.unreadable.items()
    assert folder == two.folder and f"{folder}/manifest.json" in why
    warnings: list[str] = []
    assert retention.remove_old_backups(place, four, 2, None, warnings.append) == [one.name]
    assert warnings == [why]
    assert is_complete(place, two)


class Counting(Directory):
    """A directory that records which manifests were read."""

    def __init__(self, path: str) -> None:
        super().__init__(path)
        self.read: list[str] = []

    def open_file(self, name: str) -> Any:
        if name.endswith("manifest.json"):
            self.read.append(name.split("/")[1])
        return super().open_file(name)


def test_cleanup_of_one_backup_reads_only_one_manifest(place: Directory) -> None:
    one, two, *_between, four = create_backup_chain(place)
    counting = Counting(place.url)
    assert backup_files.list_backups(counting).backups == [known.summary for known in read_all_backups(place)]
    assert counting.read == []
    assert retention.remove_old_backups(counting, four, 3, None) == [one.name]
    assert counting.read == [two.name]


def test_run_never_deletes_the_backup_that_it_has_created(place: Directory) -> None:
    """Another backup that began at the same time may be of a later moment and end first."""
    oldest, mine, _theirs = (create_backup(place, hour, part(None)) for hour in (1, 2, 3))
    assert retention.remove_old_backups(place, mine, 1, None) == [oldest.name]
