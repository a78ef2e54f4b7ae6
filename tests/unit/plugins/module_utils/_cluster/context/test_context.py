# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""The context of a run: its progress lines, its writes of the journal, its timers across calls, its wait for a pod
change, and its stop once the lock is lost.
"""

import json
from dataclasses import replace

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.context.context import CallTimeOver, Context
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.context.waiting import wait_until_done
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.journal import Journal
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.verdict import DONE
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.call import Handover, Timers
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._engine.start_command import CERTS_DIR
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube.errors import KubeError

from tests.support.cluster.factories import JOURNAL, Engine, live, range_row, spec
from tests.support.cluster.runs import lose_lock
from tests.support.cluster.single_steps import NOT_YET, context, in_turn
from tests.support.failures import fails_with


def test_context_ends_its_wait_for_a_pod_change_without_an_error_if_the_watch_has_expired(clock):
    ctx, client = context(clock)
    client.fail["watch", "Pod"] = KubeError(410, "Expired", "too old")
    ctx.wait_for_pod_change()
    client.fail["watch", "Pod"] = KubeError(500, "InternalError", "no")
    with pytest.raises(KubeError):
        ctx.wait_for_pod_change()


def test_context_reports_a_repeated_progress_line_once(clock):
    ctx, _client = context(clock)
    shown = []
    ctx.call.show = shown.append
    for text in ("a", "a", "b", "a"):
        ctx.report_progress(text)
    assert ctx.handover.lines == shown == ["a", "b", "a"]


def test_journal_is_written_only_if_it_differs_from_the_stored_one(clock):
    ctx, client = context(clock)
    ctx.observed = replace(ctx.observed, journal=replace(JOURNAL, options=ctx.observed.stored_options))
    ctx.write_journal(ctx.observed.journal)
    assert client.sent == [("apply", "ConfigMap", "kw-journal")], "somebody deleted it"
    ctx.write_journal(JOURNAL)
    assert len(client.sent) == 1
    ctx.write_journal(replace(JOURNAL, cluster_id="other"))
    assert len(client.sent) == 2 and ctx.observed.journal.cluster_id == "other"
    assert Journal.from_configmap(client.objects["ConfigMap", "kw-journal"]) == ctx.observed.journal


def test_context_writes_the_options_into_the_journal_and_keeps_them_if_the_statefulset_is_deleted(clock):
    """If somebody deletes the StatefulSet or its annotation, the next run still knows the options."""
    ctx, _client = context(clock)
    ctx.observed = live(options=spec(cache="1GiB"))
    ctx.write_journal(JOURNAL)
    assert ctx.observed.journal.options["cache"] == "1GiB"
    ctx.observed = replace(live(without=["StatefulSet/kw"]), journal=ctx.observed.journal)
    ctx.write_journal(replace(ctx.observed.journal, cluster_id="other"))
    assert ctx.observed.journal.options["cache"] == "1GiB", "without one they stay what they were"


def healthy_context(clock, **how):
    ctx, _client = context(clock, **how)
    ctx.engine = Engine(ranges_no_leases=[range_row()])
    return ctx


def seconds_replicated(ctx, after=0):
    """Let `after` seconds pass, then return for how long all ranges have had their replicas."""
    ctx.client.clock.now += after
    found = ctx.read_health()
    assert found.apart == 15.0
    return found.whole_for


def test_full_replication_timer_restarts_if_a_replica_is_missing_or_the_health_is_unknown(clock):
    ctx = healthy_context(clock)
    healthy = ctx.engine
    assert [seconds_replicated(ctx), seconds_replicated(ctx, after=9)] == [0.0, 9.0]
    ctx.engine = Engine(ranges_no_leases=[range_row("{1,2}")])
    assert seconds_replicated(ctx, after=9) == 0.0
    ctx.engine = healthy
    assert seconds_replicated(ctx, after=9) == 0.0
    tables, ctx.engine.tables = ctx.engine.tables, {}
    assert ctx.read_health() is None
    ctx.engine.tables = tables
    assert seconds_replicated(ctx, after=30) == 0.0
    ctx.observed = replace(ctx.observed, nodes=None)
    assert seconds_replicated(ctx, after=30) == 0.0, "it is unknown which nodes are live"


def test_full_replication_timer_continues_in_the_next_module_call_until_it_is_reset(clock):
    """The first call ends while a step waits for its gates, 12 s after the first healthy state."""
    first = healthy_context(clock, seconds=12)
    with pytest.raises(CallTimeOver):
        wait_until_done(first, lambda: (seconds_replicated(first), NOT_YET)[1], "upgrade/kw-2")
    ctx = healthy_context(clock, handover=first.handover)
    assert seconds_replicated(ctx, after=3) == 15.0
    assert seconds_replicated(healthy_context(clock)) == 0.0, "another run has read nothing yet"
    wait_until_done(ctx, in_turn(DONE), "upgrade/kw-2")
    ctx.handover.timers.ending.count_seconds_true("uid")
    ctx.reset_range_health_timers()
    assert ctx.handover.timers.ending.pop("uid"), "the timer of a terminating pod is not reset"
    assert ctx.handover.timers == Timers() and seconds_replicated(ctx) == 0.0


def test_timer_keeps_counting_across_module_calls(clock):
    handover = Handover()
    assert handover.timers.ending.count_seconds_true("kw-2") == 0.0
    clock.now += 20
    assert handover.timers.ending.count_seconds_true("kw-2") == 20.0
    assert handover.timers.ending.count_seconds_true("kw-1") == 0.0
    clock.now += 5
    handover = Handover.from_dict(json.loads(json.dumps(handover.to_dict())))
    assert handover.timers.ending.count_seconds_true("kw-2") == 25.0
    assert handover.timers.ending.count_seconds_true("kw-2", is_true_now=False) == 0.0
    clock.now += 7
    assert handover.timers.ending.count_seconds_true("kw-2") == 0.0, "it began anew"
    assert handover.timers.ending.count_seconds_true("kw-1") == 12.0, "the other one did not"
    clock.now -= 500
    assert handover.timers.ending.count_seconds_true("kw-1") == 0.0, "a clock that was set back is no negative time"


@pytest.mark.parametrize("action", [Context.raise_if_time_over_or_lock_lost, Context.wait_for_pod_change])
def test_context_sends_no_request_after_the_lock_is_lost(clock, action):
    ctx, client = context(clock)
    lose_lock(ctx, lambda: "bob")
    with fails_with("lock_lost", "bob", resumable=True):
        action(ctx)
    assert client.sent == []


def test_context_stops_the_run_if_the_lock_is_lost_during_its_wait_for_a_pod_change(clock):
    ctx, client = context(clock)
    lose_lock(ctx, lambda: "bob" if client.sent else "")
    with fails_with("lock_lost"):
        ctx.wait_for_pod_change()


@pytest.mark.parametrize(("security", "directory"), [("insecure", None), ("generated", CERTS_DIR)])
def test_context_takes_the_certificate_directory_from_the_options_if_no_pod_is_ready(clock, security, directory):
    ctx, _client = context(clock, security=security)
    ctx.observed = live(pods=[])
    assert ctx._find_certificate_directory() == directory
