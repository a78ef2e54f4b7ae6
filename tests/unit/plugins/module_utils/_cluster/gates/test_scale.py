# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Gates before a database node leaves the cluster: nodes_needed, one_node, free space, zone_constraints,
rollout_idle and emptied.
"""

import re
from dataclasses import replace

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.gates import scale
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.gates.gate import select_failed_gates
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec import gate_catalog
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.engine_health import MAX_FILL_PERCENT
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.ranges import parse_constraints

from tests.support.cluster.factories import (
    engine_health,
    gate,
    gate_names,
    gate_sentence,
    live,
    pod,
    ranges,
    removed_row,
    row,
    spec,
    statefulset,
    store,
    without_engine,
)
from tests.support.cluster.single_steps import THREE_ROWS

FOUR = [store(number) for number in range(1, 5)]
DEAD_FOUR = live(4, nodes=[row(1, 0), row(2, 1), row(3, 2), row(4, 3, is_live=False, is_available=False)])


def scale_in_gates(state, known, ordinal, later=()):
    """Return the gates before the node with this ordinal leaves. `later` has the ids of those that leave after it."""
    return scale.check_before_scale_in(state, known, ordinal + 1, f"kw-{ordinal}", later)


def cluster_in_regions(*regions):
    """Return a cluster with one node in each region."""
    localities = [f"region={name}" for name in regions]
    return live(len(localities), nodes=[row(index + 1, index, locality=text) for index, text in enumerate(localities)])


def health_with_constraints(config, wanted=3, **more):
    """Return the engine's health with a zone that has these constraints."""
    known = parse_constraints("TABLE bank.accounts", f"ALTER …\n\tconstraints = '{config}',\n\tx = 1", wanted)
    return engine_health(ranges(wanted=wanted), constraints=tuple(known), **more)


def test_node_of_a_healthy_cluster_can_leave():
    found = scale_in_gates(live(4), engine_health(stores=FOUR), 3)
    own = ["nodes_needed", "zone_constraints", "ranges_can_move", "one_node", "rollout_idle", "space"]
    assert gate_names(found)[-6:] == own and all(item.holds for item in found)
    assert gate(found, "nodes_live") == ("3 of 3 others", "all", True)


@pytest.mark.parametrize(("state", "known"), [(without_engine(live()), engine_health()), (live(), None)])
def test_scale_in_checks_no_other_gate_if_no_database_node_answers(state, known):
    assert gate_names(scale_in_gates(state, known, 3)) == ["engine_answers"]


@pytest.mark.parametrize(
    ("replicas", "known", "needed", "present"),
    [
        (4, ranges(), 3, 3), (3, ranges(), 3, 3), (4, ranges(wanted=5), 3, 3), (6, ranges(wanted=5), 5, 5),
        (5, ranges(wanted=5), 3, 5), (3, ranges(wanted=1), 3, 1), (4, ranges(wanted=1), 3, 1), (6, [], 3, 3),
        (6, [*ranges(), *ranges(wanted=5)], 5, 5),
    ],
)  # fmt: skip
def test_gate_nodes_needed_fails_if_too_few_nodes_remain_for_the_replicas(replicas, known, needed, present):
    found, left = scale_in_gates(live(replicas), engine_health(known), replicas - 1), replicas - 1
    assert gate(found, "nodes_needed") == (str(left), f"≥ {needed}", left >= needed)
    text = gate_sentence(found, "nodes_needed")
    assert re.match(rf"{left} nodes.* {needed} \(\D*{present} replicas", text)


def test_scale_in_does_not_count_a_leaving_node_as_remaining():
    state = live(4, nodes=[*THREE_ROWS[:2], row(3, 2, is_decommissioning=True), row(4, 3)])
    assert gate(scale_in_gates(state, engine_health(), 3), "nodes_needed") == ("2", "≥ 3", False)


