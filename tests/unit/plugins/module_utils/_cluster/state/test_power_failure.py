# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Option `durability`: what it sets, what it leaves alone, and what `status` says about a power failure."""

import subprocess

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan.sync_settings import (
    list_own_sync_settings,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.power_failure import (
    SYNC_FILES,
    SYNC_SETTINGS,
    WAL_LEVEL,
    judge_power_failure,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._engine import start_command

from tests.support.cluster.factories import live, pod, spec, statefulset
from tests.support.cluster.living_world import LivingWorld
from tests.support.cluster.runs import run_once
from tests.support.cluster.stories import NEW, NEWER
from tests.support.cluster.world import SERIES_DEFAULTS


def create_world(clock, **arguments):
    world = LivingWorld(clock, **arguments)
    world.settings |= SERIES_DEFAULTS
    return world


def state_of(world):
    """Return the two settings, and whether the pods would keep them in force."""
    container = world.container
    return {name: world.settings[name] for name in SYNC_SETTINGS}, start_command.has_sync_script(container)


SYNCED, FAST = (SYNC_SETTINGS, True), (SERIES_DEFAULTS, False)


@pytest.mark.parametrize(
    ("options", "state"),
    [
        ({}, SYNCED),
        ({"profile": "trial"}, FAST),
        ({"durability": "fast"}, FAST),
        ({"profile": "trial", "durability": "sync"}, SYNCED),
    ],
)
def test_new_production_cluster_syncs_unless_the_user_chooses(clock, options, state):
    world = create_world(clock, empty=True)
    run_once(world, options=NEW | options)
    assert state_of(world) == state
    assert run_once(world, options=NEW | options | {"strict": True})["steps"] == []


def test_existing_cluster_keeps_its_behaviour_and_is_not_restarted_for_saying_so(clock):
    world = create_world(clock)
    assert run_once(world, options={"durability": "fast"})["steps"] == []
    run_once(world, options={"image": NEWER, "cache": "1GiB"})
    assert state_of(world) == FAST


def test_durability_changes_in_both_directions(clock):
    world = create_world(clock)
    assert run_once(world, options={"durability": "sync"})["steps"][:2] == ["durability", "reconfigure/kw-2"]
    assert state_of(world) == SYNCED
    run_once(world, options={"durability": "fast"})
    assert state_of(world) == FAST
    run_once(world, options={"forget": ("durability",)})
    assert state_of(world) == SYNCED


def test_killed_change_is_completed_or_taken_back_by_a_plain_run(clock, kill_at_each_write):
    for _write, world in kill_at_each_write(
        lambda: create_world(clock), lambda world: run_once(world, options={"durability": "sync"})
    ):
        clock.now += 60  # the lock of the killed run ends
        run_once(world)
        assert state_of(world) in (SYNCED, FAST)


def test_setting_that_was_changed_by_hand_stays(clock):
    world = create_world(clock)
    run_once(world, options={"durability": "sync"})
    world.settings[WAL_LEVEL] = "0"
    assert run_once(world)["steps"] == []
    run_once(world, options={"durability": "fast"})
    assert state_of(world)[0] == {SYNC_FILES: "false", WAL_LEVEL: "0"}


def test_declared_setting_is_left_to_the_user():
    assert list_own_sync_settings(spec(settings={WAL_LEVEL.upper(): None})) == [SYNC_FILES]


@pytest.mark.parametrize(
    ("durability", "settings", "levels", "synced", "words"),
    [
        ("sync", SYNC_SETTINGS, "111", True, "every node syncs"),
        (None, SERIES_DEFAULTS, "222", False, "damage all stores. Set durability=sync"),
        (None, SYNC_SETTINGS, "111", False, "once a pod has restarted"),
        (None, SYNC_SETTINGS, "121", False, "not in force on kw-1. Set durability=sync"),
        ("sync", SYNC_SETTINGS, "112", False, "not in force on kw-2. Pods correct that"),
        ("sync", SYNC_SETTINGS, "11", None, "kw-2 could not be asked"),
        ("sync", SYNC_SETTINGS | {WAL_LEVEL: "2"}, "222", False, "ts.wal.wal_level is 2, not 1"),
        ("sync", SYNC_SETTINGS | {"ts.raftlog_combine_wal.enabled": "true"}, "111", False, "is true, not false"),
        ("sync", {WAL_LEVEL: "1"}, "111", False, "Only KWDB 3.1"),
    ],
)
def test_status_judges_a_power_failure_by_what_the_nodes_do(durability, settings, levels, synced, words):
    options = spec(durability=durability)
    pods = [{**pod(ordinal), "spec": statefulset(options)["spec"]["template"]["spec"]} for ordinal in range(3)]
    level_by_pod = {f"kw-{ordinal}": level for ordinal, level in enumerate(levels)}
    risk = judge_power_failure(live(options=options, pods=pods), settings, level_by_pod)
    assert risk.synced is synced
    assert words in risk.why


def test_release_without_time_series_gets_no_verdict():
    assert judge_power_failure(live(), {}, {}) is None


@pytest.mark.parametrize(("answers", "calls"), [(["cannot dial", "UPDATE 1", "UPDATE 0"], 3), (["SQLSTATE: 42P01"], 1)])
def test_start_script_touches_the_setting_until_the_node_has_it_and_then_syncs(tmp_path, answers, calls):
    (tmp_path / "answers").write_text("\n".join(answers))
    (tmp_path / "kwbase").write_text('#!/bin/sh\necho "$@" >> calls; sed -n "$(wc -l < calls)p" answers\n')
    (tmp_path / "kwbase").chmod(0o700)
    script = start_command.build_sync_script(store="/store", sql_port=5, certs_dir="/certs")
    fakes = 'sleep() { :; }; sync() { echo "$@" > synced; exit; }; '
    subprocess.run(["sh", "-c", f"{fakes}{script} wait", "sh", "./kwbase"], cwd=tmp_path, check=True, timeout=20)
    called = (tmp_path / "calls").read_text().splitlines()
    assert len(called) == calls
    assert called[0].startswith('sql --certs-dir=/certs --host=localhost:5 -e UPDATE system.settings SET "lastUpdated"')
    assert (tmp_path / "synced").read_text() == "-f /store\n"


@pytest.mark.parametrize("security", ["insecure", "generated"])
def test_start_script_does_not_hide_the_start_command(security):
    synced, fast = (
        statefulset(spec(security=security, durability=value))["spec"]["template"]["spec"]["containers"][0]
        for value in ("sync", "fast")
    )
    assert start_command.parse_start_settings(synced) == start_command.parse_start_settings(fast)
    assert start_command.parse_start_command(synced) == start_command.parse_start_command(fast)
