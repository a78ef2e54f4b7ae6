# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Marks the suspect backups of a cluster before its removal deletes the journal and the logs, which alone know them.

A location that cannot be written stops no removal.
"""

from __future__ import annotations

import typing as t

from ..._backup.format import backup_files
from ..._backup.format.summary import Summary
from ..._backup.format.suspect_backups import mark_suspect_backups
from ..._backup.storage.bucket import S3_ARGS
from ..._backup.storage.destination import split_off_backup_folder
from ..._common.errors import TaskError
from ..._common.wording import pluralize
from ..._engine.doubtful_crashes import warn_of_crashes
from ..._engine.series_log import may_mix_devices
from ..._engine.suspect_periods import SuspectPeriod
from ..context.context import Context
from ..context.replica_check import check_logs_briefly
from ..plan.plan import Plan
from ..spec.options import Options
from ..state import backups, replica_findings
from ..state.observed import Observed
from ..state.releases import find_release_of_image
from ..state.replica_check import ReplicaCheck
from .lost_cluster import open_location_briefly


def mark_backups_before_removal(ctx: Context, plan: Plan, options: Options) -> Plan:
    """Mark the backups at the given location, and at that of the newest backup. Return the plan with warnings."""
    observed = ctx.observed
    cronjob = backups.find_schedule_cronjob(observed, ctx.spec)
    state = backups.read_backup_state(ctx.client, ctx.names, cronjob, observed.at.timestamp())
    if not (state.last or options.get("location")):
        return plan
    check = check_logs_briefly(ctx, stores_findings=False)
    periods = replica_findings.read_stored_periods(ctx.observed)
    if check is not None:
        periods = replica_findings.list_suspect_periods(ctx.observed, check.findings, check.ended_findings)
    if ctx.profile.has_time_series:
        plan = plan.with_early_warnings(_warn_of_unread_logs(ctx.observed, check))
    crashes = check.crashes if check else replica_findings.read_stored_crashes(ctx.observed)
    plan = plan.with_early_warnings(warn_of_crashes(ctx.names.name, crashes, is_data_kept=ctx.spec.volumes == "retain"))
    return plan.with_early_warnings(_mark_backups(ctx, state, options, periods) if periods else [])


def _warn_of_unread_logs(observed: Observed, check: ReplicaCheck | None) -> list[str]:
    has_read_all = check is not None and all(node.id in check.logged_nodes for node in observed.member_nodes())
    if has_read_all or not observed.image or not may_mix_devices(find_release_of_image(observed, observed.image)):
        return []
    return [
        f"this run cannot read the logs of all nodes of {observed.names.name}. If one has crashed since playbook status, "
        "backup or stop has last read them, later backups may have wrong values of time series, and still look complete."
    ]


def _mark_backups(
    ctx: Context, state: backups.BackupState, options: Options, periods: t.Sequence[SuspectPeriod]
) -> list[str]:
    """Return what was marked, and what could not be."""
    last_location, last_folder = split_off_backup_folder(state.last and state.last.where)
    keys = {name: options[name] for name in S3_ARGS if name in options}
    given_location, _folder = split_off_backup_folder(options.get("location"))
    warnings = []
    found = []
    for location in filter(None, dict.fromkeys([given_location, last_location])):
        try:
            listed, marked = _mark_backups_at(ctx, keys | {"location": location}, periods)
        except TaskError as error:
            warnings.append(f"suspect backups of {ctx.spec.name} cannot be marked in {location}: {error.msg}")
            continue
        found += listed
        if marked:
            warnings.append(_describe_marks(ctx, location, marked))
    if not any(last_folder in (None, backup.folder) for backup in found):
        warnings += backups.warn_of_forgotten_doubts(state, periods, ctx.spec.name)
    return warnings


def _mark_backups_at(
    ctx: Context, options: Options, periods: t.Sequence[SuspectPeriod]
) -> tuple[list[Summary], list[Summary]]:
    """Return the cluster's backups at a location, and those of them that get a mark."""
    destination = open_location_briefly(options)
    cluster = {"name": ctx.names.name, "namespace": ctx.names.namespace, "id": ctx.observed.journal.cluster_id or ""}
    listed = backup_files.list_backups_of_cluster(destination, cluster)
    return listed, mark_suspect_backups(destination, listed, periods, check_mode=ctx.call.check)


def _describe_marks(ctx: Context, location: str, marked: t.Sequence[Summary]) -> str:
    verb = "would mark" if ctx.call.check else "has marked"
    return (
        f"this run {verb} {pluralize(len(marked), 'backup')} of {ctx.spec.name} in {location} as incomplete, the oldest "
        f"from {marked[-1].formatted_time}, because time series may have had wrong values then. Playbook backups lists them."
    )