def test_gate_one_node_fails_if_two_live_nodes_have_the_same_address():
    found = scale_in_gates(live(4, nodes=[*THREE_ROWS, row(4, 3), row(9, 3)]), engine_health(), 3)
    assert gate(found, "one_node") == ("2", "≤ 1", False) and "Nodes 4, 9" in gate_sentence(found, "one_node")
    left = scale_in_gates(live(4, nodes=[*THREE_ROWS, removed_row(4, 3), row(9, 3)]), engine_health(), 3)
    assert gate(left, "one_node") == ("1", "≤ 1", True)
    assert gate(scale_in_gates(live(11), engine_health(), 1), "one_node") == ("1", "≤ 1", True), "kw-1 is not kw-10"


@pytest.mark.parametrize(
    ("available", "room"),
    [
        ((20, 20, 20), 15),
        ((15, 15, 15), 3),  # filled by other programs: one percent each, up to the database's own limit
        ((9, 9, 9), 3),
        ((8, 8, 8), 0),
        ((0, 8, 9), 1),
        ((3, 45, 45), 60),  # a full disk does not reduce the room of the others
        ((0, 0, 100), 85),
    ],
)
def test_scale_in_fills_disks_to_at_most_85_percent(available, room):
    """All data on the disks counts. The database itself uses only ten bytes of each."""
    assert f" {MAX_FILL_PERCENT} % " in gate_catalog.BY_NAME["space"].text
    stores = [store(number, available=free) for number, free in enumerate(available, 1)]
    for used in filter(None, (room, room + 1)):  # 0 means not reported yet
        found = scale_in_gates(live(4), engine_health(stores=[*stores, store(4, used=used)]), 3)
        assert gate(found, "space") == (f"{used} B", f"≤ {room} B", used == room)
        assert re.findall(r"\d+ [B%]", gate_sentence(found, "space")) == [f"{used} B", f"{room} B", "85 %"]


@pytest.mark.parametrize(
    "stores",
    [
        pytest.param([], id="no-report"),
        pytest.param([4], id="only-the-leaving-node"),
        pytest.param([1, 2, 3], id="all-but-the-leaving-node"),
        pytest.param([1, 2, 4], id="a-remaining-node-is-missing"),
        pytest.param([store(1, capacity=0), 2, 3, 4], id="a-capacity-is-0"),
        pytest.param([1, 2, 3, 4, store(2, capacity=0)], id="a-second-store-has-capacity-0"),
        pytest.param([1, 2, 3, store(4, used=0)], id="new-node"),  # KWDB 3.2.1 reports 0 for 60 to 100 s
    ],
)
def test_scale_in_waits_until_the_free_space_is_known(stores):
    known = engine_health(stores=[store(item) if isinstance(item, int) else item for item in stores])
    assert known.bytes_to_move_and_free_bytes(live(4), {4}) is None
    found = scale_in_gates(live(4), known, 3)
    assert gate(found, "space") == ("unknown", "known", False)
    assert next(item for item in found if item.name == "space").makes_run_wait


def test_scale_in_gates_consider_all_nodes_that_the_run_will_remove():
    """Node 5 alone could leave, but the run would then have to stop at node 4."""
    stores = [*(store(number, available=30) for number in range(1, 4)), store(4, 40, 60), store(5, 20, 80)]
    known = health_with_constraints("{+region=d: 1}", stores=stores)
    state = cluster_in_regions(*"abcde")
    alone = scale_in_gates(state, known, 4)
    assert gate(alone, "space") == ("20 B", "≤ 90 B", True)
    assert gate(alone, "nodes_needed")[2] and gate(alone, "zone_constraints")[2]
    both = scale_in_gates(state, known, 4, {4})
    assert gate(both, "space") == ("60 B", "≤ 45 B", False)
    assert gate(both, "nodes_needed") == ("3", "≥ 3", True)
    assert gate(both, "zone_constraints") == ("1", "≤ 0", False)
    wide = scale_in_gates(live(5), engine_health(ranges(wanted=5)), 4, {4, 3})
    assert gate(wide, "nodes_needed") == ("2", "≥ 3", False)


