# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Plans the restarts of pods with a new image or new options, and the steps before and after. Pure."""

from __future__ import annotations

import re
import typing as t
from dataclasses import replace

from ..._common.types import Object
from ..._engine.profiles import (
    Profile,
    check_version_change,
    find_newest_cluster_version,
    parse_image_version,
    parse_version,
)
from ..._kube import masking
from ..spec.names import ordinal_in_name
from ..spec.operation_names import OperationName
from ..spec.options import OPTIONS
from ..spec.spec import Spec
from ..state import releases, revisions
from ..state.engine_health import EngineHealth
from ..state.journal import Journal, Operation, Outcome
from ..state.observed import Observed
from ..state.pods import is_being_deleted, is_pod_ready
from . import restart_batches, single_replica
from .step import Changes, PullImageStep, ReleaseVersionStep, RestartStep, SettingStep, Step
from .step_kinds import Kind, parse_step_id

_TIME = re.compile(r"\d{4}-\d\d-\d\dT\d\d:\d\d:\d\dZ")


def changed_template_options(spec: Spec, observed: Observed) -> list[str]:
    """Return the requested options, except `image`, that change the pod template and differ from those in force.

    This compares options, not templates. So no pod restarts because a new release of the collection renders the
    template differently.
    """
    current_options = observed.stored_options
    requested_options = spec.options_to_record()
    if spec.has_sync_script and current_options.get("durability", "fast") != "fast":
        requested_options["durability"] = current_options["durability"]  # these modes differ only in settings
    return [
        option.name
        for option in OPTIONS
        # Before the initialisation, `security` changes like any other option. Later it is a step of its own (plan/security.py).
        if (option.scope == "template" or (option.name == "security" and not observed.initialized))
        and option.name in spec.requested
        and option.name != "image"
        and requested_options.get(option.name) != current_options.get(option.name)
    ]


def restart_id_to_continue(requested_options: t.Mapping[str, t.Any], observed: Observed) -> str:
    """Return the `restart_id` of an interrupted restart that this run continues; "" if there is none.

    Playbook restart uses the current time as `restart_id`. After an interruption, it must continue with the former one
    instead of restarting all pods again. That includes a restart that lacks only its last checks.
    """
    journal = observed.journal
    operation = journal.last_operation if journal.unchecked else journal.operation
    former_id = str(observed.stored_options.get("restart_id") or "")
    are_times = all(map(_TIME.fullmatch, (former_id, str(requested_options.get("restart_id")))))
    if operation.name != OperationName.RECONFIGURE or not are_times:
        return ""
    # A run that was killed right after it wrote the template has not recorded the option yet.
    is_recorded = journal.options.get("restart_id") == former_id
    is_from_this_operation = journal.given.get("restart_id", {}).get("since") == operation.since
    return former_id if is_from_this_operation or not is_recorded else ""


def _is_options_only_rollout_unfinished(spec: Spec, observed: Observed) -> bool:
    """Return whether the unfinished rollout changes only options, and not the image.

    Then pods with the old template need no upgrade, even if a webhook has changed the name of their image.
    """
    journal = observed.journal
    last_operation = journal.operation or [Operation(), *journal.history][-1]
    is_unfinished = (
        parse_step_id(last_operation.step).kind is Kind.RECONFIGURE or last_operation.outcome == Outcome.HELD
    )
    return (
        last_operation.name == OperationName.RECONFIGURE
        and is_unfinished
        and last_operation.origin.get("image") == spec.image
    )


