# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""A node that is killed at a dangerous moment can have wrong values in any time series."""

from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state import replica_damage
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.replica_check import (
    build_options_of_restore,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._engine.replica_counts import Layout, SeriesRange
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._engine.series_log import (
    Event,
    NodeLog,
    Span,
    Transfer,
)

from tests.support.cluster.factories import live

METERS = SeriesRange(1, "plant.meters", Span(78), frozenset({1, 2, 3}))
PUMPS = SeriesRange(2, "works.pumps", Span(79), frozenset({1, 2, 3}))


def build_layout(*ranges):
    return Layout(ranges, {item.span.table_id: item.table for item in ranges})


def find_faults(layout):
    log = NodeLog(risky_starts=(Event(100.0, "a range had left it", METERS.span),))
    return replica_damage.find_faults_in_log(1, log, layout, may_mix_devices=True)


def find_sound_nodes(findings, layout):
    in_force = replica_damage.select_findings_in_force(findings, live(), layout)
    return replica_damage.find_sound_nodes(in_force, live(), layout)


def test_other_tables_are_suspect_too_and_stay_so_without_the_first_one():
    layout = build_layout(METERS, PUMPS)
    findings = find_faults(layout)
    assert find_sound_nodes(findings, layout) == {METERS: {2, 3}, PUMPS: {2, 3}}
    assert find_sound_nodes(findings, build_layout(PUMPS)) == {PUMPS: {2, 3}}


def test_table_that_was_dropped_before_the_first_check_counts_too():
    layout = build_layout(PUMPS)
    assert find_sound_nodes(find_faults(layout), layout) == {PUMPS: {2, 3}}


def test_copy_of_another_table_from_the_killed_node_is_suspect():
    layout = build_layout(METERS, PUMPS)
    transfers = {1: [Transfer(200.0, PUMPS.span, is_sent=True)], 2: [Transfer(201.0, PUMPS.span, is_sent=False)]}
    findings = replica_damage.follow_copies(find_faults(layout), transfers, layout)
    assert find_sound_nodes(findings, layout) == {METERS: {2, 3}, PUMPS: {3}}


def test_many_tables_are_restored_with_their_databases():
    tables = [f"{database}.t{number}" for database in ("a", "b") for number in range(2500)]
    assert build_options_of_restore(tables) == {"restore_databases": "a=a_restored,b=b_restored"}
    assert build_options_of_restore(tables[:1]) == {"restore_tables": "a.t0=a.t0_restored"}
