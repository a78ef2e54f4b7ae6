# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""The gates before a pod is restarted with a new image or new options."""

from __future__ import annotations

import math
import typing as t
from dataclasses import replace

from ...._common.log import suppress
from ...._common.types import Object
from ...._common.wording import pluralize
from ...._engine import profiles
from ...._engine.errors import EngineError
from ...._kube.errors import fallback_if_forbidden
from ...._kube.masking import mask_secrets
from ...context.context import Context
from ...gates import disruption
from ...gates.gate import Gate
from ...plan import rollout
from ...plan.step import RestartStep
from ...spec import diff, pod_template
from ...spec.allowed_values import parse_option
from ...spec.options import BY_NAME
from ...state import releases
from ...state.look import list_objects_if_allowed
from ...state.pods import find_database_container, is_being_deleted
from ...state.volumes import is_unpinned_host_path
from . import pod_places, release_gates, statefulset

_RESOURCE_OPTIONS = frozenset(("cpu", "memory", "resources", "pod_overrides"))


def gates_before_restart(ctx: Context, step: RestartStep) -> list[Gate]:
    """Return the gates that must hold before this pod is restarted.

    For a pod that is down, only the new release and its image are checked, because a restart can only help the pod.
    There are no gates for a pod that an earlier call has restarted: the step only waits for it.
    """
    batch = step.batch or (step.pod,)
    is_written = not statefulset.needs_new_template(ctx, step)
    outdated = [pod for pod in batch if not (is_written and statefulset.is_pod_up_to_date(ctx, pod))]
    if not outdated:
        return []
    ending = [pod for pod in outdated if is_written and is_being_deleted(ctx.observed.pods.get(pod))]
    if all(pod in ending or ctx.observed.is_certainly_down(pod) for pod in outdated):
        return [*check_version_change_allowed(ctx, step), *check_image_pulled(ctx, step)]
    health = ctx.read_health()
    gates = disruption.check_before_pod_restart(ctx.observed, health)
    if not gates[0].holds:  # no database node answers
        return gates
    gates += disruption.check_nodes_caught_up(ctx.observed, health)
    place = check_pods_could_start_again(ctx, step, batch if is_written else (*batch, *step.later_pods))
    if place.holds and step.later_pods and not is_written and _RESOURCE_OPTIONS.intersection(step.options):
        # Smaller pods may fit a quota in the end, although the first one does not fit beside the old ones.
        place = check_pods_could_start_again(ctx, step, batch)
    return [
        *gates,
        place,
        # With a single copy of the data, nothing could replace what a pod does not find again.
        *(() if ctx.spec.is_replicated else (check_data_reachable_from_any_node(ctx),)),
        *check_version_change_allowed(ctx, step),
        *check_image_pulled(ctx, step),
        *check_no_unrequested_template_changes(ctx, step),
    ]


def check_pods_could_start_again(ctx: Context, step: RestartStep, pods: t.Sequence[str]) -> Gate:
    """Return the gate that checks whether those of these pods that are up could be scheduled again after a restart."""
    healthy = [pod for pod in pods if not ctx.observed.is_certainly_down(pod)]
    # Without changed options, only the image changes.
    changed_set = statefulset.build_updated_statefulset(ctx) if step.options else ctx.observed.statefulset_or_raise
    templates_without_option = {
        f"{name}={mask_secrets(ctx.spec.values[name], name)}": _build_template_with_earlier_options(ctx, [name])
        for name in step.options
    }
    return pod_places.check_pods_could_be_rescheduled(
        ctx, healthy, changed_set["spec"]["template"], templates_without_option
    )


def check_all_pods_can_restart(ctx: Context, step: RestartStep) -> list[Gate]:
    """Return the gates that check whether all pods together could start again with their data."""
    return [
        check_data_reachable_from_any_node(ctx),
        check_pods_could_start_again(ctx, step, ctx.observed.expected_pods()),
    ]


def check_data_reachable_from_any_node(ctx: Context) -> Gate:
    """Return the gate that checks whether each pod finds its data on whichever Kubernetes node it starts.

    If several pods lost their data at once, no other node would have a copy.
    """
    claims = ctx.observed.claims if ctx.spec.storage == "dynamic" else {}
    bound = {name: volume for name, claim in claims.items() if (volume := claim["spec"].get("volumeName"))}
    volumes = fallback_if_forbidden(
        lambda: {name: ctx.client.get("PersistentVolume", volume) or {} for name, volume in bound.items()}, {}
    )
    unpinned = [name for name, volume in volumes.items() if is_unpinned_host_path(volume)]
    if unpinned and len(list_objects_if_allowed(ctx.client, "Node") or ()) == 1:
        unpinned = []  # there is no other Kubernetes node
    return disruption.check_no_volume_lacks_node_affinity(unpinned)


