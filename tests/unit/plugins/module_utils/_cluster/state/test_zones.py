# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""The number of replicas and the range size that zone configurations set for a range (for parsing of constraints,
see ranges).
"""

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.ranges import Constraint, Range
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.zones import (
    has_partition_replica_counts,
)

from tests.support.cluster.factories import health_from_tables, range_row


def zone_row(name, replicas=None, *settings, **place):
    """Return a zone as a row of the engine's view, which has no inherited settings (recorded from the engine).

    Args:
        name: `DATABASE.TABLE`, `DATABASE.`, or the name of a zone of system ranges.
        place: Its index and partition.
    """
    count = [] if replicas is None else [f"num_replicas = {replicas}"]
    config = ",\n\t".join((*count, *settings, "lease_preferences = '[[+region=z]]'"))
    database, dot, table = name.partition(".")
    names = {"database_name": database, "table_name": table} if dot else {"range_name": name}
    row = {"target": name, "raw_config_sql": f"ALTER … CONFIGURE ZONE USING\n\t{config}"}
    return {**row, **dict.fromkeys(("range_name", "database_name", "table_name")), **names, **place}


COUNTS = {"default": 3, "meta": 5, "liveness": 6, "system": 7, "timeseries": 8, "bank.": 9, "bank.accounts": 1}
ZONES = [zone_row(name, count) for name, count in COUNTS.items()]


@pytest.mark.parametrize(
    ("start", "database", "table", "wanted"),
    [
        ("/Min", "", "", 5), ("", "", "", 5), ("/Meta2/x", "", "", 5), ("/System/NodeLiveness", "", "", 6), ("/System/NodeLivenessMax", "", "", 7),
        ("/System/tsd", "", "", 8), ("/System/\"x\"", "", "", 7), ("/Table/11", "", "", 3), ("/Table/60", "bank", "accounts", 1),
        ("/Table/61", "bank", "other", 9), ("/Table/63", "bank", "", 9), ("/Table/62", "shop", "orders", 3), (None, None, None, 5),
    ],
)  # fmt: skip
def test_wanted_replicas_of_a_range_come_from_its_zone(start, database, table, wanted):
    found = health_from_tables(zones=ZONES, ranges_no_leases=[range_row("{1,2,13}", start, database, table)])
    name = ".".join(filter(None, (database, table)))
    assert found.ranges == (Range(7, name, frozenset({1, 2, 13}), wanted),)


@pytest.mark.parametrize(
    ("own", "of_database", "of_default", "count"),
    [(3, 5, 7, 3), (None, 5, 7, 5), (None, None, 7, 7), (None, None, None, 3)],
)
def test_zone_inherits_the_number_of_replicas(own, of_database, of_default, count):
    inherited = [zone_row("bank.", of_database), zone_row("default", of_default)]
    zones = [zone_row("bank.accounts", own, "constraints = '[+region=a]'"), *inherited]
    assert [item.count for item in health_from_tables(zones=zones).constraints] == [count]


POINTS = [
    {"table_id": "79", "name": "p_low", "hash_value": "(0) TO (400)"},
    {"table_id": "80", "name": "p_low", "hash_value": "(0)"},
    {"table_id": "79", "name": "p_odd", "hash_value": "(800), (1200)"},
]


@pytest.mark.parametrize(
    ("start", "wanted"),
    [("79", 5), ("80", 5), ("79/400", 3), ("79/800", 1), ("79/801", 3), ("79/1200", 1), ("79/1600", 3)],
)
def test_replica_count_of_a_partition_applies_only_to_its_ranges(start, wanted):
    zones = [zone_row("plant.meters", 5, partition_name="p_low"), zone_row("plant.meters", 1, partition_name="p_odd")]
    rows = [range_row("{1}", f"/Table/{start}", "plant", "meters")]
    (found,) = health_from_tables(zones=zones, partitions=POINTS, ranges_no_leases=rows).ranges
    assert found.desired_replicas == wanted


@pytest.mark.parametrize(("count", "wanted"), [(1, 1), (5, 3)])
def test_lowest_possible_count_applies_if_the_partition_of_a_range_is_unknown(count, wanted):
    """Keys of a relational table do not tell the partition."""
    rows = [range_row("{1}", '/Table/79/1/"a"', "plant", "meters")]
    found = health_from_tables(zones=[zone_row("plant.meters", count, partition_name="p_low")], ranges_no_leases=rows)
    assert found.ranges[0].desired_replicas == wanted


def test_replica_count_of_an_index_applies_only_to_its_ranges():
    zones = [
        zone_row("bank.accounts", 5),
        zone_row("bank.accounts", None, "gc.ttlseconds = 600"),
        zone_row("bank.accounts", 7, index_name="by_name"),
    ]
    rows = [{**range_row("{1}", "/Table/60"), "index_name": name} for name in ("by_name", "")]
    assert [item.desired_replicas for item in health_from_tables(zones=zones, ranges_no_leases=rows).ranges] == [7, 5]


def test_constraints_are_read_from_zones():
    zones = [
        zone_row("default", 3, "constraints = '[]'"),
        zone_row("bank.", 5, "constraints = '[+region=a]'"),
        zone_row("bank.accounts", None, "constraints = '{+region=a: 1, +region=b: 2}'"),
        {**zone_row("bank.", 1, "constraints = '[+region=c]'"), "target": None},
    ]
    assert health_from_tables(zones=zones).constraints == (
        Constraint("bank.", ("region=a",), 5, (), True),
        Constraint("bank.accounts", ("region=a",), 1),
        Constraint("bank.accounts", ("region=b",), 2),
        Constraint("a zone", ("region=c",), 1, (), True),
    )


def test_zones_need_partitions_only_if_one_of_them_sets_a_replica_count():
    assert has_partition_replica_counts([zone_row("plant.meters", 5, partition_name="p_low")])
    assert not has_partition_replica_counts([zone_row("plant.meters", 5), zone_row("plant.meters", partition_name="p")])
