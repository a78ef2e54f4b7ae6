# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""How the verdicts of several pods are combined into one."""

from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.pods import (
    check_database_container_running,
    check_pod_ready,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.verdict import (
    DONE,
    Verdict,
    check_each_pod,
    worst_verdict,
)

from .factories import pod


def test_worst_verdict_is_the_first_for_which_waiting_cannot_help():
    later, never = Verdict(False, "later"), Verdict(False, "never", "because")
    assert worst_verdict([]) is worst_verdict([DONE, DONE]) is DONE
    assert worst_verdict([DONE, later, Verdict(False, "later still")]) is later
    assert worst_verdict([later, DONE, never]) is never


def test_verdict_of_several_pods_counts_those_that_are_done():
    pods = {"kw-0": pod(0), "kw-1": pod(1, ready=False), "kw-2": pod(2, phase="Pending")}
    names = ["kw-0", "kw-1", "kw-2"]
    assert check_each_pod(pods, names[:2], check_database_container_running, "running") is DONE
    found = check_each_pod(pods, names, check_pod_ready, "ready")
    assert (found.progress, found.why) == ("1 of 3 pods ready", "pod kw-1 runs but is not ready")
    assert check_each_pod(pods, names, check_database_container_running, "running").progress == "2 of 3 pods running"
    assert check_each_pod({}, ["kw-0"], check_database_container_running, "running").progress == "", (
        "one pod is no number"
    )
    stuck = {**pods, "kw-2": pod(2, phase="Pending", waiting=("ErrImagePull", "x"))}
    worst_of_all = check_each_pod(stuck, names, check_pod_ready, "ready")
    assert (worst_of_all.never, worst_of_all.progress) == ("image_pull", "1 of 3 pods ready")