def test_gates_before_scale_in_of_a_pod_that_never_joined_check_the_nodes_that_leave_next():
    known = engine_health(stores=[*FOUR[:3], store(4, used=226)])
    found = scale.check_before_scale_in(live(5, nodes=[*THREE_ROWS, row(4, 3)]), known, None, "kw-4", {4})
    assert gate(found, "space") == ("226 B", "≤ 225 B", False)
    assert gate(found, "nodes_needed") == ("3", "≥ 3", True)
    alone = scale.check_before_scale_in(live(4), engine_health(), None, "kw-3")
    assert "space" not in gate_names(alone), "it has no data"


@pytest.mark.parametrize(
    ("regions", "config", "wanted", "leaves", "figures"),
    [
        # a constraint for all replicas
        ("a a a b", "[+region=b]", 3, 4, "3 on +region=b, but 0 "),
        ("a a a b", "[+region=a]", 3, 1, "3 on +region=a, but 2 "),
        ("a a a b", "[+region=a]", 3, 4, ""),
        ("a a a a", "[+region=a]", 3, 4, ""),
        ("a b c d", "[-region=a]", 3, 4, "3 on -region=a, but 2 "),
        ("a b c d", "[-region=a]", 3, 1, ""),
        # counts the replicas that the allocator would then keep, not the configured number
        ("a a a a", "[+region=a]", 5, 4, ""),
        ("a a a a a", "[+region=a]", 5, 5, ""),
        ("a a a a a b", "[+region=a]", 5, 5, "5 on +region=a, but 4 "),
        # a constraint for some of the replicas
        ("a a b b", "{+region=a: 1}", 3, 1, ""),
        ("a b b b", "{+region=a: 1}", 3, 1, "1 on +region=a, but 0 "),
        ("a a b b", "{+region=a: 2, +region=b: 1}", 3, 2, "2 on +region=a, but 1 "),
        ("a a b b", "{+region=a: 2, +region=b: 1}", 3, 4, ""),
        # not satisfied even now, but with one node less a replica could never move
        ("a a b b", "{+region=a: 3}", 3, 1, "3 on +region=a, but 1 "),
        # every tier must fit
        ("a,rack=1 a,rack=2 a b", "[+region=a, +rack=1]", 3, 1, "but 0 "),
        ("a,rack=1 a,rack=2 a b", "[+region=a, +rack=1]", 3, 2, ""),
        ("ab ab ab a", "[+region=a]", 3, 1, ""),
        ("a a a a", "[]", 3, 4, ""),
    ],
)
def test_node_that_a_zone_constraint_needs_cannot_leave(regions, config, wanted, leaves, figures):
    found = scale_in_gates(cluster_in_regions(*regions.split()), health_with_constraints(config, wanted), leaves - 1)
    assert gate(found, "zone_constraints") == ("1" if figures else "0", "≤ 0", not figures)
    text = gate_sentence(found, "zone_constraints")
    assert not figures or (text.startswith("TABLE bank.accounts ") and figures in text)


def test_gate_zone_constraints_names_every_constraint_that_needs_the_node():
    first = parse_constraints("TABLE a", "constraints = '[+region=d]'", 3)
    second = parse_constraints("TABLE b", "constraints = '{+region=d: 1}'", 3)
    found = scale_in_gates(cluster_in_regions(*"abcd"), engine_health(constraints=(*first, *second)), 3)
    assert gate(found, "zone_constraints") == ("2", "≤ 0", False)
    assert re.search("TABLE a .*3 on .*; TABLE b .*1 on ", gate_sentence(found, "zone_constraints"))


def test_leaving_nodes_do_not_count_towards_a_zone_constraint():
    rows = [row(1, 0, locality="region=a"), row(2, 1, locality="region=b"), row(3, 2, locality=None)]
    leaving = row(4, 3, locality="region=a", is_decommissioning=True)
    known = health_with_constraints("{+region=a: 1}")
    state = live(5, nodes=[*rows, leaving, row(5, 4, locality="region=a")])
    assert gate(scale_in_gates(state, known, 4), "zone_constraints")[2]
    assert gate(scale_in_gates(state, known, 0), "zone_constraints")[2]
    state = live(5, nodes=[*rows, leaving, row(5, 4, locality="region=c")])
    assert not gate(scale_in_gates(state, known, 0), "zone_constraints")[2]
    assert gate(scale.check_before_scale_in(state, known, None, "kw-9"), "zone_constraints")[2]
    going = live(4, nodes=[*rows, replace(leaving, locality="region=d")])
    assert not gate(scale_in_gates(going, health_with_constraints("{+region=d: 1}"), 3), "zone_constraints")[2]


