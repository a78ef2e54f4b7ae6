# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The report on a cluster as data, for the page and the support bundle: warnings, events, and notes on pods."""

import pytest

from tests.support.cluster import pages
from tests.support.cluster.factories import pod


def warning_event(about, seconds_ago, **fields):
    event = {"type": "Warning", "reason": "Unhealthy", "lastTimestamp": pages.ago(seconds_ago)}
    return {**event, "involvedObject": {"name": about}, **fields}


@pytest.mark.parametrize(("nodes", "code"), [(1, "one_whole"), (2, "all_whole")])
def test_report_on_a_healthy_single_node_cluster_has_a_headline_in_the_singular(nodes, code):
    assert [sentence["code"] for sentence in pages.build_report(pages.info(nodes=nodes))["verdict"]] == [code]


@pytest.mark.parametrize(
    ("nodes", "single_replica", "headline"),
    [
        (1, False, "The node is live, with one copy of the data"),
        (3, True, "3 of 3 nodes live; there is one copy of the data"),
        (3, False, "All 3 nodes live, all data fully replicated"),
    ],
)
def test_headline_never_calls_one_copy_replicated(nodes, single_replica, headline):
    info = pages.info(nodes=nodes)
    info["cluster"]["single_replica"] = single_replica
    assert pages.build_report(info)["headline"] == headline


def test_report_warns_of_failed_and_overdue_backups():
    backup = pages.BACKUP | {"failed": pages.ago(6 * 3600), "why": "Access Denied.", "overdue": 18000}
    report = pages.build_report(pages.info(backup=backup))
    assert report["backup"] == "there is none yet; A NEW ONE IS 5 h OVERDUE"
    failed, overdue = report["warnings"]
    assert failed.endswith(" 6 h ago: Access Denied.") and " 5 h overdue" in overdue


def test_report_has_restarts_of_each_pod_unused_volumes_and_time_series():
    volumes = [{"name": f"orders.kw-{ordinal}", "kubernetes_node": "worker-1"} for ordinal in (0, 7)]
    info = pages.info("kw", nodes=2, volumes=volumes, time_series=[{"table": "meters", "silent": False}])
    report = pages.build_report(info, Pod=[pod(0, restarts=3), pod(1)])
    assert [node["restarts"] for node in report["nodes"]] == [3, 0] and report["time_series"] == info["time_series"]
    assert report["zones"][0]["kubernetes_nodes"] == [
        {"name": "worker-1", "wrong": [], "note": "", "pods": ["kw-0"], "unused_volumes": ["orders.kw-7"]}
    ]


def test_report_hides_warning_events_from_a_second_before_until_a_minute_after_a_successful_operation():
    upgrade = {**pages.past_upgrade(), "since": pages.ago(900), "until": pages.ago(600)}
    failed = {**upgrade, "since": pages.ago(3000), "until": pages.ago(2900), "outcome": "interrupted"}
    events = [warning_event(str(seconds), seconds) for seconds in (2950, 902, 901, 700, 540, 539)]
    info = pages.info(journal={"history": [pages.past_deployment(), failed, upgrade]})
    assert [item["about"] for item in pages.build_report(info, Event=events)["events"]] == ["539", "902", "2950"]


@pytest.mark.parametrize(("completed_pod", "outcome"), [("kw-1", "done"), ("kw-2", "interrupted")])
def test_interrupted_operation_counts_as_done_only_if_the_same_work_was_completed_later(completed_pod, outcome):
    replacement = {**pages.past_upgrade(), "name": "replace_node"}
    history = [{**replacement, "pod": "kw-1", "outcome": "interrupted"}, {**replacement, "pod": completed_pod}]
    operations = pages.build_report(pages.info(journal={"history": history}))["operations"]
    assert [item["outcome"] for item in operations] == ["done", outcome]


def test_report_counts_warning_events_with_the_same_object_and_reason_together():
    events = [warning_event("kw-0", 9, message="newest"), warning_event("kw-0", 50, count=4)]
    events.append(warning_event("kw-0", 70, series={"count": 2}))
    [merged] = pages.build_report(pages.info(), Event=[*events, warning_event("kw-1", 5, type="Normal")])["events"]
    assert merged == {"about": "kw-0", "reason": "Unhealthy", "message": "newest", "count": 7, "at": pages.ago(9)}


def test_report_without_a_status_takes_its_nodes_from_the_pods():
    nodes = pages.build_report(None, Pod=[pod(0), pod(1, ready=False)])["nodes"]
    assert [(node["pod"], bool(node["condition"])) for node in nodes] == [("kw-0", False), ("kw-1", True)]


def test_report_shows_why_a_pod_is_not_ready():
    info = pages.info(down=1, away=False)
    info["nodes"][1]["trouble"] = "restarted 7 times"
    report = pages.build_report(info)
    assert report["nodes"][1]["note"] == "not ready: restarted 7 times"
    assert "orders-1: not ready: restarted 7 times" in report["warnings"]
