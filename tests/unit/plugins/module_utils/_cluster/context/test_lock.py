# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""The lock that allows only one run at a time: taking, renewal, release, takeover and loss, and whether a run is
active.

The clock is a stand-in.
"""

import threading
from contextlib import nullcontext
from unittest.mock import Mock

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.context import lock
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.context.context import POLL_SECONDS
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.context.lock import (
    LEASE_SECONDS,
    Lock,
    build_lock_lease,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.run import transient_errors
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.run.run import MAX_TEMPORARY_ERRORS, hold_lock
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec import manifests
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.names import AT_WORK
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.journal import Journal
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.steps.actions import PARTS
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.steps.part import Part
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.call import Handover
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.errors import TaskError
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.interruption import Interrupted
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.times import format_lease_time
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._engine.errors import EngineError
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube.errors import KubeError

from tests.support.cluster.factories import NAMES, REQUIRED, journal_during
from tests.support.cluster.fakes import NAMESPACE, Client
from tests.support.cluster.runs import FixedPlanTask, context, failure, plan_of_steps, refused, run_once
from tests.support.failures import fails_with

THEN = "2026-11-23T09:41:00.000000Z"
RENEW_REPEATEDLY = Lock._renew_repeatedly
NO_CONNECTION = KubeError(0, "ConnectionFailed", "refused")


@pytest.fixture
def client(clock):
    return Client(clock, NAMESPACE)


@pytest.fixture
def own_lock(client):
    """Return the lock of this run, which does not have it yet."""
    return Lock(client, NAMES, "ann/1")


def take_lock(held, show=print):
    held.take(lambda: "scale_in kw-3", show)


def lease_spec(client):
    return client.objects["Lease", "kw-lock"]["spec"]


def holder_of(client):
    return lease_spec(client)["holderIdentity"]


def verbs_sent_to(client):
    return [verb for verb, _kind, _name in client.sent]


def give_lock_to(client, holder):
    client.put(build_lock_lease(NAMES, holder, THEN, LEASE_SECONDS))


def test_missing_lock_is_created_and_taken(client, own_lock):
    take_lock(own_lock)
    assert holder_of(client) == "ann/1" and lease_spec(client)["leaseDurationSeconds"] == LEASE_SECONDS
    assert verbs_sent_to(client) == ["get", "create", "patch"]
    assert own_lock._thread.daemon, "a renewal that hangs does not keep the process alive"


@pytest.mark.parametrize(("holder", "taker"), [("eve/9", "eve/9"), ("", "another run"), (None, "deleted")])
def test_neither_renewal_nor_next_call_takes_back_a_lost_lock(client, holder, taker):
    """The machine may have slept for hours before that call."""
    if holder is not None:
        give_lock_to(client, holder)
    assert taker in run_renewals(client, 3).lost
    with refused("lock_lost", taker), hold_lock(context(client, run_id="1", handover=Handover(locked=True))):
        pass
    assert verbs_sent_to(client) == ["get", "get"]


@pytest.mark.parametrize("outcome", [TaskError("gate nodes_live", "nodes_live"), plan_of_steps()])
@pytest.mark.parametrize("kept", [True, False])
def test_call_that_is_refused_or_has_nothing_to_do_releases_the_lock_kept_for_it(client, outcome, kept):
    """Otherwise the next run would wait for a run that has ended."""
    give_lock_to(client, "ann/1")
    with refused("nodes_live") if isinstance(outcome, TaskError) else nullcontext():
        run_once(client, FixedPlanTask, REQUIRED, run_id="1", handover=Handover(locked=kept), make_plan=lambda: outcome)
    assert holder_of(client) == ("" if kept else "ann/1")
    assert (("get", "Lease", "kw-lock") in client.sent) is kept


def api_error(reason="api_conflict", **facts):
    return TaskError("x", reason, **facts)


@pytest.mark.parametrize(
    ("turns", "passes"),
    [
        *(([api_error(reason), None], True) for reason in transient_errors.TEMPORARY_API_REASONS),
        ([NO_CONNECTION, None], True),
        ([EngineError("cut", "no exit code"), None], True),
        *(([api_error(reason), None], False) for reason in ("image_pull", "locked", "timeout", "engine_sql")),
        ([api_error(resumable=False), None], False),
        ([*(EngineError("cut", "no exit code") for _turn in range(9)), None], True),
        ([*(api_error() for _turn in range(MAX_TEMPORARY_ERRORS)), None], True),
        ([*(api_error() for _turn in range(MAX_TEMPORARY_ERRORS + 1)), None], False),
        pytest.param([api_error(), api_error(), None, api_error(), api_error(), None], True, id="success-in-between"),
    ],
)
def test_lock_stays_held_during_retries_after_a_transient_error(client, clock, monkeypatch, turns, passes):
    """Without the lock, another run could change the cluster in between."""
    left = list(turns)

    def act(_ctx, _step):
        trouble = left.pop(0)
        assert holder_of(client) == "ann/1"
        if trouble:
            raise trouble

    def made():
        return plan_of_steps(*["close"] * left.count(None))

    monkeypatch.setitem(PARTS, "close", [Part(act)])
    if passes:
        result = run_once(client, FixedPlanTask, REQUIRED, run_id="1", make_plan=made)
        assert (len(result["steps"]), left) == (turns.count(None), [])
        assert sum("temporary error" in line for line in result["progress"]) == 1, "the same line is shown once"
        busy = sum(isinstance(trouble, EngineError) for trouble in turns)
        assert clock.now == 1000.0 + busy * POLL_SECONDS, "a busy database is not asked at once"
    else:
        failure(run_once, client, FixedPlanTask, REQUIRED, run_id="1", make_plan=made)
        assert left == [None]
    assert holder_of(client) == ""
    assert [verb for verb, kind, _name in client.sent if kind == "Lease"] == ["get", "create", "patch", "get", "patch"]


@pytest.mark.parametrize(
    ("has_next_call", "error"), [(True, None), (False, None), (False, api_error()), (False, Interrupted(15))]
)
def test_lock_is_kept_only_if_another_call_follows(client, monkeypatch, has_next_call, error):
    ctx, ended = context(client, run_id="1"), []
    monkeypatch.setattr(Lock, "_renew_repeatedly", lambda held: ended.append(held._stop.wait(30)))
    with pytest.raises(type(error)) if error else nullcontext(), hold_lock(ctx):
        assert ctx.handover.locked and holder_of(client) == "ann/1"
        ctx.has_next_call = has_next_call
        if error:
            raise error
    assert (ctx.handover.locked, holder_of(client)) == ((True, "ann/1") if has_next_call else (False, ""))
    assert ended == [True], "nothing renews the lock between two calls"


def test_renewal_ends_before_the_lock_is_released(client, own_lock, monkeypatch):
    """Otherwise a late renewal could take the lock again."""
    holders = []

    def renew(held):
        held._stop.wait(30)
        threading.Event().wait(0.01)
        holders.append(holder_of(client))

    monkeypatch.setattr(Lock, "_renew_repeatedly", renew)
    take_lock(own_lock)
    own_lock.release()
    assert holders == ["ann/1"] and holder_of(client) == ""


def test_call_that_only_releases_the_lock_does_nothing_else(client):
    give_lock_to(client, "ann/1")
    assert run_once(client, FixedPlanTask, REQUIRED, run_id="1", only_releases_lock=True, make_plan=pytest.fail) == {}
    assert holder_of(client) == "" and verbs_sent_to(client) == ["get", "patch"]


def test_run_is_refused_while_another_run_renews_the_lock(client, clock, own_lock):
    give_lock_to(client, "bob on awx/7")
    client.on_watch = lambda: lease_spec(client).update(renewTime="2026-11-23T09:45:00.000000Z")
    since, renewed = "2026-11-23T09:41:00", "2026-11-23T09:45:00"
    with refused("locked", rf"{since} UTC \(scale_in kw-3\).*{renewed} UTC", holder="bob on awx", resumable=True):
        take_lock(own_lock)
    assert clock.now == 1002.0 and ("patch", "Lease", "kw-lock") not in client.sent


def test_run_is_refused_if_a_third_run_takes_the_lock_first(client, own_lock):
    give_lock_to(client, "bob/7")
    client.on_watch = lambda: give_lock_to(client, "eve/9")
    with refused("locked", holder="eve"):
        take_lock(own_lock)


@pytest.mark.parametrize("deleted", [True, False])
def test_lock_that_is_released_during_the_wait_is_taken(client, clock, own_lock, deleted):
    give_lock_to(client, "bob/7")
    client.on_watch = client.objects.clear if deleted else lambda: give_lock_to(client, "")
    take_lock(own_lock)
    assert (holder_of(client), clock.now) == ("ann/1", 1002.0)


def test_lock_of_a_dead_run_is_taken_over_after_its_duration(client, clock, own_lock):
    """Its renew time is ignored, because the clocks of two machines may differ by minutes."""
    client.put(build_lock_lease(NAMES, "bob/7", "2036-01-01T00:00:00.000000Z", LEASE_SECONDS))
    progress = []
    take_lock(own_lock, progress.append)
    (line,) = progress
    assert "bob/7" in line and f"{LEASE_SECONDS} s" in line
    assert holder_of(client) == "ann/1"
    assert lease_spec(client)["acquireTime"] == lease_spec(client)["renewTime"] != THEN
    assert LEASE_SECONDS < clock.now - 1000.0 <= LEASE_SECONDS + 4
    client.sent.clear()
    assert own_lock.read_who_took_lock_away() == "" and client.sent == [], "it was renewed after the wait"


def test_wait_for_the_lock_watches_an_old_lease_from_the_current_resource_version(client, own_lock):
    """The API server may no longer know the Lease's own version."""
    give_lock_to(client, "bob/7")
    client.version, versions = 100, []

    def watch(*_what, resource_version, **_how):  # a real one also begins only when its first event is read
        versions.append(resource_version)
        yield

    client.watch = watch
    own_lock._wait_for_lease_change()
    assert versions == ["100"]