def test_dead_node_can_leave_unless_replicas_of_other_nodes_are_missing():
    """The gates count its own replicas as live. Otherwise the run would wait for them for ever."""
    only_its_own = engine_health(ranges((1, 2, 4)), apart=15.0, stores=FOUR[:3])
    assert select_failed_gates(scale_in_gates(DEAD_FOUR, only_its_own, 3)) == []
    known = engine_health([*ranges((1, 2, 4), 2), *ranges((2, 3), 3)[2:]])
    found = scale_in_gates(DEAD_FOUR, known, 3)
    assert gate(found, "ranges_underreplicated") == ("1", "≤ 0", False)
    assert "3 (bank.accounts)" in gate_sentence(found, "ranges_underreplicated")
    unavailable = scale_in_gates(DEAD_FOUR, engine_health(ranges((3, 4), 1)), 3)
    assert gate(unavailable, "ranges_unavailable") == ("1", "≤ 0", False)


def test_live_node_cannot_leave_while_another_node_is_dead():
    found = scale_in_gates(DEAD_FOUR, engine_health(ranges((1, 2, 4)), apart=15.0), 2)
    assert gate(found, "ranges_underreplicated") == ("4", "≤ 0", False)
    assert not gate(found, "ranges_steady")[2] and not gate(found, "nodes_live")[2]


HALFWAY = statefulset(spec(replicas=4), partition=2)
HALFWAY["status"]["updateRevision"] = "r2"


def test_scale_in_gate_rollout_idle_is_left_out_if_only_a_dead_node_leaves():
    state = replace(DEAD_FOUR, objects=live(4, sts=HALFWAY).objects)
    assert "rollout_idle" not in gate_names(scale_in_gates(state, engine_health(), 3))
    assert not gate(scale_in_gates(state, engine_health(), 2), "rollout_idle")[2]


@pytest.mark.parametrize(
    ("revisions", "old"),
    [("1111", "kw-0, kw-1, kw-2, kw-3"), ("1122", "kw-0, kw-1"), ("2221", "kw-3"), ("2222", ""), ("222", "")],
)
def test_gate_rollout_idle_fails_before_a_scale_in_while_pods_have_the_old_template(revisions, old):
    pods = [pod(ordinal, revision=f"r{number}") for ordinal, number in enumerate(revisions)]
    found = scale_in_gates(live(4, pods=pods, sts=HALFWAY), engine_health(), 3)
    assert gate(found, "rollout_idle") == ("no" if old else "yes", "yes", not old)
    assert gate_sentence(found, "rollout_idle").startswith(f"{old} ")


def test_scale_in_gate_rollout_idle_holds_for_a_statefulset_without_status():
    unreported = statefulset(spec(replicas=4))
    unreported.pop("status")
    assert gate(scale_in_gates(live(4, sts=unreported), engine_health(), 3), "rollout_idle") == ("yes", "yes", True)


def test_gate_emptied_fails_while_the_node_holds_replicas():
    assert select_failed_gates(scale.check_node_is_empty(engine_health(), 4)) == []
    kept = [*ranges((1, 2, 4), 2), *ranges((1, 2, 14), 1), *ranges((4,), 1, name="")]  # 14 is another node
    found = scale.check_node_is_empty(engine_health(kept), 4)
    assert gate(found, "emptied") == ("3", "≤ 0", False)
    assert "1 (bank.accounts), 2 (bank.accounts), 1 (system)" in gate_sentence(found, "emptied")
    assert gate_names(select_failed_gates(scale.check_node_is_empty(None, 4))) == ["engine_answers"]
