# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Automatic rollback of a failed upgrade: when it happens, to which options, and how it is paused and continued;
progress and finished steps across the calls of an upgrade.
"""

import time
from dataclasses import replace
from types import SimpleNamespace

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.context.context import CallTimeOver
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan.plan import Plan
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan.step import RestartStep, Step
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan.step_kinds import Kind, parse_step_id
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.run import (
    execution,
    journal_entries,
    result,
    run,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.allowed_values import (
    parse_requested_options,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.operation_names import OperationName
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.journal import Operation
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.steps.actions import PARTS
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.steps.part import Part
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.steps.rollout import rollback
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.call import ModuleCall
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.errors import TaskError
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._modules.kaiwudb_cluster import (
    ClusterTask,
    RemovalTask,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._modules.kaiwudb_local_volume import VolumesTask
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._modules.kaiwudb_node_decommission import (
    DecommissionTask,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._modules.kaiwudb_node_maintenance import (
    MaintenanceTask,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._modules.kaiwudb_node_replace import ReplaceTask

from tests.support.cluster.factories import (
    JOURNAL,
    NEW,
    OLD,
    index_by_name,
    journal_during,
    live,
    mid_upgrade,
    pod,
    spec,
    spec_for,
)
from tests.support.cluster.fakes import Client, Clock
from tests.support.cluster.runs import KW, context, failure, run_once
from tests.support.cluster.single_steps import existing_objects
from tests.support.cluster.world import World

WAS = spec(cache="1GiB", image_pull_secrets=["a"], pod_labels={"a": "b"})
ORIGIN = {"image": OLD, "options": WAS.options_to_record()}


def journal_during_upgrade(origin=None):
    return journal_during("upgrade", "upgrade/kw-2", origin=ORIGIN if origin is None else origin)


def spec_after_rollback(wanted, origin=None):
    return rollback.build_spec_for_rollback(wanted, journal_during_upgrade(origin))


def origin_of_upgrade(before, wanted, journal=JOURNAL):
    """Return the image and options that an upgrade records, if the cluster has the options `before`."""
    return rollback.find_image_and_options_for_rollback(live(options=before), journal, "upgrade", wanted)


def test_rollback_restores_image_and_options_together():
    requested = {"cache": "2GiB", "memory": "4Gi", "pod_labels": {"a": "c"}, "restart_id": "1"}
    back = spec_after_rollback(spec(image=NEW, image_pull_secrets=["a"], **requested))
    assert (back.image, back.cache, back.pod_labels) == (OLD, "1GiB", {"a": "b"})
    assert (back.memory, back.restart_id) == (None, None), "what was not set is not set"
    assert back.image_pull_secrets == ("a",), "as a value of its kind, not as the journal's JSON has it"
    assert {"image", *requested} <= back.requested, "or the plan would not look at them"


@pytest.mark.parametrize("ended", ["", "held", "interrupted"])
def test_rollback_restores_a_secret_that_a_later_run_changed(ended):
    """The first run only changed the image, so it did not keep the secret."""
    before, later = spec(env={"TOKEN": "first"}), spec(image=NEW, env={"TOKEN": "second"})
    begun = origin_of_upgrade(before, spec(image=NEW, env={"TOKEN": "first"}))
    assert "first" not in str(begun)
    journal = journal_during_upgrade(begun)
    kept = origin_of_upgrade(before, later, journal.end_operation("10:00", ended) if ended else journal)
    assert spec_after_rollback(later, kept).env == {"TOKEN": "first"}
    assert origin_of_upgrade(later, later, journal_during_upgrade(kept)) == kept, "while it goes on"


@pytest.mark.parametrize("token", ["first", "second"])
def test_rollback_ends_with_the_old_secret_whether_or_not_the_upgrade_changed_it(token):
    wanted = spec(image=NEW, env={"TOKEN": token})
    back = spec_after_rollback(wanted, origin_of_upgrade(spec(env={"TOKEN": "first"}), wanted))
    assert (back.image, back.env) == (OLD, {"TOKEN": "first"})


def test_rollback_marks_only_the_options_that_it_changes_as_requested():
    back = spec_after_rollback(spec_for(live(options=WAS), image=NEW))
    assert back.requested == {"name", "namespace", "image"} and back.values["cache"] == "1GiB"


def test_rollback_keeps_options_that_do_not_affect_pods():
    requested = {"replicas": 5, "ui": "nodeport", "volumes": "wipe", "storage_size": "20Gi", "soak": 7}
    wanted = spec(image=NEW, pause_after=1, **requested)
    back = spec_after_rollback(wanted)
    assert {name: back.values[name] for name in requested} == requested and back.operations == wanted.operations
    assert back.pause_after == 0, "going back holds nowhere"


@pytest.mark.parametrize("origin", [{}, {"image": OLD}, {"image": OLD, "options": {}}, {"image": OLD, "options": None}])
def test_rollback_without_recorded_options_restores_only_the_image(origin):
    """Defaults could differ from both the old and the new options."""
    wanted = spec(image=NEW, cache="2GiB", sql_port=26258)
    back = spec_after_rollback(wanted, origin)
    assert (back.values, back.requested) == ({**wanted.values, "image": origin.get("image", NEW)}, wanted.requested)


STEP = RestartStep(Kind.UPGRADE, "kw-2", title="x", operation=OperationName.UPGRADE, requested=True, pod="kw-2")
FAILED = {"reason": "image_pull", "msg": "pod kw-2 cannot start.", "step": "upgrade/kw-2", "node": "kw-2"}
WHY = {**FAILED, "run": "r1", "target": {"image": NEW, "cache": "2GiB"}}
SAME = {"image": NEW, "cache": "2GiB", "on_failure": "rollback"}


def upgrade_context(snapshot, *, run_id="r1", **requested):
    """Return the context of a running upgrade of this cluster."""
    ctx = context(Client(Clock()), snapshot, spec(**{"image": NEW, **requested}), run_id=run_id)
    ctx.refresh_observed_state = lambda: ctx.observed
    return ctx


def fail_step(ctx, reason="image_pull", step=STEP):
    """Let the step fail with this reason. Return the options to which the run goes back; None if it does not."""
    return rollback.begin_rollback_if_possible(ctx, step, TaskError("pod kw-2 cannot start.", reason, node="kw-2"))


@pytest.mark.parametrize(
    "reason", ["image_pull", "container_crash", "container_config", "build", "timeout", "unschedulable", "volume_mount"]
)
def test_upgrade_is_rolled_back_if_a_pod_cannot_start(reason):
    ctx = upgrade_context(mid_upgrade(origin=ORIGIN), on_failure="rollback", cache="2GiB")
    earlier = fail_step(ctx, reason)
    assert earlier and (earlier.image, earlier.cache) == (OLD, "1GiB")
    assert ctx.observed.journal.operation.undoing == {**WHY, "reason": reason}
    (line,) = ctx.handover.lines
    assert reason in line and OLD in line


@pytest.mark.parametrize(
    ("case", "on_failure", "step", "reason", "operation"),
    [
        ("on_failure is stop", "stop", STEP, "image_pull", {"origin": ORIGIN}),
        ("earlier image unknown", "rollback", STEP, "image_pull", {}),
        ("rollback under way", "rollback", STEP, "image_pull", {"origin": ORIGIN, "undoing": {"run": "r1"}}),
        ("gate failed", "rollback", STEP, "ranges_unavailable", {"origin": ORIGIN}),
        ("lock lost", "rollback", STEP, "lock_lost", {"origin": ORIGIN}),
        ("API server unreachable", "rollback", STEP, "api_connectionfailed", {"origin": ORIGIN}),
        ("no pod restarted yet", "rollback", replace(STEP, kind=Kind.PREPULL, subject="", pod=""), "image_pull", {"origin": ORIGIN}),
        ("new node failed to join", "rollback", replace(STEP, kind=Kind.SCALE_OUT, subject="kw-3", pod="kw-3"), "timeout", {"origin": ORIGIN}),
    ],
)  # fmt: skip
def test_upgrade_is_not_rolled_back_after_other_failures(case, on_failure, step, reason, operation):
    ctx = upgrade_context(mid_upgrade(**operation), on_failure=on_failure)
    assert not fail_step(ctx, reason, step), case
    assert ctx.spec.image == NEW and ctx.client.sent == [] and ctx.handover.lines == []


@pytest.mark.parametrize(("tables", "undone"), [(["meters"], False), ([], True)])
def test_automatic_rollback_does_not_begin_if_time_series_would_be_unreadable(tables, undone):
    was, now = "kwdb/kwdb:3.2.0", "kwdb/kwdb:3.2.1"
    ctx = upgrade_context(mid_upgrade(now, origin={**ORIGIN, "image": was}), image=now, on_failure="rollback")
    rows = [{"database_name": "plant", "table_name": name} for name in tables]
    ctx.engine = SimpleNamespace(run_query=lambda _statement: rows)
    error = TaskError("pod kw-2 cannot start.", "container_crash", node="kw-2")
    earlier = rollback.begin_rollback_if_possible(ctx, STEP, error)
    assert (earlier.image if earlier else None) == (was if undone else None)
    assert (f"not rolled back: {was} " in error.msg) is not undone


CLUSTER = ClusterTask(KW)


def operation_recorded_for(ctx, step=STEP, planned=()):
    """Write the journal as a run does before this step, and return its operation. `planned` has all its steps."""
    journal_entries.record_step_start_in_journal(CLUSTER, ctx, Plan("kw", tuple(planned or [step])), step)
    return ctx.observed.journal.operation


HELD, INTERRUPTED = (journal_during_upgrade().end_operation("10:00", outcome) for outcome in ("held", "interrupted"))
UNREADABLE = [Operation.from_dict({"name": "upgrade", "outcome": "held", "origin": item}) for item in ("x", [1], 5)]
OPTIONS = journal_during("reconfigure", "reconfigure/kw-2", origin={"image": "x:1", "options": {}})


@pytest.mark.parametrize(
    "snapshot",
    [
        live(options=WAS),
        mid_upgrade(origin=ORIGIN),  # the template is already new, so the recorded origin stays
        # Held: the StatefulSet has the new image, and a failure of the second pod must lead back to the old one.
        replace(mid_upgrade(), journal=HELD),
        replace(mid_upgrade(), journal=HELD.begin_operation("scale_out", "bo", "11:00").end_operation("11:01", "done")),
        replace(mid_upgrade(), journal=INTERRUPTED.begin_operation("scale_out", "bo", "11:00")),
        # No origin was recorded, but the pods still show it.
        live(options=WAS, journal=journal_during("upgrade", "upgrade/kw-2", image=NEW)),
        live(options=WAS, journal=OPTIONS),  # the origin of another operation does not count
        live(options=WAS, journal=OPTIONS.end_operation("10:00", "held")),
        *(live(options=WAS, journal=replace(JOURNAL, history=(nonsense,))) for nonsense in UNREADABLE),
    ],
)
def test_upgrade_records_the_image_for_a_rollback_before_its_first_write(snapshot):
    for run_id in ("r1", "r2"):  # killed in the middle, and run again
        ctx = upgrade_context(snapshot, run_id=run_id, on_failure="rollback")
        operation = operation_recorded_for(ctx, Step(Kind.PREPULL, title="x", operation=OperationName.UPGRADE))
        assert (operation.name, operation.step, operation.image) == ("upgrade", "prepull", NEW)
        assert operation.origin == ORIGIN
        assert operation_recorded_for(ctx).origin == ORIGIN
        assert fail_step(ctx).image == OLD


def test_upgrade_can_be_rolled_back_after_a_repair_in_between():
    """The creation of a deleted Service is a separate operation. The upgrade continues after it."""
    ctx = upgrade_context(mid_upgrade(origin=ORIGIN), run_id="r2")
    repair = Step(Kind.CREATE, "Service/kw-public", title="x", operation=OperationName.RECONFIGURE)
    assert operation_recorded_for(ctx, repair, [repair, STEP]).name == "reconfigure"
    assert ctx.observed.journal.history[-1].outcome == "interrupted"
    assert operation_recorded_for(ctx, STEP, [repair, STEP]).origin == ORIGIN
    assert ctx.observed.journal.history[-1].outcome == "done"


@pytest.mark.parametrize("outcome", ["done", "undone", "rolled back"])
def test_rollback_target_of_an_upgrade_after_a_completed_one_is_the_current_image(outcome):
    snapshot = live(options=spec(image=NEW), journal=journal_during_upgrade().end_operation("10:00", outcome))
    assert operation_recorded_for(upgrade_context(snapshot, image="kwdb/kwdb:3.2.3")).origin["image"] == NEW


def test_continued_canary_upgrade_records_the_image_from_before_the_canary():
    assert operation_recorded_for(upgrade_context(live(options=spec(image=NEW), journal=HELD))).was["image"] == OLD


def cluster_during_rollback(**why):
    """Return a cluster in the middle of a rollback. Its highest pod is next."""
    return mid_upgrade(origin=ORIGIN, undoing={**WHY, **why})


def do_steps(ctx, *steps):
    plan = Plan("kw", steps)
    ctx.handover.first = result.build_plan_result(plan)
    return execution.run_planned_steps(CLUSTER, ctx, plan)


@pytest.mark.parametrize(("run_id", "mark"), [("r1", {"paused": True}), ("r2", {})])
def test_rollback_is_marked_as_paused_if_its_run_reaches_the_time_limit(run_id, mark):
    ctx = upgrade_context(cluster_during_rollback(), run_id=run_id, **SAME)
    ctx.deadline = 0.0
    assert do_steps(ctx, Step(Kind.SETTLE, title="x"))["in_progress"]
    assert ctx.observed.journal.operation.undoing == {**WHY, **mark}
    assert "paused" not in operation_recorded_for(ctx).undoing, "one that is killed afterwards was not cut by its time"


def begin_run(task, snapshot, run_id):
    """Return the context of a run that has just read the state of this cluster."""
    client = Client(Clock(), *existing_objects(snapshot))
    return run._read_cluster_and_build_context(task, client, ModuleCall("ann", run_id))


@pytest.mark.parametrize(
    ("case", "run_id", "paused", "requested", "goes"),
    [
        ("next call of the same run", "r1", False, {}, True),
        ("next run with the same options", "r2", True, {}, True),
        ("rollback was killed", "r2", False, {}, False),
        ("another image requested", "r2", True, {"image": "kwdb/kwdb:3.2.3"}, False),
        ("option changed", "r2", True, {"cache": "1GiB"}, False),
        ("option added", "r2", True, {"memory": "4Gi"}, False),
        ("on_failure is stop", "r2", True, {"on_failure": "stop"}, False),
        ("other options of the run only", "r2", True, {"soak": 9, "waive": ["space"]}, True),
    ],
)
def test_paused_rollback_continues_only_with_the_same_options(case, run_id, paused, requested, goes):
    task = ClusterTask(parse_requested_options({**KW, **SAME, **requested}))
    ctx = begin_run(task, cluster_during_rollback(paused=paused), run_id)
    assert (ctx.spec.image == OLD) is goes, case
    assert bool(rollback.find_rollback_of_this_run(ctx)) is goes
    assert len(ctx.handover.lines) == (goes and run_id == "r2")
    assert all("upgrade/kw-2" in line and OLD in line for line in ctx.handover.lines)
    assert operation_recorded_for(ctx).undoing == ({**WHY, "run": run_id} if goes else {})


def test_paused_rollback_continues_after_an_interrupted_decommission():
    """The decommission began during the rollback. Its end does not end the rollback."""
    snapshot = cluster_during_rollback(paused=True)
    journal = snapshot.journal.begin_operation("decommission", "eve", "10:00", step="decommission/4")
    ctx = begin_run(ClusterTask(parse_requested_options({**KW, **SAME})), replace(snapshot, journal=journal), "r2")
    assert ctx.spec.image == OLD and operation_recorded_for(ctx).undoing == {**WHY, "run": "r2"}


ROLLBACK = {**KW, "on_failure": "rollback"}
OTHERS = [DecommissionTask(ROLLBACK, node="id=3", state="decommissioned"), RemovalTask(ROLLBACK)]


@pytest.mark.parametrize("task", [*OTHERS, VolumesTask(ROLLBACK)])
def test_run_that_restarts_no_pod_does_not_continue_a_rollback(task):
    """Its on_failure only concerns itself. Without an image of its own, it seems to request the one that failed."""
    ctx = begin_run(task, cluster_during_rollback(paused=True, target={"image": NEW}), "r2")
    assert ctx.spec.image == NEW and not rollback.find_rollback_of_this_run(ctx) and ctx.handover.lines == []


@pytest.mark.parametrize(("ready", "outcome"), [(True, "All pods run."), (False, "kw-2 is still")])
def test_continued_rollback_fails_with_the_reason_of_the_first_run(monkeypatch, ready, outcome):
    ctx = upgrade_context(cluster_during_rollback(paused=True), run_id="r2", **SAME)
    ctx.resumed_rollback_id = "r1"
    ctx.turn_back_to(rollback.build_spec_for_rollback(ctx.spec, ctx.observed.journal))
    ctx.read_health = lambda: None
    ctx.observed = ctx.observed.with_replaced_objects(Pod=index_by_name(pod(0), pod(1), pod(2, ready=ready)))
    monkeypatch.setattr(execution, "_run_step_batch", lambda *_what: None)
    error = failure(do_steps, ctx, Step(Kind.RECORD, title="x"))
    assert error.msg.startswith("pod kw-2 cannot start.") and OLD in error.msg and outcome in error.msg
    assert error.reason == "image_pull" and error.facts["rolled_back"]


@pytest.mark.parametrize("waits", [False, True])
def test_call_that_ends_during_its_first_step_reports_a_change(monkeypatch, waits):
    """This does not apply while the step only waits for its gates."""

    def ends(*_what):
        raise CallTimeOver

    monkeypatch.setitem(PARTS, "upgrade", [Part(ends, ends if waits else None)])
    ctx = upgrade_context(live())
    assert do_steps(ctx, STEP)["changed"] is not waits
    ctx.call.check = True
    assert not result.build_run_result(ctx, Plan("kw", ()))["changed"]


W3 = {"kubernetes_node": "w3", "window": 10800}


@pytest.mark.parametrize(
    ("name", "calls"),
    [
        ("decommission", [(DecommissionTask, {"node": "id=4", "state": "decommissioned"})]),
        ("replace_node", [(ReplaceTask, {"node": "3", "lost": True})]),
        ("maintain_node", [(MaintenanceTask, {**W3, "state": state}) for state in ("drained", "ready")]),
    ],
)
def test_paused_rollback_is_kept_during_maintenance_or_replacement_of_a_node(clock, name, calls):
    world = World(clock, replicas=4, workers=5)
    paused = cluster_during_rollback(run="before", paused=True).journal
    world["ConfigMap/kw-journal"]["data"] = paused.to_configmap_data()
    if name != "maintain_node":
        world.node_dies("w4")
    for task, how in calls:
        assert run_once(world, task, **how)["steps"]
        assert world.journal.operation == paused.operation
    assert {(item.name, item.outcome) for item in world.journal.history} == {(name, "done")}


@pytest.mark.parametrize(
    ("at", "planned", "done"),
    [
        ("upgrade/kw-2", (), ["upgrade/kw-2"]),
        ("upgrade/kw-2", ("upgrade/kw-1",), ["upgrade/kw-2"]),
        ("upgrade/kw-2", ("upgrade/kw-2", "upgrade/kw-1"), []),
        ("", (), []),
    ],
)
def test_step_of_an_earlier_call_counts_as_done_if_it_is_no_longer_planned(at, planned, done):
    """Only the next call of the same run counts it."""
    ctx = upgrade_context(live(journal=journal_during("upgrade", "upgrade/kw-2")))
    ctx.handover.at = {"id": at, "since": time.time() - 9} if at else {}
    found = Plan(
        "kw", tuple(Step(*parse_step_id(name), title="x", operation=OperationName.UPGRADE) for name in planned)
    )
    run._mark_interrupted_step_done_if_unplanned(ctx, found)
    run._mark_interrupted_step_done_if_unplanned(ctx, found)  # looked at again under the lock: counted once
    assert ctx.handover.steps == done and [item["step"] for item in ctx.handover.times] == done
    assert all(item["seconds"] >= 9 for item in ctx.handover.times)


def restart_steps(*ordinals):
    return [replace(STEP, kind=Kind.UPGRADE, subject=f"kw-{number}", pod=f"kw-{number}") for number in ordinals]


def scale_out_step(ordinal):
    return Step(Kind.SCALE_OUT, f"kw-{ordinal}", title="x", operation=OperationName.SCALE_OUT, pod=f"kw-{ordinal}")


LATER = [
    *restart_steps(2, 1, 0),
    Step(Kind.FINALIZE, title="x", operation=OperationName.FINALIZE),
    scale_out_step(5),
    Step(Kind.RELEASE, title="x", operation=OperationName.UPGRADE),
]
TWO = {"upgrade/kw-4": 30.0, "upgrade/kw-3": 50.0, "prepull": 500.0}
# The upgrade of kw-2 includes the minutes for which the setting had to last.
WAITED = {"setting/ts.raft_log.sync_period": 0.2, "upgrade/kw-2": 320.0}


@pytest.mark.parametrize(
    ("step", "later", "done", "said"),
    [
        (*restart_steps(3), LATER, TWO, "2 of 5 pods done   about 2 min left"),
        (*restart_steps(2), restart_steps(1, 0), WAITED, "1 of 3 pods done"),
        (*restart_steps(1), restart_steps(0), {**WAITED, "upgrade/kw-1": 30.0}, "2 of 3 pods done   about 30 s left"),
        # An interrupted run had already restarted kw-2.
        (*restart_steps(2), restart_steps(1, 0), {"upgrade/kw-2": 0.0}, "1 of 3 pods done"),
        (*restart_steps(0), [], {"upgrade/kw-0": 4.0}, ""),  # it was the last pod
        (Step(Kind.PREPULL, title="x", operation=OperationName.UPGRADE), restart_steps(2), {"upgrade/kw-2": 4.0}, ""),
        (scale_out_step(3), [scale_out_step(4)], {"scale_out/kw-3": 4.0}, ""),
    ],
)
@pytest.mark.parametrize("earlier", [False, True])
def test_progress_after_a_restart_shows_pods_done_and_time_left(step, later, done, said, earlier):
    """If `earlier` is true, an earlier call has done the steps, and only the journal has their times."""
    replicas = 5 if later is LATER else 3
    times = tuple(
        {"step": name, "seconds": seconds, **({"gates": {"nodes_live": "3 of 3"}} if seconds else {})}
        for name, seconds in done.items()
    )
    journal = journal_during("upgrade", "upgrade/kw-1", steps=times) if earlier else JOURNAL
    ctx = upgrade_context(live(replicas, options=spec(replicas=replicas), journal=journal), replicas=replicas)
    ctx.handover.times = [] if earlier else list(times)
    execution._report_restart_progress(ctx, step, later)
    assert ctx.handover.lines == ([said] if said else [])
