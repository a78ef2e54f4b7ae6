# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Chooses the backup to restore, from what the user has typed and what a location has."""

from __future__ import annotations

import os
import typing as t
from dataclasses import replace

from ..._common.errors import InputError, Reason, Refusal, TaskError
from ..._common.wording import join_first_few, user_option_name
from ..format import backup_files, predecessors
from ..format.backup_files import Backup
from ..format.summary import UNREADABLE, Summary
from ..format.suspect_backups import ReadPeriods, list_backups_with_doubts, read_no_periods
from ..options import LATEST, RestoreOptions
from ..schema.items import normalize_table_name
from ..storage.destination import Destination, split_off_backup_folder
from . import restore_plan

Show = t.Callable[[str], None]


def choose_cluster_and_backup(options: RestoreOptions) -> tuple[str, str]:
    """Return the names of the cluster and of the backup to restore.

    If the location is that of a single backup, return this one unless the user has named another.
    """
    folder, _slash, name = (split_off_backup_folder(options.location)[1] or "").partition("/")
    requested = options.backup or LATEST
    return options.cluster or folder or options.name, name if name and requested == LATEST else requested


def select_backups_of_cluster(backups: t.Sequence[Summary], cluster: str, own_id: str, warn: Show) -> list[Summary]:
    """Choose between the backups of several clusters with the same name, and return those of one cluster.

    Prefer those of the cluster to restore into (`own_id`). If none of them has a table, that cluster probably replaces
    a lost one: then return those of the only other cluster. `backups` must be finished, the newest first.
    """
    by_folder: dict[str, list[Summary]] = {}
    for backup in backups:
        by_folder.setdefault(backup.cluster_folder, []).append(backup)
    own_backups = [backup for backup in backups if backup.cluster["id"] == own_id]
    others = [folder for folder, summaries in by_folder.items() if summaries[0].cluster["id"] != own_id]
    newest = predecessors.find_newest_of_each_cluster(each for each in backups if each.cluster_folder in others)
    other_clusters = ", ".join(map(predecessors.describe_cluster_of, newest))
    if any(backup.tables for backup in own_backups) or not others:
        if others:
            warn(
                f"there are also backups of other clusters called {cluster}: {other_clusters}. To restore one of them, "
                f"set {user_option_name('cluster')} to the name in this list."
            )
        return own_backups
    if len(others) > 1:
        raise InputError("cluster", f"several clusters called {cluster} have backups. Choose one of: {other_clusters}.")
    if own_backups:
        warn(f"the backups of this cluster contain no table, so a backup of {other_clusters} is restored.")
    return by_folder[others[0]]


def read_chosen_backup(
    location: Destination,
    cluster: str,
    name: str,
    warn: Show,
    own_id: str,
    read_periods: ReadPeriods = read_no_periods,
    selected: t.Sequence[str] = (),
    *,
    is_for_rebuild: bool = False,
) -> Backup:
    """Read a cluster's backup by its name or `latest`. Raise Refusal if it is missing, unfinished or damaged.

    `own_id` is the id of the cluster to restore into, and `selected` are the databases or tables, if not all.
    """
    backups, unreadable = list_backups_with_doubts(location, cluster, read_periods)
    finished = [backup for backup in backups if backup.finished]
    if name == LATEST:
        finished = select_backups_of_cluster(finished, cluster, own_id, warn)
        if is_for_rebuild:
            finished = _omit_backups_without_time_series(finished, warn)
        candidate = _choose_latest_backup(finished, unreadable, warn, is_for_rebuild=is_for_rebuild)
    else:
        candidate = find_backup_by_name_prefix(backups, name)
    if candidate and candidate.finished and (backup := backup_files.read_backup(location, candidate.folder)):
        _report_damaged_replica(candidate, backups, selected, warn, is_named=name != LATEST)
        backup.catalogue.left_out.update(candidate.faults)
        return replace(backup, verified=candidate.verified)
    for folder, explanation in unreadable.items():
        if name != LATEST and name in folder:
            raise Refusal(explanation, Reason.DAMAGED, resumable=False)
    if candidate and not candidate.finished:
        raise Refusal(
            f"backup {candidate.name} is incomplete", Reason.UNFINISHED, "Choose another backup.", resumable=False
        )
    if not finished:
        raise Refusal(explain_missing_backups(location, cluster), Reason.NOT_FOUND, resumable=False)
    newest_names = ", ".join(backup.name for backup in finished[:5])
    remedy = f"Choose another one, such as {newest_names}."
    raise Refusal(f"{location.url} has no backup {name} of {cluster}", Reason.NOT_FOUND, remedy, resumable=False)


def _omit_backups_without_time_series(finished: list[Summary], warn: Show) -> list[Summary]:
    """Return the backups without those of a past moment that lack the time series, unless no other has all tables."""
    others = [backup for backup in finished if not backup.lacks_time_series]
    if not any(backup.has_whole_databases for backup in others):
        return finished
    if finished[0].lacks_time_series:
        warn(f"backup {finished[0].name} is the newest, but has no time series. So {LATEST} means an earlier one.")
    return others


