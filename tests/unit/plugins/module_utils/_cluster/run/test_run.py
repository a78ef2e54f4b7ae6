# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""The course of a whole run: its steps and requests, progress lines, changes by others before the lock, retries,
time limits, and history.
"""

from contextlib import nullcontext
from dataclasses import replace
from itertools import chain, repeat
from unittest.mock import DEFAULT, Mock

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.context import lock
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.context.waiting import wait_until_done
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.gates.gate import Gate
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan.plan import Plan
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan.step import RestartStep, Step
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan.step_kinds import (
    Kind,
    format_step_summary,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.run import run
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.operation_names import OperationName
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.steps.actions import PARTS
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.steps.part import Part
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.call import Handover
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.errors import Refusal, TaskError
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._engine.errors import EngineError
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube.errors import ExecResult, KubeError
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._modules.kaiwudb_cluster import RemovalTask
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._modules.kaiwudb_node_decommission import (
    DecommissionTask,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._sql.engine_queries import QueryRunner

from tests.support.cluster.factories import JOURNAL, REQUIRED
from tests.support.cluster.fakes import NAMESPACE, Client
from tests.support.cluster.living_world import BROKEN, LivingWorld
from tests.support.cluster.runs import FixedPlanTask, failure, killed, plan_of_steps, refused, run_in_calls, run_once
from tests.support.cluster.single_steps import NOT_YET
from tests.support.cluster.stories import NEW, NEWER
from tests.support.cluster.story_runs import STORY_BY_NAME, run_story_command
from tests.support.cluster.world import World

UNAVAILABLE = KubeError(503, "ServiceUnavailable", "away")


def run_steps(client, *ids, options=REQUIRED, **call):
    """Return the result of a run whose plan has these steps."""
    return run_once(client, FixedPlanTask, options, make_plan=lambda: plan_of_steps(*ids), **call)


@pytest.mark.parametrize(
    ("step", "gate_holds", "changed"),
    [("upgrade/kw-2", True, True), ("upgrade/kw-2", False, False), ("settle", True, False)],
)
def test_refusal_says_whether_earlier_calls_changed_something(clock, monkeypatch, step, gate_holds, changed):
    """A call that ended while it waited for the gates has changed nothing."""
    gate = Gate("jobs_running", "1", "0", gate_holds, "It is not so.")
    part = Part(lambda ctx, step: wait_until_done(ctx, lambda: NOT_YET, step.id), lambda _ctx, _step: [gate])
    monkeypatch.setitem(PARTS, step.partition("/")[0], [part])
    client = Client(clock, NAMESPACE)
    ended = run_steps(client, step, run_id="r1", seconds=5, again=True)
    assert (ended["in_progress"], ended["at"], ended["changed"]) == (True, step, changed)
    refusal = Refusal("kw is paused", "locked", "Set it.", resumable=False)
    next_call = {"run_id": "r1", "handover": Handover.from_dict(ended["handover"])}
    error = failure(run_once, client, FixedPlanTask, REQUIRED, make_plan=lambda: refusal, **next_call)
    says = "Earlier changes of this run remain." if changed else "Nothing was changed."
    assert str(error) == error.msg == f"kw is paused. {says} Set it."


@pytest.mark.parametrize(("before", "says"), [(0, "Nothing"), (1, "Earlier")])
def test_refusal_of_a_step_says_whether_earlier_steps_changed_something(clock, monkeypatch, before, says):
    act = Mock(side_effect=[*[None] * before, Refusal("no answer", "engine_answers")])
    monkeypatch.setitem(PARTS, "close", [Part(act)])
    error = failure(run_steps, Client(clock, NAMESPACE), "close", "close")
    assert error.msg.startswith(f"no answer. {says}") and ("again" in error.msg) is bool(before)
    assert error.result().get("changed", False) is bool(before)


@pytest.fixture
def leaving_world(clock):
    """Create a cluster of four nodes, of which the last one is being decommissioned."""
    world = World(clock, 4)
    world.engine[4]["leaving"] = True
    return world


def change_before_lock(monkeypatch, change):
    """Apply a change after the first read of a run and before it takes the lock."""
    monkeypatch.setattr(lock.Lock, "take", lambda *_what: change())


def test_journal_entry_that_another_run_wrote_before_the_lock_was_taken_is_kept(leaving_world, monkeypatch):
    newer = replace(JOURNAL, unfinalized={"version": "20.1-3", "image": "x", "since": "10:00", "who": "bob"})
    configmap = leaving_world["ConfigMap/kw-journal"]
    change_before_lock(monkeypatch, lambda: configmap.update(data=newer.to_configmap_data()))
    assert run_once(leaving_world, DecommissionTask, node="kw-3", state="active")["steps"] == ["recommission/4"]
    assert leaving_world.journal.unfinalized == newer.unfinalized


def test_step_that_another_run_did_before_the_lock_is_not_repeated(leaving_world, monkeypatch):
    change_before_lock(monkeypatch, lambda: leaving_world.engine[4].update(leaving=False))
    found = run_once(leaving_world, DecommissionTask, node="kw-3", state="active")
    assert found["steps"] == [] and not found["changed"] and leaving_world.writes == []


def test_run_is_refused_if_the_cluster_was_paused_before_the_lock(leaving_world, monkeypatch):
    notes = leaving_world["StatefulSet/kw"]["metadata"]["annotations"]
    change_before_lock(monkeypatch, lambda: notes.update({"kaiwudb.kubernetes/paused": "by bob"}))
    with refused("paused", untouched=leaving_world):
        run_once(leaving_world, DecommissionTask, node="kw-3", state="active")


def test_run_retries_the_first_read_of_a_later_call_after_a_transient_error(clock, monkeypatch):
    world = World(clock, 4)
    how = {"node": "kw-3", "state": "decommissioned", "run_id": "r1", "again": True}
    first = run_once(world, DecommissionTask, seconds=1, **how)
    read = Mock(wraps=run.look.read_cluster_objects, side_effect=chain([UNAVAILABLE], repeat(DEFAULT)))
    monkeypatch.setattr(run.look, "read_cluster_objects", read)
    assert not run_once(world, DecommissionTask, handover=Handover.from_dict(first["handover"]), **how)["in_progress"]


def test_history_of_a_whole_run_contains_each_step_with_its_gate_results(clock):
    world = World(clock, 4)
    run_once(world, options={"replicas": 3})
    (ended,) = world.journal.history
    (step,) = ended.steps
    assert (ended.outcome, step["step"], step["gates"]["nodes_live"]) == ("done", "scale_in/kw-3", "3 of 3 others")


@pytest.mark.parametrize(("minutes", "ends"), [(5, True), (30, False)])
def test_run_waits_for_a_busy_database_until_wait_timeout(clock, monkeypatch, minutes, ends):
    """The default of wait_timeout is ten minutes."""
    world = World(clock, 4)
    until, answer = clock.now + 60 * minutes, world.exec

    def busy(*what, timeout):
        if world.writes and clock.now < until:
            clock.now += timeout
            return ExecResult(137, "", "")
        return answer(*what, timeout=timeout)

    monkeypatch.setattr(world, "exec", busy)
    if ends:
        run_once(world, options={"replicas": 3})
        assert world["StatefulSet/kw"]["spec"]["replicas"] == 3 and world.ranges_whole()
    else:
        error = failure(run_once, world, options={"replicas": 3})
        assert error.reason in ("engine_answers", "engine_timeout", "timeout") and clock.now < until


# By story: its steps, and the numbers of its reads, writes, commands in pods, and dry runs.
STEPS_AND_REQUESTS = {
    "create": ("create ×6, volume ×3, initialize", (137, 42, 15, 15)),
    "scale_out": ("volume, scale_out", (75, 20, 23, 4)),
    "scale_in": ("scale_in", (87, 11, 40, 0)),
    "upgrade": ("prepull, upgrade ×3", (168, 25, 76, 23)),
    "options": ("reconfigure ×3", (206, 14, 66, 38)),
    "larger_volumes": ("template", (50, 11, 8, 0)),
    "lost_node": ("decommission_lost, release_volume, volume, join, drained", (131, 29, 58, 0)),
    "drain": ("extend, cordon, evict", (58, 11, 28, 0)),
    "decommission": ("decommission", (53, 7, 31, 0)),
    "pause": ("pause", (36, 4, 7, 0)),
    "settled": ("", (10, 0, 3, 0)),  # without a SQL session, each query is an exec
    "remove": ("remove ×5", (65, 21, 6, 0)),
}


@pytest.mark.parametrize("name", STEPS_AND_REQUESTS)
def test_operation_makes_exactly_the_expected_steps_and_number_of_requests(clock, name):
    """Fewer requests may mean a lost check or a decision on an old state. If the change is meant, correct the table."""
    story = STORY_BY_NAME[name]
    world = LivingWorld(clock, **story.world)
    if world.initialized:
        run_once(world)
    story.before(world)
    world.counts = dict.fromkeys(world.counts, 0)
    result = run_story_command(world, story.command)
    assert (format_step_summary(result["steps"]), tuple(world.counts.values())) == STEPS_AND_REQUESTS[name]
    assert "differences" not in result


@pytest.mark.parametrize(("requested", "count"), [({}, 2), ({"pause_after": 1}, 1), ({"replicas": 4}, 2)])
def test_progress_lines_of_a_whole_upgrade_run_say_how_many_pods_are_done(clock, requested, count):
    progress = run_once(LivingWorld(clock), options={"image": NEWER, **requested})["progress"]
    expected = ["1 of 3 pods done   about 30 s left", "2 of 3 pods done   about 15 s left"]
    assert [line for line in progress if "pods done" in line] == expected[:count]


def test_run_sets_its_progress_to_the_current_step_its_pods_and_the_later_steps(world, monkeypatch):
    shown = []
    for kind in ("revert", "settle", "close"):
        monkeypatch.setitem(PARTS, kind, [Part(lambda ctx, _step: shown.append(ctx.run_progress))])
    steps = (
        RestartStep(Kind.REVERT, "kw-2", title="", batch=("kw-2", "kw-1")),
        Step(Kind.SETTLE, title=""),
        Step(Kind.CLOSE, title=""),
    )
    run_once(world, FixedPlanTask, make_plan=lambda: Plan("", steps))
    expected = [("revert/kw-2", "kw-2, kw-1", ("settle",)), ("settle", "", ()), ("close", "", ())]
    assert [(progress.step, progress.pods, progress.later) for progress in shown] == expected


def test_run_in_check_mode_returns_differences_for_a_deployment_but_not_for_a_removal(world):
    assert "differences" in run_once(world, options={"replicas": 4}, check=True)
    assert "differences" not in run_once(world, RemovalTask, {"deletion_protection": False}, check=True)


def test_run_creates_a_missing_namespace_once_and_before_its_lock(clock):
    world = LivingWorld(clock, empty=True)
    del world.objects["Namespace", "db"]
    steps = run_once(world, options={**NEW, "create_namespace": True})["steps"]
    assert steps.count("create/Namespace/db") == 1 and world.writes[0].endswith("Namespace/db")
    assert world.writes[1] == "create Lease/kw-lock"


def test_run_in_short_calls_lists_the_same_steps_as_a_run_in_one_call(clock):
    result, calls = run_in_calls(LivingWorld(clock), options={"image": NEWER}, seconds=1)
    assert calls > 1 and result["steps"] == run_once(LivingWorld(clock), options={"image": NEWER})["steps"]


def test_run_that_fails_with_a_crash_returns_its_plan_and_the_options_kept_from_earlier_runs(clock):
    world = LivingWorld(clock)
    run_once(world, options={"cache": "1GiB"})
    error = failure(run_once, world, options={"image": BROKEN})
    assert error.reason == "container_crash" and [item["option"] for item in error.facts["kept"]] == ["cache"]
    assert error.facts["plan"]["steps"]


@pytest.mark.parametrize(("error_count", "completes"), [(2, True), (3, False)])
def test_each_step_may_fail_twice_with_a_temporary_error(world, monkeypatch, error_count, completes):
    errors_left = dict.fromkeys(("settle/a", "settle/b"), error_count)

    def fail_then_succeed(_ctx, step):
        if errors_left[step.id]:
            errors_left[step.id] -= 1
            raise UNAVAILABLE

    monkeypatch.setitem(PARTS, "settle", [Part(fail_then_succeed)])
    monkeypatch.setitem(PARTS, "close", [Part(lambda _ctx, _step: None)])
    with nullcontext() if completes else refused("api_serviceunavailable", step="settle/a"):
        result = run_steps(world, *errors_left, "close")
        assert result["steps"][-1] == "close" and result["progress"][0].startswith("settle/a: temporary error")


def test_run_retries_a_step_on_a_draining_database_for_exactly_wait_timeout(world, monkeypatch):
    attempt_times = []

    def refuse(_ctx, _step):
        attempt_times.append(world.clock.now)
        raise EngineError("draining", "the node is draining")

    monkeypatch.setitem(PARTS, "close", [Part(refuse)])
    with refused("engine_draining"):
        run_steps(world, "close", options={"wait_timeout": 20})
    assert attempt_times[-1] - attempt_times[0] == 20


def test_next_step_does_not_begin_after_the_time_limit(world, monkeypatch):
    monkeypatch.setitem(PARTS, "close", [Part(lambda _ctx, _step: world.clock.sleep(10))])
    result = run_steps(world, "close/a", "close/b", seconds=5)
    assert (result["steps"], result["at"]) == (["close/a"], "close/b")


@pytest.mark.parametrize("plans", [[()], [("close",), ()]], ids=["before the lock", "under the lock"])
def test_run_lists_the_step_of_an_earlier_call_as_done_if_it_is_no_longer_needed(world, plans):
    handover, step_ids = Handover(at={"id": "close"}), iter(plans)
    result = run_once(world, FixedPlanTask, handover=handover, make_plan=lambda: plan_of_steps(*next(step_ids)))
    assert result["steps"] == ["close"]


def test_run_plans_its_remaining_steps_again_after_a_step_of_kind_issuance(world, monkeypatch):
    done = []
    for kind in ("issuance", "close"):
        monkeypatch.setitem(PARTS, kind, [Part(lambda _ctx, step: done.append(step.id))])
    run_once(world, FixedPlanTask, make_plan=lambda: plan_of_steps("close" if done else "issuance"))
    assert done == ["issuance", "close"]


def test_whole_run_of_a_failed_upgrade_makes_exactly_the_expected_steps_and_number_of_requests(clock):
    world = LivingWorld(clock)
    error = failure(run_once, world, options={"image": BROKEN, "on_failure": "rollback"})
    assert format_step_summary(error.facts["steps"]) == "prepull, upgrade"
    assert world.counts == {"reads": 149, "writes": 20, "execs": 45, "dry_runs": 11}


def test_next_run_can_change_option_cluster_domain_only_until_the_cluster_is_initialised(clock):
    world = LivingWorld(clock, empty=True)
    with killed(world, after="apply StatefulSet/kw"):
        run_once(world, options={**NEW, "cluster_domain": "wrong.local"})
    assert "initialize" in run_once(world, options={**NEW, "cluster_domain": "cluster.local"}, check=True)["steps"]
    with refused("invalid_option", option="cluster_domain"):
        run_once(World(clock), options={"cluster_domain": "other.local"})


def test_sql_session_is_closed_when_the_run_ends(world, monkeypatch):
    monkeypatch.setattr(QueryRunner, "close", close := Mock())
    run_once(world, check=True)
    assert close.called


def test_progress_of_a_run_names_the_interrupted_restart_that_it_continues(clock):
    world = LivingWorld(clock)
    run_once(world)
    with killed(world, after="patch StatefulSet/kw"):
        run_once(world, options={"restart_id": "2026-11-23T10:00:00Z"})
    progress = run_once(world, options={"restart_id": "2026-11-23T11:00:00Z"}, check=True)["progress"]
    assert "2026-11-23T10:00:00Z" in progress[0]


def test_run_that_restarts_pods_fails_at_its_end_if_a_pod_is_still_down(world, monkeypatch):
    for kind in ("upgrade", "close"):
        monkeypatch.setitem(PARTS, kind, [Part(lambda _ctx, _step: None)])
    world.disk_dies(1)
    with refused("pod_down", node="kw-1"):
        run_steps(world, "upgrade/kw-2", "close")


@pytest.mark.parametrize(("error", "operation"), [(Refusal, ""), (TaskError, "finalize")])
def test_operation_stays_open_if_its_first_step_fails_but_not_if_it_is_refused(world, monkeypatch, error, operation):
    monkeypatch.setitem(PARTS, "finalize", [Part(Mock(side_effect=error("no", "timeout")), changes_cluster=False)])
    failure(
        run_once,
        world,
        FixedPlanTask,
        make_plan=lambda: Plan("", (Step(Kind.FINALIZE, title="", operation=OperationName.FINALIZE),)),
    )
    assert world.journal.operation.name == operation


def test_run_of_a_deployment_queries_the_database_also_without_deletion_protection(world):
    run_once(world, options={"deletion_protection": False}, check=True)
    assert world.counts["execs"] > 0


def test_connection_error_before_the_first_step_ends_the_run(clock):
    client = Client(clock)
    client.fail["get", "Namespace"] = KubeError(0, "ConnectionFailed", "refused")
    error = failure(run_steps, client)
    assert error.reason == "api_connectionfailed" and client.sent == [("get", "Namespace", "db")]
