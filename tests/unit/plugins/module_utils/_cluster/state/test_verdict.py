# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""How the verdicts of several pods are combined into one."""

from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state import pods
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.verdict import (
    DONE,
    Verdict,
    check_each_pod,
    worst_verdict,
)

from tests.support.cluster.factories import pod


def test_worst_verdict_is_the_first_for_which_waiting_cannot_help():
    later, never = Verdict.not_yet("later"), Verdict.stuck("never", reason="because")
    assert worst_verdict([]) is worst_verdict([DONE, DONE]) is DONE
    assert worst_verdict([DONE, later, Verdict.not_yet("later still")]) is later
    assert worst_verdict([later, DONE, never]) is never


def test_verdict_of_several_pods_counts_those_that_are_done():
    ready, running = (pods.check_pod_ready, "pods ready"), (pods.check_database_container_running, "pods running")
    found = {"kw-0": pod(0), "kw-1": pod(1, ready=False), "kw-2": pod(2, phase="Pending")}
    assert check_each_pod(found, ["kw-0", "kw-1"], *running) is DONE
    assert check_each_pod(found, list(found), *running).progress == "2 of 3 pods running"
    assert check_each_pod({}, ["kw-0"], *running).progress == "", "one pod is not counted"
    worst = check_each_pod(found, list(found), *ready)
    assert worst.progress == "1 of 3 pods ready" and worst.why.startswith("pod kw-1 runs ")
    found["kw-2"] = pod(2, phase="Pending", waiting=("ErrImagePull", "x"))
    worst = check_each_pod(found, list(found), *ready)
    assert (worst.never, worst.progress) == ("image_pull", "1 of 3 pods ready")
