# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Devices, settings and functions that a restore must not bring back in silence, or not at all."""

import copy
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
UNSAFE = {
    "ts.raftlog_combine_wal.enabled": "true",
    "ts.raft_log.sync_period": "10s",
    "kv.raft_log.disable_synchronization_unsafe": "true",
}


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
    [problem] = list(restore_as_copy(node, place, narrow, history_later=True).unfinished.values())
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
    assert node.value("SELECT count(*) FROM system.settings WHERE name LIKE '__.raft%'") == 3 - len(left_out)


@pytest.mark.parametrize("year", ["0000", "0001", "0300"])
def test_rows_of_a_device_whose_clock_was_never_set_come_back(node, place, year):
    """They are more than a slice, in a full backup and in an incremental one."""
    table = create_time_series(node, "plant")
    times = [
        f"{each}-01-01 00:{minute:02}:{second:02}"
        for each in (year, 2026)
        for minute in range(9)
        for second in range(60)
    ]
    node.run(f"INSERT INTO {table} VALUES {', '.join(ROW.replace('2026-01-01', time).format(1) for time in times)}")
    node.back_up(place)
    node.run(f"INSERT INTO {table} VALUES {ROW.replace('2026', year).format(2)}")
    restore_as_copy(node, place, node.back_up(place))
    query = "SELECT ts::STRING, * FROM {}.meters ORDER BY 1"
    assert node.run(query.format("again")) == node.run(query.format("plant"))


def test_table_that_calls_a_refused_function_is_named_with_that_cause(node, place):
    node.create_database("plant", "notes")
    backup = node.back_up(place)
    [table] = backup.catalogue.items
    checked = replace(table, create=table.create.replace("NOT NULL", "NOT NULL CHECK (half(id) > 0)", 1))
    create = "CREATE FUNCTION half (a INT8) RETURNS INT8 LANGUAGE LUA BEGIN 'no Lua' END"
    broken = change_catalogue(backup, items=(checked,), programs=(StoredProgram("function", "half", (), create),))
    with fails_with("differs", "function half was refused"):
        restore_as_copy(node, place, broken)


def test_text_that_is_not_utf_8_comes_back_in_arrays_and_defaults(node, place):
    gbk = r"b'\xd6\xd0'"
    node.run(
        "CREATE TABLE defaultdb.lists (words STRING[])",
        f"INSERT INTO defaultdb.lists SELECT ARRAY[{gbk}:::STRING, NULL, 'NULL', '', 'a\\\",']",
        "CREATE TS DATABASE p",
        f"CREATE TABLE p.m (ts TIMESTAMPTZ NOT NULL, v INT, s VARCHAR DEFAULT {gbk}) TAGS (d INT NOT NULL) PRIMARY TAGS (d)",
    )
    node.restore(place, node.back_up(place), databases={"defaultdb": "again", "p": "q"})
    assert node.value("SELECT a.words = b.words FROM again.lists AS a, defaultdb.lists AS b")
    assert node.run("SHOW COLUMNS FROM q.m") == node.run("SHOW COLUMNS FROM p.m")


def test_keys_that_are_not_utf_8_divide_a_table_whose_queries_are_distributed(live, place, name):
    live.require_product("distributed queries")
    live.run(
        f"CREATE DATABASE {name}",
        f"CREATE TABLE {name}.t (site STRING, n INT8, PRIMARY KEY (site, n))",
        f"CREATE TABLE {name}.u (site STRING, n INT8, PRIMARY KEY (site, n DESC))",
        *(rf"INSERT INTO {name}.{table} SELECT b'\xd6':::STRING, generate_series(1, 130)" for table in "tu"),
    )
    for first in range(3):  # each node in turn plans the queries
        node = copy.copy(live)
        node.session = lambda _number, _address, first=first: live.session(first)
        backup = node.back_up(place, databases=(name,), reread=first < 2)
        assert [each.found for each in node.restore(place, backup, databases={name: f"{name}_{first}"})] == [130, 130]
