# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Equal counts prove nothing if each replica has crashed, or was copied after a crash."""

import itertools

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.doubtful_crashes import (
    find_lossy_crashes,
    list_doubtful_crashes,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.times import format_utc
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._engine.replica_counts import Layout, SeriesRange
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._engine.series_log import (
    Event,
    Kill,
    NodeLog,
    Span,
    build_events_script,
    parse_events,
)

from tests.support.cluster.factories import NAMES, live, row, spec
from tests.support.cluster.series_logs import SeriesLog

RESTART = 1_700_000_000
METERS = SeriesRange(1, "plant.meters", Span(78), frozenset({1, 2, 3}))


def observe(build="V3.2.1", durability="sync", entries=None):
    observed = live(
        options=spec(durability=durability), nodes=[row(node, node - 1, build=build) for node in METERS.nodes]
    )
    return observed.with_replaced_objects(ConfigMap={NAMES.journal: {"data": entries or {}}})


def list_crashes(crashed=(1,), seconds_to_copies=(10, 20), entries=None):
    copies = {node: (Event(RESTART + seconds, "", METERS.span),) for node, seconds in enumerate(seconds_to_copies, 2)}
    kills = dict.fromkeys(crashed, (Kill(RESTART + 0.5, is_level_known=True, is_early_release=True),))
    logs = {node: NodeLog(received=copies.get(node, ()), kills=kills.get(node, ())) for node in METERS.nodes}
    return list_doubtful_crashes(observe(entries=entries), Layout((METERS,)), logs)


@pytest.mark.parametrize(
    "case",
    [
        {},
        {"crashed": (1, 2, 3), "seconds_to_copies": ()},
        {"entries": {"crashes-harmless-until": format_utc(RESTART - 1)}},
    ],
)
def test_range_without_a_replica_from_before_the_crash_is_unknown(case):
    assert list_crashes(**case) == [RESTART]


@pytest.mark.parametrize(
    "case",
    [
        {"crashed": ()},
        {"crashed": (1, 2), "seconds_to_copies": ()},
        {"seconds_to_copies": (10, -10)},
        {"seconds_to_copies": (10,)},
        {"entries": {"wrong-values-accepted-until": format_utc(RESTART)}},
        {"entries": {"crashes-harmless-until": format_utc(RESTART)}},
    ],
)
def test_range_with_a_witness_or_a_settled_crash_is_trusted(case):
    assert list_crashes(**case) == []


@pytest.mark.parametrize(
    "text",
    ["Recover fail. Now Reset ALL WAL.", "Failed to ReadWALLogFromLastCheckpoint from vgroup : 3, Now reset WAL."],
)
def test_discarded_log_is_lossy_in_any_release_and_mode(text):
    log = SeriesLog(lambda: RESTART).starts().add("ts_engine.cpp:382", text, "E")
    events = parse_events(log.run_script(build_events_script(20)))
    assert (find_lossy_crashes(observe("V3.2.2", "fast"), {1: events}), events.failed_writes) == ({1: [RESTART]}, ())


def run_in_sync(log, release="3.2.1"):
    return log.starts(release).gets_wal_level(1).checkpoints()


@pytest.mark.parametrize(
    ("write_earlier_process", "cluster", "is_lossy"),
    [
        (run_in_sync, {}, True),
        (run_in_sync, {"durability": "fast"}, True),
        (run_in_sync, {"build": "V3.2.2"}, True),
        (lambda log: run_in_sync(log).add("db.cpp:1289", "TSClose").begins_checkpoint(), {}, True),
        (lambda log: log.checkpoints(), {}, True),
        (lambda log: run_in_sync(log.checkpoints()).closes(), {"durability": "fast"}, True),
        (lambda log: run_in_sync(log.checkpoints()).closes(), {"build": "V3.2.2"}, True),
        (lambda log: log.checkpoints().starts("3.2.1").closes(), {"durability": "fast"}, False),
        (lambda log: log.checkpoints().closes(), {}, False),
        (lambda log: log, {}, False),
        (lambda log: log.starts("3.2.1").checkpoints(), {}, False),
        (lambda log: run_in_sync(log).closes(), {}, False),
        (lambda log: run_in_sync(log).gets_wal_level(2), {}, False),
        (lambda log: run_in_sync(log, "3.2.2"), {"build": "V3.2.2"}, False),
    ],
)
def test_process_is_lossy_if_an_early_release_ends_at_level_1_without_closing(write_earlier_process, cluster, is_lossy):
    log = write_earlier_process(SeriesLog(itertools.count(RESTART).__next__))
    log.starts(cluster.get("build", "V3.2.1")[1:]).gets_wal_level(1)
    events = parse_events(log.run_script(build_events_script(20)))
    assert (bool(find_lossy_crashes(observe(**cluster), {1: events})), events.failed_writes) == (is_lossy, ())