def list_outdated_pods(spec: Spec, observed: Observed) -> list[str]:
    """Return the pods that do not have the wanted image and template, from the highest ordinal down.

    During a rollout, missing pods count as outdated, too.
    """
    if observed.statefulset is None:
        return []
    is_status_current = revisions.is_processed_by_controller(observed.statefulset)
    # A run may have been killed right after it wrote the template. Then treat all pods as outdated: whether a pod is new already
    # is checked when its turn comes.
    is_template_unseen = not is_status_current and observed.journal.operation.name in (
        OperationName.UPGRADE,
        OperationName.RECONFIGURE,
    )
    all_outdated = bool(changed_template_options(spec, observed)) or is_template_unseen
    has_wanted_image = observed.image == spec.image
    edited_pods = find_pods_down_after_image_edit(observed) if has_wanted_image and not all_outdated else []

    def is_outdated(pod: Object) -> bool:
        has_old_revision = has_wanted_image and is_status_current and not revisions.has_newest_template(observed, pod)
        return all_outdated or revisions.requested_image_of(observed, pod) != spec.image or has_old_revision

    names = observed.expected_pods()[: spec.replicas]
    outdated = {name for name, pod in observed.pods.items() if name in names and is_outdated(pod)} - set(edited_pods)
    if has_wanted_image and not all_outdated and not outdated:
        return []
    if not outdated:  # only the template has another image; the steps correct it, and restart no pod that matches it
        outdated = set(names)
    return [name for name in reversed(names) if name in outdated or name not in observed.pods]


def _find_pods_to_revert(observed: Observed, outdated: t.Sequence[str]) -> list[str]:
    """Return the outdated pods that must return to the previous template first, because they are down with the new one.

    This is only needed if a pod with a higher ordinal is ready: it restarts first, which the gates refuse while others
    are down. `outdated` has the pods from the highest ordinal down.
    """
    statefulset = observed.statefulset_or_raise
    status = statefulset.get("status", {})
    names = []
    is_higher_pod_ready = False
    for name in outdated:
        pod = observed.pods.get(name)
        if pod is None:
            is_first_updated = revisions.rolling_update_partition(statefulset) <= (ordinal_in_name(name) or 0)
            revision = status.get("updateRevision" if is_first_updated else "currentRevision")
        elif is_pod_ready(pod):
            is_higher_pod_ready = True
            continue
        else:
            revision = pod["metadata"]["labels"].get("controller-revision-hash")
        if is_higher_pod_ready and revision != status.get("currentRevision"):
            names.append(name)
    return names


def find_pods_down_after_image_edit(observed: Observed) -> list[str]:
    """Return the pods that are down since somebody edited the image of the pod itself.

    They can all be recreated at once, because they are down anyway.
    """
    return [
        name
        for name in observed.expected_pods()
        if (pod := observed.pods.get(name)) is not None
        and not is_pod_ready(pod)
        and (observed.nodes is None or observed.is_certainly_down(name))
        and not is_being_deleted(pod)
        and revisions.differs_from_statefulset_image(observed, pod)
    ]


