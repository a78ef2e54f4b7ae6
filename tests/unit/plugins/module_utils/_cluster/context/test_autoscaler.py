# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Pods that wait for an autoscaler, and plans that rely on one."""

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.context.waiting import wait_until_done
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.pods import find_start_failure

from tests.support.cluster.factories import WORKERS, ZONED, live, plan, pod, refusal, spec
from tests.support.cluster.fakes import Client
from tests.support.cluster.runs import context, failure


@pytest.mark.parametrize(
    ("storage", "events", "reason", "seconds"),
    [
        ("dynamic", {"kw-0": "TriggeredScaleUp"}, "timeout", 600),
        ("dynamic", {"kw-0": "Nominated"}, "timeout", 600),
        ("dynamic", {"kw-0": "ProvisionNode"}, "timeout", 600),
        ("dynamic", {"kw-1": "TriggeredScaleUp"}, "timeout", 600),
        ("dynamic", {"kw-0": "NotTriggerScaleUp", "kw-1": "TriggeredScaleUp"}, "unschedulable", 30),
        ("dynamic", {}, "unschedulable", 30),
        ("local", {"kw-0": "TriggeredScaleUp"}, "unschedulable", 8),
    ],
)
def test_unschedulable_pod_is_waited_for_only_if_a_machine_comes(clock, storage, events, reason, seconds):
    pods = [pod(ordinal, phase="Pending", unschedulable="0/0 nodes are available") for ordinal in range(2)]
    for item in pods:
        del item["spec"]["nodeName"]
    client = Client(clock, *pods)
    client.events = lambda _namespace, name: [{"reason": events.get(name), "message": "group a 0->1"}]
    ctx = context(client, live(pods=pods), spec(storage=storage))
    error = failure(wait_until_done, ctx, lambda: find_start_failure(pods[0]), "start/kw")
    assert error.reason == reason
    assert error.facts["waited"] == pytest.approx(seconds, abs=3)
    assert ("new Kubernetes node: group a 0->1" in str(ctx.handover.lines)) == (reason == "timeout")


@pytest.mark.parametrize("nodes", [ZONED, [], [{**WORKERS[0], "spec": {"providerID": "azure:///w1"}}]])
def test_too_few_machines_in_a_cloud_are_only_a_warning(nodes):
    assert "autoscaler" in str(plan(live(options=spec(storage="dynamic")), nodes, replicas=6).warnings)


def test_too_few_machines_outside_a_cloud_are_refused():
    assert refusal(live(options=spec(storage="dynamic")), WORKERS, replicas=6).reason == "no_node"
