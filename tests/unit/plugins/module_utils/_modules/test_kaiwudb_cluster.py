# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which task the module kaiwudb_cluster runs for its options."""

from types import SimpleNamespace

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.run.task import Effect
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._modules import kaiwudb_local_volume
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._modules.kaiwudb_cluster import (
    ClusterTask,
    RemovalTask,
    SleepTask,
    create_task,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._modules.kaiwudb_cluster_adopt import AdoptTask
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._modules.kaiwudb_node_decommission import (
    DecommissionTask,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._modules.kaiwudb_node_maintenance import (
    MaintenanceTask,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._modules.kaiwudb_node_replace import ReplaceTask

from tests.support.cluster.fakes import Client, Clock
from tests.support.cluster.runs import KW, refused, run_once


def module_with(**params):
    return SimpleNamespace(params={**KW, "state": "present", **params})


@pytest.mark.parametrize(
    ("state", "task"),
    [("present", ClusterTask), ("absent", RemovalTask), ("stopped", SleepTask), ("started", SleepTask)],
)
def test_option_state_decides_the_task(state, task):
    assert type(create_task(module_with(state=state, confirm="kw"))) is task  # pylint: disable=unidiomatic-typecheck


@pytest.mark.parametrize(("task", "effect", "own_methods"), [
    (ClusterTask, Effect.CHANGES_CLUSTER, "needs_existing_cluster build_context read_database describe_plan"),
    (RemovalTask, Effect.REMOVES_CLUSTER, "read_database"),
    *((task, Effect.CHANGES_CLUSTER, "read_database") for task in (SleepTask, ReplaceTask)),
    (AdoptTask, Effect.CHANGES_CLUSTER, "needs_existing_cluster read_database"),
    *((task, Effect.CHANGES_CLUSTER, "") for task in (DecommissionTask, MaintenanceTask)),
])  # fmt: skip
def test_each_task_of_the_cluster_modules_may_do_only_what_its_module_is_for(task, effect, own_methods):
    """For example, the maintenance of a node must not enlarge volumes or continue a rollback."""
    methods = ("needs_existing_cluster", "build_context", "read_database", "describe_plan")
    assert [name for name in methods if name in vars(task)] == own_methods.split()
    assert task.effect is effect


@pytest.mark.parametrize(("prepare", "required"), [("pod", ("image",)), ("ssh", ())])
def test_module_for_volumes_requires_an_image_only_if_pods_prepare_the_volumes(prepare, required):
    assert kaiwudb_local_volume.create_task(module_with(local_pv_prepare=prepare)).required_options == required


def test_cluster_module_with_state_stopped_is_refused_if_the_cluster_does_not_exist():
    with refused("no_cluster", "https://fake"):
        run_once(Client(Clock(), {"kind": "Namespace", "metadata": {"name": "db"}}), SleepTask, state="stopped")
