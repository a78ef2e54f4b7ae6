# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Which ranges are underreplicated or unavailable, parsing and matching of zone constraints and lease preferences,
and the time limit of a stall.
"""

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state import ranges
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.ranges import Range, Replication


@pytest.mark.parametrize(
    ("wanted", "nodes", "kept"),
    [
        (1, 0, 1), (1, 5, 1), (2, 1, 2), (3, 1, 3), (3, 3, 3), (3, 4, 3),
        (5, 2, 3), (5, 4, 3), (5, 5, 5), (7, 5, 5), (7, 6, 5),
        (2, 2, 2), (4, 3, 3), (4, 4, 4), (6, 4, 3), (6, 7, 6),  # an even number is kept if there are enough nodes
    ],
)  # fmt: skip
def test_range_needs_as_many_replicas_as_are_wanted_and_the_number_of_nodes_allows(wanted, nodes, kept):
    assert ranges.needed_replicas(wanted, nodes) == kept


def range_on(number, *replicas, wanted=3):
    return Range(number, "bank.accounts", frozenset(replicas), wanted)


def test_one_dead_node_leaves_ranges_underreplicated_and_two_make_them_unavailable():
    one, other = range_on(1, 1, 2, 3), range_on(2, 2, 3, 4)
    found = [ranges.find_ranges_lacking_replicas([one, other], live, 4) for live in ({1, 2, 3, 4}, {2, 3, 4}, {3, 4})]
    assert found == [Replication(2, (), ()), Replication(2, (), (one,)), Replication(2, (one,), (one, other))]
    assert [each.is_complete for each in found] == [True, False, False]


def test_range_without_majority_is_unavailable_even_if_its_zone_wants_one_replica():
    """The zone was reduced to one replica while its ranges still had two."""
    found = ranges.find_ranges_lacking_replicas([range_on(1, 1, 2, wanted=1)], {1}, 3)
    assert (len(found.unavailable), found.underreplicated, found.is_complete) == (1, (), False)


def test_half_of_an_even_number_of_replicas_is_no_majority():
    even, lost = range_on(1, 1, 2, 3, 4), range_on(2)
    assert ranges.find_ranges_lacking_replicas([even, lost], {1, 2}, 4).unavailable == (even, lost)
    assert ranges.find_ranges_lacking_replicas([even, lost], {1, 2, 3}, 4).unavailable == (lost,)


def test_long_list_of_ranges_is_shortened():
    assert ranges.format_ranges([]) == ""
    assert ranges.format_ranges([range_on(12), Range(14, "", frozenset(), 3)]) == "12 (bank.accounts), 14 (system)"
    many = [range_on(number) for number in range(7)]
    assert ranges.format_ranges(many).endswith("4 (bank.accounts) and 2 more")
    assert ranges.format_ranges(many, limit=1) == "0 (bank.accounts) and 6 more"
    assert ranges.format_ranges(many[:1], limit=1) == "0 (bank.accounts)"


def test_ranges_are_grouped_by_table():
    assert ranges.format_ranges_by_table([]) == ""
    mixed = [range_on(15), Range(4, "", frozenset(), 3), range_on(12), Range(9, "app.t", frozenset(), 3)]
    assert ranges.format_ranges_by_table(mixed) == "app.t: 9; bank.accounts: 12, 15; system: 4"
    many = [Range(number, f"db.t{number}", frozenset(), 3) for number in range(7)]
    assert ranges.format_ranges_by_table(many).endswith("db.t4: 4 and 2 more tables")
    assert ranges.format_ranges_by_table(many[:5]).endswith("db.t4: 4")
    assert ranges.format_ranges_by_table(map(range_on, range(7))).count(",") == 6, "ranges of one table are all named"


def parse_zone_with_constraints(text, replicas=3):
    """Return the constraints of a zone for which the engine prints this text."""
    config = f"ALTER … USING\n\tnum_replicas = 3,\n\tconstraints = {text},\n\tlease_preferences = '[[+region=z]]'"
    return ranges.parse_constraints("t", config, replicas)


def for_all(*tiers, without=(), count=3):
    return ranges.Constraint("t", tiers, count, without, True)


def for_some(count, *tiers, without=()):
    return ranges.Constraint("t", tiers, count, without, False)


@pytest.mark.parametrize(
    ("text", "found"),
    [
        ("'[]'", []), ("'{}'", []), ("''", []),
        ("NULL", []), ("'[region=NODE1]'", []), ("'{region: x}'", []), ("'[\"", []),
        ("'[+region=NODE1]'", [for_all("region=NODE1")]),
        ("'[+region=NODE1, +rack=2]'", [for_all("region=NODE1", "rack=2")]),
        ("'[+region=NODE1,+rack=2]'", [for_all("region=NODE1", "rack=2")]),
        ("'[-region=NODE1]'", [for_all(without=("region=NODE1",))]),
        ("'[-region=NODE2, +region=NODE1]'", [for_all("region=NODE1", without=("region=NODE2",))]),
        ("'{+region=NODE1: 1}'", [for_some(1, "region=NODE1")]),
        ("'{+region=NODE1: 1, +region=NODE2: 2}'", [for_some(1, "region=NODE1"), for_some(2, "region=NODE2")]),
        ("'{\"+region=NODE1\": 1, \"+region=NODE2\": 2}'", [for_some(1, "region=NODE1"), for_some(2, "region=NODE2")]),
        ("'{\"+region=NODE1,+rack=2\": 3}'", [for_some(3, "region=NODE1", "rack=2")]),
        # more than one tier for so many replicas is printed as an escaped string
        ("e'{\\'+region=NODE1,-region=NODE2\\': 3}'", [for_some(3, "region=NODE1", without=("region=NODE2",))]),
        ("e'{\\'+region=NODE1,+rack=2\\': 2, +region=NODE3: 1}'", [for_some(2, "region=NODE1", "rack=2"), for_some(1, "region=NODE3")]),
        ("'{+region=NODE1: 12}'", [for_some(12, "region=NODE1")]),
    ],
)  # fmt: skip
def test_constraints_are_parsed_in_both_forms_and_invalid_ones_are_ignored(text, found):
    assert parse_zone_with_constraints(text) == found


def test_constraint_without_a_number_applies_to_all_replicas():
    assert parse_zone_with_constraints("'[+region=NODE1]'", 5) == [for_all("region=NODE1", count=5)]
    assert parse_zone_with_constraints("'{+region=NODE1: 1}'", 5) == [for_some(1, "region=NODE1")]


@pytest.mark.parametrize(
    ("one", "locality", "fits"),
    [
        (for_all("region=a"), "region=a", True), (for_all("region=a"), "cloud=x,region=a,rack=1", True), (for_all("region=a"), "region=a , rack=1", True),
        (for_all("region=a"), "region=ab", False), (for_all("region=a"), "rack=a", False), (for_all("region=a"), None, False), (for_all("region=a"), "", False),
        (for_all("region=a", "rack=1"), "region=a", False), (for_all("region=a", "rack=1"), "rack=1,region=a", True),
        (for_all(without=("region=a",)), "region=a", False), (for_all(without=("region=a",)), "region=b", True), (for_all(without=("region=a",)), None, True),
        (for_all("rack=1", without=("region=a",)), "region=a,rack=1", False), (for_all("rack=1", without=("region=a",)), "region=b,rack=1", True),
    ],
)  # fmt: skip
def test_constraint_matches_the_locality_of_a_node(one, locality, fits):
    assert one.is_met_by(locality) is fits


def test_constraint_is_printed_in_the_syntax_of_the_engine():
    assert for_all("region=a", "rack=1", without=("disk=hdd",)).zone_config_text == "+region=a,+rack=1,-disk=hdd"


@pytest.mark.parametrize(
    ("replicas", "node_count", "is_excused"),
    [({2, 3, 5}, 5, True), ({2, 3}, 5, False), ({2, 3, 4}, 5, False), ({1, 2, 3, 5}, 5, False), ({2, 3, 5}, 6, False)],
)
def test_range_that_only_a_drained_node_could_complete_is_excused(replicas, node_count, is_excused):
    """Node 1 is down, and node 4 is drained. KWDB adds a fourth replica only if it can add a fifth."""
    live = set(range(2, node_count + 2))
    lacking = ranges.find_ranges_lacking_replicas([Range(3, "system", frozenset(replicas), 5)], live, node_count)
    assert lacking.underreplicated
    assert (not ranges.excuse_ranges_that_need_nodes(lacking, {4}, live, node_count).underreplicated) == is_excused
