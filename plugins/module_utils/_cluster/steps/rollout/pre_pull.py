# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Runs the new image once on every Kubernetes node that needs it, before any pod is restarted."""

from __future__ import annotations

from dataclasses import replace

from ...._common.errors import TaskError
from ...._engine.parse import parse_version_output
from ...._engine.profiles import Profile
from ...context.context import Context
from ...plan.step import PullImageStep
from ...plan.step_kinds import Kind
from ...spec.names import Manifest, ordinal_in_name
from ...spec.spec import Spec
from ...state.pods import PULL_CONTAINER, check_pre_pull_pod_succeeded
from ..helper_pods import build_helper_pod, run_helper_pods
from ..part import Part


def pre_pull_image(ctx: Context, step: PullImageStep) -> None:
    """Run the new image's `version` command once on every Kubernetes node that needs it. Note these in the journal.

    If a node cannot do this, raise TaskError, for example with reason `image_pull`. No pod has been restarted then.
    """
    manifests: dict[str, Manifest] = {}
    pod_and_node_by_helper: dict[str, tuple[str, str]] = {}
    for pod, node in step.kube_node_by_pod.items():
        manifest = build_pre_pull_pod(ctx.spec, ctx.profile, ordinal_in_name(pod) or 0, node)
        name = manifest["metadata"]["name"]
        manifests[name], pod_and_node_by_helper[name] = manifest, (pod, node)

    try:
        builds = _read_builds(ctx, manifests, step.id)
    except TaskError as error:
        pod, node = pod_and_node_by_helper.get(str(error.facts.get("node")), ("", "?"))
        cause = f"Kubernetes node {node} cannot run {ctx.spec.image}, but {pod or 'a pod'} needs it there: {error.why}"
        facts = {**error.facts, "node": pod or error.facts.get("node")}
        error.add_remedy("No pod was restarted.")
        raise TaskError(cause, error.reason, error.remedy, remedies=error.remedies, **facts) from error
    nodes, build = sorted(set(step.kube_node_by_pod.values())), ", ".join(sorted(filter(None, set(builds))))
    ctx.write_journal(replace(ctx.observed.journal, pulled={"image": ctx.spec.image, "nodes": nodes, "build": build}))
    ctx.report_progress(f"{ctx.spec.image} is pulled on {', '.join(nodes)}" + (f" (build {build})" if build else ""))


def ask_image_for_build(ctx: Context, step_id: str) -> str | None:
    """Run the image's `version` command on any Kubernetes node that the database may use."""
    manifest = build_pre_pull_pod(ctx.spec, ctx.profile, 0, None)
    return _read_builds(ctx, {manifest["metadata"]["name"]: manifest}, step_id)[0]


def _read_builds(ctx: Context, manifests: dict[str, Manifest], step_id: str) -> list[str | None]:
    def read_build_from_log(name: str) -> str | None:
        return parse_version_output(ctx.client.logs(ctx.names.namespace, name, PULL_CONTAINER))

    return list(run_helper_pods(ctx, manifests, check_pre_pull_pod_succeeded, step_id, read_build_from_log).values())


def build_pre_pull_pod(spec: Spec, profile: Profile, ordinal: int, node: str | None) -> Manifest:
    """Return the pod that runs the new image's `version` command on one Kubernetes node.

    This shows that the node can pull and run the image, and which build the image really contains.
    """
    container = {
        "name": PULL_CONTAINER,
        "command": [spec.binary or profile.binary, "version"],
        **({"env": [{"name": "LD_LIBRARY_PATH", "value": profile.library_path}]} if profile.library_path else {}),
    }
    return build_helper_pod(spec, spec.names.image_puller_pod_name(ordinal), node, container)


PARTS = {
    Kind.PREPULL: [Part(pre_pull_image)],
}
