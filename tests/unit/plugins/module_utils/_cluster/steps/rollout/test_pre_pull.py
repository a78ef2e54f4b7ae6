# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""The step that tries a new image on every Kubernetes node before an upgrade."""

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan.step import PullImageStep
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan.step_kinds import Kind
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.operation_names import OperationName
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.steps.rollout.pre_pull import pre_pull_image

from tests.support.cluster.factories import NEW, live, spec
from tests.support.cluster.fakes import finished_status
from tests.support.cluster.living_world import LivingWorld
from tests.support.cluster.runs import context, refused
from tests.support.cluster.single_steps import context_and_server

STEP = PullImageStep(
    Kind.PREPULL, title="", operation=OperationName.UPGRADE, kube_node_by_pod={"kw-0": "w1", "kw-2": "w3"}
)


@pytest.mark.parametrize("build", ["V3.2.2", ""])
def test_image_runs_once_on_each_node_and_is_recorded_with_its_build(clock, build):
    world = LivingWorld(clock)
    world.pod_logs = dict.fromkeys(("kw.pull-0", "kw.pull-2"), f"KaiwuDB Version:  {build}\n" if build else "")
    ctx = context(world, options=spec(image=NEW))
    pre_pull_image(ctx, STEP)
    assert [write for write in world.writes if "create" in write] == ["create Pod/kw.pull-0", "create Pod/kw.pull-2"]
    assert world.journal.pulled == {"image": NEW, "nodes": ["w1", "w3"], "build": build}
    assert [NEW in line and "w1, w3" in line and build in line for line in ctx.handover.lines] == [True]


def test_image_that_does_not_run_fails_with_its_kubernetes_node_and_database_pod(clock):
    ctx, client = context_and_server(live(), clock, image=NEW)
    client.on_create = lambda helper: {
        **helper,
        "metadata": {**helper["metadata"], "uid": "helper"},
        "status": finished_status(132 if helper["spec"]["nodeName"] == "w3" else 0, container="pull"),
    }
    with refused("container_crash", f"w3 cannot run {NEW}.* exit code 132.* No pod was restarted", node="kw-2"):
        pre_pull_image(ctx, STEP)
    assert ctx.observed.journal.pulled == {}
