# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Kills each operation at every write and exec request.

The next run must reach the desired state, the one after it must write nothing, and no acknowledged row may be lost.
"""

import itertools
import subprocess

import pytest

from tests.e2e.faults.kill.chain import NOTHING, REMOVE, Broken, Chain
from tests.e2e.faults.kill.state import Wanted
from tests.support.kind.kindlab import IMAGE, UPGRADE_IMAGE

pytestmark = [
    pytest.mark.thorough,
    pytest.mark.subjects("lock", "core", "scaling", "upgrades"),
    pytest.mark.part("faults-kill"),
]

CLUSTERS = 8  # maximum number of clusters for one chain


def lifecycle(chain):
    """Deploy and remove a cluster. As long as init has points, create and initialise it in separate runs."""
    apart = False
    while chain.pending("deploy", "init", "remove"):
        if apart:
            chain.kill_at_next_point("deploy", Wanted(3, IMAGE, initialized=False), partial=True, operations=["create"])
            chain.kill_at_next_point("init", Wanted(3, IMAGE), operations=["initialize"])
        else:
            chain.kill_at_next_point("deploy", Wanted(3, IMAGE))
        chain.kill_at_next_point("remove", NOTHING, **REMOVE)
        apart = chain.pending("init")


def membership(chain):
    """Add a fourth node and remove it with its data."""
    chain.deploy(IMAGE)
    while chain.pending("scale_out", "scale_in"):
        chain.kill_at_next_point("scale_out", Wanted(4, IMAGE), replicas="4")
        chain.kill_at_next_point("scale_in", Wanted(3, IMAGE), replicas="3", volumes="wipe")


def upgrade(chain):
    """Upgrade the cluster and go back, again and again."""
    chain.deploy(IMAGE)
    for image in itertools.cycle((UPGRADE_IMAGE, IMAGE)):
        if not chain.pending("upgrade"):
            return
        chain.kill_at_next_point("upgrade", Wanted(3, image), image=image)


def sleep(chain):
    """Stop the cluster and start it again, while applications write."""
    chain.disturbs_nodes = True
    chain.deploy(IMAGE)
    try:
        while chain.pending("stop", "start"):
            chain.kill_at_next_point("stop", Wanted(3, IMAGE, stopped=True), state="stopped")
            chain.kill_at_next_point("start", Wanted(3, IMAGE), state="started")
    finally:
        chain.run("start", state="started")  # after a failure, too: the rows can only be read while the database runs


# The quick tests have only one chain. test_whole.py kills the other operations.
@pytest.mark.parametrize("operations", [lifecycle, membership, pytest.param(upgrade, marks=pytest.mark.quick), sleep])
def test_run_killed_at_any_request_is_completed_by_the_next_run(operations, pytestconfig, tmp_path):
    """After a failure the remaining points are tested on a new cluster."""
    # Send clients to other nodes before a pod stops. Otherwise normal restarts would make statements fail, too.
    defaults = {} if operations is lifecycle else {"pre_stop_seconds": "2"}
    chain = Chain(operations.__name__, pytestconfig.option.every, tmp_path, defaults, pytestconfig.option.start)
    for _cluster in range(CLUSTERS):
        with chain.living():
            try:
                operations(chain)
                break
            except Broken:
                continue
            except (AssertionError, subprocess.TimeoutExpired) as error:
                chain.failures.append(f"{chain.label}: {error}")
    else:
        chain.failures.append(f"{CLUSTERS} clusters were broken; points are left")
    print("\n".join(walk.said(operation) for operation, walk in chain.walks.items()))
    assert not chain.failures, "\n".join(chain.failures)
