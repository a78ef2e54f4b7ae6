# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Which ranges have enough replicas, what zones require of ranges and nodes, and when copying counts as stalled."""

from __future__ import annotations

from typing import Any

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.ranges import (
    MIN_STALL_SECONDS,
    Constraint,
    Range,
    calculate_stall_timeout,
    find_ranges_lacking_replicas,
    format_ranges,
    format_ranges_by_table,
    needed_replicas,
    parse_constraints,
)
from ansible_collections.kaiwudb.kubernetes.tests.unit.plugins.module_utils.cluster.factories import (
    health_of,
    range_row,
)


@pytest.mark.parametrize(
    ("wanted", "nodes", "kept"),
    [
        (0, 3, 1), (1, 1, 1), (1, 5, 1),
        (2, 1, 2), (2, 2, 2), (2, 3, 2),
        (3, 1, 3), (3, 2, 3), (3, 3, 3), (3, 4, 3), (3, 9, 3),
        (4, 3, 3), (4, 4, 4), (4, 5, 4),  # an even number is kept if there are enough nodes
        (6, 3, 3), (6, 4, 3), (6, 5, 5), (6, 6, 6), (6, 7, 6),
        (5, 1, 3), (5, 2, 3), (5, 3, 3), (5, 4, 3), (5, 5, 5), (5, 6, 5), (5, 9, 5),
        (7, 3, 3), (7, 4, 3), (7, 5, 5), (7, 6, 5), (7, 7, 7), (7, 8, 7),
    ],
)  # fmt: skip
def test_needed_replicas_depend_on_zone_and_number_of_nodes(wanted: int, nodes: int, kept: int) -> None:
    assert needed_replicas(wanted, nodes) == kept


def _range(number: int, *replicas: int, wanted: int = 3) -> Range:
    return Range(number, "bank.accounts", frozenset(replicas), wanted)


def test_one_dead_node_leaves_ranges_underreplicated_and_two_make_them_unavailable() -> None:
    one, other = _range(1, 1, 2, 3), _range(2, 2, 3, 4)
    found = find_ranges_lacking_replicas([one, other], {1, 2, 3, 4}, 4)
    assert (found.total, found.unavailable, found.underreplicated, found.is_complete) == (2, (), (), True)
    without_one = find_ranges_lacking_replicas([one, other], {2, 3, 4}, 4)
    assert (without_one.unavailable, without_one.underreplicated, without_one.is_complete) == ((), (one,), False)
    without_two = find_ranges_lacking_replicas([one, other], {3, 4}, 4)
    assert (without_two.unavailable, without_two.underreplicated) == ((one,), (one, other))


def test_range_without_majority_is_unavailable_even_if_its_zone_wants_one_replica() -> None:
    """The zone was reduced to one replica while its ranges still had two."""
    found = find_ranges_lacking_replicas([_range(1, 1, 2, wanted=1)], {1}, 3)
    assert (len(found.unavailable), found.underreplicated, found.is_complete) == (1, (), False)


def test_half_of_an_even_number_of_replicas_is_no_majority() -> None:
    even, lost = _range(1, 1, 2, 3, 4), _range(2)
    assert find_ranges_lacking_replicas([even, lost], {1, 2}, 4).unavailable == (even, lost)
    assert find_ranges_lacking_replicas([even, lost], {1, 2, 3}, 4).unavailable == (lost,)


def test_three_replicas_are_enough_for_a_zone_of_five_until_there_are_five_nodes() -> None:
    item = _range(1, 1, 2, 3, wanted=5)
    assert find_ranges_lacking_replicas([item], {1, 2, 3}, 3).is_complete
    assert find_ranges_lacking_replicas([item], {1, 2, 3, 4}, 4).is_complete
    assert find_ranges_lacking_replicas([item], {1, 2, 3, 4, 5}, 5).underreplicated == (item,)


def test_long_list_of_ranges_is_shortened() -> None:
    assert format_ranges([]) == ""
    assert format_ranges([_range(12), Range(14, "", frozenset(), 3)]) == "12 (bank.accounts), 14 (system)"
    many = [_range(number) for number in range(7)]
    assert format_ranges(many).endswith("4 (bank.accounts) and 2 more")
    assert format_ranges(many, limit=1) == "0 (bank.accounts) and 6 more"


