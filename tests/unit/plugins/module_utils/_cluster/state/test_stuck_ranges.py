# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Ranges that the database never replicates are found, and each wait for them reports the cause."""

from dataclasses import replace

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.context.countdown import Countdown
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.gates import disruption, scale
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan.step import Step
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan.step_kinds import Kind
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.run import result
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state import look
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.ranges import Range
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.stuck_ranges import (
    REPLACE_DEAD,
    SPLIT_INTERVAL,
    StuckRanges,
    find_stuck_ranges,
    list_tables_sharing_range,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.steps import decommission, wait_for_replicas
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._page import attention
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._page.language import Translator

from tests.support.cluster.factories import Engine, engine_health, gate_sentence, live, range_row, row, store
from tests.support.cluster.fakes import Client, Clock
from tests.support.cluster.runs import context, failure
from tests.support.cluster.statuses import build_status

TABLES = ("plant.states", "shop.events")
UNSPLIT = {SPLIT_INTERVAL: "10", REPLACE_DEAD: "true"}
ONE_COPY = Range(75, "plant.states", frozenset({1}), 3, True, TABLES)
STUCK = engine_health([ONE_COPY], settings=UNSPLIT)
FOUR = [row(1, 0), row(2, 1), row(3, 2), row(4, 3, is_live=False, is_available=False)]


@pytest.mark.parametrize(
    ("start", "end", "found"),
    [
        ("/Table/84", "/Table/86", ("a.t84", "a.t85")),
        ("/Table/84", "/Max", ("a.t84", "a.t85", "a.t86")),
        ("/Table/84", "/Table/85/400", ("a.t84", "a.t85")),
        ("/Table/84", "/Table/85", ()),  # 85 is a database or unused
        ("/Table/84/400", "/Table/84/800", ()),
        ("/Table/86", "/Max", ()),
        ("/Min", "/Table/86", ()),
    ],
)
def test_tables_that_share_a_stuck_range_are_those_between_its_keys(start, end, found):
    assert list_tables_sharing_range(start, end, {number: f"a.t{number}" for number in (84, 85, 86)}) == found


def test_tables_in_ranges_are_queried_only_if_a_setting_can_block_copying():
    series = [{"range_id": "7", "start_pretty": "/Table/84", "end_pretty": "/Table/86"}]
    tables = [{"table_id": str(number), "database_name": "plant", "name": f"t{number}"} for number in (84, 85, 86)]

    def read_range(interval, **more):
        """Return the range and the number of queries."""
        settings = [{"variable": SPLIT_INTERVAL, "value": interval}]
        engine = Engine(ranges_no_leases=[range_row("{1}", "/Table/84")], cluster_settings=settings, **more)
        found = look.read_engine_health(engine, live())
        assert found.settings == {SPLIT_INTERVAL: interval}
        return found.ranges[0], len(engine.asked)

    plain = Range(7, "bank.accounts", frozenset({1}), 3)
    shared = replace(plain, is_series=True, tables=("plant.t84", "plant.t85"))
    assert read_range("10", series=series, tables=tables) == (shared, 7)
    assert read_range("0", series=series, tables=tables) == (plain, 5)
    assert read_range("10") == (plain, 7), "another release has no time series"


@pytest.mark.parametrize(
    ("nodes", "known", "cause", "remedy"),
    [
        (None, STUCK, "unsplit", f"SET CLUSTER SETTING {SPLIT_INTERVAL} = 0"),
        (None, engine_health([ONE_COPY], settings=UNSPLIT | {SPLIT_INTERVAL: "0"}), "", ""),
        (None, engine_health([Range(75, "a.b", frozenset({1}), 3, True)], settings=UNSPLIT), "", ""),
        (FOUR, engine_health([Range(9, "a.b", frozenset({1, 2, 4}), 3, True)], settings={REPLACE_DEAD: "false"}), "dead_kept", f"{REPLACE_DEAD} = true"),
        (FOUR, engine_health([Range(9, "a.b", frozenset({1, 2, 4}), 3)], settings={REPLACE_DEAD: "false"}), "", ""),
        (FOUR, engine_health([Range(9, "a.b", frozenset({1, 2}), 3, True)], settings={REPLACE_DEAD: "false"}), "", ""),
        (None, engine_health([Range(9, "a.b", frozenset({1, 2}), 3)], stores=[store(3, used=96, available=4)]), "disks_full", "kaiwudb_replicas=4"),
        (None, engine_health([Range(9, "a.b", frozenset({1, 2}), 3)], stores=[store(3, used=0, available=0)]), "", ""),
        ([row(number, number - 1, start_mode="start-single-replica") for number in (1, 2, 3)],
         engine_health([Range(9, "", frozenset({1}), 5)]), "one_copy", "backup"),
    ],
)  # fmt: skip
def test_stuck_range_has_a_cause_and_a_remedy(nodes, known, cause, remedy):
    snapshot = live(len(nodes or FOUR[:3]), nodes=nodes)
    found = find_stuck_ranges(known, snapshot, known.ranges)
    assert [item.cause for item in found] == ([cause] if cause else [])
    assert not found or (remedy in found[0].remedy and found[0].remedy in found[0].message)


def test_cause_of_a_stuck_range_is_shown_by_status_gate_and_page():
    snapshot = live()
    says = find_stuck_ranges(STUCK, snapshot, STUCK.ranges)[0].message
    assert says.startswith("Range 75 (plant.states, shop.events) ") and f"{SPLIT_INTERVAL} is 10. " in says
    assert says.endswith(f" sql -e \"kaiwudb_query='SET CLUSTER SETTING {SPLIT_INTERVAL} = 0'\".")
    ctx = context(Client(Clock()), snapshot)
    info = build_status(ctx, STUCK)
    lines = info["status"]
    assert f"  ranges   {says}" in lines and "1 under-replicated" in lines[0]
    assert says in gate_sentence(disruption.check_before_disruption(snapshot, STUCK, None), "ranges_underreplicated")
    concern = attention.list_concerns(info)[0]
    for code, word in (("en", "no further replicas"), ("zh", "不再创建更多副本")):
        sentence = Translator(code).translate_sentence(concern)
        assert word in sentence and "plant.states, shop.events" in sentence


@pytest.mark.parametrize(
    ("interval", "may_pass_later", "state"), [("10", False, "under-replicated"), ("0", True, "spreading")]
)
def test_restart_waits_for_replicas_unless_a_range_is_stuck(interval, may_pass_later, state):
    known = engine_health([ONE_COPY], settings=UNSPLIT | {SPLIT_INTERVAL: interval})
    gates = {item.name: item for item in disruption.check_before_disruption(live(), known, None)}
    gate = gates["ranges_underreplicated"]
    assert (gate.holds, gate.may_pass_later) == (False, may_pass_later)
    assert result.classify_replication_state(known, live()) == state


def test_stuck_range_fails_gate_ranges_can_move_only_for_the_nodes_that_hold_it():
    whole = Range(75, "plant.states", frozenset({1, 2, 4}), 3, True, TABLES)
    known = engine_health([whole], settings=UNSPLIT, stores=[store(number) for number in (1, 2, 3, 4)])
    found = {item.name: item for item in scale.check_before_scale_in(live(4), known, 4, "kw-3")}
    assert not found["ranges_can_move"].holds and found["ranges_underreplicated"].holds
    other = {item.name: item for item in scale.check_before_scale_in(live(4), known, 3, "kw-2")}
    assert other["ranges_can_move"].holds, "it has nothing of that range"


def test_wait_for_a_stuck_range_ends_with_the_cause(monkeypatch):
    verdict = wait_for_replicas.check_missing_replicas(STUCK, live(), Countdown("ranges", "r1"))
    assert verdict.never == "stalled" and "kv.kvserver.ts_split_interval is 10" in verdict.why
    not_stuck = engine_health([ONE_COPY])
    assert not wait_for_replicas.check_missing_replicas(not_stuck, live(), Countdown("ranges", "r1")).never
    ctx = context(Client(Clock()), live())
    monkeypatch.setattr(ctx, "read_health", lambda: STUCK)
    error = failure(
        decommission._fail_stalled_decommission, ctx, Step(Kind.DECOMMISSION, "1", title="", pod="kw-0"), 1, 1, 300.0
    )
    assert "5 min" in error.msg and "Range 75 (plant.states, shop.events)" in error.msg


def test_message_on_stuck_ranges_names_at_most_five_ranges_and_tables():
    stuck = tuple(Range(number, f"a.t{number}" if number else "", frozenset(), 3) for number in range(7))
    message = StuckRanges("disks_full", stuck).message
    assert message.startswith("Range 0, 1, 2, 3, 4 … (a.t1, a.t2, a.t3, a.t4, a.t5 and 2 more) ")
