# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Backups whose files were deleted or archived."""

from pathlib import Path
from unittest.mock import Mock

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.format import backup_files, lost_files

from tests.support.backup.factories import create_backup_chain


def find_damaged(directory):
    return lost_files.find_backups_with_lost_files(directory, backup_files.list_backups(directory).backups)


def test_whole_chain_is_checked_without_a_manifest(directory, monkeypatch):
    create_backup_chain(directory)
    monkeypatch.setattr(backup_files, "read_backup", Mock(side_effect=AssertionError))
    assert find_damaged(directory) == {}


@pytest.mark.parametrize(("owner", "number", "damaged"), [(0, 1, [0, 1, 2, 3]), (0, 2, [0]), (1, 2, [1, 2])])
def test_missing_file_damages_exactly_the_backups_that_need_it(directory, owner, number, damaged):
    chain = create_backup_chain(directory)
    path = f"{chain[owner].folder}/data/54/00000{number}.csv.gz"
    Path(directory.url, path).unlink()
    found = find_damaged(directory)
    assert list(found) == [chain[position].folder for position in damaged]
    assert all(path in explanation for explanation in found.values())
