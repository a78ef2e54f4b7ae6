# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""The state of backups in playbook status, for scheduled and manual ones, also if they fail or never start."""

import json
import re
import time
from datetime import datetime, timezone
from types import SimpleNamespace

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec import manifests
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.names import EXCERPT, PROVED
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state import backups
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.times import format_utc
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._engine.suspect_periods import SuspectPeriod
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._modules import kaiwudb_backup

from tests.support.cluster.factories import NAMES
from tests.support.cluster.fakes import finished_status

NOW = datetime(2026, 12, 21, 12, 0, tzinfo=timezone.utc).timestamp()


def cronjob(*, excerpt="", **status):
    """Return the CronJob of daily backups. `excerpt` says which part of the data they contain; "" means everything."""
    about = {"name": "kw-backups", "creationTimestamp": "2026-12-01T00:00:00Z", "annotations": {EXCERPT: excerpt}}
    return {"metadata": about, "spec": {"schedule": "30 2 * * *", "timeZone": "UTC"}, "status": status}


def pod(ended, report, code=0):
    text = report if isinstance(report, str) else json.dumps(report)
    status = finished_status(code, text)
    status["containerStatuses"][0]["state"]["terminated"]["finishedAt"] = ended
    return {"metadata": {}, "status": status}


def state_of(job, *pods, lease=None):
    return backups.build_backup_state(lease, job, pods, NOW)


def status_lines(job, *pods, lease=None):
    return backups.format_backup_state(state_of(job, *pods, lease=lease), NOW)


REPORT = {"at": "2026-12-21T02:30:05Z", "rows": 1234, "size": 50331648, "where": "s3://backups/kw-1/2026", "removed": 0}
STARTED, ENDED = "2026-12-21T02:30:00Z", "2026-12-21T02:31:00Z"
SUCCEEDED_POD = pod(ENDED, REPORT)
WORKING_CRONJOB = cronjob(lastScheduleTime=STARTED, lastSuccessfulTime=ENDED)


def test_status_shows_age_size_and_location_of_the_newest_backup():
    assert status_lines(WORKING_CRONJOB, SUCCEEDED_POD) == [
        "  backup   the newest is 9 h old, 1,234 rows, 48.0 MiB, in s3://backups/kw-1/2026; schedule 30 2 * * * UTC"
    ]


@pytest.mark.parametrize(
    ("some", "extent"), [({"tables": 2}, "2 tables"), ({"databases": 1, "tables": 0}, "1 database")]
)
def test_status_marks_a_partial_scheduled_backup(some, extent):
    """After the pod is deleted, the annotation of the CronJob says that the backup is partial."""
    [line] = status_lines(cronjob(lastSuccessfulTime=ENDED), pod(ENDED, REPORT | some))
    assert f" 9 h old, only {extent}, 1,234 rows" in line
    [line] = status_lines(cronjob(excerpt=json.dumps(some), lastSuccessfulTime=ENDED))
    assert f" 9 h old, only {extent}; " in line


@pytest.mark.parametrize(("some", "overdue"), [({}, 0), ({"tables": 2}, 3600)])
def test_scheduled_partial_backups_do_not_hide_an_overdue_full_backup(some, overdue):
    job = cronjob(excerpt=json.dumps(some), lastSuccessfulTime=ENDED)
    lease = manifests.build_backup_lease(NAMES, NOW - 90000, NOW - 3600, "/backups/kw-1/2027")
    assert state_of(job, lease=lease).overdue == overdue


@pytest.mark.parametrize("note", ["two", "[1]"])
def test_status_ignores_an_invalid_annotation_of_the_cronjob(note):
    assert " 9 h old; " in status_lines(cronjob(excerpt=note, lastSuccessfulTime=ENDED))[0]


@pytest.mark.parametrize(("due_in", "warning"), [(None, ""), (3600, ""), (-3600, "; A NEW ONE IS 60 min OVERDUE")])
def test_manual_backup_is_overdue_after_the_time_in_its_lease(due_in, warning):
    lease = manifests.build_backup_lease(NAMES, NOW - 7200, due_in and NOW + due_in, "s3://backups")
    assert status_lines(None, lease=lease) == [f"  backup   the newest is 2 h old, in s3://backups{warning}"]


