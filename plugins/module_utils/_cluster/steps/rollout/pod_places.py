# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Checks whether pods could start again after a restart: on their Kubernetes nodes and within quotas."""

from __future__ import annotations

import typing as t
from functools import partial

from ...._common.log import log_ignored_error
from ...._common.types import Object
from ...._kube.errors import KubeError, fallback_if_forbidden
from ...context.context import Context
from ...gates import disruption
from ...gates.gate import Gate
from ...spec.names import ordinal_in_name
from ...state import scheduling
from ...state.volumes import kube_node_of
from .. import pod_dry_run


def check_pods_could_be_rescheduled(
    ctx: Context, pods: t.Sequence[str], template: Object, templates_without_option: t.Mapping[str, Object]
) -> Gate:
    """Return the gate that checks whether these pods could start again after they are deleted.

    It holds if this account may not read nodes.

    Args:
        template: the template of the new pods.
        templates_without_option: for each changed option, such as `memory=64Gi`, the template without this change.
    """
    obstacles: dict[str, tuple[str, str]] = {}
    causing_option = ""

    def find_causing_option(find_obstacle: t.Callable[[Object], object]) -> str:
        """Return the first changed option whose earlier value would remove the obstacle; "" if there is none."""
        return next((option for option, other in templates_without_option.items() if not find_obstacle(other)), "")

    try:
        for pod in pods:
            if obstacle := _find_rescheduling_obstacle(ctx, pod, pods, template):
                obstacles[pod] = obstacle
                find_obstacle = partial(_find_rescheduling_obstacle, ctx, pod, pods)
                causing_option = causing_option or find_causing_option(find_obstacle)
    except KubeError as error:
        if error.status != 403:
            raise
        log_ignored_error()
        return Gate("place_kept", "Kubernetes nodes may not be read", "≤ 0", True)
    if pods and not obstacles and ctx.observed.statefulset:
        find_quota_error = partial(pod_dry_run.find_quota_error_by_dry_run, ctx, pods)
        if quota_error := find_quota_error(template):
            obstacles[", ".join(pods)] = ("", quota_error)
            causing_option = find_causing_option(find_quota_error)
    return disruption.build_gate_from_restart_obstacles(obstacles, causing_option)


def check_quota_admits_pod_again(ctx: Context, pod: str) -> Gate:
    """Return the same gate for a pod that gets a new volume, and is therefore tied to no Kubernetes node."""
    live = ctx.observed.statefulset
    quota_error = live and pod_dry_run.find_quota_error_by_dry_run(ctx, [pod], live["spec"]["template"])
    return disruption.build_gate_from_restart_obstacles({pod: ("", quota_error)} if quota_error else {})


def _find_rescheduling_obstacle(
    ctx: Context, pod: str, restarted_pods: t.Collection[str], template: Object
) -> tuple[str, str] | None:
    """Return the pod's Kubernetes node and why the pod could not start there again; None if it can, or has no node.

    A pod whose volume is not tied to one node may also start on another one. Raise KubeError (403) if this account may
    not read nodes.
    """
    home = ctx.observed.kube_node_of(pod)
    if home is None:
        return None
    node = ctx.client.get("Node", home)
    if node is None:
        return home, scheduling.GONE
    find_obstacle_on = partial(_find_obstacle_on_node, ctx, pod, restarted_pods, template)
    cause = find_obstacle_on(node)
    if not cause:
        return None
    claim = ctx.observed.claim(ordinal_in_name(pod) or 0) or {}
    volume_name = claim.get("spec", {}).get("volumeName")
    volume = ctx.client.get("PersistentVolume", volume_name) if volume_name else None
    if volume is None or kube_node_of(volume) is not None:
        return home, cause
    usable_nodes = [other for other in ctx.client.list("Node")[0] if scheduling.can_use_volume(other, volume)]
    return (home, cause) if all(map(find_obstacle_on, usable_nodes)) else None


def _find_obstacle_on_node(
    ctx: Context, pod: str, restarted_pods: t.Collection[str], template: Object, node: Object
) -> str:
    """Return why a pod from this template would not fit on the node beside the pods that stay; "" if it fits."""
    name, current_pod = node["metadata"]["name"], ctx.observed.pods.get(pod) or {}
    if ctx.observed.statefulset:  # without a StatefulSet, the template is the pod itself
        current_template = ctx.observed.statefulset["spec"]["template"]
        template = scheduling.copy_injected_tolerations(template, current_pod, current_template)
    if cause := scheduling.find_scheduling_obstacle(node, template):
        return cause
    # The pod's own share is free once it has ended. Other pods only matter if it moves, or requests more than before.
    old_requests, new_requests = scheduling.requested_resources(current_pod), scheduling.requested_resources(template)
    requests_more = any(amount > old_requests.get(key, 0) for key, amount in new_requests.items())
    if requests_more or current_pod.get("spec", {}).get("nodeName") != name:
        requested = _sum_requests_of_other_pods(ctx, name, pod, restarted_pods, template)
        if cause := scheduling.find_scheduling_obstacle(node, template, requested):
            return cause
    homes = [home for other in ctx.observed.pods if other != pod and (home := ctx.observed.kube_node_of(other))]
    return scheduling.SpreadRules.from_pod(template).find_unusable_nodes(homes, [name], {name: node}).get(name, "")


def _sum_requests_of_other_pods(
    ctx: Context, node: str, pod: str, restarted_pods: t.Collection[str], template: Object
) -> scheduling.ResourceAmounts:
    """Return the CPU, memory and other resources that all pods on the node except `pod` request; {} if they may not be listed.

    Pods of a lower priority do not count, because the scheduler removes them to make room. Pods that are restarted as
    well count with their new requests: if several share a node, the last one must still fit.
    """
    neighbours = fallback_if_forbidden(lambda: ctx.client.list("Pod", fields={"spec.nodeName": node})[0], [])
    priority = _priority_of(ctx.observed.pods.get(pod) or {})
    others = []
    for neighbour in neighbours:
        meta = neighbour["metadata"]
        name = meta["name"] if meta.get("namespace") == ctx.names.namespace else ""
        if name != pod and _priority_of(neighbour) >= priority:
            restarted = {"spec": {**template["spec"], "nodeName": neighbour["spec"].get("nodeName")}}
            others.append(restarted if name in restarted_pods else neighbour)
    return scheduling.requests_by_kube_node(others).get(node, {})


def _priority_of(pod: Object) -> int:
    """Return the pod's priority, which the API server has copied from its PriorityClass."""
    return int(pod.get("spec", {}).get("priority") or 0)
