# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Looks at the location of backups for a lost cluster with this name. A location that cannot be read stops no run."""

from __future__ import annotations

import typing as t
from dataclasses import replace

from ..._backup.format import predecessors
from ..._backup.storage.bucket import IMPATIENT, S3_ARGS
from ..._backup.storage.destination import Destination, open_destination
from ..._common.errors import TaskError
from ..._common.times import to_unix_time
from ..._common.types import Object
from ..._common.wording import format_playbook_command
from ..plan.plan import Plan
from ..spec.backup_schedule import parse_backup_options
from ..spec.names import Names
from ..spec.options import Options
from ..state.journal import Journal
from ..state.observed import Observed
from ..state.rebuild import Rebuild

if t.TYPE_CHECKING:
    from ..._backup.format.summary import Summary
    from ..state.backups import BackupState

_NOT_CHECKED = "not checked for backups of a lost cluster"


def open_location_briefly(options: Options) -> Destination:
    """Return the location in the option `backup_options`. If it is a bucket that does not answer, its requests fail soon."""
    return open_destination(parse_backup_options(options, S3_ARGS) | {IMPATIENT: True})


def list_backups_of_name(options: Options, name: str) -> list[Summary]:
    from ..._backup.format import backup_files  # a settled run does not need it

    return backup_files.list_backups(open_location_briefly(options), name).backups


def add_warning_of_earlier_backups(
    plan: Plan, observed: Observed, options: Options | None, confirm: str | None
) -> Plan:
    """Return the plan with an early warning if it creates an empty cluster beside backups of that name."""
    if options is None or observed.initialized or not any(step.creates_object("StatefulSet") for step in plan.steps):
        return plan
    if not options.get("location"):
        return plan.with_notices(f"{_NOT_CHECKED}: this run does not know their location")
    try:
        earlier = predecessors.find_newest_of_each_cluster(list_backups_of_name(options, observed.names.name))
    except TaskError as error:
        return plan.with_notices(f"{_NOT_CHECKED}: {error.msg}")
    # With the id of the lost cluster, the run uses its directories again.
    if not earlier or any(backup.cluster["id"] == confirm for backup in earlier):
        return plan
    warning = (
        f"this run creates an EMPTY cluster {observed.names.name}, but {options['location']} has backups of that name: "
        f"{', '.join(map(predecessors.describe_cluster_of, earlier[:3]))}. To bring back a lost cluster, run instead: "
        f"{format_playbook_command('rebuild')}"
    )
    return plan.with_early_warnings([warning])


def find_hidden_backup(
    backups: t.Sequence[Summary], names: Names, get_configmap: t.Callable[[str], Object | None]
) -> Summary | None:
    """Return the last backup of an earlier cluster, if the live one is its empty successor and no rebuild."""
    journal = get_configmap(names.journal)
    cluster_id = Journal.from_configmap(journal).cluster_id
    if not journal or not cluster_id:
        return None
    created = to_unix_time(journal.get("metadata", {}).get("creationTimestamp")) or 0
    cluster = {"name": names.name, "namespace": names.namespace, "id": cluster_id}
    hidden = predecessors.find_hidden_backup(backups, cluster, created)
    rebuild = Rebuild.from_configmap(get_configmap(names.rebuild)) if hidden else None
    return None if rebuild and rebuild.cluster_id in ("", cluster_id) else hidden


def add_hidden_backups(state: BackupState, observed: Observed, options: Options) -> tuple[BackupState, list[str]]:
    """Return the state with the backups that the cluster hides, and a status line if that cannot be checked."""
    if not options.get("location") or (state.last and (state.last.rows or 0) >= predecessors.FEW_ROWS):
        return state, []
    try:
        backups = list_backups_of_name(options, observed.names.name)
    except TaskError as error:
        return state, [f"  backup   {_NOT_CHECKED}: {error.msg}"]
    if not backups:  # the claim of scheduled backups may not be mounted here
        return state, []
    hidden = find_hidden_backup(backups, observed.names, observed.objects["ConfigMap"].get)
    return replace(state, hides=predecessors.describe_cluster_of(hidden) if hidden else ""), []
