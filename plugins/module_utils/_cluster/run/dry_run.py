# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Lets the API server check what a plan creates and changes, before the first write. A dry run stores nothing.

Only the range of node ports is checked later, when the Service is really created.
"""

from __future__ import annotations

import re
import typing as t
from dataclasses import replace
from functools import partial

from ..._common.errors import Reason, Refusal
from ..._common.log import log_ignored_error
from ..._common.remedy import Remedy
from ..._common.types import Object
from ..._common.wording import user_option_name
from ..._kube.answers import may_retry_succeed
from ..._kube.errors import KubeError
from ..context.context import Context
from ..context.objects import build_statefulset
from ..plan.plan import Plan
from ..plan.step import AdoptStep, ObjectStep, PullImageStep, RestartStep, Step, VolumeStep
from ..plan.step_kinds import Trait
from ..spec import manifests, volume_manifests
from ..spec.names import COMPONENT
from ..spec.options import OPTIONS
from ..spec.spec import Spec
from ..state import quota
from ..steps import helper_pods, pod_dry_run
from ..steps.pod_dry_run import NAME_SUFFIX
from ..steps.rollout import pre_pull, statefulset
from ..steps.volumes import directories
from . import claim_sizes

# Renders an object for the given options; returns None if there is nothing to check.
ObjectBuilder = t.Callable[["Spec"], "Object | None"]

# If the cluster's namespace does not exist yet, its objects are checked in this one, which every Kubernetes cluster
# has.
FALLBACK_NAMESPACE = "default"
# Errors that say nothing about the object: a webhook does not support dry runs, or its account does not exist yet.
_ERRORS_WITHOUT_VERDICT = (
    "does not support dry run",
    'serviceaccount "default" not found',
    pod_dry_run.WITHOUT_OWN_ACCOUNT,
)
_ERRORS_ABOUT_RESOURCES = (" per Pod is ", " per Container is ", "must specify ", "must be less than or equal to ")


def refuse_plan_if_dry_run_fails(ctx: Context, plan: Plan) -> None:
    """Raise a Refusal for the first object that the API server would refuse, or if a quota has no room for new pods.

    Raise KubeError if the API server could not check an object.
    """
    for step in plan.steps:
        patch = step.patch if isinstance(step, ObjectStep) else None
        _refuse_object_if_dry_run_fails(ctx, partial(_build_object_written_by_step, ctx, step), patch)
        if step.subject.startswith("CronJob/") and step.kind_properties.object_verb == "patch":
            _refuse_object_if_dry_run_fails(ctx, partial(_build_backup_pod, ctx))
        if isinstance(step, VolumeStep) and step.created_by_pod:
            # This pod mounts a directory of its Kubernetes node, which some namespaces forbid.
            _refuse_object_if_dry_run_fails(ctx, partial(_build_directory_pod, step.ordinal, step.node, step.directory))
        if _writes_pod_template(ctx, step):
            # Check a pod of the template as well. Otherwise an error would only show in events, when the controller
            # creates the pods.
            _refuse_object_if_dry_run_fails(ctx, partial(_build_database_pod, ctx))
            break  # later steps write the same template
    claim_sizes.refuse_claims_that_cannot_grow(ctx, plan)
    _refuse_pull_without_quota(ctx, plan)
    _refuse_cleanup_without_quota(ctx, plan)
    refuse_full_quota(ctx, plan)


def refuse_full_quota(ctx: Context, plan: Plan) -> None:
    """Raise a Refusal if a quota or a LimitRange would refuse some of the missing pods or their claims."""
    ordinals = [each for each in range(ctx.spec.replicas) if ctx.names.pod_name(each) not in ctx.observed.pods]
    if not any(map(_adds_pods, plan.steps)) or not ordinals:
        return
    new_claims = sum(ctx.observed.claim(ordinal) is None for ordinal in ordinals)
    if new_claims:
        _refuse_object_if_dry_run_fails(ctx, partial(_build_volume_claim, ctx))
    if ctx.observed.namespace is None:
        return
    pods = list(map(ctx.names.pod_name, ordinals))
    claims = [_build_volume_claim(ctx, ctx.spec)] * new_claims if new_claims else []
    needed = quota.quota_needed_for_new_pods(len(pods), claims)
    for name, amount in claim_sizes.quota_needed_by_plan(ctx, plan).items():
        needed[name] += amount
    if quota_error := _find_quota_error_of_pods(ctx, plan, pods) or claim_sizes.explain_exceeded_quota(ctx, needed):
        remedy = "Raise the quota (kubectl describe quota), or request less for the cluster."
        if ctx.observed.stopped_since:
            remedy += " Playbook deploy gives a stopped cluster the requests of the inventory."
        raise Refusal(f"{', '.join(pods)} could not be created: {quota_error}", Reason.API_REFUSED, remedy)


def _refuse_pull_without_quota(ctx: Context, plan: Plan) -> None:
    """Raise a Refusal if a quota does not admit the pod that tries a new image."""
    leaving = []
    for step in plan.steps:
        if step.has(Trait.REMOVES_NODE):
            leaving.append(step.pod)
        elif isinstance(step, PullImageStep):
            node = min(step.kube_node_by_pod.values(), default="")
            pod = _rename_for_dry_run(pre_pull.build_pre_pull_pod(ctx.spec, ctx.profile, 0, node))
            way_around = f"set {user_option_name('pre_pull')} to false"
            _refuse_helper_pod_without_quota(ctx, pod, leaving, f"try {ctx.spec.image}", way_around)


def _refuse_cleanup_without_quota(ctx: Context, plan: Plan) -> None:
    """Raise a Refusal if a quota does not admit the pod that erases or archives the data of a node that has left."""
    step = next((step for step in plan.steps if step.has(Trait.REMOVES_NODE)), None)
    if step is None or not (step.policy == "wipe" or (step.policy == "archive" and step.local)):
        return
    pod = _build_directory_pod(step.ordinal, ctx.observed.kube_node_of(step.pod) or "", ctx.spec.local_path, ctx.spec)
    way_around = f"set {user_option_name('volumes')} to retain"
    _refuse_helper_pod_without_quota(ctx, pod, [step.pod], f"{step.policy} the data of {step.pod}", way_around)


def _refuse_helper_pod_without_quota(
    ctx: Context, pod: Object, leaving: t.Collection[str], purpose: str, way_around: str
) -> None:
    """Raise a Refusal if a quota would not admit a helper pod after the leaving database pods have ended."""
    try:
        _send_dry_run(ctx, pod)
    except KubeError as error:
        pods = ctx.client.list("Pod", ctx.names.namespace, labels=ctx.names.selector)[0]
        ended = [live for live in pods if live["metadata"]["name"] in leaving or _is_left_by_a_run(live)]
        lacks_requests = "failed quota" in error.message
        if lacks_requests or not quota.has_quota_for_pods(error.message, 1, ended):
            cause = f"no pod could {purpose}: {_extract_error_cause(error)}"
            remedy = f"Change the quota (kubectl describe quota), or {way_around}."
            raise Refusal(cause, Reason.API_REFUSED, remedy) from error


def _is_left_by_a_run(pod: Object) -> bool:
    """Return whether a pod is a helper of an interrupted run, which this run replaces. A backup goes on."""
    return pod["metadata"]["labels"].get(COMPONENT) not in ("database", "backup")


def _adds_pods(step: Step) -> bool:
    return step.has(Trait.ADDS_NODE) or step.has(Trait.WAKES_PODS) or step.creates_object("StatefulSet")


def _find_quota_error_of_pods(ctx: Context, plan: Plan, new_pods: t.Sequence[str]) -> str:
    """Return why a quota has no room for the new pods, with the template that they will have; "" if it has."""
    live = ctx.observed.statefulset
    if live is not None and not any(_writes_pod_template(ctx, step) for step in plan.steps):
        return pod_dry_run.find_quota_error_by_dry_run(ctx, new_pods, live["spec"]["template"])
    restarted_pods = [pod for pod in ctx.observed.expected_pods() if pod not in new_pods]
    template = _build_statefulset(ctx, ctx.spec)["spec"]["template"]
    return pod_dry_run.find_quota_error_by_dry_run(ctx, [*restarted_pods, *new_pods], template)


def _build_object_written_by_step(ctx: Context, step: Step, spec: Spec) -> Object | None:
    """Return the object that a step creates or changes; None if there is nothing to check."""
    if isinstance(step, VolumeStep):
        if ctx.observed.volume(step.ordinal) is not None:  # an earlier step will remove it
            return None
        return volume_manifests.build_local_volume(spec, step.ordinal, step.node, hostname=step.hostname)
    # Under another name, because the existing StatefulSet cannot be changed into this one.
    if isinstance(step, AdoptStep):
        return {**step.statefulset, "metadata": {**step.statefulset["metadata"], "name": ctx.names.name + NAME_SUFFIX}}
    if step.creates_object("Namespace"):
        return manifests.build_namespace(spec)
    if isinstance(step, ObjectStep):
        built = manifests.build_cluster_objects(spec, ctx.profile)
        return {f"{obj['kind']}/{obj['metadata']['name']}": obj for obj in built}.get(step.subject, step.desired)
    return _build_statefulset(ctx, spec) if _writes_pod_template(ctx, step) else None


def _writes_pod_template(ctx: Context, step: Step) -> bool:
    return step.creates_object("StatefulSet") or (
        isinstance(step, RestartStep) and statefulset.needs_new_template(ctx, step)
    )


def _build_statefulset(ctx: Context, spec: Spec) -> Object:
    build = statefulset.build_updated_statefulset if ctx.observed.statefulset else build_statefulset
    return build(ctx, spec)


def _build_database_pod(ctx: Context, spec: Spec) -> Object:
    return pod_dry_run.build_dry_run_pod(ctx.names, _build_statefulset(ctx, spec)["spec"]["template"])


def _build_backup_pod(ctx: Context, spec: Spec) -> Object | None:
    jobs = [item for item in manifests.build_cluster_objects(spec, ctx.profile) if item["kind"] == "CronJob"]
    return pod_dry_run.build_dry_run_cronjob_pod(ctx.names, jobs[0]) if jobs else None


def _build_volume_claim(ctx: Context, spec: Spec) -> Object:
    """Return the PersistentVolumeClaim that the StatefulSet controller would create for a pod."""
    template = _build_statefulset(ctx, spec)["spec"]["volumeClaimTemplates"][0]
    meta = {**template["metadata"], "name": template["metadata"]["name"] + NAME_SUFFIX, "namespace": spec.namespace}
    body = {**template["spec"], "resources": {"requests": {"storage": spec.storage_size}}}
    return {"apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": meta, "spec": body}


def _build_directory_pod(ordinal: int, node: str, directory: str, spec: Spec) -> Object:
    """Return the pod that creates a volume's directory."""
    return _rename_for_dry_run(directories.build_directory_pod(spec, ordinal, node, directory, "make"))


