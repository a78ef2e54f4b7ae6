# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""The Job that loads time series: its objects, its state, and when it is used.

Tests with pods: tests/integration/kind/test_workers.py.
"""

import json
from dataclasses import replace
from unittest.mock import Mock

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup import pace
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.restoring.restore_plan import plan_restore
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.restoring.shares import WorkOrder
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.names import Names
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.spec import resolve_spec
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.workers import build_worker_objects
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.workers import (
    WorkerState,
    read_worker_state,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._rebuild import workers
from ansible_collections.kaiwudb.kubernetes.tests.unit.failures import refuses_option

from ..backup.factories import build_backup, build_part, build_table

NAMES = Names("orders", "shop")
ORDER = WorkOrder("orders-1/a", False, ((54, "shop", "public", "t"),), 0, 30, 3)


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


@pytest.mark.parametrize(
    ("status", "text"),
    [
        ({}, "0 of 3 shares of backup orders-1/a loaded, 1 pod at work"),
        ({"completedIndexes": "0,2"}, "2 of 3 shares of backup orders-1/a loaded, 1 pod at work"),
        ({"completedIndexes": "0-2"}, "3 of 3 shares of backup orders-1/a loaded; playbook restore has to do the rest"),
    ],
)
def test_job_tells_which_shares_are_whole_even_if_their_pods_are_gone(status, text):
    pods = [{"metadata": {}, "status": {"phase": "Running"}}]
    client = Mock(get=lambda *_names: {"status": status}, list=lambda *_names, **_labels: (pods, ""))
    assert read_worker_state(client, NAMES, ORDER).describe() == text


@pytest.mark.parametrize(
    ("requested", "rows", "count"), [(None, 24_999_999, 0), (None, 25_000_000, 4), (0, 10**9, 0), (2, 1, 2), (2, 0, 0)]
)
def test_large_time_series_get_workers_unless_the_user_chooses(requested, rows, count):
    tables = (build_table(series=True), replace(build_table("relational"), id=55))
    backup = build_backup(*tables, parts_of={54: (build_part(None, rows),), 55: (build_part(None, 10**9),)})
    plan = plan_restore(backup, None, None, ())
    assert workers.choose_worker_count(requested, plan) == count
    with refuses_option("workers", "33"):
        workers.choose_worker_count(33, plan)


def test_run_says_why_no_worker_runs_while_it_waits(monkeypatch):
    waiting = WorkerState(ORDER, False, frozenset(), 0, "ImagePullBackOff")
    monkeypatch.setattr(workers, "read_worker_state", Mock(side_effect=[waiting, waiting._replace(has_ended=True)]))
    monkeypatch.setattr(workers, "_POLL_SECONDS", 0)
    monkeypatch.setattr(pace, "MESSAGE_INTERVAL", 0)
    lines = []
    job = workers.WorkerJob(client=Mock(), names=NAMES, options={}, count=2, say=lines.append, warn=pytest.fail)
    job._watch(ORDER, pytest.fail, lambda: None)
    assert lines == ["no worker runs: ImagePullBackOff"]