def check_image_pulled(ctx: Context, step: RestartStep) -> list[Gate]:
    """Return the gate that checks whether the image was tried on every Kubernetes node that needs it.

    The journal says where it has run. If no node needs it, return [].
    """
    nodes = set(step.pre_pull)
    if not nodes:
        return []
    missing = sorted(nodes - rollout.kube_nodes_that_pulled_image(ctx.observed, ctx.spec.image))
    cause = f"The new image has not run on {', '.join(missing)} yet. The run's step prepull tries it there first."
    return [Gate("image_pullable", f"{len(nodes) - len(missing)} of {len(nodes)}", "all", not missing, cause)]


def check_version_change_allowed(ctx: Context, step: RestartStep) -> list[Gate]:
    """Return the gates that check whether the running releases may be upgraded or downgraded to the requested one."""
    target = releases.find_release_of_image(ctx.observed, ctx.spec.image)
    sources: set[profiles.Version | None] = {*releases.running_releases(ctx.observed)} or {
        profiles.parse_image_version(find_database_container(pod)["image"]) for pod in ctx.observed.pods.values()
    }
    changes = [(source, profiles.check_version_change(ctx.profile, source, target)) for source in sources or {None}]
    # If one change is forbidden, it decides. Otherwise one that has conditions does.
    source, path = max(changes, key=lambda item: (not item[1].allowed, bool(item[1].needs or item[1].downgrade)))
    versions = "→".join(releases.format_version(version) or "unknown" for version in (source, target))
    gates = [Gate("version_path", versions, path.why, path.allowed, f"{versions}: {path.why}.")]
    if not releases.is_upgrade_stuck(ctx.observed):  # else the upgrade has passed this gate when it began
        gates += [_check_required_setting(ctx, need) for need in path.needs]
    if path.downgrade:
        gates += _check_column_types_readable(ctx, profiles.list_unreadable_column_types(ctx.profile, source, target))
    gates += release_gates.check_releases_before_step(ctx, step)
    if path.allowed and path.downgrade and (max_version := profiles.find_newest_cluster_version(ctx.profile, target)):
        gates.append(_check_cluster_version_supported(ctx, max_version))
    return gates


def _undoes_partial_upgrade(ctx: Context) -> bool:
    """Return whether the run returns to an image that a pod still has. The cluster version only rises without one."""
    is_origin = ctx.observed.journal.operation.origin.get("image") == ctx.spec.image
    return is_origin and ctx.spec.image in releases.images_by_pod(ctx.observed).values()


def _check_cluster_version_supported(ctx: Context, max_version: str) -> Gate:
    """Return the gate that refuses a downgrade if the cluster version is higher than the older release supports."""
    support, limit = f"{ctx.spec.image} only supports cluster versions up to {max_version}", f"≤ {max_version}"
    version = ctx.engine.read_setting("version") if ctx.observed.nodes else ""
    if not version and _undoes_partial_upgrade(ctx):
        return Gate("version_path", "cluster version as before the upgrade", limit, True)
    if not version:
        cause = f"No node answers, so the cluster version is not known, and {support}. Start a node, then run again."
        return Gate("version_path", "cluster version unknown, no node answers", limit, False, cause)
    cause = f"The cluster version is {version}, but {support}. Use a newer release, or export and import the data."
    holds = not profiles.is_older_cluster_version(max_version, version)
    return Gate("version_path", f"cluster version {version}", limit, holds, cause)


# This reads the stored table descriptors. To list the tables is not enough: nodes of an older release fail to list
# tables with a newer column type, and dropped tables are not in the list.
_TABLES = """SELECT d.id, concat_ws('.', b.name, s.name, t.name) AS named FROM system.descriptor AS d
LEFT JOIN system.namespace AS t ON t.id = d.id LEFT JOIN system.namespace AS b ON b.id = t."parentID"
LEFT JOIN system.namespace AS s ON s.id = t."parentSchemaID" AND s."parentID" = t."parentID"
WHERE encode(d.descriptor, 'hex') ~ '{traces}' ORDER BY named, d.id"""