def _rename_for_dry_run(pod: Object) -> Object:
    """Return a helper pod with a name that no leftover pod has."""
    return {**pod, "metadata": {**pod["metadata"], "name": pod["metadata"]["name"] + NAME_SUFFIX}}


def _refuse_object_if_dry_run_fails(ctx: Context, build: ObjectBuilder, patch: Object | None = None) -> None:
    """Send an object as a dry run. Raise Refusal if the API server rejects it, KubeError if it cannot check it.

    `build` returns the object for the given options. With `patch`, only this change of an existing object is sent.
    """
    desired = build(ctx.spec)
    if desired is None:
        return
    try:
        _refuse_ipv6_service(ctx, _send_dry_run(ctx, desired, patch))
    except KubeError as error:
        if _needs_fallback_namespace(ctx, desired) and error.lacks_permission:
            ctx.report_progress(
                f"This account may not check objects in namespace {FALLBACK_NAMESPACE}. They are checked after namespace "
                f"{ctx.spec.namespace} is created."
            )
        else:
            object_name = f"{desired['kind']} {desired['metadata']['name'].removesuffix(NAME_SUFFIX)}"
            _raise_unless_error_is_harmless(ctx, object_name, build, error)


def _needs_fallback_namespace(ctx: Context, desired: Object) -> bool:
    """Return whether to check the object in `FALLBACK_NAMESPACE`, because its own namespace does not exist yet."""
    return ctx.observed.namespace is None and "namespace" in desired["metadata"]