def test_ranges_are_grouped_by_table() -> None:
    assert format_ranges_by_table([]) == ""
    mixed = [_range(15), Range(4, "", frozenset(), 3), _range(12), Range(9, "app.t", frozenset(), 3)]
    assert format_ranges_by_table(mixed) == "app.t: 9; bank.accounts: 12, 15; system: 4"
    many = [Range(number, f"db.t{number}", frozenset(), 3) for number in range(7)]
    assert format_ranges_by_table(many).endswith("db.t4: 4 and 2 more tables")
    assert format_ranges_by_table(many[:5]).endswith("db.t4: 4")
    assert format_ranges_by_table(map(_range, range(7))).count(",") == 6, "ranges of one table are all named"


def zone(name: str, replicas: int | None = None, *settings: str, **place: str) -> dict[str, Any]:
    """Return a zone as a row of the engine's view.

    It contains only its own settings, not inherited ones (recorded from the engine).

    Args:
        name: C(DATABASE.TABLE), C(DATABASE.), or the name of a zone of system ranges.
        place: Its index and partition.
    """
    count = [] if replicas is None else [f"num_replicas = {replicas}"]
    config = ",\n\t".join((*count, *settings, "lease_preferences = '[[+region=z]]'"))
    database, dot, table = name.partition(".")
    names = {"database_name": database, "table_name": table} if dot else {"range_name": name}
    row = {"target": name, "raw_config_sql": f"ALTER … CONFIGURE ZONE USING\n\t{config}"}
    return {**row, **dict.fromkeys(("range_name", "database_name", "table_name")), **names, **place}


ZONES = [
    zone("default", 3), zone("meta", 5), zone("liveness", 6), zone("system", 7), zone("timeseries", 8), zone("bank.", 9), zone("bank.accounts", 1),
]  # fmt: skip


@pytest.mark.parametrize(
    ("start", "database", "table", "wanted"),
    [
        ("/Min", "", "", 5), ("", "", "", 5), ("/Meta2/x", "", "", 5), ("/System/NodeLiveness", "", "", 6), ("/System/NodeLivenessMax", "", "", 7),
        ("/System/tsd", "", "", 8), ("/System/\"x\"", "", "", 7), ("/Table/11", "", "", 3), ("/Table/60", "bank", "accounts", 1),
        ("/Table/61", "bank", "other", 9), ("/Table/63", "bank", "", 9), ("/Table/62", "shop", "orders", 3), (None, None, None, 5),
    ],
)  # fmt: skip
def test_wanted_replicas_of_a_range_come_from_its_zone(start: Any, database: Any, table: Any, wanted: int) -> None:
    found = health_of(zones=ZONES, ranges_no_leases=[range_row("{1,2,13}", start, database, table)])
    name = ".".join(filter(None, (database, table)))
    assert found.ranges == (Range(7, name, frozenset({1, 2, 13}), wanted),)


@pytest.mark.parametrize(
    ("own", "of_database", "of_default", "count"),
    [(3, 5, 7, 3), (None, 5, 7, 5), (None, None, 7, 7), (None, None, None, 3), (1, 5, 7, 1)],
)
def test_zone_inherits_the_number_of_replicas(
    own: int | None, of_database: int | None, of_default: int | None, count: int
) -> None:
    zones = [
        zone("bank.accounts", own, "constraints = '[+region=a]'"),
        zone("bank.", of_database),
        zone("default", of_default),
    ]
    assert [item.count for item in health_of(zones=zones).constraints] == [count]


POINTS = [
    {"table_id": "79", "name": "p_low", "hash_value": "(0) TO (400)"},
    {"table_id": "79", "name": "p_odd", "hash_value": "(800), (1200)"},
]


@pytest.mark.parametrize(
    ("start", "wanted"),
    [("/Table/79", 5), ("/Table/79/400", 3), ("/Table/79/800", 1), ("/Table/79/1200", 1), ("/Table/79/1600", 3)],
)
def test_replica_count_of_a_partition_applies_only_to_its_ranges(start: str, wanted: int) -> None:
    zones = [zone("plant.meters", 5, partition_name="p_low"), zone("plant.meters", 1, partition_name="p_odd")]
    rows = [range_row("{1}", start, "plant", "meters")]
    assert health_of(zones=zones, partitions=POINTS, ranges_no_leases=rows).ranges[0].desired_replicas == wanted


