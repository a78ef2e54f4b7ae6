# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Writes of the StatefulSet's template and update strategy."""

from __future__ import annotations

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan.step import RestartStep
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.steps.rollout import (
    statefulset as statefulset_step,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube.errors import KubeError
from ansible_collections.kaiwudb.kubernetes.tests.unit.plugins.module_utils.cluster.factories import (
    NEW,
    spec,
)
from ansible_collections.kaiwudb.kubernetes.tests.unit.plugins.module_utils.cluster.fakes import Clock
from ansible_collections.kaiwudb.kubernetes.tests.unit.plugins.module_utils.cluster.runs import context
from ansible_collections.kaiwudb.kubernetes.tests.unit.plugins.module_utils.cluster.world import World

STEP = RestartStep("upgrade/kw-2", "x", "upgrade", pod="kw-2")


def test_new_image_in_the_statefulset_restarts_no_pod(clock: Clock, monkeypatch: pytest.MonkeyPatch) -> None:
    """The StatefulSet controller checks no gates, so the partition of the update stops it."""
    world = World(clock)
    monkeypatch.setattr(statefulset_step, "wait_until_template_processed", lambda *_what: None)
    ctx = context(world, of=spec(image=NEW))
    ctx.refresh_objects()
    statefulset_step.write_template_without_restart(ctx, STEP)
    written = world["StatefulSet/kw"]["spec"]
    assert written["template"]["spec"]["containers"][0]["image"] == NEW
    assert written["updateStrategy"] == {"type": "RollingUpdate", "rollingUpdate": {"partition": 3}}
    world["StatefulSet/kw"]["metadata"]["generation"] = 99
    with pytest.raises(KubeError, match="during this run"):  # changed since the last read
        statefulset_step.write_template_without_restart(ctx, STEP)
