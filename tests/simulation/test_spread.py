# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""The cluster setting that lets the database split and replicate the ranges of small time series tables."""

from dataclasses import replace

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state import look
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.journal import Journal
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.stuck_ranges import SPLIT_INTERVAL
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.steps.spread import (
    set_range_split_setting_once,
)

from tests.support.cluster.factories import JOURNAL, ids, live, plan, spec
from tests.support.cluster.runs import refused, run_once
from tests.support.cluster.single_steps import context_with_settings

TABLES = ("plant.states", "shop.events")


def test_split_setting_is_corrected_once_per_cluster(world):
    """Check mode only shows the change. A value that a user sets later stays."""
    world.settings[SPLIT_INTERVAL] = "10"
    world.forget_settings()
    checked = run_once(world, check=True)
    assert checked["steps"] == ["spread"] and world.settings[SPLIT_INTERVAL] == "10"
    assert f"setting/{SPLIT_INTERVAL}: 0" in checked["diff"]["after"]
    result = run_once(world)
    assert result["steps"] == ["spread"] and world.settings[SPLIT_INTERVAL] == "0"
    assert any("from 10 to 0" in line for line in result["progress"]) and world.journal.settings == JOURNAL.settings
    world.settings[SPLIT_INTERVAL] = "10"
    assert run_once(world)["steps"] == [] and world.settings[SPLIT_INTERVAL] == "10"


def test_restart_corrects_the_split_setting_before_it_checks_gates(world, monkeypatch):
    """Otherwise, the gates would refuse the restart forever."""
    world.settings[SPLIT_INTERVAL] = "10"
    world.forget_settings()
    monkeypatch.setattr(look, "_read_time_series_ranges", lambda _engine: {1: TABLES})
    world.ranges[1] = {1}
    checked = run_once(world, options={"cache": "1GiB"}, check=True)
    assert checked["steps"][:2] == ["spread", "reconfigure/kw-2"]
    gate = next(item for item in checked["plan"]["gates"] if item["name"] == "ranges_underreplicated")
    assert gate["waits"] and not gate["holds"]
    run_once(world)
    assert world.settings[SPLIT_INTERVAL] == "0"
    world.settings[SPLIT_INTERVAL] = "10"  # set by a user
    with refused("ranges_underreplicated", "Range 1 "):
        run_once(world, options={"cache": "1GiB"}, check=True)


def test_database_without_the_split_setting_is_not_changed(world):
    world.forget_settings()
    assert run_once(world)["steps"] == ["spread"] and SPLIT_INTERVAL not in world.settings
    assert run_once(world)["steps"] == []


def test_split_setting_of_a_single_node_is_not_corrected():
    uncorrected = replace(JOURNAL, settings={})
    assert ids(plan(live(journal=uncorrected))) == ["spread"]
    assert ids(plan(live(1, options=spec(single_node=True, replicas=1), journal=uncorrected))) == []


@pytest.mark.parametrize(
    ("state", "is_set"),
    [
        pytest.param(live(journal=Journal()), True, id="new-cluster"),
        pytest.param(live(), False, id="set-before"),
        pytest.param(live(1, options=spec(single_node=True), journal=Journal()), False, id="single-node"),
    ],
)
def test_initialization_sets_the_split_setting_of_a_replicated_cluster_once(state, is_set):
    ctx = context_with_settings(state)
    ctx.engine.read_settings = lambda _names: {SPLIT_INTERVAL: "10"}
    set_range_split_setting_once(ctx, state.journal)
    assert ctx.engine.asked == [f"SET CLUSTER SETTING {SPLIT_INTERVAL} = 0"] * is_set