@pytest.mark.parametrize(("count", "wanted"), [(1, 1), (5, 3)])
def test_lowest_possible_count_applies_if_the_partition_of_a_range_is_unknown(count: int, wanted: int) -> None:
    """Keys of a relational table do not tell the partition."""
    rows = [range_row("{1}", '/Table/79/1/"a"', "plant", "meters")]
    found = health_of(zones=[zone("plant.meters", count, partition_name="p_low")], ranges_no_leases=rows)
    assert found.ranges[0].desired_replicas == wanted


def test_replica_count_of_an_index_applies_only_to_its_ranges() -> None:
    zones = [
        zone("bank.accounts", 5),
        zone("bank.accounts", None, "gc.ttlseconds = 600"),
        zone("bank.accounts", 7, index_name="by_name"),
    ]
    rows = [{**range_row("{1}", "/Table/60"), "index_name": name} for name in ("by_name", "")]
    assert [item.desired_replicas for item in health_of(zones=zones, ranges_no_leases=rows).ranges] == [7, 5]


def test_largest_range_is_the_maximum_of_all_zones() -> None:
    zones = [
        zone("default", None, "range_min_bytes = 134217728", "range_max_bytes = 536870912"),
        zone("bank.big", None, "range_max_bytes = 1073741824"),
        zone("bank.small", None, "range_max_bytes = 1048576"),
        zone("bank.other", None, "gc.ttlseconds = 600"),
    ]
    assert health_of(zones=zones).max_range_size == 1073741824


# ---- constraints


def test_constraints_are_read_from_zones() -> None:
    zones = [
        zone("default", 3, "constraints = '[]'"),
        zone("bank.", 5, "constraints = '[+region=a]'"),
        zone("bank.accounts", None, "constraints = '{+region=a: 1, +region=b: 2}'"),
        {**zone("bank.", 1, "constraints = '[+region=c]'"), "target": None},
    ]
    assert health_of(zones=zones).constraints == (
        Constraint("bank.", ("region=a",), 5, (), True),
        Constraint("bank.accounts", ("region=a",), 1),
        Constraint("bank.accounts", ("region=b",), 2),
        Constraint("a zone", ("region=c",), 1, (), True),
    )


def parse(text: str, replicas: int = 3) -> list[Constraint]:
    """Return the constraints of a zone for which the engine prints this text."""
    return parse_constraints("t", zone("bank.accounts", 3, f"constraints = {text}")["raw_config_sql"], replicas)


def every(*tiers: str, without: tuple[str, ...] = (), count: int = 3) -> Constraint:
    return Constraint("t", tiers, count, without, True)


def some(count: int, *tiers: str, without: tuple[str, ...] = ()) -> Constraint:
    return Constraint("t", tiers, count, without, False)


@pytest.mark.parametrize(
    ("text", "found"),
    [
        ("'[]'", []), ("'{}'", []), ("''", []),
        ("'[+region=NODE1]'", [every("region=NODE1")]),
        ("'[+region=NODE1, +rack=2]'", [every("region=NODE1", "rack=2")]),
        ("'[+region=NODE1,+rack=2]'", [every("region=NODE1", "rack=2")]),
        ("'[-region=NODE1]'", [every(without=("region=NODE1",))]),
        ("'[-region=NODE2, +region=NODE1]'", [every("region=NODE1", without=("region=NODE2",))]),
        ("'{+region=NODE1: 1}'", [some(1, "region=NODE1")]),
        ("'{+region=NODE1: 1, +region=NODE2: 2}'", [some(1, "region=NODE1"), some(2, "region=NODE2")]),
        ("'{\"+region=NODE1\": 1, \"+region=NODE2\": 2}'", [some(1, "region=NODE1"), some(2, "region=NODE2")]),
        ("'{\"+region=NODE1,+rack=2\": 3}'", [some(3, "region=NODE1", "rack=2")]),
        # more than one tier for so many replicas is printed as an escaped string
        ("e'{\\'+region=NODE1,-region=NODE2\\': 3}'", [some(3, "region=NODE1", without=("region=NODE2",))]),
        ("e'{\\'+region=NODE1,+rack=2\\': 2, +region=NODE3: 1}'", [some(2, "region=NODE1", "rack=2"), some(1, "region=NODE3")]),
        ("'{+region=NODE1: 12}'", [some(12, "region=NODE1")]),
    ],
)  # fmt: skip
def test_constraints_are_parsed_in_both_forms(text: str, found: list[Constraint]) -> None:
    assert parse(text) == found


