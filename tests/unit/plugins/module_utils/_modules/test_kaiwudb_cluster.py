# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which task the module kaiwudb_cluster runs for its options."""

from types import SimpleNamespace

import pytest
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


@pytest.mark.parametrize(("task", "flags"), [
    (ClusterTask(KW), "writes_journal may_create grows_volumes continues_rollback returns_differences accepts_stopped"),
    (RemovalTask(KW), "may_create is_removal"),
    (SleepTask, "writes_journal accepts_stopped"),
    (AdoptTask, "writes_journal may_create grows_volumes"),
    *((task, "writes_journal") for task in (DecommissionTask, MaintenanceTask, ReplaceTask)),
])  # fmt: skip
def test_each_task_of_the_cluster_modules_may_do_only_what_its_module_is_for(task, flags):
    """For example, the maintenance of a node must not enlarge volumes or continue a rollback."""
    assert {name for name in dir(task) if getattr(task, name) is True} == set(flags.split())


@pytest.mark.parametrize(("prepare", "required"), [("pod", ("image",)), ("ssh", ())])
def test_cluster_module_with_volumes_only_requires_an_image_only_if_pods_prepare_the_volumes(prepare, required):
    assert create_task(module_with(local_pv_prepare=prepare), volumes_only=True).required_options == required


def test_cluster_module_with_state_stopped_is_refused_if_the_cluster_does_not_exist():
    with refused("no_cluster", "https://fake"):
        run_once(Client(Clock(), {"kind": "Namespace", "metadata": {"name": "db"}}), SleepTask, state="stopped")
