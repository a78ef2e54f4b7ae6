# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Runs helper pods. Each does one thing on one Kubernetes node and ends."""

from __future__ import annotations

import typing as t
from functools import partial

from ..._common.errors import Reason, TaskError
from ..._common.log import log_ignored_error
from ..._common.types import Object
from ..._kube.errors import KubeError
from ..context.context import CallTimeOver, Context
from ..context.deletion import delete_object
from ..context.waiting import wait_until_done
from ..spec import helper_pods
from ..spec.names import COMPONENT, RUN, Manifest, annotations_of
from ..spec.pod_template import build_database_pod_template
from ..spec.spec import Spec
from ..state.ownership import is_own
from ..state.pods import VOLUME_CONTAINER, find_database_container, is_being_deleted
from ..state.verdict import Verdict, check_each_pod
from .pod_dry_run import send_with_existing_account

T = t.TypeVar("T")
CLAIM_MOUNT = "/store"


def run_helper_pods(
    ctx: Context,
    manifests: t.Mapping[str, Manifest],
    check_pod: t.Callable[..., Verdict],
    step_id: str,
    read_result: t.Callable[[str], T],
    work_id: str = "",
) -> dict[str, T]:
    """Run helper pods until `check_pod` says that each is done. Return the result of `read_result` by pod name.

    As many pods run at once as the quota allows. They are deleted at the end, also after an error. They only stay if
    the module's call runs out of time, so that the next call can continue to wait for them. With a `work_id`, a run
    also waits for the pods that a killed run has started for the same work.
    """
    for manifest in manifests.values():
        manifest["metadata"]["annotations"] = {**annotations_of(manifest), RUN: work_id or ctx.call.run_id}
    results: dict[str, T] = {}
    pending = dict(manifests)

    def start_pending_and_check_all() -> Verdict:
        live_pods = {
            name: pod
            for name in manifests
            if name not in results and (pod := ctx.client.get("Pod", name, ctx.names.namespace))
        }
        # A pod that the scheduler has overlooked is deleted by the wait, and no controller creates it again.
        pending.update({name: manifests[name] for name in manifests if name not in {*results, *live_pods}})
        if pending:
            done = [name for name, pod in live_pods.items() if name not in pending and check_pod(pod, name).done]
            results.update({name: read_result(name) for name in done})
            _delete_helper_pods_of_this_run(ctx, {name: manifests[name] for name in done})
            _create_pods_within_quota(ctx, pending, must_fit=len(pending) + len(results) == len(manifests))
        unfinished = [name for name in manifests if name not in results]
        return check_each_pod(live_pods, unfinished, check_pod, "helper pods done")

    try:
        _create_pods_within_quota(ctx, pending, must_fit=True)
        wait_until_done(ctx, start_pending_and_check_all, step_id, poll_seconds=1.0)
        results.update({name: read_result(name) for name in manifests if name not in results})
    except CallTimeOver:
        raise
    except BaseException:
        _delete_helper_pods_of_this_run(ctx, manifests)
        raise
    _delete_helper_pods_of_this_run(ctx, manifests)
    return results


def _create_pods_within_quota(ctx: Context, pending: dict[str, Manifest], *, must_fit: bool) -> None:
    """Create as many of the pods in `pending` as the quota allows, and remove these from `pending`.

    With `must_fit`, raise KubeError if not even one fits. Set it if no helper pod is running that could make room.
    """
    for name, manifest in list(pending.items()):
        try:
            _create_pod_unless_running(ctx, name, manifest)
        except KubeError as error:
            if must_fit or "exceeded quota" not in error.message:
                raise
            log_ignored_error()
            return
        del pending[name]
        must_fit = False


def _create_pod_unless_running(ctx: Context, name: str, manifest: Manifest) -> None:
    """Create the pod, unless this run has already done so. If an earlier run has left a pod of this name, replace it."""
    live_pod = ctx.client.get("Pod", name, ctx.names.namespace)
    if live_pod is not None:
        if (
            _is_of_same_run(live_pod, manifest)
            and _has_same_node_and_command(live_pod, manifest)
            and not is_being_deleted(live_pod)
        ):
            return
        # Delete a pod that a killed run has left, because it may do something else.
        if not is_own_helper_pod(ctx, live_pod):
            cluster, namespace = ctx.spec.name, ctx.names.namespace
            cause = f"Pod {name} exists in {namespace}, but does not belong to KaiwuDB cluster {cluster}"
            remedy = "It was not touched. Delete it, or give the cluster another name."
            raise TaskError(cause, Reason.FOREIGN_OBJECT, remedy, node=name, resumable=False)
        delete_object(ctx, live_pod, grace=0)
        ctx.report_progress(f"removed pod {name} of an interrupted run")
    send_helper_pod(ctx, ctx.client.create, manifest)


def send_helper_pod(ctx: Context, send: t.Callable[[Manifest], Object], manifest: Manifest) -> Object:
    """Call `send` to create a pod or to try it in a dry run, and return the API server's answer.

    If a policy refuses the SELinux type for host paths, retry without it: not every machine needs it.
    """
    send_with_account = partial(send_with_existing_account, ctx, send)
    security = manifest["spec"]["containers"][0].get("securityContext", {})
    try:
        return _send_pod_within_limit_range(ctx, send_with_account, manifest)
    except KubeError as error:
        has_host_type = (security.get("seLinuxOptions") or {}).get("type") == helper_pods.HOST_SELINUX_TYPE
        if not has_host_type or "selinux" not in error.message.lower():
            raise
        log_ignored_error()
    del security["seLinuxOptions"]["type"]
    if not security["seLinuxOptions"]:
        del security["seLinuxOptions"]
    return _send_pod_within_limit_range(ctx, send_with_account, manifest)


