# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""What a step does about a failed gate: it is refused at once, waits, or skips a waived gate."""

from dataclasses import replace

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.context.gate_checks import (
    refuse_failed_gates,
    wait_for_gates,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.gates.gate import Gate
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan.step import Step
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan.step_kinds import Kind
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.gate_catalog import GATE_RULES

from tests.support.cluster.factories import live, spec, statefulset
from tests.support.cluster.runs import failure, lose_lock
from tests.support.cluster.single_steps import context, context_and_server, in_turn
from tests.support.failures import fails_with

STEP = Step(Kind.UPGRADE, "kw-2", title="x", pod="kw-2")


def _gate(name, holds=False):
    return Gate(name, "1", "0", holds, "It is not so.")


def test_step_is_refused_by_the_first_gate_that_is_not_waived(clock):
    ctx, _client = context(clock, waive=["nodes_live"])
    refuse_failed_gates(ctx, [_gate("space", True), _gate("nodes_live")], STEP)
    error = failure(refuse_failed_gates, ctx, [_gate("nodes_live"), _gate("jobs_running"), _gate("space")], STEP)
    assert "upgrade/kw-2" in error.msg and error.msg.endswith("Nothing was changed.")
    facts = error.facts
    assert (error.reason, facts["node"], facts["resumable"]) == ("jobs_running", "kw-2", True)
    assert [item["waived"] for item in facts["gates"]] == [True, False, False]
    assert failure(refuse_failed_gates, ctx, [_gate("nodes_needed")], STEP).facts["resumable"] is False


def test_gates_that_can_recover_are_waited_for_until_wait_timeout(clock):
    ctx, _client = context(clock)
    turns = [[_gate("ranges_underreplicated")], [_gate("nodes_settled")], [_gate("jobs_running", True)]]
    wait_for_gates(ctx, in_turn(*turns), STEP)
    assert clock.now == 1006.0
    error = failure(wait_for_gates, ctx, lambda: [_gate("ranges_underreplicated")], STEP)
    assert error.reason == "ranges_underreplicated"
    assert 600 < clock.now - 1006 <= 606, "after wait_timeout without any change it refuses after all"


def test_waiting_for_a_gate_is_reported_once_although_its_seconds_keep_changing(clock):
    ctx, _client = context(clock)
    began = clock.now

    def check_steady():
        lasted = clock.now - began
        return [Gate("ranges_steady", f"{lasted:.0f} s", "≥ 15 s", lasted >= 15, "Another one must say the same.")]

    wait_for_gates(ctx, check_steady, STEP)
    (line,) = ctx.handover.lines
    assert "ranges_steady" in line


@pytest.mark.parametrize("value", ["1", "unknown"])
@pytest.mark.parametrize("rule", GATE_RULES, ids=lambda rule: rule.name)
def test_run_waits_only_for_gates_that_can_recover(clock, rule, value):
    ctx, _client = context(clock)
    gate = replace(_gate(rule.name), value=value)
    recovers_if_unknown = rule.name in ("engine_answers", "space", "node_dead", "place_kept", "ranges_unavailable")
    if rule.mends or (value == "unknown" and recovers_if_unknown):
        wait_for_gates(ctx, in_turn([gate], [_gate(rule.name, True)]), STEP)
        assert clock.now > 1000.0
        assert failure(wait_for_gates, ctx, lambda: [gate], STEP).facts["resumable"], "the same run later may pass"
    else:
        error = failure(wait_for_gates, ctx, lambda: [_gate("jobs_running"), gate], STEP)
        assert (error.reason, clock.now) == (rule.name, 1000.0)


def test_waived_gate_is_not_waited_for(clock):
    ctx, _client = context(clock, waive=["jobs_running"])
    wait_for_gates(ctx, lambda: [_gate("jobs_running")], STEP)
    assert clock.now == 1000.0
    assert ctx.handover.proven == {"jobs_running": "1 (waived)"}


def test_wait_for_gates_evaluates_them_only_after_the_controller_has_seen_the_new_template(clock):
    ctx, server = context_and_server(live(sts=statefulset(spec(), is_observed=False)), clock)
    server.on_watch = lambda: server.objects["StatefulSet", "kw"].update(statefulset(spec()))
    wait_for_gates(ctx, lambda: [_gate("space", clock.now > 1000.0)], STEP)
    assert ctx.handover.proven == {"space": "1"}


def test_refusal_after_wait_timeout_is_based_on_newly_read_objects(clock):
    ctx, server = context_and_server(live(), clock)
    del server.objects["PersistentVolumeClaim", "datadir-kw-2"]
    with fails_with("claims_kept"):
        wait_for_gates(ctx, lambda: [_gate("jobs_running" if ctx.observed.claim(2) else "claims_kept")], STEP)


def test_wait_for_gates_fails_if_the_lock_is_lost_while_they_are_evaluated(clock):
    ctx, _client = context(clock)
    lose_lock(ctx, lambda: "bob" if ctx.handover.proven else "")
    with fails_with("lock_lost"):
        wait_for_gates(ctx, lambda: [_gate("space", True)], STEP)
