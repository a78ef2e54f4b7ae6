# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Runs the commands of `stories.py` with the code of this release."""

from __future__ import annotations

from typing import Any

from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.run.task import Task
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.allowed_values import (
    parse_requested_options,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._modules.kaiwudb_cluster import (
    ClusterTask,
    RemovalTask,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._modules.kaiwudb_node_decommission import (
    DecommissionTask,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._modules.kaiwudb_node_maintenance import (
    MaintenanceTask,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._modules.kaiwudb_node_replace import ReplaceTask

from tests.support.cluster.runs import run_once
from tests.support.cluster.stories import STORIES, Command
from tests.support.cluster.world import World

TASK_CLASSES: dict[str, type[Task]] = {
    "cluster": ClusterTask,
    "remove": RemovalTask,
    "replace": ReplaceTask,
    "maintain": MaintenanceTask,
    "decommission": DecommissionTask,
}
STORY_BY_NAME = {story.name: story for story in STORIES}


def run_story_command(world: World, command: Command) -> dict[str, Any]:
    options = parse_requested_options({"name": "kw", "namespace": "db", **command.options})
    return run_once(world, TASK_CLASSES[command.kind], options, **command.module_options)