def plan_rollout(
    spec: Spec, observed: Observed, profile: Profile, changes: Changes, health: EngineHealth | None = None
) -> tuple[list[Step], list[Step]]:
    """Return the steps that prepare and restart outdated pods, and those that `pause_after` leaves for later.

    `health` is needed to choose pods that can restart together. Without it, they restart one by one.
    """
    options = changed_template_options(spec, observed)
    pods = list_outdated_pods(spec, observed)
    has_new_image = observed.image != spec.image
    is_full_restart_interrupted = single_replica.is_full_restart_interrupted(observed)
    if not (pods or options or has_new_image or is_full_restart_interrupted):
        return [], []
    image_by_pod = {
        pod: revisions.requested_image_of(observed, observed.pods[pod]) for pod in pods if pod in observed.pods
    }
    # If somebody edited the image of a pod, restoring it is not an upgrade.
    edited = {pod for pod in image_by_pod if revisions.differs_from_statefulset_image(observed, observed.pods[pod])}
    needs_other_image = any(image != spec.image for pod, image in image_by_pod.items() if pod not in edited)
    upgrade = has_new_image or (needs_other_image and not _is_options_only_rollout_unfinished(spec, observed))
    operation = OperationName.UPGRADE if upgrade else OperationName.RECONFIGURE
    # Otherwise this run only continues a rollout that was held or interrupted.
    requested = bool(options) or (upgrade and "image" in spec.requested)
    if has_new_image:
        changes[f"StatefulSet/{spec.name} image"] = (observed.image, spec.image)
    for name in options:
        before = (observed.options_in_force or {}).get(name)
        changes[f"StatefulSet/{spec.name} {name}"] = masking.mask_diff(before, spec.values[name], name)
    # Pull the image once per Kubernetes node. Leave out nodes whose pod is down: they may be down too, and would delay the rest.
    nodes = {
        node: pod
        for pod in image_by_pod
        if (node := observed.pods[pod]["spec"].get("nodeName")) and is_pod_ready(observed.pods[pod])
    }
    nodes_to_pull = tuple(sorted(nodes)) if upgrade and spec.pre_pull else ()
    new_image = spec.image if upgrade else f"{spec.image}, because somebody edited the image of the pod"
    kind = Kind.UPGRADE if upgrade else Kind.RECONFIGURE
    steps: list[RestartStep] = []
    for pod in pods:
        node = observed.database_node_of(pod)
        summary = ", ".join(options) or "new template"
        if upgrade or pod in edited:
            summary = f"{image_by_pod.get(pod, 'no pod')} → {new_image}" + "".join(f", {name}" for name in options)
        title = f"node {node.id if node else 'unknown'}: {summary}"
        step = RestartStep(kind, pod, title=title, operation=operation, requested=requested, pod=pod)
        steps.append(replace(step, summary=summary, options=tuple(options), pre_pull=nodes_to_pull))
    is_stuck = upgrade and releases.is_upgrade_stuck(observed)
    if spec.single_replica or (upgrade and spec.upgrades_offline) or is_full_restart_interrupted or is_stuck:
        restarts = single_replica.plan_restart_of_all_pods_at_once(spec, observed, steps, operation)
        held_steps: list[RestartStep] = []
    else:
        restarts, held_steps = _plan_restarts_one_by_one(spec, observed, steps)
        if health is not None and restart_batches.may_restart_together(spec):
            restarts = restart_batches.group_restart_steps_into_batches(spec, observed, health, restarts)
    if not restarts:
        return [], [*held_steps]
    preparing_steps: list[Step] = _plan_settings_required_by_upgrade(spec, observed, profile) if upgrade else []
    if not set(nodes_to_pull) <= kube_nodes_that_pulled_image(observed, spec.image):
        title = f"run {spec.image} once on {', '.join(nodes_to_pull)}"
        kube_node_by_pod = {pod: node for node, pod in nodes.items()}
        preparing_steps.append(
            PullImageStep(Kind.PREPULL, title=title, operation=operation, kube_node_by_pod=kube_node_by_pod)
        )
    if upgrade and not is_stuck and _must_hold_back_cluster_version(spec, observed, profile):
        title = "hold the cluster version, so that the upgrade can be undone"
        preparing_steps.append(Step(Kind.PRESERVE, title=title, operation=operation))
    return [*preparing_steps, *restarts], [*held_steps]


def _plan_restarts_one_by_one(
    spec: Spec, observed: Observed, steps: list[RestartStep]
) -> tuple[list[RestartStep], list[RestartStep]]:
    """Return the steps that restart one pod after the other, and the steps that `pause_after` leaves for a later run.

    Pods that must return to the previous template come first.
    """
    pods = [step.pod for step in steps]
    reverted_pods = _find_pods_to_revert(observed, pods)
    title = "down with the new template, goes back to the old one"
    revert_steps = [
        replace(step, kind=Kind.REVERT, subject=step.pod, title=title) for step in steps if step.pod in reverted_pods
    ]
    already_restarted = min(observed.replicas, spec.replicas) - len(steps)
    count = max(0, spec.pause_after - already_restarted) if spec.pause_after else len(steps)
    restarts = [replace(step, later_pods=tuple(pods[number:count])) for number, step in enumerate(steps[:count], 1)]
    return [*revert_steps, *restarts] if restarts else [], steps[count:]


