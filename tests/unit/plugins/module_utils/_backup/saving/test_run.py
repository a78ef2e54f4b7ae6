# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Whole runs that make a backup: their options, and old backups that are removed."""

import time
from dataclasses import replace
from unittest.mock import Mock

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.options import BackupOptions
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.saving import planning, run, take

from tests.support.backup.factories import HOUR, create_backup, read_all_backups
from tests.support.failures import fails_with, refuses_option

OPTIONS = BackupOptions(name="orders", namespace="shop")


@pytest.mark.parametrize(
    ("options", "is_begun", "removed"),
    [
        ({"keep_for": "14d"}, False, 1),
        ({"keep_for": "20h"}, False, 2),
        ({"keep_for": "8w"}, False, 0),
        ({"keep_for": "2M"}, False, 0),
        ({"keep": 1}, False, 2),
        ({}, True, 0),
    ],
)
def test_new_backup_deletes_those_beyond_keep_or_keep_for(directory, monkeypatch, options, is_begun, removed):
    *older, new = (create_backup(directory, int(time.time() / HOUR) - 24 * days) for days in (30, 1, 0))
    monkeypatch.setattr(planning, "plan_backup", Mock(return_value=(new, is_begun)))
    monkeypatch.setattr(take, "save_planned_backup", Mock(return_value=new))
    lines = list[str]()
    files = directory.list_files()
    checked = run.make_backup(directory, Mock(), replace(OPTIONS, **options), print, check_mode=True)
    assert directory.list_files() == files
    result = run.make_backup(directory, Mock(), replace(OPTIONS, **options), lines.append)
    assert result == checked
    assert all(name in str(lines) for name in result.removed)
    assert result == (new, is_begun, [backup.name for backup in reversed(older[:removed])], [])
    assert len(read_all_backups(directory)) == 3 - removed and len(lines) == is_begun + removed


def test_backup_option_tables_refuses_a_name_without_its_database():
    request = run.parse_backup_request(replace(OPTIONS, tables=["shop.public.orders", "shop.crm.people"]))
    assert request.tables == ("shop.orders", "shop.crm.people")
    with refuses_option("tables", "'orders'"):
        run.parse_backup_request(replace(OPTIONS, tables=["orders"]))


def make_steps(directory, monkeypatch, *reaches):
    """Let a run make backups that reach back to these times."""
    steps = (
        create_backup(directory, int(time.time() / HOUR) + hour, reaches=each) for hour, each in enumerate(reaches)
    )
    monkeypatch.setattr(planning, "plan_backup", lambda *_arguments: (next(steps), True))
    monkeypatch.setattr(take, "save_planned_backup", lambda *arguments, **_options: arguments[2])
    return run.make_backup(directory, Mock(), OPTIONS, print)


def test_run_makes_backups_until_one_has_all_values_and_keeps_only_that(directory, monkeypatch):
    result = make_steps(directory, monkeypatch, "2026-03", "2026-02", "")
    assert read_all_backups(directory) == [result.backup]
    assert (result.backup.reaches, result.removed) == ("", [])


def test_run_fails_if_its_backups_reach_no_further_back(directory, monkeypatch):
    with fails_with("stalled", "2026-03"):
        make_steps(directory, monkeypatch, *["2026-03"] * 6)
