# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Equal counts prove nothing if each replica has crashed, or was copied after a crash."""

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.doubtful_crashes import (
    list_doubtful_crashes,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.times import to_unix_time
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._engine.replica_counts import Layout, SeriesRange
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._engine.series_log import Event, NodeLog, Span

from tests.support.cluster.factories import NAMES, live, pod, row, spec

CRASH = "2026-11-23T08:55:00Z"  # five minutes before each pod's container has started
METERS = SeriesRange(1, "plant.meters", Span(78), frozenset({1, 2, 3}))


def list_crashes(crashed=(1,), seconds_to_copies=(10, 20), build="V3.2.1", durability="sync", accepted="", old=()):
    pods = [pod(node - 1, restarts=int(node in crashed)) for node in METERS.nodes]
    for item in (pods[node - 1] for node in crashed):
        item["status"]["containerStatuses"][0]["lastState"] = {"terminated": {"finishedAt": CRASH}}
    for node in old:
        pods[node - 1]["status"]["containerStatuses"][0]["state"] = {"running": {"startedAt": "2026-11-23T08:00:00Z"}}
    nodes = [row(node, node - 1, build=build) for node in METERS.nodes]
    observed = live(options=spec(durability=durability), pods=pods, nodes=nodes)
    observed = observed.with_replaced_objects(
        ConfigMap={NAMES.journal: {"data": {"wrong-values-accepted-until": accepted}}}
    )
    copies = [Event(to_unix_time(CRASH) + seconds, "", METERS.span) for seconds in seconds_to_copies]
    logs = {node: NodeLog(received=(copy,)) for node, copy in enumerate(copies, 2)}
    return list_doubtful_crashes(observed, Layout((METERS,)), logs)


@pytest.mark.parametrize(
    "case",
    [
        {},
        {"crashed": (1, 2, 3), "seconds_to_copies": ()},
        {"crashed": (1, 2), "seconds_to_copies": ()},
        {"accepted": "2026-11-23T08:00:00Z"},
    ],
)
def test_range_without_a_replica_from_before_the_crash_is_unknown(case):
    assert list_crashes(**case) == [to_unix_time(CRASH)]


@pytest.mark.parametrize(
    "case",
    [
        {"crashed": ()},
        {"seconds_to_copies": ()},
        {"crashed": (1, 2), "seconds_to_copies": (), "old": (3,)},
        {"seconds_to_copies": (10, -10)},
        {"seconds_to_copies": (10,)},
        {"build": "V3.2.2"},
        {"durability": "fast"},
        {"accepted": CRASH},
    ],
)
def test_counts_are_trusted_otherwise(case):
    assert list_crashes(**case) == []