def _check_column_types_readable(ctx: Context, types: t.Sequence[profiles.ColumnType]) -> list[Gate]:
    """Return the gate that checks whether the older release could read all tables.

    A single column of a newer type would keep that release from even listing them. Without such types, return [].
    """
    if not types:
        return []
    type_names = ", ".join(column_type.name for column_type in types)
    traces = "|".join(trace.hex() for column_type in types for trace in column_type.traces)
    try:
        rows = ctx.engine.run_query(_TABLES.format(traces=traces))
    except EngineError as error:
        cause = f"Cannot check whether tables use the column type {type_names}, which the older release lacks: {error}"
        return [Gate("version_path", "unknown", "none", False, cause)]
    tables = [str(row["named"]) for row in rows if row["named"]]
    dropped = len(rows) - len(tables)
    cause = (
        f"{ctx.spec.image} does not know the column type {type_names}. If one table has it, that release cannot list "
        "any tables"
    )
    if tables:
        cause += (
            f". These tables use it: {', '.join(tables[:3])}{' …' if tables[3:] else ''}. Change them first "
            "(ALTER TABLE … ALTER COLUMN … TYPE STRING), or keep the newer release"
        )
    if dropped:
        cause += (
            f". {pluralize(dropped, 'dropped table')} with it {'is' if dropped == 1 else 'are'} not deleted "
            "yet. This takes gc.ttlseconds, by default 25 hours: wait, or shorten it (ALTER DATABASE … "
            "CONFIGURE ZONE USING gc.ttlseconds = 600)"
        )
    return [Gate("version_path", f"tables with {type_names}: {len(rows) or 'none'}", "none", not rows, f"{cause}.")]


def _check_required_setting(ctx: Context, need: profiles.RequiredSetting) -> Gate:
    """Return the gate that checks whether a cluster setting has had the value that the upgrade needs for long enough.

    The time counts from when the setting was written, or from when this run first saw it.
    """
    setting, requirement = need.setting, f"{need.value} for {need.seconds} s"
    value = ctx.engine.read_setting(setting) if ctx.observed.nodes else "unknown, no node answers"
    if not need.is_met_by(value):
        cause = f"{setting} is {value}, but must be {requirement} before the first pod restarts. The run changes it."
        return Gate("setting_lasts", f"{setting} = {value}", f"= {requirement}", False, cause)
    seconds_in_force = ctx.handover.timers.setting.count_seconds_true(need.setting)
    with suppress(EngineError, KeyError, TypeError, ValueError):
        since = 'extract(epoch FROM now()) - extract(epoch FROM "lastUpdated")'
        statement = f"SELECT {since} AS past FROM system.settings WHERE name = '{need.setting}'"  # noqa: S608 - no user input
        stored_seconds = [float(str(row["past"])) for row in ctx.engine.run_query(statement)]
        seconds_in_force = max([seconds_in_force, *stored_seconds])
    # In steps of 30 s, because each change is shown as a line.
    left = max(0, math.ceil((need.seconds - seconds_in_force) / 30) * 30)
    cause = f"{setting} must be {requirement} first, about {left} s are left."
    return Gate("setting_lasts", f"{left} s left" if left else "long enough", f"{need.seconds} s", not left, cause)


def check_no_unrequested_template_changes(ctx: Context, step: RestartStep) -> list[Gate]:
    """Return the gate that checks whether the pod template changes only in fields that belong to changed options.

    Any other field was edited by hand, or this release of the collection renders it differently. Return [] if the step
    changes no options, or if the template is written already.
    """
    if not step.options or not statefulset.needs_new_template(ctx, step):
        return []
    desired = statefulset.build_updated_statefulset(ctx)
    earlier_template = _build_template_with_earlier_options(ctx, step.options, image=ctx.observed.image)
    expected = diff.find_differing_paths(earlier_template, desired["spec"]["template"])
    live_template = ctx.observed.statefulset_or_raise["spec"]["template"]
    new_template = ctx.client.apply(desired, dry_run=True)["spec"]["template"]
    changed = diff.find_differing_paths(live_template, new_template)
    harmless = pod_template.find_differences_due_to_earlier_release(diff.find_differences(new_template, live_template))
    harmless.add("spec.serviceAccount")  # the API server copies serviceAccountName there
    fields = sorted(path for path in changed - harmless if not any(_paths_overlap(item, path) for item in expected))
    cause = (
        f"The pod template would also change where you did not ask for it: {', '.join(fields[:5])}"
        f"{' …' if fields[5:] else ''}. Somebody edited it, or this release of the collection writes it differently. "
        "To accept it, waive template_expected."
    )
    return [Gate("template_expected", f"{len(fields)} of {len(changed)}", "0 others", not fields, cause)]


def _build_template_with_earlier_options(ctx: Context, options: t.Iterable[str], **other_values: t.Any) -> Object:
    """Return the pod template with the earlier values of these options, as this release of the collection renders it.

    The values are noted on the StatefulSet. An option that is not noted had its default.
    """
    noted = ctx.observed.stored_options
    values = {**ctx.spec.values, **other_values}
    for name in options:
        values[name] = parse_option(BY_NAME[name], noted[name]) if name in noted else BY_NAME[name].default
    template: Object = statefulset.build_updated_statefulset(ctx, replace(ctx.spec, values=values))["spec"]["template"]
    return template


def _paths_overlap(expected: str, path: str) -> bool:
    """Return whether two field paths are the same, or one is inside the other, such as `spec.a` and `spec.a.b`."""
    pairs = ((path, expected), (expected, path))
    return any(part == whole or part.startswith((f"{whole}.", f"{whole}[")) for part, whole in pairs)