def _refuse_ipv6_service(ctx: Context, created: Object) -> None:
    """Raise Refusal if a new cluster's Service would get an IPv6 address, because the database only listens on IPv4."""
    families = created.get("spec", {}).get("ipFamilies") if created.get("kind") == "Service" else None
    if ctx.observed.statefulset is None and families and families[0] == "IPv6":
        message = "this Kubernetes cluster uses IPv6 between its pods, but the database only listens on IPv4"
        remedy = "Choose a Kubernetes cluster with IPv4, or a dual-stack cluster whose first address family is IPv4."
        raise Refusal(message, Reason.ADDRESS_FAMILY, remedy, resumable=False)


def _send_dry_run(ctx: Context, desired: Object, patch: Object | None = None) -> Object:
    """Send one object as a dry run, and return the result. Raise KubeError if the API server refuses it."""
    meta = desired["metadata"]
    if _needs_fallback_namespace(ctx, desired):
        name = meta["name"].removesuffix(NAME_SUFFIX)
        if desired["kind"] == "CronJob":
            name = name[: 52 - len(NAME_SUFFIX)]  # Kubernetes allows no longer name for this kind
        meta = {**meta, "namespace": FALLBACK_NAMESPACE, "name": name + NAME_SUFFIX}
    # Use the same requests as the steps. To apply a whole object would keep changes that somebody made by hand, and to
    # apply a namespace needs the right to patch every namespace.
    if patch is not None:
        return ctx.client.patch(desired["kind"], meta["name"], meta["namespace"], patch, dry_run=True)
    send = partial(ctx.client.create if desired["kind"] == "Namespace" else ctx.client.apply, dry_run=True)
    manifest = {**desired, "metadata": meta}
    # The resources of a backup pod are fixed in its CronJob. Those of other helper pods adapt to a LimitRange.
    is_backup_pod = meta["name"] == ctx.names.scheduled_backups + NAME_SUFFIX
    if manifest["kind"] != "Pod":
        return send(manifest)
    if helper_pods.is_helper_pod(manifest) and not is_backup_pod:
        return helper_pods.send_helper_pod(ctx, send, manifest)
    return pod_dry_run.send_with_existing_account(ctx, send, manifest)