def test_status_shows_a_newer_manual_backup_and_the_last_verification():
    lease = manifests.build_backup_lease(NAMES, NOW - 3600, NOW - 60, "/backups/kw-1/2027")
    lease["metadata"]["annotations"][PROVED] = "2026-12-19T12:00:00Z"
    [line] = status_lines(WORKING_CRONJOB, SUCCEEDED_POD, lease=lease)
    assert "60 min old, in /backups/kw-1/2027; " in line and "verified 48 h ago; " in line


@pytest.mark.parametrize(
    ("first", "due", "where"), [({}, 3600, "all"), ({}, -60, "some"), ({}, None, "some"), ({"tables": 2}, 3600, "some")]
)
def test_partial_backup_does_not_replace_a_full_one_that_is_not_overdue(first, due, where):
    """Otherwise the alert for an overdue backup would come a day late."""
    now = time.time()
    lease = [manifests.build_backup_lease(NAMES, now - 9000, due and now + due, "all", first)]
    client = SimpleNamespace(get=lambda *_what: lease[-1], apply=lease.append)
    about = {"name": NAMES.name, "namespace": NAMES.namespace}
    backup = SimpleNamespace(cluster=about, seconds=now, asked={"databases": ["crm"], "tables": None})
    kaiwudb_backup._record_backup_in_lease(client, backup, "some", 93600, "")
    [line] = backups.format_backup_state(backups.build_backup_state(lease[-1], None, [], now), now)
    assert f"old{', only 1 database' if where == 'some' else ''}, in {where}" in line
    scheduled = backups.build_backup_state(lease[-1], cronjob(lastSuccessfulTime=format_utc(now - 60)), [], now).last
    assert scheduled and not scheduled.databases


@pytest.mark.parametrize(("extent", "warns"), [('{"databases": 1}', True), ("", False)])
def test_only_a_scheduled_backup_of_all_databases_ends_the_doubt_about_a_manual_one(extent, warns):
    lease = manifests.build_backup_lease(NAMES, 1000, None, "all", {})
    schedule = cronjob(lastSuccessfulTime=format_utc(3000))
    schedule["metadata"]["annotations"] = {EXCERPT: extent}
    state = backups.build_backup_state(lease, schedule, [], 4000)
    period = SuspectPeriod(78, "plant.meters", 1, "it was killed", 900, 2000)
    assert bool(backups.warn_of_forgotten_doubts(state, [period], "kw")) == warns


def test_status_shows_a_failed_backup_until_one_succeeds():
    why = "s3://backups cannot be written: Access Denied."
    bad = pod("2026-12-21T02:30:20Z", {"failed": why, "reason": "destination"}, 1)
    before = cronjob(lastScheduleTime=STARTED, lastSuccessfulTime="2026-12-20T02:31:00Z")
    assert status_lines(before, bad)[1] == f"  backup   THE LAST ONE FAILED 9 h ago: {why}"
    assert state_of(before, bad).last.at == "2026-12-20T02:31:00Z"
    assert not state_of(WORKING_CRONJOB, bad).failed
    at_once = state_of(cronjob(lastScheduleTime=STARTED, lastSuccessfulTime=STARTED))
    assert at_once.failed == at_once.why == ""
    assert state_of(before, SUCCEEDED_POD, bad).why != why, "the newer pod counts"


@pytest.mark.parametrize(
    ("text", "exit_code", "why"),
    [("Traceback\n  x\nMemoryError", 137, "MemoryError"), ("", 0, "no output"), ('{"at": "1"}', 1, '{"at": "1"}')],
)
def test_state_of_backups_is_failed_if_their_pod_ends_without_a_report_or_with_an_error(text, exit_code, why):
    assert state_of(cronjob(lastScheduleTime=STARTED), pod(ENDED, text, exit_code)).why == why


def test_running_backup_is_shown_and_not_the_one_that_waits_for_it():
    times = {"Pending": ENDED, "Running": STARTED}
    pods = [{"metadata": {"creationTimestamp": at}, "status": {"phase": phase}} for phase, at in times.items()]
    assert state_of(cronjob(active=[{}]), *pods).running == STARTED


