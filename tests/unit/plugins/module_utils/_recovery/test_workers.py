# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""The Job that saves or loads time series: its objects, its state, and when it is used.

Tests with pods: tests/e2e/test_workers.py.
"""

import json
from dataclasses import replace
from unittest.mock import Mock

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup import pace
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.restoring.shares import Work, WorkOrder
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.names import Names
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.spec import resolve_spec
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.workers import build_worker_objects
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.workers import (
    WorkerState,
    read_worker_state,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.call import ModuleCall
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.log import send_log_to
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube.errors import KubeError
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._modules.rollback_backup import open_newer_rows
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._recovery import job, workers

from tests.support.failures import fails_with, refuses_option

OUTPUT = "5 rows, back to May\n12:00:00.000 s3 PutObject /a: 403 (9 ms)\n"
NAMES = Names("orders", "shop")
ORDER = WorkOrder("orders-1/a", Work.RESTORE, ((54, "shop", "public", "t"),), 0, 30, 3)
BACKUP_ORDER = WorkOrder("orders-1/a", Work.BACKUP, shares=3)


@pytest.mark.parametrize(
    ("options", "kinds"),
    [
        ({"security": "generated"}, ["Secret", "Job"]),  # a policy of its own would shut all other clients out
        ({"security": "generated", "sql_clients": [{"podSelector": {}}]}, ["Secret", "NetworkPolicy", "Job"]),
    ],
)
def test_workers_are_admitted_only_where_clients_are_restricted_and_are_no_backup_pods(options, kinds):
    spec = resolve_spec({"name": "orders", "namespace": "shop", "image": "kwdb:1", **options}, None, ())
    objects = build_worker_objects(spec, ORDER, {"s3_secret_key": "hidden"}, 2, has_account=False)
    job = objects[-1]["spec"]
    assert [each["kind"] for each in objects] == kinds
    assert (job["completionMode"], job["completions"], job["parallelism"]) == ("Indexed", 3, 2)
    assert job["template"]["metadata"]["labels"].items() >= NAMES.worker_selector.items()
    assert "hidden" not in json.dumps(job)


@pytest.mark.parametrize(("toleration", "seconds"), [({}, 300), ({"effect": "NoExecute", "tolerationSeconds": 9}, 9)])
def test_worker_leaves_a_dead_machine_that_the_database_tolerates(toleration, seconds):
    options = {"image": "kwdb:1", "tolerations": [{"operator": "Exists", **toleration}]}
    spec = resolve_spec({"name": "orders", "namespace": "shop", **options}, None, ())
    pod = build_worker_objects(spec, ORDER, {}, 2, has_account=False)[-1]["spec"]["template"]["spec"]
    first_match = next(each for each in pod["tolerations"] if each.get("key", "unreachable").endswith("unreachable"))
    assert first_match["tolerationSeconds"] == seconds


@pytest.mark.parametrize(
    ("status", "text"),
    [
        ({}, "0 of 3 shares of backup orders-1/a loaded, 1 pod at work"),
        ({"completedIndexes": "0,2"}, "2 of 3 shares of backup orders-1/a loaded, 1 pod at work"),
        ({"completedIndexes": "0-2"}, "3 of 3 shares of backup orders-1/a loaded; playbook restore has to do the rest"),
    ],
)
def test_job_tells_which_shares_are_whole_even_if_their_pods_are_gone(status, text):
    pods = [build_pod(0, "Running")]
    client = Mock(get=lambda *_names: {"status": status}, list=lambda *_names, **_labels: (pods, ""))
    assert read_worker_state(client, NAMES, ORDER).describe() == text


@pytest.mark.parametrize(
    ("status", "text"),
    [
        ({"completedIndexes": "1-2"}, "is being saved; first of 3 workers: 5 rows, back to May"),
        ({"completedIndexes": "0"}, "is saved; playbook backup has to do the rest"),
        ({"failedIndexes": "0"}, "is not finished; playbook backup has to do the rest"),
        ({"failedIndexes": "1,2"}, "is being saved; first of 3 workers: 5 rows, back to May"),
    ],
)
def test_backup_depends_only_on_its_first_worker(status, text):
    index = "1" if "0" in str(status) else "0"
    client = Mock(get=lambda *_names: {"status": status}, logs=Mock(return_value=OUTPUT))
    client.list.return_value = [build_pod(index, "Running")], ""
    assert read_worker_state(client, NAMES, BACKUP_ORDER).describe() == f"backup orders-1/a {text}"


@pytest.mark.parametrize(
    ("requested", "values", "count"),
    [(None, 49_999_999, 0), (None, 50_000_000, 4), (0, 10**9, 0), (2, 1, 2), (2, 0, 0)],
)
def test_large_time_series_get_workers_unless_the_user_chooses(requested, values, count):
    assert workers.choose_worker_count(requested, values) == count


def test_more_workers_than_the_limit_are_refused():
    with refuses_option("workers", "33"):
        workers.refuse_invalid_worker_count(33)


def test_account_that_may_only_use_the_database_makes_backups_without_workers():
    forbidden = Mock(side_effect=KubeError(403, "Forbidden", "no"))
    options = {"location": "s3://backups"}
    unusable = job.WorkerJob(
        client=Mock(get=forbidden, list=forbidden), names=NAMES, options=options, say=print, warn=print
    )
    assert unusable.read_earlier_state() is None
    assert "may not read" in unusable.find_obstacle()


def build_job_with_earlier_work(order):
    return Mock(names=NAMES, read_earlier_state=lambda: WorkerState(order, False, frozenset(), 1, ""))


def test_restore_does_not_wait_for_the_workers_of_a_backup():
    busy = build_job_with_earlier_work(BACKUP_ORDER)
    workers._load(busy, 2, ORDER, pytest.fail, pytest.fail)
    assert [call[0] for call in busy.method_calls] == ["explain_work_without_workers"]


def test_restore_names_the_backup_that_other_workers_load():
    busy = build_job_with_earlier_work(replace(ORDER, backup="orders-1/b"))
    with fails_with("locked", "backup=b"):
        workers._load(busy, 2, ORDER, pytest.fail, pytest.fail)


def test_run_says_why_no_worker_runs_while_it_waits(monkeypatch):
    waiting = WorkerState(ORDER, False, frozenset(), 0, "ImagePullBackOff")
    monkeypatch.setattr(job, "read_worker_state", Mock(side_effect=[waiting, waiting._replace(has_ended=True)]))
    monkeypatch.setattr(job, "_POLL_SECONDS", 0)
    monkeypatch.setattr(pace, "MESSAGE_INTERVAL", 0)
    lines = []
    watched = job.WorkerJob(client=Mock(), names=NAMES, options={}, say=lines.append, warn=pytest.fail)
    watched._watch(ORDER, pytest.fail, lambda: None)
    assert lines == ["no worker runs: ImagePullBackOff"]


def build_pod(share, phase, **status):
    metadata = {"name": f"w-{share}", "annotations": {"batch.kubernetes.io/job-completion-index": str(share)}}
    return {"metadata": metadata, "spec": {"nodeName": "worker-2"}, "status": {"phase": phase, **status}}


def build_failed_pod(share, reason):
    end = {"exitCode": 1, "message": json.dumps({"failed": "denied", "reason": reason})}
    return build_pod(share, "Failed", containerStatuses=[{"state": {"terminated": end}}])


def build_client(*pods, whole=""):
    live = {"metadata": {"name": "w"}, "spec": {"parallelism": 2}, "status": {"completedIndexes": whole}}
    events = [{"reason": "FailedCreate", "message": "exceeded quota"}]
    objects = {"Job": live, "Node": {"status": {"conditions": [{"type": "Ready", "status": "Unknown"}]}}}
    return Mock(
        get=lambda kind, *_names: objects[kind], list=Mock(return_value=(pods, "")), events=Mock(return_value=events)
    )


NO_IMAGE = [{"state": {"waiting": {"reason": "ImagePullBackOff"}}}]


@pytest.mark.parametrize(
    ("pods", "seconds", "words"),
    [
        ([], 60, "exceeded quota. Allow these pods"),
        ([build_pod(0, "Pending", containerStatuses=NO_IMAGE)], 60, "Set kaiwudb_backup_image"),
        ([build_failed_pod(share, "destination") for share in (0, 1)], 60, "denied"),
        ([build_pod(0, "Running")], 700, "worker-2 does not answer"),
    ],
)
def test_run_stops_waiting_for_workers_that_do_not_work(monkeypatch, pods, seconds, words):
    pauses = []
    monkeypatch.setattr(job, "time", Mock(monotonic=lambda: sum(pauses), sleep=pauses.append))
    watched = job.WorkerJob(client=build_client(*pods), names=NAMES, options={}, say=print, warn=print)
    assert words in watched._watch(ORDER, pytest.fail, lambda: None).problem
    assert seconds / 2 < sum(pauses) < seconds


@pytest.mark.parametrize(
    ("shares", "reason", "whole", "has_ended"),
    [
        ([0], "differs", "1", False),
        ([0], "differs", "1,2", True),
        ([0, 1], "differs", "", True),
        ([0, 0], "connection", "1,2", False),
        ([0, 0, 0], "connection", "1,2", True),
    ],
)
def test_failing_share_ends_the_work_only_when_no_other_can_go_on(shares, reason, whole, has_ended):
    client = build_client(*(build_failed_pod(share, reason) for share in shares), whole=whole)
    state = read_worker_state(client, NAMES, ORDER)
    assert (state.has_ended, state.is_complete) == (has_ended, False)


def test_log_of_a_failed_worker_becomes_part_of_that_of_the_run(monkeypatch):
    monkeypatch.setattr(job, "read_worker_state", lambda *_job: WorkerState(ORDER, True, frozenset(), 0, "denied"))
    client = Mock(get=Mock(return_value=None), logs=Mock(return_value=OUTPUT))
    client.list.return_value = [{"metadata": {"name": "w-0"}, "status": {"phase": "Failed"}}], ""
    lines = []
    with send_log_to(lines.append):
        job.WorkerJob(client=client, names=NAMES, options={}, say=print, warn=print).wait(ORDER)
    assert [line[13:] for line in lines] == ["pod w-0: 12:00:00.000 s3 PutObject /a: 403 (9 ms)"]


def test_workers_of_a_rollback_save_all_databases_and_get_neither_key_nor_limits(tmp_path, monkeypatch):
    used = {"location": str(tmp_path), "s3_region": "north", "parallel": 3, "passwords": True, "env": {"A": "b"}}
    ignored = {"databases": ["shop"], "key": "k" * 20, "keep": 1, "reread": True}
    monkeypatch.setattr(workers, "WorkerJob", build_job := Mock())
    workers.prepare_saving(open_newer_rows(used | ignored, Mock(names=NAMES, call=ModuleCall())).build_task())
    assert build_job.call_args.kwargs["options"] == used | {"reread": False}
