# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Whole runs after a crash of all nodes of KWDB 3.2.1, which have lost their last write and have equal counts."""

from unittest.mock import patch

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.context.context import Context
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.context.stuck_pods import (
    recreate_pod_that_failed_before_run,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.names import Names
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.spec import resolve_spec
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state import look
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.verdict import Verdict
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.steps.rollout import rollback
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.call import ModuleCall
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.errors import Reason
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.times import format_utc
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube.errors import KubeError
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._modules.kaiwudb_cluster import RemovalTask, SleepTask
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._page.health import describe_cluster_problems
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._recovery.suspect_replicas import check_logs

from tests.support.cluster import stories
from tests.support.cluster.runs import KW, failure, run_once
from tests.support.cluster.series_runs import START, accept_values, read_status
from tests.support.cluster.series_world import SeriesWorld

WARNING = "time series may lack the last rows from before a crash at"
STOP = {"task_class": SleepTask, "state": "stopped"}
REMOVE = {"task_class": RemovalTask, "options": {"deletion_protection": False}}
DEPLOY = {"options": stories.NEW | {"image": "kwdb/kwdb:3.2.1", "durability": "sync"}}


@pytest.fixture
def world(clock):
    world = SeriesWorld(clock, release="3.2.1")
    run_once(world, options={"durability": "sync"})
    crash_all_nodes(world)
    return world


def crash_all_nodes(world):
    clock = world.clock
    world.crashed_at = clock.time()
    clock.now += 300
    for node in world.engine:
        world.kill(node)
        world[f"Pod/kw-{node - 1}"]["status"]["containerStatuses"][0] |= {
            "restartCount": 1,
            "state": {"running": {"startedAt": format_utc(clock.time())}},
            "lastState": {"terminated": {"exitCode": 137, "finishedAt": format_utc(world.crashed_at)}},
        }


def list_problems(world):
    return [problem for problem in describe_cluster_problems(read_status(world)) if WARNING in problem]


def test_alert_fails_until_the_values_are_accepted(world):
    [problem] = list_problems(world)
    assert problem.startswith(f"{WARNING} {format_utc(world.crashed_at)}; ")
    assert read_status(world)["replica_check"]["answer"] == "unknown"
    accept_values(world)
    assert (list_problems(world), read_status(world)["replica_check"]["answer"]) == ([], "equal")
    assert "doubtful-crashes" not in world["ConfigMap/kw-journal"]["data"]


@pytest.mark.parametrize(
    "runs",
    [
        [{"options": {"cache": "64MiB"}}],
        [{"options": {"durability": "fast"}}],
        [STOP, START],
        [REMOVE, DEPLOY],
        [REMOVE, DEPLOY, REMOVE, DEPLOY],
        [STOP, REMOVE, DEPLOY],
    ],
)
def test_crash_is_remembered_when_runs_delete_the_pods(world, runs):
    for arguments in runs:
        assert WARNING in " ".join(run_once(world, **arguments)["warnings"])
    assert not any(node["restarts"] for node in read_status(world)["nodes"])
    assert list_problems(world)


def test_crash_is_remembered_if_the_database_does_not_answer(world):
    with patch.object(world, "exec", side_effect=KubeError(500, "InternalError", "the kubelet does not answer")):
        assert WARNING in " ".join(run_once(world, **REMOVE)["warnings"])
    assert WARNING in " ".join(run_once(world, **DEPLOY)["warnings"])


def test_crash_during_a_failed_upgrade_is_remembered_by_its_rollback(world):
    accept_values(world)
    upgrade = {"image": "mirror.example/kwdb:3.2.1", "on_failure": "rollback"}
    world.failing_pod = ("kw-2", upgrade["image"])
    begin_rollback = rollback.begin_rollback_if_possible

    def crash_first(ctx, *arguments):
        world.clock.now += 5
        crash_all_nodes(world)
        ctx.refresh_pods()
        return begin_rollback(ctx, *arguments)

    with patch.object(rollback, "begin_rollback_if_possible", crash_first):
        assert failure(run_once, world, options=upgrade).facts["rolled_back"]
    assert format_utc(world.crashed_at) in world["ConfigMap/kw-journal"]["data"]["doubtful-crashes"]


def test_crash_counts_before_the_container_has_restarted(world):
    for ordinal in range(3):
        container = world[f"Pod/kw-{ordinal}"]["status"]["containerStatuses"][0]
        container |= {"restartCount": 0, "state": container.pop("lastState")}
    assert WARNING in " ".join(run_once(world, **REMOVE)["warnings"])


def test_crash_is_remembered_when_a_waiting_deploy_recreates_the_pod(world):
    for ordinal in range(3):
        pod = world[f"Pod/kw-{ordinal}"]
        pod["metadata"]["creationTimestamp"] = format_utc(world.crashed_at - 60)
    crashed = Verdict.stuck("it has crashed", reason=Reason.CONTAINER_CRASH, pod="kw-0")
    observed = look.read_cluster_objects(world, Names(KW["name"], KW["namespace"]))
    ctx = Context(world, resolve_spec(KW, observed.options_in_force), observed, ModuleCall())
    assert recreate_pod_that_failed_before_run(ctx, crashed)
    assert world["ConfigMap/kw-journal"]["data"]["doubtful-crashes"] == format_utc(world.crashed_at)


def test_accepted_crash_does_not_return_from_the_volumes(world):
    run_once(world, **REMOVE)
    run_once(world, **DEPLOY)
    accept_values(world)
    for arguments in (DEPLOY, REMOVE, DEPLOY):
        assert WARNING not in " ".join(run_once(world, **arguments)["warnings"])


def test_erased_volumes_pass_on_no_crash(world):
    removal = run_once(world, RemovalTask, {"deletion_protection": False, "volumes": "wipe"})
    assert "Keep the backups from around that time" in " ".join(removal["warnings"])
    assert WARNING not in " ".join(run_once(world, **DEPLOY)["warnings"])


def test_backup_learns_of_the_crash(world):
    logs = check_logs(world, Names(KW["name"], KW["namespace"]), ModuleCall())
    assert list(map(format_utc, logs.crashes)) == [format_utc(world.crashed_at)]