def test_report_of_a_pod_that_is_just_ending_is_not_its_last_message():
    client = SimpleNamespace(logs=lambda *_pod: 'plant.meters: 9 rows\n{"rows": 9}\n')
    assert backups.read_last_message(client, NAMES, {"metadata": {"name": "b"}}, "backup") == "plant.meters: 9 rows"


def test_pod_that_is_just_ending_blocks_nothing():
    ended = {"name": "backup", "state": {"terminated": {"exitCode": 0}}}
    assert backups.explain_why_pod_waits({"status": {"phase": "Running", "containerStatuses": [ended]}}) == ""


def test_backup_whose_pod_is_missing_has_failed():
    state = state_of(cronjob(lastScheduleTime=STARTED))
    assert state.failed == STARTED and "events" in state.why


@pytest.mark.parametrize("scheduled", [True, False])
def test_status_shows_why_a_backup_pod_cannot_start(scheduled):
    waiting = [{"reason": "ContainerCreating"}, {"reason": "ImagePullBackOff", "message": "no such image"}]
    condition = {"type": "PodScheduled", "status": "False", "reason": "ImagePullBackOff", "message": "no such image"}
    status = {
        "phase": "Pending",
        "containerStatuses": [{"state": {"waiting": item}} for item in waiting[: 1 + scheduled]],
        "conditions": [condition | ({"status": "True", "reason": "Other"} if scheduled else {})],
    }
    stuck = {"metadata": {"creationTimestamp": STARTED}, "status": status}
    lines = status_lines(cronjob(lastScheduleTime=STARTED, active=[{}]), stuck)
    assert len(lines) == 2 and lines[1].endswith(" 10 h: ImagePullBackOff: no such image")


def test_backup_is_overdue_if_the_schedule_never_ran():
    """The CronJob is suspended, or its controller does not run."""
    assert state_of(cronjob()).overdue == (20.5 * 24 - 31) * 3600, "due after 31 hours"
    [line] = status_lines(cronjob())
    assert line.startswith("  backup   there is none yet; A NEW ONE IS 19 days OVERDUE")


def test_backup_ends_with_its_own_container_and_not_with_sidecars():
    """Sidecars may come first in the pod's status, and may never end."""
    still = pod(ENDED, REPORT)
    still["metadata"] = {"name": "kw-backups-1", "creationTimestamp": STARTED}
    own = still["status"]["containerStatuses"][0] | {"name": "backup"}
    mesh = {"name": "a-proxy", "state": {"running": {}}}
    still["status"] = {"phase": "Running", "containerStatuses": [mesh, own]}
    newest, blocked = status_lines(cronjob(lastScheduleTime=STARTED, active=[{}]), still)
    assert " 1,234 rows" in newest and re.search(" a-proxy .* kw-backups-1 ", blocked)
    kaiwudb_backup.refuse_during_scheduled_backup(SimpleNamespace(list=lambda *_what, **_how: ([still], "")), NAMES)


def test_status_shows_why_a_job_cannot_create_its_pod():
    """Only the events of the Job contain the reason."""
    jobs = [
        {"metadata": {"name": "kw-backups-1"}, "status": {"conditions": [{"type": "Complete"}]}},
        {"metadata": {"name": "kw-backups-now", "creationTimestamp": "2026-12-21T11:00:00Z"}, "status": {}},
    ]
    why = 'pods "kw-backups-now-x7" is forbidden: exceeded quota: team'
    refusal = {"reason": "FailedCreate", "message": f"(combined from similar events): Error creating: {why}"}
    events = {"kw-backups-now": [refusal, {"reason": "Other"}]}
    client = SimpleNamespace(
        get=lambda *_what: None,
        list=lambda kind, *_what, **_how: (jobs if kind == "Job" else [], ""),
        events=lambda _namespace, name: events[name],
    )
    state = backups.read_backup_state(client, NAMES, cronjob(), NOW)
    assert f" 60 min: {why}" in backups.format_backup_state(state, NOW)[1]
