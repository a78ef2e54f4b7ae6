# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""The gates that keep time series from a pair of releases that is not proven to handle them.

A pair that is known to fail is refused by `version_path`. For any other pair the user can waive the gate:
`rolling_proven` if nodes of both releases would run together, `series_readable` for the way back.
"""

from __future__ import annotations

import typing as t

from ...._common.log import log_ignored_error
from ...._common.remedy import Remedy
from ...._common.times import format_rounded_duration
from ...._common.wording import user_option_name
from ...._engine.errors import EngineError
from ...._engine.profiles import Version, check_version_change
from ...._engine.release_pairs import Ability, describe_known_failures, has_moving_tag, is_proven
from ...context.context import Context
from ...gates.gate import UNKNOWN, Gate, mark_waived_gates, select_failed_gates
from ...plan.rollout import kube_nodes_that_pulled_image
from ...plan.snapshot import explain_outdated_snapshot
from ...plan.step import RestartStep, Step
from ...plan.step_kinds import Trait
from ...spec.operation_names import OperationName
from ...state import backups, pods, releases
from ...state.releases import format_version
from ...state.snapshot import Stage

# Read from the ranges, because they also show tables that were dropped with their database, until their data is
# deleted.
_TABLES = """SELECT database_name, table_name FROM kwdb_internal.ranges_no_leases WHERE range_type = 'TS_RANGE'
GROUP BY database_name, table_name ORDER BY database_name, table_name LIMIT ALL"""
_OFFLINE_SECONDS = 40  # in which all nodes end, start again and serve; `make pair` measures it


def check_releases_before_step(ctx: Context, step: Step) -> list[Gate]:
    """Return the gates for the release with which the step starts pods; [] if there is nothing to check.

    If only the step `prepull` can tell that release, there are no gates until it has run.
    """
    if not ctx.profile.has_time_series or is_release_unknown_until_pulled(ctx, step):
        return []
    image = ctx.spec.image if isinstance(step, RestartStep) else str(ctx.observed.image)
    target, sources = releases.find_release_of_image(ctx.observed, image), releases.running_releases(ctx.observed)
    if not all(check_version_change(ctx.profile, source, target).allowed for source in sources):
        return []  # another gate refuses this change in every form
    gates = check_way_back(ctx, image) if isinstance(step, RestartStep) else []
    if not step.has(Trait.STOPS_ALL_PODS) and not ctx.spec.single_node:
        gates += _check_releases_run_together(ctx, image) or check_new_pod_gets_running_release(ctx, step)
    return gates


def is_release_unknown_until_pulled(ctx: Context, step: Step) -> bool:
    """Return whether the name of the new image does not tell its release, and the run has yet to ask the image itself."""
    image = ctx.spec.image
    is_pull_pending = isinstance(step, RestartStep) and set(step.pre_pull) - kube_nodes_that_pulled_image(
        ctx.observed, image
    )
    return bool(is_pull_pending) and releases.find_release_of_image(ctx.observed, image) is None


def find_time_series(ctx: Context) -> list[str] | None:
    """Return the names of all tables that hold time series; None if the database does not tell.

    While it is down during an upgrade, the journal may know that there are none.
    """
    try:
        rows = ctx.engine.run_query(_TABLES) if ctx.observed.nodes is not None else None
    except EngineError:
        log_ignored_error()
        rows = None
    if rows is None:
        return [] if ctx.observed.journal.operation.has_series is False else None
    return [".".join(filter(None, (row["database_name"], row["table_name"]))) for row in rows]


def describe_time_series(names: t.Sequence[str] | None) -> str:
    """Return a clause with the first three tables, and how many more there are."""
    if names is None:
        return "the database does not tell whether it has time series"
    more = f" and {len(names) - 3} more" if names[3:] else ""
    return f"the cluster has time series ({', '.join(names[:3])}{more})"


def _refuse_time_series(ctx: Context, name: str, explain: t.Callable[[str], str], *remedies: Remedy) -> list[Gate]:
    """Return the failed gate of this name, unless there are no time series. `explain` gets a clause that names them.

    That there are none is read once for each step, because it takes a scan of all ranges.
    """
    notes, step_id = ctx.handover.notes, ctx.run_progress.step
    tables = [] if notes.get("step_without_series") == step_id else find_time_series(ctx)
    if tables == []:
        notes["step_without_series"] = step_id
        return []
    sentence = explain(describe_time_series(tables))
    if tables is None and ctx.observed.ready_pods:  # a busy database may answer later
        return [Gate("engine_answers", UNKNOWN, "yes", False, sentence)]
    value = UNKNOWN if tables is None else f"tables with time series: {len(tables)}"
    return [Gate(name, value, "none", False, sentence, remedies=remedies)]


def _find_worst_pair(
    ability: Ability, target: Version | None, others: t.Mapping[str, Version | None]
) -> tuple[str, str] | None:
    """Return the pod whose release is least fit to pair with `target`, and what is known to fail; None if all are proven."""
    unproven = {pod: release for pod, release in others.items() if not is_proven(ability, release, target)}
    failures = [(pod, describe_known_failures(ability, release, target)) for pod, release in unproven.items()]
    return max(failures, key=lambda item: len(item[1]), default=None)


def _check_releases_run_together(ctx: Context, image: str) -> list[Gate]:
    """Return the gate that checks whether a pod with this image can run beside the pods that are up."""
    observed, target = ctx.observed, releases.find_release_of_image(ctx.observed, image)
    others = releases.find_other_releases(observed, image)
    running = {pod: release for pod, release in others.items() if not observed.is_certainly_down(pod)}
    worst = _find_worst_pair(Ability.RUN_TOGETHER, target, running)
    if worst is None:
        return []
    pod, failure = worst
    pair = (
        f"{format_version(running[pod]) or releases.images_by_pod(observed)[pod]} and {format_version(target) or image}"
    )
    problem = (
        f"Nodes of {pair} cannot run together: {failure}"
        if failure
        else f"Nodes of {pair} are not proven to run together"
    )
    waiver = (
        "" if failure else f" If you have tried this pair yourself, set {user_option_name('waive')} to rolling_proven."
    )

    def explain(series: str) -> str:
        return f"{problem}, and {series}.{waiver} {_advise_offline_upgrade(ctx, image)}"

    return _refuse_time_series(
        ctx, "version_path" if failure else "rolling_proven", explain, _build_offline_upgrade(ctx, image)
    )


def describe_newest_backup(ctx: Context) -> str:
    cronjob, now = backups.find_schedule_cronjob(ctx.observed, ctx.spec), ctx.observed.at.timestamp()
    return backups.describe_newest_backup(backups.read_backup_state(ctx.client, ctx.names, cronjob, now), now)


def _build_offline_upgrade(ctx: Context, image: str) -> Remedy:
    no_canary = {"pause_after": 0} if ctx.spec.pause_after else {}
    variables = {"image": image, "upgrade_offline": True, "upgrade_snapshot": True, **no_canary}
    return Remedy("upgrade", variables, is_decision=True)


def _advise_offline_upgrade(ctx: Context, image: str) -> str:
    """Return the command for an offline upgrade, with its downtime and the age of the newest backup."""
    backup = describe_newest_backup(ctx)
    downtime = format_rounded_duration(ctx.spec.pre_stop_seconds + _OFFLINE_SECONDS)
    command = _build_offline_upgrade(ctx, image).format_command()
    return f"Backup: {backup}. Upgrade offline, which takes the database down for about {downtime}, and with a snapshot for a rollback: {command}"


def check_new_pod_gets_running_release(ctx: Context, step: Step) -> list[Gate]:
    """Return the gate that checks whether the cluster's own image still has the release that the other pods run.

    A restarted pod finds the image on its Kubernetes node, unless it always pulls it or can move to another node.
    """
    image, policy = str(ctx.observed.image), ctx.spec.image_pull_policy
    is_restart = isinstance(step, RestartStep)
    if not ctx.profile.has_time_series or not has_moving_tag(image) or (is_restart and image != ctx.spec.image):
        return []
    is_on_node = policy == "Never" or (is_restart and policy != "Always" and ctx.spec.storage == "local")
    if is_on_node or ctx.observed.journal.pulled.get("image") == image:
        return []
    pinned = next(filter(None, map(pods.image_digest_of, ctx.observed.pods.values())), "")
    first = "" if pinned else "Replace IMAGE:RELEASE by the running release."
    pinning = Remedy("upgrade", {"image": pinned or "IMAGE:RELEASE"}, first=first, changes_inventory=True)

    def explain(series: str) -> str:
        return (
            f"{image} may be another release by now, which is not proven to run beside the other nodes, and {series}. "
            f"If you know that it is the same, set {user_option_name('waive')} to rolling_proven. Else name the running "
            f"release first: {pinning.format_command()}"
        )

    return _refuse_time_series(ctx, "rolling_proven", explain, pinning)


def check_way_back(ctx: Context, image: str) -> list[Gate]:
    """Return the gate that checks whether the release in this image can read what a newer one may have written.

    If the newer release has only crashed during its upgrade, the gate can be waived even for a pair that is known to
    fail, because that release has probably written nothing.
    """
    observed, target = ctx.observed, releases.find_release_of_image(ctx.observed, image)
    others, images = releases.find_other_releases(observed, image), releases.images_by_pod(observed)
    if not observed.pods and observed.image != image:  # an interrupted run has stopped all pods
        images = {observed.names.name: str(observed.image)}
        others = {observed.names.name: releases.find_release_of_image(observed, str(observed.image))}
    newer = {pod: release for pod, release in others.items() if not (release and target) or release > target}
    worst = _find_worst_pair(Ability.GO_BACK, target, newer)
    if worst is None:
        return []
    pod, failure = worst
    newer_name = format_version(newer[pod]) or images[pod]
    has_only_crashed = observed.journal.operation.name == OperationName.UPGRADE and all(
        name in observed.pods and pods.is_crashing(observed.pods[name]) for name in newer
    )
    if failure:
        problem = f"{image} cannot follow {newer_name}: {failure}"
    elif target and newer[pod]:
        problem = f"{image} is not proven to read what {newer_name} has written"
    else:
        problem = f"It is not known whether {image} is older than {newer_name}"
    waive = f"set {user_option_name('waive')} to series_readable"
    if has_only_crashed:
        waiver = f" {newer_name} only crashes, so perhaps it has written nothing. To try that, {waive}."
    else:
        waiver = "" if failure else f" If you have tried this pair yourself, {waive}."

    def explain(series: str) -> str:
        return (
            f"{problem}, and {series}. Set {user_option_name('image')} to {images[pod]} or a later release: then "
            "nothing is lost. If you need the older release, create another cluster with it and restore a backup from "
            f"before the upgrade.{waiver}{_mention_snapshot(ctx)}"
        )

    return _refuse_time_series(ctx, "version_path" if failure and not has_only_crashed else "series_readable", explain)


def _mention_snapshot(ctx: Context) -> str:
    snapshot = ctx.observed.snapshot
    if snapshot is None or snapshot.stage is not Stage.KEPT:
        return ""
    if problem := explain_outdated_snapshot(ctx.observed, snapshot):
        return f" The snapshot of {snapshot.since} cannot be used: {problem}."
    return f" Or roll back to the snapshot of {snapshot.since}: {snapshot.format_rollback_command(ctx.spec.name)}"


def explain_impossible_rollback(ctx: Context, image: str) -> str:
    """Return why the release of this earlier image could not read the data; "" if it can, or if the user has waived that."""
    ctx.refresh_observed_state()  # find out whether a failed pod has ever run
    gates = check_way_back(ctx, image) if ctx.profile.has_time_series else []
    refused = select_failed_gates(mark_waived_gates(gates, ctx.spec.waive))
    return refused[0].sentence if refused else ""