def _choose_latest_backup(
    finished: t.Sequence[Summary], unreadable: t.Mapping[str, str], warn: Show, *, is_for_rebuild: bool
) -> Summary | None:
    """Return the backup that `latest` means. Warn if a newer one is unreadable, or if it has only some databases."""
    if not finished:
        return None
    latest = backup_files.find_newest_backup_of_whole_databases(finished) or finished[0]
    if latest.reaches:
        problem = f"the newest backup has only the values since {latest.reaches}"
        remedy = f"To restore it without the older ones, set {user_option_name('backup')}={latest.name}."
        raise Refusal(problem, Reason.UNFINISHED, remedy, resumable=False)
    for folder, explanation in unreadable.items():
        if folder > latest.folder:
            warn(f"{explanation} Until this is corrected, {LATEST} means {latest.name}.")
    if finished[0].reaches and finished[0] != latest:
        warn(
            f"backup {finished[0].name} is newer than {latest.name}, but has only the values since {finished[0].reaches}. "
            f"To restore it instead, set {user_option_name('backup')} to its name."
        )
    complete = _find_latest_complete_backup(finished)
    if complete and (lacking := [name for name, why in latest.faults.items() if why.startswith(UNREADABLE)]):
        warn(
            f"the latest backup lacks {join_first_few(lacking, 3)}. To add that from {complete.formatted_time}, "
            f"run restore with {user_option_name('tables')} and {user_option_name('backup')}={complete.name}."
        )
    whole = (each for each in finished if not (each.is_partial or each.reaches or each.has_met_short_replica))
    full_backup = next(whole, None)
    if latest.is_partial and full_backup:
        content = ", ".join(latest.selected_databases_or_tables) or "relational tables"
        again = "remove the new cluster, and run again" if is_for_rebuild else "run again"
        warn(
            f"the latest backup has only {content}. To restore the latest full "
            f"backup ({full_backup.formatted_time}), {again} with {user_option_name('backup')}={full_backup.name}."
        )
    return latest


def _find_latest_complete_backup(backups: t.Iterable[Summary]) -> Summary | None:
    return next(
        (each for each in backups if each.finished and not (each.is_partial or each.reaches or each.faults)), None
    )


def _report_damaged_replica(
    backup: Summary, backups: t.Sequence[Summary], selected: t.Sequence[str], warn: Show, *, is_named: bool
) -> None:
    """Raise Refusal if a selected table may have been read from a damaged replica. Only warn if the user has named it."""
    names = {*selected, *map(normalize_table_name, selected)}
    causes = {
        table: cause
        for table, cause in backup.doubted_tables.items()
        if not names or names & {table, table.partition(".")[0]}
    }
    if not causes:
        return
    option = user_option_name("backup")
    tables, cause = join_first_few(list(causes), 3), next(iter(causes.values()))
    problem = f"backup {backup.name} may have wrong or too few values in {tables}: {cause}"
    complete = _find_latest_complete_backup(each for each in backups if each.cluster_folder == backup.cluster_folder)
    remedy = "There is no complete backup of all databases."
    if complete:
        remedy = f"For the latest complete backup ({complete.formatted_time}), set {option}={complete.name}."
    if not is_named:
        remedy += f" To use the latest one as it is, set {option}={backup.name}."
        raise Refusal(problem, Reason.DAMAGED, remedy, resumable=False)
    warn(f"{problem}. {remedy}")


def plan_restore(
    location: Destination,
    backup: Backup,
    databases: dict[str, str] | None,
    tables: dict[str, str] | None,
    include: t.Sequence[str],
    read_periods: ReadPeriods = read_no_periods,
) -> restore_plan.RestorePlan:
    """Plan the restore of a backup, or of some of its databases or tables.

    If the backup does not contain a database, the TaskError (not_found) also names another backup that does.
    """
    try:
        return restore_plan.plan_restore(backup, databases, tables, include)
    except TaskError as error:
        needed = {name.partition(".")[0] for name in databases or tables or ()}
        missing = needed - {database.name for database in backup.catalogue.databases}
        others = list_backups_with_doubts(location, backup.cluster_folder, read_periods).backups if missing else []
        for other in others:
            if other.finished and not other.has_met_short_replica and needed <= {*other.databases}:
                option = f"{user_option_name('backup')}={other.name}"
                error.add_remedy(f"The backup of {other.formatted_time} has it: run again with {option}.")
                break
        raise


def find_backup_by_name_prefix(backups: t.Sequence[Summary], name: str) -> Summary | None:
    """Return the backup whose name begins with `name`; None if there is none. Raise InputError if several match.

    `name` may also be a path that ends with the name.
    """
    typed_name = name.rstrip("/").rpartition("/")[2]
    matches = [backup for backup in backups if typed_name and backup.name.startswith(typed_name)]
    exact_matches = [backup for backup in matches if backup.name == typed_name]
    if len(matches) > 1 and not exact_matches:
        matching_names = join_first_few([backup.name for backup in matches], 5)
        raise InputError("backup", f"{name!r} matches several backups: {matching_names}. Give the full name.")
    return next(iter(exact_matches or matches), None)


def explain_missing_backups(location: Destination, cluster: str) -> str:
    """Return the message that a location has no backups of this cluster, with the clusters that it has backups of."""
    if "://" not in location.url and not os.path.isdir(location.url):
        return f"there is no directory {location.url} on this machine"
    names = {
        # Show the folder of another cluster with the same name, because it contains that cluster's id.
        backup.cluster_folder if cluster.startswith(f"{backup.cluster['name']}-") else backup.cluster["name"]
        for backup in backup_files.list_backups(location).backups
    }
    explanation = f"{location.url} has no backups of {cluster}"
    if other_clusters := join_first_few(sorted(names - {cluster}), 10):
        return f"{explanation}, only of {other_clusters}. To use those, set {user_option_name('cluster')} to that name."
    return explanation