def _plan_settings_required_by_upgrade(spec: Spec, observed: Observed, profile: Profile) -> list[Step]:
    """Return steps for the cluster settings that the new release needs.

    They come before all other steps, because some settings must be in force for minutes before the first restart.
    """
    target = releases.find_release_of_image(observed, spec.image)
    builds = sorted({version for node in observed.live_nodes() if (version := parse_version(node.build))})
    needs = {need for build in builds for need in check_version_change(profile, build, target).needs}
    return [
        SettingStep(
            Kind.SETTING,
            need.setting,
            title=f"{need.value} for {need.seconds} s, because {spec.image} needs it",
            operation=OperationName.UPGRADE,
            needs=need,
        )
        for need in sorted(needs)
    ]


def kube_nodes_that_pulled_image(observed: Observed, image: str) -> set[str]:
    """Return the Kubernetes nodes on which the image has already run during this upgrade."""
    pulled = observed.journal.pulled
    return set(pulled.get("nodes") or ()) if pulled.get("image") == image else set()


def _may_raise_cluster_version(spec: Spec, observed: Observed, profile: Profile) -> bool:
    """Return whether the new release may raise the cluster version. After that, the upgrade cannot be undone."""
    builds = [parse_version(node.build) for node in observed.live_nodes()] or [parse_image_version(str(observed.image))]
    source = next((build for build in builds if build), None)
    target = parse_image_version(spec.image)
    if source and target and target[:3] <= source[:3]:
        return False
    source_version = find_newest_cluster_version(profile, source)
    return not source_version or source_version != find_newest_cluster_version(profile, target)


def _must_hold_back_cluster_version(spec: Spec, observed: Observed, profile: Profile) -> bool:
    """Return whether the database must be told not to raise its cluster version before the upgrade begins."""
    is_held = observed.journal.unfinalized.get("set", bool(observed.journal.unfinalized))
    return not is_held and not spec.single_node and _may_raise_cluster_version(spec, observed, profile)


def must_query_held_cluster_version(spec: Spec, observed: Observed, profile: Profile) -> bool:
    """Return whether planning must ask the database if its cluster version is held (preserve_downgrade_option)."""
    if observed.nodes is None or not observed.initialized or spec.single_node:
        return False
    if observed.journal.unfinalized or OperationName.FINALIZE in spec.operations:
        return True
    has_rollout = observed.image != spec.image or bool(list_outdated_pods(spec, observed))
    return has_rollout and _may_raise_cluster_version(spec, observed, profile)


def update_held_version_in_journal(journal: Journal, version: str) -> Journal:
    """Return the journal, updated with the cluster version at which the database says that it is held.

    `version` is the value of the setting preserve_downgrade_option; "" if it is not set. The journal may differ from
    it: somebody may have changed the setting by hand, or deleted the journal.
    """
    hold = journal.unfinalized
    if version and hold.get("version") != version:
        hold = {"version": version}
    return replace(journal, unfinalized={**hold, "set": bool(version)}) if hold else journal


def plan_upgrade_finalization(
    spec: Spec, observed: Observed, profile: Profile, earlier_steps: t.Sequence[Step]
) -> list[Step]:
    """Return the step that ends an upgrade whose cluster version was held, so that it could be undone.

    The step raises the cluster version. If the image has the same version, it only releases the hold.
    """
    held = observed.journal.unfinalized
    if not held and not any(step.kind is Kind.PRESERVE for step in earlier_steps):
        return []
    image_version = find_newest_cluster_version(profile, parse_image_version(spec.image))
    if held and (held.get("image") == spec.image or image_version == held.get("version")):
        title = f"cluster version {held.get('version')} is no longer held, because {spec.image} has the same one"
        return [ReleaseVersionStep(Kind.RELEASE, title=title, operation=OperationName.UPGRADE, is_upgrade_undone=True)]
    title = "raise the cluster version; after this the upgrade cannot be undone"
    return [ReleaseVersionStep(Kind.FINALIZE, title=title, operation=OperationName.FINALIZE)]
