# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Devices, settings and functions that a restore must not bring back in silence, or not at all."""

from dataclasses import replace

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.restoring import restore, restore_plan
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.schema.functions_and_triggers import (
    StoredProgram,
)

from tests.support.backup.contents import create_time_series
from tests.support.failures import fails_with

pytestmark = [pytest.mark.thorough, pytest.mark.subjects("restores"), pytest.mark.part("backups-restores")]
ROW = "('2026-01-01', 1, {}, '', 1, 'the great hall', 2)"
UNSAFE = {"ts.raftlog_combine_wal.enabled": "true", "ts.raft_log.sync_period": "10s"}


@pytest.fixture
def node(alone):
    alone.require_product("such limits and settings")
    return alone


def change_catalogue(backup, **changes):
    return replace(backup, catalogue=replace(backup.catalogue, **changes))


def restore_as_copy(node, place, backup, **how):
    plan = replace(restore_plan.plan_restore(backup, {"plant": "again"}, None, ["settings"]), **how)
    return restore.restore_backup(node.session, place, plan, 2, print)


def test_rebuild_names_a_refused_device_before_it_opens(node, place):
    node.run(f"INSERT INTO {create_time_series(node, 'plant')} VALUES {ROW.format(1)}")
    backup = node.back_up(place)
    [table] = backup.catalogue.items
    narrow = change_catalogue(backup, items=(replace(table, create=table.create.replace("(30)", "(3)")),))
    [problem] = restore_as_copy(node, place, narrow, history_later=True).unfinished.values()
    assert "again.meters has 1 device with other tags than in the backup (such as device 1)" in problem
    assert "too long" in problem


def test_rows_with_the_same_time_and_device_come_back_with_their_setting(node, place):
    node.run("SET CLUSTER SETTING ts.dedup.rule = 'keep.experimental'")
    node.run(f"INSERT INTO {create_time_series(node, 'plant')} VALUES {ROW.format(1)}, {ROW.format(2)}")
    backup = node.back_up(place)
    node.run("SET CLUSTER SETTING ts.dedup.rule = DEFAULT")
    restore_as_copy(node, place, backup)
    assert node.value("SELECT count(*) FROM again.meters") == 2


@pytest.mark.parametrize(("level", "left_out"), [(1, list(UNSAFE)), (2, [])], ids=["sync", "fast"])
def test_settings_that_void_the_durability_are_left_out_unless_it_is_fast(node, place, level, left_out):
    node.run("CREATE DATABASE plant", f"SET CLUSTER SETTING ts.wal.wal_level = {level}")
    backup = change_catalogue(node.back_up(place), settings=[{"name": name, "value": UNSAFE[name]} for name in UNSAFE])
    assert list(restore_as_copy(node, place, backup).left_out) == [f"cluster setting {name}" for name in left_out]
    assert node.value("SELECT count(*) FROM system.settings WHERE name LIKE 'ts.raft%'") == 2 - len(left_out)


def test_table_that_calls_a_refused_function_is_named_with_that_cause(node, place):
    node.create_database("plant", "notes")
    backup = node.back_up(place)
    [table] = backup.catalogue.items
    checked = replace(table, create=table.create.replace("NOT NULL", "NOT NULL CHECK (half(id) > 0)", 1))
    create = "CREATE FUNCTION half (a INT8) RETURNS INT8 LANGUAGE LUA BEGIN 'no Lua' END"
    broken = change_catalogue(backup, items=(checked,), programs=(StoredProgram("function", "half", (), create),))
    with fails_with("differs", "function half was refused"):
        restore_as_copy(node, place, broken)
