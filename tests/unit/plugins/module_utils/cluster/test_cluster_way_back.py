# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Downgrades and rollbacks that are refused because the older release cannot read the time series, and the warnings
before an upgrade.
"""

import re

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.gates.gate import select_failed_gates
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.run import planning
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.steps.rollout import restart_gates
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.steps.rollout.way_back import (
    explain_impossible_rollback,
)

from .factories import NEW, cluster_with_builds, live, pod
from .single_steps import context_with_settings

WAS, NOW = "kwdb/kwdb:3.1.0", "kwdb/kwdb:3.2.1"
SETTINGS = {"version": "20.1-3", "ts.raft_log.sync_period": "0s"}


def context_with_series(state, tables, **how):
    """Return the context of a run on a cluster that has these time series tables."""
    ctx = context_with_settings(state, settings=SETTINGS, **how)
    rows = [{"database_name": "plant", "table_name": name} for name in tables]
    ctx.engine.run_query = lambda statement: rows if "TS_RANGE" in statement else []
    return ctx


def failed_version_gates(ctx):
    return select_failed_gates(restart_gates.check_version_change_allowed(ctx))


def cluster_with_canary(*last_build, **last_pod):
    """Return a cluster of three nodes with 3.1.0, in which the last one runs 3.2.1, or has tried to start with it."""
    pods = [pod(0, image=WAS), pod(1, image=WAS), pod(2, image=NOW, revision="r2", **last_pod)]
    return cluster_with_builds("V3.1.0", "V3.1.0", *last_build, image=NOW, pods=pods)


RUNNING = cluster_with_canary("V3.2.1")
CRASHED = cluster_with_canary(ready=False, waiting=("CrashLoopBackOff", "back-off"), restarts=2)
UNPULLED = cluster_with_canary(ready=False, waiting=("ImagePullBackOff", "back-off"))


@pytest.mark.parametrize(
    ("state", "image", "refuses"),
    [
        pytest.param(live(), WAS, ["version_path"], id="downgrade"),
        pytest.param(RUNNING, WAS, ["version_path"], id="after-a-canary"),
        pytest.param(CRASHED, WAS, ["series_readable"], id="after-the-first-pod-crashed"),
        pytest.param(UNPULLED, WAS, [], id="after-a-failed-image-pull"),
        pytest.param(cluster_with_builds("V3.2.2", "V3.2.2", "V3.2.2", image=NEW), NOW, [], id="same-format"),
        pytest.param(RUNNING, NOW, [], id="upgrade-continued"),
        pytest.param(CRASHED, NOW, [], id="upgrade-continued-after-a-crash"),
    ],
)
def test_downgrade_is_refused_if_time_series_would_be_unreadable(state, image, refuses):
    for tables, names in ((["meters"], refuses), ([], [])):  # without time series, nothing prevents a downgrade
        found = failed_version_gates(context_with_series(state, tables, image=image))
        assert [gate.name for gate in found if gate.name != "setting_lasts"] == names


def test_refused_downgrade_names_the_time_series_that_the_older_release_cannot_read_and_the_alternatives():
    (found,) = failed_version_gates(context_with_series(live(), ["meters", "states", "a", "b", "c"], image=WAS))
    causes = ("version update type: 11", "block version 2", "plant.meters, plant.states, plant.a and 2 more")
    assert all(part in found.sentence for part in (*causes, "image to kwdb/kwdb:3.2.1", "restore a backup"))


def test_downgrade_is_refused_if_it_is_unknown_whether_time_series_exist():
    ctx = context_with_settings(live(), image="kwdb/kwdb:3.2.0", setting_age="broken", settings=SETTINGS)
    assert "series" in failed_version_gates(ctx)[0].sentence


@pytest.mark.parametrize(
    ("requested", "words"),
    [
        ({}, ["from 3.1.0 to 3.2.1", "plant.meters"]),
        ({"pause_after": 1}, ["queries on time series"]),
        ({"on_failure": "rollback"}, ["on_failure=rollback"]),
    ],
)
def test_upgrade_warns_if_time_series_will_prevent_a_downgrade(requested, words):
    def warnings(image, *tables):
        after_a_canary = cluster_with_builds("V3.1.0", "V3.1.0", "V" + image.partition(":")[2], image=WAS)
        ctx = context_with_series(after_a_canary, tables, image=image, **requested)
        return planning.plan_deployment(ctx, is_first=True).warnings

    (found,) = warnings(NOW, "meters")
    assert all(word in found for word in words)
    assert warnings(NOW) == warnings("kwdb/kwdb:3.1.1", "meters") == ()


@pytest.mark.parametrize(("state", "may_try"), [(RUNNING, False), (CRASHED, True)])
def test_rollback_after_the_newer_release_has_only_crashed_is_offered_as_a_waiver(state, may_try):
    """The pods are read again first, because the failed one may have started since the last look."""
    ctx = context_with_series(UNPULLED, ["meters"])
    ctx.refresh_observed_state = lambda: setattr(ctx, "observed", state)
    obstacle = explain_impossible_rollback(ctx, WAS)
    assert "plant.meters" in obstacle and bool(re.search("waive series_readable.* kw-2 ", obstacle)) is may_try


@pytest.mark.parametrize(("value", "warned"), [("2", True), ("3", False), (None, False)])
def test_upgrade_warns_of_a_setting_whose_value_gets_another_meaning(value, warned):
    ctx = context_with_settings(cluster_with_builds("V3.1.0", "V3.1.0", "V3.1.0", image=WAS), image=NOW)
    rows = [{"value": value}] if value else []
    ctx.engine.run_query = lambda statement: rows if "ts.compress.stage" in statement else []
    warnings = planning.plan_deployment(ctx, is_first=True).warnings
    assert len(warnings) == warned
    assert all(re.match(r"ts.compress.stage is 2\. .* 3\.2 on 3 ", text) for text in warnings)
