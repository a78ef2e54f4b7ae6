# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""A healthy pod is ended only if it can be scheduled again: cordons, taints, room on its Kubernetes node, and room
in the quota.
"""

import re

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan.step import RestartStep
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan.step_kinds import Kind
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.operation_names import OperationName
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state import scheduling
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.steps.rollout import pod_places, restart_gates
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube.errors import KubeError

from tests.support.cluster.factories import NEW, claim, kube_node, live, pod, spec, spec_for
from tests.support.cluster.fakes import Client, Clock, copied
from tests.support.cluster.runs import context


def node_with_memory(name, memory="25Gi", **more):
    made = kube_node(name, **more)
    made["status"]["allocatable"] = {"cpu": "8", "memory": memory, "pods": "110"}
    return made


W1, W2, W3 = map(node_with_memory, ("w1", "w2", "w3"))
CLAIM = {**claim(2), "spec": {"volumeName": "pv-2"}}


def place_gate(*nodes, seen=None, refuse="", **requested):
    """Return gate place_kept before all pods restart with these options; by default with a new image.

    The account may not read objects of the kind `refuse`.
    """
    seen = seen or live()
    client = Client(Clock(), *nodes)
    if refuse:
        client.forbid("get" if refuse == "Node" else "list", refuse)
    step = RestartStep(
        Kind.UPGRADE, "kw-2", title="x", operation=OperationName.UPGRADE, pod="kw-2", options=tuple(requested)
    )
    ctx = context(client, seen, spec_for(seen, **(requested or {"image": NEW})))
    return restart_gates.check_pods_could_start_again(ctx, step, ["kw-2", "kw-1", "kw-0"])


def test_restart_is_refused_if_the_node_of_a_later_pod_is_cordoned():
    found = place_gate(node_with_memory("w1", cordoned=True))
    assert (found.value, found.holds, found.makes_run_wait) == ("1", False, False)
    assert found.sentence.startswith("kw-0 ") and "kubectl uncordon w1" in found.sentence
    assert place_gate().holds


def test_gate_that_a_pod_can_be_scheduled_again_waits_for_a_kubernetes_node_that_is_not_ready():
    found = place_gate(node_with_memory("w3", ready=False))
    assert not found.holds and found.makes_run_wait


def test_restart_is_refused_if_no_node_has_the_requested_memory():
    found = place_gate(W1, W2, W3, memory="26Gi", cache="1GiB")
    assert found.value == "3" and not found.makes_run_wait
    assert all(value in found.sentence for value in ("25.0 GiB", "26.0 GiB", "memory=26Gi", "forget=memory"))
    assert place_gate(W1, W2, W3, memory="24Gi").holds


def other_pod_requesting(memory, **status):
    body = {"nodeName": "w3", "containers": [{"name": "web", "resources": {"requests": {"memory": memory}}}]}
    return {"kind": "Pod", "metadata": {"name": "web", "namespace": "shop"}, "spec": body, "status": status}


def test_restart_is_refused_if_larger_requests_do_not_fit_beside_other_pods():
    nodes = [W3, other_pod_requesting("20Gi")]
    found = place_gate(*nodes, memory="8Gi")
    assert re.findall(r"[\d.]+ GiB", found.sentence)[:3] == ["25.0 GiB", "20.0 GiB", "8.0 GiB"]
    assert place_gate(*nodes, memory="5Gi").holds
    assert place_gate(W3, other_pod_requesting("20Gi", phase="Succeeded"), memory="8Gi").holds
    assert place_gate(*nodes, memory="8Gi", refuse="Pod").holds, "only the size of the node is known"
    assert place_gate(*nodes).holds, "what it has already is free once it has ended"


def test_restart_is_allowed_if_only_pods_of_lower_priority_take_the_room():
    seen = live()
    seen.pods["kw-2"]["spec"]["priority"] = 1000
    assert place_gate(W3, other_pod_requesting("20Gi"), seen=seen, memory="8Gi").holds
    equal = other_pod_requesting("20Gi")
    equal["spec"]["priority"] = 1000
    assert not place_gate(W3, equal, seen=seen, memory="8Gi").holds


def test_restart_is_allowed_by_a_toleration_that_an_admission_policy_added():
    """Only the pods have it, not their template."""
    kept = node_with_memory("w3", taints=[{"key": "dedicated", "value": "db", "effect": "NoSchedule"}])
    given = {"key": "dedicated", "operator": "Exists"}
    seen = live()
    seen.pods["kw-2"]["spec"]["tolerations"] = [given]
    assert place_gate(kept, seen=seen).holds
    assert place_gate(kept, seen=seen, memory="8Gi").holds
    seen.statefulset_or_raise["spec"]["template"]["spec"]["tolerations"] = [given]
    assert not place_gate(kept, seen=seen, tolerations=[]).holds, "what the template itself lets go of is gone"


@pytest.mark.parametrize("seen", [live(without=["Pod/kw-2"]), live(options=spec(tolerations=[{"operator": "Exists"}]))])
def test_cordoned_node_allows_the_restart_of_a_pod_that_is_missing_or_tolerates_everything(seen):
    assert place_gate(node_with_memory("w3", cordoned=True), seen=seen).holds


def test_refusal_of_a_pod_that_cannot_be_scheduled_again_masks_secrets_in_pod_overrides():
    container = {"name": "beside", "image": "x", "env": [{"name": "DB_PASSWORD", "value": "correct horse"}]}
    overrides = {"spec": {"nodeSelector": {"disk": "ssd"}, "containers": [container]}}
    sentence = place_gate(W3, pod_overrides=overrides).sentence
    assert "Correct pod_overrides={" in sentence and "DB_PASSWORD" in sentence and "horse" not in sentence


def test_placement_of_a_pod_without_a_statefulset_is_checked_with_its_own_spec():
    ctx = context(Client(Clock(), node_with_memory("w3", cordoned=True)), live(without=["StatefulSet/kw"]))
    assert not pod_places.check_pods_could_be_rescheduled(ctx, ["kw-2"], ctx.observed.pods["kw-2"], {}).holds


def test_check_that_a_pod_can_be_rescheduled_lists_no_pods_if_all_kubernetes_nodes_are_too_small():
    """A volume that can follow its pod may have hundreds of nodes to choose from."""
    volume = {"kind": "PersistentVolume", "metadata": {"name": "pv-2"}, "spec": {}}
    client = Client(Clock(), volume, *(node_with_memory(f"w{number}") for number in range(3, 30)))
    ctx = context(client, live(extra=[CLAIM]))
    large = {"spec": {"containers": [{"resources": {"requests": {"memory": "64Gi"}}}]}}
    assert not pod_places.check_pods_could_be_rescheduled(ctx, ["kw-2"], large, {}).holds
    assert ("list", "Node", "") in client.sent and ("list", "Pod", "") not in client.sent


def test_restart_is_refused_if_a_shared_node_has_no_room_for_all_pods():
    """Each pod alone would fit beside the others as they are now, but the last one would not find room."""
    shared = [pod(0), pod(1), pod(2)]
    for made in shared:
        made["spec"]["nodeName"] = "w1"
        made["spec"]["containers"][0]["resources"] = {"requests": {"memory": "4Gi"}}
    seen = live(options=spec(anti_affinity="preferred"), pods=shared)
    assert place_gate(W1, *shared, seen=seen, memory="8Gi").holds
    found = place_gate(W1, *shared, seen=seen, memory="10Gi")
    assert re.findall(r"[\d.]+ GiB", found.sentence)[:3] == ["25.0 GiB", "20.0 GiB", "10.0 GiB"]


def test_restart_is_allowed_if_nodes_cannot_be_read():
    found = place_gate(node_with_memory("w1", cordoned=True), refuse="Node")
    assert found.holds
    assert found.value == "Kubernetes nodes may not be read"


def test_restart_is_allowed_if_the_volume_can_move_to_another_node():
    zoned = {"key": "zone", "operator": "In", "values": ["a"]}
    disk = {"required": {"nodeSelectorTerms": [{"matchExpressions": [zoned]}]}}
    volume = {"kind": "PersistentVolume", "metadata": {"name": "pv-2"}, "spec": {"nodeAffinity": disk}}
    seen = live(extra=[CLAIM])
    home = node_with_memory("w3", cordoned=True, zone="a")
    assert not place_gate(home, volume, node_with_memory("w4", zone="a"), seen=seen).holds, "another zone label"
    other = node_with_memory("w4")
    other["metadata"]["labels"]["zone"] = "a"
    assert place_gate(home, volume, other, seen=seen).holds
    other["metadata"]["name"] = "w2"
    assert not place_gate(home, volume, other, seen=seen).holds, "kw-1 is there"


@pytest.mark.parametrize(("used", "holds"), [("13", True), ("14", False)])
def test_restart_is_refused_if_the_quota_is_full(used, holds):
    """This is checked before each restart, because the dry run of all changes only precedes the first write."""
    pods = [pod(0), pod(1), pod(2)]
    for item in pods:
        item["spec"]["containers"][0]["resources"] = {"limits": {"cpu": "1"}}
    client = Client(Clock(), W1, W2, W3)
    amounts = f"requested: limits.cpu=2, used: limits.cpu={used}, limited: limits.cpu=14"
    why = f'pods "kw-dry-run" is forbidden: exceeded quota: team, {amounts}'
    client.fail["dry run", "Pod"] = KubeError(403, "Forbidden", why)
    seen = live(pods=pods)
    ctx = context(client, seen, spec_for(seen, image=NEW))
    found = pod_places.check_pods_could_be_rescheduled(ctx, ["kw-2"], seen.statefulset_or_raise["spec"]["template"], {})
    assert found.holds is holds
    assert holds or f"team, {amounts}" in found.sentence


def test_pod_is_not_ended_if_the_quota_has_no_room_to_schedule_all_pods_again():
    """One larger pod would fit, but three would not, so the last one could not start."""
    client = Client(Clock(), W1, W2, W3)
    tried = []

    def create(made, **_how):
        requested = scheduling.resource_limits(made)["memory"]
        tried.append(requested / 2**20)
        if requested > 2**30:
            amounts = f"requested: limits.memory={requested}, used: limits.memory=0, limited: limits.memory=1Gi"
            raise KubeError(403, "Forbidden", f'pods "kw-dry-run" is forbidden: exceeded quota: team, {amounts}')
        return made

    client.create = create
    seen = live()
    ctx, small = context(client, seen, spec_for(seen, memory="512Mi")), seen.statefulset_or_raise["spec"]["template"]
    large = copied(small)
    small["spec"]["containers"][0]["resources"] = {"limits": {"memory": "64Mi"}}
    large["spec"]["containers"][0]["resources"] = {"limits": {"memory": "512Mi"}}
    found = pod_places.check_pods_could_be_rescheduled(ctx, ["kw-2", "kw-1", "kw-0"], large, {"memory=512Mi": small})
    assert not found.holds and tried == [1536, 192]
    assert found.sentence.startswith("kw-2, kw-1, kw-0 ")
    assert all(part in found.sentence for part in ("quota: team", "memory=512Mi", "forget=memory"))
    assert pod_places.check_pods_could_be_rescheduled(ctx, ["kw-0"], large, {}).holds


@pytest.mark.parametrize(("memory", "holds"), [("4Gi", True), ("8Gi", False)])
def test_other_pods_on_the_node_only_count_if_a_request_grows(memory, holds):
    seen = live()
    seen.pods["kw-2"]["spec"]["containers"][0]["resources"] = {"requests": {"cpu": "1", "memory": "4Gi"}}
    assert place_gate(W3, other_pod_requesting("24Gi"), seen=seen, cpu="1", memory=memory).holds is holds
