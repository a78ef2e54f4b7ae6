# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""What `status` says about a power failure, and about writes that wait for the disk."""

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.power_failure import (
    Mount,
    Syncing,
    describe_waiting_writes,
    judge_power_failure,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._engine.durability import (
    SETTINGS,
    SYNC_FILES,
    WAL_LEVEL,
)

from tests.support.cluster.factories import live, pod, spec, statefulset
from tests.support.cluster.world import SERIES_DEFAULTS

SYNC_SETTINGS = SETTINGS["sync"]


@pytest.mark.parametrize(
    ("durability", "settings", "levels", "synced", "words"),
    [
        ("sync", SYNC_SETTINGS, "111", True, "every node syncs"),
        (None, SERIES_DEFAULTS, "222", False, "soon after a start all of them"),
        ("journal", SETTINGS["journal"], "333", None, "could not be asked"),
        (None, SERIES_DEFAULTS | {SYNC_FILES: "true"}, "222", False, "damage all stores. Set durability to"),
        (None, SYNC_SETTINGS, "111", False, "once a pod has restarted"),
        (None, SYNC_SETTINGS, "121", False, "not in force on kw-1. Set durability to"),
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
    risk = judge_power_failure(live(options=options, pods=pods), Syncing(settings, {}), level_by_pod)
    assert risk.synced is synced
    assert words in risk.why


def test_release_without_time_series_gets_no_verdict():
    assert judge_power_failure(live(), Syncing({}, {}), {}) is None


@pytest.mark.parametrize(
    ("file_system", "options", "obstacle"),
    [
        ("ext4", "rw,relatime,nodioread_nolock,nodelalloc,data=journal", ""),
        ("ext4", "rw,relatime,journal_checksum", "ext4 without data=journal"),
        ("ext4", "rw,nobarrier,data=journal", "ext4 with nobarrier"),
        ("ext3", "rw,data=journal", "ext3"),
    ],
)
def test_only_ext4_that_journals_and_flushes_suits_the_mode_journal(file_system, options, obstacle):
    assert Mount(file_system, tuple(options.split(","))).obstacle == obstacle


def test_only_nodes_that_mostly_wait_for_the_disk_are_named_with_the_cure():
    assert describe_waiting_writes({"kw-0": 0.3}) == ""
    assert "on kw-1 (95 %). Send several rows" in describe_waiting_writes({"kw-0": 0.3, "kw-1": 0.95})