def test_constraint_without_a_number_applies_to_all_replicas() -> None:
    assert parse("'[+region=NODE1]'", 5) == [every("region=NODE1", count=5)]
    assert parse("'{+region=NODE1: 1}'", 5) == [some(1, "region=NODE1")], "that form says it itself"


@pytest.mark.parametrize("text", ["NULL", "'[region=NODE1]'", "'{region: x}'", "'[\""])
def test_invalid_constraints_and_lease_preferences_are_ignored(text: str) -> None:
    assert parse(text) == parse_constraints("t", "", 3) == []


@pytest.mark.parametrize(
    ("one", "locality", "fits"),
    [
        (every("region=a"), "region=a", True), (every("region=a"), "cloud=x,region=a,rack=1", True), (every("region=a"), "region=a , rack=1", True),
        (every("region=a"), "region=ab", False), (every("region=a"), "rack=a", False), (every("region=a"), None, False), (every("region=a"), "", False),
        (every("region=a", "rack=1"), "region=a", False), (every("region=a", "rack=1"), "rack=1,region=a", True),
        (every(without=("region=a",)), "region=a", False), (every(without=("region=a",)), "region=b", True), (every(without=("region=a",)), None, True),
        (every("rack=1", without=("region=a",)), "region=a,rack=1", False), (every("rack=1", without=("region=a",)), "region=b,rack=1", True),
    ],
)  # fmt: skip
def test_constraint_matches_the_locality_of_a_node(one: Constraint, locality: str | None, fits: bool) -> None:
    assert one.is_met_by(locality) is fits


def test_constraint_is_printed_in_the_syntax_of_the_engine() -> None:
    assert every("region=a", "rack=1", without=("disk=hdd",)).zone_config_text == "+region=a,+rack=1,-disk=hdd"
    assert some(1, without=("region=a",)).zone_config_text == "-region=a"


MIB = 1024**2
HALF_GIB = 512 * MIB  # range_max_bytes of the default zone


@pytest.mark.parametrize(
    ("largest", "rates", "seconds"),
    [
        (HALF_GIB, ["16 MiB", "16 MiB"], MIN_STALL_SECONDS),  # the defaults: 3 x 32 s
        (HALF_GIB, ["1 MiB", "1 MiB"], 1536.0),
        (HALF_GIB, ["16 MiB", "1.0 MiB"], 1536.0),  # the slower one counts
        (HALF_GIB, ["1.0 MiB", "16 MiB"], 1536.0),
        (HALF_GIB, ["512 KiB"], 3072.0), (HALF_GIB, ["1 GiB"], MIN_STALL_SECONDS), (1024 * HALF_GIB, ["1.0 GiB"], 1536.0),
        (HALF_GIB, ["1048576 B"], 1536.0), (HALF_GIB, ["1048576"], 1536.0), (HALF_GIB, ["1.5 MiB"], 1024.0),
        (6 * 10**9, ["1 MB"], 18000.0), (6 * 10**8, ["500 kB"], 3600.0),
        (16 * HALF_GIB, ["16 MiB"], 1536.0),
        (HALF_GIB * 100 // 32, ["16 MiB"], 300.0),  # exactly the floor
        (HALF_GIB, [], MIN_STALL_SECONDS), (HALF_GIB, [""], MIN_STALL_SECONDS), (HALF_GIB, ["0 B"], MIN_STALL_SECONDS), (HALF_GIB, ["fast"], MIN_STALL_SECONDS),
        (HALF_GIB, ["fast", "1 MiB", "0 B", ""], 1536.0),
        (0, ["1 MiB"], MIN_STALL_SECONDS),  # the zones could not be read
    ],
)  # fmt: skip
def test_stall_limit_grows_with_range_size_and_slow_snapshots(largest: int, rates: list[str], seconds: float) -> None:
    assert calculate_stall_timeout(largest, rates) == pytest.approx(seconds)