def let_another_run_win(client, monkeypatch):
    """Let another run take the lock from now on, at the moment when this run writes it."""
    patch = client.patch

    def patch_after_other_run(*args, **how):
        give_lock_to(client, "eve/9")
        return patch(*args, **how)

    monkeypatch.setattr(client, "patch", patch_after_other_run)


def test_only_one_of_two_simultaneous_runs_takes_the_lock(client, own_lock, monkeypatch):
    give_lock_to(client, "")
    let_another_run_win(client, monkeypatch)
    with refused("locked", "scale_in kw-3", holder="eve"):
        take_lock(own_lock)
    assert holder_of(client) == "eve/9"


def test_run_is_refused_if_another_run_creates_the_lock_first(client, own_lock, monkeypatch):
    def create_after_other_run(obj):
        give_lock_to(client, "eve/9")
        raise KubeError(409, "AlreadyExists", "it is there")

    monkeypatch.setattr(client, "create", create_after_other_run)
    client.on_watch = lambda: lease_spec(client).update(renewTime="later")
    with refused("locked", holder="eve"):
        take_lock(own_lock)


@pytest.mark.parametrize("verb", ["create", "patch"])
def test_missing_right_to_write_the_lock_is_an_error(client, own_lock, verb):
    client.fail[verb, "Lease"] = KubeError(403, "Forbidden", "no")
    with fails_with("Forbidden", status=403):
        take_lock(own_lock)