def _send_pod_within_limit_range(ctx: Context, send: t.Callable[[Manifest], Object], manifest: Manifest) -> Object:
    """Call `send` with the pod, and return the API server's answer.

    If the namespace's LimitRange refuses the pod's resources, retry without any, so that the pod gets the defaults,
    and then with those of the database's pods.
    """
    main_container = manifest["spec"]["containers"][0]
    if "resources" not in main_container:
        return send(manifest)
    fallbacks: list[Object | None] = [
        {},
        find_database_container(build_database_pod_template(ctx.spec)).get("resources"),
    ]
    for fallback in fallbacks:
        try:
            return send(manifest)
        except KubeError as error:
            if not any(text in error.message for text in (" per Container is ", " per Pod is ")):
                raise
            log_ignored_error()
        main_container["resources"] = fallback
    return send(manifest)


def _is_of_same_run(pod: Object, manifest: Manifest) -> bool:
    """Return whether the pod belongs to the run of this manifest. Other runs use the same pod names."""
    return annotations_of(pod).get(RUN) == annotations_of(manifest)[RUN]


def _has_same_node_and_command(pod: Object, manifest: Manifest) -> bool:
    """Return whether the pod has the same Kubernetes node and command as the manifest.

    Its image and containers may differ, because policies and service meshes change them.
    """
    node, desired = manifest["spec"].get("nodeName"), manifest["spec"]["containers"][0]
    own: Object = next((item for item in pod["spec"]["containers"] if item["name"] == desired["name"]), {})
    return node in (None, pod["spec"].get("nodeName")) and list(own.get("command", ())[:5]) == desired["command"][:5]


def is_own_helper_pod(ctx: Context, pod: Object) -> bool:
    """Return whether the pod belongs to this cluster and is not a database pod."""
    return is_own(ctx.names, pod) and is_helper_pod(pod)


def is_helper_pod(pod: Object) -> bool:
    """Return whether a pod of the cluster is no database pod. Pods of scheduled backups count as helper pods, too."""
    return bool(pod["metadata"]["labels"].get(COMPONENT) != "database")


def _delete_helper_pods_of_this_run(ctx: Context, manifests: t.Mapping[str, Manifest]) -> None:
    for name, manifest in manifests.items():
        live_pod = ctx.client.get("Pod", name, ctx.names.namespace)
        if live_pod is not None and is_own_helper_pod(ctx, live_pod) and _is_of_same_run(live_pod, manifest):
            delete_object(ctx, live_pod, grace=0)


def build_helper_pod(
    spec: Spec,
    name: str,
    node_name: str | None,
    main_container: Manifest,
    *,
    volumes: t.Sequence[Manifest] = (),
    as_root: bool = False,
) -> Manifest:
    """Return the manifest of a pod that runs one container to completion on one Kubernetes node.

    Without `node_name`, the scheduler chooses among the nodes that the database's pods may use.
    """
    main_container = {"image": spec.image, "imagePullPolicy": spec.image_pull_policy, **main_container}
    template = helper_pods.build_helper_pod_template(spec, main_container, volumes=volumes, as_root=as_root)
    # The pod must run on the named node, even if that is cordoned or does not accept the database any more.
    pinned = {"nodeName": node_name, "tolerations": [{"operator": "Exists"}]}
    placement = pinned if node_name else helper_pods.build_node_placement_fields(spec)
    return {
        "apiVersion": "v1",
        "kind": "Pod",
        "metadata": {"name": name, "namespace": spec.namespace, **template["metadata"]},
        "spec": {**template["spec"], **placement, "terminationGracePeriodSeconds": 1},
    }


def build_claim_pod(ctx: Context, ordinal: int, claim: str, image: str, script: t.Sequence[str]) -> Manifest:
    """Return a pod that mounts a claim at `CLAIM_MOUNT`, and runs a script with its arguments as the database's user.

    Unless the volume is certainly there, the database pod's Kubernetes node is only preferred. It has the image, but it
    may have died, and some drivers make a volume only after the scheduler has chosen a node.
    """
    container = {
        "name": VOLUME_CONTAINER,
        "image": image,
        "command": ["/bin/sh", "-c", *script],
        "volumeMounts": [{"name": "store", "mountPath": CLAIM_MOUNT}],
    }
    volume = {"name": "store", "persistentVolumeClaim": {"claimName": claim}}
    database_pod = ctx.names.pod_name(ordinal)
    node = ctx.observed.kube_node_of(database_pod)
    pinned = node if claim == ctx.names.claim_name(ordinal) else None
    pod = build_helper_pod(ctx.spec, ctx.names.volume_preparer_pod_name(ordinal), pinned, container, volumes=[volume])
    if not node and ctx.observed.snapshot:
        node = ctx.observed.snapshot.kube_nodes.get(database_pod)
    if node and not pinned:
        term = {"matchFields": [{"key": "metadata.name", "operator": "In", "values": [node]}]}
        preference = {"preferredDuringSchedulingIgnoredDuringExecution": [{"weight": 100, "preference": term}]}
        pod["spec"]["affinity"] = {"nodeAffinity": {**pod["spec"]["affinity"].get("nodeAffinity", {}), **preference}}
    return pod
