# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Gives each host of ansible-playbook the simulated Kubernetes in HOST.json, and writes all results to results.jsonl."""

import json
from pathlib import Path

import pytest
from ansible.plugins.callback import CallbackBase
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.run import lost_cluster
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._modules import (
    kaiwudb_cluster_info,
    schedule_options,
    task_module,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._sql.engine_queries import QueryRunner
from ansible_collections.kaiwudb.kubernetes.plugins.plugin_utils.module_action import ModuleAction

from tests.support.cluster.living_world import LivingWorld, as_if_connected
from tests.support.cluster.world import use_fake_clock

SIMULATED = ("kaiwudb_cluster", "kaiwudb_cluster_info", "kaiwudb_local_volume", "kaiwudb_node_replace")


def run_in_simulation(action):
    assert action._task.action.endswith(SIMULATED), "this module would reach a real Kubernetes"
    file = Path(f"{action._variables['inventory_hostname']}.json")
    with pytest.MonkeyPatch.context() as patch:
        world = LivingWorld.from_state(use_fake_clock(patch), json.loads(file.read_text(encoding="utf-8")))
        for module in (task_module, kaiwudb_cluster_info):
            patch.setattr(module, "Client", lambda _connection: world)
        patch.setattr(QueryRunner, "__call__", as_if_connected(QueryRunner.__call__))
        patch.setattr(schedule_options, "open_destination", lambda _options: None)
        patch.setattr(lost_cluster, "list_backups_of_name", lambda _options, _name: [])
        result = action._run_in_process()
    file.write_text(json.dumps(world.state(), default=sorted), encoding="utf-8")
    return result


class CallbackModule(CallbackBase):
    CALLBACK_VERSION = 2.0
    CALLBACK_TYPE = "aggregate"
    CALLBACK_NAME = "simulation"

    def v2_playbook_on_start(self, playbook):
        ModuleAction._run_module = run_in_simulation  # workers are forks of this process

    def v2_runner_on_ok(self, result):
        self.record(result, failed=False)

    def v2_runner_on_failed(self, result, ignore_errors=False):
        self.record(result, failed=True)

    def record(self, result, failed):
        facts = {name: result._result.get(name) for name in ("changed", "reason", "msg")}
        with open("results.jsonl", "a", encoding="utf-8") as file:
            print(json.dumps({"host": result._host.name, "failed": failed, **facts}), file=file)