def test_release_leaves_the_lock_of_another_run_and_ignores_errors(client, own_lock):
    give_lock_to(client, "eve/9")
    own_lock.release()
    assert holder_of(client) == "eve/9"
    client.objects.clear()
    own_lock.release()
    give_lock_to(client, "ann/1")
    client.fail["patch", "Lease"] = KubeError(409, "Conflict", "late")
    own_lock.release()
    client.fail["get", "Lease"] = NO_CONNECTION
    own_lock.release()


# ---- renewal


def run_renewals(client, count, describe_progress=str):
    """Do the work of the thread that renews the lock, for this number of intervals. Return the lock."""
    held = Lock(client, NAMES, "ann/1", describe_progress=describe_progress)
    held._stop = Mock(spec=["wait"], wait=Mock(side_effect=[False] * 2 * count + [True]))
    RENEW_REPEATEDLY(held)
    held._stop.wait.assert_called_with(lock.RENEWAL_INTERVAL / 2)
    return held


def test_held_lock_is_renewed(client):
    give_lock_to(client, "ann/1")
    assert run_renewals(client, 3).lost == ""
    assert verbs_sent_to(client) == ["get", "patch"] * 3
    assert lease_spec(client)["renewTime"] != THEN and lease_spec(client)["acquireTime"] == THEN


def test_lock_is_renewed_early_when_the_progress_text_changes(client):
    give_lock_to(client, "ann/1")
    texts = iter(["3 left"] * 3)
    run_renewals(client, 3, lambda: next(texts, "2 left"))
    assert client.objects["Lease", "kw-lock"]["metadata"]["annotations"][AT_WORK] == "2 left"
    assert verbs_sent_to(client).count("patch") == 5, "two of them early"


@pytest.mark.parametrize(("status", "is_renewed"), [(400, True), (403, True), (500, False)])
def test_lock_is_renewed_without_the_progress_annotation_if_that_is_refused(client, monkeypatch, status, is_renewed):
    """A policy of the Kubernetes cluster may forbid the annotation. A server error is no such refusal."""
    give_lock_to(client, "ann/1")
    patch = client.patch

    def refuse_annotation(kind, name, namespace, body):
        if body["metadata"]["annotations"][AT_WORK]:
            raise KubeError(status, "Forbidden", "admission webhook denied the request")
        return patch(kind, name, namespace, body)

    monkeypatch.setattr(client, "patch", refuse_annotation)
    assert run_renewals(client, 1, lambda: "3 left").lost == ""
    assert (lease_spec(client)["renewTime"] != THEN) is is_renewed


