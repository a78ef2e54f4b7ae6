# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Downgrades and rollbacks that are refused because the older release cannot read the time series, and the warnings
before an upgrade.
"""


import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.gates.gate import select_failed_gates
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.run import planning
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.steps.rollout import restart_gates
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.steps.rollout.way_back import (
    explain_impossible_rollback,
)

from .factories import NEW, live, pod, row, spec
from .living_world import LivingWorld
from .runs import run_once
from .single_steps import context_with_settings
from .world import use_fake_clock


def cluster_with_builds(*builds, **more):
    """Return a cluster whose nodes report these builds."""
    rows = [row(number + 1, number, build=build) for number, build in enumerate(builds)]
    return live(len(builds), nodes=rows, **more)


OLDER = ("V3.1.0",) * 3
SAME = ("V3.2.1",) * 3
PERIOD = "ts.raft_log.sync_period"


WAS, NOW = "kwdb/kwdb:3.1.0", "kwdb/kwdb:3.2.1"


def add_time_series_tables(ctx, *tables):
    """Add time series tables to the run's cluster."""
    rows = [{"database_name": "plant", "table_name": name} for name in tables]
    ctx.engine.run_query = lambda statement: rows if "TS_RANGE" in statement else []  # type: ignore[method-assign]
    return ctx


def cluster_with_canary(*last_build, **last_pod):
    """Return a cluster of three nodes with 3.1.0, in which the last one runs 3.2.1, or has tried to start with it."""
    pods = [pod(0, image=WAS), pod(1, image=WAS), pod(2, image=NOW, revision="r2", **last_pod)]
    return cluster_with_builds("V3.1.0", "V3.1.0", *last_build, options=spec(image=NOW), pods=pods)


RUNNING = cluster_with_canary("V3.2.1")
CRASHED = cluster_with_canary(ready=False, waiting=("CrashLoopBackOff", "back-off"), restarts=2)
UNPULLED = cluster_with_canary(ready=False, waiting=("ImagePullBackOff", "back-off"))


@pytest.mark.parametrize(
    ("case", "state", "image", "refuses"),
    [
        ("downgrade", cluster_with_builds(*SAME, options=spec(image=NOW)), WAS, ["version_path"]),
        ("downgrade after a canary", RUNNING, WAS, ["version_path"]),
        ("downgrade after the first pod crashed", CRASHED, WAS, ["series_readable"]),
        ("downgrade after a failed image pull", UNPULLED, WAS, []),
        (
            "downgrade to a release with the same format",
            cluster_with_builds(*("V3.2.2",) * 3, options=spec(image=NEW)),
            NOW,
            [],
        ),
        ("upgrade continued", RUNNING, NOW, []),
        ("upgrade continued after a crash", CRASHED, NOW, []),
    ],
)
def test_downgrade_is_refused_if_time_series_would_be_unreadable(case, state, image, refuses):
    for tables, names in ((["meters"], refuses), ([], [])):  # without time series, nothing prevents a downgrade
        ctx = add_time_series_tables(
            context_with_settings(state, image=image, settings={"version": "20.1-3", PERIOD: "0s"}), *tables
        )
        found = select_failed_gates(restart_gates.check_version_change_allowed(ctx))
        assert [gate.name for gate in found if gate.name != "setting_lasts"] == names, case


def test_refused_downgrade_names_the_time_series_that_the_older_release_cannot_read_and_the_alternatives():
    ctx = context_with_settings(cluster_with_builds(*SAME), image=WAS, settings={"version": "20.1-3"})
    add_time_series_tables(ctx, "meters", "states", "a", "b", "c")
    (found,) = select_failed_gates(restart_gates.check_version_change_allowed(ctx))
    causes = ("version update type: 11", "block version 2", "plant.meters, plant.states, plant.a and 2 more")
    assert all(part in found.sentence for part in (*causes, "image to kwdb/kwdb:3.2.1", "restore a backup"))


def test_downgrade_is_refused_if_it_is_unknown_whether_time_series_exist():
    ctx = context_with_settings(live(), image="kwdb/kwdb:3.2.0", setting_age="broken", settings={"version": "20.1-3"})
    assert "time series" in select_failed_gates(restart_gates.check_version_change_allowed(ctx))[0].sentence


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
        state = cluster_with_builds(
            *OLDER[:2], "V" + image.partition(":")[2], options=spec(image=WAS)
        )  # after a canary
        return planning.plan_deployment(
            add_time_series_tables(context_with_settings(state, image=image, **requested), *tables), is_first=True
        ).warnings

    (found,) = warnings(NOW, "meters")
    assert all(word in found for word in words)
    assert warnings(NOW) == warnings("kwdb/kwdb:3.1.1", "meters") == ()


@pytest.mark.parametrize(("state", "may_try"), [(RUNNING, False), (CRASHED, True)])
def test_rollback_after_the_newer_release_has_only_crashed_is_offered_as_a_waiver(state, may_try):
    """The pods are read again first, because the failed one may have started since the last look."""
    ctx = add_time_series_tables(context_with_settings(UNPULLED), "meters")
    ctx.refresh_observed_state = lambda: setattr(ctx, "observed", state)  # type: ignore[method-assign, assignment, return-value]
    obstacle = explain_impossible_rollback(ctx, WAS)
    assert "plant.meters" in obstacle and ("waive series_readable. If kw-2 then" in obstacle) is may_try


@pytest.mark.parametrize(("value", "warned"), [("2", True), ("3", False), (None, False)])
def test_upgrade_warns_of_a_setting_whose_value_gets_another_meaning(value, warned):
    ctx = context_with_settings(cluster_with_builds(*OLDER, options=spec(image=WAS)), image=NOW)
    rows = [{"value": value}] if value else []
    ctx.engine.run_query = lambda statement: rows if "ts.compress.stage" in statement else []  # type: ignore[method-assign]
    text = "ts.compress.stage is 2. From 3.2 on 3 means the same: set it after the upgrade, also in settings."
    assert planning.plan_deployment(ctx, is_first=True).warnings == ((text,) if warned else ())


def test_warnings_about_an_upgrade_are_collected_once_and_only_before_an_upgrade(monkeypatch):
    world, calls = LivingWorld(use_fake_clock(monkeypatch)), []
    monkeypatch.setattr(planning.upgrade_warnings, "list_upgrade_warnings", lambda ctx: calls.append(ctx) or ())
    run_once(world, options={"restart_id": "7"}, check=True)
    assert calls == []
    run_once(world, options={"image": NEW})
    assert len(calls) == 1
