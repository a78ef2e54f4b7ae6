# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Writes of the StatefulSet's template and update strategy, and its deletion without its pods."""

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan.step import RestartStep
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan.step_kinds import Kind
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.operation_names import OperationName
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state import revisions
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.steps.rollout import (
    statefulset as statefulset_step,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube.errors import KubeError

from tests.support.cluster.factories import NEW, live, pod, spec, statefulset
from tests.support.cluster.fakes import Client, Clock
from tests.support.cluster.runs import context
from tests.support.cluster.single_steps import context_and_server

STEP = RestartStep(Kind.UPGRADE, "kw-2", title="x", operation=OperationName.UPGRADE, pod="kw-2")


def test_new_image_in_the_statefulset_restarts_no_pod(world, monkeypatch):
    """The StatefulSet controller checks no gates, so the partition of the update stops it."""
    monkeypatch.setattr(statefulset_step, "wait_until_template_processed", lambda *_what: None)
    ctx = context(world, options=spec(image=NEW))
    ctx.refresh_objects()
    statefulset_step.write_template_without_restart(ctx, STEP)
    written = world["StatefulSet/kw"]["spec"]
    assert written["template"]["spec"]["containers"][0]["image"] == NEW
    assert written["updateStrategy"] == {"type": "RollingUpdate", "rollingUpdate": {"partition": 3}}
    world["StatefulSet/kw"]["metadata"]["generation"] = 99
    with pytest.raises(KubeError, match="during this run"):  # changed since the last read
        statefulset_step.write_template_without_restart(ctx, STEP)


@pytest.mark.parametrize(("revision", "partition"), [("r1", 0), ("r0", 3)])
def test_recreated_statefulset_loses_its_partition_only_if_all_pods_match_it(clock, revision, partition):
    state = live(sts=statefulset(spec(), partition=3), pods=[pod(0), pod(1, revision=revision)])
    ctx, client = context_and_server(state, clock)
    statefulset_step.complete_statefulset_recreation(ctx)
    assert revisions.rolling_update_partition(client.objects["StatefulSet", "kw"]) == partition


def test_statefulset_step_that_keeps_the_pods_waits_until_the_statefulset_is_gone(clock):
    ctx, client = context_and_server(live(), clock)
    client.deletes_slowly = True
    statefulset_step.delete_statefulset_but_keep_pods(ctx, ctx.observed.statefulset_or_raise, "template")
    assert ("StatefulSet", "kw") not in client.objects and client.writes == ["delete StatefulSet/kw"]


def test_new_template_keeps_the_replicas_and_the_immutable_claim_templates():
    ctx = context(Client(Clock()), live(5), spec(replicas=3, storage_size="99Gi"))
    updated = statefulset_step.build_updated_statefulset(ctx)["spec"]
    assert (updated["replicas"], updated["updateStrategy"]["rollingUpdate"]) == (5, {"partition": 5})
    assert updated["volumeClaimTemplates"] == ctx.observed.statefulset["spec"]["volumeClaimTemplates"]
