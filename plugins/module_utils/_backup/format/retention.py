# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Decides which backups of a cluster to keep, and removes the others.

A backup may need files of an older one. So a backup is removed in two steps:

1. The file `removed.json` is written to its folder.
2. All files that no other backup needs are deleted.

A new backup works in the opposite order: first its `begun.json` names the older files that it may reuse, then it looks
for `removed.json`. So one of the two always notices the other, even if both run at the same time or one is
interrupted.
"""

from __future__ import annotations

import io
import itertools
import math
import threading
import time
import typing as t
from contextlib import contextmanager
from dataclasses import replace

from ..._common.errors import Reason, TaskError
from ..._common.log import log_ignored_error, suppress
from ..._common.times import format_exact_duration, format_utc
from ..._common.wording import join_first_few, pluralize
from ..._engine.suspect_periods import SuspectPeriod
from ..storage.destination import Destination, write_file_once
from . import backup_files
from .backup_files import Backup
from .summary import AnyBackup, Summary
from .suspect_backups import find_end_time, list_backups_with_doubts
from .unneeded_files import delete_unneeded_files

_MOST_EXPLAINED_BACKUPS = 3
_SECONDS_TO_CONTINUE = 7 * 86400  # for how long an interrupted backup or restore can be continued
_RENEWAL_SECONDS = 6 * 3600.0


def remove_old_backups(
    destination: Destination,
    new_backup: Backup,
    keep_count: int | None,
    keep_seconds: float | None,
    warn: t.Callable[[str], None] = lambda _line: None,
    *,
    say: t.Callable[[str], None] = lambda _line: None,
    check_mode: bool = False,
    only_steps: bool = False,
    unchecked_starts: t.Sequence[float] = (),
    crashes: t.Sequence[float] = (),
    suspect_periods: t.Sequence[SuspectPeriod] = (),
) -> list[str]:
    """Remove a cluster's backups that exceed `keep_count` or `keep_seconds`. Say which, and return their names.

    Only backups of the same databases or tables as `new_backup` are counted and removed; unfinished ones after a week.
    Always keep the newest backup, the newest verified one, and protected ones. A backup with faults takes the place of
    no other. A failure is only a warning, because the new backup is finished.

    Args:
        check_mode: Only name those that would go if `new_backup` were complete.
        only_steps: Remove nothing but the steps that have led to `new_backup`.
        unchecked_starts: Unix times since which values may be wrong. Backups from before them stay.
        crashes: Unix times before which the last write may have been lost. Backups that may have its rows stay too.
        suspect_periods: Of the cluster. Backups from these times count as having faults.
    """
    removed = []
    new = new_backup.summary
    if check_mode:
        new = replace(new, finished=new.formatted_time, reaches="")
    try:
        backups, unreadable = list_backups_with_doubts(
            destination, new.cluster_folder, lambda _cluster: suspect_periods
        )
        if unreadable:
            warn(join_first_few(list(unreadable.values()), _MOST_EXPLAINED_BACKUPS, " "))
        before_starts = _select_backups_before(backups, new, unchecked_starts)
        around_crashes = _select_backups_around(backups, new, crashes)
        for backup, why in _find_outdated_backups(backups, new, keep_count, keep_seconds):
            if only_steps and not (backup.finished and backup.reaches):
                continue
            if start := before_starts.get(backup.folder):
                warn(
                    f"backup {backup.name} stays, because a node has started at {format_utc(start)}, and later backups "
                    "may have wrong or missing values of time series. That ends when playbook status has read all nodes' logs."
                )
                continue
            if crash := around_crashes.get(backup.folder):
                warn(
                    f"backup {backup.name} stays, because it may have rows that a crash before {format_utc(crash)} lost."
                )
                continue
            if _is_protected(destination, backup):
                warn(f"backup {backup.name} stays for up to a week, because of an unfinished restore or a rollback.")
                continue
            if not check_mode:
                backup_files.mark_as_removed(destination, backup)
            say(f"{'would delete' if check_mode else 'deleted'} backup {backup.folder}: {why}")
            removed.append(backup.name)
        if (keep_count or keep_seconds) and (names := _list_backups_of_former_selections(backups, new)):
            say(f"these older backups stay, because they have other databases or tables: {join_first_few(names, 3)}")
        if not check_mode:
            delete_unneeded_files(destination, new.cluster_folder)
    except TaskError as error:
        if check_mode or error.reason != Reason.DESTINATION:
            raise
        warn(f"the backup is complete, but files of old backups stay until a later run can delete them: {error.msg}")
    return removed


def _find_outdated_backups(
    backups: list[Summary], new: Summary, keep_count: int | None, keep_seconds: float | None
) -> t.Iterator[tuple[Summary, str]]:
    """Yield the backups that the new one replaces, each with the reason."""
    # The earlier of two clocks, so that neither a wrong one nor a long run deletes more than check mode has named.
    now = min(time.time(), new.seconds)
    others = [backup for backup in backups if backup.folder != new.folder and _is_comparable(backup, new)]
    whole = []
    for backup in sorted([new, *others], key=lambda each: each.seconds, reverse=True):
        if not backup.finished:
            if time.time() - backup.seconds > _SECONDS_TO_CONTINUE:
                yield backup, "unfinished for more than a week"
        elif not backup.reaches:
            whole.append(backup)
        elif backup.seconds < new.seconds:
            yield backup, "only a step to the next one"
    if new.reaches or new.faults:  # it lacks values, and replaces no whole backup
        return
    complete = [backup for backup in whole if not backup.faults]
    verified = [backup for backup in complete if (backup.verified or {}).get("good")]
    # Another run may have finished a newer backup meanwhile.
    kept = {backup.folder for backup in (new, *complete[:1], *verified[:1])}
    positions = itertools.accumulate((not backup.faults for backup in whole), initial=0)
    for position, backup in zip(positions, whole, strict=False):
        if backup.folder in kept:
            continue
        if keep_seconds is not None and now - backup.seconds > keep_seconds:
            yield backup, f"older than {format_exact_duration(round(keep_seconds))}"
        elif keep_count is not None and position >= keep_count:
            yield backup, f"beyond the limit of {pluralize(keep_count, 'backup')}"


def _select_backups_before(backups: list[Summary], new: Summary, moments: t.Sequence[float]) -> dict[str, float]:
    """Return the last complete backup before each start or crash, and the oldest one, by folder with that moment.

    The database tells only the latest start of a node. The oldest backup is from before its earlier ones too.
    """
    complete = [each for each in backups if _is_comparable(each, new) and not (each.reaches or each.faults)]
    selected = {}
    for moment in sorted(moments, reverse=True):
        if earlier := [each.folder for each in complete if find_end_time(each) <= moment]:
            selected[earlier[0]] = moment
            selected[earlier[-1]] = moment
    return selected


def _select_backups_around(backups: list[Summary], new: Summary, crashes: t.Sequence[float]) -> dict[str, float]:
    """Return the backups that may have the rows which a crash has lost, by folder with that crash.

    A backup may read them from another replica until the counts are equal, which the first complete one has seen.
    """
    selected = _select_backups_before(backups, new, crashes)
    whole = [each for each in backups if _is_comparable(each, new) and each.finished and not each.reaches]
    for crash in crashes:
        # The time is stored in whole seconds.
        complete_since = [each.seconds for each in whole if each.seconds >= crash + 1 and not each.faults]
        last = min(complete_since, default=math.inf)
        selected |= {each.folder: crash for each in whole if crash < find_end_time(each) and each.seconds <= last}
    return selected


def _list_backups_of_former_selections(backups: list[Summary], new: Summary) -> list[str]:
    """Return the backups that are older than all of the new one's selection. They may be somebody's archive."""
    oldest = min(backup.seconds for backup in (new, *backups) if backup is new or _is_comparable(backup, new))
    return [
        backup.name
        for backup in backups
        if backup.finished
        and backup.is_of_cluster(new.cluster)
        and backup.seconds < oldest
        and backup.selected_databases_or_tables != new.selected_databases_or_tables
    ]


def _is_comparable(backup: Summary, new: Summary) -> bool:
    """Return whether both are backups of one cluster with the same selection, under the names that they were given."""
    return (
        backup.is_of_cluster(new.cluster)
        and backup_files.is_file_of_backup(f"{backup.folder}/begun.json")
        and backup.selected_databases_or_tables == new.selected_databases_or_tables
        and backup.lacks_time_series == new.lacks_time_series
    )


def protect_for_a_week(destination: Destination, backup: Backup, holder: str, warn: t.Callable[[str], None]) -> None:
    """Write a marker that keeps the backup from being removed. Only warn of a failure."""
    marker_file = f"{backup.folder}/restores/{backup_files.format_backup_time(time.time())}-{holder}"
    try:
        write_file_once(destination, marker_file, io.BytesIO())
    except TaskError as error:
        log_ignored_error()
        warn(
            f"backup {backup.folder} cannot be protected from pruning: {error.why.rstrip('.')}. If its cluster still "
            "makes backups, raise their retention until this run has ended."
        )


@contextmanager
def keep_protected(
    destination: Destination, backup: Backup, holder: str, warn: t.Callable[[str], None]
) -> t.Iterator[None]:
    """Protect a backup during the block, however long it takes, and for a week after it."""
    ended = threading.Event()

    def renew() -> None:
        while not ended.wait(_RENEWAL_SECONDS):
            protect_for_a_week(destination, backup, holder, warn)

    protect_for_a_week(destination, backup, holder, warn)
    renewal = threading.Thread(target=renew, daemon=True)
    renewal.start()
    try:
        yield
    finally:
        ended.set()
        renewal.join()


@contextmanager
def protect_from_removal(
    destination: Destination, backup: Backup, target_cluster: str, warn: t.Callable[[str], None]
) -> t.Iterator[None]:
    """Protect a backup while it is restored into a cluster. After a failure it stays so, for the next run."""
    with keep_protected(destination, backup, target_cluster, warn):
        yield
    with suppress(TaskError):
        markers = destination.list_files(f"{backup.folder}/restores/")  # also those of workers and earlier attempts
        destination.delete_files([name for name in markers if name.rpartition("Z-")[2] == target_cluster])


def _is_protected(destination: Destination, backup: AnyBackup) -> bool:
    """Return whether a rollback or an unfinished restore has protected the backup within the last week."""
    folder = f"{backup.folder}/restores/"
    return any(
        marker_file > folder + backup_files.format_backup_time(time.time() - _SECONDS_TO_CONTINUE)
        for marker_file in destination.list_files(folder)
    )
