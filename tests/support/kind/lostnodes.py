# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""What the tests of lost nodes share: a cluster of three nodes with rows, and checks of a replaced node."""

from __future__ import annotations

import subprocess
from contextlib import contextmanager
from typing import Any

from tests.support.kind.kindlab import REPLACE, Place, Result, is_ready, on_node, read, start_worker, until

NAME = "kw"
ROWS = 200


def create_cluster_with_rows(place: Place) -> None:
    """Create the cluster with rows. Its pods have the default time for applications to disconnect when they stop."""
    place.defaults["pre_stop_seconds"] = None
    place.good(NAME, replicas="3", service_type="NodePort")
    place.await_full_replication(NAME)
    place.sql(NAME, "CREATE DATABASE bank; CREATE TABLE bank.accounts (id INT PRIMARY KEY, balance INT)")
    values = ", ".join(f"({number}, {number * 7})" for number in range(ROWS))
    place.sql(NAME, f"INSERT INTO bank.accounts VALUES {values}")


def replace_node(place: Place, ordinal: int, **how: Any) -> Result:
    return place.good(NAME, module=REPLACE, node=str(ordinal), **how)


def expect_refused_replacement(place: Place, reason: str, ordinal: int, **how: Any) -> Result:
    return place.refused(NAME, reason, module=REPLACE, node=str(ordinal), **how)


def assert_all_rows_exist(place: Place) -> None:
    counted = place.first_row(NAME, "SELECT count(*), sum(balance) FROM bank.accounts")
    assert counted == f"{ROWS},{sum(number * 7 for number in range(ROWS))}"


def assert_node_was_replaced(place: Place, ordinal: int, before: int) -> None:
    """Check that the pod serves as a new database node, that the old one was decommissioned, and that nothing is left to do."""
    row = place.row_of(NAME, ordinal)
    assert int(row["id"]) > before and row["is_decommissioning"] == "false"
    old = next(item for item in place.node_rows(NAME) if int(item["id"]) == before)
    assert old["is_decommissioning"] == "true"
    assert place.run(NAME, module=REPLACE, node=str(ordinal)).writes == []
    assert place.good(NAME).writes == []
    assert_all_rows_exist(place)


@contextmanager
def stopped_worker(worker):
    """Stop the worker, and wait until Kubernetes has noticed. Start it again afterwards."""
    subprocess.run(["docker", "stop", "-t", "1", worker], check=True, capture_output=True, timeout=60)
    try:
        until(f"{worker} is NotReady", lambda: not is_ready(read(f"/api/v1/nodes/{worker}")), 120, 1)
        yield
    finally:
        start_worker(worker)


def kill_container(pod):
    """Send SIGKILL to a pod's container, if it runs."""
    for status in pod["status"].get("containerStatuses", ())[:1]:
        kill = ("ctr", "--namespace=k8s.io", "tasks", "kill", "--signal=SIGKILL")
        on_node(pod["spec"]["nodeName"], *kill, status.get("containerID", "").rpartition("/")[2], check=False)