def test_lock_is_renewed_after_an_error_in_the_progress_report(client):
    give_lock_to(client, "ann/1")
    run_renewals(client, 3, Mock(side_effect=[TypeError("no JSON")] * 2 + [""] * 9))
    assert lease_spec(client)["renewTime"] != THEN


@pytest.mark.parametrize(("conflicts", "taken"), [(1, True), (2, True), (3, False)])
def test_conflict_with_a_late_renewal_of_the_same_run_is_retried(client, monkeypatch, conflicts, taken):
    """The previous call kept the lock, and the API server processed its last renewals late."""
    give_lock_to(client, "ann/1")
    patch, late = client.patch, iter(range(conflicts))

    def patch_with_conflicts(*args, **how):
        if next(late, None) is not None:
            give_lock_to(client, "ann/1")
            raise KubeError(409, "Conflict", "late")
        return patch(*args, **how)

    monkeypatch.setattr(client, "patch", patch_with_conflicts)
    with nullcontext() if taken else refused("locked", holder="ann"):
        take_lock(Lock(client, NAMES, "ann/1", describe_progress=lambda: "3 left"))
    notes = client.objects["Lease", "kw-lock"]["metadata"].get("annotations") or {}
    assert notes.get(AT_WORK) == ("3 left" if taken else None)
    assert (lease_spec(client)["renewTime"] != THEN) is taken


def test_lock_is_kept_during_a_short_outage_of_the_api_server(client):
    give_lock_to(client, "ann/1")
    client.fail["get", "Lease"] = NO_CONNECTION
    assert run_renewals(client, 3).lost == ""


@pytest.mark.parametrize(("holder", "lost"), [("eve/9", "eve/9"), ("", "another run"), ("ann/1", "")])
@pytest.mark.parametrize("sleeps", [True, False])
def test_lease_is_checked_after_the_machine_slept(client, clock, own_lock, monkeypatch, holder, lost, sleeps):
    """The monotonic clock may stop during sleep, and the system clock may be set back. Therefore both are compared."""
    take_lock(own_lock)
    give_lock_to(client, holder)
    client.sent.clear()
    assert own_lock.read_who_took_lock_away() == "" and client.sent == []
    monkeypatch.setattr(clock, "time" if sleeps else "monotonic", lambda: 1.7e9 + 2000.0)
    found = own_lock.read_who_took_lock_away()
    assert lost in found and bool(found) is bool(lost)
    assert verbs_sent_to(client) == (["get"] if lost else ["get", "patch"])
    client.sent.clear()
    assert own_lock.read_who_took_lock_away() == found and client.sent == []


def test_overdue_renewal_fails_if_the_lease_cannot_be_read(client, clock, own_lock):
    take_lock(own_lock)
    clock.now += LEASE_SECONDS + 1
    client.fail["get", "Lease"] = NO_CONNECTION
    with pytest.raises(KubeError):
        own_lock.read_who_took_lock_away()


def test_lock_is_lost_if_another_run_takes_it_during_the_renewal(client, clock, own_lock, monkeypatch):
    take_lock(own_lock)
    clock.now += LEASE_SECONDS + 1
    let_another_run_win(client, monkeypatch)
    assert own_lock.read_who_took_lock_away() == "eve/9" and holder_of(client) == "eve/9"


def test_lock_counts_as_held_by_an_active_run_while_its_lease_is_renewed(client, own_lock):
    client.put(manifests.build_journal_configmap(NAMES, journal_during("upgrade").to_configmap_data()))
    assert not lock.may_have_active_run(client, NAMES)
    take_lock(own_lock)
    lease_spec(client)["renewTime"] = format_lease_time(lock.time.time() - LEASE_SECONDS - 59)  # clocks may differ
    assert lock.may_have_active_run(client, NAMES)
    lease_spec(client)["renewTime"] = format_lease_time(lock.time.time() - LEASE_SECONDS - 61)  # it was killed
    assert not lock.may_have_active_run(client, NAMES)
    client.fail["get", "Lease"] = KubeError(403, "Forbidden", "no", "get", "Lease")
    assert lock.may_have_active_run(client, NAMES)
    client.fail.clear()
    client.put(manifests.build_journal_configmap(NAMES, Journal().to_configmap_data()))
    assert lock.may_have_active_run(client, NAMES)


def test_overdue_renewal_is_described_before_the_run_counts_as_interrupted(client, own_lock):
    assert not lock.describe_overdue_renewal(client, NAMES)
    take_lock(own_lock)
    lease_spec(client)["renewTime"] = format_lease_time(lock.time.time() - 5)
    assert not lock.describe_overdue_renewal(client, NAMES)
    lease_spec(client)["renewTime"] = format_lease_time(lock.time.time() - 60)
    assert "silent for 60 s" in lock.describe_overdue_renewal(client, NAMES)