def _raise_unless_error_is_harmless(ctx: Context, object_name: str, build: ObjectBuilder, error: KubeError) -> None:
    """Raise Refusal if the error of a dry run says that the object is invalid. Return if the error is harmless.

    If the API server could not check the object, raise the error itself.
    """
    explanation = _extract_error_cause(error)
    if any(text in error.message for text in _ERRORS_WITHOUT_VERDICT):
        ctx.report_progress(f"{object_name} was not checked beforehand: {explanation}")
        return
    # Some errors do not matter. Controllers create the pods and claims, so this account needs no right for it. New pods
    # replace running ones, whose share of a quota is free then. What somebody has just changed is read again under the
    # lock.
    has_room_later = ctx.observed.pods and "exceeded quota" in error.message
    if has_room_later and object_name == f"Pod {ctx.names.name}":
        has_room_later = quota.has_quota_for_pods(error.message, len(ctx.observed.pods), ctx.observed.pods.values())
    is_done_by_controller = object_name.startswith(("Pod ", "PersistentVolumeClaim ")) and error.lacks_permission
    if is_done_by_controller or (object_name.startswith("Pod ") and has_room_later) or error.status in (404, 409):
        return
    is_rejection = error.status in (400, 403, 422) or (error.status == 500 and not may_retry_succeed(error))
    if error.lacks_permission or not is_rejection:
        raise error
    refused = f"the API server refuses {object_name}: {explanation}"
    if option := _find_option_causing_error(ctx, build, error):
        message = f"{user_option_name(option)}: {refused}"
        correction = Remedy(first=f"Correct {user_option_name(option)}, or the quota or policy that refuses it.")
        raise Refusal(message, Reason.INVALID_OPTION, remedies=[correction], option=option, resumable=False) from error
    options = ("backup_resources",) if object_name == f"Pod {ctx.names.scheduled_backups}" else ("memory", "cpu")
    resource_options = " and ".join(map(user_option_name, options))
    remedy = f"Set {resource_options} to what the namespace allows (kubectl describe limits,quota)."
    is_about_resources = any(text in explanation for text in _ERRORS_ABOUT_RESOURCES)
    raise Refusal(refused, Reason.API_REFUSED, remedy if is_about_resources else "", status=error.status) from error


def _extract_error_cause(error: KubeError) -> str:
    """Return the API server's message without its beginning, which names the object."""
    return re.sub(r'^\S+ "\S+" is (invalid|forbidden): ', "", error.message.replace(NAME_SUFFIX, "")).rstrip(".")


def _find_option_causing_error(ctx: Context, build: ObjectBuilder, error: KubeError) -> str:
    """Repeat the dry run without each option in turn, and return the option that causes the error; "" if none does."""
    desired = build(ctx.spec)
    values = ctx.spec.values
    for option in OPTIONS:
        if option.required or values[option.name] == option.default:
            continue
        without_option = build(replace(ctx.spec, values={**values, option.name: option.default}))
        if without_option is None or without_option == desired:
            continue
        try:
            _send_dry_run(ctx, without_option)
        except KubeError as new_error:
            log_ignored_error()
            if _extract_error_cause(error) in _extract_error_cause(new_error):  # the same error, perhaps among others
                continue
        return option.name
    return ""
