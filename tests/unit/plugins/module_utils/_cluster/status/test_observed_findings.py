# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""A node that keeps crashing is a problem, also while its pod is ready."""

import time

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.status.status import read_cluster_info
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.call import ModuleCall
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.times import format_utc
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._page.health import describe_cluster_problems

from tests.support.cluster.living_world import LivingWorld
from tests.support.cluster.runs import KW

MINUTE = 60
DAY = 86400


@pytest.mark.parametrize(
    ("restarts", "exit_code", "lived", "ago", "problems"),
    [
        (3, 139, 7 * MINUTE, 5 * MINUTE, ["kw-1 keeps crashing, last within the past hour (exit code 139)"]),
        (2, 1, 5, MINUTE, []),  # the start after a hard kill
        (3, 0, 7 * MINUTE, MINUTE, []),
        (9, 255, 30 * DAY, MINUTE, []),  # a machine that is rebooted each month
        (9, 139, MINUTE, DAY, []),
    ],
)
def test_ready_pod_is_a_problem_only_after_repeated_recent_crashes(clock, restarts, exit_code, lived, ago, problems):
    world = LivingWorld(clock)
    ended = time.time() - ago
    last = {"exitCode": exit_code, "startedAt": format_utc(ended - lived), "finishedAt": format_utc(ended)}
    world["Pod/kw-1"]["status"]["containerStatuses"][0].update(restartCount=restarts, lastState={"terminated": last})
    assert describe_cluster_problems(read_cluster_info(world, KW, ModuleCall("ann", "r1"))) == problems
